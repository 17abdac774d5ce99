#include "core/recording/recorder.h"

#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "core/store/batch.h"
#include "core/store/entry.h"
#include "core/store/entry_codec.h"
#include "core/store/touched_keys.h"

namespace distdb {

Recorder::Recorder(const RecorderOptions& options, const Replica& replica)
    : options_(options),
      next_(std::make_unique<RecordingWriter>(Info(replica))) {
  if (options_.signer != nullptr) options_.signer->NoteIn(&answers_);
}

Recorder::~Recorder() {
  if (options_.signer != nullptr) options_.signer->NoteIn(nullptr);
}

RecordingInfo Recorder::Info(const Replica& replica) const {
  return {.cluster = options_.cluster, .config = replica.config()};
}

bool Recorder::OnStep(const Event& event, const Effects& effects) {
  ++events_;
  if (next_ != nullptr && effects.restored.has_value()) DiscardEntries();
  // Which entries have come is not said: all are written again.
  if (!effects.skipped.empty()) entries_after_.reset();
  if (next_ != nullptr) {
    changed_.insert(effects.expired.begin(), effects.expired.end());
    effects.ForEachNew(
        [this](const Delivery& delivery) { NoteChanges(delivery); });
  }
  if (current_ != nullptr && !answers_.empty()) current_->AddSigned(answers_);
  answers_.clear();
  return current_ == nullptr || current_->AddEvent(event, effects);
}

void Recorder::NoteChanges(const Delivery& delivery) {
  // What is malformed was applied by nobody.
  const absl::StatusOr<BatchView> batch =
      DecodeDelivered(delivery.payload.bytes(), delivery.position);
  if (!batch.ok()) return;
  if (changed_from_ == 0) changed_from_ = delivery.position;
  for (const absl::string_view key : KeysTouchedBy(*batch))
    changed_.emplace(key);
}

void Recorder::DiscardEntries() {
  next_->AddClear();
  changed_.clear();
  entries_after_.reset();
}

bool Recorder::AddRun(const Store& store) {
  const Store::Map& entries = store.entries();
  auto it = entries_after_.has_value() ? entries.upper_bound(*entries_after_)
                                       : entries.begin();
  bool last = false;
  std::vector<Value> values;
  const std::string run =
      EncodeEntries(store, entries_after_, last, options_.run_bytes, &values);
  next_->AddEntries(run, std::move(values));
  for (; it != entries.end() && it.key() <= *entries_after_; ++it) {
    if (it->entry.deleted) deleted_.emplace(it.key());
  }
  return last;
}

void Recorder::AddChanged(const Store& store) {
  std::string run;
  std::vector<Value> values;
  for (const std::string& key : changed_) {
    const EntryPtr entry = store.entries().Find(key);
    // With one order of all writes, or where a node is alone, nothing is left of a delete.
    if (entry == nullptr) {
      next_->AddGone(key);
      continue;
    }
    AppendEntry(run, key, *entry, &values);
    if (entry->deleted) deleted_.insert(key);
  }
  changed_.clear();
  if (!run.empty()) next_->AddEntries(run, std::move(values));
}

void Recorder::AddForgotten(const Store& store) {
  for (const std::string& key : deleted_) {
    if (store.entries().Find(key) == nullptr) next_->AddGone(key);
  }
  deleted_.clear();
}

bool Recorder::IsFull() const {
  return current_->position() - start_bytes_ >=
         std::max(options_.bytes, start_bytes_);
}

Recorder::Progress Recorder::Advance(const Replica& replica) {
  if (replica.IsApplying()) return Progress::kNone;
  if (next_ == nullptr) {
    if (!IsFull()) return Progress::kNone;
    next_ = std::make_unique<RecordingWriter>(Info(replica));
    changes_.Skip(replica.store());
    entries_after_.reset();
    changed_.clear();
    return Progress::kBegun;
  }
  const Store& store = replica.store();
  if (store.HasClearedSince(std::exchange(changed_from_, 0))) DiscardEntries();
  changes_.ForEachNew(
      store, [this](const KeyChange& change) { changed_.emplace(change.key); });
  const bool is_last = AddRun(store);
  AddChanged(store);
  if (!is_last) return Progress::kNone;
  AddForgotten(store);
  next_->Start(replica, events_);
  current_ = std::move(next_);
  start_bytes_ = current_->position();
  return Progress::kTurned;
}

}  // namespace distdb
