// Why a request is refused, with etcd's codes and words: its clients compare all of it.

#ifndef DISTDB_CORE_ETCD_REFUSALS_H_
#define DISTDB_CORE_ETCD_REFUSALS_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "core/etcd/request.h"

namespace distdb::etcd {

// Those of gRPC.
inline constexpr uint8_t kInvalidArgument = 3;
inline constexpr uint8_t kNotFound = 5;
inline constexpr uint8_t kPermissionDenied = 7;
inline constexpr uint8_t kFailedPrecondition = 9;
inline constexpr uint8_t kOutOfRange = 11;

inline Refusal RefusalOf(const absl::Status& status) {
  return {static_cast<uint8_t>(status.code()), std::string(status.message())};
}
inline Refusal IsCompacted() {
  return {kOutOfRange,
          "etcdserver: mvcc: required revision has been compacted"};
}
inline Refusal IsInFuture() {
  return {kOutOfRange,
          "etcdserver: mvcc: required revision is a future revision"};
}
inline Refusal NoSuchKey() {
  return {kInvalidArgument, "etcdserver: key not found"};
}
inline Refusal NoSuchLease() {
  return {kNotFound, "etcdserver: requested lease not found"};
}
inline Refusal IsDenied() {
  return {kPermissionDenied, "etcdserver: permission denied"};
}
inline Refusal IsNotEmpty() {
  return {kFailedPrecondition,
          "the cluster holds keys; restore into an empty one, or overwrite "
          "them with --force"};
}
inline Refusal IsSuperseded() {
  return {kFailedPrecondition,
          "this restore was abandoned, or another one has taken its place"};
}
// Unlike the others, it comes after the writes. So it has the code that leaves the outcome open.
inline Refusal LacksResponse(const absl::Status& why) {
  // The remedy for Unavailable is a retry, which would write again.
  absl::string_view cause = why.message();
  if (absl::IsUnavailable(why)) cause = cause.substr(0, cause.find(';'));
  return RefusalOf(absl::DeadlineExceededError(
      "the request was applied, but has no response: " + std::string(cause)));
}
inline Refusal NoRestore() {
  return {kFailedPrecondition, "no restore is in progress"};
}
inline Refusal LeaseExists() {
  return {kFailedPrecondition, "etcdserver: lease already exists"};
}

}  // namespace distdb::etcd

#endif  // DISTDB_CORE_ETCD_REFUSALS_H_
