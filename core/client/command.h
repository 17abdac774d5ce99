// Command and Reply: what a client asks of a replica, and what it is told.
//
// A write is one or more mutations that apply together or not at all; reads look
// at the replica that was asked; a transaction does both (transaction.h). A mode
// may lack some of them (ModeRow), or have calls in their place.

#ifndef DISTDB_CORE_CLIENT_COMMAND_H_
#define DISTDB_CORE_CLIENT_COMMAND_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "core/client/transaction.h"

namespace distdb {

// Limits that a client meets, in bytes. A command beyond them is refused with
// InvalidArgument and changes nothing.
inline constexpr size_t kKeyBytesMax = 64 * 1024;
// Unless Config::value_bytes_max says otherwise, and the most that it may say.
inline constexpr size_t kValueBytesMax = 1024 * 1024;
inline constexpr size_t kValueBytesCeiling = 16 * kValueBytesMax;
// A request of etcd's API, and so its value, may be this much larger.
inline constexpr size_t kEtcdExtraBytes = kValueBytesMax / 2;
// The most keys that one List may ask for.
inline constexpr uint32_t kListLimitMax = 10'000;
// One List answers with a page of keys and values. The entry that brings the
// page to this size, in bytes, is its last one.
inline constexpr size_t kListBytesMax = 4 * 1024 * 1024;
// The Gets of one response return at most so many bytes of values. No front end sends a response
// that large.
inline constexpr size_t kJoinedGetsBytesMax = 48 * 1024 * 1024;

enum class MutationKind : uint8_t { kPut = 1, kDelete = 2 };

struct Mutation {
  MutationKind kind = MutationKind::kPut;
  std::string key;
  std::string value;  // Empty for a delete.
  // Of a put, in modes without transactions; there Operation has it. kIn counts from
  // when the replica gets the write, and kKeep is what that replica knows of the key.
  Expiry expiry;

  friend bool operator==(const Mutation&, const Mutation&) = default;
};

// Answered once its instance is delivered and durable at the replica asked.
struct Write {
  std::vector<Mutation> mutations;

  friend bool operator==(const Write&, const Write&) = default;
};

// The bytes of a value from `first` to `last`, both included, as in Redis' GETRANGE. Negative
// positions count from the end, and a position before the first byte stands for that byte.
struct ByteRange {
  int64_t first = 0;
  int64_t last = -1;

  // Its offset and its length in a value of this size.
  std::pair<size_t, size_t> In(size_t value_bytes) const {
    const auto size = static_cast<int64_t>(value_bytes);
    const auto position = [size](int64_t at) {
      return at < 0 ? std::max<int64_t>(size + at, 0) : at;
    };
    const int64_t begin = position(first);
    const int64_t end = std::min(position(last), size - 1) + 1;
    if (begin >= end || (first < 0 && first > last)) return {0, 0};
    return {static_cast<size_t>(begin), static_cast<size_t>(end - begin)};
  }
  std::string Of(std::string value) const {
    const auto [offset, length] = In(value.size());
    if (length == value.size()) return value;
    return value.substr(offset, length);
  }

  friend bool operator==(const ByteRange&, const ByteRange&) = default;
};

// Answered when the write `at_least` has been applied here, and in a mode whose
// reads are linearizable when all is that had been answered before, but for
// `stale`.
struct Get {
  std::string key;
  Dot at_least;
  bool stale = false;
  bool keys_only =
      false;  // The entry's value is left empty, so the disk is not read.
  // The value may be left empty as well, but Reply::value_bytes is needed.
  bool size_only = false;
  // It belongs to one response with its client's previous Get: see kJoinedGetsBytesMax.
  bool is_joined = false;
  ByteRange part = {};  // The reply has only these bytes of the value.
  // Read from the same state as `key`. The reply then has `which_existed`, and an entry for each
  // key that exists. Its versions and expiries mean nothing.
  std::vector<std::string> more_keys = {};

  bool AnyKey(auto predicate) const {
    return predicate(key) || std::ranges::any_of(more_keys, predicate);
  }

  bool ReadsValue() const { return !keys_only && !size_only; }

  friend bool operator==(const Get&, const Get&) = default;
};

// The live keys that begin with `prefix` and are not less than `start` (empty:
// from the first), ascending, at most `limit` of them. The next page starts at
// the last key with a zero byte appended: the smallest key after it.
struct List {
  std::string prefix;
  std::string start;
  uint32_t limit = kListLimitMax;
  Dot at_least;
  bool stale = false;
  bool keys_only = false;  // As in Get.

  friend bool operator==(const List&, const List&) = default;
};

// A request in words of the mode's own, as ClientModel says (client_model.h): only
// the replicator knows what it means.
struct Call {
  std::string words;

  friend bool operator==(const Call&, const Call&) = default;
};

// A transaction is answered as a write is.
using Command = std::variant<Write, Get, List, Transaction, Call>;

struct KeyValue {
  std::string key;
  std::string value;

  friend bool operator==(const KeyValue&, const KeyValue&) = default;
};

// Status codes: OK; InvalidArgument (beyond a limit); ResourceExhausted (too
// much in flight, nothing was done, try again); Unavailable (the disk is full,
// nothing was done); DeadlineExceeded (a write may still be delivered later, a
// read was not served); DataLoss (another write stands in its place: this node
// had lost its log, or more nodes lie than the cluster survives); Unimplemented
// (the mode has no such command).
struct Reply {
  ClientId client;
  RequestId request;
  absl::Status status;
  // Write, Transaction: where it stands in this node's stream, usable as
  // `at_least`.
  Dot token;
  // Write: how many of its keys existed when it was applied here.
  uint32_t existed = 0;
  // The same for each mutation, where there are several, and for each key of a Get.
  std::vector<bool> which_existed;
  // Get: 0 or 1 entry; List: the page.
  std::vector<KeyValue> entries;
  // List: there are more keys after the last entry.
  bool more = false;
  // Transaction: whether all guards held; else nothing was done. Then one result
  // for each operation.
  bool executed = false;
  std::vector<Result> results;
  // Get, in a mode with transactions: for a Guard; 0: the key is not there.
  uint64_t version = 0;
  // Get, unless it is keys_only: the size of the value.
  size_t value_bytes = 0;
  // Get: when the key expires, in milliseconds since the Unix epoch, and how many
  // are left; -1: it does not.
  int64_t expires_at_ms = -1;
  int64_t left = -1;
  // Call: the answer, in words of the mode's own.
  std::string words;
};

// Names a call to the replicator that is to answer it. No other call has the same,
// also after a restart.
using CallId = StrongInt<struct CallIdTag, uint64_t>;

// In place of Reply::client: whoever made the call that `request` names.
inline constexpr ClientId kCaller{~uint64_t{0}};

// What a replicator answers a call with: words, or why there are none.
inline Reply AnswerTo(CallId call, std::string words) {
  Reply reply{.client = kCaller, .request = RequestId(call.value())};
  reply.words = std::move(words);
  return reply;
}
inline Reply AnswerTo(CallId call, absl::Status why_not) {
  Reply reply{.client = kCaller, .request = RequestId(call.value())};
  reply.status = std::move(why_not);
  return reply;
}

}  // namespace distdb

#endif  // DISTDB_CORE_CLIENT_COMMAND_H_
