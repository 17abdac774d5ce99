// EtcdClient: sends the requests of //sim's generator to one node, and has //sim's checker judge
// each response against the committed log. It requires a mode with a log.
//
// A wrong response is a violation. A function fails only if the model does not explain an error,
// as with a timeout.

#ifndef DISTDB_NODE_SIM_ETCD_CLIENT_H_
#define DISTDB_NODE_SIM_ETCD_CLIENT_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "node/sim/cluster.h"
#include "node/sim/connections.h"
#include "node/sim/plan.h"
#include "node/sim/reference.h"
#include "node/sim/story.h"
#include "sim/plan/etcd_requests.h"

namespace distdb::node_sim {

class EtcdClient {
 public:
  // All arguments outlive it.
  EtcdClient(const Plan& plan, const Node& node, Transport transport, Dice dice,
             Reference* reference, Story* story);
  EtcdClient(const EtcdClient&) = delete;
  EtcdClient& operator=(const EtcdClient&) = delete;

  // Sends one generated request.
  absl::Status Step();
  absl::Status Call(const service::Request& request);
  // Follows a generated watch until it ends, or is silent for some seconds.
  absl::Status Watch();
  // Follows this one until it has passed the revision `last`.
  absl::Status Watch(const service::CreateWatch& request, Revision last);

  // Of this client's own lease, which outlasts the run. The ID changes after a failure.
  etcd::LeaseGrant LeaseGrant() const { return {lease_, 100'000 + lease_}; }

 private:
  // Makes sure that the node has started the MVCC history, without which it has no revisions.
  absl::Status AwaitHistory();
  service::Request NextRequest();
  // They give a generated request the client's lease, and the plan's sizes.
  void Adapt(etcd::KeyRange& keys);
  void Adapt(etcd::Put& put);
  void Adapt(etcd::Txn& txn);

  // `before` is the revision of the log when the request was sent.
  bool IsRightRefusal(const service::Request& request,
                      const absl::Status& status, Revision before);
  // What it should be, or empty if it is right.
  std::string CorrectLeaseResponse(const service::Request& request,
                                   const service::Response& response) const;
  void Expect(bool holds, const std::string& expected);

  const Plan& plan_;
  const Node& node_;
  Dice dice_;
  Reference& reference_;
  Story& story_;
  host::Host& host_ = *host::Host::Current();
  EtcdConnection etcd_;
  int64_t lease_;
  sim::EtcdRequests requests_;
  bool has_history_ = false;  // At the other end of the current connection.
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_ETCD_CLIENT_H_
