// Disk: what becomes of one machine's files when its disk fails, or its power does.
//
// The files are real, and stand for the page cache. For each one that is written with pwrite, a
// Content knows what has reached the disk, and a power failure rewrites the file from that.
// Names, sizes, and files that are written in another way are durable at once.

#ifndef DISTDB_SIM_HOST_DISK_H_
#define DISTDB_SIM_HOST_DISK_H_

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/testing/folder.h"
#include "core/types.h"
#include "sim/host/dice.h"

namespace distdb::host {

class Disk {
 public:
  struct Faults {
    int fills = 0;  // While there are any, no file grows.
    // What statvfs reports as free, whatever fits. By default half of the disk.
    std::optional<uint64_t> free_bytes;
    Time hangs_until;  // For syncs. It may be lowered again.
    Time reads_hang_until;
    bool fails_reads = false;
    uint64_t failed_reads = 0;
    bool fails_next_sync = false;
    uint64_t failed_syncs = 0;
  };

  Faults& faults() { return faults_; }

  // Whether the open file may have this size.
  bool HasRoom(int fd, uint64_t size) const;
  void NoteWrite(int fd, uint64_t offset, absl::string_view bytes);
  void NoteSize(int fd) { Find(fd); }
  // A sync covers the writes before its beginning. Returns the argument of EndSync.
  uint64_t BeginSync() { return ++round_; }
  // False: it has failed, and those writes will never be durable.
  bool EndSync(int fd, uint64_t round);
  // Each write that is not synced survives, is lost, or is torn.
  void CutPower(Dice& dice);

 private:
  struct File {
    int fd = -1;  // Of its own, which keeps the inode from being used again.
    ino_t inode = 0;
    Content content;
  };

  // With its current size. Null if it has never been written.
  File* Find(int fd);
  void ForgetRemoved();

  Faults faults_;
  std::vector<File> files_;
  uint64_t round_ = 0;
};

}  // namespace distdb::host

#endif  // DISTDB_SIM_HOST_DISK_H_
