// Sliced<T>: the result of a coroutine that may suspend between slices of its work.
//
//   Sliced<int> Count(Slicer& slicer) { …; co_await slicer.Pause(); …; co_return count; }
//
//   Sliced<int> count = Count(slicer);     // runs until it first suspends
//   while (!count.done()) count.Resume();
//
// Only its owner resumes it, so it is as deterministic as a call. Destroying it abandons the work.
// Arguments that are passed by reference must outlive it.
//
// g++ 12 miscompiles temporaries with destructors, and `?:`, `&&` and `||`, in an expression with
// co_await. So each co_await is a statement of its own, with named arguments.

#ifndef DISTDB_CORE_BASE_SLICED_H_
#define DISTDB_CORE_BASE_SLICED_H_

#include <coroutine>
#include <exception>
#include <optional>
#include <type_traits>
#include <utility>
#include <variant>

#include "core/base/check.h"

namespace distdb {
namespace sliced_internal {

struct Frame {
  // Resumes the innermost coroutine, and then each caller whose callee has returned.
  void Resume() {
    if (callee != nullptr) {
      callee->Resume();
      if (!callee->handle.done()) return;
      callee = nullptr;
    }
    handle.resume();
  }

  std::coroutine_handle<> handle;
  Frame* callee = nullptr;
  std::exception_ptr failure;  // In the simulator, a failed check throws.
};

template <typename T>
struct Returns : Frame {
  void return_value(T value) { result.emplace(std::move(value)); }
  std::optional<T> result;
};
template <>
struct Returns<void> : Frame {
  void return_void() {}
};

}  // namespace sliced_internal

template <typename T = void>
class [[nodiscard]] Sliced {
 public:
  // NOLINTBEGIN(readability-identifier-naming): the language has named these.
  class promise_type : public sliced_internal::Returns<T> {
   public:
    promise_type() {
      this->handle = std::coroutine_handle<promise_type>::from_promise(*this);
    }
    Sliced get_return_object() { return Sliced(this); }
    std::suspend_never initial_suspend() noexcept { return {}; }
    std::suspend_always final_suspend() noexcept { return {}; }
    void unhandled_exception() { this->failure = std::current_exception(); }
  };

  bool await_ready() const { return done(); }
  template <typename Caller>
  void await_suspend(std::coroutine_handle<Caller> caller) {
    caller.promise().callee = promise_;
  }
  T await_resume() { return Take(); }
  // NOLINTEND(readability-identifier-naming)

  // These are done at once, and allocate no frame.
  Sliced() = default;
  using Result = std::conditional_t<std::is_void_v<T>, std::monostate, T>;
  // NOLINTNEXTLINE(google-explicit-constructor): a plain function returns it so.
  Sliced(Result result) : result_(std::move(result)) {}

  Sliced(Sliced&& other) noexcept
      : promise_(std::exchange(other.promise_, nullptr)),
        result_(std::move(other.result_)) {}
  Sliced& operator=(Sliced other) noexcept {
    std::swap(promise_, other.promise_);
    std::swap(result_, other.result_);
    return *this;
  }
  ~Sliced() {
    if (promise_ != nullptr) promise_->handle.destroy();
  }

  bool done() const {
    if (promise_ == nullptr) return true;
    if (promise_->failure != nullptr) std::rethrow_exception(promise_->failure);
    return promise_->handle.done();
  }
  void Resume() {
    DISTDB_CHECK(!done(), "only unfinished work is resumed");
    promise_->Resume();
  }
  T Take() {
    DISTDB_CHECK(done(), "only finished work has a result");
    if constexpr (!std::is_void_v<T>)
      return std::move(promise_ == nullptr ? *result_ : *promise_->result);
  }

 private:
  explicit Sliced(promise_type* promise) : promise_(promise) {}

  promise_type* promise_ = nullptr;
  std::optional<Result> result_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_BASE_SLICED_H_
