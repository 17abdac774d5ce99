#include "core/etcd/read.h"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <string>
#include <utility>
#include <variant>

#include "core/etcd/refusals.h"
#include "core/store/entry.h"
#include "core/store/entry_map.h"
#include "core/store/history.h"
#include "core/store/keys_since.h"

namespace distdb::etcd {
namespace {

// Visits in order the keys of a range that exist now or were deleted, until `visit` returns
// false. It gets the key, what that was at `revision` or else null, and what to call before
// reading the value.
template <typename Visit>
void VisitAt(const KeyRange& keys, Revision revision, const Store& store,
             Visit visit) {
  const KeyHistory& history = *store.history();
  const EntryMap& entries = store.entries();
  const auto visit_entry = [&](const EntryMap::Item& item, auto check) {
    const KeyValueView kv{item.key, item.entry.value, LineageOf(item.entry)};
    return visit(kv.key, &kv, check);
  };
  const auto visit_change = [&](const KeyChange& change) {
    if (!change.before.has_value()) return visit(change.key, nullptr, [] {});
    const KeyValueView kv{change.key, change.before->value,
                          change.before->lineage};
    return visit(kv.key, &kv, [&] { change.CheckValue(); });
  };
  const bool is_past = revision != history.now();
  if (keys.IsOne()) {
    if (const auto change =
            is_past ? history.ChangeAfter(keys.key, revision) : std::nullopt) {
      visit_change(*change);
    } else if (const auto item = entries.FindItem(keys.key)) {
      visit_entry(*item, [] {});
    }
    return;
  }
  VisitKeysSince(store, keys.key, revision, [&](const KeySince& each) {
    if (keys.IsBefore(each.key)) return false;
    if (const auto change = each.is_unchanged
                                ? std::nullopt
                                : history.ChangeAfter(each.key, revision))
      return visit_change(*change);
    return each.item.has_value()
               ? visit_entry(*each.item, [&] { each.at.CheckLong(); })
               : visit(each.key, nullptr, [] {});
  });
}

// The same for the state that `overlay` describes.
template <typename Visit>
void VisitOverlaid(const KeyRange& keys, Revision revision,
                   const Overlay& overlay, const Store& store, Visit visit) {
  const KeyHistory& history = *store.history();
  const uint64_t later = history.FirstOf(revision + 1) + overlay.changes;
  const uint64_t later_offset =
      later < history.end() ? history.ChangeAt(later).offset : UINT64_MAX;
  VisitAt(keys, revision, store,
          [&](absl::string_view key, const KeyValueView* kv, auto check) {
            const auto change = history.ChangeAfter(key, revision);
            if (!change.has_value() || change->offset >= later_offset)
              return visit(key, kv, check);
            if (change->deletes) return visit(key, nullptr, [] {});
            bool goes_on = true;
            VisitAt(
                {std::string(change->key), ""}, change->revision, store,
                [&](auto... written) { return goes_on = visit(written...); });
            return goes_on;
          });
}

void SortByValue(bool descends, std::vector<KeyValueView>& kvs,
                 ValueReader& reader) {
  std::deque<std::string> stored;
  std::vector<std::pair<absl::string_view, KeyValueView>> sorted;
  for (const KeyValueView& kv : kvs) {
    sorted.emplace_back(kv.value.inline_bytes(), kv);
    if (kv.value.is_stored())
      sorted.back().first = stored.emplace_back(reader.Read(kv.value));
  }
  std::ranges::stable_sort(sorted, [descends](const auto& a, const auto& b) {
    return descends ? b.first < a.first : a.first < b.first;
  });
  for (size_t i = 0; i < kvs.size(); ++i) kvs[i] = sorted[i].second;
}

bool HasFilters(const Range& range) {
  return (range.min_mod_revision | range.max_mod_revision |
          range.min_create_revision | range.max_create_revision) != 0;
}

bool Passes(const Range& range, const Lineage& lineage) {
  const auto is_within = [](Revision revision, int64_t min, int64_t max) {
    const auto number = static_cast<int64_t>(revision);
    return (min == 0 || number >= min) && (max == 0 || number <= max);
  };
  return is_within(lineage.mod_revision, range.min_mod_revision,
                   range.max_mod_revision) &&
         is_within(lineage.create_revision, range.min_create_revision,
                   range.max_create_revision);
}

template <typename T>
bool Holds(Compare::Result result, const T& is, const T& than) {
  switch (result) {
    case Compare::Result::kEqual:
      return is == than;
    case Compare::Result::kGreater:
      return is > than;
    case Compare::Result::kLess:
      return is < than;
    case Compare::Result::kNotEqual:
      return is != than;
  }
  return false;
}
bool HoldsOfValue(const Compare& compare, const ValueView& value,
                  ValueReader& reader) {
  const absl::string_view than = compare.value;
  if (!value.is_stored())
    return Holds(compare.result, value.inline_bytes(), than);
  const bool is_order = compare.result == Compare::Result::kGreater ||
                        compare.result == Compare::Result::kLess;
  if (is_order) return Holds(compare.result, reader.Read(value), compare.value);
  return Holds(compare.result, reader.Equals(value.stored(), than), true);
}
bool Holds(const Compare& compare, const KeyValueView& kv,
           ValueReader& reader) {
  const auto holds = [&](auto number) {
    return Holds(compare.result, static_cast<int64_t>(number), compare.number);
  };
  switch (compare.target) {
    case Compare::Target::kVersion:
      return holds(kv.lineage.version);
    case Compare::Target::kCreate:
      return holds(kv.lineage.create_revision);
    case Compare::Target::kMod:
      return holds(kv.lineage.mod_revision);
    case Compare::Target::kLease:
      return holds(kv.lineage.lease);
    case Compare::Target::kValue:
      return HoldsOfValue(compare, kv.value, reader);
  }
  return false;
}

}  // namespace

std::optional<Refusal> CheckRevision(int64_t revision, Revision compacted,
                                     Revision now) {
  if (revision <= 0) return std::nullopt;
  if (static_cast<Revision>(revision) > now) return IsInFuture();
  if (static_cast<Revision>(revision) < compacted) return IsCompacted();
  return std::nullopt;
}

std::optional<Refusal> CheckRevision(int64_t revision, const Store& store) {
  if (revision <= 0) return std::nullopt;
  return CheckRevision(revision, store.history()->compacted(),
                       store.history()->now());
}

void Sort(SortTarget target, bool descends, std::vector<KeyValueView>& kvs,
          ValueReader& reader) {
  const auto by = [&](auto field) {
    std::stable_sort(kvs.begin(), kvs.end(),
                     [&](const KeyValueView& a, const KeyValueView& b) {
                       return descends ? field(b) < field(a)
                                       : field(a) < field(b);
                     });
  };
  switch (target) {
    case SortTarget::kKey:
      if (descends) std::reverse(kvs.begin(), kvs.end());
      return;
    case SortTarget::kVersion:
      return by([](const KeyValueView& kv) { return kv.lineage.version; });
    case SortTarget::kCreate:
      return by(
          [](const KeyValueView& kv) { return kv.lineage.create_revision; });
    case SortTarget::kMod:
      return by([](const KeyValueView& kv) { return kv.lineage.mod_revision; });
    case SortTarget::kValue:
      return SortByValue(descends, kvs, reader);
  }
}

int64_t Count(const KeyRange& keys, Revision revision, const Store& store) {
  if (keys.IsEmpty()) return 0;
  if (keys.IsOne()) {
    int64_t count = 0;
    VisitAt(keys, revision, store,
            [&](absl::string_view, const KeyValueView* kv, auto) {
              count += kv == nullptr ? 0 : 1;
              return true;
            });
    return count;
  }
  const EntryMap& entries = store.entries();
  std::optional<absl::string_view> end;
  if (!keys.IsOpen()) end = keys.end;
  const size_t now = (end.has_value() ? entries.Rank(*end) : entries.size()) -
                     entries.Rank(keys.key);
  return static_cast<int64_t>(now) -
         store.history()->GrowthSince(revision, keys.key, end);
}

RangeCursor::RangeCursor(Range range, const Store& store)
    : range_(std::move(range)), is_done_(range_.count_only) {
  if (range_.revision <= 0)
    range_.revision = static_cast<int64_t>(store.history()->now());
}

std::vector<KeyValueView> RangeCursor::Next(
    const Store& store, size_t& budget, const std::optional<Overlay>& overlay) {
  std::vector<KeyValueView> kvs;
  if (std::exchange(is_done_, true)) return kvs;
  const auto visit = [&](absl::string_view key, const KeyValueView* kv,
                         auto check) {
    if (budget == 0) {
      range_.keys.key = std::string(key);
      return is_done_ = false;
    }
    budget -= std::min(budget, kStepBytes + key.size());
    if (kv == nullptr || !Passes(range_, kv->lineage)) return true;
    has_more_ = range_.limit > 0 && taken_++ == range_.limit;
    if (has_more_) return false;
    if (!range_.keys_only) {
      check();
      budget -= std::min(budget, kv->value.size());
    }
    kvs.push_back(*kv);
    return true;
  };
  if (overlay.has_value()) {
    VisitOverlaid(range_.keys, revision(), *overlay, store, visit);
  } else {
    VisitAt(range_.keys, revision(), store, visit);
  }
  return kvs;
}

std::optional<Found> ReadWithin(size_t& budget, const Range& range,
                                const Store& store, ValueReader& reader,
                                const std::optional<Overlay>& overlay) {
  const bool sorts = !IsInKeyOrder(range);
  RangeCursor cursor(sorts ? BeforeSorting(range) : range, store);
  Found found{.kvs = cursor.Next(store, budget, overlay),
              .more = cursor.has_more()};
  if (!cursor.is_done()) return std::nullopt;
  const bool has_all = !found.more && !range.count_only && !HasFilters(range);
  found.count = has_all ? std::ssize(found.kvs)
                : overlay.has_value()
                    ? overlay->count
                    : Count(range.keys, cursor.revision(), store);
  if (!sorts) return found;
  Sort(range.target, range.order == SortOrder::kDescend, found.kvs, reader);
  found.more = range.limit > 0 && std::ssize(found.kvs) > range.limit;
  if (found.more) found.kvs.resize(static_cast<size_t>(range.limit));
  return found;
}

Found Read(const Range& range, const Store& store, ValueReader& reader,
           const std::optional<Overlay>& overlay) {
  size_t budget = SIZE_MAX;
  return *ReadWithin(budget, range, store, reader, overlay);
}

KeyValue Copy(const KeyValueView& view, ValueReader& reader) {
  return {std::string(view.key), reader.Read(view.value), view.lineage};
}

RangeAnswer Copy(const Found& found, bool keys_only, ValueReader& reader) {
  RangeAnswer answer{.more = found.more, .count = found.count};
  answer.kvs.reserve(found.kvs.size());
  for (KeyValueView kv : found.kvs) {
    if (keys_only) kv.value = {};
    answer.kvs.push_back(Copy(kv, reader));
  }
  return answer;
}

bool Satisfies(const KeyValueView* kv, const Compare& compare,
               ValueReader& reader) {
  if (kv != nullptr) return Holds(compare, *kv, reader);
  // All its numbers are 0, and it has no value that could be compared.
  return compare.target != Compare::Target::kValue &&
         Holds(compare, KeyValueView(), reader);
}

RangeCursor Comparison::CursorOf(const Compare& compare,
                                 const Store& store) const {
  if (cursor_.has_value() && &compare == &compares_.front()) return *cursor_;
  return RangeCursor({.keys = compare.keys,
                      .revision = static_cast<int64_t>(revision_),
                      .keys_only = compare.target != Compare::Target::kValue},
                     store);
}

std::vector<Value> Comparison::NextValues(const Store& store,
                                          size_t budget) const {
  std::vector<Value> values;
  for (const Compare& compare : compares_) {
    if (budget == 0 || compare.target != Compare::Target::kValue) continue;
    for (const KeyValueView& kv :
         CursorOf(compare, store).Next(store, budget)) {
      if (kv.value.is_stored()) values.push_back(kv.value.stored());
    }
  }
  return values;
}

std::optional<bool> Comparison::Next(const Store& store, size_t& budget,
                                     ValueReader& reader) {
  while (!compares_.empty()) {
    if (budget == 0) return std::nullopt;
    const Compare& compare = compares_.front();
    RangeCursor cursor = CursorOf(compare, store);
    for (const KeyValueView& kv : cursor.Next(store, budget)) {
      const bool holds = Holds(compare, kv, reader);
      if (!reader.ok()) return std::nullopt;
      if (!holds) return false;
      has_keys_ = true;
    }
    if (!cursor.is_done()) {
      cursor_ = std::move(cursor);
      return std::nullopt;
    }
    if (!std::exchange(has_keys_, false) &&
        !Satisfies(nullptr, compare, reader))
      return false;
    cursor_.reset();
    compares_.remove_prefix(1);
  }
  return true;
}

bool IsReadOnly(const Txn& txn) {
  const auto is_range = [](const Operation& operation) {
    return std::holds_alternative<Range>(operation.is);
  };
  return std::all_of(txn.success.begin(), txn.success.end(), is_range) &&
         std::all_of(txn.failure.begin(), txn.failure.end(), is_range);
}

}  // namespace distdb::etcd
