// The ports that a node opens: for the other nodes, for clients of Redis, and for HTTP.

#include <algorithm>
#include <memory>
#include <random>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "core/effects.h"
#include "core/health.h"
#include "core/log/directory.h"
#include "core/log/segmented_log.h"
#include "core/modes.h"
#include "core/node_set.h"
#include "core/replica.h"
#include "core/transfer/scrub.h"
#include "core/transfer/server.h"
#include "core/transfer/transfer.h"
#include "core/types.h"
#include "net/event_loop.h"
#include "net/http/http_server.h"
#include "net/peer_links.h"
#include "net/resp/server.h"
#include "net/resp/subscriptions.h"
#include "net/socket.h"
#include "node/config/client_users.h"
#include "node/config/config.h"
#include "node/etcd/api.h"
#include "node/log/open_files.h"
#include "node/run/client_notices.h"
#include "node/run/driver.h"
#include "node/run/finder.h"
#include "node/run/http_answers.h"
#include "node/run/node.h"
#include "node/run/ports.h"
#include "node/run/signal_watch.h"
#include "node/run/status_text.h"
#include "node/tell/narrator.h"

namespace distdb {
namespace {

// A change of the members takes some round trips, and sometimes an election.
constexpr Duration kAwaitInterval = 20 * kMillisecond;
constexpr Duration kAwaitMax = 5 * kSecond;
constexpr Duration kDay = 24 * 3600 * kSecond;

// For etcd requests that are being received, and again for those that wait.
size_t RequestMemory(const NodeConfig& config) {
  return std::max<size_t>(config.memory_max() / 8, size_t{64} * 1024 * 1024);
}

}  // namespace

absl::Status Node::OpenLinks() {
  // Not earlier: others would wait there for an answer.
  absl::StatusOr<UniqueFd> listener = OpenPeerPort(parts_.config, parts_.own);
  if (!listener.ok()) return listener.status();
  PeerLinksOptions options;
  // With the mode: nodes in different ones would take each other for liars.
  options.cluster_id = PeersClusterId(parts_.config);
  options.epoch = Epoch(parts_.config.epoch());
  options.self = NodeId(parts_.config.node_id() - 1);
  options.peers = ConfiguredPeers(parts_.config);
  if (MayMembersChange(parts_.config)) {
    options.members = MembersOf(parts_.config);
    options.have_members_changed = [this] {
      return parts_.replica().replicator().LastMembers()->number > 0;
    };
  }
  options.liars_max = FaultBudget(parts_.replica().config());
  // In modes with a leader nobody lies, and all have to reach it.
  options.relays = parts_.replica().replicator().Leads().has_value();
  options.has_history = [this] {
    return parts_.replica().store().history() != nullptr;
  };
  options.entry_format = [this] { return parts_.replica().EntryFormat(); };
  options.listener = *std::move(listener);
  options.tls = parts_.options.keys;
  // A message has a payload of the largest size, or an entry of a snapshot.
  options.frame_bytes_max = std::max(
      kUsualFrameBytesMax,
      parts_.replica().config().payload_bytes_max + kUsualFrameBytesMax / 4);
  options.queue_bytes_max =
      std::min(parts_.config.peer_queue_bytes_max(),
               std::max(parts_.config.memory_max() / 8,
                        uint64_t{options.frame_bytes_max}));
  options.handshake_timeout =
      parts_.config.handshake_timeout_ms() * kMillisecond;
  options.idle_timeout = parts_.config.idle_timeout_ms() * kMillisecond;
  // Several pings may be lost before a peer is given up.
  options.ping_interval =
      std::min(options.ping_interval, options.idle_timeout / 5);
  options.seed = parts_.config.cluster_id() + parts_.config.node_id();
  std::random_device random;
  options.process = uint64_t{random()} << 32 | random() | 1;  // Not 0.
  absl::StatusOr<std::unique_ptr<PeerLinks>> links =
      PeerLinks::Create(std::move(options), parts_.loop.get(), this);
  if (!links.ok()) return links.status();
  parts_.links = *std::move(links);
  if (parts_.options.keys == nullptr) return absl::OkStatus();
  absl::StatusOr<std::unique_ptr<Finder>> finder =
      Finder::Create(parts_.config, parts_.own, parts_.options.keys,
                     parts_.loop.get(), parts_.links.get(), &parts_.narrator);
  if (!finder.ok()) return finder.status();
  parts_.finder = *std::move(finder);
  return absl::OkStatus();
}

absl::Status Node::OpenServer() {
  absl::StatusOr<UniqueFd> listener = OpenClientPort(parts_.config, parts_.own);
  if (!listener.ok()) return listener.status();
  RespServerOptions server;
  server.value_bytes_max = parts_.config.value_bytes_max();
  // Some of the memory that is not for data; but a few large requests must fit.
  server.all_clients_bytes_max = std::clamp(
      parts_.config.memory_max() / 4,
      4 *
          uint64_t{
              CoreConfig(parts_.config, &parts_.digester).payload_bytes_max},
      uint64_t{server.all_clients_bytes_max});
  server.client_bytes_max =
      std::min(server.client_bytes_max, server.all_clients_bytes_max);
  server.clients_max =
      ClientsMax(RaiseOpenFilesLimit(), !parts_.config.http_address().empty());
  server.listener = *std::move(listener);
  server.users = UsersOf(parts_.config);
  server.tls = parts_.options.client_tls;
  if (parts_.config.has_clients_per_address_max()) {
    server.per_address_max = parts_.config.clients_per_address_max();
  }
  server.report = [this](absl::string_view what) {
    parts_.narrator.Info("clients", what);
  };
  absl::StatusOr<std::unique_ptr<RespServer>> clients =
      RespServer::Create(std::move(server), parts_.loop.get(), &backend_);
  if (!clients.ok()) return clients.status();
  clients_ = *std::move(clients);
  reporter_.SetRedis(clients_.get());
  return absl::OkStatus();
}

Tokens::Keys Node::TokenKeys() const {
  if (parts_.options.keys == nullptr) return {};
  return {.sign =
              [this](absl::string_view text) {
                return parts_.options.keys->key().Sign(text);
              },
          .of_member = [this](uint64_t member) -> std::optional<PublicKey> {
            const std::vector<PublicKey>& keys = parts_.options.keys->pins();
            if (member == 0 || member > keys.size() ||
                !MembersOf(parts_.config).Contains(NodeId(member - 1))) {
              return std::nullopt;
            }
            return keys[member - 1];
          }};
}

std::function<void(absl::string_view)> Node::ClientLog() {
  return [this, next = Time()](absl::string_view what) mutable {
    if (parts_.loop->now() < next) return;
    next = parts_.loop->now() + 10 * kSecond;
    parts_.narrator.Error("clients", what);
  };
}

EtcdStatus Node::StatusForEtcd() const {
  const NodeView view = reporter_.View();
  EtcdStatus status{.log_bytes = view.log_bytes};
  if (const auto full = parts_.memory->Alarm())
    status.full_member = full->value() + 1;
  for (const MemberView& member : view.members) {
    status.members.push_back(
        {.id = uint64_t{member.id.value()} + 1,
         .url = member.self ? http_url_ : urls_.Of(member.id),
         .is_learner = member.listens,
         .observes = member.observes,
         .is_expected = member.listens && !member.observes && !member.up});
  }
  if (!view.leadership.has_value()) return status;
  status.term = view.leadership->term;
  const auto& leader = view.leadership->leader;
  if (leader.has_value() && !etcd_->service().LacksLeader()) {
    status.leader = leader->value() + 1;
  }
  return status;
}

EtcdApi::Options Node::EtcdOptions(bool is_on_loopback) {
  EtcdApi::Options etcd{
      .cluster = parts_.config.cluster_id(),
      .value_bytes_max = parts_.config.value_bytes_max(),
      .users = UsersOf(parts_.config),
      .keys = TokenKeys(),
      .is_on_loopback = is_on_loopback,
      .service = {.request_bytes_max =
                      parts_.config.value_bytes_max() + kEtcdExtraBytes,
                  .progress_interval =
                      parts_.config.watch_progress_interval_ms() * kMillisecond,
                  .honours_deadlines = !parts_.config.has_request_timeout_ms(),
                  .queued_bytes_max = RequestMemory(parts_.config)},
      .admin = {.backend = &backend_, .member = parts_.config.node_id()}};
  etcd.admin.status = [this] { return StatusForEtcd(); };
  etcd.admin.disarm = [this] { parts_.memory->Disarm(); };
  etcd.admin.await = std::bind_front(&Node::Await, this);
  etcd.submit = std::bind_front(&ClientBackend::Submit, &backend_);
  etcd.term = [this] {
    const auto leads = parts_.replica().replicator().Leads();
    return leads.has_value() ? leads->term : 0;
  };
  etcd.first_format = parts_.config.first_entry_format();
  etcd.format = [this] { return parts_.replica().EntryFormat(); };
  etcd.has_leader = [this] { return backend_.CanMakeProgress(); };
  etcd.has_data = [this] { return HasItsData(parts_.replica()); };
  etcd.has_room = [this] {
    return http_->UnsentBytes() + etcd_grpc_->server().unsent_bytes() <=
           backend_.MemoryMax() / 4;
  };
  etcd.log = ClientLog();
  return etcd;
}

absl::Status Node::OpenHttp() {
  if (parts_.config.http_address().empty()) return absl::OkStatus();
  // It was looked at with the configuration.
  Endpoint address = *ParseEndpoint(parts_.config.http_address());
  absl::StatusOr<UniqueFd> listener = Listen(address);
  if (!listener.ok()) {
    return absl::Status(
        listener.status().code(),
        absl::StrCat("http_address: ", listener.status().message()));
  }
  address.port = LocalPort(*listener).value_or(address.port);
  // Where it listens at all addresses, others come by that of its peers.
  const std::string peers =
      ConfiguredPeer(parts_.config,
                     static_cast<uint32_t>(parts_.config.node_id()))
          .host;
  const bool is_at_all = address.host == "0.0.0.0" || address.host == "::";
  http_url_ = absl::StrCat(
      parts_.options.client_tls == nullptr ? "http://" : "https://",
      ToString(Endpoint{is_at_all && !peers.empty() ? peers : address.host,
                        address.port}));
  etcd_ = std::make_unique<EtcdApi>(EtcdOptions(IsLoopback(address.host)));
  reporter_.SetEtcd(etcd_.get());
  etcd_json_ = std::make_unique<EtcdGateway>(etcd_.get());
  etcd_grpc_ =
      std::make_unique<EtcdGrpc>(etcd_.get(), parts_.loop.get(),
                                 GrpcConnectionsMax(RaiseOpenFilesLimit()));
  history_ = std::make_unique<History>(parts_.loop.get(), [this] {
    uint64_t requests = 0;
    for (const auto& [method, count] : etcd_->Requests()) requests += count;
    return History::SampleOf(
        backend_.IsLoading() ? DriverStats() : parts_.driver->stats(),
        clients_->Stats().commands, requests);
  });
  absl::StatusOr<std::unique_ptr<HttpServer>> http = HttpServer::Create(
      *std::move(listener), parts_.loop.get(),
      [this](const HttpRequest& request) {
        if (request.path == "/history") {
          return HttpAnswer{.type = "application/json",
                            .body = history_->Json(EventLoop::ReadClock())};
        }
        const auto etcd = EtcdGateway::AnswerGet(request.path);
        return etcd.has_value() ? *etcd : AnswerHttp(request, reporter_.View());
      },
      etcd_json_.get(), parts_.options.client_tls,
      [this, log = ClientLog()](std::unique_ptr<Stream> connection) {
        // Else a client that was sent away would come back at once.
        if (members_.tracker().is_leaving() ||
            etcd_grpc_->Take(std::move(connection)))
          return;
        log("too many gRPC connections, so new ones are closed; spread clients "
            "over more nodes, or raise the limit of open files if it is below "
            "30,000");
      },
      HttpPlacesMax(RaiseOpenFilesLimit()));
  if (!http.ok()) return http.status();
  http_ = *std::move(http);
  etcd_json_->SetReplies(http_.get());
  http_->SetLog(ClientLog());
  etcd_grpc_->server().set_partial_bytes_max(RequestMemory(parts_.config));
  etcd_grpc_->server().SetLog(ClientLog());
  const std::string there = ToString(address);
  http_told_ =
      absl::StrCat("monitoring on http://", there,
                   parts_.options.client_tls == nullptr
                       ? ""
                       : absl::StrCat(", and with TLS on https://", there));
  return absl::OkStatus();
}

void Node::TellHttp() {
  const std::string what = std::exchange(http_told_, "");
  if (!what.empty()) parts_.narrator.Info("http", what);
}

std::string Node::Greeting() const {
  const Config& core = parts_.replica().config();
  return absl::StrCat("serving clients on ", ToString(parts_.own.client),
                      parts_.options.client_tls == nullptr ? "" : " with TLS",
                      " and peers on ", ToString(parts_.own.peer.front()), " (",
                      RowOf(core.mode).name, ", node ", parts_.config.node_id(),
                      " of ", parts_.config.members_size(),
                      parts_.options.keys == nullptr
                          ? ", links in the clear: anybody on this machine can "
                            "speak for a node)"
                          : ", links with TLS 1.3)");
}

void Node::TellCertificate() {
  if (parts_.options.client_tls == nullptr) return;
  parts_.loop->Cancel(certificate_timer_);
  certificate_timer_ = parts_.loop->AddTimer(EventLoop::ReadClock() + kDay,
                                             [this] { TellCertificate(); });
  const std::string due = TellCertificateIsDue(
      EndOfCertificate(parts_.options.client_tls), absl::Now());
  if (!due.empty()) parts_.narrator.Error("clients", due);
}

void Node::TellWhoMayEnter(bool has_users) {
  const std::string open =
      TellWhatIsOpen(parts_.config, parts_.own.client.port, has_users);
  if (!open.empty()) parts_.narrator.Info("clients", open);
}

void Node::Await(std::function<bool()> holds, std::function<void(bool)> then) {
  awaited_.push_back(
      {std::move(holds), std::move(then), parts_.loop->now() + kAwaitMax});
  if (awaited_.size() == 1) LookForAwaited();
}

void Node::LookForAwaited() {
  std::vector<Awaited> rest;
  for (Awaited& each : std::exchange(awaited_, {})) {
    const bool holds = each.holds();
    if (holds || parts_.loop->now() >= each.until) {
      each.then(holds);
    } else {
      rest.push_back(std::move(each));
    }
  }
  awaited_.insert(awaited_.begin(), std::make_move_iterator(rest.begin()),
                  std::make_move_iterator(rest.end()));
  if (awaited_.empty()) return;
  awaited_timer_ = parts_.loop->AddTimer(parts_.loop->now() + kAwaitInterval,
                                         [this] { LookForAwaited(); });
}

}  // namespace distdb
