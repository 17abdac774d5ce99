// SortedKeys: the keys of a large range in the order that the request asks for. They come in one
// at a time, so that no step sorts them all. It holds values only to sort by them.
//
// Stored values may exceed memory. So once it is full, it holds only their first bytes, and reads
// two of them again where those are equal.

#ifndef DISTDB_CORE_SERVICE_SORTED_KEYS_H_
#define DISTDB_CORE_SERVICE_SORTED_KEYS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "core/etcd/read.h"
#include "core/etcd/request.h"

namespace distdb::service {

class SortedKeys {
 public:
  explicit SortedKeys(const etcd::Range& range, size_t full_bytes = SIZE_MAX)
      : target_(range.target),
        limit_(range.limit),
        full_bytes_(full_bytes),
        items_(Order{range.order == etcd::SortOrder::kDescend, status_.get()}) {
  }

  // `bytes`: what it takes in the response. Beyond the range's limit, the last key is dropped.
  void Add(const etcd::KeyValueView& kv, size_t bytes);
  // Requires !empty().
  std::string TakeFirst();

  // After a value could not be read, the order is unknown.
  const absl::Status& status() const { return *status_; }
  bool is_full() const { return memory_bytes_ >= full_bytes_; }
  bool empty() const { return items_.empty(); }
  // Of the keys that it holds.
  size_t bytes() const { return bytes_; }
  size_t memory_bytes() const { return memory_bytes_; }
  bool has_dropped() const { return has_dropped_; }

 private:
  struct Item {
    uint64_t number = 0;
    // If `whole` is set, `text` has only its first bytes. That does not change the order.
    mutable std::string text;
    mutable Value whole;
    std::string key;
    size_t bytes = 0;

    size_t MemoryBytes() const {
      return 2 * sizeof(Item) + text.size() + key.size();
    }
  };
  // Equal ones are in ascending order of their keys, as with etcd::Sort.
  struct Order {
    bool descends;
    absl::Status* status;
    bool operator()(const Item& a, const Item& b) const;
  };

  Item Take(std::set<Item, Order>::iterator item);

  etcd::SortTarget target_;
  int64_t limit_;
  size_t full_bytes_;
  std::unique_ptr<absl::Status> status_ = std::make_unique<absl::Status>();
  std::set<Item, Order> items_;
  size_t bytes_ = 0;
  size_t memory_bytes_ = 0;
  bool has_dropped_ = false;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_SORTED_KEYS_H_
