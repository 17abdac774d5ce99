#include "core/ordered/state_sum.h"

#include <algorithm>
#include <utility>

#include "core/base/knob.h"
#include "core/base/types.h"
#include "core/ordered/proofs.h"
#include "core/store/entries_codec.h"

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
      std::ranges::push_heap(early_, IsLater);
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

bool StateSum::IsLater(const OfKey& a, const OfKey& b) { return a.key > b.key; }

void StateSum::FoldFirst() {
  std::ranges::pop_heap(early_, IsLater);
  Fold(early_.back().digest);
  early_.pop_back();
}

void StateSum::Pass(absl::string_view key) {
  while (!early_.empty() && early_.front().key <= key) FoldFirst();
  if (changes_.empty()) return;
  // A local snapshot has its changes after all entries, and none that is compacted.
  FoldSome(SIZE_MAX);
  // The last one stays, for the order of the next.
  changes_.erase(changes_.begin(), changes_.end() - 1);
  folded_changes_ = 1;
}

bool StateSum::FoldSome(size_t count) {
  for (; count > 0 && !early_.empty(); --count) FoldFirst();
  for (; count > 0 && folded_changes_ < changes_.size(); --count) {
    const Change& change = changes_[folded_changes_++];
    if (change.revision >= compacted_) Fold(change.digest);
  }
  return early_.empty() && folded_changes_ == changes_.size();
}

Digest StateSum::Finish() {
  FoldSome(SIZE_MAX);
  // Items, folds and the whole are hashed apart. Else a liar could pass one off as another.
  return digester_->Compute(InstanceId{.seq = Seq(2 + open_.size())},
                            open_ + rest_);
}

}  // namespace distdb::ordered
