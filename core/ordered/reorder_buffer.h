// ReorderBuffer: the leader's entries that cannot be appended yet.
//
// They follow a gap, or a full window. Without them, a node that has fetched the gap would lack
// what was ordered meanwhile, and fetch again for as long as clients write.
//
// When it is full, the lowest entry goes: the next fetch covers that one first.

#ifndef DISTDB_CORE_ORDERED_REORDER_BUFFER_H_
#define DISTDB_CORE_ORDERED_REORDER_BUFFER_H_

#include <cstddef>
#include <map>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "core/base/knob.h"
#include "core/config.h"
#include "core/consensus/index.h"
#include "core/ordered/limits.h"
#include "core/protocol/message.h"

namespace distdb::ordered {

class ReorderBuffer {
 public:
  size_t size() const { return orders_.size(); }
  size_t bytes() const { return bytes_; }

  void Add(Index index, const Message& order, const Config& config) {
    if (!orders_.emplace(index, order).second) return;
    bytes_ += order.payload.size();
    while (size() > Lowered(Knob::kReorderedEntries, kReorderEntriesMax) ||
           bytes_ > ReorderBytesMax(config))
      PopLowest();
  }

  // Also drops the entries before `index`.
  std::optional<Message> Take(Index index) {
    while (!orders_.empty() && orders_.begin()->first < index) PopLowest();
    if (orders_.empty() || orders_.begin()->first > index) return std::nullopt;
    return PopLowest();
  }

  void Fields(auto& archive) { archive(orders_, bytes_); }

 private:
  Message PopLowest() {
    DISTDB_CHECK(!orders_.empty(), "only buffered entries are counted");
    Message order = std::move(orders_.extract(orders_.begin()).mapped());
    bytes_ -= order.payload.size();
    return order;
  }

  std::map<Index, Message> orders_;
  size_t bytes_ = 0;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_REORDER_BUFFER_H_
