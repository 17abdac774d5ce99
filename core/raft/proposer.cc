#include "core/raft/proposer.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/base/little_endian.h"
#include "core/base/node_set.h"
#include "core/numbers.h"
#include "core/protocol/fault.h"
#include "core/protocol/members.h"
#include "core/protocol/way.h"
#include "core/raft/raft_log.h"
#include "core/store/batch.h"
#include "core/store/hybrid_clock.h"

namespace distdb::raft {

InstanceId Proposer::Propose(const Payload& payload, Effects& effects) {
  const Seq seq = queue_.next_seq();
  queue_.Push(payload, node_.now, /*retry_interval=*/0);
  // The interval grows with the pending bytes.
  queue_.SetRetryInterval(
      std::max(queue_.retry_interval(), node_.RetryInterval()));
  Submit(seq, payload, effects);
  return node_.Instance(seq);
}

Payload Proposer::Opening() const {
  std::string payload;
  AppendU64(payload, node_.config.raft.process);
  if (hard_.disk() == 0) AppendU8(payload, 1);
  return Payload(std::move(payload));
}

void Proposer::Submit(Seq seq, const Payload& payload, Effects& effects) {
  const InstanceId id = node_.Instance(seq);
  if (node_.IsLeader()) return Admit(id, queue_.session(), payload, effects);
  if (const std::optional<NodeId> leader = node_.soft.leader) {
    Message message =
        Tell(raft::Propose{node_.term(), queue_.session()}, id, payload);
    kOriginTime.Write(static_cast<uint64_t>(time_.value()), message.digest);
    effects.send.push_back({NodeSet::Of(*leader), std::move(message)});
  }
}

Time Proposer::NextDeadline() const {
  if (!queue_.IsWaiting()) return kNever;
  Duration wait = queue_.retry_interval();
  if (const std::optional<NodeId> leader = node_.soft.leader) {
    // A large proposal may be in transit, or on its way back as an entry.
    const Way& way = node_.links.WayTo(*leader);
    if (way.sends()) return kNever;
    // Under load something always is, so a retry that adds little to that traffic does not wait.
    constexpr uint64_t kTrafficPerRetry = 10;
    const bool is_cheap = counted_since_ == queue_.sent_at() &&
                          appended_bytes_ >= kTrafficPerRetry * queue_.bytes();
    if (way.brings() && !is_cheap)
      wait = std::max(wait, node_.TransferTimeout());
  }
  return queue_.sent_at() + wait;
}

void Proposer::NoteAppend(size_t bytes) {
  if (std::exchange(counted_since_, queue_.sent_at()) != queue_.sent_at())
    appended_bytes_ = 0;
  appended_bytes_ += bytes;
}

void Proposer::Tick(Effects& effects) {
  if (node_.now < NextDeadline()) return;
  queue_.SetRetryInterval(
      std::min(2 * queue_.retry_interval(), node_.config.resend_interval_max));
  Retry(effects);
}

void Proposer::Retry(Effects& effects) {
  queue_.NoteSent(node_.now);
  if (!queue_.is_open()) return Submit(Seq(0), Opening(), effects);
  // The leader has the proposals that it has replicated to this node.
  const RaftLog& log = node_.log;
  const Session& ordered = log.entries().SessionOf(node_.self());
  const bool matches =
      node_.IsLeader() || log.matched_index() == log.last_index();
  const auto no_signature = [](Seq, absl::string_view) {
    return std::string();
  };
  queue_.Retry(
      matches && ordered.life == queue_.session() ? ordered.seq : Seq(0),
      no_signature,
      [&](Seq seq, const Payload& payload) { Submit(seq, payload, effects); });
}

void Proposer::HandleProposal(NodeId from, const Message& message,
                              Effects& effects) {
  if (!node_.others().Contains(from)) return;
  const uint32_t session = ReadNumbers<raft::Propose>(message.digest).life;
  const InstanceId& id = message.instance;
  const absl::string_view bytes = message.payload.bytes();
  if (id.seq == Seq(0) && session == 0 && !bytes.empty()) {
    const std::optional<Members> next = ReadMembers(bytes);
    if (next.has_value() && node_.IsLeader()) {
      reconfiguration_.RequestChange(*next, effects);
    }
  } else if (id.origin != from || session == 0 ||
             bytes.size() > node_.config.payload_bytes_max ||
             (id.seq != Seq(0) && !well_formed_(bytes))) {
    effects.faults.push_back(
        {.node = from, .kind = FaultKind::kMalformedPayload, .instance = id});
  } else if (node_.IsLeader()) {
    if (const uint64_t time = kOriginTime.Read(message.digest);
        IsPossible(Timestamp(time)))
      NoteTime(WallTime(static_cast<int64_t>(time)));
    Admit(id, session, message.payload, effects);
  }
}

// A proposal that is refused here is retried by its origin.
void Proposer::Admit(const InstanceId& id, uint32_t session,
                     const Payload& payload, Effects& effects) {
  if (reconfiguration_.IsTransferring()) return;
  const Session& ordered = node_.log.entries().SessionOf(id.origin);
  if (!ordered.IsNext(id.seq, session)) return;
  Entry entry{node_.term(), session, id, payload};
  if (entry.IsWrite()) {
    // The last free space on a disk is reserved for the snapshot.
    if (node_.wal.snapshots().IsMakingRoom() || time_ == WallTime(0)) return;
    const Timestamp time(static_cast<uint64_t>(time_.value()));
    entry.payload = Payload(WithTimestamp(payload.bytes(), time));
  }
  replication_.Append(std::move(entry), effects);
}

void Proposer::NoteApplied(const Entry* entry, Effects& effects) {
  using Change = sequence::ProposalQueue::SessionChange;
  // From this entry on, the node number belongs to another machine.
  if (entry != nullptr && entry->BringsMachine()) queue_.Close();
  const Session& applied = node_.log.AppliedSession(node_.self());
  if (queue_.Complete(applied.seq)) {
    queue_.RestartTimer(node_.now, node_.RetryInterval());
  }
  const bool is_old_copy = hard_.disk() != 0 && applied.disk > hard_.disk();
  const Change change = queue_.Reconcile(applied, [&] {
    return !is_old_copy && entry != nullptr && entry->payload == Opening();
  });
  if (change == Change::kOpened && hard_.disk() == 0) {
    hard_.Admit(applied.disk, effects);
  } else if (change == Change::kSuperseded) {
    if (is_old_copy) hard_.Revoke(effects);
    // A number that a peer has named may wrap around.
    queue_.Renew(std::max(applied.life + 1, queue_.session()), node_.now);
  }
}

void Proposer::RequestReadmission(Effects& effects) {
  hard_.Revoke(effects);
  const uint32_t applied = node_.log.AppliedSession(node_.self()).life;
  queue_.Renew(std::max(queue_.session(), applied + 1), node_.now);
}

}  // namespace distdb::raft
