// Store: the replicated map, as one replica holds it.
//
// Every write has a Version, and the winner of a key is always the write with
// the largest one: a total order, so that replicas which have applied the same
// writes hold the same entries, in whatever order they came. A delete leaves a
// tombstone, or an older put that comes later would bring the key back. Where a
// node is alone there are no such puts, and tombstones go soon.
//
// Where a mode has one order of all writes, they come in that order, and may do
// more than put and delete (operations.h). No older put comes later there, so a
// delete leaves nothing. That order has a time of its own, by which keys expire:
// then they are not there, and soon their entries are not, either.
//
// Elsewhere keys expire by the node's own clock. So that an older put does not bring
// them back, they become deleted ones, kBuriedAfter later: others, whose clocks
// may lag, compare their entries with these.
//
// Invariants:
//   1. An entry's version is the largest of all writes applied to its key.
//   2. `live_keys` counts the entries that are not tombstones. Those that have
//      expired are among them until they are taken away.
//
// Deterministic: iterated in key order (entry_map.h).

#ifndef DISTDB_CORE_STORE_STORE_H_
#define DISTDB_CORE_STORE_STORE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/store/arrivals.h"
#include "core/store/auth_table.h"
#include "core/store/batch.h"
#include "core/store/entry.h"
#include "core/store/entry_codec.h"
#include "core/store/entry_map.h"
#include "core/store/history.h"
#include "core/store/leases.h"
#include "core/store/past.h"
#include "core/store/restore_state.h"
#include "core/store/usage.h"
#include "core/store/voter_clocks.h"
#include "core/store/write_trace.h"

namespace distdb {

class Store {
 public:
  using Map = EntryMap;

  // Applies all mutations of a delivered batch. Says of each in turn whether
  // its key was live just before it.
  std::vector<bool> Apply(const InstanceId& instance, const BatchView& batch);
  // The same where a node is alone: no older write will come, so tombstones go.
  // Only that of the newest write stays: it says how far the clock had come.
  std::vector<bool> ApplyAlone(const InstanceId& instance,
                               const BatchView& batch);
  // Before the first ApplyAlone: takes away those that there are.
  void DropTombstones();

  // Looks at so many entries from `first` on, and takes away the tombstones up to
  // this time. Returns where to go on; not set: that was all. Raises `newest` to the
  // timestamp of each tombstone that it drops.
  std::optional<std::string> DropTombstones(const std::string& first,
                                            Timestamp last, int count,
                                            Timestamp* newest = nullptr);

  // The latest time up to which tombstones were taken away, or are being so.
  Timestamp forgotten() const { return forgotten_; }

  // An entry of a snapshot: as if the write with its version were applied.
  void Restore(absl::string_view key, const Entry& entry);
  // Around a whole snapshot, to be quick. Between the two nothing else is asked.
  void BeginRestore() { entries_.BeginFill(); }
  void EndRestore() { entries_.EndFill(); }

  // The live entry, or null. Valid until the next Apply.
  EntryPtr Find(absl::string_view key) const;
  // The same without checking a long value, which takes time. It may see a part of a write.
  EntryPtr Peek(absl::string_view key) const;

  // See command.h; `limit` >= 1. `more` says whether live keys follow.
  std::vector<KeyValue> Page(const List& list, bool& more,
                             ValueReader& reader) const;
  // For programs of other workspaces. A damaged value ends the process.
  std::vector<KeyValue> Page(const List& list, bool& more) const;

  // The stored values that a page from `start` on would read, for a prefetch.
  std::vector<Value> StoredValues(absl::string_view prefix,
                                  absl::string_view start, size_t keys_max,
                                  size_t bytes_max) const;

  size_t live_keys() const { return live_keys_; }

  // The keys that Find would find, and how many of them are to expire. Takes a step for
  // each that has expired and is not taken away yet.
  struct KeyCounts {
    size_t all = 0;
    size_t expiring = 0;
  };
  KeyCounts CountKeys() const;

