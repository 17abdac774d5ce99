// MemberLinks: carries out what the membership tracker (core/membership/tracker.h)
// decides, on the node's TLS keys, links and members files, and serves
// DISTDB.MEMBERS.

#ifndef DISTDB_NODE_RUN_MEMBER_LINKS_H_
#define DISTDB_NODE_RUN_MEMBER_LINKS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/membership/planner.h"
#include "core/membership/tracker.h"
#include "net/event_loop.h"
#include "net/tls/context.h"
#include "node/config/config.h"
#include "node/logging/narrator.h"
#include "node/run/epochs.h"
#include "node/run/local_replica.h"
#include "node/run/peers.h"

namespace distdb {

class MemberLinks {
 public:
  // All pointers outlive this object, which keeps the members and the memory limit in `config`
  // current.
  MemberLinks(NodeConfig* config, Peers::Keys keys, LocalReplica* local,
              Peers* peers, EventLoop* loop, Narrator* narrator);

  // To be called before the log is read, and after that. `confirmed` is the path of
  // members.current.
  absl::Status ReadFiles(const std::string& confirmed, bool has_log);
  absl::Status Start();
  // For Config::joins_from. Requires ReadFiles.
  uint32_t joins_from() const { return joins_from_; }

  const Peers::Keys& keys() const { return keys_; }
  // Null unless HasEpochs.
  Epochs* epochs() const { return epochs_.get(); }
  const membership::Tracker& tracker() const { return *tracker_; }
  // Whether this is an endpoint of `distdb init`, whose grant the voters have yet to commit.
  bool AwaitsFirstGrant() const;
  // Requires a cluster whose members may change.
  membership::MembersView View() const;

  // Takes note of what the replica's last steps have changed.
  void Observe();
  void Relink();
  // A link has opened or closed, or a replica has begun to run.
  void NotePeersChanged() {
    peers_.CountUp(local_.driver().is_suspended() ? NodeSet()
                                                  : local_.replica().Voters());
  }
  void NoteLinkUp(NodeId peer);
  // Returns false if the records are no announcement.
  bool HandleRecords(NodeId from, const std::vector<std::string>& records);
  void HandleRejection(NodeId peer);
  // Returns whether this process must withdraw from the cluster.
  bool HandleKeyInUse(NodeId peer) { return tracker_->HandleKeyInUse(peer); }
  // If the keys are refused, nothing has changed.
  absl::Status ReloadKeys(std::shared_ptr<const TlsContext> keys);
  absl::StatusOr<std::string> HandleCommand(
      const std::vector<std::string>& words);
  // An error means that the process must exit.
  absl::Status status() const {
    return failure_.ok() ? tracker_->status() : failure_;
  }

 private:
  absl::Status Configure(const membership::Roster& roster,
                         const std::vector<std::string>& retired);
  membership::Tracker::Update Update();
  void Announce(NodeSet to);
  // Submits the next of NodeConfig.first_configurations, until all are committed.
  void Bootstrap();
  absl::Status OpenEpochs(const std::string& confirmed);
  absl::StatusOr<std::string> HandleEpochCommand(
      const std::vector<std::string>& words);
  NodeId self() const { return NodeId(config_.node_id() - 1); }

  NodeConfig& config_;
  Peers::Keys keys_;
  LocalReplica& local_;
  Peers& peers_;
  EventLoop& loop_;
  Narrator& narrator_;
  const bool may_change_;
  // The members of the configuration file, whose addresses override those in the log.
  const membership::Roster configured_;
  // The nodes on this machine share this much memory. It is 0 if the
  // configuration sets the limit.
  uint64_t shared_memory_ = 0;
  uint32_t joins_from_ = 0;
  std::unique_ptr<membership::Tracker> tracker_;
  std::unique_ptr<Epochs> epochs_;
  absl::Status failure_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_MEMBER_LINKS_H_
