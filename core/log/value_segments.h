// ValueSegments: which stored values (core/base/value.h) lie in which segment of a log. It reads
// them, and decides which segments can be removed and which are worth cleaning.
//
// A segment is *retired* once recovery needs none of its records. It then stays only for its
// values. To *clean* it, the log copies these to its end. Retired segments need not be consecutive,
// so the emptiest one is cleaned first, and values that never change are never copied.
//
// Invariant: a segment stays while a handle refers to it, or a run of a snapshot that is kept.

#ifndef DISTDB_CORE_LOG_VALUE_SEGMENTS_H_
#define DISTDB_CORE_LOG_VALUE_SEGMENTS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "core/base/value.h"
#include "core/log/log_format.h"
#include "core/log/log_reader.h"
#include "core/log/read_ahead.h"
#include "core/log/segment_files.h"

namespace distdb {

class ValueSegments final : public Value::Source {
 public:
  using ExitHandler = std::function<void(const absl::Status& why)>;
  struct Policy {
    uint64_t snapshot_bytes = 0;  // About what the next one takes.
    bool is_short_of_room = false;
    uint64_t free_bytes = 0;  // For copies, if it is short.
    // No snapshot is being written, so copies do not land between its records.
    bool is_between_snapshots = false;
  };
  struct Failure {
    uint64_t segment = 0;
    absl::Status status;
  };
  struct Usage {
    uint64_t retired_bytes = 0;
    uint64_t live_bytes = 0;  // Of the values in all segments.
    uint64_t values = 0;
    // Of retired segments that only a snapshot still refers to.
    uint64_t freeable_bytes = 0;
  };

  // `files` outlives it.
  ValueSegments(SegmentFiles* files, uint64_t segment_bytes)
      : files_(*files), segment_bytes_(segment_bytes) {}
  // Handles that outlive it cannot be read.
  ~ValueSegments();
  ValueSegments(const ValueSegments&) = delete;
  ValueSegments& operator=(const ValueSegments&) = delete;

  // In ascending order.
  void Add(const SegmentHeader& header, Token named_by = Token(0));
  // No frame of it goes beyond the position `end`. Returns whether it has been removed.
  bool Retire(uint64_t number, uint64_t end);
  bool Has(uint64_t number) const { return segments_.contains(number); }
  // The first retired one from `number` on.
  std::optional<SyncedSegment> FindRetired(uint64_t number) const;

  // The value is read at this position from now on, which is durable.
  void Place(const Value& value, uint64_t position);
  bool Holds(const Value& value) const {
    return value.shared()->source == this;
  }
  // Reads ahead those that are in the page cache, and returns where the others lie.
  std::vector<ValueExtent> ReadCached(absl::Span<const Value> values);
  // Runs of a snapshot of that size lie at this position.
  void NoteIndex(uint64_t position, uint64_t size) {
    SegmentAt(position).index_bytes += size;
  }
  void NoteNamed(uint64_t position, Token run);
  void DropRunsBefore(Token token);

  // Returns the segments that it has removed, and chooses one to clean. Takes a step for each.
  std::vector<uint64_t> Review(const Policy& policy);
  // As of the last Review.
  const Usage& usage() const { return usage_; }
  bool WantsSnapshot() const { return wants_snapshot_; }
  // Of the segments without a value, except for the last one. Takes a step for each.
  uint64_t CountValuelessBytes() const;

  bool IsCleaning() const { return cleaned_ != nullptr; }
  // The next values of that segment. None: it is done, until the next Review.
  std::vector<Value> NextToMove(size_t bytes_max);
  void StopCleaning() { cleaned_ = nullptr; }

  // All values leave that segment, however full it is.
  void NoteCorrupted(uint64_t number);
  size_t damaged() const { return damaged_.size(); }
  std::vector<Value> Damaged(size_t count_max);
  // The first failed read in a segment, once.
  std::optional<Failure> TakeFailure();
  void SetExit(ExitHandler exit) { exit_ = std::move(exit); }

 private:
  struct Segment {
    SegmentHeader header{.number = 0};
    std::optional<uint64_t> end;         // Set once it is retired.
    std::vector<Value::Shared*> values;  // By their `slot`.
    uint64_t live_bytes = 0;
    uint64_t index_bytes = 0;
    uint64_t values_end = 0;  // Of all that were ever placed here.
    size_t damaged = 0;
    Token named_by;  // The last run that names a value here.
    bool is_corrupted = false;

    uint64_t bytes() const { return *end - header.begin; }
  };

  bool Read(Value::Shared& value, std::string& to) override;
  bool LacksDescriptor() const override {
    return absl::IsResourceExhausted(last_failure_);
  }
  void Release(Value::Shared& value) override;
  void Exit() override;

  Segment& SegmentAt(uint64_t position);
  bool IsInNoFile(const Value::Shared& value);
  bool IsNamed(const Segment& segment) const {
    return segment.named_by != Token(0) && segment.named_by >= runs_from_;
  }
  bool IsRemovable(const Segment& segment) const;
  void Remove(uint64_t number);
  void Clean(Segment& segment);
  bool IsMostlyIndex(const Segment& segment) const;
  ValueExtent ExtentOf(const Value::Shared& value);
  absl::Status ReadChecked(const Value::Shared& value, std::string& to);
  void NoteDamaged(Segment& segment, Value::Shared& value, absl::Status why);
  void NoteIntact(Segment& segment, Value::Shared& value);

  SegmentFiles& files_;
  const uint64_t segment_bytes_;
  ReadAhead ahead_{&files_};
  std::map<uint64_t, Segment> segments_;  // By number.
  std::map<uint64_t, Segment*> by_begin_;
  Segment missing_;  // Takes the positions before the first one.
  Token runs_from_;
  Usage usage_;
  bool wants_snapshot_ = false;
  Segment* cleaned_ = nullptr;
  // By position, so that their order does not depend on addresses.
  std::set<std::pair<uint64_t, Value::Shared*>> damaged_;
  uint64_t next_damaged_ = 0;
  std::vector<Failure> failures_;
  absl::Status last_failure_;
  ExitHandler exit_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_LOG_VALUE_SEGMENTS_H_
