#include "core/ordered/peers.h"

#include <gtest/gtest.h>

#include "core/ordered/component_test_util.h"

namespace distdb::ordered {
namespace {

using PeersTest = ComponentTest;

TEST_F(PeersTest, AReportOutlivesItsLinkAndNeverGoesBack) {
  Peers& peers = node_.peers;
  for (const NodeId peer : node_.others())
    peers.NoteCommitIndex(peer, peer.value());
  EXPECT_TRUE(peers.IsAnyBehind(2));
  peers.SetLink(NodeId(1), false);
  EXPECT_FALSE(peers.IsAnyBehind(2));
  peers.NoteCommitIndex(NodeId(1), 0);
  EXPECT_EQ(peers.CommitIndexOf(NodeId(1)), 1u);
}

}  // namespace
}  // namespace distdb::ordered
