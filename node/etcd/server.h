// EtcdServer: answers etcd's v3 API in JSON, as etcd's own gateway has it, on the node's
// HTTP port; and what comes by gRPC (grpc.h). README.md says what there is of it.
//
// Requests go through Backend::Execute, as those of Redis' clients do, so the same
// refusals, limits and timeouts hold.

#ifndef DISTDB_NODE_ETCD_SERVER_H_
#define DISTDB_NODE_ETCD_SERVER_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/command.h"
#include "core/effects.h"
#include "core/store/store.h"
#include "core/types.h"
#include "net/event_loop.h"
#include "net/http/http_server.h"
#include "net/resp/backend.h"
#include "net/resp/sign_in_pace.h"
#include "net/resp/users.h"
#include "node/etcd/answers.h"
#include "node/etcd/api.h"
#include "node/etcd/calls.h"
#include "node/etcd/history_watches.h"
#include "node/etcd/snapshot.h"
#include "node/etcd/tokens.h"
#include "node/etcd/watches.h"

namespace distdb {

struct EtcdServerOptions {
  // Of which Execute, Backup, ChangeMembers, MayTransact and MayKeepHistory are called.
  Backend* backend = nullptr;
  uint64_t cluster = 0;
  uint64_t member = 0;  // As people count.
  size_t value_bytes_max = kValueBytesMax;
  Users users;
  Tokens::Keys keys;
  // Whether no other machine reaches the port.
  bool is_on_loopback = false;
  Duration progress_interval = HistoryWatches::kProgressEvery;
  std::function<EtcdStatus()> status;
  std::function<uint64_t()> term;
  std::function<bool()> has_leader;
  // False while the node waits for a state transfer after losing its disk.
  std::function<bool()> has_data = [] { return true; };
  // See EtcdApi::Options.
  std::function<void(std::function<bool()> holds,
                     std::function<void(bool)> then)>
      await;
};

// Who asks, as far as the request says.
struct EtcdCaller {
  std::string token;
  bool is_encrypted = false;
  std::string client;  // See Stream::certified_name.
};

// Where answers go that are messages.
class EtcdReplies : public HistoryWatches::Listener {
 public:
  virtual void Answer(HttpId id, EtcdApi::ProtoOr answer) = 0;
  // The memory of answers that are still being sent.
  virtual size_t UnsentBytes() const = 0;
};

// Requests come in JSON, which this class reads itself, or by gRPC (grpc.h). Where the store
// may have a history, EtcdApi and HistoryWatches answer both. Elsewhere there is less: one mode
// has no order of all writes, and a cluster with members of an earlier release no history
// (calls.h).
class EtcdServer : public HttpPosts, private EtcdReplies {
 public:
  // `loop` and what `options` point to outlive it.
  EtcdServer(EtcdServerOptions options, EventLoop* loop);

  // Requests from this number on have come by gRPC (grpc.h).
  static constexpr HttpId kFirstOfGrpc = HttpId{1} << 61;

  // Before the first request.
  void SetReplies(HttpServer* http, HttpReplies* grpc,
                  EtcdReplies* messages = nullptr) {
    http_ = http;
    grpc_ = grpc;
    messages_ = messages;
  }
  // Outlives it. Until then requests are refused, as the node is starting.
  void SetStore(const Store* store) {
    store_ = store;
    api_.SetStore(store);
  }

  // Until then the node reads its log.
  bool HasStore() const { return store_ != nullptr; }
  // Whether the mode has a leader and the node cannot commit through one.
  bool LacksLeader() const {
    return HasStore() && options_.backend->MayTransact() &&
           !options_.has_leader();
  }
  // Whether what comes as a message may be asked by the next ones.
  bool KeepsHistory() const;
  void Ask(HttpId id, const EtcdCaller& caller, const EtcdApi::Method& method,
           const EtcdApi::Proto& request);
  // Of a stream with this number.
  void OnWatch(HttpId stream, const EtcdCaller& caller,
               const etcdserverpb::WatchRequest& request);

  // Of all that the node holds. PermissionDenied for who may make no backup.
  absl::StatusOr<std::unique_ptr<EtcdSnapshot>> TakeSnapshot(
      const EtcdCaller& caller);

  // Who may use it from now on. Watches end, as they were allowed by what was.
  void SetUsers(Users users);

  // Whether a reply is for this server, and no client of Redis.
  static bool IsFor(ClientId client) { return client.value() >= kFirstClient; }
  // See Backend::Execute.
  void OnReply(Reply reply);

  // Large reads wait while unsent answers take a quarter of memory_max. Call this in each
  // iteration of the loop, after the transports have written.
  void ServeWaitingReads() { api_.ServeWaitingReads(); }
  bool HasWaitingReads() const { return api_.HasWaitingReads(); }

