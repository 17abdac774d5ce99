// KeyHistory: the revisions of a store with one order of all writes, and the versions of its
// keys that later ones have taken the place of, since the last compaction.
//
//   history.BeginWrite();          // whatever changes now is of one revision
//   lineage = history.Put(…);      // the key's entry is about to change
//
// Each write that changes a key moves the revision on by one. A change holds what the key
// had before it; what it has since is held by the key's next change, or by the store. So
// each value is in memory once.
//
//   changes   #7 r5 a: -      #8 r6 b: "x"   #9 r7 a: "1"     store   a: "2"  b: "y"
//             └───────────────next───────────┘
//   a at r5, r6: "1"; at r7: "2"
//
// It is the same at all nodes: a function of the writes alone, but for what is yet to be
// freed behind a compaction, forced(), and what no snapshot has: times of changes and HadExpiry.
//
// The changes are packed (packed_changes.h), so readers get them by value.

#ifndef DISTDB_CORE_STORE_HISTORY_H_
#define DISTDB_CORE_STORE_HISTORY_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/strings/string_view.h"
#include "core/base/fields.h"
#include "core/base/value.h"
#include "core/store/history_retention.h"
#include "core/store/key_growth.h"
#include "core/store/lineage.h"
#include "core/store/packed_changes.h"
#include "core/store/split_set.h"

namespace distdb {

class Store;

class KeyHistory {
 public:
  // What a key was.
  struct Version {
    HeldValue value;
    Lineage lineage;

    // NOLINTNEXTLINE(google-explicit-constructor): as HeldValue.
    operator KeyVersionView() const { return {value, lineage}; }

    template <typename Archive>
    void Fields(Archive& archive) {
      archive(value, lineage);
    }
    friend bool operator==(const Version&, const Version&) = default;
  };

  // What a change counts as in bytes(), beside its texts. All replicas must agree on it.
  static constexpr size_t kChangeBytes = 256;

  // When there was which revision, in milliseconds by the time of the log.
  struct Mark {
    int64_t time = 0;
    Revision revision = 0;

    template <typename Archive>
    void Fields(Archive& archive) {
      archive(time, revision);
    }
    friend bool operator==(const Mark&, const Mark&) = default;
  };

  // Without a retention in bytes, the history keeps only ten minutes beyond kBytesWanted, and
  // nothing beyond kBytesMax. With one, it compacts down to three quarters of that.
  static constexpr int64_t kMinute = 60'000;
  static constexpr int64_t kKeptAtLeast = 10 * kMinute;
  static constexpr size_t kBytesWanted = 128 * 1024 * 1024;
  static constexpr size_t kBytesMax = 4 * kBytesWanted;

  KeyHistory() = default;
  // What was written before counts as compacted.
  explicit KeyHistory(Revision now)
      : now_(now), compacted_(now), intact_(now) {}

  Revision now() const { return now_; }
  // The earliest revision that can be read still.
  Revision compacted() const { return compacted_; }
  // From this revision on, the changes in memory still tell all that has happened. That
  // is at most compacted(), and differs between replicas.
  Revision intact() const { return intact_; }
  // Of the changes since the last compaction.
  size_t bytes() const { return end_offset_ - compacted_offset_; }
  // What the changes of one such revision add to that.
  size_t BytesOf(Revision revision) const {
    return OffsetOf(revision + 1) - OffsetOf(revision);
  }
  // The most that those changes take in a snapshot.
  size_t SnapshotBytes() const;
  // About the part of bytes() that is not stored values. All replicas must agree on it.
  size_t MemoryBytes() const;
  // About the memory that those changes take.
  size_t HeapBytes() const;
  const HistoryRetention& retention() const { return retention_; }
  void SetRetention(const HistoryRetention& retention) {
    retention_ = retention;
  }
  size_t BytesMax() const {
    return retention_.bytes == 0 ? kBytesMax : retention_.bytes;
  }
  // The last revision to which a limit of bytes has compacted, in this process.
  Revision forced() const { return forced_; }
  // The first revision whose changes and all later ones take at most `bytes`, up to now() + 1.
  Revision FirstWithin(size_t bytes) const;
  // How many bytes may be added before the limit of its size compacts this revision.
  size_t RoomKeeping(Revision revision) const;
  const std::deque<Mark>& marks() const { return marks_; }

