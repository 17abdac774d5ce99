#include "core/store/entry_record.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <new>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "core/log/crc32c.h"
#include "core/store/varint.h"

namespace distdb {
namespace {

// Not worth another allocation.
constexpr size_t kRoomLeft = 64;
// Of a long value, each has a checksum.
constexpr size_t kBlockBytes = 4096;

// The sizes that allocators have: multiples of 16 up to 128, and then four to each power of 2.
size_t RoundUp(size_t bytes) {
  constexpr size_t kQuantum = 16;
  constexpr size_t kFine = 128;
  const size_t step = bytes <= kFine ? kQuantum : std::bit_ceil(bytes) / 8;
  return (bytes + step - 1) / step * step;
}

// A lineage grows with the first updates. With this room for it, they seldom need a new record,
// which takes a search of the ordered keys.
size_t RoomOfLineage(size_t size) {
  constexpr size_t kUsualBytes = 12;
  return size == 0 ? 0 : std::max(size, kUsualBytes);
}

// A lineage as varints. Most keys were created not long before their last write.
class PackedLineage {
 public:
  explicit PackedLineage(const std::optional<Lineage>& lineage) {
    if (!lineage.has_value()) return;
    char* to = bytes_ + 1;
    WriteVarint(lineage->mod_revision, to);
    WriteVarint(lineage->mod_revision - lineage->create_revision, to);
    WriteVarint(lineage->version, to);
    WriteVarint(static_cast<uint64_t>(lineage->lease), to);
    size_ = static_cast<size_t>(to - bytes_);
    bytes_[0] = static_cast<char>(size_);
  }

  size_t size() const { return size_; }
  void CopyTo(char* to) const { std::memcpy(to, bytes_, size_); }

  static Lineage Read(const char* from) {
    ++from;
    Lineage lineage;
    lineage.mod_revision = ReadVarint(from);
    lineage.create_revision = lineage.mod_revision - ReadVarint(from);
    lineage.version = ReadVarint(from);
    lineage.lease = static_cast<int64_t>(ReadVarint(from));
    return lineage;
  }

