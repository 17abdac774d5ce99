// SegmentedLog: the log of one node as files of a fixed size, so that a node
// that restarts has what it said, and what it no longer needs can be removed.
// The bytes are core/log's affair, the files' names log_recovery.h's.
//
// It owns its directory, and with it the lock that keeps other processes out.
//
// A loop turn adds any number of records, and then
//
//   log.BeginWrite(…)  one write, in one segment, which is begun if the last
//                      one has no room
//   log.BeginSync(…)   then Sync, on any thread, beside everything else here
//   log.EndWrite()     when Sync has returned OK: the write is durable, or the
//   log.EndSync()      disk has refused it. The mark says so before anybody is told
//
// Only Sync changes files (log_committer.h), so nothing else waits for a write
// to the disk. A segment is begun only where it leaves enough of the reserve.
//
// It also holds the store's long values, which stay in the records that brought them. Their
// segments outlive Discard, until Clean has copied what is left in them (value_segments.h).
//
// One sync at a time. After an error of any of these, but for a write that is
// ResourceExhausted, the process must end: the kernel may have dropped what it
// was given, and a second call would lie.
//
// The mark may lag behind: a copy-on-write file system has to find room even to
// write over it. What it says stays true: the log is on disk up to there, and
// what it does not count in is not needed. But it says less than could be said.
// Until it is written again, damage behind it may look like a write that a
// crash cut short, segments that could go stay, and a start has more to write
// again (log_recovery.h). A mark that lets segments go may use up the reserve.
//
// Not thread-safe, except Sync.

#ifndef DISTDB_CORE_LOG_SEGMENTED_LOG_H_
#define DISTDB_CORE_LOG_SEGMENTED_LOG_H_

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/log/directory.h"
#include "core/log/log_committer.h"
#include "core/log/log_format.h"
#include "core/log/log_reader.h"
#include "core/log/log_writer.h"
#include "core/log/segment_files.h"
#include "core/log/value_segments.h"
#include "core/protocol/record.h"

namespace distdb {

struct RecoveredLog;

class SegmentedLog final : public ValueLog {
 public:
  // A log, opened, and what it held.
  struct Opened;

  // Opens the log in the directory, or creates it. A segment's file has
  // segment_bytes, or more where one write takes more. See RecoverLog for the other
  // arguments and the errors.
  static absl::StatusOr<Opened> Open(std::unique_ptr<Directory> directory,
                                     const LogIdentity& identity,
                                     uint64_t segment_bytes,
                                     PayloadSource* source = nullptr,
                                     uint64_t free_bytes = UINT64_MAX);

  // Appends to what the next Write writes. Requires record.token > last(); the
  // tokens of refused records are missing until the log is opened again, which
  // numbers its records from 1.
  void Add(const Record& record);

  using Room = LogRoom;

  // Hands what was added to the next Sync. Requires has_pending(), and that all before is synced.
  void BeginWrite(const Room& room);
  // ResourceExhausted when the disk took nothing of it: the log is as before, and all that was
  // added is forgotten, also since BeginWrite. OK if there was none.
  absl::Status EndWrite();
  bool is_write_refused() const {
    return write_.has_value() &&
           !write_->result.value_or(absl::OkStatus()).ok();
  }
  // Both at once and without a sync, for a caller that may wait for the disk.
  absl::Status Write(const Room& room);
  absl::Status Write() { return Write(Room{}); }

  // Has the next sync resize the reserve, and measure the free space.
  void WantMeasurement(uint64_t reserve_bytes) {
    reserve_bytes_ = reserve_bytes;
    wants_measurement_ = true;
  }
  bool wants_measurement() const { return wants_measurement_; }

  // Records with lower tokens are not needed any more. Whole segments of them
  // go with the next syncs: one or two with each, or all at once if the disk is full.
  // Nor are the values needed that runs before `snapshots_before` name.
  void Discard(Token before, Token snapshots_before = Token(0));

