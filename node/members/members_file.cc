#include "node/members/members_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "core/config.h"
#include "core/node_set.h"
#include "core/types.h"
#include "google/protobuf/text_format.h"
#include "net/codec/textproto.h"
#include "net/socket.h"
#include "net/tls/keys.h"
#include "net/unique_fd.h"
#include "node/config/roster.h"

namespace distdb {
namespace {

constexpr absl::string_view kNumberComment = "# configuration: ";
constexpr absl::string_view kConfirmedComment = "# confirmed by a command\n";

bool SyncPath(const std::string& path) {
  const UniqueFd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  // EINVAL: the file system cannot sync a directory.
  return file.is_open() && (fsync(file.get()) == 0 || errno == EINVAL);
}

std::string TextIn(const std::string& path) {
  std::stringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

bool IsConfirmedMembers(const std::string& path) {
  return std::filesystem::path(path).filename() == kConfirmedMembers;
}

std::string MembersFileText(uint64_t cluster_id,
                            const std::vector<Member>& members) {
  NodeConfig saved;
  saved.set_cluster_id(cluster_id);
  for (const Member& member : members) *saved.add_members() = member;
  std::string text;
  google::protobuf::TextFormat::PrintToString(saved, &text);
  return text;
}

absl::Status ReplaceMembersFile(const std::string& path,
                                const std::string& text, bool is_durable) {
  // Peers can cause calls, and a sync holds up the event loop.
  if (TextIn(path) == text) return absl::OkStatus();
  // A data directory is locked, but several commands may run in a cluster directory.
  const std::string draft = IsConfirmedMembers(path)
                                ? absl::StrCat(path, ".new-", getpid())
                                : path + ".new";
  std::ofstream file(draft, std::ios::trunc);
  file << text;
  file.close();
  std::error_code error;
  if (file && (!is_durable || SyncPath(draft))) {
    std::filesystem::rename(draft, path, error);
    const std::string folder = std::filesystem::path(path).parent_path();
    if (!error && (!is_durable || SyncPath(folder.empty() ? "." : folder)))
      return absl::OkStatus();
  }
  const std::string cause = error ? error.message() : std::strerror(errno);
  std::filesystem::remove(draft, error);
  return absl::UnavailableError(
      absl::StrCat("cannot write ", path, ": ", cause));
}

// Unlike protobuf's own parser, it logs no errors.
bool ParseMembersFile(const std::string& text, NodeConfig& file) {
  google::protobuf::TextFormat::ParseInfoTree places;
  return ParseTextproto("", text, &file, &places).ok();
}

bool IsWellFormed(const Member& member) {
  const auto is_address = [](const std::string& text) {
    return text.empty() || ParseEndpoint(text).ok();
  };
  return member.id() >= 1 && member.id() <= kNodesMax &&
         ParsePublicKey(member.public_key()).ok() &&
         is_address(member.peer_address()) &&
         is_address(member.client_address());
}

absl::Status CorruptedMembersFile(const std::string& path) {
  return absl::InvalidArgumentError(absl::StrCat(
      path, " is corrupted; ",
      IsConfirmedMembers(path)
          ? "on a node's machine, copy it again from the cluster directory; "
            "there, remove it and run `distdb members --dir=DIR`"
          : "remove it, and rejoin this node with `distdb members replace`"));
}

// As the node would start from that file. Empty unless it names the node's key.
absl::StatusOr<SavedRoster> ReadOwnRoster(const NodeConfig& config,
                                          const std::string& path) {
  absl::StatusOr<SavedRoster> saved = ReadRoster(path, config.cluster_id());
  if (!saved.ok()) return saved;
  saved->roster = RosterAtStart(RosterOf(config), std::move(saved->roster),
                                NodeId(config.node_id() - 1));
  return saved->roster.empty() ? SavedRoster() : *std::move(saved);
}

}  // namespace

absl::Status WriteRoster(const std::string& path, uint64_t cluster_id,
                         const SavedRoster& saved) {
  if (saved.roster.empty()) {
    std::error_code error;
    std::filesystem::remove(path, error);
    return error ? absl::UnavailableError(absl::StrCat("cannot remove ", path,
                                                       ": ", error.message()))
                 : absl::OkStatus();
  }
  return ReplaceMembersFile(
      path,
      absl::StrCat("# The cluster's members. distdb writes this file, and also "
                   "reads these comments.\n",
                   kNumberComment, saved.number, "\n",
                   IsConfirmedMembers(path) ? kConfirmedComment : "",
                   MembersFileText(cluster_id, MembersIn(saved.roster))),
      /*is_durable=*/true);
}

absl::StatusOr<SavedRoster> ReadRoster(const std::string& path,
                                       uint64_t cluster_id) {
  if (access(path.c_str(), R_OK) != 0) {
    if (errno == ENOENT) return SavedRoster();
    return absl::PermissionDeniedError(
        absl::StrCat(path, ": ", std::strerror(errno),
                     "; make it readable by the user that runs distdb"));
  }
  const std::string text = TextIn(path);
  NodeConfig file;
  if (!ParseMembersFile(text, file) || file.members().empty() ||
      !absl::c_all_of(file.members(), IsWellFormed))
    return CorruptedMembersFile(path);
  if (file.cluster_id() != cluster_id) return SavedRoster();
  SavedRoster saved{.roster = RosterOf(file)};
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    if (absl::ConsumePrefix(&line, kNumberComment) &&
        !absl::SimpleAtoi(line, &saved.number))
      return CorruptedMembersFile(path);
  }
  return saved;
}

bool IsCopyOfNodesFile(const std::string& path) {
  return !absl::StrContains(TextIn(path),
                            absl::StripSuffix(kConfirmedComment, "\n"));
}

std::string InDataDir(const NodeConfig& config, const std::string& name) {
  return std::filesystem::path(config.data_dir()) / name;
}

std::string ConfirmedMembersBeside(const std::string& config_path) {
  return std::filesystem::path(config_path).replace_filename(kConfirmedMembers);
}

absl::StatusOr<SavedRoster> SettleFirstRoster(const NodeConfig& config,
                                              const std::string& confirmed_path,
                                              bool has_log) {
  const std::string first_path = InDataDir(config, kFirstMembers);
  if (has_log) return ReadOwnRoster(config, first_path);
  const absl::StatusOr<SavedRoster> applied =
      ReadOwnRoster(config, InDataDir(config, kLastMembers));
  if (!applied.ok()) return applied.status();
  const absl::StatusOr<SavedRoster> confirmed =
      ReadOwnRoster(config, confirmed_path);
  if (!confirmed.ok()) return confirmed.status();
  const SavedRoster& first =
      applied->roster.empty() || confirmed->number > applied->number
          ? *confirmed
          : *applied;
  if (!first.roster.empty() &&
      FoundersOf(first.roster, static_cast<Mode>(config.mode())).empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        config.data_dir(),
        " has no write-ahead log, and this node knows no other voter from "
        "which to recover; copy the current ",
        kConfirmedMembers,
        " beside its configuration file, or restore a backup into a new "
        "cluster"));
  }
  const absl::Status saved =
      WriteRoster(first_path, config.cluster_id(), first);
  if (!saved.ok()) return saved;
  return first;
}

absl::Status WriteMemberUrls(const NodeConfig& config,
                             const std::vector<Member>& members) {
  return ReplaceMembersFile(InDataDir(config, kMemberUrls),
                            MembersFileText(config.cluster_id(), members),
                            /*is_durable=*/false);
}

std::vector<Member> ReadMemberUrls(const NodeConfig& config) {
  NodeConfig file;
  if (!ParseMembersFile(TextIn(InDataDir(config, kMemberUrls)), file) ||
      file.cluster_id() != config.cluster_id())
    return {};
  return {file.members().begin(), file.members().end()};
}

}  // namespace distdb
