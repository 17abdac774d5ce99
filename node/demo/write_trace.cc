#include "node/demo/write_trace.h"

#include <signal.h>
#include <time.h>

#include <fstream>
#include <iterator>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "net/event_loop.h"

namespace distdb {

WriteTrace::WriteTrace(LocalCluster* cluster) : cluster_(*cluster) {
  for (const int id : cluster_.Running())
    offsets_[id] = std::ifstream(cluster_.LogFile(id), std::ios::ate).tellg();
  Signal(SIGUSR1, "the debug log is on");
}

WriteTrace::~WriteTrace() { Signal(SIGUSR2, "the debug log is off"); }

std::string WriteTrace::LogOf(int id) const {
  std::ifstream file(cluster_.LogFile(id));
  file.seekg(offsets_.at(id));
  return {std::istreambuf_iterator<char>(file), {}};
}

void WriteTrace::Signal(int signal, const std::string& confirmation) const {
  if (cluster_.logs_debug()) return;
  for (const auto& [id, offset] : offsets_) cluster_.Signal(id, signal);
  Await(confirmation);
}

void WriteTrace::Await(const std::string& text) const {
  constexpr timespec kPause{0, 5 * kMillisecond};
  const Time deadline = EventLoop::ReadClock() + 5 * kSecond;
  for (const auto& [id, offset] : offsets_) {
    while (!absl::StrContains(LogOf(id), text) &&
           EventLoop::ReadClock() < deadline)
      nanosleep(&kPause, nullptr);
  }
}

std::string WriteTrace::Lines(const std::string& token) const {
  Await("Delivering " + token);
  // Messages of the other modes name log positions, which only look like tokens.
  const bool has_instances =
      cluster_.mode() == BRACHA || cluster_.mode() == BROADCAST;
  std::string text;
  for (const auto& [id, offset] : offsets_) {
    const std::string log = LogOf(id);
    for (const absl::string_view line : absl::StrSplit(log, '\n')) {
      if (!has_instances && !absl::StrContains(line, "] Delivering ")) continue;
      const size_t begin = line.find("[node ");
      const bool names_write = absl::StrContains(line, " " + token + " ") ||
                               absl::StrContains(line, " " + token + ":");
      if (begin != line.npos && names_write &&
          !absl::StrContains(line, "] WATERMARK "))
        absl::StrAppend(&text, line.substr(begin), "\n");
    }
  }
  return text;
}

}  // namespace distdb
