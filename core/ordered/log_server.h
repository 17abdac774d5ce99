// The answering side of log_fetcher.h. It keeps no state.

#ifndef DISTDB_CORE_ORDERED_LOG_SERVER_H_
#define DISTDB_CORE_ORDERED_LOG_SERVER_H_

#include "core/base/types.h"
#include "core/effects.h"
#include "core/ordered/checkpoints.h"
#include "core/ordered/log_fetcher.h"
#include "core/ordered/node_state.h"
#include "core/protocol/message.h"

namespace distdb::ordered {

// Answers an ASK with the entries that it names, or with the progress
// certificate of a later view. Offers checkpoints instead of what is compacted.
void AnswerFetch(const NodeState& node, const LogFetcher& drafts,
                 Checkpoints& checkpoints, NodeId from, const Message& message,
                 Effects& effects);

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_LOG_SERVER_H_
