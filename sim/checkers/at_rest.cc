#include "sim/checkers/at_rest.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/fields.h"
#include "core/replica.h"
#include "core/transfer/transfer.h"
#include "core/transfer/vote_recovery.h"
#include "sim/observe/describe.h"

namespace distdb::sim {
namespace {

size_t StateBytes(const Replica& replica) {
  std::string state;
  replica.Save(state);
  // The reports of its peers stay.
  std::string clocks;
  FieldWriter{&clocks}(replica.clocks());
  return state.size() - clocks.size();
}

// What of `use` is more than in `least`, for a person.
std::string Tell(const MemoryUse& use, const MemoryUse& least) {
  for (const MemoryTerm& term : kMemoryTerms) {
    if (use.*term.bytes <= least.*term.bytes) continue;
    return absl::StrCat(use.*term.bytes - least.*term.bytes, " bytes of ",
                        term.name);
  }
  return "nothing";
}

}  // namespace

void AtRest::OnStart(Time, NodeId node, absl::Span<const Record> records) {
  if (least_.has_value() || !records.empty()) return;
  const Replica& replica = *find_replica_(node);
  least_ = replica.Memory();
  if (is_whole_) state_bytes_ = StateBytes(replica);
}

std::optional<NodeId> AtRest::FindBusy() const {
  if (!least_.has_value()) return std::nullopt;
  for (const NodeId node : population().correct) {
    const Replica* replica = find_replica_(node);
    if (replica == nullptr) continue;
    const MemoryUse use = replica->Memory();
    const bool is_at_rest =
        is_whole_ ? IsWithin(use, *least_) && !replica->recall().IsUnderWay() &&
                        replica->transfer().IsAtRest()
                  : use.waiting_writes == 0 && use.waiting_reads == 0;
    if (!is_at_rest) return node;
  }
  return std::nullopt;
}

void AtRest::Finish(Time at) {
  const auto report = [&](NodeId node, absl::string_view what) {
    Report({.property = Property::kMemoryBound,
            .at = at,
            .nodes = NodeSet::Of(node),
            .instance = std::nullopt,
            .what = absl::StrCat("no request is pending, but ", Describe(node),
                                 " still holds ", what)});
  };
  if (const std::optional<NodeId> busy = FindBusy()) {
    return report(*busy, Tell(find_replica_(*busy)->Memory(), *least_));
  }
  if (!is_whole_ || !least_.has_value()) return;
  for (const NodeId node : population().correct) {
    const Replica* replica = find_replica_(node);
    if (replica == nullptr) continue;
    // It asks others for ever, and has some of their answers just now.
    const bracha::Settings& settings = replica->config().bracha;
    if (settings.scrub_interval != 0 || settings.forget_interval != 0) continue;
    const size_t bytes = StateBytes(*replica);
    if (bytes <= state_bytes_) continue;
    return report(node, absl::StrCat(bytes - state_bytes_,
                                     " bytes more than a new replica"));
  }
}

}  // namespace distdb::sim
