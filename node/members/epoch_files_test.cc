#include "node/members/epoch_files.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "node/testing/temp_dir.h"

namespace distdb {
namespace {

TEST(EpochFilesTest, ASwapThatStoppedAfterAnyRenameEndsWithTheNewLog) {
  namespace fs = std::filesystem;
  const std::vector<std::pair<std::string, std::string>> renames = {
      {"log", "epoch.old/log"},         {"log-1", "epoch.old/log-1"},
      {"log-2", "epoch.old/log-2"},     {"epoch-1.new", "epoch-1.ready"},
      {"epoch-1.ready/log-1", "log-1"}, {"epoch-1.ready/log", "log"}};
  for (size_t done = 0; done <= renames.size(); ++done) {
    const TempDir temp;
    const fs::path dir = temp.path();
    const fs::path next = BeginNextLog(dir, 1).value();
    for (const char* name : {"key.pem", "log", "log-1", "log-2"})
      std::ofstream(dir / name) << "old";
    for (const char* name : {"log", "log-1"})
      std::ofstream(next / name) << "new";
    ASSERT_TRUE(SwapLogs(dir, /*configuration=*/0).ok());
    fs::create_directory(dir / "epoch.old");
    for (size_t i = 0; i < done; ++i)
      fs::rename(dir / renames[i].first, dir / renames[i].second);
    ASSERT_TRUE(SwapLogs(dir, 1).ok());
    RemoveUnusedLogs(dir);
    std::map<std::string, std::string> files;
    for (const auto& file : fs::directory_iterator(dir))
      std::ifstream(file.path()) >> files[file.path().filename()];
    EXPECT_EQ(files, (decltype(files){
                         {"key.pem", "old"}, {"log", "new"}, {"log-1", "new"}}))
        << done;
  }
}

TEST(EpochFilesTest, AStateIsReadWholeOrRefused) {
  const TempDir dir;
  const epoch::DurableState state{.promised = epoch::Directive{.cluster_id = 7},
                                  .batch = "bytes"};
  ASSERT_TRUE(WriteEpochState(dir.path(), state).ok());
  EXPECT_EQ(ReadEpochState(dir.path(), 7)->batch, "bytes");
  EXPECT_FALSE(ReadEpochState(dir.path(), 8)->promised.has_value());
  const std::string path = dir.path() + "/epoch";
  std::fstream(path).seekp(-5, std::ios::end).put('!');
  for (auto size = std::filesystem::file_size(path) + 1; size-- > 0;) {
    std::filesystem::resize_file(path, size);
    EXPECT_TRUE(absl::IsDataLoss(ReadEpochState(dir.path(), 7).status()))
        << size;
  }
}

}  // namespace
}  // namespace distdb
