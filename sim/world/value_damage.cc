#include "sim/world/value_damage.h"

#include <algorithm>

#include "core/log/crc32c.h"
#include "sim/choice/mix.h"

namespace distdb::sim {

bool ValueDamage::Scope::HasPeers(const Replica& replica) {
  const Members* const members = replica.replicator().AppliedMembers();
  return members != nullptr && members->All().size() >= 3;
}

absl::Status ValueDamage::operator()(uint64_t offset, std::string& bytes) {
  if (!run_->values_fail || bytes.empty()) return absl::OkStatus();
  const uint32_t crc = Crc32c(bytes);
  Mixer mixer(crc);
  mixer.Add(node_.value());
  if (Below(mixer.Low(), 1000) >= run_->plan.disk.damaged_values_per_mille ||
      offsets_.try_emplace(crc, offset).first->second != offset)
    return absl::OkStatus();
  run_->Count(FaultName::kDamagedValue);
  const uint64_t kind = mixer.High() % 3;
  if (kind == 0) return absl::UnavailableError("Input/output error");
  if (kind == 1) {
    bytes[Below(mixer.High(), bytes.size())] ^= 4;
  } else {
    std::ranges::fill(bytes, '\0');
  }
  return absl::OkStatus();
}

}  // namespace distdb::sim
