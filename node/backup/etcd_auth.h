// Users and roles, between an AuthTable and the buckets of an etcd snapshot (etcd_format.h).

#ifndef DISTDB_NODE_BACKUP_ETCD_AUTH_H_
#define DISTDB_NODE_BACKUP_ETCD_AUTH_H_

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "core/store/auth_table.h"
#include "node/backup/bolt_reader.h"
#include "node/backup/bolt_writer.h"
#include "node/backup/report.h"

namespace distdb {

// Old releases of etcd stored names and permissions that later ones refuse, as AuthTable does.
// These are reported and skipped, which never gives a user more access.
absl::StatusOr<AuthTable> ReadEtcdAuth(BoltReader& file,
                                       const ReportLine& report);

// By the buckets' names.
std::map<std::string, BoltItems> EtcdAuthBuckets(const AuthTable& table);

}  // namespace distdb

#endif  // DISTDB_NODE_BACKUP_ETCD_AUTH_H_
