// TlsStream: a Stream that is encrypted, and whose other side has proven to be
// one of the nodes that are expected there.

#ifndef DISTDB_NET_TLS_STREAM_H_
#define DISTDB_NET_TLS_STREAM_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "net/socket.h"
#include "net/stream.h"
#include "net/tls/context.h"
#include "net/tls/ssl_stream.h"
#include "net/unique_fd.h"

namespace distdb {

// Both ends change their keys after so many records, sent and received
// together, of at most 16 KiB: the side that dials asks, or the other one after
// twice as many. AES-GCM is safe for 2^24.5 under one key (RFC 8446, 5.5).
inline constexpr uint64_t kRecordsPerKey = uint64_t{1} << 20;

// Nobody but the nodes `expected` gets beyond Establish. An error when memory
// is short.
absl::StatusOr<std::unique_ptr<Stream>> NewTlsStream(
    UniqueFd socket, TlsSide side, NodeSet expected,
    std::shared_ptr<const TlsContext> context,
    uint64_t records_per_key = kRecordsPerKey);

}  // namespace distdb

#endif  // DISTDB_NET_TLS_STREAM_H_
