#include "core/raft/recovery.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "core/raft/component_test_util.h"
#include "core/raft/engine.h"

namespace distdb::raft {
namespace {

using RaftRecoveryTest = ComponentTest;

TEST_F(RaftRecoveryTest, FindsTheVoteAndNoTruncatedEntry) {
  AppendEntries({1, 1, 1});
  node_.hard.AdvanceTerm(2, effects_);
  node_.hard.VoteFor(NodeId(2), effects_);
  log_.Truncate(1);
  AppendEntries({2});
  const auto state = RecoverState(node_.config, effects_.persist);
  ASSERT_TRUE(state.ok());
  EXPECT_EQ(state->ballot.vote, node_.hard.Ballot().vote);
  EXPECT_EQ(state->entries.last(), 2u);
  effects_.persist.erase(effects_.persist.begin() + 1);
  EXPECT_TRUE(
      absl::IsDataLoss(RecoverState(node_.config, effects_.persist).status()));
}

TEST_F(RaftRecoveryTest, RefusesALogThatIsDamagedOrOfAnotherCluster) {
  const InstanceId id = node_.Instance(Seq(0));
  const auto entry = [&](Index index, const std::string& payload = "") {
    const EntryRecord numbers{1, 1, index > 1 ? 1u : 0u, 0, index};
    return Record{
        {}, RecordKind::kEntry, id, WriteNumbers(numbers), Payload(payload)};
  };
  const auto begin = [&](int nodes) {
    const SnapshotHeader header{{5, 1, log_.entries().sessions()}};
    return Record{{},
                  RecordKind::kSnapshotBegin,
                  id,
                  {},
                  Payload(WriteSnapshotHeader(header, {.nodes = nodes}))};
  };
  const Record end{{}, RecordKind::kSnapshotEnd, id};
  const auto recover = [&](std::vector<Record> records, uint64_t step = 1) {
    for (size_t i = 0; i < records.size(); ++i)
      records[i].token = Token(1 + i * step);
    std::vector<Delivery> recovered;
    return Engine::Create(node_.config, {}, records, recovered).status();
  };
  EXPECT_EQ(recover({begin(3), end, {{}, RecordKind::kMembers, id}, entry(6)}),
            absl::OkStatus());
  EXPECT_TRUE(absl::IsDataLoss(recover({entry(1), entry(2)}, /*step=*/0)));
  const std::vector<std::vector<Record>> logs = {
      {{{}, RecordKind::kBallot, {id.epoch + 1}}},
      {{{}, RecordKind::kBallot, {id.epoch, NodeId(3)}}},
      {{{}, RecordKind::kHeld, id}},
      {begin(0), end},
      {begin(2), end},
      {entry(2)},
      {begin(3), end, entry(1)},
      {entry(0), entry(1)},
      {entry(1), entry(3), entry(1)},
      {entry(1, "no members")}};
  for (size_t i = 0; i < logs.size(); ++i)
    EXPECT_TRUE(absl::IsDataLoss(recover(logs[i]))) << i;
}

}  // namespace
}  // namespace distdb::raft
