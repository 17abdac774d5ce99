// The bytes of one entry, as a snapshot and a recording have it. The format is
// told in entries_codec.h.

#ifndef DISTDB_CORE_STORE_ENTRY_CODEC_H_
#define DISTDB_CORE_STORE_ENTRY_CODEC_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/log/index_record.h"
#include "core/store/auth_table.h"
#include "core/store/entry.h"
#include "core/store/history.h"
#include "core/store/leases.h"
#include "core/store/restore_state.h"
#include "core/store/voter_clocks.h"

namespace distdb {

enum class EntryKind : uint8_t {
  kValue = 0,
  kTombstone = 1,
  kExpires = 2,
  kTime = 3,  // No entry: that of the store.
  // Only where the store has a history. An entry with its lineage and its expiry,
  kOfHistory = 4,
  // and what is no entry: what a key was before a change, what it was if there was nothing,
  kChange = 5,
  kCreation = 6,
  // the revisions, and a lease.
  kRevisions = 7,
  kLease = 8,
  kMark = 9,  // When there was which revision.
  // Only in protocol 2 of mode ordered: more of the lease before it, and a voter's last tick.
  kLeaseVotes = 10,
  kVoterClock = 11,
  // From entry format 2 on.
  kRetention = 12,
  kAuth = 13,
  kRestoreState = 14,  // From entry format 4 on.
};

// Set in the kind of an item that names a stored value by its size and digest.
inline constexpr uint8_t kNamesValue = 0x80;
inline constexpr size_t kValueNameBytes = 4 + sizeof(Digest::bytes);

// With its place in the log, if it is stored.
inline size_t BytesInSnapshot(const ValueView& value) {
  return value.is_stored() ? kValueNameBytes + kValueLocationBytes
                           : value.size();
}

// What an entry takes beside its key and its value,
inline constexpr size_t kEntryBytesMin = 8 + 4 + 8 + 4 + 1 + 4 + 4;
// and more if it expires.
inline constexpr size_t kExpiryBytes = 8;
inline constexpr size_t kLineageBytes = 4 * 8;

// A stored value is named, and appended to `values`. Without these it is read, and written out.
void AppendEntry(std::string& out, absl::string_view key, const Entry& entry,
                 std::vector<Value>* values = nullptr);
void AppendTime(std::string& out, int64_t time);
void AppendVoterClocks(std::string& out, const VoterClocks& clocks);
// Nothing, for a store that has never been restored.
void AppendRestoreState(std::string& out, const RestoreState& state);
void AppendChange(std::string& out, const KeyChange& change,
                  std::vector<Value>* values = nullptr);
// The revisions the leases without their keys, and the users.
void AppendRevisions(std::string& out, const KeyHistory& history,
                     const Leases& leases, const AuthTable& auth);

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_ENTRY_CODEC_H_
