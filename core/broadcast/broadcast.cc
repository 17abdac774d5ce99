#include "core/broadcast/broadcast.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/fields.h"
#include "core/base/knob.h"
#include "core/protocol/foreign_record.h"
#include "core/protocol/value_fields.h"

namespace distdb::broadcast {
namespace {

// Payloads that answer one request of a peer that catches up.
constexpr int kChunkPayloadsMax = 64;
constexpr size_t kChunkBytesMax = 1024 * 1024;

// How far beyond the gapless prefix a payload is taken in: as far as the largest
// window of mode bracha. A node that catches up is that far behind at most as it
// begins to keep what is new.
constexpr uint64_t kSeqsAheadMax = 65'536;

}  // namespace

Broadcast::Broadcast(const Config& config, WellFormed well_formed)
    : config_(config),
      well_formed_(well_formed),
      others_(MembersOf(config).Without(config.self)),
      retention_(bracha::RetentionOf(config)),
      streams_(config.nodes),
      peers_(config.nodes,
             PeerView{.watermarks = std::vector<Seq>(config.nodes)}),
      syncs_(config.nodes, std::vector<Sync>(config.nodes)),
      sources_(config.nodes, config.self),
      heard_at_(config.nodes),
      journal_(config.resend_interval),
      snapshots_(config, &journal_) {}

absl::StatusOr<std::unique_ptr<Broadcast>> Broadcast::Create(
    const Config& config, WellFormed well_formed,
    absl::Span<const Record> records, std::vector<Delivery>& recovered) {
  std::unique_ptr<Broadcast> broadcast(new Broadcast(config, well_formed));
  if (broadcast->MaySkip()) {
    broadcast->process_ = ProcessNumber(config.raft.process, records.empty());
  }
  absl::Status status = broadcast->RecoverSnapshot(records);
  if (!status.ok()) return status;
  for (const Record& record : records) {
    const InstanceId& id = record.instance;
    broadcast->snapshots_.Recover(record);
    if (record.kind != RecordKind::kApplied && !IsOfSnapshot(record.kind)) {
      return OfAnotherMode(record);
    }
    if (!broadcast->journal_.Recover(record.token) ||
        id.epoch != config.epoch || id.seq == Seq(0) ||
        id.origin.value() >= static_cast<uint32_t>(config.nodes)) {
      return NoSuchInstance(record);
    }
    if (IsOfSnapshot(record.kind)) continue;
    broadcast->Insert(id, record.payload);
    broadcast->MarkDurable(id, record.token);
    recovered.push_back(broadcast->DeliveryOf(record));
  }
  return broadcast;
}

absl::Status Broadcast::Admission() const {
  absl::Status status = snapshots_.Admission();
  if (!status.ok()) return status;
  if (!MaySkip() && held_bytes_ >= config_.retained_bytes_max) {
    return absl::ResourceExhaustedError(absl::StrCat(
        held_bytes_,
        " bytes are kept for a node that lacks them; bring that node back up"));
  }
  return absl::OkStatus();
}

InstanceId Broadcast::Propose(Payload payload, Effects& effects) {
  DISTDB_CHECK(Admission().ok() && HasRoom(), "the caller asks first");
  const InstanceId id{config_.epoch, config_.self, next_own_};
  if (!others_.empty()) {
    effects.send_after_persist.push_back(
        {others_,
         {.kind = MessageKind::kSend, .instance = id, .payload = payload}});
  }
  Accept(id, payload, effects);
  return id;
}

void Broadcast::HandleTick(Time now, Effects& effects) {
  now_ = now;
  journal_.HandleTick(now, effects);
  if (now >= tell_at_) TellApplied(effects);
  ResumePulls(effects);
}

void Broadcast::HandleMessage(NodeId from, const Message& message,
                              Effects& effects) {
  DISTDB_CHECK(others_.Contains(from), "a channel is that of another member");
  const InstanceId& id = message.instance;
  if (message.kind == MessageKind::kHello) {
    for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
      TellWatermark(from, origin, effects);
    }
    return;
  }
  if (id.epoch != config_.epoch) return;
  if (id.origin.value() >= static_cast<uint32_t>(config_.nodes)) {
    effects.faults.push_back(
        {.node = from, .kind = FaultKind::kMalformedMessage, .instance = id});
    return;
  }
  switch (message.kind) {
    case MessageKind::kSend:
      return HandleSend(from, message, effects);
    case MessageKind::kWatermark:
      return HandleWatermark(from, id, effects);
    case MessageKind::kPull:
      return HandlePull(from, id, effects);
    default:
      effects.faults.push_back(
          {.node = from, .kind = FaultKind::kMalformedMessage, .instance = id});
  }
}

