// Plan: the cluster, the clients, the faults and the operator's procedures of one run.
//
// Each setting, client and action is one decision on the tape, so shrinking removes them one by
// one.

#ifndef DISTDB_NODE_SIM_PLAN_H_
#define DISTDB_NODE_SIM_PLAN_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/config.h"
#include "sim/choice/choice.h"
#include "sim/host/dice.h"
#include "sim/host/disk.h"
#include "sim/host/network.h"
#include "sim/plan/run_options.h"

namespace distdb::node_sim {

using host::Dice;

// Tapes hold their numbers. The faults come first.
enum class Act : uint8_t {
  kCrash,
  kCrashAtCall,
  kPowerFailure,
  kRestart,
  kPause,
  kIsolation,
  kCutLink,
  kReset,
  kClockJump,
  kFullDisk,
  kHungDisk,
  kFailedSync,
  kFullMemory,
  kStranger,
  kImpostor,
  kLostDisk,
  kCorruption,
  kByzantine,
  // The operator's procedures.
  kStatus,
  kLead,
  kAdd,
  kReplace,
  kRemove,
  kGrant,
  kBackup,
  kUndo,
  kCompact,
  kRenewal,
  kMove,
  kRevocation,
  // Those that follow when the cluster has healed.
  kReload,
  kBystander,
  kSurvivor,
  kRestore,
  // These two are only counted.
  kKilledCommand,
  kCancel,
  // The checks of disks, which are never among a plan's actions.
  kAllDisksFull,
  kOneDiskFull,
  kBadByte,
  // The faults that only runs under load have.
  kBurst,
  kLostQuorum,
  kStaysDown,
  kStaysFull,
  // These are only counted, too.
  kPausedWrite,
  kHalfAppliedWrite,
  kBulk,
  kAudit,
  kSuspension,
  kBareQuorum,
};
// By Act.
std::vector<absl::string_view> ActNames();

struct Action {
  bool is_fault() const { return act < Act::kStatus || act >= Act::kBurst; }
  bool is_late() const { return act >= Act::kReload && !is_fault(); }

  Act act = Act::kCrash;
  Time at;
  Duration length = 0;
  Dice dice{0};         // For all else.
  int load_factor = 0;  // Of a burst: it offers this multiple of the capacity.
};

enum class Transport : uint8_t { kGrpc, kJson, kJsonOverHttp2 };

inline Transport AnyTransport(Dice& dice) {
  using enum Transport;
  return dice.OneOf({kGrpc, kGrpc, kJson, kJsonOverHttp2});
}

// See Plan::has_bulk.
inline constexpr char kBulkPrefix[] = "many/";

struct ClientPlan {
  // Those from kWatcher on need not be waited for.
  enum class Kind : uint8_t {
    kRedis,
    kEtcd,
    kWatcher,
    kSubscriber,
    kRedisExplorer,
    kEtcdExplorer,
    kLockers
  };

  Kind kind = Kind::kRedis;
  Transport transport = Transport::kGrpc;  // Of etcd's API.
  Duration pause_max = 0;                  // Between two requests.
  Dice dice{0};
};

// Open-loop clients, on machines of limited speed.
struct LoadPlan {
  enum class Resource : uint8_t { kLink, kDisk, kCpu };

  static constexpr Duration kBackoffMax = 200 * kMillisecond;

  int capacity =
      0;  // The puts per second that the bottleneck allows. 0: there is no load.
  Resource bottleneck = Resource::kLink;
  bool shares_link = false;  // Otherwise each machine has its own.
  size_t value_bytes = 0;
  Duration deadline = 0;  // Of each attempt.
  int attempts = 1;
  // If set, the load is light: the nodes begin to write at this interval, and no put may fail.
  Duration writer_interval = 0;
  int clump = 1;  // A client sends so many puts at once.
  // A sync takes so much longer at the first `slow_disks` machines.
  Duration slow_sync_time = 0;
  int slow_disks = 0;

  bool is_light() const { return writer_interval > 0; }
};

struct Plan {
  enum class Layout : uint8_t {
    kLoopback,
    kOpenHosts,
    kTlsHosts,
    kTlsNames,
    kOwnCertificates
  };

  bool has_long_values() const { return has_log() && value_bytes_max > 1'000; }
  bool stresses_storage() const {
    return has_log() && value_bytes_max > 10'000;
  }
  bool has_log() const { return mode == Mode::kRaft || mode == Mode::kOrdered; }
  bool has_passwords() const {
    return layout == Layout::kTlsHosts || layout == Layout::kTlsNames;
  }
  bool has_tls() const { return layout >= Layout::kTlsHosts || adds_tls; }
  bool has_replicated_users() const { return has_log() && endpoints == 0; }
  // In mode bracha a Byzantine member may write what it likes.
  bool may_forge_values() const {
    return mode == Mode::kBracha && Has(Act::kByzantine);
  }
  int founders() const { return voters - (is_grown ? 1 : 0); }
  bool Has(Act act) const;
  // Whether so few clocks are ever wrong that each TTL must last.
  bool KeepsTtls() const;
  bool has_load() const { return load.capacity > 0; }
  bool has_only_bursts() const;
  // When the load offers the put that comes `later` puts after the one at `from`.
  Time TimeOfPut(Time from, int later) const;
  // With a shorter election timeout, a saturated leader cannot be told from a slow Byzantine one.
  Duration StableElectionTimeout() const;

  Mode mode = Mode::kOrdered;
  int voters = 1;
  bool is_grown = false;  // The last voter is added before the faults begin.
  int endpoints = 0;
  Layout layout = Layout::kLoopback;
  bool adds_tls = false;  // To a layout that has none.
  uint64_t memory_max = 0;
  uint64_t value_max = 0;        // 0: the default.
  bool has_small_quota = false;  // Of the endpoints' grant.
  int base_port = 7001;
  // Further fields of each node's configuration.
  std::map<std::string, std::string> settings;
  bool has_service_manager = false;
  uint64_t open_files_max = 0;
  uint64_t seed = 0;  // Of keys, latencies and other noise.
  host::Network::Options network;
  Duration sync_time_max = 0;
  uint64_t short_write_one_in = 0;
  host::Disk::Nowait nowait = host::Disk::Nowait::kWorks;
  int64_t drift_ppm_max = 0;
  uint32_t keys = 1;
  size_t value_bytes_max = 0;
  // A client writes enough keys to fill the pages and slices of reads, backups and undos.
  bool has_bulk = false;
  // At most this much of its slice is left when a log entry is applied. 0: no such limit.
  uint64_t apply_bytes = 0;
  uint64_t audit = 0;  // The seed of the audit (audit.h). 0: there is none.
  std::vector<ClientPlan> clients;
  LoadPlan load;
  std::vector<Action> actions;       // By time, and then the late ones by kind.
  Time heals_at;                     // All faults have ended by then.
  std::optional<Action> disk_check;  // It comes last, and has its own cluster.
};

// Of `options` it heeds the mode, the number of nodes and `overload`.
Plan DrawPlan(sim::Chooser& chooser, const sim::RunOptions& options);

// The cluster of `plan.disk_check`, which must be set. It has small segments, and no other faults.
Plan ForDiskCheck(const Plan& plan);

// A few lines for people.
std::string Describe(const Plan& plan);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_PLAN_H_
