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
#include "node/log/directory.h"
#include "node/redis/server.h"
#include "node/run/backups.h"
#include "node/run/client_backend.h"
#include "node/run/member_links.h"
#include "node/run/node_parts.h"
#include "node/run/port_options.h"
#include "node/run/ports.h"
#include "node/run/reporter.h"
#include "node/testing/temp_dir.h"

namespace distdb {

class NodeComponentTest : public ::testing::Test,
                          private DriverHost,
                          private PeerObserver {
 protected:
  NodeComponentTest() {
    NodeConfig& config = parts_.options.config;
    config.set_data_dir(dir_.path());
    config.set_key_file(dir_.path() + "/key.pem");
    parts_.loop = EventLoop::Create().value();
    EXPECT_TRUE(members_.ReadFiles(/*has_log=*/false).ok());
    RespServerOptions server = RedisPortOptions(parts_);
    server.listener = OpenClientPort(config, parts_.own).value();
    redis_ = RespServer::Create(std::move(server), parts_.loop.get(), &backend_)
                 .value();
    reporter_.SetRedis(redis_.get());
  }

  // Ends the loading phase, and waits for the node to lead.
  void Load() {
    const Config core = CoreConfig(parts_.config, &parts_.digester);
    EventLoop* const loop = parts_.loop.get();
    auto opened = SegmentedLog::Open(LockDirectory(dir_.path()).value(),
                                     {1, core.self, core.epoch},
                                     parts_.config.segment_bytes())
                      .value();
    const auto clock = [] {
      const Time now = EventLoop::ReadClock();
      return Driver::Now{now, WallTime(now.value())};
    };
    parts_.driver = std::make_unique<Driver>(Replica::Create(core, {}).value(),
                                             std::move(opened.log), clock,
                                             static_cast<DriverHost*>(this));
    Driver* const driver = parts_.driver.get();
    parts_.care =
        std::make_unique<LogCare>(kSecond, loop, driver, &parts_.narrator);
    parts_.disk = std::make_unique<DiskWatch>(loop, driver, &parts_.narrator);
    parts_.memory = std::make_unique<MemoryCare>(
        parts_.config.memory_max(), &members_.tracker().weak_quorum(), loop,
        driver, &parts_.narrator);
    PeerLinksOptions links = PeerPortOptions(parts_);
    links.listener = OpenPeerPort(parts_.config, parts_.own).value();
    parts_.links = PeerLinks::Create(std::move(links), loop, this).value();
    parts_.quorum = std::make_unique<QuorumGate>(core, EventLoop::ReadClock());
    ASSERT_TRUE(members_.Start().ok());
    while (!backend_.CanMakeProgress()) Turn();
  }

  absl::Status Put(const std::string& key, const std::string& value = "v") {
    replies_.clear();
    backend_.Execute(ClientId(1), RequestId(++requests_),
                     Write{{Mutation{MutationKind::kPut, key, value}}});
    EXPECT_TRUE(replies_.empty()) << "no reply comes from within Execute";
    while (true) {
      for (Reply& reply : backend_.TakeRefused()) Answer(std::move(reply));
      if (!replies_.empty()) return replies_.front().status;
      Turn();
    }
  }

  TempDir dir_;
  NodeParts parts_{{.config = OneNode()}};
  MemberLinks members_{&parts_};
  Backups backups_{&parts_};
  Reporter reporter_{parts_, members_, backups_};
  ClientBackend backend_{&parts_, &members_, &backups_, reporter_};
  std::unique_ptr<RespServer> redis_;

 private:
  static NodeConfig OneNode() {
    NodeConfig config;
    config.set_cluster_id(1);
    config.set_node_id(1);
    config.set_mode(RAFT);
    config.set_listen_host("127.0.0.1");
    config.add_members()->set_id(1);
    return config;
  }

  void Turn() {
    parts_.loop->RunOnce(kMillisecond);
    backend_.PassWrites();
    ASSERT_TRUE(parts_.driver->FinishTurn().ok());
  }

  void StartSync() override {
    parts_.loop->Post(
        [this] { parts_.driver->OnSynced(parts_.driver->log().Sync()); });
  }
  void Answer(Reply reply) override {
    if (parts_.memory != nullptr) parts_.memory->NoteAnswered(reply);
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
