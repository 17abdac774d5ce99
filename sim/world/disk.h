// Disk: the log of one node, as far as it has got.
//
//   | durable | being synced | written since | appended since, in the process |
//             ^ durable      ^ covered       ^ written                   last ^
//
// A step appends a record to the process's buffer. A write moves the buffer to
// the file, that is, into the memory of the operating system. An fsync covers
// what was written before it began, and makes that durable once it is complete.
// The caller decides when each of these happens.
//
// A crash of the process loses what was only appended. A power cut loses that,
// too; it keeps everything durable, and any prefix of what was written since. A
// full disk refuses a write.
//
// A disk may also keep its log as the files of a real node, by the code of real
// nodes (byte_log.h). Faults then strike those, and each start reads them, and
// must come to the same records.
//
// Invariants:
//   1. Tokens ascend, by one except after what was refused; a replica never
//      hands over a token twice. A new process numbers its records from 1, as the
//      log of a real node does.
//   2. durable <= covered <= written <= last.

#ifndef DISTDB_SIM_WORLD_DISK_H_
#define DISTDB_SIM_WORLD_DISK_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "core/base/types.h"
#include "core/log/segmented_log.h"
#include "core/protocol/record.h"
#include "sim/plan/action.h"
#include "sim/world/byte_log.h"

namespace distdb::sim {

class Disk {
 public:
  // Appends records of one step to the buffer.
  void Append(absl::Span<const Record> records);

  // Whether something waits to be written, or to be covered by an fsync, and
  // whether an fsync is under way.
  bool HasAppended() const { return last_ > written_; }
  bool HasUnsynced() const { return written_ > covered_; }
  bool IsSyncing() const { return covered_ > durable_; }

  // Moves the buffer to the file; also while an fsync is under way, which does
  // not cover it. `room` is what the budget of disk space demands.
  // ResourceExhausted where there is no room: then comes Refuse. Internal where
  // the node goes about its room in a wrong way. Requires HasAppended().
  absl::Status Write(const SegmentedLog::Room& room = {});
  // The disk is full: drops the buffer instead. Returns the first token
  // dropped. Requires HasAppended().
  Token Refuse();
  // Where there are files: no more fits on the disk than there is, or it does
  // again.
  void SetFull(bool full);

  // Starts an fsync of all that was written. Requires !IsSyncing() and
  // HasUnsynced().
  Token BeginFsync();
  // It is complete; what it covered is durable. Requires IsSyncing().
  Token CompleteFsync();
  // Nothing has happened for a while, which the node uses to sync its mark.
  void Rest();

  // How many records are in the file that a power cut could lose.
  size_t AtRisk() const { return FirstAfter(written_) - FirstAfter(durable_); }
  // So many of these are left where `wanted` are to.
  size_t CanSurvive(size_t wanted) const;
  // The process ends. The first `survivors` of the records at risk are left:
  // all of them where only the process was struck. They are durable now, because
  // a node that starts syncs its log first. `tail` says what the other ones look
  // like in the bytes. Returns the first token that was lost, or 0.
  Token EndProcess(Crash::Kind kind, size_t survivors, Damage tail,
                   DrawBelow draw);
  // The replica needs no record with a token below `before` any more. From now
  // on Find does not find these records, and a start does not read them. Returns
  // whether some of them had not been discarded before. Requires
  // before <= durable().
  bool Discard(Token before, Token snapshots_before = Token(0));
  // The first `count` records are left: for disks that forget. None is left
  // where some had been discarded, because a replica needs the snapshot that
  // took their place. Between processes.
  void Forget(size_t count);
  // Between processes: the log is now these durable records.
  void Replace(std::vector<Record> records);

  // From now on, and before any record, keeps bytes, too.
  void KeepBytes(NodeId node, const ByteLog::Options& options) {
    bytes_ = std::make_unique<ByteLog>(node, options);
  }
  bool keeps_bytes() const { return bytes_ != nullptr; }
  // Between processes: damages bytes that had been synced, and reads the log.
  // Returns true if the reader refuses it; an empty disk then replaces this one.
  // Returns false if it does not, and has read all. An error if it should have
  // decided otherwise, or has read something else.
  absl::StatusOr<bool> Strike(Damage damage, DrawBelow draw);
  // A node starts, and reads its log. An error if it refuses it, or does not
  // find records(). OK without bytes.
  absl::Status Recover();

  Token durable() const { return durable_; }
  // Null if there is none, or it is not durable.
  const Record* Find(Token token) const;
  // The record at `found` as the node reads it. Not set: its bytes say something else.
  std::optional<Record> ReadBack(const Record* found) const;
  // Null without bytes.
  ValueLog* value_log() const { return bytes_.get(); }
  SegmentedLog* log() const {
    return bytes_ == nullptr ? nullptr : bytes_->log();
  }
  // After Recover: kept(), as the node reads it.
  std::vector<Record> TakeRecovered();
  // All records, also those discarded: what observers go by.
  absl::Span<const Record> records() const { return records_; }
  // What a replica starts from.
  absl::Span<const Record> kept() const {
    return records().subspan(discarded_);
  }

 private:
  // The index of the first record whose token is larger.
  size_t FirstAfter(Token token) const;
  void Truncate(size_t count);

  std::unique_ptr<ByteLog> bytes_;
  // Their values are copies in memory. Handles would keep the files from being removed.
  std::vector<Record> records_;
  std::vector<Record>
      unwritten_;         // With bytes: the last of them, as they came.
  size_t discarded_ = 0;  // So many of them.
  size_t dropped_ = 0;    // So many need their values no more.
  Token durable_;
  Token covered_;
  Token written_;
  Token last_;
  // Every token up to this has been handed over; those that were refused leave
  // a gap.
  Token used_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_DISK_H_