void Broadcast::HandleSend(NodeId from, const Message& message,
                           Effects& effects) {
  const InstanceId& id = message.instance;
  if (id.seq == Seq(0) || message.payload.size() > config_.payload_bytes_max ||
      !well_formed_(message.payload.bytes())) {
    effects.faults.push_back(
        {.node = from, .kind = FaultKind::kMalformedPayload, .instance = id});
    return;
  }
  // The first one wins; whether another node had a different first one is not
  // this mode's question.
  const Stream& stream = StreamOf(id.origin);
  if (!stream.Has(id.seq)) {
    if (id.seq - stream.received >
        Lowered(Knob::kBroadcastSeqsAhead, kSeqsAheadMax))
      return HandleTooFar(from, id, effects);
    Accept(id, message.payload, effects);
  }
  // Also if another peer's copy came first: that peer may have no more.
  const Sync& sync = syncs_[from.value()][id.origin.value()];
  if (id.seq <= sync.end) heard_at_[from.value()] = now_;
  if (sync.overtaken && stream.received >= sync.pulled &&
      stream.received < sync.end) {
    Pull(from, id.origin, effects);
  }
}

void Broadcast::HandleTooFar(NodeId from, const InstanceId& id,
                             Effects& effects) {
  Sync& sync = syncs_[from.value()][id.origin.value()];
  sync.began = true;
  sync.end = std::max(sync.end, id.seq);
  // The answer may have been lost.
  const bool is_asked = sync.pulled == StreamOf(id.origin).received + 1 &&
                        now_ - sync.pulled_at < config_.resend_interval;
  if (!is_asked) Pull(from, id.origin, effects);
}

void Broadcast::Settle(Effects& effects) {
  MaybeBeginSnapshot(effects);
  for (const NodeId peer : others_) {
    if (!peers_[peer.value()].up) continue;
    for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
      TellWatermark(peer, origin, effects);
      const Seq told = peers_[peer.value()].watermarks[origin.value()];
      if (told > StreamOf(origin).received)
        HandleTooFar(peer, {config_.epoch, origin, told}, effects);
    }
  }
}

void Broadcast::HandleWatermark(NodeId from, const InstanceId& id,
                                Effects& effects) {
  NoteWatermark(from, id.origin, id.seq);
  Sync& sync = syncs_[from.value()][id.origin.value()];
  if (!sync.began) sync = {.began = true, .end = id.seq};
  const Seq received = StreamOf(id.origin).received;
  if (sync.end <= received) return;
  // Each answer ends with a watermark: where answers are repeated or overtake
  // their payloads, asking twice for the same would never end. The first of
  // these payloads asks for more.
  if (sync.pulled == received + 1) {
    sync.overtaken = true;
    return;
  }
  Pull(from, id.origin, effects);
}

Time Broadcast::SourceEndsAt(NodeId origin) const {
  const size_t source = sources_[origin.value()].value();
  if (!peers_[source].up ||
      syncs_[source][origin.value()].end <= streams_[origin.value()].received)
    return now_;
  // Its payloads of other streams count too, since they share the channel.
  return std::max(now_, heard_at_[source] + config_.resend_interval_max);
}

Time Broadcast::NextDeadline() const {
  Time deadline = std::min(
      {journal_.NextDeadline(), tell_at_, HasRoom() ? kNever : goes_on_at_});
  for (const NodeId origin : waiting_streams_)
    deadline = std::min(deadline, SourceEndsAt(origin));
  return deadline;
}

