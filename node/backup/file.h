// The file of a backup: pages, each with a checksum, and an end that vouches
// for the whole.
//
//   file   = header frame* end
//   header = magic:8 format:u32 cluster:u64 node:u32 seconds:u64 crc:u32
//   frame  = size:u32 crc:u32 page      size >= 1; crc of the page
//   end    = 0:u32 frames:u64 entries:u64 sha256:32
//
// magic is "distdbbk", format 1; `node` counts from 0, `seconds` is when it was
// begun, since 1970; header.crc is of the header's bytes before it. The digest
// is of all bytes before it; nothing follows. Numbers are little-endian,
// checksums CRC-32C. The frames' checksums tell where a file is damaged, the
// digest that no frame is missing, doubled or in another place.
//
// Not thread-safe.

#ifndef DISTDB_NODE_BACKUP_FILE_H_
#define DISTDB_NODE_BACKUP_FILE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "net/tls/sha256.h"
#include "net/unique_fd.h"
#include "node/backup/attestation.h"
#include "node/backup/file_io.h"
#include "node/backup/format.h"
#include "node/backup/page.h"
#include "node/backup/source.h"

namespace distdb {

class BackupWriter {
 public:
  // See OutputFile::Create.
  static absl::StatusOr<std::unique_ptr<BackupWriter>> Create(
      const std::string& path);
  explicit BackupWriter(std::unique_ptr<OutputFile> file)
      : file_(std::move(file)) {}

  // First of all.
  absl::Status Begin(const BackupHeader& header);
  // A page that DecodePage takes; an empty one adds nothing.
  absl::Status Add(absl::string_view page, uint64_t entries);
  // Writes the end, and finishes the file.
  absl::Status Finish();

  const BackupTotals& totals() const { return encoder_.totals(); }

 private:
  std::unique_ptr<OutputFile> file_;
  BackupEncoder encoder_;
};

// Reads a file once, front to back, and verifies it on the way: what Next
// returns is whole, and when it returns nothing more, so is the file.
//
// DataLoss where it is damaged or cut off, InvalidArgument where it is no
// backup, otherwise what the system said; all name the file and the byte.
class BackupReader final : public BackupSource {
 public:
  // `name`: what errors call the file; empty: by its path.
  static absl::StatusOr<std::unique_ptr<BackupReader>> Open(
      const std::string& path, const std::string& name = "");

  const BackupHeader& header() const { return header_; }
  uint64_t file_bytes() const { return file_bytes_; }

  // BackupSource. The values of leased keys stay in the file, since a restore writes them last.
  absl::StatusOr<std::optional<std::vector<BackupEntry>>> Next() override;
  absl::Status Load(BackupEntry& entry) const override;
  absl::Status Rewind() override;
  uint64_t EntriesRead() const override { return totals_.entries; }
  uint64_t TenthsRead() const override {
    return totals_.bytes * 10 / file_bytes_;
  }

  // From now on, Next adds each page to `pages`, unless that is null.
  void set_pages_digest(PagesDigest* pages) { pages_ = pages; }
  // Of what was read.
  const BackupTotals& totals() const { return totals_; }

 private:
  BackupReader(std::string name, UniqueFd fd, uint64_t file_bytes);
  absl::Status ReadHeader();
  absl::Status ReadEnd();
  // The next `size` bytes, `what` they are.
  absl::StatusOr<std::string> Read(size_t size, absl::string_view what);
  absl::Status Damaged(uint64_t at, absl::string_view what) const;

  const std::string name_;
  UniqueFd fd_;
  const uint64_t file_bytes_;
  Sha256 digest_;
  PagesDigest* pages_ = nullptr;
  BackupHeader header_;
  BackupTotals totals_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_BACKUP_FILE_H_
