// The writes of this node's clients, on their way into the log.
//
// They are handed to the leader, and again to the next one, until they are
// delivered: so no answer is owed to them. The log takes each once, in order
// (sequence/log.h). To begin with, a process opens a session, whose number no earlier one
// has used: what those had handed over and is still on its way comes too late
// from then on, and seqs go on where they ended. Others may have had the last
// session before it was on this node's disk. So the entry that opens one names
// the process, and who finds its number taken goes on to the next. An earlier
// process may have asked for a larger number, where its log ended with an entry
// that is void now. If that comes late, this process opens another session, and
// hands its writes over again in that one.
//
// Large ones may take long, to the leader and back as entries. While the driver says
// that some are on their way, they are not handed over again.

#include <algorithm>
#include <utility>

#include "core/raft/engine.h"
#include "core/sequence/second_try.h"
#include "core/store/batch.h"

namespace distdb::raft {

InstanceId Engine::Propose(Payload payload, Effects& effects) {
  DISTDB_CHECK(Admission().ok() && HasRoom(), "the caller asks first");
  const InstanceId id{node_.config.epoch, node_.self(),
                      node_.proposals.next_seq()};
  node_.proposals.Push(payload, node_.now, node_.RetryInterval());
  node_.proposals.SetRetryInterval(
      std::max(node_.proposals.retry_interval(), node_.RetryInterval()));
  HandOver(id.seq, payload, effects);
  return id;
}

Time Engine::HandOverAt() const {
  if (!node_.proposals.IsWaiting()) return kNever;
  if (node_.soft.leader.has_value() && !node_.IsLeader()) {
    const Way& way = node_.links.WayTo(*node_.soft.leader);
    if (way.sends()) return kNever;
    // It comes back as an entry, perhaps behind many others. But a leader that makes
    // room on its disk has not taken it.
    if (way.brings()) {
      return node_.proposals.sent_at() +
             std::max(node_.proposals.retry_interval(),
                      node_.TransferTimeout());
    }
  }
  return node_.proposals.sent_at() + node_.proposals.retry_interval();
}

void Engine::HandOver(Seq seq, const Payload& payload, Effects& effects) {
  if (!node_.soft.leader.has_value()) return;
  const InstanceId id{node_.config.epoch, node_.self(), seq};
  if (node_.IsLeader())
    return TakeIn(id, node_.proposals.session(), payload, effects);
  effects.send.push_back(
      {NodeSet::Of(*node_.soft.leader),
       Tell(raft::Propose{node_.term(), node_.proposals.session()}, id,
            payload)});
}

void Engine::HandOverAll(Effects& effects) {
  node_.proposals.NoteSent(node_.now);
  if (!node_.proposals.is_open()) {
    return HandOver(Seq(0), Opening(), effects);
  }
  // What has come back from the leader is in its log.
  const Session& session = node_.log.entries().SessionOf(node_.self());
  const bool is_certain =
      node_.IsLeader() || node_.log.matched_index() == node_.log.last_index();
  const Seq has = is_certain && session.life == node_.proposals.session()
                      ? session.seq
                      : Seq(0);
  node_.proposals.Retry(
      has, [](Seq, absl::string_view) { return std::string(); },
      [&](Seq seq, const Payload& payload) {
        HandOver(seq, payload, effects);
      });
}

void Engine::HandlePropose(NodeId from, const Message& message,
                           Effects& effects) {
  const auto propose = ReadNumbers<raft::Propose>(message.digest);
  const InstanceId& id = message.instance;
  if (!node_.others().Contains(from)) return;  // It was told so.
  if (id.seq == Seq(0) && propose.life == 0 && message.payload.size() > 0) {
    const std::optional<Members> next = ReadMembers(message.payload.bytes());
    if (next.has_value() && node_.IsLeader())
      reconfiguration_.RequestChange(*next, effects);
    return;
  }
  const bool is_well_formed =
      id.origin == from && propose.life != 0 &&
      message.payload.size() <= node_.config.payload_bytes_max &&
      (id.seq == Seq(0) || well_formed_(message.payload.bytes()));
  if (!is_well_formed) {
    effects.faults.push_back(
        {.node = from, .kind = FaultKind::kMalformedPayload, .instance = id});
    return;
  }
  // Who leads will hear of it again.
  if (node_.IsLeader()) TakeIn(id, propose.life, message.payload, effects);
}

void Engine::TakeIn(const InstanceId& id, uint32_t life, const Payload& payload,
                    Effects& effects) {
  if (reconfiguration_.IsTransferring()) return;  // For that one to take.
  // The room that is left is for the snapshot. And a new log waits until its time is
  // known. Writes are handed over again.
  const bool may_write =
      !node_.wal.snapshots().IsMakingRoom() && time_ != WallTime(0);
  if (id.seq != Seq(0) && !may_write) return;
  const Session& session = node_.log.entries().SessionOf(id.origin);
  const bool is_next = session.IsNext(id.seq, life);
  if (!is_next) return;
  // It says when it got its place, by the time of the log.
  const bool is_write = id.seq != Seq(0);
  const Timestamp time(static_cast<uint64_t>(time_.value()));
  replication_.Append(
      {.term = node_.term(),
       .life = life,
       .instance = id,
       .payload =
           is_write ? Payload(WithTimestamp(payload.bytes(), time)) : payload},
      effects);
}

void Engine::NoteOwn(const Entry* last, Effects& effects) {
  const Session& session = node_.log.applied_sessions()[node_.self().value()];
  if (node_.proposals.Complete(session.seq))
    node_.proposals.RestartTimer(node_.now, node_.RetryInterval());
  using enum sequence::ProposalQueue::SessionChange;
  const bool is_old_disk =
      node_.hard.disk() != 0 && session.disk > node_.hard.disk();
  const auto change = node_.proposals.Reconcile(session, [&] {
    return last != nullptr && last->payload == Opening() && !is_old_disk;
  });
  if (change == kOpened && node_.hard.disk() == 0)
    node_.hard.Admit(session.disk, effects);
  if (change == kSuperseded) {
    if (is_old_disk) {
      node_.hard.Revoke(effects);
    }
    node_.proposals.Renew(session.life + 1, node_.now);
  }
}

}  // namespace distdb::raft
