// BackupSource: a file that `distdb restore` reads, in any format, as pages of entries.

#ifndef DISTDB_NODE_BACKUP_SOURCE_H_
#define DISTDB_NODE_BACKUP_SOURCE_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "node/backup/page.h"

namespace distdb {

class BackupSource {
 public:
  virtual ~BackupSource() = default;

  // The next page; nothing at the end.
  virtual absl::StatusOr<std::optional<std::vector<BackupEntry>>> Next() = 0;
  // Reads what Next has left in the file (BackupEntry::in_file), at any later time.
  virtual absl::Status Load(BackupEntry& /*entry*/) const {
    return absl::OkStatus();
  }
  // Next starts again with the first page.
  virtual absl::Status Rewind() = 0;

  // How far Next has come.
  virtual uint64_t EntriesRead() const = 0;
  virtual uint64_t TenthsRead() const = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_BACKUP_SOURCE_H_
