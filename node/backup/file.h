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
#include "node/backup/format.h"
#include "node/backup/page.h"

namespace distdb {

// Writes PATH.partial, which gets its name once it is whole and on disk. What
// is abandoned is removed; what a crash leaves never has the name. Errors are
// the system's and name the file. Where there are neither hard links nor a
// rename that replaces nothing, a file that comes to be at `path` in the moment
// between a last look and the rename is lost.
class BackupWriter {
 public:
  // AlreadyExists when `path` is there: a backup is never written over.
  static absl::StatusOr<std::unique_ptr<BackupWriter>> Create(
      const std::string& path);
  // Writes to what is open already, as standard output is; `name` is for errors. Whoever
  // reads it finds out whether it is whole.
  static std::unique_ptr<BackupWriter> To(UniqueFd fd, const std::string& name);
  ~BackupWriter();

  BackupWriter(const BackupWriter&) = delete;
  BackupWriter& operator=(const BackupWriter&) = delete;

  // First of all.
  absl::Status Begin(const BackupHeader& header);
  // A page that DecodePage takes; an empty one adds nothing.
  absl::Status Add(absl::string_view page, uint64_t entries);
  // Writes the end, and puts the file in its place. PATH.partial stays where
  // that name cannot be given to it any more.
  absl::Status Finish();

  const BackupTotals& totals() const { return encoder_.totals(); }

 private:
  // With an empty path the draft has its name already.
  BackupWriter(std::string path, std::string draft, UniqueFd fd);
  // Renames the file, in the place of no other. False with an errno.
  bool TakeName() const;
  absl::Status Write(absl::string_view bytes);
  absl::Status Failed(absl::string_view doing) const;

  const std::string path_;
  const std::string draft_;
  UniqueFd fd_;
  BackupEncoder encoder_;
  bool finished_ = false;
};

// Reads a file once, front to back, and verifies it on the way: what Next
// returns is whole, and when it returns nothing more, so is the file.
//
// DataLoss where it is damaged or cut off, InvalidArgument where it is no
// backup, otherwise what the system said; all name the file and the byte.
class BackupReader {
 public:
  // `name`: what errors call the file; empty: by its path.
  static absl::StatusOr<std::unique_ptr<BackupReader>> Open(
      const std::string& path, const std::string& name = "");

  const BackupHeader& header() const { return header_; }
  uint64_t file_bytes() const { return file_bytes_; }

  // The next page; nothing at the end. Its bytes are added to `pages`.
  absl::StatusOr<std::optional<std::vector<BackupEntry>>> Next(
      PagesDigest* pages = nullptr);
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
  BackupHeader header_;
  BackupTotals totals_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_BACKUP_FILE_H_
