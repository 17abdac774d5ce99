// Files that real etcd writes and reads are in node/clients/migration_test.py.

#include "node/backup/etcd_reader.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/little_endian.h"
#include "core/client/command.h"
#include "core/store/auth_table.h"
#include "net/tls/sha256.h"
#include "net/unique_fd.h"
#include "node/backup/bolt_format.h"
#include "node/backup/bolt_writer.h"
#include "node/backup/etcd_format.h"
#include "node/backup/etcd_records.pb.h"
#include "node/backup/etcd_writer.h"
#include "node/backup/file_io.h"
#include "node/backup/page.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;
using EntryKind = BackupEntry::Kind;

constexpr size_t kBoltPage = BoltWriter::kPageBytes;

std::unique_ptr<OutputFile> MemoryFile() {
  return OutputFile::To(UniqueFd(memfd_create("snapshot", 0)), "memory");
}

class EtcdSnapshotFileTest : public ::testing::Test {
 protected:
  EtcdSnapshotFileTest() {
    for (const char* name :
         {"key", "lease", "meta", "auth", "authUsers", "authRoles"})
      buckets_[name];
  }

  void Put(const std::string& key, int64_t revision,
           const std::string& value = "v") {
    etcd_file::KeyValue record;
    record.set_key(key);
    record.set_value(value);
    record.set_create_revision(2);
    record.set_mod_revision(revision);
    record.set_version(revision - 1);
    buckets_["key"][etcd_file::EncodeRevision(revision)] =
        record.SerializeAsString();
  }
  void PutMany(int count) {
    for (int i = 0; i < count; ++i)
      Put(absl::StrCat("key", i), i + 2, std::string(50, 'v'));
  }

  // Of buckets_, without a hash.
  std::string Database() const {
    std::map<std::string, BoltItems> items;
    for (const auto& [name, bucket] : buckets_)
      items[name] = BoltItems::Of(bucket);
    std::string bytes;
    const absl::Status status =
        BoltWriter(items).Write([&](absl::string_view part) {
          absl::StrAppend(&bytes, part);
          return absl::OkStatus();
        });
    EXPECT_TRUE(status.ok());
    return bytes;
  }

  std::string Export(const std::vector<std::string>& pages,
                     int64_t now_ms = 0) {
    EtcdSnapshotWriter writer(MemoryFile(), report_);
    for (const std::string& page : pages)
      EXPECT_TRUE(writer.Add(*DecodePage(page)).ok());
    const std::unique_ptr<OutputFile> file = MemoryFile();
    EXPECT_TRUE(writer.Finish(*file, now_ms).ok());
    struct stat about {};
    fstat(file->fd(), &about);
    return *ReadFileRange(file->fd(), 0, about.st_size);
  }

  absl::Status Import(const std::string& bytes) {
    keys_.clear();
    leases_.clear();
    auth_ = AuthTable();
    const std::unique_ptr<OutputFile> file = MemoryFile();
    EXPECT_TRUE(file->Write(bytes).ok());
    const auto reader = EtcdSnapshotReader::Open(
        absl::StrCat("/proc/self/fd/", file->fd()), "file", report_);
    if (!reader.ok()) return reader.status();
    while (auto page = (*reader)->Next().value()) {
      for (BackupEntry& entry : *page) {
        EXPECT_TRUE((*reader)->Load(entry).ok())
            << "Open has verified everything";
        Keep(entry);
      }
    }
    return absl::OkStatus();
  }
  std::string ErrorOf(const std::string& bytes) {
    return std::string(Import(bytes).message());
  }

  void Keep(const BackupEntry& entry) {
    if (entry.kind == EntryKind::kRevision) {
      revision_ = entry.lineage.mod_revision;
    } else if (entry.kind == EntryKind::kLease) {
      leases_[entry.lineage.lease] = entry.lease_seconds;
    } else if (entry.kind == EntryKind::kAuth) {
      EXPECT_TRUE(auth_.Apply(AuthChangeOf(entry)).ok());
    } else {
      keys_[entry.key] = {entry.value, entry.lineage};
    }
  }

  static std::vector<size_t> BranchOffsets(const std::string& bytes) {
    std::vector<size_t> offsets;
    for (size_t at = 0; at + kBoltPage <= bytes.size(); at += kBoltPage) {
      if (LoadLittleEndian<uint16_t>(&bytes[at + 8]) == bolt::kBranch)
        offsets.push_back(at);
    }
    return offsets;
  }

  std::map<std::string, std::map<std::string, std::string>> buckets_;
  std::string told_;
  const ReportLine report_ = [this](const std::string& line) {
    told_ += line + "\n";
  };
  std::map<std::string, std::pair<std::string, Lineage>> keys_;
  std::map<int64_t, int64_t> leases_;
  AuthTable auth_;
  Revision revision_ = 0;
};

