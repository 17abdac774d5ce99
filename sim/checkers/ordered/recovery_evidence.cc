#include "sim/checkers/ordered/recovery_evidence.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "core/ordered/messages.h"
#include "core/replica.h"

namespace distdb::sim {

void RecoveryEvidence::OnStart(Time /*at*/, NodeId id,
                               absl::Span<const Record> records) {
  processes_[id.value()] = {};
  Promises& promises = promises_[id.value()];
  if (records.empty() && promises.has_session)
    promises = {.forgotten = promises.voted_in};
}

const char* RecoveryEvidence::JudgeSent(NodeId id, const Effects& effects) {
  Promises& promises = promises_[id.value()];
  for (const auto* sent : {&effects.send, &effects.send_after_persist}) {
    for (const auto& [to, message] : *sent) {
      if (message.kind == MessageKind::kSafe)
        endorsers_[ReadNumbers<ordered::Safe>(message.digest).view].Insert(id);
    }
  }
  // What is held back may never leave.
  for (const auto& [to, message] : effects.send) {
    if (message.kind == MessageKind::kLeft) {
      promises.left_for = std::max(
          promises.left_for, ReadNumbers<ordered::Left>(message.digest).view);
    } else if (message.kind == MessageKind::kAccept) {
      const auto vote = ReadNumbers<ordered::Accept>(message.digest);
      // The others only report a commit.
      if (vote.index <= vote.decided) continue;
      if (vote.view <= promises.forgotten)
        return "votes in a view in which its lost disk has voted";
      promises.voted_in = std::max(promises.voted_in, vote.view);
    }
  }
  return nullptr;
}

const char* RecoveryEvidence::JudgeCheckpoint(
    Process& process, const ordered::Inspector& engine) {
  const ordered::StateTransfer& transfer = engine.transfer();
  if (std::exchange(process.is_writing, transfer.IsWriting()) ||
      !process.is_writing)
    return nullptr;
  const ordered::Quorums quorums = engine.notary().quorums;
  const auto are_enough = [&](const auto& each) {
    return (each.second & quorums.voters).size() > quorums.faults;
  };
  return absl::c_any_of(
             process.attesters[transfer.download().state.place.index],
             are_enough)
             ? nullptr
             : "takes a checkpoint that too few voters have attested";
}

const char* RecoveryEvidence::JudgeConfiguration(NodeId id,
                                                 const Effects& effects,
                                                 const Replica& replica) {
  Process& process = processes_[id.value()];
  const Members& applied = *replica.replicator().AppliedMembers();
  const NodeSet voters = std::exchange(process.voters, applied.voters);
  const std::optional<uint32_t> before =
      std::exchange(process.configuration, applied.number);
  if (!before.has_value() || *before + 1 != applied.number ||
      effects.installed.has_value())
    return nullptr;
  const NodeSet endorsers =
      endorsers_[ordered::FirstViewOf(applied.number)].With(id);
  const NodeSet support = voters.Where([&](NodeId voter) {
    return endorsers.Contains(voter) || !population().honest.Contains(voter);
  });
  return support.size() > ordered::Quorums(voters).faults
             ? nullptr
             : "starts a configuration that too few voters have endorsed";
}

void RecoveryEvidence::OnState(Time at, NodeId id, const Event& event,
                               const Effects& effects, const Replica& replica) {
  const ordered::Inspector engine(replica.replicator());
  const auto expect = [&](const char* wrong) {
    if (wrong != nullptr) Defer(Property::kQuorumEvidence, at, id, wrong);
  };
  Process& process = processes_[id.value()];
  Promises& promises = promises_[id.value()];
  const auto* const received = std::get_if<Receive>(&event);
  if (received != nullptr && received->message.kind == MessageKind::kVouch) {
    const Message& message = received->message;
    process
        .attesters[ReadNumbers<ordered::Vouch>(message.digest).index]
                  [std::string(message.payload.bytes())]
        .Insert(received->from);
  }
  const bool has_started = !process.configuration.has_value();
  if (has_started && population().honest.Contains(id) &&
      engine.view() < std::max(promises.left_for, promises.voted_in))
    expect("restarts in a view that it has promised to leave");
  promises.has_session = promises.has_session ||
                         (engine.CanVote() && engine.HasCommittedSession());
  expect(JudgeSent(id, effects));
  expect(JudgeCheckpoint(process, engine));
  expect(JudgeConfiguration(id, effects, replica));
}

}  // namespace distdb::sim