  // All entries in key order, tombstones included.
  const Map& entries() const {
    CheckWhole();
    return entries_;
  }
  // The same for statistics and for finding stored values, which may see a part of a write.
  const Map& unsettled_entries() const { return entries_; }
  // What they take with all their values,
  size_t bytes() const {
    return entries_.size() * kEntryBytesMin + expiries_.size() * kExpiryBytes +
           text_bytes_;
  }
  // and in a snapshot, which only names the stored ones.
  size_t snapshot_bytes() const { return bytes() - omitted_bytes_; }

  // What a snapshot under way still needs. Whatever changes an entry says so
  // here first.
  Past& past() { return past_; }

  // --- In other modes than those with one order of all writes ---

  // What the node's clock shows, in milliseconds since the Unix epoch.
  void TellTime(int64_t time) { time_ = time; }
  // What expired so long ago becomes deleted, kExpiredMax entries at most. Returns their
  // keys.
  static constexpr int64_t kBuriedAfter = 10'000;
  std::vector<std::string> Bury();

  // --- In a mode with one order of all writes ---
  //
  // `version` is that of the write: larger than all before it.

  // Whether the key was there. `was`: it was created and written before, as a backup says;
  // only where there is a history.
  bool Put(absl::string_view key, const Version& version,
           const ValueView& value, int64_t expires_at = kNoExpiry,
           int64_t lease = 0, const Lineage* was = nullptr);
  bool Remove(absl::string_view key, const Version& version);
  // Calls `change` with the value of a key that is there, to change it in its
  // place: no more than the bytes from `from` on, and before `to`. False: it is not there.
  // `stored` may have the bytes of a stored value, which is read otherwise.
  template <typename Function>
  bool Change(absl::string_view key, const Version& version, Function change,
              size_t from = 0, size_t to = std::string::npos,
              absl::string_view stored = {}) {
    const EntryMap::Place place = entries_.Look(key);
    if (place.is_empty()) return false;
    const Entry held = place.entry();
    if (!IsLive(held)) return false;
    Entry entry = Touched(key, place, held, version);
    if (annals_.has_value()) NoteChange(key, entry);
    UncountValue(key, entry.value);
    std::string copy;
    if (place.long_value() != nullptr) {
      place.ChangeLong(from, to, change);
      entry.value = *place.long_value();
    } else {
      place.Check();
      copy = entry.value.is_stored() && !stored.empty()
                 ? std::string(stored)
                 : std::string(entry.value);
      change(copy);
      entry.value = copy;
    }
    CountValue(key, entry.value);
    entries_.Set(place, key, entry);
    return true;
  }
  // Requires that the key is there.
  void SetExpiry(absl::string_view key, const Version& version,
                 int64_t expires_at);
  // Removes all keys. To free a million of them takes a while, in which a node
  // would do nothing else: so that is done bit by bit.
  void Clear(const Version& version);
  // Whether this object has done that for the entry at this log position, or for a later one.
  bool HasClearedSince(uint64_t position) const {
    return position != 0 && cleared_at_.value() >= position;
  }
  // Does a part of that beforehand: copies entries that a snapshot under way still needs. Returns
  // whether that was all. Nothing else may change until the Clear.
  bool PrepareClear(const Version& version, size_t& budget);
  // A bit of it. Whether some is left.
  static constexpr size_t kFreedMax = 10'000;
  bool FreeCleared();
  // Moves the keys and their history to the result, for FreeCleared. The rest stays.
  Store TakeKeys();
  bool IsFreeing() const { return !cleared_.empty() || MayFreeHistory(); }
  void Prefetch(absl::string_view key) const {
    entries_.Prefetch(key);
    if (annals_.has_value()) annals_->history.Prefetch(key);
  }

  // Between two slices of a write (slicer.h). Then nobody may read keys or their history.
  bool is_mid_write() const { return is_mid_write_; }
  void set_mid_write(bool is) { is_mid_write_ = is; }

