// Chain: the digests of a log, by index. That of an entry covers all before it, so it names
// the log up to there.
//
// It goes further back than the entries that are in memory: others may speak of places where
// they were some time ago.

#ifndef DISTDB_CORE_ORDERED_CHAIN_H_
#define DISTDB_CORE_ORDERED_CHAIN_H_

#include <algorithm>
#include <cstddef>
#include <deque>

#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/ordered/choice.h"

namespace distdb::ordered {

class Chain {
 public:
  // Behind a place, and without one before it.
  void Begin(const Place& base) {
    base_ = base;
    links_.clear();
  }

  Index base() const { return base_.index; }
  Index last() const { return base_.index + links_.size(); }
  // Null where it is not known.
  const Digest* At(Index index) const {
    if (index == base_.index) return &base_.digest;
    if (index < base_.index || index > last()) return nullptr;
    return &links_[index - base_.index - 1].digest;
  }
  // Requires that it is known.
  Place PlaceAt(Index index) const {
    const Digest* const digest = At(index);
    DISTDB_CHECK(digest != nullptr, "a place is one of the chain");
    return {index, *digest};
  }
  bool Has(const Place& place) const {
    const Digest* const digest = At(place.index);
    return digest != nullptr && *digest == place.digest;
  }
  // The own digest of an entry. Requires base() < index <= last().
  const Digest& ContentAt(Index index) const {
    return links_[index - base_.index - 1].content;
  }

  // `digest` covers `content` and all before it.
  void Append(const Digest& content, const Digest& digest) {
    links_.push_back({content, digest});
  }
  void Cut(Index from) {
    while (last() >= from && !links_.empty()) links_.pop_back();
  }
  // Forgets the digests before `index`.
  void Trim(Index index) {
    while (base_.index < index && !links_.empty()) {
      base_ = {base_.index + 1, links_.front().digest};
      links_.pop_front();
    }
  }

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(base_, links_);
  }

 private:
  struct Link {
    Digest content;
    Digest digest;

    template <typename Archive>
    void Fields(Archive& archive) {
      archive(content, digest);
    }
  };

  Place base_;
  std::deque<Link> links_;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_CHAIN_H_
