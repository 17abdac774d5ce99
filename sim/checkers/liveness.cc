#include "sim/checkers/liveness.h"

#include <variant>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/client/command.h"
#include "core/replica/timekeeper.h"
#include "core/service/service.h"
#include "sim/observe/describe.h"
#include "sim/plan/must_succeed.h"
#include "sim/plan/overload.h"

namespace distdb::sim {
namespace {

absl::string_view KindOf(const Command& command) {
  if (std::holds_alternative<Write>(command)) return "a write";
  if (std::holds_alternative<Transaction>(command)) return "a transaction";
  if (std::holds_alternative<Call>(command)) return "a request";
  return "a read";
}

}  // namespace

void Liveness::OnStep(Time at, NodeId node, const Event& event,
                      const Effects&) {
  const Request* request = std::get_if<Request>(&event);
  if (request == nullptr || !population().correct.Contains(node)) return;
  // The clients of the etcd service retry by themselves (etcd_guarantees.h), and so do
  // those of world/open_loop.h.
  const bool is_retried = !service::Service::Owns(request->client) &&
                          request->client != kOpenLoopClient;
  waiting_[{node, request->request}] = {
      healed_ && is_retried && MustSucceed(request->command, mode_), at,
      KindOf(request->command), request->TimeoutOr(timeout_)};
}

void Liveness::OnHeal(Time at) {
  healed_ = true;
  for (auto& [key, waiting] : waiting_) waiting.since = at;
}

void Liveness::OnReply(Time at, NodeId node, const Reply& reply) {
  const auto found = waiting_.find({node, reply.request});
  if (found == waiting_.end()) return;
  const Duration timeout = found->second.timeout;
  const Duration turn =
      kTurn + (reply.client == kOpenLoopClient ? kStepTimeMax : 0);
  if (healed_ &&
      at - found->second.since > timeout + timeout / kDriftShare + turn) {
    Report({.property = Property::kLiveness,
            .at = at,
            .nodes = NodeSet::Of(node),
            .instance = std::nullopt,
            .what = absl::StrCat("request ", reply.request.value(), " at ",
                                 Describe(node),
                                 " was answered after its timeout: it took ",
                                 (at - found->second.since) / kMillisecond,
                                 " of ", timeout / kMillisecond, " ms")});
  }
  // What is asked after the healing is asked again until it succeeds.
  const bool is_excused =
      (absl::IsResourceExhausted(reply.status) && is_held_back_(node)) ||
      (IsForUnknownTime(reply.status) && !population().can_know_time(node));
  const bool is_refused = !reply.status.ok() && !IsFinalRefusal(reply.status);
  if (found->second.must_succeed && is_refused) {
    if (!is_excused) return;
    ++excused_;
  }
  waiting_.erase(found);
}

void Liveness::OnCrash(Time, NodeId node, Token) {
  // Its clients have lost their connection, which is an answer, too.
  const auto begin = waiting_.lower_bound({node, RequestId(0)});
  const auto end = waiting_.lower_bound({node + 1, RequestId(0)});
  waiting_.erase(begin, end);
}

void Liveness::Finish(Time at) {
  if (waiting_.empty()) return;
  const auto& [key, waiting] = *waiting_.begin();
  const auto& [node, request] = key;
  Report({.property = Property::kLiveness,
          .at = at,
          .nodes = NodeSet::Of(node),
          .instance = std::nullopt,
          .what = waiting.must_succeed
                      ? absl::StrCat(waiting.kind, " at ", Describe(node),
                                     " in the liveness phase never succeeded")
                      : absl::StrCat("request ", request.value(), " at ",
                                     Describe(node), " was never answered")});
}

}  // namespace distdb::sim
