#include "sim/checkers/snapshot_of_one_index.h"

#include <algorithm>
#include <optional>
#include <string>
#include <variant>

#include "absl/strings/str_cat.h"
#include "core/base/mix.h"
#include "core/protocol/record.h"
#include "core/replica.h"
#include "core/store/entries_codec.h"
#include "core/store/entry_codec.h"
#include "sim/observe/describe.h"

namespace distdb::sim {
namespace {

// One for each entry that was last written at or before `position`.
std::vector<uint64_t> HashesOf(const Store& store, uint64_t position) {
  std::vector<uint64_t> hashes;
  std::string bytes;
  for (const auto& [key, entry] : store.entries()) {
    if (entry.version.timestamp.value() > position) continue;
    bytes.clear();
    AppendEntry(bytes, key, entry);
    PairMixer mixer;
    MixBytes(bytes, mixer);
    hashes.push_back(mixer.Low());
  }
  std::ranges::sort(hashes);
  return hashes;
}

}  // namespace

bool SnapshotOfOneIndex::Snapshot::Matches() const {
  Hashes all;
  for (const auto& [token, run] : written)
    all.insert(all.end(), run.begin(), run.end());
  std::ranges::sort(all);
  if (!store.has_value() || has_later_write) return false;
  return is_overtaken ? std::ranges::includes(all, *store) : all == *store;
}

void SnapshotOfOneIndex::OnState(Time at, NodeId node, const Event& event,
                                 const Effects& effects,
                                 const Replica& replica) {
  Snapshot& snapshot = under_way_[node.value()];
  if (const auto* failed = std::get_if<PersistFailed>(&event)) {
    // They come again, with other tokens.
    snapshot.written.erase(snapshot.written.lower_bound(failed->token),
                           snapshot.written.end());
  }
  for (const Record& record : effects.persist) {
    if (record.kind == RecordKind::kSnapshotBegin &&
        record.instance.seq != snapshot.number) {
      snapshot = {.number = record.instance.seq,
                  .position = replica.replicator().SnapshotOf().position,
                  .written = {}};
    }
  }
  // While a write is half applied, the protocol delivers no later one.
  if (snapshot.position.has_value() && !snapshot.store.has_value() &&
      !replica.IsApplying()) {
    snapshot.is_overtaken =
        !effects.delivered.empty() &&
        effects.delivered.back().position > *snapshot.position;
    snapshot.store =
        HashesOf(replica.store(),
                 snapshot.is_overtaken ? *snapshot.position : UINT64_MAX);
  }
  for (const Record& record : effects.persist) {
    if (record.kind == RecordKind::kSnapshotEntries) {
      Store run;
      if (!DecodeEntries(record.payload.bytes(), run, record.payload.values())
               .ok())
        continue;
      snapshot.written[record.token] = HashesOf(run, UINT64_MAX);
      snapshot.has_later_write |=
          snapshot.is_overtaken &&
          HashesOf(run, snapshot.position.value_or(0)) !=
              snapshot.written[record.token];
    } else if (record.kind == RecordKind::kSnapshotEnd &&
               snapshot.position.has_value()) {
      if (snapshot.Matches()) continue;
      Report({.property = Property::kSnapshotOfOneIndex,
              .at = at,
              .nodes = NodeSet::Of(node),
              .instance = std::nullopt,
              .what = absl::StrCat(
                  Describe(node), " completes a snapshot at entry ",
                  *snapshot.position,
                  " that differs from the store at that index")});
    }
  }
}

}  // namespace distdb::sim
