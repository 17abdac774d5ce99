// Formats etcd requests and responses, with the names of etcd's v3 API:
//
//   Txn(if mod(a) = 4 then Put(a = 1, lease=7b) else Range([a, b), limit=2))
//   revision 5: failed, (count=1, a = 0 (mod=3, create=2, version=2))
//
// Fields at their default are omitted. Lease IDs are hexadecimal, as in etcdctl.
// The text is one line; long keys, values and lists are abbreviated.

#ifndef DISTDB_SIM_OBSERVE_ETCD_PHRASES_H_
#define DISTDB_SIM_OBSERVE_ETCD_PHRASES_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/etcd/request.h"
#include "core/service/messages.h"

namespace distdb::sim {

// Of the value of an OperationKind::kEtcd, which may be malformed.
std::string EtcdRequestPhrase(absl::string_view encoded);
// Of its result. Nothing if the bytes are not an etcd::Answer.
std::optional<std::string> EtcdAnswerPhrase(absl::string_view encoded);

std::string EtcdPhrase(const service::Request& request);
std::string EtcdPhrase(const service::Response& response);
// "a", "[a, b)" or "[a, end)".
std::string EtcdPhrase(const etcd::KeyRange& keys);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_OBSERVE_ETCD_PHRASES_H_
