#include "node/members/finder.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/protocol/message.h"
#include "net/event_loop.h"
#include "net/peer/peer_links.h"
#include "net/socket.h"
#include "net/tls/context.h"
#include "net/tls/keys.h"
#include "node/config/config.pb.h"
#include "node/logging/narrator.h"
#include "node/members/own_addresses.h"
#include "node/testing/temp_dir.h"

namespace distdb {
namespace {

// Those of a node without peers.
class NoLinks : public PeerLinks {
 public:
  void Send(NodeSet, const Message&) override {}
  void Flush() override {}
  void SetFound(NodeId, const std::vector<Endpoint>&) override {}
  void SetMembers(NodeSet, const std::vector<Endpoint>&, NodeSet) override {}
  void SetRecords(std::vector<std::string>) override {}
  void TellRecords(NodeSet, const std::vector<std::string>&) override {}
  void Introduce(const Endpoint&, NodeSet) override {}
  void TellVitals() override {}
  PeerStats Stats(NodeId) const override { return PeerStats(); }
  LinkTotals Totals() const override { return LinkTotals(); }
  NodeSet Up() const override { return NodeSet(); }
  bool StandsAside() const override { return false; }
  void SetTls(std::shared_ptr<const TlsContext>) override {}
};

TEST(FinderTest, AFileThatCannotBeWrittenIsWrittenLater) {
  const TempDir dir;
  const std::string file = dir.path() + "/addresses";
  std::filesystem::create_directory(file + ".new");  // It is in the way.
  NodeConfig config;
  config.set_cluster_id(7);
  config.set_node_id(1);
  config.set_key_file(dir.path() + "/key.pem");
  config.add_members()->set_id(1);
  OwnAddresses own;
  own.peer.push_back({"127.0.0.1", 7101});
  own.client = {"127.0.0.1", 7001};
  const PrivateKey key = PrivateKey::Generate().value();
  const std::shared_ptr<const TlsContext> tls =
      TlsContext::Create(key, {key.public_key()}).value();
  const std::unique_ptr<EventLoop> loop = EventLoop::Create().value();
  NoLinks links;
  Narrator narrator(NodeId(0), {});
  const std::unique_ptr<Finder> finder =
      Finder::Create(config, own, tls, loop.get(), &links, &narrator).value();
  EXPECT_EQ(finder->PeerAddress(NodeId(0), "10.0.0.9:7101"), "127.0.0.1:7101")
      << "it was there once";
  EXPECT_EQ(finder->PeerAddress(NodeId(0), "db1:7101"), "db1:7101");
  finder->discovery().SetTls(tls);  // It signs its record anew.
  loop->RunOnce(0);
  ASSERT_FALSE(std::filesystem::exists(file));
  std::filesystem::remove(file + ".new");
  for (int i = 0; i < 100 && !std::filesystem::exists(file); ++i) {
    loop->RunOnce(100 * kMillisecond);
  }
  EXPECT_TRUE(std::filesystem::exists(file));
}

}  // namespace
}  // namespace distdb
