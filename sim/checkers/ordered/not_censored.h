// NotCensored: in protocol 2 of mode ordered, no tick overtakes a write that its voter had.
//
//   A voter signs a tick with the clock c. Before its clock showed c, it received the write w
//   from w's origin, a correct member that may write. Each earlier write of that session had been
//   received too, or applied by some node. Then the voter has applied w.
//
//   And an origin sends a pending renewal to all voters within an election timeout.
//
// So a leader cannot let a lease expire by leaving out a keep-alive that all voters got.

#ifndef DISTDB_SIM_CHECKERS_ORDERED_NOT_CENSORED_H_
#define DISTDB_SIM_CHECKERS_ORDERED_NOT_CENSORED_H_

#include <cstdint>
#include <map>
#include <utility>

#include "sim/checkers/checker.h"

namespace distdb::sim {

class NotCensored final : public StateChecker {
 public:
  using StateChecker::StateChecker;

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;
  void OnCrash(Time, NodeId node, Token) override {
    inboxes_.erase(node);
    renewals_.erase(node);
  }

 private:
  struct Arrival {
    int64_t clock = 0;
    bool was_next = false;  // Some node had applied the write before it.
  };
  // Of one origin's newest session, in the voter's configuration.
  struct Inbox {
    std::pair<uint32_t, uint32_t> configuration_and_session;
    std::map<Seq, Arrival> writes;
  };

  void NoteArrival(const Receive& received, const Replica& replica);
  void CheckRenewals(Time at, const Event& event, const Effects& effects,
                     const Replica& replica);
  void CheckTick(Time at, int64_t clock, const Replica& replica);

  struct Renewal {
    Time since = kNever;  // The origin's first tick event after the proposal.
    NodeSet sent_to;
  };
  // By origin: those that it has neither applied nor broadcast.
  std::map<NodeId, std::map<Seq, Renewal>> renewals_;
  std::map<NodeId, Seq> applied_;  // By origin, at any node.
  std::map<NodeId, std::map<NodeId, Inbox>> inboxes_;  // By voter and origin.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_ORDERED_NOT_CENSORED_H_
