// Transits: of which links payloads are on their way for longer than a moment, as the
// links of real nodes tell it (core/event.h, Transit).
//
//   transits.Note(from, to, arrives);         // of each payload that is sent
//   …                                         // a kTransit comes up on the agenda
//   if (transits.Look(from, to)) …            // both ends are to be told At(…)

#ifndef DISTDB_SIM_WORLD_TRANSITS_H_
#define DISTDB_SIM_WORLD_TRANSITS_H_

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "core/base/types.h"
#include "core/event.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

class Transits {
 public:
  static constexpr Duration kMoment = 20 * kMillisecond;

  // `run` is not owned and outlives this.
  explicit Transits(RunState* run)
      : run_(*run),
        nodes_(static_cast<size_t>(run->plan.nodes())),
        links_(nodes_ * nodes_) {}

  void Note(NodeId from, NodeId to, Time arrives) {
    if (arrives - run_.now() <= kMoment) return;
    Link& link = links_[IndexOf(from, to)];
    link.until = std::max(link.until, arrives);
    if (std::exchange(link.is_watched, true)) return;
    run_.agenda.Push(run_.now(), Agenda::Kind::kTransit, from, to);
  }

  // Whether that has changed.
  bool Look(NodeId from, NodeId to) {
    Link& link = links_[IndexOf(from, to)];
    link.is_watched = link.until > run_.now();
    if (link.is_watched) {
      run_.agenda.Push(link.until, Agenda::Kind::kTransit, from, to);
    }
    return Set(from, to, link.is_watched);
  }
  // The same for a caller that knows what is in transit.
  bool Set(NodeId from, NodeId to, bool has_payloads) {
    return std::exchange(links_[IndexOf(from, to)].told, has_payloads) !=
           has_payloads;
  }

  // What `node` is told about `peer`.
  Transit At(NodeId node, NodeId peer) const {
    return {.peer = peer,
            .to_peer = links_[IndexOf(node, peer)].told,
            .from_peer = links_[IndexOf(peer, node)].told,
            .is_backed_up = links_[IndexOf(node, peer)].told};
  }

  // They get another channel, on which nothing is.
  void Reset(NodeId a, NodeId b) {
    for (const size_t link : {IndexOf(a, b), IndexOf(b, a)}) {
      links_[link].until = Time();
      links_[link].told = false;
    }
  }

 private:
  struct Link {
    Time until;
    bool is_watched = false;  // By an entry of the agenda.
    bool told = false;
  };

  size_t IndexOf(NodeId from, NodeId to) const {
    return size_t{from.value()} * nodes_ + to.value();
  }

  RunState& run_;
  size_t nodes_;
  std::vector<Link> links_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_TRANSITS_H_
