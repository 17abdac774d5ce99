#include "node/run/node.h"

#include <signal.h>

#include <algorithm>
#include <chrono>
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
#include "core/command.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/fault.h"
#include "core/health.h"
#include "core/log/directory.h"
#include "core/log/log_format.h"
#include "core/log/recovered_payloads.h"
#include "core/log/segmented_log.h"
#include "core/log_tail.h"
#include "core/modes.h"
#include "core/node_set.h"
#include "core/replica.h"
#include "core/replica/expiry_wait.h"
#include "core/service/command_bytes.h"
#include "core/service/out_of_memory.h"
#include "core/transfer/scrub.h"
#include "core/transfer/server.h"
#include "core/transfer/transfer.h"
#include "core/types.h"
#include "net/event_loop.h"
#include "net/http/http_server.h"
#include "net/peer_links.h"
#include "net/resp/restore_command.h"
#include "net/resp/server.h"
#include "net/resp/subscriptions.h"
#include "node/config/config.h"
#include "node/config/memory_limit.h"
#include "node/etcd/api.h"
#include "node/log/directory.h"
#include "node/run/clock_watch.h"
#include "node/run/disk_watch.h"
#include "node/run/driver.h"
#include "node/run/expiry_times.h"
#include "node/run/finder.h"
#include "node/run/http_answers.h"
#include "node/run/key_events.h"
#include "node/run/last_leader.h"
#include "node/run/long_start.h"
#include "node/run/quorum_gate.h"
#include "node/run/signal_watch.h"
#include "node/run/status_text.h"
#include "node/tell/datagram.h"
#include "node/tell/narrator.h"
#include "node/tell/service_manager.h"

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
  node->loop_ = *std::move(loop);
  absl::StatusOr<std::unique_ptr<SignalWatch>> signals =
      SignalWatch::Create(node->loop_.get());
  if (!signals.ok()) return signals.status();
  node->signals_ = *std::move(signals);
  node->manager_ = std::make_unique<ServiceManager>(node->loop_.get());
  absl::StatusOr<std::unique_ptr<Directory>> directory =
      LockDirectory(node->config_.data_dir(), &node->progress_.bytes_read);
  if (!directory.ok()) return directory.status();
  absl::Status status;
  node->progress_.bytes = LogFilesBytes(**directory);
  if (MayMembersChange(node->config_)) {
    status = node->RecallMembers(/*has_log=*/node->progress_.bytes > 0);
  }
  if (status.ok()) status = node->OpenServer();
  if (!status.ok()) return status;
  status = node->OpenHttp();
  if (!status.ok()) return status;
  status = node->OpenLog(*std::move(directory));
  if (!status.ok()) return status;
  if (MayMembersChange(node->config_)) status = node->TakeMembers();
  if (status.ok()) status = node->BeginRecording();
  if (!status.ok()) return status;
  status = node->OpenLinks();
  if (!status.ok()) return status;
  node->TellHttp();
  node->quorum_.emplace(node->driver_->replica().config(),
                        EventLoop::ReadClock());
  node->narrator_.Info("serving", node->Greeting());
  return node;
}

Node::Node(NodeOptions options)
    : options_(std::move(options)),
      config_(options_.config),
      narrator_(NodeId(config_.node_id() - 1), options_.log),
      started_(EventLoop::ReadClock()) {
  if (config_.has_memory_max()) return;
  shared_memory_ = MachineMemory();
  options_.config.set_memory_max(DefaultMemoryMax(config_, shared_memory_));
}

