// BackupPages: where `distdb backup` gets its pages, which is a running node or the directory of a
// stopped one. Both report on standard error what the pages leave out.

#ifndef DISTDB_NODE_COMMAND_BACKUP_PAGES_H_
#define DISTDB_NODE_COMMAND_BACKUP_PAGES_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "node/backup/session.h"
#include "node/command/database_client.h"

namespace distdb {

class BackupPages {
 public:
  using Page = DatabaseClient::BackupPage;
  struct Options {
    bool exports = false;  // For a snapshot in etcd's format.
    OnDamage on_damage = OnDamage::kFail;
  };

  virtual ~BackupPages() = default;

  // Requires that no page was the last, or has failed.
  virtual absl::StatusOr<Page> Next() = 0;
  // After the last page. Empty if the node has not signed them.
  virtual std::string Signature() { return ""; }
  // Whether data may be missing, other than the keys that pages name.
  virtual bool HasLostData() const { return false; }
  // After the first page. Empty unless the node may lack acknowledged writes.
  virtual std::string WhyStale() const { return ""; }
};

std::unique_ptr<BackupPages> PagesOfRunningNode(DatabaseClient client,
                                                BackupPages::Options options);

// See ReadStoppedNode. Damage fails the first page, unless it is to be skipped.
absl::StatusOr<std::unique_ptr<BackupPages>> PagesOfStoppedNode(
    const std::string& data_dir, const std::string& config_path,
    BackupPages::Options options);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_BACKUP_PAGES_H_