 private:
  size_t size_ = 0;
  char bytes_[1 + 4 * kVarintBytesMax];
};

}  // namespace

uint32_t ExtendByHandle(uint32_t crc, const Value& value) {
  return ExtendCrc32c(crc, {reinterpret_cast<const char*>(value.shared()),
                            offsetof(Value::Shared, holders)});
}

size_t EntryRecord::Room(size_t key_size, size_t lineage_size,
                         const Entry& entry) {
  return RoundUp(sizeof(EntryRecord) +
                 (entry.expires_at == kNoExpiry ? 0 : sizeof(int64_t)) +
                 RoomOfLineage(lineage_size) + key_size +
                 (entry.value.is_stored() ? sizeof(Value)
                  : IsLong(entry)         ? sizeof(std::string)
                                          : entry.value.size()));
}

size_t EntryRecord::Room() const {
  const char* const end =
      LineageAt() + RoomOfLineage(static_cast<size_t>(KeyAt() - LineageAt())) +
      key_size_ + (is_long_ ? 0 : value_word_);
  return RoundUp(
      static_cast<size_t>(end - reinterpret_cast<const char*>(this)));
}

EntryRecord* EntryRecord::New(absl::string_view key, const Entry& entry) {
  DISTDB_CHECK(key.size() < size_t{1} << 24, "the key's size fits its field");
  const PackedLineage lineage(entry.lineage);
  void* const room = ::operator new(Room(key.size(), lineage.size(), entry));
  auto* const record = new (room) EntryRecord();
  record->key_size_ = static_cast<uint32_t>(key.size());
  record->is_long_ = IsLong(entry);
  record->is_stored_ = entry.value.is_stored();
  record->expires_ = entry.expires_at != kNoExpiry;
  record->has_lineage_ = entry.lineage.has_value();
  if (record->is_long_) new (record->LongAt()) std::string();
  if (record->is_stored_) new (record->StoredAt()) Value();
  lineage.CopyTo(const_cast<char*>(record->LineageAt()));
  std::memcpy(const_cast<char*>(record->KeyAt()), key.data(), key.size());
  record->Fill(entry);
  record->checksum_ = record->ComputeChecksum();
  return record;
}

void EntryRecord::Delete(EntryRecord* record) {
  if (record->is_long_) std::destroy_at(record->LongAt());
  if (record->is_stored_) std::destroy_at(record->StoredAt());
  ::operator delete(record);
}

void EntryRecord::Fill(const Entry& entry) {
  timestamp_ = entry.version.timestamp;
  seq_ = entry.version.seq;
  origin_ = entry.version.origin.value() % kOriginsEnd;
  index_ = entry.version.index % kIndexesEnd;
  deleted_ = entry.deleted;
  if (expires_) {
    std::memcpy(ExpiryAt(), &entry.expires_at, sizeof(entry.expires_at));
  }
  if (is_stored_) {
    *StoredAt() = entry.value.stored();
    return;
  }
  const absl::string_view bytes = entry.value.inline_bytes();
  if (is_long_) {
    std::string& value = *LongAt();
    // It has changed in its place.
    if (value.data() == bytes.data()) return;
    // A string that is assigned less keeps the room of what it had, and one that is
    // assigned more may take twice as much.
    const size_t room = value.capacity();
    if (room < bytes.size() || room > bytes.size() + kRoomLeft) {
      std::string(bytes).swap(value);
    } else {
      value.assign(bytes.data(), bytes.size());
    }
    value_word_ = SumOfLong(value, 0, value.size());
    return;
  }
  std::memmove(const_cast<char*>(KeyAt()) + key_size_, bytes.data(),
               bytes.size());
  value_word_ = static_cast<uint32_t>(bytes.size());
}

uint32_t EntryRecord::SumOfLong(absl::string_view value, size_t from,
                                size_t to) {
  uint32_t sum = 0;
  for (size_t block = from / kBlockBytes;
       block * kBlockBytes < std::min(to, value.size()); ++block) {
    // Its place counts, too.
    sum += ExtendCrc32c(static_cast<uint32_t>(block),
                        value.substr(block * kBlockBytes, kBlockBytes));
  }
  return sum;
}

uint32_t EntryRecord::ComputeChecksum() const {
  const auto between = [](const void* begin, const char* end) {
    const char* const from = static_cast<const char*>(begin);
    return absl::string_view(from, static_cast<size_t>(end - from));
  };
  if (!is_long_ && !is_stored_) {
    return Crc32c(between(&value_word_, KeyAt() + key_size_ + value_word_));
  }
  // Where the string lies is its own matter.
  const uint32_t head =
      Crc32c(between(&value_word_, reinterpret_cast<const char*>(LongAt())));
  const uint32_t crc =
      ExtendCrc32c(head, between(LineageAt(), KeyAt() + key_size_));
  return is_stored_ ? ExtendByHandle(crc, *StoredAt()) : crc;
}

Entry EntryRecord::entry() const {
  Entry entry{.version = {timestamp_, NodeId(origin_), seq_, index_},
              .deleted = deleted_ != 0,
              .value = value()};
  if (expires_) {
    std::memcpy(&entry.expires_at, ExpiryAt(), sizeof(entry.expires_at));
  }
  if (has_lineage_) entry.lineage = PackedLineage::Read(LineageAt());
  return entry;
}

void EntryRecord::Check() const {
  DISTDB_CHECK(checksum_ == ComputeChecksum(), kMemoryHolds);
}

void EntryRecord::CheckLong() const {
  if (!is_long_) return;
  const std::string& value = *LongAt();
  DISTDB_CHECK(value_word_ == SumOfLong(value, 0, value.size()), kMemoryHolds);
}

bool EntryRecord::Assign(const Entry& next) {
  const PackedLineage lineage(next.lineage);
  const auto lineage_size = static_cast<size_t>(KeyAt() - LineageAt());
  const bool moves_key = lineage.size() != lineage_size;
  // The key would overwrite the value that follows it.
  const bool keeps_value =
      next.value.inline_bytes().data() == KeyAt() + key_size_;
  if (IsLong(next) != is_long_ || next.value.is_stored() != is_stored_ ||
      (next.expires_at != kNoExpiry) != expires_ ||
      next.lineage.has_value() != has_lineage_ || (moves_key && keeps_value) ||
      Room(key_size_, lineage.size(), next) != Room()) {
    return false;
  }
  if (moves_key)
    std::memmove(const_cast<char*>(LineageAt()) + lineage.size(), KeyAt(),
                 key_size_);
  lineage.CopyTo(const_cast<char*>(LineageAt()));
  Fill(next);
  checksum_ = ComputeChecksum();
  return true;
}

}  // namespace distdb
