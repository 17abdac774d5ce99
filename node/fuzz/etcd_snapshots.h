// The reader of etcd's snapshots, as a fuzz target.

#ifndef DISTDB_NODE_FUZZ_ETCD_SNAPSHOTS_H_
#define DISTDB_NODE_FUZZ_ETCD_SNAPSHOTS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace distdb {

// Also checks that each value of an accepted file can be loaded.
bool ReadsEtcdSnapshot(absl::string_view bytes);
// With and without the hash, which would stop every mutation.
std::vector<std::string> EtcdSnapshotSamples();

}  // namespace distdb

#endif  // DISTDB_NODE_FUZZ_ETCD_SNAPSHOTS_H_
