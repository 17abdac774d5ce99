// DeadlineOrder: bounds how far the deadlines of a queue are out of order, so that a
// scan for timeouts can stop early.
//
// If all requests have the same timeout, the scan stops at the first one that is not
// due. Otherwise it goes on for as long as the timeouts differ.
//
// It changes no result, so it is not part of a replica's recorded state. After a
// restore it allows no early stop until the queue has been empty.

#ifndef DISTDB_CORE_REPLICA_DEADLINE_ORDER_H_
#define DISTDB_CORE_REPLICA_DEADLINE_ORDER_H_

#include <algorithm>

#include "core/base/types.h"

namespace distdb {

class DeadlineOrder {
 public:
  // To be called for each request that joins the back of the queue.
  void Add(Time deadline, bool was_empty) {
    if (was_empty) {
      latest_ = deadline;
      disorder_ = 0;
    } else if (latest_ != kNever) {
      latest_ = std::max(latest_, deadline);
      disorder_ = std::max(disorder_, latest_ - deadline);
    }
  }

  // Whether a request after the one with `deadline` may be due before `time`.
  bool MayPrecede(Time deadline, Time time) const {
    return latest_ == kNever || deadline - time < disorder_;
  }

 private:
  Time latest_ = kNever;  // kNever: unknown.
  Duration disorder_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_DEADLINE_ORDER_H_
