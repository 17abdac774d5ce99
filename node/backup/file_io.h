// Files, as the readers and writers of both backup formats use them. All calls block.

#ifndef DISTDB_NODE_BACKUP_FILE_IO_H_
#define DISTDB_NODE_BACKUP_FILE_IO_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "net/unique_fd.h"

namespace distdb {

inline constexpr char kBackupDraftSuffix[] = ".partial";

// Writes PATH.partial, which gets its name once it is whole and on disk. What
// is abandoned is removed; what a crash leaves never has the name. Errors are
// the system's and name the file. Where there are neither hard links nor a
// rename that replaces nothing, a file that comes to be at `path` in the moment
// between a last look and the rename is lost.
class OutputFile {
 public:
  // AlreadyExists when `path` is there: a backup is never written over. A PATH.partial is
  // replaced only if it starts with `magic`.
  static absl::StatusOr<std::unique_ptr<OutputFile>> Create(
      const std::string& path, absl::string_view magic);
  // Writes to what is open already, as standard output is; `name` is for errors.
  static std::unique_ptr<OutputFile> To(UniqueFd fd, const std::string& name);
  // A private file without a name in `folder`, to be written and read back through fd().
  static absl::StatusOr<std::unique_ptr<OutputFile>> Temporary(
      const std::string& folder);
  ~OutputFile();

  OutputFile(const OutputFile&) = delete;
  OutputFile& operator=(const OutputFile&) = delete;

  absl::Status Write(absl::string_view bytes);
  // Syncs the file, and puts it in its place. PATH.partial stays where that
  // name cannot be given to it any more.
  absl::Status Finish();

  int fd() const { return fd_.get(); }

 private:
  // With an empty path the draft has its name already.
  OutputFile(std::string path, std::string draft, UniqueFd fd);
  // Renames the file, in the place of no other. False with an errno.
  bool TakeName() const;
  absl::Status Failed(absl::string_view doing) const;

  const std::string path_;
  const std::string draft_;
  UniqueFd fd_;
  bool finished_ = false;
};

// TMPDIR, or else /tmp.
std::string TemporaryFolder();

// DataLoss if the file ends before, Unavailable for an error of the system.
absl::StatusOr<std::string> ReadFileRange(int fd, uint64_t offset, size_t size);

}  // namespace distdb

#endif  // DISTDB_NODE_BACKUP_FILE_IO_H_
