// A page of a backup: puts and deletes, to be done in this order. What a node
// sends, a file holds and a restore writes again.
//
//   page  = entry*
//   entry = kind:u8 key_size:u32 value_size:u32 key value
//
// Numbers are little-endian, of 8 bytes each:
//
//   1 put       value
//   2 delete
//   3 expiry    of the key that was put before it: when, in milliseconds since the Unix epoch
//   4 put       create_revision version lease value: of a key that has revisions
//   5 lease     id, and for how many seconds it is granted
//   6 revision  of the whole store
//   7 padding   bytes that mean nothing
//   8 auth      an AuthChange. Together they rebuild the replicated users and roles
//   9 put       create_revision version lease mod_revision value: for an export
//  10 user      the key is the name of a user of the node's configuration: for an export
//
// A program calls a page damaged if it does not know a kind, so DISTDB.BACKUP sends only those
// that the client asks for (node/api/backup_detail.h).

#ifndef DISTDB_NODE_BACKUP_PAGE_H_
#define DISTDB_NODE_BACKUP_PAGE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/store/auth_table.h"
#include "core/store/lineage.h"

namespace distdb {

struct BackupEntry {
  enum class Kind : uint8_t {
    kPut = 1,
    kDelete,
    kExpiry,
    kPutOfHistory,
    kLease,
    kRevision,
    kPadding,
    kAuth,
    kExactPut,
    kLocalUser,
  };
  // Where a put is stored whose value and revisions BackupSource::Load has yet to read.
  struct InFile {
    uint64_t offset = 0;
    uint32_t record_bytes = 0;
    uint32_t value_bytes = 0;
    uint32_t crc =
        0;  // In a backup of distdb, where the record is only the value.

    friend bool operator==(const InFile&, const InFile&) = default;
  };

  bool HasLineage() const {
    return kind == Kind::kPutOfHistory || kind == Kind::kExactPut;
  }
  size_t ValueBytes() const { return value.size() + in_file.value_bytes; }

  Kind kind = Kind::kPut;
  std::string key;
  std::string value;          // Of a put; for AuthChangeOf.
  int64_t expires_at_ms = 0;  // Of an expiry.
  // Of a put with history, all but `mod_revision`; of an exact put, all. A lease has itself
  // there, and a revision is in `mod_revision`.
  Lineage lineage;
  int64_t lease_seconds = 0;  // Of a lease.
  InFile in_file;

  friend bool operator==(const BackupEntry&, const BackupEntry&) = default;
};

void AppendPut(absl::string_view key, absl::string_view value,
               std::string& page);
void AppendPut(absl::string_view key, absl::string_view value,
               const Lineage& lineage, std::string& page);
void AppendExactPut(absl::string_view key, absl::string_view value,
                    const Lineage& lineage, std::string& page);
void AppendDelete(absl::string_view key, std::string& page);
void AppendExpiry(absl::string_view key, int64_t expires_at_ms,
                  std::string& page);
void AppendLease(int64_t id, int64_t seconds, std::string& page);
void AppendRevision(Revision revision, std::string& page);
void AppendAuth(const AuthChange& change, std::string& page);
void AppendLocalUser(absl::string_view name, std::string& page);
// So many bytes in all, kPaddingLeast or more.
inline constexpr size_t kPaddingLeast = 9;
void AppendPadding(size_t bytes, std::string& page);

BackupEntry AuthEntry(const AuthChange& change);
// Requires an entry of kind kAuth from DecodePage or AuthEntry.
AuthChange AuthChangeOf(const BackupEntry& entry);

// How many there are in a page that DecodePage takes.
uint64_t CountEntries(absl::string_view page);

// DataLoss naming the byte of the page at fault.
// `ends` gets where each entry, and so its value, ends.
absl::StatusOr<std::vector<BackupEntry>> DecodePage(
    absl::string_view page, std::vector<size_t>* ends = nullptr);

}  // namespace distdb

#endif  // DISTDB_NODE_BACKUP_PAGE_H_
