// EntryRecord: a key and its entry in one allocation, of just the size that they need.
//
//   checksum  version  sizes and flags  [expires_at]  [std::string | Value]  [lineage]  key  value
//
// Most keys take 32 bytes beside their texts. Only a key that expires, or is part of a
// history, takes room for that: 8 bytes, and some 12. A value of kLongBytes or more has a
// string of its own, so that it can grow in its place. Of a stored value there is only the handle.
//
// Memory may rot, and data stay in it for months. So who reads an entry has it compared with
// its checksum first, and DISTDB_CHECK fails with kMemoryHolds where it is something else:
// the log has the data still.

#ifndef DISTDB_CORE_STORE_ENTRY_RECORD_H_
#define DISTDB_CORE_STORE_ENTRY_RECORD_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "core/store/entry.h"

namespace distdb {

inline constexpr char kMemoryHolds[] =
    "the memory of this machine holds what was written there";

// Goes on from `crc` over what names the value, which is the same at each node.
uint32_t ExtendByHandle(uint32_t crc, const Value& value);

class EntryRecord {
 public:
  static constexpr size_t kLongBytes = 1024;
  // Larger numbers are in no version that a node has made.
  static constexpr uint32_t kOriginsEnd = 1 << 12;
  static constexpr uint32_t kIndexesEnd = 1 << 20;
  static bool HasRoomFor(const Version& version) {
    return version.origin.value() < kOriginsEnd && version.index < kIndexesEnd;
  }

  // To be given back by Delete. `entry` may be of another record.
  static EntryRecord* New(absl::string_view key, const Entry& entry);
  static void Delete(EntryRecord* record);

  EntryRecord(const EntryRecord&) = delete;
  EntryRecord& operator=(const EntryRecord&) = delete;

  absl::string_view key() const { return {KeyAt(), key_size_}; }
  ValueView value() const {
    if (is_stored_) return *StoredAt();
    if (is_long_) return *LongAt();
    return absl::string_view(KeyAt() + key_size_, value_word_);
  }
  // Valid until the record changes.
  Entry entry() const;
  // To be called before any of that is read, but for a long value.
  void Check() const;
  // The same before all of a long value is.
  void CheckLong() const;
  // Of all that it says. The same at each node that has the same entry.
  uint32_t checksum() const { return checksum_; }

  // Takes the entry in the place of its own, if it has just as much room as that needs.
  // False: make another record. `entry` may be its own.
  bool Assign(const Entry& entry);
  // A value of kLongBytes or more; else null.
  const std::string* long_value() const {
    return is_long_ ? LongAt() : nullptr;
  }
  // Changes a long value in its place: no more than the bytes from `from` on, and before
  // `to`. Takes time for these alone. Requires an Assign, or the end of the record.
  template <typename Function>
  void ChangeLong(size_t from, size_t to, Function change) {
    std::string& value = *LongAt();
    value_word_ -= SumOfLong(value, from, to);
    change(value);
    value_word_ += SumOfLong(value, from, to);
  }

 private:
  EntryRecord() = default;

  static bool IsLong(const Entry& entry) {
    return entry.value.inline_bytes().size() >= kLongBytes;
  }
  // What the allocator gives for such an entry.
  static size_t Room(size_t key_size, size_t lineage_size, const Entry& entry);

  // The same of its own.
  size_t Room() const;

  // All but the lineage.
  void Fill(const Entry& entry);
  uint32_t ComputeChecksum() const;
  // Of the blocks in which these bytes are. Those of parts add up to that of the whole.
  static uint32_t SumOfLong(absl::string_view value, size_t from, size_t to);
  // What is only there where the flags say so.
  char* ExpiryAt() { return reinterpret_cast<char*>(this + 1); }
  const char* ExpiryAt() const {
    return reinterpret_cast<const char*>(this + 1);
  }
  std::string* LongAt() const {
    return reinterpret_cast<std::string*>(
        const_cast<char*>(ExpiryAt() + (expires_ ? sizeof(int64_t) : 0)));
  }
  Value* StoredAt() const { return reinterpret_cast<Value*>(LongAt()); }
  // Its first byte says how long it is.
  const char* LineageAt() const {
    return reinterpret_cast<const char*>(LongAt()) +
           (is_long_ ? sizeof(std::string) : 0) +
           (is_stored_ ? sizeof(Value) : 0);
  }
  const char* KeyAt() const {
    return LineageAt() +
           (has_lineage_ ? static_cast<uint8_t>(*LineageAt()) : 0);
  }

  uint32_t checksum_ = 0;  // Of all that follows.
  uint32_t value_word_ =
      0;  // The size of an inline value; of a long one, its sum.
  // The version, without its gaps.
  Timestamp timestamp_;
  Seq seq_;
  uint32_t origin_ : 12 = 0;
  uint32_t index_ : 20 = 0;
  uint32_t key_size_ : 24 = 0;
  uint32_t deleted_ : 1 = 0;
  uint32_t expires_ : 1 = 0;
  uint32_t has_lineage_ : 1 = 0;
  uint32_t is_long_ : 1 = 0;
  uint32_t is_stored_ : 1 = 0;
  uint32_t rest_ : 3 =
      0;  // So that the checksum is of no bit that nobody sets.
};

static_assert(sizeof(EntryRecord) == 32);

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_ENTRY_RECORD_H_
