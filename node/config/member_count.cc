#include "node/config/member_count.h"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "node/config/address_file.h"
#include "node/config/key_file.h"

namespace distdb {
namespace {

bool NeedsMemberCount(const NodeConfig& config) {
  return config.mode() == BRACHA || config.mode() == BROADCAST;
}

std::string MemberCountPath(const NodeConfig& config) {
  return config.data_dir() + "/member_count";
}

std::optional<int> ReadMemberCount(const NodeConfig& config) {
  std::ifstream file(MemberCountPath(config));
  int count = 0;
  std::string word;
  uint64_t epoch = 0;
  if (!(file >> count >> word >> word >> epoch) || epoch != config.epoch())
    return std::nullopt;
  return count;
}

// Earlier releases wrote no count. But their address file has a digest of the members that were
// configured, which the first of today's members match if others were added.
int CountByAddressFile(const NodeConfig& config) {
  // After a membership change, the files no longer say who the members are.
  std::error_code error;
  if (std::filesystem::exists(config.data_dir() + "/epoch", error))
    return config.members_size();
  NodeConfig fewer = config;
  auto& members = *fewer.mutable_members();
  std::sort(members.pointer_begin(), members.pointer_end(),
            [](const Member* a, const Member* b) { return a->id() < b->id(); });
  for (; !members.empty(); members.RemoveLast()) {
    const auto records =
        ReadAddressFile(AddressFileOf(config), AddressesDigest(fewer));
    if (records.ok() && !records->empty()) return members.size();
  }
  return config.members_size();
}

bool HasLogSegments(const std::string& data_dir) {
  std::error_code error;
  for (std::filesystem::directory_iterator it(data_dir, error), end;
       !error && it != end; it.increment(error)) {
    if (absl::StartsWith(it->path().filename().string(), "log-")) return true;
  }
  return false;
}

}  // namespace

absl::Status CheckMemberCount(const NodeConfig& config) {
  if (!NeedsMemberCount(config) || !HasLogSegments(config.data_dir()))
    return absl::OkStatus();
  const std::optional<int> count = ReadMemberCount(config);
  const int recorded = count.has_value() ? *count : CountByAddressFile(config);
  if (recorded == config.members_size()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      config.data_dir(), ": the log was written by a cluster of ", recorded,
      ", but the configuration lists ", config.members_size(),
      "; undo the edit of `members`, and use `distdb members ",
      recorded < config.members_size() ? "add`" : "remove`"));
}

void RecordMemberCount(const NodeConfig& config) {
  if (!NeedsMemberCount(config) ||
      ReadMemberCount(config) == config.members_size())
    return;
  const std::string path = MemberCountPath(config);
  std::remove(path.c_str());
  WriteOpenFile(path, absl::StrCat(config.members_size(), " in epoch ",
                                   config.epoch(), "\n"))
      .IgnoreError();
}

}  // namespace distdb
