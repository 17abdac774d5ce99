// Transaction: operations on keys that are done in one step, in a mode that has
// one order of all writes. Each sees what those before it have done. They mean
// what Redis' commands of the same names mean, and errors have Redis' texts.
//
// An error in one operation does not undo the others.

#ifndef DISTDB_CORE_CLIENT_TRANSACTION_H_
#define DISTDB_CORE_CLIENT_TRANSACTION_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace distdb {

enum class OperationKind : uint8_t {
  kGet = 1,    // → bytes, or nothing
  kLook,       // → integer: whether it is there, and Result::left
  kSet,        // value, condition, expiry → ok; nothing: it does not hold
  kDelete,     // → integer: 1 if it was there
  kAppend,     // value → integer: the new length
  kSetRange,   // number (offset), value → integer: the new length
  kIncrement,  // number → integer
  kIncrementFloat,  // value, a decimal number → bytes
  kExpire,          // expiry, condition → integer: 1 if done
  kPersist,         // → integer: 1 if there was an expiry
  kRename,          // value (the new name) → ok; kIfAbsent: → integer
  kFlush,           // all keys; `key` is empty → ok
  // number: where the key is there, so many of the next operations are left out,
  // and give nothing → integer: 1 if so. MSETNX asks it of each key first.
  kSkipIfThere,
  // value: a request of etcd's API → bytes: its answer (etcd/apply.h). Only once all
  // members know of it: others take the whole batch for malformed.
  kEtcd,
};

// kSet: kIfAbsent (NX), kIfPresent (XX). kExpire: the same of an expiry, and
// kIfLater (GT), kIfEarlier (LT), and LT with XX. kRename: kIfAbsent, of the new
// name.
enum class OperationCondition : uint8_t {
  kAlways = 0,
  kIfAbsent,
  kIfPresent,
  kIfLater,
  kIfEarlier,
  kIfPresentAndEarlier,
};

struct Expiry {
  enum class Kind : uint8_t {
    kNone = 0,
    kKeep,  // KEEPTTL
    kIn,    // EX, PX: from the time of the log,
    kAt,    // EXAT, PXAT: or since the Unix epoch.
  };
  Kind kind = Kind::kNone;
  int64_t milliseconds = 0;

  friend bool operator==(const Expiry&, const Expiry&) = default;
};

// What its kind does not name is left as it is here.
struct Operation {
  OperationKind kind = OperationKind::kGet;
  std::string key;
  std::string value;
  int64_t number = 0;
  OperationCondition condition = OperationCondition::kAlways;
  Expiry expiry;
  // kSet, kDelete: → the old value or nothing, whatever is done.
  bool returns_old = false;

  friend bool operator==(const Operation&, const Operation&) = default;
};

// The transaction is done only where the key's version still is this, which a
// Get has told. 0: where the key is not there.
struct Guard {
  std::string key;
  uint64_t version = 0;

  friend bool operator==(const Guard&, const Guard&) = default;
};

// The values that one transaction answers with take at most so many bytes. An
// operation that would need more does nothing, and answers with an error.
inline constexpr size_t kResultsBytesMax = 16 * 1024 * 1024;

struct Transaction {
  std::vector<Guard> guards;
  std::vector<Operation> operations;

  friend bool operator==(const Transaction&, const Transaction&) = default;
};

struct Result {
  enum class Kind : uint8_t { kNothing, kOk, kInteger, kBytes, kError };
  Kind kind = Kind::kNothing;
  int64_t integer = 0;
  std::string bytes;  // kError: "ERR value is not an integer or out of range"
  // kGet, kLook: milliseconds until the key expires, and when that is, since the
  // Unix epoch; -1: it does not.
  int64_t left = -1;
  int64_t expires_at_ms = -1;

  friend bool operator==(const Result&, const Result&) = default;
};

}  // namespace distdb

#endif  // DISTDB_CORE_CLIENT_TRANSACTION_H_
