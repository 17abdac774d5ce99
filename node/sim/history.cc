#include "node/sim/history.h"

#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "core/linearizability/transaction_history.h"
#include "node/sim/connections.h"
#include "node/sim/story.h"

namespace distdb::node_sim {
namespace {

constexpr uint64_t kSearchStepsMax = 300'000;
constexpr size_t kShownMax = 12;

using Operation = History::Operation;

std::string TextOf(const History::Value& value) {
  return value.has_value() ? absl::CEscape(value->substr(
                                 0, std::min<size_t>(value->find('.'), 20)))
                           : "nothing";
}

bool SharesKey(const Operation& a, const Operation& b) {
  return std::ranges::find_first_of(a.accesses, b.accesses, {},
                                    &History::Access::key,
                                    &History::Access::key) != a.accesses.end();
}

}  // namespace

std::string History::Operation::Text() const {
  std::string text =
      absl::StrCat(TimeText(called), " to ", TimeText(answered), ": ", who);
  if (expected.has_value())
    absl::StrAppend(&text, " expects ", TextOf(*expected), ",");
  for (const History::Access& access : accesses) {
    const std::string key = History::KeyName(access.key);
    if (access.seen.has_value())
      absl::StrAppend(&text, " reads ", key, " = ", TextOf(*access.seen));
    if (access.written.has_value())
      absl::StrAppend(&text, " writes ", key, " = ", TextOf(*access.written));
  }
  return status.ok() ? text : absl::StrCat(text, " (", status.message(), ")");
}

std::string History::NewValue(size_t padding) {
  return absl::StrCat("v", ++values_, std::string(padding, '.'));
}

std::optional<std::string> History::FindFalseValue() const {
  std::map<std::pair<uint32_t, Value>, const Operation*> writers;
  for (const Operation& operation : operations_) {
    for (const Access& access : operation.accesses) {
      if (access.written.has_value())
        writers[{access.key, *access.written}] = &operation;
    }
  }
  for (const Operation& operation : operations_) {
    for (const Access& access : operation.accesses) {
      if (!access.seen.value_or(Value()).has_value()) continue;
      const auto writer = writers.find({access.key, *access.seen});
      if (writer == writers.end())
        return "a client read a value that nobody wrote\n  " + operation.Text();
      if (const absl::Status& status = writer->second->status;
          !status.ok() && !MayTakeEffect(status)) {
        return absl::StrCat("a write that was refused has taken effect\n  ",
                            writer->second->Text(), "\n  ", operation.Text());
      }
    }
  }
  return std::nullopt;
}

std::vector<const Operation*> History::Relevant() const {
  std::set<Value> seen{Value()};
  for (const Operation& operation : operations_) {
    for (const Access& access : operation.accesses)
      seen.insert(access.seen.value_or(Value()));
    seen.insert(operation.expected.value_or(Value()));
  }
  const auto is_seen = [&](const Access& access) {
    return access.written.has_value() && seen.contains(*access.written);
  };
  std::vector<const Operation*> relevant;
  for (const Operation& operation : operations_) {
    if (operation.status.ok() ||
        (MayTakeEffect(operation.status) &&
         std::ranges::any_of(operation.accesses, is_seen)))
      relevant.push_back(&operation);
  }
  return relevant;
}

std::optional<std::string> History::FindUnexplained(bool* gives_up) const {
  std::map<Value, uint64_t> numbers{{Value(), 0}};
  const auto number =
      [&](const std::optional<Value>& value) -> std::optional<uint64_t> {
    if (!value.has_value()) return std::nullopt;
    return numbers.try_emplace(*value, numbers.size()).first->second;
  };
  struct Step {
    std::optional<uint64_t> expected;
    std::vector<std::optional<uint64_t>> seen;
    std::vector<std::optional<uint64_t>> written;
  };
  const std::vector<const Operation*> relevant = Relevant();
  std::vector<Step> steps;
  std::vector<history::KeysOperation> intervals;
  for (const Operation* const operation : relevant) {
    Step& step =
        steps.emplace_back(Step{.expected = number(operation->expected)});
    history::KeysOperation& interval =
        intervals.emplace_back(history::KeysOperation{
            .called = static_cast<uint64_t>(operation->called.value()),
            .changes = false});
    if (operation->status.ok())
      interval.answered = static_cast<uint64_t>(operation->answered.value());
    for (const Access& access : operation->accesses) {
      interval.keys.push_back(access.key);
      interval.changes |= access.written.has_value();
      step.seen.push_back(number(access.seen));
      step.written.push_back(number(access.written));
    }
  }
  const auto execute = [&](size_t i, absl::Span<uint64_t> values) {
    const Step& step = steps[i];
    const bool writes = step.expected.value_or(values[0]) == values[0];
    bool fits = true;
    for (size_t k = 0; k < values.size(); ++k) {
      fits &= step.seen[k].value_or(values[k]) == values[k];
      if (writes) values[k] = step.written[k].value_or(values[k]);
    }
    return fits;
  };
  const std::optional<size_t> found =
      history::FindUnexplained(intervals, execute, kSearchStepsMax, gives_up);
  if (!found.has_value()) return std::nullopt;
  const Operation& culprit = *relevant[*found];
  std::vector<const Operation*> around = relevant;
  std::erase_if(around, [&](const Operation* each) {
    return each->called > culprit.answered || !SharesKey(*each, culprit);
  });
  std::string text = "no order of the operations explains a reply";
  for (size_t i = around.size() - std::min(around.size(), kShownMax);
       i < around.size(); ++i)
    absl::StrAppend(&text, around[i] == &culprit ? "\n> " : "\n  ",
                    around[i]->Text());
  return text;
}

}  // namespace distdb::node_sim
