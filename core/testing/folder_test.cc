#include "core/testing/folder.h"

#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "core/log/directory.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

uint64_t First(uint64_t) { return 0; }
uint64_t Last(uint64_t n) { return n - 1; }

std::string Read(const Folder& folder, const std::string& name) {
  const auto content = folder.Find(name);
  return content == nullptr ? "gone" : content->memory;
}

// A file that is on the disk, under its name.
std::unique_ptr<File> Make(Directory& directory, const std::string& name,
                           const std::string& bytes) {
  std::unique_ptr<File> file = *directory.Create(name);
  EXPECT_TRUE(file->Write(0, bytes).ok());
  EXPECT_TRUE(file->Sync().ok());
  EXPECT_TRUE(directory.Sync().ok());
  return file;
}

TEST(FolderTest, APowerCutTakesEachWriteThatIsNotSyncedOrLeavesIt) {
  for (const bool keeps : {false, true}) {
    Folder folder;
    const auto directory = folder.NewDirectory();
    const auto file = Make(*directory, "a", "one");
    ASSERT_TRUE(file->Write(3, "two").ok());
    folder.CutPower(/*tears=*/false, keeps ? First : Last);
    EXPECT_EQ(Read(folder, "a"), keeps ? "onetwo" : "one");
  }
}

TEST(FolderTest, AWriteMayBeTorn) {
  Folder folder;
  const auto directory = folder.NewDirectory();
  const auto file = Make(*directory, "a", "one");
  ASSERT_TRUE(file->Write(3, "two").ok());
  folder.CutPower(/*tears=*/true, First);
  EXPECT_EQ(Read(folder, "a"), "onetw");
}

TEST(FolderTest, AnySectorOrLengthThatIsNotSyncedMayBeLost) {
  std::set<std::string> outcomes;
  for (uint64_t bits = 0; bits < 8; ++bits) {
    Folder folder;
    const auto directory = folder.NewDirectory();
    ASSERT_TRUE(directory->SyncPath().ok());
    const auto file = Make(*directory, "a", std::string(1025, 'o'));
    ASSERT_TRUE(file->Truncate(1024).ok());
    ASSERT_TRUE(file->Write(511, "nn").ok());
    uint64_t left = bits;
    folder.CutPowerBySector(
        [&](uint64_t) { return std::exchange(left, left / 2) % 2; });
    outcomes.insert(folder.Read("a"));
  }
  EXPECT_EQ(outcomes.size(), 8u);
}

TEST(FolderTest, AFolderWhosePathIsNotSyncedMayBeLost) {
  Folder folder;
  Make(*folder.NewDirectory(), "a", "one");
  folder.CutPowerBySector(Last);
  EXPECT_TRUE(folder.List().empty());
}

TEST(FolderTest, ASyncCoversWhatWasWrittenBeforeItBegan) {
  Folder folder;
  const auto directory = folder.NewDirectory();
  const auto file = Make(*directory, "a", "one");
  ASSERT_TRUE(file->Write(3, "two").ok());
  folder.BeginSync();
  ASSERT_TRUE(file->Write(6, "six").ok());
  ASSERT_TRUE(file->Sync().ok());
  folder.EndSync();
  folder.CutPower(/*tears=*/false, Last);
  EXPECT_EQ(Read(folder, "a"), "onetwo");
}

TEST(FolderTest, AChangeOfNamesLastsOnceTheFolderIsSynced) {
  for (const bool is_synced : {false, true}) {
    Folder folder;
    const auto directory = folder.NewDirectory();
    Make(*directory, "a", "one");
    Make(*directory, "b", "two");
    ASSERT_TRUE(directory->Rename("b", "a").ok());
    if (is_synced) {
      EXPECT_TRUE(directory->Sync().ok());
    }
    EXPECT_EQ(Read(folder, "a"), "two");
    folder.CutPower(/*tears=*/false, Last);
    EXPECT_EQ(Read(folder, "a"), is_synced ? "two" : "one");
    EXPECT_EQ(Read(folder, "b"), is_synced ? "gone" : "two");
  }
}

TEST(FolderTest, WhatAFailedSyncLeftIsReadAndNeverGetsToTheDisk) {
  Folder folder;
  const auto directory = folder.NewDirectory();
  const auto file = Make(*directory, "a", "one");
  ASSERT_TRUE(file->Write(3, "two").ok());
  folder.FailSyncAfter(0);
  EXPECT_FALSE(file->Sync().ok());
  folder.EndProcess();
  EXPECT_EQ(Read(folder, "a"), "onetwo");
  EXPECT_FALSE(file->IsOnDisk(3, "two"));
  EXPECT_TRUE(file->Sync().ok());
  folder.CutPower(/*tears=*/false, First);
  EXPECT_EQ(Read(folder, "a"), "one");
}

TEST(FolderTest, AFullDiskTakesNoMoreThanWasReserved) {
  for (const bool copies_on_write : {false, true}) {
    Folder folder;
    const auto directory = folder.NewDirectory();
    const auto file = Make(*directory, "a", "one");
    ASSERT_TRUE(file->Reserve(6).ok());
    folder.Fill(copies_on_write);
    EXPECT_EQ(file->Write(3, "two").ok(), !copies_on_write);
    EXPECT_TRUE(absl::IsResourceExhausted(file->Write(6, "six")));
    folder.MakeRoom();
    EXPECT_TRUE(file->Write(6, "six").ok());
  }
}

}  // namespace
}  // namespace distdb
