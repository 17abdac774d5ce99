#include "sim/checkers/model_linearizability.h"

#include <optional>
#include <variant>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "core/linearizability/transaction_history.h"
#include "sim/observe/describe.h"

namespace distdb::sim {
namespace {

using history::FindUnexplained;
using history::KeysOperation;

// With many requests that were never answered, a search has no end.
constexpr uint64_t kStepsMax = 20'000;

// Numbers for the states of the object, from 0, the first one.
class States {
 public:
  // Null where no state has this number.
  const std::string* Find(uint64_t number) const {
    return number < states_.size() ? states_[number] : nullptr;
  }
  uint64_t Number(std::string state) {
    const auto [found, is_new] =
        numbers_.emplace(std::move(state), numbers_.size());
    if (is_new) states_.push_back(&found->first);
    return found->second;
  }

 private:
  std::map<std::string, uint64_t> numbers_;
  std::vector<const std::string*> states_;
};

}  // namespace

void ModelLinearizability::OnStep(Time, NodeId node, const Event& event,
                                  const Effects&) {
  const Request* request = std::get_if<Request>(&event);
  if (request == nullptr) return;
  const Call* call = std::get_if<Call>(&request->command);
  if (call == nullptr) return;
  waiting_[{node, request->request}] = asked_.size();
  asked_.push_back({.node = node,
                    .request = request->request,
                    .words = call->words,
                    .called = ++moment_});
}

void ModelLinearizability::OnReply(Time at, NodeId node, const Reply& reply) {
  const auto found = waiting_.find({node, reply.request});
  if (found == waiting_.end()) return;
  Asked& asked = asked_[found->second];
  waiting_.erase(found);
  if (!population().honest.Contains(node)) return;
  if (reply.status.ok()) {
    asked.answered = ++moment_;
    asked.answered_at = at;
    asked.answer = reply.words;
  } else {
    asked.is_refused = !absl::IsDeadlineExceeded(reply.status) &&
                       !absl::IsDataLoss(reply.status);
  }
}

void ModelLinearizability::OnCrash(Time, NodeId node, Token) {
  waiting_.erase(waiting_.lower_bound({node, RequestId(0)}),
                 waiting_.lower_bound({node + 1, RequestId(0)}));
}

void ModelLinearizability::Finish(Time) {
  std::vector<KeysOperation> operations;
  std::vector<const Asked*> asked;
  std::map<absl::string_view, uint32_t> kinds;  // From 1.
  for (const Asked& each : asked_) {
    if (each.is_refused) continue;
    const auto next = static_cast<uint32_t>(kinds.size() + 1);
    // The object is one key, whose value is the number of its state.
    operations.push_back(
        {.keys = {0},
         .called = each.called,
         .answered = each.answered,
         .alike = kinds.emplace(each.words, next).first->second});
    asked.push_back(&each);
  }
  States states;
  states.Number("");
  bool gives_up = false;
  const std::optional<size_t> unexplained = FindUnexplained(
      operations,
      [&](size_t i, absl::Span<uint64_t> value) {
        const bool is_answered = asked[i]->answered != history::kNeverAnswered;
        const std::string* before = states.Find(value[0]);
        if (before == nullptr) return !is_answered;
        std::string state = *before;
        const bool fits = model_.answers(
            state, asked[i]->words, is_answered ? &asked[i]->answer : nullptr);
        if (fits) value[0] = states.Number(std::move(state));
        return fits || !is_answered;
      },
      kStepsMax, &gives_up);
  if (gives_up) GiveUp();
  if (!unexplained.has_value()) return;
  const Asked& last = *asked[*unexplained];
  Report(
      {.property = Property::kLinearizability,
       .at = last.answered_at,
       .nodes = NodeSet::Of(last.node),
       .instance = std::nullopt,
       .what = absl::StrCat(
           "no order of all requests explains the answers up to this one: \"",
           absl::CEscape(last.words), "\" at ", Describe(last.node),
           " was answered \"", absl::CEscape(last.answer), "\""),
       .request = last.request});
}

}  // namespace distdb::sim
