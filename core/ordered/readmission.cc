#include "core/ordered/readmission.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/largest.h"
#include "core/consensus/index.h"
#include "core/ordered/legacy.h"
#include "core/ordered/proofs.h"
#include "core/protocol/members.h"

namespace distdb::ordered {
namespace {

// Proposer::RenewSession skips fewer session numbers than this.
constexpr uint32_t kSessionsSkipped = 1024;

// How long a request must wait after this many earlier ones.
Duration Backoff(uint32_t earlier) {
  constexpr uint32_t kDoublingsMax = 9;
  return earlier == 0 ? 0 : kSecond << std::min(earlier - 1, kDoublingsMax);
}

}  // namespace

void Readmission::Restore(const RecoveredState& state) {
  disk_.Admit(state.disk, /*record=*/0);
  // A machine that is being replaced still helps to certify that change.
  const std::optional<Members>& next = node_.configuration.pending();
  const bool is_leaving = next.has_value() && next->changed == node_.self();
  const bool is_old_copy = LoggedGeneration() > state.disk && !is_leaving;
  if (!state.is_admitted || is_old_copy || certificates_.is_refounded())
    disk_.Revoke();
}

void Readmission::Start(Effects& effects) {
  started_at_ = node_.now;
  AskUnlessAdmitted(effects);
}

void Readmission::AskUnlessAdmitted(Effects& effects) {
  const Configuration& configuration = node_.configuration;
  if (disk_.is_admitted() || (!configuration.IsVoter() &&
                              !configuration.IsJoining() && !disk_.is_lost())) {
    return;
  }
  if (node_.OtherVoters().empty()) return Join(effects);
  proposals_.RestartWait(node_.now);  // These voters get their time to answer.
  Ask(node_.OtherVoters(), effects);
}

void Readmission::Tick(const ViewChangeMessages& view_changes,
                       Effects& effects) {
  if (node_.now < ask_at_) return;
  ask_at_ = kNever;
  // The next view is sure to come then. A new request would undo this one, however slow it is.
  const bool has_view_ended =
      view_changes.VotersInLaterViews().size() >= node_.quorums().most;
  if (disk_.is_lost() && disk_.readmitted_at() != 0 && !has_view_ended) {
    // The others may have restarted, and forgotten that the view must end. Another entry ends it
    // at all of them, which no message could.
    ++view_waits_;
    const uint32_t replaces =
        DiskVersion(disk_.generation(), /*has_session=*/true);
    disk_.Revoke();
    disk_.MarkLost(legacy::HasUnversionedDisks(node_.configuration) ? 0
                                                                    : replaces);
    proposer_.RenewSession(proposals_.session() + 1);
  }
  Ask(node_.OtherVoters(), effects);
}

void Readmission::Ask(NodeSet to, Effects& effects) {
  if (certificates_.is_refounded()) {
    ask_at_ = kNever;
    return;
  }
  if (disk_.is_lost() && disk_.readmitted_at() != 0) {
    // It waits for the next view, and needs no answer.
    ask_at_ = std::min(ask_at_, node_.now + (node_.config.resend_interval_max
                                             << std::min(view_waits_, 4u)));
    return;
  }
  ask_at_ = node_.now + (disk_.is_lost() ? node_.config.resend_interval_max
                                         : node_.config.resend_interval);
  // A voter that lags may have another machine under this number, and must not answer for that.
  if (node_.configuration.IsJoining())
    return certificates_.SendQuery(to, effects);
  node_.Send(to, Know{}, effects);
}

void Readmission::NoteLacksState(Effects& effects) {
  if (IsObserver() && !IsAsking()) Ask(node_.OtherVoters(), effects);
}

void Readmission::NoteHasState() {
  if (!IsObserver()) return;
  disk_ = DiskStatus();
  ForgetAnswers();
  ask_at_ = kNever;
}

void Readmission::ForgetAnswers() { known_by_ = new_to_ = NodeSet(); }

void Readmission::HandleCertificate(NodeId from, const Message& message,
                                    Effects& effects) {
  using enum DiskCertificates::Meaning;
  switch (certificates_.Handle(from, message)) {
    case kQuery:
      return Answer(from, effects);
    case kOtherDisk:
      return Revoke(effects);
    case kNothing:
      return;
  }
}

void Readmission::HandleKnow(NodeId from, const Know& know, Effects& effects) {
  if (know.answer == Know::kAsks) return Answer(from, effects);
  if (!node_.configuration.Attesters().voters.Contains(from)) return;
  if (!IsAsking() || disk_.is_admitted() || disk_.readmitted_at() != 0) return;
  if (know.answer == Know::kIsNew && disk_.is_lost()) {
    // The peer has forgotten this node's votes, but its answer still keeps the request current.
    HandleKnown(from, {Know::kIsKnown, /*life=*/0, know.disk_version});
  } else if (know.answer == Know::kIsNew) {
    // This answer holds only for the configuration that it names.
    if (know.life != node_.configuration.number()) return;
    new_to_.Insert(from);
  } else {
    HandleKnown(from, know);
  }
  if (!disk_.is_lost() && node_.configuration.IsVoter() && IsNew())
    Join(effects);
}

bool Readmission::IsNew() const {
  if (certificates_.has_past()) return false;
  const Duration waited = node_.now - proposals_.waiting_since();
  const int correct = node_.quorums().nodes - node_.quorums().faults;
  const bool has_waited = (known_by_ | new_to_).size() >= correct &&
                          waited >= 4 * node_.config.resend_interval_max;
  const NodeSet agreeing =
      has_waited ? new_to_ | (only_voted_at_ & known_by_) : new_to_;
  return agreeing.size() + 1 >= correct;
}

void Readmission::Answer(NodeId to, Effects& effects) {
  if (node_.configuration.IsJoining() || certificates_.is_refounded()) return;
  Peer& peer = peers_[to.value()];
  peer.is_awaited = peer.is_awaited || node_.quorums().voters.Contains(to);
  // In unverified entries, the leader may have forged any session number.
  const uint32_t session =
      node_.log.entries()
          .SessionsAt(node_.log.verified_index())[to.value()]
          .life;
  const uint32_t version =
      node_.configuration.DiskVersionOf(to, node_.log.AppliedSession(to));
  const bool is_known =
      peer.has_voted || node_.configuration.IsSessionOf(to, session);
  certificates_.SendProof(to, effects);
  node_.Send(NodeSet::Of(to),
             is_known
                 ? Know{Know::kIsKnown, session, version}
                 : Know{Know::kIsNew, node_.configuration.number(), version},
             effects);
}

void Readmission::HandleKnown(NodeId from, const Know& know) {
  const Quorums attesters = node_.configuration.Attesters();
  // A later answer may name the session that this very process has proposed.
  if (!(known_by_ | new_to_).Contains(from) ||
      know.life != proposals_.session()) {
    Peer& peer = peers_[from.value()];
    peer.known_session = std::max(peer.known_session, know.life);
    peer.known_version = std::max(peer.known_version, know.disk_version);
  }
  new_to_.Erase(from);
  known_by_.Insert(from);
  only_voted_at_.Erase(from);
  if (!node_.configuration.IsSessionOf(node_.self(), know.life))
    only_voted_at_.Insert(from);
  if (known_by_.size() <= attesters.faults) return;

  const auto believed = [&](uint32_t Peer::*number) {
    std::vector<uint32_t> numbers;
    for (const NodeId other : attesters.voters.Without(node_.self())) {
      numbers.push_back(peers_[other.value()].*number);
    }
    return Largest(std::move(numbers), attesters.faults + 1);
  };
  const uint32_t used = believed(&Peer::known_session);
  const uint32_t replaces =
      std::max(believed(&Peer::known_version), disk_.replaces());
  const bool was_lost = disk_.is_lost();
  if (was_lost && used < proposals_.session() && replaces == disk_.replaces())
    return;
  if (!was_lost) ask_at_ = node_.now + node_.config.resend_interval_max;
  disk_.MarkLost(replaces);
  // No two requests of one process have the same number, which tells them apart in a checkpoint.
  proposer_.RenewSession(
      std::max(proposals_.session() + (was_lost ? 1 : 0), used + 1));
}

void Readmission::Join(Effects& effects) {
  DISTDB_CHECK(!disk_.NeedsReadmission() || node_.OtherVoters().empty(),
               "a lost disk votes only after its readmission");
  const uint32_t generation =
      disk_.is_lost() ? disk_.generation() : LoggedGeneration();
  // What the lost disk reported went into the stable index, so no restart may fall below it.
  if (disk_.is_lost())
    wal_.AppendSeal({}, /*locked=*/0, node_.log.commit_index(), effects);
  certificates_.NoteAdmitted(generation, /*is_new=*/!disk_.is_lost(), effects);
  disk_.Admit(generation, wal_.AppendView(generation, effects));
  view_waits_ = 0;
  ask_at_ = kNever;
  monitor_.RestartTimer();
  proposals_.RestartTimer(node_.now, 0);
}

void Readmission::MaybeRejoin(Effects& effects) {
  if (disk_.is_lost() && disk_.readmitted_at() != 0 &&
      views_.installed().place.index >= disk_.readmitted_at()) {
    Join(effects);
  }
}

void Readmission::Revoke(Effects& effects) {
  views_.Fence();
  disk_.Revoke();
  ForgetAnswers();
  wal_.AppendView(disk_.Recorded(), effects);  // This must survive a restart.
  Ask(node_.OtherVoters(), effects);
}

void Readmission::NoteApplied(const Entry& entry, Effects& effects) {
  const NodeId origin = entry.instance.origin;
  Peer& peer = peers_[origin.value()];
  const std::optional<Time> last = std::exchange(peer.readmitted_at, node_.now);
  if (origin != node_.self()) {
    certificates_.NoteReadmitted(origin);
    const Beginning& installed = views_.installed();
    if (node_.log.applied_index() <= installed.place.index) return;
    const NodeId leader = node_.InstalledLeader();
    if (std::exchange(peer.ordered_by, leader) != leader) peer.readmissions = 0;
    // The margin is for nodes that applied the last one later than the leader.
    const bool is_early =
        last.has_value() && node_.now < *last + Backoff(peer.readmissions) / 2;
    ++peer.readmissions;
    if (is_early || origin == node_.InstalledLeader()) {
      monitor_.EndView(installed.view);
    } else if (node_.quorums().voters.Contains(origin)) {
      monitor_.RestartView();
    }
  } else if (disk_.is_lost() && entry.payload == proposer_.Opening()) {
    NoteReadmitted(effects);
  } else if (disk_.is_admitted() && LoggedGeneration() > disk_.generation()) {
    Revoke(effects);
  }
}

void Readmission::NoteCheckpointInstalled(Effects& effects) {
  started_at_ = node_.now;
  // The session number identifies the entry; see Proposer::RenewSession.
  const Session& own = node_.log.AppliedSession(node_.self());
  if (disk_.NeedsReadmission() && own.disk > 1 &&
      DiskVersion(own.disk, /*has_session=*/false) > disk_.replaces() &&
      own.life == proposals_.session()) {
    NoteReadmitted(effects);
  }
  if (disk_.is_admitted() && own.disk > disk_.generation()) Revoke(effects);
}

void Readmission::NoteReadmitted(Effects& effects) {
  if (IsObserver()) return NoteHasState();
  disk_.NoteReadmission(LoggedGeneration(), node_.log.applied_index());
  // Without the compare-and-swap, only a higher session number voids the earlier requests.
  if (legacy::HasUnversionedDisks(node_.configuration))
    proposer_.RenewSession(proposals_.session() + kSessionsSkipped);
  ask_at_ = kNever;
  Ask(node_.OtherVoters(), effects);
  MaybeRejoin(effects);  // The next view may be installed already.
}

void Readmission::NoteConfigurationStarted(Effects& effects) {
  ask_at_ = kNever;
  // Byzantine nodes that have left must not count beside those that remain.
  known_by_ = known_by_ & node_.quorums().voters;
  new_to_ = new_to_ & node_.quorums().voters;
  AskUnlessAdmitted(effects);
}

bool Readmission::IsThrottled(const Entry& proposal) const {
  if (!proposal.LetsInDisk()) return false;
  const NodeId origin = proposal.instance.origin;
  const Peer& peer = peers_[origin.value()];
  const uint32_t generation = node_.log.entries().SessionOf(origin).disk;
  if (generation > node_.log.AppliedSession(origin).disk) return true;
  // The arrival of a new machine has added a generation too.
  const bool was_added = node_.configuration.members().lives.contains(origin);
  if (node_.IsLeading()) {
    return peer.readmitted_at.has_value() &&
           node_.now <
               *peer.readmitted_at + Backoff(generation - (was_added ? 2 : 1));
  }
  // The margin is for a leader that applied the last one later than this node.
  return node_.now <
         std::max(peer.readmitted_at.value_or(Time()), started_at_) +
             2 * Backoff(generation - 1);
}

void Readmission::NoteVote(NodeId from, View view) {
  // In an earlier configuration, the sender may have been a learner.
  const uint32_t number = node_.configuration.number();
  if (!node_.quorums().voters.Contains(from) || ListOf(view) < number) return;
  Peer& peer = peers_[from.value()];
  if (ListOf(view) == number) peer.has_voted = true;
  peer.is_awaited = false;
}

void Readmission::NoteViewChange(NodeId from) {
  if (node_.quorums().voters.Contains(from)) {
    peers_[from.value()].has_voted = true;
  }
}

void Readmission::NoteReplaced(NodeId node) {
  if (node != node_.self()) {
    peers_[node.value()] = {.is_awaited = true};
    return;
  }
  disk_ = DiskStatus();
  ForgetAnswers();
}

}  // namespace distdb::ordered
