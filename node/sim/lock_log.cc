#include "node/sim/lock_log.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "node/etcd/election.pb.h"
#include "node/etcd/lock.pb.h"
#include "node/etcd/rpc.pb.h"

namespace distdb::node_sim {
namespace {

// Correct clocks differ by less.
constexpr Duration kClockError = 250 * kMillisecond;

// Both services queue under the same prefix. Returns the key.
absl::StatusOr<std::string> Take(Dice& dice, EtcdConnection& etcd,
                                 int64_t lease) {
  if (dice.OneIn(2)) {
    v3lockpb::LockRequest request;
    request.set_name("mutex");
    request.set_lease(lease);
    v3lockpb::LockResponse response;
    if (absl::Status status = etcd.Call("lock/lock", request, &response);
        !status.ok())
      return status;
    return response.key();
  }
  v3electionpb::CampaignRequest request;
  request.set_name("mutex");
  request.set_lease(lease);
  v3electionpb::CampaignResponse response;
  if (absl::Status status = etcd.Call("election/campaign", request, &response);
      !status.ok())
    return status;
  return response.leader().key();
}

bool Renew(EtcdConnection& etcd, int64_t lease) {
  etcdserverpb::LeaseKeepAliveRequest request;
  request.set_id(lease);
  etcdserverpb::LeaseKeepAliveResponse response;
  const bool is_answered =
      etcd.Call("lease/keepalive", request, &response).ok();
  etcd.EndStream();
  return is_answered && response.ttl() > 0;
}

}  // namespace

absl::Status LockLog::TakeAndRelease(const std::string& who, Dice& dice,
                                     EtcdConnection& etcd) {
  host::Host& host = *host::Host::Current();
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_ttl(dice.OneOf({2, 4}));
  etcdserverpb::LeaseGrantResponse lease;
  const Time asked_at = host.now();
  if (absl::Status status = etcd.Call("lease/grant", grant, &lease);
      !status.ok())
    return status;
  const Duration life = lease.ttl() * kSecond - kClockError;
  const absl::StatusOr<std::string> key = Take(dice, etcd, lease.id());
  if (!key.ok()) return key.status();
  const size_t own = all_.size();
  all_.push_back({who, host.now(), asked_at + life});
  for (uint64_t left = dice.Below(4); left > 0; --left) {
    host.Sleep(dice.Within(life / 2));
    const Time sent_at = host.now();
    if (Renew(etcd, lease.id())) all_[own].until = sent_at + life;
  }
  if (dice.OneIn(3)) return absl::OkStatus();
  all_[own].until = std::min(all_[own].until, host.now());
  v3lockpb::UnlockRequest unlock;
  unlock.set_key(*key);
  etcdserverpb::LeaseRevokeRequest revoke;
  revoke.set_id(lease.id());
  return dice.OneIn(2) ? etcd.Call("lock/unlock", unlock)
                       : etcd.Call("lease/revoke", revoke);
}

void LockLog::Check() {
  const Ownership* last = nullptr;
  for (const Ownership& each : all_) {
    if (each.until <= each.from) continue;  // The response came too late.
    if (last != nullptr) {
      story_.Expect(Own().locks, last->until <= each.from,
                    absl::StrCat("a lock has two owners: ", last->who,
                                 " until ", TimeText(last->until), ", and ",
                                 each.who, " from ", TimeText(each.from)));
    }
    last = &each;
  }
}

}  // namespace distdb::node_sim
