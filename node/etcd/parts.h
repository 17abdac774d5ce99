// Encodes the parts of a large response (service::RangePart), so that together they are one
// RangeResponse, DeleteRangeResponse or TxnResponse. It does the same for a WatchResponse.

#ifndef DISTDB_NODE_ETCD_PARTS_H_
#define DISTDB_NODE_ETCD_PARTS_H_

#include <cstddef>
#include <string>

#include "core/service/messages.h"
#include "node/etcd/messages.h"

namespace distdb {

struct SerializedPart {
  std::string bytes;
  size_t bytes_after = 0;  // Of the whole message.
};

// Each takes the header of the whole response.
SerializedPart SerializePart(service::RangePart part,
                             const etcdserverpb::ResponseHeader& header);
std::string PartToJson(service::RangePart part,
                       const etcdserverpb::ResponseHeader& header);
// The part as a message of its own, for RangeStream.
etcdserverpb::RangeStreamResponse PartToChunk(
    service::RangePart part, const etcdserverpb::ResponseHeader& header);

// The next events of a WatchResponse. A fragment is a response of one part.
struct WatchPart {
  etcdserverpb::WatchResponse message;
  bool is_first = true;
  size_t bytes_after = 0;  // Of the serialized response.
};
std::string SerializePart(WatchPart part);
// The parts add up to one line of the stream.
std::string PartToJson(const WatchPart& part);

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_PARTS_H_