  // Looks for segments to remove, or to clean. To be called about once a second.
  void Review(const ValueSegments::Policy& policy);
  // Whether Clean may add something.
  bool WantsCleaning() const {
    return moves_.empty() && (values_.IsCleaning() || !repairs_.empty());
  }
  // Adds copies of some values to the next Write. Their handles move once that is synced. It adds
  // none if `waits` is true for the values that it would read.
  void Clean(absl::FunctionRef<bool(absl::Span<const Value>)> waits =
                 [](absl::Span<const Value>) { return false; });
  const ValueSegments& values() const { return values_; }
  // Whether it has ever held a stored value.
  bool has_values() const { return has_values_; }
  ValueSegments& values() { return values_; }
  void SetOpenFilesMax(size_t count) { files_.SetOpenMax(count); }

  // See core/base/value.h.
  bool Place(const Value& value, Token record, size_t offset) override;
  bool HasDamaged() const override { return values_.damaged() > 0; }
  std::vector<Value> Damaged(size_t count_max) override {
    return values_.Damaged(count_max);
  }
  void Repair(const Value& value, absl::string_view bytes) override;

  // What the sync covers; with `mark` the mark, too. Requires that none is
  // under way.
  void BeginSync(bool mark);
  absl::Status Sync();
  void EndSync();
  // The three steps of Sync, for a simulator that lets other things happen between them.
  absl::Status WriteFiles();
  absl::Status SyncFiles();
  absl::Status MarkSynced();
  // Whether the sync covers any file, and how much of the log. Neither may be asked during Sync.
  bool syncs_files() const { return sync_bytes() > 0 || work_.mark; }
  uint64_t sync_bytes() const { return work_.position - synced_; }

  // These two require that no sync is under way.
  // Whether BeginSync(true) would have something to do with no more records.
  bool HasUnsyncedMark() const;
  // There was no room for the mark.
  bool mark_lags() const { return committer_.mark_lags(); }
  // Syncs all of it, so that the next start finds its end vouched for. Requires
  // that no sync is running; one whose EndSync has not come does not matter.
  absl::Status Close();

  // Reads a written record back. NotFound for a token that was never written or
  // has been discarded; DataLoss where the bytes no longer are what was
  // written.
  absl::StatusOr<Record> Load(Token token);

  // To check what is there while the log is in use (log_reader.h): the first
  // segment from `number` on, if there is one. It may be removed at any time.
  std::optional<SyncedSegment> FindSynced(uint64_t number) const;
  // Makes the next write begin another segment if `number` is the last one, so
  // that it can go, too.
  void Leave(uint64_t number) {
    if (number == segments_.back().number) is_left_ = true;
  }
  // Whether a record in that segment is needed, as far as Discard was told.
  bool IsNeeded(uint64_t number) const { return number >= first_needed_; }
  // Whether its file may still be there.
  bool HasFile(uint64_t number) const;

  // Whether there is something to write.
  bool has_pending() const { return !pending_.empty(); }
  // The first record that is not written; 0: there is none.
  Token first_pending() const {
    return written_frames_ < frames_.size() ? frames_[written_frames_].token
                                            : Token(0);
  }
  // The last record in the log or added; 0: none.
  Token last() const {
    return frames_.empty() ? Token(0) : frames_.back().token;
  }
  // Of the frames in the files.
  uint64_t bytes() const {
    return written_.position() - segments_.front().begin +
           values_.usage().retired_bytes;
  }
  // All that was ever written.
  uint64_t position() const { return written_.position(); }
  uint64_t segment_bytes() const { return segment_bytes_; }
  size_t segments() const { return segments_.size(); }
  // These two are as of the last measurement. The log makes one whenever it allocates or frees.
  uint64_t reserve_bytes() const { return space_.reserve_bytes; }
  std::optional<uint64_t> free_bytes() const;
  // Those two, and the files that are about to be removed.
  uint64_t RoomBytes() const;
  // Of the last segment.
  uint64_t UnusedBytes() const;
  // What a snapshot would free without any cleaning, as of the last Review or change of segments.
  uint64_t FreeableBytes() const { return freeable_bytes_; }
  const std::string& path() const { return directory_->path(); }
  std::string PathOf(uint64_t number) const { return files_.PathOf(number); }

