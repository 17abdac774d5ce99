#include "core/apply/ordered_batch.h"

#include <cstddef>

#include "core/store/hybrid_clock.h"

namespace distdb {
namespace {

// Keys are looked up in a table that fits no cache: so far ahead of its turn
// each is asked for.
constexpr size_t kPrefetched = 8;

}  // namespace

Applied ApplyInOrder(const InstanceId& instance, uint64_t position,
                     const BatchView& batch, size_t value_bytes_max,
                     Store& store, bool is_awaited, uint32_t format) {
  Applied applied;
  Version version{Timestamp(position), instance.origin, instance.seq, 0};
  store.BeginBatch(version);
  if (IsPossible(batch.timestamp)) {
    applied.expired = store.LetTimeGoOn(
        static_cast<int64_t>(batch.timestamp.value() / kMillisecond), version);
  }
  const std::vector<MutationView>& mutations = batch.mutations;
  applied.existed.reserve(mutations.size());
  auto transaction = batch.transactions.begin();
  for (size_t i = 0; i <= mutations.size(); ++i) {
    for (; transaction != batch.transactions.end() && transaction->place == i;
         ++transaction) {
      applied.transactions.push_back(Transact(
          *transaction, version, value_bytes_max, store, is_awaited, format));
      ++version.index;
    }
    if (i == mutations.size()) break;
    if (i + kPrefetched < mutations.size()) {
      store.Prefetch(mutations[i + kPrefetched].key);
    }
    const auto& [kind, key, value, expires_at] = mutations[i];
    store.BeginWrite();
    applied.existed.push_back(kind == MutationKind::kPut
                                  ? store.Put(key, version, value, expires_at)
                                  : store.Remove(key, version));
    ++version.index;
  }
  return applied;
}

}  // namespace distdb
