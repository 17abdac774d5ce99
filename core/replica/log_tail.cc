#include "core/replica/log_tail.h"

#include <cstddef>
#include <cstdint>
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

std::vector<Delivery> Unapplied(const Replica& replica) {
  std::vector<Delivery> writes;
  const auto collect = [&](const auto& engine, uint64_t last) {
    for (uint64_t index = engine.applied() + 1; index <= last; ++index) {
      if (engine.log().At(index).IsWrite())
        writes.push_back(engine.DeliveryOf(index));
    }
  };
  const Mode mode = replica.config().mode;
  if (mode == Mode::kRaft) {
    const auto& engine = static_cast<const raft::Engine&>(replica.replicator());
    collect(engine, engine.log().last());
  }
  if (mode == Mode::kOrdered) {
    const ordered::Inspector engine(replica.replicator());
    collect(engine, engine.LastValid());
  }
  return writes;
}

// `select` may remove parts of each batch.
void ApplyUnapplied(const Replica& replica, Store& store, auto select) {
  for (const Delivery& write : Unapplied(replica)) {
    const Payload payload = write.payload.Borrow();
    absl::StatusOr<BatchView> batch = DecodeOrderedBatch(payload.bytes());
    if (!batch.ok()) continue;
    select(*batch);
    // The switch of the format may lie in the tail, too.
    ApplyInOrder(write.instance, write.position, *batch,
                 replica.config().value_bytes_max, store,
                 etcd::AnswerKeys::kNone, kLatestEntryFormat,
                 write.configuration.get());
  }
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

size_t CountUnapplied(const Replica& replica) {
  return Unapplied(replica).size();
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
