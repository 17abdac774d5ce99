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

constexpr Duration kDay = 24 * 3600 * kSecond;

// For etcd requests that are being received, and again for those that wait.
size_t RequestMemory(const NodeConfig& config) {
  return std::max<size_t>(config.memory_max() / 8, size_t{64} * 1024 * 1024);
}

}  // namespace

absl::Status Node::OpenLinks() {
  // Not earlier: others would wait there for an answer.
  absl::StatusOr<UniqueFd> listener = OpenPeerPort(config_, own_);
  if (!listener.ok()) return listener.status();
  PeerLinksOptions options;
  // With the mode: nodes in different ones would take each other for liars.
  options.cluster_id = PeersClusterId(config_);
  options.epoch = Epoch(config_.epoch());
  options.self = NodeId(config_.node_id() - 1);
  options.peers = ConfiguredPeers(config_);
  if (MayMembersChange(config_)) {
    options.members = MembersOf(config_);
    options.have_members_changed = [this] {
      return driver_->replica().replicator().LastMembers()->number > 0;
    };
  }
  options.liars_max = FaultBudget(driver_->replica().config());
  // In modes with a leader nobody lies, and all have to reach it.
  options.relays = driver_->replica().replicator().Leads().has_value();
  options.has_history = [this] {
    return driver_->replica().store().history() != nullptr;
  };
  options.entry_format = [this] { return driver_->replica().EntryFormat(); };
  options.listener = *std::move(listener);
  options.tls = options_.keys;
  // A message has a payload of the largest size, or an entry of a snapshot.
  options.frame_bytes_max = std::max(
      kUsualFrameBytesMax,
      driver_->replica().config().payload_bytes_max + kUsualFrameBytesMax / 4);
  options.queue_bytes_max = std::min(
      config_.peer_queue_bytes_max(),
      std::max(config_.memory_max() / 8, uint64_t{options.frame_bytes_max}));
  options.handshake_timeout = config_.handshake_timeout_ms() * kMillisecond;
  options.idle_timeout = config_.idle_timeout_ms() * kMillisecond;
  // Several pings may be lost before a peer is given up.
  options.ping_interval =
      std::min(options.ping_interval, options.idle_timeout / 5);
  options.seed = config_.cluster_id() + config_.node_id();
  std::random_device random;
  options.process = uint64_t{random()} << 32 | random() | 1;  // Not 0.
  absl::StatusOr<std::unique_ptr<PeerLinks>> links =
      PeerLinks::Create(std::move(options), loop_.get(), this);
  if (!links.ok()) return links.status();
  links_ = *std::move(links);
  if (options_.keys == nullptr) return absl::OkStatus();
  absl::StatusOr<std::unique_ptr<Finder>> finder = Finder::Create(
      config_, own_, options_.keys, loop_.get(), links_.get(), &narrator_);
  if (!finder.ok()) return finder.status();
  finder_ = *std::move(finder);
  return absl::OkStatus();
}

bool Node::MayKeepHistory() const {
  if (IsLoading() || !MayTransact()) return false;
  return HistoryIsSupported(driver_->replica()) || AllKnowHistory();
}

bool Node::AllKnowHistory() const {
  const Replica& replica = driver_->replica();
  for (const NodeId node : replica.Members().Without(replica.config().self)) {
    if (!links_->Stats(node).knows_history) return false;
  }
  return true;
}

bool Node::CanMakeProgress() const {
  // In mode ordered an isolated node stays in its view, and so keeps its leader.
  const std::optional<Leadership> leads = LeadershipOf(driver_->replica());
  return leads.has_value() && leads->leader.has_value() &&
         quorum_->HopelessAt() == kNever && !disk_->is_lost() &&
         !absl::IsUnavailable(driver_->replica().replicator().Admission());
}

