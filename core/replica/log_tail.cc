#include "core/replica/log_tail.h"

#include <cstddef>
#include <cstdint>
#include <utility>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "core/apply/ordered_batch.h"
#include "core/etcd/apply.h"
#include "core/ordered/inspector.h"
#include "core/raft/engine.h"
#include "core/store/batch.h"

namespace distdb {
namespace {

// `visit` gets the engine, and the index of each write.
void VisitUnapplied(const Replica& replica, auto visit) {
  const auto collect = [&](const auto& engine, uint64_t last) {
    for (uint64_t index = engine.applied() + 1; index <= last; ++index) {
      if (engine.log().At(index).IsWrite()) visit(engine, index);
    }
  };
  const Mode mode = replica.config().mode;
  if (mode == Mode::kRaft) {
    const auto& engine = static_cast<const raft::Engine&>(replica.replicator());
    collect(engine, engine.log().last());
  }
  if (mode == Mode::kOrdered) {
    const ordered::Inspector engine(replica.replicator());
    collect(engine, engine.LastValid(engine.verified()));
  }
}

// `select` may remove parts of each batch.
void ApplyUnapplied(const Replica& replica, Store& store, auto select) {
  VisitUnapplied(replica, [&](const auto& engine, uint64_t index) {
    const Delivery write = engine.DeliveryOf(index);
    const Payload payload = write.payload.Borrow();
    absl::StatusOr<BatchView> batch = DecodeOrderedBatch(payload.bytes());
    if (!batch.ok()) return;
    select(*batch);
    // The switch of the format may lie in the tail, too.
    ApplyInOrder(write.instance, write.position, *batch,
                 replica.config().value_bytes_max, store,
                 etcd::AnswerKeys::kNone, kLatestEntryFormat,
                 write.configuration.get());
  });
}

bool MayChangeUsers(const OperationView& operation) {
  etcd::Request request;
  if (operation.kind != OperationKind::kEtcd ||
      !etcd::Decode(operation.value, request))
    return false;
  const auto* const step = std::get_if<etcd::RestoreStep>(&request);
  return step != nullptr ? step->kind != etcd::RestoreStep::Kind::kContinue
                         : std::holds_alternative<etcd::ChangeAuth>(request);
}

}  // namespace

size_t UnappliedCounter::Count(const Replica& replica) {
  Tail tail;
  const Mode mode = replica.config().mode;
  if (mode == Mode::kRaft) {
    const auto& engine = static_cast<const raft::Engine&>(replica.replicator());
    tail = {engine.applied(), engine.log().last()};
    if (tail.last > tail.applied) tail.term = engine.log().At(tail.last).term;
  }
  if (mode == Mode::kOrdered) {
    const ordered::Inspector engine(replica.replicator());
    tail = {engine.applied(), engine.log().last()};
    if (tail.last > tail.applied) tail.digest = *engine.chain().At(tail.last);
  }
  if (std::exchange(counted_, tail) == tail) return count_;
  ++changes_;
  count_ = 0;
  VisitUnapplied(replica, [this](const auto& /*engine*/, uint64_t /*index*/) {
    ++count_;
  });
  return count_;
}

Store StoreWithUnapplied(const Replica& replica) {
  Store store = replica.store();
  store.set_arrivals(nullptr);
  ApplyUnapplied(replica, store, [](BatchView&) {});
  return store;
}

AuthTable UsersWithUnapplied(const Replica& replica) {
  const Store& applied = replica.store();
  Store store;
  store.BeginHistory(/*revision=*/1);
  store.MutableAuth() = applied.auth();
  store.SetRestoreState(applied.restore_state(), Version());
  ApplyUnapplied(replica, store, [](BatchView& batch) {
    batch.mutations.clear();
    std::erase_if(batch.transactions, [](const TransactionView& each) {
      return absl::c_none_of(each.operations, MayChangeUsers);
    });
    for (BatchView::Transaction& each : batch.transactions) each.place = 0;
  });
  return store.auth();
}

}  // namespace distdb
