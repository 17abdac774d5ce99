// Disk: the capacity of one machine's disk, its faults, and what a power failure leaves on it.
//
// The files are real, and stand for the page cache. A file is on this disk once one of the
// machine's processes has changed it. Its content and length are durable after a sync of the file,
// and its name after a sync of its directory. It takes its length in whole blocks while it has a
// name.

#ifndef DISTDB_SIM_HOST_DISK_H_
#define DISTDB_SIM_HOST_DISK_H_

#include <fcntl.h>
#include <sys/types.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "sim/host/dice.h"
#include "sim/host/inode.h"
#include "sim/host/name_journal.h"

namespace distdb::host {

class Disk {
 public:
  static constexpr uint64_t kBlockBytes = 4096;

  // What a read with RWF_NOWAIT does.
  enum class Nowait : uint8_t {
    kWorks,  // It stops at the first uncached page, or fails with EAGAIN.
    kMayReturnZero,  // In place of EAGAIN, as on Linux 5.9 and 5.10.
    kUnsupported,    // It fails with EOPNOTSUPP, as on overlayfs.
  };

  struct Faults {
    // While there are any, no file grows: another program takes all space that is freed.
    int fills = 0;
    // The space that other programs leave for this machine's files. By default there is no limit.
    std::optional<uint64_t> capacity;
    // What statvfs reports as free, whatever fits.
    std::optional<uint64_t> free_bytes;
    uint64_t short_write_one_in = 0;  // 0: only if the disk is full.
    Nowait nowait = Nowait::kWorks;
    Time hangs_until;  // For syncs. It may be lowered again.
    Time reads_hang_until;
    Time writes_hang_until;
    bool fails_reads = false;
    uint64_t failed_reads = 0;
    bool fails_next_sync = false;
    uint64_t failed_syncs = 0;
  };

  // As the arguments of openat.
  struct Path {
    int directory = AT_FDCWD;
    const char* name = nullptr;  // Null: there is no such path.
  };

  Faults& faults() { return faults_; }

  uint64_t UsedBytes() const;
  uint64_t FreeBytes() const;
  // Another program takes all but `bytes` of the free space. What is freed later stays free.
  void LeaveFree(uint64_t bytes) { faults_.capacity = UsedBytes() + bytes; }
  // The length up to which a file of this length can grow.
  uint64_t SizeMax(uint64_t size) const;

  // Both are called before the real file changes.
  void NoteWrite(int fd, uint64_t offset, absl::string_view bytes);
  void NoteSize(Path path, uint64_t size);
  // Calls `change`, which creates `to`, removes `from`, or renames one to the other. Returns its
  // result, which is negative for a failure, and keeps its errno.
  int ChangeName(Path from, Path to, absl::FunctionRef<int()> change);

  // A sync covers the changes before its beginning. Returns the argument of EndSync.
  uint64_t BeginSync() { return ++round_; }
  // False: it has failed, and those writes will never be durable.
  bool EndSync(int fd, uint64_t round);
  void SyncAll();
  // Whether a failed sync has left some of the file only in the page cache.
  bool HasLostWrites(Path path) const;
  // Each change that is not synced survives or is lost, and a write may be torn.
  void CutPower(const Dice& dice);

  // For checkers. They consider the file's own name, and not those of its directories.
  bool HasUnsyncedName(const std::string& path) const {
    return names_.MayUndo(path);
  }
  // As Inode::SyncedContent, but empty while the name is not synced.
  absl::string_view DurableContent(const std::string& path) const;

 private:
  struct Tracked {
    std::shared_ptr<Inode> inode;
    uint64_t last_change =
        0;  // Unlike inode numbers, it is the same in each run.
  };

  // A log has many segments, so only the files that may have changed are measured again.
  struct Usage {
    uint64_t bytes = 0;
    std::map<ino_t, uint64_t> of_inode;
    std::set<ino_t> stale;
  };

  // Null unless the path names a regular file or a directory.
  Tracked* Track(Path path, int flags = 0);
  // The same, but it does not follow a symbolic link.
  std::shared_ptr<Inode> InodeAt(Path path);
  NameJournal::Entry EntryAt(Path path);
  void ForgetRemoved();

  Faults faults_;
  std::map<ino_t, Tracked> inodes_;
  mutable Usage usage_;
  NameJournal names_;
  uint64_t round_ = 0;
  uint64_t changes_ = 0;
  size_t forget_at_size_ = 0;  // Of `inodes_`.
};

}  // namespace distdb::host

#endif  // DISTDB_SIM_HOST_DISK_H_