  // Not owned, and null at first: is told of the keys that come, also of those that go
  // at once.
  void set_arrivals(Arrivals* arrivals) { arrivals_ = arrivals; }
  Arrivals* arrivals() const { return arrivals_; }
  void NoteArrival(absl::string_view key) {
    if (arrivals_ != nullptr) arrivals_->Note(key);
  }

  // Not owned, and null unless an entry is being traced. BeginWrite ends its current write.
  void set_trace(WriteTrace* trace) { trace_ = trace; }
  WriteTrace* trace() const { return trace_; }
  void EndTracedWrite();

  const RestoreState& restore_state() const { return restore_state_; }
  bool is_restoring() const { return restore_state_.is_running; }
  // `version` is that of the write. A snapshot passes none.
  void SetRestoreState(const RestoreState& state, const Version& version = {}) {
    past_.BeforeRestoreStep(restore_state_, version);
    restore_state_ = state;
  }

  // --- Where there is a history: it has been asked for once (etcd/apply.h) ---

  // What was written before counts as compacted.
  // With `at_one`, that of an empty store starts at revision 1 instead.
  void BeginHistory(Revision revision, bool at_one = false);
  // Null: there is none.
  const KeyHistory* history() const {
    return annals_.has_value() ? &annals_->history : nullptr;
  }
  const Leases* leases() const {
    return annals_.has_value() ? &annals_->leases : nullptr;
  }
  KeyHistory* history() {
    return annals_.has_value() ? &annals_->history : nullptr;
  }
  Leases* leases() { return annals_.has_value() ? &annals_->leases : nullptr; }
  // As KeyHistory::GoOnFrom, after warning the readers.
  void GoOnFrom(Revision revision);
  // Empty without a history.
  const AuthTable& auth() const;
  // Requires a history, or a snapshot that brings one.
  AuthTable& MutableAuth() { return GetAnnals().auth; }
  // What changes from now on is another write.
  void BeginWrite();
  // Before the first write of a batch with this version.
  void BeginBatch(const Version& version);

  // Of a snapshot.
  void RestoreChange(Revision revision, absl::string_view key, bool deletes,
                     const std::optional<KeyVersionView>& before);
  void RestoreRevisions(Revision now, Revision compacted);
  void RestoreMark(KeyHistory::Mark mark);
  void RestoreRetention(const HistoryRetention& retention);
  void RestoreLease(int64_t id, int64_t ttl, int64_t ends_at);
  void RestoreLeaseVotes(int64_t id, uint64_t renewal, NodeSet votes,
                         const std::string& owner);
  void RestoreVoterClock(uint32_t configuration, NodeId voter, int64_t time);
  // Removes a lease that exists, and its keys in their order.
  void RemoveLease(int64_t id, const Version& version);

  // The time goes on to `time`, but never back. Takes away what has expired,
  // what did so first before the rest, and at most kExpiredMax entries at once.
  // Returns their keys.
  static constexpr int kExpiredMax = 1'000;
  std::vector<std::string> LetTimeGoOn(int64_t time, const Version& version);
  int64_t time() const { return time_; }
  // Whether a key was ever to expire. Then snapshots have the time.
  bool keeps_time() const { return keeps_time_; }
  // That of a snapshot.
  void RestoreTime(int64_t time) {
    time_ = time;
    keeps_time_ = true;
  }

