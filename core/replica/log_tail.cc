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

// Does nothing in a mode without one log.
void VisitEngine(Mode mode, const Replicator& replicator, auto visit) {
  if (mode == Mode::kRaft) visit(static_cast<const raft::Engine&>(replicator));
  if (mode == Mode::kOrdered) visit(ordered::Inspector(replicator));
}

uint64_t LastValidIndex(const raft::Engine& engine) {
  return engine.log().last();
}
uint64_t LastValidIndex(const ordered::Inspector& engine) {
  return engine.LastValid(engine.verified());
}

uint64_t IdentityAt(const raft::Engine& engine, uint64_t index) {
  return engine.log().At(index).term;
}
Digest IdentityAt(const ordered::Inspector& engine, uint64_t index) {
  return *engine.chain().At(index);
}

// `select` may remove parts of each batch. False if a stored value could not be read.
bool ApplyUnapplied(const Replica& replica, Store& store, auto select) {
  Slicer slicer(replica.config().digester);
  const auto is_stuck = [&] { return slicer.awaited().has_value(); };
  for (const Delivery& write :
       UnappliedWrites(replica.config().mode, replica.replicator())) {
    if (is_stuck()) break;
    const Payload payload = write.payload.Borrow();
    absl::StatusOr<BatchView> batch = DecodeOrderedBatch(payload.bytes());
    if (!batch.ok()) continue;
    select(*batch);
    slicer.BeginSlice(/*awaits_repairs=*/true);
    // The switch of the format may lie in the tail, too.
    Sliced<Applied> work =
        ApplyInOrder(write.instance, write.position, *batch,
                     replica.config().value_bytes_max, store,
                     etcd::AnswerKeys::kNone, kLatestEntryFormat,
                     write.configuration.get(), /*values=*/nullptr, slicer);
    while (!work.done() && !is_stuck()) {
      slicer.BeginSlice(/*awaits_repairs=*/true);
      work.Resume();
    }
  }
  return !is_stuck();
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

uint64_t LastPosition(const Replica& replica) {
  uint64_t last = 0;
  VisitEngine(replica.config().mode, replica.replicator(),
              [&](const auto& engine) { last = LastValidIndex(engine); });
  return last;
}

std::vector<Delivery> UnappliedWrites(Mode mode, const Replicator& replicator) {
  std::vector<Delivery> writes;
  VisitEngine(mode, replicator, [&](const auto& engine) {
    const uint64_t last = LastValidIndex(engine);
    for (uint64_t index = engine.applied() + 1; index <= last; ++index) {
      if (engine.log().At(index).IsWrite())
        writes.push_back(engine.DeliveryOf(index));
    }
  });
  return writes;
}

size_t UnappliedCounter::Count(const Replica& replica) {
  Tail tail;
  VisitEngine(replica.config().mode, replica.replicator(),
              [&](const auto& engine) {
                tail = {engine.applied(), engine.log().last()};
                if (tail.last > tail.applied)
                  tail.identity = IdentityAt(engine, tail.last);
              });
  if (std::exchange(counted_, tail) == tail) return count_;
  ++changes_;
  count_ = UnappliedWrites(replica.config().mode, replica.replicator()).size();
  return count_;
}

absl::StatusOr<Store> StoreWithUnapplied(const Replica& replica) {
  Store store = replica.store();
  store.set_arrivals(nullptr);
  if (ApplyUnapplied(replica, store, [](BatchView&) {})) return store;
  return absl::UnavailableError(
      "a write at the end of this node's log needs a value that cannot be "
      "read, because no file descriptor is free or the disk is damaged; retry, "
      "or use another node");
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
