#include "core/replica/log_tail.h"

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "core/apply/ordered_batch.h"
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

}  // namespace

size_t CountUnapplied(const Replica& replica) {
  return Unapplied(replica).size();
}

Store StoreWithUnapplied(const Replica& replica) {
  Store store = replica.store();
  store.set_arrivals(nullptr);
  for (const Delivery& write : Unapplied(replica)) {
    const Payload payload = write.payload.Borrow();
    const absl::StatusOr<BatchView> batch = DecodeOrderedBatch(payload.bytes());
    if (!batch.ok()) continue;
    // The switch of the format may lie in the tail, too.
    ApplyInOrder(write.instance, write.position, *batch,
                 replica.config().value_bytes_max, store, /*is_awaited=*/false,
                 kLatestEntryFormat, write.configuration.get());
  }
  return store;
}

}  // namespace distdb
