// Finder: a node's Discovery, from its configuration, and the file in which it
// remembers. What it finds it tells the narrator.
//
// Not thread-safe.

#ifndef DISTDB_NODE_MEMBERS_FINDER_H_
#define DISTDB_NODE_MEMBERS_FINDER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/types.h"
#include "net/discovery/address_book.h"
#include "net/discovery/discovery.h"
#include "net/event_loop.h"
#include "net/peer/peer_links.h"
#include "net/socket.h"
#include "net/tls/context.h"
#include "node/config/config.pb.h"
#include "node/logging/narrator.h"
#include "node/members/background_saver.h"
#include "node/members/own_addresses.h"

namespace distdb {

// Where a member is by the configuration; with an empty host where it does not
// say.
Endpoint ConfiguredPeer(const NodeConfig& config, uint32_t id);
// By node, for each number that there is.
std::vector<Endpoint> ConfiguredPeers(const NodeConfig& config);

class Finder : private DiscoveryHost {
 public:
  // `config`, `loop`, `links` and `narrator` outlive it. An error, with the
  // mend, when it cannot multicast as it should. Remembered addresses count only while the
  // AddressesDigest of `config`, or else `fixed_digest`, stays the same.
  static absl::StatusOr<std::unique_ptr<Finder>> Create(
      const NodeConfig& config, const OwnAddresses& own,
      std::shared_ptr<const TlsContext> tls, EventLoop* loop, PeerLinks* links,
      Narrator* narrator, std::optional<std::string> fixed_digest = {});

  Discovery& discovery() { return *discovery_; }
  const AddressBook& book() const { return discovery_->book(); }

  // Where a peer is, for people. `dialled` is where it is looked for, which may be where it
  // was once: then it is what it says itself.
  std::string PeerAddress(NodeId node, const std::string& dialled) const;

 private:
  Finder(const NodeConfig& config, EventLoop* loop, Narrator* narrator);

  void Remember();
  // Tells that it can only wait, if so.
  void TellIfLost();
  absl::Status UseMulticast();
  void OnRecordChanged(NodeId node) override;
  SyncThread::Work PrepareSaving() const;

  const NodeConfig& config_;
  EventLoop* loop_;
  Narrator* narrator_;
  std::string path_;
  std::optional<std::string> fixed_digest_;
  std::unique_ptr<Discovery> discovery_;
  BackgroundSaver saver_;  // After what it saves.
};

}  // namespace distdb

#endif  // DISTDB_NODE_MEMBERS_FINDER_H_
