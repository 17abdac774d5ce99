// Past: the store as it stood at one position of the log, for a snapshot that is
// written while writes go on.
//
//   past.Begin(number, position);      // a snapshot of that position begins
//   past.BeforeChange(key, entry, next);  // whenever an entry that is there
//                                         // gets the version `next`, or goes
//   EncodeSnapshot(store, last, …)     // entries_codec.h: the next run of it
//
// An entry that changes before the snapshot has come to it is kept here as it
// was. These go into the next run, before all others: so what is kept is what
// has changed since the last one. What has changed already is told by its
// version, which is its place in the log.
//
// In modes without one order of all writes there is no such position. Then nothing
// is kept, and a snapshot says of each entry what it is when its turn comes.

#ifndef DISTDB_CORE_STORE_PAST_H_
#define DISTDB_CORE_STORE_PAST_H_

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/store/entry.h"
#include "core/store/entry_codec.h"
#include "core/store/restore_state.h"

namespace distdb {

class Past {
 public:
  struct Kept {
    std::string key;
    KeptEntry entry;
    // The snapshot has all lower keys once it has this one.
    bool is_in_order = false;

    void Fields(auto& archive) { archive(key, entry, is_in_order); }
  };

  // Of the snapshot with this number. Does nothing if that has begun, unless it has lost its
  // position: then it was abandoned, and needs nothing any more.
  void Begin(Seq number, std::optional<uint64_t> position) {
    if (number == number_ && (position.has_value() || !IsNeeded())) return;
    *this = Past();
    number_ = number;
    position_ = position;
  }

  // Whether a write has this version that the snapshot does not have.
  bool IsLater(const Version& version) const {
    return position_.has_value() && version.timestamp > Timestamp(*position_);
  }

  // The write with the version `next` is about to change the entry of `key`. Whether that
  // will be kept.
  bool Keeps(absl::string_view key, const Entry& entry,
             const Version& next) const {
    return IsLater(next) && !IsLater(entry.version) &&
           !(after_.has_value() && key <= *after_);
  }
  void BeforeChange(absl::string_view key, const Entry& entry,
                    const Version& next) {
    if (!Keeps(key, entry, next)) return;
    kept_.emplace_back().key = std::string(key);
    kept_.back().entry = KeptEntry(entry);
  }

  // The same where all keys go. To be called for each one above cleared(), in order.
  void BeforeClear(absl::string_view key, const Entry& entry,
                   const Version& next) {
    if (Keeps(key, entry, next))
      kept_.push_back(
          {std::string(key), KeptEntry(entry), /*is_in_order=*/true});
    cleared_.emplace(key);
  }
  const std::optional<std::string>& cleared() const {
    return std::max(cleared_, after_);
  }

  // The same of the store's time, which is `time` until then.
  void BeforeTimeGoesOn(int64_t time, const VoterClocks& clocks,
                        const Version& next) {
    if (!IsLater(next) || time_.has_value()) return;
    time_ = time;
    voter_clocks_ = clocks;
  }
  // Not set: it is the same still.
  std::optional<int64_t> time() const { return time_; }
  // Requires time().
  const VoterClocks& voter_clocks() const { return voter_clocks_; }

  // The same of the state of a restore.
  void BeforeRestoreStep(const RestoreState& state, const Version& next) {
    if (IsLater(next) && !restore_.has_value()) restore_ = state;
  }
  const std::optional<RestoreState>& restore() const { return restore_; }

  // The same of the revisions and the leases, which are `head` until then, with changes up
  // to before `end` (history.h).
  bool KeepsRevisions(const Version& next) const {
    return IsLater(next) && !head_.has_value();
  }
  void KeepRevisions(std::string head, uint64_t end) {
    head_ = std::move(head);
    end_ = end;
  }
  const std::optional<std::string>& head() const { return head_; }
  uint64_t end_of_changes() const { return end_; }
  // The next change that the snapshot has yet to pass.
  uint64_t& next_change() { return next_change_; }
  // Replicas free compacted changes at different times. Without these, their snapshots of
  // one position have the same size. To be called before a later write changes the history.
  void SkipCompacted(const KeyHistory& history) {
    next_change_ = std::max(next_change_, history.FirstOf(history.compacted()));
  }

  // Compacted changes before this one may be freed. Until a later write, all may.
  uint64_t FirstNeededChange() const {
    return IsNeeded() && head_.has_value() ? next_change_ : UINT64_MAX;
  }
  // Whether a snapshot needs what there was when it began.
  bool IsNeeded() const { return position_.has_value(); }

  // What was kept, an entry each, for who writes the snapshot.
  std::deque<Kept>& kept() { return kept_; }
  // The last key that it has passed; not set before the first.
  std::optional<std::string>& after() { return after_; }
  // It has all of it.
  void End() {
    position_.reset();
    after_.reset();
    cleared_.reset();
    time_.reset();
    restore_.reset();
    head_.reset();
    next_change_ = 0;
  }

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(number_, position_, time_, voter_clocks_, restore_, after_,
            cleared_, kept_, head_, end_, next_change_);
  }

 private:
  Seq number_;
  std::optional<uint64_t> position_;
  std::optional<int64_t> time_;
  VoterClocks voter_clocks_;
  std::optional<RestoreState> restore_;
  std::optional<std::string> after_;
  std::optional<std::string> cleared_;
  std::deque<Kept> kept_;
  std::optional<std::string> head_;
  uint64_t end_ = 0;
  uint64_t next_change_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_PAST_H_
