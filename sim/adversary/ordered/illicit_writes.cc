#include "sim/adversary/ordered/illicit_writes.h"

#include <cstdint>
#include <string>
#include <vector>

#include "core/etcd/apply.h"
#include "core/ordered/forged_log.h"
#include "core/store/batch.h"

namespace distdb::sim {
namespace {

constexpr uint64_t kIllicitKinds = 10;

std::string IllicitBatch(const Replica& replica, uint64_t kind, int faults) {
  if (kind < 3) return ordered::FalseTick(replica.store(), faults + 1);
  if (kind == 3) return ordered::FalseTick(replica.store(), 1);
  if (kind == 4) return EmptyBatch(kClocksEnd);
  Operation operation = etcd::AsOperation(etcd::ExtendLeases{kExpiryMax});
  // Without grants these would be legal.
  if (replica.grants() != nullptr) {
    if (kind == 6) operation = {.kind = OperationKind::kFlush};
    if (kind == 7)
      operation = {.kind = OperationKind::kSet, .key = "k0", .value = "forged"};
    if (kind == 8)
      operation =
          etcd::AsOperation(etcd::DeleteRange{{"c", std::string(1, '\0')}});
    if (kind == 9) operation = etcd::AsOperation(etcd::LeaseRevoke{1});
  }
  return ordered::BatchWith(operation);
}

}  // namespace

std::vector<Message> IllicitWrite(const Replica& replica, uint64_t which) {
  ordered::ForgedLog log(replica.replicator(), replica.config().self);
  const bool leaves_gap = which / kIllicitKinds % 8 == 7;
  log.Append(IllicitBatch(replica, which % kIllicitKinds,
                          ordered::Quorums(replica.Voters()).faults),
             leaves_gap ? 1'000 : 0);
  if (!log.IsLeading() || leaves_gap) return {log.AsProposal()};
  return {log.AsProposal(), log.AsOrder(), log.AsSeal()};
}

}  // namespace distdb::sim
