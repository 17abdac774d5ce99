// etcd's API by gRPC, of real nodes, as etcdctl and Go's client use it.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "net/http/grpc_test_client.h"
#include "net/resp/client.h"
#include "net/socket.h"
#include "net/stream.h"
#include "net/tls/sha256.h"
#include "node/config/client_users.h"
#include "node/e2e/etcd_grpc_test_util.h"
#include "node/etcd/rpc.pb.h"
#include "node/testing/files.h"
#include "node/testing/http_client.h"
#include "node/testing/program.h"
#include "node/testing/temp_dir.h"
#include "node/testing/test_cluster.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

class EtcdGrpcModesTest : public ::testing::WithParamInterface<ReplicationMode>,
                          public EtcdGrpcTest {
 protected:
  EtcdGrpcModesTest() : EtcdGrpcTest(GetParam()) {}
};

INSTANTIATE_TEST_SUITE_P(Modes, EtcdGrpcModesTest,
                         ::testing::Values(RAFT, ORDERED),
                         [](const auto& mode) {
                           return ReplicationMode_Name(mode.param);
                         });

class EtcdGrpcOrderedTest : public EtcdGrpcTest {
 protected:
  EtcdGrpcOrderedTest() : EtcdGrpcTest(ORDERED) {}
};

TEST_P(EtcdGrpcModesTest, WhatIsPutAtOneNodeIsReadAtAnother) {
  Put(1, "a", std::string("\0\xff", 2));
  Put(1, "b", "2");
  pb::RangeRequest range;
  range.set_key("a");
  range.set_range_end("c");
  range.set_limit(1);
  pb::RangeResponse found;
  ASSERT_EQ(Ask(2, "KV/Range", range, found), 0) << why_;
  EXPECT_EQ(found.count(), 2);
  EXPECT_TRUE(found.more());
  ASSERT_EQ(found.kvs_size(), 1);
  EXPECT_EQ(found.kvs(0).value(), std::string("\0\xff", 2));
  EXPECT_GT(found.kvs(0).mod_revision(), 0);

  // Of two who want to change the same version one does.
  pb::TxnRequest change;
  pb::Compare& compare = *change.add_compare();
  compare.set_key("a");
  compare.set_target(pb::Compare::MOD);
  compare.set_mod_revision(found.kvs(0).mod_revision());
  pb::PutRequest& put = *change.add_success()->mutable_request_put();
  put.set_key("a");
  put.set_value("new");
  change.add_failure()->mutable_request_range()->set_key("a");
  pb::TxnResponse first;
  pb::TxnResponse second;
  ASSERT_EQ(Ask(3, "KV/Txn", change, first), 0) << why_;
  ASSERT_EQ(Ask(2, "KV/Txn", change, second), 0) << why_;
  EXPECT_TRUE(first.succeeded());
  EXPECT_FALSE(second.succeeded());
  ASSERT_EQ(second.responses_size(), 1);
  EXPECT_EQ(second.responses(0).response_range().kvs(0).value(), "new");

  pb::DeleteRangeRequest all;
  all.set_key("a");
  all.set_range_end("c");
  pb::DeleteRangeResponse deleted;
  ASSERT_EQ(Ask(1, "KV/DeleteRange", all, deleted), 0) << why_;
  EXPECT_EQ(deleted.deleted(), 2);

  pb::StatusResponse status;
  ASSERT_EQ(Ask(1, "Maintenance/Status", pb::StatusRequest(), status), 0);
  EXPECT_GE(status.leader(), 1u);
  EXPECT_GT(status.raftindex(), 0u);
  // Nodes tell each other where their clients reach them.
  pb::MemberListResponse list;
  EXPECT_TRUE(Eventually([&] {
    list.Clear();
    return Ask(2, "Cluster/MemberList", pb::MemberListRequest(), list) == 0 &&
           list.members_size() == (GetParam() == ORDERED ? 4 : 3) &&
           list.members(0).clienturls_size() == 1 &&
           list.members(2).clienturls_size() == 1;
  })) << list.ShortDebugString();
  for (int member = 1; member <= 3; ++member) {
    EXPECT_EQ(list.members(member - 1).id(), member);
    EXPECT_EQ(list.members(member - 1).clienturls(0),
              "http://" + ToString(HttpEndpoint(cluster_.Told(member))));
  }
}

