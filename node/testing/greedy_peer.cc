#include "node/testing/greedy_peer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "core/base/node_set.h"
#include "net/socket.h"
#include "node/config/config.h"
#include "node/config/link_keys.h"
#include "node/testing/program.h"

namespace distdb {
namespace {

constexpr int kTurnsPerSecond = 1'000;

}  // namespace

GreedyPeer::GreedyPeer(const std::string& config_path, int peers) {
  const NodeConfig config = *LoadNodeConfig(config_path);
  PeerLinksOptions options;
  options.cluster_id = PeersClusterId(config);
  options.epoch = Epoch(config.epoch());
  options.self = NodeId(config.node_id() - 1);
  for (uint32_t id = 1; id <= static_cast<uint32_t>(config.members_size());
       ++id) {
    options.peers.push_back(
        *ParseEndpoint(FindMember(config, id).peer_address()));
  }
  options.listener = *Listen({"127.0.0.1", 0});
  options.tls = *LoadLinkKeys(config);
  loop_ = *EventLoop::Create();
  links_ = *PeerLinks::Create(std::move(options), loop_.get(), this);
  thread_ = std::thread([this] { Run(); });
  EXPECT_TRUE(Eventually([&] { return up_ == peers; }));
}

GreedyPeer::~GreedyPeer() {
  stopping_ = true;
  thread_.join();
}

void GreedyPeer::Ask(int node, size_t bytes_min, int per_second) {
  const std::lock_guard<std::mutex> lock(mutex_);
  wish_ = Wish{.node = NodeId(static_cast<uint32_t>(node - 1)),
               .bytes_min = bytes_min,
               .per_turn = per_second / kTurnsPerSecond};
}

void GreedyPeer::Run() {
  Time next = EventLoop::ReadClock();
  while (!stopping_) {
    loop_->RunOnce(std::max<Duration>(next - EventLoop::ReadClock(), 0));
    if (EventLoop::ReadClock() >= next) {
      next = next + kSecond / kTurnsPerSecond;
      AskAgain();
    }
    links_->Flush();
  }
}

void GreedyPeer::AskAgain() {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (!wish_.has_value()) return;
  const auto offer = std::find_if(
      offers_.begin(), offers_.end(),
      [&](const Offer& offered) { return offered.bytes >= wish_->bytes_min; });
  if (offer == offers_.end()) return;
  for (int i = 0; i < wish_->per_turn; ++i) {
    links_->Send(NodeSet::Of(wish_->node), offer->pull);
    ++asked_;
  }
}

void GreedyPeer::OnMessage(NodeId, Message message) {
  const size_t bytes = message.payload.size();
  if (message.kind == MessageKind::kPayload) bytes_got_ += bytes;
  if (message.kind != MessageKind::kSend) return;
  offers_.push_back({.pull = {.kind = MessageKind::kPull,
                              .instance = message.instance,
                              .digest = digester_.Compute(
                                  message.instance, message.payload.bytes())},
                     .bytes = bytes});
}

}  // namespace distdb
