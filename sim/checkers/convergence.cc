#include "sim/checkers/convergence.h"

#include "absl/strings/str_cat.h"
#include "core/replica.h"
#include "sim/checkers/same_stores.h"
#include "sim/observe/describe.h"

namespace distdb::sim {
namespace {

bool HaveEqualWatermarks(const Replica& a, const Replica& b) {
  for (const NodeId origin : NodeSet::FirstN(a.config().nodes)) {
    if (a.Watermark(origin) != b.Watermark(origin)) return false;
  }
  return true;
}

}  // namespace

void Convergence::Finish(Time at) {
  const Timestamp forgotten =
      ForgottenByAny(population().honest, find_replica_);
  const Replica* first = nullptr;
  for (const NodeId node : population().correct) {
    const Replica* replica = find_replica_(node);
    if (replica == nullptr || replica->IsApplying()) continue;
    if (first == nullptr) {
      first = replica;
      continue;
    }
    if (!HaveEqualWatermarks(*first, *replica) ||
        HoldTheSame(first->store(), replica->store(), forgotten)) {
      continue;
    }
    const NodeId other = first->config().self;
    Report({.property = Property::kConvergence,
            .at = at,
            .nodes = NodeSet::Of(node).With(other),
            .instance = std::nullopt,
            .what = absl::StrCat(
                Describe(other), " and ", Describe(node),
                " have delivered the same writes, but their stores differ")});
    return;
  }
}

}  // namespace distdb::sim
