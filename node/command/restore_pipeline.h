// RestorePipeline: keeps several batches of a restore in flight on one connection.
//
// Batches in flight together share no key, so a failed one is retried without regard to the others.
// A batch that shares a key with an earlier one is sent only after that has succeeded.
//
// The window starts at one batch, and grows with each prompt success, to at most 16 batches and
// 4 MiB, or one larger batch. A failure or a slow reply resets it. Add waits while it is full.
//
// After an error nothing is in flight, and any batch since the last Flush may be unwritten.
//
// Blocking. Not thread-safe.

#ifndef DISTDB_NODE_COMMAND_RESTORE_PIPELINE_H_
#define DISTDB_NODE_COMMAND_RESTORE_PIPELINE_H_

#include <cstddef>
#include <deque>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "core/base/types.h"
#include "node/backup/report.h"
#include "node/command/database_client.h"

namespace distdb {

class RestorePipeline {
 public:
  struct Batch {
    DatabaseClient::Requests requests;
    absl::flat_hash_set<size_t> keys;  // Their hashes.
  };

  // `client` outlives it, and may be used by others only while nothing is in flight. The default of
  // `slow_reply` is well below a node's request timeout.
  RestorePipeline(DatabaseClient* client, ReportLine report,
                  Duration slow_reply = kSecond)
      : client_(*client), report_(std::move(report)), slow_reply_(slow_reply) {}

  // An error may be that of an earlier batch.
  absl::Status Add(Batch batch);
  // Waits until all batches are written.
  absl::Status Flush();
  // Retries while the node is overloaded or full. Requires that nothing is in flight.
  absl::Status WriteAlone(const DatabaseClient::Requests& requests);

 private:
  struct Sent {
    Batch batch;
    size_t bytes = 0;  // Of the window.
    Time at;
  };

  bool MustWait(const Batch& batch, size_t bytes) const;
  absl::Status AwaitOldest();
  // The oldest batch, or the connection, has failed. Writes alone what has not succeeded.
  absl::Status Recover(absl::Status failure);

  DatabaseClient& client_;
  const ReportLine report_;
  const Duration slow_reply_;
  std::deque<Sent> in_flight_;
  size_t window_bytes_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_RESTORE_PIPELINE_H_
