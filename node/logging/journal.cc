#include "node/logging/journal.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace distdb {
namespace {

// The variable names what was standard error when systemd started the service. That may be
// another file by now.
bool GoesToJournal() {
  const char* stream = std::getenv("JOURNAL_STREAM");
  struct stat error {};
  return stream != nullptr && fstat(STDERR_FILENO, &error) == 0 &&
         absl::StrCat(error.st_dev, ":", error.st_ino) == stream;
}

}  // namespace

absl::string_view JournalMark(JournalLevel level) {
  if (!GoesToJournal()) return "";
  switch (level) {
    case JournalLevel::kError:
      return "<3>";
    case JournalLevel::kInfo:
      return "<6>";
    case JournalLevel::kDebug:
      return "<7>";
  }
  return "";
}

}  // namespace distdb
