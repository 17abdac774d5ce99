// SnapshotWriter: writes a replica's snapshots into its log, the same way in
// every mode. What they consist of is told in snapshot.h.
//
//   BEGIN ─► the mode's own records ─► the store's entries ─► END ─► discard
//            a round at a time         a chunk at a time
//
// Each of these is on disk before the next one is appended, so that a snapshot
// shares the disk with the protocol and takes bounded work per step.
//
// A replicator owes it
//   Recover   each record that has survived, in order
//   Append    each record, in place of Journal::Append
//   Begin     when one IsDue, after the news of a Persisted
//   Finish    each record of a snapshot that Journal::PopDurable returns, with
//             what appends the mode's own records, if it has any; where that
//             says so, Effects::discard_before: begin(), or less where the mode
//             itself needs earlier records
//   Refuse    a PersistFailed
// and passes on WantsEntries and AppendEntries, whose caller has the store.
//
// On a full disk everything waits; what was refused is appended again, and a
// snapshot that would free enough comes before anything new (Admission).

#ifndef DISTDB_CORE_SNAPSHOT_SNAPSHOT_WRITER_H_
#define DISTDB_CORE_SNAPSHOT_SNAPSHOT_WRITER_H_

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "core/base/fields.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/journal.h"
#include "core/protocol/record.h"
#include "core/snapshot/snapshot_pace.h"

namespace distdb {

class SnapshotWriter {
 public:
  // A round of the mode's own records ends with the one that reaches either.
  static constexpr size_t kRoundRecords = 128;
  static constexpr size_t kRoundBytes = 1024 * 1024;

  // `journal` is not owned and outlives the writer.
  SnapshotWriter(const Config& config, Journal* journal);

  void Recover(const Record& record);
  void Append(Record record, Effects& effects);

  // Whether another one may begin, and whether one should.
  bool MayBegin() const {
    return phase_ == Phase::kIdle && pending_ == 0 && !journal_.full();
  }
  bool IsDue() const { return MayBegin() && pace_.is_due(); }
  // The last one is written, or given up, but for what is on its way to the disk: another one
  // may begin in a moment.
  bool IsSettling() const {
    return !journal_.full() &&
           (phase_ == Phase::kEnd || (phase_ == Phase::kIdle && pending_ > 0));
  }
  // The same for a mode that begins them at places of its own: it has waited for long.
  bool IsOverdue() const { return MayBegin() && pace_.is_overdue(); }
  // See snapshot_pace.h.
  void NoteState(size_t bytes, bool member_lags, bool is_index) {
    pace_.NoteState(bytes, member_lags, is_index);
  }
  bool IsWorthwhile() const { return pace_.is_worthwhile(); }
  // After so much log one is due.
  size_t LogBytes() const { return pace_.due_bytes(); }
  // Makes one due, however little was written since the last one.
  void Want() { pace_.Want(); }
  // The same for one that is known to free space, so that it may use the reserve of a full disk.
  void WantSpace() {
    if (!IsMakingRoom()) pace_.Want(/*is_urgent=*/journal_.full());
  }
  // What the next ones say; see Replicator::SetDoubtful. Once nothing is in doubt any
  // more, one is due: the last one says that all keys are, and so would each start.
  void SetDoubtful(bool is_doubtful) {
    if (is_doubtful_ && !is_doubtful) Want();
    is_doubtful_ = is_doubtful;
  }
  bool is_doubtful() const { return is_doubtful_; }
  // For a start from a snapshot that says this.
  void RecoverDoubtful(bool is_doubtful) {
    is_doubtful_ = last_is_doubtful_ = is_doubtful;
  }
  bool IsLogDoubtful() const { return last_is_doubtful_ || next_is_doubtful_; }
  // Requires MayBegin(). `header` says what the mode must know of this moment.
  void Begin(Payload header, Effects& effects);
  // The one under way will have no end mark, and means nothing. Requires
  // is_under_way() && !IsEnding().
  void GiveUp();

  // `record` is durable. `append_own(at)` appends what comes behind `at`, one
  // record or a few, moves `at` there, and returns false when none are left.
  // `at` means what the mode likes; it is {0, 0} when a snapshot begins.
  // Returns whether the snapshot is complete: what is before begin() can go.
  template <typename AppendOwn>
  bool Finish(const Record& record, AppendOwn append_own) {
    const bool can_discard = NoteDurable(record);
    if (phase_ == Phase::kOwn && pending_ == 0) AppendRound(append_own);
    return can_discard;
  }
  bool Finish(const Record& record) {
    return Finish(record, [](Dot&) { return false; });
  }

  // See replicator.h.
  bool WantsEntries() const {
    return phase_ == Phase::kEntries && pending_ == 0;
  }
  // `end`: what the end mark says, where the mode wants it to say something.
  void AppendEntries(Payload entries, bool last, Effects& effects,
                     Payload end = {});

  // See Reclaim::is_urgent.
  void Hurry() {
    if (is_under_way()) pace_.Refused(/*under_way=*/true);
  }
  // The disk took nothing from `token` on.
  void Refuse(Token token, Time now);
  // Unavailable where new writes must wait for the disk.
  absl::Status Admission() const;
  // See replicator.h.
  bool IsMakingRoom() const { return pace_.urgent(); }

  // The number of the snapshot under way, or of the last one.
  Seq number() const { return number_; }
  bool is_under_way() const { return phase_ != Phase::kIdle; }
  // Its end mark is on its way to disk.
  bool IsEnding() const { return phase_ == Phase::kEnd; }
  // The first record of the last one that is complete; 0: there is none.
  Token begin() const { return begin_; }
  // What header and entries on their way to disk take; the mode's own records
  // are counted where their payloads are held.
  size_t payload_bytes() const { return payload_bytes_; }

  // See fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(phase_, number_, next_begin_, begin_, pending_, payload_bytes_,
            Cursor{own_at_.origin}, own_at_.seq, pace_, is_doubtful_,
            last_is_doubtful_, next_is_doubtful_);
  }

 private:
  enum class Phase : uint8_t { kIdle, kBegin, kOwn, kEntries, kEnd };

  void AppendMark(RecordKind kind, Payload payload, Effects& effects);
  bool NoteDurable(const Record& record);

  template <typename AppendOwn>
  void AppendRound(AppendOwn& append_own) {
    const size_t bytes_before = pace_.bytes();
    while (append_own(own_at_)) {
      if (pending_ >= kRoundRecords ||
          pace_.bytes() - bytes_before >= kRoundBytes) {
        return;
      }
    }
    if (pending_ == 0) phase_ = Phase::kEntries;
  }

  const Epoch epoch_;
  const NodeId self_;
  Journal& journal_;

  Phase phase_ = Phase::kIdle;
  Seq number_;
  Token next_begin_;    // The first record of the one under way,
  Token begin_;         // and of the last one that is complete.
  size_t pending_ = 0;  // Records of snapshots that are not durable.
  size_t payload_bytes_ = 0;
  Dot own_at_;
  SnapshotPace pace_;
  bool is_doubtful_ = false;
  bool last_is_doubtful_ = false;  // The last complete snapshot,
  bool next_is_doubtful_ = false;  // and the last one begun.
};

}  // namespace distdb

#endif  // DISTDB_CORE_SNAPSHOT_SNAPSHOT_WRITER_H_
