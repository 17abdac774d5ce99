// Payloads that stand far back in the log are written again: renewal.h tells
// which, and why.

#include <algorithm>

#include "core/base/knob.h"
#include "core/bracha/engine.h"
#include "core/snapshot/snapshot.h"

namespace distdb::bracha {

void Engine::NoteGeneration(const Record& begin) {
  const absl::StatusOr<SnapshotHeader> header =
      DecodeSnapshotHeader(begin, config_.nodes);
  if (!header.ok()) return;
  uint64_t delivered = 0;
  for (const SnapshotHeader::Position& position : header->positions) {
    delivered += position.delivered_bytes;
  }
  uint64_t kept = 0;
  for (const Stream& stream : streams_) kept += stream.kept();
  renewal_.NoteSnapshot(begin.token, delivered, kept);
}

void Engine::RenewOld(Effects& effects) {
  // A round and a chunk of a snapshot are never in memory together.
  if (renewal_.under_way > 0 || snapshots_.payload_bytes() > 0 ||
      journal_.full() || snapshots_.IsMakingRoom()) {
    return;
  }
  const size_t records_max =
      std::min(Lowered(Knob::kRenewalRecords, Renewal::kRoundRecords),
               Loads::PerPeerMax(config_.nodes, config_.window));
  Dot& at = renewal_.at;
  while (IsRenewing() && renewal_.under_way < records_max &&
         renewal_.bytes < Lowered(Knob::kRenewalBytes, Renewal::kRoundBytes)) {
    const Stream& stream = StreamOf(at.origin);
    at.seq = stream.NextBefore(renewal_.before, at.seq);
    if (at.seq == stream.low()) {
      at = {NodeId(at.origin.value() + 1), Seq(0)};
      continue;
    }
    const Archived& archived = stream.ArchivedAt(at.seq);
    ++renewal_.under_way;
    renewal_.bytes += archived.bytes;
    if (archived.payload.has_value()) {
      Renew(IdOf(at.origin, at.seq), archived.payload, effects);
    } else if (loads_.Ask(config_.self, archived.token)) {
      effects.load.push_back(archived.token);
    }
  }
}

void Engine::Renew(const InstanceId& id, const Payload& payload,
                   Effects& effects) {
  const Stream& stream = StreamOf(id.origin);
  // While it was read, it may have become needless.
  if (id.seq < stream.floor()) return GiveUpRenewal(effects);
  journal_.Append({.kind = RecordKind::kSnapshotEcho,
                   .instance = id,
                   .digest = stream.ArchivedAt(id.seq).digest,
                   .payload = payload},
                  effects);
}

void Engine::GiveUpRenewal(Effects& effects) {
  renewal_.End();
  MaybeBeginSnapshot(effects);  // It may have waited for the round.
}

bool Engine::FinishRenewal(const Record& record) {
  Stream& stream = StreamOf(record.instance.origin);
  // The votes of a snapshot are for open instances.
  const bool is_renewed = record.kind == RecordKind::kSnapshotEcho &&
                          record.instance.seq < stream.low() &&
                          renewal_.under_way > 0;
  if (!is_renewed) return false;
  stream.Renew(record.instance.seq, record.token);
  renewal_.End();
  return true;
}

}  // namespace distdb::bracha
