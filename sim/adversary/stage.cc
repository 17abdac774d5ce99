#include "sim/adversary/stage.h"

#include "absl/strings/str_cat.h"
#include "core/base/check.h"

namespace distdb::sim {
namespace {

// From no delay at all to 200 ms, most of them short.
Duration LieDelay(uint64_t answer) {
  constexpr Duration kUnits[] = {0, kMicrosecond, 20 * kMicrosecond,
                                 200 * kMicrosecond};
  return kUnits[answer / 1000] * static_cast<Duration>(answer % 1000);
}
constexpr uint64_t kLieDelays = 4000;

}  // namespace

Stage::Stage(const Plan* plan, Chooser* chooser, const Digester* digester,
             FaultCounters* faults)
    : plan_(plan),
      chooser_(chooser),
      digester_(digester),
      faults_(faults),
      liars_(plan->liars),
      victims_(plan->Honest()) {
  for (const NodeId twin : plan->Twins()) liars_.Erase(twin);
  if (plan->tampers && plan->liars_improvise) {
    tamperer_ = std::make_unique<Tamperer>(plan, chooser, digester, faults);
    digester_ = tamperer_->digester();
  }
}

Digest Stage::MadeUpDigest(const InstanceId& id, uint64_t number) const {
  return digester_->Compute(id, absl::StrCat("nobody said this ", number));
}

About Stage::Again(About about) {
  about.occurrence = 0;
  about.occurrence = occurrences_.Count(FingerprintOf(about));
  return about;
}

About Stage::AboutHeard(Decision decision, NodeId liar, NodeId from,
                        const Message& heard) {
  return Again({.decision = decision,
                .from = liar,
                .to = from,
                .message = heard.kind,
                .instance = heard.instance});
}

NodeId Stage::ChooseNode(const About& about, NodeSet nodes) {
  uint64_t turn = Choose(about, static_cast<uint64_t>(nodes.size()));
  for (const NodeId node : nodes) {
    if (turn-- == 0) return node;
  }
  DISTDB_CHECK(false, "a choice is among the nodes");
  return kNobody;
}

void Stage::Say(const About& about, NodeId liar, NodeId to,
                const Message& message) {
  SayAfter(LieDelay(Choose(about, kLieDelays)), liar, to, message);
}

void Stage::SayAfter(Duration after, NodeId liar, NodeId to,
                     const Message& message, const Message* original) {
  Remember(message);
  const Message& truth = original != nullptr ? *original : message;
  const auto say = [&](const Message& sent) {
    said_.push_back({liar, to, after, sent});
    if (sent.kind == truth.kind && sent != truth) said_.back().original = truth;
  };
  if (tamperer_ == nullptr) return say(message);
  for (const Message& sent : tamperer_->Send(liar, to, message)) say(sent);
}

bool Stage::Hear(Time now, NodeId liar, NodeId from, const Message& message) {
  if (tamperer_ == nullptr || !plan_->Replicas().Contains(from)) return true;
  const Tamperer::Reaction reaction =
      tamperer_->Receive(now, liar, from, message);
  for (const NodeId to : reaction.to) {
    for (const Message& sent : reaction.messages)
      said_.push_back({liar, to, 0, sent});
  }
  return !reaction.is_ignored;
}

void Stage::Overhear(Time now, NodeSet to, const Message& message) {
  for (const NodeId liar : plan_->liars) {
    if (to.Contains(liar)) continue;  // Hear gets it.
    for (const NodeId node : (to & plan_->Replicas())) {
      for (const Message& sent : tamperer_->Overhear(now, liar, node, message))
        said_.push_back({liar, node, 0, sent});
    }
  }
}

void Stage::Remember(const Message& message) {
  if (Hardness(AdversaryName::kReplay) == 0) return;
  if (old_.size() < kHistoryMax) return old_.push_back(message);
  if (recent_.size() < kHistoryMax) return recent_.push_back(message);
  recent_[next_recent_++ % kHistoryMax] = message;
}

}  // namespace distdb::sim
