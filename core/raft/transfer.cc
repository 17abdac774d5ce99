// How a node that lacks entries which are gone gets a snapshot instead.
//
//   leader                                          the node
//   its last complete ── SNAPSHOT, PART, PART … ──► its own log: BEGIN(k) …
//   snapshot, read        ◄── TAKEN ──              … END(k): installed
//   back from its log     ◄── APPENDED ──
//   entries behind it ── APPEND ──►
//
// The leader sends to one node at a time. Meanwhile it keeps the records of the
// snapshot, and all entries behind it. The node writes the parts into its own
// log as a snapshot of its own. Nothing has changed until the end mark is on
// disk; then the state takes the place of what the node had, whole.
//
// What the node has already is never taken back: of an older snapshot, or of one
// that its log has got up to, it only says how far it is.
//
// Neither side waits for ever. Both forget a transfer of which they hear nothing
// for a while, and the node's channel or process takes it along; then it begins
// anew. What is lost is asked for again.

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "core/little_endian.h"
#include "core/raft/engine.h"

namespace distdb::raft {
namespace {

// Parts on their way to a node.
constexpr uint32_t kFlyingMax = 8;

}  // namespace

Time Engine::GiveUpIncomingAt() const {
  if (!incoming_.has_value() || PeerOf(incoming_->from).way.brings()) {
    return kNever;
  }
  return incoming_->heard_at + node_.TransferTimeout();
}

// --- The leader ---

void Engine::SendSnapshot(NodeId to, Effects& effects) {
  PeerOf(to).sent_at = node_.now;
  if (transfer_.has_value() &&
      node_.now >= transfer_->heard_at + node_.TransferTimeout()) {
    const bool was_its = transfer_->to == to;
    transfer_.reset();
    if (was_its) return;  // Others may have their turn.
  }
  if (transfer_.has_value()) {
    if (transfer_->to != to) return;  // It has to wait for its turn.
    // What is under way may be lost; or its word that it has installed them all,
    // which it repeats when it is sent one again.
    const size_t last = transfer_->snapshot.records.size() - 1;
    transfer_->asked = std::min(transfer_->taken, static_cast<uint32_t>(last));
    return AskForParts(effects);
  }
  if (complete_.records.empty() ||
      complete_.index < node_.log.entries().base()) {
    // All had what is gone, and this one has lost it; or it cannot be read.
    if (!node_.wal.snapshots().is_under_way()) node_.wal.snapshots().Want();
    return MaybeBeginSnapshot(effects);
  }
  transfer_ = {.to = to,
               .snapshot = complete_,
               .taken = 0,
               .asked = 0,
               .heard_at = node_.now};
  AskForParts(effects);
}

void Engine::AskForParts(Effects& effects) {
  Transfer& transfer = *transfer_;
  PeerOf(transfer.to).sent_at = node_.now;
  const auto all = static_cast<uint32_t>(transfer.snapshot.records.size());
  // Without the first part the node can do nothing with the others.
  const uint32_t end =
      transfer.taken == 0 ? 1 : std::min(all, transfer.taken + kFlyingMax);
  while (transfer.asked < end) {
    effects.load.push_back(transfer.snapshot.records[transfer.asked++]);
  }
}

void Engine::HandleLoaded(const Record& record, Effects& effects) {
  if (!transfer_.has_value()) return;
  const StoredSnapshot& snapshot = transfer_->snapshot;
  const auto found = std::lower_bound(snapshot.records.begin(),
                                      snapshot.records.end(), record.token);
  if (found == snapshot.records.end() || *found != record.token) return;
  const auto part = static_cast<uint32_t>(found - snapshot.records.begin());
  Message message =
      Tell(Part{.term = node_.term(),
                .entry_term = snapshot.term,
                .part = part,
                .index = snapshot.index,
                .parts = snapshot.records.size()},
           {node_.config.epoch, node_.self(), snapshot.number}, record.payload);
  if (part == 0) message.kind = MessageKind::kSnapshot;
  effects.send.push_back({NodeSet::Of(transfer_->to), std::move(message)});
}

void Engine::HandleLoadFailed(Token token, Effects& effects) {
  if (token == Token(0)) {
    node_.wal.snapshots().Want();
    return MaybeBeginSnapshot(effects);
  }
  if (!transfer_.has_value()) return;
  const std::vector<Token>& records = transfer_->snapshot.records;
  if (!std::binary_search(records.begin(), records.end(), token)) return;
  // Another one takes its place.
  if (complete_.number == transfer_->snapshot.number) complete_.records.clear();
  const NodeId to = transfer_->to;
  transfer_.reset();
  SendSnapshot(to, effects);
}

void Engine::HandleTaken(NodeId from, const Message& message,
                         Effects& effects) {
  const auto said = ReadNumbers<Taken>(message.digest);
  if (!node_.IsLeader() || said.term != node_.term())
    return NoteTerm(said.term, effects);
  PeerOf(from).heard_at = node_.now;
  if (!transfer_.has_value() || transfer_->to != from ||
      transfer_->snapshot.number != message.instance.seq ||
      said.parts > transfer_->snapshot.records.size()) {
    return;
  }
  transfer_->heard_at = node_.now;
  const auto taken = static_cast<uint32_t>(said.parts);
  const bool begins_anew = taken == 0 && transfer_->taken > 0;
  if (begins_anew) {
    transfer_->taken = transfer_->asked = 0;
  } else if (taken <= transfer_->taken) {
    // An earlier answer. Or the first part is lost, and the others made the node
    // say so: it is sent again in time, not for each of them.
    return;
  }
  transfer_->taken = taken;
  transfer_->asked = std::max(transfer_->asked, taken);
  PeerOf(from).wait = PeerOf(from).way.ResendInterval(node_.config);
  AskForParts(effects);
}

void Engine::EndTransfer(NodeId to) {
  if (transfer_.has_value() && transfer_->to == to) transfer_.reset();
}

// --- The node ---

void Engine::HandlePart(NodeId from, const Message& message, Effects& effects) {
  const auto part = ReadNumbers<Part>(message.digest);
  if (!HearLeader(from, part.term, effects)) return;
  if (node_.log.entries().Fits(part.index, part.entry_term)) {
    // Nothing is missing up to there, and all of it is committed.
    node_.log.NoteLeaderHas(part.index, part.entry_term);
    LearnCommit(part.index, effects);
  }
  const bool is_older = part.index <= node_.log.commit_index();
  if (is_older) return Acknowledge(/*again=*/true, effects);
  const Seq number = message.instance.seq;
  const bool is_known = incoming_.has_value() && incoming_->from == from &&
                        incoming_->snapshot.number == number &&
                        incoming_->snapshot.index == part.index;
  // What room a full disk has is for an own one, which frees it. Nothing is said, so that
  // the leader goes on to others that wait.
  if (!Admission().ok()) return;
  if (!is_known && node_.wal.snapshots().IsEnding()) return;  // It comes again.
  if (message.kind == MessageKind::kSnapshot && !is_known) {
    Incoming incoming{
        .from = from,
        .snapshot = {.number = number,
                     .index = part.index,
                     .term = part.entry_term,
                     .records = {}},
        .parts = part.parts,
        .sessions = std::vector<Session>(node_.log.applied_sessions().size())};
    const auto header =
        ReadSnapshotHeader(message.payload.bytes(), node_.config);
    if (!header.has_value()) {
      effects.faults.push_back({.node = from,
                                .kind = FaultKind::kMalformedPayload,
                                .instance = message.instance});
      return;
    }
    // An own one would be of an old state, and so is what came of another.
    if (node_.wal.snapshots().is_under_way()) node_.wal.snapshots().GiveUp();
    incoming.sessions = header->metadata.sessions;
    incoming.members = header->metadata.members;
    incoming_ = std::move(incoming);
  } else if (!is_known) {
    return SayTaken(from, number, 0, effects);
  } else if (part.part < incoming_->parts) {
    TakePart(part.part, message.payload);
  }
  incoming_->heard_at = node_.now;
  SayTaken(from, number, incoming_->entries.size() + 1, effects);
  WriteIncoming(effects);
}

void Engine::TakePart(uint64_t part, const Payload& payload) {
  std::vector<Payload>& entries = incoming_->entries;
  // The disks of the leader may read one part sooner than an earlier one.
  std::map<uint64_t, Payload>& ahead = incoming_->ahead;
  if (part <= entries.size() || part > entries.size() + kFlyingMax) return;
  ahead.emplace(part, payload);
  while (!ahead.empty() && ahead.begin()->first == entries.size() + 1) {
    entries.push_back(std::move(ahead.begin()->second));
    ahead.erase(ahead.begin());
  }
}

void Engine::SayTaken(NodeId to, Seq number, uint64_t parts,
                      Effects& effects) const {
  effects.send.push_back(
      {NodeSet::Of(to), Tell(Taken{node_.term(), parts},
                             {node_.config.epoch, node_.self(), number})});
}

void Engine::WriteIncoming(Effects& effects) {
  if (!incoming_.has_value()) return;
  Incoming& incoming = *incoming_;
  if (!incoming.has_begun) {
    if (!node_.wal.snapshots().MayBegin()) return;
    incoming.has_begun = true;
    return BeginSnapshot(incoming.snapshot.index, incoming.snapshot.term,
                         incoming.sessions, incoming.members, effects);
  }
  if (!node_.wal.snapshots().WantsEntries() ||
      incoming.written == incoming.entries.size()) {
    return;
  }
  const Payload& entries = incoming.entries[incoming.written++];
  node_.wal.snapshots().AppendEntries(
      entries, incoming.written + 1 == incoming.parts, effects);
}

void Engine::GiveUpIncoming() {
  if (!incoming_.has_value() || node_.wal.snapshots().IsEnding()) return;
  if (incoming_->has_begun) node_.wal.snapshots().GiveUp();
  incoming_.reset();
}

void Engine::Install(Effects& effects) {
  Incoming incoming = std::move(*incoming_);
  incoming_.reset();
  const Index index = incoming.snapshot.index;
  // The log may have got there by itself in the meantime.
  if (index > node_.log.applied_index()) {
    effects.restored = {.after = node_.log.applied_index(),
                        .position = index,
                        .entries = std::move(incoming.entries)};
    node_.log.Install(
        {index, incoming.snapshot.term, incoming.sessions, incoming.members});
    NoteOwn(nullptr, effects);
    FindReadable();
  }
  Acknowledge(/*again=*/true, effects);
}

}  // namespace distdb::raft
