// The bytes of a backup, for those who write and read it; file.h has the rules.

#ifndef DISTDB_NODE_BACKUP_FORMAT_H_
#define DISTDB_NODE_BACKUP_FORMAT_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "net/tls/sha256.h"

namespace distdb {

struct BackupHeader {
  uint64_t cluster = 0;
  uint32_t node = 0;
  uint64_t seconds = 0;
};

struct BackupTotals {
  uint64_t frames = 0;
  uint64_t entries = 0;  // All that pages hold.
  uint64_t bytes = 0;    // Of the file.
};

inline constexpr absl::string_view kBackupMagic = "distdbbk";
inline constexpr size_t kBackupHeaderBytes = 8 + 4 + 8 + 4 + 8 + 4;

// No node sends a larger page: one may hold BackupSession::kCatchUpBytes and
// the largest value behind that.
inline constexpr size_t kBackupPageBytesMax = 32 * 1024 * 1024;

std::string EncodeBackupHeader(const BackupHeader& header);

// `bytes` has kBackupHeaderBytes. InvalidArgument where they are of no backup,
// or of another format; DataLoss where they are damaged.
absl::StatusOr<BackupHeader> DecodeBackupHeader(absl::string_view bytes);

// Says what to write, in the order in which it is to be written.
class BackupEncoder {
 public:
  std::string Begin(const BackupHeader& header);
  // What stands in front of the page, which is not empty.
  std::string Head(absl::string_view page, uint64_t entries);
  std::string End();

  const BackupTotals& totals() const { return totals_; }

 private:
  void Add(absl::string_view bytes) {
    digest_.Add(bytes);
    totals_.bytes += bytes.size();
  }

  Sha256 digest_;
  BackupTotals totals_;
};

// What stands in front of a page, and behind the last one.
inline constexpr size_t kBackupHeadBytes = 8;
inline constexpr size_t kBackupEndBytes = 4 + 8 + 8 + Sha256::kBytes;

}  // namespace distdb

#endif  // DISTDB_NODE_BACKUP_FORMAT_H_
