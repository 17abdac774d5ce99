// Directory: the files of one folder, as a log needs them. Whoever drives the
// log implements it: the node by the system's files (node/wal/directory.h), the
// simulator and tests by a disk that fails and loses power.
//
// What a crash may take back: writes and lengths that File::Sync has not
// covered; names, new and removed, that Directory::Sync has not covered. After
// a sync that failed the system may count as clean what it has in memory alone:
// no later sync covers that. It must be written again, to a new file.
//
// Errors say what was tried, with the path, and what the system said:
// NotFound; PermissionDenied; ResourceExhausted when there is no room; else
// Unavailable.
//
// One thread may change files and names while another one opens and reads files.

#ifndef DISTDB_CORE_LOG_DIRECTORY_H_
#define DISTDB_CORE_LOG_DIRECTORY_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace distdb {

class File {
 public:
  virtual ~File() = default;

  virtual absl::StatusOr<uint64_t> Size() const = 0;
  // What is there of these bytes.
  virtual absl::StatusOr<std::string> Read(uint64_t offset,
                                           uint64_t size) const = 0;
  // Fills `to` without waiting for the disk, or returns false.
  virtual bool ReadIfCached(uint64_t /*offset*/,
                            absl::Span<char> /*to*/) const {
    return false;
  }
  // Whether these bytes are on disk, whatever the system has in memory. False
  // also where the file system has no way to tell.
  virtual bool IsOnDisk(uint64_t offset, absl::string_view bytes) const = 0;
  virtual absl::Status Write(uint64_t offset, absl::string_view bytes) = 0;
  // Takes room for so many bytes in all, which read as zeros until written.
  // Where the system cannot, only makes the file as long.
  virtual absl::Status Reserve(uint64_t size) = 0;
  // Cuts it.
  virtual absl::Status Truncate(uint64_t size) = 0;
  virtual absl::Status Sync() = 0;
};

class Directory {
 public:
  virtual ~Directory() = default;

  virtual const std::string& path() const = 0;
  // Of its file system. UINT64_MAX if the system does not say.
  virtual uint64_t FreeBytes() const = 0;
  // In order.
  virtual absl::StatusOr<std::vector<std::string>> List() const = 0;
  virtual absl::StatusOr<std::unique_ptr<File>> Open(
      const std::string& name) const = 0;
  // Empty, in place of one that is there.
  virtual absl::StatusOr<std::unique_ptr<File>> Create(
      const std::string& name) = 0;
  // In place of a file that has that name.
  virtual absl::Status Rename(const std::string& from,
                              const std::string& to) = 0;
  virtual absl::Status Remove(const std::string& name) = 0;
  virtual absl::Status Sync() = 0;
  // Syncs the folder's own name, and those of the folders that it lies in.
  virtual absl::Status SyncPath() = 0;
};

}  // namespace distdb

#endif  // DISTDB_CORE_LOG_DIRECTORY_H_
