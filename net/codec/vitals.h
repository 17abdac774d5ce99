// Vitals: what a node says of itself to its peers, with each ping. So they know
// it within about a second. A node may be wrong about itself, or lie.

#ifndef DISTDB_NET_CODEC_VITALS_H_
#define DISTDB_NET_CODEC_VITALS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "core/protocol/fault.h"
#include "core/protocol/founding_state.h"
#include "core/protocol/state_marks.h"

namespace distdb {

// Longer names of a release are cut off.
inline constexpr size_t kReleaseBytesMax = 64;
// And so are longer addresses.
inline constexpr size_t kUrlBytesMax = 300;

// What is 0 or empty has not been told: earlier releases tell only of the disk.
struct Vitals {
  bool disk_is_full = false;         // It takes no writes.
  bool disk_hangs = false;           // It does not answer.
  bool disk_is_nearly_full = false;  // It has no room for more data.
  WallTime wall_now;                 // The node's clock, as the ping left.
  WallTime log_time;    // Its log clock, in protocol 2 of mode ordered.
  std::string release;  // As Release() has it.
  // Bytes that the node's data may take, and that they do take.
  uint64_t memory_max = 0;
  uint64_t memory_used = 0;
  std::string http_url;           // Where the node answers etcd's clients.
  std::vector<StateMark> states;  // See core/protocol/state_marks.h.
  FoundingState founding = FoundingState::kHasData;
  // In bracha and broadcast: its watermark for each origin.
  std::vector<Seq> delivered;
  Duration uptime = 0;     // Its monotonic clock, as the ping left.
  Duration sync_time = 0;  // See flow::SyncTime. 0: not reported.
  // The members that it has caught itself.
  std::vector<Accusation> accusations;

  friend bool operator==(const Vitals&, const Vitals&) = default;
};

}  // namespace distdb

#endif  // DISTDB_NET_CODEC_VITALS_H_
