#include "core/ordered/log_fetcher.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/knob.h"
#include "core/base/largest.h"
#include "core/base/node_set.h"
#include "core/numbers.h"
#include "core/ordered/chain.h"
#include "core/ordered/entry_digests.h"
#include "core/ordered/legacy.h"
#include "core/ordered/limits.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"

namespace distdb::ordered {
namespace {

constexpr size_t kReceivedMax = 1 << 16;
constexpr size_t kEndorsedMax = 4;
// A source that sends less than it should this many times has failed.
constexpr int kShortAnswersMax = 8;
// After so many bytes, the rest of an answer may be on a slow link.
constexpr size_t kSlowAnswerBytes = 64 << 10;
constexpr int kPatienceIntervals = 8;
// Fewer local entries are not worth the delay of a wrong guess.
constexpr Index kGuessedMin = 4;
// The leader is bypassed for this long after the last entry that it has not sent.
constexpr Duration kBypassTime = 10 * kSecond;

// Whether one answer could bring it again.
bool IsShort(const Draft& draft, const Config& config) {
  return draft.BytesAfter(draft.fork.index) <= config.ordered.fetch_bytes;
}

// A log that f + 1 voters name, and that this node lacks.
struct NamedLog {
  Place head;
  Index commit_index = 0;
  NodeSet voters;
};

// The longest comes first.
std::vector<NamedLog> NamedLogs(const NodeState& node) {
  const Quorums& quorums = node.quorums();
  struct Support {
    NodeSet voters;
    std::vector<Index> commit_indexes;
  };
  std::map<std::pair<Index, Digest>, Support, std::greater<>> heads;
  for (const NodeId voter : node.OtherVoters()) {
    if (node.votes.ViewOf(voter) != node.installed_view()) continue;
    for (const auto& [place, commit_index] : node.votes.Unmatched(voter)) {
      Support& support = heads[{place.index, place.digest}];
      support.voters.Insert(voter);
      support.commit_indexes.push_back(commit_index);
    }
  }
  std::vector<NamedLog> logs;
  for (const auto& [key, support] : heads) {
    if (support.voters.size() <= quorums.faults) continue;
    const Place head{key.first, key.second};
    const Index committed =
        support.voters.size() >= quorums.decides
            ? head.index
            : Largest(support.commit_indexes, quorums.faults + 1);
    logs.push_back({head, committed, support.voters});
  }
  return logs;
}

// Only such a log is sure to exist: a correct voter may have replaced one that it has voted for.
const NamedLog* FindCommitted(const std::vector<NamedLog>& logs, Index after) {
  const auto found = std::ranges::find_if(logs, [after](const NamedLog& log) {
    return log.commit_index == log.head.index && log.head.index > after;
  });
  return found == logs.end() ? nullptr : &*found;
}

}  // namespace

// --- Drafts ---

const Draft* LogFetcher::DraftOf(const Place& head) const {
  const Chain& chain = node_.log.chain();
  if (has_draft_ && draft_.Connects(chain, head)) return &draft_;
  for (const Draft& draft : endorsed_) {
    if (draft.Connects(chain, head)) return &draft;
  }
  return nullptr;
}

void LogFetcher::Endorse(const Place& head, Wal& wal, Effects& effects) {
  if (has_draft_ && draft_.LastPlace() == head) {
    if (endorsed_.size() == kEndorsedMax) endorsed_.pop_front();
    endorsed_.push_back(std::exchange(draft_, {}));
    Cancel();
  }
  for (Draft& draft : endorsed_) {
    if (draft.Connects(node_.log.chain(), head)) {
      return wal.AppendDraft(draft, node_.view(), effects);
    }
  }
}

// Otherwise the rest of such a draft could be appended to the committed log,
// under digests that do not cover that log.
void LogFetcher::DropConflictingDrafts() {
  if (!has_draft_ && endorsed_.empty() && interrupted_.items.empty()) return;
  const Place committed = node_.log.chain().PlaceAt(node_.log.commit_index());
  interrupted_.SkipTo(committed.index);
  if (interrupted_.fork.index < committed.index ||
      !node_.log.Has(interrupted_.fork))
    interrupted_ = {};
  std::erase_if(endorsed_, [&](const Draft& draft) {
    return draft.Contradicts(committed);
  });
  if (has_draft_ && draft_.Contradicts(committed)) Cancel();
}

void LogFetcher::StartDraft(Index fork) {
  has_draft_ = true;
  draft_.fork = node_.log.chain().PlaceAt(fork);
  draft_.items.clear();
  draft_.sessions = node_.log.entries().SessionsAt(fork);
  fetch_.new_bytes = 0;
  fetch_.is_guessed = false;
  fetch_.expected = {};
}

void LogFetcher::Stop() {
  is_active_ = false;
  fetch_.expected = {};
  fetch_.received.clear();
}

void LogFetcher::Cancel() {
  Stop();
  has_draft_ = false;
  draft_.items.clear();
}

void LogFetcher::SetAside() {
  // False entries must not pile up from view to view. Protocol 1 has no such bound.
  const bool may_keep = fetch_.expected.IsProven() ||
                        legacy::FetchesWithoutDigests(node_.configuration) ||
                        IsShort(draft_, node_.config);
  if (is_active_ && may_keep && draft_.last() > interrupted_.last())
    interrupted_ = draft_;
}

bool LogFetcher::IsReceivingCommitted() const {
  return is_active_ && (!has_stalled() || draft_.last() > fetch_.asked_after) &&
         draft_.last() <
             std::min(node_.KnownCommitIndex(), fetch_.target.head.index) &&
         node_.peers.IsAnswering(fetch_.source, fetch_.asked_at, node_.now);
}

void LogFetcher::NoteViewEntered() {
  if (IsReceivingCommitted()) return;
  SetAside();
  Cancel();
}

void LogFetcher::Clear() {
  SetAside();
  Cancel();
  endorsed_.clear();
}

// --- Requests ---

NodeId LogFetcher::NextAfter(NodeId source) const {
  for (const NodeId other : node_.others()) {
    if (other > source) return other;
  }
  return *node_.others().begin();
}

void LogFetcher::Fetch(const Target& target, NodeId source, Effects& effects) {
  if (!IsReceivingCommitted()) Start(target, source, effects);
}

void LogFetcher::Start(const Target& target, NodeId source, Effects& effects) {
  DISTDB_CHECK(target.commit_index <= target.head.index,
               "the committed part lies within the log");
  SetAside();
  is_active_ = true;
  fetch_ = {.target = target,
            .source = source == node_.self() ? NextAfter(source) : source};
  ++request_number_;
  StartDraft(node_.log.commit_index());
  GuessPrefix();
  Request(effects);
}

// Only up to the known commit index, so they count against no limit. They are a guess, since their
// source may have been Byzantine.
bool LogFetcher::Resume() {
  interrupted_.SkipTo(draft_.fork.index);
  const Index end = std::min({interrupted_.last(), node_.KnownCommitIndex(),
                              fetch_.target.head.index - 1});
  if (interrupted_.fork.index < draft_.fork.index ||
      !node_.log.Has(interrupted_.fork) || end <= node_.log.last_index() ||
      fetch_.target.head.index == 0)
    return false;
  // It lies past the commit index if the source has compacted the first entries.
  StartDraft(interrupted_.fork.index);
  fetch_.is_guessed = true;
  while (draft_.last() < end) {
    draft_.items.push_back(interrupted_.At(draft_.last() + 1));
    draft_.items.back().entry.Take(draft_.sessions);
  }
  return true;
}

// The target usually extends the local log. Byzantine voters can keep a whole window
// uncommitted, and a node that downloaded it again for each missing entry would never catch up.
// The draft still forks at the commit index, so it does not depend on the local entries.
void LogFetcher::GuessPrefix() {
  if (Resume()) return;
  const sequence::Log& entries = node_.log.entries();
  const Index fork = draft_.fork.index;
  const Index head = fetch_.target.head.index;
  if (legacy::FetchesWithoutDigests(node_.configuration) ||
      head <= fork + Lowered(Knob::kFetchGuessedEntries, kGuessedMin) ||
      fork < entries.base() || !node_.log.Has(draft_.fork))
    return;
  const Index end = std::min(entries.last(), head - 1);
  if (end < fork + Lowered(Knob::kFetchGuessedEntries, kGuessedMin) ||
      entries.BytesBetween(fork, end) <= node_.config.ordered.fetch_bytes)
    return;
  fetch_.is_guessed = true;
  for (Index index = fork + 1; index <= end; ++index) {
    if (!AppendToDraft(entries.At(index))) break;
  }
  CountLocalEntries();
}

// The draft so far is of the local log. That counts against the limit as if it had been sent.
void LogFetcher::CountLocalEntries() {
  if (!IsFetching(node_.installed_view())) return;
  const Index last = draft_.last();
  fetch_.unproven_bytes = node_.log.entries().BytesBetween(
      std::min(node_.KnownCommitIndex(), last), last);
}

void LogFetcher::DropUnproven() {
  fetch_.received.clear();
  fetch_.unproven_bytes = 0;
  ++request_number_;
  StartDraft(node_.log.commit_index());
}

void LogFetcher::DropGuess(Effects& effects) {
  if (IsShort(interrupted_, node_.config)) interrupted_ = {};
  DropUnproven();
  Request(effects);
}

void LogFetcher::FetchCommitted(const Place& head, NodeId source,
                                Effects& effects) {
  const View view = node_.installed_view();
  if (!IsFetching(head))
    return Start({view, head, head.index}, source, effects);
  if (IsFetching(view)) fetch_.target.commit_index = head.index;
}

NodeId LogFetcher::SourceAmong(NodeSet voters) const {
  if (!node_.configuration.IsVoter() && voters.size() > 1)
    voters.Erase(node_.InstalledLeader());
  // Or a Byzantine voter with a low number would delay every fetch.
  const auto rank = [this](NodeId voter) {
    const auto delay = delays_.find(voter);
    return std::pair(delay == delays_.end() ? 0 : delay->second,
                     voter != good_source_);
  };
  NodeId best = *voters.begin();
  for (const NodeId voter : voters) {
    if (rank(voter) < rank(best)) best = voter;
  }
  return best;
}

void LogFetcher::Tick(bool is_relayed, Effects& effects) {
  if (std::exchange(is_due_, false) && !is_active_ && !is_relayed)
    FetchMissing(effects);
}

void LogFetcher::FetchMissing(Effects& effects) {
  const View view = node_.installed_view();
  const Index commit = node_.log.commit_index();
  const std::vector<NamedLog> logs = NamedLogs(node_);
  if (const NamedLog* const log = FindCommitted(logs, commit))
    return FetchCommitted(log->head, SourceAmong(log->voters), effects);
  std::optional<std::pair<Place, NodeId>> accepted;  // By a correct node.
  for (const auto& [head, committed, voters] : logs) {
    const NodeId source = SourceAmong(voters);
    // Under steady load, no vote is for a log that is committed to its end.
    if (committed > commit) {
      return Fetch({view, head, committed}, source, effects);
    }
    if (!accepted.has_value() && head.index > node_.log.accepted_index()) {
      accepted = {head, source};
    }
  }
  if (const std::optional<Place> sealed = normal_case_.VerifyMissingHead()) {
    Fetch({view, *sealed}, node_.InstalledLeader(), effects);
  } else if (accepted.has_value()) {
    Fetch({view, accepted->first}, accepted->second, effects);
  }
}

// A fetch needs f + 1 equal heads, and a leader can keep all votes different. So this node chooses
// the indexes. It cannot tell which of them f + 1 correct voters have reached.
void LogFetcher::AskForCommittedHeads(Effects& effects) const {
  const Index known = node_.KnownCommitIndex();
  // A report replaces the votes below it (VoteTally::Add), so the highest comes first.
  std::set<Index, std::greater<>> indexes;
  for (const NodeId voter : node_.OtherVoters()) {
    const Index index = node_.peers.CommitIndexOf(voter);
    if (index > node_.log.commit_index() && index <= known)
      indexes.insert(index);
  }
  for (const Index index : indexes) {
    node_.Send(
        node_.OtherVoters(),
        Ask{.view = node_.installed_view(), .after = index, .index = index},
        effects, WriteDigest(Digest()));
  }
}

void LogFetcher::AskForCertificate(NodeId peer, Effects& effects) const {
  node_.Send(NodeSet::Of(peer), Ask{.view = node_.installed_view()}, effects,
             WriteDigest(Digest()));
}

void LogFetcher::AskForCertificates(Effects& effects) const {
  const View known =
      std::max(node_.installed_view(), node_.views.CertifiedView());
  for (const NodeId peer : node_.others()) {
    if (node_.votes.ViewOf(peer) > known) AskForCertificate(peer, effects);
  }
}

void LogFetcher::Request(Effects& effects) {
  const Target& target = fetch_.target;
  fetch_.asked_at = node_.now;
  fetch_.asked_after = draft_.last();
  fetch_.answer_bytes = 0;
  const bool wants_digests = fetch_.expected.IsCollecting();
  node_.Send(NodeSet::Of(fetch_.source),
             Ask{target.view, request_number_,
                 wants_digests ? fetch_.expected.last() : draft_.last(),
                 target.head.index, wants_digests},
             effects, WriteDigest(target.head.digest));
}

LogFetcher::Failure LogFetcher::Retry(Effects& effects) {
  DISTDB_CHECK(is_active_ && has_draft_, "only a running fetch is retried");
  const bool is_committed =
      fetch_.target.commit_index == fetch_.target.head.index;
  // An answer that is only late would be wasted, and would delay the next one.
  const bool has_timed_out = node_.now >= fetch_.asked_at + timeout_;
  if (IsFetching(node_.installed_view()) && !is_committed && has_timed_out &&
      !IsReceivingCommitted()) {
    const std::vector<NamedLog> logs = NamedLogs(node_);
    const NamedLog* const log = FindCommitted(logs, node_.log.commit_index());
    if (log != nullptr) {
      FetchCommitted(log->head, SourceAmong(log->voters), effects);
      return Failure::kNone;
    }
  }
  const Duration interval = node_.CatchUpInterval();
  if (node_.now < fetch_.asked_at + interval) return Failure::kNone;
  if (is_committed) delays_[fetch_.source] += interval;
  if (!has_timed_out) return Failure::kNone;
  const bool is_stalling =
      node_.peers.IsAnswering(fetch_.source, fetch_.asked_at, node_.now);
  if (is_stalling) {
    // A Byzantine source can say so, and send nothing. On a slow link, the next one gets more time.
    patience_ = std::max(patience_, kPatienceIntervals * interval);
    if (node_.now < fetch_.asked_at + patience_) return Failure::kNone;
    patience_ *= 2;
    fetch_.short_answers = kShortAnswersMax;
  }
  const bool may_go_on =
      draft_.last() > fetch_.asked_after &&
      fetch_.short_answers++ <
          Lowered(Knob::kFetchShortAnswers, kShortAnswersMax);
  // A source that trickles small entries gains no time.
  if (!may_go_on || fetch_.answer_bytes >= kSlowAnswerBytes) {
    timeout_ =
        std::clamp(2 * timeout_, interval, node_.config.resend_interval_max);
  }
  if (may_go_on) {
    Request(effects);
    return Failure::kNone;
  }
  fetch_.short_answers = 0;
  // The source may be right, and its answer not fit the guess.
  if (fetch_.is_guessed && !fetch_.expected.IsProven() && !is_stalling &&
      (fetch_.answer_bytes > 0 || fetch_.expected.HasStarted())) {
    DropGuess(effects);
    return Failure::kNone;
  }
  if (draft_.items.empty() && !fetch_.received.empty() &&
      !std::exchange(fetch_.has_skipped, true)) {
    // The source has compacted the first entries, but the local log may have the
    // same ones. If it does not, the last digest will not match.
    const sequence::Log& entries = node_.log.entries();
    const Index fork = fetch_.received.begin()->first - 1;
    if (fork >= entries.base() && fork <= entries.last()) {
      StartDraft(fork);
      CountLocalEntries();
      return Drain(effects);
    }
  }
  if (++fetch_.failed_sources > node_.others().size()) {
    Cancel();
    normal_case_.DropUnmatchedSeals();
    return Failure::kUnavailable;
  }
  if (fetch_.expected.IsProven()) {
    fetch_.received.clear();
  } else if (!fetch_.received.empty() || !draft_.items.empty()) {
    // What the failed source has sent may be false. That of a slow one is still a good guess.
    if (is_stalling) SetAside();
    DropUnproven();
  }
  if (draft_.items.empty()) GuessPrefix();
  fetch_.has_skipped = false;
  fetch_.source = NextAfter(fetch_.source);
  // A Byzantine leader may have started the view with a different log there.
  const View view = fetch_.target.view;
  if (node_.views.CertifiedView() == view &&
      node_.votes.ViewOf(fetch_.source) == view) {
    AskForCertificate(fetch_.source, effects);
  }
  Request(effects);
  return Failure::kNone;
}

// --- Answers ---

LogFetcher::Failure LogFetcher::HandleEntry(NodeId from, const Message& message,
                                            Effects& effects) {
  const auto order = ReadNumbers<Order>(message.digest);
  if (!is_active_ || order.asked != request_number_ || from != fetch_.source ||
      order.index > fetch_.target.head.index ||
      (fetch_.expected.HasStarted() && !fetch_.expected.IsProven()) ||
      fetch_.answer_bytes >
          node_.config.ordered.fetch_bytes + node_.config.payload_bytes_max) {
    return Failure::kNone;
  }
  fetch_.received.emplace(order.index, Entry{.life = order.life,
                                             .instance = message.instance,
                                             .payload = message.payload});
  // The last one goes, because this one may close the gap before the others.
  if (fetch_.received.size() >
      Lowered(Knob::kFetchReceivedEntries, kReceivedMax))
    fetch_.received.erase(std::prev(fetch_.received.end()));
  fetch_.answer_bytes += message.payload.size();
  return Drain(effects);
}

// Some correct node is known to have a log of this length.
Index LogFetcher::ProvenIndex() {
  Index proven = node_.KnownCommitIndex();
  if (IsFetching(node_.installed_view())) return proven;
  std::vector<Index> accepted = {node_.log.accepted_index()};
  // A view-change message proves the initial log of an earlier view.
  for (const NodeId voter : node_.OtherVoters()) {
    const Witness* const witness = messages_.WitnessOf(voter);
    if (witness == nullptr || witness->view < node_.installed_view()) continue;
    proven = std::max(proven, witness->begun.index);
    accepted.push_back(witness->last());
  }
  if (!legacy::HasUnboundedTail(node_.configuration)) return proven;
  // In protocol 1 a voter accepts a window past commits that no other correct voter may know of.
  // But f + 1 of them have accepted those entries.
  return std::max(proven,
                  Largest(std::move(accepted), node_.quorums().faults + 1));
}

bool LogFetcher::AppendToDraft(Entry entry) {
  const bool has_ended = draft_.items.empty()
                             ? node_.ConfigurationEndsAt(draft_.fork.index)
                             : draft_.items.back().entry.ListsMembers();
  if (has_ended || !node_.validator.CanFollow(entry, draft_.sessions)) {
    return false;
  }

  const Digester& digester = *node_.config.digester;
  const Digest content = ContentDigest(digester, entry.instance, entry.payload);
  if (fetch_.expected.IsProven() &&
      content != fetch_.expected.At(draft_.last() + 1))
    return false;
  const Digest digest = Extend(digester, draft_.LastPlace().digest, content);
  if (!node_.log.Has({draft_.last() + 1, digest})) {
    if (!node_.validator.PassesOnArrival(entry)) return false;
    fetch_.new_bytes += entry.payload.size();
  }
  entry.Take(draft_.sessions);
  draft_.items.push_back({std::move(entry), content, digest});
  return true;
}

// Whether no more entries may be drafted until their digests are proven.
bool LogFetcher::AwaitsDigests(Effects& effects) {
  const Config& config = node_.config;
  if (fetch_.expected.HasStarted()) return !fetch_.expected.IsProven();
  if (legacy::FetchesWithoutDigests(node_.configuration) ||
      draft_.last() == fetch_.target.head.index ||
      fetch_.new_bytes <
          std::min(config.ordered.fetch_bytes, config.window_bytes_max)) {
    return false;
  }
  fetch_.expected.Start(draft_.LastPlace(), fetch_.target.head);
  fetch_.received.clear();
  Request(effects);
  return true;
}

void LogFetcher::HandleDigests(NodeId from, const Message& message,
                               Effects& effects) {
  const auto digests = ReadNumbers<Digests>(message.digest);
  ExpectedContents& expected = fetch_.expected;
  if (!expected.IsCollecting() || digests.asked != request_number_ ||
      from != fetch_.source || digests.after != expected.last())
    return;
  expected.Add(*node_.config.digester, message.payload.bytes());
  // After a short or a false answer, the next retry changes the source.
  const bool is_full =
      message.payload.size() >=
      Lowered(Knob::kFetchedDigests, kDigestsPerAnswer) * sizeof(Digest::bytes);
  if (expected.IsProven() || (expected.IsCollecting() && is_full))
    Request(effects);
}

bool LogFetcher::IsTargetTrusted() const {
  const std::optional<Beginning>& known = node_.views.certified();
  return fetch_.target.commit_index > 0 ||
         (known.has_value() && IsFetching(known->place));
}

// Moves the received entries that come next into the draft.
LogFetcher::Failure LogFetcher::Drain(Effects& effects) {
  DISTDB_CHECK(has_draft_, "a fetch has a draft");
  const bool is_trusted = IsTargetTrusted();
  const bool is_installed = IsFetching(node_.installed_view());
  const Index proven = ProvenIndex();
  const auto is_proven = [&](Index index) {
    if (index <= proven) return true;
    // A new view may have to start with the log of a node that alone knows a
    // higher commit index. Then f + 1 correct nodes hold that part themselves.
    return !is_installed && (index <= draft_.fork.index ||
                             node_.log.Has({index, draft_.At(index).digest}));
  };
  const Index entries_max = node_.Window();
  const size_t bytes_max =
      UncommittedBytesMax(node_.config, node_.others().size() + 2);
  std::map<Index, Entry>& received = fetch_.received;
  while (!received.empty() && received.begin()->first <= draft_.last() + 1) {
    auto next = received.extract(received.begin());
    const Index index = next.key();
    if (index <= draft_.last()) continue;
    if (!AppendToDraft(std::move(next.mapped()))) {
      if (!fetch_.is_guessed || fetch_.expected.IsProven()) continue;
      // The guess may be wrong, and a fetch that replaces this one would make it again.
      DropGuess(effects);
      return Failure::kNone;
    }
    if (is_trusted) {
      if (AwaitsDigests(effects)) return Failure::kNone;
      continue;
    }
    // The head may be made up, so digests would prove nothing. A node that lags by this much
    // waits for a head that f + 1 voters name.
    if (!legacy::HasUnboundedTail(node_.configuration) &&
        fetch_.new_bytes > 2 * bytes_max) {
      Cancel();
      normal_case_.DropUnmatchedSeals();
      return is_installed ? Failure::kNone : Failure::kTooLong;
    }
    if (is_proven(index)) continue;
    fetch_.unproven_bytes += draft_.At(index).entry.payload.size();
    if (fetch_.unproven_bytes > bytes_max ||
        (index > entries_max && !is_proven(index - entries_max))) {
      Cancel();
      normal_case_.DropUnmatchedSeals();
      if (!is_installed) return Failure::kTooLong;
      monitor_.Abandon(effects);
      return Failure::kNone;
    }
  }
  ContinueOrFinish(effects);
  return Failure::kNone;
}

void LogFetcher::ContinueOrFinish(Effects& effects) {
  const Target& target = fetch_.target;
  const Place& head = target.head;
  if (draft_.last() < head.index) {
    // Duplicates and invalid entries gain their sender no time.
    if (fetch_.answer_bytes >= node_.config.ordered.fetch_bytes &&
        draft_.BytesAfter(fetch_.asked_after) >=
            node_.config.ordered.fetch_bytes) {
      fetch_.short_answers = 0;
      Request(effects);
    }
    return;
  }
  if (draft_.LastPlace() != head) {
    if (fetch_.is_guessed) return DropGuess(effects);
    fetch_.short_answers =
        kShortAnswersMax;  // The next retry changes the source.
    return;
  }
  Stop();
  // On a slow link, the next fetch would otherwise give up on its source again before the answer
  // arrives, and try all the others in turn. A skip follows a timeout, so it measures no link.
  timeout_ = fetch_.has_skipped
                 ? 0
                 : std::min(timeout_, 2 * (node_.now - fetch_.asked_at));
  patience_ /= 2;
  good_source_ = fetch_.source;
  if (target.view != node_.installed_view()) return;
  has_draft_ = false;
  if (!node_.configuration.IsVoter() && !node_.log.Has(head)) {
    bypasses_until_ = node_.now + kBypassTime;
    NoteVote();
  }
  const Index appended =
      node_.wal.TakesEntries()
          ? draft_.last()
          : std::max(node_.log.last_index(), draft_.fork.index);
  const Index committed = std::min(target.commit_index, appended);
  if (committed < target.commit_index) {
    interrupted_ = draft_;  // The next fetch resumes it.
    draft_.items.resize(committed - draft_.fork.index);
  }
  normal_case_.Merge(std::exchange(draft_, {}), committed, effects);
  // A gap remains before the buffered entries. The leader can close a small one at once.
  const NodeId leader = node_.InstalledLeader();
  const auto& votes = node_.votes.Unmatched(leader);
  if (!node_.views.is_abandoned() && node_.log.last_index() == head.index &&
      !votes.empty() && votes.back().place.index > head.index) {
    node_.Send(
        NodeSet::Of(leader),
        Ask{.view = target.view, .after = head.index, .index = head.index},
        effects, WriteDigest(head.digest));
  }
}

}  // namespace distdb::ordered