  // The store has this write. `keys`: what it has changed; needed where WantsKeys.
  void OnDelivered(const Delivery& delivery,
                   const std::vector<std::string>& keys);
  // These keys have expired. Where all writes have one order, one of those that are told
  // next has done it.
  void OnExpired(const std::vector<std::string>& keys);
  // The store has changed in a way that no delivery tells.
  void OnRestored();
  bool WantsKeys() const { return !watches_.empty(); }

  // How many have come for keys, by what they ask, refused ones among them.
  std::vector<std::pair<absl::string_view, uint64_t>> Requests() const;

  // Wrong users and passwords.
  uint64_t failed_sign_ins() const { return pace_.failures(); }

  // For an end in order.
  void EndWatches(absl::string_view why);

  EtcdView View() const;

  // Whether all requests have been answered.
  bool IsIdle() const { return calls_.empty() && api_.IsIdle(); }

  // Of GET: /version, which clients of the API ask for first, and where they should have
  // posted. Not set: `path` is another one.
  static std::optional<HttpAnswer> AnswerGet(absl::string_view path);

  // HttpPosts.
  bool Takes(absl::string_view path) const override;
  size_t BodyBytesMax() const override;
  HttpAnswer Refusal(int code, std::string why) const override;
  void OnPost(HttpId id, HttpPost post) override;
  void OnEnd(HttpId id) override;

 private:
  // Requests of this object itself.
  static constexpr HttpId kFirstOwn = HttpId{1} << 62;
  // RespServer counts from 1.
  static constexpr uint64_t kFirstClient = uint64_t{1} << 63;

  absl::Status Begin(HttpId id, const HttpPost& post);
  // The user, or null where there are none.
  absl::StatusOr<const User*> Admit(const EtcdCaller& caller);
  // The same request as one in JSON, answered in JSON.
  absl::Status BeginInJson(HttpId id, absl::string_view method,
                           const std::string& body, const EtcdCaller& caller,
                           const User* user);
  // Begins the history first, where there is none yet.
  void CreateWatch(HttpId stream, const EtcdCaller& caller,
                   const etcdserverpb::WatchCreateRequest& request,
                   const User* user);
  void Count(absl::string_view method);

  // EtcdReplies, for both kinds of requests.
  void Answer(HttpId id, EtcdApi::ProtoOr answer) override;
  void Say(HistoryWatches::StreamId stream,
           const etcdserverpb::WatchResponse& response) override;
  bool IsSlow(HistoryWatches::StreamId stream) const override;
  size_t UnsentBytes() const override;

  absl::StatusOr<std::string> SignIn(const Json& body);
  void EndOldWatches(absl::string_view why);
  absl::Status BeginWatch(HttpId id, const Json& body, const User* user);
  void Execute(HttpId id, Command command);
  // By the cluster's clock, so that nodes agree on the age of a token.
  WallTime WallNow() const;
  std::string StatusJson() const;
  std::string MembersJson() const;
  HttpReplies& RepliesTo(HttpId id) const {
    return id < kFirstOfGrpc ? *http_ : *grpc_;
  }

  EtcdServerOptions options_;
  EventLoop& loop_;
  HttpServer* http_ = nullptr;
  HttpReplies* grpc_ = nullptr;
  EtcdReplies* messages_ = nullptr;
  const Store* store_ = nullptr;
  const std::function<void(HttpId, absl::string_view)> say_ =
      [this](HttpId to, absl::string_view line) {
        RepliesTo(to).Say(to, line);
      };
  Tokens tokens_;
  // Of each user for all clients together: whoever comes through a proxy has its address.
  SignInPace pace_;
  // Of the last write that the store has; 0: the mode has no order of all writes, or it is
  // not known.
  uint64_t revision_ = 0;
  // Keys of which watches hear with the next write.
  std::vector<std::string> expired_;
  struct CallWithoutHistory {
    std::unique_ptr<EtcdCall> call;
    bool may_write = false;
  };
  std::map<HttpId, CallWithoutHistory> calls_;
  // Of requests, in this order.
  static constexpr std::array<absl::string_view, 5> kCounted = {
      "kv/range", "kv/put", "kv/deleterange", "kv/txn", "watch"};
  std::array<uint64_t, kCounted.size()> counts_{};
  Watches watches_;
  EtcdApi api_;
  HistoryWatches history_watches_;
  // Watches that wait for the history to begin, by the request that begins it.
  struct Beginning {
    HttpId stream = 0;
    EtcdCaller caller;
    etcdserverpb::WatchCreateRequest request;
  };
  std::map<HttpId, Beginning> begins_;
  HttpId last_own_ = kFirstOwn;
};

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_SERVER_H_