absl::Status Node::OpenLog(std::unique_ptr<Directory> directory) {
  Config core = CoreConfig(config_, &digester_);
  core.raft.process = static_cast<uint64_t>(ReadClocks().wall.value());
  if (options_.keys != nullptr) {
    std::optional<PublicKey> admin;
    if (config_.has_admin_key()) admin = *ParsePublicKey(config_.admin_key());
    signer_.emplace(options_.keys->key(), Pins(config_), admin);
    core.signer = &noting_signer_.emplace(&*signer_);
  }
  Time tell_at;
  std::optional<LongStart> meanwhile;
  meanwhile.emplace(loop_.get(), [&] { TurnWhileLoading(tell_at); });
  RecoveredPayloads payloads;
  absl::StatusOr<SegmentedLog::Opened> opened = SegmentedLog::Open(
      std::move(directory),
      LogIdentity{LogClusterId(config_), core.self, core.epoch},
      config_.segment_bytes(), &payloads);
  if (!opened.ok()) return opened.status();
  payloads.ReadFrom(opened->log.get());
  absl::StatusOr<std::unique_ptr<Replica>> replica =
      Replica::Create(core, opened->records);
  absl::Status settled;
  if (replica.ok()) {
    (*replica)->TellArrivals(&arrivals_);
    settled = payloads.Settle(std::move(opened->records));
  }
  meanwhile.reset();
  if (opened->torn_bytes > 0) {
    narrator_.Info("torn_tail",
                   absl::StrCat(opened->torn_file, ": cut ", opened->torn_bytes,
                                " bytes of a write that a crash cut short"));
  }
  if (!replica.ok()) {
    return absl::Status(
        replica.status().code(),
        absl::StrCat(opened->log->path(), ": ", replica.status().message()));
  }
  if (!settled.ok()) return settled;
  driver_ =
      std::make_unique<Driver>(*std::move(replica), std::move(opened->log),
                               ReadClocks, static_cast<DriverHost*>(this));
  sync_ = std::make_unique<SyncThread>(loop_.get());
  care_.emplace(config_.log_check_interval_ms() * kMillisecond, loop_.get(),
                driver_.get(), &narrator_);
  memory_.emplace(config_.memory_max(), loop_.get(), driver_.get(), &narrator_);
  has_recovered_tail_ = CountUnapplied(driver_->replica()) > 0;
  disk_.emplace(loop_.get(), driver_.get(), &narrator_);
  return absl::OkStatus();
}

