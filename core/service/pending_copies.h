// PendingCopies: the memory that writes in flight will take beyond their own bytes.
//
// An MVCC history keeps each version whole. So APPEND, SETRANGE, RENAME, EXPIRE, PERSIST and
// a put with ignore_value duplicate a value, which may itself still be in flight. Without a
// history, APPEND and SETRANGE still move a stored value (core/base/value.h) into memory.

#ifndef DISTDB_CORE_SERVICE_PENDING_COPIES_H_
#define DISTDB_CORE_SERVICE_PENDING_COPIES_H_

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/client/command.h"
#include "core/event.h"
#include "core/store/store.h"

namespace distdb {

class PendingCopies {
 public:
  using Id = std::pair<ClientId, RequestId>;

  // `store` outlives it. Null counts as one without a history.
  explicit PendingCopies(const Store* store) : store_(store) {}

  // What this command would duplicate, behind those in flight.
  size_t BytesOf(const Command& command) const {
    return Estimate(command).bytes;
  }
  void Add(Id id, const Command& command);
  void Remove(Id id);
  // Of all in flight.
  size_t bytes() const { return bytes_; }

 private:
  struct Cost {
    size_t bytes = 0;
    std::map<std::string, size_t> sizes;  // That values may have afterwards.
  };
  class Estimator;

  Cost Estimate(const Command& command) const;
  void AddLoaded(const Operation& operation, Cost& cost) const;

  const Store* store_;
  std::multimap<Id, Cost> in_flight_;
  std::map<std::string, std::multiset<size_t>> sizes_;  // Of all those.
  size_t bytes_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_CORE_SERVICE_PENDING_COPIES_H_
