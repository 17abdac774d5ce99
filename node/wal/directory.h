// The folder that a node's log is in, as files of the system.

#ifndef DISTDB_NODE_WAL_DIRECTORY_H_
#define DISTDB_NODE_WAL_DIRECTORY_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/types.h"
#include "core/log/directory.h"

namespace distdb {

// Creates a directory that only its owner may enter, unless it exists. Its parent must exist.
std::error_code CreatePrivateDirectory(const std::string& path);

// Syncs the names in the folder `path`. Where the file system knows no such
// thing (some that reach over a network), there is nothing to do.
absl::Status SyncFolder(const std::string& path);

struct DiskBytes {
  std::string bytes;
  // They are from the disk. Else the file system does not say: they may be from the memory
  // of the system.
  bool is_certain = false;
};

// What is there of these bytes of the file `path`. DataLoss where the file is there and they
// cannot be read.
absl::StatusOr<DiskBytes> ReadFromDisk(const std::string& path, uint64_t offset,
                                       uint64_t size);

struct FileRange {
  std::string path;
  uint64_t offset = 0;
  uint64_t size = 0;
};
// Returns when these are in the page cache, or cannot be read. It may reorder them.
void ReadIntoCache(std::vector<FileRange>& ranges);

// Of File::Read.
struct ReadCounts {
  std::atomic<uint64_t> bytes = 0;
  std::atomic<Duration> time = 0;
};

// The folder at `path`, created if it is missing, and locked against other
// processes as long as the result lives: Aborted where one has it, with the
// mend. It holds the lock itself, or on NFS, which locks no folders, the file
// `log.lock` in it. `read`, which may be null, and else outlives it, counts the reads
// of its files.
absl::StatusOr<std::unique_ptr<Directory>> LockDirectory(
    const std::string& path, ReadCounts* read = nullptr);

// An existing folder whose files are opened read-only. No node can start there as long as the
// result lives. Aborted if one is running.
absl::StatusOr<std::unique_ptr<const Directory>> LockDirectoryForReading(
    const std::string& path);

}  // namespace distdb

#endif  // DISTDB_NODE_WAL_DIRECTORY_H_
