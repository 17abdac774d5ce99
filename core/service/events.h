// Turns the changes of the MVCC history into the events of a watch.

#ifndef DISTDB_CORE_SERVICE_EVENTS_H_
#define DISTDB_CORE_SERVICE_EVENTS_H_

#include <cstddef>
#include <memory>

#include "core/service/messages.h"
#include "core/store/history.h"
#include "core/store/store.h"
#include "core/value.h"

namespace distdb::service {

// The work that passing a change counts as.
inline constexpr size_t kChangeStepBytes = 32;
// More than the numbers and framing of an event, or of a response, on the wire.
inline constexpr size_t kFramingBytes = 128;

inline bool IsEventOf(const CreateWatch& watch,
                      const KeyHistory::Change& change) {
  return !change.IsVoid() && (change.deletes ? watch.deletes : watch.puts) &&
         watch.keys.Contains(change.key);
}

// Of its values, only the sizes and handles may be used, since their bytes are not verified.
EventView ViewEvent(const KeyHistory::Change& change, bool prev_kv,
                    const Store& store);
WatchEvent CopyEvent(const KeyHistory::Change& change, bool prev_kv,
                     const Store& store, ValueReader& reader);

// Keeps the history from `oldest` on through a compaction. Unlike other changes, those of
// `written` do not count towards the limit of the pin, so a write of any size can be reported.
std::shared_ptr<const void> PinWithEvents(const KeyHistory& history,
                                          Revision oldest, Revision written);

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_EVENTS_H_
