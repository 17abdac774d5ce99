// Scheduler: virtual time, and the threads of all simulated processes, as fibers on one real
// thread.
//
// Invariants:
//   1. A fiber runs until it waits. Nothing else runs meanwhile.
//   2. Events run in the order of their times, and then in that of their creation.

#ifndef DISTDB_SIM_HOST_SCHEDULER_H_
#define DISTDB_SIM_HOST_SCHEDULER_H_

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/base/types.h"
#include "sim/host/process.h"

namespace distdb::host {

class Scheduler {
 public:
  Scheduler() = default;
  ~Scheduler();
  Scheduler(const Scheduler&) = delete;
  Scheduler& operator=(const Scheduler&) = delete;

  Time now() const { return now_; }
  uint64_t events() const { return events_; }
  // Null outside a fiber.
  Process* process() const {
    return current_ == nullptr ? nullptr : current_->process;
  }

  // Runs events while there are any, and `goes_on`.
  void Run(absl::FunctionRef<bool()> goes_on);
  // `event` runs outside any fiber.
  void At(Time when, std::function<void()> event);
  // Time passes while the current fiber computes.
  void Spend(Duration length) { now_ = now_ + length; }
  // Since the current fiber has last waited.
  Duration BusyTime() const { return now_ - resumed_at_; }

  // Returns the fiber's number, which is never 0. Its end wakes its process.
  uint64_t Start(Process* process, std::function<void()> body);
  bool IsRunning(uint64_t fiber) const { return fibers_.contains(fiber); }
  // Ends its fibers without unwinding them. It does not return if the current one is among them.
  void Drop(const Process& process);
  // After the process's last pause has ended.
  void Resume(const Process& process);

  // Until `holds`, which is tested again after each Wake(channel). False: the deadline came first.
  bool Await(const void* channel, Time deadline,
             absl::FunctionRef<bool()> holds);
  void Sleep(Duration length) {
    Await(nullptr, now_ + length, [] { return false; });
  }
  void Wake(const void* channel);

 private:
  using Key = std::pair<Time, uint64_t>;
  using Context = std::array<void*, 5>;  // Of __builtin_setjmp.

  struct Fiber {
    uint64_t number = 0;
    Process* process = nullptr;
    std::function<void()> body;
    void* stack = nullptr;
    bool has_started = false;
    Context context = {};
    const void* channel = nullptr;
    Key runs_at;  // In the agenda, unless it waits for ever or is running.
    bool is_held = false;  // Its turn came during a pause.
    bool is_over = false;
  };

  static void Enter();
  void Schedule(Fiber& fiber, Time when);
  void SwitchTo(Fiber& fiber);
  // These switch stacks. swapcontext would make a system call each time, and libc's longjmp would
  // reset a pthread_once that is running on the stack that it leaves.
  void JumpTo(Fiber& fiber);
  void Yield();
  void Erase(Fiber& fiber);

  Time now_{0};
  Time resumed_at_;
  uint64_t events_ = 0;
  uint64_t last_number_ = 0;
  std::map<Key, std::function<void()>> agenda_;
  std::map<uint64_t, Fiber> fibers_;
  std::vector<void*> free_stacks_;
  Fiber* current_ = nullptr;
  Context main_ = {};
};

}  // namespace distdb::host

#endif  // DISTDB_SIM_HOST_SCHEDULER_H_
