// A node that has lost its disk, or is new.
//
// What a node said stands on its disk. One that starts with an empty log may
// have voted in a term that still is, and what it had acknowledged may be
// committed by its word alone. So it neither votes nor counts, until the others
// have let it in.
//
// **It lost its disk.** It asks the leader to open its session, and to let it in
// with another disk. That is an entry e of the log, which names the process, so
// that it takes none of an earlier one for it.
// From e on the leader counts nothing that the node says before it has e. So e is
// committed by a majority M of the others. Then the node takes part again, but
// for the term in which it is. That is safe:
//   Let C be a candidate in a later term u for whom the node had voted before.
//   C stood before the loss, so it lacks e. Who of M has voted for C in u does
//   not take e from the leader of an earlier term; who has e does not vote for
//   C. So none of M votes for C, and without them no majority does. The node's
//   second vote in u may elect somebody, but then nobody else is.
//   What was committed with the node's word is on the disks of a majority, less
//   this one. Before e, only others vote: a majority of all, which shares a node
//   with that one. M has it, too, and later leaders have a vote of M.
// spec/Raft.tla has this as `LosesDisks`.
//
// The same goes for a node that starts from an old copy of its folder. It finds in
// the log that another disk has been let in since; or its leader finds that it has
// less than it had told to have, and says so. If that leader is gone, too, nobody
// knows: these are two losses.
//
// **The cluster is new.** Then all logs are empty, and nobody could let anybody
// in. So a node with an empty log asks all others. Where each says that it has
// no ballot and no entry either, it takes part. That is safe:
//   If the node had ever voted, then for a candidate, whose own ballot was on
//   disk before it asked for votes. Had it ever acknowledged an entry, then to a
//   leader, who was a candidate once. An answer is to a question of this
//   process: what was sent to an earlier one does not arrive (core/event.h).
//   So that candidate would have said so. Where it has lost its disk, too, its
//   candidacy is gone with it.
// To begin with, all members have to be up once. Nobody stands before it has
// noted on disk that it takes part, and a majority has: so those that come late,
// or lose that note in a crash, find a majority that lets them in.

#include <algorithm>
#include <string>
#include <utility>

#include "core/little_endian.h"
#include "core/raft/engine.h"

namespace distdb::raft {

// The question is a PRE_VOTE for term 0, and PRE_VOTED says "so am I".
void Engine::AskWhoIsBlank(Effects& effects) {
  if (!IsBlank()) return;  // There is a cluster, and its leader will speak up.
  if (node_.soft.role != Role::kPreCandidate) {
    node_.soft.role = Role::kPreCandidate;
    votes_ = NodeSet::Of(node_.self());
  }
  node_.Send(node_.others(), PreVote(), effects);
}

void Engine::HandleWhoIsBlank(NodeId from, Effects& effects) {
  if (!IsBlank()) replication_.SetCounted(from, false);
  // Who is to be added later does not begin a cluster.
  if (IsBlank() && node_.others().Contains(from)) {
    return node_.Send(NodeSet::Of(from), PreVoted(), effects);
  }
  node_.Send(NodeSet::Of(from), Denied(), effects);
}

void Engine::HandleBlank(NodeId from, Effects& effects) {
  if (node_.hard.disk() != 0 || node_.soft.role != Role::kPreCandidate ||
      !IsBlank())
    return;
  votes_.Insert(from);
  if ((votes_ & node_.members().voters()) != node_.members().voters()) return;
  node_.hard.Admit(1, effects);
  StepDown();
  HurryAtFirst();
}

}  // namespace distdb::raft
