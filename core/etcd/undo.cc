#include "core/etcd/undo.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/base/key_prefix.h"
#include "core/etcd/permissions.h"
#include "core/etcd/refusals.h"
#include "core/store/entry.h"
#include "core/store/history.h"
#include "core/store/keys_since.h"
#include "core/store/leases.h"

namespace distdb::etcd {
namespace {

// The work that a key counts as beside its bytes, and each visit of a change or a leased key.
constexpr size_t kUndoKeyCost = 256;
constexpr size_t kUndoVisitCost = 16;

// What an undo restores of a key. Not set: the key does not exist.
using KeyContent = std::optional<std::pair<ValueView, int64_t>>;

KeyContent ContentBefore(const KeyChange& change) {
  if (!change.before.has_value()) return std::nullopt;
  change.CheckValue();
  return {{change.before->value, change.before->lineage.lease}};
}

KeyContent ContentOf(const EntryPtr& entry) {
  if (entry == nullptr) return std::nullopt;
  return {{entry->value, LineageOf(*entry).lease}};
}

size_t ValueBytes(const KeyContent& content) {
  return content.has_value() ? content->first.size() : 0;
}

int64_t CostOf(const std::string& key, const KeyContent& content) {
  return content.has_value()
             ? static_cast<int64_t>(Usage::CostOf(key, ValueBytes(content)))
             : 0;
}

// A value that cannot be read counts as different.
bool AreSame(const KeyContent& a, const KeyContent& b, ValueReader& reader) {
  if (!a.has_value() || !b.has_value() ||
      a->first.is_stored() == b->first.is_stored())
    return a == b;
  return a->second == b->second && ValueBytes(a) == ValueBytes(b) &&
         reader.Read(a->first) == reader.Read(b->first);
}

// An absent key has mod_revision 0.
Txn CompareAndSwap(const std::string& key, const EntryPtr& current,
                   const KeyContent& wanted, ValueReader& reader) {
  const Revision modified =
      current == nullptr ? 0 : LineageOf(*current).mod_revision;
  Txn txn{.compares = {{.keys = {key},
                        .target = Compare::Target::kMod,
                        .number = static_cast<int64_t>(modified)}}};
  if (wanted.has_value()) {
    txn.success.push_back({Put{.key = key,
                               .value = reader.Read(wanted->first),
                               .lease = wanted->second}});
  } else {
    txn.success.push_back({DeleteRange{.keys = {key}}});
  }
  return txn;
}

// Plans the keys of one page, and counts the work.
class UndoPlanner {
 public:
  UndoPlanner(const Undo& undo, const User* user, const Store& store)
      : undo_(undo), user_(user), store_(store) {}

  const absl::Status& read_status() const { return reader_.status(); }
  size_t work() const { return work_; }
  const UndoBytes& added() const { return added_; }
  const UndoCharges& charges() const { return charges_; }

  void PassUnchanged() { work_ += kUndoVisitCost; }
  // `last` is the number of the key's last change. Not set: the undo does not concern the key.
  std::optional<UndoStep> Plan(const std::string& key, uint64_t last) {
    work_ += kUndoKeyCost + 2 * key.size();
    const auto [after_to, after_from] = FirstChangesAfter(last);
    if (after_to == after_from) return std::nullopt;
    // Unlike Store::Find this has keys that have expired, until their delete is in the history.
    const EntryPtr entry = store_.entries().Find(key);
    const KeyHistory& history = *store_.history();
    const KeyChange first = history.ChangeAt(after_to);
    const KeyContent wanted = ContentBefore(first);
    const KeyContent current = ContentOf(entry);
    const KeyContent base =
        after_from == 0 ? current : ContentBefore(history.ChangeAt(after_from));
    work_ +=
        std::max({ValueBytes(wanted), ValueBytes(current), ValueBytes(base)});
    if (AreSame(base, wanted, reader_)) return std::nullopt;

    UndoStep step{.key = key,
                  .action = !wanted.has_value() ? UndoStep::Action::kDelete
                            : base.has_value()  ? UndoStep::Action::kRestore
                                                : UndoStep::Action::kRecreate};
    if (after_from != 0) {
      step.state = AreSame(current, wanted, reader_)
                       ? UndoStep::State::kAlreadyDone
                       : UndoStep::State::kConflict;
    } else if (wanted.has_value()) {
      step.state = CheckPut(entry, first);
    }
    if (step.state == UndoStep::State::kPending) {
      step.txn = CompareAndSwap(key, entry, wanted, reader_);
      added_ += BytesAdded(key, current, wanted);
      Charge(key, CostOf(key, wanted) - CostOf(key, current));
    }
    return step;
  }

 private:
  void Charge(const std::string& key, int64_t bytes) {
    const std::string* const payer = store_.usage().PayerOf(key);
    if (payer == nullptr) return;
    UndoCharge& charge = charges_[*payer];
    charge.growth += std::max<int64_t>(bytes, 0);
    charge.net += bytes;
  }

  // The current value moves into the history, and the wanted one is copied from there.
  UndoBytes BytesAdded(const std::string& key, const KeyContent& current,
                       const KeyContent& wanted) const {
    const auto change =
        static_cast<int64_t>(KeyHistory::kChangeBytes + 2 * key.size());
    const auto on_disk = [](const KeyContent& content) {
      return content.has_value() && content->first.is_stored()
                 ? static_cast<int64_t>(ValueBytes(content) -
                                        sizeof(Value::Shared))
                 : 0;
    };
    const int64_t history = change + static_cast<int64_t>(ValueBytes(current));
    return {.memory = change + CostOf(key, wanted) - on_disk(wanted),
            .history = history,
            .history_in_memory = history - on_disk(current)};
  }

