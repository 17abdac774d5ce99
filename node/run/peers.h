// Peers: the links to the other nodes, the discovery of their addresses, and the pacing of what is
// sent to them.
//
//   Send ─► VotePacer ─► ObserverMail ─► PeerLinks

#ifndef DISTDB_NODE_RUN_PEERS_H_
#define DISTDB_NODE_RUN_PEERS_H_

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/check.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/event.h"
#include "core/flow/observer_mail.h"
#include "core/flow/quorum_gate.h"
#include "core/flow/vote_pacer.h"
#include "core/protocol/message.h"
#include "core/replica.h"
#include "net/event_loop.h"
#include "net/peer/peer_links.h"
#include "net/tls/context.h"
#include "node/config/address_file.h"
#include "node/config/config.h"
#include "node/logging/narrator.h"
#include "node/members/finder.h"
#include "node/members/own_addresses.h"

namespace distdb {

class Peers {
 public:
  using Keys =
      std::shared_ptr<const TlsContext>;  // Null: links are in the clear.

  // All arguments outlive this object.
  Peers(const NodeConfig& config, EventLoop* loop, Narrator* narrator)
      : config_(config), loop_(*loop), narrator_(*narrator) {}
  Peers(const Peers&) = delete;
  Peers& operator=(const Peers&) = delete;

  // Listens and connects, and notes in `own` where. `replica` and `observer` outlive this object.
  absl::Status Open(const Replica& replica, const Keys& keys, OwnAddresses& own,
                    PeerObserver* observer,
                    std::vector<std::string> switch_records = {});
  bool is_open() const { return quorum_ != nullptr; }
  // Messages to `observers` may be held for `interval`.
  void SetPace(NodeSet voters, NodeSet observers, Duration interval);

  // All others require Open.
  PeerLinks& links() const {
    DISTDB_CHECK(links_ != nullptr, "the peer port is open");
    return *links_;
  }
  QuorumGate& quorum() const {
    DISTDB_CHECK(is_open(), "the peer port is open");
    return *quorum_;
  }
  // Null without keys, since what it finds could then be anybody.
  const Finder* finder() const { return finder_.get(); }

  void Send(NodeSet to, const Message& message) {
    votes_.Send(to, message, loop_.now());
  }
  void NoteReceived(NodeId from, const Message& message);
  // Its link has opened or closed.
  void Forget(NodeId peer) {
    mail_.Forget(peer);
    waiting_.Erase(peer);
    has_reported_.Erase(peer);
  }
  PeerUp UpEvent(NodeId peer) const {
    return {peer, links().Stats(peer).takes_slices};
  }
  // Linked peers whose replicas do not run yet. For this node's replica they are down.
  NodeSet waiting() const { return waiting_; }
  NodeSet Running() const {
    return links().Up().Where(
        [this](NodeId peer) { return !waiting_.Contains(peer); });
  }
  // Returns whether that is a change. Only a link's first report can make a peer wait, so that a
  // Byzantine one cannot make the replica resend without end.
  bool NoteWaiting(NodeId peer, bool is_waiting);
  // After any of those, or after the voters have changed.
  void CountUp(NodeSet voters);
  void HandleRecords(NodeId from, const std::vector<std::string>& records);

  Time NextDeadline() const {
    return std::min(votes_.ReleasesAt(), mail_.ReleasesAt());
  }
  // Hands the links all that is held.
  void Release();
  // Writes what is due, or with `is_last` all.
  void Flush(Time now, bool is_last);

  // These require keys. Links that are up stay.
  void SetKeys(const Keys& keys);
  // The members are now those of the configuration. Links to the `rekeyed` close.
  void SetMembers(const Keys& keys, NodeSet rekeyed);

 private:
  const NodeConfig& config_;
  // Of the configuration file. All nodes enter an epoch at once, and must still find each other.
  const std::string initial_addresses_ = AddressesDigest(config_);
  EventLoop& loop_;
  Narrator& narrator_;
  std::unique_ptr<PeerLinks> links_;
  std::unique_ptr<QuorumGate> quorum_;
  ObserverMail mail_{[this](NodeSet to, const Message& message) {
    links().Send(to, message);
  }};
  VotePacer votes_{[this](NodeSet to, const Message& message) {
    mail_.Send(to, message, loop_.now());
  }};
  std::unique_ptr<Finder> finder_;
  NodeSet waiting_;
  NodeSet has_reported_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_PEERS_H_
