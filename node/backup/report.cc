#include "node/backup/report.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace distdb {

void ReportToStderr(const std::string& line) {
  std::fprintf(stderr, "%s\n", line.c_str());
}

std::string QuotedKey(absl::string_view key) {
  return absl::StrCat("\"", absl::CHexEscape(key), "\"");
}

std::string QuotedName(absl::string_view name) {
  constexpr size_t kShown = 200;
  return QuotedKey(name.substr(0, kShown)) +
         (name.size() > kShown ? "..." : "");
}

void ReportNames(const ReportLine& report, absl::string_view what,
                 const std::vector<std::string>& names) {
  if (names.empty()) return;
  constexpr size_t kNamesMax = 100;
  const auto shown = absl::MakeSpan(names).subspan(0, kNamesMax);
  std::string line = absl::StrCat(what, ": ", absl::StrJoin(shown, ", "));
  if (names.size() > shown.size())
    absl::StrAppend(&line, ", and ", names.size() - shown.size(), " more");
  report(line);
}

void ProgressLines::Add(uint64_t bytes) {
  if (bytes_ < kBytesMin) return;
  done_ = std::min(done_ + bytes, bytes_);
  const uint64_t tenths = done_ * 10 / bytes_;
  if (tenths == tenths_) return;
  tenths_ = tenths;
  report_(absl::StrCat(what_, ": ", tenths * 10, "%"));
}

void ByteCountLines::Add(uint64_t bytes) {
  const uint64_t before = std::exchange(done_, done_ + bytes);
  if (done_ / ProgressLines::kBytesMin > before / ProgressLines::kBytesMin)
    report_(absl::StrCat(what_, ": ", done_ >> 20, " MiB"));
}

}  // namespace distdb
