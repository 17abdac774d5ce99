#include "core/transfer/tombstone_horizon.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/fields.h"
#include "core/base/knob.h"
#include "core/base/largest.h"
#include "core/bracha/quorum.h"
#include "core/transfer/inquiry.h"
#include "core/transfer/topic.h"
#include "core/transfer/transfer.h"

namespace distdb::transfer {
namespace {

// So many entries are looked at in one go.
constexpr int kEntries = 2'000;

int HoldersNeeded(const Config& config) {
  const bracha::Quorums quorums = bracha::ComputeQuorums(
      MembersOf(config).size(), config.bracha.quorum_policy);
  return quorums.n + quorums.f - quorums.echo + 1;
}

// A node that is alone forgets at once.
bool IsOn(const Config& config) {
  return config.mode == Mode::kBracha && !IsAlone(config) &&
         config.bracha.transfers && config.bracha.forget_interval > 0;
}

// One deleted key stays, whatever it is.
bool HasSomeToForget(const Store& store) {
  return store.entries().size() > store.live_keys() + 1;
}

// What is on disk.
void ReadKept(const Streams& streams, std::vector<Promise>& kept) {
  std::vector<Promise> note;
  if (ReadAll(streams.Note().bytes(), note)) kept = std::move(note);
}

}  // namespace

TombstoneHorizon::TombstoneHorizon(const Config& config)
    : config_(config),
      needed_(HoldersNeeded(config)),
      deadline_(IsOn(config) ? Time(0) : kNever),
      held_(static_cast<size_t>(config.nodes),
            std::vector<Promise>(static_cast<size_t>(config.nodes))),
      later_(static_cast<size_t>(config.nodes)),
      collected_{.floor = Floor(static_cast<size_t>(config.nodes))} {}

void TombstoneHorizon::HandleTick(Time now, Timestamp applied, bool is_whole,
                                  const Transfer& transfer, Streams& streams,
                                  Store& store, Effects& effects) {
  if (now < deadline_) return;
  deadline_ = now + config_.bracha.forget_interval;
  if (!HasSomeToForget(store)) return;
  if (!next_.has_value()) {
    if (is_whole) {
      NoteCaughtUp(applied, transfer, streams);
      Tell(transfer.up(), streams, effects);
    }
    Timestamp end = applied - 1;
    for (const NodeId origin : MembersOf(config_)) {
      end = std::min(end, PromisedBy(origin, streams.Watermark(origin)));
    }
    if (end <= end_) return;
    end_ = end;
    snapshot_ = streams.SnapshotOf().number;
    next_ = "";
    for (const NodeId origin : MembersOf(config_)) {
      Seq& floor = collected_.floor[origin.value()];
      floor =
          std::max(floor, LastBefore(end, origin, streams.Watermark(origin)));
    }
  }
  const bool is_too_soon =
      streams.IsWritingSnapshot() && streams.SnapshotOf().number == snapshot_;
  if (!is_whole || is_too_soon) return;
  next_ = store.DropTombstones(*next_, end_,
                               Lowered(Knob::kDroppedTombstones, kEntries),
                               &collected_.newest);
  if (next_.has_value()) deadline_ = now + config_.bracha.forget_interval / 500;
}

void TombstoneHorizon::NoteCaughtUp(Timestamp applied, const Transfer& transfer,
                                    const Streams& streams) {
  const Floor own = WatermarksOf(streams, config_.nodes);
  Floor told = transfer.Told(streams);
  if (own == told) {
    caught_up_ = applied;
    goal_.clear();
    return;
  }
  // Under load there is always something on its way.
  for (size_t i = 0; i < goal_.size(); ++i) {
    if (own[i] < goal_[i]) return;
  }
  if (!goal_.empty()) caught_up_ = goal_time_;
  goal_ = std::move(told);
  goal_time_ = applied;
}

void TombstoneHorizon::Tell(NodeSet knows, Streams& streams, Effects& effects) {
  ReadKept(streams, kept_);
  for (const NodeId origin : MembersOf(config_)) {
    MaybeReplace(origin, streams);
  }
  std::vector<Promise>& own = held_[config_.self.value()];
  own[config_.self.value()] = {
      streams.KnownOf(config_.self).votes[config_.self.value()], caught_up_};
  std::rotate(told_.begin(), told_.begin() + 1, told_.end());
  told_.back() = caught_up_;
  Payload note = ToPayload(own);
  if (note != streams.Note()) {
    streams.WriteNote(std::move(note), effects);
  }
  if (knows.empty() || kept_.empty()) return;
  effects.send.push_back({knows, MessageWith(kept_, MessageKind::kCompare,
                                             kPromisesNumber, config_)});
}

absl::Status TombstoneHorizon::CheckLog(const Streams& streams) const {
  std::vector<Promise> kept;
  ReadKept(streams, kept);
  if (kept.empty() || kept.size() == held_.size()) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat("the log was written by a cluster of ", kept.size(),
                   ", but the configuration lists ", held_.size(),
                   "; undo the edit of `members`, and use `distdb members add` "
                   "or `remove`"));
}

