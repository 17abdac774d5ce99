// What the requests of etcd's JSON API ask for, with the names that etcd gives their
// fields, and how they are read.
//
// A field that asks for what distdb does not have is refused with Unimplemented, and
// the reason; none is ignored.

#ifndef DISTDB_NODE_ETCD_REQUESTS_H_
#define DISTDB_NODE_ETCD_REQUESTS_H_

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/command.h"
#include "core/etcd/request.h"
#include "node/etcd/json.h"

namespace distdb {

inline constexpr absl::string_view kNoLeases =
    "leases need mode ordered or raft, and that all members have been up with "
    "this release. "
    "Here a key that expires is written by a client of Redis: SET key value EX "
    "seconds";

using etcd::KeyRange;

// With what all of its keys begin.
std::string PrefixOf(const KeyRange& range);
// A read that is answered once the store has what one of this range must see.
Command WaitFor(const KeyRange& range, bool stale);

enum class SortOrder : uint8_t { kNone, kAscend, kDescend };
enum class SortTarget : uint8_t { kKey, kVersion, kCreate, kMod, kValue };

struct RangeRequest {
  KeyRange range;
  int64_t limit = 0;  // 0: none.
  SortOrder order = SortOrder::kNone;
  SortTarget target = SortTarget::kKey;
  bool stale = false;  // `serializable`
  bool keys_only = false;
  bool count_only = false;
};

struct PutRequest {
  std::string key;
  std::string value;
  bool prev_kv = false;
};

struct DeleteRequest {
  KeyRange range;
  bool prev_kv = false;
};

enum class CompareResult : uint8_t { kEqual, kGreater, kLess, kNotEqual };
enum class CompareTarget : uint8_t { kVersion, kCreate, kMod, kValue, kLease };

struct Compare {
  std::string key;
  CompareResult result = CompareResult::kEqual;
  CompareTarget target = CompareTarget::kVersion;
  int64_t number = 0;
  std::string value;
};

using TxnOperation = std::variant<RangeRequest, PutRequest, DeleteRequest>;

struct TxnRequest {
  std::vector<Compare> compares;
  std::vector<TxnOperation> success;
  std::vector<TxnOperation> failure;
};

// `has_revisions`: in a mode with one order of all writes.
absl::StatusOr<RangeRequest> ReadRange(const Json& json, bool has_revisions,
                                       const std::string& path = "");
absl::StatusOr<PutRequest> ReadPut(const Json& json, bool has_revisions,
                                   const std::string& path = "");
absl::StatusOr<DeleteRequest> ReadDelete(const Json& json, bool has_revisions,
                                         const std::string& path = "");
// Requires such a mode.
absl::StatusOr<TxnRequest> ReadTxn(const Json& json);

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_REQUESTS_H_
