// EtcdGrpc: etcd's v3 API by gRPC, for etcdctl and clients in Go, Java and Python.
//
//   gRPC ──► EtcdGrpc ── messages ──► EtcdServer
//        ◄──          ◄── answers ──
//
// Where EtcdServer answers JSON alone, it gets the same request in that form.

#ifndef DISTDB_NODE_ETCD_GRPC_H_
#define DISTDB_NODE_ETCD_GRPC_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "net/event_loop.h"
#include "net/http/grpc_server.h"
#include "net/http/http_server.h"
#include "net/unique_fd.h"
#include "node/etcd/server.h"
#include "node/etcd/snapshot.h"

namespace distdb {

class EtcdGrpc : public GrpcCalls, public HttpReplies, public EtcdReplies {
 public:
  // Both outlive it.
  EtcdGrpc(EtcdServer* etcd, EventLoop* loop, size_t descriptors_max);
  ~EtcdGrpc() override;
  EtcdGrpc(const EtcdGrpc&) = delete;
  EtcdGrpc& operator=(const EtcdGrpc&) = delete;

  // See GrpcServer.
  bool Take(UniqueFd connection, const std::string& client);
  bool IsIdle() const { return server_.IsIdle(); }
  void SayGoodbye() { server_.SayGoodbye(); }

  // GrpcCalls.
  void OnCall(GrpcId id, GrpcCall call) override;
  void OnMessage(GrpcId id, std::string message) override;
  void OnHalfClose(GrpcId id) override;
  void OnGone(GrpcId id) override;

  // HttpReplies.
  void Answer(HttpId id, HttpAnswer answer) override;
  void Say(HttpId id, absl::string_view line) override;
  void End(HttpId id) override;

  // EtcdReplies.
  void Answer(HttpId id, EtcdApi::ProtoOr answer) override;
  void Say(HistoryWatches::StreamId stream,
           const etcdserverpb::WatchResponse& response) override;
  bool IsSlow(HistoryWatches::StreamId stream) const override;
  size_t UnsentBytes() const override { return server_.unsent_bytes(); }

 private:
  struct Method;

  struct Call {
    const Method* method = nullptr;  // Null: a stream of watches.
    GrpcCall about;
    HttpId request = 0;  // Not for watches. 0: nothing has been asked.
    std::map<int64_t, HttpId> watches;  // By the number that the client knows.
    // The same call where EtcdServer takes messages.
    const EtcdApi::Method* api = nullptr;
    HttpId stream = 0;         // Of watches; 0: there was none.
    std::set<HttpId> pending;  // Requests that `api` has yet to answer.
    bool has_message = false;
    bool is_half_closed = false;
  };
  // Asked of EtcdServer.
  struct Request {
    GrpcId call = 0;
    int64_t watch = 0;
  };

  static const Method* Find(absl::string_view path);

  // `as`: what the request is called from now on; it may be answered before this returns.
  void Ask(GrpcId id, HttpId& as, absl::string_view method, std::string json,
           int64_t watch = 0);
  // What any server of gRPC is asked. False: this is something else.
  bool HandleOfServer(GrpcId id, absl::string_view path,
                      const std::string& message);
  // False: the call is none for EtcdApi.
  bool HandleAsMessage(GrpcId id, Call& call, const std::string& message);
  void Fail(GrpcId id, const absl::Status& status);
  void HandleWatch(GrpcId id, Call& call, const std::string& message);
  void Refuse(GrpcId id, Call& call, int64_t watch, const HttpAnswer& answer);

  void BeginSnapshot(GrpcId id, const Call& call);
  // Goes on with all that are under way.
  void SendSnapshots();
  void SendSnapshot(GrpcId id);

  // Whether clients of the node can be served, or have waited for long.
  bool IsReady();
  void LookWhetherReady();

  // Runs every second.
  void Tick();
  // Ends the calls that want a leader, where there has been none for a while.
  void LookForLeader();

  EtcdServer& etcd_;
  EventLoop& loop_;
  TimerId look_;
  Time led_at_;  // Then there was a leader last.
  bool is_ready_ = false;
  std::optional<Time> has_store_at_;
  TimerId start_;
  // Until it is ready. Beside each, its client.
  std::vector<std::pair<UniqueFd, std::string>> waiting_;
  const size_t waiting_max_;
  GrpcServer server_;
  std::map<GrpcId, Call> calls_;
  std::map<HttpId, Request> requests_;
  std::map<GrpcId, std::unique_ptr<EtcdSnapshot>> snapshots_;
  TimerId next_part_;  // Of those.
  HttpId last_request_ = EtcdServer::kFirstOfGrpc;
};

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_GRPC_H_
