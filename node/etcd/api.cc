#include "node/etcd/api.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "core/service/command_bytes.h"
#include "core/service/stall.h"
#include "core/store/restore_state.h"
#include "node/api/network.h"
#include "node/backup/etcd_converter.h"
#include "node/etcd/messages.h"
#include "node/etcd/rpc.pb.h"

namespace distdb {
namespace {

namespace pb = etcdserverpb;

// Of a snapshot: one message, and the unread bytes at which it pauses.
constexpr size_t kPartBytes = 32 * 1024;
constexpr size_t kPauseBytes = 1024 * 1024;
// Of snapshots in etcd's format: how many may run, since each has an index of all keys and a copy
// of all values, and how often the event loop polls their threads.
constexpr size_t kConvertersMax = 2;
constexpr Duration kConverterPoll = 2 * kMillisecond;
// A backup job should outlast a leader change or a long write.
constexpr Duration kSnapshotBarrierTimeout = 30 * kSecond;

bool IsWatch(const EtcdMethod& method) { return method.name == "watch"; }
bool IsKeepAlive(const EtcdMethod& method) {
  return method.name == "lease/keepalive";
}

bool IsSnapshot(const EtcdMethod& method) {
  return method.name == "maintenance/snapshot";
}

// With this code etcdctl fails. With most others it would retry for ever.
absl::Status SnapshotMayBeStale() {
  return absl::FailedPreconditionError(
      "this node cannot confirm with a quorum that it has all acknowledged "
      "writes; retry, use another node, or save its data with `distdb backup "
      "--stale`");
}

bool IsUrgent(const EtcdMethod& method) {
  return IsKeepAlive(method) || method.name == "kv/compaction" ||
         absl::StartsWith(method.name, "auth/");
}

// Whether a node may answer it without a quorum.
bool IsLocal(const EtcdMethod& method, EtcdMessage& request) {
  if (const auto* range = MessageAs<pb::RangeRequest>(request))
    return range->serializable();
  if (const auto* txn = MessageAs<pb::TxnRequest>(request))
    return IsSerializable(*txn);
  return IsWatch(method) || absl::StartsWith(method.name, "maintenance/") ||
         absl::StartsWith(method.name, "cluster/");
}

}  // namespace

EtcdApi::EtcdApi(Options options)
    : options_(std::move(options)),
      backend_(*options_.admin.backend),
      authenticator_(
          options_.users,
          Tokens(options_.cluster, options_.admin.member, options_.keys)),
      admin_(options_.admin),
      service_(options_.service, this) {}

WallTime EtcdApi::WallNow() const {
  const std::chrono::nanoseconds own =
      std::chrono::system_clock::now().time_since_epoch();
  return WallTime(own.count() + backend_.ClockCorrection());
}

EtcdApi::Stream* EtcdApi::Find(StreamId id) {
  const auto found = streams_.find(id);
  return found == streams_.end() ? nullptr : &found->second;
}

EtcdApi::StreamId EtcdApi::Open(const EtcdMethod& method, EtcdCaller caller,
                                std::unique_ptr<EtcdReply> reply) {
  const StreamId id = ++last_id_;
  const Stream& stream =
      streams_[id] = {&method, std::move(caller), std::move(reply), Now()};
  if (!IsWatch(method) || stream.caller.has_one_request) ++counts_[method.name];
  if (options_.requires_certificate && stream.caller.common_name.empty()) {
    Finish(
        id,
        absl::PermissionDeniedError(
            "this node requires a client certificate: use an https:// address "
            "and present one, for example with etcdctl --cert and --key"));
  } else if (!options_.is_on_loopback && !options_.allows_plain_http &&
             !stream.caller.is_encrypted) {
    Finish(id, absl::PermissionDeniedError(
                   "passwords and data would cross the network unencrypted: "
                   "use an https:// address, which needs client_tls: true in "
                   "the node's configuration; or, on a trusted network, set "
                   "allow_plain_http: true there"));
  } else if (const absl::Status state =
                 CheckStates(status(), method.needs.allowed);
             !state.ok()) {
    Finish(id, state);
  } else if (stream.caller.requires_leader) {
    service_.RequireLeader(id, method.rpc->server_streaming());
  }
  return id;
}

void EtcdApi::OnRequest(StreamId id, EtcdMessage& request) {
  Stream* const stream = Find(id);
  if (stream == nullptr) return;
  if (++stream->requests > 1 && !stream->method->rpc->client_streaming())
    return;
  if (auto* watch = MessageAs<pb::WatchRequest>(request)) {
    const bool is_only = stream->caller.has_one_request;
    if (is_only && !watch->has_create_request()) {
      return Finish(
          id, absl::InvalidArgumentError("`create_request` is missing; a watch "
                                         "ends when its connection is closed"));
    }
    // Open watches outlive the token that created them.
    if (watch->has_cancel_request() || watch->has_progress_request())
      return service_.Handle(id, {},
                             **ToServiceRequest(*stream->method, request));
    if (!watch->has_create_request()) return;
    if (!is_only) ++counts_[stream->method->name];
  }
  if (auto* credentials = MessageAs<pb::AuthenticateRequest>(request))
    return Authenticate(id, *credentials);
  if (MessageAs<pb::AuthStatusRequest>(request) == nullptr)
    return Identify(id, request, /*has_caught_up=*/false);
  if (service_.ReplicatesUsers())
    return Serve(id, nullptr, service::ReadAuth());
  Respond(id, {service_.revision(),
               service::AuthInfo{.revision = AuthTable().revision()}});
}

bool EtcdApi::MustCatchUp(const Stream& stream, EtcdMessage& request,
                          const User* user) const {
  const UserSource* const source = options_.user_source;
  if (source == nullptr || !source->MayLag()) return false;
  if (stream.method->needs.user_check != UserCheck::kNone &&
      source->MustConfirm(user))
    return true;
  if (user != nullptr || (!HasUsers() && IsLocal(*stream.method, request)))
    return false;
  return authenticator_.MayBeKnownLater(stream.caller.token,
                                        stream.caller.common_name, WallNow());
}

void EtcdApi::Identify(StreamId id, EtcdMessage& request, bool has_caught_up) {
  const EtcdCaller& caller = Find(id)->caller;
  const absl::StatusOr<const User*> user =
      authenticator_.Identify(caller.token, caller.common_name, WallNow());
  const bool waits =
      !has_caught_up && MustCatchUp(*Find(id), request, user.value_or(nullptr));
  if (user.ok() && !waits) {
    const absl::Status status = Dispatch(id, *user, request);
    if (!status.ok()) Refuse(id, status);
    return;
  }
  if (waits) {
    const std::shared_ptr kept = NewMessage(&request);
    kept->CopyFrom(request);
    return options_.user_source->CatchUp(
        /*timeout=*/0, [this, id, kept](const absl::Status& wait) {
          const Stream* const stream = Find(id);
          if (stream == nullptr) return;
          const absl::Status refusal =
              options_.user_source->RefusalOfChange(wait);
          if (!refusal.ok() &&
              stream->method->needs.user_check == UserCheck::kRequired)
            return Finish(id, refusal);
          Identify(id, *kept, /*has_caught_up=*/true);
        });
  }
  if (absl::IsPermissionDenied(user.status())) {
    options_.log(absl::StrCat("a client's certificate names ",
                              absl::CHexEscape(caller.common_name),
                              ", but there is no such user: create it with "
                              "`etcdctl user add` or `distdb user`"));
  }
  Refuse(id, user.status());
}

void EtcdApi::Refuse(StreamId id, const absl::Status& why) {
  if (IsWatch(*Find(id)->method)) return service_.RefuseWatch(id, why);
  Finish(id, why);
}

absl::Status EtcdApi::Dispatch(StreamId id, const User* user,
                               EtcdMessage& request) {
  Stream& stream = *Find(id);
  stream.is_dispatched = true;
  stream.user_name = user == nullptr ? "" : user->name;
  if (user != nullptr && stream.user == nullptr &&
      (IsLongCall(stream.method->name) || IsSnapshot(*stream.method)))
    stream.user = std::make_unique<User>(*user);
  if (auto typed = ToServiceRequest(*stream.method, request)) {
    if (!typed->ok()) return typed->status();
    Serve(id, user, **std::move(typed));
  } else if (auto call = ToAuthCall(request)) {
    if (!call->ok()) return call->status();
    HandleAuth(id, user, **std::move(call));
  } else if (MessageAs<pb::SnapshotRequest>(request) != nullptr) {
    if (!HasUnrestricted(user, kRightToBackUp))
      return service::PermissionDenied();
    if (const ReadScope* const scope = backend_.replica().Scope())
      return scope->refusal();
    AwaitFreshSnapshot(id);
  } else {
    const std::shared_ptr response = NewResponse(stream, service_.revision());
    admin_.Handle(user, request, *response,
                  [this, id, response](const absl::Status& status) {
                    if (!status.ok()) return Finish(id, status);
                    Send(id, *response);
                  });
  }
  return absl::OkStatus();
}

void EtcdApi::Serve(StreamId id, const User* user, service::Request&& request) {
  // A watch passes no barrier, so the service would judge it by users that may be revoked.
  if (std::holds_alternative<service::CreateWatch>(request)) {
    if (const absl::Status may = options_.check_stale_read(); !may.ok())
      return Finish(id, may);
  }
  const EtcdCaller& client = Find(id)->caller;
  service::Caller caller{user, client.timeout};
  if (user == nullptr ? service_.ReplicatesUsers() : user->is_replicated) {
    caller = {nullptr, client.timeout,
              authenticator_.AccountOf(user, !client.token.empty(),
                                       client.common_name)};
  }
  service_.Handle(id, caller, std::move(request));
}

void EtcdApi::Authenticate(StreamId id,
                           const pb::AuthenticateRequest& request) {
  const std::string network = NetworkOf(Find(id)->caller.address);
  const absl::Status admitted = authenticator_.Admit(
      {network, request.name(), request.password()}, Now());
  if (!admitted.ok()) return Finish(id, admitted);
  auto sign_in = [this, id, network,
                  request](const absl::StatusOr<std::string>& matched) {
    if (!matched.ok()) return Fail(id, matched.status());
    pb::AuthenticateResponse response;
    FillHeader(0, *response.mutable_header());
    // Also if the client has gone: a wrong password counts.
    const absl::Status status =
        authenticator_.SignIn({network, request.name(), request.password()},
                              *matched, Now(), WallNow(), response);
    if (!status.ok()) return Finish(id, status);
    Send(id, response);
  };
  UserSource* const source = options_.user_source;
  if (source == nullptr ||
      !source->NeedsVerifying(request.name(), request.password()))
    return sign_in(std::string());
  source->Verify(request.name(), request.password(), std::move(sign_in));
}

void EtcdApi::HandleAuth(StreamId id, const User* user, AuthCall call) {
  if (!call.password.has_value() || options_.user_source == nullptr)
    return Serve(id, user, std::move(call.request));
  const auto kept = user == nullptr ? nullptr : std::make_shared<User>(*user);
  options_.user_source->Hash(
      *std::move(call.password),
      [this, id, kept, change = std::get<etcd::ChangeAuth>(call.request)](
          absl::StatusOr<std::string> hash) mutable {
        if (!hash.ok() || Find(id) == nullptr) return Finish(id, hash.status());
        change.changes[0].password = *std::move(hash);
        Serve(id, kept.get(), std::move(change));
      });
}

void EtcdApi::OnHalfClose(StreamId id) {
  Stream* const stream = Find(id);
  // Watches go on, as in etcd.
  if (stream == nullptr || IsWatch(*stream->method)) return;
  stream->is_half_closed = true;
  if (IsKeepAlive(*stream->method)) {
    if (stream->responses == stream->requests) Finish(id, absl::OkStatus());
  } else if (stream->requests == 0) {
    Finish(id,
           absl::InternalError("the call ended without a complete request"));
  }
}

void EtcdApi::Close(StreamId id) {
  if (streams_.erase(id) == 0) return;
  if (auto snapshot = snapshots_.extract(id)) {
    if (auto converter = snapshot.mapped().Cancel())
      stopping_.push_back(std::move(converter));
  }
  finished_.push_back(id);
}

bool EtcdApi::Prefetch(StreamId id, absl::Span<const Value> values) {
  return Find(id) != nullptr && backend_.Prefetch(values, [this, id] {
    service_.gate().OnFetched(id);
  });
}

void EtcdApi::Finish(StreamId id, const absl::Status& status) {
  const Stream* const stream = Find(id);
  if (stream == nullptr) return;
  if (absl::IsResourceExhausted(status))
    options_.log(absl::StrCat("refused an etcd request: ", status.message()));
  stream->reply->Finish(status);
  Close(id);
}

std::unique_ptr<EtcdMessage> EtcdApi::NewResponse(const Stream& stream,
                                                  Revision revision) const {
  std::unique_ptr<EtcdMessage> response = NewMessage(stream.method->response);
  FillHeader(revision, MutableHeader(*response));
  return response;
}

void EtcdApi::FillHeader(Revision revision, pb::ResponseHeader& header) const {
  header.set_cluster_id(options_.cluster);
  header.set_member_id(options_.admin.member);
  header.set_revision(static_cast<int64_t>(revision));
  header.set_raft_term(options_.term());
}

void EtcdApi::SendPart(StreamId id, Revision revision,
                       service::RangePart part) {
  pb::ResponseHeader header;
  FillHeader(revision, header);
  const bool is_last = part.IsLast();
  const service::RangePart whole{.outline = part.outline};
  const absl::Status status =
      Find(id)->reply->SendPart(std::move(part), header);
  if (!status.ok()) return Finish(id, whole.Failure(status));
  if (is_last) Finish(id, status);
}

void EtcdApi::SendEvents(StreamId id, service::Response response) {
  const auto& update = std::get<service::WatchUpdate>(response.is);
  WatchPart part{.is_first = update.is_first,
                 .bytes_after = update.bytes_after};
  FillHeader(response.revision, *part.message.mutable_header());
  ToMessage(std::move(response), part.message);
  const absl::Status status = Find(id)->reply->SendEvents(std::move(part));
  if (!status.ok()) Finish(id, status);
}

void EtcdApi::Send(StreamId id, const EtcdMessage& response) {
  Stream* const stream = Find(id);
  if (stream == nullptr) return;
  stream->reply->Send(response);
  const bool has_answered_all =
      ++stream->responses == stream->requests && stream->is_half_closed;
  if (!stream->method->rpc->server_streaming() ||
      (IsKeepAlive(*stream->method) && has_answered_all))
    Finish(id, absl::OkStatus());
}

void EtcdApi::Respond(StreamId id, service::Response response) {
  Stream* const stream = Find(id);
  if (stream == nullptr) return;
  if (auto* part = std::get_if<service::RangePart>(&response.is))
    return SendPart(id, response.revision, std::move(*part));
  if (auto* range = std::get_if<etcd::RangeAnswer>(&response.is);
      range != nullptr && stream->method->rpc->server_streaming())
    return SendPart(id, response.revision, {std::move(*range)});
  // Users in the configuration require authentication, too.
  if (auto* info = std::get_if<service::AuthInfo>(&response.is))
    info->is_enabled |= HasUsers();
  const auto* const watch = std::get_if<service::WatchUpdate>(&response.is);
  if (watch != nullptr &&
      (watch->fragment || !watch->is_first || watch->bytes_after > 0))
    return SendEvents(id, std::move(response));
  const bool ends =
      watch != nullptr && watch->canceled && stream->caller.has_one_request;
  if (ends && watch->created) return Finish(id, watch->reason);
  const auto message = NewResponse(*stream, response.revision);
  ToMessage(std::move(response), *message);
  Send(id, *message);
  if (ends) Finish(id, absl::OkStatus());
}

void EtcdApi::Fail(StreamId id, absl::Status status) {
  const Stream* const stream = Find(id);
  if (stream == nullptr) return;
  // Only its read barrier passes through the service.
  if (IsSnapshot(*stream->method) && !IsRestoreInProgress(status))
    return Finish(id, SnapshotMayBeStale());
  // With this code nothing was proposed, which "no leader" promises as well.
  if (absl::IsResourceExhausted(status) && stream->caller.requires_leader &&
      backend_.replica().HasLog() && !HasLeader())
    return Finish(id, service::NoLeader());
  // The replica's errors name a flag of `distdb`.
  Finish(id, {status.code(),
              absl::StrReplaceAll(
                  status.message(),
                  {{"--stale",
                    "--consistency=s, or in JSON \"serializable\": true"}})});
}

size_t EtcdApi::Unread(StreamId id) const {
  const auto found = streams_.find(id);
  return found == streams_.end() ? 0 : found->second.reply->Unread();
}

void EtcdApi::AbandonWrites(uint64_t connection) {
  backend_.Abandon(ClientId(service::Steps::kFirstClient + connection),
                   /*waited=*/0);
}

void EtcdApi::Submit(Request command) {
  // Apart from the connections of Redis clients.
  flow::Sender sender{.connection = service::Steps::kFirstClient};
  const Stream* const stream = IsWrite(command.command)
                                   ? Find(service_.StreamOf(command.request))
                                   : nullptr;
  if (stream != nullptr) {
    const Duration timeout = stream->caller.timeout;
    sender.connection += stream->caller.connection;
    sender.is_urgent = IsUrgent(*stream->method);
    sender.has_deadline = timeout > 0;
    sender.user = stream->user_name;
    // Its upload may have waited for memory.
    if (timeout > 0 && command.timeout == timeout)
      command.timeout =
          std::max<Duration>(stream->opened_at + timeout - Now(), 1);
  }
  options_.submit(std::move(command), sender);
}

void EtcdApi::Tick() {
  for (const StreamId id : std::exchange(finished_, {})) {
    for (const auto& [client, request] : service_.End(id))
      options_.cancel(client, request);
  }
  service_.Tick();
  for (Request& command : service_.TakeCommands()) Submit(std::move(command));
  // A snapshot that ends is erased.
  for (auto at = snapshots_.begin(); at != snapshots_.end();) {
    const StreamId id = at->first;
    (at++)->second.NoteUnread(Unread(id), Now());
    if (IsSnapshotPaused(id)) continue;
    service_.gate().TryRead(kOfBackup.allowed, [&](const StoreView& view) {
      SendSnapshot(view, id);
    });
  }
  std::erase_if(stopping_, [](const auto& each) { return each->HasStopped(); });
}

Time EtcdApi::NextDeadline() const {
  Time deadline = service_.NextDeadline();
  for (const auto& [id, snapshot] : snapshots_) {
    if (IsSnapshotPaused(id)) continue;
    if (!snapshot.IsWaiting()) return Now();
    deadline = std::min(deadline, Now() + kConverterPoll);
  }
  return deadline;
}

void EtcdApi::AwaitFreshSnapshot(StreamId id) {
  const auto begin = [this, id] {
    if (Find(id) == nullptr) return;
    if (const absl::Status begun = BeginSnapshot(id); !begun.ok())
      Finish(id, begun);
  };
  if (!backend_.replica().HasLog()) {
    return Finish(
        id,
        absl::FailedPreconditionError(
            "in this mode a node cannot confirm that it has all acknowledged "
            "writes; use `distdb backup`, which compares the nodes"));
  }
  service_.gate().Read(
      id, {.timeout = kSnapshotBarrierTimeout, .allowed = kOfBackup.allowed},
      [begin](const StoreView&) { begin(); },
      [this, id](const absl::Status& why) { Fail(id, why); });
}

absl::Status EtcdApi::BeginSnapshot(StreamId id) {
  absl::StatusOr<std::unique_ptr<EtcdConverter>> converter =
      std::unique_ptr<EtcdConverter>();
  if (options_.has_etcd_snapshots) {
    if (snapshots_.size() + stopping_.size() >= kConvertersMax &&
        !EndStalledSnapshot()) {
      return absl::ResourceExhaustedError(
          absl::StrCat("this node is sending ", kConvertersMax,
                       " snapshots already; retry when one has ended"));
    }
    converter = EtcdConverter::Start(options_.temporary_folder,
                                     WallNow().value() / kMillisecond);
  }
  if (!converter.ok()) return converter.status();
  snapshots_.try_emplace(id, &backend_, WallNow().value() / kSecond,
                         *std::move(converter));
  return absl::OkStatus();
}

bool EtcdApi::EndStalledSnapshot() {
  const auto stalled =
      std::ranges::find_if(snapshots_, [this](const auto& each) {
        return each.second.IsStalledSince(Now() - service::kStallTime);
      });
  if (stalled == snapshots_.end()) return false;
  Finish(stalled->first,
         absl::AbortedError(
             "the client stopped reading this snapshot while another was "
             "waiting; start it again"));
  return true;
}

bool EtcdApi::IsSnapshotPaused(StreamId id) const {
  return Unread(id) > kPauseBytes || service_.gate().IsFetching(id) ||
         !service_.gate().IsOpen(kOfBackup.allowed);
}

void EtcdApi::SendSnapshot(const StoreView& view, StreamId id) {
  EtcdSnapshot& snapshot = snapshots_.at(id);
  if (service_.gate().AwaitsValues(id,
                                   [&] { return snapshot.NextValues(view); }))
    return;
  const absl::StatusOr<std::string> bytes = snapshot.Next(view);
  if (!bytes.ok()) return Finish(id, bytes.status());
  for (size_t at = 0; at < bytes->size(); at += kPartBytes) {
    pb::SnapshotResponse part;
    part.set_blob(bytes->substr(at, kPartBytes));
    Send(id, part);
  }
  if (!snapshot.done()) return;
  if (!snapshot.warnings().empty())
    options_.log(absl::StrCat("in a snapshot in etcd's format, ",
                              absl::StrJoin(snapshot.warnings(), ". ")));
  Finish(id, absl::OkStatus());
}

void EtcdApi::SetUsers(Users users) {
  authenticator_.set_users(std::move(users));
  if (!HasUsers()) {
    // A stream may now watch any key, so it has to end if there are users again.
    for (auto& [id, stream] : streams_) stream.user.reset();
    return;
  }
  for (auto at = streams_.begin(); at != streams_.end();) {
    auto& [id, stream] = *at++;
    if (!stream.is_dispatched || RenewUser(id, stream)) continue;
    constexpr absl::string_view kWhy =
        "the caller's credentials or permissions no longer allow this call; "
        "authenticate, and try again";
    if (IsSnapshot(*stream.method)) {
      Finish(id, absl::UnavailableError(kWhy));
    } else {
      EndLongCall(id, kWhy);
    }
  }
}

bool EtcdApi::RenewUser(StreamId id, Stream& stream) {
  const Users& users = authenticator_.users();
  const User* now = nullptr;
  if (stream.caller.token.empty()) {
    if (!stream.caller.common_name.empty())
      now = users.Certified(stream.caller.common_name);
  } else if (stream.user != nullptr) {
    // The call outlives its token, but not the password.
    now = users.Find(*stream.user);
  }
  if (now == nullptr) return false;
  if (stream.user != nullptr && *now == *stream.user) return true;
  stream.user = std::make_unique<User>(*now);
  return IsSnapshot(*stream.method) ? HasUnrestricted(now, kRightToBackUp)
                                    : service_.IsStillPermitted(id, *now);
}

void EtcdApi::EndCheckedCalls() {
  constexpr absl::string_view kWhy =
      "this node's grant has changed during the call; a write may still take "
      "effect";
  EndLongCalls(kWhy);
  for (auto at = streams_.begin(); at != streams_.end();) {
    const auto& [id, stream] = *at++;
    if (stream.is_dispatched) Finish(id, absl::DeadlineExceededError(kWhy));
  }
}

void EtcdApi::EndLongCalls(absl::string_view why) {
  for (auto at = streams_.begin(); at != streams_.end();)
    EndLongCall((at++)->first, why);
}

void EtcdApi::EndLongCall(StreamId id, absl::string_view why) {
  const Stream& stream = *Find(id);
  if (IsWatch(*stream.method) && stream.caller.has_one_request) {
    Respond(id, {service_.revision(),
                 service::WatchUpdate{.id = 0,
                                      .canceled = true,
                                      .reason = absl::AbortedError(why)}});
  } else if (IsLongCall(stream.method->name)) {
    Finish(id, absl::UnavailableError("etcdserver: server stopped"));
  }
}

std::vector<std::pair<absl::string_view, uint64_t>> EtcdApi::Requests() const {
  std::vector<std::pair<absl::string_view, uint64_t>> requests;
  for (const absl::string_view name :
       {"kv/range", "kv/put", "kv/deleterange", "kv/txn", "watch"}) {
    requests.emplace_back(absl::StripPrefix(name, "kv/"),
                          counts_.contains(name) ? counts_.at(name) : 0);
  }
  return requests;
}

}  // namespace distdb
