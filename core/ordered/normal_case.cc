#include "core/ordered/normal_case.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/little_endian.h"
#include "core/numbers.h"
#include "core/ordered/legacy.h"
#include "core/ordered/limits.h"
#include "core/ordered/messages.h"
#include "core/ordered/quorums.h"
#include "core/ordered/recovery.h"

namespace distdb::ordered {

void NormalCase::Abstain(Effects& effects) {
  if (!node_.views.IsNormal() || !node_.configuration.IsVoter()) return;
  if (abstains() && abstention_checkpoint_ == wal_.snapshots().number()) return;
  abstains_in_ = node_.view();
  abstention_checkpoint_ = wal_.snapshots().number();
  WriteSeal(AbstentionMark(), /*locked=*/0, effects);
  if (!node_.views.is_abandoned()) monitor_.Abandon(effects);
}

void NormalCase::Resume(View abstains_in) {
  abstains_in_ = abstains_in;
  written_lock_ = log_.locked_index();
  // Only a sole voter goes on leading after a restart.
  sealed_index_ = node_.OtherVoters().empty()
                      ? std::max(log_.accepted_index(), log_.entries().base())
                      : log_.last_index();
}

bool NormalCase::IsViewActive() const {
  return node_.views.IsNormal() && !node_.views.is_abandoned();
}

bool NormalCase::IsInStableWindow(Index index) const {
  return legacy::HasUnboundedTail(node_.configuration) ||
         index <= std::min(log_.commit_index(), node_.StableIndex()) +
                      node_.Window();
}

bool NormalCase::IsWindowFull() const {
  if (node_.IsLeading() && !IsInStableWindow(log_.last_index() + 1))
    return true;
  const Index commit = log_.commit_index();
  const Index last = log_.last_index();
  return last - commit >= node_.Window() ||
         log_.entries().BytesBetween(commit, last) >
             UncommittedBytesMax(node_.config, node_.others().size() + 1);
}

Time NormalCase::NextDeadline() const {
  return HasUnsealedEntries() || HasUnverifiedSeal() ? node_.now : lock_at_;
}

void NormalCase::Tick(Effects& effects) {
  if (HasUnverifiedSeal()) VerifySeals(effects);
  if (!HasUnsealedEntries()) return;
  sealed_index_ = log_.last_index();
  const SignedPlace head = SignHead();
  // Learners get no seal: after a crash, a sole voter may sign a different log.
  node_.Send(node_.OtherVoters(), Seal{node_.view(), sealed_index_}, effects,
             WriteSigned(head));
  // While its disk hangs, the others commit without this node. The new head covers the last one.
  if (seals_.size() > node_.config.ordered.queued_votes + node_.Window())
    seals_.pop_back();
  seals_.push_back({.head = head, .is_verified = true});
}

void NormalCase::Advance(Effects& effects) {
  AppendBuffered(effects);
  do {
    VoteAndCommit(effects);
  } while (AppendBuffered(effects));  // A commit makes room in the window.
}

void NormalCase::VoteAndCommit(Effects& effects) {
  votes_.Count(node_.installed_view());
  if (node_.views.IsNormal()) MatchSeals(effects);
  MaybeAccept(effects);
  MaybeLock(effects);
  if (log_.commit_index() >= log_.last_index()) return;
  const Index committed = votes_.CommitIndex(node_.installed_view());
  if (committed <= log_.commit_index()) return;
  log_.Commit(committed, CommitReason::kQuorum);
  monitor_.NoteCommit();
  if (node_.views.IsNormal()) MatchSeals(effects);
  MaybeAccept(effects);  // The window has moved.
}

void NormalCase::Retransmit(NodeSet to, Effects& effects) {
  SendVote(to, effects);
  if (node_.IsLeading() &&
      sealed_index_ != node_.views.installed().place.index) {
    node_.Send(to & node_.quorums().voters, Seal{node_.view(), sealed_index_},
               effects, WriteSigned(SignHead()));
  }
}

// --- Entries ---

void NormalCase::Append(Entry entry, Effects& effects) {
  const uint64_t record = wal_.AppendEntry(entry, effects);
  log_.Append(std::move(entry), record);
}

void NormalCase::OrderEntry(Entry entry, Effects& effects) {
  DISTDB_CHECK(node_.IsLeading(), "only the leader orders entries");
  DISTDB_CHECK(wal_.IsViewDurable(), "a restart finds the view that was led");
  DISTDB_CHECK(!IsWindowFull(),
               "the next leader can fetch all that is ordered");
  disseminator_.Send(entry, effects);
  Append(std::move(entry), effects);
  log_.MarkAllVerified();
}

bool NormalCase::HandleOrder(NodeId from, const Message& message,
                             Effects& effects) {
  const auto order = ReadNumbers<Order>(message.digest);
  if (order.view != node_.installed_view() || from != node_.InstalledLeader() ||
      node_.views.is_abandoned() || order.index <= log_.last_index()) {
    return false;
  }
  if (order.index > log_.last_index() + 1 || IsWindowFull()) {
    buffered_.Add(order.index, message, node_.config);
    return false;
  }
  return AppendOrdered(message, effects);
}

bool NormalCase::AppendBuffered(Effects& effects) {
  const Index last = log_.last_index();
  if (node_.views.is_abandoned()) buffered_ = {};
  while (buffered_.size() > 0 && !IsWindowFull()) {
    const std::optional<Message> next = buffered_.Take(log_.last_index() + 1);
    if (!next.has_value() || !AppendOrdered(*next, effects)) break;
  }
  return log_.last_index() > last;
}

bool NormalCase::AppendOrdered(const Message& message, Effects& effects) {
  const auto order = ReadNumbers<Order>(message.digest);
  const Index last = log_.last_index();
  DISTDB_CHECK(order.view == node_.installed_view() && order.index == last + 1,
               "the entry is the next one of the installed view");
  Entry entry{.life = order.life,
              .instance = message.instance,
              .payload = message.payload};
  if (entry.IsWrite() && wal_.snapshots().IsMakingRoom()) return false;
  if (wal_.journal().IsBackedUp()) return false;
  if (node_.ConfigurationEndsAt(last) ||
      !node_.validator.CanFollow(entry, log_.entries().sessions()) ||
      !node_.validator.PassesOnArrival(entry)) {
    monitor_.Abandon(effects);
    return false;
  }
  Append(std::move(entry), effects);
  follows_until_ = node_.now + node_.config.raft.election_timeout / 2;
  return true;
}

void NormalCase::Merge(Draft draft, Index committed, Effects& effects) {
  draft.SkipTo(log_.commit_index());
  // A different log may have been committed during the fetch.
  if (!log_.Has(draft.fork)) return;
  // The view's initial log is protected even before it is accepted: it may hold
  // entries that an earlier view committed without this node's knowledge.
  const Place& initial = node_.views.installed().place;
  const Index promised =
      std::max(log_.accepted_index(), log_.Has(initial) ? initial.index : 0);
  Index index = draft.fork.index;
  for (Draft::Item& item : draft.items) {
    if (log_.Has({++index, item.digest})) continue;
    if (index <= log_.last_index()) {
      if (index <= promised && index > committed) break;
      // This node must not vote for a second log in the view, nor sign one.
      if (index <= promised || node_.IsLeading()) monitor_.Abandon(effects);
      if (index <= promised) Abstain(effects);
      replaced_bytes_ +=
          log_.entries().BytesBetween(index - 1, log_.last_index());
      if (HasWastedDisk()) monitor_.Abandon(effects);
      log_.Truncate(index - 1);
      // A restart loses the vote for the truncated head, which also covered this
      // prefix. So the record that truncates must say that it is committed.
      log_.Commit(std::min(committed, index - 1), CommitReason::kFetchedLog);
      votes_.UncountAfter(index - 1);
      std::erase_if(seals_, [index](const PendingSeal& seal) {
        return seal.record != 0 && seal.head.place.index >= index;
      });
    }
    item.record = wal_.AppendEntry(item.entry, effects);
    log_.Append(std::move(item));
  }
  log_.Commit(committed, CommitReason::kFetchedLog);
  AppendBuffered(effects);
}

// --- Seals ---

SignedPlace NormalCase::SignHead() const {
  const Place place = log_.chain().PlaceAt(sealed_index_);
  return {place, node_.notary().Sign(Purpose::kOrder, node_.view(), place)};
}

bool NormalCase::IsSignedByLeader(const SignedPlace& head) const {
  return node_.notary().Verify(node_.InstalledLeader(), Purpose::kOrder,
                               node_.installed_view(), head.place,
                               head.signature);
}

void NormalCase::HandleSeal(NodeId from, const Message& message,
                            Effects& effects) {
  const auto seal = ReadNumbers<Seal>(message.digest);
  if (!node_.configuration.IsVoter() || seal.view != node_.installed_view() ||
      seal.index <= log_.accepted_index() || seal.index < log_.chain().base() ||
      seals_.size() >= node_.config.ordered.queued_votes ||
      (!seals_.empty() && seals_.back().head.place.index >= seal.index)) {
    return;
  }
  ByteReader reader(message.payload.bytes());
  const SignedPlace head = ReadSigned(seal.index, reader);
  if (!reader.ok() || reader.remaining() > 0) {
    return node_.ReportMalformed(from, effects);
  }
  // A relayed seal is verified at once, or a forged one could block real ones.
  if (from == node_.InstalledLeader() || IsSignedByLeader(head)) {
    seals_.push_back({.head = head});
  }
}

uint64_t NormalCase::WriteSeal(const SignedPlace& head, Index locked,
                               Effects& effects) {
  const uint64_t record =
      wal_.AppendSeal(head, locked, log_.commit_index(), effects);
  monitor_.pace().NoteWritten(node_.now, record);
  return record;
}

// Writes the seals whose entries have arrived.
void NormalCase::MatchSeals(Effects& effects) {
  if (abstains()) return;
  const Place& initial = node_.views.installed().place;
  for (size_t i = 0; i < seals_.size(); ++i) {
    PendingSeal& seal = seals_[i];
    if (seal.record != 0) continue;
    const Place place = seal.head.place;
    if (place.index > log_.last_index()) break;
    if (!log_.Has(place)) {
      const bool is_authentic = IsSignedByLeader(seal.head);
      seals_.resize(i);
      if (!is_authentic) return;
      // The leader has signed a different log than it has sent.
      if (log_.foreign_index() <= initial.index) {
        node_.ReportEquivocation({node_.installed_view(), place.index,
                                  *log_.chain().At(place.index), place.digest},
                                 effects);
      }
      return monitor_.Abandon(effects);
    }
    // A view may only extend its initial log. Entries that a later view has
    // committed may have replaced that log here.
    if (initial.index >= log_.chain().base() &&
        (place.index < initial.index || !log_.Has(initial))) {
      seals_.resize(i);
      return monitor_.Abandon(effects);
    }
    // Recovery takes any durable seal for a vote, so this cannot wait until the vote.
    if (!IsInStableWindow(place.index)) return;
    seal.record = WriteSeal(seal.head, log_.locked_index(), effects);
  }
}

bool NormalCase::HasUnverifiedSeal() const {
  if (seals_.empty() || !IsViewActive()) return false;
  const auto last =
      std::find_if(seals_.rbegin(), seals_.rend(),
                   [](const PendingSeal& seal) { return seal.record != 0; });
  return last != seals_.rend() &&
         (!last->is_verified || last->head.place.index > log_.verified_index());
}

void NormalCase::VerifySeals(Effects& effects) {
  // A seal goes to disk at the end of one iteration and is verified in the next,
  // during the fsync. The last one suffices, as its digest covers the others.
  auto last = seals_.end();
  for (auto seal = seals_.begin(); seal != seals_.end(); ++seal) {
    if (seal->record != 0 && std::exchange(seal->is_syncing, true)) last = seal;
  }
  if (last == seals_.end()) return;
  if (!last->is_verified && !IsSignedByLeader(last->head)) {
    // The leader itself has sent it, and could have any number of them written.
    seals_.erase(last);
    return monitor_.Abandon(effects);
  }
  last->is_verified = true;
  if (log_.VerifyUpTo(last->head.place.index, node_.validator)) return;
  node_.ReportForgery(node_.InstalledLeader(), effects);
  monitor_.Abandon(effects);
}

std::optional<Place> NormalCase::VerifyMissingHead() {
  if (HasWastedDisk()) DropUnmatchedSeals();
  if (!LacksSealedEntries()) return std::nullopt;
  if (IsSignedByLeader(seals_.back().head)) return seals_.back().head.place;
  seals_.pop_back();
  return std::nullopt;
}

void NormalCase::DropUnmatchedSeals(Index index) {
  std::erase_if(seals_, [index](const PendingSeal& seal) {
    return seal.record == 0 && seal.head.place.index <= index;
  });
}

// --- Votes ---

void NormalCase::MaybeAccept(Effects& effects) {
  if (seals_.empty() || !IsViewActive() || !node_.CanVote()) return;
  // What is accepted past the commit index must fit into a view-change message.
  const Index window_end = std::clamp(
      node_.views.installed().place.index, log_.commit_index() + node_.Window(),
      log_.commit_index() + InitialEntriesMax(node_.config, node_.quorums()));
  const Index end =
      std::min({log_.entries().durable(), log_.verified_index(), window_end});
  const auto last = std::find_if(
      seals_.rbegin(), seals_.rend(), [&](const PendingSeal& seal) {
        return seal.is_verified && seal.record != 0 &&
               seal.record <= wal_.durable_seals() &&
               seal.head.place.index <= end;
      });
  if (last == seals_.rend()) return;
  const SignedPlace head = last->head;
  seals_.erase(seals_.begin(), last.base());
  if (head.place.index <= log_.accepted_index()) return;
  log_.Accept(head);
  SendVote(node_.others(), effects);
}

// The durable commit index that this node reports.
Index NormalCase::RecordedIndex() const {
  const Index recorded = std::min(wal_.durable_commit(), log_.applied_index());
  // It must not pass the one in a view-change message that is under way.
  return node_.views.IsNormal() ? recorded
                                : std::min(recorded, reported_record_);
}

void NormalCase::RecordCommitIndex(Effects& effects) {
  if (!node_.CanVote()) return;
  const auto lags = [this](Index recorded, Index known) {
    return recorded < known &&
           log_.last_index() - recorded >= node_.Window() / 4;
  };
  if (lags(wal_.appended_commit(), log_.commit_index()))
    WriteSeal({}, /*locked=*/0, effects);
  if (lags(reported_record_, RecordedIndex()))
    SendVote(node_.others(), effects);
}

void NormalCase::MaybeLock(Effects& effects) {
  Time due = std::exchange(lock_at_, kNever);
  const Quorums& quorums = node_.quorums();
  if (quorums.decides == quorums.most || !IsViewActive() || !node_.CanVote()) {
    return;
  }
  if (lock_record_ != 0) {
    if (lock_record_ > wal_.durable_seals()) return;
    lock_record_ = 0;
    log_.Lock(written_lock_);
    SendVote(node_.others(), effects);
  }
  if (log_.accepted_index() <= written_lock_) return;
  const Index lockable = votes_.LockableIndex(node_.installed_view());
  if (lockable <= written_lock_) return;
  // A peer may need this lock for entries that are already committed here.
  const bool is_needed_here = lockable > log_.commit_index();
  const auto needs_it = [&](NodeId peer) {
    return votes_.ViewOf(peer) == node_.installed_view() &&
           peers_.CommitIndexOf(peer) < lockable;
  };
  if (!is_needed_here && peers_.up().Where(needs_it).empty()) return;
  if (due == kNever) {
    // The missing votes may be just a little late, and would save an fsync.
    const Duration retry = node_.RetryInterval();
    const Duration latency =
        std::max(monitor_.UsualLatency(node_.leader()), kMillisecond);
    due = node_.now + (is_needed_here ? std::min(latency, retry / 4) : retry);
  }
  if (node_.now < due) {
    lock_at_ = due;
    return;
  }
  written_lock_ = lockable;
  lock_record_ = WriteSeal(log_.accepted_head(), lockable, effects);
}

// Learners and observers send this too, to report their progress.
void NormalCase::SendVote(NodeSet to, Effects& effects) {
  DISTDB_CHECK(node_.CanVote() || !node_.configuration.IsVoter(),
               "a voter is silent until its disk is admitted");
  reported_index_ = log_.applied_index();
  const auto unrecorded = static_cast<uint32_t>(std::min<Index>(
      reported_index_ - RecordedIndex(), Accept::kUnrecordedMax));
  if (to == node_.others()) reported_record_ = RecordedIndex();
  // A vote for a log that was replaced must not be reported as committed.
  const Place& head = log_.accepted_head().place;
  Place vote =
      log_.Has(head) ? Place{log_.accepted_index(), head.digest} : Place();
  // A commit counts only with its digest. Else a leader that withholds its seals from one voter,
  // and its votes from another node, would leave that node without f + 1 reports.
  if (vote.index < reported_index_ && node_.MayReportCommits())
    vote = log_.chain().PlaceAt(reported_index_);
  node_.Send(to,
             Accept{node_.installed_view(), vote.index, reported_index_,
                    log_.locked_index(), unrecorded},
             effects, WriteDigest(vote.digest));
}

bool NormalCase::HandleAccept(NodeId from, const Message& message,
                              Effects& effects) {
  const auto accept = ReadNumbers<Accept>(message.digest);
  ByteReader reader(message.payload.bytes());
  const Digest digest = ReadDigest(reader);
  if (!reader.ok() || reader.remaining() > 0) {
    node_.ReportMalformed(from, effects);
    return false;
  }
  // A voter repeats its vote until all have caught up, so it has missed a report.
  if (!node_.configuration.IsVoter() && node_.quorums().voters.Contains(from) &&
      accept.index <= accept.decided &&
      accept.decided == peers_.CommitIndexOf(from) &&
      accept.decided <= log_.applied_index()) {
    reported_index_ = 0;
  }
  peers_.NoteCommitIndex(from, accept.decided);
  if (accept.unrecorded < Accept::kUnrecordedMax &&
      accept.unrecorded <= accept.decided)
    peers_.NoteRecordedIndex(from, accept.decided - accept.unrecorded);
  votes_.Add(from, accept, digest);
  return true;
}

// --- A new log ---

void NormalCase::StartView(uint64_t record) {
  votes_.StartView(node_.installed_view());
  sealed_index_ = log_.last_index();
  written_lock_ = 0;
  replaced_bytes_ = 0;
  buffered_ = {};
  // The progress certificate stands in for the leader's signature.
  seals_ = {{.head = {node_.views.installed().place, {}},
             .record = record,
             .is_verified = true}};
}

void NormalCase::YieldToCheckpoint(Index index, Effects& effects) {
  // This node has accepted or signed a log that can no longer be committed.
  if (log_.accepted_index() > index || node_.IsLeading()) {
    monitor_.Abandon(effects);
  }
  votes_.UncountAfter(0);
  seals_.clear();
  sealed_index_ = index;
}

void NormalCase::Reset() {
  votes_.DropVotes();
  buffered_ = {};
  seals_.clear();
  sealed_index_ = written_lock_ = reported_record_ = 0;
  lock_record_ = 0;
}

}  // namespace distdb::ordered
