#include "core/epoch/closing_batch.h"

#include <bit>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/little_endian.h"
#include "core/snapshot/snapshot.h"
#include "core/store/batch.h"
#include "core/store/entries_codec.h"
#include "core/store/entry_codec.h"
#include "core/store/store.h"

namespace distdb::epoch {
namespace {

void MergeInto(Store& store, absl::string_view run) {
  const absl::Status status = DecodeEntries(run, store);
  DISTDB_CHECK(status.ok(), "the run was validated, or signed by the operator");
}

// It says that each stream is delivered and collected up to the start.
Payload FirstHeader(const Config& next) {
  if (next.mode == Mode::kBracha) {
    SnapshotHeader header;
    header.positions.assign(static_cast<size_t>(next.nodes),
                            {next.start + 1, next.start + 1, 0});
    return EncodeSnapshotHeader(header);
  }
  std::string watermarks;
  for (int i = 0; i < next.nodes; ++i)
    AppendU64(watermarks, next.start.value());
  return Payload(std::move(watermarks));
}

// In key order, until `visit` returns false. Versions do not matter: keepers may have delivered
// different writes of a key in `closing`, and must end with the same one.
void VisitOverwritten(const Store::Map& own, const Store::Map& closing,
                      auto visit) {
  auto old = own.begin();
  auto last = closing.begin();
  while (old != own.end() || last != closing.end()) {
    const bool is_closing =
        last != closing.end() && (old == own.end() || last.key() <= old.key());
    if (is_closing && old != own.end() && old.key() == last.key()) ++old;
    auto& winner = is_closing ? last : old;
    winner.CheckLong();
    const auto& [key, entry] = *winner;
    if (!visit(key, entry)) return;
    ++winner;
  }
}

}  // namespace

std::string PendingMutations(const Replica& replica) {
  const Replicator& streams = replica.replicator();
  Store pending;
  for (const NodeId origin : replica.Members()) {
    const Seq last = streams.KnownOf(origin).votes[origin.value()];
    for (Seq seq = streams.Watermark(origin) + 1; seq <= last; ++seq) {
      const InstanceId id{replica.config().epoch, origin, seq};
      const Payload kept = streams.Kept(id).payload;
      if (!kept.has_value()) continue;
      const Payload payload = kept.Borrow();
      const absl::StatusOr<BatchView> batch = DecodeBatch(payload.bytes());
      if (batch.ok()) pending.Apply(id, *batch);
    }
  }
  std::string report;
  for (const auto& [key, entry] : pending.entries()) {
    const EntryPtr held = replica.store().entries().Find(key);
    const bool is_superseded = held != nullptr && held->version > entry.version;
    if (!is_superseded) AppendEntry(report, key, entry);
  }
  return report;
}

bool IsValidReport(absl::string_view report, size_t value_bytes_max) {
  bool is_valid = true;
  const absl::Status syntax = VisitEntries(report, [&](const EntryItem& item) {
    is_valid &= item.kind <= EntryKind::kExpires && item.stored_size == 0;
  });
  Store store;
  if (!syntax.ok() || !is_valid || !DecodeEntries(report, store).ok())
    return false;
  for (const auto& [key, entry] : store.entries()) {
    is_valid &=
        entry.value.size() <= value_bytes_max && entry.expires_at >= 0 &&
        (entry.expires_at <= kExpiryMax || entry.expires_at == kNoExpiry);
  }
  return is_valid;
}

std::string ClosingBatch(const std::vector<absl::string_view>& reports) {
  Store newest;
  for (const absl::string_view report : reports) MergeInto(newest, report);
  std::string batch;
  for (const auto& [key, entry] : newest.entries())
    AppendEntry(batch, key, entry);
  return batch;
}

std::vector<std::string> KeysIn(absl::string_view batch) {
  std::vector<std::string> keys;
  VisitEntries(batch, [&](const EntryItem& item) {
    keys.emplace_back(item.key);
  }).IgnoreError();
  return keys;
}

Config ConfigAfter(const Transition& transition, Epoch first, Config config) {
  config.members = transition.next.voters;
  config.nodes = static_cast<int>(std::bit_width(config.members.bits()));
  config.epoch = Epoch(first.value() + transition.next.number);
  config.start = transition.start;
  return config;
}

absl::Status WriteFirstSnapshot(
    const Store& store, absl::string_view batch, const Config& next,
    absl::FunctionRef<absl::Status(const Record&)> append) {
  absl::Status status;
  Token token;
  const auto write = [&](RecordKind kind, Payload payload) {
    Record record{.kind = kind,
                  .instance = {next.epoch, next.self, Seq(1)},
                  .payload = std::move(payload)};
    record.token = ++token;
    if (status.ok()) status = append(record);
  };
  Store closing;
  MergeInto(closing, batch);
  // Any write of the new epoch wins, whatever timestamps a removed member has left.
  const Version lowest{Timestamp(0), *next.members.begin(), next.start, 0};
  std::string run;
  write(RecordKind::kSnapshotBegin, FirstHeader(next));
  VisitOverwritten(store.entries(), closing.entries(),
                   [&](absl::string_view key, Entry entry) {
                     entry.version = lowest;
                     if (!entry.deleted) AppendEntry(run, key, entry);
                     if (run.size() >= next.snapshot_chunk_bytes)
                       write(RecordKind::kSnapshotEntries,
                             Payload(std::exchange(run, {})));
                     return status.ok();
                   });
  write(RecordKind::kSnapshotEntries, Payload(std::move(run)));
  write(RecordKind::kSnapshotEnd, Payload());
  return status;
}

}  // namespace distdb::epoch
