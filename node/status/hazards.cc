#include "node/status/hazards.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/membership/node_names.h"
#include "core/modes.h"
#include "core/transfer/rollbacks.h"

namespace distdb {
namespace {

constexpr uint64_t kTombstoneWarningPercent = 50;
constexpr Duration kTimestampsAheadMax = 5 * kSecond;

std::string LastCopyHazard(const Replica& replica) {
  constexpr char kRemedy[] =
      "back up this node, and restore the backup into a new cluster";
  if (replica.rollbacks().AreIrreparable()) {
    return absl::StrCat(
        membership::Names(replica.rollbacks().Peers()),
        " have lost data, and too few nodes are left for a state transfer: ",
        kRemedy);
  }
  const uint64_t keys = replica.scrub().lost_by_peers();
  if (keys == 0) return "";
  return absl::StrCat(
      "the peers lack ", keys,
      " of this node's keys: if their disks were lost, ", kRemedy,
      ", and otherwise test this machine's memory and remove its log");
}

std::string TombstoneHazard(const Replica& replica) {
  const size_t live = replica.store().live_keys();
  const size_t tombstones = replica.store().unsettled_entries().size() - live;
  // The newest one always stays, and a few among many keys are not the cause.
  if (tombstones <= std::max<size_t>(1, live / 10)) return "";
  const std::string cause =
      absl::StrCat(tombstones, " tombstones of deleted keys take memory");
  if (replica.config().mode == Mode::kBroadcast) {
    return cause +
           ", and mode broadcast never collects them: raise memory_max, or "
           "restore a backup into a new cluster";
  }
  const NodeSet peers = replica.Members().Without(replica.config().self);
  const NodeSet down =
      peers.Where([&](NodeId peer) { return !replica.View(peer).up; });
  const NodeSet holders =
      down.empty() ? peers & replica.horizon().HeldUpBy(replica.replicator())
                   : down;
  if (holders.empty()) return "";
  return absl::StrCat(
      cause, " while ", membership::NamesAre(holders),
      down.empty() ? " delaying their collection: upgrade or repair "
                   : " down: start ",
      holders.size() == 1 ? "it" : "them",
      ", or use `distdb members replace` or `distdb members remove`");
}

std::string TimestampHazard(const Replica& replica) {
  const Duration ahead = TimestampsAhead(replica);
  if (ahead <= kTimestampsAheadMax) return "";
  return absl::StrCat(
      "write timestamps are ", ahead / kSecond,
      " s ahead of the clocks, so an earlier write can win over a later one at "
      "another node: correct any wrong clock and wait that long, or reset them "
      "with `distdb members replace` of the faulty member");
}

}  // namespace

Duration TimestampsAhead(const Replica& replica) {
  const int64_t now = replica.wall_now().value();
  if (!replica.replicator().MaySkip() || now <= 0) return 0;
  return std::max<Duration>(
      static_cast<int64_t>(replica.latest_timestamp().value()) - now, 0);
}

Hazards HazardsOf(const Replica& replica, uint64_t memory_percent) {
  if (!replica.replicator().MaySkip() || replica.Members().size() == 1)
    return {};
  return {.last_copy = LastCopyHazard(replica),
          .tombstones = memory_percent >= kTombstoneWarningPercent
                            ? TombstoneHazard(replica)
                            : "",
          .timestamps = TimestampHazard(replica)};
}

}  // namespace distdb
