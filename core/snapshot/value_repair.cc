#include "core/snapshot/value_repair.h"

#include <algorithm>
#include <set>

#include "core/snapshot/value_messages.h"
#include "core/store/value_factory.h"

namespace distdb {

Time ValueRepair::NextDeadline(Time now) const {
  const bool has_work = config_.value_log != nullptr &&
                        (config_.value_log->HasDamaged() || !wanted_.empty());
  return has_work ? std::max(now, ask_at_) : kNever;
}

void ValueRepair::Tick(Time now, NodeSet peers, Effects& effects) {
  if (now < NextDeadline(now)) return;
  wanted_.clear();
  std::set<Digest> digests;
  for (const Value& value : config_.value_log->Damaged(kWantedValuesMax)) {
    digests.insert(value.digest());
    wanted_.emplace(value.digest(), value);
  }
  if (digests.empty()) {
    pause_ = 0;
    return;
  }
  const NodeSet later =
      peers.Where([this](NodeId peer) { return peer > asked_; });
  pause_ = std::clamp(
      later.empty() ? 2 * pause_ : pause_, config_.resend_interval,
      std::max(config_.resend_interval, config_.resend_interval_max));
  asked_at_ = now;
  ask_at_ = now + pause_;
  if (peers.empty()) return;
  asked_ = *(later.empty() ? peers : later).begin();
  effects.send.push_back(
      {NodeSet::Of(asked_), WantMessage(config_, {}, digests)});
}

void ValueRepair::HandleValues(Time now, const Message& message) {
  if (wanted_.empty()) return;
  for (const absl::string_view bytes : ReadValues(message.payload.bytes())) {
    const auto [begin, end] =
        wanted_.equal_range(DigestOfValue(*config_.digester, bytes));
    if (begin == end) continue;
    for (auto it = begin; it != end; ++it)
      config_.value_log->Repair(it->second, bytes);
    wanted_.erase(begin, end);
    pause_ = 0;
    // A Byzantine peer could trickle values.
    constexpr int kIntervalsPerPeer = 20;
    ask_at_ = std::min(now + config_.resend_interval,
                       asked_at_ + kIntervalsPerPeer * config_.resend_interval);
  }
}

}  // namespace distdb
