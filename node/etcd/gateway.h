// EtcdGateway: the JSON transport of etcd's API, compatible with etcd's gRPC gateway.

#ifndef DISTDB_NODE_ETCD_GATEWAY_H_
#define DISTDB_NODE_ETCD_GATEWAY_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "net/http/http_server.h"
#include "node/etcd/api.h"

namespace distdb {

class EtcdGateway : public HttpPosts {
 public:
  // `api` outlives it.
  explicit EtcdGateway(EtcdApi* api) : api_(*api) {}

  // Before the first request.
  void SetReplies(HttpReplies* http) { http_ = http; }

  // GET /version, or a hint to use POST. Not set for other paths.
  static std::optional<HttpAnswer> AnswerGet(absl::string_view path);

  // HttpPosts.
  bool Takes(absl::string_view path) const override;
  bool IsLong(absl::string_view path) const override;
  size_t BodyBytesMax() const override { return api_.MessageBytesMax(); }
  HttpAnswer Refusal(int code, std::string why) const override;
  void OnPost(HttpId id, HttpPost post) override;
  void OnEnd(HttpId id) override;

 private:
  EtcdApi& api_;
  HttpReplies* http_ = nullptr;
  std::map<HttpId, EtcdApi::StreamId> streams_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_GATEWAY_H_
