// Clocks: what the wall clocks of the members show, and what follows from that.
//
// Each member tells the others now and then what its clock shows. In between it is
// taken to go on as this node's monotonic clock does. What is told takes a while to
// come, so that a peer's clock seems to be behind by that.
//
// A report counts for kReportLife. None counts that was sent before this node's two clocks last
// jumped against each other: the node cannot tell a step of its wall clock from a suspension, which
// its monotonic clock has missed.
//
// The clock in the middle is right while more than half of those that are known are
// right. Of an even number two are in the middle, and the truth lies between them:
//
//      wrong        right    right                           wrong
//        |            |<------>|                               |     time
//                      the middle
//
// So one clock moves nothing, whatever it shows. While less than a majority of the
// members has told, there is no middle.

#ifndef DISTDB_CORE_STORE_CLOCKS_H_
#define DISTDB_CORE_STORE_CLOCKS_H_

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/types.h"

namespace distdb {

// Clocks that are closer than this count as equal.
inline constexpr Duration kClocksApartMax = kSecond;

class Clocks {
 public:
  static constexpr Duration kReportLife = 10 * kSecond;
  static constexpr Duration kJumpMin = 100 * kMillisecond;

  explicit Clocks(int nodes) : nodes_(nodes) {}

  // These are the members now.
  void SetMembers(NodeSet members);

  // This node's own clock, on each Tick.
  void Tell(Time now, WallTime wall_now);
  // That of a peer. What no clock shows is not followed (hybrid_clock.h). See PeerClock for
  // `sent_after`. Returns whether the report is recent enough.
  bool Hear(NodeId peer, WallTime wall_now, Time sent_after = kNever);
  // No report counts that was sent before now.
  void DropReports();
  // When the two clocks have last jumped, or were first read.
  Time jumped_at() const { return jumped_at_; }
  // How far that clock is ahead of the own one, if it has a report that counts.
  std::optional<Duration> AheadOfOwn(NodeId peer) const;

  bool HasMiddle() const { return 2 * Known() > nodes_; }
  // `time` if it lies in the middle, and else the end that is nearer. Requires
  // HasMiddle().
  WallTime IntoMiddle(WallTime time) const;
  // The latest time that the clocks of a majority of the members have reached.
  // Requires HasMiddle().
  WallTime Reached() const;
  // Whether the clocks of a majority of the members count as equal. Then one that is right
  // is among them, also while others are not known yet.
  bool MajorityAgrees() const;

  WallTime Own() const { return WallTime(now_.value() + own_); }
  // What time it is: by the own clock, if it is not too far from the middle.
  WallTime Now() const;

  // How far this clock is ahead of the middle, or behind: below 0. Where the middle is
  // so wide that it does not tell which clock is right, ahead of the own one. 0: it
  // counts as equal, or is not known.
  Duration OwnOffset() const { return Offset(own_); }
  Duration OffsetOf(NodeId peer) const;

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(nodes_, now_, own_, told_, jumped_at_, counts_from_);
    if constexpr (requires { archive.Fail(); }) {
      if (nodes_ < 1 || !Order()) archive.Fail();
    }
  }

 private:
  struct Report {
    Duration ahead = 0;
    Time sent_after;

    void Fields(auto& archive) { archive(ahead, sent_after); }
  };

  // Sorts what was told. False: no clocks are like that.
  bool Order();
  int Majority() const { return nodes_ / 2 + 1; }
  int Known() const { return static_cast<int>(others_.size()) + 1; }
  Duration Offset(Duration ahead) const;
  // The i-th smallest of all that are known, from 0.
  Duration At(int i) const;
  Duration Low() const { return At((Known() - 1) / 2); }
  Duration High() const { return At(Known() / 2); }

  int nodes_;
  Time now_;
  // How far wall clocks are ahead of this node's monotonic one.
  Duration own_ = 0;
  std::map<NodeId, Report> told_;
  std::vector<Duration> others_;  // The same, ascending.
  Time oldest_ = kNever;          // Their least `sent_after`.
  Time jumped_at_ = kNever;
  Time counts_from_;  // No report that was sent earlier counts.
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_CLOCKS_H_
