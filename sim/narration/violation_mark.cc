#include "sim/narration/violation_mark.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace distdb::sim {

std::string ViolationMark::Text() const {
  return absl::StrCat(PropertyName(violation.property),
                      " is violated: ", violation.Summary());
}

void ViolationLocator::OnStep(Time at, NodeId, const Event&,
                              const Effects& effects) {
  steps_.push_back(at);
  for (const Proposal& each : effects.proposed) {
    proposed_.try_emplace(each.instance, at);
  }
  for (const Delivery& each : effects.delivered) {
    delivered_.try_emplace(each.instance, at);
  }
}

std::optional<ViolationMark> ViolationLocator::Locate(
    const std::optional<Violation>& violation) const {
  if (!violation.has_value()) return std::nullopt;
  Time at = violation->at;
  const bool is_totality = violation->property == Property::kTotality;
  if (violation->instance.has_value() &&
      (is_totality || violation->property == Property::kValidity)) {
    const auto& times = is_totality ? delivered_ : proposed_;
    const auto found = times.find(*violation->instance);
    if (found != times.end()) at = found->second;
  }
  const auto events = std::ranges::upper_bound(steps_, at) - steps_.begin();
  return ViolationMark{*violation, at, static_cast<uint64_t>(events)};
}

}  // namespace distdb::sim
