#include "node/command/restore_room.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/grants.h"
#include "core/store/usage.h"
#include "node/command/database_client.h"
#include "node/members/encoding.h"

namespace distdb {
namespace {

// The least that a key takes in memory beside its bytes.
constexpr uint64_t kKeyMemoryBytes = 60;

std::optional<uint64_t> BytesInStatus(absl::string_view status,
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

absl::Status AddKeys(BackupSource& backup, Usage& usage) {
  while (true) {
    const auto page = backup.Next();
    if (!page.ok()) return page.status();
    if (!page->has_value()) return backup.Rewind();
    for (const BackupEntry& entry : **page) {
      if (PutsKey(entry)) usage.Add(entry.key, entry.ValueBytes());
    }
  }
}

}  // namespace

absl::Status CheckMemoryAndDisk(const Demands& demands,
                                absl::string_view status,
                                const ReportLine& warn) {
  const std::string node = absl::StrCat("node ", ValueInStatus(status, "node"));
  const uint64_t memory = demands.bytes + demands.keys * kKeyMemoryBytes;
  const uint64_t memory_max = BytesInStatus(status, "memory_max").value_or(0);
  const std::string lacks_memory = absl::StrCat(
      "the data need at least ", SizeText(memory), " of memory, but ", node,
      " has a memory_max of ", SizeText(memory_max));
  // A restore may exceed the limit by a quarter.
  if (memory_max > 0 && memory > memory_max + memory_max / 4)
    return absl::InvalidArgumentError(lacks_memory +
                                      "; raise that at all nodes");
  if (memory_max > 0 &&
      memory + BytesInStatus(status, "memory_used").value_or(0) > memory_max)
    warn(absl::StrCat("Warning: ", lacks_memory, ", so it may refuse writes"));

  const std::optional<uint64_t> free = BytesInStatus(status, "disk_free_bytes");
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
  if (grants.size() > 1) {
    if (absl::Status read = AddKeys(backup, usage); !read.ok()) return read;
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
