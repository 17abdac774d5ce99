// etcd's Watch service by gRPC, of real nodes.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "node/e2e/etcd_grpc_test_util.h"

namespace distdb {
namespace {

using EtcdWatchTest = EtcdGrpcTest;

class EtcdWatchModesTest
    : public ::testing::WithParamInterface<ReplicationMode>,
      public EtcdGrpcTest {
 protected:
  EtcdWatchModesTest() : EtcdGrpcTest(GetParam()) {}
};

INSTANTIATE_TEST_SUITE_P(Modes, EtcdWatchModesTest,
                         ::testing::Values(RAFT, ORDERED),
                         [](const auto& mode) {
                           return ReplicationMode_Name(mode.param);
                         });

TEST_F(EtcdWatchTest, ANodeThatIsRemovedSendsItsWatchersToOthers) {
  Put(3, "k", "v");
  GrpcTestClient& client = ClientOf(3);
  const int32_t watch = client.Call("/etcdserverpb.Watch/Watch");
  pb::WatchRequest create;
  create.mutable_create_request()->set_key("k");
  client.Say(watch, create.SerializeAsString(), /*is_last=*/false);
  ASSERT_TRUE(Hear(3, watch).created());
  pb::MemberRemoveRequest remove;
  remove.set_id(3);
  pb::MemberRemoveResponse left;
  ASSERT_TRUE(Eventually([&] {
    return Ask(1, "Cluster/MemberRemove", remove, left) == 0;
  })) << why_;
  EXPECT_TRUE(
      Eventually([&] { return !client.Go() || client.At(watch).is_over; }));
  EXPECT_EQ(client.At(watch).why, "etcdserver: server stopped");
}

TEST_F(EtcdWatchTest, ALargeRevisionIsOneResponseOrConsecutiveFragments) {
  constexpr int kKeys = 40;
  for (int i = 0; i < kKeys; ++i)
    Put(2, "k" + std::to_string(100 + i), std::string(300'000, 'v'));
  GrpcTestClient& client = ClientOf(2);
  const int32_t stream = client.Call("/etcdserverpb.Watch/Watch");
  for (const bool fragment : {false, true, true}) {
    pb::WatchRequest request;
    auto& create = *request.mutable_create_request();
    create.set_key("k");
    create.set_range_end("l");
    create.set_prev_kv(true);
    create.set_fragment(fragment);
    client.Say(stream, request.SerializeAsString(), /*is_last=*/false);
    ASSERT_TRUE(Hear(2, stream).created());
  }
  pb::DeleteRangeRequest all;
  all.set_key("k");
  all.set_range_end("l");
  pb::DeleteRangeResponse deleted;
  ASSERT_EQ(Ask(1, "KV/DeleteRange", all, deleted), 0) << why_;
  for (int watches = 0; watches < 3; ++watches) {
    pb::WatchResponse response = Hear(2, stream);
    const int64_t id = response.watch_id();
    EXPECT_EQ(response.fragment(), id != 0);
    int events = 0;
    for (;; response = Hear(2, stream)) {
      ASSERT_EQ(response.watch_id(), id);
      for (const pb::Event& event : response.events()) {
        EXPECT_EQ(event.kv().key(), "k" + std::to_string(100 + events++));
        EXPECT_EQ(event.prev_kv().value().size(), 300'000u);
      }
      if (!response.fragment()) break;
    }
    EXPECT_EQ(events, kKeys);
  }
}

TEST_P(EtcdWatchModesTest, OneStreamHasManyWatches) {
  // Where the watch is: another node may have it later, and would tell of it.
  Put(2, "x", "before");
  GrpcTestClient& client = ClientOf(2);
  const int32_t stream = client.Call("/etcdserverpb.Watch/Watch");
  const auto say = [&](const pb::WatchRequest& request) {
    client.Say(stream, request.SerializeAsString(), /*is_last=*/false);
  };
  pb::WatchRequest create;
  create.mutable_create_request()->set_key("x");
  for (int64_t id = 0; id < 2; ++id) {
    say(create);
    const pb::WatchResponse created = Hear(2, stream);
    EXPECT_TRUE(created.created());
    EXPECT_FALSE(created.canceled());
    EXPECT_EQ(created.watch_id(), id);
  }
  Put(3, "x", "now");
  for (int i = 0; i < 2; ++i) {
    const pb::WatchResponse told = Hear(2, stream);
    ASSERT_EQ(told.events_size(), 1);
    EXPECT_EQ(told.events(0).type(), pb::Event::PUT);
    EXPECT_EQ(told.events(0).kv().value(), "now");
  }
  pb::WatchRequest cancel;
  cancel.mutable_cancel_request()->set_watch_id(0);
  say(cancel);
  EXPECT_TRUE(Hear(2, stream).canceled());
  pb::DeleteRangeRequest gone;
  gone.set_key("x");
  pb::DeleteRangeResponse deleted;
  ASSERT_EQ(Ask(3, "KV/DeleteRange", gone, deleted), 0) << why_;
  const pb::WatchResponse told = Hear(2, stream);
  EXPECT_EQ(told.watch_id(), 1);
  ASSERT_EQ(told.events_size(), 1);
  EXPECT_EQ(told.events(0).type(), pb::Event::DELETE);

  pb::WatchRequest progress;
  progress.mutable_progress_request();
  say(progress);
  const pb::WatchResponse up_to = Hear(2, stream);
  EXPECT_EQ(up_to.watch_id(), -1);
  EXPECT_GE(up_to.header().revision(), told.events(0).kv().mod_revision());

  // What is refused ends no other watch.
  pb::CompactionRequest compact;
  compact.set_revision(up_to.header().revision());
  pb::CompactionResponse compacted;
  ASSERT_EQ(Ask(2, "KV/Compact", compact, compacted), 0) << why_;
  pb::WatchRequest past = create;
  past.mutable_create_request()->set_start_revision(1);
  say(past);
  EXPECT_TRUE(Hear(2, stream).created());
  const pb::WatchResponse refused = Hear(2, stream);
  EXPECT_TRUE(refused.canceled());
  EXPECT_GT(refused.compact_revision(), 1);
  Put(3, "x", "again");
  EXPECT_EQ(Hear(2, stream).watch_id(), 1);
}

}  // namespace
}  // namespace distdb
