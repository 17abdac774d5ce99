#include "node/run/key_events.h"

#include <algorithm>
#include <cstdint>
#include <set>

#include "absl/status/statusor.h"
#include "core/client/transaction.h"
#include "core/store/batch.h"

namespace distdb {
namespace {

// Keys that the batch may have written, and those that it may have deleted.
struct Touched {
  std::set<absl::string_view> written;
  std::set<absl::string_view> deleted;
  bool flushes = false;
};

void Note(const OperationView& operation, Touched& touched) {
  switch (operation.kind) {
    case OperationKind::kGet:
    case OperationKind::kLook:
    case OperationKind::kSkipIfThere:
    case OperationKind::kEtcd:
      return;
    case OperationKind::kFlush:
      touched.flushes = true;
      return;
    case OperationKind::kDelete:
      touched.deleted.insert(operation.key);
      return;
    case OperationKind::kRename:
      touched.deleted.insert(operation.key);
      touched.written.insert(operation.value);
      return;
    case OperationKind::kExpire:
      // It may have been over then.
      touched.deleted.insert(operation.key);
      break;
    case OperationKind::kSet:
      if (operation.expiry.kind == Expiry::Kind::kAt) {
        touched.deleted.insert(operation.key);  // For the same reason.
      }
      break;
    default:
      break;
  }
  touched.written.insert(operation.key);
}

Touched TouchedBy(const BatchView& batch) {
  Touched touched;
  for (const MutationView& mutation : batch.mutations) {
    const bool deletes = mutation.kind == MutationKind::kDelete;
    (deletes ? touched.deleted : touched.written).insert(mutation.key);
  }
  for (const BatchView::Transaction& transaction : batch.transactions) {
    for (const OperationView& operation : transaction.operations) {
      Note(operation, touched);
    }
  }
  return touched;
}

// Then the store's history tells which keys it has changed.
bool HasEtcd(const BatchView& batch) {
  for (const BatchView::Transaction& transaction : batch.transactions) {
    for (const OperationView& operation : transaction.operations) {
      if (operation.kind == OperationKind::kEtcd) return true;
    }
  }
  return false;
}

KeyEvent EventOf(const KeyChange& change, const Store& store) {
  return store.entries().Peek(change.key) == nullptr ? KeyEvent::kDeleted
                                                     : KeyEvent::kSet;
}

}  // namespace

void KeyEvents::Deliver(const Delivery& delivery, const Store& store,
                        Publish tell) {
  const absl::StatusOr<BatchView> batch =
      DecodeDelivered(delivery.payload.bytes(), delivery.position);
  if (!batch.ok()) return;  // Of a liar; it changed nothing.
  const auto is_from_it = [&delivery](const Entry& entry) {
    return entry.version.origin == delivery.instance.origin &&
           entry.version.seq == delivery.instance.seq;
  };
  const Touched touched = TouchedBy(*batch);
  if (touched.flushes && store.HasClearedSince(delivery.position))
    tell("", KeyEvent::kFlushed);
  needs_history_ |= HasEtcd(*batch) ||
                    (batch->tick.has_value() && !batch->tick->leases.empty());
  for (const absl::string_view key : touched.written) {
    // One that has expired already is set first, too.
    const EntryPtr entry = store.entries().Find(key);
    if (entry != nullptr && !entry->deleted && is_from_it(*entry)) {
      tell(key, KeyEvent::kSet);
      told_.emplace(key, KeyEvent::kSet);
    }
  }
  for (const absl::string_view key : touched.deleted) {
    const EntryPtr entry = store.entries().Find(key);
    if (entry == nullptr || (entry->deleted && is_from_it(*entry))) {
      tell(key, KeyEvent::kDeleted);
      told_.emplace(key, KeyEvent::kDeleted);
    }
  }
}

void KeyEvents::FinishStep(const Store& store, Publish tell) {
  const uint64_t count =
      std::exchange(needs_history_, false) ? changes_.CountNew(store) : 0;
  if (count > kSliceChanges) {
    const KeyHistory& history = *store.history();
    const uint64_t first = history.end() - count;
    backlog_.push_back({first, history.end(),
                        history.Pin(history.ChangeAt(first).revision,
                                    /*bytes_max=*/SIZE_MAX)});
  } else if (count > 0) {
    changes_.ForEachNew(store, [&](const KeyChange& change) {
      const KeyEvent event = EventOf(change, store);
      if (told_.emplace(change.key, event).second) tell(change.key, event);
    });
  }
  changes_.Skip(store);
  told_.clear();
}

bool KeyEvents::TellBacklog(const Store& store, Publish tell) {
  Burst& burst = backlog_.front();
  const KeyHistory* const history = store.history();
  if (history == nullptr || burst.next < history->first() ||
      burst.end > history->end()) {
    backlog_.clear();
    return false;
  }
  const uint64_t end = std::min(burst.end, burst.next + kSliceChanges);
  for (; burst.next < end; ++burst.next) {
    const KeyChange& change = history->ChangeAt(burst.next);
    tell(change.key, EventOf(change, store));
  }
  if (burst.next == burst.end) backlog_.pop_front();
  return true;
}

}  // namespace distdb
