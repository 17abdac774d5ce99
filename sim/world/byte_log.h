// ByteLog: the log of one simulated disk as the files of a real node, written
// and read by the code of real nodes (core/log/segmented_log.h).
//
//   ByteLog log(NodeId(2), {});
//   log.Start({}, 0);
//   log.Write(records, {}); log.BeginSync(); log.EndSync();
//   log.EndProcess({.at_risk = 3, .survivors = 1, .tail = Damage::kTorn}, draw);
//   log.Start(records that must be there, 0);   // else an error: an alarm
//
// A real node begins to sync as soon as it has written. So where a process ends,
// the files may be further than the caller had asked for, as long as nobody has
// been told.

#ifndef DISTDB_SIM_WORLD_BYTE_LOG_H_
#define DISTDB_SIM_WORLD_BYTE_LOG_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "core/base/types.h"
#include "core/log/log_format.h"
#include "core/log/segmented_log.h"
#include "core/protocol/record.h"
#include "core/testing/folder.h"
#include "sim/plan/action.h"

namespace distdb::sim {

// What happens to bytes.
enum class Damage : uint8_t {
  kNone,
  kTorn,         // A record's write is cut off in its middle.
  kBitFlip,      // One bit is another.
  kMisdirected,  // A record's bytes land elsewhere; their place holds zeros.
};

// What the end of a process leaves of the log.
struct ProcessEnd {
  Crash::Kind kind = Crash::Kind::kPowerCut;
  // So many records are written and not synced; the first `survivors` of them
  // are found again, and `tail` is what became of the next one.
  size_t at_risk = 0;
  size_t survivors = 0;
  Damage tail = Damage::kNone;
};

// Whether the runs have the same values, and those of `found` can be read.
bool HasSameValues(const Record& found, const Record& expected);

class ByteLog final : public ValueLog {
 public:
  struct Options {
    uint64_t segment_bytes = 4096;
    // Of what is not synced, a power cut may leave parts.
    bool tears = false;
    // A full disk has to find room even to write over what is there.
    bool copies_on_write = false;
    Folder::ReadFault read_fault;
  };

  ByteLog(NodeId node, const Options& options);

  // A node starts. `records` are those of its log, numbered from 1; of the first
  // `discarded` ones some may be gone, and all others must be there. DataLoss
  // where the node refuses its log, Internal where it finds something else.
  // So must the values that runs name, but for the first `dropped` records.
  absl::Status Start(absl::Span<const Record> records, size_t discarded,
                     size_t dropped = 0);
  // After Start: the records from that index on, whose runs have handles into this log.
  std::vector<Record> TakeRecovered(size_t first);

  // Up to Load: of a node that is up.

  // ResourceExhausted where the disk has no room; Internal where the node has
  // not kept, or not used, the room for its snapshot.
  absl::Status Write(absl::Span<const Record> records,
                     const SegmentedLog::Room& room);
  SegmentedLog* log() { return log_.get(); }
  void BeginSync();
  void EndSync();
  // Nothing has happened for a while: the node syncs its mark.
  void Rest();
  void Discard(Token before, Token snapshots_before = Token(0));
  // Reads one record back. DataLoss where its bytes are damaged.
  absl::StatusOr<Record> Load(Token token) const;

  bool Place(const Value& value, Token record, size_t offset) override;
  bool HasDamaged() const override { return log_->HasDamaged(); }
  std::vector<Value> Damaged(size_t count_max) override {
    return log_->Damaged(count_max);
  }
  void Repair(const Value& value, absl::string_view bytes) override {
    log_->Repair(value, bytes);
  }

  // The disk takes no more, or has room again.
  void Fill() { folder_->Fill(options_.copies_on_write); }
  void MakeRoom() { folder_->MakeRoom(); }

  // How many of the records at risk can survive where `wanted` are to: a segment
  // has a name only when its first commit is on disk.
  size_t CanSurvive(size_t wanted) const;
  void EndProcess(const ProcessEnd& end, DrawBelow draw);

  // Strikes what is synced: kBitFlip or kMisdirected. Returns whether a node
  // must refuse the log; else it may, or must find all of it.
  bool Strike(Damage damage, DrawBelow draw);
  // In half of the cases where the last file was begun after others: all of its frames
  // are gone, and its header alone says that the first ones were synced. Returns whether
  // that is so; then a node must refuse the log.
  bool StrikeNewFile(DrawBelow draw);
  // A log of these records takes the place of this one.
  void Replace(absl::Span<const Record> records);

 private:
  absl::StatusOr<SegmentedLog::Opened> Open() const;
  // The file of the last segment.
  std::shared_ptr<Content> Last() const;
  // Where its records begin, and where the last one ends. The copies of values that a start has
  // kept are durable, even if the record after them was lost.
  std::vector<uint64_t> RecordsIn(absl::string_view segment) const;
  // What is at risk gets to the disk, or is lost.
  void Settle(const ProcessEnd& end, Content& last, DrawBelow draw);

  const LogIdentity identity_;
  const Options options_;
  std::unique_ptr<Folder> folder_ = std::make_unique<Folder>();
  std::unique_ptr<SegmentedLog> log_;  // Null between processes.
  std::vector<Record> recovered_;
  uint64_t recovered_end_ = 0;  // The log's position at this process's start.
  bool is_syncing_ = false;
  // So many records were gone when this process began: the log's own numbers are
  // less by that.
  uint64_t gone_ = 0;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_BYTE_LOG_H_
