// EtcdGateway: the JSON transport of etcd's API, compatible with etcd's gRPC gateway.
//
// A grant or renewal of a lease that the node refuses is retried until its deadline, unless the
// client requires a leader. etcd makes these calls wait too, and Patroni 3 depends on that: it
// moves to another member only when its own timeout expires.

#ifndef DISTDB_NODE_ETCD_GATEWAY_H_
#define DISTDB_NODE_ETCD_GATEWAY_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/event_loop.h"
#include "net/http/http_server.h"
#include "node/etcd/api.h"

namespace distdb {

class EtcdGateway : public HttpPosts {
 public:
  // `api` and `loop` outlive it.
  EtcdGateway(EtcdApi* api, EventLoop* loop) : api_(*api), loop_(*loop) {}
  ~EtcdGateway() override;
  EtcdGateway(const EtcdGateway&) = delete;
  EtcdGateway& operator=(const EtcdGateway&) = delete;

  // Before the first request.
  void SetReplies(HttpReplies* http) { http_ = http; }

  // For a node that stops: the next refusal of each request is its answer.
  void StopRetrying() { is_stopping_ = true; }
  bool HasRetries() const;

  // GET /version, or a hint to use POST. Not set for other paths.
  static std::optional<HttpAnswer> AnswerGet(absl::string_view path);

  // HttpPosts.
  bool Takes(absl::string_view path) const override;
  bool IsLong(absl::string_view path) const override;
  size_t BodyBytesMax() const override { return api_.MessageBytesMax(); }
  HttpAnswer Refusal(int code, std::string why) const override;
  void OnPost(HttpId id, HttpPost post) override;
  void OnHangUp(HttpId id) override {
    api_.AbandonWrites(http_->ConnectionKey(id));
  }
  void OnEnd(HttpId id) override;

 private:
  struct Call {
    EtcdApi::StreamId stream = 0;
    TimerId retry;
  };

  // One attempt. A refusal before `retries_until` leads to another.
  void Start(HttpId id, const EtcdMethod& method, const HttpPost& post,
             Time retries_until);

  EtcdApi& api_;
  EventLoop& loop_;
  HttpReplies* http_ = nullptr;
  bool is_stopping_ = false;
  std::map<HttpId, Call> calls_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_GATEWAY_H_
