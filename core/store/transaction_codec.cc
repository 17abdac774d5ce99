#include "core/store/transaction_codec.h"

#include <algorithm>
#include <limits>

#include "core/base/check.h"
#include "core/client/command.h"

namespace distdb {
namespace {

constexpr size_t kGuardBytesMin = 4 + 8;
// Of one that deletes the empty key.
constexpr size_t kOperationBytesMin = 1 + 1 + 4;

constexpr uint8_t kConditionBits = 0x07;
constexpr uint8_t kExpiryBits = 0x18;
constexpr int kExpiryShift = 3;
constexpr uint8_t kReturnsOld = 0x20;

template <typename... Enumerators>
constexpr uint8_t SetOf(Enumerators... enumerators) {
  return static_cast<uint8_t>(
      ((1 << static_cast<uint8_t>(enumerators)) | ... | 0));
}
template <typename Enumerator>
constexpr bool Contains(uint8_t set, Enumerator enumerator) {
  return (set >> static_cast<uint8_t>(enumerator) & 1) != 0;
}

// What a kind of operation has beside its key.
struct Operands {
  bool has_value = false;
  bool value_is_key = false;
  bool has_number = false;
  uint8_t conditions = SetOf(OperationCondition::kAlways);
  uint8_t expiries = SetOf(Expiry::Kind::kNone);
  bool may_return_old = false;
  bool has_key = true;
  bool is_known = true;
  bool holds_all = false;  // The value is as large as the batch allows.

