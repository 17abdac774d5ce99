#include "node/etcd/server.h"

#include <chrono>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "node/etcd/guard.h"
#include "node/etcd/json.h"
#include "node/etcd/messages.h"

namespace distdb {
namespace {

// Older clients take one of the others by default.
constexpr absl::string_view kRoots[] = {"/v3/", "/v3beta/", "/v3alpha/"};

// What follows it; empty for another path.
absl::string_view MethodOf(absl::string_view path) {
  for (const absl::string_view root : kRoots) {
    if (absl::ConsumePrefix(&path, root)) return path;
  }
  return "";
}

}  // namespace

EtcdServer::EtcdServer(EtcdServerOptions options, EventLoop* loop)
    : options_(std::move(options)),
      loop_(*loop),
      tokens_(options_.cluster, options_.member, options_.keys),
      api_({.backend = options_.backend,
            .cluster = options_.cluster,
            .member = options_.member,
            .request_bytes_max = options_.value_bytes_max + kValueBytesMax / 2,
            .status = options_.status,
            .term = options_.term,
            .await = options_.await,
            .has_room =
                [this] {
                  return UnsentBytes() <= options_.backend->MemoryMax() / 4;
                },
            .execute =
                [this](HttpId id, Command command) {
                  Execute(id, std::move(command));
                },
            .answer =
                [this](HttpId id, EtcdApi::ProtoOr answer) {
                  Answer(id, std::move(answer));
                },
            .post =
                [this](std::function<void()> then) {
                  loop_.Post(std::move(then));
                }}),
      history_watches_([this] { return api_.Header(); }, loop, this,
                       options_.progress_interval) {}

bool EtcdServer::KeepsHistory() const {
  return store_ != nullptr && options_.backend->MayKeepHistory();
}

std::optional<HttpAnswer> EtcdServer::AnswerGet(absl::string_view path) {
  if (!MethodOf(path).empty()) {
    return ErrorAnswer(
        405, absl::UnimplementedError(
                 absl::StrCat(path, " takes a POST with JSON: curl -d '{…}'")));
  }
  if (path != "/version") return std::nullopt;
  return JsonAnswer(absl::StrCat("{\"etcdserver\":\"", EtcdApi::kVersion,
                                 "\",\"etcdcluster\":\"", EtcdApi::kVersion,
                                 "\"}"));
}

bool EtcdServer::Takes(absl::string_view path) const {
  return !MethodOf(path).empty();
}

size_t EtcdServer::BodyBytesMax() const {
  // A write has 1 MiB more than a value, and base64 makes 4 bytes of 3.
  return 2 * (options_.value_bytes_max + kValueBytesMax);
}

HttpAnswer EtcdServer::Refusal(int code, std::string why) const {
  return ErrorAnswer(code, absl::ResourceExhaustedError(why));
}

void EtcdServer::Count(absl::string_view method) {
  for (size_t i = 0; i < counts_.size(); ++i) {
    if (method == kCounted[i]) ++counts_[i];
  }
}

void EtcdServer::OnPost(HttpId id, HttpPost post) {
  Count(MethodOf(post.path));
  const absl::Status begun = Begin(id, post);
  if (!begun.ok()) RepliesTo(id).Answer(id, ErrorAnswer(begun));
}

absl::StatusOr<const User*> EtcdServer::Admit(const EtcdCaller& caller) {
  if (!options_.is_on_loopback && !caller.is_encrypted) {
    return absl::PermissionDeniedError(
        "passwords and data would cross the network in the clear: begin the "
        "address with https://, for which the node needs client_tls: true in "
        "its configuration");
  }
  if (store_ == nullptr) {
    return absl::UnavailableError(
        "this node is starting, and reads its log; ask another one");
  }
  if (options_.users.empty()) return nullptr;
  absl::string_view token = caller.token;
  if (absl::StartsWithIgnoreCase(token, "bearer ")) token.remove_prefix(7);
  if (!token.empty()) {
    const User* const user = tokens_.Use(token, options_.users, WallNow());
    if (user == nullptr) return InvalidToken();
    return user;
  }
  if (!caller.client.empty()) {
    const User* const certified = options_.users.Certified(caller.client);
    if (certified != nullptr) return certified;
    return absl::UnauthenticatedError(absl::StrCat(
        "the certificate is that of ", absl::CHexEscape(caller.client),
        ", and this node has no such user: `distdb user` makes one"));
  }
  return NoCredentials();
}

WallTime EtcdServer::WallNow() const {
  const std::chrono::nanoseconds own =
      std::chrono::system_clock::now().time_since_epoch();
  return WallTime(own.count() + options_.backend->ClockCorrection());
}

void EtcdServer::Ask(HttpId id, const EtcdCaller& caller,
                     const EtcdApi::Method& method,
                     const EtcdApi::Proto& request) {
  Count(method.name);
  const absl::StatusOr<const User*> user = Admit(caller);
  if (!user.ok()) return Answer(id, user.status());
  api_.Ask(id, method, request, *user);
}

void EtcdServer::OnWatch(HttpId stream, const EtcdCaller& caller,
                         const etcdserverpb::WatchRequest& request) {
  if (request.has_cancel_request()) {
    return history_watches_.Cancel(stream, request.cancel_request().watch_id());
  }
  if (request.has_progress_request()) {
    return history_watches_.TellProgress(stream);
  }
  if (!request.has_create_request()) return;
  Count("watch");
  const absl::StatusOr<const User*> user = Admit(caller);
  if (NeedsAuthentication(user.status()) && stream >= kFirstOfGrpc) {
    return history_watches_.Refuse(stream, CancelReason(user.status()));
  }
  if (!user.ok()) return Answer(stream, user.status());
  CreateWatch(stream, caller, request.create_request(), *user);
}

absl::StatusOr<std::unique_ptr<EtcdSnapshot>> EtcdServer::TakeSnapshot(
    const EtcdCaller& caller) {
  const absl::StatusOr<const User*> user = Admit(caller);
  if (!user.ok()) return user.status();
  if (*user != nullptr &&
      (((*user)->rights & kRightToBackUp) == 0 || !(*user)->keys.empty())) {
    return absl::PermissionDeniedError("etcdserver: permission denied");
  }
  return std::make_unique<EtcdSnapshot>(options_.backend,
                                        WallNow().value() / kSecond);
}

void EtcdServer::CreateWatch(HttpId stream, const EtcdCaller& caller,
                             const etcdserverpb::WatchCreateRequest& request,
                             const User* user) {
  if (store_->history() != nullptr) {
    return history_watches_.Create(stream, request, user, *store_);
  }
  // Any read begins it.
  const HttpId first = ++last_own_;
  begins_[first] = {stream, caller, request};
  api_.Ask(first, *EtcdApi::Find("lease/leases"),
           etcdserverpb::LeaseLeasesRequest(), nullptr);
}

absl::Status EtcdServer::Begin(HttpId id, const HttpPost& post) {
  absl::Status status = CheckSite(post, !options_.users.empty());
  if (!status.ok()) return status;
  const absl::string_view method = MethodOf(post.path);
  const EtcdCaller caller{post.authorization, post.is_encrypted, post.client};
  const absl::StatusOr<const User*> user = Admit(caller);
  const bool signs_in =
      method == "auth/authenticate" && NeedsAuthentication(user.status());
  if (!user.ok() && !signs_in) return user.status();
  const std::string& text = post.body.empty() ? "{}" : post.body;
  if (KeepsHistory() && method != "auth/authenticate" &&
      (method == "watch" || EtcdApi::Find(method) != nullptr)) {
    return BeginInJson(id, method, text, caller, *user);
  }
  const absl::StatusOr<Json> body = ParseJson(text);
  if (!body.ok()) return body.status();
  const auto answer = [&](std::string json) {
    RepliesTo(id).Answer(id, JsonAnswer(std::move(json)));
    return absl::OkStatus();
  };
  if (method == "auth/authenticate") {
    absl::StatusOr<std::string> json = SignIn(*body);
    return json.ok() ? answer(*std::move(json)) : json.status();
  }
  if (method == "maintenance/status") return answer(StatusJson());
  if (method == "cluster/member/list") return answer(MembersJson());
  // An empty store does not show whether the cluster has an MVCC history.
  if (options_.backend->MayTransact() && !options_.has_data()) {
    return absl::UnavailableError(
        "this node has yet to get its data from the others; ask another one");
  }
  if (method == "watch") return BeginWatch(id, *body, *user);
  absl::StatusOr<std::unique_ptr<EtcdCall>> call =
      MakeEtcdCall(method, *body, options_.backend->MayTransact(), *user);
  if (!call.ok()) return call.status();
  Command first = (*call)->Begin();
  calls_[id] = {*std::move(call), /*may_write=*/method != "kv/range"};
  Execute(id, std::move(first));
  return absl::OkStatus();
}

absl::Status EtcdServer::BeginInJson(HttpId id, absl::string_view method,
                                     const std::string& body,
                                     const EtcdCaller& caller,
                                     const User* user) {
  if (method == "watch") {
    etcdserverpb::WatchRequest request;
    absl::Status status = ParseJsonRequest(body, request);
    if (status.ok() && !request.has_create_request()) {
      status = absl::InvalidArgumentError(
          "`create_request` is missing; a watch ends when its connection is "
          "closed");
    }
    if (status.ok()) CreateWatch(id, caller, request.create_request(), user);
    return status;
  }
  const EtcdApi::Method& found = *EtcdApi::Find(method);
  const std::unique_ptr<EtcdApi::Proto> request = found.request();
  absl::Status status = ParseJsonRequest(body, *request);
  if (status.ok()) api_.Ask(id, found, *request, user);
  return status;
}

void EtcdServer::Answer(HttpId id, EtcdApi::ProtoOr answer) {
  const auto begun = begins_.extract(id);
  if (!begun.empty()) {
    const auto& [stream, caller, request] = begun.mapped();
    if (!answer.ok()) return Answer(stream, answer.status());
    // The users may be others by now.
    const absl::StatusOr<const User*> user = Admit(caller);
    if (!user.ok()) return Answer(stream, user.status());
    return CreateWatch(stream, caller, request, *user);
  }
  if (id >= kFirstOfGrpc) return messages_->Answer(id, std::move(answer));
  if (!answer.ok()) return http_->Answer(id, ErrorAnswer(answer.status()));
  const std::string json = ToJson(**answer);
  // A stream's answers are wrapped, as etcd's gateway has it. This is the only stream that
  // ends with its first answer.
  const bool is_of_stream =
      dynamic_cast<const etcdserverpb::LeaseKeepAliveResponse*>(
          answer->get()) != nullptr;
  http_->Answer(
      id, JsonAnswer(is_of_stream ? absl::StrCat("{\"result\":", json, "}")
                                  : json));
}

void EtcdServer::Say(HistoryWatches::StreamId stream,
                     const etcdserverpb::WatchResponse& response) {
  if (stream >= kFirstOfGrpc) return messages_->Say(stream, response);
  if (response.created() && response.canceled()) {
    const std::string& why = response.cancel_reason();
    return http_->Answer(stream,
                         ErrorAnswer(absl::StrContains(why, "permission denied")
                                         ? absl::PermissionDeniedError(why)
                                         : absl::InvalidArgumentError(why)));
  }
  http_->Say(stream, absl::StrCat("{\"result\":", ToJson(response), "}\n"));
  if (response.canceled()) http_->End(stream);
}

bool EtcdServer::IsSlow(HistoryWatches::StreamId stream) const {
  return stream >= kFirstOfGrpc
             ? messages_->IsSlow(stream)
             : http_->Unread(stream) > HistoryWatches::kBytesMax;
}

size_t EtcdServer::UnsentBytes() const {
  return http_->UnsentBytes() +
         (messages_ == nullptr ? 0 : messages_->UnsentBytes());
}

absl::StatusOr<std::string> EtcdServer::SignIn(const Json& body) {
  Fields fields(body);
  const std::string name = fields.Text("name");
  const std::string password = fields.Text("password");
  absl::Status status = fields.Finish();
  if (!status.ok()) return status;
  if (options_.users.empty()) {
    return absl::FailedPreconditionError(
        "etcdserver: authentication is not enabled");
  }
  const SignInTry attempt{.network = "", .user = name, .password = password};
  if (loop_.now() < pace_.MayTryAt(attempt)) {
    return absl::ResourceExhaustedError(
        "too many wrong passwords have come: try again in a moment");
  }
  const User* const user = options_.users.SignIn(name, password);
  if (user == nullptr) {
    pace_.Failed(attempt, loop_.now());
    return WrongPassword();
  }
  // The node's page asks for the last field; etcd has none of it.
  const bool may_write = (user->rights & kRightToWrite) != 0;
  return absl::StrCat("{", HeaderJson(View(), false), ",\"token\":\"",
                      tokens_.Issue(*user, WallNow()),
                      "\",\"may_write\":", may_write ? "true" : "false", "}");
}

std::string EtcdServer::StatusJson() const {
  const EtcdStatus status = options_.status();
  const EtcdView view = View();
  std::string json = absl::StrCat("{", HeaderJson(view, true),
                                  ",\"version\":\"", EtcdApi::kVersion,
                                  "\",\"dbSize\":\"", status.log_bytes, "\"");
  const auto add = [&json](absl::string_view name, uint64_t number) {
    if (number > 0) absl::StrAppend(&json, ",\"", name, "\":\"", number, "\"");
  };
  add("leader", status.leader);
  add("raftIndex", view.revision);
  add("raftTerm", status.term);
  add("raftAppliedIndex", view.revision);
  return json + "}";
}

std::string EtcdServer::MembersJson() const {
  const EtcdStatus status = options_.status();
  std::string json =
      absl::StrCat("{", HeaderJson(View(), true), ",\"members\":[");
  absl::string_view separator;
  for (const EtcdStatus::Member& member : status.members) {
    absl::StrAppend(&json, std::exchange(separator, ","), "{\"ID\":\"",
                    member.id, "\"");
    if (!member.is_expected)
      absl::StrAppend(&json, ",\"name\":\"node ", member.id, "\"");
    if (IsPlainUrl(member.url)) {
      absl::StrAppend(&json, ",\"clientURLs\":[\"", member.url, "\"]");
    }
    absl::StrAppend(&json, member.is_learner ? ",\"isLearner\":true}" : "}");
  }
  return json + "]}";
}

void EtcdServer::Execute(HttpId id, Command command) {
  options_.backend->Execute(ClientId(kFirstClient + id), RequestId(id),
                            std::move(command));
}

void EtcdServer::SetUsers(Users users) {
  if (users == options_.users) return;
  options_.users = std::move(users);
  EndWatches("the users of this node have changed; watch again");
}

void EtcdServer::OnReply(Reply reply) {
  if (api_.OnReply(reply)) return;
  const HttpId id = reply.request.value();
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;  // The client has gone.
  // The history began meanwhile, or this node has only now caught up with it.
  // The call would report log indexes as revisions.
  if (reply.status.ok() && store_->history() != nullptr) {
    reply.status =
        found->second.may_write
            ? absl::DeadlineExceededError(
                  "the MVCC history began during this request, which may have "
                  "taken effect")
            : absl::UnavailableError(
                  "the MVCC history began during this request; send it again");
  }
  absl::StatusOr<EtcdStep> next =
      reply.status.ok() ? found->second.call->Go(std::move(reply), View())
                        : reply.status;
  if (next.ok() && !std::holds_alternative<std::string>(*next)) {
    // The backend is called from the loop only.
    return loop_.Post([this, id, step = *std::move(next)]() mutable {
      if (!calls_.contains(id)) return;
      if (auto* command = std::get_if<Command>(&step)) {
        return Execute(id, std::move(*command));
      }
      Reply none;
      none.request = RequestId(id);
      OnReply(std::move(none));
    });
  }
  calls_.erase(found);
  RepliesTo(id).Answer(
      id, next.ok() ? JsonAnswer(std::get<std::string>(*std::move(next)))
                    : ErrorAnswer(next.status()));
}

void EtcdServer::OnEnd(HttpId id) {
  calls_.erase(id);
  watches_.Remove(id);
  api_.Forget(id);
  history_watches_.End(id);
  std::erase_if(begins_, [this, id](const auto& each) {
    if (each.second.stream != id) return false;
    api_.Forget(each.first);
    return true;
  });
}

absl::Status EtcdServer::BeginWatch(HttpId id, const Json& body,
                                    const User* user) {
  absl::StatusOr<Watch> watch = ReadWatch(body, View(), user);
  if (!watch.ok()) return watch.status();
  return watches_.Add(id, *std::move(watch), View(), say_);
}

void EtcdServer::OnDelivered(const Delivery& delivery,
                             const std::vector<std::string>& keys) {
  revision_ = delivery.position;
  history_watches_.OnNews();
  const std::vector<std::string> expired = std::exchange(expired_, {});
  if (watches_.empty()) return;
  if (store_->history() != nullptr) {
    return EndOldWatches(
        "the MVCC history has begun, with its own revisions: read what there "
        "is now, and watch again");
  }
  if (ClearsStore(delivery)) {
    return EndOldWatches(
        "all keys were deleted at once: read what there is now, and watch "
        "again");
  }
  watches_.Tell(expired, keys, View(), say_);
}

void EtcdServer::OnExpired(const std::vector<std::string>& keys) {
  if (!watches_.empty()) expired_ = keys;
}

void EtcdServer::OnRestored() {
  revision_ = 0;
  history_watches_.OnNews();
  EndOldWatches(
      "this node was far behind, and has taken what it lacked: read what there "
      "is now, and watch again");
}

std::vector<std::pair<absl::string_view, uint64_t>> EtcdServer::Requests()
    const {
  std::vector<std::pair<absl::string_view, uint64_t>> requests;
  for (size_t i = 0; i < counts_.size(); ++i) {
    requests.emplace_back(absl::StripPrefix(kCounted[i], "kv/"), counts_[i]);
  }
  return requests;
}

void EtcdServer::EndWatches(absl::string_view why) {
  for (const HttpId stream : history_watches_.Streams()) {
    history_watches_.End(stream);
    if (stream >= kFirstOfGrpc) {
      // At which etcd's clients go on at another node, from where they were.
      messages_->Answer(stream,
                        absl::UnavailableError("etcdserver: server stopped"));
      continue;
    }
    etcdserverpb::WatchResponse response;
    *response.mutable_header() = api_.Header();
    response.set_canceled(true);
    response.set_cancel_reason(std::string(why));
    Say(stream, response);
  }
  EndOldWatches(why);
}

void EtcdServer::EndOldWatches(absl::string_view why) {
  for (const HttpId id : watches_.CancelAll(why, View(), say_)) {
    RepliesTo(id).End(id);
  }
}

EtcdView EtcdServer::View() const {
  return {.store = store_,
          .has_revisions = options_.backend->MayTransact(),
          .revision = revision_,
          .cluster = options_.cluster,
          .member = options_.member};
}

}  // namespace distdb
