// Converts the messages of etcd's Auth service, except Authenticate.

#ifndef DISTDB_NODE_ETCD_AUTH_MESSAGES_H_
#define DISTDB_NODE_ETCD_AUTH_MESSAGES_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/service/messages.h"
#include "node/etcd/methods.h"

namespace distdb {

struct AuthCall {
  service::Request request;
  // If set, the request is one change, which is to get the hash of this.
  std::optional<std::string> password;
};

// Not set for a message of another service.
std::optional<absl::StatusOr<AuthCall>> ToAuthCall(EtcdMessage& message);
void FillAuthResponse(const service::AuthInfo& from, EtcdMessage& message);

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_AUTH_MESSAGES_H_
