// In mode broadcast, a write can be lost together with the only node that holds it.

#include "core/client/command.h"
#include "core/config.h"
#include "core/protocol/message.h"
#include "core/testing/cluster.h"
#include "core/transfer/transfer.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

// Nodes 1 and 2 learn only the write's version, and then confirm it to each other.
TEST(LostWriteTest, ReadsDoNotWaitForItForEver) {
  testing::Cluster cluster(
      3, [](Config& config) { config.mode = Mode::kBroadcast; });
  cluster.Put(0, "key", "old");
  cluster.Run();
  const auto drop = [&](MessageKind kind) {
    cluster.DropWhere([kind](const testing::InFlight& sent) {
      return sent.message.kind == kind;
    });
  };
  const auto run_until_transferring = [&](bool wanted) {
    const auto is_so = [&](int node) {
      return cluster.replica(node).transfer().progress().has_value() == wanted;
    };
    for (int i = 0; i < 1'000 && !(is_so(1) && is_so(2)); ++i)
      cluster.Run(10 * kMillisecond);
  };
  drop(MessageKind::kCompared);
  for (const int node : {1, 2}) {
    cluster.Crash(node);
    cluster.LoseDisk(node);
  }
  for (const int node : {1, 2}) cluster.Restart(node);
  run_until_transferring(true);
  drop(MessageKind::kSend);
  cluster.Put(0, "key", "lost");
  run_until_transferring(false);
  cluster.Crash(0);
  cluster.DropWhere(nullptr);
  for (const int node : {1, 2})
    ASSERT_TRUE(cluster.replica(node).transfer().doubts().IsAbout("key"));

  cluster.Run(300 * kSecond);
  for (const int node : {1, 2})
    EXPECT_TRUE(cluster.Call(node, Get{"key"}).status.ok());
}

}  // namespace
}  // namespace distdb