TEST_F(EtcdSnapshotFileTest, AnExportIsReadBackWithTheLatestOfEachKey) {
  std::string first;
  decltype(keys_) expected;
  for (uint64_t i = 0; i < 600; ++i) {  // Three levels, and overflow pages.
    const Lineage lineage{2, 900 - i / 3, i + 1, i % 2 == 0 ? -7 : 0};
    const std::string value(2'000 + i * 20, static_cast<char>(i));
    expected[absl::StrCat("key", i)] = {value, lineage};
    AppendExactPut(absl::StrCat("key", i), value, lineage, first);
  }
  std::string last;
  AppendDelete("key1", last);
  expected.erase("key1");
  expected["key2"] = {"", {950, 950, 1, 0}};
  AppendExactPut("key2", "", expected["key2"].second, last);
  AppendLease(-7, 60, last);
  AppendRevision(1'000, last);
  ASSERT_EQ(ErrorOf(Export({first, last})), "");
  EXPECT_TRUE(keys_ == expected);
  EXPECT_EQ(leases_, (std::map<int64_t, int64_t>{{-7, 60}}));
  EXPECT_EQ(revision_, 1'000);
  EXPECT_EQ(told_, "");
}

TEST_F(EtcdSnapshotFileTest, AnExportNamesWhatDiffersInEtcd) {
  std::string page;
  AppendPut("", "v", page);
  AppendPut("large", std::string(2 * kValueBytesMax, 'v'), page);
  for (const auto& [key, at] :
       {std::pair{"a", 9'001}, {"b", 10'000}, {"past", 0}}) {
    AppendPut(key, "v", page);
    AppendExpiry(key, at, page);
  }
  AppendExactPut("both", "v", {2, 2, 1, /*lease=*/1}, page);
  AppendExpiry("both", 9'000, page);
  AppendLease(1, 60, page);
  AppendLocalUser("app", page);
  ASSERT_EQ(ErrorOf(Export({page}, /*now_ms=*/5'000)), "");
  EXPECT_EQ(keys_.size(), 5);
  EXPECT_EQ(leases_, (std::map<int64_t, int64_t>{{1, 60}, {2, 5}, {3, 1}}));
  EXPECT_EQ(keys_["a"].second, (Lineage{2, 2, 1, 2}));
  EXPECT_EQ(keys_["b"].second.lease, 2);
  EXPECT_EQ(keys_["both"].second.lease, 1);
  for (const char* each :
       {"the empty key", "bytes: \"large\"", "time: \"both\"",
        "passwords: \"app\"", "etcd is open", "no MVCC history"})
    EXPECT_THAT(told_, HasSubstr(each));
}

TEST_F(EtcdSnapshotFileTest, NoBranchHasASingleChild) {
  for (int count = 240; count < 260;
       ++count) {  // A branch holds 123 leaves of two.
    for (int i = 0; i < count; ++i) Put("key", i + 2, std::string(1'900, 'v'));
    const std::string bytes = Database();
    for (const size_t at : BranchOffsets(bytes))
      EXPECT_GE(LoadLittleEndian<uint16_t>(&bytes[at + 10]), 2) << count;
  }
  EXPECT_EQ(BranchOffsets(Database()).size(), 3);
}

TEST_F(EtcdSnapshotFileTest, ValuesJustOverAPageWasteLittleSpace) {
  for (int i = 0; i < 500; ++i) Put("key", i + 2, std::string(kBoltPage, 'v'));
  EXPECT_LT(Database().size(), 600 * kBoltPage);
}

TEST_F(EtcdSnapshotFileTest, RevisionsAreReplayedInOrder) {
  Put("a", 2);
  Put("b", 3);
  Put("a", 4, "new");
  etcd_file::KeyValue deleted;
  deleted.set_key("b");
  buckets_["key"][etcd_file::EncodeRevision(5) + "t"] =
      deleted.SerializeAsString();
  buckets_["key"][etcd_file::EncodeRevision(500)] =
      "";  // From --bump-revision.
  ASSERT_EQ(ErrorOf(Database()), "");
  EXPECT_EQ(keys_, (decltype(keys_){{"a", {"new", {2, 4, 3, 0}}}}));
  EXPECT_EQ(revision_, 500);
  buckets_["meta"]["finishedCompactRev"] = etcd_file::EncodeRevision(600);
  ASSERT_EQ(ErrorOf(Database()), "");
  EXPECT_EQ(revision_, 600);
}

TEST_F(EtcdSnapshotFileTest, InvalidPermissionsAreNamedAndSkipped) {
  etcd_file::Role role;
  role.set_name("app");
  for (const char* end : {"a", "z"}) {
    role.add_permissions()->set_key("m");
    role.mutable_permissions()->rbegin()->set_range_end(end);
  }
  buckets_["authRoles"]["app"] = role.SerializeAsString();
  etcd_file::User user;
  user.set_name("alice");
  user.add_roles("app");
  user.add_roles("gone");
  buckets_["authUsers"]["alice"] = user.SerializeAsString();
  ASSERT_EQ(ErrorOf(Database()), "");
  EXPECT_EQ(auth_.roles().at("app"),
            (AuthTable::Role{{{"m", "z"}, kRightToRead}}));
  EXPECT_THAT(auth_.users().at("alice").roles, ::testing::ElementsAre("app"));
  EXPECT_THAT(
      told_,
      HasSubstr(R"(role "app" from "m" to "a", the missing role "gone")"));
  EXPECT_THAT(told_, HasSubstr("need a new password"));

  buckets_["auth"]["authEnabled"] = "\1";
  EXPECT_THAT(ErrorOf(Database()), HasSubstr("no user root"));
}

TEST_F(EtcdSnapshotFileTest, TruncationAndAWrongHashAreDetected) {
  std::string page;
  AppendPut("key", "value", page);
  std::string bytes = Export({page});
  for (size_t size = 0; size < bytes.size();
       size += size % 512 == 0 ? 32 : 480) {
    if (size == bytes.size() - Sha256::kBytes) continue;  // As member/snap/db.
    EXPECT_THAT(ErrorOf(bytes.substr(0, size)), HasSubstr("truncated")) << size;
  }
  EXPECT_THAT(ErrorOf(bytes.substr(0, bytes.size() - 1)),
              HasSubstr("truncated"));
  bytes[bytes.find("value")] = 'V';
  EXPECT_THAT(ErrorOf(bytes), HasSubstr("hash does not match"));
}

TEST_F(EtcdSnapshotFileTest, ABrokenTreeIsDetectedWithoutAHash) {
  PutMany(200);
  const std::string whole = Database();
  const size_t branch = BranchOffsets(whole).at(0);
  const size_t child = branch + bolt::kHeaderBytes + 8;
  const size_t leaf = LoadLittleEndian<uint64_t>(&whole[child]) * kBoltPage;
  const auto with = [&](size_t at, auto number) {
    std::string bytes = whole;
    StoreLittleEndian(number, &bytes[at]);
    return ErrorOf(bytes);
  };
  EXPECT_THAT(with(child, branch / kBoltPage), HasSubstr("cycle"));
  EXPECT_THAT(with(child, UINT64_MAX), HasSubstr("out of range"));
  EXPECT_THAT(with(child, uint64_t{1}), HasSubstr("out of range"));
  EXPECT_THAT(with(branch + 10, uint16_t{300}), HasSubstr("cannot have 300"));
  EXPECT_THAT(with(leaf + 10, uint16_t{300}), HasSubstr("cannot have 300"));
  EXPECT_THAT(with(leaf + 12, UINT32_MAX), HasSubstr("overflow pages"));
  EXPECT_THAT(with(leaf + bolt::kHeaderBytes + 12, UINT32_MAX),
              HasSubstr("out of range"));
  EXPECT_THAT(with(whole.find(etcd_file::EncodeRevision(3)), uint64_t{0}),
              HasSubstr("out of order"));
  EXPECT_THAT(with(whole.find("key7") - 1, uint8_t{127}),
              HasSubstr("malformed"));
  EXPECT_THAT(with(whole.find("authUsers") + 4, uint8_t{'V'}),
              HasSubstr("lacks the bucket"));
  EXPECT_EQ(with(kBoltPage + 40, uint8_t{1}), "");
  EXPECT_THAT(told_, HasSubstr("invalid meta page"));
}

TEST_F(EtcdSnapshotFileTest, AKeyThatIsTooLongIsRefusedByName) {
  Put(std::string(kKeyBytesMax + 1, 'k'), 2);
  EXPECT_THAT(ErrorOf(Database()), HasSubstr("delete \"kkk"));
}

TEST_F(EtcdSnapshotFileTest, MutatedFilesAreReadOrRefused) {
  PutMany(60);
  Put("large", 100, std::string(2 * kBoltPage, '\0'));
  const std::string whole = Database();
  std::vector<size_t> used;
  for (size_t at = 0; at < whole.size(); ++at) {
    if (at % kBoltPage < 64 || (whole[at] != 0 && whole[at] != 'v'))
      used.push_back(at);
  }
  std::mt19937 random(7);
  constexpr int kRuns = 1'500;
  int refused = 0;
  for (int run = 0; run < kRuns; ++run) {
    std::string bytes = whole;
    for (int i = 0; i <= run % 3; ++i)
      bytes[used[random() % used.size()]] =
          static_cast<char>(random() % (run % 2 == 0 ? 16 : 256));
    const absl::Status status = Import(bytes);
    ASSERT_TRUE(status.ok() || absl::IsDataLoss(status) ||
                absl::IsInvalidArgument(status))
        << status;
    refused += status.ok() ? 0 : 1;
  }
  EXPECT_GT(refused, kRuns / 2);
  EXPECT_LT(refused, kRuns);
}

}  // namespace
}  // namespace distdb
