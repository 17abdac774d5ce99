#include "sim/host/disk.h"

#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <string>
#include <utility>

#include "core/base/check.h"

namespace distdb::host {
namespace {

constexpr uint64_t kAmpleBytes = uint64_t{32} << 30;

struct stat StatOf(int fd) {
  struct stat found = {};
  DISTDB_CHECK(fstat(fd, &found) == 0, "the file is open");
  return found;
}

uint64_t InWholeBlocks(uint64_t bytes) {
  return (bytes + Disk::kBlockBytes - 1) / Disk::kBlockBytes *
         Disk::kBlockBytes;
}

}  // namespace

uint64_t Disk::UsedBytes() const {
  for (const ino_t number : std::exchange(usage_.stale, {})) {
    usage_.bytes -= usage_.of_inode[number];
    usage_.of_inode.erase(number);
    const auto known = inodes_.find(number);
    if (known == inodes_.end()) continue;
    const struct stat found = known->second.inode->Stat();
    if (S_ISREG(found.st_mode) && found.st_nlink > 0)
      usage_.bytes += usage_.of_inode[number] =
          InWholeBlocks(static_cast<uint64_t>(found.st_size));
  }
  return usage_.bytes;
}

uint64_t Disk::FreeBytes() const {
  if (faults_.fills > 0) return 0;
  if (!faults_.capacity.has_value()) return kAmpleBytes;
  const uint64_t capacity = *faults_.capacity / kBlockBytes * kBlockBytes;
  return capacity - std::min(capacity, UsedBytes());
}

uint64_t Disk::SizeMax(uint64_t size) const {
  return faults_.fills > 0 ? size : InWholeBlocks(size) + FreeBytes();
}

Disk::Tracked* Disk::Track(Path path, int flags) {
  if (path.name == nullptr) return nullptr;
  // libc's openat leads back here.
  const auto fd = static_cast<int>(
      syscall(SYS_openat, path.directory, path.name, O_PATH | flags));
  DISTDB_CHECK(fd >= 0 || errno != EMFILE,
               "Host::kFirstFd and `ulimit -Hn` allow for all files");
  if (fd < 0) return nullptr;
  auto inode = std::make_shared<Inode>(fd);
  const struct stat found = inode->Stat();
  if (!S_ISREG(found.st_mode) && !S_ISDIR(found.st_mode)) return nullptr;
  if (inodes_.size() >= forget_at_size_) ForgetRemoved();
  usage_.stale.insert(found.st_ino);
  return &inodes_.try_emplace(found.st_ino, Tracked{std::move(inode)})
              .first->second;
}

std::shared_ptr<Inode> Disk::InodeAt(Path path) {
  const Tracked* const tracked = Track(path, O_NOFOLLOW);
  return tracked == nullptr ? nullptr : tracked->inode;
}

NameJournal::Entry Disk::EntryAt(Path path) {
  if (path.name == nullptr) return {};
  std::filesystem::path whole = path.name;
  if (!whole.has_filename()) whole = whole.parent_path();
  return {InodeAt({path.directory, (whole.parent_path() / ".").c_str()}),
          whole.filename()};
}

void Disk::ForgetRemoved() {
  // The journal shares those whose removal is not durable.
  std::erase_if(inodes_, [](const auto& each) {
    const std::shared_ptr<Inode>& inode = each.second.inode;
    return inode.use_count() == 1 && inode->Stat().st_nlink == 0;
  });
  forget_at_size_ = inodes_.size() + inodes_.size() / 8 + 2;
}

void Disk::NoteWrite(int fd, uint64_t offset, absl::string_view bytes) {
  const auto known = inodes_.find(StatOf(fd).st_ino);
  Tracked* const file = known != inodes_.end()
                            ? &known->second
                            : Track({.name = PathOfDescriptor(fd).c_str()});
  if (file == nullptr) return;
  if (known != inodes_.end()) usage_.stale.insert(known->first);
  file->last_change = ++changes_;
  file->inode->NoteWrite(offset, bytes, round_);
}

void Disk::NoteSize(Path path, uint64_t size) {
  Tracked* const file = Track(path);
  if (file == nullptr || !S_ISREG(file->inode->Stat().st_mode)) return;
  file->last_change = ++changes_;
  file->inode->NoteSize(size);
}

int Disk::ChangeName(Path from, Path to, absl::FunctionRef<int()> change) {
  NameJournal::Change made{.from = EntryAt(from),
                           .to = EntryAt(to),
                           .file = InodeAt(from),
                           .replaced = InodeAt(to),
                           .round = round_};
  const int result = change();
  if (result < 0) return result;
  if (from.name == nullptr) made.file = InodeAt(to);
  if (made.file != nullptr && made.file != made.replaced)
    names_.Add(std::move(made));
  return result;
}

bool Disk::EndSync(int fd, uint64_t round) {
  const struct stat found = StatOf(fd);
  const auto known = inodes_.find(found.st_ino);
  if (known == inodes_.end()) return true;
  Inode& inode = *known->second.inode;
  if (S_ISDIR(found.st_mode)) {
    names_.Sync(inode, round);
    return true;
  }
  const bool works = !std::exchange(faults_.fails_next_sync, false);
  faults_.failed_syncs += works ? 0 : 1;
  inode.Sync(round, works);
  return works;
}

void Disk::SyncAll() {
  const uint64_t round = BeginSync();
  for (const auto& [number, tracked] : inodes_)
    tracked.inode->Sync(round, /*works=*/true);
  names_.SyncAll();
}

bool Disk::HasLostWrites(Path path) const {
  struct stat found = {};
  if (fstatat(path.directory, path.name, &found, 0) != 0) return false;
  const auto known = inodes_.find(found.st_ino);
  return known != inodes_.end() && known->second.inode->HasLostWrites();
}

absl::string_view Disk::DurableContent(const std::string& path) const {
  struct stat found = {};
  if (stat(path.c_str(), &found) != 0 || HasUnsyncedName(path)) return {};
  const auto known = inodes_.find(found.st_ino);
  if (known == inodes_.end()) return {};
  return known->second.inode->SyncedContent();
}

void Disk::CutPower(const Dice& dice) {
  ForgetRemoved();
  for (const auto& [number, tracked] : inodes_) {
    Dice own = dice.For("content", tracked.last_change);
    tracked.inode->CutPower(own);
  }
  names_.CutPower(dice);
  // A file whose removal was undone has a new inode number.
  for (const auto& [number, tracked] : std::exchange(inodes_, {}))
    inodes_.emplace(tracked.inode->Stat().st_ino, tracked);
  usage_ = {};
  for (const auto& [number, tracked] : inodes_) usage_.stale.insert(number);
}

}  // namespace distdb::host
