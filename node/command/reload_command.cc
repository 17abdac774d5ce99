#include "node/command/reload_command.h"

#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/types.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "net/unique_fd.h"
#include "node/command/command_line.h"
#include "node/command/exit.h"
#include "node/logging/datagram.h"
#include "node/run/signal_watch.h"

namespace distdb {
namespace {

// A node answers within a turn of its loop.
constexpr int kPatienceMs = 10'000;

// Whether SIGHUP would end that process, as it does one that takes no notice of it.
bool WouldEnd(pid_t process) {
  std::ifstream status(absl::StrCat("/proc/", process, "/status"));
  bool is_known = false;
  uint64_t noticed = 0;
  for (std::string line; std::getline(status, line);) {
    for (const absl::string_view name : {"SigBlk:", "SigIgn:", "SigCgt:"}) {
      absl::string_view mask = line;
      uint64_t signals = 0;
      if (!absl::ConsumePrefix(&mask, name) ||
          !absl::SimpleHexAtoi(mask, &signals)) {
        continue;
      }
      is_known = true;
      noticed |= signals;
    }
  }
  return is_known && (noticed >> (SIGHUP - 1) & 1) == 0;
}

}  // namespace

int RunReload(const std::vector<std::string>& arguments) {
  pid_t process = 0;
  if (!absl::SimpleAtoi(arguments[0], &process) || process <= 0) {
    return Fail(kExitBadUsage,
                absl::StrCat("\"", arguments[0],
                             "\" is not a process ID; pass the PID of a node"));
  }
  if (WouldEnd(process)) {
    return Fail(
        kExitBadUsage,
        absl::StrCat("process ", process,
                     " is not a running node; SIGHUP would terminate it"));
  }
  const UniqueFd socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const UnixAddress here = UnixAddressOf(ReloadAnswerSocket(getpid()));
  if (!socket.is_open() ||
      bind(socket.get(), reinterpret_cast<const sockaddr*>(&here.address),
           here.size) != 0) {
    return Fail(kExitFailed,
                absl::StrCat("cannot listen for the node's response: ",
                             std::strerror(errno)));
  }
  if (kill(process, SIGHUP) != 0) {
    return Fail(kExitFailed, absl::StrCat("cannot signal process ", process,
                                          ": ", std::strerror(errno)));
  }
  pollfd answered{.fd = socket.get(), .events = POLLIN, .revents = 0};
  if (poll(&answered, 1, kPatienceMs) != 1) {
    return Fail(kExitFailed, absl::StrCat("process ", process,
                                          " did not confirm the reload: it may "
                                          "still be starting; see its log"));
  }
  char why[4096];
  const ssize_t size = recv(socket.get(), why, sizeof(why), 0);
  if (size <= 0) return kExitDone;
  return Fail(kExitFailed, std::string(why, static_cast<size_t>(size)));
}

}  // namespace distdb