void Node::TurnWhileLoading(Time& tell_at) {
  const Time now = EventLoop::ReadClock();
  if (now >= tell_at) {
    tell_at = now + kNextWord;
    TellHttp();
    const std::string what = Loading(progress_.Percent());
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

absl::Status Node::BeginRecording() {
  if (config_.record_file().empty()) return absl::OkStatus();
  absl::StatusOr<std::unique_ptr<FileRecorder>> recorder = FileRecorder::Create(
      {.path = config_.record_file(),
       .bytes = config_.record_bytes(),
       .files = config_.record_files(),
       .cluster = config_.cluster_id(),
       .signer = noting_signer_.has_value() ? &*noting_signer_ : nullptr},
      driver_->replica(), &narrator_);
  if (!recorder.ok()) return recorder.status();
  if ((*recorder)->has_ended()) return absl::OkStatus();
  recorder_ = *std::move(recorder);
  driver_->SetObserver(recorder_.get());
  narrator_.Info("recording",
                 absl::StrCat("recording to ", config_.record_file()));
  return absl::OkStatus();
}

absl::Status Node::Run() {
  absl::Status status;
  manager_->Ready(Greeting());
  TellWhoMayEnter(!config_.users().empty());
  TellCertificate();
  while (status.ok() && !IsDrained()) {
    const Time deadline =
        std::min({driver_->NextDeadline(), gate_.OpensAt(HasWritesUnderWay()),
                  quorum_->RefusesAt(), care_->NextDeadline(),
                  disk_->NextDeadline(), mail_.ReleasesAt(), DrainedBy(),
                  etcd_ == nullptr ? kNever : etcd_->NextDeadline()});
    // What is due now is found by one comparison; kNever must not overflow.
    const Time now = EventLoop::ReadClock();
    loop_->RunOnce(deadline <= now ? 0 : deadline - now);
    if (signals_->TakeReload()) Reload();
    if (signals_->stops() > 0 && !drains_since_.has_value()) BeginDrain();
    if (etcd_ != nullptr) etcd_->Tick();
    PassWrites();
    care_->Turn();
    disk_->Turn();
    memory_->Turn();
    status = driver_->FinishTurn();
    TellLeader();
    FollowMembers();
    AnswerRefused();
    if (drains_since_.has_value() ||
        EventLoop::ReadClock() >= mail_.ReleasesAt()) {
      mail_.Release();
    }
    links_->Flush();
    clients_->Flush();
    if (http_ != nullptr) http_->Flush();
    if (!membership_.ok()) {
      narrator_.Error("gone", membership_.message());
      driver_->AnswerWhoWaits();
      clients_->Flush();
      if (http_ != nullptr) http_->Flush();
      sync_->Stop();
      return membership_;
    }
  }
  if (disk_->hangs()) {
    narrator_.Error("closed",
                    "closed without a word from the disk; what it lacks was "
                    "promised to nobody");
    std::_Exit(0);  // It would wait for the disk.
  }
  sync_->Stop();
  if (status.ok()) status = driver_->Close();
  if (!status.ok()) {
    if (absl::IsAborted(status)) {
      narrator_.Error("differs", status.message());
    } else {
      narrator_.Error("log_failed",
                      absl::StrCat(status.message(),
                                   "; what this node promises must be on disk, "
                                   "so it ends here"));
    }
    return status;
  }
  narrator_.Info("closed", "closed");
  return absl::OkStatus();
}

bool Node::HasWritesUnderWay() const {
  return driver_->replica().Memory().waiting_writes > 0;
}

void Node::PassWrites() {
  const Time now = loop_->now();
  quorum_->SetNeeded(NodesNeeded(driver_->replica(), links_->Up()),
                     driver_->replica().Voters().size());
  for (Request& request : gate_.Open(now, HasWritesUnderWay())) {
    quorum_->Add(std::move(request), now);
  }
  for (Request& request : quorum_->TakePassing()) {
    driver_->Handle(std::move(request));
  }
  for (const Request& request : quorum_->TakeRefused(now)) {
    Refuse(request.client, request.request, quorum_->Refusal(request.command));
  }
}

void Node::TellLeader() {
  const std::optional<Leadership> now = LeadershipOf(driver_->replica());
  if (now == leadership_) return;
  const std::optional<Leadership> last = std::exchange(leadership_, now);
  if (!now->leader.has_value()) {
    const Replica& replica = driver_->replica();
    const int n = replica.Voters().size();
    const NodeId self = replica.config().self;
    const bool is_new = n > 1 && replica.Voters().Contains(self) &&
                        !replica.replicator().Counts(self);
    const std::string why = WhyLeaderWent(replica.replicator());
    const bool had_one = last.has_value() && last->leader.has_value();
    return narrator_.Info(
        "leader",
        absl::StrCat(
            "no leader is known",
            had_one && !why.empty()
                ? absl::StrCat(": node ", NumberOf(*last->leader), " ", why)
                : "",
            is_new ? absl::StrCat("; this node has no data yet, and takes "
                                  "part once all ",
                                  n, " are up or a leader lets it in")
                   : ""),
        {{"term", now->term}});
  }
  const uint64_t leader = NumberOf(*now->leader);
  narrator_.Info("leader",
                 absl::StrCat("node ", leader, " leads in term ", now->term),
                 {{"peer", leader}, {"term", now->term}});
}

void Node::SendEtcdClientsAway(absl::string_view why) {
  if (etcd_ == nullptr) return;
  etcd_->EndLongCalls(why);
  etcd_grpc_->server().SayGoodbye();
}

void Node::BeginDrain() {
  drains_since_ = loop_->now();
  clients_->StopAccepting();
  SendEtcdClientsAway("this node is shutting down: ask another one");
  manager_->Stopping("answering what is in flight");
  narrator_.Info("draining",
                 "draining: answering what is in flight, refusing what is new");
}

Time Node::DrainedBy() const {
  if (!drains_since_.has_value()) return kNever;
  // Where a whole cluster is told to stop, nobody is left to answer with.
  const Time hopeless =
      std::max(quorum_->HopelessAt(), *drains_since_ + QuorumGate::kPatience);
  return std::min(hopeless, *drains_since_ + kDrainMax);
}

bool Node::IsDrained() const {
  if (!drains_since_.has_value()) return false;
  const bool is_idle =
      clients_->IsIdle() &&
      (http_ == nullptr || (etcd_->service().IsIdle() && http_->IsIdle() &&
                            etcd_grpc_->server().IsIdle()));
  return is_idle || signals_->stops() > 1 ||
         EventLoop::ReadClock() >= DrainedBy();
}

void Node::Refuse(ClientId client, RequestId request, absl::Status why) {
  Reply reply;
  reply.client = client;
  reply.request = request;
  reply.status = std::move(why);
  refused_.push_back(std::move(reply));
}

void Node::AnswerRefused() {
  for (Reply& reply : std::exchange(refused_, {})) Answer(std::move(reply));
}

void Node::Reload() {
  const absl::Status status = LoadAgain();
  if (!status.ok()) {
    narrator_.Error(
        "keys",
        absl::StrCat("SIGHUP: keys, users and certificates stay as they were: ",
                     status.message()));
  }
  // A sender other than `distdb reload` does not listen.
  SendDatagram(ReloadAnswerSocket(signals_->reloader()),
               std::string(status.message()));
}

absl::Status Node::LoadAgain() {
  if (options_.load_again == nullptr) return absl::OkStatus();
  absl::StatusOr<NodeOptions::Credentials> now = options_.load_again();
  if (now.ok() &&
      (now->client_tls == nullptr) != (options_.client_tls == nullptr)) {
    now = absl::FailedPreconditionError(
        "client_tls has changed; restart the node for that");
  }
  if (!now.ok()) return now.status();
  if (now->keys != nullptr) {
    const absl::Status taken = TakeKeys(std::move(now->keys));
    if (!taken.ok()) return taken;
    links_->SetTls(options_.keys);
    finder_->discovery().SetTls(options_.keys);
    narrator_.Info("keys", "SIGHUP: new links use the keys as they are now");
  }
  if (now->client_tls != nullptr) {
    options_.client_tls = std::move(now->client_tls);
    clients_->SetTls(options_.client_tls);
    if (http_ != nullptr) http_->SetTls(options_.client_tls);
    TellCertificate();
  }
  const bool has_users = !now->users.empty();
  if (etcd_ != nullptr) etcd_->SetUsers(now->users);
  clients_->SetUsers(std::move(now->users));
  narrator_.Info("clients",
                 "SIGHUP: clients are looked at with the users, and "
                 "the certificate, as they are now");
  TellWhoMayEnter(has_users);
  return absl::OkStatus();
}

void Node::OnPeerUp(NodeId peer) {
  mail_.Forget(peer);
  narrator_.Info("peer_up", absl::StrCat("node ", peer.value() + 1, " is up"),
                 {{"peer", NumberOf(peer)}});
  OnPeersChanged();
  const Members* const members =
      driver_->replica().replicator().AppliedMembers();
  if (members != nullptr && members->number > 0) {
    links_->TellRecords(NodeSet::Of(peer), TellMembers(*members));
  }
  care_->OnPeerUp();
  driver_->Handle(PeerUp{peer});
}

void Node::OnPeerDown(NodeId peer) {
  // Else a link takes the place of the way through another node.
  if (!links_->Up().Contains(peer)) {
    narrator_.Info("peer_down",
                   absl::StrCat("node ", peer.value() + 1, " is down"),
                   {{"peer", NumberOf(peer)}});
  }
  OnPeersChanged();
  mail_.Forget(peer);
  memory_->Forget(peer);
  driver_->Handle(PeerDown{peer});
}

void Node::OnPeersChanged() {
  quorum_->SetUp(VotersUp(), loop_->now());
  if (finder_ != nullptr) finder_->discovery().OnPeersChanged();
}

void Node::OnMessage(NodeId from, Message message) {
  // An earlier message of this turn may have given that number to another machine. What the old
  // one has signed would then be taken for a lie.
  FollowMembers();
  if (replaced_.Contains(from)) return;
  mail_.Hear(from, message, loop_->now());
  driver_->Handle(Receive{from, std::move(message)});
}

void Node::OnRoundTrip(NodeId peer, Duration time) {
  driver_->Handle(RoundTrip{peer, time});
}

void Node::OnTransit(NodeId peer, bool there, bool here) {
  driver_->Handle(Transit{peer, there, here});
}

void Node::OnVitals(NodeId peer, const Vitals& vitals) {
  memory_->Hear(peer, vitals);
  urls_.Hear(peer, vitals.http_url, loop_->now());
  const WallTime clock =
      clock_watch_.Hear(peer, vitals.wall_now, EventLoop::ReadClock());
  if (clock == WallTime(0)) return;  // It is of an earlier release.
  driver_->Handle(PeerClock{peer, clock, vitals.states});
  const Replica& replica = driver_->replica();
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
  std::optional<ToldMembers> told = ReadToldMembers(records);
  if (told.has_value()) return HearOfMembers(from, *std::move(told));
  if (finder_ != nullptr) finder_->discovery().OnRecords(from, records);
}

void Node::OnLinkReport(const LinkReport& report) {
  const std::string what =
      report.left_out == 0
          ? report.what
          : absl::StrCat(report.what, " (and ", report.left_out,
                         " more like it before)");
  const absl::string_view problem = LinkProblemName(report.problem);
  if (report.problem == LinkProblem::kHasGone && report.peer.has_value()) {
    HearOfOwnEnd(*report.peer);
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

void Node::Execute(ClientId client, RequestId request, Command command) {
  Submit({client, request, std::move(command)});
}

void Node::Submit(Request asked) {
  const ClientId client = asked.client;
  const RequestId request = asked.request;
  Command& command = asked.command;
  if (IsLoading()) {
    return Refuse(client, request,
                  absl::UnavailableError("this node is starting; ask another"));
  }
  if (drains_since_.has_value()) {
    return Refuse(
        client, request,
        absl::UnavailableError(
            "this node is shutting down, nothing was done; ask another"));
  }
  if (is_leaving_) {
    return Refuse(client, request,
                  absl::UnavailableError("this node is a member no more, "
                                         "nothing was done; ask another"));
  }
  ToLogTime(ExpiriesAhead(), command);
  const bool writes = IsWrite(command);
  if (writes && links_->StandsAside()) {
    return Refuse(
        client, request,
        absl::UnavailableError(
            "another process is this node in the cluster, nothing was "
            "done; this node's log says more"));
  }
  const bool restores = writes && !service::Service::Owns(client) &&
                        IsOfRestore(command, *store());
  if (restores && !config_.has_request_timeout_ms())
    asked.timeout = kRestoreTimeout;
  if (writes && !memory_->Admits(command, restores)) {
    return Refuse(client, request, OutOfMemory());
  }
  if (writes && (asked.timeout > 0 ? disk_->is_lost() : disk_->hangs())) {
    return Refuse(client, request,
                  absl::UnavailableError("the disk of this node does not "
                                         "answer, nothing was done; ask "
                                         "another node"));
  }
  if (writes) {
    memory_->NoteTaken(asked);
    return gate_.Add(std::move(asked), loop_->now());
  }
  if (quorum_->HopelessAt() != kNever && IsForALeader(asked.command)) {
    return quorum_->Add(std::move(asked), loop_->now());
  }
  driver_->Handle(std::move(asked));
}

bool Node::IsForALeader(const Command& read) const {
  if (!driver_->replica().replicator().Leads().has_value()) return false;
  return !IsStaleRead(read);
}

bool Node::MayTransact() const {
  return (RowOf(static_cast<Mode>(config_.mode())).commands & kMayTransact) !=
         0;
}

Duration Node::ClockCorrection() const {
  if (IsLoading()) return 0;
  const Clocks& clocks = driver_->replica().clocks();
  return clocks.Now() - clocks.Own();
}

size_t Node::KeyCount() const {
  return IsLoading() ? 0 : driver_->replica().store().CountKeys().all;
}

std::string Node::Info(const std::string& section) const {
  return InfoText(View(), section);
}

std::string Node::Nodes() const { return NodesText(View()); }

std::string Node::Status() const { return StatusText(View()); }

std::string Node::StatusJson() const { return distdb::StatusJson(View()); }

size_t Node::UnconfirmedEntries() const {
  const bool is_unsure = has_recovered_tail_ || quorum_->HopelessAt() != kNever;
  return is_unsure ? CountUnapplied(driver_->replica()) : 0;
}

absl::StatusOr<BackupPage> Node::Backup(uint64_t session, bool with_history) {
  if (!HasItsData(driver_->replica())) {
    return absl::UnavailableError(
        "this node has yet to get its data from the others; ask another one");
  }
  if (session == 0) {
    // Nothing says that a client has abandoned its backup.
    constexpr size_t kBackupsMax = 4;
    if (backups_.size() == kBackupsMax) {
      backups_.erase(std::min_element(
          backups_.begin(), backups_.end(), [](const auto& a, const auto& b) {
            return a.second.read_at < b.second.read_at;
          }));
    }
    session = ++backup_number_;
    RunningBackup& added = backups_[session];
    if (const size_t entries = UnconfirmedEntries(); entries > 0) {
      added.copy =
          std::make_unique<Store>(StoreWithUnapplied(driver_->replica()));
      narrator_.Error(
          "backup",
          absl::StrCat("there is no quorum, so this backup includes ", entries,
                       " log entries that are not known to be committed"));
    }
    added.session = std::make_unique<BackupSession>(
        added.copy != nullptr ? added.copy.get() : store(), with_history);
    narrator_.Info("backup", absl::StrCat("backup ", session, " begins"));
  }
  const auto backup = backups_.find(session);
  if (backup == backups_.end()) {
    return absl::NotFoundError(
        absl::StrCat("backup ", session,
                     " is not under way: too many others have begun here"));
  }
  backup->second.read_at = loop_->now();
  absl::StatusOr<BackupSession::Page> page =
      backup->second.session->NextPage(ExpiriesAhead());
  if (!page.ok() || page->last) {
    narrator_.Info("backup",
                   absl::StrCat("backup ", session,
                                page.ok() ? " is complete" : " has failed"));
    backups_.erase(backup);
  }
  if (!page.ok()) return page.status();
  return BackupPage{.session = session,
                    .last = page->last,
                    .bytes = std::move(page->bytes),
                    .cluster_id = config_.cluster_id(),
                    .node = driver_->replica().config().self};
}

void Node::Send(const Envelope& envelope) {
  narrator_.Sent(envelope);
  if (options_.lie == nullptr) {
    return mail_.Send(envelope.to, envelope.message, loop_->now());
  }
  for (const NodeId to : envelope.to) {
    mail_.Send(NodeSet::Of(to), options_.lie(to, envelope.message),
               loop_->now());
  }
}

void Node::OnDelivered(const Delivery& delivery) {
  has_recovered_tail_ = false;
  for (auto& [number, backup] : backups_) {
    if (backup.copy == nullptr) backup.session->OnDelivered(delivery);
  }
  narrator_.Delivered(delivery);
  const bool has_subscribers =
      clients_ != nullptr && clients_->HasSubscribers();
  const bool has_watches = etcd_ != nullptr && etcd_->service().NeedsKeys();
  std::vector<std::string> keys;
  if (has_subscribers || has_watches) {
    TellKeyEvents(delivery, driver_->replica().store(), key_changes_,
                  [&](absl::string_view key, KeyEvent event) {
                    if (has_subscribers) clients_->Publish(key, event);
                    if (has_watches) keys.emplace_back(key);
                  });
  }
  if (!has_subscribers) key_changes_.Skip(driver_->replica().store());
  if (etcd_ != nullptr) etcd_->service().OnDelivered(delivery, keys);
}

void Node::OnExpired(const std::vector<std::string>& keys) {
  if (etcd_ != nullptr) etcd_->service().OnExpired(keys);
  if (clients_ == nullptr || !clients_->HasSubscribers()) return;
  for (const std::string& key : keys) {
    clients_->Publish(key, KeyEvent::kExpired);
  }
}

void Node::OnRestored() {
  loop_->Post([this] { clients_->DisconnectSubscribers(); });
  for (auto& [number, backup] : backups_) {
    if (backup.copy == nullptr) backup.session->OnRestored();
  }
  if (etcd_ != nullptr) etcd_->service().OnStateTransfer();
  const uint64_t before =
      std::exchange(corrected_, driver_->replica().scrub().corrected());
  if (corrected_ == before) {
    return narrator_.Info("transfer",
                          "was far behind, and has taken what it lacked");
  }
  narrator_.Error("scrub", absl::StrCat(KeysCorrected(corrected_ - before),
                                        "; check the memory of this machine"));
}

void Node::OnFault(const Fault& fault) { narrator_.Proven(fault); }

void Node::OnDisk(const std::string& why) {
  if (links_ != nullptr) links_->TellVitals();
  if (why.empty()) return narrator_.Info("disk", "the disk takes writes again");
  narrator_.Error("disk", why);
}

void Node::StartSync() {
  sync_->Start(
      [log = &driver_->log()] { return log->Sync(); },
      [this](const absl::Status& status) { driver_->OnSynced(status); });
}

void Node::Answer(Reply reply) {
  if (memory_.has_value()) memory_->NoteAnswered(reply);
  ToWallTime(ExpiriesAhead(), reply);
  if (service::Service::Owns(reply.client))
    return etcd_->service().OnReply(std::move(reply));
  clients_->OnReply(std::move(reply));
}

}  // namespace distdb
