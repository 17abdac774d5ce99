// Entry: what the store holds of a key, and Version, by which writes of a key
// are ordered.

#ifndef DISTDB_CORE_STORE_ENTRY_H_
#define DISTDB_CORE_STORE_ENTRY_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <tuple>

#include "absl/strings/string_view.h"
#include "core/base/fields.h"
#include "core/base/types.h"
#include "core/base/value.h"
#include "core/store/hybrid_clock.h"
#include "core/store/lineage.h"

namespace distdb {

// Compared in this order, but that an impossible timestamp is smaller than
// every possible one. Unique per mutation: (origin, seq, index) already is.
struct Version {
  Timestamp timestamp;
  NodeId origin;
  Seq seq;
  uint32_t index = 0;

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(timestamp, Hearsay{origin}, seq, index);
  }

  friend constexpr bool operator==(const Version&, const Version&) = default;
  friend constexpr std::strong_ordering operator<=>(const Version& a,
                                                    const Version& b) {
    // Counted from the first impossible one, round through 0.
    const uint64_t rank_a = a.timestamp - kTimestampsEnd;
    const uint64_t rank_b = b.timestamp - kTimestampsEnd;
    return std::tie(rank_a, a.origin, a.seq, a.index) <=>
           std::tie(rank_b, b.origin, b.seq, b.index);
  }
};

// Of a key that does not expire.
inline constexpr int64_t kNoExpiry = std::numeric_limits<int64_t>::max();
// The latest that a batch has.
inline constexpr int64_t kExpiryMax = kNoExpiry / 2;

// Does not hold its value: that is the store's, until its next write, or the caller's.
struct Entry {
  Version version;
  bool deleted = false;
  ValueView value;  // Empty when deleted.
  // In milliseconds since the Unix epoch, by the time of the log, or by each node's own
  // clock where there is no such time. From then on the key is not there.
  int64_t expires_at = kNoExpiry;
  // Only where the store has a history, of what was written since that began. LineageOf
  // says it of all.
  std::optional<Lineage> lineage = {};

  friend bool operator==(const Entry&, const Entry&) = default;
};

// An entry, or none: what a look for a key gives. Used like a pointer.
class EntryPtr {
 public:
  EntryPtr() = default;
  // NOLINTNEXTLINE(google-explicit-constructor): as a pointer.
  EntryPtr(std::nullptr_t) {}
  explicit EntryPtr(const Entry& entry) : entry_(entry) {}

  const Entry& operator*() const { return *entry_; }
  const Entry* operator->() const { return &*entry_; }
  explicit operator bool() const { return entry_.has_value(); }
  friend bool operator==(const EntryPtr& a, std::nullptr_t) {
    return !a.entry_.has_value();
  }

 private:
  std::optional<Entry> entry_;
};

// An entry that holds its value itself.
class KeptEntry {
 public:
  KeptEntry() = default;
  // NOLINTNEXTLINE(google-explicit-constructor): it stands for the entry.
  KeptEntry(const Entry& entry) : entry_(entry), value_(entry.value) {
    entry_.value = {};
  }
  Entry get() const {
    Entry entry = entry_;
    entry.value = value_;
    return entry;
  }

  void Fields(auto& archive) {
    archive(entry_.version, entry_.deleted, entry_.expires_at, entry_.lineage,
            value_);
  }

 private:
  Entry entry_;
  HeldValue value_;
};

// A key from before the history has its place in the log as its revision.
inline Lineage LineageOf(const Entry& entry) {
  if (entry.lineage.has_value()) return *entry.lineage;
  const Revision revision = entry.version.timestamp.value();
  return {.create_revision = revision, .mod_revision = revision, .version = 1};
}

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_ENTRY_H_
