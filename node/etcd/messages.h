// From etcd's messages (rpc.proto) to what the store is asked (core/etcd/request.h), and
// back.
//
// Reading a request also checks what etcd checks of it before it looks at any key, and
// whether the user may do it. Errors have etcd's codes and words.

#ifndef DISTDB_NODE_ETCD_MESSAGES_H_
#define DISTDB_NODE_ETCD_MESSAGES_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/etcd/read.h"
#include "core/etcd/request.h"
#include "net/resp/users.h"
#include "node/etcd/rpc.pb.h"

namespace distdb {

// As etcd has it.
inline constexpr int kTxnOperationsMax = 128;

// `user` is null: whoever connects may do everything.
absl::StatusOr<etcd::Range> ReadRequest(const etcdserverpb::RangeRequest& from,
                                        const User* user);
absl::StatusOr<etcd::Put> ReadRequest(const etcdserverpb::PutRequest& from,
                                      const User* user);
absl::StatusOr<etcd::DeleteRange> ReadRequest(
    const etcdserverpb::DeleteRangeRequest& from, const User* user);
absl::StatusOr<etcd::Txn> ReadRequest(const etcdserverpb::TxnRequest& from,
                                      const User* user);

absl::Status ToStatus(const etcd::Refusal& refusal);

// Ignores unknown fields, as etcd's gateway does.
absl::Status ParseJsonRequest(const std::string& json,
                              google::protobuf::Message& message);

// As etcd's own gateway has it: names with underscores, and nothing that is 0 or empty.
std::string ToJson(const google::protobuf::Message& message);

void WriteTo(const etcd::KeyValue& from, etcdserverpb::KeyValue& to);
void WriteTo(const etcd::KeyValueView& from, bool keys_only,
             etcdserverpb::KeyValue& to);
void WriteTo(etcd::PutAnswer& from, etcdserverpb::PutResponse& to);
void WriteTo(etcd::DeleteAnswer& from, etcdserverpb::DeleteRangeResponse& to);
// With the revisions of its responses; not that of its own header.
void WriteTo(etcd::TxnAnswer& from, etcdserverpb::TxnResponse& to);

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_MESSAGES_H_
