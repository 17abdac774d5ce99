// BackupDetail: what the pages of a backup hold (node/backup/page.h).
//
// A client rejects entries of a kind that it does not know, so it names the level that it reads.
// Each level includes those before it.

#ifndef DISTDB_NODE_API_BACKUP_DETAIL_H_
#define DISTDB_NODE_API_BACKUP_DETAIL_H_

namespace distdb {

enum class BackupDetail {
  kKeys,     // Values and expiry times.
  kHistory,  // Create revisions, versions, leases, and the store's revision.
  kUsers,    // Replicated users and roles.
  kExport,   // Mod revisions, and the names of the configuration's users.
};

}  // namespace distdb

#endif  // DISTDB_NODE_API_BACKUP_DETAIL_H_
