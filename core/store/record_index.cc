#include "core/store/record_index.h"

#include <utility>

#include "core/check.h"
#include "core/knob.h"

namespace distdb {
namespace {

// A table with so many places per key is made anew, unless it is small.
constexpr size_t kShrinksAt = 16;
constexpr size_t kSmallTable = 64;

}  // namespace

void RecordIndex::Split() {
  tables_.resize(kTables);
  for (EntryRecord* const record : std::exchange(small_, Table()))
    Insert(record);
}

void RecordIndex::Insert(EntryRecord* record) {
  if (small_.size() >= Lowered(Knob::kUnsplitIndexKeys, kSplitAt)) Split();
  const Hashed hashed(record->key());
  bool is_new = false;
  TableOf(hashed).lazy_emplace(hashed, [&](const auto& construct) {
    construct(record);
    is_new = true;
  });
  DISTDB_CHECK(is_new, "a key has one record");
}

void RecordIndex::Erase(absl::string_view key) {
  const Hashed hashed(key);
  Table& table = TableOf(hashed);
  table.erase(hashed);
  if (table.capacity() > kSmallTable &&
      table.capacity() / kShrinksAt > table.size())
    table.rehash(0);
}

void RecordIndex::Reserve(size_t keys) {
  if (tables_.empty() && keys <= Lowered(Knob::kUnsplitIndexKeys, kSplitAt))
    return small_.reserve(keys);
  if (tables_.empty()) Split();
  for (Table& table : tables_) table.reserve(keys / kTables);
}

}  // namespace distdb
