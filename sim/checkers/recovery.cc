#include "sim/checkers/recovery.h"

#include "absl/strings/str_cat.h"
#include "sim/checkers/same_stores.h"
#include "sim/observe/describe.h"

namespace distdb::sim {

std::optional<std::string> Recovery::Lacks(NodeId node,
                                           const Replica& whole) const {
  const Replica* const replica = find_replica_(node);
  if (replica == nullptr) return "it is down";
  for (const NodeId origin : NodeSet::FirstN(population().nodes)) {
    const Seq has = replica->Watermark(origin);
    if (has >= whole.Watermark(origin)) continue;
    const bool has_log = replica->replicator().Leads().has_value();
    return absl::StrCat(has_log ? "it has applied " : "it has delivered ",
                        Describe(origin), has_log ? "'s writes" : "'s stream",
                        " up to ", has.value(), ", and other nodes up to ",
                        whole.Watermark(origin).value());
  }
  const Seq own = replica->Watermark(node) + 1;
  if (population().correct.size() + 1 == population().nodes &&
      replica->replicator().NextOwn() > own) {
    return absl::StrCat("its own write ", own.value(), " is not delivered");
  }
  if (replica->IsApplying() || whole.IsApplying())
    return "it is still applying";
  if (!HoldTheSame(
          replica->store(), whole.store(),
          ForgottenByAny(population().honest.With(node), find_replica_))) {
    return "its store differs";
  }
  // Else one less may fail, for ever.
  const Replicator& replicator = replica->replicator();
  if (replicator.Leads().has_value() && !replicator.Counts(node)) {
    return "it has not been readmitted";
  }
  return std::nullopt;
}

std::optional<std::string> Recovery::FindLacking(NodeId& node) const {
  for (const NodeId each : forgetful_) {
    node = each;
    // With all of them: where a clock is ahead, a key that expires has ended, and
    // whatever the node holds of it would pass.
    for (const NodeId correct : population().correct.Without(node)) {
      const Replica* const whole = find_replica_(correct);
      if (whole == nullptr) continue;
      std::optional<std::string> lacks = Lacks(each, *whole);
      if (lacks.has_value()) return lacks;
    }
  }
  return std::nullopt;
}

bool Recovery::IsSettled() const {
  NodeId node;
  return healed_ && !FindLacking(node).has_value();
}

void Recovery::Finish(Time at) {
  NodeId node;
  const std::optional<std::string> lacks = FindLacking(node);
  if (!lacks.has_value()) return;
  Report({.property = Property::kRecovery,
          .at = at,
          .nodes = NodeSet::Of(node),
          .instance = std::nullopt,
          .what = absl::StrCat(
              Describe(node), " lost its disk and never recovered: ", *lacks)});
}

}  // namespace distdb::sim
