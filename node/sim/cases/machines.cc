// Takes the place of node/command/child_process.cc, so that LocalCluster and Program start their
// processes on the simulated host. Those have no standard input.

#include "node/sim/cases/machines.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <csignal>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "core/base/check.h"
#include "net/unique_fd.h"
#include "node/command/child_process.h"
#include "node/sim/program.h"
#include "node/testing/lying_node.h"
#include "sim/host/host.h"

namespace distdb {
namespace {

host::Host& TheHost() { return *host::Host::Current(); }

// Also those that have ended.
std::map<pid_t, host::Process*>& Children() {
  static auto& children = *new std::map<pid_t, host::Process*>();
  return children;
}

}  // namespace

host::Machine& MachineOf(const std::string& config_flag) {
  static auto& machines = *new std::map<std::string, host::Machine*>();
  host::Machine*& machine = machines[config_flag];
  // The flag has the random name of a real directory, which must not decide any draw.
  if (machine == nullptr)
    machine = &TheHost().AddMachine("m" + std::to_string(machines.size()));
  return *machine;
}

bool CutPowerAtCall(const std::string& config_flag, int calls,
                    const std::function<void()>& during) {
  host::Machine& machine = MachineOf(config_flag);
  host::Process* node = nullptr;
  for (const auto& [id, child] : Children()) {
    if (&child->machine == &machine && child->is_alive()) node = child;
  }
  DISTDB_CHECK(node != nullptr, "the node is running");
  node->calls_left = calls;
  node->loses_power = true;
  during();
  TheHost().AwaitEnd(*node, TheHost().now() + kSecond);
  const bool has_made_them = !node->is_alive();
  TheHost().CutPower(machine);
  machine.has_power = true;
  return has_made_them;
}

absl::StatusOr<ChildProcess> ChildProcess::Start(
    const std::vector<std::string>& words, const ChildStreams& streams) {
  const bool lies = words[0].ends_with("/lying_node");
  DISTDB_CHECK(lies || words[0].ends_with("/distdb"),
               "only programs that are linked in can be simulated");
  std::string config_flag;
  for (const std::string& word : words) {
    if (absl::StartsWith(word, "--config=")) config_flag = word;
  }
  host::Machine& machine = MachineOf(config_flag);
  host::Process& process = node_sim::SpawnDistdb(
      TheHost(), machine, machine.name, {words.begin() + 1, words.end()},
      lies ? &LyingNodeMain : nullptr);
  process.on_output = [out = std::make_shared<UniqueFd>(dup(streams.out)),
                       err = std::make_shared<UniqueFd>(dup(streams.err))](
                          int fd, absl::string_view text) {
    const UniqueFd& file = fd == STDOUT_FILENO ? *out : *err;
    TheHost().CountCall();
    // The test's files are not on the machine's disk.
    DISTDB_CHECK(!file.is_open() || syscall(SYS_write, file.get(), text.data(),
                                            text.size()) == std::ssize(text),
                 "the temporary directory has room");
  };
  Children()[process.id] = &process;
  return ChildProcess(process.id);
}

ChildProcess::~ChildProcess() {
  Signal(SIGKILL);
  Poll();
}

void ChildProcess::Signal(int signal) {
  if (pid_ >= 0) kill(pid_, signal);
}

std::optional<ChildExit> ChildProcess::Poll() {
  if (exit_.has_value() || pid_ < 0) return exit_;
  host::Process& process = *Children().at(pid_);
  if (!process.status.has_value()) return std::nullopt;
  process.on_output = nullptr;
  constexpr int kBySignal = 128;
  const int status = *process.status;
  exit_ = status > kBySignal ? ChildExit{0, status - kBySignal}
                             : ChildExit{status, 0};
  return exit_;
}

std::optional<ChildExit> ChildProcess::Wait(Duration timeout) {
  if (pid_ >= 0)
    TheHost().AwaitEnd(*Children().at(pid_), TheHost().now() + timeout);
  return Poll();
}

std::string OwnPath() { return "node/distdb"; }

}  // namespace distdb
