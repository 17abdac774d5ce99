// EntryMap: the store's entries, in the order of their keys, and found quickly.
//
// Keys that are there, which is what most writes and all reads are after, are
// looked up in a hash table of pointers: one or two cache misses, where a
// descent through the ordered set takes one or two per level. Where keys come in
// order, as from a snapshot, a new one takes no descent at all.
//
// Per key, beside its record (entry_record.h), some 24 bytes.

#ifndef DISTDB_CORE_STORE_ENTRY_MAP_H_
#define DISTDB_CORE_STORE_ENTRY_MAP_H_

#include <cstddef>
#include <iterator>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/btree_set.h"
#include "absl/strings/string_view.h"
#include "core/store/entry.h"
#include "core/store/entry_record.h"
#include "core/store/rank_index.h"
#include "core/store/record_index.h"

namespace distdb {

class EntryMap {
 public:
  // Valid until the entry changes.
  struct Item {
    absl::string_view key;
    Entry entry;

    friend bool operator==(const Item&, const Item&) = default;
  };

 private:
  static absl::string_view KeyOf(absl::string_view key) { return key; }
  static absl::string_view KeyOf(const EntryRecord* record) {
    return record->key();
  }
  struct KeyLess {
    using is_transparent = void;
    template <typename A, typename B>
    bool operator()(const A& a, const B& b) const {
      return KeyOf(a) < KeyOf(b);
    }
  };
  using Ordered = absl::btree_set<EntryRecord*, KeyLess>;

 public:
  // Over the items in key order; valid until one is added or erased.
  class const_iterator {
   public:
    // An item that is made when it is asked for.
    class Arrow {
     public:
      explicit Arrow(const Item& item) : item_(item) {}
      const Item* operator->() const { return &item_; }

     private:
      Item item_;
    };
    using iterator_category = std::bidirectional_iterator_tag;
    using value_type = Item;
    using difference_type = std::ptrdiff_t;
    using pointer = Arrow;
    using reference = Item;

    const_iterator() = default;
    Item operator*() const {
      (*it_)->Check();
      return {(*it_)->key(), (*it_)->entry()};
    }
    Arrow operator->() const { return Arrow(**this); }
    // Without the rest of the item.
    absl::string_view key() const { return (*it_)->key(); }
    // To be called before all of a long value is read (entry_record.h).
    void CheckLong() const { (*it_)->CheckLong(); }
    const_iterator& operator++() {
      ++it_;
      return *this;
    }
    const_iterator operator++(int) { return const_iterator(it_++); }
    const_iterator& operator--() {
      --it_;
      return *this;
    }
    const_iterator operator--(int) { return const_iterator(it_--); }
    friend bool operator==(const const_iterator& a, const const_iterator& b) {
      return a.it_ == b.it_;
    }

   private:
    friend class EntryMap;
    explicit const_iterator(Ordered::const_iterator it) : it_(it) {}

    Ordered::const_iterator it_;
  };
  using value_type = Item;

  // Where a key is, or would be. Valid until another key is added or erased.
  class Place {
   public:
    bool is_empty() const { return record_ == nullptr; }
    // What is to be overwritten. Its value is to be read only after a Check.
    Entry entry() const { return (*record_)->entry(); }
    void Check() const {
      (*record_)->Check();
      (*record_)->CheckLong();
    }
    const std::string* long_value() const { return (*record_)->long_value(); }
    // See EntryRecord::ChangeLong. To be followed by a Set of that value.
    template <typename Function>
    void ChangeLong(size_t from, size_t to, Function change) const {
      (*record_)->ChangeLong(from, to, change);
    }

   private:
    friend class EntryMap;
    EntryRecord** record_ = nullptr;
  };

  EntryMap() = default;
  ~EntryMap();
  EntryMap(EntryMap&& other) noexcept { *this = std::move(other); }
  EntryMap& operator=(EntryMap&& other) noexcept;
  EntryMap(const EntryMap& other);
  EntryMap& operator=(const EntryMap& other);

  size_t size() const { return ordered_.size(); }
  bool empty() const { return ordered_.empty(); }
  const_iterator begin() const { return const_iterator(ordered_.begin()); }
  const_iterator end() const { return const_iterator(ordered_.end()); }
  // The first key that is not less than `key`, or that is greater.
  const_iterator lower_bound(absl::string_view key) const {
    return const_iterator(ordered_.lower_bound(key));
  }
  const_iterator upper_bound(absl::string_view key) const {
    return const_iterator(ordered_.upper_bound(key));
  }

  // From now on it can tell ranks. That slows down adding and erasing keys a little.
  void KeepRanks();
  // How many keys are less than `key`. Requires KeepRanks.
  size_t Rank(absl::string_view key) const;

  // Brings near what a look at `key` will touch first; changes nothing.
  void Prefetch(absl::string_view key) const { index_.Prefetch(key); }

  // Null where there is none.
  EntryPtr Find(absl::string_view key) const;
  // The same, of which no long value is read.
  EntryPtr Peek(absl::string_view key) const;
  // With the map's own copy of the key.
  std::optional<Item> FindItem(absl::string_view key) const;

  Place Look(absl::string_view key);
  // Gives the key this entry, anew or in place of its own. `place` is where it is.
  void Set(Place place, absl::string_view key, const Entry& entry);
  void Set(absl::string_view key, const Entry& entry) {
    Set(Look(key), key, entry);
  }

  void Erase(absl::string_view key);

  // Of all entries: maps with the same ones have the same.
  uint64_t checksum() const { return checksum_; }

  // For many keys at once, most of them in order. Until EndFill there are only Look and
  // Set: the hash table is made then, of the size that it needs.
  void BeginFill();
  void EndFill();
  bool is_filling() const { return fill_at_.has_value(); }

  // Frees so many items, of a map that nobody looks at any more.
  void Free(size_t count);

  friend bool operator==(const EntryMap& a, const EntryMap& b);

 private:
  void Add(absl::string_view key, const Entry& entry);
  void AddRank(absl::string_view key);

  Ordered ordered_;    // Owns the records.
  RecordIndex index_;  // Of all of them, but for those of a fill that goes on.
  std::optional<RankIndex> ranks_;
  std::optional<Ordered::iterator>
      fill_at_;  // Where the next key probably goes.
  uint64_t checksum_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_ENTRY_MAP_H_
