// What Byzantine nodes can make a correct node of mode ordered hold.
//
//   MemoryBound      queued entries, seals and votes stay within their limits. Beyond
//                    what is committed or starts a view, so do the log and a fetch.
//   FetchBound       a fetch holds no more bytes than the log that it asks for can
//                    have, plus one window. A log that only one node names gets
//                    two windows of the largest entries.
//   InitialLogBound  the cluster does not halt because a view's initial log is too long
//                    for a quorum to accept

#ifndef DISTDB_SIM_CHECKERS_ORDERED_ORDERED_BOUNDS_H_
#define DISTDB_SIM_CHECKERS_ORDERED_ORDERED_BOUNDS_H_

#include <cstddef>
#include <map>
#include <utility>

#include "core/ordered/inspector.h"
#include "sim/checkers/checker.h"

namespace distdb::sim {

class OrderedBounds final : public StateChecker {
 public:
  static constexpr size_t kWindowsMax = 3;

  using StateChecker::StateChecker;

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;

 private:
  void NoteProgress(const ordered::Inspector& engine, const Config& config);
  void CheckFetch(Time at, const Replica& replica);

  // Each is the highest at any node.
  ordered::Index committed_ = 0;
  ordered::Index initial_ = 0;
  ordered::Index window_ = 0;
  size_t largest_sent_ = 0;
  // By index: the largest entry that any node has written there.
  std::map<ordered::Index, size_t> entry_bytes_;
  // The latest view that is installed anywhere, and its initial log's length.
  std::pair<ordered::View, ordered::Index> latest_;
  std::map<NodeId, ordered::Index> commits_;
  // The last log that each node fetched on one node's word, and the bytes that it had by then.
  std::map<NodeId, std::pair<ordered::Place, size_t>> untrusted_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_ORDERED_ORDERED_BOUNDS_H_
