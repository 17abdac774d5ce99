// Folder: the files of one node in a test or a simulation, as its system keeps them: what is
// read and written is in memory, and a part of it on the disk.
//
//   Folder folder;
//   … = SegmentedLog::Open(folder.NewDirectory(), …)   // writes and syncs
//   folder.CutPower(…);
//   … = SegmentedLog::Open(folder.NewDirectory(), …)   // what is there now?
//
// It fails as systems do:
//   * A sync covers what was written before it began.
//   * A power cut takes what is not synced, each write and each change of a
//     name by itself; a write may also be torn.
//   * After a sync that failed, what it was to cover can still be read and
//     counts as written, but no later sync puts it on the disk. The same goes
//     for what is written where no sync has ever put anything.
//   * A full disk takes no more. One that copies on write has to find room for
//     every write, also to where there are bytes.
// For CutPower, the lengths of files are on disk at once, and so is the folder itself.
// CutPowerBySector assumes neither.

#ifndef DISTDB_CORE_TESTING_FOLDER_H_
#define DISTDB_CORE_TESTING_FOLDER_H_

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/log/directory.h"

namespace distdb {

// A number below its argument, drawn.
using DrawBelow = absl::FunctionRef<uint64_t(uint64_t)>;

// One file.
class Content {
 public:
  // So long it is; where `memory` and `disk` end before, there are zeros.
  uint64_t size = 0;
  std::string memory;
  std::string disk;

  // Of both.
  static void Put(std::string& bytes, uint64_t offset, absl::string_view what);
  static bool Has(absl::string_view bytes, uint64_t offset,
                  absl::string_view what);

  // `round` counts the syncs that have begun.
  void Write(uint64_t offset, absl::string_view bytes, uint64_t round);
  void SetSize(uint64_t new_size);
  // Puts on the disk what was written before `round`, or loses it.
  void Sync(uint64_t round, bool works);
  // The fate of each write that is not synced is drawn.
  void CutPower(bool tears, DrawBelow draw);
  void CutPowerBySector(DrawBelow draw);
  // These bytes get to the disk without a sync.
  void PutOnDisk(uint64_t begin, uint64_t end);
  // What was written behind `end` is neither in memory nor on the disk any more,
  // and nothing waits for a sync.
  void Forget(uint64_t end);
  bool HasLostWrites() const { return lost_ != kNowhere; }

 private:
  static constexpr uint64_t kNowhere = std::numeric_limits<uint64_t>::max();

  struct Extent {
    uint64_t begin;
    uint64_t end;
    uint64_t round;
  };

  std::vector<Extent> unsynced_;
  uint64_t synced_size_ = 0;
  std::string
      cut_off_;  // `disk` before an unsynced truncation, if there is one.
  uint64_t synced_ = 0;       // Up to here syncs have written.
  uint64_t lost_ = kNowhere;  // From here on a failed sync has made it useless.
};

class Folder {
 public:
  using Names = std::map<std::string, std::shared_ptr<Content>>;

  Folder() = default;
  Folder(const Folder&) = delete;
  Folder& operator=(const Folder&) = delete;

  // What the log of a node is given. The folder outlives it.
  std::unique_ptr<Directory> NewDirectory();

  // What is written from now on is not covered by syncs that complete until
  // EndSync.
  void BeginSync() {
    ++round_;
    is_syncing_ = true;
  }
  void EndSync() { is_syncing_ = false; }
  // After so many more syncs all of them fail, until the next process.
  void FailSyncAfter(uint64_t syncs) { syncs_left_ = syncs; }
  // The power goes in the next sync: from now on none does anything.
  void StopSyncs() { is_stopped_ = true; }
  // Counts the writes, syncs and changes of names and lengths.
  uint64_t operations() const { return operations_; }
  // Once there have been so many, all others fail, until the next process.
  void StopAfter(uint64_t operations) { operations_max_ = operations; }

  // From now on nobody finds more room on the disk than there is.
  void Fill(bool copies_on_write);
  void MakeRoom() { capacity_ = kUnlimited; }
  // What all files may take from now on, and what they take.
  void SetCapacity(uint64_t bytes) { capacity_ = bytes; }
  uint64_t used() const;
  void CopyOnWrite() { copies_on_write_ = true; }
  // From now on a new name for a file takes a sector, for a moment.
  void NamesTakeRoom() { names_take_room_ = true; }

  // May change what a read returns, or make it fail.
  using ReadFault =
      std::function<absl::Status(uint64_t offset, std::string& bytes)>;
  void SetReadFault(ReadFault fault) { read_fault_ = std::move(fault); }

  // The process ends. What it has written stays in memory.
  void EndProcess();
  // The same, and the memory is lost. `tears`: writes may be there in part.
  void CutPower(bool tears, DrawBelow draw);
  // The same, where each unsynced sector, length and name survives if `draw(2)` is 0.
  void CutPowerBySector(DrawBelow draw);

  const Names& names() const { return names_; }
  std::vector<std::string> List() const;
  // For corrupting a file, which must exist.
  std::string Read(const std::string& name) const;
  void Overwrite(const std::string& name, const std::string& bytes);
  // Null if there is none.
  std::shared_ptr<Content> Find(const std::string& name) const;

 private:
  friend class FolderFile;
  friend class FolderDirectory;

  static constexpr uint64_t kUnlimited = std::numeric_limits<uint64_t>::max();

  // A change of names: `name` is now `content`, null: gone; and at the same time
  // `other` is gone.
  struct Change {
    std::string name;
    std::shared_ptr<Content> content;
    std::string other;
  };

  static void Apply(const Change& change, Names& names);
  absl::Status Make(Change change);
  // Counts an operation, unless it fails.
  absl::Status Operate();
  void CutNames(DrawBelow draw);
  absl::Status SyncPath();
  absl::Status SyncNames();
  absl::Status Sync(Content& content);
  bool SyncWorks() { return syncs_left_ == kUnlimited || syncs_left_-- > 0; }
  // ResourceExhausted where `bytes` more do not fit.
  absl::Status TakeRoom(uint64_t bytes) const;
  // What it takes to write there, or to set the length.
  absl::Status TakeRoomToWrite(const Content& content, uint64_t begin,
                               uint64_t end) const;
  absl::Status TakeRoomForSize(const Content& content, uint64_t size) const;

  ReadFault read_fault_;
  Names names_;
  Names disk_names_;
  std::vector<Change> unsynced_names_;
  uint64_t round_ = 0;
  bool is_syncing_ = false;
  uint64_t syncs_left_ = kUnlimited;
  bool is_stopped_ = false;
  uint64_t capacity_ = kUnlimited;
  bool copies_on_write_ = false;
  bool names_take_room_ = false;
  bool is_path_synced_ = false;
  uint64_t operations_ = 0;
  uint64_t operations_max_ = kUnlimited;
};

}  // namespace distdb

#endif  // DISTDB_CORE_TESTING_FOLDER_H_
