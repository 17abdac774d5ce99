// Encodes the parts of a large response (service::RangePart), so that together they are one
// RangeResponse, DeleteRangeResponse or TxnResponse. Also joins those of a WatchResponse.

#ifndef DISTDB_NODE_ETCD_PARTS_H_
#define DISTDB_NODE_ETCD_PARTS_H_

#include <cstddef>
#include <string>
#include <vector>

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

// Each piece is a WatchResponse with events, in JSON. Afterwards their concatenation is one.
void JoinJsonEvents(std::vector<std::string>& pieces);

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_PARTS_H_
