// NodeState: the state that all sub-protocols of mode ordered read.
//
// They hold it by const reference. A sub-protocol that changes a part gets that
// part as a separate constructor argument, so engine.h lists who writes what.

#ifndef DISTDB_CORE_ORDERED_NODE_STATE_H_
#define DISTDB_CORE_ORDERED_NODE_STATE_H_

#include <string>
#include <utility>

#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/consensus/index.h"
#include "core/consensus/proposal_queue.h"
#include "core/effects.h"
#include "core/ordered/choice.h"
#include "core/ordered/configuration.h"
#include "core/ordered/disk_status.h"
#include "core/ordered/entry_validator.h"
#include "core/ordered/limits.h"
#include "core/ordered/peers.h"
#include "core/ordered/proofs.h"
#include "core/ordered/quorums.h"
#include "core/ordered/view_state.h"
#include "core/ordered/vote_tally.h"
#include "core/ordered/voted_log.h"
#include "core/ordered/wal.h"
#include "core/protocol/message.h"
#include "core/protocol/signer.h"
#include "core/replicator.h"

namespace distdb::ordered {

struct NodeState {
  NodeState(const Config& settings, WellFormed well_formed)
      : config(settings),
        validator(config, well_formed, configuration, proposals) {}
  NodeState(const NodeState&) = delete;
  NodeState& operator=(const NodeState&) = delete;

  NodeId self() const { return config.self; }
  NodeSet others() const { return configuration.others(); }
  NodeSet OtherVoters() const { return configuration.OtherVoters(); }
  const Quorums& quorums() const { return configuration.quorums(); }
  Notary notary() const { return configuration.notary(); }
  // W: how many entries a node accepts past the commit index.
  Index Window() const;
  // How many writes of `origin` may be pending, beside a tick.
  Index WindowOf(NodeId origin) const;
  // The highest commit index that some correct node is known to have reached.
  Index KnownCommitIndex() const;
  // The commit index that 2f + 1 voters report as durable. The view-change messages of f + 1
  // correct ones will show at least this much.
  Index StableIndex() const;

  View view() const { return views.current(); }
  View installed_view() const { return views.installed().view; }
  NodeId leader() const { return quorums().LeaderOf(view()); }
  // The leader whose log this node follows. It differs during a view change.
  NodeId InstalledLeader() const {
    return quorums().LeaderOf(installed_view());
  }

  bool CanVote() const {
    return disk.is_admitted() && configuration.IsVoter() &&
           wal.durable_views() >= disk.admission_record();
  }
  // A founder with an empty disk trusts the voters of its files, as a joining machine does. So it
  // leaves their configuration by a checkpoint only.
  bool MayReplayReconfiguration() const {
    return disk.is_admitted() || configuration.number() > 0;
  }
  // Whether only a checkpoint can bring this node further, whatever its peers have compacted.
  bool AwaitsCheckpoint() const {
    return configuration.IsJoining() ||
           (!MayReplayReconfiguration() && votes.IsConfigurationStale());
  }
  bool HasSession(NodeId node) const {
    return configuration.IsSessionOf(node, log.AppliedSession(node).life);
  }
  // Peers take a report for a vote in the installed view. So that view must be on disk, and the log
  // its leader's: a checkpoint may be of a later view.
  bool MayReportCommits() const {
    return wal.IsViewDurable() && log.applied_index() > log.foreign_index();
  }
  bool IsLeading() const { return views.Leads() && CanVote(); }
  // Whether the entry at `index` is a reconfiguration that is not in force yet.
  // No entry may follow it until then.
  bool ConfigurationEndsAt(Index index) const;
  // How long to wait for an answer before a request is repeated.
  Duration RetryInterval() const {
    return RetryIntervalFor(configuration.IsVoter() ? leader()
                                                    : TypicalVoter());
  }
  // The same for missing entries. If they are committed, the leader's round trip does not matter.
  Duration CatchUpInterval() const;
  Duration RetryIntervalFor(NodeId peer) const {
    return peers.WayTo(peer).ResendInterval(config, proposals.bytes());
  }
  // The voter with the (f+1)-th longest round trip, which Byzantine voters cannot inflate. A node
  // that does not vote could not depose a leader that answers its pings late.
  NodeId TypicalVoter() const;

  // Builds a message that names this node and its view as the sender.
  template <typename Numbers>
  Message MessageOf(const Numbers& numbers, Payload payload) const {
    return Tell(numbers, {config.epoch, self(), Seq(view())},
                std::move(payload));
  }
  template <typename Numbers>
  void Send(NodeSet to, const Numbers& numbers, Effects& effects,
            std::string payload = {}) const {
    if (to.empty()) return;
    effects.send.push_back(
        {to, MessageOf(numbers, Payload(std::move(payload)))});
  }
  void ReportMalformed(NodeId sender, Effects& effects) const;
  void ReportForgery(NodeId sender, Effects& effects) const;
  void ReportEquivocation(const TwoLogs& logs, Effects& effects) const;

  void Fields(auto& archive) {
    archive(now, log_time, configuration, peers, disk, views, log, votes, wal,
            proposals);
  }

  const Config config;
  Time now;
  WallTime log_time;  // The log clock, or 0 while it is unknown.
  Configuration configuration{config};
  Peers peers{config.nodes};
  DiskStatus disk;
  ViewState views;
  VotedLog log{config};
  VoteTally votes{config.nodes, configuration, log};
  Wal wal{config, views, log};
  sequence::ProposalQueue proposals{sizeof(Signature::bytes)};
  const EntryValidator validator;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_NODE_STATE_H_
