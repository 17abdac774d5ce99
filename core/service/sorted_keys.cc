#include "core/service/sorted_keys.h"

#include <iterator>
#include <string>
#include <tuple>
#include <utility>

#include "core/check.h"

namespace distdb::service {

bool SortedKeys::Order::operator()(const Item& a, const Item& b) const {
  const Item& low = descends ? b : a;
  const Item& high = descends ? a : b;
  return std::tie(low.number, low.text, a.key) <
         std::tie(high.number, high.text, b.key);
}

void SortedKeys::Add(const etcd::KeyValueView& kv, size_t bytes) {
  Item item{.key = std::string(kv.key), .bytes = bytes};
  switch (target_) {
    case etcd::SortTarget::kKey:
      item.text = item.key;
      break;
    case etcd::SortTarget::kValue:
      item.text = std::string(kv.value);
      break;
    case etcd::SortTarget::kVersion:
      item.number = kv.lineage.version;
      break;
    case etcd::SortTarget::kCreate:
      item.number = kv.lineage.create_revision;
      break;
    case etcd::SortTarget::kMod:
      item.number = kv.lineage.mod_revision;
      break;
  }
  memory_bytes_ += item.MemoryBytes();
  const bool is_new = items_.insert(std::move(item)).second;
  DISTDB_CHECK(is_new, "a range has each key once");
  bytes_ += bytes;
  if (limit_ <= 0 || std::ssize(items_) <= limit_) return;
  Take(std::prev(items_.end()));
  has_dropped_ = true;
}

std::string SortedKeys::TakeFirst() {
  DISTDB_CHECK(!empty(), "the caller asks first");
  return Take(items_.begin()).key;
}

SortedKeys::Item SortedKeys::Take(std::set<Item, Order>::iterator item) {
  Item taken = std::move(items_.extract(item).value());
  bytes_ -= taken.bytes;
  memory_bytes_ -= taken.MemoryBytes();
  return taken;
}

}  // namespace distdb::service
