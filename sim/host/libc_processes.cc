// libc's clocks, randomness, threads and processes, for the processes of a Host.

#include <pthread.h>
#include <signal.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <random>

#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "core/base/check.h"
#include "sim/host/interpose.h"

namespace distdb::host {
namespace {

// Real CPU time differs from run to run, so computing is charged at the reads of a clock. A thread
// that reads one thousands of times without waiting is working until a deadline, and each further
// read stands for a slice of that work.
constexpr Duration kClockRead = 200;
constexpr Duration kComputingAfter = 5'000 * kClockRead;
constexpr Duration kComputedSlice = 20 * kMicrosecond;
constexpr Duration kBusyTimeMax = 1'000'000 * kComputedSlice;

Duration ToDuration(const timespec& time) {
  return time.tv_sec * kSecond + time.tv_nsec;
}

Duration ReadClock(Host& host, clockid_t clock) {
  const bool is_computing = host.scheduler().BusyTime() >= kComputingAfter;
  host.scheduler().Spend(is_computing ? kComputedSlice : kClockRead);
  DISTDB_CHECK(host.scheduler().BusyTime() < kBusyTimeMax,
               "no process spins without waiting");
  const Machine& machine = host.self().machine;
  const bool is_wall =
      clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
  return is_wall ? machine.Wall(host.now())
                 : 1'000 * kSecond + machine.Monotonic(host.now()) -
                       host.self().suspended_for;
}

// It returns at the first signal, or at any time before, as its callers must expect.
int WaitForSignal(Host& host, pthread_cond_t* condition, pthread_mutex_t* mutex,
                  Time deadline) {
  pthread_mutex_unlock(mutex);
  int looks = 0;
  host.scheduler().Await(condition, deadline, [&] { return looks++ > 0; });
  pthread_mutex_lock(mutex);
  return host.now() < deadline ? 0 : ETIMEDOUT;
}

}  // namespace

extern "C" {

int clock_gettime(clockid_t clock, timespec* to) noexcept {
  DISTDB_SIMULATED(clock_gettime, clock, to);
  const Duration time = ReadClock(*host, clock);
  *to = {time / kSecond, time % kSecond};
  return 0;
}

int gettimeofday(timeval* to, void* zone) noexcept {
  DISTDB_SIMULATED(gettimeofday, to, zone);
  const Duration time = ReadClock(*host, CLOCK_REALTIME);
  *to = {time / kSecond, time % kSecond / kMicrosecond};
  return 0;
}

time_t time(time_t* to) noexcept {
  DISTDB_SIMULATED(time, to);
  const time_t seconds = ReadClock(*host, CLOCK_REALTIME) / kSecond;
  if (to != nullptr) *to = seconds;
  return seconds;
}

int nanosleep(const timespec* length, timespec* left) {
  DISTDB_SIMULATED(nanosleep, length, left);
  host->Sleep(ToDuration(*length));
  return 0;
}

int getrusage(int who, rusage* usage) noexcept {
  DISTDB_SIMULATED(getrusage, who, usage);
  *usage = {};
  return 0;
}

int getrlimit(int resource, rlimit* limit) noexcept {
  DISTDB_SIMULATED(getrlimit, resource, limit);
  limit->rlim_cur = limit->rlim_max = resource == RLIMIT_NOFILE
                                          ? host->self().machine.open_files_max
                                          : RLIM_INFINITY;
  return 0;
}

int setrlimit(int resource, const rlimit* limit) noexcept {
  DISTDB_SIMULATED(setrlimit, resource, limit);
  return Result(-EPERM);
}

int prlimit(pid_t process, __rlimit_resource resource, const rlimit* limit,
            rlimit* before) noexcept {
  DISTDB_SIMULATED(prlimit, process, resource, limit, before);
  Process* const found = host->FindProcess(process);
  if (found == nullptr) return Result(-ESRCH);
  if (resource != RLIMIT_FSIZE || before != nullptr) return Result(-EPERM);
  found->file_bytes_max = limit->rlim_cur;
  return 0;
}

ssize_t getrandom(void* to, size_t size, unsigned flags) {
  DISTDB_SIMULATED(getrandom, to, size, flags);
  std::generate_n(static_cast<uint8_t*>(to), size, [&] {
    return static_cast<uint8_t>(host->self().entropy.Next());
  });
  return static_cast<ssize_t>(size);
}

int getentropy(void* to, size_t size) {
  return getrandom(to, size, 0) < 0 ? -1 : 0;
}

int pthread_create(pthread_t* thread, const pthread_attr_t* attributes,
                   void* (*body)(void*), void* argument) noexcept {
  DISTDB_SIMULATED(pthread_create, thread, attributes, body, argument);
  *thread = host->scheduler().Start(&host->self(), [=] { body(argument); });
  return 0;
}

int pthread_join(pthread_t thread, void** result) {
  DISTDB_SIMULATED(pthread_join, thread, result);
  Scheduler& scheduler = host->scheduler();
  scheduler.Await(&host->self(), kNever,
                  [&] { return !scheduler.IsRunning(thread); });
  return 0;
}

int pthread_detach(pthread_t thread) noexcept {
  DISTDB_SIMULATED(pthread_detach, thread);
  return 0;
}

// A std::future computes its value in here, and may wait meanwhile.
int pthread_once(pthread_once_t* once, void (*body)()) {
  constexpr int kRunning = 1;  // As glibc has it.
  constexpr int kDone = 2;
  if (__atomic_load_n(once, __ATOMIC_ACQUIRE) == kDone) return 0;
  DISTDB_SIMULATED(pthread_once, once, body);
  host->scheduler().Await(once, kNever,
                          [once] { return (*once & kRunning) == 0; });
  const int result = DISTDB_REAL(pthread_once)(once, body);
  host->scheduler().Wake(once);
  return result;
}

int pthread_cond_broadcast(pthread_cond_t* condition) noexcept {
  DISTDB_SIMULATED(pthread_cond_broadcast, condition);
  host->scheduler().Wake(condition);
  return 0;
}

int pthread_cond_signal(pthread_cond_t* condition) noexcept {
  DISTDB_SIMULATED(pthread_cond_signal, condition);
  return pthread_cond_broadcast(condition);
}

int pthread_cond_wait(pthread_cond_t* condition, pthread_mutex_t* mutex) {
  DISTDB_SIMULATED(pthread_cond_wait, condition, mutex);
  return WaitForSignal(*host, condition, mutex, kNever);
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex,
                           clockid_t clock, const timespec* until) {
  DISTDB_SIMULATED(pthread_cond_clockwait, condition, mutex, clock, until);
  const Duration length = ToDuration(*until) - ReadClock(*host, clock);
  return WaitForSignal(*host, condition, mutex,
                       host->self().machine.After(host->now(), length));
}

// A libstdc++ that was configured for an older glibc waits in this way.
int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex,
                           const timespec* until) {
  DISTDB_SIMULATED(pthread_cond_timedwait, condition, mutex, until);
  return pthread_cond_clockwait(condition, mutex, CLOCK_REALTIME, until);
}

// Only one fiber runs at a time, and none waits while it holds such a lock. OpenSSL takes many.
int pthread_rwlock_rdlock(pthread_rwlock_t* lock) noexcept {
  DISTDB_SIMULATED(pthread_rwlock_rdlock, lock);
  return 0;
}

int pthread_rwlock_wrlock(pthread_rwlock_t* lock) noexcept {
  DISTDB_SIMULATED(pthread_rwlock_wrlock, lock);
  return 0;
}

int pthread_rwlock_unlock(pthread_rwlock_t* lock) noexcept {
  DISTDB_SIMULATED(pthread_rwlock_unlock, lock);
  return 0;
}

pid_t getpid() noexcept {
  DISTDB_SIMULATED(getpid);
  return host->self().id;
}

// No real process may get a signal, and the real one keeps its mask.
int kill(pid_t process, int signal) noexcept {
  DISTDB_SIMULATED(kill, process, signal);
  Process* const found = host->FindProcess(process);
  if (found != nullptr && signal != 0) host->Signal(*found, signal);
  return found == nullptr ? Result(-ESRCH) : 0;
}

int sigprocmask(int how, const sigset_t* signals, sigset_t* before) noexcept {
  DISTDB_SIMULATED(sigprocmask, how, signals, before);
  return 0;
}

int execv(const char* path, char* const arguments[]) noexcept {
  DISTDB_SIMULATED(execv, path, arguments);
  _Exit(kReexecuted);
}

void _Exit(int status) noexcept {
  if (Host* const host = Host::Current()) host->End(host->self(), status);
  _exit(status);
}

void abort() noexcept {
  if (Host::Current() != nullptr) _Exit(kAborted);
  DISTDB_REAL(abort)();
  __builtin_unreachable();
}

}  // extern "C"

}  // namespace distdb::host

// libstdc++ and Abseil ask the processor instead of libc. These take the place of their functions.

// std::random_device::_M_getval, whose object file the linker needs for its other functions.
extern "C" std::random_device::result_type
__wrap__ZNSt13random_device9_M_getvalEv(std::random_device*) {
  std::random_device::result_type bits = 0;
  getentropy(&bits, sizeof(bits));
  return bits;
}

int64_t absl::GetCurrentTimeNanos() {
  timespec now = {};
  clock_gettime(CLOCK_REALTIME, &now);
  return distdb::host::ToDuration(now);
}

absl::Time absl::Now() { return FromUnixNanos(GetCurrentTimeNanos()); }

extern "C" void ABSL_INTERNAL_C_SYMBOL(AbslInternalSleepFor)(
    absl::Duration length) {
  const timespec time = absl::ToTimespec(length);
  nanosleep(&time, nullptr);
}
