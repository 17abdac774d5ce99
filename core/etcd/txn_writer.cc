#include "core/etcd/txn_writer.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "core/etcd/read.h"
#include "core/etcd/refusals.h"

namespace distdb::etcd {
namespace {

constexpr size_t kTooManyBytes = SIZE_MAX;

// An answer may have all that is in memory, but not many times over.
size_t CopiedBytesMax(const Store& store) {
  return ValueReader::kBytesMax + store.snapshot_bytes() +
         store.history()->MemoryBytes();
}

bool MayChange(const Operation& operation, const KeyRange& keys) {
  if (const auto* const put = std::get_if<Put>(&operation.is))
    return keys.Contains(put->key);
  const auto* const range = std::get_if<DeleteRange>(&operation.is);
  return range != nullptr &&
         (keys.Contains(range->keys.key) || range->keys.Contains(keys.key));
}

// Deletes the first keys of the range that one slice allows. Returns whether that was all.
bool DeleteSlice(const KeyRange& range, const Version& version, Store& store,
                 size_t& budget, int64_t& deleted) {
  RangeCursor cursor({.keys = range, .keys_only = true}, store);
  std::vector<std::string> keys;
  for (const KeyValueView& kv : cursor.Next(store, budget))
    keys.emplace_back(kv.key);
  for (const std::string& key : keys) store.Remove(key, version);
  deleted += std::ssize(keys);
  return cursor.is_done();
}

}  // namespace

Sliced<> Choose(const Txn& txn, const Store& store, Slicer& slicer,
                Branches& branches) {
  Comparison comparison(txn.compares, store);
  std::optional<bool> succeeds;
  while (!succeeds.has_value()) {
    co_await slicer.Pause();
    // The branch usually replaces what was compared, and a peer may yet need that.
    ValueReader reader(&slicer.read(), slicer.digester());
    succeeds = comparison.Next(store, slicer.budget(), reader);
    if (!reader.ok()) co_await slicer.AwaitRepair(reader.damaged());
  }
  branches.succeeded.push_back(*succeeds);
  const std::vector<Operation>& branch = *succeeds ? txn.success : txn.failure;
  for (const Operation& operation : branch) {
    if (const auto* const nested = std::get_if<Txn>(&operation.is)) {
      co_await Choose(*nested, store, slicer, branches);
    } else {
      branches.operations.push_back(&operation);
    }
  }
}

TxnWriter::TxnWriter(const Version& version, AnswerKeys keys,
                     const WriteRules& rules, Store* store, Slicer* slicer)
    : version_(version),
      keys_(keys),
      rules_(rules),
      store_(*store),
      slicer_(*slicer),
      before_(store->history() == nullptr ? 0 : store->history()->now()) {}

Sliced<TxnAnswer> TxnWriter::Do(const Txn& txn, const Branches& branches) {
  branches_ = &branches;
  for (const Operation* const operation : branches.operations) {
    if (const auto* const put = std::get_if<Put>(&operation->is))
      store_.Prefetch(put->key);
  }
  return DoBranch(txn);
}

Sliced<TxnAnswer> TxnWriter::DoBranch(const Txn& txn) {
  TxnAnswer answer;
  answer.succeeded = branches_->succeeded[next_txn_++];
  const std::vector<Operation>& branch =
      answer.succeeded ? txn.success : txn.failure;
  answer.responses.reserve(branch.size());
  for (const Operation& operation : branch) {
    co_await slicer_.Pause();
    OperationAnswer done;
    if (const auto* const nested = std::get_if<Txn>(&operation.is)) {
      TxnAnswer inner = co_await DoBranch(*nested);
      done.is = std::move(inner);
    } else if (const auto* const keys =
                   std::get_if<DeleteRange>(&operation.is)) {
      DeleteAnswer deletion = co_await Do(*keys);
      done.is = std::move(deletion);
    } else if (const auto* const put = std::get_if<Put>(&operation.is)) {
      done.is = Do(*put);
    } else {
      done.is = Read(std::get<Range>(operation.is), /*is_previous=*/false);
    }
    if (!std::holds_alternative<Txn>(operation.is)) ++running_;
    done.revision = store_.history()->now();
    answer.responses.push_back(std::move(done));
  }
  co_return std::move(answer);
}

PutAnswer TxnWriter::Do(const Put& put) {
  PutAnswer answer;
  const bool needs_entry = put.prev_kv || put.ignore_value || put.ignore_lease;
  const EntryPtr entry = needs_entry ? store_.entries().Find(put.key) : nullptr;
  int64_t lease = put.lease;
  if (entry != nullptr) {
    const Lineage lineage = LineageOf(*entry);
    if (put.prev_kv && keys_ != AnswerKeys::kNone) {
      answer.is_deferred = keys_ == AnswerKeys::kFew && budget_ == 0;
      if (answer.is_deferred) {
        deferred_.push_back(
            Defer({.keys = {put.key, ""}}, /*is_previous=*/true));
      } else {
        slicer_.SpendOn(entry->value);
        budget_ -= std::min(budget_, entry->value.size());
        answer.previous = Copy({put.key, entry->value, lineage}, reader_);
      }
    }
    if (put.ignore_lease) lease = lineage.lease;
  }
  if (put.ignore_value) {
    // An earlier operation of a Byzantine member's transaction may have deleted it.
    const HeldValue value = entry == nullptr ? ValueView() : entry->value;
    store_.Put(put.key, version_, value, kNoExpiry, lease);
  } else {
    rules_.Put(store_, put.key, version_, put.bytes(), put.in_place.data(),
               kNoExpiry, lease);
  }
  return answer;
}

Sliced<DeleteAnswer> TxnWriter::Do(const DeleteRange& range) {
  DeleteAnswer answer;
  if (range.prev_kv) {
    Range read;
    read.keys = range.keys;
    RangeAnswer previous = Read(std::move(read), /*is_previous=*/true);
    answer.previous = std::move(previous.kvs);
    answer.is_deferred = previous.is_deferred;
  }
  WriteTrace* const trace = range.keys.IsOne() ? nullptr : store_.trace();
  if (trace != nullptr) trace->BeginRange();
  for (bool is_done = false; !is_done;) {
    co_await slicer_.Pause();
    is_done = DeleteSlice(range.keys, version_, store_, slicer_.budget(),
                          answer.deleted);
  }
  if (trace != nullptr) {
    trace->EndRange({range.keys.key, range.keys.IsOpen() ? "" : range.keys.end,
                     static_cast<uint64_t>(answer.deleted)});
  }
  co_return std::move(answer);
}

RangeAnswer TxnWriter::Read(Range range, bool is_previous) {
  if (keys_ == AnswerKeys::kNone || copied_bytes_ == kTooManyBytes) return {};
  std::optional<Found> found;
  if (keys_ == AnswerKeys::kFew) {
    const size_t before = budget_;
    found = ReadWithin(budget_, range, store_, reader_);
    slicer_.Spend(before - budget_);
    if (!found.has_value()) {
      deferred_.push_back(Defer(std::move(range), is_previous));
      return {.is_deferred = true};
    }
  } else {
    const size_t bytes_max = CopiedBytesMax(store_);
    const size_t room = bytes_max - std::min(bytes_max, copied_bytes_);
    size_t left = room;
    found = ReadWithin(left, range, store_, reader_);
    slicer_.Spend(room - left);
    if (!found.has_value()) {
      copied_bytes_ = kTooManyBytes;
      return {};
    }
  }
  RangeAnswer answer = Copy(*found, range.keys_only, reader_);
  for (const KeyValue& kv : answer.kvs)
    copied_bytes_ += kv.key.size() + kv.value.size();
  return answer;
}

DeferredRange TxnWriter::Defer(Range range, bool is_previous) {
  DeferredRange deferred{std::move(range)};
  if (deferred.revision > 0) return deferred;
  const Revision revision = RevisionOf(deferred.keys, is_previous);
  if (revision == 0) deferred.overlay = OverlayOf(deferred);
  deferred.revision = static_cast<int64_t>(revision == 0 ? before_ : revision);
  return deferred;
}

Overlay TxnWriter::OverlayOf(const Range& range) const {
  const KeyHistory& history = *store_.history();
  return {.changes = history.end() - history.FirstOf(before_ + 1),
          .count = Count(range.keys, history.now(), store_)};
}

Revision TxnWriter::RevisionOf(const KeyRange& keys, bool is_previous) const {
  if (branches_ == nullptr) return before_;
  const auto may_change = [&](const Operation* operation) {
    return MayChange(*operation, keys);
  };
  const absl::Span<const Operation* const> all = branches_->operations;
  if (std::ranges::none_of(all.first(running_), may_change)) return before_;
  return is_previous || std::ranges::any_of(all.subspan(running_), may_change)
             ? 0
             : store_.history()->now();
}

void TxnWriter::Complete(Answer& answer) {
  if (!reader_.ok()) {
    answer.is = LacksResponse(reader_.status());
  } else if (copied_bytes_ == kTooManyBytes) {
    answer.is = LacksResponse(absl::ResourceExhaustedError(
        "it reads more than this node can hold at once; read these keys with "
        "a range of its own"));
  } else {
    answer.deferred = std::move(deferred_);
  }
}

}  // namespace distdb::etcd
