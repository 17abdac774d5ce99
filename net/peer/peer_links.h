// PeerLinks: connects a node to all its peers, again whenever a link breaks,
// and carries messages.
//
// One TCP connection per pair of nodes: the node with the larger id dials, the
// smaller accepts. Both sides send a Handshake first; a link is up once the
// other's has arrived and agrees in protocol version, cluster, epoch and number
// of nodes. A lost link is dialled again after backoff_first, then after twice
// as long each time up to backoff_max, with jitter; a link on which nothing has
// arrived for idle_timeout is closed.
//
// When a peer comes in again, the newest link wins, where the old one is of the
// same process, or of one that gives no sign of life any more. Otherwise two
// processes hold one key, and the second is refused (net/peer/claims.h). Its observer
// decides whether to believe that. If so, the process stands aside: it dials and
// accepts nobody any more. Without keys it is refused as well, and not told
// why.
//
// Who a peer is, its channel proves: with TLS (net/tls), the key it holds, and
// a handshake that claims another node is refused. Without, its word is taken,
// which is for one machine alone. Keys may be exchanged while links are up.
//
// Where a peer is, the options say, or SetFound, or both; each address is tried
// in turn, and each name looked up beside the loop whenever it is. To find
// peers (net/discovery) links carry address records, which are opaque here:
// SetRecords says what each peer is told when its link comes up, and Introduce
// exchanges records with a node that need be no neighbour in the order of
// dialling, and hangs up again.
//
// Strangers, connections that have not shaken hands, are few at once, in all
// and of one address, and have handshake_timeout to do it.
//
// With `relays`, a node that is cut off from another one reaches it through a third,
// after a second (net/peer/routes.h). Then it counts as up. Without, a message from a
// peer has always come over that peer's own link.
//
// Sending never blocks and never waits. Send queues; Flush, at the end of a
// loop turn, writes everything that the turn had for a peer in as few frames
// and writes as possible. Control messages overtake bulk ones, which leave as the network
// takes them, and only once while they are in transit (core/flow/in_transit.h).
// A queue holds at most queue_bytes_max: beyond, and while a link
// is down, messages are dropped and counted. That is fine, because core resends from
// its state.
//
//   auto links = PeerLinks::Create(std::move(options), loop, observer);
//   loop->RunOnce(wait);                   // OnPeerUp, OnMessage, …
//   (*links)->Send(to, message);           // also from within a callback
//   (*links)->Flush();
//
// A peer that sends what cannot be decoded is cut off and counted. So a frame beyond
// the limits is never sent, also if another peer has supplied its content. Reports are
// given at most once a minute per peer and kind of problem.
//
// Not thread-safe.

#ifndef DISTDB_NET_PEER_PEER_LINKS_H_
#define DISTDB_NET_PEER_PEER_LINKS_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/protocol/message.h"
#include "net/codec/vitals.h"
#include "net/event_loop.h"
#include "net/peer/peer_links_options.h"
#include "net/peer/peer_stats.h"
#include "net/socket.h"
#include "net/tls/context.h"

namespace distdb {

// Told what happens on the links, from within RunOnce only (never from Send or
// Flush). Callbacks may call Send, and must not destroy the PeerLinks.
class PeerObserver {
 public:
  virtual ~PeerObserver() = default;
  virtual void OnPeerUp(NodeId peer) = 0;
  // Only after OnPeerUp.
  virtual void OnPeerDown(NodeId peer) = 0;
  virtual void OnMessage(NodeId from, Message message) = 0;
  // Measured as the link comes up, and then at each ping_interval.
  virtual void OnRoundTrip(NodeId /*peer*/, Duration /*time*/) {}
  // What a peer is told of this node, with each ping.
  virtual Vitals OwnVitals() const { return {}; }
  // What the peer has told of itself so, which Stats() keeps.
  virtual void OnVitals(NodeId /*peer*/, const Vitals& /*vitals*/) {}
  // Told when it changes; with OnPeerUp, nothing is in transit.
  virtual void OnTransit(NodeId /*peer*/, const InTransitNews& /*news*/) {}
  // Records that the peer `from` passes on. It has proven its key.
  virtual void OnRecords(NodeId from, std::vector<std::string> records) = 0;
  // `peer` has proven its key, and claims to be linked to another process with this
  // node's key. True: this process stands aside.
  virtual bool OnKeyInUse(NodeId /*peer*/) { return false; }
  // Whether the machine that `relay` knows as `peer` is the one that this node expects.
  // Asked again after each OnRecords and SetMembers.
  virtual bool MayRelay(NodeId /*relay*/, NodeId /*peer*/) const {
    return true;
  }
  virtual void OnLinkReport(const LinkReport& report) = 0;
};

class PeerLinks {
 public:
  virtual ~PeerLinks() = default;

  // Begins to dial and to accept. `loop` and `observer` outlive the links.
  // InvalidArgument naming the option that is out of its range.
  static absl::StatusOr<std::unique_ptr<PeerLinks>> Create(
      PeerLinksOptions options, EventLoop* loop, PeerObserver* observer);

  // Queues `message` for each node of `to`, which must not contain self.
  virtual void Send(NodeSet to, const Message& message) = 0;

  // Writes what is queued, as far as the sockets take it; the rest follows
  // from within RunOnce as they drain.
  virtual void Flush() = 0;

  // Where `peer` may be, too; if that is news and its link is down and ours to
  // dial, it is dialled at once.
  virtual void SetFound(NodeId peer,
                        const std::vector<Endpoint>& addresses) = 0;

  // Others belong to the cluster now. `peers` says where each is, as in the options. Links
  // with others than `members` are closed, and so are those with `renewed`, in whose place
  // there are other machines. Requires options with `members`.
  virtual void SetMembers(NodeSet members, const std::vector<Endpoint>& peers,
                          NodeSet renewed) = 0;

  // What to say when a link comes up or introduces: at most kAddressRecordsMax
  // records, and none before the first call.
  virtual void SetRecords(std::vector<std::string> records) = 0;
  // Says it now to those of `to` that are up.
  virtual void TellRecords(NodeSet to,
                           const std::vector<std::string>& records) = 0;
  // Asks the node at `endpoint`, one of `expected`, for its records, and gives
  // it those set; a few at once, more are left out. Requires keys. From within
  // RunOnce only.
  virtual void Introduce(const Endpoint& endpoint, NodeSet expected) = 0;

  // Tells the peers at once what is new in PeerObserver::OwnVitals(). They hear it
  // at each ping_interval in any case.
  virtual void TellVitals() = 0;

  virtual PeerStats Stats(NodeId peer) const = 0;
  virtual LinkTotals Totals() const = 0;
  // Peers whose link is up.
  virtual NodeSet Up() const = 0;
  // Another process is this node.
  virtual bool StandsAside() const = 0;

  // The keys for connections from now on. Links that are up stay, until SetMembers
  // closes them. If a pin changes, all other connections are closed. Requires options
  // with `tls`, and a context. Not from within a callback.
  virtual void SetTls(std::shared_ptr<const TlsContext> tls) = 0;
};

}  // namespace distdb

#endif  // DISTDB_NET_PEER_PEER_LINKS_H_
