#include "node/run/memory_care.h"

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/types.h"
#include "core/client/out_of_memory.h"
#include "core/config.h"
#include "core/etcd/apply.h"
#include "core/event.h"
#include "core/service/command_bytes.h"
#include "core/space/growth.h"
#include "node/status/hazards.h"

namespace distdb {
namespace {

constexpr Duration kLookEvery = kSecond;
constexpr size_t kPinsMax = 16;
constexpr uint64_t kShedPercent = 60;
constexpr uint64_t kShedLittlePercent = 80;
// So long the entries that are about to be dropped do not count as used.
constexpr Duration kShedTime = 30 * kSecond;
// Once there was a warning, the next one comes only after it has been as little.
constexpr uint64_t kEnoughPercent = kMemoryScarcePercent - 10;

std::string MiB(uint64_t bytes) { return absl::StrCat(bytes >> 20, " MiB"); }

// What a refusal adds if the history takes much of the space, and nodes do not compact it.
std::string DescribeHistory(const Store& store, bool is_disk) {
  const KeyHistory* const history = store.history();
  if (history == nullptr || history->bytes() <= store.bytes() / 8) return "";
  if (!history->retention().follows_memory) {
    return absl::StrCat(
        " The retention keeps an MVCC history of ", MiB(history->bytes()),
        ": compact it, or lower `distdb retention --max_size`.");
  }
  return is_disk ? absl::StrCat(" The MVCC history takes ",
                                MiB(history->bytes()), ": compact it.")
                 : "";
}

}  // namespace

MemoryCare::MemoryCare(uint64_t memory_max,
                       const membership::WeakQuorum* quorum, EventLoop* loop,
                       Driver* driver, Narrator* narrator)
    : loop_(loop),
      driver_(driver),
      narrator_(narrator),
      gate_(driver->replica().config().self, memory_max, quorum,
            &driver->replica().store()),
      shed_at_(EventLoop::ReadClock() + kSettles) {
  // In the first turn of the loop: a start that fails says only why.
  timer_ = loop_->AddTimer(EventLoop::ReadClock(), [this] {
    Look();
    narrator_->Info("memory",
                    absl::StrCat("memory_max is ", MiB(max()), ", and ",
                                 MiB(used()), " are in use"));
  });
}

void MemoryCare::Hear(NodeId peer, const std::string& key,
                      const Vitals& vitals) {
  const bool is_stalled = vitals.disk_is_full || vitals.disk_hangs;
  stalled_ = is_stalled ? stalled_.With(peer) : stalled_.Without(peer);
  // A stalled peer's memory holds entries that wait. Under grants the quotas bound the data.
  const bool limits_writes =
      !is_stalled && driver_->replica().grants() == nullptr;
  gate_.Hear({peer, vitals.memory_used, vitals.memory_max,
              vitals.disk_is_nearly_full, limits_writes},
             key);
}

absl::Status MemoryCare::OutOfDiskAt(NodeId node) const {
  return absl::ResourceExhaustedError(absl::StrCat(
      OutOfDisk(node).message(),
      DescribeHistory(driver_->replica().store(), /*is_disk=*/true)));
}

absl::Status MemoryCare::CheckDisks(const Command& command) const {
  const std::optional<NodeId> node = gate_.ShortOfDisk();
  return node.has_value() && gate_.BytesKept(command) > 0 ? OutOfDiskAt(*node)
                                                          : absl::OkStatus();
}

absl::StatusOr<uint64_t> MemoryCare::Admit(const Command& command,
                                           bool restores) {
  const Replica& replica = driver_->replica();
  const space::Budget& budget = driver_->budget();
  const size_t kept = gate_.BytesKept(command);
  const uint64_t cost = space::Budget::CostOf(BytesWritten(command), kept);
  if (kept == 0) {
    if (!space::AdmitsGrowth(budget, command, replica))
      return OutOfDiskAt(replica.config().self);
    if (budget.AdmitsDeleting(cost)) return cost;
    return absl::UnavailableError(
        budget.AdmitsDeleting(1)
            ? "the disk is full, and has no room for so large a request: it "
              "was not applied; send fewer keys at once"
            : "the disk is full: writes resume when space is available");
  }
  if (!budget.AdmitsAdding(cost)) return OutOfDiskAt(replica.config().self);
  if (const auto node = gate_.ShortOfDisk()) return OutOfDiskAt(*node);
  if (gate_.Admits(command, used(), restores)) return cost;
  gate_.NoteRefused(command);
  const std::string cause = HazardsOf(replica, Tightest().percent()).tombstones;
  return absl::ResourceExhaustedError(absl::StrCat(
      OutOfMemory().message(), cause.empty() ? "" : " " + cause + ".",
      DescribeHistory(replica.store(), /*is_disk=*/false)));
}

bool MemoryCare::Pin(Revision revision) {
  const KeyHistory& history = *driver_->replica().store().history();
  const bool is_kept = !pins_.empty() && pins_.begin()->first <= revision;
  if (revision < (is_kept ? history.intact() : history.compacted()))
    return false;
  // The earliest one keeps all later revisions too.
  if (pins_.size() == kPinsMax && !pins_.contains(revision))
    pins_.erase(std::prev(pins_.end()));
  pins_[revision] = {history.Pin(revision, /*bytes_max=*/SIZE_MAX),
                     loop_->now() + kPinTime};
  return true;
}

void MemoryCare::ShedRetained() {
  const Replica& replica = driver_->replica();
  const Time now = loop_->now();
  const uint64_t retained = replica.Memory().retained_payloads;
  const uint64_t percent =
      MemoryOf{.used = BytesBesideClients(), .max = max()}.percent();
  // A member without a working disk may lag for long, and must not stop the writes of all.
  const bool sheds =
      !stalled_.empty() && percent >= kShedPercent &&
      retained > max() / (percent < kShedLittlePercent ? 4 : 16) &&
      driver_->HasLogOrder();
  sheds_since_ = sheds && retained >= shed_bytes_ / 2
                     ? std::min(sheds_since_, now)
                     : kNever;
  shed_bytes_ =
      sheds && now < std::min(sheds_since_, now) + kShedTime ? retained : 0;
  if (now < shed_at_ ||
      (!sheds && (percent < kMemoryScarcePercent || retained <= max() / 4)))
    return;
  shed_at_ = now + kLookEvery;
  driver_->Handle(Reclaim{sheds ? Reclaim::Need::kShort : Reclaim::Need::kNone,
                          /*wants_snapshot=*/true});
}

void MemoryCare::Turn() {
  if (loop_->now() < relief_at_ || driver_->replica().IsApplying()) return;
  relief_at_ = loop_->now() + 10 * kMillisecond;
  ShedRetained();
  const KeyHistory* const history = driver_->replica().store().history();
  if (history == nullptr) return;
  const bool is_short = !pins_.empty() && IsShort();
  std::erase_if(pins_, [&](const auto& each) {
    return is_short || each.second.until <= loop_->now();
  });
  if (history->forced() > forced_ && loop_->now() >= log_forced_at_) {
    forced_ = history->forced();
    log_forced_at_ = loop_->now() + 60 * kSecond;
    narrator_->Info("memory",
                    absl::StrCat("the MVCC history has reached its limit, and "
                                 "is compacted to revision ",
                                 forced_, "; see `distdb retention`"));
  }
  const Replica& replica = driver_->replica();
  if (replica.AwaitsUpgrade()) return;
  const Grant* grant = nullptr;
  if (const Grants* const grants = replica.grants()) {
    const auto* const own = GrantOf(*grants, replica.config().self);
    if (own == nullptr) return;
    grant = &own->second;
  }
  std::optional<etcd::Request> request;
  // What the last compaction has left may be enough, once it is freed.
  if (history->first() == history->FirstOf(history->compacted()))
    request = gate_.Relief(used());
  if (request.has_value()) {
    narrator_->Info(
        "memory",
        absl::StrCat("compacting the MVCC history of ", MiB(history->bytes()),
                     gate_.ShortOfDisk().has_value()
                         ? " to make room on disk"
                         : " to make room; raise memory_max to keep more"));
  } else if (grant == nullptr || grant->CoversAll()) {
    request =
        gate_.DefaultRetention(etcd::RetentionCeiling(grant), disk_bytes_);
  }
  if (!request.has_value()) return;
  relief_at_ = kNever;
  driver_->Handle(
      Request{kClient, RequestId(1),
              Transaction{.operations = {etcd::AsOperation(*request)}}});
}

void MemoryCare::Look() {
  const Time now = EventLoop::ReadClock();
  timer_ = loop_->AddTimer(now + kLookEvery, [this] { Look(); });
  heap_.Count();
  if (!Alarm().has_value()) Disarm();
  const MemoryOf tightest = Tightest();
  const std::string scarce = TellScarceMemory(tightest);
  if (!is_scarce_ && !scarce.empty()) {
    is_scarce_ = true;
    narrator_->Error("memory", scarce);
  } else if (is_scarce_ && tightest.percent() < kEnoughPercent) {
    is_scarce_ = false;
    narrator_->Info("memory", "enough memory is available again");
  }
}

}  // namespace distdb
