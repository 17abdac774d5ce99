// Disseminator: gets the leader's entries to the other members, with each byte leaving it once
// where its links are the limit.
//
//   leader ── SLICE ──► a follower, in turn ── SLICE ──► all other receivers
//   leader ── HEADER ──► all: the ORDER's fields, and the payload's size and digest
//
// A receiver turns these back into the ORDER (reassembler.h), so the protocol does not see them.
// The origin of a long write always gets only the header, since it still has its proposal.
//
// Relaying adds a message delay, and a Byzantine relayer can add more. So the leader relays only
// while it measures *congestion*: that grows while its links to more than f voters are backed up,
// and drains while they are not.
//
// A header says how long the entry may wait for relayers: no longer than the congestion, in
// proportion to the uncommitted bytes, and at a voter half of what that write is allowed (pace.h).
// So a relayer cannot make a leader look slow that needs only the other half. After the wait the
// receiver says MISSING, and gets the ORDER. Nobody is blamed. But each such byte pauses the
// relaying for a while, so a faulty relayer forces direct sending.

#ifndef DISTDB_CORE_ORDERED_DISSEMINATOR_H_
#define DISTDB_CORE_ORDERED_DISSEMINATOR_H_

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/fields.h"
#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/consensus/log.h"
#include "core/effects.h"
#include "core/ordered/leader_monitor.h"
#include "core/ordered/messages.h"
#include "core/ordered/node_state.h"

namespace distdb::ordered {

class Disseminator {
 public:
  Disseminator(const NodeState& node, const LeaderMonitor& monitor)
      : node_(node),
        monitor_(monitor),
        resent_(static_cast<size_t>(node.config.nodes)) {}

  // Sends the entry that the leader is about to append.
  void Send(const Entry& entry, Effects& effects);
  // Each member gets each entry of a view at most once in this way.
  void HandleMissing(NodeId from, const Missing& missing, Effects& effects);
  void NoteLink(NodeId peer, bool is_backed_up);

  void Fields(auto& archive) {
    archive(congestion_, measured_at_, backed_up_, paused_until_, last_relayer_,
            InPlace{resent_});
  }

 private:
  Duration Congestion() const;
  bool ShouldRelay() const;
  // For replicating the uncommitted entries and this one.
  Duration TimeOfBacklog(const Entry& entry) const;
  Duration WaitOfVoters(const Entry& entry) const;
  Duration WaitOfOthers(const Entry& entry) const;
  void SendHeader(NodeSet to, const Entry& entry, Duration wait,
                  Effects& effects) const;
  void SendSlices(const Payload& payload, NodeSet relayers, NodeSet receivers,
                  Effects& effects);

  const NodeState& node_;
  const LeaderMonitor& monitor_;
  Duration congestion_ = 0;
  Time measured_at_;
  NodeSet backed_up_;  // Since then.
  Time paused_until_;
  uint32_t last_relayer_ = 0;
  std::vector<std::pair<View, Index>> resent_;  // By node, the last one.
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_DISSEMINATOR_H_
