// Lease grants, and deletes that leave tombstones, enlarge the next snapshot although they add no
// data. A node that is short of space admits them only while they leave its whole reserve, or they
// would use up the allowance of the deletes that free space.

#ifndef DISTDB_CORE_SPACE_GROWTH_H_
#define DISTDB_CORE_SPACE_GROWTH_H_

#include "core/client/command.h"
#include "core/replica.h"
#include "core/space/budget.h"

namespace distdb::space {

// For a write that adds no data.
bool AdmitsGrowth(const Budget& budget, const Command& write,
                  const Replica& replica);

}  // namespace distdb::space

#endif  // DISTDB_CORE_SPACE_GROWTH_H_
