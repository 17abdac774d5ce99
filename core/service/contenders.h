// Contenders: finds the owner of a lock or an election at ascending revisions. That is the key
// with the lowest create_revision in its range.
//
// The range may hold any amount of other data, so it is searched in slices, between which the store
// may change. A search keeps the oldest keys, and so also serves later revisions while one is left.

#ifndef DISTDB_CORE_SERVICE_CONTENDERS_H_
#define DISTDB_CORE_SERVICE_CONTENDERS_H_

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/etcd/read.h"
#include "core/store/store.h"

namespace distdb::service {

class Contenders {
 public:
  explicit Contenders(etcd::KeyRange keys) : keys_(std::move(keys)) {}

  // Sets `owner`, unless the range is empty, and subtracts the work from `budget`. False: the
  // budget is used up, and the next call goes on at the same revision. Requires that the history is
  // intact from `revision` on.
  bool FindOwner(Revision revision, const Store& store, size_t& budget,
                 std::optional<etcd::KeyValueView>& owner);
  // Makes the next call search anew.
  void Forget() {
    oldest_.clear();
    search_.reset();
  }

 private:
  static constexpr size_t kKeptMax = 4'096;

  etcd::KeyRange keys_;
  std::optional<etcd::RangeCursor> search_;
  std::set<std::pair<Revision, std::string>> oldest_;  // By create_revision.
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_CONTENDERS_H_
