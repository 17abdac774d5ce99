#include "core/ordered/wal.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/numbers.h"

namespace distdb::ordered {

namespace {

Index CommitIndexIn(const Record& record) {
  if (record.kind == RecordKind::kHeld)
    return ReadNumbers<HeldRecord>(record.digest).decided;
  return record.kind == RecordKind::kSealed
             ? ReadNumbers<SealRecord>(record.digest).decided
             : 0;
}

}  // namespace

std::optional<Token> Wal::FirstPinned() const {
  const sequence::Log& entries = log_.entries();
  if (entries.durable() <= entries.base()) return std::nullopt;
  return entries.RecordOf(entries.base() + 1);
}

uint64_t Wal::PinnedBytes() const {
  const std::optional<Token> first = FirstPinned();
  const auto next =
      first.has_value() ? offsets_.lower_bound(*first) : offsets_.end();
  return next == offsets_.end() ? 0 : durable_bytes_ - next->second;
}

void Wal::CountBytes(const Record& record) {
  constexpr uint64_t kHeaderBytes = 64;
  if (offsets_.empty() ||
      durable_bytes_ >=
          offsets_.rbegin()->second + config_.snapshot_log_bytes / 16) {
    if (const std::optional<Token> first = FirstPinned())
      offsets_.erase(offsets_.begin(), offsets_.lower_bound(*first));
    offsets_[record.token] = durable_bytes_;
  }
  durable_bytes_ += kHeaderBytes + record.payload.size();
}

bool Wal::Recover(const Record& record) {
  if (record.kind != RecordKind::kValues) CountBytes(record);
  snapshots_.Recover(record);
  return journal_.Recover(record.token);
}

template <typename Numbers>
void Wal::Append(const Numbers& numbers, Payload payload, Effects& effects) {
  snapshots_.Append(
      {.kind = Numbers::kKind,
       .instance = {config_.epoch, config_.self, Seq(views_.current())},
       .digest = WriteNumbers(numbers),
       .payload = std::move(payload)},
      effects);
}

uint64_t Wal::AppendHeld(const Entry& entry, HeldRecord held,
                         Effects& effects) {
  held.begun = views_.installed().view;
  held.life = entry.life;
  held.decided = log_.commit_index();
  commit_.appended = std::max(commit_.appended, held.decided);
  snapshots_.Append({.kind = RecordKind::kHeld,
                     .instance = entry.instance,
                     .digest = WriteNumbers(held),
                     .payload = entry.payload},
                    effects);
  return ++entries_.appended;
}

uint64_t Wal::AppendEntry(const Entry& entry, Effects& effects) {
  return AppendHeld(
      entry, {.view = views_.installed().view, .index = log_.last_index() + 1},
      effects);
}

uint64_t Wal::AppendSeal(const SignedPlace& head, Index locked, Index commit,
                         Effects& effects) {
  commit_.appended = std::max(commit_.appended, commit);
  Append(SealRecord{views_.installed().view, head.place.index, locked, commit},
         Payload(WriteSigned(head)), effects);
  return ++seals_.appended;
}

uint64_t Wal::AppendCertificates(Payload certificates, Effects& effects) {
  Append(SealRecord{}, std::move(certificates), effects);
  return ++seals_.appended;
}

uint64_t Wal::AppendInstalledView(Effects& effects) {
  const Beginning& installed = views_.installed();
  std::string certificate;
  AppendBeginning(certificate, installed);
  Append(
      BeginRecord{installed.view, installed.place.index, log_.commit_index()},
      Payload(std::move(certificate)), effects);
  return ++seals_.appended;
}

uint64_t Wal::AppendView(uint32_t disk, Effects& effects) {
  Append(ViewRecord{views_.current(), log_.accepted_index(), disk}, {},
         effects);
  return ++view_records_.appended;
}

void Wal::AppendDraft(Draft& draft, View view, Effects& effects) {
  Index index = draft.fork.index;
  for (Draft::Item& item : draft.items) {
    const bool is_first = index++ == draft.fork.index;
    if (item.record != 0) continue;
    item.record = AppendHeld(
        item.entry, {.view = view, .index = index, .is_first = is_first},
        effects);
  }
}

std::optional<Record> Wal::PopDurable(Token token) {
  std::optional<Record> record = journal_.PopDurable(token);
  for (; record.has_value() && record->kind == RecordKind::kValues;
       record = journal_.PopDurable(token))
    values_.NoteDurable(*record);
  if (record.has_value()) CountBytes(*record);
  if (record.has_value() && !IsOfSnapshot(record->kind)) {
    Count& count = record->kind == RecordKind::kHeld   ? entries_
                   : record->kind == RecordKind::kView ? view_records_
                                                       : seals_;
    DISTDB_CHECK(count.durable < count.appended,
                 "a durable record was appended");
    ++count.durable;
    commit_.durable = std::max(commit_.durable, CommitIndexIn(*record));
  }
  return record;
}

}  // namespace distdb::ordered
