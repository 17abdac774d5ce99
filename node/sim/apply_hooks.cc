#include "node/sim/apply_hooks.h"

#include <algorithm>
#include <utility>

#include "core/apply/ordered_batch.h"
#include "core/store/history.h"
#include "node/sim/explorers.h"

namespace distdb::node_sim {
namespace {

constexpr Duration kSliceTimeMax = 10 * kMillisecond;
constexpr Duration kLongPause = 150 * kMillisecond;

ApplyHooks* apply_hooks = nullptr;

uint64_t CountChanges(const Store& store) {
  return store.history() == nullptr ? 0 : store.history()->end();
}

}  // namespace

ApplyHooks::ApplyHooks(const Plan& plan, const Cluster& cluster,
                       OnEntry on_entry, Story* story)
    : plan_(plan),
      cluster_(cluster),
      on_entry_(std::move(on_entry)),
      story_(*story),
      dice_(Dice(plan.seed).For("slices")) {
  apply_hooks = this;
}

ApplyHooks::~ApplyHooks() { apply_hooks = nullptr; }

void ApplyHooks::Show(const std::vector<Delivery>& entries) const {
  for (const Delivery& entry : entries) on_entry_(entry);
}

void ApplyHooks::BeginEntry(const Store& store, Slicer& slicer) {
  entry_ = {&host::Host::Current()->self(), &store, CountChanges(store)};
  if (plan_.apply_bytes == 0) return;
  slicer.budget() = std::min<size_t>(
      slicer.budget(),
      dice_.OneIn(16) ? 0 : 1 + dice_.Below(plan_.apply_bytes));
}

bool ApplyHooks::Advance(const ApplyLoop& loop, bool ends_turn,
                         absl::FunctionRef<bool(bool ends_turn)> advance) {
  host::Host& host = *host::Host::Current();
  const bool is_held = held_ == &host.self() && host.now() < held_until_;
  if (plan_.apply_bytes > 0 && ends_turn && loop.is_busy() &&
      !loop.awaits_repair() && (is_held || !dice_.OneIn(3))) {
    host.Sleep(dice_.Within(kSliceTimeMax));
    ends_turn = false;
  }
  entry_.reset();
  const bool has_finished = advance(ends_turn);
  // Another process may have run while this one read its disk.
  if (loop.is_busy() && entry_.has_value() && entry_->process == &host.self()) {
    story_.Count(Act::kPausedWrite);
    if (CountChanges(*entry_->store) > entry_->changes)
      story_.Count(Act::kHalfAppliedWrite);
    MaybeSendReader();
  }
  return has_finished;
}

void ApplyHooks::MaybeSendReader() {
  host::Host& host = *host::Host::Current();
  const Node* const node = cluster_.Find(host.self());
  if (plan_.apply_bytes == 0 || node == nullptr || !node->serves ||
      host.now() > plan_.heals_at || host.now() < held_until_ + kSecond)
    return;
  held_ = &host.self();
  held_until_ = host.now() + kLongPause;
  host.Spawn(cluster_.operator_machine(), "reader",
             [access = node->access, seed = dice_.Next()] {
               ReadLocally(Dice(seed), access);
               return 0;
             });
}

// A member function takes its object as the first argument.
using ReplayFunction = void(ApplyLoop*, std::vector<Delivery>);
using AdvanceFunction = bool(ApplyLoop*, Time, bool, Effects&);
using ApplyFunction = Sliced<Applied>(const InstanceId&, uint64_t,
                                      const BatchView&, size_t, Store&,
                                      etcd::AnswerKeys, uint32_t,
                                      const Members*, const ValueFactory*,
                                      Slicer&);
ReplayFunction RealReplay asm("__real_" DISTDB_REPLAY_SYMBOL);
ReplayFunction WrappedReplay asm("__wrap_" DISTDB_REPLAY_SYMBOL);
AdvanceFunction RealAdvance asm("__real_" DISTDB_ADVANCE_SYMBOL);
AdvanceFunction WrappedAdvance asm("__wrap_" DISTDB_ADVANCE_SYMBOL);
ApplyFunction RealApply asm("__real_" DISTDB_APPLY_SYMBOL);
ApplyFunction WrappedApply asm("__wrap_" DISTDB_APPLY_SYMBOL);

void WrappedReplay(ApplyLoop* loop, std::vector<Delivery> delivered) {
  if (apply_hooks != nullptr) apply_hooks->Show(delivered);
  RealReplay(loop, std::move(delivered));
}

bool WrappedAdvance(ApplyLoop* loop, Time now, bool ends_turn,
                    Effects& effects) {
  const auto advance = [&](bool ends) {
    return RealAdvance(loop, now, ends, effects);
  };
  if (apply_hooks == nullptr) return advance(ends_turn);
  apply_hooks->Show(effects.delivered);
  return apply_hooks->Advance(*loop, ends_turn, advance);
}

Sliced<Applied> WrappedApply(const InstanceId& instance, uint64_t position,
                             const BatchView& batch, size_t value_bytes_max,
                             Store& store, etcd::AnswerKeys keys,
                             uint32_t format, const Members* configuration,
                             const ValueFactory* values, Slicer& slicer) {
  if (apply_hooks != nullptr) apply_hooks->BeginEntry(store, slicer);
  return RealApply(instance, position, batch, value_bytes_max, store, keys,
                   format, configuration, values, slicer);
}

}  // namespace distdb::node_sim