TEST_P(EtcdGrpcModesTest, AllNodesHaveOneHashForEachRevision) {
  const auto hash_at = [&](int node, int64_t revision) {
    pb::HashKVRequest request;
    request.set_revision(revision);
    pb::HashKVResponse response;
    // It may not have come so far yet.
    EXPECT_TRUE(Eventually([&] {
      return Ask(node, "Maintenance/HashKV", request, response) == 0;
    })) << why_;
    return response;
  };
  Put(1, "a", "1");
  const pb::HashKVResponse first = hash_at(1, 0);
  Put(1, "a", "2");
  const pb::HashKVResponse second = hash_at(1, 0);
  EXPECT_NE(first.hash(), second.hash());
  for (const int node : {1, 2, 3}) {
    EXPECT_EQ(hash_at(node, first.hash_revision()).hash(), first.hash());
    EXPECT_EQ(hash_at(node, second.hash_revision()).hash(), second.hash());
  }
}

TEST_F(EtcdGrpcOrderedTest, WhatTheOperatorHasToSignIsRefusedWithTheCommand) {
  Put(1, "a", "1");
  pb::MemberRemoveRequest remove;
  remove.set_id(3);
  pb::MemberRemoveResponse left;
  EXPECT_NE(Ask(1, "Cluster/MemberRemove", remove, left), 0);
  EXPECT_THAT(why_, HasSubstr("`distdb members remove 3`"));
  const int other = cluster_.AwaitLeader() % 4 + 1;
  pb::MoveLeaderRequest move;
  move.set_targetid(other);
  pb::MoveLeaderResponse moved;
  EXPECT_NE(Ask(1, "Maintenance/MoveLeader", move, moved), 0);
  EXPECT_THAT(why_, HasSubstr(absl::StrCat("`distdb lead ", other, "`")));
}

TEST_F(EtcdGrpcTest, AMemberMayBeToldToLeadAndToGo) {
  pb::StatusResponse status;
  for (const uint64_t node : {2, 1, 3}) {
    pb::MoveLeaderRequest move;
    move.set_targetid(node);
    pb::MoveLeaderResponse moved;
    ASSERT_EQ(Ask(1, "Maintenance/MoveLeader", move, moved), 0) << why_;
    ASSERT_EQ(Ask(1, "Maintenance/Status", pb::StatusRequest(), status), 0);
    EXPECT_EQ(status.leader(), node);
  }
  pb::MemberRemoveRequest remove;
  remove.set_id(3);  // It leads.
  pb::MemberRemoveResponse left;
  ASSERT_EQ(Ask(1, "Cluster/MemberRemove", remove, left), 0) << why_;
  ASSERT_EQ(left.members_size(), 2);
  EXPECT_EQ(left.members(1).id(), 2);
  EXPECT_NE(Ask(1, "Cluster/MemberRemove", remove, left), 0);
  EXPECT_EQ(why_, "etcdserver: member not found");
  pb::MemberAddResponse added;
  EXPECT_NE(Ask(1, "Cluster/MemberAdd", pb::MemberAddRequest(), added), 0);
  EXPECT_THAT(why_, HasSubstr("distdb members add"));
}

