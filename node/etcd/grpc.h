// EtcdGrpc: the gRPC transport of etcd's API, with gRPC's health and reflection
// services.

#ifndef DISTDB_NODE_ETCD_GRPC_H_
#define DISTDB_NODE_ETCD_GRPC_H_

#include <cstddef>
#include <map>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/event_loop.h"
#include "net/http/http2_server.h"
#include "node/etcd/api.h"
#include "node/etcd/grpc_stats.h"

namespace distdb {

class EtcdGrpc : private GrpcCalls {
 public:
  // `api` and `loop` outlive it. A node that starts holds gRPC clients back until it has a leader,
  // as etcd does, but for no more than 10 s.
  EtcdGrpc(EtcdApi* api, EventLoop* loop);
  ~EtcdGrpc() override { loop_.Cancel(timer_); }
  EtcdGrpc(const EtcdGrpc&) = delete;
  EtcdGrpc& operator=(const EtcdGrpc&) = delete;

  Http2Server& server() { return server_; }
  const GrpcStats& stats() const { return stats_; }

 private:
  class Responder;

  struct Rpc {
    const EtcdMethod* method = nullptr;  // Null: health, or reflection.
    EtcdApi::StreamId stream = 0;
    bool is_health = false;
    GrpcMethodStats* stats = nullptr;  // Null: reflection.
    Time began;
    Duration timeout = 0;  // Of a unary call; 0: none.
  };

  // GrpcCalls.
  void OnCall(GrpcId id, GrpcCall call) override;
  void OnMessage(GrpcId id, std::string message) override;
  void OnHalfClose(GrpcId id) override;
  void OnGone(GrpcId id, absl::StatusCode code) override;

  void Send(GrpcId id, std::string message);
  void SendPart(GrpcId id, std::string part, size_t bytes_after);
  void Finish(GrpcId id, const absl::Status& status);
  void CountEnd(const Rpc& call, absl::StatusCode code);
  void ReleaseWhenReady();

  EtcdApi& api_;
  EventLoop& loop_;
  TimerId timer_;
  Time ready_by_ = kNever;
  GrpcStats stats_;
  absl::flat_hash_map<const google::protobuf::MethodDescriptor*,
                      GrpcMethodStats*>
      stats_by_method_;
  GrpcMethodStats* health_stats_ = nullptr;
  Http2Server server_;
  std::map<GrpcId, Rpc> calls_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_GRPC_H_
