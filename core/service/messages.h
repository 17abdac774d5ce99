// The requests and responses of the etcd service, independent of gRPC and JSON.
//
// Fields have the meaning that etcd's v3 API gives them. Requests that enter the
// log unchanged are those of core/etcd/request.h.

#ifndef DISTDB_CORE_SERVICE_MESSAGES_H_
#define DISTDB_CORE_SERVICE_MESSAGES_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/etcd/read.h"
#include "core/etcd/refusals.h"
#include "core/etcd/request.h"
#include "core/store/auth_table.h"
#include "core/store/lineage.h"

namespace distdb::service {

struct Read {
  etcd::Range range;
  bool serializable = false;
};
struct Transact {
  etcd::Txn txn;
  bool serializable = false;  // It holds only serializable ranges.
};
struct TimeToLive {
  int64_t lease = 0;
  bool keys = false;
};
struct ListLeases {};
struct HashKv {
  int64_t revision = 0;
};

struct CreateWatch {
  etcd::KeyRange keys;
  int64_t start_revision = 0;  // 0: the next one.
  int64_t id = 0;              // 0: the service chooses it.
  bool puts = true;
  bool deletes = true;
  bool prev_kv = false;
  bool progress_notify = false;
  bool fragment = false;
};
struct CancelWatch {
  int64_t id = 0;
};
struct RequestProgress {};

// Lock, or Campaign. It is answered with an Owner, once that is the caller.
struct Acquire {
  std::string name;
  int64_t lease = 0;
  std::string value;  // Of a candidate.
};
// Proclaim, or without a value Resign.
struct Proclaim {
  std::string key;
  int64_t create_revision = 0;
  int64_t lease = 0;
  std::optional<std::string> value;
};
// Leader, or Observe, which is answered again at each change.
struct FindOwner {
  std::string name;
  bool observes = false;
};

// The calls of the Auth API that change nothing.
struct ReadAuth {
  enum class What : uint8_t { kStatus, kUsers, kUser, kRoles, kRole };
  What what = What::kStatus;
  std::string name;  // Of that user or role.
};

using Request =
    std::variant<Read, etcd::Put, etcd::DeleteRange, Transact, etcd::Compact,
                 etcd::LeaseGrant, etcd::LeaseRevoke, etcd::LeaseKeepAlive,
                 TimeToLive, ListLeases, HashKv, CreateWatch, CancelWatch,
                 RequestProgress, Acquire, Proclaim, FindOwner,
                 etcd::ChangeAuth, ReadAuth>;

inline absl::Status ToStatus(const etcd::Refusal& refusal) {
  return {static_cast<absl::StatusCode>(refusal.code), refusal.why};
}

// All of a large response to a transaction or a delete but the keys of its deferred ranges
// (etcd/answer.h). None of those is empty.
struct Outline {
  decltype(etcd::Answer::is) is;
  bool has_written = false;
  std::vector<size_t> bytes;  // Of each: Host::WireBytes of its keys.
  // For the host, which encodes it once: what stands before, between and after those keys.
  std::vector<std::string> encoded;
};

// A large range comes in parts. Each has the next keys, and `more` and `count` of the whole. So do
// the deferred ranges of an outline, one after the other.
struct RangePart {
  // `why` the rest cannot be sent, as the client must hear it.
  absl::Status Failure(const absl::Status& why) const {
    return outline != nullptr && outline->has_written
               ? ToStatus(etcd::LacksResponse(why))
               : why;
  }
  bool IsLast() const {
    return bytes_after == 0 &&
           (outline == nullptr || range + 1 == outline->bytes.size());
  }

  etcd::RangeAnswer answer;
  bool is_first = true;  // Of its range.
  size_t bytes_after =
      0;  // Host::WireBytes of the keys in that range's later parts.
  std::shared_ptr<Outline> outline;
  size_t range = 0;  // Its index in `outline`.
};

struct LeaseStatus {
  int64_t id = 0;
  int64_t ttl = -1;  // Seconds left. -1: there is no such lease.
  int64_t granted_ttl = 0;
  std::vector<std::string> keys;
};
struct LeaseList {
  std::vector<int64_t> ids;
};
struct KvHash {
  uint32_t hash = 0;
  Revision compacted = 0;
  Revision revision = 0;
};
struct Owner {
  std::string name;
  etcd::KeyValue kv;
};

struct AuthInfo {
  bool is_enabled = false;
  uint64_t revision = 0;
  std::vector<std::string>
      names;  // Of all users, of all roles, or of one user's roles.
  AuthTable::Role permissions;
};

struct WatchEvent {
  bool deletes = false;
  etcd::KeyValue kv;  // Of a delete, only the key and mod_revision.
  std::optional<etcd::KeyValue> previous;
};
// The same without a copy. It is valid until the store's next write.
struct EventView {
  bool deletes = false;
  etcd::KeyValueView kv;
  std::optional<etcd::KeyValueView> previous;
};
// Without events and flags it is a progress notification.
struct WatchUpdate {
  // Of a refused watch, and of progress that holds for the whole stream.
  static constexpr int64_t kNoId = -1;

  int64_t id = kNoId;
  bool created = false;
  bool canceled = false;
  bool fragment = false;
  // A large response comes in parts, each with its next events. The stream gets nothing else
  // between them, nor between fragments.
  bool is_first = true;
  size_t bytes_after = 0;  // Host::EventBytes of the events in the later parts.
  Revision compact_revision = 0;
  absl::Status reason;  // Why it was refused or cancelled.
  std::vector<WatchEvent> events;
};

struct Response {
  Revision revision = 0;  // Of the header. 0: unknown, without an MVCC history.
  std::variant<etcd::Answer::Done, etcd::RangeAnswer, etcd::PutAnswer,
               etcd::DeleteAnswer, etcd::TxnAnswer, etcd::LeaseAnswer,
               LeaseStatus, LeaseList, KvHash, Owner, WatchUpdate, RangePart,
               AuthInfo>
      is;
};

inline absl::Status ReadsTooMuch() {
  return absl::InvalidArgumentError(
      "this transaction would return more than the whole store; do not repeat "
      "its ranges");
}

// Clients compare these errors with etcd's, to the letter.
inline absl::Status PermissionDenied() {
  return absl::PermissionDeniedError("etcdserver: permission denied");
}
inline absl::Status NoLeader() {
  return absl::UnavailableError("etcdserver: no leader");
}
inline absl::Status NoSpace() {
  return absl::ResourceExhaustedError(
      "etcdserver: mvcc: database space exceeded");
}
inline absl::StatusOr<Response> ToResponse(etcd::Answer answer) {
  return std::visit(
      [&]<typename Is>(Is& is) -> absl::StatusOr<Response> {
        if constexpr (std::is_same_v<Is, etcd::Refusal>) {
          return ToStatus(is);
        } else {
          return Response{answer.revision, std::move(is)};
        }
      },
      answer.is);
}

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_MESSAGES_H_
