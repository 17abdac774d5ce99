// Draft: a suffix of another node's log, held beside the local log.
//
// Fetched entries wait in a draft until their last digest proves them. The log
// of a proposed view stays in one, also on disk, until that view is installed:
// until then this node must keep what it accepted in the old view.

#ifndef DISTDB_CORE_ORDERED_DRAFT_H_
#define DISTDB_CORE_ORDERED_DRAFT_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "core/base/digest.h"
#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/consensus/log.h"
#include "core/ordered/chain.h"
#include "core/ordered/choice.h"

namespace distdb::ordered {

struct Draft {
  struct Item {
    sequence::Entry entry;
    Digest content;       // The digest of the entry alone.
    Digest digest;        // The digest of the log that ends with it.
    uint64_t record = 0;  // The number of its record; 0 until it is written.
    Token token;          // Set once that record is durable.

    void Fields(auto& archive) {
      archive(entry, content, digest, record, token);
    }
  };

  Index last() const { return fork.index + items.size(); }
  Place LastPlace() const {
    return items.empty() ? fork : Place{last(), items.back().digest};
  }
  // Requires fork.index < index <= last().
  const Item& At(Index index) const { return items[index - fork.index - 1]; }
  // Whether the draft leads from the local log to `head`. It no longer does once
  // the local log is truncated before the fork.
  bool Connects(const Chain& chain, const Place& head) const {
    return LastPlace() == head &&
           (fork.index < chain.base() || chain.Has(fork));
  }
  // Whether it has a different entry at that index.
  bool Contradicts(const Place& place) const {
    return fork.index < place.index && place.index <= last() &&
           At(place.index).digest != place.digest;
  }
  size_t BytesAfter(Index index) const {
    size_t bytes = 0;
    for (Index at = std::max(index, fork.index); at < last(); ++at) {
      bytes += At(at + 1).entry.payload.size();
    }
    return bytes;
  }

  // Moves the fork forward, over entries that the local log keeps.
  void SkipTo(Index index) {
    while (fork.index < index && !items.empty()) {
      fork = {fork.index + 1, items.front().digest};
      items.pop_front();
    }
  }
  // Items are written in order and all at once, so their records are sorted.
  void NoteDurable(uint64_t record, Token token) {
    const auto item = std::lower_bound(
        items.begin(), items.end(), record,
        [](const Item& each, uint64_t number) { return each.record < number; });
    if (item != items.end() && item->record == record) item->token = token;
  }

  void Fields(auto& archive) { archive(fork, items, sessions); }

  Place fork;  // The items follow this entry of the local log.
  std::deque<Item> items;
  std::vector<sequence::Session> sessions;  // As of the last item.
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_DRAFT_H_
