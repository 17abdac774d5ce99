#include "core/etcd/read.h"

#include <algorithm>
#include <cstddef>
#include <string>

#include "core/etcd/refusals.h"
#include "core/store/entry.h"
#include "core/store/entry_map.h"
#include "core/store/history.h"

namespace distdb::etcd {
namespace {

// Calls `take` with each key that there was at `revision`, in order, and with what is to be
// called before its value is read.
template <typename Take>
void ForEachAt(const KeyRange& keys, Revision revision, const Store& store,
               Take take) {
  const KeyHistory& history = *store.history();
  const EntryMap& entries = store.entries();
  const auto take_entry = [&](const EntryMap::Item& item, auto check) {
    take(KeyValueView{item.key, item.entry.value, LineageOf(item.entry)},
         check);
  };
  const auto holds = [] {};
  const auto take_change = [&](const KeyHistory::Change& change) {
    if (!change.before.has_value()) return;
    take(KeyValueView{change.key, change.before->value, change.before->lineage},
         [&] { change.CheckValue(); });
  };
  if (keys.IsOne()) {
    const KeyHistory::Change* const change =
        revision == history.now() ? nullptr
                                  : history.FirstAfter(keys.key, revision);
    if (change != nullptr) return take_change(*change);
    const std::optional<EntryMap::Item> item = entries.FindItem(keys.key);
    if (item.has_value()) take_entry(*item, holds);
    return;
  }
  auto entry = entries.lower_bound(keys.key);
  if (revision == history.now()) {
    for (; entry != entries.end() && !keys.IsBefore(entry->key); ++entry) {
      take_entry(*entry, [&] { entry.CheckLong(); });
    }
    return;
  }
  // Of both, the smaller key first.
  auto changed = history.last().lower_bound(keys.key);
  while (true) {
    const bool has_entry = entry != entries.end() && !keys.IsBefore(entry->key);
    const bool has_changed =
        changed != history.last().end() && !keys.IsBefore(changed->first);
    if (!has_entry && !has_changed) return;
    const bool is_entry =
        has_entry && (!has_changed || entry->key <= changed->first);
    const bool is_changed =
        has_changed && (!has_entry || changed->first <= entry->key);
    const KeyHistory::Change* const change =
        is_changed && history.At(changed->second).revision > revision
            ? history.FirstAfter(changed->first, revision)
            : nullptr;
    if (change != nullptr) {
      take_change(*change);
    } else if (is_entry) {
      take_entry(*entry, [&] { entry.CheckLong(); });
    }
    if (is_entry) ++entry;
    if (is_changed) ++changed;
  }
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
bool Holds(const Compare& compare, const KeyValueView& kv) {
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
      return Holds(compare.result, kv.value, absl::string_view(compare.value));
  }
  return false;
}
bool Holds(const Compare& compare, const Store& store) {
  const Found found = Read({.keys = compare.keys}, store);
  if (found.kvs.empty()) return Satisfies(nullptr, compare);
  return std::all_of(
      found.kvs.begin(), found.kvs.end(),
      [&](const KeyValueView& kv) { return Holds(compare, kv); });
}

}  // namespace

std::optional<Refusal> CheckRevision(int64_t revision, const Store& store) {
  if (revision <= 0) return std::nullopt;
  const KeyHistory& history = *store.history();
  if (static_cast<Revision>(revision) > history.now()) return IsInFuture();
  if (static_cast<Revision>(revision) < history.compacted()) {
    return IsCompacted();
  }
  return std::nullopt;
}

void Sort(SortTarget target, bool descends, std::vector<KeyValueView>& kvs) {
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
      return by([](const KeyValueView& kv) { return kv.value; });
  }
}

Found Read(const Range& range, const Store& store) {
  Found found;
  const bool sorts =
      range.order != SortOrder::kNone || range.target != SortTarget::kKey;
  const size_t limit =
      range.limit > 0 ? static_cast<size_t>(range.limit) : SIZE_MAX;
  ForEachAt(range.keys,
            range.revision > 0 ? static_cast<Revision>(range.revision)
                               : store.history()->now(),
            store, [&](const KeyValueView& kv, auto check) {
              ++found.count;
              if (range.count_only || !Passes(range, kv.lineage)) return;
              if (!sorts && found.kvs.size() == limit) {
                found.more = true;
              } else {
                check();
                found.kvs.push_back(kv);
              }
            });
  if (sorts) {
    Sort(range.target, range.order == SortOrder::kDescend, found.kvs);
    if (found.kvs.size() > limit) {
      found.more = true;
      found.kvs.resize(limit);
    }
  }
  return found;
}

KeyValue Copy(const KeyValueView& view) {
  return {std::string(view.key), std::string(view.value), view.lineage};
}

RangeAnswer Copy(const Found& found, bool keys_only) {
  RangeAnswer answer{.more = found.more, .count = found.count};
  answer.kvs.reserve(found.kvs.size());
  for (KeyValueView kv : found.kvs) {
    if (keys_only) kv.value = {};
    answer.kvs.push_back(Copy(kv));
  }
  return answer;
}

RangeAnswer CopyRange(const Range& range, const Store& store) {
  return Copy(Read(range, store), range.keys_only);
}

bool Satisfies(const KeyValueView* kv, const Compare& compare) {
  if (kv != nullptr) return Holds(compare, *kv);
  // All its numbers are 0, and it has no value that could be compared.
  return compare.target != Compare::Target::kValue &&
         Holds(compare, KeyValueView());
}

bool Succeeds(const Txn& txn, const Store& store) {
  return std::all_of(
      txn.compares.begin(), txn.compares.end(),
      [&](const Compare& compare) { return Holds(compare, store); });
}

bool IsReadOnly(const Txn& txn) {
  const auto is_range = [](const Operation& operation) {
    return std::holds_alternative<Range>(operation.is);
  };
  return std::all_of(txn.success.begin(), txn.success.end(), is_range) &&
         std::all_of(txn.failure.begin(), txn.failure.end(), is_range);
}

std::variant<TxnAnswer, Refusal> Query(const Txn& txn, const Store& store) {
  TxnAnswer answer{.succeeded = Succeeds(txn, store)};
  for (const Operation& operation :
       answer.succeeded ? txn.success : txn.failure) {
    const auto& range = std::get<Range>(operation.is);
    if (const auto refusal = CheckRevision(range.revision, store))
      return *refusal;
    answer.responses.push_back(
        {store.history()->now(), CopyRange(range, store)});
  }
  return answer;
}

}  // namespace distdb::etcd
