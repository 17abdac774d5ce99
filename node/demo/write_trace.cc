#include "node/demo/write_trace.h"

#include <signal.h>
#include <time.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "net/event_loop.h"

namespace distdb {

namespace {

// Each returns what a trace shows of a log line that begins with "[node ", or nothing.

std::string StepOfInstance(absl::string_view line, const std::string& token) {
  const bool names_write = absl::StrContains(line, " " + token + " ") ||
                           absl::StrContains(line, " " + token + ":");
  return names_write && !absl::StrContains(line, "] WATERMARK ")
             ? absl::StrCat(line, "\n")
             : "";
}

// These messages name log positions, which only look like tokens, and are left out.
std::string StepOfLog(absl::string_view line) {
  constexpr absl::string_view kSteps[] = {"PROPOSE", "ORDER",  "SEAL",
                                          "ACCEPT",  "APPEND", "APPENDED"};
  const std::vector<absl::string_view> words = absl::StrSplit(line, ' ');
  if (words.size() < 5 || !absl::c_linear_search(kSteps, words[2])) return "";
  return absl::StrCat("[node ", words[1], " ", words[2], " to ", words.back(),
                      "\n");
}

}  // namespace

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
  const bool has_log = cluster_.mode() == RAFT || cluster_.mode() == ORDERED;
  std::vector<std::string> lines;
  for (const auto& [id, offset] : offsets_) {
    const std::string log = LogOf(id);
    for (absl::string_view line : absl::StrSplit(log, '\n')) {
      line.remove_prefix(std::min(line.find("[node "), line.size()));
      const std::string shown =
          has_log && !absl::StrContains(line, "] Delivering ")
              ? StepOfLog(line)
              : StepOfInstance(line, token);
      if (!shown.empty() && !absl::c_linear_search(lines, shown))
        lines.push_back(shown);
    }
  }
  return absl::StrJoin(lines, "");
}

}  // namespace distdb
