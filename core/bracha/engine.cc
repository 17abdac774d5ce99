#include "core/bracha/engine.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/fields.h"
#include "core/protocol/value_fields.h"

namespace distdb::bracha {

Engine::Engine(const Config& config, WellFormed well_formed)
    : config_(config),
      quorums_(ComputeQuorums(MembersOf(config).size(),
                              config.bracha.quorum_policy)),
      well_formed_(well_formed),
      others_(MembersOf(config).Without(config.self)),
      retention_(RetentionOf(config)),
      streams_(config.nodes, Stream(config.window, &totals_)),
      peers_(config.nodes, Peer(config)),
      journal_(config.resend_interval),
      snapshots_(config, &journal_),
      loads_(config.nodes, Loads::PerPeerMax(config.nodes, config.window)) {}

absl::StatusOr<std::unique_ptr<Engine>> Engine::Create(
    const Config& config, WellFormed well_formed,
    absl::Span<const Record> records, std::vector<Delivery>& recovered) {
  std::unique_ptr<Engine> engine(new Engine(config, well_formed));
  engine->process_ = ProcessNumber(config.raft.process, records.empty());
  absl::Status status = engine->RecoverAll(records, recovered);
  if (!status.ok()) return status;
  return engine;
}

absl::Status Engine::Admission() const {
  absl::Status status = snapshots_.Admission();
  if (!status.ok()) return status;
  const uint64_t kept = OwnKept();
  if (kept >= retention_.share && KnowsOwnRoom()) {
    return absl::ResourceExhaustedError(absl::StrCat(
        kept,
        " bytes are kept for a node that lacks them; bring that node back up"));
  }
  return absl::OkStatus();
}

bool Engine::HasRoom() const {
  const Stream& stream = StreamOf(config_.self);
  return stream.InWindow(next_own_) && !stream.skips &&
         OwnKept() + OwnUnderWay() < retention_.share &&
         stream.HasRoom(next_own_, config_.payload_bytes_max,
                        config_.window_bytes_max);
}

InstanceId Engine::Propose(Payload payload, Effects& effects) {
  DISTDB_CHECK(Admission().ok() && HasRoom(), "the caller asks first");
  DISTDB_CHECK(
      payload.size() > 0 && payload.size() <= config_.payload_bytes_max,
      "the caller keeps to the payload's bounds");
  const InstanceId id = IdOf(config_.self, next_own_);
  ++next_own_;
  const Digest digest = config_.digester->Compute(id, payload.bytes());
  const NodeSet to = PeersWithWindow(id);
  if (!to.empty()) {
    effects.send_after_persist.push_back(
        {to, {.kind = MessageKind::kSend, .instance = id, .payload = payload}});
  }
  Stream& stream = StreamOf(config_.self);
  stream.NotePayload(payload.size());
  Slot& slot = stream.At(id.seq);
  slot.echoed_payload = std::move(payload);
  Apply(id, slot.instance.HandleSend(digest), effects);
  return id;
}

void Engine::HandleTick(Time now, Effects& effects) {
  DISTDB_CHECK(now >= now_, "monotonic time does not go back");
  now_ = now;
  if (!resumed_) Resume(effects);
  journal_.HandleTick(now, effects);
  if (now >= pull_at_) RetryPulls(effects);
  if (now >= tell_at_) {
    if (RareHappens(RareEvent::kTellLater, IdOf(config_.self, Seq(0)))) {
      tell_at_ = now + config_.watermark_interval;
    } else {
      TellWatermarks(effects);
    }
  }
  for (const NodeId peer : others_) {
    if (now >= peers_[peer.value()].next_resend()) ResendTo(peer, effects);
  }
}

void Engine::HandleMessage(NodeId from, const Message& message,
                           Effects& effects) {
  DISTDB_CHECK(others_.Contains(from), "a channel is that of another member");
  if (message.kind == MessageKind::kHello) {
    return HandleHello(from, ReadHello(message), effects);
  }
  const InstanceId& id = message.instance;
  if (id.epoch != config_.epoch) return;
  const bool is_watermark = message.kind == MessageKind::kWatermark;
  if (id.origin.value() >= static_cast<uint32_t>(config_.nodes) ||
      (id.seq == Seq(0) && !is_watermark)) {
    effects.faults.push_back(
        {.node = from, .kind = FaultKind::kMalformedMessage, .instance = id});
    return;
  }
  if (StreamOf(id.origin).skips && !is_watermark &&
      message.kind != MessageKind::kPull &&
      message.kind != MessageKind::kCollected) {
    return;  // It is sent again.
  }
  switch (message.kind) {
    case MessageKind::kSend:
      return HandleSend(from, message, effects);
    case MessageKind::kEcho:
    case MessageKind::kReady:
    case MessageKind::kDelivered:
      return HandleVote(from, message, effects);
    case MessageKind::kPull:
      return HandlePull(from, message, effects);
    case MessageKind::kPayload:
      return HandlePayload(from, message, effects);
    case MessageKind::kWatermark:
      return HandleWatermark(from, id, effects);
    case MessageKind::kCollected:
      return HandleCollected(from, id, effects);
    default:
      break;
  }
  effects.faults.push_back(
      {.node = from, .kind = FaultKind::kMalformedMessage, .instance = id});
}

void Engine::HandlePersisted(Token token, Effects& effects) {
  const bool renews = renewal_.under_way > 0;
  // Counting a vote may append to the journal, with later tokens.
  while (const std::optional<Record> record = journal_.PopDurable(token)) {
    if (record->kind == RecordKind::kDelivered) {
      FinishDelivery(*record, effects);
    } else if (record->kind == RecordKind::kCollected) {
      FinishCollected(*record, effects);
    } else if (record->kind == RecordKind::kNote) {
      note_ = record->payload;
    } else if (IsOfSnapshot(record->kind)) {
      if (!FinishRenewal(*record)) FinishSnapshotRecord(*record, effects);
    } else {
      CountOwnVote(*record, effects);
    }
  }
  MaybeBeginSnapshot(effects);
  // After a round it is the turn of a snapshot that waits.
  if (!renews) RenewOld(effects);
}

void Engine::HandlePersistFailed(Token token, Effects& effects) {
  snapshots_.Refuse(token, now_);
  // What was kept for a member that has come back since the last snapshot is
  // room for which no other one has to be written.
  DiscardBefore(effects);
}

void Engine::HandlePeerUp(NodeId peer, Effects& effects) {
  DISTDB_CHECK(others_.Contains(peer), "a channel is that of another member");
  Peer& state = peers_[peer.value()];
  state.Open();
  NoteEarly();
  state.Disarm();
  state.Arm(now_, WaitFor(state));
  SayProcess(peer, effects);
}

void Engine::HandleTransit(const Transit& transit) {
  DISTDB_CHECK(others_.Contains(transit.peer),
               "a channel is that of another member");
  Peer& state = peers_[transit.peer.value()];
  const bool has_arrived = state.way.sends() && !transit.to_peer;
  state.way.HearTransit(transit);
  if (!state.up()) return;
  // Once all has arrived, it may take as long as ever to show progress.
  state.Arm(now_, WaitFor(state));
  if (has_arrived) state.Postpone(now_ + WaitFor(state));
}

void Engine::HandlePeerDown(NodeId peer) {
  DISTDB_CHECK(others_.Contains(peer), "a channel is that of another member");
  peers_[peer.value()].Close();
  NoteEarly();
}

std::vector<Proposal> Engine::Undelivered() const {
  std::vector<Proposal> proposals;
  const Stream& own = StreamOf(config_.self);
  for (Seq seq = own.low(); seq <= own.top(); ++seq) {
    // A node echoes in its own stream what it proposes, and nothing else.
    const Payload& payload = own.At(seq).echoed_payload;
    if (!payload.has_value()) continue;
    proposals.push_back({IdOf(config_.self, seq), payload});
  }
  return proposals;
}

std::vector<Proposal> Engine::MaybeDecided() const {
  return ShowsEarly() ? Undelivered() : std::vector<Proposal>();
}

Time Engine::NextDeadline() const {
  if (!resumed_) return now_;
  Time next = Earliest(journal_.NextDeadline(), pull_at_, tell_at_);
  for (const Peer& peer : peers_) next = std::min(next, peer.next_resend());
  return next;
}

Seq Engine::Watermark(NodeId origin) const {
  return StreamOf(origin).watermark();
}

PeerView Engine::View(NodeId peer) const {
  const Peer& state = peers_[peer.value()];
  return {.up = state.up(),
          .watermarks = state.watermarks(),
          .latest = state.HasToldAll() ? state.latest() : std::vector<Seq>()};
}

MemoryUse Engine::Memory() const {
  const size_t nodes = streams_.size();
  const size_t slots = nodes * config_.window;
  return {.open_payloads = totals_.open_bytes,
          .open_votes = slots * sizeof(Slot) + totals_.tallies * sizeof(Tally),
          .retained_payloads = totals_.memory_bytes,
          .retained_index = totals_.retained * sizeof(Archived),
          .journal = journal_.size() * sizeof(Record) +
                     snapshots_.payload_bytes() + renewal_.bytes,
          .loads = loads_.size() * Loads::kBytes,
          .peers = nodes * Peer::Bytes(nodes)};
}

void Engine::Save(FieldWriter& writer) const { writer(*this); }

void Engine::Load(FieldReader& reader) {
  reader(*this);
  const bool fits =
      std::all_of(streams_.begin(), streams_.end(),
                  [](const Stream& stream) { return stream.IsSound(); });
  if (!fits) reader.Fail();
}

}  // namespace distdb::bracha