  // The next changes get this time. In mode ordered it is their origin's, so it may go back.
  void SetEntryTime(int64_t time);
  // RevisionsAt knows no earlier time. This is INT64_MAX until an entry is applied.
  int64_t timed_since() const { return timed_since_; }
  struct Bounds {
    Revision low = 0;
    Revision high = 0;
  };
  // `low` precedes the first change after `time`, and may be compacted. `high` is larger only if a
  // later change is older than `time` by more than clocks differ. It visits all changes.
  Bounds RevisionsAt(int64_t time) const;

  // The time of the log has gone on, before the next write.
  void NoteTime(int64_t time);
  // The same where `time` may be long ago, so that it says nothing of the current revision.
  void CompactByLimits(int64_t time);

  // Before each write. It compacts where one batch goes far beyond BytesMax().
  void BeginWrite();

  // The key gets another value. `before`: what it has; not set: it is not there.
  Lineage Put(absl::string_view key,
              const std::optional<KeyVersionView>& before, int64_t lease,
              HadExpiry had_expiry = HadExpiry::kUnknown);
  void Delete(absl::string_view key, const KeyVersionView& before,
              HadExpiry had_expiry = HadExpiry::kUnknown);
  // All keys go at once, without a change of each: whoever hears of changes has to begin
  // anew.
  void Clear();

  // The next write is of a later revision than this one. If nobody has come so far yet, all
  // before counts as compacted.
  void GoOnFrom(Revision revision);
  // The same for now() + 1, which compacts even the last write. Pins still hold.
  void SkipRevision();

  // Requires compacted() <= revision <= now(). FreeCompacted frees what that leaves over.
  void Compact(Revision revision);
  static constexpr size_t kFreedMax = 1'000;
  void FreeCompacted(uint64_t before = UINT64_MAX);
  // That comes later, and waits for a snapshot. So this frees the long values of compacted changes
  // faster than writes add others. It leaves those before the change `first`.
  static constexpr size_t kLongBytes = 4 * 1024;
  void FreeLongValues(uint64_t first);
  bool HasCompacted() const {
    return !changes_.empty() && changes_.RevisionOf(first()) < FirstNeeded();
  }

  // What a reader may keep when its revision is discarded.
  struct Remnant {
    // The keys and the pinned history. It is filled after all readers have been warned.
    std::shared_ptr<const Store> store;
    // About the memory that keeping it adds to the present use.
    size_t extra_bytes = 0;
  };
  using LastChance = std::function<void(const Remnant&)>;

  // While the result lives, a compaction does not free what a read at `revision` needs. This is
  // local, and holds at most `bytes_max`. Clear and GoOnFrom ignore it: see intact(). But the store
  // first calls `last_chance`, which may still read it, and may drop pins.
  std::shared_ptr<const void> Pin(Revision revision,
                                  size_t bytes_max = kBytesWanted,
                                  LastChance last_chance = nullptr) const;
  // Makes those calls, and returns the oldest revision that they have pinned.
  Revision WarnReaders(const Remnant& remnant) const;
  // A copy that is compacted to that revision, and has no pins.
  KeyHistory CopyFrom(Revision revision) const;
  // What such a pin holds. Requires intact() <= revision <= compacted().
  size_t CompactedBytesFrom(Revision revision) const {
    return compacted_offset_ - OffsetOf(revision);
  }

  // How many more keys [start, end) has now than at `revision`.
  int64_t GrowthSince(Revision revision, absl::string_view start,
                      std::optional<absl::string_view> end) const;

