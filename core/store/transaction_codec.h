// The bytes of a transaction, as a batch has it (batch.h), and which ones make
// sense.
//
//   transaction = guard_count operation_count guard* operation*
//   guard       = key_size key version
//   operation   = kind options key_size key [value_size value] [number]
//                 [milliseconds]
//   options     = condition + 8 · expiry + 32 · returns_old
//
// kind and options take 1 byte, counts and sizes 4, version, number and
// milliseconds 8; little-endian. What a kind does not need is left out
// (core/client/transaction.h), and milliseconds where the expiry has none. So one
// transaction has exactly one encoding.
//
// Which values make sense, such as a decimal number, is not asked here: the
// operation answers with an error.

#ifndef DISTDB_CORE_STORE_TRANSACTION_CODEC_H_
#define DISTDB_CORE_STORE_TRANSACTION_CODEC_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/little_endian.h"
#include "core/client/transaction.h"
#include "core/payload_layout.h"
#include "core/store/sized_reader.h"

namespace distdb {

// As in core/client/transaction.h; these point into a payload.
struct GuardView {
  absl::string_view key;
  uint64_t version = 0;
};

struct OperationView {
  OperationKind kind = OperationKind::kGet;
  absl::string_view key;
  absl::string_view value;
  int64_t number = 0;
  OperationCondition condition = OperationCondition::kAlways;
  Expiry expiry;
  bool returns_old = false;
};

struct TransactionView {
  std::vector<GuardView> guards;
  std::vector<OperationView> operations;
};

// What is wrong with an operation that a client asks for; null: nothing. Sizes
// are looked at, too.
const char* WhatIsWrong(const Operation& operation, size_t value_bytes_max);

// Bytes that a transaction takes.
size_t EncodedBytes(const Transaction& transaction);

// Requires that nothing is wrong with its operations, and guards with keys
// within their limit.
void AppendTransaction(std::string& out, const Transaction& transaction);

// The one parser. Fills `transaction` unless it is null; then it allocates
// nothing.
ParseProblem ParseTransaction(ByteReader& reader, size_t value_bytes_max,
                              TransactionView* transaction);

void TransactionLayout(PayloadLayout& layout);

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_TRANSACTION_CODEC_H_
