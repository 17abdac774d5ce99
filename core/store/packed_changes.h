// PackedChanges: the changes of an MVCC history (history.h), as a queue that takes little memory.
//
// Changes have consecutive numbers. All changes of a key share one copy of it. Revisions, offsets
// and times are varints, relative to the first change of their block. So a creation takes about 28
// bytes beside its key, and an update about 50 beside its old value.
//
// Memory may be corrupted, so a change has checksums, as an entry has (entry_record.h). `At`
// verifies all but the value. Copies share keys and values, and must stay in one thread.

#ifndef DISTDB_CORE_STORE_PACKED_CHANGES_H_
#define DISTDB_CORE_STORE_PACKED_CHANGES_H_

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/value.h"
#include "core/store/lineage.h"

namespace distdb {

// A version of a key. It does not own its value.
struct KeyVersionView {
  ValueView value;
  Lineage lineage;

  friend bool operator==(const KeyVersionView&,
                         const KeyVersionView&) = default;
};

// Whether a version of a key had a Redis expiry when it was replaced or deleted. No snapshot has
// that, so it is unknown for the changes that a replica has loaded from one.
enum class HadExpiry : uint8_t { kUnknown, kNo, kYes };

// An unpacked change. Its key and value are valid until the history frees them.
struct KeyChange {
  Revision revision = 0;
  absl::string_view key;
  bool deletes = false;
  std::optional<KeyVersionView> before;  // Not set: the key did not exist.
  // The numbers of the key's previous and next change, or 0. The previous one may be freed.
  uint64_t previous = 0;
  uint64_t next = 0;
  uint32_t value_checksum = 0;
  // The bytes of all earlier changes, freed ones included; about what they take of the heap; and
  // the most that they take in a snapshot.
  uint64_t offset = 0;
  uint64_t heap_offset = 0;
  uint64_t snapshot_offset = 0;
  // The time of its log entry in milliseconds, or 0 before KeyHistory::timed_since().
  int64_t time = 0;
  HadExpiry had_expiry = HadExpiry::kUnknown;  // Of `before`.

  // Call this before reading the value.
  void CheckValue() const;
  // Whether one write created and deleted the key, so that no client has seen it.
  bool IsVoid() const { return deletes && !before.has_value(); }

  // It is a temporary copy, so a pointer to it would dangle. Keep it or its number.
  void operator&() const = delete;  // NOLINT(google-runtime-operator)

  // The other fields may differ between replicas.
  friend bool operator==(const KeyChange& a, const KeyChange& b) {
    return a.revision == b.revision && a.key == b.key &&
           a.deletes == b.deletes && a.before == b.before;
  }
};

class PackedChanges {
 public:
  static constexpr size_t kBlockSize = 128;

  // `first` is the number of the first change, and is not 0.
  explicit PackedChanges(uint64_t first) : first_(first) {}

  uint64_t first() const { return first_; }
  uint64_t end() const { return first_ + links_.size(); }
  bool empty() const { return links_.empty(); }

  KeyChange At(uint64_t number) const;
  // These are for searches. They verify no checksum.
  absl::string_view KeyOf(uint64_t number) const;
  Revision RevisionOf(uint64_t number) const;
  uint64_t OffsetOf(uint64_t number) const;
  int64_t TimeOf(uint64_t number) const;

  // Copies `change`, but for `next` and `value_checksum`. Unless its previous change is freed, that
  // must have the same key and be fewer than 2^32 changes back. It gets this one as its next.
  void PushBack(const KeyChange& change);
  void PopFront();
  void SetDeletes(uint64_t number, bool deletes);
  // Afterwards the change has an empty value.
  void FreeValue(uint64_t number);

  friend bool operator==(const PackedChanges& a, const PackedChanges& b);

 private:
  friend class PackedChangesDeathTest;

  // An immutable, reference-counted string in one allocation.
  class SharedBytes {
   public:
    explicit SharedBytes(absl::string_view bytes);
    SharedBytes(const SharedBytes& other);
    SharedBytes(SharedBytes&& other) noexcept
        : head_(std::exchange(other.head_, nullptr)) {}
    SharedBytes& operator=(SharedBytes other) noexcept {
      std::swap(head_, other.head_);
      return *this;
    }
    ~SharedBytes();

    absl::string_view view() const;

   private:
    struct Head;
    Head* head_ = nullptr;  // Null for the empty string.
  };

  // The numbers of a change, in the order of its varints. A creation ends with kValueSlot.
  enum Field {
    kRevision,
    kTime,
    kOffset,
    kHeapOffset,
    kSnapshotOffset,
    kPreviousDistance,
    kValueSlot,  // 0 for a creation, 2i + 1 for stored_values[i], 2i + 2 for inline_values[i].
    kModAge,
    kCreateAge,
    kVersion,
    kLease,
    kHadExpiry,
    kValueChecksum,
    kFields
  };
  using Numbers = std::array<uint64_t, kFields>;

  // All that a later write of the key touches, so that it takes few cache misses.
  struct Link {
    SharedBytes key;
    uint32_t next_distance = 0;
    uint32_t checksum = 0;
  };
  struct Block {
    std::array<uint64_t, kSnapshotOffset + 1> base = {};
    std::string varints;
    std::vector<Value> stored_values;
    std::vector<SharedBytes> inline_values;
    std::bitset<kBlockSize> deletes;
    std::bitset<kBlockSize> freed;                 // By FreeValue.
    std::array<uint16_t, kBlockSize> starts = {};  // In `varints`.

    // Returns its kValueSlot.
    uint64_t Hold(const ValueView& value);
    void Pack(size_t index, const Numbers& numbers);
    // The fields after `last` are 0.
    Numbers Unpack(size_t index, Field last) const;
  };

  size_t LinkIndex(uint64_t number) const;
  size_t BlockIndex(uint64_t number) const;
  uint64_t FieldOf(uint64_t number, Field field) const;

  uint64_t first_;
  std::deque<Link> links_;
  // A change has the index `number % kBlockSize` in its block.
  std::deque<Block> blocks_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_PACKED_CHANGES_H_
