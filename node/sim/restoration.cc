#include "node/sim/restoration.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "node/etcd/rpc.pb.h"
#include "node/sim/connections.h"
#include "node/sim/faults.h"
#include "node/sim/operator.h"
#include "node/sim/state.h"

namespace distdb::node_sim {
namespace {

constexpr char kBackupFile[] = "last-backup";

// A restore writes these in different log entries. Returns "" if it fails, or else for each key
// whether it exists.
std::string Look(RedisConnection& redis) {
  std::string found;
  for (const RespValue& each :
       redis.Call({"MGET", "plain", "expiring", "leased"}).elements)
    found += each.type == RespType::kNil ? '0' : '1';
  return found;
}

bool WriteKeys(const Access& access) {
  EtcdConnection etcd(access);
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_ttl(100'000);
  etcdserverpb::LeaseGrantResponse lease;
  if (!etcd.Call("lease/grant", grant, &lease).ok()) return false;
  etcdserverpb::PutRequest put;
  put.set_key("leased");
  put.set_lease(lease.id());
  RedisConnection redis(access);
  redis.CallAll(
      {{"SET", "plain", "1"}, {"SET", "expiring", "1", "EX", "100000"}});
  return etcd.Call("kv/put", put).ok() && Look(redis) == "111";
}

// Half of the plan's faults strike again, at about the time of the restore's writes.
Plan RepeatFaults(Plan plan, Dice dice, Time now) {
  std::erase_if(plan.actions, [](const Action& each) {
    return !each.is_fault() || each.act == Act::kByzantine ||
           each.dice.For("again").OneIn(2);
  });
  const Duration round =
      plan.network.latency + plan.network.jitter + plan.sync_time_max;
  const Duration spread = dice.OneOf({20 * round, 60 * round, 3 * kSecond});
  plan.heals_at = now;
  for (Action& action : plan.actions) {
    action.at = now + action.dice.Within(spread);
    plan.heals_at = std::max(plan.heals_at, action.at + action.length);
  }
  return plan;
}

}  // namespace

void RestoreAndCheck(const Plan& plan, Dice dice, Cluster& source,
                     Reference& reference, Cluster& target, Story& story) {
  host::Host& host = *host::Host::Current();
  story.Count(Act::kRestore);
  story.Expect(
      Property::kLiveness,
      Persist(plan, [&] { return WriteKeys(source.PickServer(dice).access); }),
      "a leased key cannot be written");
  Operator at_source(plan, &source, &host, &story, &reference);
  at_source.SetDice(dice.For("backup"));
  Operator::Words backup{"backup", kBackupFile};
  if (dice.OneIn(2)) backup.push_back("--format=etcd");
  const Access old_access = source.PickServer(dice).access;
  at_source.InsistOnBackup(backup);
  const bool brings_root = old_access.user == "root";
  source.ShutDown();

  target.Create();
  std::vector<host::Process*> observers;
  for (const Node* const node :
       target.Nodes([](const Node& each) { return each.serves; })) {
    observers.push_back(&host.Spawn(
        host.self().machine, "observer", [&, access = node->access]() -> int {
          for (RedisConnection redis(access);;) {
            const std::string found = Look(redis);
            story.Expect(
                Own().whole_restore,
                found.empty() || found == "000" ||
                    (found == "111" && !brings_root),
                "a client saw a restore in part, or without its password: " +
                    found);
            host.Sleep(dice.Within(
                found.empty() ? 100 * kMillisecond
                              : 20 * kMillisecond + 20 * plan.network.latency));
          }
        }));
  }
  const auto new_access = [&] {
    Access access = target.PickServer(dice).access;
    if (brings_root) {
      access.user = old_access.user;
      access.password = old_access.password;
    }
    return access;
  };
  const auto is_whole = [&] {
    RedisConnection redis(new_access());
    return Look(redis) == "111";
  };
  Operator at_target(plan, &target, &host, &story);
  at_target.SetDice(dice.For("restore"));
  const auto is_empty = [&] {
    RedisConnection redis(target.PickServer(dice).access);
    return Look(redis) == "000";
  };
  if (plan.endpoints > 0 && dice.OneIn(2)) {
    at_target.Insist({"grant", "app", "--quota=600", "--yes"});
    at_target.Run({"restore", kBackupFile, "--activate_users"});
    story.Expect(Own().whole_restore, Persist(plan, is_empty),
                 "a restore that cannot fit has begun");
    at_target.Insist({"grant", "app", "--quota=100MiB", "--yes"});
  }
  // The other restores meet a cluster that is still starting.
  if (!dice.OneIn(4)) {
    story.Expect(Property::kLiveness, Persist(plan, is_empty),
                 "a new cluster does not serve");
  }
  const Plan with_faults = RepeatFaults(plan, dice.For("faults"), host.now());
  Faults faults(with_faults, /*workload=*/nullptr, &target, &host, &story);
  faults.Start();
  at_target.Insist({"restore", kBackupFile, "--activate_users"}, is_whole);
  story.Expect(Own().commands, Persist(plan, is_whole),
               "a restore has succeeded, but keys are missing");
  for (host::Process* const observer : observers) host.Kill(*observer);
  faults.AwaitHealing();
  const absl::StatusOr<Backup> saved = Backup::Read(kBackupFile);
  absl::StatusOr<State> state = absl::DataLossError("the backup is unreadable");
  Persist(plan, [&] {
    const Access access = new_access();
    return !saved.ok() ||
           (state = ReadState(plan, access, AnyTransport(dice))).ok();
  });
  const std::string difference = state.ok()
                                     ? saved->CompareWithRestored(plan, *state)
                                     : ": " + state.status().ToString();
  story.Expect(Own().whole_state, difference.empty(),
               "a restored cluster differs from its backup" + difference);
}

}  // namespace distdb::node_sim
