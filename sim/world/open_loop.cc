#include "sim/world/open_loop.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/observe/describe.h"
#include "sim/plan/describe_plan.h"
#include "sim/plan/overload.h"

namespace distdb::sim {

OpenLoop::OpenLoop(RunState* run, const LinkQueues* links)
    : Checker({}, run->verdict, kInDeliveries),
      run_(*run),
      links_(*links),
      served_since_(run->plan.heal_at),
      delivered_bytes_(static_cast<size_t>(run->plan.nodes())) {
  for (const NodeId node : OriginsOf(run_.plan)) origins_.push_back(node);
  run_.Count(FaultName::kOverload);
  run_.agenda.Push(run_.now(), Agenda::Kind::kOffer);
}

void OpenLoop::Offer() {
  const Plan& plan = run_.plan;
  const Time now = run_.now();
  const Duration timeout = plan.config.request_timeout;
  const auto oldest = [&] {
    return pending_.empty() ? now : pending_.begin()->second.sent_at;
  };
  while (now - oldest() > timeout) {
    const auto [id, attempt] = *pending_.begin();
    pending_.erase(id);
    run_.agenda.Push(now, Agenda::Kind::kOfferedWrite, attempt.node, NodeId(),
                     id.value() - kFirstOpenLoopRequest.value());
    Fail(attempt, "no response in time");
  }
  const bool is_late = served_since_ - plan.heal_at > RecoveryBound(plan);
  if (is_late || oldest() - served_since_ > timeout) return Stop();

  for (const uint32_t retries : std::exchange(to_retry_, {}))
    Send(/*writes=*/1, retries);
  Send(plan.overload.clump, plan.overload.retries);
  run_.last_offer = now;
  const bool is_burst =
      !run_.healed && plan.heal_at - now <= plan.overload.burst_time;
  const uint32_t percent =
      is_burst ? plan.overload.burst_percent : plan.overload.steady_percent;
  run_.agenda.Push(
      now + TimePerWrite(plan) * plan.overload.clump * 100 / percent,
      Agenda::Kind::kOffer);
}

void OpenLoop::Send(uint32_t writes, uint32_t retries) {
  const Overload& overload = run_.plan.overload;
  const size_t turn = turns_++ % origins_.size();
  if (overload.IsLight() &&
      run_.now() < kFirstWriterAt +
                       static_cast<int64_t>(turn) * overload.writer_interval)
    return;
  const NodeId node = origins_[turn];
  for (; writes > 0; --writes) {
    const uint64_t number = attempts_++;
    pending_[kFirstOpenLoopRequest + number] = {node, run_.now(), retries};
    run_.agenda.Push(run_.now(), Agenda::Kind::kOfferedWrite, node, NodeId(),
                     number);
  }
}

std::optional<Request> OpenLoop::Take(uint64_t number) const {
  const RequestId id = kFirstOpenLoopRequest + number;
  if (!pending_.contains(id)) return std::nullopt;
  // Many concurrent writes of one key would make the linearizability check give up.
  std::string key = absl::StrCat("w", number);
  std::string value = key;
  value.resize(run_.plan.overload.value_bytes, '.');
  Write write;
  write.mutations.push_back({.kind = MutationKind::kPut,
                             .key = std::move(key),
                             .value = std::move(value)});
  return Request{
      .client = kOpenLoopClient, .request = id, .command = std::move(write)};
}

void OpenLoop::OnReply(Time, NodeId, const Reply& reply) {
  if (reply.client != kOpenLoopClient) return;
  const auto attempt = pending_.extract(reply.request);
  if (attempt.empty()) return;
  if (!reply.status.ok()) return Fail(attempt.mapped(), reply.status.message());
  ++successes_;
}

void OpenLoop::OnStep(Time, NodeId node, const Event&, const Effects& effects) {
  for (const Delivery& delivery : effects.delivered)
    delivered_bytes_[node.value()] += std::ssize(delivery.payload.bytes());
}

void OpenLoop::Fail(const Attempt& attempt, absl::string_view why) {
  served_since_ = std::max(served_since_, attempt.sent_at);
  if (attempt.retries > 0) to_retry_.push_back(attempt.retries - 1);
  if (run_.plan.overload.IsLight()) {
    return Violate(NodeSet::Of(attempt.node),
                   absl::StrCat("a load of ", run_.plan.overload.steady_percent,
                                "% of the capacity is not served\nA write at ",
                                Describe(attempt.node), " fails: ", why, "."));
  }
  const Duration bound = RecoveryBound(run_.plan);
  if (attempt.sent_at - run_.plan.heal_at <= bound) return;
  Violate(
      NodeSet::Of(attempt.node),
      absl::StrCat("a load of ", run_.plan.overload.steady_percent,
                   "% of the capacity is not served ", DescribeTime(bound),
                   " after the faults and the burst have ended\nA write at ",
                   Describe(attempt.node), " fails: ", why, "."));
}

void OpenLoop::Stop() {
  has_stopped_ = true;
  pending_.clear();
  const int64_t bound = TrafficBound(run_.plan, run_.now(), CommittedBytes());
  if (links_.bytes_sent() <= bound) return;
  Violate(run_.plan.Correct(),
          absl::StrCat("the nodes send too many bytes per committed byte\n"
                       "The bound is ",
                       bound, " bytes."));
}

int64_t OpenLoop::CommittedBytes() const {
  return *absl::c_max_element(delivered_bytes_);
}

void OpenLoop::Violate(NodeSet nodes, absl::string_view what) {
  Report({.property = Property::kLiveness,
          .at = run_.now(),
          .nodes = nodes,
          .what = absl::StrCat(what, "\n", successes_, " of ", attempts_,
                               " writes have succeeded. The nodes have sent ",
                               links_.bytes_sent(), " bytes to commit ",
                               CommittedBytes(), ".")});
}

}  // namespace distdb::sim
