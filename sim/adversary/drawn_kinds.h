// DrawnKinds: the kinds of messages that liars draw from.

#ifndef DISTDB_SIM_ADVERSARY_DRAWN_KINDS_H_
#define DISTDB_SIM_ADVERSARY_DRAWN_KINDS_H_

#include <vector>

#include "core/modes.h"
#include "core/protocol/message.h"

namespace distdb::sim {

// Those of the mode's own protocol, where another program has brought one.
inline std::vector<MessageKind> DrawnKinds(Mode mode) {
  std::vector<MessageKind> drawn;
  for (const MessageRow& row : RowOf(mode).messages) drawn.push_back(row.kind);
  if (!drawn.empty()) return drawn;
  for (const MessageKind kind : AllMessageKinds()) {
    if (Has(kind, message_traits::kDrawn)) drawn.push_back(kind);
  }
  return drawn;
}

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_DRAWN_KINDS_H_
