// The corners of the modes with a leader, which the other draws seldom reach.

#include <algorithm>
#include <cstdint>
#include <iterator>

#include "sim/plan/draw_faults.h"
#include "sim/plan/latency.h"

namespace distdb::sim {
namespace {

// Each keeps its default in most seeds.
void DrawLimits(Drawer& draw) {
  Config& config = draw.plan.config;
  uint64_t occurrence = 0;
  const auto lower = [&](auto& limit, std::initializer_list<uint32_t> values) {
    const uint64_t answer =
        draw.Choose(Decision::kOrderedLimit, 3 * values.size(), occurrence++);
    if (answer >= 2 * values.size())
      limit = values.begin()[answer % values.size()];
  };
  lower(config.retained_bytes_max, {1, 2'000});
  if (config.mode != Mode::kOrdered) return;
  lower(config.ordered.uncommitted_entries, {1, 2, 4, 16});
  lower(config.ordered.fetch_bytes, {1, 500});
  lower(config.ordered.kept_digests, {0, 4});
  lower(config.ordered.queued_votes, {1, 2, 8});
}

// All messages of a kind are lost, on all links or at one node. So a protocol repeats
// one of its phases, and never completes it.
void DrawLostKinds(Drawer& draw) {
  using enum MessageKind;
  static constexpr MessageKind kOfRaft[] = {kVote,   kVoted,    kPropose,
                                            kAppend, kAppended, kHeartbeat,
                                            kHeard,  kReadAt,   kPart};
  static constexpr MessageKind kOfOrdered[] = {kOrder,  kSeal,   kAccept,
                                               kAccept, kAccept, kLeft,
                                               kChoice, kSafe,   kPropose};
  const auto& kinds =
      draw.plan.config.mode == Mode::kRaft ? kOfRaft : kOfOrdered;
  uint64_t occurrence = 0;
  const auto choose = [&](uint64_t n) {
    return draw.Choose(Decision::kLostKind, n, occurrence++);
  };
  for (uint64_t count = choose(6); count > 3; --count) {
    Rule rule{.message = kinds[choose(std::size(kinds))]};
    if (choose(2) == 1)
      rule.to = draw.AnyNode(Decision::kLostKind, occurrence++);
    const Duration from =
        draw.TimeBelow(Decision::kLostKind, occurrence++, draw.active / 2);
    const Duration length =
        draw.TimeBelow(Decision::kLostKind, occurrence++, draw.active);
    rule.from_time = Time(from);
    rule.to_time = Time(std::min(from + length, draw.active));
    // Or they come many rounds late.
    rule.lost = choose(4) < 3;
    if (!rule.lost) rule.delay = 4 * draw.plan.config.raft.election_timeout;
    draw.plan.rules.push_back(rule);
  }
}

// As in a deployment, the timeout is far above the latency. That leaves room for a leader whose
// only fault is that it is slow.
void DrawSlowLeader(Drawer& draw) {
  Plan& plan = draw.plan;
  const Duration timeout =
      std::max(plan.config.raft.election_timeout, 64 * UsualLatency(plan));
  if (plan.tampers || timeout > 2 * kSecond ||
      draw.Choose(Decision::kByzantineLeader, 2, 1) == 0)
    return;
  plan.config.raft.election_timeout = timeout;
  plan.config.raft.heartbeat_interval = timeout / 5;
  plan.adversaries = AdversarySet();
  plan.adversaries.Set(AdversaryName::kScheduler, AdversarySet::kHardest);
}

// The operator hands the leadership to a Byzantine node again and again, lastly as the
// faults have healed.
void DrawByzantineLeaders(Drawer& draw) {
  constexpr int64_t kMany = 8;
  Plan& plan = draw.plan;
  if (plan.liars.empty() || plan.config.mode != Mode::kOrdered) return;
  const int64_t count = draw.OneOf(Decision::kByzantineLeader,
                                   {0, 0, 0, 0, 0, 1, 1, 1, 2, kMany});
  if (count == 1) DrawSlowLeader(draw);
  if (count == kMany && draw.is_quiet) {
    // No view commits anything, so that each inherits the window of the last.
    plan.rules.push_back({.message = MessageKind::kAccept,
                          .from_time = Time(draw.active / kMany),
                          .to_time = plan.heal_at,
                          .lost = true});
    uint32_t& window = plan.config.ordered.uncommitted_entries;
    if (window == OrderedLimits().uncommitted_entries) window = 1;
  }
  for (int64_t i = 1; i <= count; ++i) {
    for (const NodeId node : plan.Replicas()) {
      draw.Act(draw.active / count * i + plan.final_writes_after,
               HandOver{*plan.liars.begin(), node});
    }
  }
}

// Nodes restart many times, each at a moment at which it writes.
void DrawCrashLoop(Drawer& draw) {
  if (draw.Choose(Decision::kCrashLoop, 8) < 7) return;
  CrashPlan& crash = draw.plan.crash;
  crash.count_max = 30;
  crash.at_fsync_per_mille = 60;
  crash.at_write_per_mille = 30;
  crash.down_jitter = std::min(crash.down_jitter, 10 * kMillisecond);
}

}  // namespace

void DrawCorners(Drawer& draw) {
  Plan& plan = draw.plan;
  if (plan.config.mode != Mode::kRaft && plan.config.mode != Mode::kOrdered)
    return;
  DrawLimits(draw);
  DrawLostKinds(draw);
  DrawCrashLoop(draw);
  DrawByzantineLeaders(draw);
  plan.network.tells_transit = draw.Choose(Decision::kRealLinks, 4) == 3;
  plan.messages_outlive_restarts =
      draw.Choose(Decision::kMessagesOutliveRestarts, 3) == 2;
  if (!plan.liars.empty() || draw.Choose(Decision::kHasProbes, 4) == 3)
    plan.progress_bound = ProgressBound(plan);
  plan.settle_time = std::max(plan.settle_time, plan.progress_bound + kSecond);
  // A snapshot in tiny chunks takes an fsync for each key, where it is made and where it is sent.
  if (plan.config.snapshot_chunk_bytes < Config().snapshot_chunk_bytes)
    plan.settle_time += 4 * std::ssize(plan.actions) * plan.disk.fsync_time;
}

}  // namespace distdb::sim