void Broadcast::ResumePulls(Effects& effects) {
  const auto nodes = static_cast<uint32_t>(config_.nodes);
  for (const NodeId origin : NodeSet(waiting_streams_)) {
    if (now_ < SourceEndsAt(origin)) continue;
    waiting_streams_.Erase(origin);
    const uint32_t last = sources_[origin.value()].value();
    for (uint32_t i = 1; i < nodes; ++i) {
      const uint32_t peer = (last + i) % nodes;
      // One whose offer the last source has covered would send the later writes again.
      const Sync& sync = syncs_[peer][origin.value()];
      if (peers_[peer].up && sync.waits && sync.end > StreamOf(origin).received)
        Pull(NodeId(peer), origin, effects);
    }
  }
}

void Broadcast::Pull(NodeId from, NodeId origin, Effects& effects) {
  NodeId& source = sources_[origin.value()];
  if (now_ >= SourceEndsAt(origin)) {
    source = from;
    heard_at_[from.value()] = now_;
  }
  Sync& sync = syncs_[from.value()][origin.value()];
  sync.waits = from != source;
  if (sync.waits) return waiting_streams_.Insert(origin);
  sync.pulled = StreamOf(origin).received + 1;
  sync.pulled_at = now_;
  sync.overtaken = false;
  effects.send.push_back({NodeSet::Of(from),
                          {.kind = MessageKind::kPull,
                           .instance = {config_.epoch, origin, sync.pulled}}});
}

void Broadcast::HandlePull(NodeId from, const InstanceId& id,
                           Effects& effects) {
  const Stream& stream = StreamOf(id.origin);
  // What lies before the first one was evicted: the peer gets that otherwise.
  const bool has_all =
      stream.payloads.contains(id.seq) || id.seq > stream.watermark;
  if (MaySkip() && !has_all) return;
  const Seq last = stream.watermark;
  int payloads = 0;
  size_t bytes = 0;
  for (auto it = stream.payloads.lower_bound(id.seq);
       it != stream.payloads.end() &&
       payloads < Lowered(Knob::kBroadcastChunkPayloads, kChunkPayloadsMax) &&
       bytes < Lowered(Knob::kBroadcastChunkBytes, kChunkBytesMax);
       ++it) {
    const bool is_applied =
        it->first <= last || stream.durable_beyond.contains(it->first);
    if (!is_applied) continue;
    ++payloads;
    bytes += it->second.payload.size();
    effects.send.push_back({NodeSet::Of(from),
                            {.kind = MessageKind::kSend,
                             .instance = {config_.epoch, id.origin, it->first},
                             .payload = it->second.payload}});
  }
  // Nothing to send ends the exchange.
  if (payloads > 0) TellWatermark(from, id.origin, effects);
}

void Broadcast::TellWatermark(NodeId to, NodeId origin,
                              Effects& effects) const {
  effects.send.push_back(
      {NodeSet::Of(to),
       {.kind = MessageKind::kWatermark,
        .instance = {config_.epoch, origin, Watermark(origin)}}});
}

void Broadcast::Accept(const InstanceId& id, const Payload& payload,
                       Effects& effects) {
  Insert(id, payload);
  snapshots_.Append(
      {.kind = RecordKind::kApplied, .instance = id, .payload = payload},
      effects);
}

void Broadcast::Insert(const InstanceId& id, const Payload& payload) {
  Stream& stream = StreamOf(id.origin);
  const bool added =
      stream.payloads.emplace(id.seq, Held{payload, Token(0)}).second;
  if (added) held_bytes_ += payload.size();
  while (stream.payloads.contains(stream.received + 1)) ++stream.received;
  if (id.origin == config_.self) FindNextOwn();
}

void Broadcast::FindNextOwn() {
  const Stream& stream = StreamOf(config_.self);
  // What others forge may take a number, and never skips one.
  next_own_ = std::max(next_own_, stream.received + 1);
  while (stream.payloads.contains(next_own_)) ++next_own_;
}