TEST_F(EtcdGrpcTest, ANodeThatIsExpectedHasNotStartedAndIsNotPromoted) {
  Put(1, "a", "1");
  Program add({DistdbPath(), "members", "add", "--host=127.0.0.4",
               "--dir=" + cluster_.NodeDir(1) + "/..",
               "--addr=" + ToString(cluster_->endpoint(1))});
  pb::MemberListResponse listed;
  ASSERT_TRUE(Eventually([&] {
    return Ask(1, "Cluster/MemberList", pb::MemberListRequest(), listed) == 0 &&
           listed.members_size() == 4;
  })) << add.Err();
  EXPECT_EQ(listed.members(0).name(), "node 1");
  EXPECT_EQ(listed.members(3).name(), "");
  pb::MemberPromoteRequest promote;
  promote.set_id(4);
  pb::MemberPromoteResponse promoted;
  EXPECT_EQ(Ask(1, "Cluster/MemberPromote", promote, promoted), 9);
  EXPECT_THAT(why_, HasSubstr("in sync with leader"));
}

TEST_F(EtcdGrpcTest, AnObserverIsALearnerThatIsNeverPromoted) {
  Put(1, "a", "1");
  // Nobody has reserved its ports, and at 127.0.0.1 a connection may have them.
  Program add({DistdbPath(), "members", "add", "--observer", "--host=127.0.0.4",
               "--dir=" + cluster_.NodeDir(1) + "/..",
               "--addr=" + ToString(cluster_->endpoint(1))});
  ASSERT_TRUE(Eventually([&] { return !add.Out().empty(); })) << add.Err();
  Program observer({DistdbPath(), "serve", cluster_.ConfigFlag(4)});
  ASSERT_EQ(add.Wait().code, 0) << add.Err() << observer.Err();
  pb::MemberPromoteRequest promote;
  promote.set_id(4);
  pb::MemberPromoteResponse promoted;
  EXPECT_EQ(Ask(1, "Cluster/MemberPromote", promote, promoted), 9);
  EXPECT_THAT(why_, HasSubstr("`distdb members remove 4`"));
  Connect(4, observer.Err());
  for (const int node : {1, 4}) {
    pb::StatusResponse status;
    ASSERT_EQ(Ask(node, "Maintenance/Status", pb::StatusRequest(), status), 0)
        << why_;
    EXPECT_EQ(status.islearner(), node == 4);
  }
}

TEST_F(EtcdGrpcTest, WhatThereIsNotIsRefusedWithTheReason) {
  pb::PutRequest request;
  pb::PutResponse answer;
  EXPECT_EQ(Ask(1, "Maintenance/Downgrade", request, answer), 12);
  EXPECT_THAT(why_, HasSubstr("`distdb status`"));
  EXPECT_EQ(Ask(1, "Cluster/MemberUpdate", request, answer), 12);
  EXPECT_THAT(why_, HasSubstr("use `distdb members`"));
  EXPECT_EQ(Ask(1, "Other/Thing", request, answer), 12);
  EXPECT_THAT(why_, HasSubstr("unknown method /etcdserverpb.Other/Thing"));
  EXPECT_EQ(Ask(1, "KV/Put", request, answer), 3);
  EXPECT_EQ(why_, "etcdserver: key is not provided");
  request.set_key("a");
  request.set_lease(7);
  EXPECT_EQ(Ask(1, "KV/Put", request, answer), 5);
  EXPECT_EQ(why_, "etcdserver: requested lease not found");
}

TEST_F(EtcdGrpcTest, ClientsOfANodeThatStartsWaitUntilItKnowsWhoLeads) {
  Put(1, "a", "1");
  cluster_.EndAll(SIGTERM);
  cluster_.Start(1);
  GrpcTestClient client(std::make_unique<PlainStream>(
      StartConnect(HttpEndpoint(cluster_.Told(1))).value()));
  const int32_t call = client.Call("/etcdserverpb.KV/Range");
  pb::RangeRequest range;
  range.set_key("a");
  client.Say(call, range.SerializeAsString(), /*is_last=*/true);
  ASSERT_TRUE(client.Go());
  cluster_.Start(2);
  ASSERT_TRUE(
      Eventually([&] { return !client.Go() || client.At(call).is_over; }));
  ASSERT_EQ(client.At(call).code, 0) << client.At(call).why;
  pb::RangeResponse found;
  ASSERT_TRUE(found.ParseFromString(client.At(call).messages.at(0)));
  EXPECT_EQ(found.kvs(0).value(), "1");
}

