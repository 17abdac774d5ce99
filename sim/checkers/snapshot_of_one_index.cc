#include "sim/checkers/snapshot_of_one_index.h"

#include <optional>
#include <string>
#include <variant>

#include "absl/strings/str_cat.h"
#include "core/mix.h"
#include "core/record.h"
#include "core/replica.h"
#include "core/store/entries_codec.h"
#include "core/store/entry_codec.h"
#include "sim/observe/describe.h"

namespace distdb::sim {
namespace {

uint64_t HashOf(const Store& store) {
  uint64_t sum = 0;
  std::string bytes;
  for (const auto& [key, entry] : store.entries()) {
    bytes.clear();
    AppendEntry(bytes, key, entry);
    PairMixer mixer;
    MixBytes(bytes, mixer);
    sum += mixer.Low();
  }
  return sum;
}

}  // namespace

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
      !replica.IsApplying())
    snapshot.store = HashOf(replica.store());
  for (const Record& record : effects.persist) {
    if (record.kind == RecordKind::kSnapshotEntries) {
      Store run;
      if (!DecodeEntries(record.payload.bytes(), run, record.payload.values())
               .ok())
        continue;
      snapshot.written[record.token] = HashOf(run);
    } else if (record.kind == RecordKind::kSnapshotEnd &&
               snapshot.position.has_value()) {
      uint64_t written = 0;
      for (const auto& [token, hash] : snapshot.written) written += hash;
      if (written == snapshot.store) continue;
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
