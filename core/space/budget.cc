#include "core/space/budget.h"

#include <algorithm>
#include <cstdint>

#include "core/base/check.h"

namespace distdb::space {
namespace {

// Deletes get two segments of the allowance, and leave two for cleaning and one for renewals,
// compactions and the request for a checkpoint.
constexpr uint64_t kAllowanceSegments = 5;
constexpr uint64_t kSegmentsLeftByDeletes = 3;
// A key is in the store and in its history, and the reserve holds each snapshot up to 3.25 times.
constexpr uint64_t kRoomPerAddedByte = 7;
constexpr uint64_t kUnlimitedBytes = uint64_t{1} << 60;

uint64_t Excess(uint64_t bytes, uint64_t over) {
  return bytes - std::min(bytes, over);
}

// A segment has a header and a partly used block, and other records stand between a snapshot's.
uint64_t BytesOnDisk(uint64_t bytes, uint64_t segment) {
  const uint64_t overhead = std::min<uint64_t>(segment / 12, 256 * 1024);
  return bytes + (bytes / (segment - overhead) + 1) * overhead;
}

}  // namespace

Budget::Budget(const Usage& usage) : usage_(usage) {
  const uint64_t segment = usage.segment_bytes;
  DISTDB_CHECK(segment > 0, "a segment has a size");
  usage_.room_bytes = std::min(usage.room_bytes, kUnlimitedBytes);
  const uint64_t snapshot = BytesOnDisk(usage.snapshot_bytes, segment);
  const uint64_t growth = Excess(usage.snapshot_bytes, usage.freeable_bytes);
  floor_ = snapshot + growth + 2 * segment;
  const uint64_t kept = floor_ + (usage.needs_stability ? snapshot : 0);
  deletes_floor_ = kept + kSegmentsLeftByDeletes * segment;
  const uint64_t allowance =
      std::max(snapshot / 4, kAllowanceSegments * segment);
  // In whole segments, so that the file seldom changes.
  reserve_ = (kept + allowance + segment - 1) / segment * segment;
}

uint64_t Budget::CostOf(uint64_t written_bytes, uint64_t added_bytes) {
  return written_bytes + kRoomPerAddedByte * added_bytes;
}

uint64_t Budget::BytesAboveFloor() const {
  return Excess(usage_.room_bytes, floor_);
}

uint64_t Budget::SpareBytes() const {
  return Excess(usage_.room_bytes, reserve_ + usage_.margin_bytes);
}

uint64_t Budget::GainBytes() const {
  return Excess(usage_.freeable_bytes, usage_.snapshot_bytes);
}

bool Budget::WantsReclaiming() const {
  return GainBytes() >= std::max({usage_.segment_bytes,
                                  usage_.snapshot_bytes / 16, SpareBytes()});
}

uint64_t Budget::MissingBytes(uint64_t cost) const {
  // A write may take from the margin, so that an ordinary one is refused only by a short node.
  return Excess(reserve_ + std::max(usage_.margin_bytes, cost),
                usage_.room_bytes + (AwaitsReclaiming() ? GainBytes() : 0));
}

bool Budget::AdmitsDeleting(uint64_t cost) const {
  if (cost <= usage_.unused_bytes) return true;
  return floor_ + std::max(cost, usage_.segment_bytes) <=
         usage_.room_bytes + (AwaitsReclaiming() ? GainBytes() : 0);
}

uint64_t Budget::InFlightCostMax(int members) const {
  const uint64_t shared =
      Excess(usage_.room_bytes, IsShort() ? deletes_floor_ : reserve_);
  return std::min(shared / static_cast<uint64_t>(members), LoneCostMax());
}

uint64_t Budget::LoneCostMax() const {
  if (!AwaitsReclaiming()) return UINT64_MAX;
  return IsShort() ? Excess(usage_.room_bytes, deletes_floor_) : SpareBytes();
}

}  // namespace distdb::space
