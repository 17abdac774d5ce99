#include "node/run/node.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "core/config.h"
#include "core/event.h"
#include "core/log/log_format.h"
#include "core/log/recovered_payloads.h"
#include "core/log/segmented_log.h"
#include "core/modes.h"
#include "core/node_set.h"
#include "core/replica.h"
#include "core/replica/health.h"
#include "core/service/service.h"
#include "core/version.h"
#include "net/peer/peer_links_options.h"
#include "net/tls/client_port.h"
#include "net/tls/key_signer.h"
#include "net/tls/keys.h"
#include "net/unique_fd.h"
#include "node/config/client_users.h"
#include "node/config/config.h"
#include "node/config/key_file.h"
#include "node/config/reload.h"
#include "node/log/directory.h"
#include "node/log/sync_thread.h"
#include "node/members/finder.h"
#include "node/redis/subscriptions.h"
#include "node/run/client_notices.h"
#include "node/run/disk_watch.h"
#include "node/run/expiry_times.h"
#include "node/run/file_recorder.h"
#include "node/run/key_events.h"
#include "node/run/log_care.h"
#include "node/run/long_start.h"
#include "node/run/memory_care.h"
#include "node/run/port_options.h"
#include "node/run/ports.h"
#include "node/run/proof_file.h"
#include "node/run/quorum_gate.h"
#include "node/status/last_leader.h"
#include "node/status/status_text.h"
#include "node/tell/datagram.h"
#include "node/tell/narrator.h"

