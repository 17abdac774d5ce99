#include "node/run/http_port.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"
#include "core/replica/health.h"
#include "core/service/stall.h"
#include "net/event_loop.h"
#include "net/http/http2_server.h"
#include "net/socket.h"
#include "net/tls/keys.h"
#include "net/unique_fd.h"
#include "node/config/client_users.h"
#include "node/config/config.h"
#include "node/members/finder.h"
#include "node/run/driver.h"
#include "node/run/port_options.h"
#include "node/status/etcd_metrics.h"
#include "node/status/http_answers.h"
#include "node/status/status_text.h"

namespace distdb {
namespace {

// A change of the members takes some round trips, and sometimes an election.
constexpr Duration kAwaitInterval = 20 * kMillisecond;
constexpr Duration kAwaitMax = 5 * kSecond;

// Responses that would otherwise fail may take half of the memory that a node leaves beside
// memory_max (node/config/memory_limit.h).
constexpr uint64_t kBufferedPercent = 150;
// Other responses stay well below the level at which stalled clients lose theirs.
constexpr uint64_t kSparePercent = kMemoryScarcePercent - 20;

// Under grants: this node, and the other endpoints of its grant.
std::optional<NodeSet> TrustedByClients(const LocalReplica& local) {
  if (local.is_loading() || local.replica().grants() == nullptr)
    return std::nullopt;
  const NodeId self = local.replica().config().self;
  const auto* const own = GrantOf(*local.replica().grants(), self);
  return own == nullptr ? NodeSet::Of(self) : own->second.nodes;
}

// On the client's machine, another one's loopback address is somebody else's.
bool IsReachable(const NodeConfig& config, NodeId node, absl::string_view url) {
  const absl::StatusOr<Endpoint> address =
      ParseEndpoint(url.substr(url.rfind('/') + 1));
  const auto is_here = [node](const Member& each) {
    const absl::StatusOr<Endpoint> peer = ParseEndpoint(each.peer_address());
    return each.id() == node.value() + 1 && peer.ok() && IsLoopback(peer->host);
  };
  return address.ok() && (!IsLoopback(address->host) ||
                          std::any_of(config.members().begin(),
                                      config.members().end(), is_here));
}

}  // namespace

absl::Status HttpPort::Open(const ClientTls& tls, UniqueFd inherited) {
  // It was looked at with the configuration.
  Endpoint address = *ParseEndpoint(config_.http_address());
  absl::StatusOr<UniqueFd> listener =
      inherited.is_open() ? std::move(inherited) : Listen(address);
  if (!listener.ok()) {
    return absl::Status(
        listener.status().code(),
        absl::StrCat("http_address: ", listener.status().message()));
  }
  listener_ = listener->get();
  address.port = LocalPort(*listener).value_or(address.port);
  // Where it listens at all addresses, others come by that of its peers.
  const std::string peers =
      ConfiguredPeer(config_, static_cast<uint32_t>(config_.node_id())).host;
  const bool is_at_all = address.host == "0.0.0.0" || address.host == "::";
  url_ = absl::StrCat(
      tls == nullptr ? "http://" : "https://",
      ToString(Endpoint{is_at_all && !peers.empty() ? peers : address.host,
                        address.port}));
  etcd_ = std::make_unique<EtcdApi>(EtcdOptions(IsLoopback(address.host)));

  etcd_json_ = std::make_unique<EtcdGateway>(etcd_.get(), &loop_);
  etcd_json_http2_ = std::make_unique<EtcdGateway>(etcd_.get(), &loop_);
  etcd_grpc_ = std::make_unique<EtcdGrpc>(etcd_.get(), &loop_);
  history_ = std::make_unique<History>(&loop_, [this] {
    uint64_t requests = 0;
    for (const auto& [method, count] : etcd_->Requests()) requests += count;
    return History::SampleOf(backend_.replica().IsLoading()
                                 ? DriverStats()
                                 : local_.driver().stats(),
                             redis_.Stats().commands, requests);
  });
  const HttpServer::Handler pages =
      std::bind_front(&HttpPort::AnswerPage, this);
  absl::StatusOr<std::unique_ptr<HttpServer>> http = HttpServer::Create(
      *std::move(listener), &loop_, &descriptors_, pages, etcd_json_.get(), tls,
      std::bind_front(&HttpPort::TakeHttp2, this));
  if (!http.ok()) return http.status();
  http_ = *std::move(http);
  etcd_json_->SetReplies(http_.get());
  http_->SetLog(ClientLog());
  Http2Server& http2 = etcd_grpc_->server();
  http2.ServeHttp(pages, etcd_json_http2_.get());
  etcd_json_http2_->SetReplies(&http2);
  http2.SetPartialBytesMax(RequestMemory(config_));
  http2.SetLog(ClientLog());
  Reclaim();
  const std::string there = ToString(address);
  address_line_ = absl::StrCat(
      "monitoring on http://", there,
      tls == nullptr ? "" : absl::StrCat(", and with TLS on https://", there));
  return absl::OkStatus();
}

HttpAnswer HttpPort::AnswerPage(const HttpRequest& request) {
  if (request.path == "/history") {
    return {.type = "application/json",
            .body = history_->Json(EventLoop::ReadClock())};
  }
  if (request.path == "/metrics") return AnswerHttp(request, ViewForMetrics());
  const auto etcd = EtcdGateway::AnswerGet(request.path);
  return etcd.has_value() ? *etcd : AnswerHttp(request, reporter_.View());
}

void HttpPort::TakeHttp2(Http2Connection connection) {
  // Else a client that was sent away would come back at once.
  if (members_.tracker().is_leaving())
    connection.refusal = "this node is leaving the cluster; use another node";
  etcd_grpc_->server().Take(std::move(connection));
}

void HttpPort::Reclaim() {
  using service::kStallTime;
  Http2Server& http2 = etcd_grpc_->server();
  filled_since_ =
      DoResponsesFillMemory() ? std::min(filled_since_, loop_.now()) : kNever;
  // After that long, a client that reads slowly loses its response too.
  const Duration patience =
      filled_since_ <= loop_.now() - kStallTime ? 0 : kStallTime;
  if (const size_t bytes = BytesToReclaim(); bytes > 0)
    http2.ResetStalled(http_->ResetStalled(bytes, patience), patience);
  // A refusal counts as demand.
  (void)descriptors_.Admits(DescriptorUse::kShortHttp,
                            http_->AwaitedDescriptors());
  for (const DescriptorUse use :
       {DescriptorUse::kShortHttp, DescriptorUse::kLongHttp})
    http_->CloseStalled(use, descriptors_.TakeDemandFor(use), kStallTime);
  http2.CloseStalled(descriptors_.TakeDemandFor(DescriptorUse::kHttp2),
                     kStallTime);
  reclaim_timer_ = loop_.AddTimer(loop_.now() + kSecond, [this] { Reclaim(); });
}

bool HttpPort::DoResponsesFillMemory() const {
  return !backend_.replica().IsLoading() && UnsentBytes() > UnsentBytesMax() &&
         local_.memory().AreClientsFull();
}

size_t HttpPort::BytesToReclaim() const {
  if (backend_.replica().IsLoading()) return 0;
  const size_t percent = backend_.MemoryMax() / 100;
  // With a margin, so that the others can work until the next call.
  const auto excess = [percent](size_t bytes, size_t limit) {
    return bytes < limit ? 0 : bytes - limit + 5 * percent;
  };
  const size_t for_reads = etcd_->service().AwaitsRoom()
                               ? excess(UnsentBytes(), UnsentBytesMax())
                               : 0;
  const MemoryCare& memory = local_.memory();
  return UnsentBytes() < percent
             ? for_reads
             : std::max(for_reads, excess(memory.client_bytes(),
                                          memory.client_bytes_max()));
}

EtcdApi::Options HttpPort::EtcdOptions(bool is_on_loopback) {
  EtcdApi::Options etcd{
      .cluster = config_.cluster_id(),
      .value_bytes_max = config_.value_bytes_max(),
      .users = users_.users(),
      .user_source = &users_,
      .keys = TokenKeys(),
      .is_on_loopback = is_on_loopback,
      .allows_plain_http = config_.allow_plain_http(),
      .requires_certificate = config_.client_certificate_required(),
      .has_etcd_snapshots = config_.etcd_format_snapshots(),
      .temporary_folder = config_.data_dir(),
      .service = {.request_bytes_max =
                      config_.value_bytes_max() + kEtcdExtraBytes,
                  .progress_interval =
                      config_.watch_progress_interval_ms() * kMillisecond,
                  .honours_deadlines = !config_.has_request_timeout_ms()},
      .admin = {.backend = &backend_, .member = config_.node_id()}};
  etcd.admin.status = [this] { return StatusForEtcd(); };
  etcd.admin.disarm = [this] { local_.memory().Disarm(); };
  etcd.admin.await = std::bind_front(&HttpPort::Await, this);
  etcd.submit = std::bind_front(&ClientBackend::Submit, &backend_);
  etcd.cancel = std::bind_front(&ClientBackend::Cancel, &backend_);
  etcd.check_stale_read = [this] { return backend_.CheckStaleRead(); };
  etcd.term = [this] {
    const auto leads = local_.replica().replicator().Leads();
    return leads.has_value() ? leads->term : 0;
  };
  etcd.has_leader = [this] { return backend_.CanMakeProgress(); };
  etcd.has_room = [this] { return UnsentBytes() <= UnsentBytesMax(); };
  etcd.has_room_for_watches = [this] {
    return !local_.memory().AreClientsFull();
  };
  etcd.may_buffer = [this](size_t bytes, bool only_spare) {
    const uint64_t percent = only_spare ? kSparePercent : kBufferedPercent;
    return local_.memory().used() + local_.memory().client_bytes() + bytes <
           backend_.MemoryMax() / 100 * percent;
  };
  etcd.log = ClientLog();
  return etcd;
}

NodeView HttpPort::ViewForMetrics() {
  // Only a probe finds a one-way partition, and an idle node sends none unless it is asked to.
  etcd_->service().KeepProbing();
  NodeView view = reporter_.View();
  view.reaches_leader = !etcd_->service().LacksLeader();
  view.grpc = &etcd_grpc_->stats();
  return view;
}

EtcdStatus HttpPort::StatusForEtcd() const {
  const NodeView view = reporter_.View();
  const SpaceLimit limit = ReportedSpaceLimit(view);
  EtcdStatus status{.bytes = limit.used, .quota = limit.quota};
  if (const auto full = local_.memory().Alarm())
    status.full_member = full->value() + 1;
  const std::optional<NodeSet> trusted = TrustedByClients(local_);
  // An endpoint may not have its grant yet.
  const bool is_endpoint =
      !config_.application().empty() ||
      (trusted.has_value() && backend_.replica().ServesData());
  for (const MemberView& member : view.members) {
    if (is_endpoint) {
      // Clients that sync their endpoints move to whatever is listed here, but for learners.
      const std::string url = member.self ? url_ : urls_.Of(member.id);
      if (member.self || (trusted.value_or(NodeSet()).Contains(member.id) &&
                          IsReachable(config_, member.id, url)))
        status.members.push_back(
            {.id = uint64_t{member.id.value()} + 1, .url = url});
      continue;
    }
    status.members.push_back(
        {.id = uint64_t{member.id.value()} + 1,
         .url = member.self ? url_ : urls_.Of(member.id),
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

Tokens::Keys HttpPort::TokenKeys() const {
  if (members_.keys() == nullptr) return {};
  return {.sign =
              [this](absl::string_view text) {
                return members_.keys()->key().Sign(text);
              },
          .of_member = [this](uint64_t member) -> std::optional<PublicKey> {
            const std::vector<PublicKey>& keys = members_.keys()->pins();
            if (member == 0 || member > keys.size() ||
                !TrustedByClients(local_)
                     .value_or(MembersOf(config_))
                     .Contains(NodeId(member - 1))) {
              return std::nullopt;
            }
            return keys[member - 1];
          }};
}

std::function<void(absl::string_view)> HttpPort::ClientLog() {
  return [this, next = Time()](absl::string_view what) mutable {
    if (loop_.now() < next) return;
    next = loop_.now() + 10 * kSecond;
    narrator_.Error("clients", what);
  };
}

void HttpPort::LogAddress() {
  const std::string what = std::exchange(address_line_, "");
  if (!what.empty()) narrator_.Info("http", what);
}

void HttpPort::SendClientsAway(absl::string_view why) {
  etcd_->EndLongCalls(why);
  etcd_json_->StopRetrying();
  etcd_json_http2_->StopRetrying();
  etcd_grpc_->server().SayGoodbye();
}

void HttpPort::Await(std::function<bool()> holds,
                     std::function<void(bool)> then) {
  awaited_.push_back(
      {std::move(holds), std::move(then), loop_.now() + kAwaitMax});
  if (awaited_.size() == 1) LookForAwaited();
}

void HttpPort::LookForAwaited() {
  std::vector<Awaited> rest;
  for (Awaited& each : std::exchange(awaited_, {})) {
    const bool holds = each.holds();
    if (holds || loop_.now() >= each.until) {
      each.then(holds);
    } else {
      rest.push_back(std::move(each));
    }
  }
  awaited_.insert(awaited_.begin(), std::make_move_iterator(rest.begin()),
                  std::make_move_iterator(rest.end()));
  if (awaited_.empty()) return;
  loop_.AddTimer(loop_.now() + kAwaitInterval, [this] { LookForAwaited(); });
}

}  // namespace distdb
