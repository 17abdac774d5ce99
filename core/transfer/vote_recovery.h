// VoteRecovery: what a node said before it lost its disk, or got an old copy of it.
//
// It must not say something else now. Who lacks something of the streams may be
// such a node, so it asks all others what they have heard of it:
//
//   the node                                     peers
//   ── COMPARE(from which instance of mine) ──►  its votes, as far as they know
//                                           ◄──  and what it was saying there
//
// Each node asks as it starts; one without any record does so in its first HELLO.
//
// Where f + 1 have heard more than its disk says, it has lost something:
//
//   * It does not vote in instances in which it may have voted
//     (Streams::Abstain). A node that only was away has its votes on disk.
//   * Its clock goes on from what it has promised (tombstone_horizon.h). Nobody would vote for
//     what is older, and its stream would stand still.
//   * It says again what it had begun to say in its own stream. Who has heard the
//     old payload of an instance votes for no other one, so its stream could stand
//     still for ever.
//
// Until then it proposes nothing: it waits for all peers that are up, and where its
// disk has nothing of its own stream, for the others as well, for a second. A
// new node finds that nobody has heard of it.
//
// Meanwhile no more than f may be down. With three nodes that is none, though two are
// enough for a write. So a node that seems to have its disk goes on while as many are
// down as a write can do without. It seems so where there are records, f + 1 have
// answered, and none of them knows of a vote that is not among the records.
//
// Votes that f others or fewer have heard may be contradicted. So may those that
// were heard by nodes which have restarted since, beyond what these delivered. And
// where f nodes or fewer have heard of a write, nobody can tell it from a lie. Then
// the node may say another one in its place. If yet another node fails, that can
// leave both without a quorum, and the stream stands still. Four to six nodes
// survive one fault, so there it goes on: where one tells of more than the disk has,
// the node waits for all.

#ifndef DISTDB_CORE_TRANSFER_VOTE_RECOVERY_H_
#define DISTDB_CORE_TRANSFER_VOTE_RECOVERY_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/protocol/hello.h"
#include "core/protocol/message.h"
#include "core/protocol/streams.h"
#include "core/store/hybrid_clock.h"
#include "core/transfer/topic.h"

namespace distdb::transfer {

// What a COMPARED of these carries.
struct Recollection {
  // See Known.
  std::vector<Seq> votes;
  bool had_another_process = false;
  // What it has promised (tombstone_horizon.h): it writes nothing that is as old.
  Timestamp promised;
  // The first instance of its own from the one it named on that is known, and its
  // payload; absent: there is none.
  Seq seq;
  Payload payload;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(votes, had_another_process, promised, seq, payload);
  }
};

class VoteRecovery {
 public:
  // `config` outlives it. `proof`: one more than may lie. So many may be down:
  // `absent_max`, or `spare_max` where this node seems to have its disk.
  VoteRecovery(const Config& config, int proof, int absent_max, int spare_max)
      : config_(config),
        proof_(proof),
        absent_max_(absent_max),
        spare_max_(spare_max),
        others_(MembersOf(config).Without(config.self)) {}

  // The answer to a COMPARE of `from`.
  static Recollection Remember(NodeId from, Seq first, Timestamp promised,
                               const Config& config, const Streams& streams);

  // This process starts. `hello`: what it says as a channel opens, which may ask
  // this question already. `has_written`: its disk has something of its own stream.
  void Start(Seq hello, bool has_written) {
    had_nothing_ = HasNothing(hello) && !config_.raft.has_its_disk;
    holds_ = !config_.raft.has_its_disk;
    is_patient_ = holds_ && !has_written;
    number_ = hello;
    first_ = Seq(1);
    deadline_ = Time(0);
  }
  // This node may have forgotten something.
  void Begin(Time now);
  bool IsUnderWay() const { return deadline_ != kNever; }
  // Whether this node proposes nothing yet.
  bool Holds() const { return IsUnderWay() && holds_; }
  // Whether this node may have lost all that there is: its disk is empty, and too few
  // others have told yet whether it ever had anything.
  bool MayLackAll() const { return IsUnderWay() && had_nothing_; }
  // How many nodes must be up, this one included, before it can propose. 0 if it proposes already,
  // or seems to have its disk.
  int NodesNeeded(const Streams& streams) const;
  // A peer has come up. The first time, it gets time to answer.
  void HandlePeer(NodeId peer) {
    if (!IsUnderWay() || met_.Contains(peer)) return;
    met_.Insert(peer);
    begun_at_ = deadline_ = now_;
  }
  void HandleTick(Time now, WallTime wall_now, Streams& streams,
                  Effects& effects) {
    // While it stood still itself it heard nobody, and answers may be on their way.
    if (now > now_ + 2 * config_.resend_interval) begun_at_ = now;
    now_ = now;
    if (now >= deadline_) Act(wall_now, streams, effects);
  }
  void HandleAnswer(NodeId from, const Message& message, Streams& streams,
                    Effects& effects);
  Time NextDeadline() const { return deadline_; }
  // What this node has promised, as others tell: peers vote for nothing older.
  Timestamp promised() const { return promised_; }

  // What the next instance of the own stream has to say, as this node had said
  // something there or later; absent: it had not.
  bool HasSaid() const { return !said_.empty(); }
  Payload NextSaid(const Streams& streams);

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(deadline_, now_, holds_, begun_at_, number_, first_, questions_,
            again_at_, told_, met_, had_nothing_, is_patient_, has_lost_,
            answers_, said_, said_bytes_, promised_);
  }

 private:
  void Act(WallTime wall_now, Streams& streams, Effects& effects);
  void AskFrom(Seq first);
  // Whether this node seems to have its disk.
  bool HasAllThatIsTold(const Streams& streams) const;
  // Whether no more are down than may be.
  bool AreEnoughUp(const Streams& streams) const;
  // Whether the answers so far suggest that this node has forgotten a proposal.
  bool MayHaveLostProposal(const Streams& streams) const;
  bool IsAnswered(const Streams& streams) const;
  void Conclude(Streams& streams);
  void LearnVotes(Streams& streams);

  const Config& config_;
  const int proof_;
  const int absent_max_;
  const int spare_max_;
  const NodeSet others_;

  Time deadline_ = kNever;
  Time now_;
  bool holds_ = true;  // See Holds.
  Time begun_at_;      // The question under way was asked first.
  Seq number_ = kRecallsBegin;
  Seq first_;
  uint64_t questions_ = 0;    // Asked since it began.
  NodeSet told_;              // Those that it has asked, which
  Time again_at_;             // it does again then.
  NodeSet met_;               // The peers that were given time.
  bool had_nothing_ = false;  // On its disk.
  bool is_patient_ = false;   // It waits also for peers that are not up.
  bool has_lost_ = false;     // Others know more of it than it does.
  std::map<NodeId, Recollection> answers_;
  std::map<Seq, Payload> said_;
  size_t said_bytes_ = 0;
  Timestamp promised_;
};

}  // namespace distdb::transfer

#endif  // DISTDB_CORE_TRANSFER_VOTE_RECOVERY_H_
