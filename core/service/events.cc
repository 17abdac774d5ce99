#include "core/service/events.h"

#include <cstdint>

#include "core/etcd/read.h"
#include "core/store/entry.h"

namespace distdb::service {

EventView ViewEvent(const KeyChange& change, bool prev_kv, const Store& store) {
  EventView event{.deletes = change.deletes};
  if (change.deletes) {
    event.kv = {change.key, {}, {.mod_revision = change.revision}};
  } else if (change.next == 0) {
    const Entry entry = *store.entries().Find(change.key);
    event.kv = {change.key, entry.value, LineageOf(entry)};
  } else {
    const KeyVersionView after = *store.history()->ChangeAt(change.next).before;
    event.kv = {change.key, after.value, after.lineage};
  }
  if (prev_kv && change.before.has_value())
    event.previous = {change.key, change.before->value, change.before->lineage};
  return event;
}

WatchEvent CopyEvent(const KeyChange& change, bool prev_kv, const Store& store,
                     ValueReader& reader) {
  if (!change.deletes && change.next != 0)
    store.history()->ChangeAt(change.next).CheckValue();
  const EventView view = ViewEvent(change, prev_kv, store);
  WatchEvent event{.deletes = view.deletes, .kv = etcd::Copy(view.kv, reader)};
  if (view.previous.has_value()) {
    change.CheckValue();
    event.previous = etcd::Copy(*view.previous, reader);
  }
  return event;
}

size_t PinnedBytesMax(const KeyHistory& history, Revision written) {
  const uint64_t first = history.FirstOf(written);
  const uint64_t end = history.FirstOf(written + 1);
  const size_t bytes = first == end ? 0
                                    : history.ChangeAt(end - 1).offset -
                                          history.ChangeAt(first).offset;
  return KeyHistory::kBytesWanted + bytes;
}

}  // namespace distdb::service
