#include "node/command/restore_room.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/protocol/entry_format.h"
#include "core/protocol/grants.h"
#include "core/store/usage.h"
#include "node/command/database_client.h"
#include "node/members/encoding.h"

namespace distdb {
namespace {

// What a key takes in memory beside its bytes: at least, and as a rule.
constexpr uint64_t kKeyMemoryBytesMin = 60;
constexpr uint64_t kKeyMemoryBytes = 100;

std::optional<uint64_t> CountInStatus(absl::string_view status,
                                      const char* name) {
  uint64_t bytes = 0;
  if (!absl::SimpleAtoi(ValueInStatus(status, name), &bytes))
    return std::nullopt;
  return bytes;
}

// By the names of the grants: how much each is charged now.
Grants GrantsInStatus(absl::string_view status,
                      std::map<std::string, uint64_t>& used) {
  Grants grants;
  for (const absl::string_view line : absl::StrSplit(status, '\n')) {
    std::vector<absl::string_view> words = absl::StrSplit(line, ' ');
    if (words.size() < 2 || !absl::ConsumePrefix(&words[0], "grant_") ||
        !absl::ConsumeSuffix(&words[0], ":") ||
        !absl::ConsumePrefix(&words.back(), "used="))
      continue;
    const std::string name(words[0]);
    if (absl::SimpleAtoi(words.back(), &used[name]))
      grants[name] = ReadGrantText(words);
  }
  return grants;
}

absl::Status LacksGrant() {
  return absl::PermissionDeniedError(
      "this restore needs a node whose grant has the empty prefix; pass its "
      "--addr, or see `distdb grant`");
}

// Returns that if `own` does not cover one of them.
absl::Status AddKeys(BackupSource& backup, const Grant& own, Usage& usage) {
  while (true) {
    auto page = backup.Next();
    if (!page.ok()) return page.status();
    if (!page->has_value()) return backup.Rewind();
    if (absl::Status joined = JoinExpiries(**page); !joined.ok()) return joined;
    for (const BackupEntry& entry : **page) {
      if (!PutsKey(entry)) continue;
      if (!own.Covers(entry.key)) return LacksGrant();
      usage.Add(entry.key, entry.ValueBytes());
    }
  }
}

}  // namespace

absl::Status CheckMemoryAndDisk(const Demands& demands,
                                absl::string_view status, bool may_exceed,
                                const ReportLine& warn) {
  const std::string node = absl::StrCat("node ", ValueInStatus(status, "node"));
  const bool stores_values =
      CountInStatus(status, "entry_format").value_or(0) >= kEntryFormat4;
  const uint64_t bytes =
      demands.bytes - (stores_values ? demands.stored_bytes : 0);
  const uint64_t memory = bytes + demands.keys * kKeyMemoryBytes;
  const uint64_t memory_max = CountInStatus(status, "memory_max").value_or(0);
  const std::string lacks_memory =
      absl::StrCat("the data need about ", SizeText(memory), " of memory, but ",
                   node, " has a memory_max of ", SizeText(memory_max));
  // Keys that are there are replaced, or were of an unfinished restore.
  const bool is_empty = ValueInStatus(status, "keys") == "0";
  const uint64_t used = CountInStatus(status, "memory_used").value_or(0);
  // A restore may exceed the limit by a quarter.
  const bool cannot_fit =
      bytes + demands.keys * kKeyMemoryBytesMin > memory_max + memory_max / 4;
  if (memory_max > 0 &&
      (cannot_fit ||
       (!may_exceed && memory + (is_empty ? used : 0) > memory_max))) {
    return absl::InvalidArgumentError(
        absl::StrCat(lacks_memory, ", and uses ", SizeText(used),
                     "; raise that at all nodes",
                     cannot_fit ? "" : ", or try it with --exceed_memory_max"));
  }
  if (memory_max > 0 && memory + used > memory_max)
    warn(absl::StrCat("Warning: ", lacks_memory, ", so it may refuse writes"));

  const std::optional<uint64_t> free = CountInStatus(status, "disk_free_bytes");
  if (!free.has_value() || *free / 3 >= demands.bytes) return absl::OkStatus();
  const std::string lacks_disk = absl::StrCat(
      node, " has only ", SizeText(*free),
      " of free disk space; it needs three times the size of the data");
  if (*free < demands.bytes) return absl::InvalidArgumentError(lacks_disk);
  warn("Warning: " + lacks_disk);
  return absl::OkStatus();
}

absl::Status CheckQuotas(BackupSource& backup, const Demands& demands,
                         absl::string_view status, const ReportLine& warn) {
  std::map<std::string, uint64_t> used;
  const Grants grants = GrantsInStatus(status, used);
  Usage usage(grants);
  if (grants.empty()) {
    return absl::StartsWith(ValueInStatus(status, "writers"), "nobody")
               ? absl::UnavailableError(
                     "the cluster has no grant yet; if `init` has made "
                     "endpoints, start the voters and repeat the command, and "
                     "else see `distdb grant`")
               : absl::OkStatus();
  }
  const auto* const own =
      GrantOf(grants, NodeId(static_cast<uint32_t>(
                          CountInStatus(status, "node").value_or(1) - 1)));
  if (own == nullptr || (demands.revision > 0 && !own->second.CoversAll()))
    return LacksGrant();
  if (grants.size() > 1 || !own->second.CoversAll()) {
    if (absl::Status read = AddKeys(backup, own->second, usage); !read.ok())
      return read;
  }
  for (const auto& [name, grant] : grants) {
    uint64_t needed = usage.Of(name);
    if (grant.CoversAll()) {
      if (grants.size() == 1)
        needed = demands.bytes + demands.keys * Usage::kKeyBytes;
      needed += demands.leases.size() * Usage::kLeaseBytes;
    }
    const std::string lacks =
        absl::StrCat("the data need ", SizeText(needed), " of the grant ", name,
                     ", whose quota is ", SizeText(grant.quota));
    if (needed > grant.quota) {
      return absl::InvalidArgumentError(absl::StrCat(
          lacks, "; raise it with `distdb grant ", name, " --quota=SIZE`"));
    }
    if (needed + used[name] > grant.quota)
      warn(absl::StrCat("Warning: ", lacks, ", of which ", SizeText(used[name]),
                        " are in use"));
  }
  return absl::OkStatus();
}

}  // namespace distdb
