// EtcdSnapshotWriter: turns the pages of an export into an etcd snapshot (etcd_format.h).
//
// Pages come in the order of the keys, and later ones override earlier ones, but etcd stores keys
// by revision. So the values wait in a temporary file, and memory holds an index of the keys.
//
// The snapshot is compacted at the store's revision. Without an MVCC history, all keys get
// revision 2, as if one transaction had written them. An expiry time becomes a lease.

#ifndef DISTDB_NODE_BACKUP_ETCD_WRITER_H_
#define DISTDB_NODE_BACKUP_ETCD_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/store/auth_table.h"
#include "core/store/lineage.h"
#include "node/backup/bolt_writer.h"
#include "node/backup/file_io.h"
#include "node/backup/page.h"
#include "node/backup/report.h"

namespace distdb {

class EtcdSnapshotWriter {
 public:
  using Sink = std::function<absl::Status(absl::string_view)>;

  // `spool` is from OutputFile::Temporary. `report` gets the progress, and what differs in etcd.
  EtcdSnapshotWriter(std::unique_ptr<OutputFile> spool, ReportLine report)
      : spool_(std::move(spool)), report_(std::move(report)) {}

  absl::Status Add(const std::vector<BackupEntry>& page);
  // Once, after the last page. Writes and finishes `file`. Expiry times count from `now_ms`.
  absl::Status Finish(OutputFile& file, int64_t now_ms);
  // In place of Finish: passes the file to `sink` in parts, and reports no progress.
  absl::Status Stream(const Sink& sink, int64_t now_ms);

 private:
  // A KeyValue in the spool. It lacks the lease, which is settled only at the end.
  struct Record {
    uint64_t offset = 0;
    uint32_t bytes = 0;
    uint32_t sub_revision = 0;
    Revision revision = 0;
    int64_t lease = 0;
    int64_t expires_at_ms = -1;  // Negative: never.
  };

  void AddPut(const BackupEntry& put, std::string& buffer);
  void SettleLeases(int64_t now_ms);
  void ReportKeys() const;
  void ReportUsers() const;
  absl::Status MarkRevision();
  BoltItems KeyItems();
  std::map<std::string, BoltItems> Buckets();
  absl::Status Write(const Sink& sink, int64_t now_ms,
                     const ReportLine& report_progress);

  const std::unique_ptr<OutputFile> spool_;
  const ReportLine report_;
  uint64_t spool_bytes_ = 0;
  absl::btree_map<std::string, Record> keys_;
  Record marker_;  // See MarkRevision.
  bool has_history_ = false;
  Revision revision_ = 1;
  std::map<int64_t, int64_t> leases_;  // The TTL of each.
  AuthTable auth_;
  std::set<std::string> local_users_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_BACKUP_ETCD_WRITER_H_
