// GreedyPeer: for tests, a node that lies by asking. It has the place and the key
// of a member that does not run, hears what the others say, and asks one of them
// for the same payload again and again, some 44 bytes a time. It says nothing
// else, so the others keep for it whatever they deliver.
//
//   cluster.Kill(4);
//   GreedyPeer greedy(ConfigPath(dir, 4));
//   … write a large value …
//   greedy.Ask(/*node=*/1, /*bytes_min=*/1'000'000, /*per_second=*/10'000);
//
// It talks to the members of its own configuration, over their links, and to
// nobody else. It has a thread of its own.

#ifndef DISTDB_NODE_TESTING_GREEDY_PEER_H_
#define DISTDB_NODE_TESTING_GREEDY_PEER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "core/base/types.h"
#include "core/protocol/message.h"
#include "net/codec/sha256.h"
#include "net/event_loop.h"
#include "net/peer/peer_links.h"

namespace distdb {

class GreedyPeer : private PeerObserver {
 public:
  // Returns when it is linked to all members that run, `peers` of them.
  GreedyPeer(const std::string& config_path, int peers);
  ~GreedyPeer();

  GreedyPeer(const GreedyPeer&) = delete;
  GreedyPeer& operator=(const GreedyPeer&) = delete;

  // Begins to ask `node` (from 1) for the first payload of at least `bytes_min`
  // that it has been sent, as soon as there is one.
  void Ask(int node, size_t bytes_min, int per_second);

  // How many times it has asked, and the bytes of the payloads that came for
  // that.
  uint64_t asked() const { return asked_; }
  uint64_t bytes_got() const { return bytes_got_; }

 private:
  struct Wish {
    NodeId node;
    size_t bytes_min = 0;
    int per_turn = 0;
  };
  struct Offer {
    Message pull;
    size_t bytes = 0;
  };

  void Run();
  void AskAgain();

  void OnPeerUp(NodeId) override { ++up_; }
  void OnPeerDown(NodeId) override { --up_; }
  void OnMessage(NodeId from, Message message) override;
  void OnRecords(NodeId, std::vector<std::string>) override {}
  void OnLinkReport(const LinkReport&) override {}

  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<PeerLinks> links_;
  Sha256Digester digester_;
  std::vector<Offer> offers_;
  std::atomic<int> up_{0};
  std::atomic<uint64_t> asked_{0};
  std::atomic<uint64_t> bytes_got_{0};
  std::atomic<bool> stopping_{false};
  std::mutex mutex_;
  std::optional<Wish> wish_;  // Under the mutex.
  std::thread thread_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_TESTING_GREEDY_PEER_H_
