#include "core/space/growth.h"

#include <algorithm>
#include <cstdint>
#include <variant>

#include "core/etcd/apply.h"
#include "core/modes.h"
#include "core/store/entry_codec.h"

namespace distdb::space {
namespace {

int64_t TombstoneBytes(const Write& deletes, const Store& store) {
  int64_t bytes = 0;
  for (const Mutation& each : deletes.mutations) {
    const EntryPtr entry = store.Peek(each.key);
    bytes += entry == nullptr
                 ? static_cast<int64_t>(kEntryBytesMin + each.key.size())
                 : -static_cast<int64_t>(entry->value.size());
  }
  return bytes;
}

bool GrantsLease(const Operation& operation) {
  etcd::Request request;
  return operation.kind == OperationKind::kEtcd &&
         etcd::DecodeInPlace(operation.value, request) &&
         std::holds_alternative<etcd::LeaseGrant>(request);
}

int64_t GrowthOf(const Command& write, const Replica& replica) {
  if (const auto* const transaction = std::get_if<Transaction>(&write))
    return int64_t{Replica::kLeaseBytes} *
           std::ranges::count_if(transaction->operations, GrantsLease);
  const bool has_log =
      (RowOf(replica.config().mode).commands & kMayTransact) != 0;
  return has_log ? 0 : TombstoneBytes(std::get<Write>(write), replica.store());
}

}  // namespace

bool AdmitsGrowth(const Budget& budget, const Command& write,
                  const Replica& replica) {
  if (!budget.IsShort()) return true;
  const int64_t growth = GrowthOf(write, replica);
  return growth <= 0 ||
         budget.floor_bytes() + budget.BytesAboveFloor() >=
             budget.reserve_bytes() +
                 Budget::CostOf(0, static_cast<uint64_t>(growth));
}

}  // namespace distdb::space
