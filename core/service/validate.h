// What etcd checks of a request before it reads any key, with its error texts.

#ifndef DISTDB_CORE_SERVICE_VALIDATE_H_
#define DISTDB_CORE_SERVICE_VALIDATE_H_

#include "absl/status/status.h"
#include "core/etcd/request.h"
#include "core/service/messages.h"

namespace distdb::service {

// Checks the keys and options of a request.
absl::Status Validate(const Request& request);

// Checks that a transaction has at most 128 operations, counted as etcd counts
// them, and writes no key twice.
absl::Status ValidateOperations(const etcd::Txn& txn);

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_VALIDATE_H_
