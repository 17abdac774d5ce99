// SortedKeys: the keys of a large range in the order that the request asks for. They come in one
// at a time, so that no step sorts them all. It holds values only to sort by them.

#ifndef DISTDB_CORE_SERVICE_SORTED_KEYS_H_
#define DISTDB_CORE_SERVICE_SORTED_KEYS_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>

#include "core/etcd/read.h"
#include "core/etcd/request.h"

namespace distdb::service {

class SortedKeys {
 public:
  explicit SortedKeys(const etcd::Range& range)
      : target_(range.target),
        limit_(range.limit),
        items_(Order{range.order == etcd::SortOrder::kDescend}) {}

  // `bytes`: what it takes in the response. Beyond the range's limit, the last key is dropped.
  void Add(const etcd::KeyValueView& kv, size_t bytes);
  // Requires !empty().
  std::string TakeFirst();

  bool empty() const { return items_.empty(); }
  // Of the keys that it holds.
  size_t bytes() const { return bytes_; }
  size_t memory_bytes() const { return memory_bytes_; }
  bool has_dropped() const { return has_dropped_; }

 private:
  struct Item {
    uint64_t number = 0;
    std::string text;
    std::string key;
    size_t bytes = 0;

    size_t MemoryBytes() const {
      return 2 * sizeof(Item) + text.size() + key.size();
    }
  };
  // Equal ones are in ascending order of their keys, as with etcd::Sort.
  struct Order {
    bool descends;
    bool operator()(const Item& a, const Item& b) const;
  };

  Item Take(std::set<Item, Order>::iterator item);

  etcd::SortTarget target_;
  int64_t limit_;
  std::set<Item, Order> items_;
  size_t bytes_ = 0;
  size_t memory_bytes_ = 0;
  bool has_dropped_ = false;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_SORTED_KEYS_H_
