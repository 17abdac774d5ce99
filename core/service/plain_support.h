// Which requests can be answered truthfully without an MVCC history.

#ifndef DISTDB_CORE_SERVICE_PLAIN_SUPPORT_H_
#define DISTDB_CORE_SERVICE_PLAIN_SUPPORT_H_

#include "absl/status/status.h"
#include "core/service/messages.h"

namespace distdb::service {

// Unimplemented, with the field and the remedy, for a request that needs more.
// `has_log` (ReplicaStatus::HasLog) matters only for a Read.
absl::Status CheckPlainSupport(const Request& request, bool has_log);

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_PLAIN_SUPPORT_H_
