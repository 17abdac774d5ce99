// VotePacer: in mode ordered, sends a vote at once only to the voters that wait for it.
//
// Every voter broadcasts an ACCEPT for each entry, and these are most of what a small write costs.
// But only the entry's origin has a client that waits. So while votes follow each other closely,
// the other voters get one per interval. That is the latest, which covers the earlier ones.
//
// A vote after a pause, of a new view or with a new lock goes to all at once. A voter that has
// stopped voting gets each one, as it can fetch only a log for which it has f + 1 equal votes. To
// the protocol, the rest is delay and loss.

#ifndef DISTDB_CORE_FLOW_VOTE_PACER_H_
#define DISTDB_CORE_FLOW_VOTE_PACER_H_

#include <array>
#include <functional>
#include <utility>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/ordered/messages.h"
#include "core/protocol/message.h"

namespace distdb {

class VotePacer {
 public:
  static constexpr Duration kInterval = 5 * kMillisecond;

  using Links = std::function<void(NodeSet to, const Message&)>;

  explicit VotePacer(Links links) : links_(std::move(links)) {}

  // Nothing is held for other members.
  void SetVoters(NodeSet voters) { voters_ = voters; }

  // Each message that comes, and each that goes.
  void Hear(NodeId from, const Message& message, Time now);
  void Send(NodeSet to, const Message& message, Time now);

  // kNever: nothing is held.
  Time ReleasesAt() const { return held_for_.empty() ? kNever : quiet_until_; }
  void Release(Time now);

 private:
  struct Peer {
    ordered::Index last_write = 0;  // Its latest entry that was ordered.
    ordered::Index last_vote = 0;
    Time keeps_up_until;  // Its votes have advanced a moment ago.
    Time asks_until;      // It has a read or a fetch under way.
  };

  void NoteOrder(const Message& order);
  void SendHeld(NodeSet to);

  Links links_;
  NodeSet voters_;
  std::array<Peer, kNodesMax> peers_{};
  Message latest_;  // This node's last vote,
  ordered::Accept numbers_;
  NodeSet held_for_;  // and who has not got it.
  Time quiet_until_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_FLOW_VOTE_PACER_H_
