#include "node/salvage/sparse_log.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "core/base/little_endian.h"
#include "core/base/node_set.h"
#include "core/numbers.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/raft/messages.h"

namespace distdb {

SparseLog::SparseLog(const std::vector<Record>& records) {
  for (const Record& record : records) {
    if (record.kind == RecordKind::kEntry) AddRaftEntry(record);
    if (record.kind == RecordKind::kHeld) AddOrderedEntry(record);
    if (record.kind == RecordKind::kBegin) InstallView(record);
    if (record.kind == RecordKind::kSealed)
      commit_ = std::max(
          commit_, ReadNumbers<ordered::SealRecord>(record.digest).decided);
  }
}

bool SparseLog::Connects(sequence::Index base, sequence::Index last) const {
  while (base < last && entries_.contains(base + 1)) ++base;
  return base >= last;
}

void SparseLog::Append(sequence::Index index, const Record* record) {
  // A node that has discarded its state may fetch committed entries again.
  TruncateAfter(std::max(index, commit_));
  entries_[index] = record;
}

void SparseLog::AddRaftEntry(const Record& record) {
  const auto entry = ReadNumbers<raft::EntryRecord>(record.digest);
  if (const auto next = entries_.lower_bound(entry.index);
      next != entries_.begin()) {
    const auto before =
        ReadNumbers<raft::EntryRecord>(std::prev(next)->second->digest);
    // Lost records of another leader may have replaced the uncommitted entries.
    if (before.entry_term != entry.previous_term && before.index > commit_) {
      if (before.index + 1 == entry.index) {
        TruncateAfter(commit_);
      } else {
        NoteDoubtful(before.index);
      }
    }
  }
  Append(entry.index, &record);
  commit_ = std::max(commit_, entry.commit);
}

void SparseLog::AddOrderedEntry(const Record& record) {
  const auto held = ReadNumbers<ordered::HeldRecord>(record.digest);
  if (std::exchange(view_, held.begun) < held.begun) {
    // The record that has installed this view is lost.
    if (!drafts_.empty()) {
      for (const auto& [index, entry] : drafts_.back()) Append(index, entry);
    }
    drafts_.clear();
    NoteDoubtful(held.index - 1);
  }
  if (held.view > held.begun) {
    if (held.is_first != 0 || drafts_.empty()) drafts_.emplace_back();
    drafts_.back()[held.index] = &record;
  } else {
    Append(held.index, &record);
  }
  commit_ = std::max(commit_, held.decided);
}

void SparseLog::InstallView(const Record& record) {
  ByteReader reader(record.payload.bytes());
  const auto begun = ordered::ReadBeginning(reader, kNodesMax);
  if (!begun.has_value()) return;
  const sequence::Index committed =
      ReadNumbers<ordered::BeginRecord>(record.digest).decided;
  const auto draft =
      std::find_if(drafts_.rbegin(), drafts_.rend(), [&](const Entries& each) {
        const auto last =
            ReadNumbers<ordered::HeldRecord>(each.rbegin()->second->digest);
        return last.view == begun->view || last.index == begun->place.index;
      });
  if (draft != drafts_.rend() && begun->place.index > committed) {
    for (const auto& [index, entry] : *draft) Append(index, entry);
  }
  drafts_.clear();
  commit_ = std::max(commit_, committed);
  TruncateAfter(std::max(begun->place.index, commit_));
  view_ = std::max(view_, begun->view);
}

void SparseLog::NoteDoubtful(sequence::Index last) {
  for (auto it = entries_.upper_bound(commit_);
       it != entries_.end() && it->first <= last; ++it)
    doubtful_.insert(it->first);
}

}  // namespace distdb
