#include "node/redis/commands/as_operations.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/strip.h"
#include "core/base/check.h"
#include "core/client/command.h"
#include "core/client/transaction.h"

namespace distdb {

void MoveOperations(Command& command, std::vector<Operation>& operations) {
  if (auto* write = std::get_if<Write>(&command)) {
    for (Mutation& each : write->mutations) {
      operations.push_back({.kind = each.kind == MutationKind::kPut
                                        ? OperationKind::kSet
                                        : OperationKind::kDelete,
                            .key = std::move(each.key),
                            .value = std::move(each.value)});
    }
  } else if (const auto* get = std::get_if<Get>(&command)) {
    DISTDB_CHECK(get->more_keys.empty(), "the task asks at once");
    // It sees all that was answered before.
    operations.push_back(
        {.kind = get->keys_only ? OperationKind::kLook : OperationKind::kGet,
         .key = get->key});
  } else {
    auto* transaction = std::get_if<Transaction>(&command);
    DISTDB_CHECK(transaction != nullptr, "it is about keys by their names");
    std::move(transaction->operations.begin(), transaction->operations.end(),
              std::back_inserter(operations));
  }
}

size_t CountOperations(const Command& command) {
  if (const auto* write = std::get_if<Write>(&command)) {
    return write->mutations.size();
  }
  const auto* transaction = std::get_if<Transaction>(&command);
  return transaction == nullptr ? 1 : transaction->operations.size();
}

Reply ReplyFrom(const Command& command, std::vector<Result> results) {
  Reply reply;
  if (std::holds_alternative<Transaction>(command)) {
    reply.executed = true;
    reply.results = std::move(results);
  } else if (const auto* get = std::get_if<Get>(&command)) {
    Result& only = results.front();
    if (only.kind == Result::Kind::kError) {
      reply.status =
          absl::InvalidArgumentError(absl::StripPrefix(only.bytes, "ERR "));
    }
    // Of a look, 1 says that the key is there.
    const bool is_there =
        only.kind == Result::Kind::kBytes ||
        (only.kind == Result::Kind::kInteger && only.integer == 1);
    if (!is_there) return reply;
    reply.value_bytes = only.bytes.size();
    reply.entries.push_back({get->key, get->ReadsValue()
                                           ? get->part.Of(std::move(only.bytes))
                                           : ""});
    reply.left = only.left;
    reply.expires_at_ms = only.expires_at_ms;
  } else {
    for (const Result& each : results) {
      if (each.kind == Result::Kind::kInteger && each.integer > 0) {
        ++reply.existed;
      }
    }
  }
  return reply;
}

}  // namespace distdb
