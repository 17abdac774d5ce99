// Reference: //sim's model of the store, run over the log that a cluster has committed.
//
// It applies each entry before the first correct node does, so no reply can be newer than it is.
// The model knows no roles, so core's own rules remove the writes that replicated users may not
// make. In the modes without a log it stays empty.

#ifndef DISTDB_NODE_SIM_REFERENCE_H_
#define DISTDB_NODE_SIM_REFERENCE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/effects.h"
#include "core/store/batch.h"
#include "core/store/store.h"
#include "node/sim/cluster.h"
#include "node/sim/plan.h"
#include "node/sim/state.h"
#include "node/sim/story.h"
#include "sim/checkers/etcd_guarantees.h"

namespace distdb::node_sim {

class Reference {
 public:
  // All arguments outlive it.
  Reference(const Plan& plan, const Cluster& cluster, Story* story)
      : plan_(plan), cluster_(cluster), story_(*story) {}

  // It ignores the entry unless the calling process is a correct node of the cluster.
  void Deliver(const Delivery& delivery);

  const State& state() const { return state_; }
  const sim::PlainRevisions& revisions() const {
    return guarantees_.log().revisions();
  }
  // The number of entries so far.
  size_t entries() const { return journal_.size(); }
  // Empty if the backup holds the state after `entries` entries, or a later one.
  std::string CompareBackup(const Backup& backup, size_t entries) const;

  // Call ReportVerdict after each use.
  sim::EtcdGuarantees& guarantees() { return guarantees_; }
  void ReportVerdict();
  // The last requests of all etcd clients, since they share their keys.
  Transcript& transcript() { return transcript_; }

 private:
  // The state after an entry. Its keys are only those that the entry has changed.
  struct Change {
    State state;
    std::vector<std::string> deleted;

    void ApplyTo(State& to) const;
  };

  void AddPermittedWrites(const BatchView& view, sim::PlainBatch& batch);
  Operation WithoutUsers(const OperationView& view);
  void RecordChange();

  const Plan& plan_;
  const Cluster& cluster_;
  Story& story_;
  sim::Verdict verdict_;
  // LockLog checks the lifetime of leases.
  sim::EtcdGuarantees guarantees_{&verdict_, /*trusts_time=*/false};
  Store users_;  // It has no keys.
  State state_;
  std::deque<Change> journal_;
  Transcript transcript_;
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_REFERENCE_H_
