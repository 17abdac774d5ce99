// Payloads that votes name: asking for the ones this node lacks, and answering
// peers that ask. Anyone may answer: the digest is the proof.
//
// One peer at a time is asked for a payload, another one each time, and each
// time after twice as long as the time before: liars that do not answer cost
// time, not traffic. While payloads of that peer are on their way here, nobody else is
// asked. At most the open instances are asked for. Who asks this node
// has a share of what it answers with (payload_share.h).

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/bracha/engine.h"

namespace distdb::bracha {
namespace {

// So many of the longest intervals a payload may be on its way, by the word of its
// sender.
constexpr int kIntervalsOnItsWay = 6;

// The `turn`-th of `nodes`, going round.
NodeId PickInTurn(NodeSet nodes, uint64_t turn) {
  uint64_t skip = turn % nodes.size();
  for (const NodeId node : nodes) {
    if (skip == 0) return node;
    --skip;
  }
  return *nodes.begin();
}

// `first`, doubled `times` times, at most `largest`.
Duration BackOff(Duration first, uint32_t times, Duration largest) {
  while (times > 0 && first < largest) {
    first *= 2;
    --times;
  }
  return std::min(first, largest);
}

}  // namespace

void Engine::MaybePull(const InstanceId& id, Effects& effects, bool is_asked) {
  Stream& stream = StreamOf(id.origin);
  Slot& slot = stream.At(id.seq);
  const bool is_missing =
      slot.instance.decided() != nullptr && !slot.DecidedPayload().has_value();
  if (!is_missing || slot.pulls > 0) return;
  if (!stream.HasRoom(id.seq, config_.payload_bytes_max,
                      config_.window_bytes_max)) {
    return;
  }
  slot.pulls = 1;
  slot.source = id.origin;
  slot.source_since = now_;
  if (is_asked) {
    ++slot.pulls;
    slot.pull_at = now_ + peers_[id.origin.value()].way.ResendInterval(config_);
    pull_at_ = std::min(pull_at_, slot.pull_at);
    return;
  }
  // The origin's SEND may be on its way still and gets a little time, unless
  // someone has long delivered it.
  slot.pull_at = now_ + config_.watermark_interval;
  pull_at_ = std::min(pull_at_, slot.pull_at);
  const Digest& decided = *slot.instance.decided();
  const bool may_come_by_itself =
      slot.instance.Claimants(decided).empty() || IsOnItsWay(slot);
  if (!may_come_by_itself || RareHappens(RareEvent::kPullAtOnce, id)) {
    SendPull(id, slot, effects);
  }
}

bool Engine::IsOnItsWay(const Slot& slot) {
  Peer& source = peers_[slot.source.value()];
  if (!source.MayBring()) return false;
  // An origin that has delivered it before does not send it by itself.
  const bool is_asked = slot.pulls > 1;
  if (!is_asked &&
      slot.instance.Claimants(*slot.instance.decided()).Contains(slot.source)) {
    return false;
  }
  const Duration longest = kIntervalsOnItsWay * config_.resend_interval_max;
  if (now_ < slot.source_since + longest) return true;
  source.NoteSlow();
  return false;
}

void Engine::SendPull(const InstanceId& id, Slot& slot, Effects& effects) {
  DISTDB_CHECK(slot.instance.decided() != nullptr,
               "it asks for what is decided");
  const Digest& digest = *slot.instance.decided();
  slot.pull_at = now_ + BackOff(config_.resend_interval, slot.pulls - 1,
                                config_.resend_interval_max);
  // Who has only readied it may lack it, too. Those who have it say so sooner
  // or later: votes are sent again to who lags.
  NodeSet peers = slot.instance.Holders(digest) & others_;
  if (peers.empty()) peers = slot.instance.Supporters(digest) & others_;
  if (peers.empty()) return;
  // Starting with another one for each seq spreads the load.
  const NodeId peer = PickInTurn(peers, id.seq.value() + slot.pulls);
  slot.pull_at =
      now_ + BackOff(peers_[peer.value()].way.ResendInterval(config_),
                     slot.pulls - 1, config_.resend_interval_max);
  ++slot.pulls;
  slot.source = peer;
  slot.source_since = now_;
  effects.send.push_back(
      {NodeSet::Of(peer),
       {.kind = MessageKind::kPull, .instance = id, .digest = digest}});
}

void Engine::RetryPulls(Effects& effects) {
  Time next = kNever;
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    Stream& stream = StreamOf(origin);
    for (Seq seq = stream.next(); stream.InWindow(seq); ++seq) {
      Slot& slot = stream.At(seq);
      if (slot.pulls == 0) continue;
      if (now_ >= slot.pull_at && IsOnItsWay(slot)) {
        slot.pull_at = now_ + config_.resend_interval;
      } else if (now_ >= slot.pull_at) {
        SendPull(IdOf(origin, seq), slot, effects);
      }
      next = std::min(next, slot.pull_at);
    }
  }
  // Looking at all slots is not for every moment.
  const Time soon = now_ + config_.watermark_interval;
  pull_at_ = next == kNever ? kNever : std::max(next, soon);
}

