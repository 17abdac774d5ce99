#include "node/members/members_file.h"

#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/config.h"
#include "google/protobuf/text_format.h"
#include "net/codec/text_file.h"
#include "net/codec/textproto.h"
#include "net/socket.h"
#include "net/tls/keys.h"
#include "node/config/key_file.h"
#include "node/config/roster.h"

namespace distdb {
namespace {

constexpr absl::string_view kNumberComment = "configuration:";
constexpr absl::string_view kCountComment = "member count:";
constexpr absl::string_view kConfirmedComment = "confirmed by a command";
constexpr absl::string_view kSwitchComment = "signed change: ";
// The only comments of releases 02482f8 and c7bae6b, which recorded no number.
constexpr absl::string_view kUnnumberedHeadings[] = {
    "who belongs to the cluster, for a start without a log.",
    "what this node knows of the members, for its next start."};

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
  if (ContentsOf(path) == text) return absl::OkStatus();
  // A data directory is locked, but several commands may run in a cluster directory.
  return ReplaceFile(
      path, text,
      {is_durable, 0666,
       IsConfirmedMembers(path) ? absl::StrCat(".new-", getpid()) : ".new"});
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

// In lower case and with single spaces. There are none if the file cannot be decoded.
std::vector<std::string> CommentsIn(const std::string& bytes) {
  const std::string text = absl::StrReplaceAll(
      DecodeText("", bytes).value_or(""), {{"\u00a0", " "}, {"\t", " "}});
  std::vector<std::string> comments;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::vector<absl::string_view> parts = absl::StrSplit(line, '#');
    for (size_t i = 1; i < parts.size(); ++i) {
      comments.push_back(absl::AsciiStrToLower(parts[i]));
      absl::RemoveExtraAsciiWhitespace(&comments.back());
    }
  }
  return comments;
}

// False if a comment with this label has no number, or contradicts another.
bool ReadLabeledNumber(const std::vector<std::string>& comments,
                       absl::string_view label,
                       std::optional<uint32_t>& number) {
  for (absl::string_view comment : comments) {
    if (!absl::ConsumePrefix(&comment, label)) continue;
    uint32_t read = 0;
    if (!absl::SimpleAtoi(comment, &read) || read != number.value_or(read))
      return false;
    number = read;
  }
  return true;
}

absl::Status BadMembersFile(const std::string& path, absl::string_view cause) {
  return absl::InvalidArgumentError(absl::StrCat(
      path, " ", cause, "; ",
      IsConfirmedMembers(path)
          ? "on a node's machine, copy it again from the cluster directory, or "
            "remove it if that has none; in the cluster directory, remove it "
            "and run `distdb members --dir=DIR`"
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

// A founder with peers learns from them that it has left. A sole founder asks nobody, and would
// serve an empty store. Requires that `confirmed_path` does not name the node's key.
absl::Status CheckMayFound(const NodeConfig& config,
                           const std::string& confirmed_path) {
  const NodeSet founders =
      FoundersOf(RosterOf(config), static_cast<Mode>(config.mode()));
  if (!founders.Without(NodeId(config.node_id() - 1)).empty() ||
      access(confirmed_path.c_str(), F_OK) != 0)
    return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      confirmed_path,
      " does not name this node's key, so the node was removed or replaced; "
      "rejoin it with `distdb members add`, or create a new cluster with "
      "`distdb init`"));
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
      absl::StrCat(
          "# The cluster's members. distdb writes this file, and also "
          "reads these comments.\n",
          "# ", kNumberComment, " ", saved.number, "\n# ", kCountComment, " ",
          saved.roster.size(), "\n",
          IsConfirmedMembers(path) ? absl::StrCat("# ", kConfirmedComment, "\n")
                                   : "",
          saved.last_switch.has_value()
              ? absl::StrCat(
                    "# ", kSwitchComment,
                    absl::BytesToHexString(epoch::Encode(*saved.last_switch)),
                    "\n")
              : "",
          MembersFileText(cluster_id, MembersIn(saved.roster))),
      /*is_durable=*/true);
}

absl::StatusOr<SavedRoster> ReadRoster(const std::string& path,
                                       uint64_t cluster_id) {
  if (access(path.c_str(), R_OK) != 0) {
    if (errno == ENOENT) {
      std::error_code absent;
      if (!std::filesystem::is_symlink(path, absent)) return SavedRoster();
      return BadMembersFile(path, "is a link to a file that does not exist");
    }
    return absl::PermissionDeniedError(
        absl::StrCat(path, ": ", std::strerror(errno),
                     "; make it readable by the user that runs distdb"));
  }
  const std::string text = ContentsOf(path);
  NodeConfig file;
  if (!ParseMembersFile(text, file) || file.members().empty() ||
      !absl::c_all_of(file.members(), IsWellFormed))
    return BadMembersFile(path, "is corrupted");
  if (file.cluster_id() != cluster_id) {
    if (!IsConfirmedMembers(path)) return SavedRoster();
    return BadMembersFile(path,
                          absl::StrCat("belongs to cluster ", file.cluster_id(),
                                       ", not to cluster ", cluster_id));
  }
  membership::Roster roster = RosterOf(file);
  const std::vector<std::string> comments = CommentsIn(text);
  std::optional<uint32_t> number;
  std::optional<uint32_t> count;
  if (!ReadLabeledNumber(comments, kNumberComment, number) ||
      !ReadLabeledNumber(comments, kCountComment, count) ||
      roster.size() != static_cast<size_t>(file.members_size()))
    return BadMembersFile(path, "is corrupted");
  if (!number.has_value() &&
      absl::c_find_first_of(comments, kUnnumberedHeadings) == comments.end())
    return BadMembersFile(path, "has lost its comment `# configuration: N`");
  if (count.has_value() && *count != roster.size()) {
    return BadMembersFile(
        path, absl::StrCat("was truncated or edited: it lists ", roster.size(),
                           " of ", *count, " members"));
  }
  SavedRoster saved{number.value_or(0), std::move(roster)};
  for (absl::string_view comment : comments) {
    if (!absl::ConsumePrefix(&comment, kSwitchComment)) continue;
    saved.last_switch =
        epoch::Decode<epoch::Directive>(absl::HexStringToBytes(comment));
    if (epoch::NumberAfter(saved.last_switch) != saved.number)
      return BadMembersFile(path, "is corrupted");
  }
  return saved;
}

absl::StatusOr<std::optional<epoch::Directive>> ReadLastSwitch(
    const std::string& path, uint64_t cluster_id) {
  const absl::StatusOr<SavedRoster> saved = ReadRoster(path, cluster_id);
  if (!saved.ok()) return saved.status();
  if (saved->roster.empty()) return std::nullopt;
  const std::optional<epoch::Directive>& last = saved->last_switch;
  if (!last.has_value())
    return BadMembersFile(path, "has lost its comment `# signed change: ...`");
  const auto is_same = [](const auto& machine, const auto& entry) {
    return machine.first == entry.first &&
           machine.second.key == entry.second.machine.key;
  };
  if (last->kind != epoch::Directive::Kind::kSwitch ||
      !last->transition.has_value() ||
      last->transition->next.voters != NodesOf(saved->roster) ||
      !absl::c_equal(last->transition->next.machines, saved->roster, is_same))
    return BadMembersFile(path, "is corrupted");
  return last;
}

bool IsCopyOfNodesFile(const std::string& path) {
  return !absl::c_linear_search(CommentsIn(ContentsOf(path)),
                                kConfirmedComment);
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
  if (first.roster.empty()) {
    if (absl::Status may = CheckMayFound(config, confirmed_path); !may.ok())
      return may;
  } else if (FoundersOf(first.roster, static_cast<Mode>(config.mode()))
                 .empty()) {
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
  if (!ParseMembersFile(ContentsOf(InDataDir(config, kMemberUrls)), file) ||
      file.cluster_id() != config.cluster_id())
    return {};
  return {file.members().begin(), file.members().end()};
}

}  // namespace distdb
