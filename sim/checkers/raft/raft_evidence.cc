#include "sim/checkers/raft/raft_evidence.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/raft/messages.h"
#include "core/replica.h"

namespace distdb::sim {

void RaftEvidence::NoteReceived(Node& node, const Receive& received) {
  const Digest& numbers = received.message.digest;
  const auto raise = [&](Reports& reports, const auto& answer, uint64_t value) {
    if (answer.term != node.term || answer.disk == 0) return;
    uint64_t& highest = reports[received.from];
    highest = std::max(highest, value);
  };
  switch (received.message.kind) {
    case MessageKind::kVoted:
      return raise(node.votes, ReadNumbers<raft::Voted>(numbers), 1);
    case MessageKind::kAppended: {
      const auto appended = ReadNumbers<raft::Appended>(numbers);
      return raise(node.acknowledged, appended, appended.index);
    }
    case MessageKind::kHeard: {
      const auto heard = ReadNumbers<raft::Heard>(numbers);
      return raise(node.answered_rounds, heard, heard.round);
    }
    case MessageKind::kRead: {
      const auto read = ReadNumbers<raft::Read>(numbers);
      node.reads.try_emplace({received.from, read.life, read.ticket},
                             node.round);
      return;
    }
    default:
      return;
  }
}

const char* RaftEvidence::Judge(NodeId self, Node& node,
                                const raft::Engine& engine,
                                const Effects& effects) {
  const Members& members = *engine.LastMembers();
  // The step may also have changed the voters.
  const auto has_majority = [&](Reports& reports, uint64_t value) {
    const auto among = [&](NodeSet voters) {
      return voters
                 .Where([&](NodeId each) {
                   return each == self || reports[each] >= value;
                 })
                 .size() > voters.size() / 2;
    };
    return among(members.voters) || among(node.voters);
  };
  const auto has_committed_in_term = [&] {
    return engine.log().TermAt(engine.commit()) == node.term;
  };
  if (!node.leads && !has_majority(node.votes, 1))
    return "leads without the votes of a majority";
  if (node.leads && engine.commit() > node.commit &&
      !has_majority(node.acknowledged, engine.commit()))
    return "commits an entry that no majority has acknowledged";
  if (node.leads && members.number > node.configuration) {
    int uncommitted = 0;
    for (raft::Index index = engine.commit() + 1; index <= engine.log().last();
         ++index) {
      if (engine.log().At(index).ListsMembers()) ++uncommitted;
    }
    if (uncommitted > 1) return "has two uncommitted configurations";
    if (!has_committed_in_term())
      return "reconfigures before it has committed an entry";
  }
  for (const auto& [to, message] : effects.send) {
    if (message.kind == MessageKind::kHeartbeat) {
      node.round = std::max(node.round,
                            ReadNumbers<raft::Heartbeat>(message.digest).round);
    }
    if (message.kind != MessageKind::kReadAt) continue;
    const auto grant = ReadNumbers<raft::ReadAt>(message.digest);
    if (!has_committed_in_term())
      return "grants a read before it has committed an entry";
    if (!has_majority(node.answered_rounds,
                      node.reads[{*to.begin(), grant.life, grant.ticket}] + 1))
      return "grants a read without confirming its leadership";
  }
  return nullptr;
}

void RaftEvidence::OnState(Time at, NodeId id, const Event& event,
                           const Effects& effects, const Replica& replica) {
  const auto& engine = static_cast<const raft::Engine&>(replica.replicator());
  const auto fail = [&](absl::string_view what) {
    Defer(Property::kQuorumEvidence, at, id,
          absl::StrCat(what, " in term ", engine.term()));
  };
  Node& node = nodes_[id.value()];
  const bool is_new_term = node.term != engine.term();
  if (is_new_term) node = {.term = engine.term()};
  if (const auto* received = std::get_if<Receive>(&event)) {
    NoteReceived(node, *received);
    for (const Envelope& sent : effects.send_after_persist) {
      if (sent.message.kind == MessageKind::kVoted &&
          ReadNumbers<raft::Vote>(received->message.digest).term != node.term)
        fail("votes for a node that has not requested a vote");
    }
  }
  const std::optional<NodeId> leader = engine.leader();
  const bool may_commit = node.leads || leader == id || is_new_term ||
                          effects.installed.has_value() ||
                          std::holds_alternative<Receive>(event);
  if (engine.commit() > node.commit && !may_commit)
    fail("advances its commit index on its own as a follower");
  if (leader == id) {
    leaders_.try_emplace(node.term, id);
    if (const char* const wrong = Judge(id, node, engine, effects)) fail(wrong);
  } else if (leader.has_value() &&
             !population().with_old_machine.Contains(*leader)) {
    const auto elected = leaders_.find(node.term);
    if (elected == leaders_.end() || elected->second != *leader)
      fail("follows a node that was not elected");
  }
  node.leads = leader == id;
  node.commit = engine.commit();
  node.configuration = engine.LastMembers()->number;
  node.voters = engine.LastMembers()->voters;
}

}  // namespace distdb::sim
