#include "node/run/node.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <cstdlib>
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
#include "absl/time/clock.h"
#include "core/apply/permits.h"
#include "core/base/node_set.h"
#include "core/config.h"
#include "core/event.h"
#include "core/flow/quorum_gate.h"
#include "core/modes.h"
#include "core/replica.h"
#include "core/replica/health.h"
#include "core/service/service.h"
#include "net/tls/client_port.h"
#include "net/unique_fd.h"
#include "node/config/client_users.h"
#include "node/config/config.h"
#include "node/config/reload.h"
#include "node/logging/datagram.h"
#include "node/logging/narrator.h"
#include "node/redis/subscriptions.h"
#include "node/run/client_notices.h"
#include "node/run/disk_watch.h"
#include "node/run/expiry_times.h"
#include "node/run/key_events.h"
#include "node/run/log_care.h"
#include "node/run/long_start.h"
#include "node/run/memory_care.h"
#include "node/run/port_options.h"
#include "node/run/ports.h"
#include "node/run/vote_log.h"
#include "node/status/status_text.h"

namespace distdb {
namespace {

// As people count nodes.
uint64_t NumberOf(NodeId node) { return uint64_t{node.value()} + 1; }

// In-flight requests have so long to be answered after SIGTERM.
constexpr Duration kDrainMax = 5 * kSecond;

// While it reads its log for long, it says so often how far it is.
constexpr Duration kNextWord = 10 * kSecond;
constexpr Duration kDay = 24 * 3600 * kSecond;

// It is not open if the process has no descriptor left.
UniqueFd Duplicate(int fd) {
  UniqueFd copy(dup(fd));
  if (copy.is_open()) fcntl(copy.get(), F_SETFD, FD_CLOEXEC);
  return copy;
}

// Returns false if the process is told to stop meanwhile.
bool PauseBeforeRetry(absl::string_view why) {
  const absl::StatusOr<std::unique_ptr<EventLoop>> loop = EventLoop::Create();
  if (!loop.ok()) return false;
  const auto signals = SignalWatch::Create(loop->get());
  if (!signals.ok()) return false;
  ServiceManager manager(loop->get());
  manager.Starting(why);
  (*loop)->RunOnce(kSecond);
  return (*signals)->stops() == 0;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Node>> Node::Create(const NodeOptions& options,
                                                   ClientListeners inherited) {
  signal(SIGPIPE, SIG_IGN);
  signal(SIGXFSZ, SIG_IGN);  // A limit on files is a full disk.
  for (absl::Status logged;;) {
    absl::StatusOr<std::unique_ptr<EventLoop>> loop = EventLoop::Create();
    if (!loop.ok()) return loop.status();
    std::unique_ptr<Node> node(new Node(options, *std::move(loop)));
    const absl::Status started = node->Start(std::exchange(inherited, {}));
    if (started.ok()) return node;
    // Nobody may be there to start a successor again once the disk has space.
    if (!options.first_start.has_value() ||
        !(absl::IsResourceExhausted(started) || absl::IsUnavailable(started)))
      return started;
    const std::string why = absl::StrCat(
        "this node cannot enter the next epoch, and keeps trying: ",
        started.message());
    if (std::exchange(logged, started) != started)
      node->narrator_.Error("members", why);
    node.reset();  // Its ports close, so that clients use other nodes.
    if (!PauseBeforeRetry(why)) return started;
  }
}

Node::Node(NodeOptions options, std::unique_ptr<EventLoop> loop)
    : options_(std::move(options)), loop_(std::move(loop)) {}

absl::Status Node::Start(ClientListeners inherited) {
  absl::StatusOr<std::unique_ptr<SignalWatch>> signals =
      SignalWatch::Create(loop_.get());
  if (!signals.ok()) return signals.status();
  signals_ = *std::move(signals);
  if (options_.debug.has_value()) narrator_.SetDebug(*options_.debug);
  if (options_.first_start.has_value())
    reporter_.set_first_start(*options_.first_start);
  manager_ = std::make_unique<ServiceManager>(loop_.get());
  absl::Status status = local_.Lock();
  if (status.ok())
    status = members_.ReadFiles(options_.confirmed_members, local_.has_log());
  if (status.ok()) status = OpenServer(std::move(inherited.redis));
  if (status.ok()) status = OpenHttp(std::move(inherited.http));
  if (!status.ok()) return status;
  Time tell_at;
  LocalReplica::Start start{.keys = members_.keys().get(),
                            .joins_from = members_.joins_from(),
                            .weak_quorum = &members_.tracker().weak_quorum(),
                            .host = this,
                            .meanwhile = [&] { TurnWhileLoading(tell_at); }};
  Epochs* const epochs = members_.epochs();
  if (epochs != nullptr)
    start.in_epoch = std::bind_front(&Epochs::ConfigOfEpoch, epochs);
  // After a switch, a write waits until its deadline before it learns that the node is loading.
  if (options_.first_start.has_value())
    start.silence = std::min<Duration>(
        config_.request_timeout_ms() * kMillisecond, kNextWord);
  status = local_.Load(start);
  if (!status.ok()) return status;
  tail_.NoteLogRead();
  key_events_.Reset(local_.replica().store());
  RefreshUsers();
  backend_.RefreshScope();
  status = members_.Start();
  if (status.ok()) faults_.Load();
  if (status.ok()) status = local_.BeginRecording();
  // Not earlier: others would wait at the port for an answer.
  if (status.ok())
    status = peers_.Open(local_.replica(), members_.keys(), own_, this,
                         epochs == nullptr ? std::vector<std::string>()
                                           : epochs->SwitchRecords());
  if (!status.ok()) return status;
  if (local_.driver().is_suspended()) {
    members_.NotePeersChanged();
  } else if (epochs != nullptr) {
    epochs->Start();
  }
  // The peers may take longer to enter the epoch.
  if (options_.first_start.has_value())
    peers_.quorum().RefuseNothingBefore(
        EventLoop::ReadClock() + local_.replica().config().request_timeout);
  if (http_ != nullptr) http_->LogAddress();
  if (backend_.replica().HasLog()) {
    probe_ = std::make_unique<ReadProbe>(loop_.get(), &users_);
    reporter_.SetProbe(probe_.get());
  }
  greeting_ = Greeting(config_, own_, options_.client_tls != nullptr,
                       members_.keys() != nullptr);
  narrator_.Info("serving", greeting_);
  if (local_.driver().is_suspended() && !members_.tracker().IsJoining())
    narrator_.Info("founding", kAwaitsFounding);
  return absl::OkStatus();
}

void Node::TurnWhileLoading(Time& tell_at) {
  const Time now = EventLoop::ReadClock();
  if (now >= tell_at) {
    tell_at = now + kNextWord;
    if (http_ != nullptr) http_->LogAddress();
    const std::string what = Loading(local_.progress().Percent());
    narrator_.Info("starting", what);
    manager_->Starting(what);
  }
  loop_->RunOnce(tell_at - now);
  if (signals_->stops() > 0) {
    // What the log has is on disk, and nobody else has heard of this process.
    narrator_.Info("closed", "closed before the log was read");
    std::_Exit(0);
  }
  AnswerRefused();
  clients_->Flush();
  if (http_ != nullptr) http_->Flush();
}

UserDirectory::Options Node::UserOptions() {
  UserDirectory::Options users{.configured =
                                   options_.users.value_or(UsersOf(config_))};
  users.table = [this]() -> const AuthTable* {
    static const AuthTable& none = *new AuthTable();
    if (local_.is_starting()) return nullptr;
    if (local_.replica().grants() != nullptr) return &none;
    return tail_.users() != nullptr ? tail_.users()
                                    : &local_.replica().store().auth();
  };
  // Whatever the entry format: the node may have missed the upgrade, too.
  users.may_lag = [this] {
    return backend_.replica().HasLog() &&
           (local_.is_starting() || local_.replica().grants() == nullptr);
  };
  users.has_quorum = [this] {
    return !local_.is_starting() && backend_.CanMakeProgress();
  };
  users.submit = [this](Request read) { backend_.Submit(std::move(read)); };
  users.on_change = [this](const Users& now, const Users& before) {
    backend_.RefuseQueuedWritesOf(now.RevokedSince(before));
    if (etcd_ != nullptr) etcd_->SetUsers(now);
    clients_->SetUsers(now);
  };
  return users;
}

void Node::RefreshUsers() { users_.Refresh(/*is_other_table=*/tail_.Update()); }

absl::Status Node::OpenServer(UniqueFd inherited) {
  absl::StatusOr<UniqueFd> listener =
      OpenClientPort(config_, own_, std::move(inherited));
  if (!listener.ok()) return listener.status();
  redis_listener_ = listener->get();
  RespServerOptions server = RedisPortOptions(config_, &descriptors_);
  server.user_source = &users_;
  server.users = users_.users();
  server.tls = options_.client_tls;
  server.report = [this](absl::string_view what) {
    narrator_.Info("clients", what);
  };
  server.listener = *std::move(listener);
  absl::StatusOr<std::unique_ptr<RespServer>> clients =
      RespServer::Create(std::move(server), loop_.get(), &backend_);
  if (!clients.ok()) return clients.status();
  clients_ = *std::move(clients);
  reporter_.SetAdmission(&backend_.admission());
  reporter_.SetRedis(clients_.get());
  return absl::OkStatus();
}

void Node::UseClientTls(ClientTls tls) {
  options_.client_tls = std::move(tls);
  clients_->SetTls(options_.client_tls);
  if (http_ != nullptr) http_->SetTls(options_.client_tls);
  TellCertificate();
}

void Node::WatchCertificates(ClientTlsSource source) {
  source.load = [this, source] {
    return LoadRenewal(source, options_.client_tls);
  };
  certificate_watch_ = std::make_unique<CertificateWatch>(
      std::move(source), loop_.get(), &narrator_,
      [this](ClientTls tls) { UseClientTls(std::move(tls)); });
}

void Node::TellCertificate() {
  if (options_.client_tls == nullptr) return;
  loop_->Cancel(certificate_timer_);
  certificate_timer_ = loop_->AddTimer(EventLoop::ReadClock() + kDay,
                                       [this] { TellCertificate(); });
  const absl::Time ends = EndOfCertificate(options_.client_tls);
  reporter_.NoteCertificate(ends);
  const std::string due = TellCertificateIsDue(ends, absl::Now());
  if (!due.empty()) narrator_.Error("clients", due);
}

void Node::TellWhoMayEnter(bool has_users) {
  const std::string open = TellWhatIsOpen(config_, own_.client.port, has_users);
  if (!open.empty()) narrator_.Info("clients", open);
}

absl::Status Node::OpenHttp(UniqueFd inherited) {
  if (config_.http_address().empty()) return absl::OkStatus();
  http_ = std::make_unique<HttpPort>(
      HttpPort::Uses{config_, *loop_, narrator_, local_, members_, users_,
                     backend_, reporter_, *clients_, descriptors_});
  absl::Status status = http_->Open(options_.client_tls, std::move(inherited));
  if (!status.ok()) return status;
  etcd_ = &http_->etcd();
  reporter_.SetEtcd(etcd_);
  return status;
}

absl::Status Node::Run() {
  absl::Status status;
  manager_->Ready(greeting_);
  TellWhoMayEnter(!users_.users().empty());
  for (const std::string& warning : TransportWarnings(config_))
    narrator_.Error("clients", warning);
  TellCertificate();
  WatchCertificates(options_.client_tls_source);
  Epochs* const epochs = members_.epochs();
  while (status.ok() && !IsDrained()) {
    const Time deadline =
        std::min({local_.NextDeadline(), backend_.NextDeadline(),
                  peers_.NextDeadline(), members_.tracker().relink_at(),
                  DrainedBy(), HasKeyEvents() ? Time(0) : kNever,
                  etcd_ == nullptr ? kNever : etcd_->NextDeadline(),
                  epochs == nullptr ? kNever : epochs->NextDeadline()});
    // What is due now is found by one comparison; kNever must not overflow.
    const Time now = EventLoop::ReadClock();
    loop_->RunOnce(deadline <= now ? 0 : deadline - now);
    status = MaybeResumeReplica();
    if (!status.ok()) break;
    if (EventLoop::ReadClock() >= members_.tracker().relink_at())
      members_.Relink();
    if (signals_->TakeReload()) Reload();
    if (const auto debug = signals_->TakeDebug()) {
      options_.debug = debug;
      narrator_.SetDebug(*debug);
    }
    if (signals_->stops() > 0 && !request_gate_.drains_since().has_value())
      BeginDrain();
    if (etcd_ != nullptr) etcd_->Tick();
    backend_.PassWrites();
    local_.Turn();
    if (options_.each_turn != nullptr)
      options_.each_turn(local_.replica(), peers_.links());
    status = local_.driver().FinishTurn();
    if (status.ok()) status = local_.NoteRecovery();
    if (local_.TakeAlarm()) peers_.links().TellVitals();
    if (!local_.driver().is_suspended())
      leader_log_.Update(local_.replica(), narrator_, stats_);
    FollowMembers();
    AnswerRefused();
    if (HasKeyEvents()) SendKeyEvents();
    peers_.Flush(EventLoop::ReadClock(),
                 /*is_last=*/request_gate_.drains_since().has_value());
    clients_->Flush();
    if (http_ != nullptr) http_->Flush();
    CountClientMemory();
    reporter_.NoteIteration(*loop_);
    if (!members_.status().ok()) {
      narrator_.Error("gone", members_.status().message());
      Abandon(
          absl::UnavailableError("this node is no longer a member, so the "
                                 "write was not applied; use another node"));
      return members_.status();
    }
    if (epochs != nullptr && status.ok() &&
        !request_gate_.drains_since().has_value())
      epochs->Turn(loop_->now(), *manager_);
    if (epochs != nullptr && epochs->HasEnded()) {
      // Writes that wait get no error. Their connections close, and clients send them again.
      local_.StopSyncing();
      return status;
    }
  }
  if (local_.disk().hangs()) {
    narrator_.Error("closed",
                    "closed without waiting for the unresponsive disk; "
                    "no unsynced write was acknowledged");
    std::_Exit(0);  // It would wait for the disk.
  }
  local_.StopSyncing();
  if (status.ok()) status = local_.driver().Close();
  if (!status.ok()) {
    if (absl::IsAborted(status)) {
      narrator_.Error("differs", status.message());
    } else {
      narrator_.Error(
          "log_failed",
          absl::StrCat(status.message(),
                       "; this node cannot make writes durable, so it exits"));
    }
    return status;
  }
  narrator_.Info("closed", "closed");
  return absl::OkStatus();
}

std::optional<NodeOptions> Node::OptionsForSuccessor() const {
  if (members_.epochs() == nullptr || !members_.epochs()->HasEnded())
    return std::nullopt;
  NodeOptions next = options_;
  next.keys = members_.keys();
  next.config = successor_config_;
  next.first_start = reporter_.first_start();
  return next;
}

ClientListeners Node::ListenersForSuccessor() const {
  return {Duplicate(redis_listener_),
          http_ == nullptr ? UniqueFd() : Duplicate(http_->listener())};
}

void Node::Abandon(const absl::Status& why) {
  backend_.RefuseQueuedWrites(why);
  AnswerRefused();
  local_.driver().AnswerWhoWaits();
  clients_->Flush();
  if (http_ != nullptr) http_->Flush();
  local_.StopSyncing();
}

absl::Status Node::MaybeResumeReplica() {
  if (!local_.driver().is_suspended() || local_.founding().is_waiting())
    return absl::OkStatus();
  if (absl::Status status = local_.Resume(); !status.ok()) return status;
  narrator_.Info(
      "founding",
      local_.founding().may_have_lost_data()
          ? "enough voters have the data, and this node fetches it"
          : "the operator has permitted this node to found the cluster");
  if (members_.epochs() != nullptr) members_.epochs()->Start();
  members_.NotePeersChanged();
  for (const NodeId peer : peers_.Running())
    local_.driver().Handle(peers_.UpEvent(peer));
  peers_.links().TellVitals();
  return absl::OkStatus();
}

void Node::NotePeerWaiting(NodeId peer, bool is_waiting) {
  if (!peers_.NoteWaiting(peer, is_waiting)) return;
  members_.NotePeersChanged();
  local_.driver().Handle(is_waiting ? Event(PeerDown{peer})
                                    : Event(peers_.UpEvent(peer)));
}

void Node::HandleFrom(NodeId peer, const Event& event) {
  if (!peers_.waiting().Contains(peer)) local_.driver().Handle(event);
}

void Node::BeginDrain() {
  request_gate_.BeginDrain(loop_->now());
  clients_->StopAccepting();
  if (http_ != nullptr)
    http_->SendClientsAway("this node is shutting down; use another node");
  manager_->Stopping("finishing in-flight requests");
  narrator_.Info("draining",
                 "draining: finishing in-flight requests, refusing new ones");
}

Time Node::DrainedBy() const {
  if (!request_gate_.drains_since().has_value()) return kNever;
  // Where a whole cluster is told to stop, nobody is left to answer with.
  const Time hopeless =
      std::max(peers_.quorum().HopelessAt(),
               *request_gate_.drains_since() + QuorumGate::kPatience);
  return std::min(hopeless, *request_gate_.drains_since() + kDrainMax);
}

bool Node::IsDrained() const {
  if (!request_gate_.drains_since().has_value()) return false;
  const bool is_idle =
      clients_->IsIdle() && (http_ == nullptr || http_->IsIdle());
  return is_idle || signals_->stops() > 1 ||
         EventLoop::ReadClock() >= DrainedBy();
}

void Node::CountClientMemory() {
  MemoryCare& memory = local_.memory();
  memory.set_client_bytes(descriptors_.memory_bytes() +
                          clients_->MemoryBytes() +
                          (http_ == nullptr ? 0 : http_->MemoryBytes()) +
                          backend_.admission().queued_bytes());
  descriptors_.SetMemoryIsFull(memory.AreClientsFull());
}

void Node::AnswerRefused() {
  for (Reply& reply : backend_.TakeRefused()) Answer(std::move(reply));
}

void Node::Reload() {
  const absl::StatusOr<std::string> unapplied = LoadAgain();
  const absl::Status& status = unapplied.status();
  if (!status.ok()) {
    narrator_.Error("keys",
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
  if (options_.load_again == nullptr) return "";
  absl::StatusOr<NodeOptions::Credentials> now = options_.load_again();
  if (!now.ok()) return now.status();
  if (now->keys != nullptr) {
    const absl::Status taken = members_.ReloadKeys(now->keys);
    if (!taken.ok()) return taken;
    const std::vector<PublicKey>& pins = now->keys->pins();
    for (Member& member : *successor_config_.mutable_members()) {
      if (member.id() <= pins.size())
        member.set_public_key(ToString(pins[member.id() - 1]));
    }
    narrator_.Info("keys", "SIGHUP: reloaded the keys for new peer links");
  }
  const absl::StatusOr<ClientTls> tls =
      LoadRenewal(now->client_tls_source, options_.client_tls);
  if (tls.ok() && *tls != nullptr) {
    UseClientTls(*tls);
    options_.client_tls_source = now->client_tls_source;
    WatchCertificates(std::move(now->client_tls_source));
  }
  options_.users = now->users;
  users_.SetConfigured(std::move(now->users));
  narrator_.Info(
      "clients",
      absl::StrCat("SIGHUP: reloaded the users",
                   tls.ok() ? " and any certificate for clients" : ""));
  TellWhoMayEnter(!users_.users().empty());
  std::string unapplied = DescribeUnapplied(tls.status(), now->unapplied);
  if (unapplied.empty()) return "";
  narrator_.Error("reload", "SIGHUP: " + unapplied);
  return unapplied;
}

void Node::OnPeerUp(NodeId peer) {
  peers_.Forget(peer);
  narrator_.Info("peer_up", absl::StrCat("node ", peer.value() + 1, " is up"),
                 {{"peer", NumberOf(peer)}});
  members_.NoteLinkUp(peer);
  local_.log_care().OnPeerUp();
  local_.driver().Handle(peers_.UpEvent(peer));
}

void Node::OnPeerDown(NodeId peer) {
  // Else a link takes the place of the way through another node.
  if (!peers_.links().Up().Contains(peer)) {
    narrator_.Info("peer_down",
                   absl::StrCat("node ", peer.value() + 1, " is down"),
                   {{"peer", NumberOf(peer)}});
  }
  const bool was_running = !peers_.waiting().Contains(peer);
  members_.NotePeersChanged();
  peers_.Forget(peer);
  local_.Forget(peer);
  backend_.baseline().NoteDown(peer);
  reporter_.NoteLink(peer, /*is_congested=*/false);
  if (was_running) local_.driver().Handle(PeerDown{peer});
}

void Node::OnMessage(NodeId from, Message message) {
  // An earlier message of this turn may have given that number to another machine. What the old
  // one has signed would then be taken for a lie.
  members_.Observe();
  if (members_.tracker().IsReplaced(from)) return;
  // Its message may overtake its report.
  if (peers_.waiting().Contains(from)) NotePeerWaiting(from, false);
  peers_.NoteReceived(from, message);
  local_.driver().Handle(Receive{from, std::move(message)});
}

void Node::OnRoundTrip(NodeId peer, Duration time) {
  stats_.round_trips[peer].Add(time);
  backend_.baseline().NoteRoundTrip(
      peer, time, backend_.admission().KeepsQueue(loop_->now()));
  HandleFrom(peer, RoundTrip{peer, time});
}

void Node::OnTransit(NodeId peer, const InTransitNews& news) {
  reporter_.NoteLink(peer, news.there || news.here);
  HandleFrom(peer, Transit{peer, news.there, news.here, news.is_backed_up});
}

void Node::OnVitals(NodeId peer, const Vitals& vitals) {
  if (members_.tracker().IsReplaced(peer)) return;
  local_.Hear(peer, members_.tracker().roster().at(peer).machine.key, vitals);
  faults_.Hear(peer, vitals.accusations);
  backend_.baseline().NoteSyncTime(peer, vitals.sync_time);
  NotePeerWaiting(peer, vitals.founding == FoundingState::kWaiting);
  MaybeResumeReplica().IgnoreError();  // Run tries again, and reports it.
  if (http_ != nullptr) http_->NotePeerUrl(peer, vitals.http_url);
  const Time since = peers_.links().Stats(peer).SentAfter();
  const WallTime clock =
      clock_watch_.Hear(peer, vitals.wall_now, since, EventLoop::ReadClock());
  if (clock == WallTime(0)) return;  // It is of an earlier release.
  // Or a long turn would count twice, and the log clock never goes back.
  const Duration late = local_.driver().TimeInTurn();
  const auto at_start = [late](WallTime time) {
    return WallTime(std::max(time.value(), late) - late);
  };
  HandleFrom(peer, PeerClock{peer, at_start(clock), vitals.states,
                             at_start(vitals.log_time), since, vitals.uptime});
  const Replica& replica = local_.replica();
  for (const ClockWatch::News& news : clock_watch_.Look(
           replica.clocks(), replica.config().self, replica.config().nodes)) {
    const Narrator::Fields fields = {{"peer", NumberOf(news.node)}};
    if (news.is_wrong) {
      narrator_.Error("clock", news.what, fields);
    } else {
      narrator_.Info("clock", news.what, fields);
    }
  }
}

void Node::OnRecords(NodeId from, std::vector<std::string> records) {
  if (!members_.HandleRecords(from, records))
    peers_.HandleRecords(from, records);
}

void Node::OnLinkReport(const LinkReport& report) {
  std::string what = report.what;
  if (report.problem == LinkProblem::kRefused && !local_.is_loading() &&
      (MayMembersChange(config_) || HasEpochs(config_)) &&
      members_.tracker().IsJoining()) {
    what += " (expected until the voters have added this node)";
  } else if (report.problem == LinkProblem::kWrongKey && !local_.is_loading() &&
             local_.founding().may_have_lost_data()) {
    what +=
        "; if the members have changed, copy the current members.current "
        "beside this node's configuration file, and restart it";
  }
  if (report.left_out > 0)
    absl::StrAppend(&what, " (and ", report.left_out,
                    " more like this suppressed)");
  const absl::string_view problem = LinkProblemName(report.problem);
  if (report.problem == LinkProblem::kHasGone && report.peer.has_value()) {
    members_.HandleRejection(*report.peer);
  }
  // One that an operator must end.
  if (report.problem == LinkProblem::kSecondProcess) {
    return narrator_.Error("link", what, {{"problem", problem}});
  }
  if (!report.peer.has_value()) {
    return narrator_.Info("link", what, {{"problem", problem}});
  }
  narrator_.Info("link", what,
                 {{"problem", problem}, {"peer", NumberOf(*report.peer)}});
}

void Node::Send(const Envelope& envelope) {
  if (envelope.message.payload.is_on_disk()) {
    const std::optional<Payload> read = local_.Read(envelope.message.payload);
    if (!read.has_value()) return;
    Envelope loaded = envelope;
    loaded.message.payload = *read;
    return Send(loaded);
  }
  narrator_.Sent(envelope);
  if (options_.lie == nullptr)
    return peers_.Send(envelope.to, envelope.message);
  for (const NodeId to : envelope.to)
    peers_.Send(NodeSet::Of(to), options_.lie(to, envelope.message));
}

void Node::OnDelivered(const Delivery& delivery) {
  tail_.NoteProgress();
  RefreshUsers();
  backend_.NoteApplied(delivery);
  backups_.NoteDelivered(delivery);
  narrator_.Delivered(delivery);
  if (clients_ != nullptr && clients_->HasSubscribers() &&
      !backend_.replica().IsRestoring()) {
    key_events_.Deliver(delivery, local_.replica().store(),
                        std::bind_front(&Node::PublishKeyEvent, this));
  }
  if (etcd_ != nullptr) etcd_->service().OnDelivered(delivery);
}

void Node::OnStepped(const Event& event, const Effects& effects) {
  LogVotes(local_.replica(), event, effects, narrator_);
  // Before this step's replies and events leave.
  if (!backend_.RefreshScope()) return;
  clients_->DropCheckedRequests();
  if (etcd_ != nullptr) etcd_->EndCheckedCalls();
}

void Node::OnApplied() {
  key_events_.FinishStep(local_.replica().store(),
                         std::bind_front(&Node::PublishKeyEvent, this));
}

void Node::PublishKeyEvent(absl::string_view key, KeyEvent event) {
  if (clients_ != nullptr && backend_.replica().ServesData() &&
      !backend_.replica().IsRestoring())
    clients_->Publish(key, event);
}

bool Node::HasKeyEvents() const {
  return key_events_.HasBacklog() && clients_->gate().IsOpen(kOnceLoaded);
}

void Node::SendKeyEvents() {
  clients_->gate().TryRead(kOnceLoaded, [this](const StoreView& view) {
    if (!key_events_.TellBacklog(*view,
                                 std::bind_front(&Node::PublishKeyEvent, this)))
      clients_->DisconnectSubscribers();
  });
}

void Node::OnExpired(const std::vector<std::string>& keys) {
  if (clients_ == nullptr || !clients_->HasSubscribers() ||
      backend_.replica().IsRestoring())
    return;
  for (const std::string& key : keys) {
    clients_->Publish(key, KeyEvent::kExpired);
    key_events_.NoteExpired(key);
  }
}

void Node::OnRestored() {
  loop_->Post([this] { clients_->DisconnectSubscribers(); });
  key_events_.Reset(local_.replica().store());
  tail_.NoteProgress();
  RefreshUsers();
  backups_.NoteStateTransfer();
  local_.NoteStateTransfer();
  if (etcd_ != nullptr) etcd_->service().OnStateTransfer();
  const uint64_t before =
      std::exchange(corrected_, local_.replica().scrub().corrected());
  if (corrected_ == before) {
    return narrator_.Info("transfer", "caught up by state transfer");
  }
  narrator_.Error("scrub", absl::StrCat(KeysCorrected(corrected_ - before),
                                        "; check the memory of this machine"));
}

void Node::OnFault(const Fault& fault) {
  if (faults_.NoteFault(fault) && peers_.is_open()) peers_.links().TellVitals();
}

void Node::OnProof(NodeId accused, const Payload& proof) {
  if (faults_.NoteProof(accused, proof) && peers_.is_open())
    peers_.links().TellVitals();
}

void Node::OnDisk(const std::string& why) {
  if (peers_.is_open()) peers_.links().TellVitals();
  if (why.empty())
    return narrator_.Info("disk", "the disk accepts writes again");
  narrator_.Error("disk", absl::StrCat(why, "; this node needs ",
                                       local_.disk().DescribeMissingBytes()));
}

void Node::Answer(Reply reply) {
  static_assert(UserDirectory::kClient != MemoryCare::kClient);
  if (!local_.is_loading()) local_.memory().NoteAnswered(reply);
  backend_.NoteAnswered(reply);
  // Stale reads are refused meanwhile, so a quorum has confirmed this.
  if (tail_.users() != nullptr && reply.status.ok()) {
    tail_.NoteProgress();
    RefreshUsers();
  }
  if (!reply.status.ok() && reply.status == HoldsNoGrant() &&
      members_.AwaitsFirstGrant()) {
    reply.status = absl::UnavailableError(
        "this endpoint's grant is not committed yet, so the request was not "
        "applied; try again");
  }
  ToWallTime(backend_.replica().ExpiriesAhead(), reply);
  if (reply.client == UserDirectory::kClient) return users_.OnReply(reply);
  if (service::Service::Owns(reply.client))
    return etcd_->service().OnReply(std::move(reply));
  clients_->OnReply(std::move(reply));
}

void Node::FollowMembers() {
  members_.Observe();
  RefreshUsers();
  if ((!backend_.replica().ServesData() || backend_.replica().IsRestoring()) &&
      clients_->HasSubscribers())
    clients_->DisconnectSubscribers();
  if (!members_.tracker().is_leaving() || std::exchange(has_left_, true)) {
    return;
  }
  const std::string what = "this node is no longer a member; use another node";
  narrator_.Info("leaving", what);
  if (http_ != nullptr) http_->SendClientsAway(what);
}

Vitals Node::OwnVitals() const {
  Vitals vitals = local_.OwnVitals();
  vitals.accusations = faults_.OwnAccusations();
  if (http_ != nullptr) vitals.http_url = http_->url();
  return vitals;
}

}  // namespace distdb
