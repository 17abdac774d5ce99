#include "core/ordered/state_sum.h"

#include <algorithm>
#include <utility>

#include "core/knob.h"
#include "core/ordered/proofs.h"
#include "core/store/entries_codec.h"
#include "core/types.h"

namespace distdb::ordered {
namespace {

// So many digests are put into one.
constexpr size_t kFoldedAtOnce = 128;

}  // namespace

absl::Status StateSum::Add(absl::string_view run) {
  bool is_in_order = true;
  absl::Status status = VisitEntries(run, [&](const EntryItem& item) {
    const bool is_change =
        item.kind == EntryKind::kChange || item.kind == EntryKind::kCreation;
    // The sum does not tell where an item stands, but a store that reads them depends on it.
    if (((item.is_entry || is_change) && !rest_.empty()) ||
        (is_change && !changes_.empty() &&
         item.first < changes_.back().revision)) {
      is_in_order = false;
    }
    if (item.kind == EntryKind::kRevisions) compacted_ = item.second;
    if (item.is_entry) {
      early_.push_back({std::string(item.key),
                        digester_->Compute(InstanceId(), item.bytes)});
    } else if (is_change) {
      changes_.push_back(
          {item.first, digester_->Compute(InstanceId(), item.bytes)});
    } else {
      rest_.append(item.bytes.data(), item.bytes.size());
    }
  });
  if (!status.ok() || is_in_order) return status;
  return absl::DataLossError("the items of a snapshot are out of order");
}

void StateSum::Fold(const Digest& digest) {
  AppendDigest(open_, digest);
  if (open_.size() <
      Lowered(Knob::kFoldedDigests, kFoldedAtOnce) * sizeof(Digest::bytes))
    return;
  folded_ = digester_->Compute(InstanceId{.seq = Seq(1)}, open_);
  open_.clear();
  AppendDigest(open_, folded_);
}

void StateSum::FoldFrom(size_t begin) {
  const auto first = early_.begin() + static_cast<ptrdiff_t>(begin);
  std::sort(first, early_.end(),
            [](const OfKey& a, const OfKey& b) { return a.key < b.key; });
  for (auto it = first; it != early_.end(); ++it) Fold(it->digest);
  early_.erase(first, early_.end());
}

void StateSum::Pass(absl::string_view key) {
  const auto passed =
      std::partition(early_.begin(), early_.end(),
                     [key](const OfKey& each) { return each.key > key; });
  FoldFrom(static_cast<size_t>(passed - early_.begin()));
}

Digest StateSum::Finish() {
  FoldFrom(0);
  for (const Change& change : changes_) {
    if (change.revision >= compacted_) Fold(change.digest);
  }
  // Items, folds and the whole are hashed apart. Else a liar could pass one off as another.
  return digester_->Compute(InstanceId{.seq = Seq(2 + open_.size())},
                            open_ + rest_);
}

}  // namespace distdb::ordered
