// RecordIndex: finds a record by its key, in constant time. It does not own the records.

#ifndef DISTDB_CORE_STORE_RECORD_INDEX_H_
#define DISTDB_CORE_STORE_RECORD_INDEX_H_

#include <cstddef>

#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/store/entry_record.h"
#include "core/store/split_set.h"

namespace distdb {

class RecordIndex {
  struct HashOf {
    size_t operator()(const EntryRecord* record) const {
      return HashOfKey(record->key());
    }
  };
  struct HasKey {
    bool operator()(const EntryRecord* record) const {
      return record->key() == key;
    }
    absl::string_view key;
  };
  using Set = SplitSet<EntryRecord*, HashOf>;

 public:
  static constexpr size_t kSplitAt = Set::kSplitAt;

  // Null if there is none. Valid until the next insertion or erasure.
  EntryRecord* const* Find(absl::string_view key) const {
    return set_.Find(HashOfKey(key), HasKey{key});
  }
  void Prefetch(absl::string_view key) const { set_.Prefetch(HashOfKey(key)); }

  // Requires that its key is not there.
  void Insert(EntryRecord* record) {
    const auto* const other =
        set_.Insert(HashOf()(record), HasKey{record->key()}, record);
    DISTDB_CHECK(other == nullptr, "a key has one record");
  }
  void Erase(absl::string_view key) { set_.Erase(HashOfKey(key), HasKey{key}); }
  // Makes room for so many keys in all.
  void Reserve(size_t keys) { set_.Reserve(keys); }

 private:
  Set set_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_RECORD_INDEX_H_
