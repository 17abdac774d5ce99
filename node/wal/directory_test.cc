#include "node/wal/directory.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "node/testing/temp_dir.h"

namespace {

// Whether locks are those of NFS, where a lock that excludes others needs a
// descriptor that is open for writing.
bool locks_as_nfs = false;
// Called when a lock is refused.
std::function<void()> on_refusal = [] {};
// The paths of what has been synced.
std::vector<std::string> synced;

}  // namespace

// In place of the C library's.
extern "C" int flock(int fd, int operation) noexcept {
  if (locks_as_nfs && (fcntl(fd, F_GETFL) & O_ACCMODE) == O_RDONLY) {
    errno = EBADF;
    return -1;
  }
  const auto locked = static_cast<int>(syscall(SYS_flock, fd, operation));
  if (locked == 0) return 0;
  const int error = errno;
  on_refusal();
  errno = error;
  return locked;
}
extern "C" int fsync(int fd) {
  synced.push_back(
      std::filesystem::read_symlink(absl::StrCat("/proc/self/fd/", fd)));
  return static_cast<int>(syscall(SYS_fsync, fd));
}

namespace distdb {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

TEST(DirectoryTest, OneProcessAtATimeHasItOnNfsToo) {
  const TempDir dir;
  for (const bool nfs : {false, true}) {
    locks_as_nfs = nfs;
    const auto first = LockDirectory(dir.path());
    ASSERT_TRUE(first.ok()) << first.status();
    const absl::Status second = LockDirectory(dir.path()).status();
    EXPECT_EQ(second.code(), absl::StatusCode::kAborted);
    EXPECT_THAT(std::string(second.message()),
                HasSubstr("in use by another distdb process"));
  }
  EXPECT_TRUE(LockDirectory(dir.path()).ok()) << "the lock ends with its owner";
  locks_as_nfs = false;
}

TEST(DirectoryTest, ItWaitsForAProcessThatIsAboutToEnd) {
  const TempDir dir;
  auto first = LockDirectory(dir.path());
  ASSERT_TRUE(first.ok()) << first.status();
  int refusals = 0;
  on_refusal = [&] {
    if (++refusals == 3) first->reset();
  };
  EXPECT_TRUE(LockDirectory(dir.path()).ok());
  EXPECT_EQ(refusals, 3);
  on_refusal = [] {};
}

TEST(DirectoryTest, OneThatMayNotBeWrittenIsRefusedAtOnce) {
  const TempDir dir;
  ASSERT_EQ(chmod(dir.path().c_str(), 0555), 0);
  // Root may write everywhere; others may not even come there from above.
  const std::filesystem::path here = std::filesystem::current_path();
  std::filesystem::current_path(dir.path());
  const bool is_root = geteuid() == 0;
  constexpr uid_t kNobody = 65534;
  ASSERT_EQ(is_root ? seteuid(kNobody) : 0, 0);
  const absl::Status status = LockDirectory(".").status();
  ASSERT_EQ(is_root ? seteuid(0) : 0, 0);
  std::filesystem::current_path(here);
  EXPECT_THAT(std::string(status.message()),
              HasSubstr("cannot write into the directory ."));
}

TEST(DirectoryTest, ItsPathIsSyncedInEveryFolderAboveIt) {
  const TempDir dir;
  const std::string top = std::filesystem::canonical(dir.path());
  const auto directory = LockDirectory(top + "/made/by/it");
  ASSERT_TRUE(directory.ok()) << directory.status();
  const absl::Status status = (*directory)->SyncPath();
  ASSERT_TRUE(status.ok()) << status;
  EXPECT_THAT(synced, Contains(top + "/made/by"));
  EXPECT_THAT(synced, Contains(top + "/made"));
  EXPECT_THAT(synced, Contains(top));
}

TEST(DirectoryTest, TellsWhatIsOnDiskFromWhatIsNot) {
  const TempDir dir;
  const auto directory = LockDirectory(dir.path());
  ASSERT_TRUE(directory.ok()) << directory.status();
  const auto file = (*directory)->Create("file");
  ASSERT_TRUE(file.ok()) << file.status();
  std::string bytes;
  while (bytes.size() < 3'000'000) absl::StrAppend(&bytes, bytes.size(), " ");
  ASSERT_TRUE((*file)->Write(0, bytes).ok());
  ASSERT_TRUE((*file)->Sync().ok());
  ASSERT_TRUE((*file)->IsOnDisk(0, bytes))
      << "this test needs a file system with O_DIRECT; set --test_tmpdir";
  EXPECT_TRUE((*file)->IsOnDisk(5000, bytes.substr(5000)));
  EXPECT_TRUE((*file)->IsOnDisk(5000, bytes.substr(5000, 10)));
  EXPECT_FALSE((*file)->IsOnDisk(5000, bytes.substr(5001)));
  EXPECT_FALSE((*file)->IsOnDisk(0, bytes + "x"));
  bytes.back() = 'x';
  EXPECT_FALSE((*file)->IsOnDisk(0, bytes));
}

// What the kernel has fetched from disks for this process.
uint64_t BytesFetched() {
  std::ifstream io("/proc/self/io");
  for (std::string name; io >> name;) {
    uint64_t value = 0;
    io >> value;
    if (name == "read_bytes:") return value;
  }
  return 0;
}

// A byte that is damaged on the disk is whole in memory, also where that holds a page of
// which only a part is asked for.
TEST(DirectoryTest, ReadsFromTheDiskWhateverIsInMemory) {
  const TempDir dir;
  const auto directory = LockDirectory(dir.path());
  ASSERT_TRUE(directory.ok()) << directory.status();
  const auto file = (*directory)->Create("file");
  ASSERT_TRUE(file.ok()) << file.status();
  std::string bytes;
  while (bytes.size() < 10'000) absl::StrAppend(&bytes, bytes.size(), " ");
  ASSERT_TRUE((*file)->Write(0, bytes).ok());
  ASSERT_TRUE((*file)->Sync().ok());
  const std::string path = dir.path() + "/file";
  struct Range {
    size_t offset;
    size_t size;
  };
  for (const auto [offset, size] :
       {Range{0, 10}, Range{4095, 2}, Range{5000, 100}, Range{9000, 5000}}) {
    const absl::StatusOr<std::string> in_memory = (*file)->Read(0, 20'000);
    ASSERT_EQ(in_memory.value_or(""), bytes);
    const uint64_t before = BytesFetched();
    const absl::StatusOr<DiskBytes> read = ReadFromDisk(path, offset, size);
    ASSERT_TRUE(read.ok()) << read.status();
    EXPECT_EQ(read->bytes, bytes.substr(offset, size));
    ASSERT_TRUE(read->is_certain)
        << "this test needs a file system with O_DIRECT; set --test_tmpdir";
    EXPECT_GT(BytesFetched(), before) << offset;
  }
}

TEST(DirectoryTest, ReadsWhatIsInNoDisk) {
  std::ofstream("/dev/shm/distdb_directory_test") << "name";
  const absl::StatusOr<DiskBytes> read =
      ReadFromDisk("/dev/shm/distdb_directory_test", 1, 5);
  std::filesystem::remove("/dev/shm/distdb_directory_test");
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->bytes, "ame");
}

}  // namespace
}  // namespace distdb