  // KeyHistory::FirstAfter for both revisions, in one walk that counts as work: a key may have
  // very many changes. Returns their numbers, or 0 for none.
  std::pair<uint64_t, uint64_t> FirstChangesAfter(uint64_t last) {
    const KeyHistory& history = *store_.history();
    uint64_t after_to = 0;
    uint64_t after_from = 0;
    for (uint64_t number = last; number >= history.first();) {
      const KeyChange& change = history.ChangeAt(number);
      if (change.revision <= undo_.to) break;
      after_to = number;
      if (change.revision > undo_.from) after_from = number;
      number = change.previous;
      work_ += kUndoVisitCost;
    }
    return {after_to, after_from};
  }

  // Whether the version before `change` may take the place of `current`. An unknown expiry comes
  // last, so that the operator is asked to confirm only keys that can be written.
  UndoStep::State CheckPut(const EntryPtr& current, const KeyChange& change) {
    if (change.had_expiry == HadExpiry::kYes)
      return UndoStep::State::kHadExpiry;
    if (current != nullptr && current->expires_at != kNoExpiry)
      return UndoStep::State::kHasExpiry;
    const UndoStep::State state = CheckLease(change.before->lineage.lease);
    const bool is_unknown =
        change.had_expiry == HadExpiry::kUnknown && !undo_.assumes_no_expiry;
    return state == UndoStep::State::kPending && is_unknown
               ? UndoStep::State::kExpiryUnknown
               : state;
  }

  UndoStep::State CheckLease(int64_t id) {
    if (id == 0) return UndoStep::State::kPending;
    const Lease* const lease = store_.leases()->Find(id);
    if (lease == nullptr) return UndoStep::State::kLeaseEnded;
    // This check visits all keys of the lease, and replicas repeat it for each put.
    if (!HasUnrestricted(user_, kRightToWrite))
      work_ += kUndoVisitCost * lease->keys.size();
    return MayAccessKeysOf(user_, kRightToWrite, {id}, store_)
               ? UndoStep::State::kPending
               : UndoStep::State::kDenied;
  }

  const Undo& undo_;
  const User* const user_;
  const Store& store_;
  ValueReader reader_;
  size_t work_ = 0;
  UndoBytes added_;
  UndoCharges charges_;
};

}  // namespace

UndoPage PlanUndo(const Undo& undo, const std::string& start, const User* user,
                  const Store& store, size_t budget) {
  const KeyHistory& history = *store.history();
  DISTDB_CHECK(history.intact() <= undo.to && undo.to <= undo.from &&
                   undo.from <= history.now(),
               "the caller has checked the revisions");
  UndoPlanner planner(undo, user, store);
  UndoPage page;
  VisitLastChanges(store, std::max(start, undo.prefix), undo.to,
                   [&](absl::string_view key, uint64_t last) {
                     if (!absl::StartsWith(key, undo.prefix)) return false;
                     if (planner.work() >= budget) {
                       page.next.emplace(key);
                       return false;
                     }
                     if (last == 0) {
                       planner.PassUnchanged();
                     } else if (std::optional<UndoStep> step =
                                    planner.Plan(std::string(key), last)) {
                       page.steps.push_back(*std::move(step));
                     }
                     return true;
                   });
  page.added = planner.added();
  page.charges = planner.charges();
  page.status = planner.read_status();
  if (!page.status.ok()) page.steps.clear();
  return page;
}

UndoStep::State StateAfter(const Answer& answer, const std::string& key,
                           const Undo& undo, const Store& store) {
  if (const auto* refusal = std::get_if<Refusal>(&answer.is)) {
    return *refusal == NoSuchLease() ? UndoStep::State::kLeaseEnded
                                     : UndoStep::State::kDenied;
  }
  if (std::get<TxnAnswer>(answer.is).succeeded) return UndoStep::State::kDone;
  // An earlier attempt, whose answer was lost, may have committed just before this one.
  const KeyHistory& history = *store.history();
  const auto first = undo.to < history.intact()
                         ? std::nullopt
                         : history.ChangeAfter(key, undo.to);
  ValueReader reader;
  return first.has_value() &&
                 AreSame(ContentBefore(*first),
                         ContentOf(store.entries().Find(key)), reader)
             ? UndoStep::State::kAlreadyDone
             : UndoStep::State::kConflict;
}

KeyHistory::Bounds RevisionsAt(int64_t time, bool has_ticks,
                               const Store& store) {
  const KeyHistory& history = *store.history();
  if (time >= history.timed_since() || (!has_ticks && time >= store.time()))
    return history.RevisionsAt(time);
  // Marks cannot tell an outage from an idle period that ends with a write.
  const auto& marks = history.marks();
  const auto next =
      std::ranges::upper_bound(marks, time, {}, &KeyHistory::Mark::time);
  // A mark may have the time of an old tick, and so include later writes.
  const int back = has_ticks ? 2 : 1;
  return {.low = next - marks.begin() < back ? 0 : (next - back)->revision,
          .high = next == marks.end() ? history.now() : next->revision};
}

KeyRange RangeOfPrefix(const std::string& prefix) {
  const std::string end = EndOfPrefix(prefix);
  return {prefix, end.empty() ? std::string(1, '\0') : end};
}

}  // namespace distdb::etcd