 private:
  // Where a record's frame begins.
  struct Frame {
    Token token;
    uint64_t position;
    uint32_t size;
    uint32_t payload_size;  // The payload ends the frame.
  };
  struct Move {
    Value value;
    uint64_t position;
  };
  // From BeginWrite to EndWrite.
  struct WriteWork {
    LogCommitter::Frames frames;
    LogWriter writer;  // To go on after them.
    size_t records = 0;
    Token names;  // See names_pending_.
    uint64_t index_bytes = 0;
    std::optional<absl::Status> result;
  };
  struct SyncWork {
    uint64_t position = 0;  // What is durable when it is done.
    std::string name;       // That the last segment gets; empty: it has one.
    uint64_t first = 0;     // The segment that the mark is to name.
    bool has_values = false;
    bool sets_mark = false;   // Before the sync,
    bool makes_room = false;  // so that files can go.
    bool mark = false;
    size_t removals_max = 0;
    uint64_t reserve_bytes = 0;
    bool measures = false;
    // Results.
    bool is_mark_synced = false;
    size_t removed = 0;
  };
  // Behind the pending frames.
  uint64_t end() const {
    return (write_.has_value() ? write_->writer : written_).position() +
           pending_.size();
  }

  SegmentedLog(std::unique_ptr<Directory> directory, RecoveredLog& recovered,
               uint64_t segment_bytes);

  // Of a record that is written; else null.
  const Frame* FindFrame(Token token) const;
  void AddFrame(const Record& record);
  // Returns the position of `bytes`.
  uint64_t AddCopies(std::string bytes);
  Record AsIndex(const Record& run);
  Record AsRun(Record index);

  // Of the last segment's file, what is written.
  uint64_t FileBytes() const;
  // Forgets what was added and not written.
  void DropPending();
  // Retires the segments before that one, and moves those without values to unneeded_.
  void RetireBefore(uint64_t first);

  std::unique_ptr<Directory> directory_;
  const LogIdentity identity_;
  const uint64_t segment_bytes_;
  // During a sync only Sync uses it, and nothing else changes write_ or work_.
  LogCommitter committer_;
  LogCommitter::Space space_;
  uint64_t reserve_bytes_ = 0;  // That is wanted.
  bool wants_measurement_ = false;
  uint64_t freeable_bytes_ = 0;
  std::deque<SegmentHeader> segments_;
  std::shared_ptr<const File> last_file_;
  bool draft_ = false;     // The last segment has not got its name yet.
  bool is_left_ = false;   // Nothing more is written to it.
  uint64_t first_needed_;  // Segments of lower numbers can go.
  // Files to remove once a mark without them is on disk.
  std::deque<std::string> unneeded_;
  // How many of them, from the front, the durable mark no longer names.
  size_t removable_ = 0;
  // Whether the disk has been full since all of them were last removed.
  bool is_short_of_room_ = false;

  std::deque<Frame> frames_;  // Ascending by token and by position.
  size_t written_frames_;
  LogWriter written_;    // To go on after what is written.
  std::string pending_;  // Frames without their seals.
  uint64_t synced_;
  std::optional<WriteWork> write_;
  std::string
      spare_buffer_;  // The bytes of the last write, for their capacity.
  SyncWork work_;

  SegmentFiles files_{directory_.get()};
  ValueSegments values_{&files_, segment_bytes_};
  bool has_values_;
  Token
      names_pending_;  // The last run that names a copy which is not written yet.
  uint64_t pending_index_bytes_ = 0;
  ValueSegments::Policy policy_;
  // Files that join unneeded_ when no sync is running.
  std::vector<std::string> emptied_;
  std::vector<std::pair<Value, std::string>> repairs_;
  size_t repair_bytes_ = 0;
  std::vector<Move>
      moves_;  // Their copies are one frame, which is not durable yet.
};

struct SegmentedLog::Opened {
  std::unique_ptr<SegmentedLog> log;
  // Ascending by token, from 1.
  std::vector<Record> records;
  // Of a write that a crash cut short, and was never promised to anyone; and
  // the file from which they were cut.
  uint64_t torn_bytes = 0;
  std::string torn_file;
};

}  // namespace distdb

#endif  // DISTDB_CORE_LOG_SEGMENTED_LOG_H_
