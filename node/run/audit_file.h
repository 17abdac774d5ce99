// AuditFile: the files of an audit log, PATH and the rotated PATH.1, PATH.2 and so on.
//
// Its calls block, so only the audit log's thread makes them. It opens PATH for each call, and so
// follows a rotation by another program.

#ifndef DISTDB_NODE_RUN_AUDIT_FILE_H_
#define DISTDB_NODE_RUN_AUDIT_FILE_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "net/unique_fd.h"

namespace distdb {

struct AuditFile {
  struct End {
    std::string last_line;  // At least the end of it, without the newline.
    bool was_torn =
        false;  // A crash had cut the line after it short, which is now removed.
  };
  // It removes nothing from a file that is no audit log.
  End RecoverEnd() const;

  // Appends all of the lines, or none.
  absl::Status Append(absl::string_view lines) const;
  bool SharesDiskWith(const std::string& folder) const;

  std::string path;
  uint64_t bytes_max = 0;  // A file is rotated before it exceeds this.
  uint32_t files = 0;      // With the current one.

 private:
  absl::StatusOr<UniqueFd> Open(uint64_t& size) const;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_AUDIT_FILE_H_
