#include "core/ordered/attestations.h"

#include <gtest/gtest.h>

#include "core/ordered/component_test_util.h"

namespace distdb::ordered {
namespace {

using AttestationsTest = ComponentTest;

TEST_F(AttestationsTest, OneVoterAloneProvesNothing) {
  for (const int voter : {3, 3, 2}) {
    EXPECT_EQ(attestations_.FindBest(), nullptr);
    EXPECT_FALSE(attestations_.Contradict(5, Payload("own")));
    EXPECT_FALSE(attestations_.AreNeededEntriesCompacted());
    attestations_.Add(NodeId(voter), {5, 1, Payload("theirs")});
    attestations_.NoteCompacted(NodeId(voter), 5);
  }
  EXPECT_NE(attestations_.FindBest(), nullptr);
  EXPECT_TRUE(attestations_.Contradict(5, Payload("own")));
  EXPECT_TRUE(attestations_.AreNeededEntriesCompacted());
}

TEST_F(AttestationsTest, RepeatedOnesMakeANodeAskItsPeersOncePerInterval) {
  const auto add = [&] {
    return attestations_.Add(NodeId(1), {5, 1, Payload("state")});
  };
  EXPECT_TRUE(add());
  EXPECT_FALSE(add());
  Pass(node_.RetryInterval());
  EXPECT_TRUE(add());
}

}  // namespace
}  // namespace distdb::ordered
