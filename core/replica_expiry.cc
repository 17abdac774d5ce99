// How keys expire: by the time of the log in a mode that has one order of all
// writes, and else by each node's own clock.

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/etcd/apply.h"
#include "core/node_set.h"
#include "core/replica.h"
#include "core/replica/expiry_wait.h"

namespace distdb {
namespace {

// The time until something is due that is so many milliseconds away. It is looked at
// again after a while: clocks may jump.
Duration Left(int64_t milliseconds) {
  constexpr int64_t kLookAgainMax = 60'000;
  return std::clamp<int64_t>(milliseconds, 0, kLookAgainMax) * kMillisecond;
}

constexpr Duration kRenewal = etcd::kRenewalMs * kMillisecond;

// Whether the log has decided an entry that got its place since the leader was to end leases,
// which is `waited` ago at most. Only that shows that clients could have kept them alive: in mode
// ordered a leader stays one while it is cut off, and what it writes then may be decided later.
bool HasGoneOn(const Store& store, int64_t log_time, Duration waited) {
  // Both times are rounded down.
  return store.time() >= store.leases()->next_end() &&
         log_time - store.time() <= waited / kMillisecond + 1;
}

}  // namespace

Time Replica::NextExpiry() const {
  if (!MayTransact()) return NextBurial();
  const Time leases = NextLeaseEnd();
  // Whatever is under way from here lets the time go on, too.
  if (store_.next_expiry() == kNoExpiry || writes_.HasProposed() ||
      !writes_.empty() || !IsLeader()) {
    return leases;
  }
  const Time keys = time_.now() + Left(store_.next_expiry() - LogTime());
  return std::min(std::max(keys, may_expire_at_), leases);
}

Time Replica::NextLeaseEnd() const {
  const Leases* const leases = store_.leases();
  if (leases == nullptr || leases->next_end() == kNoExpiry || !IsLeader()) {
    return kNever;
  }
  const Duration left =
      extends_leases_ ? 0 : Left(leases->next_end() - LogTime());
  const Time due =
      std::max({time_.now() + left, may_end_leases_at_, may_expire_at_});
  // What is under way will show that the log goes on.
  const bool waits =
      due <= time_.now() && !extends_leases_ && writes_.HasProposed() &&
      !HasGoneOn(store_, LogTime(), time_.now() - may_end_leases_at_);
  return waits ? kNever : due;
}

void Replica::NoteLeadership() {
  const std::optional<Leadership> leads = replicator_->Leads();
  if (!leads.has_value() || leads->leader != config_.self ||
      leads->term == led_term_) {
    return;
  }
  led_term_ = leads->term;
  extends_leases_ = true;
  may_end_leases_at_ = time_.now();
}

void Replica::TellFirstExpiry() {
  const Leases* const leases = store_.leases();
  replicator_->NoteFirstExpiry(
      std::min(store_.next_expiry(),
               leases == nullptr ? kNoExpiry : leases->next_end()));
}

void Replica::MaybeEndLeases(Effects& effects) {
  if (NextLeaseEnd() > time_.now()) return;
  // A new leader leaves clients some time. That runs from its election, also without a lease.
  Duration renewal = kRenewal - (time_.now() - may_end_leases_at_);
  extends_leases_ = extends_leases_ && renewal >= kMillisecond;
  if (NextLeaseEnd() > time_.now()) return;
  if (!replicator_->Admission().ok() || !replicator_->HasRoom()) {
    may_expire_at_ = time_.now() + config_.resend_interval;
    // Clients cannot write here either, so their time stands still.
    if (extends_leases_)
      may_end_leases_at_ = may_end_leases_at_ + config_.resend_interval;
    return;
  }
  if (!extends_leases_) {
    const Duration waited = time_.now() - may_end_leases_at_;
    if (!HasGoneOn(store_, LogTime(), waited)) {
      return writes_.ProposeInternal({}, effects);
    }
    // The log has stood still for as long as costs an election, so clients get the same time.
    // Where it is always that slow, they get it once.
    const int64_t over_ms = LogTime() - store_.leases()->next_end();
    extends_leases_ = waited > kRenewal &&
                      over_ms > config_.raft.election_timeout / kMillisecond;
    renewal = kRenewal;
  }
  may_end_leases_at_ = time_.now() + config_.resend_interval;
  etcd::Request request = etcd::EndLeases();
  if (std::exchange(extends_leases_, false)) {
    request = etcd::ExtendLeases{renewal / kMillisecond};
    may_end_leases_at_ = time_.now() + renewal;
  }
  BatchBuilder builder;
  builder.Add(
      Transaction{.guards = {}, .operations = {etcd::AsOperation(request)}});
  writes_.ProposeInternal(std::move(builder), effects);
}

Time Replica::NextBurial() const {
  if (store_.next_expiry() == kNoExpiry) return kNever;
  const Time due = time_.now() + Left(store_.next_expiry() +
                                      Store::kBuriedAfter - store_.time());
  // With a wrong clock it would throw away what is to stay.
  return time_.clocks().HasMiddle() ? due : std::max(due, may_expire_at_);
}

void Replica::MaybeExpire(Effects& effects) {
  if (!MayTransact()) {
    if (NextBurial() <= time_.now()) effects.expired = store_.Bury();
    keys_expire_at_ = NextExpiry();
    return;
  }
  NoteLeadership();  // It may have come to lead in this very step.
  MaybeEndLeases(effects);
  const bool is_due = NextExpiry() <= time_.now();
  if (is_due && replicator_->Admission().ok() && replicator_->HasRoom()) {
    writes_.ProposeInternal({}, effects);
  } else if (is_due) {
    may_expire_at_ = time_.now() + config_.resend_interval;
  }
  keys_expire_at_ = NextExpiry();
}

}  // namespace distdb
