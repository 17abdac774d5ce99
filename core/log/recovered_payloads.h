// RecoveredPayloads: lets a start leave payloads on disk until somebody looks at them.
// A log may hold many times what it comes to in the end: older values, what is
// kept for other nodes, a snapshot and half of the next one.
//
//   RecoveredPayloads payloads;
//   auto opened = SegmentedLog::Open(…, &payloads);
//   payloads.ReadFrom(opened->log.get());
//   auto replica = Replica::Create(config, opened->records);
//   absl::Status status = payloads.Settle(std::move(opened->records));

#ifndef DISTDB_CORE_LOG_RECOVERED_PAYLOADS_H_
#define DISTDB_CORE_LOG_RECOVERED_PAYLOADS_H_

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/payload.h"
#include "core/log/segmented_log.h"
#include "core/protocol/record.h"

namespace distdb {

class RecoveredPayloads : public PayloadSource {
 public:
  // The log that holds them. Not owned.
  void ReadFrom(SegmentedLog* log) { log_ = log; }

  Payload Read(uint64_t token) override;

  // Reads those that others than `records` hold, who from now on have them in memory.
  // The first error of any read: then what was built of them is void.
  absl::Status Settle(std::vector<Record> records);
  // In place of that, where the log keeps each record as long as its payload is held. Then this
  // must outlive the holders. A read that fails from now on calls `exit`, which does not return.
  using Exit = std::function<void(const absl::Status& why)>;
  absl::Status KeepOnDisk(Exit exit) {
    exit_ = std::move(exit);
    return status_;
  }

  // A copy in memory, for a peer. A read that fails here does not end the process.
  absl::StatusOr<Payload> TryBorrow(const Payload& payload);

 private:
  SegmentedLog* log_ = nullptr;
  absl::Status status_;
  Exit exit_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_LOG_RECOVERED_PAYLOADS_H_
