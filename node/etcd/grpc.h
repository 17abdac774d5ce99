// EtcdGrpc: the gRPC transport of etcd's API, with gRPC's health and reflection
// services.

#ifndef DISTDB_NODE_ETCD_GRPC_H_
#define DISTDB_NODE_ETCD_GRPC_H_

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "net/event_loop.h"
#include "net/http/grpc_server.h"
#include "net/stream.h"
#include "node/etcd/api.h"

namespace distdb {

class EtcdGrpc : private GrpcCalls {
 public:
  // `api` and `loop` outlive it.
  EtcdGrpc(EtcdApi* api, EventLoop* loop, size_t connections_max);
  ~EtcdGrpc() override { loop_.Cancel(timer_); }
  EtcdGrpc(const EtcdGrpc&) = delete;
  EtcdGrpc& operator=(const EtcdGrpc&) = delete;

  // As GrpcServer::Take. A node that starts holds connections back until it has
  // a leader, as etcd does, but for no more than 10 s.
  bool Take(std::unique_ptr<Stream> connection);
  GrpcServer& server() { return server_; }

 private:
  class Responder;

  struct Rpc {
    const EtcdMethod* method = nullptr;  // Null: health, or reflection.
    EtcdApi::StreamId stream = 0;
    bool is_health = false;
  };

  // GrpcCalls.
  void OnCall(GrpcId id, GrpcCall call) override;
  void OnMessage(GrpcId id, std::string message) override;
  void OnHalfClose(GrpcId id) override;
  void OnGone(GrpcId id) override;

  void Finish(GrpcId id, const absl::Status& status);
  void Tick();

  EtcdApi& api_;
  EventLoop& loop_;
  TimerId timer_;
  bool is_ready_ = false;
  Time ready_by_ = kNever;
  // Until it is ready.
  std::vector<std::unique_ptr<Stream>> waiting_;
  const size_t waiting_max_;
  GrpcServer server_;
  std::map<GrpcId, Rpc> calls_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_GRPC_H_
