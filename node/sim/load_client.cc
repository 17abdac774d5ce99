#include "node/sim/load_client.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "node/sim/connections.h"

namespace distdb::node_sim {

void PutCounts::Add(const PutCounts& other) {
  offered += other.offered;
  retried += other.retried;
  served += other.served;
  refused += other.refused;
  timed_out += other.timed_out;
  latency_max = std::max(latency_max, other.latency_max);
  if (!other.last_error.empty()) last_error = other.last_error;
}

std::string PutCounts::Text() const {
  return absl::StrFormat(
      "offered=%d retried=%d served=%d refused=%d timed_out=%d slowest=%dms%s",
      offered, retried, served, refused, timed_out, latency_max / kMillisecond,
      last_error.empty() ? "" : " (" + last_error.substr(0, 80) + ")");
}

LoadClient::LoadClient(const Plan& plan, int index, int clients,
                       const Node* node, Cluster* cluster)
    : plan_(plan),
      index_(index),
      clients_(clients),
      node_(node),
      cluster_(*cluster),
      dice_(Dice(plan.seed).For("load", static_cast<uint64_t>(index))) {}

std::string LoadClient::name() const {
  return absl::StrCat(index_ % 2 == 0 ? "gRPC" : "Redis", " at ",
                      node_->name());
}

PutCounts LoadClient::Between(Time from, Time to) const {
  PutCounts sum;
  for (const auto& [second, counts] : seconds_) {
    if (second >= from.value() / kSecond && second < to.value() / kSecond)
      sum.Add(counts);
  }
  return sum;
}

void LoadClient::Run() {
  // The two clients of a node begin together, and the machines have just been slowed down.
  const Duration wait =
      load_.is_light() ? 2 * kSecond + index_ / 2 * load_.writer_interval : 0;
  due_.emplace(plan_.TimeOfPut(host_.now() + wait, index_ * load_.clump), 1);
  while (true) {
    if (node_->is_lost) {
      Disconnect();
      node_ = &cluster_.PickServer(dice_);
    }
    SendDue();
    if (pipeline_ != nullptr) Collect();
    Time next = due_.begin()->first;
    if (!pending_.empty())
      next = std::min(next, pending_.begin()->second.began + load_.deadline);
    pipeline_ == nullptr ? host_.Sleep(next - host_.now())
                         : pipeline_->Await(next);
  }
}

void LoadClient::SendDue() {
  if (pipeline_ == nullptr) {
    pipeline_ = index_ % 2 == 0 ? PutPipeline::OverGrpc(node_->access)
                                : PutPipeline::OverRedis(node_->access);
  }
  while (due_.begin()->first <= host_.now()) {
    const auto [at, number] = *due_.begin();
    due_.erase(due_.begin());
    if (number == 1) {
      const bool ends_clump = ++puts_ % load_.clump == 0;
      due_.emplace(plan_.TimeOfPut(at, ends_clump ? clients_ * load_.clump : 0),
                   1);
    }
    ++(number == 1 ? counts().offered : counts().retried);
    const Duration left = at + load_.deadline - host_.now();
    if (pipeline_ == nullptr || left <= 0) {
      Finish({at, number}, absl::UnavailableError("no connection"));
      continue;
    }
    // Equal values might be stored or sent only once.
    std::string value = absl::StrCat(dice_.Next());
    value.resize(load_.value_bytes, '.');
    pending_[pipeline_->Put(absl::StrCat("put-", index_), value, left)] = {
        at, number};
  }
}

void LoadClient::Collect() {
  while (!pending_.empty() &&
         pending_.begin()->second.began + load_.deadline <= host_.now()) {
    if (!pipeline_->Cancel(pending_.begin()->first)) return Disconnect();
    Finish(pending_.extract(pending_.begin()).mapped(),
           absl::DeadlineExceededError("cancelled at its deadline"));
  }
  PutPipeline::Results results;
  const bool is_usable = pipeline_->Exchange(results);
  for (const auto& [put, status] : results)
    Finish(pending_.extract(put).mapped(), status);
  if (!is_usable) Disconnect();
}

void LoadClient::Finish(Attempt attempt, const absl::Status& status) {
  if (status.ok())
    return counts().Add(
        {.served = 1, .latency_max = host_.now() - attempt.began});
  ++(MayTakeEffect(status) ? counts().timed_out : counts().refused);
  counts().last_error = std::string(status.message());
  if (attempt.number < load_.attempts) {
    due_.emplace(host_.now() + dice_.Within(LoadPlan::kBackoffMax),
                 attempt.number + 1);
  }
}

void LoadClient::Disconnect() {
  pipeline_.reset();
  for (const auto& [put, attempt] : std::exchange(pending_, {}))
    Finish(attempt, absl::DeadlineExceededError("no response"));
}

}  // namespace distdb::node_sim
