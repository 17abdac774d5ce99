#include "core/ordered/proposer.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/base/digest.h"
#include "core/base/node_set.h"
#include "core/consensus/index.h"
#include "core/ordered/checkpoint_requests.h"
#include "core/ordered/entry_digests.h"
#include "core/ordered/legacy.h"
#include "core/ordered/limits.h"
#include "core/ordered/proofs.h"
#include "core/protocol/message.h"
#include "core/store/batch.h"
#include "core/store/hybrid_clock.h"

namespace distdb::ordered {
namespace {

// What an origin may add to an overload: to the leader's links, or by a broadcast.
size_t BurstBytes(const Config& config) { return config.window_bytes_max / 32; }

// Whether a delay may be due to queues. The leader can fake that, so it extends no timeout.
bool SeemsCongested(const NodeState& node) {
  const Way& way = node.peers.WayTo(node.leader());
  return way.sends() || way.brings() ||
         node.log.last_index() > node.log.commit_index();
}

// It backs off with the timeout, or a congested cluster would broadcast every write, and so stay
// congested. The cap is for an origin that reaches the leader only through the others.
Duration BroadcastDelay(const NodeState& node, const LeaderMonitor& monitor) {
  // Its suspicion stands meanwhile, so the leader gains nothing from this doubling.
  const Duration timeout =
      monitor.Timeout() * (monitor.SuspectsByTimeout() ? 2 : 1);
  return SeemsCongested(node)
             ? std::max(timeout, monitor.ExtendedTimeout()) / 2
             : std::max(
                   std::min(timeout / 2, 2 * node.config.raft.election_timeout),
                   monitor.LargeEntriesTimeout() / 2);
}

// Keeps the proposals from effects.send[first] on off the links that still carry earlier data.
void SpareBusyLinks(const NodeState& node, ptrdiff_t first, Effects& effects) {
  const auto begin = effects.send.begin() + first;
  for (auto each = begin; each != effects.send.end(); ++each) {
    if (each->message.kind != MessageKind::kPropose) continue;
    each->to = each->to.Where(
        [&](NodeId peer) { return !node.peers.WayTo(peer).sends(); });
  }
  effects.send.erase(
      std::remove_if(begin, effects.send.end(),
                     [](const Envelope& each) { return each.to.empty(); }),
      effects.send.end());
}

bool IsOpening(const NodeState& node, NodeId origin) {
  return node.log.entries().SessionOf(origin).life >
         node.log.AppliedSession(origin).life;
}

std::string WithStamp(absl::string_view batch, WallTime time) {
  // A tick has the time before its barrier.
  if (IsWellFormedTick(batch) || IsCheckpointRequest(batch))
    return std::string(batch);
  return WithTimestamp(batch, Timestamp(static_cast<uint64_t>(time.value())),
                       /*spare_bytes=*/sizeof(Signature::bytes));
}

}  // namespace

bool Proposer::HasRoom() const {
  if (legacy::IsReadOnly(node_.configuration)) return false;
  const Index window =
      std::min<Index>(node_.WindowOf(node_.self()), node_.config.window);
  return queue_.HasRoom(window, node_.config.window_bytes_max);
}

Entry Proposer::OwnEntry(Seq seq, Payload payload) const {
  return {.life = queue_.session(),
          .instance = {node_.config.epoch, node_.self(), seq},
          .payload = std::move(payload)};
}

std::string Proposer::Sign(Seq seq, absl::string_view body) const {
  return SignDigest(seq, node_.config.digester->Compute(
                             {node_.config.epoch, node_.self(), seq}, body));
}

std::string Proposer::SignDigest(Seq seq, const Digest& digest) const {
  std::string signature;
  AppendSignature(signature,
                  node_.notary().Sign(node_.validator.PurposeOf(seq),
                                      queue_.session(), {seq.value(), digest}));
  return signature;
}

Payload Proposer::Opening() const {
  std::string bytes =
      WriteOpening(node_.config.raft.process, queue_.session(),
                   node_.disk.NeedsReadmission(), node_.disk.replaces());
  bytes += Sign(Seq(0), bytes);
  return Payload(std::move(bytes));
}

InstanceId Proposer::Propose(const Payload& batch, Effects& effects) {
  const Seq seq = queue_.next_seq();
  std::string bytes = WithStamp(batch.bytes(), node_.log_time);
  const auto [is_permitted, renews] =
      node_.validator.ReviewBatch(node_.self(), bytes);
  // It has waited for room since an earlier configuration.
  if (!is_permitted) bytes = EmptyBatch(Timestamp(0));
  if (renews) {
    last_renewal_ = seq;
    renewals_.emplace_back(seq,
                           node_.now + node_.config.raft.election_timeout / 2);
  }
  const InstanceId id{node_.config.epoch, node_.self(), seq};
  Entry proposal = OwnEntry(
      seq, AppendSigned(
               *node_.config.digester, id, std::move(bytes),
               [&](const Digest& digest) { return SignDigest(seq, digest); }));
  monitor_.pace().NoteSize(node_.now, proposal.payload.size(),
                           monitor_.Timeout());
  queue_.Push(proposal.payload, node_.now, FirstRetryAfter());
  if (!node_.IsLeading())
    monitor_.pace().NoteSent(node_.now, id, proposal.life);
  Submit(std::move(proposal), monitor_.IsLeaderSlow(), effects);
  return id;
}

void Proposer::Submit(Entry proposal, bool broadcast, Effects& effects) {
  if (node_.IsLeading() && proposal.IsWrite()) {
    held_.Add(proposal);
    return OrderHeld(effects);
  }
  if (node_.IsLeading()) return AdmitOpening(std::move(proposal), effects);
  // The others may still be working in the view that this node has left.
  NodeSet to = NodeSet::Of(node_.leader())
                   .With(node_.InstalledLeader())
                   .Without(node_.self());
  // A joining machine does not know the leader.
  if (to.empty() || node_.configuration.IsJoining()) {
    to = node_.others();
  } else if (broadcast) {
    // Only voters hold writes.
    to = proposal.IsWrite() ? node_.OtherVoters() : node_.others();
    const Session& ordered = node_.log.entries().SessionOf(node_.self());
    if (node_.views.IsNormal() && proposal.IsWrite() && to.size() > 1 &&
        ordered.life == proposal.life && ordered.seq >= proposal.instance.seq)
      to.Erase(node_.leader());
  }
  effects.send.push_back(
      {to, Tell(sequence::Propose{node_.view(), proposal.life},
                proposal.instance, std::move(proposal.payload))});
}

// An opening that is refused here is retried by its origin.
void Proposer::AdmitOpening(Entry opening, Effects& effects) {
  const NodeId origin = opening.instance.origin;
  if (IsOpening(node_, origin) || normal_case_.IsWindowFull()) {
    Entry& next = openings_[origin];
    if (opening.life > next.life) next = std::move(opening);
    return;
  }
  if (node_.wal.IsViewDurable() &&
      !node_.ConfigurationEndsAt(node_.log.last_index()) &&
      node_.validator.CanFollow(opening, node_.log.entries().sessions())) {
    normal_case_.OrderEntry(std::move(opening), effects);
  }
}

// Behind another origin's whole window in the links, a write would seem to be censored. So while
// much is uncommitted, the origins that have caused it wait.
bool Proposer::IsThrottled(NodeId origin) const {
  const sequence::Log& entries = node_.log.entries();
  const Index commit = node_.log.commit_index();
  const size_t burst = BurstBytes(node_.config);
  if (entries.BytesBetween(commit, entries.last()) <= 8 * burst) return false;
  size_t bytes = 0;
  for (Index index = entries.last(); index > commit && bytes <= burst;
       --index) {
    if (entries.At(index).instance.origin == origin)
      bytes += entries.BytesBetween(index - 1, index);
  }
  return bytes > burst;
}

std::optional<Entry> Proposer::TakeNext(NodeId origin) {
  const sequence::Log& entries = node_.log.entries();
  if (openings_.contains(origin) && !IsOpening(node_, origin)) {
    Entry opening = std::move(openings_.extract(origin).mapped());
    if (node_.validator.CanFollow(opening, entries.sessions())) return opening;
  }
  const Session& ordered = entries.SessionOf(origin);
  std::optional<Entry> next = held_.NextOf(origin, ordered);
  // No origin takes more than its share of the window.
  if (!next.has_value() || node_.wal.snapshots().IsMakingRoom() ||
      ordered.seq - node_.log.AppliedSession(origin).seq >=
          node_.WindowOf(origin) ||
      IsThrottled(origin))
    return std::nullopt;
  return next;
}

void Proposer::OrderHeld(Effects& effects) {
  NodeSet waiting = held_.origins();
  for (const auto& [origin, opening] : openings_) waiting.Insert(origin);
  while (!waiting.empty() && !normal_case_.IsWindowFull() &&
         node_.wal.IsViewDurable() &&
         !node_.ConfigurationEndsAt(node_.log.last_index())) {
    const NodeSet later =
        waiting.Where([this](NodeId each) { return each > last_ordered_; });
    const NodeId origin = *(later.empty() ? waiting : later).begin();
    std::optional<Entry> next = TakeNext(origin);
    if (!next.has_value()) {
      waiting.Erase(origin);
      continue;
    }
    last_ordered_ = origin;
    normal_case_.OrderEntry(*std::move(next), effects);
  }
}

bool Proposer::IsOrdered(const Entry& proposal) const {
  return node_.views.IsNormal() &&
         !node_.log.entries()
              .SessionOf(proposal.instance.origin)
              .IsNext(proposal.instance.seq, proposal.life);
}

void Proposer::AdvanceHeld(Effects& effects) {
  held_.DropApplied();
  if (node_.IsLeading()) return OrderHeld(effects);
  openings_.clear();
  for (const NodeId origin : held_.origins().Without(node_.self())) {
    if (monitor_.forwarded().contains(origin)) continue;
    const std::optional<Entry> next =
        held_.NextOf(origin, node_.log.AppliedSession(origin));
    if (!next.has_value()) continue;
    monitor_.Watch(*next);
    Forward(origin, effects);
  }
}

// A new leader must get it again.
Time Proposer::ForwardAt(const LeaderMonitor::Forwarded& watched) const {
  const Time since = std::max(watched.since, monitor_.installed_at());
  return watched.sent_at >= since ? kNever : since;
}

void Proposer::Forward(NodeId origin, Effects& effects) {
  const LeaderMonitor::Forwarded& watched = monitor_.forwarded().at(origin);
  const Entry proposal{.life = watched.session,
                       .instance = {node_.config.epoch, origin, watched.seq},
                       .payload = watched.payload};
  if (watched.sent_at < watched.since)
    monitor_.pace().NoteSent(node_.now, proposal.instance, proposal.life);
  monitor_.NoteForwarded(origin);
  if (!IsOrdered(proposal)) Submit(proposal, /*broadcast=*/false, effects);
}

bool Proposer::Verify(NodeId from, View view, const Entry& proposal,
                      Effects& effects) const {
  if (node_.validator.IsSigned(proposal)) return true;
  // In another configuration, the origin may have had another key or grant.
  if (node_.configuration.IsVoter() &&
      ListOf(view) == node_.configuration.number()) {
    node_.ReportForgery(from, effects);
  }
  return false;
}

void Proposer::HandleProposal(NodeId from, View view, const Entry& proposal,
                              Effects& effects) {
  if (proposal.IsWrite()) {
    if (node_.configuration.IsVoter() &&
        !legacy::HasLeaderTimestamps(node_.configuration) &&
        held_.Wants(proposal) && Verify(from, view, proposal, effects))
      held_.Add(proposal);
    return;
  }
  if (!node_.validator.CanFollow(proposal, node_.log.entries().sessions())) {
    return;
  }
  const InstanceId& id = proposal.instance;
  const auto found = monitor_.forwarded().find(id.origin);
  const auto* watched =
      found == monitor_.forwarded().end() ? nullptr : &found->second;
  const bool is_verified =
      watched != nullptr && watched->session == proposal.life &&
      watched->seq == id.seq && watched->payload == proposal.payload;
  if (!is_verified && !Verify(from, view, proposal, effects)) return;
  if (node_.IsLeading()) return AdmitOpening(proposal, effects);
  // By opening ever new sessions, an origin could stop the timer of a write that blocks a tick.
  if (watched != nullptr) return;
  monitor_.Watch(proposal);
  monitor_.NoteForwarded(id.origin);
  if (from == node_.leader()) return;
  monitor_.pace().NoteSent(node_.now, id, proposal.life);
  Submit(proposal, /*broadcast=*/false, effects);
}

Time Proposer::BroadcastAt() const {
  return monitor_.ProposalPendingSince() + BroadcastDelay(node_, monitor_);
}

Time Proposer::NextDeadline() const {
  Time next = std::min(RetryAt(),
                       renewals_.empty() ? kNever : renewals_.front().second);
  for (const auto& [origin, each] : monitor_.forwarded())
    next = std::min(next, ForwardAt(each));
  return next;
}

// Behind large entries, a proposal that has not come back yet is merely queued.
Duration Proposer::FirstRetryAfter() const {
  return std::max(node_.RetryInterval(), 2 * monitor_.pace().EntryTime());
}

Time Proposer::RetryAt() const {
  if (!queue_.IsWaiting() && monitor_.forwarded().empty()) return kNever;
  Time next = queue_.sent_at() + queue_.retry_interval();
  if (const Time at = BroadcastAt(); at > queue_.sent_at()) {
    // The proposals may be on their way back, as entries.
    next = node_.peers.WayTo(node_.leader()).brings() ? at : std::min(next, at);
  }
  if (node_.IsLeading() || !node_.peers.WayTo(node_.leader()).sends()) {
    return next;
  }
  // A large proposal may still be in transit, unless the leader refuses to read.
  return std::max(next,
                  monitor_.ProposalPendingSince() + 4 * node_.RetryInterval());
}

// With the writes before them, without which no leader can order them.
void Proposer::BroadcastRenewals(Effects& effects) {
  renewals_.clear();
  NodeSet to = node_.OtherVoters();
  // The leader of a view that has not begun may not have been sent them.
  if (node_.views.IsNormal()) to.Erase(node_.leader());
  if (!queue_.is_open() || to.empty()) return;
  queue_.Retry(
      broadcast_seq_, std::bind_front(&Proposer::Sign, this),
      [&](Seq seq, const Payload& payload) {
        if (seq > last_renewal_) return;
        broadcast_seq_ = seq;
        effects.send.push_back(
            {to, Tell(sequence::Propose{node_.view(), queue_.session()},
                      OwnEntry(seq, payload).instance, payload)});
      });
}

void Proposer::Tick(Effects& effects) {
  if (!renewals_.empty() && node_.now >= renewals_.front().second)
    BroadcastRenewals(effects);
  for (const auto& [origin, each] : monitor_.forwarded()) {
    if (node_.now >= ForwardAt(each)) Forward(origin, effects);
  }
  if (node_.now < RetryAt()) return;
  const bool broadcast = node_.now >= BroadcastAt();
  const bool is_first_broadcast = broadcast && queue_.sent_at() < BroadcastAt();
  const Duration interval = std::max(
      queue_.retry_interval(), broadcast ? BroadcastDelay(node_, monitor_) : 0);
  queue_.SetRetryInterval(std::clamp(2 * interval, node_.RetryInterval(),
                                     node_.config.resend_interval_max));
  const ptrdiff_t first = std::ssize(effects.send);
  Retry(broadcast, effects);
  if (!is_first_broadcast) SpareBusyLinks(node_, first, effects);
}

// A broadcast includes ordered proposals: the others may not have got them. But they time only
// the first, and a whole window for each of them would worsen an overload.
// A renewal must reach them, though.
void Proposer::RetryOwn(bool broadcast, Effects& effects) {
  const Session& session = node_.log.entries().SessionOf(node_.self());
  const Seq ordered = node_.views.IsNormal() && session.life == queue_.session()
                          ? session.seq
                          : Seq(0);
  const size_t burst = SeemsCongested(node_) ? 0 : BurstBytes(node_.config);
  size_t bytes = 0;
  queue_.Retry(broadcast ? Seq(0) : ordered,
               std::bind_front(&Proposer::Sign, this),
               [&](Seq seq, const Payload& payload) {
                 const bool to_all =
                     broadcast && (bytes <= burst || seq <= last_renewal_);
                 bytes += payload.size();
                 if (to_all || seq > ordered)
                   Submit(OwnEntry(seq, payload), to_all, effects);
               });
}

void Proposer::Retry(bool broadcast, Effects& effects) {
  queue_.NoteSent(node_.now);
  const bool is_observer =
      node_.configuration.members().observers.Contains(node_.self());
  if (!node_.CanVote() && !node_.disk.is_lost() && !is_observer) return;
  if (queue_.is_open()) {
    RetryOwn(broadcast, effects);
  } else {
    Submit(OwnEntry(Seq(0), Opening()), broadcast, effects);
  }
  for (const auto& [origin, each] : monitor_.forwarded())
    Forward(origin, effects);
}

void Proposer::NoteApplied(const Entry* entry) {
  const Session& applied = node_.log.AppliedSession(node_.self());
  if (queue_.is_open() && queue_.Complete(applied.seq)) {
    queue_.RestartTimer(node_.now, FirstRetryAfter());
  }
  while (!renewals_.empty() && renewals_.front().first <= applied.seq)
    renewals_.pop_front();
  const auto change = queue_.Reconcile(
      applied, [&] { return entry != nullptr && entry->payload == Opening(); });
  // Pending renewals have new signatures.
  if (change == sequence::ProposalQueue::SessionChange::kOpened)
    BroadcastAgain();
  if (change == sequence::ProposalQueue::SessionChange::kSuperseded) {
    RenewSession(applied.life + 1);
  }
}

void Proposer::RenewSession(uint32_t session) {
  // A node may learn of its readmission from a checkpoint, by the session number
  // alone. Skipping up to 1,023 numbers makes it unlikely that a process of the
  // lost disk has used the same one.
  if (node_.disk.NeedsReadmission()) {
    session += static_cast<uint32_t>(
        node_.config.raft.process * 0x9e3779b97f4a7c15 >> 54);
  }
  // A number that a peer has named may have wrapped around.
  queue_.Renew(std::max(session, queue_.session()), node_.now);
  queue_.SignAgain(std::bind_front(&Proposer::Sign, this));
  queue_.SetRetryInterval(0);
}

void Proposer::NoteConfigurationStarted() {
  openings_.clear();
  queue_.Rewrite(
      [&](absl::string_view batch) {
        if (!node_.validator.ReviewBatch(node_.self(), batch).is_permitted)
          return EmptyBatch(Timestamp(0));
        return std::string(batch);
      },
      std::bind_front(&Proposer::Sign, this));
  BroadcastAgain();
  held_.DropInvalid();
}

void Proposer::BroadcastAgain() {
  broadcast_seq_ = Seq();
  if (renewals_.empty() &&
      last_renewal_ > node_.log.AppliedSession(node_.self()).seq) {
    renewals_.emplace_back(last_renewal_,
                           node_.now + node_.config.raft.election_timeout / 2);
  }
}

}  // namespace distdb::ordered
