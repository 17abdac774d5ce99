// ChangeCursor: hears once of each key that the store's history says has changed.
//
// Of most writes their batch tells which keys they touch (touched_keys.h). A request of
// etcd's API may delete a range, or all keys of a lease: only the history knows which.

#ifndef DISTDB_CORE_STORE_CHANGE_CURSOR_H_
#define DISTDB_CORE_STORE_CHANGE_CURSOR_H_

#include <cstdint>

#include "core/store/history.h"
#include "core/store/store.h"

namespace distdb {

class ChangeCursor {
 public:
  // Calls `take` with each change since the last call, in order. To be called after each
  // step of the replica at the latest: what is compacted goes soon.
  template <typename Take>
  void ForEachNew(const Store& store, Take take) {
    const KeyHistory* const history = store.history();
    if (history == nullptr) return;
    for (uint64_t number = history->FirstOf(next_); number != history->end();
         ++number) {
      take(history->ChangeAt(number));
    }
    next_ = history->now() + 1;
  }
  uint64_t CountNew(const Store& store) const {
    const KeyHistory* const history = store.history();
    return history == nullptr ? 0 : history->end() - history->FirstOf(next_);
  }
  void Skip(const Store& store) {
    if (store.history() != nullptr) next_ = store.history()->now() + 1;
  }

 private:
  Revision next_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_CHANGE_CURSOR_H_