absl::Status Node::OpenServer() {
  absl::StatusOr<UniqueFd> listener = OpenClientPort(config_, own_);
  if (!listener.ok()) return listener.status();
  RespServerOptions server;
  server.value_bytes_max = config_.value_bytes_max();
  // Some of the memory that is not for data; but a few large requests must fit.
  server.all_clients_bytes_max = std::clamp(
      config_.memory_max() / 4,
      4 * uint64_t{CoreConfig(config_, &digester_).payload_bytes_max},
      uint64_t{server.all_clients_bytes_max});
  server.client_bytes_max =
      std::min(server.client_bytes_max, server.all_clients_bytes_max);
  server.clients_max =
      ClientsMax(RaiseOpenFilesLimit(), !config_.http_address().empty());
  server.listener = *std::move(listener);
  server.users = UsersOf(config_);
  server.tls = options_.client_tls;
  if (config_.has_clients_per_address_max()) {
    server.per_address_max = config_.clients_per_address_max();
  }
  server.report = [this](absl::string_view what) {
    narrator_.Info("clients", what);
  };
  absl::StatusOr<std::unique_ptr<RespServer>> clients =
      RespServer::Create(std::move(server), loop_.get(), this);
  if (!clients.ok()) return clients.status();
  clients_ = *std::move(clients);
  return absl::OkStatus();
}

Tokens::Keys Node::TokenKeys() const {
  if (options_.keys == nullptr) return {};
  return {.sign =
              [this](absl::string_view text) {
                return options_.keys->key().Sign(text);
              },
          .of_member = [this](uint64_t member) -> std::optional<PublicKey> {
            const std::vector<PublicKey>& keys = options_.keys->pins();
            if (member == 0 || member > keys.size() ||
                !MembersOf(config_).Contains(NodeId(member - 1))) {
              return std::nullopt;
            }
            return keys[member - 1];
          }};
}

std::function<void(absl::string_view)> Node::ClientLog() {
  return [this, next = Time()](absl::string_view what) mutable {
    if (loop_->now() < next) return;
    next = loop_->now() + 10 * kSecond;
    narrator_.Error("clients", what);
  };
}

EtcdStatus Node::StatusForEtcd() const {
  const NodeView view = View();
  EtcdStatus status{.log_bytes = view.log_bytes};
  if (const auto full = memory_->Alarm())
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
      .cluster = config_.cluster_id(),
      .value_bytes_max = config_.value_bytes_max(),
      .users = UsersOf(config_),
      .keys = TokenKeys(),
      .is_on_loopback = is_on_loopback,
      .service = {.request_bytes_max =
                      config_.value_bytes_max() + kEtcdExtraBytes,
                  .progress_interval =
                      config_.watch_progress_interval_ms() * kMillisecond,
                  .honours_deadlines = !config_.has_request_timeout_ms(),
                  .queued_bytes_max = RequestMemory(config_)},
      .admin = {.backend = this, .member = config_.node_id()}};
  etcd.admin.status = [this] { return StatusForEtcd(); };
  etcd.admin.disarm = [this] { memory_->Disarm(); };
  etcd.admin.await = std::bind_front(&Node::Await, this);
  etcd.submit = std::bind_front(&Node::Submit, this);
  etcd.term = [this] {
    const auto leads = driver_->replica().replicator().Leads();
    return leads.has_value() ? leads->term : 0;
  };
  etcd.first_format = config_.first_entry_format();
  etcd.format = [this] { return driver_->replica().EntryFormat(); };
  etcd.has_leader = [this] { return CanMakeProgress(); };
  etcd.has_data = [this] { return HasItsData(driver_->replica()); };
  etcd.has_room = [this] {
    return http_->UnsentBytes() + etcd_grpc_->server().unsent_bytes() <=
           MemoryMax() / 4;
  };
  etcd.log = ClientLog();
  return etcd;
}

