// Watermarks, and what is sent again. Everything here follows from state: the
// votes and deliveries that this node has on disk, and the watermarks that its
// peers have told.

#include <algorithm>
#include <limits>

#include "core/bracha/engine.h"

namespace distdb::bracha {

void Engine::HandleHello(NodeId from, const Hello& hello, Effects& effects) {
  if (hello.meaning == Hello::Meaning::kKeepsNoMore) {
    if (hello.origin.value() < static_cast<uint32_t>(config_.nodes)) {
      peers_[from.value()].HearGone(hello.origin, hello.number);
    }
    return;
  }
  if (hello.meaning == Hello::Meaning::kDecidesEarly) {
    peers_[from.value()].HearEarly();
    return NoteEarly();
  }
  if (hello.meaning == Hello::Meaning::kProcess) {
    peers_[from.value()].HearProcess(hello.number);
    const bool did = decides_early_;
    NoteEarly();
    // The others know it already. Or each word of a liar would be many of this node.
    if (decides_early_) SayEarly(did ? NodeSet::Of(from) : others_, effects);
  }
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    NeedToTell(origin, NodeSet::Of(from));
  }
  Peer& state = peers_[from.value()];
  if (state.HearHello(now_, config_.watermark_interval)) {
    // A plain one may ask for that.
    if (hello.meaning == Hello::Meaning::kAsks) SayProcess(from, effects);
    TellWatermarks(effects);
  }
}

void Engine::NoteEarly() {
  int may_be_old = 0;
  bool are_all_early = true;
  for (const NodeId other : others_) {
    const Peer& peer = peers_[other.value()];
    if (!peer.HasNamedProcess()) ++may_be_old;
    are_all_early = are_all_early && peer.is_early();
  }
  decides_early_ =
      config_.bracha.early == Early::kWhereMostDo && may_be_old <= quorums_.f;
  has_ready_ = !decides_early_ || !are_all_early || quorums_.f != 1;
}

void Engine::SayProcess(NodeId to, Effects& effects) const {
  const Hello hello{.meaning = Hello::Meaning::kProcess, .number = process_};
  effects.send.push_back({NodeSet::Of(to), Tell(hello)});
}

void Engine::SayEarly(NodeSet to, Effects& effects) const {
  effects.send.push_back({to, Tell(Hello{Hello::Meaning::kDecidesEarly})});
}

bool Engine::MaybeSayGone(NodeId peer, NodeId origin, Effects& effects) const {
  const Seq gone = StreamOf(origin).floor() - 1;
  const Peer& state = peers_[peer.value()];
  // With f = 0 nobody needs to know (core/transfer/floors.h). Who has lost its disk
  // tells less than it once did.
  if (quorums_.f == 0 || !config_.bracha.transfers || !state.HasTold(origin) ||
      state.latest()[origin.value()] >= gone) {
    return false;
  }
  effects.send.push_back(
      {NodeSet::Of(peer),
       Tell(Hello{Hello::Meaning::kKeepsNoMore, origin, gone})});
  return true;
}

void Engine::HandleWatermark(NodeId from, const InstanceId& id,
                             Effects& effects) {
  Peer& state = peers_[from.value()];
  const bool had_told = state.HasTold(id.origin);
  const Seq old_end = WindowEnd(from, id.origin);
  const Seq before = state.watermark(id.origin);
  if (!state.HearWatermark(id.origin, id.seq)) return;
  GiveBackShare(state, id.origin, before);
  MaybeCollect(id.origin, effects);
  // On the first word, all that it lacks; later, what its window has gained.
  // Never more than a window of it, whatever a liar tells.
  const Seq watermark = state.watermark(id.origin);
  const Seq after = had_told ? std::max(old_end, watermark) : watermark;
  Resend(from, id.origin, after, WindowEnd(from, id.origin), effects);
}

void Engine::ResendTo(NodeId peer, Effects& effects) {
  Peer& state = peers_[peer.value()];
  // Who does not know the others' versions could wait for READYs that nobody sends.
  bool owed =
      !state.HasToldAll() || LacksRoom() ||
      (config_.bracha.early != Early::kNever && !state.HasNamedProcess());
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    if (MaybeSayGone(peer, origin, effects)) owed = true;
    if (state.watermark(origin) + 1 >= StreamOf(origin).floor()) continue;
    // What the peer lacks, as far as it has told, is not here any more. Either of
    // them may not have heard how far the other one is, and nothing else would
    // remind them to say so.
    owed = true;
    NeedToTell(origin, NodeSet::Of(peer));
  }
  if (owed) {
    effects.send.push_back({NodeSet::Of(peer), Tell(Hello())});
  }
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    const bool stuck = state.IsStuck(origin);
    if (!IsLagging(peer, origin)) continue;
    owed = true;
    const bool early =
        RareHappens(RareEvent::kResendEarly, IdOf(origin, Seq(0)));
    if ((!stuck && !early) || !state.HasTold(origin)) continue;
    Resend(peer, origin, state.watermark(origin), WindowEnd(peer, origin),
           effects);
  }
  if (owed) {
    state.BackOff(now_, WaitFor(state), config_.resend_interval_max);
  } else {
    state.Disarm();
  }
}

