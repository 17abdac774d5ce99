#include "core/raft/replication.h"

#include <gtest/gtest.h>

#include "core/raft/component_test_util.h"

namespace distdb::raft {
namespace {

using ReplicationTest = ComponentTest;

TEST_F(ReplicationTest, CommitsOnlyItsOwnTermAndOnlyByAdmittedDisks) {
  AppendEntries({1});
  Lead();
  EXPECT_FALSE(Acknowledge(1, 1));
  EXPECT_FALSE(Acknowledge(2, 2, /*disk=*/0));
  EXPECT_TRUE(Acknowledge(1, 2));
}

TEST_F(ReplicationTest, AFollowerWithLessThanItAcknowledgedStopsCounting) {
  Lead();
  Acknowledge(1, 1);
  replication_.SendHeartbeat(effects_);
  EXPECT_FALSE(replication_.HandleHeard(
      NodeId(1), {.disk = 1, .round = 1, .durable = 0}, effects_));
  EXPECT_FALSE(replication_.Counts(NodeId(1)));
  EXPECT_EQ(TakeSent<Denied>().at(0).lost_disk, 1u);
}

TEST_F(ReplicationTest, AReplacedDiskNeitherCommitsNorKeepsTheLeaderInOffice) {
  const Payload readmission(std::string(sequence::kOpeningBytes + 1, 1));
  log_.Append({1, 1, {Epoch(1), NodeId(1)}, readmission}, 1, effects_);
  Lead();
  Pass(kSecond);
  EXPECT_FALSE(Acknowledge(1, 2, /*disk=*/1));
  EXPECT_FALSE(replication_.HasQuorum(kSecond));
  EXPECT_TRUE(Acknowledge(1, 2, /*disk=*/2));
}

}  // namespace
}  // namespace distdb::raft
