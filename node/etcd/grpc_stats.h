// GrpcStats: counts of gRPC calls, for etcd's grpc_server_* metrics.
//
// Only methods that the node serves are counted, so no client can add a label value.

#ifndef DISTDB_NODE_ETCD_GRPC_STATS_H_
#define DISTDB_NODE_ETCD_GRPC_STATS_H_

#include <array>
#include <cstdint>
#include <deque>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "node/api/histogram.h"

namespace distdb {

// By number, which absl::StatusCode shares; spelled as in etcd's labels.
inline constexpr std::array<absl::string_view, 17> kGrpcCodeNames = {
    "OK",
    "Canceled",
    "Unknown",
    "InvalidArgument",
    "DeadlineExceeded",
    "NotFound",
    "AlreadyExists",
    "PermissionDenied",
    "ResourceExhausted",
    "FailedPrecondition",
    "Aborted",
    "OutOfRange",
    "Unimplemented",
    "Internal",
    "Unavailable",
    "DataLoss",
    "Unauthenticated"};

inline constexpr std::array<Duration, 11> kGrpcHandlingBounds = {
    5 * kMillisecond,     10 * kMillisecond,
    25 * kMillisecond,    50 * kMillisecond,
    100 * kMillisecond,   250 * kMillisecond,
    500 * kMillisecond,   kSecond,
    2'500 * kMillisecond, 5 * kSecond,
    10 * kSecond};

struct GrpcMethodStats {
  std::string service;
  std::string method;
  absl::string_view type;  // "unary", "server_stream" or "bidi_stream".
  // False where the duration is no latency: a stream, or the wait for a lock.
  bool is_timed = false;
  uint64_t started = 0;
  std::array<uint64_t, kGrpcCodeNames.size()> handled{};
  BasicHistogram<kGrpcHandlingBounds> handling;
};

struct GrpcStats {
  std::deque<GrpcMethodStats> methods;  // Their addresses are stable.
  // Of messages, uncompressed and without framing.
  uint64_t bytes_received = 0;
  uint64_t bytes_sent = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_GRPC_STATS_H_