  // All but the entries. See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(past_, time_, keeps_time_, forgotten_, voter_clocks_,
            restore_state_);
    bool has_annals = annals_.has_value();
    archive(has_annals);
    if (has_annals) archive(GetAnnals());
  }
  // When the first entry expires, or has; kNoExpiry: none does.
  int64_t next_expiry() const {
    return expiries_.empty() ? kNoExpiry : expiries_.begin()->first;
  }

  bool IsLive(const Entry& entry) const;

  // --- In protocol 2 of mode ordered ---

  // In place of LetTimeGoOn, for an entry that does not move the time.
  std::vector<std::string> RemoveExpired(const Version& version);
  // Notes the tick of the version's origin. The first one of a configuration drops all
  // earlier ticks and votes, as their voters may be gone.
  void NoteTick(uint32_t configuration, int64_t time, const Version& version);
  const VoterClocks& voter_clocks() const { return voter_clocks_; }

  // Counts usage for the grants of this configuration. If their prefixes are new, that
  // takes a step for each key.
  void CountUsage(uint32_t configuration, const Grants& grants);
  const Usage& usage() const { return usage_; }
  // Of the grant's keys and leases.
  uint64_t BytesUsedBy(const std::string& grant) const;

 private:
  struct Annals {
    KeyHistory history;
    Leases leases;
    AuthTable auth;

    template <typename Archive>
    void Fields(Archive& archive) {
      archive(history, leases, auth);
    }
  };

  using Expiries = absl::btree_set<std::pair<int64_t, std::string>>;
  // What Clear leaves to be freed. Neither index has more keys than there are entries.
  struct Cleared {
    bool empty() const { return entries.empty(); }
    void Free(size_t count);

    Map entries;
    Expiries expiries;
    std::vector<std::set<std::string>> keys_of_leases;
  };

  // Before the history is discarded. Returns the remnant, without entries, if a reader keeps it.
  std::shared_ptr<Store> WarnReaders(size_t extra_bytes) const;
  // If there is a remnant, it gets them instead of the result.
  Cleared TakeEntries(Store* remnant);
  void CheckWhole() const {
    DISTDB_CHECK(!is_mid_write_, "nobody sees a part of a write");
  }
  // Which there are from now on.
  Annals& GetAnnals() {
    entries_.KeepRanks();
    return annals_.has_value() ? *annals_ : annals_.emplace();
  }
  // A snapshot needs the changes that were not compacted when it began.
  bool MayFreeHistory() const;
  // The entry is about to get another value, in its place, and another lineage.
  void NoteChange(absl::string_view key, Entry& entry);
  // What a key has, with this version: it is about to change.
  Entry Touched(absl::string_view key, const EntryMap::Place& place,
                const Entry& held, const Version& version);
  // `held`, at `place`, is about to change: past and history keep what they need.
  void BeforeChange(absl::string_view key, const EntryMap::Place& place,
                    const Entry& held, const Version& next);
  std::vector<std::string> TakeExpired(const Version& version);
  void DropTombstone(absl::string_view key);
  // `key` gets `next`, in place of what it has: `held`, if there is anything.
  void Set(absl::string_view key, EntryMap::Place place, const Entry& held,
           const Entry& next);
  void CountValue(absl::string_view key, const ValueView& value);
  void UncountValue(absl::string_view key, const ValueView& value);
  void MoveExpiry(absl::string_view key, int64_t from, int64_t to);

  Map entries_;
  Cleared cleared_;  // Of the last Clear alone.
  Timestamp cleared_at_;
  size_t live_keys_ = 0;
  size_t text_bytes_ = 0;  // Of all keys and values.
  // What snapshots save by naming values, modulo 2^64: a short one takes more so.
  size_t omitted_bytes_ = 0;
  Past past_;
  int64_t time_ = 0;
  bool keeps_time_ = false;
  bool is_mid_write_ = false;
  Timestamp forgotten_;
  // What ApplyAlone has written last; not set: the node is not alone.
  std::optional<std::string> newest_;
  // Of the entries that expire: when, and their keys.
  Expiries expiries_;
  Arrivals* arrivals_ = nullptr;
  WriteTrace* trace_ = nullptr;
  std::optional<Annals> annals_;
  VoterClocks voter_clocks_;
  RestoreState restore_state_;
  // Derived from the entries, so these are not saved.
  Usage usage_;
  std::optional<uint32_t> usage_configuration_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_STORE_H_
