// LogFetcher: fetches entries that this node lacks, and holds them as drafts.
//
// A fetch names the log that it wants by its digest, so any node may send the
// entries: they are used only once the last digest matches. A log of the
// installed view is then merged into the local one. That of a later view stays a
// draft until the view is installed.
//
// A Byzantine node can name a log that does not exist, or an endless one. So a
// fetch moves on to the next node when it stalls, ends when all have failed, and
// takes only a bounded amount that no correct node is known to hold.
//
// A node that does not vote cannot depose a leader that withholds entries from it. So it fetches
// from the other voters, and once that was necessary, as soon as f + 1 votes name new entries.
//
// Of the f + 1 voters that name a log, it asks the one that has delayed it least. So a Byzantine
// one causes no more delay than a correct one has, and one fetch.
//
// A long fetch may outlast every view. So the next one starts with its committed entries, and waits
// while more of them are in transit. On a slow link, useless answers would otherwise pile up.
//
// Invariant: there is at most one fetch, and it has a draft.

#ifndef DISTDB_CORE_ORDERED_LOG_FETCHER_H_
#define DISTDB_CORE_ORDERED_LOG_FETCHER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <utility>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/consensus/log.h"
#include "core/effects.h"
#include "core/ordered/choice.h"
#include "core/ordered/draft.h"
#include "core/ordered/expected_contents.h"
#include "core/ordered/leader_monitor.h"
#include "core/ordered/node_state.h"
#include "core/ordered/normal_case.h"
#include "core/ordered/quorums.h"
#include "core/ordered/view_change_messages.h"
#include "core/ordered/wal.h"
#include "core/protocol/message.h"

namespace distdb::ordered {

class LogFetcher {
 public:
  struct Target {
    View view = 0;
    Place head;
    // The log is known to be committed up to here, whatever this node has accepted.
    Index commit_index = 0;

    void Fields(auto& archive) { archive(view, head, commit_index); }
  };
  enum class Failure : uint8_t {
    kNone,
    kTooLong,      // The log proposed for a new view exceeds the limits.
    kUnavailable,  // No node has sent the log.
  };

  LogFetcher(const NodeState& node, ViewChangeMessages* messages,
             NormalCase* normal_case, LeaderMonitor* monitor)
      : node_(node),
        messages_(*messages),
        normal_case_(*normal_case),
        monitor_(*monitor) {}
  void Restore(std::deque<Draft> endorsed) { endorsed_ = std::move(endorsed); }

  // What is being fetched, or null.
  const Target* target() const { return is_active_ ? &fetch_.target : nullptr; }
  bool IsFetching(const Place& head) const {
    return is_active_ && fetch_.target.head == head;
  }
  bool IsFetching(View view) const {
    return is_active_ && fetch_.target.view == view;
  }
  // These describe the fetch in progress.
  NodeId source() const { return fetch_.source; }
  bool has_stalled() const { return fetch_.failed_sources > 0; }
  const Draft& draft() const { return draft_; }
  // Whether a correct node has checked the timestamps and the length of that log.
  bool IsTargetTrusted() const;
  // Whether committed entries, which any log needs, are in transit from the source.
  bool IsReceivingCommitted() const;

  // The draft that leads from the local log to `head`, or null.
  const Draft* DraftOf(const Place& head) const;
  bool Holds(const Place& head) const {
    return node_.log.Has(head) || DraftOf(head) != nullptr;
  }
  // A view may start with one of these logs, and no other correct node have it.
  const std::deque<Draft>& endorsed() const { return endorsed_; }

