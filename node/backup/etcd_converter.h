// EtcdConverter: runs an EtcdSnapshotWriter on its own thread, so that sorting the keys and
// waiting for the disk never stall a node's event loop.
//
//   if (converter.WantsPage()) converter.AddPage(page, is_last);
//   output = converter.TakeOutput();
//
// Bounds: one page and one part of the output wait between the threads. While either waits, its
// producer pauses. The thread holds an index of the keys, and a temporary file holds the values.
// That file may take half of the disk's free space; beyond that the conversion fails.
//
// Call all methods from one thread. Only the destructor blocks, and not after HasStopped.

#ifndef DISTDB_NODE_BACKUP_ETCD_CONVERTER_H_
#define DISTDB_NODE_BACKUP_ETCD_CONVERTER_H_

#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace distdb {

class EtcdConverter {
 public:
  struct Output {
    std::string bytes;  // May be empty.
    bool is_last = false;
    std::vector<std::string> warnings;  // With the last: what differs in etcd.
  };

  // The temporary file is in `folder`. Expiry times count from `now_ms`.
  static absl::StatusOr<std::unique_ptr<EtcdConverter>> Start(
      const std::string& folder, int64_t now_ms);
  ~EtcdConverter();

  bool WantsPage() const;
  // Requires WantsPage. `page` is one of an export (page.h).
  void AddPage(std::string page, bool is_last);
  bool HasOutput() const;
  // Nothing follows the last output or an error.
  absl::StatusOr<Output> TakeOutput();

  void Cancel();
  bool HasStopped() const;

 private:
  struct Page {
    std::string bytes;
    bool is_last = false;
  };

  EtcdConverter() = default;

  // These run on the thread.
  absl::Status Convert(const std::string& folder, int64_t now_ms);
  absl::StatusOr<Page> AwaitPage();
  absl::Status Emit(absl::string_view bytes);

  std::vector<std::string> warnings_;  // The thread's, until it sets `result_`.
  bool has_all_pages_ = false;         // The caller's.
  std::thread thread_;

  mutable std::mutex mutex_;  // Guards all that follows.
  std::condition_variable changed_;
  std::optional<Page> page_;
  std::string output_;
  bool is_cancelled_ = false;
  std::optional<absl::Status> result_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_BACKUP_ETCD_CONVERTER_H_
