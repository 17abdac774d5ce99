// What clients hear that subscribe to changes of keys (node/redis/subscriptions.h),
// as a node's store goes on.

#ifndef DISTDB_NODE_RUN_KEY_EVENTS_H_
#define DISTDB_NODE_RUN_KEY_EVENTS_H_

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "core/effects.h"
#include "core/store/change_cursor.h"
#include "core/store/store.h"
#include "node/redis/subscriptions.h"

namespace distdb {

// Tells what has become of each key that the delivery has changed, which `store` has
// already. Nothing of a key that a later write has changed since: that one tells.
// A delete is told also where the key was not there. `changes` is the caller's, for this alone.
void TellKeyEvents(const Delivery& delivery, const Store& store,
                   ChangeCursor& changes,
                   absl::FunctionRef<void(absl::string_view, KeyEvent)> tell);

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_KEY_EVENTS_H_
