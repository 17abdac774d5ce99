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
  const InstanceId id{config_.epoch, config_.self, proposals_.next_seq()};
  proposals_.Push(payload, now_, OwnInterval());
  proposals_.SetRetryInterval(
      std::max(proposals_.retry_interval(), OwnInterval()));
  HandOver(id.seq, payload, effects);
  return id;
}

Duration Engine::OwnInterval() const {
  return leader_.has_value() ? peers_[leader_->value()].way.ResendInterval(
                                   config_, proposals_.bytes())
                             : config_.resend_interval;
}

Time Engine::HandOverAt() const {
  if (!proposals_.IsWaiting()) return kNever;
  if (leader_.has_value() && !IsLeader()) {
    const Way& way = peers_[leader_->value()].way;
    if (way.sends()) return kNever;
    // It comes back as an entry, perhaps behind many others. But a leader that makes
    // room on its disk has not taken it.
    if (way.brings()) {
      return proposals_.sent_at() +
             std::max(proposals_.retry_interval(), TransferPatience());
    }
  }
  return proposals_.sent_at() + proposals_.retry_interval();
}

void Engine::HandOver(Seq seq, const Payload& payload, Effects& effects) {
  if (!leader_.has_value()) return;
  const InstanceId id{config_.epoch, config_.self, seq};
  if (IsLeader()) return TakeIn(id, proposals_.session(), payload, effects);
  effects.send.push_back(
      {NodeSet::Of(*leader_),
       Tell(raft::Propose{hard_.term(), proposals_.session()}, id, payload)});
}

void Engine::HandOverAll(Effects& effects) {
  proposals_.NoteSent(now_);
  if (!proposals_.is_open()) {
    return HandOver(Seq(0), Opening(), effects);
  }
  // What has come back from the leader is in its log.
  const Session& session = log_.entries().SessionOf(config_.self);
  const bool is_certain =
      IsLeader() || log_.matched_index() == log_.last_index();
  const Seq has =
      is_certain && session.life == proposals_.session() ? session.seq : Seq(0);
  proposals_.Retry(
      has, [](Seq, absl::string_view) { return std::string(); },
      [&](Seq seq, const Payload& payload) {
        HandOver(seq, payload, effects);
      });
}

void Engine::HandlePropose(NodeId from, const Message& message,
                           Effects& effects) {
  const auto propose = ReadNumbers<raft::Propose>(message.digest);
  const InstanceId& id = message.instance;
  if (!log_.members().others().Contains(from)) return;  // It was told so.
  if (id.seq == Seq(0) && propose.life == 0 && message.payload.size() > 0) {
    const std::optional<Members> next = ReadMembers(message.payload.bytes());
    if (next.has_value() && IsLeader()) ChangeTo(*next, effects);
    return;
  }
  const bool is_well_formed =
      id.origin == from && propose.life != 0 &&
      message.payload.size() <= config_.payload_bytes_max &&
      (id.seq == Seq(0) || well_formed_(message.payload.bytes()));
  if (!is_well_formed) {
    effects.faults.push_back(
        {.node = from, .kind = FaultKind::kMalformedPayload, .instance = id});
    return;
  }
  // Who leads will hear of it again.
  if (IsLeader()) TakeIn(id, propose.life, message.payload, effects);
}

void Engine::TakeIn(const InstanceId& id, uint32_t life, const Payload& payload,
                    Effects& effects) {
  if (heir_.has_value()) return;  // For that one to take.
  // The room that is left is for the snapshot. And a new log waits until its time is
  // known. Writes are handed over again.
  const bool may_write =
      !wal_.snapshots().IsMakingRoom() && time_ != WallTime(0);
  if (id.seq != Seq(0) && !may_write) return;
  const Session& session = log_.entries().SessionOf(id.origin);
  const bool is_next = session.IsNext(id.seq, life);
  if (!is_next) return;
  // It says when it got its place, by the time of the log.
  const bool is_write = id.seq != Seq(0);
  const Timestamp time(static_cast<uint64_t>(time_.value()));
  Order({.term = hard_.term(),
         .life = life,
         .instance = id,
         .payload = is_write ? Payload(WithTimestamp(payload.bytes(), time))
                             : payload},
        effects);
}

void Engine::NoteOwn(const Entry* last, Effects& effects) {
  const Session& session = log_.applied_sessions()[config_.self.value()];
  if (proposals_.Complete(session.seq))
    proposals_.RestartTimer(now_, OwnInterval());
  using enum sequence::ProposalQueue::SessionChange;
  const bool is_old_disk = hard_.disk() != 0 && session.disk > hard_.disk();
  const auto change = proposals_.Reconcile(session, [&] {
    return last != nullptr && last->payload == Opening() && !is_old_disk;
  });
  if (change == kOpened && hard_.disk() == 0)
    hard_.Admit(session.disk, effects);
  if (change == kSuperseded) {
    if (is_old_disk) {
      hard_.Revoke(effects);
    }
    proposals_.Renew(session.life + 1, now_);
  }
}

}  // namespace distdb::raft
