#include "node/salvage/stream_plan.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/base/little_endian.h"
#include "core/base/node_set.h"
#include "core/snapshot/snapshot.h"
#include "node/salvage/found_snapshot.h"

namespace distdb {
namespace {

// By origin, the first write that the snapshot lacks.
std::map<NodeId, Seq> StreamStarts(Mode mode, const Record& begin,
                                   Findings& findings) {
  std::map<NodeId, Seq> starts;
  const auto add = [&](Seq seq) {
    starts.emplace(NodeId(static_cast<uint32_t>(starts.size())), seq);
  };
  bool is_doubtful = false;
  if (mode == Mode::kBroadcast) {
    ByteReader reader(begin.payload.bytes());
    while (reader.remaining() >= sizeof(uint64_t))
      add(Seq(reader.ReadU64() + 1));
    is_doubtful = reader.remaining() > 0;
  }
  // A header does not state its number of origins, and may also parse with too few.
  for (int nodes = kNodesMax; nodes > 0 && starts.empty(); --nodes) {
    const absl::StatusOr<SnapshotHeader> header =
        DecodeSnapshotHeader(begin, nodes);
    if (!header.ok()) continue;
    for (const SnapshotHeader::Position& each : header->positions)
      add(each.low);
    is_doubtful = header->is_doubtful;
  }
  if (is_doubtful)
    findings.missing.emplace_back(
        "any keys that the node's last state transfer had not settled");
  return starts;
}

struct StreamWrite {
  const Record* holder = nullptr;  // Of its payload; null if that is lost.
  const Record* delivery = nullptr;
};

std::map<InstanceId, StreamWrite> FindStreamWrites(
    const std::vector<Record>& records) {
  using enum RecordKind;
  std::map<InstanceId, StreamWrite> writes;
  for (const Record& record : records) {
    if (record.kind == kDelivered || record.kind == kApplied)
      writes[record.instance].delivery = &record;
  }
  for (const Record& record : records) {
    if (!record.payload.has_value() ||
        (!IsOfInstance(record.kind) && record.kind != kSnapshotEcho))
      continue;
    StreamWrite& write = writes[record.instance];
    if (write.holder == nullptr &&
        (write.delivery == nullptr || write.delivery->digest == record.digest))
      write.holder = &record;
  }
  return writes;
}

std::string WritesText(NodeId origin, Seq first, Seq last) {
  return absl::StrCat("write ", RangeText(first.value(), last.value()),
                      " of node ", origin.value() + 1);
}

}  // namespace

ReplayPlan PlanStreams(Mode mode, StoppedLog& log, Findings& findings) {
  const std::vector<FoundSnapshot> snapshots = FindSnapshots(log);
  ReplayPlan plan;
  const FoundSnapshot* intact = nullptr;
  const Record* header = nullptr;
  for (auto it = snapshots.rbegin();
       it != snapshots.rend() && intact == nullptr; ++it) {
    plan.runs.insert(plan.runs.begin(), it->runs.begin(), it->runs.end());
    ReportHoles(*it, findings);
    if (it->begin != nullptr) header = it->begin;
    if (it->IsIntact()) intact = &*it;
  }
  if (snapshots.empty() && log.is_compacted())
    findings.missing.emplace_back("the whole snapshot");
  std::map<NodeId, Seq> next;
  if (header != nullptr) next = StreamStarts(mode, *header, findings);
  const bool lacks_header = header == nullptr && !snapshots.empty();

  for (const auto& [id, write] : FindStreamWrites(log.records())) {
    const bool is_delivered = write.delivery != nullptr;
    // That may be an old write, which the node has kept for a peer.
    if (lacks_header && !is_delivered &&
        write.holder->kind == RecordKind::kSnapshotEcho)
      continue;
    Seq& expected = next.try_emplace(id.origin, lacks_header ? id.seq : Seq(1))
                        .first->second;
    // The snapshot has this write, and may have dropped the tombstone of a later one.
    if (id.seq < expected && mode == Mode::kBracha &&
        (intact != nullptr || !is_delivered))
      continue;
    const Seq lost_end = write.holder == nullptr ? id.seq + 1 : id.seq;
    if (expected < lost_end && !log.gaps().empty())
      findings.missing.push_back(WritesText(id.origin, expected, lost_end - 1));
    expected = std::max(expected, id.seq + 1);
    if (write.holder == nullptr) continue;
    plan.writes.push_back(
        {.delivery = {.instance = id, .payload = write.holder->payload},
         .is_committed = is_delivered});
    if (!is_delivered)
      findings.uncommitted.push_back(WritesText(id.origin, id.seq, id.seq));
  }
  // No later write reveals the loss of an origin's last ones.
  if (!log.gaps().empty() &&
      (intact == nullptr || log.gaps().back().next_record > intact->first))
    findings.missing.emplace_back(
        "any other writes that only the damaged records held");
  return plan;
}

}  // namespace distdb
