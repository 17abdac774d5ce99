#include "sim/checkers/held_memory.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/protocol/evidence.h"
#include "core/replica.h"
#include "sim/checkers/applied_index.h"
#include "sim/observe/describe.h"

namespace distdb::sim {
namespace {

// What a record counts as in an interval, beside its payload (snapshot_pace.h).
constexpr size_t kRecordBytes = 64;

}  // namespace

void HeldMemory::NoteSnapshots(Node& node, const Event& event,
                               const Effects& effects) {
  const uint64_t before = std::exchange(node.applied, AppliedAt(*node.replica));
  const uint64_t entries = std::max(node.applied, before) - before;
  node.applied_bytes += entries * kRecordBytes;
  entries_ += entries;
  for (const Delivery& delivery : effects.delivered) {
    node.applied_bytes += delivery.payload.size();
    payload_bytes_ += delivery.payload.size();
  }
  const auto* const persisted = std::get_if<Persisted>(&event);
  if (persisted != nullptr && node.snapshot_end != Token() &&
      persisted->token >= node.snapshot_end) {
    interval_ = std::max({interval_, node.snapshot_bytes, node.applied_bytes});
    node.snapshot_end = Token();
  }
  for (const Record& record : effects.persist) {
    if (record.kind == RecordKind::kSnapshotBegin)
      node.snapshot_bytes = node.applied_bytes = 0;
    if (record.kind == RecordKind::kSnapshotEnd)
      node.snapshot_end = record.token;
    if (!IsOfSnapshot(record.kind)) continue;
    node.snapshot_bytes += sizeof(Record) + record.payload.size();
    // On a slow disk, the run may end first.
    interval_ = std::max(interval_, node.applied_bytes);
  }
}

void HeldMemory::OnState(Time at, NodeId id, const Event& event,
                         const Effects& effects, const Replica& replica) {
  Node& node = nodes_[id.value()];
  const Config& config = replica.config();
  node.replica = &replica;
  interval_ = std::max(interval_, config.snapshot_log_bytes);
  NoteSnapshots(node, event, effects);
  for (const Delivery& delivery : effects.delivered) {
    largest_payload_ = std::max(largest_payload_, delivery.payload.size());
    Seq& highest = delivered_[delivery.instance.origin];
    highest = std::max(highest, delivery.instance.seq);
  }
  for (const Proposal& proposal : effects.proposed) {
    largest_payload_ = std::max(largest_payload_, proposal.payload.size());
  }
  // Nothing else makes these grow.
  if (!std::holds_alternative<Request>(event) && effects.proposed.empty() &&
      effects.faults.empty())
    return;
  const MemoryUse use = replica.Memory();
  const size_t payload = largest_payload_ + sizeof(Signature::bytes);
  const size_t window =
      std::min(config.window * payload, config.window_bytes_max + payload);
  // A tick has a place of its own.
  Expect(at, id, "open_payloads", use.open_payloads,
         window + (replica.ExpiresByVotes() ? payload : 0));
  Expect(at, id, "waiting_writes", use.waiting_writes,
         config.waiting_bytes_max + config.window * kWaitingBatchBytes +
             window * kWaitingWriteBytes);
  Expect(at, id, "waiting_reads", use.waiting_reads,
         config.waiting_reads_bytes_max);
  Expect(at, id, "evidence", use.evidence, Evidence::BytesMax(nodes_.size()));
}

void HeldMemory::Finish(Time at) {
  for (const NodeId id : population().correct) {
    const Replica* const replica = nodes_[id.value()].replica;
    // Mode broadcast keeps what lies beyond a gap.
    const auto is_complete = [&](const auto& stream) {
      return replica->Watermark(stream.first) >= stream.second;
    };
    if (replica == nullptr || !absl::c_all_of(delivered_, is_complete))
      continue;
    const Config& config = replica->config();
    const size_t payload = payload_bytes_ / std::max<size_t>(entries_, 1);
    const size_t interval = std::bit_ceil(interval_) *
                            (kRetainedInstanceBytes + payload) /
                            (kRecordBytes + payload);
    Expect(
        at, id, "retained_payloads",
        replica->Memory().retained_payloads - UncommittedBytesAt(*replica),
        std::max(config.retained_bytes_max, config.retained_memory_bytes_max) +
            kIntervals * (interval + largest_payload_));
  }
}

void HeldMemory::Expect(Time at, NodeId node, absl::string_view term,
                        size_t held, size_t bound) {
  if (held <= bound) return;
  Report({.property = Property::kMemoryBound,
          .at = at,
          .nodes = NodeSet::Of(node),
          .what = absl::StrCat(Describe(node), " holds ", held, " bytes of ",
                               term, "; the bound is ", bound)});
}

}  // namespace distdb::sim
