#include "node/redis/server.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "net/acceptor.h"
#include "net/event_loop.h"
#include "net/resp/reply_writer.h"
#include "net/socket.h"
#include "net/stream.h"
#include "net/unique_fd.h"
#include "node/api/backend.h"
#include "node/api/network.h"
#include "node/api/sign_in_pace.h"
#include "node/api/users.h"
#include "node/redis/admission.h"
#include "node/redis/apply_pauser.h"
#include "node/redis/client_list.h"
#include "node/redis/command_stats.h"
#include "node/redis/commands/acl.h"
#include "node/redis/commands/client_reads.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/scan_cursors.h"
#include "node/redis/commands/slow_log.h"
#include "node/redis/script/runner.h"
#include "node/redis/session.h"
#include "node/redis/subscriptions.h"

namespace distdb {
namespace {

// Each costs a signature, and other clients wait for the end of the turn.
constexpr int kTlsAcceptsPerTurn = 4;
// Of those that have been accepted.
constexpr int kHandshakeStepsPerTurn = 4;

constexpr Duration kReportInterval = 60 * kSecond;

void AddCounts(const Session& session, RespServerStats& stats) {
  stats.commands += session.commands();
  stats.protocol_errors += session.protocol_errors();
  stats.error_replies += session.counts().errors;
  stats.keyspace_hits += session.counts().hits;
  stats.keyspace_misses += session.counts().misses;
  stats.bytes_in += session.bytes_in();
  stats.bytes_out += session.bytes_out();
}

class Server : public RespServer, public Session::Owner {
 public:
  Server(RespServerOptions options, EventLoop* loop, Backend* backend)
      : options_(std::move(options)),
        loop_(loop),
        backend_(backend),
        admission_({.clients_max = options_.clients_max,
                    .per_address_max = options_.per_address_max,
                    .descriptors = options_.descriptors}),
        memory_{.session_bytes_max = options_.client_bytes_max,
                .all_bytes_max = options_.all_clients_bytes_max} {}
  ~Server() override {
    loop_->Cancel(sweep_timer_);
    for (const auto& [id, session] : sessions_) session->FlushRefusals();
  }

  absl::Status Start();

  void SetUsers(Users users) override;
  void DropCheckedRequests() override;
  void SetTls(ClientTls tls) override { options_.tls = std::move(tls); }
  void OnReply(Reply reply) override;
  void DisconnectSubscribers() override;
  bool HasSubscribers() const override {
    return !client_list_.subscriptions().empty();
  }
  void Publish(absl::string_view key, KeyEvent event) override;
  void Flush() override;
  ReadGate& gate() override { return reads_.gate(); }
  RespServerStats Stats() const override;
  size_t MemoryBytes() const override {
    const size_t tls =
        options_.tls == nullptr ? 0 : DescriptorBudget::kTlsBytes;
    return sessions_.size() * (sizeof(Session) + tls) + memory_.all_bytes +
           memory_.partial_bytes;
  }
  void StopAccepting() override { acceptor_.reset(); }
  bool IsIdle() const override {
    return std::all_of(sessions_.begin(), sessions_.end(),
                       [](const auto& each) { return each.second->idle(); });
  }

 private:
  void Accept(UniqueFd socket);
  // What a newcomer from there is told; empty: it is taken in.
  std::string RefusalOf(const std::string& network);
  void OnActivity(Session* session) override;
  bool MayShakeHands() override {
    return ++handshake_steps_ <= kHandshakeStepsPerTurn;
  }
  void Close(const Session& session);
  void CloseStranger(ClientId client);
  // After whatever may have made it a stranger, or ended that.
  void NoteStanding(Session& session);
  // Ends what stands still, every now and then.
  void Sweep();
  void SweepLater();
  void TellOfRefusals();

