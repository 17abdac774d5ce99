#include "core/service/sorted_keys.h"

#include <iterator>
#include <string>
#include <tuple>
#include <utility>

#include "core/base/check.h"

namespace distdb::service {
namespace {

constexpr size_t kHeadBytes = 128;

}  // namespace

bool SortedKeys::Order::operator()(const Item& a, const Item& b) const {
  const Item& low = descends ? b : a;
  const Item& high = descends ? a : b;
  if ((a.whole.has_value() || b.whole.has_value()) &&
      a.text.compare(0, kHeadBytes, b.text, 0, kHeadBytes) == 0) {
    ValueReader reader;
    const auto read = [&](const Item& item) {
      return item.whole.has_value() ? reader.Read(item.whole) : item.text;
    };
    const std::string low_text = read(low);
    const std::string high_text = read(high);
    status->Update(reader.status());
    return std::tie(low_text, a.key) < std::tie(high_text, b.key);
  }
  return std::tie(low.number, low.text, a.key) <
         std::tie(high.number, high.text, b.key);
}

void SortedKeys::Add(const etcd::KeyValueView& kv, size_t bytes) {
  Item item{.key = std::string(kv.key), .bytes = bytes};
  ValueReader reader;
  switch (target_) {
    case etcd::SortTarget::kKey:
      item.text = item.key;
      break;
    case etcd::SortTarget::kValue:
      item.text = reader.Read(kv.value);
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
  status_->Update(reader.status());
  if (!status_->ok()) return;
  const auto [added, is_new] = items_.insert(std::move(item));
  if (!status_->ok()) return;
  DISTDB_CHECK(is_new, "a range has each key once");
  if (is_full() && target_ == etcd::SortTarget::kValue &&
      kv.value.is_stored() && kv.value.size() > kHeadBytes) {
    added->whole = kv.value.stored();
    added->text.resize(kHeadBytes);
    added->text.shrink_to_fit();
  }
  memory_bytes_ += added->MemoryBytes();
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
