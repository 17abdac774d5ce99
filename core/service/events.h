// Turns the changes of the MVCC history into the events of a watch.

#ifndef DISTDB_CORE_SERVICE_EVENTS_H_
#define DISTDB_CORE_SERVICE_EVENTS_H_

#include <cstddef>

#include "core/base/value.h"
#include "core/service/messages.h"
#include "core/store/history.h"
#include "core/store/store.h"

namespace distdb::service {

// The work that passing a change counts as.
inline constexpr size_t kChangeStepBytes = 32;
// More than the numbers and framing of an event, or of a response, on the wire.
inline constexpr size_t kFramingBytes = 128;

inline bool IsEventOf(const CreateWatch& watch, const KeyChange& change) {
  return !change.IsVoid() && (change.deletes ? watch.deletes : watch.puts) &&
         watch.keys.Contains(change.key);
}

// Of its values, only the sizes and handles may be used, since their bytes are not verified.
EventView ViewEvent(const KeyChange& change, bool prev_kv, const Store& store);
WatchEvent CopyEvent(const KeyChange& change, bool prev_kv, const Store& store,
                     ValueReader& reader);

// How much compacted history a response about the revision `written` may pin. That revision's
// own changes do not count, so a write of any size can be reported.
size_t PinnedBytesMax(const KeyHistory& history, Revision written);

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_EVENTS_H_
