// Converts between etcd's protobuf messages and those of core/service.

#ifndef DISTDB_NODE_ETCD_MESSAGES_H_
#define DISTDB_NODE_ETCD_MESSAGES_H_

#include <optional>

#include "absl/status/statusor.h"
#include "core/etcd/read.h"
#include "core/service/messages.h"
#include "node/etcd/methods.h"
#include "node/etcd/rpc.pb.h"

namespace distdb {

// A transaction with compares alone has not asked for stale data.
bool IsSerializable(const etcdserverpb::TxnRequest& txn);

// Takes the bytes out of `message`. Not set: the method is none of the service's.
std::optional<absl::StatusOr<service::Request>> ToServiceRequest(
    const EtcdMethod& method, EtcdMessage& message);

// Fills the response of the request's method, except for its header.
void ToMessage(service::Response response, EtcdMessage& message);

// What a key takes in a serialized RangeResponse.
size_t BytesInRange(const etcd::KeyValueView& kv);
// What an event takes in a serialized WatchResponse.
size_t BytesInWatch(const service::EventView& event);

// Every response has one.
etcdserverpb::ResponseHeader& MutableHeader(EtcdMessage& response);

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_MESSAGES_H_
