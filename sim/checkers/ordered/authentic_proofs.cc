#include "sim/checkers/ordered/authentic_proofs.h"

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/ordered/messages.h"
#include "core/replica.h"
#include "sim/checkers/ordered/safe_logs.h"

namespace distdb::sim {
namespace {

// Of a SEAL, a CHOICE or a SAFE, which begin alike.
auto HeadOf(const Message& message) {
  const auto [view, index] = ReadNumbers<ordered::Seal>(message.digest);
  ByteReader reader(message.payload.bytes());
  return std::tuple(view, index, ordered::ReadDigest(reader));
}

}  // namespace

bool AuthenticProofs::IsInstallable(View view, const ordered::Place& place) {
  const auto found = configurations_.find(ordered::ListOf(view));
  if (found == configurations_.end()) return false;
  const auto& [voters, start] = found->second;
  if (view <= ordered::FirstViewOf(found->first))
    return view == ordered::FirstViewOf(found->first) && place == start;
  const NodeSet endorsers = endorsers_[{view, place.index, place.digest}];
  const NodeSet support = voters.Where([&](NodeId voter) {
    return endorsers.Contains(voter) || !population().honest.Contains(voter);
  });
  return support.size() > ordered::Quorums(voters).faults;
}

const char* AuthenticProofs::JudgeWitness(const ordered::Witness& witness,
                                          View view) {
  if (witness.view >= view ||
      ordered::ListOf(witness.view) != ordered::ListOf(view) ||
      !IsInstallable(witness.view, witness.begun))
    return "counts a view-change message that reports a view that cannot have "
           "been installed";
  const ordered::Place& head = witness.ordered;
  if (!witness.accepted.empty() && witness.LastPlace() != head)
    return "counts entries that the leader's signature does not cover";
  const NodeId leader =
      ordered::Quorums(configurations_.at(ordered::ListOf(view)).voters)
          .LeaderOf(witness.view);
  const bool is_sealed =
      head.index == 0 || head == witness.begun ||
      !population().honest.Contains(leader) ||
      sealed_.contains({witness.view, head.index, head.digest});
  return is_sealed ? nullptr : "counts a log that its leader has never signed";
}

const char* AuthenticProofs::JudgeProposal(const Message& proposal,
                                           const ordered::Inspector& engine) {
  const auto [view, index] = ReadNumbers<ordered::Choice>(proposal.digest);
  const ordered::Notary notary = engine.notary();
  ByteReader reader(proposal.payload.bytes());
  const ordered::Place head = ordered::ReadSigned(index, reader).place;
  std::vector<ordered::Witness> witnesses;
  NodeSet unseen = notary.quorums.voters;
  while (reader.ok() && reader.remaining() > 0) {
    const NodeId voter(reader.ReadU8());
    const std::string statement(reader.ReadBytes(reader.ReadU32()));
    if (voter.value() >= nodes_.size() || !unseen.Contains(voter))
      return "counts a view-change message twice, or one from a node that is "
             "not a voter";
    unseen.Erase(voter);
    const auto witness = ordered::ReadStatement(notary, voter, view, statement);
    if (!witness.has_value() ||
        (population().honest.Contains(voter) &&
         !statements_.contains({voter, view, statement})))
      return "counts a forged view-change message";
    if (const char* const wrong = JudgeWitness(*witness, view)) return wrong;
    witnesses.push_back(*witness);
  }
  const auto contains = [&](const ordered::Place& place) {
    const Digest* const digest = engine.At(head, place.index);
    // What it has compacted is committed. It keeps the last digest of that, which may prove
    // an equivocation.
    return place.index == 0 || place.index < engine.chain().base() ||
           (digest != nullptr && *digest == place.digest);
  };
  // The node may have installed another log in the same step.
  if (engine.At(head, head.index) == nullptr ||
      IsSafeBySpecification(notary.quorums, witnesses, contains))
    return nullptr;
  return "endorses a log that the view-change messages do not prove safe";
}

const char* AuthenticProofs::JudgeSent(NodeId id, const Message& message,
                                       bool is_held, const Replica& replica) {
  const ordered::Inspector engine(replica.replicator());
  Node& node = nodes_[id.value()];
  const View view = ReadNumbers<ordered::Left>(message.digest).view;
  const bool is_early = !is_held && view == node.entered.first &&
                        node.entered.second > node.durable;
  const bool may_vote = node.could_vote || engine.CanVote();
  switch (message.kind) {
    case MessageKind::kLooked:
      return may_vote ? nullptr
                      : "answers a read round although it may not vote";
    case MessageKind::kLeft:
      statements_.emplace(id, view, message.payload.bytes());
      if (!may_vote)
        return "sends a view-change message although it may not vote";
      return is_early ? "announces a view change that is not durable" : nullptr;
    case MessageKind::kAccept: {
      const std::pair lock(view,
                           ReadNumbers<ordered::Accept>(message.digest).locked);
      return lock == node.locked.first && node.locked.second > node.durable
                 ? "announces a lock that is not durable"
                 : nullptr;
    }
    case MessageKind::kChoice:
      node.proposals[view].assign(1, message);
      sealed_.insert(HeadOf(message));
      return is_early || view > node.entered.first
                 ? "sends a new-view proposal for a view that it could lead "
                   "again after a restart"
                 : nullptr;
    case MessageKind::kSeal:
      sealed_.insert(HeadOf(message));
      return nullptr;
    case MessageKind::kSafe: {
      endorsers_[HeadOf(message)].Insert(id);
      // Those that are not held back are repeated, or end a configuration.
      if (!is_held) return nullptr;
      const char* wrong = "endorses a log that was never proposed";
      for (const Message& proposal : node.proposals[view]) {
        if (wrong != nullptr && HeadOf(proposal) == HeadOf(message))
          wrong = JudgeProposal(proposal, engine);
      }
      return wrong;
    }
    default:
      return nullptr;
  }
}

const char* AuthenticProofs::JudgeAppended(const Receive& received,
                                           const ordered::Inspector& engine) {
  const View view = engine.begun().view;
  const auto order = ReadNumbers<ordered::Order>(received.message.digest);
  if (order.asked == 0 &&
      (order.view != view ||
       received.from != engine.notary().quorums.LeaderOf(view)))
    return "appends an entry that the leader of its view has not ordered";
  const sequence::Log& log = engine.log();
  for (ordered::Index index = log.last() - 1; index > engine.applied();
       --index) {
    if (log.At(index).ListsMembers())
      return "appends an entry after a reconfiguration";
  }
  return nullptr;
}

void AuthenticProofs::NoteRecords(Node& node, const Event& event,
                                  const Effects& effects) {
  if (const auto* persisted = std::get_if<Persisted>(&event))
    node.durable = persisted->token;
  for (const Record& record : effects.persist) {
    if (record.kind == RecordKind::kView) {
      const View view = ReadNumbers<ordered::ViewRecord>(record.digest).view;
      if (view > node.entered.first) node.entered = {view, record.token};
    } else if (record.kind == RecordKind::kSealed) {
      const auto seal = ReadNumbers<ordered::SealRecord>(record.digest);
      const std::pair lock(seal.view, seal.locked);
      if (seal.locked > 0 && lock > node.locked.first)
        node.locked = {lock, record.token};
    }
  }
}

void AuthenticProofs::OnState(Time at, NodeId id, const Event& event,
                              const Effects& effects, const Replica& replica) {
  const ordered::Inspector engine(replica.replicator());
  const ordered::Beginning& installed = engine.begun();
  const auto expect = [&](const char* wrong) {
    if (wrong != nullptr) Defer(Property::kAuthenticProofs, at, id, wrong);
  };
  Node& node = nodes_[id.value()];
  // A lock that a new process has recovered is durable.
  if (node.installed == 0)
    node.locked.first = {installed.view, engine.locked()};
  NoteRecords(node, event, effects);
  const bool is_new_view =
      std::exchange(node.installed, installed.view) != installed.view;
  if (const auto* received = std::get_if<Receive>(&event)) {
    const Message& message = received->message;
    if (message.kind == MessageKind::kChoice)
      node.proposals[std::get<View>(HeadOf(message))].push_back(message);
    if (message.kind == MessageKind::kOrder && !is_new_view &&
        engine.log().last() > node.last && !engine.IsLeading())
      expect(JudgeAppended(*received, engine));
  }
  for (const Envelope& each : effects.send)
    expect(JudgeSent(id, each.message, /*is_held=*/false, replica));
  for (const Envelope& each : effects.send_after_persist)
    expect(JudgeSent(id, each.message, /*is_held=*/true, replica));
  if (is_new_view) {
    const ordered::Notary notary = engine.notary();
    if (notary.first != nullptr)
      configurations_.try_emplace(
          replica.replicator().AppliedMembers()->number,
          Configuration{notary.quorums.voters, notary.first->place});
    node.proposals.erase(node.proposals.begin(),
                         node.proposals.lower_bound(installed.view));
    if (!IsInstallable(installed.view, installed.place))
      expect("installs a view that too few voters have endorsed");
  }
  node.last = engine.log().last();
  node.could_vote = engine.CanVote();
}

}  // namespace distdb::sim
