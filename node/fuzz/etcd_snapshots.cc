#include "node/fuzz/etcd_snapshots.h"

#include <sys/mman.h>
#include <unistd.h>

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/store/auth_table.h"
#include "net/tls/sha256.h"
#include "net/unique_fd.h"
#include "node/backup/etcd_reader.h"
#include "node/backup/etcd_writer.h"
#include "node/backup/file_io.h"
#include "node/backup/page.h"

namespace distdb {
namespace {

std::unique_ptr<OutputFile> MemoryFile() {
  return OutputFile::To(UniqueFd(memfd_create("snapshot", 0)), "memory");
}

void IgnoreLine(const std::string& /*line*/) {}

}  // namespace

bool ReadsEtcdSnapshot(absl::string_view bytes) {
  const std::unique_ptr<OutputFile> file = MemoryFile();
  if (!file->Write(bytes).ok()) return false;
  const auto reader = EtcdSnapshotReader::Open(
      absl::StrCat("/proc/self/fd/", file->fd()), "file", IgnoreLine);
  if (!reader.ok()) return false;
  while (auto page = (*reader)->Next().value()) {
    for (BackupEntry& entry : *page) {
      const bool is_loaded = (*reader)->Load(entry).ok();
      DISTDB_CHECK(is_loaded, "Open has verified all values");
    }
  }
  return true;
}

std::vector<std::string> EtcdSnapshotSamples() {
  using Kind = AuthChange::Kind;
  std::string page;
  for (const size_t bytes :
       {0, 10, 3'700, 5'000})  // A branch, and an overflow page.
    AppendExactPut(absl::StrCat("key", bytes), std::string(bytes, 'v'),
                   {2, bytes + 2, 1, 7}, page);
  AppendLease(7, 60, page);
  AppendRevision(9'000, page);
  AppendAuth({.kind = Kind::kAddRole, .role = "app"}, page);
  AppendAuth({.kind = Kind::kGrantPermission,
              .role = "app",
              .key = "a",
              .end = "b",
              .rights = 1},
             page);
  AppendAuth({.kind = Kind::kAddUser, .user = "root"}, page);
  AppendAuth({.kind = Kind::kGrantRole, .user = "root", .role = "root"}, page);
  AppendAuth({.kind = Kind::kEnable}, page);
  EtcdSnapshotWriter writer(MemoryFile(), IgnoreLine);
  const std::unique_ptr<OutputFile> file = MemoryFile();
  if (!writer.Add(DecodePage(page).value()).ok() ||
      !writer.Finish(*file, 0).ok())
    return {};
  const auto size = static_cast<size_t>(lseek(file->fd(), 0, SEEK_END));
  const std::string bytes = ReadFileRange(file->fd(), 0, size).value();
  return {bytes, bytes.substr(0, size - Sha256::kBytes)};
}

}  // namespace distdb
