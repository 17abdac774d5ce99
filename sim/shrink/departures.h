// Departures: the knobs and random faults by which a scenario differs from an empty file.

#ifndef DISTDB_SIM_SHRINK_DEPARTURES_H_
#define DISTDB_SIM_SHRINK_DEPARTURES_H_

#include <functional>
#include <string>
#include <vector>

#include "sim/plan/plan.h"

namespace distdb::sim {

struct Departure {
  std::string phrase;  // "the knob list_bytes"
  std::function<void(Plan&)> undo;
};

// They can be undone in any order.
std::vector<Departure> DeparturesOf(const Plan& plan, bool has_seed);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_SHRINK_DEPARTURES_H_