void Engine::Resend(NodeId peer, NodeId origin, Seq after, Seq last,
                    Effects& effects) {
  const Stream& stream = StreamOf(origin);
  const NodeSet to = NodeSet::Of(peer);
  last = std::min(last, stream.top());
  if (after >= last) return;
  for (Seq seq = std::max(after + 1, stream.floor()); seq <= last; ++seq) {
    const InstanceId id = IdOf(origin, seq);
    if (seq < stream.low()) {
      effects.send.push_back({to,
                              {.kind = MessageKind::kDelivered,
                               .instance = id,
                               .digest = stream.ArchivedAt(seq).digest}});
      continue;
    }
    if (seq <= stream.abstains_to) continue;
    // Votes wait for their records, which a full disk has not taken.
    if (journal_.full()) return;
    std::vector<Envelope>& send = effects.send_after_persist;
    const Slot& slot = stream.At(seq);
    const Digest* echoed = slot.instance.echoed();
    const Digest* readied = slot.instance.readied();
    if (echoed != nullptr) {
      // Whoever has echoed the own payload has it. Whoever has only readied
      // it may not, and its ECHO may be the one that the others wait for.
      const bool needs_payload = origin == config_.self &&
                                 !slot.instance.Echoers(*echoed).Contains(peer);
      if (needs_payload) {
        send.push_back({to,
                        {.kind = MessageKind::kSend,
                         .instance = id,
                         .payload = slot.echoed_payload}});
      }
      send.push_back(
          {to,
           {.kind = MessageKind::kEcho, .instance = id, .digest = *echoed}});
    }
    if (readied != nullptr) {
      send.push_back(
          {to,
           {.kind = MessageKind::kReady, .instance = id, .digest = *readied}});
    }
  }
}

void Engine::TellWatermark(NodeId origin, Effects& effects) {
  Stream& stream = StreamOf(origin);
  const Seq told = stream.watermark();
  if (!stream.untold.empty()) {
    effects.send.push_back(
        {stream.untold,
         {.kind = MessageKind::kWatermark, .instance = IdOf(origin, told)}});
  }
  stream.untold = NodeSet();
  stream.told = stream.watermark();
}

void Engine::TellWatermarks(Effects& effects) {
  for (const NodeId peer : others_) {
    if (!peers_[peer.value()].TakeHello()) continue;
    for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
      TellCollected(origin, NodeSet::Of(peer), effects);
    }
  }
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    TellWatermark(origin, effects);
  }
  tell_at_ = kNever;
}

void Engine::NeedToTell(NodeId origin, NodeSet peers) {
  if (peers.empty()) return;
  Stream& stream = StreamOf(origin);
  stream.untold = stream.untold | peers;
  tell_at_ = std::min(tell_at_, now_ + config_.watermark_interval);
}

Duration Engine::WaitFor(const Peer& peer) const {
  // Of payloads, only the own ones are sent to who has not asked for them.
  return peer.way.ResendInterval(config_, StreamOf(config_.self).open_bytes());
}

void Engine::ArmResends() {
  for (const NodeId peer : others_) {
    Peer& state = peers_[peer.value()];
    if (state.up()) state.Arm(now_, WaitFor(state));
  }
}

bool Engine::IsLagging(NodeId peer, NodeId origin) const {
  return peers_[peer.value()].watermark(origin) < StreamOf(origin).top();
}

Seq Engine::WindowEnd(NodeId peer, NodeId origin) const {
  const Seq watermark = peers_[peer.value()].watermark(origin);
  // A liar may tell anything; it must not overflow.
  constexpr Seq kLargest{std::numeric_limits<uint64_t>::max()};
  if (kLargest - watermark < config_.window) return kLargest;
  return watermark + config_.window;
}

NodeSet Engine::PeersWithWindow(const InstanceId& id) const {
  NodeSet peers;
  for (const NodeId peer : others_) {
    if (id.seq <= WindowEnd(peer, id.origin)) peers.Insert(peer);
  }
  return peers;
}

}  // namespace distdb::bracha
