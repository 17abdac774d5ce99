// The flags of `distdb init` that name the operator's own certificate files, as etcd's do.

#ifndef DISTDB_NODE_COMMAND_INIT_TLS_H_
#define DISTDB_NODE_COMMAND_INIT_TLS_H_

#include "absl/status/statusor.h"
#include "node/config/cluster_files.h"

namespace distdb {

// --cert_file, --key_file and --trusted_ca_file as absolute paths, checked as a node would check
// them. Errors name the flag or file, and the remedy.
absl::StatusOr<TlsFiles> ReadTlsFileFlags();

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_INIT_TLS_H_
