// Inode: a real file or directory, and how much of its content has reached a simulated disk.

#ifndef DISTDB_SIM_HOST_INODE_H_
#define DISTDB_SIM_HOST_INODE_H_

#include <sys/stat.h>

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/testing/folder.h"
#include "sim/host/dice.h"

namespace distdb::host {

class Inode {
 public:
  // Takes over `fd`, which was opened with O_PATH. It keeps the content of a removed file, and
  // keeps the inode number from being reused.
  explicit Inode(int fd) : fd_(fd) {}
  ~Inode();
  Inode(const Inode&) = delete;
  Inode& operator=(const Inode&) = delete;

  int fd() const { return fd_; }
  struct stat Stat() const;

  // Both are called before the real file changes. What it holds at the first call is durable.
  void NoteWrite(uint64_t offset, absl::string_view bytes, uint64_t round);
  void NoteSize(uint64_t size);
  // Makes the writes before `round` durable, or loses them for good.
  void Sync(uint64_t round, bool works);
  bool HasLostWrites() const {
    return content_.has_value() && content_->HasLostWrites();
  }
  // Zeros at the end may be missing. Empty unless it was changed since the last power failure.
  absl::string_view SyncedContent() const {
    return content_.has_value() ? content_->disk : absl::string_view();
  }
  // Rewrites the real file. Each unsynced write, sector and length may be lost.
  void CutPower(Dice& dice);
  // Gives it a name that is free. If it has no other name, it gets a new inode number.
  void Link(const Inode& directory, const std::string& name);

 private:
  Content& LoadContent();

  int fd_;
  std::optional<Content> content_;
};

// The path by which the file of a descriptor can be opened again.
std::string PathOfDescriptor(int fd);

}  // namespace distdb::host

#endif  // DISTDB_SIM_HOST_INODE_H_
