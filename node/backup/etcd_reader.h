// EtcdSnapshotReader: the latest state in an etcd snapshot (etcd_format.h), as backup entries.
//
// Open verifies the whole file, and replays its revisions into an index of the live keys. Values
// stay in the file until Load. The first page has the revision, leases, users and roles; the
// others have the keys in order, as exact puts.
//
// Errors name the file: DataLoss if it is truncated or corrupt, InvalidArgument if distdb cannot
// hold its contents, and otherwise the system's.

#ifndef DISTDB_NODE_BACKUP_ETCD_READER_H_
#define DISTDB_NODE_BACKUP_ETCD_READER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/store/auth_table.h"
#include "core/store/lineage.h"
#include "net/unique_fd.h"
#include "node/backup/bolt_reader.h"
#include "node/backup/page.h"
#include "node/backup/report.h"
#include "node/backup/source.h"

namespace distdb {

// Whether it is a regular file that starts like one.
bool IsEtcdSnapshot(const std::string& path);

class EtcdSnapshotReader final : public BackupSource {
 public:
  // `name` is for errors. `report` gets the progress, and all that an import does not keep.
  static absl::StatusOr<std::unique_ptr<EtcdSnapshotReader>> Open(
      const std::string& path, const std::string& name,
      const ReportLine& report);

  // "3 keys, 1 leases, 0 users and 0 roles at revision 7"
  std::string Summary() const;

  // BackupSource.
  absl::StatusOr<std::optional<std::vector<BackupEntry>>> Next() override;
  absl::Status Load(BackupEntry& entry) const override;
  absl::Status Rewind() override;
  uint64_t EntriesRead() const override { return entries_read_; }
  uint64_t TenthsRead() const override {
    return live_bytes_ == 0 ? 10 : bytes_read_ * 10 / live_bytes_;
  }

 private:
  struct LiveKey {
    BackupEntry::InFile in_file;
    int64_t lease = 0;
  };
  using Index = absl::btree_map<std::string, LiveKey>;

  EtcdSnapshotReader(std::string name, UniqueFd fd)
      : name_(std::move(name)), fd_(std::move(fd)) {}

  absl::Status Verify(uint64_t file_bytes, const ReportLine& report);
  absl::Status ReadContents(BoltReader& file, uint64_t bytes,
                            const ReportLine& report);
  absl::Status AddRevision(const BoltReader::Item& item);
  absl::Status AddLease(const BoltReader::Item& item);
  absl::Status AddCompaction(const BoltReader::Item& item);
  absl::Status CheckLiveKeys(const ReportLine& report);
  std::vector<BackupEntry> FirstPage() const;
  absl::Status Named(const absl::Status& error) const;

  const std::string name_;
  const UniqueFd fd_;
  Revision revision_ = 1;
  Index keys_;
  uint64_t live_bytes_ = 0;
  std::map<int64_t, int64_t> leases_;  // The TTL of each.
  AuthTable auth_;

  Index::const_iterator next_;  // Valid after the first page.
  uint64_t entries_read_ = 0;
  uint64_t bytes_read_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_BACKUP_ETCD_READER_H_