  size_t ValueBytesMax(size_t value_bytes_max) const {
    if (!has_value) return 0;
    if (holds_all) return std::numeric_limits<uint32_t>::max();
    return value_is_key ? kKeyBytesMax : value_bytes_max;
  }
};

constexpr Operands OperandsOf(OperationKind kind) {
  using Condition = OperationCondition;
  switch (kind) {
    case OperationKind::kGet:
    case OperationKind::kLook:
    case OperationKind::kPersist:
      return {};
    case OperationKind::kSet:
      return {
          .has_value = true,
          .conditions = SetOf(Condition::kAlways, Condition::kIfAbsent,
                              Condition::kIfPresent),
          .expiries = SetOf(Expiry::Kind::kNone, Expiry::Kind::kKeep,
                            Expiry::Kind::kIn, Expiry::Kind::kAt),
          .may_return_old = true,
      };
    case OperationKind::kDelete:
      return {.may_return_old = true};
    case OperationKind::kAppend:
    case OperationKind::kIncrementFloat:
      return {.has_value = true};
    case OperationKind::kSetRange:
      return {.has_value = true, .has_number = true};
    case OperationKind::kIncrement:
    case OperationKind::kSkipIfThere:
      return {.has_number = true};
    case OperationKind::kExpire:
      return {
          .conditions =
              SetOf(Condition::kAlways, Condition::kIfAbsent,
                    Condition::kIfPresent, Condition::kIfLater,
                    Condition::kIfEarlier, Condition::kIfPresentAndEarlier),
          .expiries = SetOf(Expiry::Kind::kIn, Expiry::Kind::kAt),
      };
    case OperationKind::kRename:
      return {
          .has_value = true,
          .value_is_key = true,
          .conditions = SetOf(Condition::kAlways, Condition::kIfAbsent),
      };
    case OperationKind::kFlush:
      return {.has_key = false};
    case OperationKind::kEtcd:
      return {.has_value = true, .has_key = false, .holds_all = true};
  }
  return {.is_known = false};
}

constexpr bool HasMilliseconds(Expiry::Kind kind) {
  return kind == Expiry::Kind::kIn || kind == Expiry::Kind::kAt;
}

// Of what stands in the byte of options.
const char* WhatIsWrong(const Operands& operands, OperationCondition condition,
                        Expiry::Kind expiry, bool returns_old) {
  if (!operands.is_known) return "an unknown kind of operation";
  if (!Contains(operands.conditions, condition)) {
    return "a condition that the operation does not support";
  }
  if (!Contains(operands.expiries, expiry)) {
    return "an expiry that the operation does not support";
  }
  if (returns_old && !operands.may_return_old) {
    return "an operation that cannot return the old value";
  }
  return nullptr;
}

size_t EncodedBytes(const Operation& operation) {
  const Operands operands = OperandsOf(operation.kind);
  return kOperationBytesMin + operation.key.size() +
         (operands.has_value ? 4 + operation.value.size() : 0) +
         (operands.has_number ? 8 : 0) +
         (HasMilliseconds(operation.expiry.kind) ? 8 : 0);
}

void AppendOperation(std::string& out, const Operation& operation) {
  DISTDB_CHECK(WhatIsWrong(operation, kValueBytesCeiling) == nullptr,
               "the caller asks first");
  const Operands operands = OperandsOf(operation.kind);
  AppendU8(out, static_cast<uint8_t>(operation.kind));
  AppendU8(out,
           static_cast<uint8_t>(static_cast<uint8_t>(operation.condition) |
                                static_cast<uint8_t>(operation.expiry.kind)
                                    << kExpiryShift |
                                (operation.returns_old ? kReturnsOld : 0)));
  AppendSized(out, operation.key);
  if (operands.has_value) AppendSized(out, operation.value);
  if (operands.has_number)
    AppendU64(out, static_cast<uint64_t>(operation.number));
  if (HasMilliseconds(operation.expiry.kind)) {
    AppendU64(out, static_cast<uint64_t>(operation.expiry.milliseconds));
  }
}

ParseProblem ParseOperation(ByteReader& reader, size_t value_bytes_max,
                            OperationView& operation) {
  ParseProblem problem;
  const size_t offset = reader.offset();
  operation.kind = static_cast<OperationKind>(reader.ReadU8());
  const uint8_t options = reader.ReadU8();
  if (!reader.ok()) return {"fewer operations than declared", offset};
  const Operands operands = OperandsOf(operation.kind);
  operation.condition =
      static_cast<OperationCondition>(options & kConditionBits);
  operation.expiry.kind =
      static_cast<Expiry::Kind>((options & kExpiryBits) >> kExpiryShift);
  operation.returns_old = (options & kReturnsOld) != 0;
  const char* wrong = WhatIsWrong(operands, operation.condition,
                                  operation.expiry.kind, operation.returns_old);
  if (options >= 2 * kReturnsOld) wrong = "an unknown option";
  if (wrong != nullptr) return {wrong, offset};
  operation.key = ReadSized(reader, operands.has_key ? kKeyBytesMax : 0,
                            "an oversized key", "a truncated key", problem);
  if (problem.what != nullptr) return problem;
  if (operands.has_value) {
    operation.value =
        ReadSized(reader, operands.ValueBytesMax(value_bytes_max),
                  "an oversized value", "a truncated value", problem);
    if (problem.what != nullptr) return problem;
  }
  if (operands.has_number) {
    operation.number = static_cast<int64_t>(reader.ReadU64());
  }
  if (HasMilliseconds(operation.expiry.kind)) {
    operation.expiry.milliseconds = static_cast<int64_t>(reader.ReadU64());
  }
  if (!reader.ok()) return {"a truncated number", reader.offset()};
  return problem;
}

}  // namespace

const char* WhatIsWrong(const Operation& operation, size_t value_bytes_max) {
  const Operands operands = OperandsOf(operation.kind);
  const Expiry& expiry = operation.expiry;
  if (const char* wrong = WhatIsWrong(operands, operation.condition,
                                      expiry.kind, operation.returns_old)) {
    return wrong;
  }
  if (operation.key.size() > (operands.has_key ? kKeyBytesMax : 0)) {
    return "an oversized key";
  }
  if (operation.value.size() > operands.ValueBytesMax(value_bytes_max)) {
    return "an oversized value";
  }
  const bool has_more =
      (operation.number != 0 && !operands.has_number) ||
      (expiry.milliseconds != 0 && !HasMilliseconds(expiry.kind));
  return has_more ? "a number that the operation does not support" : nullptr;
}

size_t EncodedBytes(const Transaction& transaction) {
  size_t bytes = 4 + 4;
  for (const Guard& guard : transaction.guards) {
    bytes += kGuardBytesMin + guard.key.size();
  }
  for (const Operation& operation : transaction.operations) {
    bytes += EncodedBytes(operation);
  }
  return bytes;
}

void AppendTransaction(std::string& out, const Transaction& transaction) {
  AppendU32(out, static_cast<uint32_t>(transaction.guards.size()));
  AppendU32(out, static_cast<uint32_t>(transaction.operations.size()));
  for (const Guard& guard : transaction.guards) {
    DISTDB_CHECK(guard.key.size() <= kKeyBytesMax, "the caller asks first");
    AppendSized(out, guard.key);
    AppendU64(out, guard.version);
  }
  for (const Operation& operation : transaction.operations) {
    AppendOperation(out, operation);
  }
}

ParseProblem ParseTransaction(ByteReader& reader, size_t value_bytes_max,
                              TransactionView* transaction) {
  ParseProblem problem;
  const size_t offset = reader.offset();
  const uint32_t guards = reader.ReadU32();
  const uint32_t operations = reader.ReadU32();
  if (!reader.ok()) return {"a truncated transaction", offset};
  if (transaction != nullptr) {
    // The counts are the sender's word; the bytes say what is possible.
    transaction->guards.reserve(
        std::min<size_t>(guards, reader.remaining() / kGuardBytesMin));
    transaction->operations.reserve(
        std::min<size_t>(operations, reader.remaining() / kOperationBytesMin));
  }
  for (uint32_t i = 0; i < guards; ++i) {
    GuardView guard;
    guard.key = ReadSized(reader, kKeyBytesMax, "an oversized key",
                          "a truncated key", problem);
    if (problem.what != nullptr) return problem;
    guard.version = reader.ReadU64();
    if (!reader.ok()) return {"a truncated version", reader.offset()};
    if (transaction != nullptr) transaction->guards.push_back(guard);
  }
  for (uint32_t i = 0; i < operations; ++i) {
    OperationView operation;
    problem = ParseOperation(reader, value_bytes_max, operation);
    if (problem.what != nullptr) return problem;
    if (transaction != nullptr) transaction->operations.push_back(operation);
  }
  return problem;
}

void TransactionLayout(PayloadLayout& layout) {
  const uint64_t guards = layout.Number("guard_count", 4);
  const uint64_t operations = layout.Number("operation_count", 4);
  for (uint64_t i = 0; i < guards && !layout.rest().empty(); ++i) {
    layout.Record("guard", [&] {
      layout.Bytes("key", 4);
      layout.Number("key_version", 8);
    });
  }
  for (uint64_t i = 0; i < operations && !layout.rest().empty(); ++i) {
    layout.Record("operation", [&] {
      const Operands operands =
          OperandsOf(static_cast<OperationKind>(layout.Number("kind", 1)));
      const uint64_t expiry =
          (layout.Number("options", 1) & kExpiryBits) >> kExpiryShift;
      layout.Bytes("key", 4);
      if (operands.has_value) layout.Bytes("value", 4);
      if (operands.has_number) layout.Number("number", 8);
      if (HasMilliseconds(static_cast<Expiry::Kind>(expiry)))
        layout.Number("milliseconds", 8);
    });
  }
}

}  // namespace distdb
