#include "core/snapshot/snapshot_writer.h"

#include <utility>

#include "core/base/check.h"

namespace distdb {
namespace {

// Those that every mode writes.
bool IsMark(RecordKind kind) {
  return kind == RecordKind::kSnapshotBegin ||
         kind == RecordKind::kSnapshotEntries ||
         kind == RecordKind::kSnapshotEnd;
}

}  // namespace

SnapshotWriter::SnapshotWriter(const Config& config, Journal* journal)
    : epoch_(config.epoch),
      self_(config.self),
      journal_(*journal),
      pace_(config.snapshot_log_bytes) {}

void SnapshotWriter::Recover(const Record& record) {
  pace_.Recover(record);
  if (record.kind == RecordKind::kSnapshotBegin) {
    number_ = record.instance.seq;
    next_begin_ = record.token;
  }
  if (record.kind == RecordKind::kSnapshotEnd) begin_ = next_begin_;
}

void SnapshotWriter::Append(Record record, Effects& effects) {
  pace_.Count(record);
  if (IsOfSnapshot(record.kind)) ++pending_;
  journal_.Append(std::move(record), effects);
}

void SnapshotWriter::AppendMark(RecordKind kind, Payload payload,
                                Effects& effects) {
  payload_bytes_ += payload.size();
  Append({.kind = kind,
          .instance = {epoch_, self_, number_},
          .digest = {},
          .payload = std::move(payload)},
         effects);
}

void SnapshotWriter::Begin(Payload header, Effects& effects) {
  DISTDB_CHECK(MayBegin(), "the caller asks first");
  phase_ = Phase::kBegin;
  ++number_;
  own_at_ = Dot();
  next_is_doubtful_ = is_doubtful_;
  pace_.Begin();
  AppendMark(RecordKind::kSnapshotBegin, std::move(header), effects);
}

void SnapshotWriter::GiveUp() {
  DISTDB_CHECK(is_under_way() && !IsEnding(), "the caller asks first");
  phase_ = Phase::kIdle;
  pace_.GiveUp();
}

bool SnapshotWriter::NoteDurable(const Record& record) {
  --pending_;
  if (IsMark(record.kind)) payload_bytes_ -= record.payload.size();
  if (phase_ == Phase::kIdle) return false;  // It was given up.
  if (record.kind == RecordKind::kSnapshotBegin) {
    next_begin_ = record.token;
    phase_ = Phase::kOwn;
    return false;
  }
  if (record.kind != RecordKind::kSnapshotEnd) return false;
  phase_ = Phase::kIdle;
  begin_ = next_begin_;
  last_is_doubtful_ = next_is_doubtful_;
  pace_.End();
  return true;
}

void SnapshotWriter::AppendEntries(Payload entries, bool last, Effects& effects,
                                   Payload end) {
  DISTDB_CHECK(WantsEntries(), "the caller asks first");
  AppendMark(RecordKind::kSnapshotEntries, std::move(entries), effects);
  if (!last) return;
  phase_ = Phase::kEnd;
  AppendMark(RecordKind::kSnapshotEnd, std::move(end), effects);
}

void SnapshotWriter::Refuse(Token token, Time now) {
  journal_.Refuse(token, now);
  pace_.Refused(is_under_way());
}

absl::Status SnapshotWriter::Admission() const {
  if (journal_.full()) return journal_.Admission();
  if (IsMakingRoom()) {
    return absl::UnavailableError(
        "the disk is full: writes resume when a snapshot has freed space");
  }
  return absl::OkStatus();
}

}  // namespace distdb
