#include "core/ordered/vote_tally.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <deque>
#include <functional>
#include <span>

#include "core/base/check.h"
#include "core/base/node_set.h"

namespace distdb::ordered {

bool VoteTally::IsAnyAhead(View view) const {
  return std::any_of(voters_.begin(), voters_.end(),
                     [view](const Voter& voter) {
                       return voter.view > view ||
                              (voter.view == view && !voter.unmatched.empty());
                     });
}

bool VoteTally::IsConfigurationStale() const {
  const NodeSet later = configuration_.OtherVoters().Where([this](NodeId node) {
    return ListOf(ViewOf(node)) > configuration_.number();
  });
  return later.size() > configuration_.quorums().faults;
}

Index VoteTally::CommitIndex(View view) const {
  const Quorums& quorums = configuration_.quorums();
  return std::max(
      {ReachedBy(quorums.decides, view, log_.accepted_index(),
                 &Voter::accepted),
       ReachedBy(quorums.most, view, log_.locked_index(), &Voter::locked),
       ReachedBy(quorums.faults + 1, view, /*own=*/0, &Voter::committed)});
}

Index VoteTally::LockableIndex(View view) const {
  const int quorum = configuration_.quorums().most;
  const Index own = log_.accepted_index();
  return std::min(ReachedBy(quorum, view, own, &Voter::accepted), own);
}

void VoteTally::Add(NodeId from, const Accept& accept, const Digest& digest) {
  Voter& voter = voters_[from.value()];
  if (accept.view < voter.view) return;
  std::deque<Vote>& votes = voter.unmatched;
  if (accept.view > voter.view) {
    voter.view = accept.view;
    voter.accepted = voter.locked = voter.committed = voter.reported_lock = 0;
    votes.clear();
  }
  voter.reported_lock = std::max(voter.reported_lock, accept.locked);
  // A commit index past the vote may be that of another log than the vote names.
  const Index committed = accept.decided <= accept.index ? accept.decided : 0;
  const Place place{accept.index, digest};
  bool is_report = false;
  if (!votes.empty() && votes.back().place == place) {
    votes.back().commit_index = std::max(votes.back().commit_index, committed);
  } else if (votes.empty() || votes.back().place.index < place.index) {
    votes.push_back({place, committed});
  } else if (committed > 0 && committed == place.index &&
             place.index < votes.back().place.index) {
    // A report that this node has asked for replaces the votes that it covers.
    while (votes.front().place.index <= place.index) votes.pop_front();
    votes.push_front({place, committed});
    is_report = true;
  }
  if (votes.size() <= configuration_.limits().queued_votes) return;
  const bool keeps_first =
      is_report || (votes.size() > 2 &&
                    votes.front().commit_index == votes.front().place.index);
  votes.erase(votes.begin() + (keeps_first ? 1 : 0));
}

void VoteTally::Count(View view) {
  for (Voter& voter : voters_) {
    if (!voter.unmatched.empty() && voter.view == view) Match(voter);
  }
}

void VoteTally::Match(Voter& voter) const {
  const Index last = log_.last_index();
  DISTDB_CHECK(voter.accepted <= last,
               "votes for truncated entries do not count");
  auto vote = voter.unmatched.begin();
  while (vote != voter.unmatched.end() && vote->place.index <= last) {
    if (log_.Has(vote->place)) {
      voter.accepted = std::max(voter.accepted, vote->place.index);
      voter.committed = std::max(voter.committed, vote->commit_index);
    } else if (vote->place.index > log_.commit_index()) {
      // Conflicting votes stay: f + 1 of them show that the leader equivocates.
      ++vote;
      continue;
    }
    vote = voter.unmatched.erase(vote);
  }
  voter.locked = std::min(voter.reported_lock, voter.accepted);
}

void VoteTally::UncountAfter(Index index) {
  for (Voter& voter : voters_) {
    voter.accepted = std::min(voter.accepted, index);
    voter.locked = std::min(voter.locked, index);
    voter.committed = std::min(voter.committed, index);
  }
}

void VoteTally::StartView(View view) {
  UncountAfter(0);
  for (Voter& voter : voters_) {
    if (voter.view < view) voter.unmatched.clear();
  }
}

void VoteTally::DropVotes() {
  UncountAfter(0);
  for (Voter& voter : voters_) voter.unmatched.clear();
}

Index VoteTally::ReachedBy(int quorum, View view, Index own,
                           Index Voter::*reached) const {
  std::array<Index, kNodesMax> indexes;
  size_t count = 0;
  if (configuration_.IsVoter()) indexes[count++] = own;
  for (const NodeId node : configuration_.OtherVoters()) {
    const Voter& voter = voters_[node.value()];
    indexes[count++] = voter.view == view ? voter.*reached : 0;
  }
  // The only voter may be an earlier machine with this node's number.
  if (count < static_cast<size_t>(quorum)) return 0;
  const std::span<Index> counted(indexes.data(), count);
  std::nth_element(counted.begin(), counted.begin() + quorum - 1, counted.end(),
                   std::greater<>());
  return counted[quorum - 1];
}

}  // namespace distdb::ordered
