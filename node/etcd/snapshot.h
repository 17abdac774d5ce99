// EtcdSnapshot: a backup of all that a node holds, as `etcdctl snapshot save` takes it.
//
//   EtcdSnapshot snapshot(backend, seconds, converter);
//   while (!snapshot.done()) … = snapshot.Next(view);  // a part of the file
//
// The file is a distdb backup, or a snapshot in etcd's format. `distdb restore` reads both. Its
// size is what etcdctl asks of one that ends with a checksum.

#ifndef DISTDB_NODE_ETCD_SNAPSHOT_H_
#define DISTDB_NODE_ETCD_SNAPSHOT_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/types.h"
#include "node/api/backend.h"
#include "node/backup/etcd_converter.h"
#include "node/backup/format.h"

namespace distdb {

class EtcdSnapshot {
 public:
  // All but the checksum of the file has a multiple of so many bytes.
  static constexpr size_t kBlock = 512;

  // `backend` outlives it. `seconds`: since 1970. With a `converter`, the format is etcd's.
  EtcdSnapshot(Backend* backend, uint64_t seconds,
               std::unique_ptr<EtcdConverter> converter)
      : backend_(*backend),
        seconds_(seconds),
        converter_(std::move(converter)) {}

  // What follows in the file, which may be nothing yet. After an error there is nothing more.
  absl::StatusOr<std::string> Next(const StoreView& view);
  // The stored values that it is going to read.
  std::vector<Value> NextValues(const StoreView& view) const;
  bool done() const { return done_; }
  // Whether Next would make no progress, because the converter is busy.
  bool IsWaiting() const;
  // Once it is done: what differs in etcd.
  const std::vector<std::string>& warnings() const { return warnings_; }

  // In each event-loop iteration: the bytes that its client has yet to read.
  void NoteUnread(size_t bytes, Time now) {
    if (std::exchange(unread_bytes_, bytes) != bytes || bytes == 0)
      progress_at_ = now;
  }
  bool IsStalledSince(Time time) const {
    return unread_bytes_ > 0 && progress_at_ <= time;
  }

  // Ends the snapshot. Returns its converter, if any, whose thread may still run.
  std::unique_ptr<EtcdConverter> Cancel();

 private:
  absl::StatusOr<std::string> NextNative(const StoreView& view);
  absl::StatusOr<std::string> NextConverted(const StoreView& view);
  std::string Padding() const;

  Backend& backend_;
  const uint64_t seconds_;
  std::unique_ptr<EtcdConverter> converter_;
  uint64_t session_ = 0;
  BackupEncoder encoder_;
  std::vector<std::string> warnings_;
  size_t unread_bytes_ = 0;
  Time progress_at_;
  bool done_ = false;
};

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_SNAPSHOT_H_
