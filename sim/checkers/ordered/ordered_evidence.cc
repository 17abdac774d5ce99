#include "sim/checkers/ordered/ordered_evidence.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "core/ordered/messages.h"
#include "core/replica.h"

namespace distdb::sim {

bool OrderedEvidence::IsCommitProven(NodeId self, Node& node,
                                     const ordered::Inspector& engine) {
  const ordered::Quorums quorums = engine.notary().quorums;
  node.votes[{node.view, self}] = {engine.accepted().index, engine.locked()};
  const auto count = [&](ordered::Index Reached::*reached) {
    return quorums.voters
        .Where([&](NodeId voter) {
          return node.votes[{node.view, voter}].*reached >= engine.decided();
        })
        .size();
  };
  return count(&Reached::accepted) >= quorums.decides ||
         count(&Reached::locked) >= quorums.most ||
         count(&Reached::committed) > quorums.faults;
}

bool OrderedEvidence::ReplaysReconfiguration(const ordered::Inspector& engine) {
  const sequence::Log& log = engine.log();
  return !engine.IsAdmitted() && engine.configuration_index() == 0 &&
         log.Holds(log.last()) && log.At(log.last()).ListsMembers();
}

bool OrderedEvidence::IsReadProven(Node& node, const Replica& replica) {
  const ordered::Inspector engine(replica.replicator());
  const ordered::Quorums quorums = engine.notary().quorums;
  // A ticket has the process in its upper half.
  std::erase_if(node.answers, [&](const auto& round) {
    return static_cast<uint32_t>(round.first) < node.readable;
  });
  const auto has_quorum = [&](NodeSet answers) {
    return (answers.With(replica.config().self) & quorums.voters).size() >=
           quorums.most;
  };
  return has_quorum({}) || absl::c_any_of(node.answers, [&](const auto& round) {
           return has_quorum(round.second);
         });
}

const char* OrderedEvidence::CheckEntries(const Replica& replica) {
  // A longer tail would make a run quadratic. Its first entries were checked as they came.
  constexpr ordered::Index kTailMax = 16;
  const ordered::Inspector engine(replica.replicator());
  const NodeId self = replica.config().self;
  const ordered::Index last = engine.log().last();
  if (!MembersOf(replica.config()).Contains(self) &&
      engine.configuration_index() == 0 && last > 0) {
    return "takes entries without a checkpoint that names its voters";
  }
  if (!replica.Voters().Contains(self) && last <= engine.decided() + kTailMax &&
      engine.LastValid() < last) {
    return "holds an entry that no correct voter would accept";
  }
  return nullptr;
}

const char* OrderedEvidence::CheckVote(Node& node, const Effects& effects,
                                       const Replica& replica) {
  const ordered::Inspector engine(replica.replicator());
  const bool could_vote = std::exchange(node.can_vote, engine.CanVote());
  // A process that starts as a voter may run on an old copy of its disk.
  const bool is_admitted_here = could_vote && node.was_unadmitted;
  node.was_unadmitted = node.was_unadmitted || !node.can_vote;
  // Until its first session is committed, it may have been taken for new although an earlier disk
  // has voted. Then it must be readmitted.
  const bool had_session =
      std::exchange(node.has_session, engine.HasCommittedSession());
  const bool has_switched =
      ordered::ListOf(node.view) != ordered::ListOf(engine.begun().view);
  if (is_admitted_here && !node.can_vote &&
      (had_session || engine.HadSessionBeforeReadmission()) && !has_switched &&
      !effects.installed.has_value() && !replica.AwaitsUpgrade()) {
    return "loses its vote, although it has kept its disk";
  }
  return nullptr;
}

void OrderedEvidence::OnState(Time at, NodeId id, const Event& event,
                              const Effects& effects, const Replica& replica) {
  const ordered::Inspector engine(replica.replicator());
  const auto fail = [&](const char* what) {
    Defer(Property::kQuorumEvidence, at, id, what);
  };
  for (const auto& [accused, proof] : effects.proofs) {
    if (population().honest.Contains(accused))
      Defer(Property::kNoFalseConviction, at, id,
            "has a proof of misbehaviour against a correct leader");
  }
  Node& node = nodes_[id.value()];
  if (const char* const wrong = CheckVote(node, effects, replica)) fail(wrong);
  const bool has_started = node.view == 0;
  const bool has_grown =
      std::exchange(node.last, engine.log().last()) < engine.log().last();
  const bool is_same_view =
      std::exchange(node.view, engine.begun().view) == engine.begun().view;
  const bool has_committed =
      std::exchange(node.commit, engine.decided()) < engine.decided();
  if (const auto* received = std::get_if<Receive>(&event)) {
    const Message& message = received->message;
    if (message.kind == MessageKind::kLooked) {
      const auto round = node.answers.find(
          ReadNumbers<ordered::Looked>(message.digest).ticket);
      if (round != node.answers.end()) round->second.Insert(received->from);
    } else if (message.kind == MessageKind::kOrder ||
               message.kind == MessageKind::kHeader ||
               message.kind == MessageKind::kSlice) {
      if (const char* const wrong = CheckEntries(replica)) fail(wrong);
      if (has_grown && ReplaysReconfiguration(engine))
        fail(
            "has started without data, and replays the end of the first "
            "configuration");
    } else if (message.kind == MessageKind::kAccept) {
      const auto vote = ReadNumbers<ordered::Accept>(message.digest);
      Reached& reached = node.votes[{vote.view, received->from}];
      reached = {std::max(reached.accepted, vote.index),
                 std::max(reached.locked, vote.locked),
                 std::max(reached.committed, vote.decided)};
      if (has_committed && is_same_view && !IsCommitProven(id, node, engine))
        fail("commits without the votes of a quorum in its view");
    }
  }
  Vote& last = last_votes_[id.value()];
  const bool has_last =
      last.view != node.view || (engine.accepted().index >= last.place.index &&
                                 engine.chain().Has(last.place));
  if (has_started && !has_last && last.place.index > engine.decided() &&
      population().honest.Contains(id))
    fail("has lost a vote across a restart");
  // A committed log may replace the one that it has voted for. Their common part stays.
  if (!has_last) {
    const ordered::Index common =
        std::min(last.place.index, engine.accepted_index());
    const Digest* const digest = engine.chain().At(common);
    last = digest == nullptr ? Vote() : Vote{node.view, {common, *digest}};
  }
  for (const auto& [to, message] : effects.send) {
    if (message.kind == MessageKind::kLook)
      node.answers.try_emplace(
          ReadNumbers<ordered::Look>(message.digest).ticket);
    if (message.kind == MessageKind::kAccept &&
        engine.chain().Has(engine.accepted()))
      last = {node.view, engine.accepted()};
  }
  // So may a checkpoint that becomes durable just before a crash.
  if (const ordered::StateTransfer& transfer = engine.transfer();
      transfer.IsWriting()) {
    const ordered::Place& committed = transfer.download().state.place;
    if (committed.index <= last.place.index && !engine.chain().Has(committed))
      last = Vote();
  }
  const bool has_applied_own =
      effects.restored.has_value() || replica.IsApplying() ||
      absl::c_any_of(effects.delivered, [id](const Delivery& each) {
        return each.instance.origin == id;
      });
  // An answer is counted before the same step applies anything.
  const auto* const received = std::get_if<Receive>(&event);
  const bool is_answer =
      received != nullptr && received->message.kind == MessageKind::kLooked;
  const bool was_reconfiguring =
      std::exchange(node.is_reconfiguring, engine.IsReconfiguring());
  const bool must_wait =
      node.is_reconfiguring && (was_reconfiguring || !is_answer);
  const uint64_t readable = replica.replicator().ReadableUpTo();
  if (std::exchange(node.readable, readable) < readable && is_same_view &&
      !has_applied_own && (must_wait || !IsReadProven(node, replica)))
    fail("serves a read without responses from a quorum");
}

}  // namespace distdb::sim
