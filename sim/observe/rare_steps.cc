#include "sim/observe/rare_steps.h"

#include <variant>

#include "sim/choice/mix.h"

namespace distdb::sim {
namespace {

constexpr uint64_t kRareStepsPerShape = 3;
constexpr uint64_t kWeightOfDiskStep = 2;
constexpr uint64_t kWeightOfStateTransfer = 32;

template <typename Kind>
uint64_t BitOfKind(Kind kind) {
  return uint64_t{1} << (static_cast<uint8_t>(kind) % 64);
}

}  // namespace

bool RareStep::IsSelectedBy(uint64_t aim, uint64_t among) const {
  Mixer mixer(id);
  mixer.Add(aim);
  return Below(mixer.Low(), among) < weight;
}

std::optional<RareStep> RareSteps::Note(NodeId node, const Event& event,
                                        const Effects& effects) {
  uint64_t records = 0;
  for (const Record& record : effects.persist)
    records |= BitOfKind(record.kind);
  uint64_t messages = 0;
  for (const auto* const all : {&effects.send, &effects.send_after_persist}) {
    for (const Envelope& envelope : *all)
      messages |= BitOfKind(envelope.message.kind);
  }
  const bool discards = effects.discard_before != Token(0);
  const bool transfers = effects.installed.has_value() ||
                         effects.restored.has_value() ||
                         !effects.skipped.empty();
  if (records == 0 && messages == 0 && !discards && !transfers)
    return std::nullopt;

  Mixer shape(event.index());
  if (const auto* const receive = std::get_if<Receive>(&event))
    shape.Add(BitOfKind(receive->message.kind));
  for (const uint64_t part :
       {records, messages, uint64_t{discards}, uint64_t{transfers}})
    shape.Add(part);
  const uint64_t count = ++counts_[{node, shape.Low()}];
  if (count > kRareStepsPerShape) return std::nullopt;
  shape.Add(count);
  RareStep step{.id = shape.Low()};
  if (records != 0 || discards) step.weight = kWeightOfDiskStep;
  if (transfers) step.weight = kWeightOfStateTransfer;
  return step;
}

}  // namespace distdb::sim