// What etcdctl asks of a file, before it keeps it.
bool EndsWithAChecksum(const std::string& file) {
  return file.size() % 512 == Sha256::kBytes;
}

TEST_F(EtcdGrpcTest, ASnapshotIsABackupOfKeysRevisionsAndLeases) {
  pb::LeaseGrantRequest grant;
  grant.set_id(7);
  grant.set_ttl(1'000);
  pb::LeaseGrantResponse granted;
  ASSERT_EQ(Ask(1, "Lease/LeaseGrant", grant, granted), 0) << why_;
  pb::PutRequest put;
  put.set_key("leased");
  put.set_value(std::string(100'000, 'v'));
  put.set_lease(7);
  pb::PutResponse done;
  for (int i = 0; i < 3; ++i) ASSERT_EQ(Ask(1, "KV/Put", put, done), 0);
  Put(1, "other", "1");
  pb::RangeRequest range;
  range.set_key("leased");
  pb::RangeResponse before;
  ASSERT_EQ(Ask(2, "KV/Range", range, before), 0) << why_;

  GrpcTestClient& client = ClientOf(2);
  const int32_t call = client.Call("/etcdserverpb.Maintenance/Snapshot");
  client.Say(call, "", /*is_last=*/true);
  ASSERT_TRUE(
      Eventually([&] { return !client.Go() || client.At(call).is_over; }));
  ASSERT_EQ(client.At(call).code, 0) << client.At(call).why;
  std::string file;
  for (const std::string& message : client.At(call).messages) {
    pb::SnapshotResponse part;
    ASSERT_TRUE(part.ParseFromString(message));
    file += part.blob();
  }
  EXPECT_TRUE(EndsWithAChecksum(file)) << file.size();

  const TempDir dir;
  const std::string path = dir.path() + "/snapshot";
  std::ofstream(path, std::ios::binary) << file;
  // Of which clients know later revisions than that of the snapshot.
  Put(1, "other", "2");
  const Finished restored = RunDistdb(
      {"restore", path, "--force",
       absl::StrCat("--addr=127.0.0.1:", cluster_->endpoint(1).port)});
  ASSERT_EQ(restored.exit, (ChildExit{0, 0})) << restored.err;
  pb::RangeResponse after;
  ASSERT_EQ(Ask(2, "KV/Range", range, after), 0) << why_;
  ASSERT_EQ(after.kvs_size(), 1);
  EXPECT_EQ(after.kvs(0).value(), put.value());
  EXPECT_EQ(after.kvs(0).lease(), 7);
  EXPECT_EQ(after.kvs(0).version(), 3);
  EXPECT_EQ(after.kvs(0).create_revision(), before.kvs(0).create_revision());
  EXPECT_GT(after.kvs(0).mod_revision(), 1'000'000'000);
  range.set_revision(before.header().revision());
  EXPECT_EQ(Ask(2, "KV/Range", range, after), 11);
  EXPECT_EQ(why_, "etcdserver: mvcc: required revision has been compacted");
}

TEST(EtcdGrpcUsersTest, WhereATokenHasEndedClientsReadThatTheyMaySignInAgain) {
  const TempDir dir;
  const Finished init =
      RunDistdb({"init", "--nodes=1", "--base_port=0", "--http_base_port=0",
                 "--mode=raft", "--dir=" + dir.path()});
  ASSERT_EQ(init.exit, (ChildExit{0, 0})) << init.err;
  const std::string config = dir.path() + "/node-1.textproto";
  std::ofstream(config, std::ios::app) << TextOf(MakeUser("app", "secret"));
  const Program node({DistdbPath(), "serve", "--config=" + config});
  ASSERT_TRUE(Eventually([&] {
    return node.Err().find("serving clients on ") != std::string::npos;
  })) << node.Err();
  GrpcTestClient client(std::make_unique<PlainStream>(
      StartConnect(HttpEndpoint(node.Err())).value()));
  const auto ask = [&](const std::string& path,
                       const google::protobuf::MessageLite& request) {
    const int32_t call = client.Call("/etcdserverpb." + path, "ended");
    client.Say(call, request.SerializeAsString(), /*is_last=*/true);
    const GrpcTestClient::Answer& heard = client.At(call);
    EXPECT_TRUE(Eventually([&] {
      return !client.Go() || heard.is_over || !heard.messages.empty();
    }));
    return heard;
  };
  pb::RangeRequest range;
  range.set_key("a");
  EXPECT_EQ(ask("KV/Range", range).why, "etcdserver: invalid auth token");
  pb::WatchRequest create;
  create.mutable_create_request()->set_key("a");
  const GrpcTestClient::Answer watch = ask("Watch/Watch", create);
  ASSERT_EQ(watch.messages.size(), 1);
  pb::WatchResponse refused;
  ASSERT_TRUE(refused.ParseFromString(watch.messages[0]));
  EXPECT_EQ(refused.cancel_reason(),
            "rpc error: code = Unauthenticated desc = etcdserver: invalid auth "
            "token");
}

TEST_F(EtcdGrpcOrderedTest, LeasesDoNotWaitForAMemberThatWasNeverSeen) {
  for (int node = 1; node <= 4; ++node) {
    ASSERT_TRUE(Eventually([&] {
      return HttpGet(HttpEndpoint(cluster_.Told(node)), "/readyz")
          .starts_with("HTTP/1.1 200");
    }));
  }
  cluster_.EndAll(SIGTERM);
  for (const int node : {1, 2, 3}) cluster_.Start(node);
  Put(1, "a", "1");
  pb::LeaseGrantResponse granted;
  EXPECT_EQ(Ask(1, "Lease/LeaseGrant", pb::LeaseGrantRequest(), granted), 0)
      << why_;
}

TEST_P(EtcdGrpcModesTest, AHalfClosedKeepAliveStreamEndsAfterItsAnswers) {
  Put(1, "a", "1");
  GrpcTestClient& client = ClientOf(1);
  const int32_t call = client.Call("/etcdserverpb.Lease/LeaseKeepAlive");
  pb::LeaseKeepAliveRequest request;
  for (const int lease : {1, 2, 3}) {
    request.set_id(lease);
    client.Say(call, request.SerializeAsString(), /*is_last=*/lease == 3);
  }
  ASSERT_TRUE(
      Eventually([&] { return !client.Go() || client.At(call).is_over; }));
  EXPECT_EQ(client.At(call).code, 0) << client.At(call).why;
  EXPECT_EQ(client.At(call).messages.size(), 3u);
}

TEST_P(EtcdGrpcModesTest, ANodeWithoutAQuorumSaysThatItHasNoLeader) {
  Put(1, "a", "1");
  GrpcTestClient& client = ClientOf(1);
  const auto start = [&](const std::string& path, const std::string& request,
                         bool needs_leader) {
    const int32_t call = client.Call(path, "", needs_leader);
    client.Say(call, request, /*is_last=*/true);
    return call;
  };
  const auto end_of = [&](int32_t call) {
    EXPECT_TRUE(
        Eventually([&] { return !client.Go() || client.At(call).is_over; }));
    return client.At(call);
  };
  pb::WatchRequest create;
  create.mutable_create_request()->set_key("a");
  const int32_t watch =
      start("/etcdserverpb.Watch/Watch", create.SerializeAsString(), true);
  ASSERT_TRUE(Hear(1, watch).created());
  for (const int node : {2, 3}) cluster_.Kill(node);
  ASSERT_TRUE(Eventually([&] {
    return cluster_.Counter(1, "nodes_up") == cluster_->nodes() - 2;
  }));

  pb::PutRequest put;
  put.set_key("a");
  EXPECT_EQ(
      end_of(start("/etcdserverpb.KV/Put", put.SerializeAsString(), true)).why,
      "etcdserver: no leader");
  EXPECT_EQ(end_of(watch).why, "etcdserver: no leader");
  EXPECT_THAT(end_of(start("/grpc.health.v1.Health/Check", "", false)).messages,
              ::testing::ElementsAre("\x08\x02"))
      << "NOT_SERVING";
  pb::StatusResponse status;
  ASSERT_EQ(Ask(1, "Maintenance/Status", pb::StatusRequest(), status), 0);
  EXPECT_EQ(status.leader(), 0u);
}

TEST_P(EtcdGrpcModesTest, OnlySerializableTransactionsGoOnWithoutAQuorum) {
  Put(1, "a", "1");
  for (const int node : {2, 3}) cluster_.Kill(node);
  pb::TxnRequest txn;
  txn.add_compare()->set_key("a");  // Its version is 0, which is false.
  pb::TxnResponse response;
  EXPECT_EQ(Ask(1, "KV/Txn", txn, response), 14);

  pb::RangeRequest& range = *txn.add_failure()->mutable_request_range();
  range.set_key("a");
  range.set_serializable(true);
  ASSERT_EQ(Ask(1, "KV/Txn", txn, response), 0) << why_;
  EXPECT_FALSE(response.succeeded());
  EXPECT_EQ(response.responses().at(0).response_range().kvs().at(0).value(),
            "1");
  range.set_revision(response.header().revision() + 1);
  EXPECT_EQ(Ask(1, "KV/Txn", txn, response), 11);

  txn.add_success()->mutable_request_range()->set_key("a");
  EXPECT_EQ(Ask(1, "KV/Txn", txn, response), 14);
}

TEST_F(EtcdGrpcTest, WithoutUsersAuthenticateTellsClientsToGoOn) {
  pb::AuthenticateResponse response;
  EXPECT_EQ(Ask(1, "Auth/Authenticate", pb::AuthenticateRequest(), response),
            9);
  EXPECT_EQ(why_, "etcdserver: authentication is not enabled");
}

TEST_P(EtcdGrpcModesTest, ACommandKeepsALeaseInAScriptAsItDoesAlone) {
  Put(1, "a", "1");
  pb::LeaseGrantRequest grant;
  grant.set_ttl(600);
  pb::LeaseGrantResponse lease;
  ASSERT_EQ(Ask(1, "Lease/LeaseGrant", grant, lease), 0) << why_;
  RespClient redis =
      RespClient::Connect(cluster_->endpoint(1), kTestPatience).value();
  // The value, whether the key has its lease, and whether it expires.
  const auto after = [&](const std::string& command) {
    pb::PutRequest put;
    put.set_key("a");
    put.set_value("1");
    put.set_lease(lease.id());
    pb::PutResponse done;
    EXPECT_EQ(Ask(1, "KV/Put", put, done), 0) << why_;
    const std::vector<std::string> words = absl::StrSplit(command, ' ');
    EXPECT_NE(redis.Call(words, kTestPatience).value().type, RespType::kError);
    pb::RangeRequest range;
    range.set_key("a");
    pb::RangeResponse found;
    EXPECT_EQ(Ask(2, "KV/Range", range, found), 0) << why_;
    return std::tuple(
        found.kvs().at(0).value(), found.kvs(0).lease() != 0,
        redis.Call({"TTL", "a"}, kTestPatience).value().integer > 0);
  };
  EXPECT_EQ(after("INCR a"), std::tuple("2", true, false));
  for (const char* command :
       {"INCR a", "INCRBYFLOAT a 0.5", "APPEND a 2", "SETRANGE a 0 7",
        "EXPIRE a 600", "SET a 2", "SET a 2 NX", "GETSET a 3"}) {
    EXPECT_EQ(after(absl::StrCat("EVAL redis.call(unpack(ARGV)) 0 ", command)),
              after(command))
        << command;
  }
}

TEST_P(EtcdGrpcModesTest, AClusterOfTheFirstFormatIsUpgradedOnce) {
  pb::PutRequest put;
  put.set_key("a");
  pb::PutResponse done;
  cluster_.AwaitLeader();
  ASSERT_EQ(Ask(1, "KV/Put", put, done), 0) << why_;
  EXPECT_EQ(done.header().revision(), 2) << "as in a new etcd";

  const int nodes = GetParam() == RAFT ? 3 : 4;
  cluster_.EndAll(SIGKILL);
  for (int id = 1; id <= nodes; ++id) {
    const std::string path = cluster_.NodeDir(id) + ".textproto";
    WriteFile(path, absl::StrReplaceAll(ReadFile(path),
                                        {{"first_entry_format:", "#"}}));
    EXPECT_THAT(RunDistdb({"serve", cluster_.ConfigFlag(id)}).err,
                HasSubstr("was created with a different first_entry_format"));
    for (const auto& file :
         std::filesystem::directory_iterator(cluster_.NodeDir(id))) {
      if (file.path().filename().string().starts_with("log"))
        std::filesystem::remove(file);
    }
    WriteFile(cluster_.NodeDir(id) + "/founding", "");
  }
  cluster_.StartAll();
  EXPECT_EQ(cluster_.Counter(cluster_.AwaitLeader(), "entry_format"), 1);
  const std::vector<std::string> upgrade = {
      "upgrade", "--dir=" + cluster_.NodeDir(1) + "/.."};
  ASSERT_TRUE(Eventually([&] {
    return RunDistdb(upgrade).exit == ChildExit{0, 0};
  }));
  EXPECT_THAT(RunDistdb(upgrade).err, HasSubstr("has entry format 4"));
  cluster_.EndAll(SIGKILL);
  cluster_.StartAll();
  for (int id = 1; id <= nodes; ++id)
    EXPECT_TRUE(
        Eventually([&] { return cluster_.Counter(id, "entry_format") == 4; }));
}

TEST_F(EtcdGrpcTest, TheLargestPutIsRestoredAndOnlyThenIsTheClusterReady) {
  const std::string value(cluster_.Counter(1, "value_bytes_max") + 520'000,
                          'x');
  Put(1, "large", value);
  Put(1, "expires", value);
  ASSERT_EQ(RespClient::Connect(cluster_->endpoint(1), kTestPatience)
                ->Call({"EXPIRE", "expires", "9000"}, kTestPatience)
                ->integer,
            1);
  const auto addr = [](TestCluster& of) {
    return absl::StrCat("--addr=127.0.0.1:", of->endpoint(1).port);
  };
  const std::string file = cluster_.NodeDir(1) + ".backup";
  ASSERT_EQ(RunDistdb({"backup", file, addr(cluster_)}).exit,
            (ChildExit{0, 0}));
  TestCluster next(1, "http_address: \"127.0.0.1:0\"", RAFT);
  RespClient redis =
      RespClient::Connect(next->endpoint(1), kTestPatience).value();
  // As a restore that was interrupted leaves it.
  ASSERT_EQ(redis.Call({"DISTDB.RESTORE", "BEGIN", "1"}, kTestPatience)->text,
            "OK");
  const auto readiness = [&] {
    return HttpGet(HttpEndpoint(next.Told(1)), "/readyz");
  };
  EXPECT_THAT(readiness(), HasSubstr("[-]restore"));
  EXPECT_THAT(RunDistdb({"status", addr(next)}).out, HasSubstr("healthy: no"));
  const Finished restored = RunDistdb({"restore", file, addr(next), "--force"});
  ASSERT_EQ(restored.exit, (ChildExit{0, 0})) << restored.err;
  EXPECT_TRUE(redis.Call({"GET", "large"}, kTestPatience)->text == value);
  EXPECT_GT(redis.Call({"TTL", "expires"}, kTestPatience)->integer, 8000);
  EXPECT_THAT(readiness(), HasSubstr("200 OK"));
}

TEST_P(EtcdGrpcModesTest, AllNodesKeepTheRetentionThatOneWasGiven) {
  const auto retention = [&](int node, const std::string& flag) {
    return RunDistdb(
        {"retention", flag,
         absl::StrCat("--addr=127.0.0.1:", cluster_->endpoint(node).port)});
  };
  cluster_.AwaitLeader();
  EXPECT_THAT(retention(1, "--max_size=1MiB").err, HasSubstr("no history yet"));
  Put(1, "k", "first");
  const Finished set = retention(1, "--max_size=1MiB");
  ASSERT_EQ(set.exit.code, 0) << set.err;
  for (int i = 0; i < 8; ++i) Put(2, "k", std::string(200'000, 'v'));
  cluster_.Kill(3);
  cluster_.Start(3);
  Connect(3, cluster_.Told(3));
  for (const int node : {1, 2, 3}) {
    pb::RangeRequest range;
    range.set_key("k");
    pb::RangeResponse found;
    ASSERT_TRUE(
        Eventually([&] { return Ask(node, "KV/Range", range, found) == 0; }));
    range.set_revision(found.header().revision() - 2);
    EXPECT_EQ(Ask(node, "KV/Range", range, found), 0) << why_;
    range.set_revision(range.revision() - 5);
    EXPECT_NE(Ask(node, "KV/Range", range, found), 0);
    EXPECT_THAT(why_, HasSubstr("compacted"));
  }
}

TEST_P(EtcdGrpcModesTest, ALargeRangeIsTheSameAsOneMessageAndAsAStream) {
  // Sizes on both sides of each length of a varint.
  const size_t sizes[] = {0, 1, 110, 127, 128, 16'370, 16'383, 16'384, 300'000};
  for (int i = 0; i < 45; ++i)
    Put(1, absl::StrCat("k", 100 + i), std::string(sizes[i % 9], 'v'));
  for (const int limit : {1, 40, 45}) {
    pb::RangeRequest request;
    request.set_key("k");
    request.set_range_end("l");
    request.set_limit(limit);
    pb::RangeResponse whole;
    ASSERT_EQ(Ask(2, "KV/Range", request, whole), 0) << why_;
    ASSERT_EQ(whole.kvs_size(), limit);
    EXPECT_EQ(whole.count(), 45);
    EXPECT_EQ(whole.more(), limit < 45);
    for (int i = 0; i < limit; ++i)
      EXPECT_EQ(whole.kvs(i).value().size(), sizes[i % 9]);

    GrpcTestClient& client = ClientOf(2);
    const int32_t call = client.Call("/etcdserverpb.KV/RangeStream");
    client.Say(call, request.SerializeAsString(), /*is_last=*/true);
    ASSERT_TRUE(
        Eventually([&] { return !client.Go() || client.At(call).is_over; }));
    EXPECT_EQ(client.At(call).code, 0);
    pb::RangeStreamResponse merged;
    for (const std::string& chunk : client.At(call).messages) {
      EXPECT_FALSE(merged.range_response().has_header())
          << "only the last chunk has one";
      EXPECT_LT(chunk.size(), 1'000'000u);
      ASSERT_TRUE(merged.MergeFromString(chunk));
    }
    whole.mutable_header()->set_raft_term(
        merged.range_response().header().raft_term());
    EXPECT_TRUE(merged.range_response().SerializeAsString() ==
                whole.SerializeAsString());
  }
}

}  // namespace
}  // namespace distdb
