// Host: machines whose processes run unchanged programs, in virtual time, from one seed.
//
//   Host host({.seed = 7});
//   host.Run([&] {
//     Process& server = host.Spawn(host.AddMachine("a"), "server", ServerMain);
//     host.Sleep(kSecond);
//     host.Kill(server);
//   });
//
// The boundary is libc. A program that links this library gets its own socket, epoll_wait,
// clock_gettime, pthread_create and so on, also in its shared libraries. Within Run they are
// simulated, and no real socket or thread exists; outside they are libc's. All processes share the
// program's memory and global variables, and one that is killed runs no destructors.

#ifndef DISTDB_SIM_HOST_HOST_H_
#define DISTDB_SIM_HOST_HOST_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "sim/host/dice.h"
#include "sim/host/network.h"
#include "sim/host/process.h"
#include "sim/host/scheduler.h"

namespace distdb::host {

class Host {
 public:
  struct Options {
    uint64_t seed = 0;
    Network::Options network;
    Duration sync_time_max = 2 * kMillisecond;
    uint64_t events_max = UINT64_MAX;
    // Gets each line that a process writes to standard output or error.
    std::function<void(const Process&, absl::string_view line)> on_line;
    std::function<void(const Process&)> on_abort;
  };

  explicit Host(Options options);

  // The one whose process is calling, or null.
  static Host* Current();

  // Until `script` returns, or Stop is called. False: it came to events_max, or all processes wait
  // for ever. The script is a process on a machine of its own.
  bool Run(std::function<void()> script);
  void Stop() { is_stopped_ = true; }

  Time now() const { return scheduler_.now(); }
  void Sleep(Duration length) { scheduler_.Sleep(length); }
  Process& self() const { return *scheduler_.process(); }
  const Options& options() const { return options_; }
  Scheduler& scheduler() { return scheduler_; }
  Network& network() { return network_; }

  // The first has the address 10.0.0.1, and so on.
  Machine& AddMachine(const std::string& name);
  // It gets one that no machine has had.
  void ChangeAddress(Machine& machine) { machine.address = ++last_address_; }
  const Machine* FindMachine(absl::string_view name) const;
  // Kills its processes. It has no power until `has_power` is set again.
  void CutPower(Machine& machine);

  Process& Spawn(Machine& machine, const std::string& name,
                 std::function<int()> main);
  // Null unless it is alive.
  Process* FindProcess(int id);
  // It does not return if the process is the caller.
  void End(Process& process, int status);
  void Kill(Process& process) { End(process, kKilled); }
  // The process reads it from its signalfd. Without one it is killed. SIGKILL, SIGSTOP and SIGCONT
  // do as on Linux.
  void Signal(Process& process, int signal);
  // Returns when the pause is over.
  void Pause(Process& process, Duration length);
  // The same as a hypervisor does it: the wall clock goes on, but not even CLOCK_BOOTTIME. Requires
  // that it is not suspended.
  void Suspend(Process& process, Duration length);
  // Whether it has ended by then.
  bool AwaitEnd(const Process& process, Time deadline = kNever);

  // For libc's functions. All refer to the calling process.
  // Lower ones are real files, among them each log segment of each machine.
  static constexpr int kFirstFd = 16384;
  int Install(std::shared_ptr<Description> description);
  // Null unless the descriptor is simulated, and a T.
  template <typename T>
  std::shared_ptr<T> Find(int fd) const {
    const auto index = static_cast<size_t>(fd - kFirstFd);
    return index < self().descriptors.size()
               ? std::dynamic_pointer_cast<T>(self().descriptors[index])
               : nullptr;
  }
  void Close(int fd) { Close(self(), fd); }
  // Before a write or sync: the process may die or stall here.
  void CountCall();
  // The calling thread is busy with bytes that it sends, receives or stores.
  void Compute(size_t bytes) {
    Sleep(self().machine.cpu_byte_time * static_cast<Duration>(bytes));
  }
  void Print(int fd, absl::string_view text);

 private:
  void Close(Process& process, int fd);

  const Options options_;
  const Dice dice_;
  Scheduler scheduler_;
  std::deque<Machine> machines_;
  Machine own_machine_{.name = "script", .address = 0x0aff0001};  // 10.255.0.1
  Network network_;
  std::deque<Process> processes_;
  std::map<std::string, uint64_t> starts_;  // By the name of the process.
  uint32_t last_address_ = 10 << 24;
  bool is_stopped_ = false;
};

}  // namespace distdb::host

#endif  // DISTDB_SIM_HOST_HOST_H_
