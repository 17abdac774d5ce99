#include "sim/checkers/ordered/safe_logs.h"

#include <algorithm>
#include <map>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"
#include "absl/types/span.h"

namespace distdb::sim {

bool IsSafeBySpecification(
    const ordered::Quorums& quorums,
    absl::Span<const ordered::Witness> witnesses,
    absl::FunctionRef<bool(const ordered::Place&)> log_contains) {
  struct Support {
    NodeSet accepted;
    NodeSet locked;
  };
  ordered::View latest = 0;
  NodeSet counted;
  for (const ordered::Witness& witness : witnesses) {
    latest = std::max(latest, witness.view);
    if (log_contains(witness.base)) counted.Insert(witness.node);
  }
  std::map<ordered::Index, std::map<Digest, Support>> named;
  bool has_initial_log = false;
  ordered::Index signed_part = 0;
  for (const ordered::Witness& witness : witnesses) {
    if (witness.view != latest) continue;
    has_initial_log = has_initial_log || log_contains(witness.begun);
    if (log_contains(witness.ordered))
      signed_part = std::max(signed_part, witness.ordered.index);
    ordered::Index index = witness.base.index;
    for (const Digest& digest : witness.accepted) {
      Support& support = named[++index][digest];
      support.accepted.Insert(witness.node);
      if (witness.locked >= index) support.locked.Insert(witness.node);
    }
  }
  bool has_equivocated = false;
  std::vector<Support> outside(
      1);  // The first stands for the entries that nobody names.
  for (const auto& [index, entries] : named) {
    has_equivocated = has_equivocated || entries.size() > 1;
    for (const auto& [digest, support] : entries) {
      if (log_contains({index, digest})) continue;
      outside.push_back(support);
      has_equivocated = has_equivocated || index <= signed_part;
    }
  }
  if (has_equivocated) counted.Erase(quorums.LeaderOf(latest));
  const int doubt = quorums.nodes - counted.size() + quorums.faults -
                    (has_equivocated ? 1 : 0);
  return has_initial_log &&
         absl::c_none_of(outside, [&](const Support& support) {
           return (support.accepted & counted).size() + doubt >=
                      quorums.decides ||
                  (quorums.faults > 1 &&
                   (support.locked & counted).size() + doubt >= quorums.most);
         });
}

}  // namespace distdb::sim
