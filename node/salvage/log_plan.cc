#include "node/salvage/log_plan.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/modes.h"
#include "core/ordered/checkpoint_header.h"
#include "core/ordered/configuration.h"
#include "core/ordered/proofs.h"
#include "core/protocol/members.h"
#include "core/raft/snapshot_header.h"
#include "core/replica/log_tail.h"
#include "core/replica/protocol.h"
#include "core/replicator.h"
#include "core/store/batch.h"
#include "core/store/entries_codec.h"
#include "node/salvage/found_snapshot.h"
#include "node/salvage/sparse_log.h"

namespace distdb {
namespace {

// The state from which a replay starts.
struct ReplayBase {
  const FoundSnapshot* snapshot = nullptr;  // Null for the empty store.
  uint64_t index = 0;
  std::optional<Members> members;
  bool is_estimated = false;  // Then the true index may be higher.
};

ReplayBase BaseOf(const Config& config, const FoundSnapshot& snapshot) {
  const absl::string_view begin =
      snapshot.begin == nullptr ? "" : snapshot.begin->payload.bytes();
  if (config.mode == Mode::kRaft) {
    if (const auto header = raft::ReadSnapshotHeader(begin, config))
      return {&snapshot, header->metadata.index, header->metadata.members};
  } else if (const auto header =
                 ordered::ReadCheckpointHeader(begin, config.nodes)) {
    return {&snapshot, header->state.place.index, header->state.members};
  } else if (snapshot.end != nullptr) {
    if (const auto state =
            ordered::ReadState(snapshot.end->payload.bytes(), config.nodes))
      return {&snapshot, state->place.index, state->members};
  }
  // The version of a key is the index of the entry that wrote it.
  ReplayBase base{.snapshot = &snapshot, .is_estimated = true};
  for (const Record* const run : snapshot.runs) {
    VisitEntries(run->payload.Borrow().bytes(), [&](const EntryItem& item) {
      if (item.is_entry) base.index = std::max(base.index, item.first);
    }).IgnoreError();
  }
  return base;
}

// Cleaning removes the values that only a superseded snapshot names.
bool HasAllValues(const FoundSnapshot& snapshot) {
  std::string bytes;
  for (const Record* const record : snapshot.runs) {
    const Payload run = record->payload.Borrow();
    for (const Value& value : run.values()) {
      if (!value.Read(bytes)) return false;
    }
  }
  return true;
}

ReplayBase ChooseBase(const Config& config,
                      const std::vector<FoundSnapshot>& snapshots,
                      const SparseLog& entries, bool is_compacted) {
  auto latest =
      std::find_if(snapshots.rbegin(), snapshots.rend(),
                   [](const FoundSnapshot& each) { return each.is_finished; });
  // A log that lacks its start has relied on a snapshot, whose end must then be lost.
  if (latest == snapshots.rend() && (is_compacted || !entries.Connects(0, 1)))
    latest = snapshots.rbegin();
  if (latest == snapshots.rend()) return {};
  ReplayBase base = BaseOf(config, *latest);
  if (latest->IsIntact()) return base;
  for (auto older = std::next(latest); older != snapshots.rend(); ++older) {
    ReplayBase other = BaseOf(config, *older);
    if (older->IsIntact() && entries.Connects(other.index, base.index) &&
        HasAllValues(*older))
      return other;
  }
  return !is_compacted && entries.Connects(0, base.index) ? ReplayBase() : base;
}

void ReportUncommitted(const ReplayPlan& plan, Findings& findings) {
  for (auto it = plan.writes.begin(); it != plan.writes.end(); ++it) {
    if (it->is_committed) continue;
    const uint64_t first = it->delivery.position;
    while (std::next(it) != plan.writes.end() && !std::next(it)->is_committed)
      ++it;
    findings.uncommitted.push_back("log index " +
                                   RangeText(first, it->delivery.position));
  }
}

}  // namespace

absl::StatusOr<ReplayPlan> PlanIntactLog(const Config& config, StoppedLog& log,
                                         Findings& findings) {
  std::vector<Delivery> committed;
  const auto made =
      RowOf(config.mode)
          .make(config, {&IsWellFormedOrderedBatch, config.value_bytes_max},
                log.records(), committed);
  if (!made.ok()) return made.status();
  const Replicator& replicator = **made;
  ReplayPlan plan;
  if (const auto snapshots = FindSnapshots(log); !snapshots.empty())
    plan.runs = snapshots.back().runs;
  for (const Delivery& each : committed)
    plan.writes.push_back(
        {each, EntryFormatAt(config, replicator, each.position)});
  const bool is_sole_voter =
      (replicator.AppliedMembers()->voters | replicator.LastMembers()->voters)
          .Without(log.identity().node)
          .empty();
  // The switch of the format may be among these.
  for (const Delivery& each : UnappliedWrites(config.mode, replicator))
    plan.writes.push_back({each, kLatestEntryFormat, is_sole_voter});
  ReportUncommitted(plan, findings);
  return plan;
}

ReplayPlan PlanDamagedLog(const Config& config, StoppedLog& log,
                          Findings& findings) {
  const SparseLog sparse(log.records());
  const std::vector<FoundSnapshot> snapshots = FindSnapshots(log);
  const ReplayBase base =
      ChooseBase(config, snapshots, sparse, log.is_compacted());
  ReplayPlan plan;
  if (base.snapshot != nullptr) {
    plan.runs = base.snapshot->runs;
    ReportHoles(*base.snapshot, findings);
  }
  if (base.is_estimated)
    findings.missing.push_back(
        absl::StrCat("the snapshot's log index, so entries after ", base.index,
                     " may be applied twice"));

  const bool is_ordered = config.mode == Mode::kOrdered;
  auto members = std::make_shared<const Members>(base.members.value_or(
      is_ordered ? ordered::Configuration(config).members() : Members()));
  uint64_t last = base.index;
  const auto skip_to = [&](uint64_t index) {
    if (index > last + 1)
      findings.missing.push_back("log index " + RangeText(last + 1, index - 1));
  };
  Token last_record;
  for (const auto& [index, record] : sparse.entries()) {
    last_record = record->token;
    if (index <= base.index) continue;
    skip_to(index);
    last = index;
    const Payload body = record->payload.Prefix(
        record->payload.size() - (is_ordered ? sizeof(Signature::bytes) : 0));
    if (record->instance.seq == Seq(0)) {
      if (auto next = ReadMembers(body.bytes()))
        members = std::make_shared<const Members>(*std::move(next));
      continue;
    }
    const uint32_t format = members->NextFormat(FirstEntryFormat(config));
    plan.writes.push_back(
        {{.instance = record->instance,
          .payload = body,
          .position = index,
          .configuration =
              is_ordered && format >= kEntryFormat3 ? members : nullptr,
          .record = record->token},
         // The switch of the format may be lost, and would leave valid requests refused.
         findings.missing.empty() ? format : kLatestEntryFormat,
         sparse.IsCommitted(index),
         /*follows_loss=*/!findings.missing.empty()});
  }
  skip_to(sparse.commit_index() + 1);
  if (!log.gaps().empty() &&
      log.gaps().back().next_record >= last_record.value())
    findings.missing.push_back(absl::StrCat(
        "any entries after log index ", std::max(last, sparse.commit_index())));
  ReportUncommitted(plan, findings);
  return plan;
}

}  // namespace distdb