void Engine::HandlePull(NodeId from, const Message& message, Effects& effects) {
  const InstanceId& id = message.instance;
  if (RareHappens(RareEvent::kIgnorePull, id)) return;
  const Stream& stream = StreamOf(id.origin);
  Payload payload;
  if (stream.InWindow(id.seq)) {
    const Slot& slot = stream.At(id.seq);
    const Digest* echoed = slot.instance.echoed();
    const Digest* decided = slot.instance.decided();
    if (echoed != nullptr && *echoed == message.digest) {
      payload = slot.echoed_payload;
    } else if (decided != nullptr && *decided == message.digest) {
      payload = slot.pulled_payload;
    }
  } else if (id.seq >= stream.floor() && id.seq < stream.low()) {
    const Archived& archived = stream.ArchivedAt(id.seq);
    if (archived.digest != message.digest) return;
    payload = archived.payload;
    if (!payload.has_value()) {
      if (TakeShare(from, archived.bytes) && loads_.Ask(from, archived.token)) {
        effects.load.push_back(archived.token);
      }
      return;
    }
  }
  if (!payload.has_value() || !TakeShare(from, payload.size())) return;
  effects.send.push_back({NodeSet::Of(from),
                          {.kind = MessageKind::kPayload,
                           .instance = id,
                           .payload = std::move(payload)}});
}

KeptPayload Engine::Kept(const InstanceId& id) const {
  const Stream& stream = StreamOf(id.origin);
  if (stream.InWindow(id.seq)) {
    const Slot& slot = stream.At(id.seq);
    return {slot.echoed_payload, slot.echo_token};
  }
  if (id.seq < stream.floor() || id.seq >= stream.low()) return {};
  const Archived& archived = stream.ArchivedAt(id.seq);
  return {archived.payload, archived.token};
}

bool Engine::TakeShare(NodeId peer, size_t bytes) {
  return peers_[peer.value()].payload_share.Take(bytes, now_);
}

void Engine::GiveBackShare(Peer& peer, NodeId origin, Seq before) const {
  const Stream& stream = StreamOf(origin);
  const Seq last = std::min(peer.watermark(origin), stream.top());
  if (before >= last) return;
  // Most peers ask for nothing.
  for (Seq seq = std::max(before + 1, stream.floor());
       seq <= last && !peer.payload_share.is_whole(); ++seq) {
    peer.payload_share.GiveBack(seq < stream.low()
                                    ? stream.ArchivedAt(seq).bytes
                                    : stream.At(seq).DecidedPayload().size());
  }
}

void Engine::HandleLoaded(const Record& record, Effects& effects) {
  NodeSet waiting = loads_.End(record.token);
  if (waiting.Contains(config_.self)) {
    waiting.Erase(config_.self);
    Renew(record.instance, record.payload, effects);
  }
  if (waiting.empty()) return;
  effects.send.push_back({waiting,
                          {.kind = MessageKind::kPayload,
                           .instance = record.instance,
                           .payload = record.payload}});
}

void Engine::HandleLoadFailed(Token token, Effects& effects) {
  if (token == Token(0)) return RequestSnapshot(effects);
  // A peer that has asked will ask another one.
  if (loads_.End(token).Contains(config_.self)) GiveUpRenewal(effects);
}

void Engine::HandlePayload(NodeId from, const Message& message,
                           Effects& effects) {
  const InstanceId& id = message.instance;
  const Slot* slot = FindSlot(id);
  if (slot == nullptr || slot->pulls == 0) return;
  const Digest digest = config_.digester->Compute(id, message.payload.bytes());
  // A correct node has nothing else to answer with than what was decided, or
  // what it has echoed.
  if (digest != *slot->instance.decided() && IsMalformed(message.payload)) {
    effects.faults.push_back({.node = from,
                              .kind = FaultKind::kMalformedPayload,
                              .instance = id,
                              .first = digest});
    return;
  }
  OfferPayload(id, digest, message.payload, effects);
}

void Engine::OfferPayload(const InstanceId& id, const Digest& digest,
                          const Payload& payload, Effects& effects) {
  Stream& stream = StreamOf(id.origin);
  Slot& slot = stream.At(id.seq);
  const Digest* decided = slot.instance.decided();
  if (decided == nullptr) return;
  if (*decided != digest) return;
  if (slot.DecidedPayload().has_value()) return;
  if (!stream.HasRoom(id.seq, payload.size(), config_.window_bytes_max)) {
    return;
  }
  stream.NotePayload(payload.size());
  slot.pulled_payload = payload;
  slot.pulls = 0;
  MaybeDeliver(id.origin, effects);
}

}  // namespace distdb::bracha
