// Linearizability: all clients see one store, in which each request takes
// effect at one moment between its call and its answer.
// NodeLinearizability: so do the clients of each node by itself. What a node
// has answered OK is then what a read there shows until a later write, over
// restarts, too.
//
//   H: what was asked and answered, at all nodes of Honest; H(k): of key k
//   Linearizability:      H has an order as transaction_history.h says, in which
//     a request takes effect on all of its keys at once
//   NodeLinearizability:  ∀ k, p ∈ Honest: what of H(k) was asked at p has an
//     order as register_history.h says, where each write of another node takes
//     effect at any time after its call, or never
// Keys that transactions touch are left out there, and have an order of their own
// here: client_transactions.h.
//
// This is the clients' view: it needs no word of any replica but what time it takes it to be,
// as keys that had expired may be there again where that goes back. Only what liars
// and amnesiacs write is taken from deliveries, as no client asked for it. Which
// keys existed is left to TrueReplies; so is that a node applies a request as a
// whole.
//
// It looks once, at the end of the run. The order of the deliveries is the first that it tries.
// A violation has the time of the last reply in the conflict.

#ifndef DISTDB_SIM_CHECKERS_LINEARIZABILITY_H_
#define DISTDB_SIM_CHECKERS_LINEARIZABILITY_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/linearizability/register_history.h"
#include "core/replica.h"
#include "sim/checkers/applied_order.h"
#include "sim/checkers/batch_reader.h"
#include "sim/checkers/checker.h"
#include "sim/checkers/client_transactions.h"

namespace distdb::sim {

using history::KeyOperation;

class Linearizability : public Checker {
 public:
  using FindReplica = std::function<const Replica*(NodeId)>;

  // `property`: one of the two.
  // `find_replica` gives null for a node that is down; without it, clocks are right.
  Linearizability(const Population& population, Verdict* verdict,
                  Property property, FindReplica find_replica = nullptr);

  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override;
  void OnRecovered(Time at, NodeId node, const Recovered& recovered) override;
  void OnCrash(Time at, NodeId node, Token lost_from) override;
  void OnReply(Time at, NodeId node, const Reply& reply) override;
  void OnIncident(Time, NodeId node, Incident incident, Duration by) override {
    if (incident == Incident::kMemoryFlips) flipped_.Insert(node);
    if (incident == Incident::kClockJump && by < 0) went_back_.Insert(node);
  }
  void Finish(Time at) override;

 private:
  struct Asked : ClientRequest {
    NodeId node;
    RequestId request;
    Time called_at;  // Of a node that is not honest: when it was delivered.
    Time answered_at = kNever;
  };
  // What a request did to one key, or saw of it.
  struct OfKey {
    size_t asked;  // Its place in asked_.
    KeyOperation operation;
  };
  using Histories = std::map<std::string, std::vector<OfKey>>;

  // Notes when a write was applied first, and what it was if its node is not honest.
  void NoteDelivery(Time at, const Delivery& delivery);
  void NoteState(NodeId node, const Delivery& delivery);
  std::vector<const ClientRequest*> Requests() const;
  Histories ByKey() const;
  // What transactions touch is judged by itself.
  void CheckTransactions();
  // Reports what nobody can explain of a key at `nodes`. False: nothing.
  bool Check(const std::string& key, const std::vector<OfKey>& history,
             NodeSet nodes);
  // The same for requests that have several keys.
  void CheckTogether(const Histories& histories);
  // Looks only at the keys with these ascending positions in `histories`. Returns
  // whether they conflict, and fills `conflict` unless it is null.
  bool HasConflict(const Histories& histories, const std::vector<size_t>& keys,
                   bool* gives_up, Conflict* conflict) const;
  void Complain(const Conflict& conflict);
  // A line for each request, with what it did to `keys`.
  std::string Lines(std::vector<size_t> requests, const KeySet& keys) const;

  const Property property_;
  uint64_t moment_ = 0;  // Counts what clients do and hear.
  std::vector<Asked> asked_;
  // Those that are not answered yet.
  std::map<std::pair<NodeId, RequestId>, size_t> waiting_;
  std::set<InstanceId> delivered_;  // Of who is not honest.
  AppliedOrder order_;              // Of asked_; not for NodeLinearizability.
  // When the first replica reached each log position, and each node's present one.
  std::map<uint64_t, uint64_t> reached_;
  std::map<NodeId, uint64_t> state_of_;
  bool has_reads_ = false;
  KeySet transacted_;  // Keys, once the run is over.
  NodeSet flipped_;    // Whose memory is not as it was.
  const FindReplica find_replica_;
  std::vector<WallTime> told_;  // By node: what time it was at its last answer.
  NodeSet went_back_;           // Whose clock did.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_LINEARIZABILITY_H_
