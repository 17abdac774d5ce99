#include "sim/host/name_journal.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <set>

// This file makes its system calls directly, since those of libc lead back here.

namespace distdb::host {
namespace {

std::string PathOf(const NameJournal::Entry& entry) {
  return PathOfDescriptor(entry.directory->fd()) + "/" + entry.name;
}

// 0 if the name is free.
ino_t InodeNumberAt(const NameJournal::Entry& entry) {
  struct stat found = {};
  return lstat(PathOf(entry).c_str(), &found) == 0 ? found.st_ino : 0;
}

void RemoveTree(const std::string& path) {
  if (syscall(SYS_unlinkat, AT_FDCWD, path.c_str(), 0) == 0) return;
  for (const auto& child : std::filesystem::directory_iterator(path))
    RemoveTree(child.path());
  syscall(SYS_unlinkat, AT_FDCWD, path.c_str(), AT_REMOVEDIR);
}

void Undo(const NameJournal::Change& change) {
  const auto& [from, to, file, replaced, round] = change;
  if (to.directory != nullptr && InodeNumberAt(to) != file->Stat().st_ino)
    return;
  if (from.directory == nullptr) return RemoveTree(PathOf(to));
  if (from.directory->Stat().st_nlink == 0 || InodeNumberAt(from) != 0) return;
  if (to.directory == nullptr) return file->Link(*from.directory, from.name);
  syscall(SYS_renameat2, to.directory->fd(), to.name.c_str(),
          from.directory->fd(), from.name.c_str(), 0);
  if (replaced != nullptr) replaced->Link(*to.directory, to.name);
}

}  // namespace

void NameJournal::Commit(absl::FunctionRef<bool(const Change&)> is_durable) {
  std::set<std::pair<const Inode*, std::string>> names;
  std::set<const Inode*> needed_directories;
  std::vector<Change> rest;
  for (auto it = changes_.rbegin(); it != changes_.rend(); ++it) {
    const Inode* const from = it->from.directory.get();
    const Inode* const to = it->to.directory.get();
    if (!is_durable(*it) && !names.contains({from, it->from.name}) &&
        !names.contains({to, it->to.name}) &&
        (from != nullptr || !needed_directories.contains(it->file.get()))) {
      rest.push_back(*it);
      continue;
    }
    if (from != nullptr) names.emplace(from, it->from.name);
    if (to != nullptr) names.emplace(to, it->to.name);
    if (from != nullptr && to != nullptr && from != to)
      needed_directories.insert({from, to});
  }
  changes_.assign(rest.rbegin(), rest.rend());
}

void NameJournal::Sync(const Inode& directory, uint64_t round) {
  Commit([&](const Change& change) {
    return change.round < round && (change.from.directory.get() == &directory ||
                                    change.to.directory.get() == &directory);
  });
}

bool NameJournal::MayUndo(const std::string& path) const {
  return std::ranges::any_of(changes_, [&](const Change& change) {
    struct stat found = {};
    return change.to.directory != nullptr && path.ends_with(change.to.name) &&
           stat(path.c_str(), &found) == 0 &&
           found.st_ino == change.file->Stat().st_ino;
  });
}

void NameJournal::CutPower(const Dice& dice) {
  // By name, since the order in which a program removes a tree depends on the real file system.
  Commit([&](const Change& change) {
    return dice.For(change.from.name + "/" + change.to.name, change.round)
        .OneIn(2);
  });
  for (; !changes_.empty(); changes_.pop_back()) Undo(changes_.back());
}

}  // namespace distdb::host
