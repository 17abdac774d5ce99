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
  const auto nodes = static_cast<Index>(node_.others().size()) + 1;
  const Index window =
      std::clamp<Index>(UncommittedEntriesMax(node_.quorums()) / (2 * nodes), 1,
                        node_.config.window);
  return node_.proposals.HasRoom(window, node_.config.window_bytes_max);
}

std::string Engine::Sign(const InstanceId& id, uint32_t life,
                         absl::string_view content) const {
  const Digest digest = node_.config.digester->Compute(id, content);
  std::string signature;
  AppendSignature(signature, node_.notary().Sign(Purpose::kWrite, life,
                                                 {id.seq.value(), digest}));
  return signature;
}

InstanceId Engine::Propose(Payload payload, Effects& effects) {
  DISTDB_CHECK(Admission().ok() && HasRoom(), "the caller asks first");
  const InstanceId id{node_.config.epoch, node_.self(),
                      node_.proposals.next_seq()};

  // Without a time: the leader writes one into it.
  std::string bytes = WithTimestamp(payload.bytes(), Timestamp(0));
  // A leader that has left its own log has no first try: the write goes to the others.
  if (!node_.IsLeading()) {
    if (auto other = sequence::ForSecondTry(bytes)) bytes = *std::move(other);
  }
  bytes += Sign(id, node_.proposals.session(), bytes);
  payload = Payload(std::move(bytes));
  node_.proposals.Push(payload, node_.now, node_.RetryInterval());
  if (!node_.IsLeading())
    monitor_.pace().NoteSent(node_.now, id, node_.proposals.session());
  HandOver(id, node_.proposals.session(), payload,
           /*to_all=*/monitor_.pace().IsSlow(node_.now), effects);
  NoteWaiting();
  return id;
}

Payload Engine::Opening() const {
  std::string bytes =
      WriteOpening(node_.config.raft.process, node_.proposals.session(),
                   node_.disk.NeedsReadmission());
  bytes += Sign({node_.config.epoch, node_.self(), Seq(0)},
                node_.proposals.session(), bytes);
  return Payload(std::move(bytes));
}

Time Engine::HandOverAt() const {
  const bool has_some =
      node_.proposals.IsWaiting() || !monitor_.forwarded().empty();
  if (!has_some) return kNever;
  // Large ones may take long. But a leader may also read nothing.
  const bool is_on_its_way =
      !node_.IsLeading() && node_.peers.WayTo(node_.leader()).sends();
  const Time to_all =
      monitor_.ProposalPendingSince() + node_.config.raft.election_timeout / 2;
  return std::max(
      std::min(node_.proposals.sent_at() + node_.proposals.retry_interval(),
               to_all > node_.proposals.sent_at() ? to_all : kNever),
      is_on_its_way
          ? monitor_.ProposalPendingSince() + 4 * node_.RetryInterval()
          : Time());
}

void Engine::HandOver(const InstanceId& id, uint32_t life,
                      const Payload& payload, bool to_all, Effects& effects) {
  if (node_.IsLeading()) return TakeIn(id, life, payload, effects);
  // Others may go on without this node in the view that it has left.
  NodeSet to = NodeSet::Of(node_.leader())
                   .With(node_.InstalledLeader())
                   .Without(node_.self());
  if (to_all || to.empty()) to = node_.others();
  effects.send.push_back(
      {to, Tell(sequence::Propose{node_.view(), life}, id, payload)});
}

