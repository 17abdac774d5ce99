#include "sim/host/scheduler.h"

#include <sys/mman.h>
#include <ucontext.h>

#include <algorithm>
#include <cstddef>

#include "core/base/check.h"

namespace distdb::host {
namespace {

constexpr size_t kStackBytes = 8 << 20;  // As a thread has on Linux.
constexpr size_t kGuardBytes = 64 << 10;

Scheduler* entering = nullptr;  // makecontext cannot pass a pointer.

void* NewStack() {
  void* const stack =
      mmap(nullptr, kStackBytes, PROT_READ | PROT_WRITE,
           MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
  DISTDB_CHECK(
      stack != MAP_FAILED && mprotect(stack, kGuardBytes, PROT_NONE) == 0,
      "there is address space for a stack");
  return stack;
}

// It must not share a function with __builtin_setjmp.
[[noreturn, gnu::noinline]] void Jump(void** context) {
  __builtin_longjmp(context, 1);
}

}  // namespace

Scheduler::~Scheduler() {
  while (!fibers_.empty()) Erase(fibers_.begin()->second);
  for (void* const stack : free_stacks_) munmap(stack, kStackBytes);
}

void Scheduler::Run(absl::FunctionRef<bool()> goes_on) {
  while (!agenda_.empty() && goes_on()) {
    const auto event = agenda_.extract(agenda_.begin());
    now_ = std::max(now_, event.key().first);
    ++events_;
    event.mapped()();
  }
}

void Scheduler::At(Time when, std::function<void()> event) {
  agenda_.emplace(Key(when, ++last_number_), std::move(event));
}

uint64_t Scheduler::Start(Process* process, std::function<void()> body) {
  if (free_stacks_.empty()) free_stacks_.push_back(NewStack());
  Fiber& fiber = fibers_[++last_number_];
  fiber.number = last_number_;
  fiber.process = process;
  fiber.body = std::move(body);
  fiber.stack = free_stacks_.back();
  free_stacks_.pop_back();
  Schedule(fiber, now_);
  return fiber.number;
}

void Scheduler::Enter() {
  Scheduler& scheduler = *entering;
  Fiber& fiber = *scheduler.current_;
  fiber.body();
  fiber.is_over = true;
  scheduler.Wake(fiber.process);
  scheduler.Yield();
}

void Scheduler::Schedule(Fiber& fiber, Time when) {
  agenda_.erase(fiber.runs_at);
  if (when == kNever) return;
  At(when, [this, &fiber] { SwitchTo(fiber); });
  fiber.runs_at = {when, last_number_};
}

void Scheduler::SwitchTo(Fiber& fiber) {
  Process& process = *fiber.process;
  fiber.channel = nullptr;
  fiber.is_held = process.pauses > 0;
  if (fiber.is_held) return;
  if (process.on_resume != nullptr) process.on_resume();
  entering = this;
  resumed_at_ = now_;
  current_ = &fiber;
  JumpTo(fiber);
  current_ = nullptr;
  if (fiber.is_over) Erase(fiber);
}

void Scheduler::JumpTo(Fiber& fiber) {
  if (__builtin_setjmp(main_.data()) != 0) return;
  if (std::exchange(fiber.has_started, true)) Jump(fiber.context.data());
  ucontext_t start = {};
  getcontext(&start);
  start.uc_stack = {.ss_sp = fiber.stack, .ss_size = kStackBytes};
  makecontext(&start, &Enter, 0);
  setcontext(&start);
}

void Scheduler::Yield() {
  if (__builtin_setjmp(current_->context.data()) == 0) Jump(main_.data());
}

void Scheduler::Erase(Fiber& fiber) {
  agenda_.erase(fiber.runs_at);
  free_stacks_.push_back(fiber.stack);
  fibers_.erase(uint64_t{fiber.number});
}

void Scheduler::Drop(const Process& process) {
  for (auto it = fibers_.begin(); it != fibers_.end();) {
    Fiber& fiber = (it++)->second;
    if (fiber.process == &process && &fiber != current_) Erase(fiber);
  }
  if (this->process() != &process) return;
  current_->is_over = true;
  Yield();
}

void Scheduler::Resume(const Process& process) {
  for (auto& [number, fiber] : fibers_) {
    if (fiber.process == &process && fiber.is_held) Schedule(fiber, now_);
  }
}

bool Scheduler::Await(const void* channel, Time deadline,
                      absl::FunctionRef<bool()> holds) {
  DISTDB_CHECK(current_ != nullptr, "only a fiber waits");
  while (!holds()) {
    if (now_ >= deadline) return false;
    current_->channel = channel;
    Schedule(*current_, deadline);
    Yield();
  }
  return true;
}

void Scheduler::Wake(const void* channel) {
  for (auto& [number, fiber] : fibers_) {
    if (fiber.channel != channel) continue;
    fiber.channel = nullptr;
    Schedule(fiber, now_);
  }
}

}  // namespace distdb::host
