#include "net/peer/peer_links.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/flow/in_transit.h"
#include "core/protocol/message.h"
#include "net/acceptor.h"
#include "net/backoff.h"
#include "net/claim.h"
#include "net/codec/frame.h"
#include "net/event_loop.h"
#include "net/peer/claims.h"
#include "net/peer/dial_addresses.h"
#include "net/peer/handshake_check.h"
#include "net/peer/link.h"
#include "net/peer/link_maker.h"
#include "net/peer/peer_stats.h"
#include "net/peer/report_limiter.h"
#include "net/peer/routes.h"
#include "net/peer/strangers.h"
#include "net/resolver.h"
#include "net/socket.h"
#include "net/tls/context.h"
#include "net/unique_fd.h"

namespace distdb {
namespace {

// A TLS handshake takes half a millisecond of the loop: a flood of them must
// leave the peers that are up most of a turn.
constexpr int kStrangersPerTurn = 8;

// A peer that leaves so many pings without an answer makes way for another
// process of the same node.
constexpr int kPingsMissed = 2;

// A peer that has been away for so long and asks around is dialled at once; one
// whose link has only just broken waits, as it may break again.
constexpr Duration kCalm = kSecond;

// A link outlives the rotation of its peer's key by so many idle timeouts, a minute by default.
// Meanwhile the operator reloads the other nodes.
constexpr int kOldKeyTimeouts = 12;

// Introductions that we have asked for and that are under way.
constexpr size_t kIntroductionsMax = 8;

// What a frame adds to the payload of its only message.
constexpr size_t kMessageOverheadMax = kFrameBytesMax - kFramePayloadBytesMax;

std::string NameOf(NodeId node) {
  return absl::StrCat("node-", node.value() + 1);
}

class Mesh : public PeerLinks, public Link::Owner {
 public:
  Mesh(PeerLinksOptions options, EventLoop* loop, PeerObserver* observer)
      : options_(std::move(options)),
        maker_(options_, loop, this),
        loop_(loop),
        observer_(observer),
        limiter_(options_.report_interval),
        strangers_(kStrangersMax, options_.strangers_per_address_max),
        introductions_(kIntroductionsMax, 1),
        resolver_(loop, options_.look_up),
        claims_(options_.process, options_.peers.size(),
                kPingsMissed * options_.ping_interval),
        routes_(options_.peers.size()),
        members_(options_.members.empty()
                     ? NodeSet::FirstN(static_cast<int>(options_.peers.size()))
                     : options_.members) {
    for (size_t i = 0; i < options_.peers.size(); ++i) {
      peers_.emplace_back(Backoff(options_.backoff_first, options_.backoff_max,
                                  options_.seed + i),
                          options_.peers[i]);
      peers_.back().stats.since = loop_->now();
    }
  }

  ~Mesh() override {
    loop_->Cancel(stand_aside_);
    loop_->Cancel(reroute_);
    for (Peer& peer : peers_) {
      loop_->Cancel(peer.redial);
      loop_->Cancel(peer.old_key);
    }
  }

  absl::Status Start();

  void Send(NodeSet to, const Message& message) override;
  void Flush() override;
  void SetFound(NodeId node, const std::vector<Endpoint>& addresses) override;
  void SetMembers(NodeSet members, const std::vector<Endpoint>& peers,
                  NodeSet renewed) override;
  void SetRecords(std::vector<std::string> records) override {
    records_.records = std::move(records);
  }
  void TellRecords(NodeSet to,
                   const std::vector<std::string>& records) override;
  void Introduce(const Endpoint& endpoint, NodeSet expected) override;
  void TellVitals() override;
  PeerStats Stats(NodeId peer) const override;
  LinkTotals Totals() const override;
  NodeSet Up() const override { return up_ | relayed_; }
  bool StandsAside() const override { return stands_aside_; }
  void SetTls(std::shared_ptr<const TlsContext> tls) override;

 private:
  struct Peer {
    Peer(Backoff waits, const Endpoint& configured)
        : backoff(waits), addresses(configured) {}

