#include "sim/adversary/coalition.h"

#include "sim/adversary/bracha/false_answers.h"
#include "sim/adversary/bracha/false_deliveries.h"
#include "sim/adversary/bracha/false_watermarks.h"
#include "sim/adversary/bracha/flood.h"
#include "sim/adversary/bracha/forgery.h"
#include "sim/adversary/bracha/other_story.h"
#include "sim/adversary/bracha/storyteller.h"
#include "sim/adversary/mutation.h"
#include "sim/adversary/ordered/traitors.h"
#include "sim/adversary/replay.h"
#include "sim/adversary/twins.h"

namespace distdb::sim {

template <typename T, typename... Arguments>
T* Coalition::Add(Arguments... arguments) {
  adversaries_.push_back(std::make_unique<T>(&stage_, arguments...));
  return static_cast<T*>(adversaries_.back().get());
}

Coalition::Coalition(const Plan* plan, Chooser* chooser,
                     const Digester* digester, FaultCounters* faults)
    : stage_(plan, chooser, digester, faults), schemes_(&stage_) {
  if (plan->liars.empty() || !plan->liars_improvise) return;
  const AdversarySet& has = plan->adversaries;
  if (plan->HasTraitors()) {
    players_ = std::make_unique<Traitors>(&stage_);
    played_ = plan->liars;
  } else if (DeclarationOf(plan->config.mode) == nullptr) {
    AddLiesOfStreams();
  }
  if (has.Has(AdversaryName::kReplay)) Add<Replay>();
  if (has.Has(AdversaryName::kFlood)) Add<Flood>();
  if (has.Has(AdversaryName::kMutation)) Add<Mutation>();
  if (!plan->Twins().empty()) {
    played_ = plan->Twins();
    players_ = std::make_unique<Twins>(&stage_, played_);
  }
  if (has.Has(AdversaryName::kScheduler)) scheduler_.emplace(&stage_);
}

Coalition::~Coalition() = default;

void Coalition::AddLiesOfStreams() {
  const AdversarySet& has = stage_.plan().adversaries;
  // These four are how a liar seems to take part; what of it is a lie depends
  // on the adversaries.
  Storyteller* storyteller = Add<Storyteller>(&schemes_);
  Add<FalseWatermarks>();
  answers_ = Add<FalseAnswers>(&schemes_);
  Add<OtherStory>(&schemes_, storyteller);
  if (has.Has(AdversaryName::kForgery)) Add<Forgery>(&schemes_);
  if (has.Has(AdversaryName::kFalseDeliveries)) {
    Add<FalseDeliveries>(&schemes_);
  }
}

void Coalition::HandleTurn(Time now, NodeId liar) {
  if (played_.Contains(liar)) players_->HandleTurn(now, liar);
  if (!stage_.liars().Contains(liar)) return;
  for (const auto& adversary : adversaries_) adversary->HandleTurn(liar);
}

void Coalition::HandleMessage(Time now, NodeId liar, NodeId from,
                              const Message& message) {
  if (!stage_.Hear(now, liar, from, message)) return;
  if (played_.Contains(liar)) players_->HandleMessage(now, liar, from, message);
  if (!stage_.liars().Contains(liar)) return;
  // A question about the store is about no instance.
  if (message.kind == MessageKind::kCompare ||
      message.kind == MessageKind::kCompared) {
    if (answers_ != nullptr) answers_->HandleMessage(liar, from, message);
    return;
  }
  stage_.Remember(message);
  for (const auto& adversary : adversaries_) {
    adversary->HandleMessage(liar, from, message);
  }
}

void Coalition::HandlePeerUp(Time now, NodeId liar, NodeId peer,
                             uint64_t channel) {
  if (played_.Contains(liar)) players_->HandlePeerUp(now, liar, peer);
  if (!stage_.liars().Contains(liar)) return;
  for (const auto& adversary : adversaries_) {
    adversary->HandlePeerUp(liar, peer, channel);
  }
}

void Coalition::HandlePeerDown(Time now, NodeId liar, NodeId peer) {
  if (played_.Contains(liar)) players_->HandlePeerDown(now, liar, peer);
}

void Coalition::HandleWake(Time now) {
  if (players_ != nullptr) players_->HandleWake(now);
}

Time Coalition::wake_at() const {
  return players_ != nullptr ? players_->wake_at() : kNever;
}

DelayPicker* Coalition::delay_picker() {
  return scheduler_.has_value() ? &*scheduler_ : nullptr;
}

}  // namespace distdb::sim
