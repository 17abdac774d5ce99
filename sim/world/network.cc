#include "sim/world/network.h"

#include <algorithm>
#include <cstddef>

#include "sim/plan/held_link.h"
#include "sim/world/message_size.h"

namespace distdb::sim {

Network::Network(const Plan* plan, Chooser* chooser, FaultCounters* faults)
    : plan_(plan),
      nodes_(static_cast<size_t>(plan->nodes())),
      chooser_(chooser),
      faults_(faults),
      busy_until_(plan->network.byte_time.size()),
      last_arrival_(plan->network.link_delay.size()),
      rules_(&plan->rules) {
  NoteIfPlain();
}

void Network::NoteIfPlain() {
  const NetworkPlan& network = plan_->network;
  const bool is_faultless =
      healed_ ||
      (network.byte_time.empty() && network.slow_by.empty() &&
       !network.by_priority && network.loss_per_mille == 0 &&
       network.corrupt_per_mille == 0 && network.duplicate_per_mille == 0);
  is_plain_ = is_faultless && plan_->rules.empty() && picker_ == nullptr &&
              network.delay_shape.empty();
}

Arrivals Network::ArrivalsBy(const Rule& rule, Time now, size_t link) const {
  Arrivals arrivals;
  if (rule.lost) {
    faults_->Count(FaultName::kLoss);
    return arrivals;
  }
  const Time calm = now + plan_->network.link_delay[link];
  const auto at = [&](const std::optional<Time>& moment) {
    return moment.has_value() && *moment > now ? *moment : calm + rule.delay;
  };
  if (rule.again.has_value()) faults_->Count(FaultName::kLateDuplicate);
  if (HoldsLink(rule) && now < *rule.arrives)
    faults_->Count(FaultName::kHeldLink);
  arrivals.copies =
      rule.again.has_value() ? 2 : std::min(rule.copies, uint32_t{2});
  arrivals.at[0] = at(rule.arrives);
  arrivals.at[1] = rule.again.has_value() ? at(rule.again) : arrivals.at[0];
  return arrivals;
}

std::optional<Time> Network::Leave(Time now, size_t link,
                                   const Message& message) {
  const std::vector<Duration>& byte_time = plan_->network.byte_time;
  Time& busy_until = busy_until_[link];
  if (busy_until > now) {
    if (busy_until - now > plan_->network.backlog_max) return std::nullopt;
    faults_->Count(FaultName::kBusyLink);
  }
  const auto size = static_cast<Duration>(MessageSize(message));
  busy_until = std::max(busy_until, now) + size * byte_time[link];
  return busy_until;
}

void Network::Heal() {
  healed_ = true;
  NoteIfPlain();
}

}  // namespace distdb::sim