    // Up, or being dialled; null while waiting for the next try.
    std::unique_ptr<Link> link;
    Backoff backoff;
    DialAddresses addresses;
    TimerId redial;
    TimerId old_key;        // Closes a link whose key has been rotated.
    uint64_t dials = 0;     // What is found for an earlier one comes too late.
    bool locating = false;  // Its name is being looked up.
    PeerStats stats;
    std::optional<Route> route;  // While it is one of relayed_.
  };

  Peer& PeerOf(NodeId node) { return peers_[node.value()]; }
  Claim::Signs SignsOf(NodeId node) {
    const PeerStats& stats = PeerOf(node).stats;
    return {.heard = stats.last_heard, .answered = stats.last_answered};
  }
  // The peer whose link this is; none for a stranger's.
  std::optional<NodeId> FindPeer(const Link* link) const;

  void Dial(NodeId node);
  void Connect(NodeId node, const absl::StatusOr<Endpoint>& endpoint);
  void DialLater(NodeId node);
  // Unless it is up, being dialled, or not ours to dial.
  void DialNow(NodeId node);
  void Ask(const std::string& name, const absl::StatusOr<Endpoint>& endpoint,
           NodeSet expected);
  void AcceptStranger(UniqueFd socket);
  NodeSet Others() const { return members_.Without(options_.self); }

  void OnSecured(Link* link, Handshake& ours) override;
  bool HaveChanged() const;
  absl::Status OnHandshake(Link* link, const Handshake& theirs) override;
  void OnMessage(Link* link, Message message) override;
  Vitals OwnVitals() const override { return observer_->OwnVitals(); }
  void OnVitals(Link* link) override;
  void OnRoundTrip(Link* link, Duration time) override;
  void OnTransit(Link* link, const InTransitNews& news) override;
  void OnNeighbours(Link* link, const Neighbours& neighbours) override;
  void OnRelayed(Link* link, Relayed relayed) override;
  bool OnRecords(Link* link, AddressRecords records) override;
  void OnBroken(Link* link, const Link::Failure& failure) override;

  void OnStrangerBroken(Link* link, const Link::Failure& failure);

  // Another process is this node: this one leaves.
  void StandAside();

  void BecomeUp(NodeId node);
  void BecomeDown(NodeId node);
  // A peer without a link may now be reached by way of another one, or no more.
  void UpdateRoutes();
  NodeSet RelaysTo(NodeId node) const;
  void TellNeighbours();
  void SendByWayOfOthers(NodeSet to, const Message& message);
  // Counts it, and tells the observer unless it was told a moment ago.
  void Report(std::optional<NodeId> peer, LinkProblem problem,
              absl::string_view what);

