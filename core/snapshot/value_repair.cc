#include "core/snapshot/value_repair.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "core/snapshot/value_messages.h"

namespace distdb {
namespace {

constexpr int kDoublingsMax = 6;
constexpr size_t kKeyBytesPerRequest = 512 * 1024;
// A peer's search takes about half of this for each slice of the store.
constexpr Duration kSliceTime = 25 * kMillisecond;

const Store& EmptyStore() {
  static const Store& store = *new Store();
  return store;
}

}  // namespace

ValueRepair::ValueRepair(const Config& config)
    : ValueRepair(config, EmptyStore()) {}

Time ValueRepair::NextDeadline(Time now) const {
  const bool has_work =
      config_.value_log != nullptr &&
      (config_.value_log->HasDamaged() || phase_ != Phase::kIdle);
  return has_work ? std::max(now, due_at_) : kNever;
}

Duration ValueRepair::Patience() const {
  return (5 * config_.resend_interval << doublings_) +
         (phase_ == Phase::kSearching ? slices_ * kSliceTime : 0);
}

Duration ValueRepair::Pause() const {
  return std::min(
      config_.resend_interval << futile_passes_,
      std::max(config_.resend_interval, config_.resend_interval_max));
}

void ValueRepair::Tick(Time now, NodeSet peers, Effects& effects) {
  if (now < NextDeadline(now)) return;
  if (is_asking_) EndRequest(now, /*is_answered=*/false);
  if (!batch_.empty() && (peers & tried_) == peers) {
    batch_.clear();
    if (2 * timeouts_ > tried_.size())
      doublings_ = std::min(doublings_ + 1, kDoublingsMax);
  }
  if (phase_ == Phase::kIdle) BeginPass(now, peers);
  if (phase_ != Phase::kIdle && batch_.empty()) FillBatch(now);
  if (!batch_.empty() && !peers.empty()) Ask(now, peers, effects);
}

void ValueRepair::BeginPass(Time now, NodeSet peers) {
  has_repaired_ = false;
  // This reads them again, since a failure may have passed. A log without room names none.
  if (config_.value_log->Damaged(kWantedValuesMax).empty() || peers.empty())
    return EndPass(now);
  phase_ = Phase::kByKey;
  walk_.emplace();
  slices_ = 0;
}

void ValueRepair::FillBatch(Time now) {
  // The last batch is not durable yet. A full disk drops it, so the wait is bounded.
  if (last_received_.has_value()) {
    const Duration waited = now - asked_at_;
    if (last_received_.is_damaged() && waited < 4 * Patience()) {
      due_at_ = now + std::max(kMillisecond, waited / 8);
      return;
    }
    has_repaired_ |= !std::exchange(last_received_, {}).is_damaged();
  }
  tried_ = {};
  timeouts_ = 0;
  if (walk_.has_value() && queue_.size() < kWantedValuesMax) {
    ++slices_;
    const auto note = [this](absl::string_view key, Revision, Value value) {
      if (value.is_damaged())
        queue_.push_back({std::move(value), std::string(key)});
    };
    if (!walk_->NextWithKeys(store_, note)) return;
    walk_.reset();
  }
  if (queue_.empty()) {
    if (has_repaired_ || phase_ == Phase::kSearching) return EndPass(now);
    phase_ = Phase::kSearching;
    for (const Value& value : config_.value_log->Damaged(kWantedValuesMax))
      batch_.emplace(value.digest(), Wanted{value});
  }
  for (size_t bytes = 0, key_bytes = 0;
       !queue_.empty() && batch_.size() < kWantedValuesMax &&
       bytes < batch_bytes_max_ && key_bytes < kKeyBytesPerRequest;
       queue_.pop_front()) {
    const Wanted& next = queue_.front();
    if (!next.value.is_damaged()) continue;
    bytes += next.value.size();
    key_bytes += next.key.size();
    batch_.emplace(next.value.digest(), next);
  }
}

void ValueRepair::EndPass(Time now) {
  phase_ = Phase::kIdle;
  const bool is_futile = !has_repaired_ && config_.value_log->HasDamaged();
  futile_passes_ = is_futile ? std::min(futile_passes_ + 1, kDoublingsMax) : 0;
  due_at_ = now + Pause();
}

void ValueRepair::Ask(Time now, NodeSet peers, Effects& effects) {
  const NodeSet untried =
      peers.Where([this](NodeId peer) { return !tried_.Contains(peer); });
  const NodeSet later =
      untried.Where([this](NodeId peer) { return peer >= source_; });
  source_ = *(later.empty() ? untried : later).begin();
  tried_.Insert(source_);
  is_asking_ = true;
  asked_at_ = now;
  due_at_ = now + Patience();
  std::set<Digest> digests;
  KeyedDigests keyed;
  for (const auto& [digest, wanted] : batch_) {
    if (digests.insert(digest).second) keyed.emplace_back(digest, wanted.key);
  }
  effects.send.push_back(
      {NodeSet::Of(source_), phase_ == Phase::kByKey
                                 ? WantByKeyMessage(config_, keyed)
                                 : WantMessage(config_, {}, digests)});
}

void ValueRepair::EndRequest(Time now, bool is_answered) {
  is_asking_ = false;
  due_at_ = now;
  if (phase_ != Phase::kByKey) return;
  if (!is_answered) ++timeouts_;
  if (is_answered && now - asked_at_ < Patience() / 2) {
    if (!batch_.empty()) return;
    if (doublings_ == 0)
      batch_bytes_max_ = std::min(2 * batch_bytes_max_, kWantedBytesMax);
    doublings_ = std::max(doublings_ - 1, 0);
  } else {
    batch_bytes_max_ = std::max(batch_bytes_max_ / 2, kBatchBytesMin);
    source_ = NodeId(source_.value() + 1);
  }
}

void ValueRepair::HandleValues(Time now, NodeId from, const Message& message) {
  if (batch_.empty()) return;
  const size_t before = batch_.size();
  for (const absl::string_view bytes : ReadValues(message.payload.bytes())) {
    const auto [begin, end] =
        batch_.equal_range(DigestOfValue(*config_.digester, bytes));
    for (auto it = begin; it != end; ++it) {
      last_received_ = it->second.value;
      config_.value_log->Repair(last_received_, bytes);
    }
    batch_.erase(begin, end);
  }
  if (!is_asking_) return;
  const bool has_no_more =
      phase_ == Phase::kByKey && from == source_ && message.payload.size() == 0;
  if (batch_.empty() || has_no_more)
    return EndRequest(now, /*is_answered=*/true);
  // A Byzantine peer could trickle values.
  if (batch_.size() < before)
    due_at_ = std::min(now + Patience(), asked_at_ + 4 * Patience());
}

}  // namespace distdb
