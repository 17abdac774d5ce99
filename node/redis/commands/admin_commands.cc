#include "node/redis/commands/admin_commands.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/store/glob.h"
#include "net/resp/reply_writer.h"
#include "node/api/backend.h"
#include "node/redis/commands/answers.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/numbers.h"
#include "node/redis/commands/slow_log.h"
#include "node/redis/commands/task.h"

namespace distdb {
namespace {

// 0 starts a backup.
bool ReadBackupSession(const CommandArguments& arguments, uint64_t& session) {
  return absl::SimpleAtoi(arguments[1], &session);
}

// At most `count` of the entries, each with the six fields of Redis.
void AppendSlow(const SlowLog& log, size_t count, std::string& reply) {
  count = std::min(count, log.entries().size());
  AppendArrayHeader(count, reply);
  for (size_t i = 0; i < count; ++i) {
    const SlowLog::Entry& entry = log.entries()[i];
    AppendArrayHeader(6, reply);
    AppendInteger(static_cast<int64_t>(entry.id), reply);
    AppendInteger(entry.unix_seconds, reply);
    AppendInteger(entry.took / kMicrosecond, reply);
    AppendArrayHeader(entry.words.size(), reply);
    for (const std::string& word : entry.words) AppendBulk(word, reply);
    AppendBulk(entry.client.address, reply);
    AppendBulk(entry.client.name, reply);
  }
}

std::optional<BackupDetail> ReadBackupDetail(absl::string_view word) {
  if (absl::EqualsIgnoreCase(word, "history")) return BackupDetail::kHistory;
  if (absl::EqualsIgnoreCase(word, "users")) return BackupDetail::kUsers;
  if (absl::EqualsIgnoreCase(word, "export")) return BackupDetail::kExport;
  return std::nullopt;
}

}  // namespace

TaskPtr ParseEcho(CommandArguments& arguments) {
  return MakeBulk(arguments[1]);
}

// What clients and tools ask for, as far as it is true of every node.
TaskPtr ParseConfig(CommandArguments& arguments,
                    const CommandContext& context) {
  const std::string memory_max = absl::StrCat(context.backend->MemoryMax());
  const std::pair<absl::string_view, absl::string_view> parameters[] = {
      {"appendfsync", "always"},
      {"appendonly", "yes"},
      {"databases", "1"},
      {"maxmemory", memory_max},
      {"maxmemory-policy", "noeviction"},
      {"notify-keyspace-events", "g$xKE"},
      {"save", ""},
      {"slowlog-log-slower-than", "10000"},
      {"slowlog-max-len", "128"},
      {"timeout", "0"}};
  if (!absl::EqualsIgnoreCase(arguments[1], "get")) {
    return MakeError(
        "ERR CONFIG supports only GET: edit the node's configuration file "
        "instead");
  }
  if (arguments.size() == 2) return MakeWrongNumber("config|get");
  // All of them are compared at once, and so have the limit of one.
  TaskPtr refusal =
      RefusePattern(absl::StrJoin(arguments.begin() + 2, arguments.end(), " "));
  if (refusal != nullptr) return refusal;
  std::string pairs;
  size_t count = 0;
  for (const auto& parameter : parameters) {
    const absl::string_view name = parameter.first;
    const bool wanted =
        std::any_of(arguments.begin() + 2, arguments.end(),
                    [&](const std::string& pattern) {
                      return MatchesGlob(absl::AsciiStrToLower(pattern), name);
                    });
    if (!wanted) continue;
    AppendBulk(name, pairs);
    AppendBulk(parameter.second, pairs);
    ++count;
  }
  std::string reply;
  AppendMapHeader(context.protocol, count, reply);
  return MakeAnswer(std::move(reply) + pairs);
}

TaskPtr ParseDbSize(CommandArguments& /*arguments*/,
                    const CommandContext& context) {
  return MakeStoreLookup(
      {.allowed = {.no_grant = true}},
      [backend = context.backend](const StoreView&, std::string& reply) {
        AppendInteger(static_cast<int64_t>(backend->replica().KeyCount()),
                      reply);
      });
}

TaskPtr ParseInfo(CommandArguments& arguments, const CommandContext& context) {
  arguments.erase(arguments.begin());
  return MakeLookup(
      [backend = context.backend,
       sections = absl::AsciiStrToLower(absl::StrJoin(arguments, " "))](
          std::string& reply) { AppendBulk(backend->Info(sections), reply); });
}

// As Redis says it of a master without replicas: nodes have no offsets.
TaskPtr ParseRole(CommandArguments& /*arguments*/) {
  std::string reply;
  AppendArrayHeader(3, reply);
  AppendBulk("master", reply);
  AppendInteger(0, reply);
  AppendArrayHeader(0, reply);
  return MakeAnswer(std::move(reply));
}

TaskPtr ParseSlowLog(CommandArguments& arguments,
                     const CommandContext& context) {
  SlowLog* const log = context.slow_log;
  if (log == nullptr) return MakeError("ERR the slow log is not available");
  const std::string subcommand = absl::AsciiStrToLower(arguments[1]);
  if (subcommand == "get") {
    const std::optional<int64_t> count =
        arguments.size() == 3 ? ReadInteger(arguments[2]) : 10;
    if (!count.has_value()) return MakeError(kNoInteger);
    if (*count < -1) {
      return MakeError("ERR count should be greater than or equal to -1");
    }
    return MakeLookup(
        [log, count = static_cast<size_t>(*count)](std::string& reply) {
          AppendSlow(*log, count, reply);
        });
  }
  const bool clears = subcommand == "reset";
  if (!clears && subcommand != "len") {
    return MakeUnknownSubcommand("SLOWLOG", arguments[1], "GET, LEN and RESET");
  }
  if (arguments.size() != 2) {
    return MakeWrongNumber(absl::StrCat("slowlog|", subcommand));
  }
  return MakeLookup([log, clears](std::string& reply) {
    if (!clears) {
      return AppendInteger(static_cast<int64_t>(log->entries().size()), reply);
    }
    log->Clear();
    AppendSimple("OK", reply);
  });
}

TaskPtr ParseTime(CommandArguments& /*arguments*/,
                  const CommandContext& context) {
  return MakeLookup([backend = context.backend](std::string& reply) {
    const auto now = std::chrono::duration_cast<std::chrono::microseconds>(
                         std::chrono::system_clock::now().time_since_epoch())
                         .count() +
                     backend->ClockCorrection() / kMicrosecond;
    AppendArrayHeader(2, reply);
    AppendBulk(absl::StrCat(now / 1'000'000), reply);
    AppendBulk(absl::StrCat(now % 1'000'000), reply);
  });
}

TaskPtr ParseNodes(CommandArguments& /*arguments*/,
                   const CommandContext& context) {
  return MakeLookup([backend = context.backend](std::string& reply) {
    AppendBulk(backend->Nodes(), reply);
  });
}

TaskPtr ParseMembers(CommandArguments& arguments,
                     const CommandContext& context) {
  arguments.erase(arguments.begin());
  return MakeLookup([backend = context.backend,
                     words = std::move(arguments)](std::string& reply) {
    const absl::StatusOr<std::string> answer = backend->ChangeMembers(words);
    if (!answer.ok()) return AppendStatus(answer.status(), reply);
    AppendBulk(*answer, reply);
  });
}

TaskPtr ParseBackup(CommandArguments& arguments,
                    const CommandContext& context) {
  uint64_t session = 0;
  if (!ReadBackupSession(arguments, session)) {
    return MakeError("ERR expected a backup number, or 0 to start a backup");
  }
  const bool skips = arguments.size() == 4;
  if (skips &&
      (session != 0 || !absl::EqualsIgnoreCase(arguments[3], "skipdamaged")))
    return MakeSyntaxError();
  if (absl::EqualsIgnoreCase(arguments.back(), "signature")) {
    // It needs no view, but must not overtake the last page. A timeout would cost the signature.
    return MakeStoreLookup({.freshness = ReadNeeds::Freshness::kLocal,
                            .timeout = ReadNeeds::kNoTimeout,
                            .allowed = kOfBackup.allowed},
                           [backend = context.backend, session](
                               const StoreView&, std::string& reply) {
                             AppendBulk(backend->BackupSignature(session),
                                        reply);
                           });
  }
  if (absl::EqualsIgnoreCase(arguments.back(), "barrier")) {
    // A linearizable read of nothing, which needs no grant.
    return MakeStoreLookup({.allowed = kOfBackup.allowed},
                           [](const StoreView&, std::string& reply) {
                             AppendSimple("OK", reply);
                           });
  }
  const std::optional<BackupDetail> detail =
      arguments.size() >= 3 ? ReadBackupDetail(arguments[2])
                            : BackupDetail::kKeys;
  if (!detail.has_value()) return MakeSyntaxError();
  Backend* const backend = context.backend;
  const auto render = [backend, session, skips, level = *detail](
                          const StoreView& view, std::string& reply) {
    const absl::StatusOr<BackupPage> page =
        skips ? backend->BeginBackupOfIntact(view, level)
              : backend->Backup(view, session, level);
    if (!page.ok()) {
      return AppendError(absl::StrCat("ERR ", page.status().message()), reply);
    }
    AppendArrayHeader(5 + page->skipped.size(), reply);
    AppendInteger(static_cast<int64_t>(page->session), reply);
    AppendInteger(page->last ? 1 : 0, reply);
    AppendBulk(page->bytes, reply);
    AppendBulk(absl::StrCat(page->cluster_id), reply);
    AppendInteger(static_cast<int64_t>(page->node.value()) + 1, reply);
    for (const std::string& key : page->skipped) AppendBulk(key, reply);
  };
  const auto values = [=](const StoreView& view) {
    return backend->BackupValues(view, session);
  };
  return MakeStoreLookup({.freshness = ReadNeeds::Freshness::kLocal,
                          .allowed = kOfBackup.allowed,
                          .values = values},
                         render);
}

TaskPtr ParseStatus(CommandArguments& arguments,
                    const CommandContext& context) {
  if (arguments.size() == 3) {
    uint32_t id = 0;
    if (!absl::EqualsIgnoreCase(arguments[1], "proof") ||
        !absl::SimpleAtoi(arguments[2], &id) || id == 0 || id > kNodesMax)
      return MakeSyntaxError();
    return MakeLookup([id, backend = context.backend](std::string& reply) {
      AppendBulk(backend->ProofAgainst(NodeId(id - 1)), reply);
    });
  }
  const bool as_json = arguments.size() == 2;
  if (as_json && !absl::EqualsIgnoreCase(arguments[1], "json")) {
    return MakeSyntaxError();
  }
  const bool shows_keys = HasUnrestricted(context.user, kRightToRead);
  return MakeLookup([=, backend = context.backend](std::string& reply) {
    AppendBulk(
        as_json ? backend->StatusJson(shows_keys) : backend->Status(shows_keys),
        reply);
  });
}

CommandNeeds NeedsOfBackup(const CommandArguments& arguments) {
  uint64_t session = 0;
  const bool begins = arguments.size() > 1 &&
                      ReadBackupSession(arguments, session) && session == 0;
  return begins ? kOfBackup : kOfLoadedNode;
}

CommandNeeds NeedsOfMembers(const CommandArguments& arguments) {
  return arguments.size() > 1 ? kOfReconfiguration : kOfLoadedNode;
}

}  // namespace distdb
