// Config: what a replica is told once, at construction. All members of a
// cluster share everything but `self`.
//
// Sizes are in bytes. How much memory a replica takes follows from them; see
// bracha/memory_bound.h.

#ifndef DISTDB_CORE_CONFIG_H_
#define DISTDB_CORE_CONFIG_H_

#include <bit>
#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "core/base/digest.h"
#include "core/base/node_set.h"
#include "core/base/rare_event.h"
#include "core/base/types.h"
#include "core/base/value.h"
#include "core/bracha/settings.h"
#include "core/client/command.h"
#include "core/protocol/entry_format.h"
#include "core/protocol/signer.h"
#include "core/raft/settings.h"

namespace distdb {

class WriteSink;

// The number of a row in modes.h, which may have more than are named here.
enum class Mode : uint8_t {
  kBroadcast = 1,  // Naive fan-out, best effort: the baseline.
  kBracha = 2,     // Bracha reliable broadcast: f Byzantine nodes.
  kRaft = 3,       // One log, by a leader: linearizable, no liars.
  kOrdered = 4,    // The same with f Byzantine nodes.
};

// The limits of mode ordered. Real nodes keep the defaults. The simulator lowers them,
// so that short runs reach them.
struct OrderedLimits {
  // The window past the commit index, unless a view change allows only less.
  uint32_t uncommitted_entries = 65'536;
  // A node answers a request for entries with this much, if it has that much.
  size_t fetch_bytes = 1024 * 1024;
  // So many digests of applied entries are kept, for nodes that lag.
  uint32_t kept_digests = 4096;
  // So many seals, and votes of each peer, may wait for their entries.
  uint32_t queued_votes = 1024;
  // Each configuration has this many views.
  uint32_t views = (1 << 20) - 1;
};

struct Config {
  NodeId self;
  // So many numbers there are for nodes: 1 <= nodes <= kNodesMax.
  int nodes = 1;
  // Whose they are as the cluster begins; empty: all are members. In modes whose log says
  // who is one (members.h), others may come. One that does not find itself here in mode
  // ordered begins no cluster: it has these to ask.
  NodeSet members;
  Epoch epoch{1};
  Mode mode = Mode::kBracha;
  // What one mode alone is told. `raft` is for all with one log.
  bracha::Settings bracha;
  raft::Settings raft;

  // W: how many instances per origin may be in flight; 1 … 65536.
  uint32_t window = 64;
  // Payload bytes per origin that may be in flight at once, where more than one
  // instance is; 1 … 2^40.
  size_t window_bytes_max = 16 * 1024 * 1024;
  // The largest value: kValueBytesMax … kValueBytesCeiling. It never changes in
  // the life of a cluster: what a log did when it was written, it does again at
  // a start.
  size_t value_bytes_max = kValueBytesMax;
  // The largest payload of one instance, in bytes. At least what one mutation
  // of the largest size needs (see MutationBytesMax in store/batch.h), at
  // most 32 MiB.
  size_t payload_bytes_max = 2 * 1024 * 1024;
  // Writes that wait for a place in the window, with what is noted of each;
  // beyond, ResourceExhausted. At least what one payload needs; at most 2^40.
  size_t waiting_bytes_max = 16 * 1024 * 1024;
  // Reads that wait for the write that they are to see; beyond,
  // ResourceExhausted. At least what the largest read needs; at most 2^40.
  size_t waiting_reads_bytes_max = 16 * 1024 * 1024;
  // Delivered payloads kept on disk for peers that lack them, with
  // kRetainedInstanceBytes for each instance. Each origin has an equal share of
  // it; an origin whose share is full refuses new writes with
  // ResourceExhausted (see bracha/retention.h). 1 … 2^50.
  size_t retained_bytes_max = size_t{1} << 30;
  // How much of them is also kept in memory; the rest is read back when asked
  // for. At most 2^50.
  size_t retained_memory_bytes_max = 64 * 1024 * 1024;

  // So many bytes of records start a new snapshot of the replica, after which
  // the log can be cut; or as many as the last snapshot took, if that is more,
  // so that snapshots at most double what is written. 1 … 2^50.
  size_t snapshot_log_bytes = 64 * 1024 * 1024;
  // A snapshot's record of the store's entries ends with the entry that takes it
  // to this size, and is on disk before the next one is made. 1 … 32 MiB.
  size_t snapshot_chunk_bytes = 64 * 1024;

  // Each of these is at least 1 ns and at most a day.
  //
  // What a peer lacks is sent again after resend_interval, or after three round
  // trips to it where those take longer; then after twice as long each time
  // without progress, up to resend_interval_max. So is a PULL that is not
  // answered, to another peer each time.
  Duration resend_interval = 100 * kMillisecond;
  Duration resend_interval_max = 5 * kSecond;
  // Watermarks are told at the latest this long after they moved.
  Duration watermark_interval = 20 * kMillisecond;
  // A request that is not answered by then is answered DeadlineExceeded.
  Duration request_timeout = 10 * kSecond;

  // Not owned; outlives the replica. Required.
  const Digester* digester = nullptr;
  // The same, of this node. Required in modes whose nodes sign.
  const Signer* signer = nullptr;
  // Not owned; outlives the replica. Null but in a simulation.
  RareEvents* rare_events = nullptr;

  // Of the first entry of the log. The same at all members, for ever. 0: the mode's
  // latest. Read it through FirstEntryFormat.
  uint32_t entry_format = 0;
  OrderedLimits ordered;
  // In protocol 2 of mode ordered, the signatures of writes cover it.
  uint64_t cluster_id = 0;
  // Whether nobody may write until there is a grant (grants.h). Requires that the
  // cluster starts with protocol 2.
  bool starts_under_grants = false;
  // In mode ordered, for a machine that is not among `members`: the number of the configuration
  // whose voters those are, if its files say. It adopts no earlier one.
  uint32_t joins_from = 0;
  // Not owned; outlives the replica. Null: stored values are kept in memory.
  ValueLog* value_log = nullptr;
  // Not owned; outlives the replica. Null unless the node keeps an audit log.
  WriteSink* write_sink = nullptr;
  // In modes bracha and broadcast, after a membership change (epoch/README.md): every stream begins
  // after this instance, and the store of the last epoch counts as written up to it.
  Seq start;
};

// The entry format with which `distdb init` creates a cluster.
constexpr uint32_t LatestEntryFormat(Mode mode) {
  return mode == Mode::kOrdered || mode == Mode::kRaft ? kLatestEntryFormat
                                                       : kEntryFormat2;
}

inline uint32_t FirstEntryFormat(const Config& config) {
  return config.entry_format != 0 ? config.entry_format
                                  : LatestEntryFormat(config.mode);
}

inline NodeSet MembersOf(const Config& config) {
  return config.members.empty() ? NodeSet::FirstN(config.nodes)
                                : config.members;
}

// Whether it has no peer, and can get none in this epoch.
inline bool IsAlone(const Config& config) {
  return config.nodes == 1 ||
         (config.start > Seq(0) && config.members.size() == 1);
}

// So many numbers there were as the cluster began.
inline int NumbersAtFirst(const Config& config) {
  return std::bit_width(MembersOf(config).bits());
}

// InvalidArgument naming the first field that is out of its range, and the
// range; but for `mode`, which Replica::Create looks up. Every sum that a
// replica forms of a valid configuration fits.
absl::Status ValidateConfig(const Config& config);

}  // namespace distdb

#endif  // DISTDB_CORE_CONFIG_H_
