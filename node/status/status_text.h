// What a node tells an operator: the lines of INFO, DISTDB.NODES and
// DISTDB.STATUS. Pure functions of what the node knows, but for the last one.

#ifndef DISTDB_NODE_STATUS_STATUS_TEXT_H_
#define DISTDB_NODE_STATUS_STATUS_TEXT_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/config.h"
#include "core/membership/accusations.h"
#include "core/membership/founding.h"
#include "core/protocol/fault.h"
#include "core/protocol/grants.h"
#include "core/replica/health.h"
#include "core/replicator.h"
#include "core/service/memory_gate.h"
#include "core/transfer/transfer.h"
#include "net/discovery/address_book.h"
#include "net/peer/peer_links.h"
#include "node/etcd/grpc_stats.h"
#include "node/logging/process_use.h"
#include "node/redis/server.h"
#include "node/status/cluster_stats.h"
#include "node/status/driver_stats.h"
#include "node/status/hazards.h"
#include "node/status/iteration_times.h"

namespace distdb {

// What a node says while it is in Founding::State::kWaiting.
inline constexpr char kAwaitsFounding[] =
    "this node has no data, and serves nothing yet. If the cluster is new, run "
    "`distdb found --dir=CLUSTER_DIR` once. Otherwise the node recovers when "
    "it reaches enough voters that have the data; after a membership change it "
    "needs the current members.current beside its configuration file. If too "
    "few have the data, restore a backup into a new cluster";

// The value of the status field `founding`.
absl::string_view NameOf(membership::Founding::State state);

// One member, as this node sees it.
struct MemberView {
  NodeId id;
  // Where its clients and its peers reach it; empty where that is not known.
  std::string client_address;
  std::string peer_address;
  std::string
      release;  // As core/base/version.h has it; empty where it is not known.
  bool self = false;
  bool up = false;
  bool listens = false;       // It gets the data, and does not count,
  bool observes = false;      // and never will.
  Duration since = 0;         // For how long it has been up, or down.
  Duration round_trip = 0;    // 0: not measured.
  bool suspected = false;     // It has given no sign of life for some time.
  bool heard_of = true;       // It has been up since this node started.
  bool is_filling = false;    // It is getting from others what it lacks.
  bool disk_is_full = false;  // So it says, and takes no writes.
  Duration clock_offset =
      0;                    // Of its wall clock. 0: it is right, or not known.
  bool disk_hangs = false;  // The same: it does not answer.
  bool disk_is_nearly_full = false;
  // Per origin: what it has durably delivered, as far as we know.
  std::vector<Seq> watermarks;
  // Of this node's link to it, since the start.
  uint64_t bytes_sent = 0;
  uint64_t bytes_received = 0;
  Duration silent_for = 0;
  uint64_t send_failures = 0;
};

// How often this node has proven that a member lies in this way.
struct FaultCount {
  NodeId node;
  FaultKind kind = FaultKind::kMalformedMessage;
  uint64_t count = 0;
};

struct NodeView {
  // The node that was asked.
  const MemberView& Own() const {
    for (const MemberView& member : members) {
      if (member.id == self) return member;
    }
    return members.front();  // It has just gone.
  }

