#include "sim/host/disk.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <set>
#include <string>

#include "sim/host/host.h"

namespace distdb::host {
namespace {

namespace fs = std::filesystem;
using Outcomes = std::set<std::string>;

// Runs `code` in a directory whose only file is "old", with the content "o".
void RunOnDisk(const std::function<void(Disk&)>& code) {
  const fs::path directory = ::testing::TempDir() + "/disk";
  fs::remove_all(directory);
  fs::create_directory(directory);
  fs::current_path(directory);
  std::ofstream("old") << "o";
  Host host({});
  EXPECT_TRUE(host.Run([&] { code(host.self().machine.disk); }));
}

// Such as "d/f=1 old=o ", with a dot for a zero byte.
std::string ListFiles() {
  std::set<std::string> files;
  for (const auto& entry : fs::recursive_directory_iterator(".")) {
    if (!entry.is_regular_file()) continue;
    std::ifstream file(entry.path());
    files.insert(entry.path().string().substr(2) + "=" +
                 std::string(std::istreambuf_iterator<char>(file), {}));
  }
  std::string listing;
  for (const std::string& file : files) listing += file + " ";
  std::ranges::replace(listing, '\0', '.');
  return listing;
}

Outcomes AfterPowerFailure(const std::function<void()>& code) {
  Outcomes outcomes;
  for (uint64_t seed = 0; seed < 100; ++seed) {
    RunOnDisk([&](Disk& disk) {
      code();
      disk.CutPower(Dice(seed));
    });
    outcomes.insert(ListFiles());
  }
  return outcomes;
}

void Sync(const char* path) {
  const int fd = open(path, O_RDONLY);
  EXPECT_EQ(fsync(fd), 0);
  close(fd);
}

void WriteAndSync(const char* path, const char* text) {
  std::ofstream(path) << text;
  Sync(path);
}

TEST(DiskTest, APowerFailureKeepsWhatWasSyncedAndAnyPartOfTheRest) {
  const Outcomes outcomes = AfterPowerFailure([] {
    WriteAndSync("old", "aaa");
    const int fd = open("old", O_WRONLY);
    EXPECT_EQ(pwrite(fd, "bb", 2, 1), 2);
    close(fd);
  });
  EXPECT_EQ(outcomes, (Outcomes{"old=aaa ", "old=aba ", "old=abb "}));
}

TEST(DiskTest, AFileThatIsRenamedWithoutASyncMayLoseItsContentAndLength) {
  const Outcomes outcomes = AfterPowerFailure([] {
    std::ofstream("new") << "n";
    fs::rename("new", "old");
    Sync(".");
  });
  EXPECT_EQ(outcomes, (Outcomes{"old= ", "old=. ", "old=n "}));
}

TEST(DiskTest, ARenameIsAtomicButDurableOnlyAfterASyncOfItsDirectory) {
  const auto replace = [] {
    WriteAndSync("new", "n");
    fs::rename("new", "old");
  };
  EXPECT_EQ(AfterPowerFailure(replace),
            (Outcomes{"old=o ", "new=n old=o ", "old=n "}));
  const Outcomes synced = AfterPowerFailure([&] {
    replace();
    Sync(".");
  });
  EXPECT_EQ(synced, Outcomes{"old=n "});
}

TEST(DiskTest, ChangesOfDifferentNamesSurviveInAnyOrder) {
  const Outcomes outcomes = AfterPowerFailure([] {
    EXPECT_EQ(link("old", "new"), 0);
    fs::remove("old");
  });
  EXPECT_EQ(outcomes, (Outcomes{"", "old=o ", "new=o ", "new=o old=o "}));
}

TEST(DiskTest, ANewDirectoryMayVanishAndARemovedOneMayReturn) {
  const auto create = [] {
    fs::create_directory("d");
    WriteAndSync("d/f", "1");
    Sync("d");
  };
  const Outcomes both{"old=o ", "d/f=1 old=o "};
  EXPECT_EQ(AfterPowerFailure(create), both);
  const Outcomes removed = AfterPowerFailure([&] {
    create();
    Sync(".");
    fs::remove_all("d");
  });
  EXPECT_EQ(removed, both);
}

TEST(DiskTest, AFileThatMovesToANewDirectoryIsNeverLost) {
  const Outcomes outcomes = AfterPowerFailure([] {
    fs::create_directory("d");
    fs::rename("old", "d/f");
  });
  EXPECT_EQ(outcomes, (Outcomes{"old=o ", "d/f=o "}));
}

TEST(DiskTest, FilesShareTheCapacity) {
  RunOnDisk([](Disk& disk) {
    constexpr off_t kBlock = Disk::kBlockBytes;
    disk.LeaveFree(4 * kBlock);
    const int reserve = open("reserve", O_RDWR | O_CREAT, 0600);
    EXPECT_EQ(fallocate(reserve, 0, 0, 5 * kBlock), -1);
    EXPECT_EQ(fallocate(reserve, 0, 0, 3 * kBlock), 0);
    const int data = open("data", O_RDWR | O_CREAT, 0600);
    const std::string bytes(2 * kBlock, 'x');
    EXPECT_EQ(write(data, bytes.data(), bytes.size()), kBlock);
    EXPECT_EQ(write(data, bytes.data(), bytes.size()), -1);
    EXPECT_EQ(errno, ENOSPC);
    EXPECT_EQ(write(reserve, bytes.data(), bytes.size()), 2 * kBlock);
    EXPECT_EQ(ftruncate(reserve, 1), 0);
    EXPECT_EQ(fs::space(".").available, 2 * Disk::kBlockBytes);
    close(data);
    fs::remove("data");
    EXPECT_EQ(fs::space(".").available, 3 * Disk::kBlockBytes);
  });
}

TEST(DiskTest, AShortWriteStoresWhatItReports) {
  RunOnDisk([](Disk& disk) {
    disk.faults().short_write_one_in = 1;
    const std::string bytes(10'000, 'x');
    const ssize_t written =
        pwrite(open("old", O_WRONLY), bytes.data(), bytes.size(), 0);
    EXPECT_LT(written, std::ssize(bytes));
    EXPECT_EQ(fs::file_size("old"), static_cast<size_t>(written));
  });
}

TEST(DiskTest, AReadThatMustNotWaitMayBeShortOrFail) {
  RunOnDisk([](Disk& disk) {
    std::ofstream("old") << std::string(8'000, 'x');
    const int fd = open("old", O_RDONLY);
    using Results = std::set<ssize_t>;
    const auto results = [&](Disk::Nowait nowait) {
      disk.faults().nowait = nowait;
      Results all;
      for (int i = 0; i < 200; ++i) {
        std::string bytes(7'000, ' ');
        const iovec to{bytes.data(), bytes.size()};
        const ssize_t got = preadv2(fd, &to, 1, 96, RWF_NOWAIT);
        all.insert(got < 0 ? -errno : got);
        EXPECT_EQ(std::ranges::count(bytes, 'x'), std::max<ssize_t>(got, 0));
      }
      return all;
    };
    using enum Disk::Nowait;
    EXPECT_EQ(results(kWorks), (Results{-EAGAIN, 4'000, 7'000}));
    EXPECT_EQ(results(kMayReturnZero), (Results{-EAGAIN, 0, 4'000, 7'000}));
    EXPECT_EQ(results(kUnsupported), Results{-EOPNOTSUPP});
  });
}

TEST(DiskTest, ContentIsDurableOnceTheFileAndItsNameAreSynced) {
  RunOnDisk([](Disk& disk) {
    const auto sync = [](const char* path) {
      const int fd = open(path, O_RDONLY);
      EXPECT_EQ(fsync(fd), 0);
      close(fd);
    };
    std::ofstream("draft") << "a";
    sync("draft");
    fs::rename("draft", "old");
    EXPECT_TRUE(disk.HasUnsyncedName("old"));
    EXPECT_EQ(disk.DurableContent("old"), "");
    sync(".");
    std::ofstream("old", std::ios::app) << "b";
    EXPECT_EQ(disk.DurableContent("old"), "a");
    sync("old");
    EXPECT_EQ(disk.DurableContent("old"), "ab");
  });
}

}  // namespace
}  // namespace distdb::host
