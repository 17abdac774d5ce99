// PlainReader: builds one bounded response from a store without an MVCC history.
//
// Such a store holds tombstones, and only the latest version of each key. In a mode
// with a log, the index of a key's last write stands in for its mod_revision.

#ifndef DISTDB_CORE_SERVICE_PLAIN_READER_H_
#define DISTDB_CORE_SERVICE_PLAIN_READER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/etcd/read.h"
#include "core/etcd/request.h"
#include "core/store/store.h"

namespace distdb::service {

class PlainReader {
 public:
  // A single value may be larger. Tombstones do not count: while a node is down,
  // there may be any number of them.
  static constexpr size_t kKeysMax = 100'000;
  static constexpr size_t kBytesMax = 8 * 1024 * 1024;

  // The store does not change while the reader lives.
  PlainReader(const Store* store, bool has_log)
      : store_(*store), has_log_(has_log) {}

  // InvalidArgument beyond the bounds of a response. A page of a range with more than
  // kKeysMax keys has no count. Requires that it is not `count_only`.
  absl::StatusOr<etcd::RangeAnswer> Range(const etcd::Range& range) const;

  // The keys to delete; InvalidArgument beyond kKeysMax.
  absl::StatusOr<std::vector<std::string>> Keys(
      const etcd::KeyRange& range) const;
  // Counts the keys among the first kKeysMax entries of `rest`, and removes those
  // from it. True once all are counted.
  bool Count(etcd::KeyRange& rest, int64_t& count) const;

 private:
  etcd::KeyValueView ViewOf(absl::string_view key, const Entry& entry) const;

  const Store& store_;
  const bool has_log_;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_PLAIN_READER_H_
