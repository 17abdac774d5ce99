#include "sim/checkers/payloads_kept.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/modes.h"
#include "core/protocol/memory_use.h"
#include "core/replica.h"
#include "sim/observe/describe.h"

namespace distdb::sim {

namespace {

void Note(Seq seq, const Payload& payload,
          std::vector<std::pair<Seq, Payload>>& proposed) {
  for (auto& [proposed_seq, proposed_payload] : proposed) {
    if (proposed_seq != seq) continue;
    proposed_payload = payload;
    return;
  }
  proposed.emplace_back(seq, payload);
}

}  // namespace

PayloadsKept::PayloadsKept(const Population& population, Verdict* verdict,
                           const Config& config, FindReplica find_replica,
                           FindRecord find_record)
    : StateChecker(population, verdict),
      epoch_(config.epoch),
      nodes_(static_cast<size_t>(population.nodes)),
      proof_(RowOf(config.mode).faults_max(population.nodes) + 1),
      enough_(RowOf(config.mode).nodes_needed(population.nodes)),
      for_absent_(config.bracha.transfers
                      ? config.retained_bytes_max / nodes_ / 2
                      : std::numeric_limits<uint64_t>::max()),
      find_replica_(std::move(find_replica)),
      find_record_(std::move(find_record)),
      told_(nodes_ * nodes_ * nodes_),
      rooms_(nodes_ * nodes_),
      delivered_(population.nodes),
      payloads_(population.nodes),
      positions_(nodes_),
      proposed_(nodes_) {}

void PayloadsKept::HearMessage(Time at, NodeId node, const Receive& receive,
                               const Replica& replica) {
  const InstanceId& id = receive.message.instance;
  if (id.epoch == epoch_ && id.origin.value() < nodes_ &&
      population().honest.Contains(node) &&
      Hear(node, receive.from, receive.message)) {
    CheckOldest(at, node, id.origin, replica);
  }
}

void PayloadsKept::CheckEffects(Time at, NodeId node, const Effects& effects,
                                const Replica& replica) {
  if (!population().honest.Contains(node)) return;
  for (const Proposal& proposal : effects.proposed) {
    Note(proposal.instance.seq, proposal.payload, proposed_[node.value()]);
  }
  NoteSkipped(node, effects.skipped);
  for (const Delivery& delivery : effects.delivered) {
    NoteDelivery(node, delivery);
  }
  for (const Delivery& delivery : effects.delivered) {
    if (delivery.instance.seq <= RoomOf(node, delivery.instance.origin).end) {
      continue;
    }
    CheckDelivered(at, node, delivery.instance, replica);
  }
  if (effects.discard_before != Token(0)) {
    CheckCut(at, node, effects.discard_before, replica);
  }
}

bool PayloadsKept::Hear(NodeId node, NodeId from, const Message& message) {
  const auto& [epoch, origin, seq] = message.instance;
  Told& told = ToldBy(from, node, origin);
  if (message.kind == MessageKind::kWatermark) {
    if (seq <= told.delivered) return false;
    told.delivered = seq;
  } else {
    if (seq.value() <= told.collected) return false;
    told.collected = seq.value();
    std::vector<uint64_t> collected;
    for (const NodeId peer : NodeSet::FirstN(population().nodes)) {
      if (peer == node) continue;
      collected.push_back(ToldBy(peer, node, origin).collected);
    }
    std::sort(collected.rbegin(), collected.rend());
    const auto rank = static_cast<size_t>(proof_);
    if (rank <= collected.size()) {
      RoomOf(node, origin).vouched = collected[rank - 1];
    }
  }
  MakeRoom(node, origin);
  return true;
}

void PayloadsKept::MakeRoom(NodeId node, NodeId origin) {
  Room& room = RoomOf(node, origin);
  // Beyond all that there is, also where liars tell more.
  Seq everywhere(std::numeric_limits<uint64_t>::max() - 1);
  for (const NodeId peer : NodeSet::FirstN(population().nodes)) {
    if (peer == node) continue;
    everywhere = std::min(everywhere, ToldBy(peer, node, origin).delivered);
  }
  room.end = std::max(room.end, everywhere);
  const std::vector<uint64_t>& positions = positions_[origin.value()];
  while (room.end.value() < positions.size() &&
         positions[room.end.value()] <= room.vouched) {
    ++room.end;
  }
  const Seq last = delivered_.Of(node, origin);
  if (last == Seq(0) || last.value() > positions.size()) return;
  const auto kept = [&] {
    return positions[last.value() - 1] -
           (room.end == Seq(0) ? 0 : positions[room.end.value() - 1]);
  };
  if (room.end >= last || kept() <= for_absent_) return;
  const Seq enough = std::min(last, DeliveredByEnough(node, origin));
  while (room.end < enough && kept() > for_absent_) ++room.end;
}

void PayloadsKept::NoteFullDisk(NodeId node) {
  for (const NodeId origin : NodeSet::FirstN(population().nodes)) {
    Seq& end = RoomOf(node, origin).end;
    end = std::max(end, std::min(delivered_.Of(node, origin),
                                 DeliveredByEnough(node, origin)));
  }
}

Seq PayloadsKept::DeliveredByEnough(NodeId node, NodeId origin) {
  std::vector<Seq> delivered;
  for (const NodeId peer : NodeSet::FirstN(population().nodes)) {
    delivered.push_back(peer == node ? delivered_.Of(node, origin)
                                     : ToldBy(peer, node, origin).delivered);
  }
  std::sort(delivered.rbegin(), delivered.rend());
  return delivered[static_cast<size_t>(enough_) - 1];
}

void PayloadsKept::NoteDelivery(NodeId node, const Delivery& delivery) {
  const InstanceId& id = delivery.instance;
  delivered_.Raise(node, id);
  if (id.origin == node) {
    std::erase_if(proposed_[node.value()],
                  [&](const auto& each) { return each.first == id.seq; });
  }
  Payload& payload = payloads_.At(id);
  if (!payload.has_value()) payload = delivery.payload;
  std::vector<uint64_t>& positions = positions_[id.origin.value()];
  // In some modes the first one may be delivered late.
  for (;;) {
    const Seq next(positions.size() + 1);
    if (next > payloads_.Last(id.origin)) break;
    const Payload& first = payloads_.At({epoch_, id.origin, next});
    if (!first.has_value()) break;
    positions.push_back((positions.empty() ? 0 : positions.back()) +
                        first.size() + kRetainedInstanceBytes);
  }
  MakeRoom(node, id.origin);
}

void PayloadsKept::NoteSkipped(NodeId node, const std::vector<Dot>& skipped) {
  for (const auto& [origin, seq] : skipped) {
    delivered_.RaiseTo(node, origin, seq);
    Seq& end = RoomOf(node, origin).end;
    end = std::max(end, seq);
  }
}

void PayloadsKept::OnStart(Time, NodeId node,
                           absl::Span<const Record> records) {
  // What it had proposed is what its log says, also where that was cut.
  std::vector<std::pair<Seq, Payload>>& proposed = proposed_[node.value()];
  proposed.clear();
  for (const Record& record : records) {
    const InstanceId& id = record.instance;
    const bool is_of_instance =
        CarriesDigest(record.kind) || record.kind == RecordKind::kApplied;
    if (is_of_instance && id.origin == node && record.payload.has_value() &&
        !delivered_.Has(node, {node, id.seq})) {
      Note(id.seq, record.payload, proposed);
    }
  }
}

void PayloadsKept::OnRecovered(Time at, NodeId node,
                               const Recovered& recovered) {
  if (!population().honest.Contains(node)) return;
  NoteSkipped(node, recovered.skipped);
  for (const Delivery& delivery : recovered.delivered) {
    NoteDelivery(node, delivery);
  }
  CheckAll(at, node, *find_replica_(node));
}

template <typename Check>
void PayloadsKept::ForEachKept(NodeId node, Check check) {
  for (const NodeId origin : NodeSet::FirstN(population().nodes)) {
    const Seq last = payloads_.Last(origin);
    for (Seq seq = RoomOf(node, origin).end + 1; seq <= last; ++seq) {
      if (delivered_.Has(node, {origin, seq})) {
        check(InstanceId{epoch_, origin, seq});
      }
    }
  }
}

void PayloadsKept::CheckOldest(Time at, NodeId node, NodeId origin,
                               const Replica& replica) {
  const Seq oldest = RoomOf(node, origin).end + 1;
  if (!delivered_.Has(node, {origin, oldest})) return;
  const InstanceId id{epoch_, origin, oldest};
  const KeptPayload kept = replica.replicator().Kept(id);
  if (kept.payload.has_value() || kept.token != Token(0)) return;
  NoteLoss(at, node, id, "has dropped the payload of");
}

void PayloadsKept::CheckDelivered(Time at, NodeId node, const InstanceId& id,
                                  const Replica& replica) {
  const KeptPayload kept = replica.replicator().Kept(id);
  const Payload& payload = payloads_.At(id);
  if (!kept.payload.has_value() && kept.token == Token(0)) {
    return NoteLoss(at, node, id, "has dropped the payload of");
  }
  if (kept.payload.has_value() && kept.payload != payload) {
    return NoteLoss(at, node, id,
                    "keeps a different payload than it delivered in");
  }
  const Record* record =
      kept.token == Token(0) ? nullptr : find_record_(node, kept.token);
  if (record != nullptr && record->payload == payload) return;
  NoteLoss(at, node, id, "has no record with the payload of");
}

void PayloadsKept::CheckCut(Time at, NodeId node, Token cut,
                            const Replica& replica) {
  ForEachKept(node, [&](const InstanceId& id) {
    if (replica.replicator().Kept(id).token >= cut) return;
    NoteLoss(at, node, id, "compacts away the payload of");
  });
  CheckProposed(at, node, replica);
}

void PayloadsKept::CheckProposed(Time at, NodeId node, const Replica& replica) {
  for (const auto& [seq, payload] : proposed_[node.value()]) {
    const InstanceId id{epoch_, node, seq};
    if (replica.replicator().Kept(id).payload == payload) continue;
    NoteLoss(at, node, id, "has lost the payload that it proposed in");
  }
}

void PayloadsKept::CheckAll(Time at, NodeId node, const Replica& replica) {
  ForEachKept(node, [&](const InstanceId& id) {
    CheckDelivered(at, node, id, replica);
  });
  CheckProposed(at, node, replica);
}

void PayloadsKept::NoteLoss(Time at, NodeId node, const InstanceId& id,
                            std::string what) {
  if (loss_.has_value()) return;
  loss_ = Violation{
      .property = Property::kPayloadsKept,
      .at = at,
      .nodes = NodeSet::Of(node),
      .instance = id,
      .what = absl::StrCat(Describe(node), " ", what, " ", Describe(id))};
  NodeSet lacking;
  for (const NodeId peer : NodeSet::FirstN(population().nodes)) {
    const bool has_it = ToldBy(peer, node, id.origin).delivered >= id.seq;
    if (peer != node && !has_it) lacking.Insert(peer);
  }
  if (lacking.empty()) return;
  absl::StrAppend(&loss_->what, ", and ", Describe(lacking),
                  lacking.size() == 1 ? " has" : " have",
                  " not reported delivering it");
}

void PayloadsKept::Finish(Time at) {
  for (const NodeId node : population().honest) {
    const Replica* replica = find_replica_(node);
    if (replica != nullptr) CheckAll(at, node, *replica);
  }
  if (loss_.has_value()) Report(*loss_);
}

}  // namespace distdb::sim