  RespServerOptions options_;
  EventLoop* loop_;
  Backend* backend_;
  ScanCursors cursors_;
  ClientList client_list_{[this] { return loop_->now(); }};
  Admission admission_;
  SignInPace pace_;
  SlowLog slow_log_{
      [this] { return loop_->now(); }, EventLoop::ReadClock,
      [this](ClientId id) {
        const ClientState* client = client_list_.Find(id);
        return SlowLog::Client{client->context.address, client->name};
      }};
  CommandStats command_stats_;
  ClientReads reads_{loop_, backend_, [this](ClientId client) {
                       if (sessions_.contains(client))
                         sessions_.at(client)->OnFetched();
                     }};
  ScriptRunner scripts_{loop_, backend_, &reads_.gate(),
                        options_.value_bytes_max,
                        [this](Reply reply) { OnReply(std::move(reply)); }};
  ApplyPauser pauser_{loop_, backend_};
  SessionMemory memory_;
  // Unlike Abseil's tables, it has the same order in each process, which the simulator needs.
  struct ByNumber {
    size_t operator()(ClientId client) const { return client.value(); }
  };
  std::unordered_map<ClientId, std::unique_ptr<Session>, ByNumber> sessions_;
  uint64_t last_client_ = 0;
  // Those that may have something to write.
  std::vector<ClientId> active_;
  int handshake_steps_ = 0;  // In this turn.
  // Of sessions that are gone, and of the server.
  RespServerStats stats_;
  RespServerStats told_;  // As of the last report.
  size_t wanted_slots_ =
      0;  // Clients refused since the last sweep, for lack of one.
  Time may_tell_from_;
  std::string crowded_network_;  // That was refused last for per_address_max.
  TimerId sweep_timer_;
  std::unique_ptr<Acceptor> acceptor_;
};

absl::Status Server::Start() {
  absl::StatusOr<std::unique_ptr<Acceptor>> acceptor = Acceptor::Create(
      std::move(options_.listener), loop_,
      [this](UniqueFd socket) { Accept(std::move(socket)); },
      options_.tls == nullptr ? kAcceptsPerTurn : kTlsAcceptsPerTurn,
      /*serves_clients=*/true);
  if (!acceptor.ok()) return acceptor.status();
  acceptor_ = *std::move(acceptor);
  SweepLater();
  return absl::OkStatus();
}

void Server::Accept(UniqueFd socket) {
  ++stats_.connections;
  const absl::StatusOr<Endpoint> peer = PeerEndpoint(socket);
  if (!peer.ok()) return;  // It has gone.
  const std::string network = NetworkOf(peer->host);
  const std::string refusal = RefusalOf(network);
  if (!refusal.empty()) {
    if (options_.tls != nullptr) return TurnAway(socket);
    // A fresh socket has room for a line; if not, it goes without.
    WriteSome(socket, refusal).IgnoreError();
    return;
  }
  const absl::StatusOr<Endpoint> local = LocalEndpoint(socket);
  std::unique_ptr<Stream> stream;
  if (options_.tls == nullptr) {
    stream = std::make_unique<PlainStream>(std::move(socket));
  } else {
    absl::StatusOr<std::unique_ptr<Stream>> encrypted =
        NewServerStream(std::move(socket), options_.tls);
    if (!encrypted.ok()) return;
    stream = *std::move(encrypted);
  }
  const std::optional<ClientId> gives_way = admission_.GivesWay();
  if (gives_way.has_value()) CloseStranger(*gives_way);
  const ClientId id(++last_client_);
  auto session = std::make_unique<Session>(
      std::move(stream),
      CommandContext{.backend = backend_,
                     .gate = &reads_.gate(),
                     .pauser = &pauser_,
                     .cursors = &cursors_,
                     .users = &options_.users,
                     .user_source = options_.user_source,
                     .clients = &client_list_,
                     .pace = &pace_,
                     .slow_log = &slow_log_,
                     .stats = &command_stats_,
                     .scripts = &scripts_,
                     .network = &admission_.Enter(network),
                     .transacts = backend_->replica().HasLog(),
                     .value_bytes_max = options_.value_bytes_max,
                     .client = id,
                     .address = ToString(*peer),
                     .local_address = local.ok() ? ToString(*local) : ""},
      loop_, this, &memory_);
  if (!session->Start().ok()) return admission_.Leave(id, session->network());
  NoteStanding(*session);
  sessions_.emplace(id, std::move(session));
}

std::string Server::RefusalOf(const std::string& network) {
  const Vacancy verdict = admission_.Judge(network);
  std::string refusal;
  if (verdict == Vacancy::kWelcome) return refusal;
  ++stats_.refused_connections;
  if (verdict == Vacancy::kFull) {
    ++wanted_slots_;
    AppendError("ERR max number of clients reached", refusal);
    return refusal;
  }
  ++stats_.refused_by_address;
  crowded_network_ = network;
  AppendError(
      absl::StrCat(
          "ERR max number of clients reached for ", network,
          ": this node accepts ", admission_.MaxFrom(network),
          " per address; close some, or raise its clients_per_address_max"),
      refusal);
  return refusal;
}

void Server::NoteStanding(Session& session) {
  if (!session.ChangedStanding()) return;
  if (session.is_stranger()) {
    admission_.BecomeStranger(session.id(), session.network(), loop_->now());
  } else {
    admission_.BecomeKnown(session.id(), session.network());
  }
}

void Server::SetUsers(Users users) {
  // Sessions refer to the old ones until the end.
  std::swap(options_.users, users);
  for (const auto& [id, session] : sessions_) {
    // Flush closes it: this may be called while the session runs.
    if (!session->RenewUser(/*was_open=*/users.empty())) active_.push_back(id);
    NoteStanding(*session);
  }
  if (options_.users.RevokedSince(users).empty()) return;
  scripts_.DropUnless([this](ClientId client) {
    const auto found = sessions_.find(client);
    return found != sessions_.end() && found->second->has_kept_rights();
  });
}

void Server::DropCheckedRequests() {
  for (const auto& [id, session] : sessions_) {
    if (!session->DropCheckedRequests()) active_.push_back(id);
  }
}

void Server::DisconnectSubscribers() {
  std::vector<const Session*> subscribers;
  for (const auto& [id, session] : sessions_) {
    if (client_list_.subscriptions().Has(id))
      subscribers.push_back(session.get());
  }
  for (const Session* session : subscribers) Close(*session);
}

void Server::OnReply(Reply reply) {
  if (reads_.TakeReply(reply)) return;
  if (reply.client == ScriptRunner::kSelf) {
    return scripts_.OnReply(std::move(reply));
  }
  const auto found = sessions_.find(reply.client);
  if (found == sessions_.end()) return;
  active_.push_back(reply.client);
  found->second->HandleReply(std::move(reply));
}

void Server::Publish(absl::string_view key, KeyEvent event) {
  const ReadScope* const scope = backend_->replica().Scope();
  const auto may_hear = [&](const User& user) {
    return event == KeyEvent::kFlushed || MayHearOf(user, key);
  };
  if (scope != nullptr && !may_hear(scope->reader())) return;
  const auto tell = [&](ClientId id, absl::string_view pattern,
                        absl::string_view channel, absl::string_view message) {
    const ClientState& client = *client_list_.Find(id);
    // It may have subscribed before there were users.
    if (client.user == nullptr ? client.HasUsers() : !may_hear(*client.user)) {
      return;
    }
    std::string bytes;
    const bool has_pattern = !pattern.empty();
    AppendPushHeader(client.context.protocol, has_pattern ? 4 : 3, bytes);
    AppendBulk(has_pattern ? "pmessage" : "message", bytes);
    if (has_pattern) AppendBulk(pattern, bytes);
    AppendBulk(channel, bytes);
    AppendBulk(message, bytes);
    sessions_.at(id)->Push(std::move(bytes));
    active_.push_back(id);
  };
  client_list_.subscriptions().Publish(key, event, tell);
}

void Server::OnActivity(Session* session) {
  if (session->finished()) return Close(*session);
  NoteStanding(*session);
  if (session->has_output()) active_.push_back(session->id());
}

void Server::Flush() {
  reads_.Poll();
  for (const ClientId id : active_) {
    const auto found = sessions_.find(id);
    if (found == sessions_.end()) continue;
    Session& session = *found->second;
    session.Flush();
    if (session.finished()) Close(session);
  }
  active_.clear();
  handshake_steps_ = 0;
  memory_.discarded.FreeSome();
  // The rest follows in the next turn, which comes at once.
  if (!memory_.discarded.empty()) loop_->AddTimer(Time(0), [] {});
}

void Server::Close(const Session& session) {
  session.AbandonWrites();
  AddCounts(session, stats_);
  admission_.Leave(session.id(), session.network());
  sessions_.erase(session.id());
}

// Without a word: it would be taken for the answer to what the client sends next.
void Server::CloseStranger(ClientId client) {
  ++stats_.strangers_closed;
  Close(*sessions_.at(client));
}

void Server::Sweep() {
  const Time now = loop_->now();
  std::vector<const Session*> stalled;
  size_t wanted = std::exchange(wanted_slots_, 0);
  if (DescriptorBudget* const budget = options_.descriptors)
    wanted = std::max(wanted, budget->TakeDemandFor(DescriptorUse::kRedis));
  for (const auto& [id, session] : sessions_) {
    const Duration timeout = stalled.size() < wanted
                                 ? options_.crowded_stall_timeout
                                 : options_.stall_timeout;
    if (session->IsStalled(timeout)) {
      stalled.push_back(session.get());
    } else if (session->GiveUpWhenStuck(now - options_.stuck_timeout)) {
      ++stats_.pipelines_cut_off;
    }
  }
  stats_.slow_readers_closed += stalled.size();
  for (const Session* session : stalled) Close(*session);
  for (const ClientId client :
       admission_.StrangersSince(now - options_.sign_in_timeout)) {
    CloseStranger(client);
  }
  TellOfRefusals();
  SweepLater();
}

void Server::TellOfRefusals() {
  const Time now = loop_->now();
  if (options_.report == nullptr || now < may_tell_from_) return;
  const RespServerStats stats = Stats();
  std::vector<std::string> told;
  const auto add = [&told](uint64_t before, uint64_t now_there,
                           const std::string& what) {
    if (now_there > before)
      told.push_back(absl::StrCat(now_there - before, what));
  };
  add(told_.refused_by_address, stats.refused_by_address,
      absl::StrCat(" refused, the last from ", crowded_network_,
                   ", which has as many connections as "
                   "clients_per_address_max allows"));
  add(told_.refused_connections - told_.refused_by_address,
      stats.refused_connections - stats.refused_by_address,
      absl::StrCat(" refused because ", options_.clients_max, " are connected",
                   options_.descriptors == nullptr
                       ? ""
                       : ", or the limit on open files or on the clients' "
                         "memory is reached"));
  add(told_.strangers_closed, stats.strangers_closed,
      " closed before authenticating");
  add(told_.failed_sign_ins, stats.failed_sign_ins,
      absl::StrCat(" failed to authenticate, the last from ",
                   pace_.last_network(), " as ",
                   absl::CHexEscape(pace_.last_user())));
  if (told.empty()) return;
  options_.report(absl::StrCat("clients: ", absl::StrJoin(told, "; ")));
  told_ = stats;
  may_tell_from_ = now + kReportInterval;
}

void Server::SweepLater() {
  const Duration pause =
      std::min({options_.stall_timeout, options_.crowded_stall_timeout,
                options_.stuck_timeout, options_.sign_in_timeout}) /
      4;
  sweep_timer_ =
      loop_->AddTimer(EventLoop::ReadClock() + pause, [this] { Sweep(); });
}

RespServerStats Server::Stats() const {
  RespServerStats stats = stats_;
  stats.clients = sessions_.size();
  stats.held_bytes = memory_.all_bytes;
  stats.strangers = admission_.strangers();
  stats.failed_sign_ins = pace_.failures();
  stats.clients_max = options_.clients_max;
  stats.channels = client_list_.subscriptions().channels();
  stats.patterns = client_list_.subscriptions().patterns();
  stats.uses = command_stats_.uses();
  for (const auto& [id, session] : sessions_) AddCounts(*session, stats);
  return stats;
}

}  // namespace

absl::StatusOr<std::unique_ptr<RespServer>> RespServer::Create(
    RespServerOptions options, EventLoop* loop, Backend* backend) {
  auto server = std::make_unique<Server>(std::move(options), loop, backend);
  const absl::Status started = server->Start();
  if (!started.ok()) return started;
  return server;
}

}  // namespace distdb
