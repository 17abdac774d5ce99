#include "core/store/packed_changes.h"

#include <algorithm>
#include <new>

#include "absl/types/span.h"
#include "core/base/check.h"
#include "core/log/crc32c.h"
#include "core/store/entry_record.h"
#include "core/store/varint.h"

namespace distdb {
namespace {

// A change's checksum is the exclusive or of this, its next distance and DeletesChecksum. So those
// two can change without computing it anew, which would hide earlier corruption.
uint32_t FixedChecksum(absl::Span<const uint64_t> numbers,
                       absl::string_view key) {
  return ExtendCrc32c(Crc32c({reinterpret_cast<const char*>(numbers.data()),
                              numbers.size() * sizeof(uint64_t)}),
                      key);
}

uint32_t DeletesChecksum(bool deletes) { return deletes ? 0x9E3779B9 : 0; }

uint32_t ValueChecksum(const ValueView& value) {
  return value.is_stored() ? ExtendByHandle(0, value.stored())
                           : Crc32c(value.inline_bytes());
}

// Times may go back. This keeps a small negative difference short.
uint64_t ToZigZag(uint64_t delta) { return (delta << 1) ^ -(delta >> 63); }
uint64_t FromZigZag(uint64_t code) { return (code >> 1) ^ -(code & 1); }

}  // namespace

void KeyChange::CheckValue() const {
  if (!before.has_value()) return;
  DISTDB_CHECK(value_checksum == ValueChecksum(before->value), kMemoryHolds);
}

// The bytes follow it.
struct PackedChanges::SharedBytes::Head {
  uint32_t holders;
  uint32_t size;
};

PackedChanges::SharedBytes::SharedBytes(absl::string_view bytes) {
  if (bytes.empty()) return;
  head_ = new (::operator new(sizeof(Head) + bytes.size()))
      Head{.holders = 1, .size = static_cast<uint32_t>(bytes.size())};
  std::copy(bytes.begin(), bytes.end(), reinterpret_cast<char*>(head_ + 1));
}

PackedChanges::SharedBytes::SharedBytes(const SharedBytes& other)
    : head_(other.head_) {
  if (head_ != nullptr) ++head_->holders;
}

PackedChanges::SharedBytes::~SharedBytes() {
  if (head_ != nullptr && --head_->holders == 0) ::operator delete(head_);
}

absl::string_view PackedChanges::SharedBytes::view() const {
  if (head_ == nullptr) return "";
  return {reinterpret_cast<const char*>(head_ + 1), head_->size};
}

uint64_t PackedChanges::Block::Hold(const ValueView& value) {
  if (value.is_stored()) {
    stored_values.reserve(kBlockSize);
    stored_values.push_back(value.stored());
    return 2 * stored_values.size() - 1;
  }
  inline_values.reserve(kBlockSize);
  inline_values.emplace_back(value.inline_bytes());
  return 2 * inline_values.size();
}

void PackedChanges::Block::Pack(size_t index, const Numbers& numbers) {
  if (varints.empty()) std::copy_n(numbers.begin(), base.size(), base.begin());
  char bytes[kFields * kVarintBytesMax];
  static_assert(kBlockSize * sizeof(bytes) <= UINT16_MAX);
  char* to = bytes;
  const size_t last = numbers[kValueSlot] == 0 ? kValueSlot : kValueChecksum;
  for (size_t i = 0; i < base.size(); ++i)
    WriteVarint(ToZigZag(numbers[i] - base[i]), to);
  for (size_t i = base.size(); i <= last; ++i) WriteVarint(numbers[i], to);
  starts[index] = static_cast<uint16_t>(varints.size());
  varints.append(bytes, static_cast<size_t>(to - bytes));
  if (index + 1 < kBlockSize) return;
  varints.shrink_to_fit();
  stored_values.shrink_to_fit();
  inline_values.shrink_to_fit();
}

inline PackedChanges::Numbers PackedChanges::Block::Unpack(size_t index,
                                                           Field last) const {
  Numbers numbers = {};
  const char* from = varints.data() + starts[index];
#pragma GCC unroll 16
  for (size_t i = 0; i < kFields; ++i) {
    // The string's final zero byte ends even a corrupted varint.
    DISTDB_CHECK(from < varints.data() + varints.size(), kMemoryHolds);
    const uint64_t code = ReadVarint(from);
    numbers[i] = i < base.size() ? base[i] + FromZigZag(code) : code;
    if (i == last || (i == kValueSlot && code == 0)) break;
  }
  return numbers;
}

inline size_t PackedChanges::LinkIndex(uint64_t number) const {
  DISTDB_CHECK(number - first_ < links_.size(), kMemoryHolds);
  return number - first_;
}

inline size_t PackedChanges::BlockIndex(uint64_t number) const {
  return (first_ % kBlockSize + LinkIndex(number)) / kBlockSize;
}

uint64_t PackedChanges::FieldOf(uint64_t number, Field field) const {
  return blocks_[BlockIndex(number)].Unpack(number % kBlockSize, field)[field];
}

absl::string_view PackedChanges::KeyOf(uint64_t number) const {
  return links_[LinkIndex(number)].key.view();
}

Revision PackedChanges::RevisionOf(uint64_t number) const {
  return FieldOf(number, kRevision);
}

uint64_t PackedChanges::OffsetOf(uint64_t number) const {
  return FieldOf(number, kOffset);
}

int64_t PackedChanges::TimeOf(uint64_t number) const {
  return static_cast<int64_t>(FieldOf(number, kTime));
}

KeyChange PackedChanges::At(uint64_t number) const {
  const Link& link = links_[LinkIndex(number)];
  const absl::string_view key = link.key.view();
  const Block& block = blocks_[BlockIndex(number)];
  const Numbers numbers = block.Unpack(number % kBlockSize, kValueChecksum);
  const bool deletes = block.deletes[number % kBlockSize];
  DISTDB_CHECK(link.checksum == (FixedChecksum(numbers, key) ^
                                 link.next_distance ^ DeletesChecksum(deletes)),
               kMemoryHolds);
  const uint64_t back = numbers[kPreviousDistance];
  KeyChange change{
      .revision = numbers[kRevision],
      .key = key,
      .deletes = deletes,
      .previous = back == 0 ? 0 : number - back,
      .next = link.next_distance == 0 ? 0 : number + link.next_distance,
      .offset = numbers[kOffset],
      .heap_offset = numbers[kHeapOffset],
      .snapshot_offset = numbers[kSnapshotOffset],
      .time = static_cast<int64_t>(numbers[kTime])};
  const uint64_t slot = numbers[kValueSlot];
  if (slot == 0) return change;
  const ValueView value =
      slot % 2 == 1 ? ValueView(block.stored_values[slot / 2])
                    : ValueView(block.inline_values[slot / 2 - 1].view());
  const Revision modified = change.revision - numbers[kModAge];
  change.before = {value,
                   {.create_revision = modified - numbers[kCreateAge],
                    .mod_revision = modified,
                    .version = numbers[kVersion],
                    .lease = static_cast<int64_t>(numbers[kLease])}};
  change.had_expiry = static_cast<HadExpiry>(numbers[kHadExpiry]);
  if (!block.freed[number % kBlockSize])
    change.value_checksum = static_cast<uint32_t>(numbers[kValueChecksum]);
  return change;
}

void PackedChanges::PushBack(const KeyChange& change) {
  const uint64_t number = end();
  const size_t index = number % kBlockSize;
  if (blocks_.empty() || index == 0) blocks_.emplace_back();
  Block& block = blocks_.back();
  const uint64_t back = change.previous == 0 ? 0 : number - change.previous;
  Numbers numbers = {change.revision,        static_cast<uint64_t>(change.time),
                     change.offset,          change.heap_offset,
                     change.snapshot_offset, back};
  if (change.before.has_value()) {
    const auto& [value, lineage] = *change.before;
    numbers[kValueSlot] = block.Hold(value);
    numbers[kModAge] = change.revision - lineage.mod_revision;
    numbers[kCreateAge] = lineage.mod_revision - lineage.create_revision;
    numbers[kVersion] = lineage.version;
    numbers[kLease] = static_cast<uint64_t>(lineage.lease);
    numbers[kHadExpiry] = static_cast<uint64_t>(change.had_expiry);
    numbers[kValueChecksum] = ValueChecksum(value);
  }
  block.Pack(index, numbers);
  block.deletes[index] = change.deletes;
  const uint32_t checksum =
      FixedChecksum(numbers, change.key) ^ DeletesChecksum(change.deletes);
  if (change.previous < first_) {
    links_.push_back({.key = SharedBytes(change.key), .checksum = checksum});
    return;
  }
  DISTDB_CHECK(back <= UINT32_MAX, "fewer than 2^32 changes are in memory");
  Link& previous = links_[LinkIndex(change.previous)];
  DISTDB_CHECK(previous.next_distance == 0, kMemoryHolds);
  previous.next_distance = static_cast<uint32_t>(back);
  previous.checksum ^= previous.next_distance;
  links_.push_back({.key = previous.key, .checksum = checksum});
}

void PackedChanges::PopFront() {
  FreeValue(first_);
  links_.pop_front();
  if (++first_ % kBlockSize == 0) blocks_.pop_front();
}

void PackedChanges::SetDeletes(uint64_t number, bool deletes) {
  links_[LinkIndex(number)].checksum ^=
      DeletesChecksum(At(number).deletes != deletes);
  blocks_[BlockIndex(number)].deletes[number % kBlockSize] = deletes;
}

void PackedChanges::FreeValue(uint64_t number) {
  const uint64_t slot = FieldOf(number, kValueSlot);
  Block& block = blocks_[BlockIndex(number)];
  block.freed[number % kBlockSize] = true;
  if (slot % 2 == 1) {
    block.stored_values[slot / 2] = Value();
  } else if (slot != 0) {
    block.inline_values[slot / 2 - 1] = SharedBytes("");
  }
}

bool operator==(const PackedChanges& a, const PackedChanges& b) {
  if (a.links_.size() != b.links_.size()) return false;
  for (size_t i = 0; i < a.links_.size(); ++i) {
    if (a.At(a.first_ + i) != b.At(b.first_ + i)) return false;
  }
  return true;
}

}  // namespace distdb
