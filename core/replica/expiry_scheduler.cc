#include "core/replica/expiry_scheduler.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "core/client/transaction.h"
#include "core/etcd/apply.h"
#include "core/replica/protocol.h"
#include "core/store/batch.h"
#include "core/store/entry.h"
#include "core/store/history.h"

namespace distdb {
namespace {

constexpr Duration kGrace = etcd::kRenewalMs * kMillisecond;

// Clocks may jump, so no wait is longer than a minute.
Duration WaitFor(int64_t milliseconds) {
  return std::clamp<int64_t>(milliseconds, 0, 60'000) * kMillisecond;
}

int64_t FirstLeaseEnd(const Store& store) {
  return store.leases() == nullptr ? kNoExpiry : store.leases()->next_end();
}

// The history records the time of a revision only with a later entry. Without one, an undo by time
// would take the last writes of an idle cluster for recent ones.
int64_t NextHistoryMark(const Store& store) {
  const KeyHistory* const history = store.history();
  if (history == nullptr) return kNoExpiry;
  if (history->marks().empty()) return store.time() + KeyHistory::kMinute;
  const KeyHistory::Mark& last = history->marks().back();
  return last.revision < history->now() ? last.time + KeyHistory::kMinute
                                        : kNoExpiry;
}

}  // namespace

bool ExpiryScheduler::MayExpire() const {
  const std::optional<Leadership> leads = replicator_.Leads();
  return time_.knows_time() && leads.has_value() &&
         leads->leader == config_.self && !AwaitsUpgrade(config_, replicator_);
}

void ExpiryScheduler::NoteLeadership() {
  // No lease is renewed while the time is unknown or the cluster is read-only, so they then get the
  // grace of an election.
  if (!MayExpire()) return;
  const std::pair period(replicator_.Leads()->term, time_.known_since());
  if (std::exchange(led_, period) == period) return;
  must_extend_leases_ = true;
  leases_not_before_ = time_.now();
}

// Only a recently ordered entry that is committed shows that clients could have
// renewed their leases. What a partitioned leader appends may be committed much later.
bool ExpiryScheduler::HasLogProgressed() const {
  // Both times are rounded down.
  const int64_t waited = (time_.now() - leases_not_before_) / kMillisecond + 1;
  return store_.time() >= FirstLeaseEnd(store_) &&
         time_.LogTime() - store_.time() <= waited;
}

Time ExpiryScheduler::NextDeletion() const {
  if (store_.next_expiry() == kNoExpiry || !time_.knows_time()) return kNever;
  return time_.now() +
         WaitFor(store_.next_expiry() + Store::kBuriedAfter - store_.time());
}

Time ExpiryScheduler::NextLeaseProposal() const {
  const int64_t end = FirstLeaseEnd(store_);
  if (end == kNoExpiry || !MayExpire()) return kNever;
  const Time earliest =
      std::max({time_.now(), leases_not_before_, not_before_});
  if (must_extend_leases_) return earliest;
  const Time due =
      std::max(earliest, time_.now() + WaitFor(end - time_.LogTime()));
  // A batch in flight will show whether the log makes progress.
  const bool waits =
      due <= time_.now() && writes_.HasProposed() && !HasLogProgressed();
  return waits ? kNever : due;
}

Time ExpiryScheduler::NextProposal() const {
  const Time leases = NextLeaseProposal();
  const int64_t due = std::min(store_.next_expiry(), NextHistoryMark(store_));
  // Any pending write advances the log's time too.
  if (due == kNoExpiry || !writes_.empty() || !MayExpire()) return leases;
  const Time empty_batch = time_.now() + WaitFor(due - time_.LogTime());
  return std::min(std::max(empty_batch, not_before_), leases);
}

bool ExpiryScheduler::CanPropose() {
  DISTDB_CHECK(MayExpire(), "only the leader proposes expiries");
  if (replicator_.Admission().ok() && replicator_.HasRoom()) return true;
  not_before_ = time_.now() + config_.resend_interval;
  return false;
}

void ExpiryScheduler::Expire(Effects& effects) {
  if (has_one_log_) {
    NoteLeadership();  // The node may have become the leader in this very step.
    MaybeExpireLeases(effects);
    if (NextProposal() <= time_.now() && CanPropose()) {
      writes_.ProposeInternal({}, effects);
    }
  } else if (NextDeletion() <= time_.now()) {
    effects.expired = store_.Bury();
  }
  Reschedule();
}

void ExpiryScheduler::MaybeExpireLeases(Effects& effects) {
  const Time now = time_.now();
  if (NextLeaseProposal() > now) return;
  // A new leader's grace period runs from its election, even without leases.
  const Duration waited = now - leases_not_before_;
  Duration grace = kGrace - waited;
  if (grace < kMillisecond) must_extend_leases_ = false;
  if (NextLeaseProposal() > now) return;
  if (!CanPropose()) {
    // Clients cannot renew here either, so the grace period does not run.
    if (must_extend_leases_) {
      leases_not_before_ = leases_not_before_ + config_.resend_interval;
    }
    return;
  }
  bool extends = std::exchange(must_extend_leases_, false);
  if (!extends) {
    if (!HasLogProgressed()) return writes_.ProposeInternal({}, effects);
    // If the log has stalled for as long as an election takes, clients get the
    // same grace period. If it is always that slow, they get it once.
    const int64_t overdue = time_.LogTime() - FirstLeaseEnd(store_);
    extends = waited > kGrace &&
              overdue > config_.raft.election_timeout / kMillisecond;
    grace = kGrace;
  }
  leases_not_before_ = now + (extends ? grace : config_.resend_interval);
  etcd::Request request = etcd::EndLeases();
  if (extends) request = etcd::ExtendLeases{grace / kMillisecond};
  BatchBuilder builder;
  builder.Add(Transaction{.operations = {etcd::AsOperation(request)}});
  writes_.ProposeInternal(std::move(builder), effects);
}

}  // namespace distdb
