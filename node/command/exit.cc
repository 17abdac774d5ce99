#include "node/command/exit.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "node/command/command_line.h"
#include "node/logging/journal.h"

namespace distdb {

int Fail(int code, absl::string_view why) {
  const std::string line = absl::StrReplaceAll(why, {{"\n", " "}});
  const std::string mark(JournalMark(JournalLevel::kError));
  std::fprintf(stderr, "%sdistdb: %s\n", mark.c_str(), line.c_str());
  return code;
}

int Fail(int code, const absl::Status& status) {
  return Fail(code, status.message());
}

void Warn(absl::string_view what) {
  std::fprintf(stderr, "Warning: %s.\n", std::string(what).c_str());
}

int FailToBegin(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kOutOfRange:
    case absl::StatusCode::kNotFound:
    case absl::StatusCode::kPermissionDenied:
    case absl::StatusCode::kFailedPrecondition:
    case absl::StatusCode::kDataLoss:
      return Fail(kExitBadUsage, status);
    default:
      return Fail(kExitFailed, status);
  }
}

void OpenStandardStreams() {
  for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; ++fd) {
    if (fcntl(fd, F_GETFD) >= 0 || errno != EBADF) continue;
    // The lowest free number is this one. Using it the wrong way round fails,
    // as it would have.
    const int mode = fd == STDIN_FILENO ? O_WRONLY : O_RDONLY;
    [[maybe_unused]] const int opened = open("/dev/null", mode);
  }
}

int EndOutput(int code) {
  errno = 0;
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return code;
  Fail(kExitFailed,
       absl::StrCat("cannot write to standard output",
                    errno == 0 ? "" : absl::StrCat(": ", std::strerror(errno)),
                    "; the output is incomplete"));
  return code == kExitDone ? kExitFailed : code;
}

int BadFlag(absl::string_view name, const absl::Status& status) {
  return Fail(kExitBadUsage, absl::StrCat("--", name, ": ", status.message()));
}

}  // namespace distdb
