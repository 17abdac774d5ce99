// The bytes of a run of the store's entries, which are what a snapshot carries.
//
//   run   = (entry | time)*
//   entry = timestamp origin seq index kind key_size key value_size value
//           [expires_at]
//   time  = milliseconds 0 0 0 kind 0 0
//
// timestamp, seq and expires_at take 8 bytes, origin, index and the sizes 4,
// kind 1; little-endian. kind is 0 for a value, 1 for a tombstone, whose value is
// empty, 2 for a value that expires, which alone has expires_at, and 3 for the
// store's time. Only where a key has been to expire are there the last two.
//
// A store with a history (history.h) also has, in the same form:
//
//   4  an entry       … value expires_at lineage
//   5  a change       revision 0 0 deletes 5 key value lineage, of what the key was before
//   6  the same where there was no such key: revision 0 0 deletes 6 key 0
//   7  the revisions  now 0 compacted 0 7 0 0
//   8  a lease        ID 0 ends_at 0 8 0 0 ttl
//   9  a mark         revision 0 time 0 9 0 0
//   lineage = create_revision mod_revision version lease
//
// The numbers at the end take 8 bytes each. Changes come in their order, without those
// that are compacted. Protocol 2 of mode ordered adds:
//
//   10  after a lease    ID 0 renewal 0 10 owner 0 votes
//   11  a voter's clock  milliseconds 0 configuration voter 11 0 0
//
// From entry format 2 on, in both modes:
//
//   12  the retention    bytes 0 seconds follows_memory 12 0 0
//   13  users and roles  revision 0 0 0 13 0 value, with one of AuthTable::AsChanges
//
// From entry format 4 on:
//
//   14  a restore        ID 0 is_running had_users 14 0 0
//
// There, kinds 0, 2, 4 and 5 may also have bit 7 set. Then `value` names a stored value by its
// size, in 4 bytes, and its digest. The handles go beside the run, in the order of their names.

#ifndef DISTDB_CORE_STORE_ENTRIES_CODEC_H_
#define DISTDB_CORE_STORE_ENTRIES_CODEC_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/client/command.h"
#include "core/payload_layout.h"
#include "core/store/entry_codec.h"
#include "core/store/store.h"

namespace distdb {

// How long a run becomes, so that encoding one is bounded work.
inline constexpr size_t kEntriesBytes = 64 * 1024;

// The most that one entry takes.
constexpr size_t EntryBytesMax(size_t value_bytes_max) {
  return kEntryBytesMin + kKeyBytesMax + value_bytes_max + kExpiryBytes +
         kLineageBytes;
}

// The entries behind `*after`, or from the first one on where that is not set.
// Moves `after` to the last one encoded. `last`: whether none follow. The run
// ends with the entry that takes it, with its stored values, to `bytes`. For `values`, see
// AppendEntry.
std::string EncodeEntries(const Store& store, std::optional<std::string>& after,
                          bool& last, size_t bytes = kEntriesBytes,
                          std::vector<Value>* values = nullptr);

// The next run of the snapshot that store.past() is of, as the store stood at
// its position. `last`: none follows.
std::string EncodeSnapshot(Store& store, bool& last,
                           size_t bytes = kEntriesBytes,
                           std::vector<Value>* values = nullptr);

// Restores a run in `store`. DataLoss naming what is wrong; what came before
// it may be restored then.
absl::Status DecodeEntries(absl::string_view bytes, Store& store,
                           absl::Span<const Value> values = {});

// Checks the syntax of a run that names no stored value. DecodeEntries also refuses users and
// roles that contradict each other.
absl::Status CheckEntries(absl::string_view bytes);

// One of a run.
struct EntryItem {
  EntryKind kind = EntryKind::kValue;
  bool is_entry = false;
  // Of what is no entry: its first two numbers, as above.
  uint64_t first = 0;
  uint64_t second = 0;
  absl::string_view key;
  absl::string_view bytes;  // All of it.
  // If it names a stored value; otherwise the size is 0.
  uint32_t stored_size = 0;
  Digest stored_digest;
};
// Checks the syntax of any run, and calls `visit` with each item.
absl::Status VisitEntries(absl::string_view bytes,
                          absl::FunctionRef<void(const EntryItem&)> visit);

void EntriesLayout(PayloadLayout& layout);

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_ENTRIES_CODEC_H_
