// HttpPort: the port for monitoring and for etcd's API, as gRPC and as JSON.

#ifndef DISTDB_NODE_RUN_HTTP_PORT_H_
#define DISTDB_NODE_RUN_HTTP_PORT_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/descriptor_budget.h"
#include "net/event_loop.h"
#include "net/http/http_server.h"
#include "net/tls/client_port.h"
#include "net/unique_fd.h"
#include "node/config/config.h"
#include "node/etcd/admin.h"
#include "node/etcd/api.h"
#include "node/etcd/gateway.h"
#include "node/etcd/grpc.h"
#include "node/etcd/tokens.h"
#include "node/logging/narrator.h"
#include "node/members/member_urls.h"
#include "node/redis/server.h"
#include "node/run/client_backend.h"
#include "node/run/local_replica.h"
#include "node/run/member_links.h"
#include "node/run/reporter.h"
#include "node/run/user_directory.h"
#include "node/status/history.h"
#include "node/status/status_text.h"

namespace distdb {

class HttpPort {
 public:
  // All of it outlives this object.
  struct Uses {
    const NodeConfig& config;
    EventLoop& loop;
    Narrator& narrator;
    const LocalReplica& local;
    const MemberLinks& members;
    UserDirectory& users;
    ClientBackend& backend;
    const Reporter& reporter;
    const RespServer& redis;
    DescriptorBudget& descriptors;
  };
  explicit HttpPort(const Uses& uses)
      : config_(uses.config),
        loop_(uses.loop),
        narrator_(uses.narrator),
        local_(uses.local),
        members_(uses.members),
        users_(uses.users),
        backend_(uses.backend),
        reporter_(uses.reporter),
        redis_(uses.redis),
        descriptors_(uses.descriptors) {}
  ~HttpPort() { loop_.Cancel(reclaim_timer_); }
  HttpPort(const HttpPort&) = delete;
  HttpPort& operator=(const HttpPort&) = delete;

  // Must succeed before anything else is called. It listens at `inherited`, if that is open.
  absl::Status Open(const ClientTls& tls, UniqueFd inherited);
  // The descriptor at which it listens.
  int listener() const { return listener_; }

  EtcdApi& etcd() { return *etcd_; }
  // Where other machines reach this port.
  const std::string& url() const { return url_; }
  bool IsIdle() const {
    return etcd_->service().IsIdle() && http_->IsIdle() &&
           etcd_grpc_->server().IsIdle() && !etcd_json_->HasRetries() &&
           !etcd_json_http2_->HasRetries();
  }

  // Of calls, watches, uploads and responses. The DescriptorBudget counts the connections.
  size_t MemoryBytes() const {
    return etcd_->MemoryBytes() + etcd_grpc_->server().partial_bytes() +
           UnsentBytes();
  }

  void Flush() {
    etcd_->service().gate().Poll();
    http_->Flush();
  }
  void SetTls(const ClientTls& tls) { http_->SetTls(tls); }
  void NotePeerUrl(NodeId peer, const std::string& url) {
    urls_.Hear(peer, url);
  }
  // Logs the address, the first time that it is called.
  void LogAddress();
  // Clients go on at other nodes. Calls that have begun are still answered.
  void SendClientsAway(absl::string_view why);

 private:
  struct Awaited {
    std::function<bool()> holds;
    std::function<void(bool)> then;
    Time until;
  };

  EtcdApi::Options EtcdOptions(bool is_on_loopback);
  HttpAnswer AnswerPage(const HttpRequest& request);
  void TakeHttp2(Http2Connection connection);
  // Once a second, takes from stalled clients the memory or descriptors that others lack.
  void Reclaim();
  size_t UnsentBytes() const {
    return http_->UnsentBytes() + etcd_grpc_->server().unsent_bytes();
  }
  size_t UnsentBytesMax() const { return backend_.MemoryMax() / 4; }
  // How much of the memory of unsent responses is needed for waiting reads, or for new clients.
  size_t BytesToReclaim() const;
  // Whether many unsent responses have filled the clients' memory.
  bool DoResponsesFillMemory() const;
  // The reporter's view, and what only this port knows.
  NodeView ViewForMetrics();
  EtcdStatus StatusForEtcd() const;
  Tokens::Keys TokenKeys() const;
  // Returns a logger for what clients cause, limited to a line in ten seconds.
  std::function<void(absl::string_view)> ClientLog();
  // Calls `then` once `holds` is true, or with false after a timeout.
  void Await(std::function<bool()> holds, std::function<void(bool)> then);
  void LookForAwaited();

  const NodeConfig& config_;
  EventLoop& loop_;
  Narrator& narrator_;
  const LocalReplica& local_;
  const MemberLinks& members_;
  UserDirectory& users_;
  ClientBackend& backend_;
  const Reporter& reporter_;
  const RespServer& redis_;
  DescriptorBudget& descriptors_;
  int listener_ = -1;  // Owned by http_.
  TimerId reclaim_timer_;
  Time filled_since_ = kNever;
  std::unique_ptr<EtcdApi> etcd_;
  std::unique_ptr<EtcdGateway> etcd_json_;
  std::unique_ptr<EtcdGateway> etcd_json_http2_;
  std::unique_ptr<EtcdGrpc> etcd_grpc_;
  std::unique_ptr<HttpServer> http_;
  std::unique_ptr<History> history_;
  MemberUrls urls_{&config_, &loop_};
  std::vector<Awaited> awaited_;
  std::string url_;
  std::string address_line_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_HTTP_PORT_H_