void Engine::HandOverAll(bool to_all, Effects& effects) {
  node_.proposals.NoteSent(node_.now);
  const bool may_write =
      node_.CanVote() || node_.disk.is_lost() ||
      node_.configuration.members().observers.Contains(node_.self());
  if (!may_write) return;
  if (!node_.proposals.is_open()) {
    HandOver({node_.config.epoch, node_.self(), Seq(0)},
             node_.proposals.session(), Opening(), to_all, effects);
  }
  const Session& session = node_.log.entries().SessionOf(node_.self());
  // Others have to see what is in the log and not decided.
  const Seq has = node_.views.IsNormal() &&
                          session.life == node_.proposals.session() && !to_all
                      ? session.seq
                      : Seq(0);
  if (node_.proposals.is_open()) {
    node_.proposals.Retry(
        has,
        [this](Seq seq, absl::string_view body) {
          return Sign({node_.config.epoch, node_.self(), seq},
                      node_.proposals.session(), body);
        },
        [&](Seq seq, const Payload& payload) {
          HandOver({node_.config.epoch, node_.self(), seq},
                   node_.proposals.session(), payload, to_all, effects);
        });
  }
  for (const auto& [origin, plea] : monitor_.forwarded()) {
    HandOver({node_.config.epoch, origin, plea.seq}, plea.session, plea.payload,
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
  if (node_.validator.IsMalformed(entry)) {
    return node_.ReportMalformed(from, effects);
  }
  if (entry.ListsMembers()) {
    // What the leader passes on would go back to it, and so to and fro.
    if (from != node_.leader()) OrderMembers(entry, effects);
    return;
  }
  // What does not come next was there before, or comes again.
  const bool is_next =
      node_.validator.CanFollow(entry, node_.log.entries().sessions());
  if (!is_next || IsTooSoon(entry)) return;
  const auto known = monitor_.forwarded().find(id.origin);
  const bool is_known = known != monitor_.forwarded().end() &&
                        known->second.session == propose.life &&
                        known->second.seq == id.seq &&
                        known->second.payload == entry.payload;
  if (!is_known && !node_.validator.IsSigned(entry)) {
    // Under another list its origin may have had another key, or been a member still.
    if (node_.configuration.IsVoter() &&
        ListOf(propose.term) == node_.configuration.number())
      node_.ReportMalformed(from, effects);
    return;
  }
  if (node_.IsLeading())
    return TakeIn(id, propose.life, entry.payload, effects);
  // The first one that a liar names so is enough. And what an earlier process has said would
  // take turns with this for ever, where both are on their way.
  const bool is_another =
      known != monitor_.forwarded().end() &&
      (known->second.session > propose.life ||
       (known->second.session == propose.life && known->second.seq == id.seq));
  if (is_known || is_another) return;
  monitor_.Watch(entry);
  if (node_.leader() != from) {
    monitor_.pace().NoteSent(node_.now, id, propose.life);
    HandOver(id, propose.life, entry.payload, /*to_all=*/false, effects);
  }
}

void Engine::TakeIn(const InstanceId& id, uint32_t life, const Payload& payload,
                    Effects& effects) {
  // The room that is left is for the snapshot. And a new log waits until its time is known.
  const bool may_write = !node_.wal.snapshots().IsMakingRoom() &&
                         node_.times.time() != WallTime(0);
  if ((id.seq != Seq(0) && !may_write) || normal_case_.IsWindowFull()) return;
  if (!node_.wal.IsViewDurable()) return;  // It might lead this view twice.
  Entry entry{.term = 0, .life = life, .instance = id, .payload = payload};
  if (entry.IsWrite()) {
    const Timestamp time(static_cast<uint64_t>(node_.times.time().value()));
    entry.payload = Payload(WithTimestamp(payload.bytes(), time));
  }
  if (node_.ConfigurationEndsAt(node_.log.last_index()) ||
      !node_.validator.CanFollow(entry, node_.log.entries().sessions()))
    return;
  normal_case_.OrderEntry(std::move(entry), effects);
}

void Engine::NoteOwn(const Entry* last) {
  const Session& session = node_.log.applied_sessions()[node_.self().value()];
  if (node_.proposals.is_open() && node_.proposals.Complete(session.seq))
    node_.proposals.RestartTimer(node_.now, node_.RetryInterval());
  const auto change = node_.proposals.Reconcile(
      session, [&] { return last != nullptr && last->payload == Opening(); });
  if (change == sequence::ProposalQueue::SessionChange::kSuperseded) {
    // Of an earlier process, which knew more than the records that are left.
    OpenAnew(session.life + 1);
  }
}

void Engine::OpenAnew(uint32_t life) {
  // Who is let in may see that by a state alone, and then by its life. It does not know the lives
  // of its lost disk. So it skips some, up to 1,023, by which its own is most likely none of them.
  const uint32_t skipped = static_cast<uint32_t>(
      node_.config.raft.process * 0x9e3779b97f4a7c15 >> 54);
  node_.proposals.Renew(life + (node_.disk.NeedsReadmission() ? skipped : 0),
                        node_.now);
  node_.proposals.SignAgain([this](Seq seq, absl::string_view body) {
    return Sign({node_.config.epoch, node_.self(), seq},
                node_.proposals.session(), body);
  });
  node_.proposals.SetRetryInterval(0);
}

}  // namespace distdb::ordered
