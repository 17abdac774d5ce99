#include "sim/checkers/model_linearizability.h"

#include <algorithm>
#include <optional>
#include <variant>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "core/linearizability/conflict.h"
#include "core/linearizability/transaction_history.h"
#include "sim/observe/json_value.h"
#include "sim/observe/request_phrases.h"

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

void ModelLinearizability::OnStep(Time at, NodeId node, const Event& event,
                                  const Effects&) {
  const Request* request = std::get_if<Request>(&event);
  if (request == nullptr) return;
  const Call* call = std::get_if<Call>(&request->command);
  if (call == nullptr) return;
  waiting_[{node, request->request}] = asked_.size();
  asked_.push_back({.node = node,
                    .request = request->request,
                    .words = call->words,
                    .called = ++moment_,
                    .called_at = at});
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

std::optional<size_t> ModelLinearizability::Search(
    const std::vector<size_t>& answered, bool* gives_up) const {
  std::vector<KeysOperation> operations;
  std::vector<size_t> indexes;
  std::map<absl::string_view, uint32_t> kinds;  // From 1.
  for (size_t i = 0; i < asked_.size(); ++i) {
    const Asked& each = asked_[i];
    if (each.is_refused) continue;
    const auto next = static_cast<uint32_t>(kinds.size() + 1);
    // The object is one key, whose value is the number of its state.
    operations.push_back(
        {.keys = {0},
         .called = each.called,
         .answered = std::ranges::binary_search(answered, i)
                         ? each.answered
                         : history::kNeverAnswered,
         .alike = kinds.emplace(each.words, next).first->second});
    indexes.push_back(i);
  }
  States states;
  states.Number("");
  const std::optional<size_t> unexplained = FindUnexplained(
      operations,
      [&](size_t i, absl::Span<uint64_t> value) {
        const Asked& asked = asked_[indexes[i]];
        const bool is_answered =
            operations[i].answered != history::kNeverAnswered;
        const std::string* before = states.Find(value[0]);
        if (before == nullptr) return !is_answered;
        std::string state = *before;
        const bool fits = model_.answers(state, asked.words,
                                         is_answered ? &asked.answer : nullptr);
        if (fits) value[0] = states.Number(std::move(state));
        return fits || !is_answered;
      },
      kStepsMax, gives_up);
  if (!unexplained.has_value()) return std::nullopt;
  return indexes[*unexplained];
}

std::string ModelLinearizability::DescribeConflict(std::vector<size_t> answered,
                                                   size_t unexplained) const {
  constexpr size_t kLinesMax = 8;
  // No order gets as far as these.
  std::erase_if(answered, [&](size_t i) {
    return asked_[i].called > asked_[unexplained].answered;
  });
  std::vector<size_t> conflict =
      history::Reduce(std::move(answered),
                      [&](const std::vector<size_t>& kept, bool* gives_up) {
                        return std::ranges::binary_search(kept, unexplained) &&
                               Search(kept, gives_up).has_value();
                      });
  std::string text = "no order of the operations explains their results";
  if (conflict.size() > kLinesMax) {
    absl::StrAppend(&text,
                    "\n  (no small conflict was found; these are the last of ",
                    conflict.size(), " operations)");
    const size_t first = conflict[conflict.size() - kLinesMax];
    std::erase_if(conflict,
                  [&](size_t i) { return i < first && i != unexplained; });
  }
  for (const size_t i : conflict) {
    const Asked& asked = asked_[i];
    text += OperationLine(
        asked.node, asked.called_at, asked.answered_at,
        absl::StrCat("\"", DescribeJsonText(asked.words), "\" was answered \"",
                     DescribeJsonText(asked.answer), "\""));
  }
  return text;
}

void ModelLinearizability::Finish(Time) {
  std::vector<size_t> answered;
  for (size_t i = 0; i < asked_.size(); ++i) {
    if (asked_[i].answered != history::kNeverAnswered) answered.push_back(i);
  }
  bool gives_up = false;
  const std::optional<size_t> unexplained = Search(answered, &gives_up);
  if (gives_up) GiveUp();
  if (!unexplained.has_value()) return;
  const Asked& last = asked_[*unexplained];
  Report({.property = Property::kLinearizability,
          .at = last.answered_at,
          .nodes = NodeSet::Of(last.node),
          .instance = std::nullopt,
          .what = DescribeConflict(std::move(answered), *unexplained),
          .request = last.request});
}

}  // namespace distdb::sim