  // Replaces the fetch in progress, and asks `source` first. Does nothing if IsReceivingCommitted.
  void Fetch(const Target& target, NodeId source, Effects& effects);
  // Replaces it in any case, for a log that is committed up to its head.
  void FetchCommitted(const Place& head, NodeId source, Effects& effects);
  // Fetches what f + 1 votes or the leader's seal show to be missing, if anything.
  void FetchMissing(Effects& effects);
  // The same without waiting for the leader, while this node bypasses it.
  void NoteVote() {
    is_due_ = node_.now < bypasses_until_ && !IsLeaderSending();
  }
  // Whether the leader says that entries are in transit, and none before them is known to be lost.
  bool IsLeaderSending() const {
    return node_.peers.WayTo(node_.InstalledLeader()).brings() &&
           normal_case_.buffered().size() == 0 && !node_.views.is_abandoned();
  }
  Time NextDeadline() const { return is_due_ ? node_.now : kNever; }
  // `is_relayed`: the slices of the next entry are in transit.
  void Tick(bool is_relayed, Effects& effects);
  // Asks the voters to name their committed logs at equal indexes, if they are ahead.
  void AskForCommittedHeads(Effects& effects) const;
  // Asks the nodes that vote in later views for their progress certificates.
  void AskForCertificates(Effects& effects) const;
  Failure HandleEntry(NodeId from, const Message& message, Effects& effects);
  void HandleDigests(NodeId from, const Message& message, Effects& effects);
  // Repeats an unanswered request, or turns to the next node. Requires a fetch.
  Failure Retry(Effects& effects);

  // Keeps the draft of `head`, if there is one, until a view is installed, and
  // writes it to disk.
  void Endorse(const Place& head, Wal& wal, Effects& effects);
  void NoteDurable(uint64_t record, Token token) {
    for (Draft& draft : endorsed_) draft.NoteDurable(record, token);
  }
  void CancelIfCommitted() {
    if (IsFetching(node_.installed_view()) &&
        fetch_.target.head.index <= node_.log.commit_index()) {
      Cancel();
    }
  }
  void DropConflictingDrafts();
  void Cancel();
  void NoteViewEntered();
  // Cancels the fetch, and drops the endorsed drafts too.
  void Clear();

  void Fields(auto& archive) {
    archive(is_active_, fetch_, has_draft_, draft_, endorsed_, interrupted_,
            request_number_, timeout_, patience_, good_source_, delays_,
            bypasses_until_, is_due_);
  }

 private:
  struct Progress {
    Target target;
    NodeId source;
    Time asked_at;
    Index asked_after = 0;
    size_t answer_bytes = 0;  // Received since the last request.
    size_t unproven_bytes =
        0;                 // Drafted, and not known to be at a correct node.
    size_t new_bytes = 0;  // Drafted, and not in the local log.
    ExpectedContents expected;
    int failed_sources = 0;
    int short_answers = 0;
    bool has_skipped =
        false;  // This source has left out the first entries once.
    bool is_guessed =
        false;  // The draft starts with entries that were here before.
    std::map<Index, Entry> received;  // Not drafted yet.

    void Fields(auto& archive) {
      archive(target, source, asked_at, asked_after, answer_bytes,
              unproven_bytes, new_bytes, expected, failed_sources,
              short_answers, has_skipped, is_guessed, received);
    }
  };

  NodeId NextAfter(NodeId source) const;
  NodeId SourceAmong(NodeSet voters) const;
  Index ProvenIndex();
  void AskForCertificate(NodeId peer, Effects& effects) const;
  void Start(const Target& target, NodeId source, Effects& effects);
  void StartDraft(Index fork);
  void SetAside();
  bool Resume();
  void GuessPrefix();
  void CountLocalEntries();
  void DropUnproven();
  void DropGuess(Effects& effects);
  void Request(Effects& effects);
  bool AppendToDraft(Entry entry);
  bool AwaitsDigests(Effects& effects);
  Failure Drain(Effects& effects);
  void ContinueOrFinish(Effects& effects);
  void Stop();

  const NodeState& node_;
  ViewChangeMessages& messages_;
  NormalCase& normal_case_;
  LeaderMonitor& monitor_;
  bool is_active_ = false;
  Progress fetch_;
  bool has_draft_ = false;
  Draft draft_;
  std::deque<Draft> endorsed_;
  Draft interrupted_;  // The longest draft that an earlier fetch has left.
  uint32_t request_number_ = 0;
  Duration timeout_ = 0;
  // For how long a source is believed that says its answer is in transit.
  Duration patience_ = 0;
  NodeId good_source_;  // It has completed the last fetch.
  // For how long each source has been late with committed logs. Other logs do not count, since a
  // Byzantine voter can name one that no correct node holds.
  std::map<NodeId, Duration> delays_;
  Time bypasses_until_;
  bool is_due_ = false;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_LOG_FETCHER_H_
