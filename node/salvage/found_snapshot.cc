#include "node/salvage/found_snapshot.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/store/entries_codec.h"
#include "node/backup/report.h"

namespace distdb {
namespace {

std::vector<FoundSnapshot> GroupBySnapshot(const std::vector<Record>& records) {
  using enum RecordKind;
  std::vector<FoundSnapshot> all;
  for (size_t i = 0; i < records.size(); ++i) {
    const Record& record = records[i];
    if (record.kind != kSnapshotBegin && record.kind != kSnapshotEntries &&
        record.kind != kSnapshotEnd)
      continue;
    if (all.empty() || record.kind == kSnapshotBegin ||
        records[all.back().first].instance != record.instance)
      all.push_back({.first = i});
    FoundSnapshot& snapshot = all.back();
    snapshot.last = i;
    if (record.kind == kSnapshotBegin) snapshot.begin = &record;
    if (record.kind == kSnapshotEntries) snapshot.runs.push_back(&record);
    if (record.kind == kSnapshotEnd) snapshot.end = &record;
    snapshot.is_finished = snapshot.end != nullptr;
  }
  return all;
}

// Considers the gaps before the records `from` to `to`. False if these cannot explain why the
// snapshot lacks its first or last record.
bool FindHoles(StoppedLog& log, size_t from, size_t to,
               FoundSnapshot& snapshot) {
  const InstanceId& id = log.records()[snapshot.first].instance;
  bool may_begin = snapshot.begin != nullptr;
  bool may_end = snapshot.is_finished;
  for (const StoppedLog::Gap& gap : log.gaps()) {
    const bool is_before = gap.next_record <= snapshot.first;
    const bool is_after = gap.next_record > snapshot.last;
    if (gap.next_record < from || gap.next_record > to ||
        (is_before && snapshot.begin != nullptr) ||
        (is_after && snapshot.is_finished))
      continue;
    // A damaged record is identified only if both its kind and its instance agree.
    const std::optional<Record> lost = log.ReadUnverified(gap);
    if (lost.has_value() && lost->instance != id && !IsOfSnapshot(lost->kind))
      continue;
    may_begin |= is_before;
    may_end |= is_after;
    if (lost.has_value() && lost->instance == id) {
      if (is_before && lost->kind == RecordKind::kSnapshotBegin) continue;
      if (is_after && lost->kind == RecordKind::kSnapshotEnd) {
        snapshot.is_finished = true;
        continue;
      }
    }
    const auto next = std::ranges::lower_bound(
        snapshot.runs, log.records().data() + gap.next_record);
    snapshot.holes.insert(static_cast<size_t>(next - snapshot.runs.begin()));
  }
  return may_begin && may_end;
}

// A snapshot has its keys in order, then the history, and then the revision, users and leases. Only
// a key that a later write has changed may come early, at the start of a run.
struct RunOutline {
  std::optional<std::string> lowest_key;
  std::optional<std::string> last_key;
  bool has_changes = false;
};

RunOutline OutlineOf(const Record& run) {
  RunOutline outline;
  VisitEntries(run.payload.Borrow().bytes(), [&](const EntryItem& item) {
    outline.has_changes |=
        item.kind == EntryKind::kChange || item.kind == EntryKind::kCreation;
    if (!item.is_entry) return;
    outline.last_key.emplace(item.key);
    if (!outline.lowest_key.has_value() || item.key < *outline.lowest_key)
      outline.lowest_key.emplace(item.key);
  }).IgnoreError();
  return outline;
}

}  // namespace

std::vector<FoundSnapshot> FindSnapshots(StoppedLog& log) {
  std::vector<FoundSnapshot> all = GroupBySnapshot(log.records());
  std::vector<FoundSnapshot> usable;
  for (size_t i = 0; i < all.size(); ++i) {
    const size_t from = i == 0 ? 0 : all[i - 1].last + 1;
    const size_t to =
        i + 1 < all.size() ? all[i + 1].first : log.records().size();
    if (FindHoles(log, from, to, all[i])) usable.push_back(all[i]);
  }
  return usable;
}

void ReportHoles(const FoundSnapshot& snapshot, Findings& findings) {
  for (const size_t hole : snapshot.holes) {
    RunOutline before;
    RunOutline after;
    if (hole > 0) before = OutlineOf(*snapshot.runs[hole - 1]);
    if (hole < snapshot.runs.size()) after = OutlineOf(*snapshot.runs[hole]);
    if (!before.has_changes) {
      std::string line = "the snapshot's keys";
      if (before.last_key.has_value() &&
          (!after.lowest_key.has_value() || before.last_key < after.lowest_key))
        absl::StrAppend(&line, " after ", QuotedKey(*before.last_key));
      if (after.lowest_key.has_value())
        absl::StrAppend(&line, " before ", QuotedKey(*after.lowest_key));
      findings.missing.push_back(line + ", except those written again");
    }
    if (!after.lowest_key.has_value() && !after.has_changes)
      findings.missing.emplace_back(
          "the end of the snapshot, with any users, roles and leases; check "
          "authentication after the restore");
  }
}

}  // namespace distdb