absl::Status Node::OpenHttp() {
  if (config_.http_address().empty()) return absl::OkStatus();
  // It was looked at with the configuration.
  Endpoint address = *ParseEndpoint(config_.http_address());
  absl::StatusOr<UniqueFd> listener = Listen(address);
  if (!listener.ok()) {
    return absl::Status(
        listener.status().code(),
        absl::StrCat("http_address: ", listener.status().message()));
  }
  address.port = LocalPort(*listener).value_or(address.port);
  // Where it listens at all addresses, others come by that of its peers.
  const std::string peers =
      ConfiguredPeer(config_, static_cast<uint32_t>(config_.node_id())).host;
  const bool is_at_all = address.host == "0.0.0.0" || address.host == "::";
  http_url_ = absl::StrCat(
      options_.client_tls == nullptr ? "http://" : "https://",
      ToString(Endpoint{is_at_all && !peers.empty() ? peers : address.host,
                        address.port}));
  etcd_ = std::make_unique<EtcdApi>(EtcdOptions(IsLoopback(address.host)));
  etcd_json_ = std::make_unique<EtcdGateway>(etcd_.get());
  etcd_grpc_ = std::make_unique<EtcdGrpc>(
      etcd_.get(), loop_.get(), GrpcConnectionsMax(RaiseOpenFilesLimit()));
  history_ = std::make_unique<History>(loop_.get(), [this] {
    uint64_t requests = 0;
    for (const auto& [method, count] : etcd_->Requests()) requests += count;
    return History::SampleOf(IsLoading() ? DriverStats() : driver_->stats(),
                             clients_->Stats().commands, requests);
  });
  absl::StatusOr<std::unique_ptr<HttpServer>> http = HttpServer::Create(
      *std::move(listener), loop_.get(),
      [this](const HttpRequest& request) {
        if (request.path == "/history") {
          return HttpAnswer{.type = "application/json",
                            .body = history_->Json(EventLoop::ReadClock())};
        }
        const auto etcd = EtcdGateway::AnswerGet(request.path);
        return etcd.has_value() ? *etcd : AnswerHttp(request, View());
      },
      etcd_json_.get(), options_.client_tls,
      [this, log = ClientLog()](std::unique_ptr<Stream> connection) {
        // Else a client that was sent away would come back at once.
        if (is_leaving_ || etcd_grpc_->Take(std::move(connection))) return;
        log("too many gRPC connections, so new ones are closed; spread clients "
            "over more nodes, or raise the limit of open files if it is below "
            "30,000");
      },
      HttpPlacesMax(RaiseOpenFilesLimit()));
  if (!http.ok()) return http.status();
  http_ = *std::move(http);
  etcd_json_->SetReplies(http_.get());
  http_->SetLog(ClientLog());
  etcd_grpc_->server().set_partial_bytes_max(RequestMemory(config_));
  etcd_grpc_->server().SetLog(ClientLog());
  const std::string there = ToString(address);
  http_told_ =
      absl::StrCat("monitoring on http://", there,
                   options_.client_tls == nullptr
                       ? ""
                       : absl::StrCat(", and with TLS on https://", there));
  return absl::OkStatus();
}

void Node::TellHttp() {
  const std::string what = std::exchange(http_told_, "");
  if (!what.empty()) narrator_.Info("http", what);
}

std::string Node::Greeting() const {
  const Config& core = driver_->replica().config();
  return absl::StrCat("serving clients on ", ToString(own_.client),
                      options_.client_tls == nullptr ? "" : " with TLS",
                      " and peers on ", ToString(own_.peer.front()), " (",
                      RowOf(core.mode).name, ", node ", config_.node_id(),
                      " of ", config_.members_size(),
                      options_.keys == nullptr
                          ? ", links in the clear: anybody on this machine can "
                            "speak for a node)"
                          : ", links with TLS 1.3)");
}

void Node::TellCertificate() {
  if (options_.client_tls == nullptr) return;
  loop_->Cancel(certificate_timer_);
  certificate_timer_ = loop_->AddTimer(EventLoop::ReadClock() + kDay,
                                       [this] { TellCertificate(); });
  const std::string due =
      TellCertificateIsDue(EndOfCertificate(options_.client_tls), absl::Now());
  if (!due.empty()) narrator_.Error("clients", due);
}

void Node::TellWhoMayEnter(bool has_users) {
  const std::string open = TellWhatIsOpen(config_, own_.client.port, has_users);
  if (!open.empty()) narrator_.Info("clients", open);
}

}  // namespace distdb
