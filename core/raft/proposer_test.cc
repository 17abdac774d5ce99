#include "core/raft/proposer.h"

#include <gtest/gtest.h>

#include <string>

#include "core/base/little_endian.h"
#include "core/raft/component_test_util.h"

namespace distdb::raft {
namespace {

using RaftProposerTest = ComponentTest;

TEST_F(RaftProposerTest, RetriesUnlessTheProposalIsStillInTransit) {
  election_.HearLeader(NodeId(1), 1, effects_);
  proposer_.Propose(Payload(std::string("write")), effects_);
  node_.now = proposer_.NextDeadline();
  proposer_.Tick(effects_);
  EXPECT_EQ(TakeSent<Propose>().size(), 2u);
  node_.links.NoteTransit({.peer = NodeId(1), .to_peer = true});
  EXPECT_EQ(proposer_.NextDeadline(), kNever);
}

TEST_F(RaftProposerTest, TheLeaderAppendsARepeatedProposalOnce) {
  Lead();
  const Message opening =
      Tell(Propose{2, 1}, {node_.config.epoch, NodeId(1), Seq(0)});
  proposer_.HandleProposal(NodeId(1), opening, effects_);
  proposer_.HandleProposal(NodeId(1), opening, effects_);
  EXPECT_EQ(log_.last_index(), 2u);
}

TEST_F(RaftProposerTest, TheOpeningOfAnotherProcessOpensNoSession) {
  node_.proposals.Renew(1, node_.now);
  log_.Append({1, 1, node_.Instance(Seq(0)), Payload("another.")}, 1, effects_);
  Lead();
  Acknowledge(1, 2);
  proposer_.NoteApplied(&log_.ApplyNext(), effects_);
  EXPECT_EQ(node_.proposals.session(), 2u);
}

TEST_F(RaftProposerTest, AnOldCopyOfADiskStopsVotingAtItsOwnOpening) {
  node_.proposals.Renew(2, node_.now);
  std::string opening;
  AppendU64(opening, node_.config.raft.process);
  // The longer opening has admitted a later disk.
  log_.Append({1, 1, node_.Instance(Seq(0)), Payload(opening + '\1')}, 1,
              effects_);
  log_.Append({1, 2, node_.Instance(Seq(0)), Payload(opening)}, 1, effects_);
  Sync();
  log_.Commit(2);
  while (log_.CanApply()) proposer_.NoteApplied(&log_.ApplyNext(), effects_);
  EXPECT_FALSE(node_.proposals.is_open());
  EXPECT_EQ(node_.hard.disk(), 0u);
}

}  // namespace
}  // namespace distdb::raft
