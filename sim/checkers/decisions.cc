#include "sim/checkers/decisions.h"

#include <optional>
#include <variant>

#include "absl/strings/str_cat.h"
#include "sim/checkers/claims.h"
#include "sim/observe/describe.h"
#include "sim/observe/json_value.h"

namespace distdb::sim {

Decisions::Decisions(const Population& population, Verdict* verdict,
                     const Plan& plan)
    : Checker(population, verdict, kInRequests),
      checks_agreement_(Claims(plan, Property::kAgreement)),
      checks_totality_(Claims(plan, Property::kTotality)),
      checks_integrity_(Claims(plan, Property::kIntegrity)),
      checks_validity_(Claims(plan, Property::kValidity) && plan.liars.empty()),
      grace_(4 * DeclarationOf(plan.config.mode)->timeout) {}

void Decisions::OnStep(Time, NodeId node, const Event& event, const Effects&) {
  const Request* const request = std::get_if<Request>(&event);
  if (!(checks_integrity_ || checks_validity_) || request == nullptr) return;
  const Call* const call = std::get_if<Call>(&request->command);
  if (call == nullptr) return;
  const JsonValue op = ParseJson(call->words).value_or(JsonValue());
  if (const JsonValue* const value = op.Find("value"))
    asked_[value->Text()].Insert(node);
}

std::string Decisions::CheckIntegrity(NodeId node,
                                      const Slots::value_type& slot,
                                      absl::string_view value) const {
  if (slot.second.in_process.Contains(node)) return "a second time";
  const JsonValue pair = ParseJson(slot.first).value_or(JsonValue());
  const bool is_pair =
      pair.kind == JsonValue::Kind::kArray && pair.items.size() == 2;
  const int64_t number = is_pair ? pair.items[0].Integer().value_or(-1) : -1;
  if (number < 0 || number >= population().nodes)
    return "that is not the [origin, seq] of any node";
  const NodeId origin(static_cast<uint32_t>(number));
  const auto asked = asked_.find(value);
  const bool is_invented =
      population().honest.Contains(origin) &&
      (asked == asked_.end() || !asked->second.Contains(origin));
  return is_invented ? "with a value that its origin has not broadcast" : "";
}

void Decisions::OnDecision(Time at, NodeId node, absl::string_view slot,
                           absl::string_view value) {
  if (!population().honest.Contains(node)) return;
  ++decisions_;
  auto& entry =
      *slots_.try_emplace(std::string(slot), Slot{at, std::string(value)})
           .first;
  Slot& known = entry.second;
  const auto fail = [&](Property property, NodeSet nodes,
                        absl::string_view what, absl::string_view detail) {
    Report({.property = property,
            .at = at,
            .nodes = nodes.With(node),
            .instance = std::nullopt,
            .what = absl::StrCat(Describe(node), " decides a slot ", what, ": ",
                                 DescribeJsonText(slot), " = ",
                                 DescribeJsonText(value), detail)});
  };
  if (checks_agreement_ && known.value != value) {
    fail(Property::kAgreement, known.deciders, "differently",
         absl::StrCat(", but ", DescribeJsonText(known.value), " at ",
                      Describe(known.deciders)));
  }
  const std::string wrong =
      checks_integrity_ ? CheckIntegrity(node, entry, value) : "";
  if (!wrong.empty()) fail(Property::kIntegrity, NodeSet(), wrong, "");
  if (checks_validity_ && !asked_.contains(value)) {
    fail(Property::kValidity, NodeSet(), "with a value that nobody proposed",
         "");
  }
  known.deciders.Insert(node);
  known.in_process.Insert(node);
}

void Decisions::OnReply(Time at, NodeId, const Reply& reply) {
  if (!reply.status.ok()) return;
  ++replies_;
  last_cause_ = at;
}

void Decisions::OnCrash(Time, NodeId node, Token) {
  for (auto& [name, slot] : slots_) slot.in_process.Erase(node);
}

const Decisions::Slots::value_type* Decisions::FirstLacking() const {
  if (!checks_totality_) return nullptr;
  const NodeSet correct = population().correct;
  const Slots::value_type* first = nullptr;
  for (const auto& entry : slots_) {
    const Slot& slot = entry.second;
    if (slot.first_at <= last_cause_ + grace_ &&
        (slot.deciders & correct) != correct &&
        (first == nullptr || slot.first_at < first->second.first_at))
      first = &entry;
  }
  return first;
}

void Decisions::Finish(Time at) {
  const Slots::value_type* const slot = FirstLacking();
  if (slot == nullptr) return;
  const NodeSet deciders = slot->second.deciders;
  const NodeSet lacking(population().correct.bits() & ~deciders.bits());
  Report({.property = Property::kTotality,
          .at = at,
          .nodes = lacking,
          .instance = std::nullopt,
          .what = absl::StrCat(Describe(lacking), " never decided a slot that ",
                               Describe(deciders),
                               " decided: ", DescribeJsonText(slot->first))});
}

}  // namespace distdb::sim
