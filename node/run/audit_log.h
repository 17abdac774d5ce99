// AuditLog: one JSON line for each write that this node applies (node/OPERATIONS.md).
//
// The event loop only queues an entry. A thread formats and writes it, so a slow, full or hung disk
// delays nothing. While kQueuedBytesMax wait, further entries are dropped. A line states that.
//
// The file is not synced. Its last line says how far it has got, and a restart adds what is missing
// from the write-ahead log. What a snapshot has replaced meanwhile is a gap too.

#ifndef DISTDB_NODE_RUN_AUDIT_LOG_H_
#define DISTDB_NODE_RUN_AUDIT_LOG_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/store/write_trace.h"
#include "node/config/config.pb.h"

namespace distdb {

class AuditLog final : public WriteSink {
 public:
  static constexpr size_t kQueuedBytesMax = 32 << 20;

  // These two wait for the disk, but at most two seconds.
  explicit AuditLog(const NodeConfig& config);
  ~AuditLog() override;
  AuditLog(const AuditLog&) = delete;
  AuditLog& operator=(const AuditLog&) = delete;

  // At the start. If the file is ahead, the node's log was lost or rolled back, and other entries
  // may take those positions.
  void NoteLogEnd(uint64_t position);
  // In modes without a log, which have no positions. `reason` is a literal.
  void NoteGap(absl::string_view reason);
  // Lines then wait if they would take space from the node's data.
  void SetDiskIsShort(bool is_short);
  // Whether the file can be written, if that has changed since the last call.
  std::optional<absl::Status> TakeNews();

  // WriteSink.
  uint64_t TracedUpTo() const override { return position_; }
  void OnApplied(TracedEntry entry) override;
  void OnSnapshot(uint64_t position) override;

 private:
  class Writer;

  const std::shared_ptr<Writer> writer_;  // Its thread may outlive this object.
  uint64_t position_ = 0;
  bool has_started_ = false;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_AUDIT_LOG_H_