namespace distdb {
namespace {

Driver::Now ReadClocks() {
  const auto wall = std::chrono::system_clock::now().time_since_epoch();
  return {EventLoop::ReadClock(),
          WallTime(std::chrono::nanoseconds(wall).count())};
}

// As people count nodes.
uint64_t NumberOf(NodeId node) { return uint64_t{node.value()} + 1; }

// In-flight requests have so long to be answered after SIGTERM.
constexpr Duration kDrainMax = 5 * kSecond;

// While it reads its log for long, it says so often how far it is.
constexpr Duration kNextWord = 10 * kSecond;
constexpr Duration kDay = 24 * 3600 * kSecond;

// What a start has to read.
uint64_t LogFilesBytes(const Directory& directory) {
  uint64_t bytes = 0;
  const absl::StatusOr<std::vector<std::string>> names = directory.List();
  if (!names.ok()) return 0;
  for (const std::string& name : *names) {
    std::error_code error;
    const uint64_t size =
        std::filesystem::file_size(directory.path() + "/" + name, error);
    if (absl::StartsWith(name, "log-") && !error) bytes += size;
  }
  return bytes;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Node>> Node::Create(NodeOptions options) {
  signal(SIGPIPE, SIG_IGN);
  signal(SIGXFSZ, SIG_IGN);  // A limit on files is a full disk.
  std::unique_ptr<Node> node(new Node(std::move(options)));
  absl::StatusOr<std::unique_ptr<EventLoop>> loop = EventLoop::Create();
  if (!loop.ok()) return loop.status();
  node->parts_.loop = *std::move(loop);
  absl::StatusOr<std::unique_ptr<SignalWatch>> signals =
      SignalWatch::Create(node->parts_.loop.get());
  if (!signals.ok()) return signals.status();
  node->signals_ = *std::move(signals);
  node->manager_ = std::make_unique<ServiceManager>(node->parts_.loop.get());
  absl::StatusOr<std::unique_ptr<Directory>> directory = LockDirectory(
      node->parts_.config.data_dir(), &node->parts_.progress.bytes_read);
  if (!directory.ok()) return directory.status();
  absl::Status status;
  node->parts_.progress.bytes = LogFilesBytes(**directory);
  if (node->parts_.config.mode() == ORDERED) node->parts_.progress.passes = 3;
  status =
      node->members_.ReadFiles(/*has_log=*/node->parts_.progress.bytes > 0);
  node->OpenUsers();
  if (status.ok()) status = node->OpenServer();
  if (!status.ok()) return status;
  status = node->OpenHttp();
  if (!status.ok()) return status;
  status = node->OpenLog(*std::move(directory));
  if (!status.ok()) return status;
  node->parts_.users->Refresh();
  status = node->members_.Start();
  if (status.ok()) status = node->BeginRecording();
  if (!status.ok()) return status;
  status = node->OpenLinks();
  if (!status.ok()) return status;
  if (node->http_ != nullptr) node->http_->LogAddress();
  node->parts_.quorum = std::make_unique<QuorumGate>(
      node->parts_.replica().config(), EventLoop::ReadClock());
  if (node->backend_.MayTransact()) {
    node->parts_.probe = std::make_unique<ReadProbe>(node->parts_.loop.get(),
                                                     node->parts_.users.get());
  }
  node->parts_.narrator.Info("serving", node->Greeting());
  return node;
}

Node::Node(NodeOptions options) : parts_(std::move(options)) {}

absl::Status Node::OpenLog(std::unique_ptr<Directory> directory) {
  Config core = CoreConfig(parts_.config, &parts_.digester);
  core.joins_from = members_.joins_from();
  core.raft.process = static_cast<uint64_t>(ReadClocks().wall.value());
  if (parts_.options.keys != nullptr) {
    std::optional<PublicKey> admin;
    if (parts_.config.has_admin_key())
      admin = *ParsePublicKey(parts_.config.admin_key());
    parts_.signer = std::make_unique<KeySigner>(parts_.options.keys->key(),
                                                Pins(parts_.config), admin);
    parts_.noting_signer = std::make_unique<NotingSigner>(parts_.signer.get());
    core.signer = parts_.noting_signer.get();
  }
  Time tell_at;
  std::optional<LongStart> meanwhile;
  meanwhile.emplace(parts_.loop.get(), [&] { TurnWhileLoading(tell_at); });
  RecoveredPayloads& payloads = parts_.payloads;
  absl::StatusOr<SegmentedLog::Opened> opened = SegmentedLog::Open(
      std::move(directory),
      LogIdentity{LogClusterId(parts_.config), core.self, core.epoch},
      parts_.config.segment_bytes(), &payloads);
  if (!opened.ok()) return opened.status();
  payloads.ReadFrom(opened->log.get());
  absl::StatusOr<std::unique_ptr<Replica>> replica =
      Replica::Create(core, opened->records);
  absl::Status settled;
  if (replica.ok()) {
    (*replica)->TellArrivals(&parts_.arrivals);
    // The log since the last snapshot may be larger than the store, and peers seldom need it.
    settled = (RowOf(core.mode).commands & kMayTransact) != 0
                  ? payloads.KeepOnDisk()
                  : payloads.Settle(std::move(opened->records));
  }
  meanwhile.reset();
  if (opened->torn_bytes > 0) {
    parts_.narrator.Info(
        "torn_tail",
        absl::StrCat(opened->torn_file, ": truncated ", opened->torn_bytes,
                     " bytes of a torn write left by a crash"));
  }
  if (!replica.ok()) {
    return absl::Status(
        replica.status().code(),
        absl::StrCat(opened->log->path(), ": ", replica.status().message()));
  }
  if (!settled.ok()) return settled;
  parts_.driver =
      std::make_unique<Driver>(*std::move(replica), std::move(opened->log),
                               ReadClocks, static_cast<DriverHost*>(this));
  parts_.sync = std::make_unique<SyncThread>(parts_.loop.get());
  parts_.care = std::make_unique<LogCare>(
      parts_.config.log_check_interval_ms() * kMillisecond, parts_.loop.get(),
      parts_.driver.get(), &parts_.narrator);
  parts_.memory = std::make_unique<MemoryCare>(
      parts_.config.memory_max(), &members_.tracker().weak_quorum(),
      parts_.loop.get(), parts_.driver.get(), &parts_.narrator);
  backups_.NoteLogRead();
  parts_.disk = std::make_unique<DiskWatch>(
      parts_.loop.get(), parts_.driver.get(), &parts_.narrator);
  return absl::OkStatus();
}

void Node::TurnWhileLoading(Time& tell_at) {
  const Time now = EventLoop::ReadClock();
  if (now >= tell_at) {
    tell_at = now + kNextWord;
    if (http_ != nullptr) http_->LogAddress();
    const std::string what = Loading(parts_.progress.Percent());
    parts_.narrator.Info("starting", what);
    manager_->Starting(what);
  }
  parts_.loop->RunOnce(tell_at - now);
  if (signals_->stops() > 0) {
    // What the log has is on disk, and nobody else has heard of this process.
    parts_.narrator.Info("closed", "closed before the log was read");
    std::_Exit(0);
  }
  AnswerRefused();
  clients_->Flush();
  if (http_ != nullptr) http_->Flush();
}

absl::Status Node::BeginRecording() {
  if (parts_.config.record_file().empty()) return absl::OkStatus();
  absl::StatusOr<std::unique_ptr<FileRecorder>> recorder =
      FileRecorder::Create({.path = parts_.config.record_file(),
                            .bytes = parts_.config.record_bytes(),
                            .files = parts_.config.record_files(),
                            .cluster = parts_.config.cluster_id(),
                            .signer = parts_.noting_signer.get()},
                           parts_.replica(), &parts_.narrator);
  if (!recorder.ok()) return recorder.status();
  if ((*recorder)->has_ended()) return absl::OkStatus();
  parts_.recorder = *std::move(recorder);
  parts_.driver->SetObserver(parts_.recorder.get());
  parts_.narrator.Info(
      "recording", absl::StrCat("recording to ", parts_.config.record_file()));
  return absl::OkStatus();
}

absl::Status Node::OpenLinks() {
  // Not earlier: others would wait there for an answer.
  absl::StatusOr<UniqueFd> listener = OpenPeerPort(parts_.config, parts_.own);
  if (!listener.ok()) return listener.status();
  PeerLinksOptions options = PeerPortOptions(parts_);
  options.listener = *std::move(listener);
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

void Node::OpenUsers() {
  UserDirectory::Options users{.configured = UsersOf(parts_.config)};
  users.table = [this]() -> const AuthTable* {
    static const AuthTable& none = *new AuthTable();
    if (parts_.IsLoading()) return nullptr;
    return parts_.replica().grants() != nullptr
               ? &none
               : &parts_.replica().store().auth();
  };
  // Whatever the entry format: the node may have missed the upgrade, too.
  users.may_lag = [this] {
    return backend_.MayTransact() &&
           (parts_.IsLoading() || parts_.replica().grants() == nullptr);
  };
  users.has_quorum = [this] {
    return !parts_.IsLoading() && backend_.CanMakeProgress();
  };
  users.submit = [this](Request read) { backend_.Submit(std::move(read)); };
  users.on_change = [this](const Users& now) {
    if (etcd_ != nullptr) etcd_->SetUsers(now);
    if (clients_->SetUsers(now)) {
      backend_.Revoke(
          [this](ClientId client) { return clients_->HasKeptRights(client); });
    }
  };
  parts_.users =
      std::make_unique<UserDirectory>(std::move(users), parts_.loop.get());
}

absl::Status Node::OpenServer() {
  absl::StatusOr<UniqueFd> listener = OpenClientPort(parts_.config, parts_.own);
  if (!listener.ok()) return listener.status();
  RespServerOptions server = RedisPortOptions(parts_);
  server.listener = *std::move(listener);
  absl::StatusOr<std::unique_ptr<RespServer>> clients =
      RespServer::Create(std::move(server), parts_.loop.get(), &backend_);
  if (!clients.ok()) return clients.status();
  clients_ = *std::move(clients);
  reporter_.SetRedis(clients_.get());
  return absl::OkStatus();
}

std::string Node::Greeting() const {
  const Config& core = parts_.replica().config();
  return absl::StrCat("serving clients on ", ToString(parts_.own.client),
                      parts_.options.client_tls == nullptr ? "" : " with TLS",
                      " and peers on ", ToString(parts_.own.peer.front()), " (",
                      RowOf(core.mode).name, ", node ", parts_.config.node_id(),
                      parts_.config.application().empty()
                          ? absl::StrCat(" of ", parts_.config.members_size())
                          : " for " + parts_.config.application(),
                      parts_.options.keys == nullptr
                          ? ", unencrypted links: anyone on this machine can "
                            "impersonate a node)"
                          : ", links with TLS 1.3)");
}

void Node::UseClientTls(ClientTls tls) {
  parts_.options.client_tls = std::move(tls);
  clients_->SetTls(parts_.options.client_tls);
  if (http_ != nullptr) http_->SetTls(parts_.options.client_tls);
  TellCertificate();
}

void Node::WatchCertificates(ClientTlsSource source) {
  source.load = [this, source] {
    return LoadRenewal(source, parts_.options.client_tls);
  };
  certificate_watch_ = std::make_unique<CertificateWatch>(
      std::move(source), parts_.loop.get(), &parts_.narrator,
      [this](ClientTls tls) { UseClientTls(std::move(tls)); });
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

absl::Status Node::OpenHttp() {
  if (parts_.config.http_address().empty()) return absl::OkStatus();
  http_ = std::make_unique<HttpPort>(&parts_, &backend_, members_, reporter_,
                                     *clients_);
  absl::Status status = http_->Open();
  if (!status.ok()) return status;
  etcd_ = &http_->etcd();
  reporter_.SetEtcd(etcd_);
  return status;
}

absl::Status Node::Run() {
  absl::Status status;
  manager_->Ready(Greeting());
  TellWhoMayEnter(!parts_.users->users().empty());
  for (const std::string& warning : TransportWarnings(parts_.config))
    parts_.narrator.Error("clients", warning);
  TellCertificate();
  WatchCertificates(parts_.options.client_tls_source);
  while (status.ok() && !IsDrained()) {
    const Time deadline =
        std::min({parts_.driver->NextDeadline(), backend_.NextDeadline(),
                  parts_.care->NextDeadline(), parts_.disk->NextDeadline(),
                  parts_.votes.ReleasesAt(), parts_.mail.ReleasesAt(),
                  members_.tracker().relink_at(), DrainedBy(),
                  etcd_ == nullptr ? kNever : etcd_->NextDeadline()});
    // What is due now is found by one comparison; kNever must not overflow.
    const Time now = EventLoop::ReadClock();
    parts_.loop->RunOnce(deadline <= now ? 0 : deadline - now);
    if (EventLoop::ReadClock() >= members_.tracker().relink_at())
      members_.Relink();
    if (signals_->TakeReload()) Reload();
    if (signals_->stops() > 0 && !parts_.drains_since.has_value()) BeginDrain();
    if (etcd_ != nullptr) etcd_->Tick();
    backend_.PassWrites();
    parts_.care->Turn();
    parts_.disk->Turn();
    parts_.memory->Turn();
    if (parts_.options.each_turn != nullptr) parts_.options.each_turn(parts_);
    status = parts_.driver->FinishTurn();
    TellLeader();
    FollowMembers();
    AnswerRefused();
    const Time end = EventLoop::ReadClock();
    const bool drains = parts_.drains_since.has_value();
    if (drains || end >= parts_.votes.ReleasesAt()) parts_.votes.Release(end);
    if (drains || end >= parts_.mail.ReleasesAt()) parts_.mail.Release();
    parts_.links->Flush();
    clients_->Flush();
    if (http_ != nullptr) http_->Flush();
    parts_.iterations.Add(parts_.loop->now(), EventLoop::ReadClock());
    if (!members_.status().ok()) {
      parts_.narrator.Error("gone", members_.status().message());
      parts_.driver->AnswerWhoWaits();
      clients_->Flush();
      if (http_ != nullptr) http_->Flush();
      parts_.sync->Stop();
      return members_.status();
    }
  }
  if (parts_.disk->hangs()) {
    parts_.narrator.Error("closed",
                          "closed without waiting for the unresponsive disk; "
                          "no unsynced write was acknowledged");
    std::_Exit(0);  // It would wait for the disk.
  }
  parts_.sync->Stop();
  if (status.ok()) status = parts_.driver->Close();
  if (!status.ok()) {
    if (absl::IsAborted(status)) {
      parts_.narrator.Error("differs", status.message());
    } else {
      parts_.narrator.Error(
          "log_failed",
          absl::StrCat(status.message(),
                       "; this node cannot make writes durable, so it exits"));
    }
    return status;
  }
  parts_.narrator.Info("closed", "closed");
  return absl::OkStatus();
}

void Node::TellLeader() {
  const std::optional<Leadership> now = LeadershipOf(parts_.replica());
  if (now == leadership_) return;
  const std::optional<Leadership> last = std::exchange(leadership_, now);
  if (!now->leader.has_value()) {
    const Replica& replica = parts_.replica();
    const int n = replica.Voters().size();
    const NodeId self = replica.config().self;
    const bool is_new = n > 1 && replica.Voters().Contains(self) &&
                        !replica.replicator().Counts(self);
    const std::string why = WhyLeaderWent(replica.replicator());
    const bool had_one = last.has_value() && last->leader.has_value();
    return parts_.narrator.Info(
        "leader",
        absl::StrCat(
            "no leader is known",
            had_one && !why.empty()
                ? absl::StrCat(": node ", NumberOf(*last->leader), " ", why)
                : "",
            is_new ? absl::StrCat(
                         "; this node has no data yet, and votes once all ", n,
                         " nodes are up or a leader readmits it")
                   : ""),
        {{"term", now->term}});
  }
  if (!last.has_value() || last->leader != now->leader)
    ++parts_.cluster_stats.leader_changes;
  const uint64_t leader = NumberOf(*now->leader);
  parts_.narrator.Info(
      "leader", absl::StrCat("node ", leader, " leads in term ", now->term),
      {{"peer", leader}, {"term", now->term}});
}

void Node::BeginDrain() {
  parts_.drains_since = parts_.loop->now();
  clients_->StopAccepting();
  if (http_ != nullptr)
    http_->SendClientsAway("this node is shutting down; use another node");
  manager_->Stopping("finishing in-flight requests");
  parts_.narrator.Info(
      "draining", "draining: finishing in-flight requests, refusing new ones");
}

Time Node::DrainedBy() const {
  if (!parts_.drains_since.has_value()) return kNever;
  // Where a whole cluster is told to stop, nobody is left to answer with.
  const Time hopeless = std::max(parts_.quorum->HopelessAt(),
                                 *parts_.drains_since + QuorumGate::kPatience);
  return std::min(hopeless, *parts_.drains_since + kDrainMax);
}

bool Node::IsDrained() const {
  if (!parts_.drains_since.has_value()) return false;
  const bool is_idle =
      clients_->IsIdle() && (http_ == nullptr || http_->IsIdle());
  return is_idle || signals_->stops() > 1 ||
         EventLoop::ReadClock() >= DrainedBy();
}

void Node::AnswerRefused() {
  for (Reply& reply : backend_.TakeRefused()) Answer(std::move(reply));
}

void Node::Reload() {
  const absl::StatusOr<std::string> unapplied = LoadAgain();
  const absl::Status& status = unapplied.status();
  if (!status.ok()) {
    parts_.narrator.Error("keys",
                          absl::StrCat("SIGHUP: reload failed; keys, users and "
                                       "certificates are unchanged: ",
                                       status.message()));
  }
  // A sender other than `distdb reload` does not listen.
  SendDatagram(ReloadAnswerSocket(signals_->reloader()),
               unapplied.value_or(
                   absl::StrCat("nothing was applied: ", status.message())));
}

absl::StatusOr<std::string> Node::LoadAgain() {
  if (parts_.options.load_again == nullptr) return "";
  absl::StatusOr<NodeOptions::Credentials> now = parts_.options.load_again();
  if (!now.ok()) return now.status();
  if (now->keys != nullptr) {
    const absl::Status taken = members_.ReloadKeys(std::move(now->keys));
    if (!taken.ok()) return taken;
    parts_.links->SetTls(parts_.options.keys);
    parts_.finder->discovery().SetTls(parts_.options.keys);
    parts_.narrator.Info("keys",
                         "SIGHUP: reloaded the keys for new peer links");
  }
  const absl::StatusOr<ClientTls> tls =
      LoadRenewal(now->client_tls_source, parts_.options.client_tls);
  if (tls.ok() && *tls != nullptr) {
    UseClientTls(*tls);
    WatchCertificates(std::move(now->client_tls_source));
  }
  parts_.users->SetConfigured(std::move(now->users));
  parts_.narrator.Info(
      "clients",
      absl::StrCat("SIGHUP: reloaded the users",
                   tls.ok() ? " and any certificate for clients" : ""));
  TellWhoMayEnter(!parts_.users->users().empty());
  std::string unapplied = DescribeUnapplied(tls.status(), now->unapplied);
  if (unapplied.empty()) return "";
  parts_.narrator.Error("reload", "SIGHUP: " + unapplied);
  return unapplied;
}

void Node::OnPeerUp(NodeId peer) {
  parts_.mail.Forget(peer);
  parts_.narrator.Info("peer_up",
                       absl::StrCat("node ", peer.value() + 1, " is up"),
                       {{"peer", NumberOf(peer)}});
  members_.NoteLinkUp(peer);
  parts_.care->OnPeerUp();
  parts_.driver->Handle(PeerUp{peer});
}

void Node::OnPeerDown(NodeId peer) {
  // Else a link takes the place of the way through another node.
  if (!parts_.links->Up().Contains(peer)) {
    parts_.narrator.Info("peer_down",
                         absl::StrCat("node ", peer.value() + 1, " is down"),
                         {{"peer", NumberOf(peer)}});
  }
  members_.NotePeersChanged();
  parts_.mail.Forget(peer);
  parts_.memory->Forget(peer);
  parts_.driver->Handle(PeerDown{peer});
}

void Node::OnMessage(NodeId from, Message message) {
  // An earlier message of this turn may have given that number to another machine. What the old
  // one has signed would then be taken for a lie.
  members_.Observe();
  if (members_.tracker().IsReplaced(from)) return;
  parts_.votes.Hear(from, message, parts_.loop->now());
  parts_.mail.Hear(from, message, parts_.loop->now());
  parts_.driver->Handle(Receive{from, std::move(message)});
}

void Node::OnRoundTrip(NodeId peer, Duration time) {
  parts_.cluster_stats.round_trips[peer].Add(time);
  parts_.driver->Handle(RoundTrip{peer, time});
}

void Node::OnTransit(NodeId peer, bool there, bool here) {
  parts_.driver->Handle(Transit{peer, there, here});
}

void Node::OnVitals(NodeId peer, const Vitals& vitals) {
  if (members_.tracker().IsReplaced(peer)) return;
  // Under grants the quotas bound the data, and no peer's word refuses a write.
  if (parts_.replica().grants() == nullptr) {
    const Machine& machine = members_.tracker().roster().at(peer).machine;
    parts_.memory->Hear(peer, machine.key, vitals);
  } else {
    parts_.memory->Forget(peer);
  }
  if (http_ != nullptr) http_->NotePeerUrl(peer, vitals.http_url);
  const WallTime clock =
      clock_watch_.Hear(peer, vitals.wall_now, EventLoop::ReadClock());
  if (clock == WallTime(0)) return;  // It is of an earlier release.
  // Or a long turn would count twice, and the log clock never goes back.
  const Duration late = parts_.driver->TimeInTurn();
  const auto at_start = [late](WallTime time) {
    return WallTime(std::max(time.value(), late) - late);
  };
  parts_.driver->Handle(PeerClock{peer, at_start(clock), vitals.states,
                                  at_start(vitals.log_time)});
  const Replica& replica = parts_.replica();
  for (const ClockWatch::News& news : clock_watch_.Look(
           replica.clocks(), replica.config().self, replica.config().nodes)) {
    const Narrator::Fields fields = {{"peer", NumberOf(news.node)}};
    if (news.is_wrong) {
      parts_.narrator.Error("clock", news.what, fields);
    } else {
      parts_.narrator.Info("clock", news.what, fields);
    }
  }
}

void Node::OnRecords(NodeId from, std::vector<std::string> records) {
  if (members_.HandleRecords(from, records)) return;
  if (parts_.finder != nullptr)
    parts_.finder->discovery().OnRecords(from, records);
}

void Node::OnLinkReport(const LinkReport& report) {
  const std::string what =
      report.left_out == 0
          ? report.what
          : absl::StrCat(report.what, " (and ", report.left_out,
                         " more like this suppressed)");
  const absl::string_view problem = LinkProblemName(report.problem);
  if (report.problem == LinkProblem::kHasGone && report.peer.has_value()) {
    members_.HandleRejection(*report.peer);
  }
  // One that an operator must end.
  if (report.problem == LinkProblem::kSecondProcess) {
    return parts_.narrator.Error("link", what, {{"problem", problem}});
  }
  if (!report.peer.has_value()) {
    return parts_.narrator.Info("link", what, {{"problem", problem}});
  }
  parts_.narrator.Info(
      "link", what, {{"problem", problem}, {"peer", NumberOf(*report.peer)}});
}

void Node::Send(const Envelope& envelope) {
  if (envelope.message.payload.is_on_disk()) {
    const absl::StatusOr<Payload> read =
        parts_.payloads.TryBorrow(envelope.message.payload);
    if (!read.ok()) {
      const std::string why(read.status().message());
      if (!std::exchange(has_unread_entry_, true))
        parts_.narrator.Error(
            "log_damaged",
            why + "; the peer gets a snapshot, or asks another node");
      if (parts_.replica().config().mode == Mode::kRaft) {
        parts_.loop->Post([this, why] {
          parts_.driver->Handle(LoadFailed{LoadFailed::kRecoveredEntry, why});
        });
      }
      return;
    }
    Envelope loaded = envelope;
    loaded.message.payload = *read;
    return Send(loaded);
  }
  parts_.narrator.Sent(envelope);
  if (parts_.options.lie == nullptr) {
    return parts_.votes.Send(envelope.to, envelope.message, parts_.loop->now());
  }
  for (const NodeId to : envelope.to) {
    parts_.votes.Send(NodeSet::Of(to), parts_.options.lie(to, envelope.message),
                      parts_.loop->now());
  }
}

void Node::OnDelivered(const Delivery& delivery) {
  parts_.users->Refresh();
  backups_.NoteDelivered(delivery);
  parts_.narrator.Delivered(delivery);
  const bool has_subscribers = clients_ != nullptr &&
                               clients_->HasSubscribers() &&
                               !backend_.IsRestoring();
  const bool has_watches = etcd_ != nullptr && etcd_->service().NeedsKeys();
  std::vector<std::string> keys;
  if (has_subscribers || has_watches) {
    key_events_.Deliver(delivery, parts_.replica().store(),
                        [&](absl::string_view key, KeyEvent event) {
                          if (has_subscribers) clients_->Publish(key, event);
                          if (has_watches) keys.emplace_back(key);
                        });
  }

  if (etcd_ != nullptr) etcd_->service().OnDelivered(delivery, keys);
}

void Node::OnApplied() {
  key_events_.FinishStep(parts_.replica().store(),
                         [&](absl::string_view key, KeyEvent event) {
                           if (clients_ != nullptr && !backend_.IsRestoring())
                             clients_->Publish(key, event);
                         });
}

void Node::OnExpired(const std::vector<std::string>& keys) {
  if (etcd_ != nullptr) etcd_->service().OnExpired(keys);
  if (clients_ == nullptr || !clients_->HasSubscribers() ||
      backend_.IsRestoring())
    return;
  for (const std::string& key : keys) {
    clients_->Publish(key, KeyEvent::kExpired);
    key_events_.NoteExpired(key);
  }
}

void Node::OnRestored() {
  parts_.loop->Post([this] { clients_->DisconnectSubscribers(); });
  parts_.users->Refresh();
  backups_.NoteStateTransfer();
  if (etcd_ != nullptr) etcd_->service().OnStateTransfer();
  const uint64_t before =
      std::exchange(corrected_, parts_.replica().scrub().corrected());
  if (corrected_ == before) {
    return parts_.narrator.Info("transfer", "caught up by state transfer");
  }
  parts_.narrator.Error("scrub",
                        absl::StrCat(KeysCorrected(corrected_ - before),
                                     "; check the memory of this machine"));
}

void Node::OnFault(const Fault& fault) { parts_.narrator.Proven(fault); }

void Node::OnProof(NodeId accused, const Payload& proof) {
  // The last one stays, as the number may have gone to another machine.
  const std::string path = ProofPath(parts_.config.data_dir(), accused);
  std::remove(path.c_str());
  const absl::Status saved =
      WriteOpenFile(path, absl::StrCat(kProofMagic, proof.bytes()));
  parts_.narrator.Error(
      "proof",
      absl::StrCat("node ", NumberOf(accused),
                   " has equivocated (signed two conflicting logs); ",
                   saved.ok() ? "`distdb verify` checks the proof in " + path
                              : std::string(saved.message())));
}

void Node::OnDisk(const std::string& why) {
  if (parts_.links != nullptr) parts_.links->TellVitals();
  if (why.empty())
    return parts_.narrator.Info("disk", "the disk accepts writes again");
  parts_.narrator.Error("disk", why);
}

void Node::StartSync() {
  parts_.sync->Start(
      [log = &parts_.driver->log()] { return log->Sync(); },
      [this](const absl::Status& status) { parts_.driver->OnSynced(status); });
}

void Node::Answer(Reply reply) {
  static_assert(UserDirectory::kClient != MemoryCare::kClient);
  if (parts_.memory != nullptr) parts_.memory->NoteAnswered(reply);
  ToWallTime(backend_.ExpiriesAhead(), reply);
  if (reply.client == UserDirectory::kClient)
    return parts_.users->OnReply(reply);
  if (service::Service::Owns(reply.client))
    return etcd_->service().OnReply(std::move(reply));
  clients_->OnReply(std::move(reply));
}

void Node::FollowMembers() {
  members_.Observe();
  parts_.users->Refresh();
  if ((!backend_.ServesData() || backend_.IsRestoring()) &&
      clients_->HasSubscribers())
    clients_->DisconnectSubscribers();
  if (!members_.tracker().is_leaving() || std::exchange(has_left_, true)) {
    return;
  }
  const std::string what = "this node is no longer a member; use another node";
  parts_.narrator.Info("leaving", what);
  if (http_ != nullptr) http_->SendClientsAway(what);
}

Vitals Node::OwnVitals() const {
  return {.disk_is_full = parts_.driver->disk_is_full(),
          .disk_hangs = parts_.disk->hangs(),
          .disk_is_nearly_full = parts_.disk->is_nearly_full(),
          .wall_now = WallTime(absl::GetCurrentTimeNanos()),
          .log_time = parts_.replica().LogClock(),
          .release = Release(),
          .memory_max = parts_.memory->max(),
          .memory_used = parts_.memory->used(),
          .http_url = http_ == nullptr ? "" : http_->url(),
          .states = parts_.replica().Marks()};
}

}  // namespace distdb