  // The change by which `key` stopped to be what it was at `revision`. Not set: it is so still.
  std::optional<KeyChange> ChangeAfter(absl::string_view key,
                                       Revision revision) const;

  // Changes have numbers, ascending. Those from `first` to before `end` are here.
  uint64_t first() const { return changes_.first(); }
  uint64_t end() const { return changes_.end(); }
  KeyChange ChangeAt(uint64_t number) const { return changes_.At(number); }
  // The first of that revision or a later one.
  uint64_t FirstOf(Revision revision) const;

  // The number of the key's last change; 0: there is none, or it is freed.
  uint64_t LastOf(absl::string_view key) const;
  void Prefetch(absl::string_view key) const { last_.Prefetch(HashOfKey(key)); }
  // The keys whose last change deletes them. The store has the other changed keys in order.
  const absl::btree_set<std::string>& deleted() const { return deleted_; }

  // From a snapshot: first all changes in their order.
  void Restore(Revision revision, absl::string_view key, bool deletes,
               const std::optional<KeyVersionView>& before);
  void RestoreMark(Mark mark) { marks_.push_back(mark); }
  // Behind all these.
  void RestoreRevisions(Revision now, Revision compacted) {
    now_ = now;
    intact_ = compacted_ = compacted;
    compacted_offset_ = OffsetOf(compacted);
  }

  void Fields(FieldWriter& writer) const;
  void Fields(FieldReader& reader);

  friend bool operator==(const KeyHistory& a, const KeyHistory& b) {
    return a.now_ == b.now_ && a.compacted_ == b.compacted_ &&
           a.changes_ == b.changes_ && a.marks_ == b.marks_ &&
           a.retention_ == b.retention_;
  }

 private:
  struct Reader {
    size_t bytes_max = 0;
    LastChance last_chance;
  };
  // The last change of a key.
  struct Last {
    struct HashOf {
      size_t operator()(const Last& last) const { return last.hash; }
    };
    size_t hash = 0;
    mutable uint64_t number = 0;
    friend bool operator==(const Last&, const Last&) = default;
  };

  // The number of the key's change in the revision that is open. 0: there is none yet.
  uint64_t Open(absl::string_view key);
  // The predicate that finds `key` in `last_`.
  auto IsLastOf(absl::string_view key, size_t hash) const;
  // Makes `number` the key's last change. Returns the one before; 0: there is none.
  uint64_t SetLast(absl::string_view key, uint64_t number);
  // Sets its offsets, and its previous change if that is in memory.
  void Add(KeyChange change);
  uint64_t OffsetOf(Revision revision) const;
  Revision FirstNeeded() const;
  void NoteGrowth(uint64_t number, int delta);
  void CompactBySize(Revision revision);
  // For a current revision that has no change to tell its time.
  void CompactAll();

  Revision now_ = 0;
  Revision compacted_ = 0;
  Revision intact_ = 0;
  bool is_open_ = false;
  uint64_t next_long_ = 1;  // Where FreeLongValues goes on.
  PackedChanges changes_{1};
  // The revision of the newest change, and the first change of that revision.
  Revision newest_revision_ = 0;
  uint64_t newest_first_ = 0;
  SplitSet<Last, Last::HashOf> last_;
  absl::btree_set<std::string> deleted_;
  KeyGrowth growth_;
  uint64_t end_offset_ = 0;
  uint64_t end_heap_offset_ = 0;
  uint64_t end_snapshot_offset_ = 0;
  uint64_t compacted_offset_ = 0;
  uint64_t paced_offset_ = 0;  // end_offset_ at the last FreeLongValues.
  HistoryRetention retention_;
  Revision forced_ = 0;
  int64_t entry_time_ = 0;
  int64_t timed_since_ = INT64_MAX;
  mutable std::shared_ptr<std::multimap<Revision, Reader>> pins_;
  std::deque<Mark> marks_;  // One a minute, where something has changed.
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_HISTORY_H_
