// The membership configurations that a Byzantine node makes up: as a draft for the
// operator to sign, or as its own promotion.

#ifndef DISTDB_SIM_ADVERSARY_ORDERED_FORGED_CONFIGURATION_H_
#define DISTDB_SIM_ADVERSARY_ORDERED_FORGED_CONFIGURATION_H_

#include "core/protocol/members.h"
#include "sim/adversary/dice.h"

namespace distdb::sim {

// Changes one or two of its fields. Unlike FieldMutator it also fills empty lists, and
// mostly takes node numbers and keys that exist.
Members ForgeConfiguration(Members members, int nodes, Dice& dice);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_ORDERED_FORGED_CONFIGURATION_H_
