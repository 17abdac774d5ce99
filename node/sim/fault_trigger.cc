#include "node/sim/fault_trigger.h"

#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace distdb::node_sim {
namespace {

std::string DescribeEffects(const Effects& effects) {
  std::set<std::string> parts;
  for (const Record& record : effects.persist)
    parts.insert(absl::StrCat("stores ", RecordKindName(record.kind)));
  for (const auto* const all : {&effects.send, &effects.send_after_persist}) {
    for (const Envelope& each : *all)
      parts.insert(absl::StrCat("sends ", MessageKindName(each.message.kind)));
  }
  if (effects.discard_before != Token(0)) parts.insert("discards records");
  return parts.empty() ? "installs a peer's state" : absl::StrJoin(parts, ", ");
}

}  // namespace

Node* FaultTrigger::Await(uint64_t aim, Time deadline) {
  const auto waiter = waiters_.insert(waiters_.end(), Waiter{.aim = aim});
  host_.scheduler().Await(&*waiter, deadline,
                          [&] { return waiter->node != nullptr; });
  const std::vector<Node*> found =
      cluster_.Nodes([&](const Node& each) { return &each == waiter->node; });
  waiters_.erase(waiter);
  return found.empty() ? nullptr : found.front();
}

void FaultTrigger::AfterStep(const Replica& replica, const Event& event,
                             const Effects& effects) {
  // A fault waits for a few seconds only, in which few steps are rare.
  constexpr uint64_t kAmong = 24;
  const Node* const node = cluster_.Find(host_.self());
  if (node == nullptr) return;
  const auto step = rare_steps_.Note(replica.config().self, event, effects);
  if (!step.has_value()) return;
  for (Waiter& waiter : waiters_) {
    if (waiter.node != nullptr || !step->IsSelectedBy(waiter.aim, kAmong))
      continue;
    story_.Tell("fault", absl::StrCat(node->name(), " takes a rare step: it ",
                                      DescribeEffects(effects)));
    waiter.node = node;
    host_.scheduler().Wake(&waiter);
  }
}

}  // namespace distdb::node_sim
