// What a command for the replica writes, as far as it counts for those who hold
// commands back: whether it writes at all, and how many bytes.

#ifndef DISTDB_CORE_SERVICE_COMMAND_BYTES_H_
#define DISTDB_CORE_SERVICE_COMMAND_BYTES_H_

#include <cstddef>
#include <variant>

#include "core/client/command.h"
#include "core/client/transaction.h"

namespace distdb {

// Whether it goes through the log, in its order. A transaction does so even if
// it only reads.
inline bool IsWrite(const Command& command) {
  return std::holds_alternative<Write>(command) ||
         std::holds_alternative<Transaction>(command);
}

// Of keys and values, with something for each key; 0 for a read.
inline size_t BytesWritten(const Command& command) {
  constexpr size_t kKeyCharge = 16;
  size_t bytes = 0;
  if (const auto* write = std::get_if<Write>(&command)) {
    for (const Mutation& each : write->mutations) {
      bytes += kKeyCharge + each.key.size() + each.value.size();
    }
  } else if (const auto* transaction = std::get_if<Transaction>(&command)) {
    for (const Guard& each : transaction->guards) {
      bytes += kKeyCharge + each.key.size();
    }
    for (const Operation& each : transaction->operations) {
      bytes += kKeyCharge + each.key.size() + each.value.size();
    }
  }
  return bytes;
}

// Whether it is a read that asks no other node.
inline bool IsStaleRead(const Command& command) {
  const auto* const get = std::get_if<Get>(&command);
  const auto* const list = std::get_if<List>(&command);
  return (get != nullptr && get->stale) || (list != nullptr && list->stale);
}

}  // namespace distdb

#endif  // DISTDB_CORE_SERVICE_COMMAND_BYTES_H_
