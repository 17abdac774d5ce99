// Rollbacks: the peers whose watermarks have gone backwards, because they have lost their disks or
// run on old copies.
//
// If a quorum does so, it reuses instance numbers for new writes. Its watermarks then pass this
// node's, although it never had this node's keys.
//
// A peer counts until it has regained its former watermarks. One that only lags does not count.

#ifndef DISTDB_CORE_TRANSFER_ROLLBACKS_H_
#define DISTDB_CORE_TRANSFER_ROLLBACKS_H_

#include <vector>

#include "core/base/fields.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/protocol/streams.h"
#include "core/transfer/range.h"

namespace distdb::transfer {

class Rollbacks {
 public:
  // Both arguments outlive it. `faults`: f.
  Rollbacks(const Config& config, const Streams& streams, int faults);

  // After the log has been read.
  void Start();
  void HandlePeerUp(NodeId peer);
  void HandleWatermark(NodeId from, const InstanceId& id);

  NodeSet Peers() const;
  bool ExceedFaultBudget() const { return Peers().size() > faults_; }
  // Whether fewer nodes are left than the f + 1 that a state transfer needs.
  bool AreIrreparable() const { return AreAllButF(Peers()); }

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(reported_, implied_);
  }

 private:
  // Watermarks that peers are expected to have, and the peers that report less.
  struct Expectations {
    explicit Expectations(size_t nodes)
        : least(nodes, Floor(nodes)), short_in(nodes) {}
    void Compare(NodeId peer, const InstanceId& id);

    template <typename Archive>
    void Fields(Archive& archive) {
      for (Floor& floor : least) archive(InPlace{floor});
      archive(InPlace{short_in}, short_peers);
    }

    std::vector<Floor> least;       // By peer. 0 once it is met.
    std::vector<NodeSet> short_in;  // By peer: origins.
    NodeSet short_peers;
  };

  bool AreAllButF(NodeSet peers) const {
    return members_.size() - peers.size() <= faults_;
  }

  const Config& config_;
  const Streams& streams_;
  const int faults_;
  const NodeSet members_;
  // What each peer reported on its earlier links. A restart of this node forgets that.
  Expectations reported_;
  // What this node's log implies: a quorum voted for each delivery, and so was within a window of
  // it. That proves nothing about one peer, but n - f peers cannot all be further behind.
  Expectations implied_;
};

}  // namespace distdb::transfer

#endif  // DISTDB_CORE_TRANSFER_ROLLBACKS_H_
