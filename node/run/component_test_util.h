// The classes of a one-node raft cluster, without a Node. It is loading at first.

#ifndef DISTDB_NODE_RUN_COMPONENT_TEST_UTIL_H_
#define DISTDB_NODE_RUN_COMPONENT_TEST_UTIL_H_

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "node/config/config.h"
#include "node/redis/server.h"
#include "node/run/backups.h"
#include "node/run/client_backend.h"
#include "node/run/fault_record.h"
#include "node/run/founding_markers.h"
#include "node/run/local_replica.h"
#include "node/run/member_links.h"
#include "node/run/peers.h"
#include "node/run/port_options.h"
#include "node/run/ports.h"
#include "node/run/reporter.h"
#include "node/run/request_gate.h"
#include "node/run/unconfirmed_tail.h"
#include "node/run/user_directory.h"
#include "node/testing/temp_dir.h"

namespace distdb {

class NodeComponentTest : public ::testing::Test,
                          private DriverHost,
                          private PeerObserver {
 protected:
  NodeComponentTest() {
    EXPECT_TRUE(members_.ReadFiles("", /*has_log=*/false).ok());
    RespServerOptions server = RedisPortOptions(config_, &descriptors_);
    server.listener = OpenClientPort(config_, own_).value();
    redis_ =
        RespServer::Create(std::move(server), loop_.get(), &backend_).value();
    reporter_.SetRedis(redis_.get());
    reporter_.SetAdmission(&backend_.admission());
  }

  // Ends the loading phase, and waits for the node to lead.
  void Load() {
    ASSERT_TRUE(local_.Lock().ok());
    ASSERT_TRUE(FoundingMarkers(config_).AddPermission().ok());
    ASSERT_TRUE(
        local_
            .Load({.weak_quorum = &members_.tracker().weak_quorum(),
                   .host = this,
                   .meanwhile = [this] { loop_->RunOnce(kMillisecond); }})
            .ok());
    ASSERT_TRUE(members_.Start().ok());
    ASSERT_TRUE(peers_.Open(local_.replica(), nullptr, own_, this).ok());
    while (!backend_.CanMakeProgress()) Turn();
  }

  absl::Status Put(const std::string& key, const std::string& value = "v") {
    replies_.clear();
    backend_.Execute(ClientId(1), RequestId(++requests_),
                     Write{{Mutation{MutationKind::kPut, key, value}}},
                     /*user=*/nullptr);
    EXPECT_TRUE(replies_.empty()) << "no reply comes from within Execute";
    while (true) {
      for (Reply& reply : backend_.TakeRefused()) Answer(std::move(reply));
      if (!replies_.empty()) return replies_.front().status;
      Turn();
    }
  }

  void Turn() {
    loop_->RunOnce(kMillisecond);
    backend_.PassWrites();
    ASSERT_TRUE(local_.driver().FinishTurn().ok());
    ASSERT_TRUE(local_.NoteRecovery().ok());
  }

  TempDir dir_;
  DescriptorBudget descriptors_{512};
  NodeConfig config_ = OneNode();
  Narrator narrator_{NodeId(0), {}};
  const std::unique_ptr<EventLoop> loop_ = EventLoop::Create().value();
  OwnAddresses own_;
  ClusterStats stats_;
  UserDirectory users_{
      {.table = []() -> const AuthTable* { return nullptr; },
       .may_lag = [] { return false; },
       .on_change =
           [this](const Users& now, const Users& before) {
             backend_.RefuseQueuedWritesOf(now.RevokedSince(before));
           }},
      loop_.get()};
  LocalReplica local_{config_, loop_.get(), &narrator_};
  Peers peers_{config_, loop_.get(), &narrator_};
  MemberLinks members_{&config_, nullptr,     &local_,
                       &peers_,  loop_.get(), &narrator_};
  FaultRecord faults_{config_, members_, loop_.get(), &narrator_};
  UnconfirmedTail tail_{local_, peers_};
  RequestGate request_gate_{local_, peers_, members_, tail_, &stats_};
  Backups backups_{config_,  local_, request_gate_, tail_,
                   members_, users_, *loop_,        &narrator_};
  Reporter reporter_{{config_, own_, local_, peers_, members_, faults_,
                      request_gate_, tail_, stats_}};
  ClientBackend backend_{{config_, *loop_, local_, peers_, members_, users_,
                          request_gate_, backups_, reporter_, stats_}};
  std::unique_ptr<RespServer> redis_;

 private:
  NodeConfig OneNode() const {
    NodeConfig config;
    config.set_data_dir(dir_.path());
    config.set_key_file(dir_.path() + "/key.pem");
    config.set_cluster_id(1);
    config.set_node_id(1);
    config.set_mode(RAFT);
    config.set_first_entry_format(kLatestEntryFormat);
    config.set_listen_host("127.0.0.1");
    config.add_members()->set_id(1);
    return config;
  }

  void StartSync() override { local_.StartSync(); }
  void Answer(Reply reply) override {
    if (!local_.is_loading()) local_.memory().NoteAnswered(reply);
    backend_.NoteAnswered(reply);
    replies_.push_back(std::move(reply));
  }
  void OnDelivered(const Delivery& delivery) override {
    backups_.NoteDelivered(delivery);
  }
  void Send(const Envelope&) override {}
  void OnFault(const Fault&) override {}
  void OnDisk(const std::string&) override {}
  void OnPeerUp(NodeId) override {}
  void OnPeerDown(NodeId) override {}
  void OnMessage(NodeId, Message) override {}
  void OnRecords(NodeId, std::vector<std::string>) override {}
  void OnLinkReport(const LinkReport&) override {}

  std::vector<Reply> replies_;
  uint64_t requests_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_COMPONENT_TEST_UTIL_H_
