// The protocol's own part of the engine: SEND, ECHO, READY, DELIVERED, the
// records that must be durable first, and delivery in order.
//
// The life of an instance at one node:
//
//   SEND ──► room? ──► ECHO record ──► durable: ECHO to all, counted
//                         │
//                         │ an echo quorum, or f + 1 READYs (these also without a SEND)
//                         ▼
//                     READY record ──► durable: READY to all, counted
//                         │
//                         │ 2f + 1 READYs, f + 1 DELIVERED, or enough ECHOs (quorum.h)
//                         ▼
//                      decided ──► payload missing? PULL from a holder, and then the next
//                         │
//                         │ its payload is here, and all before it are decided
//                         ▼
//                   DELIVERED record ──► durable: delivered; the next WATERMARK tells it
//                         │
//                         ▼
//                       kept ──► DELIVERED and PAYLOAD to members that lack it
//                         │
//                         │ every member has told a watermark beyond it, or room is short
//                         ▼
//                     collected (collect.cc)

#include <utility>

#include "core/base/check.h"
#include "core/bracha/engine.h"

namespace distdb::bracha {
namespace {

MessageKind VoteMessageKind(RecordKind kind) {
  return kind == RecordKind::kEcho ? MessageKind::kEcho : MessageKind::kReady;
}

FaultKind ConflictKind(MessageKind kind) {
  return kind == MessageKind::kEcho ? FaultKind::kConflictingEcho
                                    : FaultKind::kConflictingReady;
}

}  // namespace

void Engine::HandleSend(NodeId from, const Message& message, Effects& effects) {
  const InstanceId& id = message.instance;
  if (from != id.origin) {
    effects.faults.push_back(
        {.node = from, .kind = FaultKind::kForgedSend, .instance = id});
    return;
  }
  Slot* slot = FindSlotFor(from, id);
  if (slot == nullptr) return;
  const Digest digest = config_.digester->Compute(id, message.payload.bytes());
  if (IsMalformed(message.payload)) {
    effects.faults.push_back({.node = from,
                              .kind = FaultKind::kMalformedPayload,
                              .instance = id,
                              .first = digest});
    return;
  }
  const Digest* echoed = slot->instance.echoed();
  if (echoed == nullptr) {
    Stream& stream = StreamOf(id.origin);
    if (id.seq <= stream.abstains_to) {
      return OfferPayload(id, digest, message.payload, effects);
    }
    // What is being delivered here needs no ECHO any more, and its record
    // would outlast its slot, by which all that is on its way is counted.
    if (id.seq < stream.next()) return;
    // Without room the ECHO is withheld; the origin sends again.
    if (stream.kept() >= retention_.share) {
      return WaitForRoom(stream);
    }
    const size_t bytes = message.payload.size();
    if (!stream.HasRoom(id.seq, bytes, config_.window_bytes_max)) return;
    // Nor while a snapshot makes room on a full disk.
    if (snapshots_.IsMakingRoom()) return;
    if (id.seq != stream.low() && RareHappens(RareEvent::kWithholdEcho, id)) {
      return;
    }
    stream.NotePayload(bytes - slot->echoed_payload.size());
    slot->echoed_payload = message.payload;
    Apply(id, *slot, slot->instance.HandleSend(digest), effects);
    return;
  }
  if (*echoed == digest) return;
  effects.faults.push_back({.node = from,
                            .kind = FaultKind::kConflictingSend,
                            .instance = id,
                            .first = *echoed,
                            .second = digest});
  OfferPayload(id, digest, message.payload, effects);
}

Slot* Engine::FindSlotFor(NodeId from, const InstanceId& id) {
  // Whoever sends what is delivered here has missed a watermark.
  if (id.seq < StreamOf(id.origin).low()) {
    NeedToTell(id.origin, NodeSet::Of(from));
  }
  return FindSlot(id);
}

void Engine::HandleVote(NodeId from, const Message& message, Effects& effects) {
  const InstanceId& id = message.instance;
  peers_[from.value()].NoteRecords();
  Slot* slot = FindSlotFor(from, id);
  if (slot == nullptr) return;
  if (message.kind == MessageKind::kDelivered && from == id.origin &&
      LacksSend(id)) {
    // It says no SEND any more, and others may need this node's ECHO.
    effects.send.push_back({NodeSet::Of(from),
                            {.kind = MessageKind::kPull,
                             .instance = id,
                             .digest = message.digest}});
  }
  Outcome outcome = CountVote(from, message, slot->instance);
  if (outcome.conflict != nullptr) {
    effects.faults.push_back({.node = from,
                              .kind = ConflictKind(message.kind),
                              .instance = id,
                              .first = *outcome.conflict,
                              .second = message.digest});
    // A node that has lost its disk may vote anew. What quorums stand on are the
    // others, which vote once. So it does no harm to count a liar's last vote.
    if (!slot->instance.Knows(message.digest)) return;
    if (message.kind == MessageKind::kEcho) {
      slot->instance.ForgetEcho(from);
    } else {
      slot->instance.ForgetReady(from);
    }
    outcome = CountVote(from, message, slot->instance);
  }
  Apply(id, *slot, outcome, effects);
}

bool Engine::LacksSend(const InstanceId& id) const {
  if (config_.bracha.early == Early::kNever) return false;
  const Stream& stream = StreamOf(id.origin);
  if (!stream.InWindow(id.seq)) return false;
  const Instance& instance = stream.At(id.seq).instance;
  return instance.echoed() == nullptr && instance.decided() == nullptr;
}

Outcome Engine::CountVote(NodeId from, const Message& message,
                          Instance& instance) const {
  const Quorums quorums = QuorumsOf(message.instance.origin);
  switch (message.kind) {
    case MessageKind::kEcho:
      return instance.HandleEcho(quorums, from, message.digest);
    case MessageKind::kReady:
      return instance.HandleReady(quorums, from, message.digest);
    default:
      return instance.HandleDelivered(quorums, from, message.digest);
  }
}

void Engine::CarryOut(const InstanceId& id, Slot& slot, const Outcome& outcome,
                      Effects& effects) {
  if (outcome.echo != nullptr) {
    Vote(RecordKind::kEcho, id, *outcome.echo, slot.echoed_payload, effects);
  }
  if (outcome.ready != nullptr && id.seq > StreamOf(id.origin).abstains_to) {
    Vote(RecordKind::kReady, id, *outcome.ready, Payload(), effects);
  }
  const bool is_open = slot.instance.decided() != nullptr &&
                       id.seq >= StreamOf(id.origin).next();
  if (!is_open) return;
  if (slot.DecidedPayload().has_value()) {
    slot.pulls = 0;
    MaybeDeliver(id.origin, effects);
  } else {
    const bool is_asked =
        config_.bracha.early != Early::kNever &&
        slot.instance.echoed() == nullptr &&
        slot.instance.Claimants(*slot.instance.decided()).Contains(id.origin);
    MaybePull(id, effects, is_asked);
  }
}

void Engine::Vote(RecordKind kind, const InstanceId& id, const Digest& digest,
                  const Payload& payload, Effects& effects) {
  StreamOf(id.origin).NoteVote(id.seq);
  ArmResends();
  const bool held_back = journal_.full();
  if (kind == RecordKind::kEcho) {
    FindSlot(id)->echo_snapshot = snapshots_.number();
  }
  Record record{
      .kind = kind, .instance = id, .digest = digest, .payload = payload};
  snapshots_.Append(std::move(record), effects);
  if (held_back) return;  // The timer sends it once it is durable.
  const NodeSet to = PeersWithWindow(id);
  if (to.empty()) return;
  const MessageKind sent = VoteMessageKind(kind);
  effects.send_after_persist.push_back(
      {to, {.kind = sent, .instance = id, .digest = digest}});
}

void Engine::CountOwnVote(const Record& record, Effects& effects) {
  const InstanceId& id = record.instance;
  Slot* slot = FindSlot(id);
  if (slot == nullptr) return;  // Delivered meanwhile on the others' votes.
  if (record.kind == RecordKind::kEcho) slot->echo_token = record.token;
  const Quorums quorums = QuorumsOf(id.origin);
  const Outcome outcome =
      record.kind == RecordKind::kEcho
          ? slot->instance.HandleEcho(quorums, config_.self, record.digest)
          : slot->instance.HandleReady(quorums, config_.self, record.digest);
  DISTDB_CHECK(outcome.conflict == nullptr, "own votes do not conflict");
  Apply(id, *slot, outcome, effects);
}

void Engine::MaybeDeliver(NodeId origin, Effects& effects) {
  Stream& stream = StreamOf(origin);
  while (stream.InWindow(stream.next()) && !stream.skips) {
    if (stream.next() - stream.floor() >= retention_.instances_max) {
      return WaitForRoom(stream);
    }
    const Slot& slot = stream.At(stream.next());
    const Payload& payload = slot.DecidedPayload();
    if (!payload.has_value()) return;
    const Digest& decided = *slot.instance.decided();
    // The ECHO record, which comes earlier in the log, has the payload.
    const Digest* echoed = slot.instance.echoed();
    const bool has_record = echoed != nullptr && *echoed == decided &&
                            !LeansOnOldEcho(slot) &&
                            stream.next() > stream.abstains_to;
    const Record record{.kind = RecordKind::kDelivered,
                        .instance = IdOf(origin, stream.next()),
                        .digest = decided,
                        .payload = has_record ? Payload() : payload};
    snapshots_.Append(record, effects);
    if (has_record) {
      MaybeShow(record, slot, effects);
      // Who has asked for it has its answer, or waits at another node.
      const bool waits =
          origin == config_.self && stream.seen() < record.instance.seq;
      if (!waits) ++effects.patient;
    }
    stream.Advance();
    // It may be one that this node has forgotten.
    if (origin == config_.self) next_own_ = std::max(next_own_, stream.next());
  }
}

// All correct nodes vote for what this node writes, and it has the payload on disk. So
// once that is decided it will be delivered, whatever happens, and who asked for it need
// not wait for the record that says so. Of another origin, which may lie, only a record
// makes sure of that after a crash.
void Engine::MaybeShow(const Record& record, const Slot& slot,
                       Effects& effects) {
  const InstanceId& id = record.instance;
  Stream& stream = StreamOf(id.origin);
  // Others may decide what this node has forgotten with its disk.
  const bool is_on_disk = slot.echo_token != Token(0);
  if (!ShowsEarly() || id.origin != config_.self || !is_on_disk ||
      stream.seen() + 1 != id.seq) {
    return;
  }
  stream.See(id.seq);
  effects.decided.push_back({id, record.digest, slot.DecidedPayload()});
}

void Engine::FinishDelivery(const Record& record, Effects& effects) {
  const InstanceId& id = record.instance;
  Stream& stream = StreamOf(id.origin);
  DISTDB_CHECK(id.seq == stream.low(), "delivery is in order of seq");
  const Slot& slot = stream.At(id.seq);
  const Payload payload = slot.DecidedPayload();
  const bool has_payload = record.payload.has_value();
  effects.delivered.push_back({.instance = id,
                               .digest = record.digest,
                               .payload = payload,
                               .is_applied = id.seq <= stream.seen()});
  const size_t memory_bytes_max =
      RareHappens(RareEvent::kDropFromMemory, id)
          ? 0
          : config_.retained_memory_bytes_max / config_.nodes;
  stream.Archive({.digest = record.digest,
                  .payload = payload,
                  .token = has_payload ? record.token : slot.echo_token,
                  .bytes = payload.size()},
                 memory_bytes_max);
  // It may have done so before it voted, and others may lack what it knows.
  if (config_.bracha.early != Early::kNever) ArmResends();
  NeedToTell(id.origin, others_);
  MaybeCollect(id.origin, effects);
  MaybeGiveUpSkip(effects);
  // Who waits for room asks for it by the timer, which may have come to rest:
  // the others may have delivered this long before.
  if (id.origin == config_.self && OwnKept() >= retention_.share) ArmResends();
  // What there was no room for, as `low` there is.
  if (stream.InWindow(stream.next())) {
    MaybePull(IdOf(id.origin, stream.next()), effects);
  }
  // A sender that fills the window waits for this word.
  if (stream.watermark() - stream.told >= (config_.window + 1) / 2) {
    TellWatermark(id.origin, effects);
  }
}

}  // namespace distdb::bracha
