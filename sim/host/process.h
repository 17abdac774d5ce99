// The machines of a Host, their processes, and what a file descriptor refers to.

#ifndef DISTDB_SIM_HOST_PROCESS_H_
#define DISTDB_SIM_HOST_PROCESS_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "sim/host/dice.h"
#include "sim/host/disk.h"
#include "sim/host/throttle.h"

namespace distdb::host {

struct Machine {
  Duration Monotonic(Time now) const {
    return now.value() + now.value() / 1'000 * drift_ppm / 1'000;
  }
  // Since the Unix epoch.
  Duration Wall(Time now) const {
    return 1'800'000'000 * kSecond + wall_offset + Monotonic(now);
  }
  // When so much time has passed on its clock.
  Time After(Time now, Duration length) const {
    return now + length - length / 1'000 * drift_ppm / 1'000;
  }

  std::string name;      // It resolves to the address.
  uint32_t address = 0;  // IPv4, in host byte order.
  bool has_power = true;
  int64_t drift_ppm = 0;
  Duration wall_offset = 0;
  uint64_t heap_bytes =
      8 << 20;  // What the allocator reports to its processes.
  uint64_t open_files_max = 20'000;  // What getrlimit reports.
  Disk disk;
  Throttle disk_queue{
      0};  // A sync waits for the bytes that were written before it.
  Duration sync_time = 0;  // Each sync takes so much longer.
  // It carries what is sent to other machines that have an uplink, which may be the same one.
  std::shared_ptr<Throttle> uplink;
  Duration cpu_byte_time = 0;  // See Host::Compute.
  // If set, its processes call it before each rename(), with the new name.
  std::function<void(absl::string_view)> on_rename;
};

struct Process;

// A socket, an epoll instance, an eventfd or a signalfd.
class Description {
 public:
  explicit Description(Process* owner) : owner_(*owner) {}
  virtual ~Description() = default;

  // As for epoll.
  virtual uint32_t Events() const = 0;

  Process& owner() const { return owner_; }
  // Counts what may have changed the events, for edge-triggered epoll.
  uint64_t changes() const { return changes_; }
  void NoteChange() { ++changes_; }

 private:
  Process& owner_;
  uint64_t changes_ = 1;
};

// Exit statuses, as a shell reports them.
inline constexpr int kAborted = 134;
inline constexpr int kKilled = 137;
inline constexpr int kReexecuted = 126;

struct PendingSignal {
  int number = 0;
  int sender = 0;  // Its process ID.
};

struct Process {
  bool is_alive() const { return !status.has_value(); }

  const int id;
  const std::string name;
  Machine& machine;
  Dice entropy;
  Dice noise;
  Dice disk_noise;  // For short writes and the page cache.
  std::optional<int> status;
  int pauses = 0;
  bool is_suspended = false;
  Duration suspended_for = 0;  // Its monotonic clocks lack this.
  // It is killed at so many more writes, syncs or changes of file names. 0: never.
  int calls_left = 0;
  bool loses_power = false;  // Then its machine goes silent first.
  // The same for a stall, in which the calling thread sleeps.
  int calls_until_stall = 0;
  Duration stall = 0;
  std::vector<std::shared_ptr<Description>> descriptors;
  std::set<int> locked_files;  // Real descriptors.
  std::deque<PendingSignal> signals;
  std::string output;  // Standard output and error.
  size_t reported_output = 0;
  // If set, it gets those instead, with their descriptor.
  std::function<void(int fd, absl::string_view text)> on_output;
  uint64_t file_bytes_max = UINT64_MAX;  // RLIMIT_FSIZE.
  // If set, it is called each time before one of its threads runs.
  std::function<void()> on_resume;
};

}  // namespace distdb::host

#endif  // DISTDB_SIM_HOST_PROCESS_H_
