// Declaration: what a custom protocol tells the simulator about itself, beyond its ModeRow.
//
//   AddMode(kPaxos);
//   sim::Declare(kPaxos.mode, {.timeout = 50 * kMillisecond, .tolerates_restart = false});
//
// The faults of a declared mode follow from this alone. They last for multiples of its timeout,
// and neither a seed nor the shrinker injects one that it does not tolerate. Every Byzantine node
// runs as twins, and gets requests from the mode's ClientModel, which it must have.
//
// Public: programs of other workspaces include this header, and what it names.

#ifndef DISTDB_SIM_PLAN_DECLARATION_H_
#define DISTDB_SIM_PLAN_DECLARATION_H_

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/types/span.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/config.h"

namespace distdb::sim {

struct RunStart {
  uint64_t seed = 0;  // For the protocol's keys, settings and randomness.
  NodeSet byzantine;
};

struct Declaration {
  // The protocol's time scale, such as its election timeout.
  Duration timeout = 20 * kMillisecond;
  // Without it, a partition only delays messages.
  bool tolerates_loss = true;
  bool tolerates_duplication = true;
  bool tolerates_reordering = true;
  bool tolerates_restart = true;  // Requires loss.
  // Without it, no node stays down or cut off after the faults.
  bool tolerates_permanent_failure = true;
  // By MessageKind: those that diagrams fold even if their fields differ, such as heartbeats.
  std::bitset<256> background_kinds = {};
  // If set, it replaces ClientModel::draw during the faults, for requests that name a node.
  std::string (*draw_call)(uint64_t number, uint64_t random,
                           int nodes) = nullptr;
  // Called before the nodes of each run are created.
  void (*begin_run)(const RunStart& run) = nullptr;

  // After the faults, a request is repeated at this interval, and must succeed within the next.
  Duration RequestTimeout() const { return 20 * timeout; }
  Duration SettleTime() const { return 300 * timeout; }
};

// To be called before Main.
void Declare(Mode mode, const Declaration& declaration);
// Null if the mode has none.
const Declaration* DeclarationOf(Mode mode);
// A time that suits the default timeout, in proportion to the mode's.
Duration AtScaleOf(Mode mode, Duration time);

// The replicator of a declared mode also derives from this to be checked for Agreement, Totality,
// Integrity and Validity (checkers/decisions.h).
class Decider {
 public:
  struct Decided {
    std::string slot;
    std::string value;
  };

  // All that this process has decided, in order.
  virtual absl::Span<const Decided> decisions() const = 0;
  // All states that it has reported, in order. Each is a JSON object, whose keys replace earlier
  // ones of the same name.
  virtual absl::Span<const std::string> states() const { return {}; }
  // At a crash that leaves so many records on its disk: the states that have waited only for those.
  virtual std::vector<std::string> StatesOnDisk(size_t /*records*/) const {
    return {};
  }

 protected:
  ~Decider() = default;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_PLAN_DECLARATION_H_
