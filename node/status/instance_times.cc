#include "node/status/instance_times.h"

#include <optional>

#include "core/base/types.h"
#include "core/effects.h"
#include "core/protocol/record.h"

namespace distdb {
namespace {

// Which one begins as this record is made.
std::optional<Phase> PhaseOf(const Record& record) {
  switch (record.kind) {
    case RecordKind::kEcho:
    case RecordKind::kApplied:
      return Phase::kProposed;
    case RecordKind::kEntry:
      // The log has others than writes.
      if (record.instance.seq == Seq(0)) return std::nullopt;
      return Phase::kProposed;
    case RecordKind::kReady:
      return Phase::kReady;
    case RecordKind::kDelivered:
      return Phase::kDecided;
    default:
      return std::nullopt;
  }
}

}  // namespace

void InstanceTimes::Note(const Effects& effects, Time now) {
  for (const Proposal& proposal : effects.proposed) {
    Propose(proposal.instance, now);
  }
  for (const Record& record : effects.persist) {
    if (const std::optional<Phase> phase = PhaseOf(record)) {
      Reach(record.instance, *phase, now);
    }
  }
  for (const Delivery& delivery : effects.delivered) {
    Reach(delivery.instance, Phase::kDelivered, now);
  }
}

void InstanceTimes::Propose(const InstanceId& id, Time now) {
  recent_.Reach(id, Phase::kProposed, now);
  own_[id.seq.value() % kOwnMax] = {.id = id, .proposed = now};
}

void InstanceTimes::Reach(const InstanceId& id, Phase phase, Time now) {
  recent_.Reach(id, phase, now);
  if (phase == Phase::kProposed) return;
  Own& own = own_[id.seq.value() % kOwnMax];
  const auto bit = static_cast<uint8_t>(1U << static_cast<unsigned>(phase));
  if (own.id != id || (own.reached & bit) != 0) return;
  own.reached |= bit;
  times_[static_cast<size_t>(phase)].Add(now - own.proposed);
}

}  // namespace distdb
