#include "sim/world/disk.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/fields.h"

namespace distdb::sim {

void Disk::Append(absl::Span<const Record> records) {
  for (const Record& record : records) {
    DISTDB_CHECK(record.token == used_ + 1, "tokens ascend by one");
    used_ = record.token;
    last_ = record.token;
    records_.push_back(record);
    if (bytes_ == nullptr) continue;
    unwritten_.push_back(record);
    if (!record.payload.values().empty())
      DISTDB_CHECK(
          ReadAll(ToPayload(record.payload).bytes(), records_.back().payload),
          "a payload can be copied");
  }
}

absl::Status Disk::Write(const SegmentedLog::Room& room) {
  DISTDB_CHECK(HasAppended(), "something is there to be written");
  if (bytes_ != nullptr) {
    absl::Status status = bytes_->Write(unwritten_, room);
    if (!status.ok()) return status;
    unwritten_.clear();
  }
  written_ = last_;
  return absl::OkStatus();
}

void Disk::SetFull(bool full) {
  if (bytes_ == nullptr) return;
  if (full) {
    bytes_->Fill();
  } else {
    bytes_->MakeRoom();
  }
}

Token Disk::Refuse() {
  DISTDB_CHECK(HasAppended(), "something is there to be refused");
  const size_t first = FirstAfter(written_);
  const Token refused = records_[first].token;
  records_.resize(first);
  unwritten_.clear();
  last_ = written_;
  return refused;
}

Token Disk::BeginFsync() {
  DISTDB_CHECK(!IsSyncing(), "one fsync at a time");
  DISTDB_CHECK(HasUnsynced(), "something is there to be synced");
  covered_ = written_;
  if (bytes_ != nullptr) bytes_->BeginSync();
  return covered_;
}

Token Disk::CompleteFsync() {
  DISTDB_CHECK(IsSyncing(), "an fsync that completes has begun");
  durable_ = covered_;
  if (bytes_ != nullptr) bytes_->EndSync();
  return durable_;
}

void Disk::Rest() {
  if (bytes_ != nullptr && !IsSyncing() && !HasUnsynced()) bytes_->Rest();
}

size_t Disk::CanSurvive(size_t wanted) const {
  return bytes_ == nullptr ? wanted : bytes_->CanSurvive(wanted);
}

Token Disk::EndProcess(Crash::Kind kind, size_t survivors, Damage tail,
                       DrawBelow draw) {
  DISTDB_CHECK(survivors <= AtRisk(), "what was not written cannot survive");
  const size_t kept = FirstAfter(durable_) + survivors;
  const bool loses = kept < records_.size();
  const Token first_lost = loses ? records_[kept].token : Token(0);
  if (bytes_ != nullptr) {
    bytes_->EndProcess({.kind = kind,
                        .at_risk = AtRisk(),
                        .survivors = survivors,
                        .tail = tail},
                       draw);
  }
  Truncate(kept);
  return first_lost;
}

bool Disk::Discard(Token before, Token snapshots_before) {
  DISTDB_CHECK(before <= durable_, "a snapshot is durable before the cut");
  if (before == Token(0)) return false;
  const size_t discarded = FirstAfter(before - 1);
  if (snapshots_before != Token(0))
    dropped_ = std::max(dropped_, FirstAfter(snapshots_before - 1));
  if (bytes_ != nullptr) bytes_->Discard(before, snapshots_before);
  if (discarded <= discarded_) return false;
  discarded_ = discarded;
  return true;
}

void Disk::Forget(size_t count) {
  if (discarded_ > 0) count = 0;
  Truncate(count);
  if (bytes_ != nullptr) bytes_->Replace(records());
}

void Disk::Replace(std::vector<Record> records) {
  Truncate(0);
  records_ = std::move(records);
  Forget(records_.size());
}

void Disk::Truncate(size_t count) {
  DISTDB_CHECK(count <= records_.size(), "a disk does not invent records");
  records_.resize(count);
  unwritten_.clear();
  discarded_ = std::min(discarded_, count);
  dropped_ = std::min(dropped_, count);
  Token token;
  for (Record& record : records_) {
    token = token + 1;
    record.token = token;
  }
  durable_ = covered_ = written_ = last_ = used_ = token;
}

absl::StatusOr<bool> Disk::Strike(Damage damage, DrawBelow draw) {
  DISTDB_CHECK(bytes_ != nullptr, "damage strikes bytes");
  bytes_->MakeRoom();
  absl::Status read;
  bool must_refuse =
      damage == Damage::kMisdirected && bytes_->StrikeNewFile(draw);
  if (!must_refuse) {
    // First the start after the crash, which cuts what that left, and vouches for
    // the rest; for that there has to be room.
    read = Recover();
    if (!read.ok()) return read;
    must_refuse = bytes_->Strike(damage, draw);
  }
  read = Recover();
  if (read.ok() && must_refuse) {
    return absl::InternalError(
        "a write-ahead log with corruption in its synced part was not refused");
  }
  if (read.ok()) return false;
  if (!absl::IsDataLoss(read)) return read;
  Truncate(0);
  bytes_->Replace({});
  return true;
}

absl::Status Disk::Recover() {
  return bytes_ == nullptr ? absl::OkStatus()
                           : bytes_->Start(records(), discarded_, dropped_);
}

std::vector<Record> Disk::TakeRecovered() {
  if (bytes_ != nullptr) return bytes_->TakeRecovered(discarded_);
  return {kept().begin(), kept().end()};
}

std::optional<Record> Disk::ReadBack(const Record* found) const {
  if (bytes_ == nullptr) return *found;
  const absl::StatusOr<Record> read = bytes_->Load(found->token);
  const bool is_dropped = found < records_.data() + dropped_;
  if (!read.ok() || *read != *found ||
      !(is_dropped || HasSameValues(*read, *found)))
    return std::nullopt;
  return *read;
}

size_t Disk::FirstAfter(Token token) const {
  const auto after = std::upper_bound(
      records_.begin(), records_.end(), token,
      [](Token a, const Record& record) { return a < record.token; });
  return static_cast<size_t>(after - records_.begin());
}

const Record* Disk::Find(Token token) const {
  if (token > durable_) return nullptr;
  const size_t end = FirstAfter(token);
  if (end <= discarded_ || records_[end - 1].token != token) return nullptr;
  return &records_[end - 1];
}

}  // namespace distdb::sim
