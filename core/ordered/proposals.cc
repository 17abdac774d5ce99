// The writes of this node's clients, on their way into the log: as in mode raft
// (raft/proposals.cc), but that each is signed by its origin. So no other node can use its
// name, or the number of one of its writes.
//
// **A leader that leaves out writes.** After half of its patience a node hands its write to
// all others, too. Each passes it on to the leader, and waits for it as for a write of its
// own. So the leader takes it into the log, or all give it up. Nobody can make a correct
// leader look like a liar in this way: what they pass on is signed, and comes next.
//
// **A leader that is slow** (pace.h). A node that finds it so hands each write to all at once. So
// the others time the leader, too, though no client asks them.

#include <algorithm>
#include <utility>

#include "core/fault.h"
#include "core/ordered/engine.h"
#include "core/sequence/messages.h"
#include "core/sequence/second_try.h"
#include "core/store/batch.h"

namespace distdb::ordered {
bool Engine::HasRoom() const {
  // The windows of all nodes stay well below what a leader may leave undecided.
  const auto nodes = static_cast<Index>(configuration_.others().size()) + 1;
  const Index window = std::clamp<Index>(
      UndecidedEntriesMax(configuration_.quorums()) / (2 * nodes), 1,
      config_.window);
  return proposals_.HasRoom(window, config_.window_bytes_max);
}

std::string Engine::Sign(const InstanceId& id, uint32_t life,
                         absl::string_view content) const {
  const Digest digest = config_.digester->Compute(id, content);
  std::string signature;
  AppendSignature(signature,
                  configuration_.notary().Sign(Purpose::kWrite, life,
                                               {id.seq.value(), digest}));
  return signature;
}

InstanceId Engine::Propose(Payload payload, Effects& effects) {
  DISTDB_CHECK(Admission().ok() && HasRoom(), "the caller asks first");
  const InstanceId id{config_.epoch, config_.self, proposals_.next_seq()};

  // Without a time: the leader writes one into it.
  std::string bytes = WithTimestamp(payload.bytes(), Timestamp(0));
  // A leader that has left its own log has no first try: the write goes to the others.
  if (!IsLeading()) {
    if (auto other = sequence::ForSecondTry(bytes)) bytes = *std::move(other);
  }
  bytes += Sign(id, proposals_.session(), bytes);
  payload = Payload(std::move(bytes));
  proposals_.Push(payload, now_, OwnInterval());
  if (!IsLeading()) pace_.NoteSent(now_, id, proposals_.session());
  HandOver(id, proposals_.session(), payload,
           /*to_all=*/pace_.IsSlow(now_), effects);
  NoteWaiting();
  return id;
}

Payload Engine::Opening() const {
  std::string bytes = WriteOpening(config_.raft.process, proposals_.session(),
                                   disk_.NeedsReadmission());
  bytes +=
      Sign({config_.epoch, config_.self, Seq(0)}, proposals_.session(), bytes);
  return Payload(std::move(bytes));
}

Duration Engine::OwnInterval() const {
  return PeerOf(leader()).way.ResendInterval(config_, proposals_.bytes());
}

Time Engine::LeftOutSince() const {
  Time since = proposals_.IsWaiting() ? proposals_.waiting_since() : kNever;
  for (const auto& [origin, plea] : pleas_) {
    since = std::min(since, plea.since);
  }
  return since;
}

Time Engine::HandOverAt() const {
  const bool has_some = proposals_.IsWaiting() || !pleas_.empty();
  if (!has_some) return kNever;
  // Large ones may take long. But a leader may also read nothing.
  const bool is_on_its_way = !IsLeading() && PeerOf(leader()).way.sends();
  const Time to_all = LeftOutSince() + config_.raft.election_timeout / 2;
  return std::max(std::min(proposals_.sent_at() + proposals_.retry_interval(),
                           to_all > proposals_.sent_at() ? to_all : kNever),
                  is_on_its_way ? LeftOutSince() + 4 * OwnInterval() : Time());
}

void Engine::HandOver(const InstanceId& id, uint32_t life,
                      const Payload& payload, bool to_all, Effects& effects) {
  if (IsLeading()) return TakeIn(id, life, payload, effects);
  // Others may go on without this node in the view that it has left.
  NodeSet to = NodeSet::Of(leader()).With(LineLeader()).Without(config_.self);
  if (to_all || to.empty()) to = configuration_.others();
  effects.send.push_back(
      {to, Tell(sequence::Propose{views_.current(), life}, id, payload)});
}

void Engine::HandOverAll(bool to_all, Effects& effects) {
  proposals_.NoteSent(now_);
  const bool may_write =
      TakesPart() || disk_.is_lost() ||
      configuration_.members().observers.Contains(config_.self);
  if (!may_write) return;
  if (!proposals_.is_open()) {
    HandOver({config_.epoch, config_.self, Seq(0)}, proposals_.session(),
             Opening(), to_all, effects);
  }
  const Session& session = log_.entries().SessionOf(config_.self);
  // Others have to see what is in the log and not decided.
  const Seq has =
      views_.IsNormal() && session.life == proposals_.session() && !to_all
          ? session.seq
          : Seq(0);
  if (proposals_.is_open()) {
    proposals_.Retry(
        has,
        [this](Seq seq, absl::string_view body) {
          return Sign({config_.epoch, config_.self, seq}, proposals_.session(),
                      body);
        },
        [&](Seq seq, const Payload& payload) {
          HandOver({config_.epoch, config_.self, seq}, proposals_.session(),
                   payload, to_all, effects);
        });
  }
  for (const auto& [origin, plea] : pleas_) {
    HandOver({config_.epoch, origin, plea.seq}, plea.life, plea.payload,
             /*to_all=*/false, effects);
  }
}

void Engine::HandlePropose(NodeId from, const Message& message,
                           Effects& effects) {
  const auto propose = ReadNumbers<sequence::Propose>(message.digest);
  const Entry entry{.term = 0,
                    .life = propose.life,
                    .instance = message.instance,
                    .payload = message.payload};
  const InstanceId& id = entry.instance;
  if (validator_.IsMalformed(entry)) {
    return Blame(from, effects);
  }
  if (entry.ListsMembers()) {
    // What the leader passes on would go back to it, and so to and fro.
    if (from != leader()) OrderMembers(entry, effects);
    return;
  }
  // What does not come next was there before, or comes again.
  const bool is_next = validator_.CanFollow(entry, log_.entries().sessions());
  if (!is_next || IsTooSoon(entry)) return;
  const auto known = pleas_.find(id.origin);
  const bool is_known =
      known != pleas_.end() && known->second.life == propose.life &&
      known->second.seq == id.seq && known->second.payload == entry.payload;
  if (!is_known && !validator_.IsSigned(entry)) {
    // Under another list its origin may have had another key, or been a member still.
    if (configuration_.IsVoter() &&
        ListOf(propose.term) == configuration_.number())
      Blame(from, effects);
    return;
  }
  if (IsLeading()) return TakeIn(id, propose.life, entry.payload, effects);
  // The first one that a liar names so is enough. And what an earlier process has said would
  // take turns with this for ever, where both are on their way.
  const bool is_another =
      known != pleas_.end() &&
      (known->second.life > propose.life ||
       (known->second.life == propose.life && known->second.seq == id.seq));
  if (is_known || is_another) return;
  pleas_[id.origin] = {.life = propose.life,
                       .seq = id.seq,
                       .payload = entry.payload,
                       .since = now_};
  if (leader() != from) {
    pace_.NoteSent(now_, id, propose.life);
    HandOver(id, propose.life, entry.payload, /*to_all=*/false, effects);
  }
}

void Engine::TakeIn(const InstanceId& id, uint32_t life, const Payload& payload,
                    Effects& effects) {
  // The room that is left is for the snapshot. And a new log waits until its time is known.
  const bool may_write =
      !wal_.snapshots().IsMakingRoom() && times_.time() != WallTime(0);
  if ((id.seq != Seq(0) && !may_write) || HasTooMuchToDecide()) return;
  if (!wal_.IsViewDurable()) return;  // It might lead this view twice.
  Entry entry{.term = 0, .life = life, .instance = id, .payload = payload};
  if (entry.IsWrite()) {
    const Timestamp time(static_cast<uint64_t>(times_.time().value()));
    entry.payload = Payload(WithTimestamp(payload.bytes(), time));
  }
  if (EndsAt(log_.last_index()) ||
      !validator_.CanFollow(entry, log_.entries().sessions()))
    return;
  OrderNext(std::move(entry), effects);
}

void Engine::NoteOwn(const Entry* last) {
  const Session& session = log_.applied_sessions()[config_.self.value()];
  if (proposals_.is_open() && proposals_.Complete(session.seq))
    proposals_.RestartTimer(now_, OwnInterval());
  const auto change = proposals_.Reconcile(
      session, [&] { return last != nullptr && last->payload == Opening(); });
  if (change == sequence::ProposalQueue::SessionChange::kSuperseded) {
    // Of an earlier process, which knew more than the records that are left.
    OpenAnew(session.life + 1);
  }
}

void Engine::OpenAnew(uint32_t life) {
  // Who is let in may see that by a state alone, and then by its life. It does not know the lives
  // of its lost disk. So it skips some, up to 1,023, by which its own is most likely none of them.
  const uint32_t skipped =
      static_cast<uint32_t>(config_.raft.process * 0x9e3779b97f4a7c15 >> 54);
  proposals_.Renew(life + (disk_.NeedsReadmission() ? skipped : 0), now_);
  proposals_.SignAgain([this](Seq seq, absl::string_view body) {
    return Sign({config_.epoch, config_.self, seq}, proposals_.session(), body);
  });
  proposals_.SetRetryInterval(0);
}

}  // namespace distdb::ordered
