#include "sim/world/probes.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/raft/election_timer.h"
#include "sim/checkers/ordered/leader_timeout.h"
#include "sim/observe/describe.h"
#include "sim/plan/describe_plan.h"
#include "sim/plan/latency.h"
#include "sim/plan/must_succeed.h"

namespace distdb::sim {
namespace {

constexpr char kProbedKey[] = "lock";
// Its writes wait behind no other client's.
constexpr ClientId kProbeClient{7};
// So long after a start, reads wait for the clocks of a majority (core/replica/timekeeper.h).
constexpr Duration kClocksAwaited = 1500 * kMillisecond;

}  // namespace

// Long enough for NoEarlyExpiry where the time may be false. Elsewhere a long wait would
// only cost heartbeats.
Duration Probes::Ttl() const {
  return run_.plan.liars.empty() ? 20 * kMillisecond : 600 * kMillisecond;
}

Duration Probes::LongestTimeout() const {
  if (run_.plan.config.mode != Mode::kOrdered)
    return raft::ElectionTimer::kTimeoutMax;
  Duration longest = run_.plan.config.raft.election_timeout;
  for (const NodeId node : run_.plan.Returning()) {
    if (const Replica* const replica = nodes_.replica(node))
      longest = std::max(longest, LeaderTimeoutOf(*replica));
  }
  return longest;
}

std::optional<std::string> Probes::PrefixOf(NodeId node) const {
  const Replica* const replica = nodes_.replica(node);
  if (replica == nullptr || replica->grants() == nullptr) return "";
  const auto* const own = GrantOf(*replica->grants(), node);
  if (own == nullptr || own->second.prefixes.empty()) return std::nullopt;
  return own->second.prefixes.front();
}

void Probes::Ask(Time at, NodeId node, Command command) {
  waiting_[node] = ++last_request_;
  clients_.Ask(at, node,
               {.client = kProbeClient,
                .request = last_request_,
                .command = std::move(command)});
}

void Probes::BeginNextStage() {
  constexpr int kRoundsMax = 12;
  if (stage_ != Stage::kSteady)
    stage_ = Stage{static_cast<uint8_t>(static_cast<int>(stage_) + 1)};
  if (stage_ == Stage::kSteady &&
      (!has_byzantine_leader_ || ++rounds_ > kRoundsMax))
    stage_ = Stage::kDone;
  if (stage_ == Stage::kDone) return;
  since_ = run_.now() + (stage_ == Stage::kExpiry ? Ttl() : 0);
  bound_ = std::min(
      run_.plan.progress_bound,
      ProbeBound(run_.plan, LongestTimeout(), stage_ == Stage::kExpiry));
  // A follower of mode raft hears only the leader's clock here, since no pings are simulated.
  if (stage_ == Stage::kRead)
    bound_ += std::max<Duration>(last_start_ + kClocksAwaited - since_, 0);
  bool wants_ttl = stage_ == Stage::kWrite;
  for (const NodeId node : run_.plan.Returning()) {
    if (stage_ == Stage::kRead || stage_ == Stage::kExpiry) {
      Ask(since_, node, Get{.key = kProbedKey});
      continue;
    }
    const std::optional<std::string> prefix = PrefixOf(node);
    Operation set{.kind = OperationKind::kSet,
                  .key = prefix.value_or("") + "probe",
                  .value = Describe(node)};
    if (prefix == "" && nodes_.CanKnowTime(node) &&
        std::exchange(wants_ttl, false)) {
      set.key = kProbedKey;
      set.expiry = {Expiry::Kind::kIn, Ttl() / kMillisecond};
    }
    Ask(since_, node, Transaction{.operations = {set}});
  }
}

void Probes::Look(Time last_ask, bool has_byzantine_leader) {
  has_byzantine_leader_ = has_byzantine_leader;
  if (stage_ == Stage::kIdle && run_.now() >= last_ask && clients_.AreDone() &&
      run_.audience.IsSettled())
    BeginNextStage();
  CheckBound();
}

void Probes::CheckBound() {
  if (waiting_.empty() || run_.now() <= since_ + bound_) return;
  const NodeId node = waiting_.begin()->first;
  const char* const what = stage_ == Stage::kRead     ? "a linearizable read"
                           : stage_ == Stage::kExpiry ? "the expiry of a key"
                                                      : "a write";
  Report({.property = Property::kLiveness,
          .at = run_.now(),
          .nodes = NodeSet::Of(node),
          .what = absl::StrCat(what, " at ", Describe(node),
                               " takes more than ", DescribeTime(bound_),
                               ", although the faults have healed")});
  waiting_.clear();
}

void Probes::OnStep(Time, NodeId, const Event&, const Effects& effects) {
  for (const Delivery& delivery : effects.delivered) {
    // In protocol 2 the origin chooses the time from which a TTL counts.
    if (delivery.configuration != nullptr &&
        run_.plan.liars.Contains(delivery.instance.origin))
      byzantine_entries_.insert(delivery.position);
  }
}

void Probes::OnReply(Time at, NodeId node, const Reply& reply) {
  CheckBound();
  const auto asked = waiting_.find(node);
  if (asked == waiting_.end() || asked->second != reply.request ||
      !(reply.status.ok() || IsFinalRefusal(reply.status) ||
        (IsForUnknownTime(reply.status) && !nodes_.CanKnowTime(node))))
    return;
  waiting_.erase(asked);
  if (stage_ == Stage::kExpiry && !reply.entries.empty()) {
    if (version_ == 0) version_ = reply.version;
    // A Byzantine member may write the key, as any client may.
    const bool is_ours = reply.version == version_ && reply.left >= 0 &&
                         !byzantine_entries_.contains(version_);
    const NodeSet all = run_.plan.Returning();
    if (is_ours && all == all.Where([this](NodeId each) {
          return nodes_.CanKnowTime(each);
        }))
      Ask(at + std::clamp(at - since_, 50 * kMillisecond, 2 * kSecond), node,
          Get{.key = kProbedKey});
  }
  if (waiting_.empty()) BeginNextStage();
}

}  // namespace distdb::sim
