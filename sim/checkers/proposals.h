// Proposals: what each honest origin has proposed in its stream, as its replica
// says: first only handed to the disk, then durable.
//
// Only durable proposals count: they leave once the records of their step are
// durable, and a crash may take back one that is not, whose seq is then used
// again. A mode that proposes without a record has nothing to wait for.

#ifndef DISTDB_SIM_CHECKERS_PROPOSALS_H_
#define DISTDB_SIM_CHECKERS_PROPOSALS_H_

#include <deque>
#include <vector>

#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "core/event.h"
#include "sim/checkers/instance_table.h"
#include "sim/observe/observer.h"

namespace distdb::sim {

class Proposals {
 public:
  explicit Proposals(int nodes)
      : unsynced_(static_cast<size_t>(nodes)),
        durable_(nodes),
        last_(static_cast<size_t>(nodes)) {}

  // To be called with every step of an honest node, before its deliveries are
  // looked at, and with every start.
  void OnStep(NodeId node, const Event& event, const Effects& effects);
  void OnRecovered(NodeId node, const Recovered& recovered);
  // What is not lost is durable, also where the replica never heard of it. Of
  // several proposals of one step some may be: the next start shows which.
  void OnCrash(NodeId node, Token lost_from);

  // The durable proposal of an instance; absent if there is none.
  const Payload& At(const InstanceId& id) { return durable_.At(id); }
  // The end of the origin's durable stream.
  Seq Last(NodeId origin) const { return last_[origin.value()]; }

 private:
  // Durable together with the record `until`.
  struct Unsynced {
    Proposal proposal;
    Token until;
  };

  void MakeDurable(const Proposal& proposal);

  // Per node, ascending by token; those that a disk refused come last.
  std::vector<std::deque<Unsynced>> unsynced_;
  InstanceTable<Payload> durable_;
  std::vector<Seq> last_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_PROPOSALS_H_
