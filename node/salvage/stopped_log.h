// StoppedLog: the intact records and stored values in the log of a stopped node. It never writes.
//
// It holds one segment in memory while it opens. Payloads and values stay on disk, so it must
// outlive all handles to them. As at a start, retired segments are read only for their values.

#ifndef DISTDB_NODE_SALVAGE_STOPPED_LOG_H_
#define DISTDB_NODE_SALVAGE_STOPPED_LOG_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/payload.h"
#include "core/base/value.h"
#include "core/log/directory.h"
#include "core/log/log_format.h"
#include "core/log/segment_files.h"
#include "core/log/sync_mark.h"
#include "core/protocol/record.h"

namespace distdb {

class StoppedLog final : public ValueLog,
                         private PayloadSource,
                         private Value::Source {
 public:
  struct Extent {
    uint64_t position = 0;
    uint32_t size = 0;
    uint32_t crc = 0;
  };
  // Lost records.
  struct Gap {
    size_t next_record = 0;      // An index of records().
    std::optional<Extent> body;  // Set if exactly one record is lost.
  };

  // Damage is no error, unless no file tells whose log this is. With `reads_retired`, the log
  // begins with the retired segments that precede it without a gap.
  static absl::StatusOr<std::unique_ptr<StoppedLog>> Open(
      std::unique_ptr<const Directory> directory, bool reads_retired = false);

  const LogIdentity& identity() const { return *identity_; }
  const std::vector<Record>& records() const { return records_; }
  const std::vector<Gap>& gaps() const { return gaps_; }
  // Whether earlier records were discarded, which requires a complete snapshot.
  bool is_compacted() const { return first_ > 1; }
  // Without it, a loss at the end of the log goes unnoticed.
  bool has_mark() const { return mark_.has_value(); }
  // One line for each damaged file or byte range.
  const std::vector<std::string>& damage() const { return damage_; }
  // Fails once a record that was intact at first could not be read again.
  const absl::Status& status() const { return status_; }

  // What the damaged bytes decode to. Any field may be wrong, so this must never be applied.
  std::optional<Record> ReadUnverified(const Gap& gap);

  // While a handler is set, a damaged value is passed to it, and reads as zeros.
  void SetDamageHandler(std::function<void(const Value&)> handler) {
    on_damage_ = std::move(handler);
  }

  // ValueLog.
  bool Place(const Value& value, Token record, size_t offset) override;
  bool HasDamaged() const override { return false; }
  std::vector<Value> Damaged(size_t /*count_max*/) override { return {}; }
  void Repair(const Value& /*value*/, absl::string_view /*bytes*/) override {}

 private:
  explicit StoppedLog(std::unique_ptr<const Directory> directory)
      : directory_(std::move(directory)) {}

  Payload Read(uint64_t token) override;
  bool Read(Value::Shared& value, std::string& to) override;
  void Release(Value::Shared& /*value*/) override {}
  void Exit() override {}

  absl::Status Load(bool reads_retired);
  void ReadMark();
  void InferHeader(uint64_t number);
  void ReadRecords(const SegmentHeader& header, bool is_last);
  bool AddRecord(absl::string_view body, uint64_t position);
  void NoteLostSegments(uint64_t first, uint64_t last);
  void PlaceAt(const Value& value, uint64_t position);
  std::string ReadExtent(const Extent& extent);
  std::optional<std::string> ReadVerified(const Extent& extent);

  const std::unique_ptr<const Directory> directory_;
  SegmentFiles files_{directory_.get()};
  std::optional<SyncMark> mark_;
  std::optional<LogIdentity> identity_;
  uint64_t first_ = 1;  // The first segment that is not retired.
  std::map<uint64_t, SegmentHeader> headers_;  // By number.
  std::map<uint64_t, uint64_t>
      numbers_;  // By the position at which they begin.
  std::vector<Record> records_;
  std::vector<Extent> bodies_;  // Of each record.
  std::vector<Gap> gaps_;
  std::vector<std::string> damage_;
  absl::Status status_;
  std::function<void(const Value&)> on_damage_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_SALVAGE_STOPPED_LOG_H_