  PeerLinksOptions options_;
  LinkMaker maker_;
  EventLoop* loop_;
  PeerObserver* observer_;
  ReportLimiter limiter_;
  std::vector<Peer> peers_;
  NodeSet up_;
  NodeSet relayed_;      // Those reached by way of others.
  std::string encoded_;  // Scratch of Send.
  Strangers strangers_;
  Strangers introductions_;
  Resolver resolver_;
  Claims claims_;
  Routes routes_;
  NodeSet members_;
  TimerId reroute_;
  bool stands_aside_ = false;
  TimerId stand_aside_;
  AddressRecords records_;
  LinkTotals totals_;
  std::unique_ptr<Acceptor> acceptor_;
};

absl::Status Mesh::Start() {
  absl::StatusOr<std::unique_ptr<Acceptor>> acceptor = Acceptor::Create(
      std::move(options_.listener), loop_,
      [this](UniqueFd socket) { AcceptStranger(std::move(socket)); },
      kStrangersPerTurn);
  if (!acceptor.ok()) return acceptor.status();
  acceptor_ = *std::move(acceptor);
  // From within the loop, where the observer may be told.
  for (const NodeId node : Others()) {
    if (node > options_.self) break;
    PeerOf(node).redial =
        loop_->AddTimer(Time(0), [this, node] { Dial(node); });
  }
  reroute_ = loop_->AddTimer(Time(0), [this] { UpdateRoutes(); });
  return absl::OkStatus();
}

void Mesh::Send(NodeSet to, const Message& message) {
  DISTDB_CHECK(!to.Contains(options_.self), "no node sends to itself");
  if (message.payload.size() + kMessageOverheadMax > options_.frame_bytes_max) {
    for (const NodeId node : to) ++PeerOf(node).stats.dropped_full;
    return;
  }
  // To encode a payload takes long: not for queues that will not take it.
  if (!(to & relayed_).empty()) SendByWayOfOthers(to & relayed_, message);
  const bool is_bulk = flow::IsBulk(message);
  NodeSet takers;
  for (const NodeId node : to) {
    Peer& peer = PeerOf(node);
    if (relayed_.Contains(node)) continue;
    if (!up_.Contains(node)) {
      ++peer.stats.dropped_down;
    } else if (!peer.link->HasRoom(message.payload.size(), is_bulk)) {
      ++peer.stats.dropped_full;
    } else if (!peer.link->IsInTransit(message)) {
      takers.Insert(node);
    }
  }
  if (takers.empty()) return;
  encoded_.clear();
  AppendMessageHead(message, encoded_);
  for (const NodeId node : takers) {
    Peer& peer = PeerOf(node);
    if (peer.link->Queue(message, encoded_)) {
      ++peer.stats.messages_out;
    } else {
      ++peer.stats.dropped_full;
    }
  }
}

void Mesh::SendByWayOfOthers(NodeSet to, const Message& message) {
  Relayed relayed{.has_payload = flow::IsBulk(message)};
  AppendMessage(message, relayed.messages);
  for (const NodeId node : to) {
    const Route& route = *PeerOf(node).route;
    if (!up_.Contains(route.by)) continue;  // It has only just gone.
    relayed.node = node;
    relayed.link = route.link;
    PeerOf(route.by).link->QueueRelayed(relayed);
    ++PeerOf(node).stats.messages_out;
  }
}

void Mesh::Flush() {
  for (Peer& peer : peers_) {
    if (peer.link != nullptr) peer.link->Flush();
  }
  strangers_.Flush();
  introductions_.Flush();
}

void Mesh::SetFound(NodeId node, const std::vector<Endpoint>& addresses) {
  Peer& peer = PeerOf(node);
  if (peer.addresses.SetFound(addresses)) DialNow(node);
}

void Mesh::SetMembers(NodeSet members, const std::vector<Endpoint>& peers,
                      NodeSet renewed) {
  DISTDB_CHECK(!options_.members.empty() && peers.size() == peers_.size(),
               "members change where that was said");
  const NodeSet before = std::exchange(members_, members);
  for (const NodeId node : (before | members).Without(options_.self)) {
    const bool stays = before.Contains(node) && members.Contains(node) &&
                       !renewed.Contains(node);
    if (stays) continue;
    Peer& peer = PeerOf(node);
    peer.addresses.SetConfigured(peers[node.value()]);
    ++peer.dials;  // What is being looked up is out of date.
    peer.locating = false;
    loop_->Cancel(peer.redial);
    peer.link.reset();
    if (up_.Contains(node)) BecomeDown(node);
    if (members.Contains(node)) DialNow(node);
  }
  UpdateRoutes();
}

void Mesh::TellRecords(NodeSet to, const std::vector<std::string>& records) {
  for (const NodeId node : to) {
    if (up_.Contains(node)) PeerOf(node).link->QueueRecords({records});
  }
}

void Mesh::Introduce(const Endpoint& endpoint, NodeSet expected) {
  DISTDB_CHECK(maker_.secured(), "who introduces itself has a key");
  const std::string name = ToString(endpoint);
  if (stands_aside_ || !introductions_.HasRoom(name) ||
      resolver_.IsLookingUp(endpoint.host)) {
    return;
  }
  resolver_.Locate(endpoint, [this, name, expected](const auto& located) {
    Ask(name, located, expected);
  });
}

void Mesh::Ask(const std::string& name,
               const absl::StatusOr<Endpoint>& endpoint, NodeSet expected) {
  if (stands_aside_ || !introductions_.HasRoom(name)) return;
  absl::Status status = endpoint.status();
  if (status.ok()) {
    absl::StatusOr<std::unique_ptr<Link>> link =
        maker_.Dial(*endpoint, expected, /*introduces=*/true);
    if (link.ok()) return introductions_.Add(name, *std::move(link));
    status = link.status();
  }
  Report(std::nullopt, LinkProblem::kUnreachable,
         absl::StrCat("cannot ask ", name,
                      " for peer addresses: ", status.message()));
}

void Mesh::TellVitals() {
  for (const NodeId node : up_) PeerOf(node).link->AskForLife();
}

PeerStats Mesh::Stats(NodeId node) const {
  const Peer& peer = peers_[node.value()];
  PeerStats stats = peer.stats;
  stats.up = Up().Contains(node);
  stats.address = peer.addresses.Text();
  if (peer.link != nullptr) stats.queued_bytes = peer.link->queued_bytes();
  return stats;
}

LinkTotals Mesh::Totals() const {
  LinkTotals totals = totals_;
  totals.strangers = strangers_.size();
  return totals;
}

void Mesh::SetTls(std::shared_ptr<const TlsContext> tls) {
  DISTDB_CHECK(tls != nullptr && maker_.secured(),
               "links that are secured stay so");
  const bool has_same_pins = tls->pins() == maker_.tls().pins();
  for (const NodeId node : up_) {
    Peer& peer = PeerOf(node);
    if (peer.old_key != TimerId() ||
        tls->Find(maker_.tls().pins()[node.value()]) == node)
      continue;
    peer.old_key = loop_->AddTimer(
        loop_->now() + kOldKeyTimeouts * options_.idle_timeout, [this, node] {
          PeerOf(node).link.reset();
          BecomeDown(node);
          DialNow(node);
        });
  }
  maker_.SetTls(std::move(tls));
  if (has_same_pins) return;
  // These have checked the old pins, or will, and so may hold a retired key.
  strangers_.CloseAll();
  introductions_.CloseAll();
  for (const NodeId node : Others()) {
    Peer& peer = PeerOf(node);
    if (peer.link == nullptr || up_.Contains(node)) continue;
    peer.link.reset();
    DialNow(node);
  }
}

std::optional<NodeId> Mesh::FindPeer(const Link* link) const {
  for (NodeId node; node.value() < peers_.size(); ++node) {
    if (peers_[node.value()].link.get() == link) return node;
  }
  return std::nullopt;
}

void Mesh::Dial(NodeId node) {
  Peer& peer = PeerOf(node);
  if (stands_aside_ || peer.addresses.empty()) return;  // SetFound goes on.
  const uint64_t dial = ++peer.dials;
  peer.locating = true;
  // Another address may do where a name is not found in time.
  peer.redial =
      loop_->AddTimer(loop_->now() + options_.handshake_timeout, [this, node] {
        Connect(node, absl::UnavailableError("name resolution timed out"));
      });
  resolver_.Locate(peer.addresses.current(),
                   [this, node, dial](const auto& located) {
                     if (PeerOf(node).dials == dial) Connect(node, located);
                   });
}

void Mesh::Connect(NodeId node, const absl::StatusOr<Endpoint>& endpoint) {
  Peer& peer = PeerOf(node);
  ++peer.dials;
  peer.locating = false;
  loop_->Cancel(peer.redial);
  absl::Status status = endpoint.status();
  if (status.ok()) {
    absl::StatusOr<std::unique_ptr<Link>> link =
        maker_.Dial(*endpoint, NodeSet::Of(node), /*introduces=*/false);
    if (link.ok()) {
      peer.link = *std::move(link);
      peer.link->CountInto(&peer.stats);
      return;
    }
    status = link.status();
  }
  Report(node, LinkProblem::kUnreachable,
         absl::StrCat("cannot connect to ", NameOf(node), " at ",
                      peer.addresses.Text(), ": ", status.message()));
  peer.addresses.Skip();
  DialLater(node);
}

void Mesh::DialNow(NodeId node) {
  Peer& peer = PeerOf(node);
  if (node >= options_.self || peer.link != nullptr || peer.locating) return;
  peer.backoff.Reset();
  loop_->Cancel(peer.redial);
  peer.redial = loop_->AddTimer(Time(0), [this, node] { Dial(node); });
}

void Mesh::DialLater(NodeId node) {
  Peer& peer = PeerOf(node);
  peer.redial = loop_->AddTimer(loop_->now() + peer.backoff.Next(),
                                [this, node] { Dial(node); });
}

void Mesh::AcceptStranger(UniqueFd socket) {
  if (stands_aside_) return;
  const absl::StatusOr<Endpoint> peer = PeerEndpoint(socket);
  if (!peer.ok()) return;  // Gone already.
  if (!strangers_.HasRoom(peer->host)) {
    return Report(std::nullopt, LinkProblem::kTooMany,
                  absl::StrCat("too many connections to the peer port have not "
                               "completed the handshake (",
                               strangers_.size(), " of ", kStrangersMax,
                               ", at most ", options_.strangers_per_address_max,
                               " per address): the newest, from ", peer->host,
                               ", was closed"));
  }
  absl::StatusOr<std::unique_ptr<Link>> link =
      maker_.Accept(std::move(socket), Others());
  if (link.ok()) strangers_.Add(peer->host, *std::move(link));
}

void Mesh::OnSecured(Link* link, Handshake& ours) {
  const std::optional<NodeId> proven = link->proven_peer();
  if (!proven.has_value()) return;
  claims_.Tell(*proven, SignsOf(*proven), loop_->now(), ours);
}

void Mesh::StandAside() {
  stands_aside_ = true;
  // Once, whatever was reported a moment ago.
  observer_->OnLinkReport(
      {.problem = LinkProblem::kSecondProcess,
       .what = absl::StrCat(
           "another process is running as ", NameOf(options_.self),
           " with the same key: this process has withdrawn from the cluster, "
           "and refuses writes. If its directory is a copy, stop it, or read "
           "its data with `get --stale`; otherwise stop the other process, and "
           "restart this one")});
  for (const NodeId node : Others()) {
    Peer& peer = PeerOf(node);
    loop_->Cancel(peer.redial);
    peer.link.reset();
    if (up_.Contains(node)) BecomeDown(node);
  }
}

bool Mesh::HaveChanged() const {
  return options_.have_members_changed != nullptr &&
         options_.have_members_changed();
}

absl::Status Mesh::OnHandshake(Link* link, const Handshake& theirs) {
  if (link->spans_epochs() && options_.switch_records.has_value() &&
      link->proven_peer().has_value() &&
      theirs.cluster_id == options_.cluster_id) {
    if (theirs.epoch < options_.epoch)
      link->QueueRecords({*options_.switch_records});
    if (theirs.epoch > options_.epoch || !options_.switch_records->empty())
      return absl::OkStatus();
  }
  const bool introducing = introductions_.Has(link);
  const absl::Status agreed =
      CheckHandshake(maker_.handshake(), theirs,
                     {.dialled = FindPeer(link),
                      .proven = link->proven_peer(),
                      .introducing = introducing,
                      .members = members_,
                      .have_changed = HaveChanged(),
                      .entry_format = options_.entry_format()});
  if (!agreed.ok()) return agreed;
  if (stands_aside_)
    return absl::UnavailableError(
        "this process has withdrawn, because another one holds its key");
  const NodeId node = theirs.node;
  const absl::Status alone = claims_.Check(theirs, SignsOf(node), loop_->now());
  if (link->proven_peer().has_value() && claims_.SaysKeyIsInUse(theirs) &&
      observer_->OnKeyInUse(node)) {
    loop_->Cancel(stand_aside_);
    stand_aside_ = loop_->AddTimer(Time(0), [this] { StandAside(); });
  }
  if (!alone.ok() && up_.Contains(node)) PeerOf(node).link->AskForLife();
  if (!alone.ok()) return alone;
  if (introducing) link->QueueRecords(records_);
  // It has come back, and need not wait for the next try.
  if (theirs.introduction && loop_->now() - PeerOf(node).stats.since >= kCalm) {
    DialNow(node);
  }
  if (introducing || theirs.introduction) return absl::OkStatus();
  Peer& peer = PeerOf(node);
  peer.stats.entry_format = theirs.entry_format;
  if (peer.link.get() != link) {
    // The newest wins: the peer knows better than we that the old one is dead.
    if (up_.Contains(node)) BecomeDown(node);
    peer.link = strangers_.Take(link);
    peer.link->CountInto(&peer.stats);
  }
  claims_.Begin(node, theirs.process);
  peer.stats.takes_slices = theirs.takes_slices;
  BecomeUp(node);
  return absl::OkStatus();
}

void Mesh::OnMessage(Link* link, Message message) {
  const std::optional<NodeId> node = FindPeer(link);
  DISTDB_CHECK(node.has_value(), "only a peer that is up sends messages");
  observer_->OnMessage(*node, std::move(message));
}

void Mesh::OnRoundTrip(Link* link, Duration time) {
  const std::optional<NodeId> node = FindPeer(link);
  DISTDB_CHECK(node.has_value(), "only a peer that is up is pinged");
  observer_->OnRoundTrip(*node, time);
}

void Mesh::OnVitals(Link* link) {
  const std::optional<NodeId> node = FindPeer(link);
  DISTDB_CHECK(node.has_value(), "only a peer that is up pings");
  observer_->OnVitals(*node, PeerOf(*node).stats.vitals);
}

void Mesh::OnTransit(Link* link, const InTransitNews& news) {
  const std::optional<NodeId> node = FindPeer(link);
  DISTDB_CHECK(node.has_value(), "only a peer that is up sends messages");
  observer_->OnTransit(*node, news);
  for (const NodeId other : relayed_) {
    if (PeerOf(other).route->by == *node) {
      observer_->OnTransit(other, news);
    }
  }
}

void Mesh::OnNeighbours(Link* link, const Neighbours& neighbours) {
  const std::optional<NodeId> node = FindPeer(link);
  if (!options_.relays || !node.has_value()) return;
  routes_.Hear(*node, neighbours.links);
  UpdateRoutes();
}

void Mesh::OnRelayed(Link* link, Relayed relayed) {
  const std::optional<NodeId> from = FindPeer(link);
  if (!options_.relays || !from.has_value() ||
      relayed.node.value() >= peers_.size()) {
    return;
  }
  Peer& peer = PeerOf(relayed.node);
  if (!relayed.arrived) {
    // Of an earlier link it would be for an earlier process.
    if (!up_.Contains(relayed.node) || peer.stats.connects != relayed.link) {
      return;
    }
    relayed.node = *from;
    relayed.link = PeerOf(*from).stats.connects;
    relayed.arrived = true;
    return peer.link->QueueRelayed(relayed);
  }
  if (!relayed_.Contains(relayed.node) ||
      !observer_->MayRelay(*from, relayed.node) ||
      !routes_.IsOpen(relayed.node, {.by = *from, .link = relayed.link})) {
    return;
  }
  absl::StatusOr<Frame> frame = DecodeFrame(relayed.messages);
  auto* batch = frame.ok() ? std::get_if<MessageBatch>(&*frame) : nullptr;
  if (batch == nullptr) return;
  peer.stats.last_heard = loop_->now();
  peer.stats.messages_in += batch->messages.size();
  for (Message& message : batch->messages) {
    observer_->OnMessage(relayed.node, std::move(message));
  }
}

bool Mesh::OnRecords(Link* link, AddressRecords records) {
  const std::optional<NodeId> peer = FindPeer(link);
  const std::optional<NodeId> from =
      peer.has_value() ? peer : link->proven_peer();
  DISTDB_CHECK(from.has_value(), "only who is known introduces itself");
  observer_->OnRecords(*from, std::move(records.records));
  UpdateRoutes();
  if (link->spans_epochs()) return false;
  if (peer.has_value()) return true;
  // Who asked has its answer.
  if (introductions_.Has(link)) return false;
  link->QueueRecords(records_);
  return true;
}

void Mesh::OnStrangerBroken(Link* link, const Link::Failure& failure) {
  const bool asked = introductions_.Has(link);
  Strangers& strangers = asked ? introductions_ : strangers_;
  const std::string address = strangers.AddressOf(link);
  const std::optional<NodeId> proven = link->proven_peer();
  strangers.Take(link).reset();
  Report(failure.problem == LinkProblem::kHasGone ? proven : std::nullopt,
         failure.problem,
         asked ? absl::StrCat("cannot ask ", address,
                              " for peer addresses: ", failure.what)
               : absl::StrCat("a connection from ", address,
                              " to the peer port: ", failure.what));
}

void Mesh::OnBroken(Link* link, const Link::Failure& failure) {
  const std::optional<NodeId> node = FindPeer(link);
  if (!node.has_value()) return OnStrangerBroken(link, failure);
  Peer& peer = PeerOf(*node);
  peer.link.reset();
  if (failure.problem == LinkProblem::kMalformed) ++peer.stats.malformed;
  const bool was_up = up_.Contains(*node);
  if (was_up) {
    // A link that comes up only to break at once is not dialled at full speed.
    if (loop_->now() - peer.stats.since >= options_.backoff_max) {
      peer.backoff.Reset();
    }
    BecomeDown(*node);
  }
  Report(*node, failure.problem,
         absl::StrCat(was_up ? "the link to " : "no link to ", NameOf(*node),
                      " at ", peer.addresses.Text(), ": ", failure.what));
  if (!was_up) peer.addresses.Skip();
  if (*node < options_.self) DialLater(*node);
}

void Mesh::BecomeUp(NodeId node) {
  up_.Insert(node);
  Peer& peer = PeerOf(node);
  peer.stats.since = loop_->now();
  ++peer.stats.connects;
  peer.link->QueueRecords(records_);
  UpdateRoutes();
  observer_->OnPeerUp(node);
  TellNeighbours();
}

void Mesh::BecomeDown(NodeId node) {
  PeerOf(node).stats.takes_slices = false;
  up_.Erase(node);
  loop_->Cancel(std::exchange(PeerOf(node).old_key, TimerId()));
  claims_.End(node);
  PeerOf(node).stats.since = loop_->now();
  routes_.Hear(node, {});
  observer_->OnPeerDown(node);
  UpdateRoutes();
  TellNeighbours();
}

void Mesh::TellNeighbours() {
  if (!options_.relays) return;
  Neighbours neighbours;
  for (NodeId node; node.value() < peers_.size(); ++node) {
    neighbours.links.push_back(up_.Contains(node) ? PeerOf(node).stats.connects
                                                  : 0);
  }
  for (const NodeId node : up_) PeerOf(node).link->QueueNeighbours(neighbours);
}

NodeSet Mesh::RelaysTo(NodeId node) const {
  if (!members_.Contains(node)) return {};
  return up_.Where([&](NodeId by) { return observer_->MayRelay(by, node); });
}

void Mesh::UpdateRoutes() {
  if (!options_.relays) return;
  Time next = kNever;
  for (const NodeId node : Others() | relayed_) {
    Peer& peer = PeerOf(node);
    if (peer.route.has_value() &&
        (up_.Contains(node) || !routes_.IsOpen(node, *peer.route) ||
         !RelaysTo(node).Contains(peer.route->by))) {
      peer.route.reset();
      relayed_.Erase(node);
      observer_->OnPeerDown(node);
    }
    if (peer.route.has_value() || up_.Contains(node) || stands_aside_) continue;
    // Mostly the link is there again in a moment.
    if (loop_->now() < peer.stats.since + kCalm) {
      next = std::min(next, peer.stats.since + kCalm);
      continue;
    }
    peer.route = routes_.Find(node, RelaysTo(node));
    if (!peer.route.has_value()) continue;
    relayed_.Insert(node);
    observer_->OnPeerUp(node);
  }
  loop_->Cancel(reroute_);
  if (next != kNever) {
    reroute_ = loop_->AddTimer(next, [this] { UpdateRoutes(); });
  }
}

void Mesh::Report(std::optional<NodeId> peer, LinkProblem problem,
                  absl::string_view what) {
  ++totals_.ended[static_cast<size_t>(problem)];
  // A connection that says nothing wrong and goes again (a port scan, a health
  // check) is not worth a line.
  if (!peer.has_value() && problem == LinkProblem::kClosed) return;
  const std::optional<uint64_t> left_out =
      limiter_.Pass(peer, problem, loop_->now());
  if (!left_out.has_value()) return;
  observer_->OnLinkReport({.problem = problem,
                           .peer = peer,
                           .what = std::string(what),
                           .left_out = *left_out});
}

}  // namespace

absl::StatusOr<std::unique_ptr<PeerLinks>> PeerLinks::Create(
    PeerLinksOptions options, EventLoop* loop, PeerObserver* observer) {
  const absl::Status valid = CheckOptions(options);
  if (!valid.ok()) return valid;
  auto mesh = std::make_unique<Mesh>(std::move(options), loop, observer);
  const absl::Status started = mesh->Start();
  if (!started.ok()) return started;
  return mesh;
}

}  // namespace distdb