void Broadcast::MarkDurable(const InstanceId& id, Token token) {
  Stream& stream = StreamOf(id.origin);
  const auto held = stream.payloads.find(id.seq);
  if (held != stream.payloads.end()) held->second.token = token;
  if (id.seq <= stream.watermark) {
    // A snapshot said so.
    if (held != stream.payloads.end()) {
      stream.kept += bracha::RetainedCharge(held->second.payload.size());
    }
    return;
  }
  stream.durable_beyond.insert(id.seq);
  Advance(stream, stream.watermark);
}

void Broadcast::Advance(Stream& stream, Seq last) {
  auto held = stream.payloads.upper_bound(stream.watermark);
  stream.watermark = std::max(stream.watermark, last);
  std::set<Seq>& beyond = stream.durable_beyond;
  beyond.erase(beyond.begin(), beyond.upper_bound(last));
  while (beyond.erase(stream.watermark + 1) > 0) ++stream.watermark;
  for (; held != stream.payloads.end() && held->first <= stream.watermark;
       ++held) {
    if (held->second.token == Token(0)) continue;
    stream.kept += bracha::RetainedCharge(held->second.payload.size());
  }
}

void Broadcast::HandlePersisted(Token token, Effects& effects) {
  while (const std::optional<Record> record = journal_.PopDurable(token)) {
    if (IsOfSnapshot(record->kind)) {
      FinishSnapshotRecord(*record, effects);
      continue;
    }
    MarkDurable(record->instance, record->token);
    Collect(record->instance.origin);
    MaybeEvict(StreamOf(record->instance.origin));
    effects.delivered.push_back(DeliveryOf(*record));
  }
  if (!effects.delivered.empty() && !others_.empty()) {
    tell_at_ = std::min(tell_at_, now_ + config_.watermark_interval);
  }
  MaybeBeginSnapshot(effects);
}

void Broadcast::HandlePersistFailed(Token token, Effects&) {
  snapshots_.Refuse(token, now_);
}

void Broadcast::HandlePeerUp(NodeId peer, Effects& effects) {
  DISTDB_CHECK(others_.Contains(peer), "a channel is that of another member");
  peers_[peer.value()].up = true;
  syncs_[peer.value()].assign(syncs_.size(), Sync());
  effects.send.push_back(
      {NodeSet::Of(peer),
       Tell(Hello{Hello::Meaning::kProcess, NodeId(0), process_})});
}

void Broadcast::HandlePeerDown(NodeId peer) {
  DISTDB_CHECK(others_.Contains(peer), "a channel is that of another member");
  peers_[peer.value()].up = false;
}

Seq Broadcast::Watermark(NodeId origin) const {
  return streams_[origin.value()].watermark;
}

PeerView Broadcast::View(NodeId peer) const { return peers_[peer.value()]; }

KeptPayload Broadcast::Kept(const InstanceId& id) const {
  const std::map<Seq, Held>& payloads = streams_[id.origin.value()].payloads;
  const auto found = payloads.find(id.seq);
  if (found == payloads.end()) return {};
  return {found->second.payload, found->second.token};
}

void Broadcast::Save(FieldWriter& writer) const { writer(*this); }

void Broadcast::Load(FieldReader& reader) {
  reader(*this);
  const size_t nodes = static_cast<size_t>(config_.nodes);
  bool fits =
      streams_.size() == nodes && peers_.size() == nodes &&
      syncs_.size() == nodes && sources_.size() == nodes &&
      heard_at_.size() == nodes &&
      (waiting_streams_ & NodeSet::FirstN(config_.nodes)) == waiting_streams_ &&
      (skip_.empty() || skip_.size() == nodes);
  for (const PeerView& peer : peers_) {
    fits = fits && peer.watermarks.size() == nodes &&
           (peer.latest.empty() || peer.latest.size() == nodes);
  }
  for (const std::vector<Sync>& syncs : syncs_) {
    fits = fits && syncs.size() == nodes;
  }
  for (const NodeId source : sources_) fits = fits && source.value() < nodes;
  if (!fits) reader.Fail();
}

Delivery Broadcast::DeliveryOf(const Record& record) const {
  return {record.instance,
          config_.digester->Compute(record.instance, record.payload.bytes()),
          record.payload};
}

}  // namespace distdb::broadcast
