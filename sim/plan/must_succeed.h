// What a client that asks after the healing must be answered OK in the end: any
// request that the mode has. But a read may wait for a write that never comes.

#ifndef DISTDB_SIM_PLAN_MUST_SUCCEED_H_
#define DISTDB_SIM_PLAN_MUST_SUCCEED_H_

#include <variant>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/client/out_of_memory.h"
#include "core/config.h"
#include "core/modes.h"

namespace distdb::sim {

inline bool MustSucceed(const Command& command, Mode mode) {
  const Get* get = std::get_if<Get>(&command);
  if (get != nullptr && get->at_least.seq != Seq(0)) return false;
  const List* list = std::get_if<List>(&command);
  if (list != nullptr && list->at_least.seq != Seq(0)) return false;
  return ((RowOf(mode).commands >> command.index()) & 1) != 0;
}

// Whether asking again is in vain. The checkers judge whether the refusal is right.
inline bool IsFinalRefusal(const absl::Status& status) {
  return absl::IsInvalidArgument(status) || absl::IsPermissionDenied(status) ||
         IsOutOfMemory(status);
}

}  // namespace distdb::sim

#endif  // DISTDB_SIM_PLAN_MUST_SUCCEED_H_
