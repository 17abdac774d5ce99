#include "sim/checkers/batch_reader.h"

#include <string>
#include <utility>

#include "core/client/command.h"
#include "core/store/batch.h"
#include "sim/observe/byte_cursor.h"

namespace distdb::sim {
namespace {

constexpr uint8_t kFormat = 1;
constexpr uint8_t kFormatWithTransactions = 2;
constexpr uint8_t kFormatWithExpiries = 3;
constexpr uint8_t kFormatOfTick = 4;
constexpr uint8_t kPut = 1;
constexpr uint8_t kDelete = 2;
constexpr uint8_t kTransaction = 3;
constexpr uint8_t kPutThatExpires = 4;

// What is left of a batch.
struct Rest : ByteCursor {
  absl::string_view TakeSized(size_t size_max) {
    const uint64_t size = TakeNumber(4);
    if (size > size_max) is_whole = false;
    return Take(size);
  }
  std::string TakeText(size_t size_max) {
    return std::string(TakeSized(size_max));
  }
};

// What it leaves out or says too much of is core's affair: an honest node puts
// nothing into its log that is malformed.
Operation TakeOperation(Rest& rest) {
  Operation operation;
  operation.kind = static_cast<OperationKind>(rest.TakeNumber(1));
  const uint64_t options = rest.TakeNumber(1);
  operation.condition = static_cast<OperationCondition>(options % 8);
  operation.expiry.kind = static_cast<Expiry::Kind>(options / 8 % 4);
  operation.returns_old = options / 32 == 1;
  operation.key = rest.TakeText(kKeyBytesMax);
  switch (operation.kind) {
    case OperationKind::kSet:
    case OperationKind::kAppend:
    case OperationKind::kSetRange:
    case OperationKind::kIncrementFloat:
    case OperationKind::kRename:
      operation.value = rest.TakeText(kValueBytesMax);
      break;
    case OperationKind::kEtcd:
      operation.value = rest.TakeText(rest.bytes.size());
      break;
    default:
      break;
  }
  if (operation.kind == OperationKind::kSetRange ||
      operation.kind == OperationKind::kIncrement ||
      operation.kind == OperationKind::kSkipIfThere) {
    operation.number = static_cast<int64_t>(rest.TakeNumber(8));
  }
  if (operation.expiry.kind == Expiry::Kind::kIn ||
      operation.expiry.kind == Expiry::Kind::kAt) {
    operation.expiry.milliseconds = static_cast<int64_t>(rest.TakeNumber(8));
  }
  return operation;
}

Transaction TakeTransaction(Rest& rest) {
  Transaction transaction;
  const uint64_t guards = rest.TakeNumber(4);
  const uint64_t operations = rest.TakeNumber(4);
  for (uint64_t i = 0; i < guards && rest.is_whole; ++i) {
    std::string key = rest.TakeText(kKeyBytesMax);
    transaction.guards.push_back({std::move(key), rest.TakeNumber(8)});
  }
  for (uint64_t i = 0; i < operations && rest.is_whole; ++i) {
    transaction.operations.push_back(TakeOperation(rest));
  }
  return transaction;
}

}  // namespace

void ReadBatch(absl::string_view payload, PlainBatch& batch) {
  batch.mutations.clear();
  batch.transactions.clear();
  Rest rest{{payload}};
  const uint64_t format = rest.TakeNumber(1);
  const bool may_transact = format == kFormatWithTransactions;
  const bool may_expire = format == kFormatWithExpiries;
  bool is_known = format == kFormat || may_transact || may_expire;
  batch.timestamp = rest.TakeNumber(8);
  const uint64_t count = rest.TakeNumber(4);
  batch.quorum = 0;
  batch.expired.clear();
  if (format == kFormatOfTick && count <= kTickLeasesMax) {
    batch.expired.resize(count);
    for (auto& [lease, renewal] : batch.expired) {
      lease = static_cast<int64_t>(rest.TakeNumber(8));
      renewal = rest.TakeNumber(8);
    }
    batch.quorum = rest.TakeNumber(1);
  }
  is_known =
      is_known && (count >= 1 || may_transact) && count <= kBatchMutationsMax;
  for (uint64_t i = 0; i < count && is_known && rest.is_whole; ++i) {
    PlainMutation mutation;
    const uint64_t kind = rest.TakeNumber(1);
    if (kind == kTransaction && may_transact) {
      batch.transactions.push_back(
          {batch.mutations.size(), TakeTransaction(rest)});
      continue;
    }
    const bool expires = kind == kPutThatExpires && may_expire;
    is_known = kind == kPut || kind == kDelete || expires;
    mutation.deletes = kind == kDelete;
    mutation.key = rest.TakeSized(kKeyBytesMax);
    if (!mutation.deletes) mutation.value = rest.TakeSized(kValueBytesMax);
    if (expires) {
      mutation.expires_at = static_cast<int64_t>(rest.TakeNumber(8));
    }
    batch.mutations.push_back(mutation);
  }
  if (!is_known || !rest.is_whole || !rest.bytes.empty()) {
    batch.mutations.clear();
    batch.transactions.clear();
  }
}

}  // namespace distdb::sim
