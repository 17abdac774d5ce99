// SpaceReclaimer: frees the disk space of deleted data, also when few writes arrive or fit.
//
// Once a second it has the log look for segments to clean, and asks for the snapshot that frees
// them. It also asks for one if a short disk holds much log that a snapshot would replace.
//
// A node whose disk is full cannot apply the deletes that the others have committed since. If a
// quorum of other voters is ahead of it, is healthy, and holds clearly less data, it *evicts* old
// segments of values. It keeps its votes and log entries, and fetches again what is still in use.
// Without such segments, or in raft with fewer such voters, it takes their smaller snapshot into
// its reserve. They send one because they *shed* the entries that it lacks. A refused write blocks
// the log until all of it fits, so a node that is still stuck *reopens* its log, which drops that
// write. If that does not help either, it recovers as after a lost disk: a voter only if all other
// voters are such.
//
// No peer's snapshot will come if nobody is ahead, or if the deletes cannot commit without this
// node. A blocked node then lends its whole reserve to the refused writes, unless it is far behind.
// A voter stops lending once the others can commit without it. If a node's own snapshot has used
// up the reserve, it reopens its log, which drops that snapshot.
//
// Not thread-safe.

#ifndef DISTDB_NODE_RUN_SPACE_RECLAIMER_H_
#define DISTDB_NODE_RUN_SPACE_RECLAIMER_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>

#include "core/node_set.h"
#include "core/types.h"
#include "net/codec/vitals.h"
#include "node/run/disk_watch.h"
#include "node/run/driver.h"
#include "node/tell/narrator.h"

namespace distdb {

class SpaceReclaimer {
 public:
  struct Reopening {
    Time at;
    uint64_t applied_index = 0;
  };

  // All of them outlive it.
  SpaceReclaimer(const DiskWatch* disk, Driver* driver, Narrator* narrator);

  // Once in each iteration, before the driver's FinishTurn.
  void Turn(Time now);
  Time NextDeadline() const { return due_at_; }
  // The peer may no longer need an older snapshot.
  void OnPeerUp() { pause_ = std::min(pause_, kSecond); }
  void Hear(Time now, NodeId peer, const Vitals& vitals);
  // Set if the node should reopen its log now. Soon after the `last` time that helps only if it has
  // made progress since, and so is blocked by another write.
  std::optional<Reopening> WantedReopening(
      Time now, const std::optional<Reopening>& last) const;
  // For Vitals::data_bytes.
  std::optional<uint64_t> IntactDataBytes() const;

 private:
  // Of a peer whose disk takes writes, and has no damaged value.
  struct Report {
    Time at;
    uint64_t applied_index = 0;
    uint64_t data_bytes = 0;
    bool is_on_reserve = false;
  };

  // The free space, and the current segment, which is allocated already.
  uint64_t RoomBytes() const;
  // Passes each new measurement of the free space on to the replica.
  void ReportRoom();
  // This begins before writes are refused, so that dead space alone never causes that.
  bool IsShort() const;
  // Most data is gone, so a state transfer costs a lagging member less than the log would.
  bool HasShrunk() const;
  // Of the segments that are not retired, which a restart reads.
  uint64_t RecentBytes() const;
  bool WantsSnapshot(uint64_t snapshot_bytes) const;
  void RequestSnapshot(Time now, uint64_t snapshot_bytes);
  uint64_t DataBytes() const;
  uint64_t ClearlyLessThan(uint64_t bytes) const;
  void ShedForFullPeers();
  // Whether the log has been blocked for so long, and only this node's reserve can end that.
  bool IsDeadlocked(Time now, int seconds) const;
  bool IsEndpoint() const;
  // Whether a quorum of other voters is healthy, and has not begun to use its reserves.
  bool HaveOthersRoom(Time now) const;
  bool CanTransfer(NodeSet sources) const;
  // Whether a snapshot that makes room has used up the reserve.
  bool HasSnapshotRunOut() const;
  // The other voters that have reports, and have applied at least that index.
  NodeSet HealthyVotersAt(uint64_t index, Time now) const;
  // The voters from which this node could get data that fits on its disk.
  NodeSet Sources(Time now) const;
  void MakeRoomToCatchUp(Time now);

  const DiskWatch& disk_;
  Driver& driver_;
  Narrator& narrator_;
  Time due_at_;
  uint64_t reported_measurement_ = 0;
  // How long no snapshot must have been written before it asks for one. It doubles while these
  // free nothing, as when a peer still needs an older one.
  Duration pause_ = 0;
  Time asked_at_;
  uint64_t freeable_bytes_ = 0;  // At that time,
  uint64_t snapshot_bytes_ = 0;  // as is this.
  std::map<NodeId, Report> reports_;
  // The most data that a peer with a full disk has reported since the last look.
  uint64_t full_peers_bytes_ = 0;
  uint64_t peak_since_shedding_ = UINT64_MAX;
  int shedding_snapshots_ = 0;  // Those that it has yet to ask for.
  uint64_t position_ = 0;       // Of the log, at the last look.
  int stuck_seconds_ = 0;       // While there were sources.
  // Since when the disk is full and the log stands still.
  std::optional<Time> blocked_since_;
  bool has_lent_ = false;  // The last overdraft was for a deadlock.
  // The last snapshot that it has noticed, and the size of the store then.
  std::optional<Time> snapshot_at_;
  uint64_t stored_bytes_ = 0;
  uint64_t peak_data_bytes_ =
      0;  // Since the log has last followed a shrinking.
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_SPACE_RECLAIMER_H_
