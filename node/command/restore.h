// Writes what a backup holds to a cluster. The writes of each key keep their order.

#ifndef DISTDB_NODE_COMMAND_RESTORE_H_
#define DISTDB_NODE_COMMAND_RESTORE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/store/auth_table.h"
#include "core/store/lineage.h"
#include "node/backup/file.h"
#include "node/backup/report.h"
#include "node/backup/source.h"
#include "node/command/database_client.h"

namespace distdb {

// What a backup asks of the cluster that is to hold it.
struct Demands {
  size_t value_bytes = 0;  // The largest value.
  // A key that changed during the backup counts more than once.
  uint64_t keys = 0;
  uint64_t bytes = 0;         // Of those keys and their values.
  uint64_t stored_bytes = 0;  // Of those, what entry format 4 keeps on disk.
  // 0: the backup has none, nor leases.
  Revision revision = 0;
  std::map<int64_t, int64_t> leases;  // For how many seconds each is granted.
  bool has_mod_revisions = false;     // As an etcd snapshot has.
  AuthTable users;
  // They take the place of the cluster's, which is open until they are enabled.
  bool replaces_users = false;
  bool is_partial = false;  // It was taken during a restore.
};

inline constexpr char kPartialBackupWarning[] =
    "WARNING: a restore into the source cluster had not finished, so keys may "
    "be missing";

inline bool PutsKey(const BackupEntry& entry) {
  return entry.kind == BackupEntry::Kind::kPut || entry.HasLineage();
}
// An expiry becomes a part of the put before it. That in turn follows one with the key's
// revisions and lease, if the backup has them.
absl::Status JoinExpiries(std::vector<BackupEntry>& page);

// "7.6 MiB"
std::string SizeText(uint64_t bytes);

// Reads `backup`, of which nothing has been read, to its end.
absl::StatusOr<Demands> ReadDemands(BackupSource& backup);

// InvalidArgument with the mend where a cluster with this status (`distdb
// status`) cannot hold it.
absl::Status CheckDemands(const Demands& demands, const std::string& status);

// Reads `backup`, of which nothing has been read, to its end. Tells `report` a
// line for each tenth. Returns how many entries it has written. An error names
// its remedy; FailedPrecondition means that the cluster holds keys, and `overwrites` is false.
//
// An empty cluster with entry format 4 refuses other clients until the end.
//
// Where the cluster may have revisions, its own go on far above those of the backup: whoever
// remembers one from there finds that it is compacted, and reads anew. Elsewhere the keys of
// a lease expire when that would have ended.
//
// Requires that AdmitUsers has passed `demands.users`. Authentication is enabled last of all.
absl::StatusOr<uint64_t> WriteBackup(BackupSource& backup,
                                     const Demands& demands, bool overwrites,
                                     DatabaseClient& client,
                                     const ReportLine& report);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_RESTORE_H_
