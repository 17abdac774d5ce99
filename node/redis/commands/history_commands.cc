#include "node/redis/commands/history_commands.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "core/base/fields.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "core/etcd/apply.h"
#include "core/etcd/request.h"
#include "core/protocol/entry_format.h"
#include "core/store/transaction_codec.h"
#include "net/resp/reply_writer.h"
#include "node/api/backend.h"
#include "node/redis/commands/answers.h"
#include "node/redis/commands/numbers.h"
#include "node/redis/commands/step.h"

namespace distdb {
namespace {

constexpr size_t kFirst = 2;  // Of the arguments behind the name of what comes.
constexpr size_t kPerLease = 2;
constexpr size_t kPerKey = 5;
constexpr size_t kPerImportedKey = kPerKey + 1;

void TellRefusal(absl::Span<const Result> results, Protocol /*protocol*/,
                 std::string& reply) {
  etcd::Answer answer;
  if (!etcd::Decode(results.front().bytes, answer)) {
    return AppendError("ERR the replica's result cannot be decoded", reply);
  }
  const auto* refusal = std::get_if<etcd::Refusal>(&answer.is);
  if (refusal == nullptr) return AppendSimple("OK", reply);
  AppendError(absl::StrCat("ERR ", refusal->why), reply);
}

std::string RetentionText(const ReplicaStatus::HistoryCounts& history) {
  return absl::StrCat(
      "history_bytes: ", history.bytes, "\nmax_bytes: ", history.bytes_max,
      "\nfollows_memory: ", history.retention.follows_memory ? "yes" : "no",
      "\nmax_age_seconds: ", history.retention.seconds,
      "\noldest_revision: ", history.compacted, "\nrevision: ", history.now);
}

// From 1 on.
std::optional<uint64_t> ReadPositive(const std::string& text) {
  const std::optional<int64_t> number = ReadInteger(text);
  if (!number.has_value() || *number < 1) return std::nullopt;
  return static_cast<uint64_t>(*number);
}

// These two return what is wrong; empty: nothing.
std::string ReadLeases(const CommandArguments& arguments,
                       etcd::Restore& restore) {
  for (size_t i = kFirst; i < arguments.size(); i += kPerLease) {
    const std::optional<int64_t> id = ReadInteger(arguments[i]);
    const std::optional<uint64_t> seconds = ReadPositive(arguments[i + 1]);
    if (id.value_or(0) == 0 || !seconds.has_value()) return kNoInteger;
    restore.leases.push_back(
        {.id = *id, .ttl = static_cast<int64_t>(*seconds)});
  }
  return "";
}

std::string ReadKeys(CommandArguments& arguments, size_t per_key,
                     const CommandContext& context, etcd::Restore& restore) {
  const size_t value_bytes_max = context.value_bytes_max + kEtcdExtraBytes;
  for (size_t i = kFirst; i < arguments.size(); i += per_key) {
    const std::optional<int64_t> lease = ReadInteger(arguments[i + 2]);
    const std::optional<uint64_t> created = ReadPositive(arguments[i + 3]);
    const std::optional<uint64_t> version = ReadPositive(arguments[i + 4]);
    if (!lease.has_value() || !created.has_value() || !version.has_value()) {
      return kNoInteger;
    }
    Operation set{.kind = OperationKind::kSet,
                  .key = std::move(arguments[i]),
                  .value = std::move(arguments[i + 1])};
    const char* const wrong = WhatIsWrong(set, value_bytes_max);
    if (wrong != nullptr) return absl::StrCat("ERR ", wrong);
    restore.keys.push_back({.key = std::move(set.key),
                            .value = std::move(set.value),
                            .lease = *lease,
                            .create_revision = *created,
                            .version = *version});
  }
  return "";
}

TaskPtr ParseImport(CommandArguments& arguments,
                    const CommandContext& context) {
  if ((arguments.size() - kFirst) % kPerImportedKey != 0)
    return MakeSyntaxError();
  etcd::Import keys;
  const std::string wrong =
      ReadKeys(arguments, kPerImportedKey, context, keys.restore);
  if (!wrong.empty()) return MakeError(wrong);
  for (size_t i = kFirst + kPerKey; i < arguments.size();
       i += kPerImportedKey) {
    const std::optional<uint64_t> modified = ReadPositive(arguments[i]);
    if (!modified.has_value()) return MakeError(kNoInteger);
    keys.mod_revisions.push_back(*modified);
  }
  return MakeStep(etcd::AsOperation(std::move(keys)), TellRefusal);
}

TaskPtr ParseAuthChanges(const CommandArguments& arguments) {
  etcd::ChangeAuth request{.overwrites = true};
  if (arguments.size() != kFirst + 1 ||
      !ReadAll(arguments[kFirst], request.changes))
    return MakeSyntaxError();
  return MakeStep(etcd::AsOperation(std::move(request)), TellRefusal);
}

// Null: the arguments name no step.
TaskPtr ParseStep(const CommandArguments& arguments) {
  using Kind = etcd::RestoreStep::Kind;
  constexpr absl::string_view kNames[] = {"begin", "abandon", "continue",
                                          "finish"};
  const auto* const name =
      std::ranges::find(kNames, absl::AsciiStrToLower(arguments[1]));
  if (name == std::end(kNames)) return nullptr;
  etcd::RestoreStep step{.kind = static_cast<Kind>(name - kNames)};
  size_t next = kFirst;
  if (step.kind != Kind::kAbandon) {
    if (next == arguments.size()) return MakeSyntaxError();
    step.id = ReadPositive(arguments[next++]).value_or(0);
    if (step.id == 0) return MakeError(kNoInteger);
  }
  if (step.kind == Kind::kFinish && next < arguments.size() &&
      !ReadAll(arguments[next++], step.last_changes))
    return MakeSyntaxError();
  step.clears_users = step.kind == Kind::kBegin && next < arguments.size() &&
                      absl::EqualsIgnoreCase(arguments[next], "users");
  if (next + (step.clears_users ? 1 : 0) != arguments.size())
    return MakeSyntaxError();
  std::vector<Operation> operations{etcd::AsOperation(step)};
  if (step.kind == Kind::kBegin || step.kind == Kind::kAbandon)
    operations.push_back({.kind = OperationKind::kFlush});
  return MakeStep(std::move(operations), TellRefusal);
}

bool IsStep(const CommandArguments& arguments, absl::string_view name) {
  return arguments.size() > 1 &&
         absl::EqualsIgnoreCase(arguments[0], "distdb.restore") &&
         absl::EqualsIgnoreCase(arguments[1], name);
}

}  // namespace

bool RepeatsFinish(const CommandArguments& arguments,
                   const ReplicaStatus& replica) {
  return arguments.size() > kFirst && IsStep(arguments, "finish") &&
         !replica.IsRestoring() &&
         ReadPositive(arguments[kFirst]) == replica.restore_id();
}

bool StandsAlone(const CommandArguments& arguments) {
  return IsStep(arguments, "begin") || IsStep(arguments, "finish") ||
         IsStep(arguments, "abandon");
}

bool IsOfRestore(const Command& command, const Store& store, uint32_t format) {
  if (format >= kEntryFormat4) {
    const auto* const transaction = std::get_if<Transaction>(&command);
    return transaction != nullptr && !transaction->operations.empty() &&
           transaction->operations[0].kind == OperationKind::kEtcd &&
           etcd::IsRestoreStep(transaction->operations[0].value);
  }
  const auto* const write = std::get_if<Write>(&command);
  return (write != nullptr && write->mutations.size() == 1 &&
          write->mutations[0].key == kRestoreMarkerKey) ||
         IsHalfRestored(store, format);
}

bool IsHalfRestored(const Store& store, uint32_t first_format) {
  return store.is_restoring() || (first_format < kEntryFormat4 &&
                                  store.Peek(kRestoreMarkerKey) != nullptr);
}

std::string HowHistoryBegins(const ReplicaStatus& replica) {
  return absl::StrCat(
      replica.Format() < kEntryFormat4 ? "this cluster is read-only until you "
                                         "run `distdb upgrade`, and then "
                                       : "",
      "it begins with the first etcd request, such as `etcdctl get x`");
}

TaskPtr ParseRestore(CommandArguments& arguments,
                     const CommandContext& context) {
  if (TaskPtr step = ParseStep(arguments)) return step;
  if (arguments.size() == kFirst) return MakeSyntaxError();
  const bool imports = absl::EqualsIgnoreCase(arguments[1], "import");
  if (imports || absl::EqualsIgnoreCase(arguments[1], "auth")) {
    return imports ? ParseImport(arguments, context)
                   : ParseAuthChanges(arguments);
  }
  etcd::Restore restore;
  const size_t count = arguments.size() - kFirst;
  std::string wrong;
  if (absl::EqualsIgnoreCase(arguments[1], "revision") && count == 1) {
    const std::optional<uint64_t> revision = ReadPositive(arguments[kFirst]);
    if (!revision.has_value()) return MakeError(kNoInteger);
    restore.revision = *revision;
  } else if (absl::EqualsIgnoreCase(arguments[1], "leases") &&
             count % kPerLease == 0) {
    wrong = ReadLeases(arguments, restore);
  } else if (absl::EqualsIgnoreCase(arguments[1], "keys") &&
             count % kPerKey == 0) {
    wrong = ReadKeys(arguments, kPerKey, context, restore);
  } else {
    return MakeSyntaxError();
  }
  if (!wrong.empty()) return MakeError(wrong);
  return MakeStep(etcd::AsOperation(restore), TellRefusal);
}

TaskPtr ParseRetention(CommandArguments& arguments,
                       const CommandContext& context) {
  if (arguments.size() == 1) {
    return MakeStoreLookup(
        {}, [backend = context.backend](const StoreView&, std::string& reply) {
          AppendBulk(RetentionText(backend->replica().CountHistory()), reply);
        });
  }
  if (arguments.size() % 2 == 0) return MakeSyntaxError();
  // A write would begin it, which costs a cluster that has only Redis clients.
  if (!context.backend->replica().HasHistory())
    return MakeError(
        absl::StrCat("ERR there is no history yet; ",
                     HowHistoryBegins(context.backend->replica())));
  etcd::Retain retain;
  for (size_t i = 1; i < arguments.size(); i += 2) {
    const std::optional<int64_t> given = ReadInteger(arguments[i + 1]);
    if (!given.has_value()) return MakeError(kNoInteger);
    const auto number = static_cast<uint64_t>(*given);
    if (absl::EqualsIgnoreCase(arguments[i], "bytes")) {
      if (number != 0 && (number < HistoryRetention::kBytesMin ||
                          number > HistoryRetention::kBytesCeiling))
        return MakeError(
            "ERR the size must be from 1 MiB to 1 PiB, or 0 to derive it from "
            "the memory limit");
      retain.bytes = number;
    } else if (absl::EqualsIgnoreCase(arguments[i], "seconds")) {
      if (number < HistoryRetention::kSecondsMin || number > UINT32_MAX)
        return MakeError("ERR the age must be from 1 minute to 136 years");
      retain.seconds = number;
    } else {
      return MakeSyntaxError();
    }
  }
  return MakeStep(etcd::AsOperation(retain), TellRefusal);
}

}  // namespace distdb
