// EtcdSnapshot: a backup of all that a node holds, as `etcdctl snapshot save` takes it.
//
//   EtcdSnapshot snapshot(backend, seconds);
//   while (!snapshot.done()) … = snapshot.Next();      // a part of the file
//
// The file is one that `distdb restore` reads. Its size is what etcdctl asks of one that ends
// with a checksum.

#ifndef DISTDB_NODE_ETCD_SNAPSHOT_H_
#define DISTDB_NODE_ETCD_SNAPSHOT_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "node/api/backend.h"
#include "node/backup/format.h"

namespace distdb {

class EtcdSnapshot {
 public:
  // All but the checksum of the file has a multiple of so many bytes.
  static constexpr size_t kBlock = 512;

  // `backend` outlives it. `seconds`: since 1970.
  EtcdSnapshot(Backend* backend, uint64_t seconds)
      : backend_(*backend), seconds_(seconds) {}

  // What follows in the file. After an error there is nothing more.
  absl::StatusOr<std::string> Next();
  bool done() const { return done_; }

 private:
  std::string Padding() const;

  Backend& backend_;
  const uint64_t seconds_;
  uint64_t session_ = 0;
  BackupEncoder encoder_;
  bool done_ = false;
};

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_SNAPSHOT_H_
