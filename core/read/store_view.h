// StoreView: a front end's only way to keys, their history and the contents of leases.
//
// Only the ReadGate makes one, and it lives for one call. A function that takes a view therefore
// knows that the store may be read. Keep no reference to the store beyond that call.

#ifndef DISTDB_CORE_READ_STORE_VIEW_H_
#define DISTDB_CORE_READ_STORE_VIEW_H_

#include "core/store/store.h"

namespace distdb {

class StoreView {
 public:
  StoreView(const StoreView&) = delete;
  StoreView& operator=(const StoreView&) = delete;

  const Store& operator*() const { return store_; }
  const Store* operator->() const { return &store_; }

 private:
  friend class ReadGate;

  explicit StoreView(const Store& store) : store_(store) {}

  const Store& store_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_READ_STORE_VIEW_H_