void TombstoneHorizon::Recover(const Streams& streams) {
  ReadKept(streams, kept_);
  if (!kept_.empty()) held_[config_.self.value()] = kept_;
}

void TombstoneHorizon::HandlePromises(NodeId from, const Message& message,
                                      const Store& store,
                                      const Streams& streams,
                                      Effects& effects) {
  std::vector<Promise> told;
  if (!ReadAll(message.payload.bytes(), told) ||
      told.size() != static_cast<size_t>(config_.nodes)) {
    ReportMalformed(from, message, effects);
    return;
  }
  MaybeReplace(from, streams);
  const Promise& promise = told[from.value()];
  if (promise.time > HeldTo(from)) {
    // This node may have voted for what lies behind it already.
    const Seq voted = streams.KnownOf(config_.self).votes[from.value()];
    const Seq last = std::max(promise.last, voted);
    Promise& later = later_[from.value()];
    // The first one stays, or under load none would ever take a place.
    if (later.time == Timestamp(0) || last <= later.last) {
      later = {last, promise.time};
    }
    MaybeReplace(from, streams);
  }
  held_[from.value()] = std::move(told);
  if (message.kind != MessageKind::kCompare || HasSomeToForget(store)) return;
  ReadKept(streams, kept_);
  if (kept_.empty()) return;
  effects.send.push_back(
      {NodeSet::Of(from),
       MessageWith(kept_, MessageKind::kCompared, kPromisesNumber, config_)});
}

void TombstoneHorizon::MaybeReplace(NodeId origin, const Streams& streams) {
  Promise& held = held_[config_.self.value()][origin.value()];
  Promise& later = later_[origin.value()];
  if (later.time == Timestamp(0)) return;
  if (held.time == Timestamp(0) || streams.Watermark(origin) >= later.last) {
    held = std::exchange(later, {});
  }
}

NodeSet TombstoneHorizon::HeldUpBy(const Streams& streams) const {
  NodeSet nodes;
  for (const NodeId origin : MembersOf(config_)) {
    const Timestamp promised = PromisedBy(origin, streams.Watermark(origin));
    if (promised < told_.front()) nodes.Insert(origin);
  }
  return nodes;
}

void TombstoneHorizon::HandlePeerUp(NodeId peer) {
  for (Promise& promise : held_[peer.value()]) promise = Promise();
}

std::vector<Promise> TombstoneHorizon::PromisesOf(NodeId origin,
                                                  Seq delivered) const {
  std::vector<Promise> promises;
  for (const NodeId node : MembersOf(config_)) {
    const std::vector<Promise>& held =
        node == config_.self ? kept_ : held_[node.value()];
    if (held.empty()) continue;
    const Promise& promise = held[origin.value()];
    if (promise.last <= delivered) promises.push_back(promise);
  }
  return promises;
}

Timestamp TombstoneHorizon::PromisedBy(NodeId origin, Seq delivered) const {
  std::vector<Timestamp> times;
  for (const Promise& promise : PromisesOf(origin, delivered)) {
    times.push_back(promise.time);
  }
  return Largest(std::move(times), needed_);
}

Seq TombstoneHorizon::LastBefore(Timestamp end, NodeId origin,
                                 Seq delivered) const {
  std::vector<Seq> lasts;
  for (const Promise& promise : PromisesOf(origin, delivered)) {
    if (promise.time >= end) lasts.push_back(promise.last);
  }
  const auto count = static_cast<int>(lasts.size());
  // The earliest that enough of them hold it to.
  return count < needed_ ? delivered : Largest(lasts, count - needed_ + 1);
}

}  // namespace distdb::transfer
