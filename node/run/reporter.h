// Reporter: gathers the NodeView from which status, INFO and metrics are written.

#ifndef DISTDB_NODE_RUN_REPORTER_H_
#define DISTDB_NODE_RUN_REPORTER_H_

#include "core/node_set.h"
#include "core/types.h"
#include "node/etcd/api.h"
#include "node/redis/server.h"
#include "node/run/backups.h"
#include "node/run/member_links.h"
#include "node/run/node_parts.h"
#include "node/status/command_rate.h"
#include "node/status/status_text.h"

namespace distdb {

class Reporter {
 public:
  // All references outlive this object.
  Reporter(const NodeParts& parts, const MemberLinks& members,
           const Backups& backups)
      : parts_(parts), members_(members), backups_(backups) {}

  // The front ends are built later, since they serve the reports. The first one
  // must be set before View is called.
  void SetRedis(const RespServer* server) { clients_ = server; }
  void SetEtcd(const EtcdApi* api) { etcd_ = api; }
  NodeView View() const;

 private:
  NodeView ViewWhileLoading() const;
  void AddMembers(NodeSet lacking, Time now, NodeView& view) const;

  const NodeParts& parts_;
  const MemberLinks& members_;
  const Backups& backups_;
  const RespServer* clients_ = nullptr;
  const EtcdApi* etcd_ = nullptr;
  // Each report is a sample for these rates.
  mutable CommandRate command_rate_{parts_.started};
  mutable CommandRate input_rate_{parts_.started};
  mutable CommandRate output_rate_{parts_.started};
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_REPORTER_H_
