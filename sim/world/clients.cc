#include "sim/world/clients.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "core/client/command.h"
#include "core/client_model.h"
#include "core/modes.h"
#include "sim/plan/must_succeed.h"

namespace distdb::sim {
namespace {

// Twice as long each time, so often: many that ask at once, again and again, would leave
// no write the time that it takes.
constexpr Duration kAskAgainAfter = 100 * kMillisecond;
constexpr int kDoublings = 6;
// By then Totality has said what does not come.
constexpr Duration kLoadMax = 6 * kSecond;

Write Put(std::string key, std::string value) {
  Write write;
  write.mutations.push_back({.kind = MutationKind::kPut,
                             .key = std::move(key),
                             .value = std::move(value)});
  return write;
}

}  // namespace

Clients::Clients(RunState* run)
    : run_(*run), model_(RowOf(run->plan.config.mode).clients) {
  for (const Action& action : run_.plan.actions) {
    if (std::holds_alternative<sim::Ask>(action.body)) ++calls_;
  }
}

void Clients::Begin() {
  have_begun_ = true;
  last_success_ = run_.now();
  if (run_.plan.final_writes) {
    const Time at = run_.now() + run_.plan.final_writes_after + kMillisecond;
    const NodeSet core = run_.plan.Correct();
    for (const NodeId node : run_.plan.Returning()) {
      Ask(at, node,
          {.client = ClientId(1),
           .request = kFirstFinalWrite + node.value(),
           .command = FinalOf(node)});
      wanted_.back().may_fail = run_.plan.config.mode == Mode::kBracha &&
                                !core.Contains(node) &&
                                core.size() + 1 < run_.plan.nodes();
    }
  }
  if (run_.plan.load.interval == 0 || run_.plan.Correct().empty()) return;
  has_load_ = true;
  run_.agenda.Push(run_.now(), Agenda::Kind::kClient);
}

Command Clients::FinalOf(NodeId node) {
  if (model_ != nullptr) return Call{model_->draw(++calls_, 0)};
  return Put(absl::StrCat("final", node.value()), absl::StrCat(node.value()));
}

void Clients::Ask(Time at, NodeId node, Request request) {
  wanted_.push_back({++last_number_, node, std::move(request)});
  run_.agenda.Push(at, Agenda::Kind::kRequest, node, NodeId(), last_number_);
}

void Clients::HearAsked(NodeId node, const Request& request) {
  const bool must_succeed = have_begun_ && run_.plan.ask_again_after > 0 &&
                            run_.plan.Correct().Contains(node) &&
                            MustSucceed(request.command, run_.plan.config.mode);
  if (!must_succeed) return;
  wanted_.push_back({++last_number_, node, request});
  wanted_.back().is_progress = std::holds_alternative<Write>(request.command) ||
                               std::holds_alternative<Call>(request.command);
}

std::optional<Request> Clients::Take(uint64_t number) {
  const auto found = std::find_if(
      wanted_.begin(), wanted_.end(),
      [&](const Wanted& wanted) { return wanted.number == number; });
  if (found == wanted_.end()) return std::nullopt;
  return found->request;
}

void Clients::HearReply(NodeId node, RequestId request, bool is_done) {
  const auto found =
      std::find_if(wanted_.begin(), wanted_.end(), [&](const Wanted& wanted) {
        return wanted.node == node && wanted.request.request == request;
      });
  if (found == wanted_.end()) return;
  if (is_done || !MustSucceed(found->request.command, run_.plan.config.mode)) {
    if (found->is_progress) last_success_ = run_.now();
    wanted_.erase(found);
    return;
  }
  const Duration pause = AtScaleOf(run_.plan.config.mode, kAskAgainAfter)
                         << std::min(found->tries, kDoublings);
  ++found->tries;
  run_.agenda.Push(run_.now() + pause, Agenda::Kind::kRequest, node, NodeId(),
                   found->number);
}

void Clients::GoOn() {
  const Duration since = run_.now() - run_.plan.heal_at;
  const bool is_enough =
      since >= run_.plan.load.at_least && run_.audience.HasCaughtUp();
  if (is_enough || since >= kLoadMax) {
    has_load_ = false;
    return;
  }
  NodeId node;
  Request request = NextOfLoad(node);
  Ask(run_.now(), node, std::move(request));
  run_.agenda.Push(run_.now() + run_.plan.load.interval, Agenda::Kind::kClient);
}

Request Clients::NextOfLoad(NodeId& node) {
  constexpr uint64_t kKeys = 8;
  const uint64_t number = asked_by_load_++;
  const NodeSet core = run_.plan.Correct();
  const auto nodes = static_cast<uint64_t>(core.size());
  const uint64_t answer = run_.chooser->Choose(
      {.decision = Decision::kLoadRequest, .occurrence = number},
      nodes * kKeys * 4);
  uint64_t turn = answer % nodes;
  for (const NodeId each : core) {
    if (turn-- == 0) node = each;
  }
  const std::string key = absl::StrCat("k", answer / nodes % kKeys);
  Request request{.client = ClientId(1),
                  .request = kFirstOfLoad + number,
                  .command = Get{.key = key, .at_least = {}}};
  if (model_ != nullptr) {
    request.command = Call{model_->draw(
        ++calls_, run_.chooser->Choose({.decision = Decision::kCall,
                                        .occurrence = request.request.value()},
                                       kCallsDrawn))};
    return request;
  }
  // Several reads in a row would be a quiet moment for all timers.
  has_read_ = !has_read_ && answer / nodes / kKeys == 3;
  if (!has_read_) request.command = Put(key, absl::StrCat("l", number));
  // One waits for what nobody writes, and must be told so in time.
  constexpr Seq kUnwritten{1'000'000'000};
  if (number == 0) {
    request.command = Get{.key = key, .at_least = {node, kUnwritten}};
  }
  return request;
}

}  // namespace distdb::sim