  NodeId self;
  Mode mode{};
  size_t value_bytes_max = kValueBytesMax;
  uint32_t entry_format = 1;
  size_t unconfirmed_entries = 0;
  bool is_half_restored = false;
  std::vector<MemberView> members;  // Ascending by id, this node included.
  Time now;
  Duration uptime = 0;
  uint64_t keys = 0;
  uint64_t keys_expiring = 0;  // Those that will.
  uint64_t keys_expired = 0;   // Since the process started.
  uint64_t keys_deleted =
      0;  // That are not forgotten (transfer/tombstone_horizon.h).
  NodeSet deleted_held_by;      // Who keeps others from forgetting these.
  uint64_t keys_corrected = 0;  // See transfer/scrub.h.
  bool knows_time = true;       // See core/replica/timekeeper.h.
  int64_t expiries_ahead = 0;   // See Replica::ExpiriesAhead.
  Hazards hazards;
  Duration timestamps_ahead = 0;
  // Of what this node is getting from others.
  std::optional<transfer::Transfer::Progress> filling;
  uint64_t log_bytes = 0;
  size_t log_segments = 0;
  uint64_t log_reserve_bytes = 0;
  size_t log_damaged = 0;  // Files.
  size_t values_damaged = 0;
  bool fails_many_reads = false;  // Because of those.
  // Set only for a client that may read all keys.
  std::string keys_damaged;
  Duration log_read_time = 0;  // Of the event loop, since the start has ended.
  std::optional<uint64_t> disk_free_bytes;  // Unset: not known.
  // What is held in memory beside the keys, and the most that may be; 0: it has
  // no bound.
  uint64_t memory_bytes = 0;
  uint64_t memory_bytes_max = 0;
  // What the heap takes of its limit; and the member that has the least room left.
  uint64_t memory_used = 0;
  uint64_t memory_max = 0;
  std::optional<MemoryOf> memory_tightest;
  std::vector<FaultCount> faults;  // That this node has caught.
  std::map<NodeId, membership::Charge> charges;
  NodeSet proofs;  // It has a proof that these have equivocated.
  std::optional<Leadership> leadership;  // In modes that have a leader.
  // Of etcd's Auth API, in modes with a log.
  std::optional<size_t> replicated_users;
  std::optional<bool> auth_enabled;
  // Which list of members holds, and what is about to change (node/members/encoding.h); not
  // set in modes whose members stay.
  std::optional<uint32_t> members_list;
  std::string members_change;
  bool is_paused = false;  // That change holds back writes.
  std::optional<Grants> grants;
  std::map<std::string, uint64_t> grants_used;  // In bytes, by name.
  bool awaits_grant = false;  // It neither votes nor has a grant.
  bool fails_reads = false;   // See node/run/read_probe.h.
  bool lacks_views = false;
  IterationTimes iterations;
  // The lists that it knows do not name this machine: not yet, or no more. So it cannot say how
  // the cluster is.
  bool is_joining = false;
  bool is_leaving = false;
  // Why this node, a voter without its data, refuses writes; empty if it does not.
  std::string refusal;
  // Not set while the node is loading.
  std::optional<membership::Founding::State> founding;
  bool is_draining = false;  // It is ending, and refuses clients.
  // How much of its log the node has read, in percent, while it starts. Then most of the
  // rest is not known.
  std::optional<uint64_t> loading;
  int nodes_needed = 0;  // For writes, as things stand.
  NodeSet awaited;       // See AwaitedForVoteRecovery.
  DriverStats driver;
  ClusterStats cluster;
  size_t writes_pending = 0;
  // Of admission control (core/flow/README.md).
  absl::string_view bottleneck;  // See bottleneck.h.
  size_t writes_queued = 0;
  uint64_t writes_shed = 0;
  size_t write_window_bytes = 0;
  // These two are set only for /metrics.
  const GrpcStats* grpc = nullptr;
  bool reaches_leader = false;  // And a quorum: see core/service/health.h.
  RespServerStats clients;
  // Of etcd's API, by method; empty: the node answers no HTTP.
  std::vector<std::pair<absl::string_view, uint64_t>> etcd_requests;
  // Of late; unset: not measured.
  std::optional<uint64_t> commands_per_second;
  uint64_t bytes_in_per_second = 0;  // Of clients, as the next one.
  uint64_t bytes_out_per_second = 0;
  bool secured = false;  // The links between nodes.
  // Of the client port; unset: it has none.
  std::optional<absl::Time> certificate_ends;
  LinkTotals links;
  // Address records: how many are known, and what became of all that came in.
  size_t records = 0;
  RecordCounts records_judged{};
};

Health HealthOf(const NodeView& view);

// The field that counts such faults: "faults_node_4_forged_send".
std::string FaultField(NodeId node, FaultKind kind);
// "by nodes 2,3: it sent a malformed message".
std::string DescribeAccusers(const std::map<NodeId, FaultKind>& accusers);
// Before that, unless there is a verdict.
inline constexpr char kUnconfirmed[] = "unconfirmed, ";
// "node 1 is Byzantine: run `distdb members replace 1`".
std::string DescribeFaulty(NodeId node);

// "4 of 4 nodes up, 1 with a full disk, 1 with a disk that hangs".
std::string NodesUp(const Health& health);

// By member: how many instances it lacks that this node or, as far as is known, others
// have delivered. Unset for one that has not been up since this node started.
std::vector<std::optional<uint64_t>> InstancesBehind(const NodeView& view);

// One line per member:
//   1 127.0.0.1:7001 up since=12s rtt=0.21ms suspected=no peer=127.0.0.1:7101
//     delivered=5,0,0,2 behind=0                             (all on one line)
// First where its clients reach it; `peer` is where its peers do.
// `suspected` says that nothing has come from it for half of idle_timeout: its
// link may still be up, and may be down although it lives.
// `silent` is the time since anything came from a peer that is up.
// `delivered` is the watermark of each origin's stream, `behind` how many
// instances this node has delivered and that one, as far as is known, has not:
// peers tell it a moment later. Both are `unknown` for a member that has not
// been up since this node started.
// A member that is getting from others what it lacks has `filling=yes` at the
// end, and this node itself how far it is: `filling=35%`. Behind that, `leads=yes` marks
// the leader, and `release` says what a member runs. One whose
// clock is wrong has `clock=+3600.0s`, and one that is proven to be Byzantine `faulty=yes`.
std::string NodesText(const NodeView& view);

// Whether a member has no memory left for data, so that all refuse what adds some.
bool IsMemoryFull(const NodeView& view);
// Of a node that is starting: "this node is starting, and has read 35% of its log".
std::string Loading(uint64_t percent);

// Whether an operator has nothing to mend at once: writes go on, and nothing has
// been found wrong.
bool IsHealthy(const NodeView& view);

// "voter", "learner", "observer", or "endpoint" for an observer with a grant.
absl::string_view RoleOf(const NodeView& view, const MemberView& member);

// "3 keys here were not as the other nodes have them, and are corrected".
std::string KeysCorrected(uint64_t keys);

// The first line says how many more nodes may fail; then counters, one
// `name: value` per line, which status_fields.h explains. The first of these is
// `healthy: yes`, or `no` where writes wait or something has been found wrong:
// lies, damage, wrong keys.
std::string StatusText(const NodeView& view);

// Redis' INFO, by whose fields tools tell a server, and our own. `sections` as
// in Backend::Info.
std::string InfoText(const NodeView& view, const ProcessUse& process,
                     absl::string_view sections);
// … of this process, as it is now.
std::string InfoText(const NodeView& view, const std::string& sections);

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_STATUS_TEXT_H_
