// WriteTrace: what each write of one log entry has changed, for an audit log.
//
// It is no part of the replica's state, and changes nothing that the replica does. It holds no
// values. A write that has changed nothing is left out, and so is the renewal of a lease.

#ifndef DISTDB_CORE_STORE_WRITE_TRACE_H_
#define DISTDB_CORE_STORE_WRITE_TRACE_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/store/hybrid_clock.h"

namespace distdb {

struct TracedWrite {
  // So many keys from `key` up to before `end` were deleted. An empty `end` is no bound.
  struct Range {
    std::string key;
    std::string end;
    uint64_t count = 0;
  };

  absl::string_view operation;  // A literal.
  bool is_expiry = false;       // Then the entry's origin has not asked for it.
  std::string user;             // Empty unless the entry names one.
  uint64_t revision = 0;        // After the write. 0: there is no MVCC history.
  int64_t lease = 0;            // That it has granted or ended.
  std::vector<std::string> keys;  // Those outside the ranges.
  std::vector<Range> ranges;
};

struct TracedEntry {
  NodeId origin;
  uint64_t position = 0;  // As in Delivery.
  Timestamp timestamp;
  std::string grant;  // Empty in a cluster without grants.
  std::vector<TracedWrite> writes;
};

// None of these may call the replica.
class WriteSink {
 public:
  virtual ~WriteSink() = default;
  // A restart applies entries again. Those up to this position are not traced.
  virtual uint64_t TracedUpTo() const = 0;
  virtual void OnApplied(TracedEntry entry) = 0;
  // The store is now a snapshot of that position, whose entries were not traced.
  virtual void OnSnapshot(uint64_t position) = 0;
};

class WriteTrace {
 public:
  // These are about the current write. One with several operations is a transaction.
  void NoteOperation(absl::string_view name) {
    write_.is_expiry = false;
    const bool is_only = write_.operation.empty() || write_.operation == name;
    write_.operation = is_only ? name : "txn";
  }
  void NoteExpiry() {
    write_.operation = "expiry";
    write_.is_expiry = true;
  }
  void NoteUser(const std::string& name) { write_.user = name; }
  void NoteLease(int64_t id) { write_.lease = id; }
  // It has changed something other than keys.
  void NoteEffect() { has_effect_ = true; }
  void NoteKey(absl::string_view key) {
    if (!is_in_range_ && (write_.keys.empty() || write_.keys.back() != key))
      write_.keys.emplace_back(key);
  }
  // The keys that change between these two calls are those of the range.
  void BeginRange() { is_in_range_ = true; }
  void EndRange(TracedWrite::Range range) {
    is_in_range_ = false;
    if (range.count > 0) write_.ranges.push_back(std::move(range));
  }

  void EndWrite(uint64_t revision) {
    write_.revision = revision;
    if (std::exchange(has_effect_, false) || !write_.keys.empty() ||
        !write_.ranges.empty())
      writes_.push_back(std::move(write_));
    write_ = {};
  }
  std::vector<TracedWrite> TakeWrites() { return std::exchange(writes_, {}); }

 private:
  TracedWrite write_;
  bool has_effect_ = false;
  bool is_in_range_ = false;
  std::vector<TracedWrite> writes_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_WRITE_TRACE_H_
