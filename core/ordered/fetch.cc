// What this node lacks, and gets from others.
//
// It knows the digest of the log that it wants. Then it does not matter who sends the
// entries: they wait in a draft until the last digest is right. A draft of what a view is to
// begin with stands beside the own log until that view begins, also on disk.
//
// It lacks something where the leader has signed more than it has, or where f + 1 nodes have
// accepted another log than its own; so somebody correct has that. If that one does not fit
// its own and is decided, its leader has lied to it. Where others are in a later view, it asks
// how that began.
//
// What the leader orders meanwhile does not fit yet, and is dropped. So in the end it asks the
// leader for the rest, and does not wait for that. Else it would stay behind while clients write.

#include <algorithm>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/largest.h"
#include "core/ordered/engine.h"

namespace distdb::ordered {
namespace {

// What one ASK brings, at least where there is so much.
constexpr size_t kAnswerBytes = 1024 * 1024;
// And what is noted of that before it comes next.
constexpr size_t kAheadMax = 1 << 16;
// Who has a log sends all of it. Of one that sends less so often, nothing is taken.
constexpr int kShortOnesMax = 8;

// So much is decided, as somebody correct knows.
Index DecidedElsewhere(const Peers& peers, NodeSet voters, int faults) {
  std::vector<Index> decided;
  for (const NodeId voter : voters) {
    decided.push_back(peers.CommitIndexOf(voter));
  }
  return Largest(std::move(decided), faults + 1);
}

NodeId NextAfter(NodeId node, NodeSet others) {
  for (const NodeId other : others) {
    if (other > node) return other;
  }
  return *others.begin();
}

}  // namespace

void Engine::Want(ordered::View view, const Place& place, Index decided,
                  NodeId from, Effects& effects) {
  fetch_ = {
      .view = view,
      .place = place,
      .decided = decided,
      .from = from == node_.self() ? NextAfter(from, node_.others()) : from,
      .number = ++asks_};
  BeginDraft(node_.log.commit_index());
  AskAgain(effects);
}

void Engine::BeginDraft(Index fork) {
  draft_ = {.fork = node_.log.chain().PlaceAt(fork),
            .items = {},
            .sessions = node_.log.entries().SessionsAt(fork)};
}

// Else the rest of one would be put behind what is decided, under digests that do not cover that.
void Engine::DropLostDrafts() {
  if (!draft_.has_value() && vouched_.empty()) return;
  const Place decided = node_.log.chain().PlaceAt(
      std::clamp(node_.log.commit_index(), node_.log.chain().base(),
                 node_.log.chain().last()));
  std::erase_if(vouched_,
                [&](const Draft& draft) { return draft.Contradicts(decided); });
  if (!draft_.has_value() || !draft_->Contradicts(decided)) return;
  draft_.reset();
  fetch_.reset();
}

Draft* Engine::DraftOf(const Place& place) {
  // The own log may have been cut since. Then the draft goes on behind another one.
  const auto ends_there = [&](const Draft& draft) {
    return draft.LastPlace() == place &&
           (draft.fork.index < node_.log.chain().base() ||
            node_.log.Has(draft.fork));
  };
  if (draft_.has_value() && ends_there(*draft_)) return &*draft_;
  for (Draft& draft : vouched_) {
    if (ends_there(draft)) return &draft;
  }
  return nullptr;
}

bool Engine::Holds(const Place& place) {
  return (place.index <= node_.log.last_index() && node_.log.Has(place)) ||
         DraftOf(place) != nullptr;
}

void Engine::AskAgain(Effects& effects) {
  fetch_->asked_at = node_.now;
  fetch_->had = draft_->last();
  fetch_->bytes = 0;
  node_.Send(NodeSet::Of(fetch_->from),
             Ask{.view = fetch_->view,
                 .number = fetch_->number,
                 .after = draft_->last(),
                 .index = fetch_->place.index},
             effects, WriteDigest(fetch_->place.digest));
}

void Engine::HandleAsk(NodeId from, const Message& message, Effects& effects) {
  const auto ask = ReadNumbers<Ask>(message.digest);
  if (ask.index == 0) {
    if (ask.view >= node_.installed_view()) return;
    Beginning told = node_.views.installed();
    if (ListOf(ask.view) < node_.configuration.number()) {
      // First it is to know who the next ones are.
      const auto next =
          node_.configuration.history().find(ListOf(ask.view) + 1);
      if (next == node_.configuration.history().end()) {
        return SayVouches(NodeSet::Of(from), effects);
      }
      told = next->second;
    }
    std::string payload;
    AppendBeginning(payload, told);
    return node_.Send(NodeSet::Of(from), Begun{told.view, told.place.index},
                      effects, std::move(payload));
  }
  if (ask.after < node_.log.entries().base()) {
    node_.Send(NodeSet::Of(from), Vouch{.index = node_.log.entries().base()},
               effects);
    SayVouches(NodeSet::Of(from), effects);
  }
  ByteReader reader(message.payload.bytes());
  const Place place{ask.index, ReadDigest(reader)};
  if (!reader.ok() || !Holds(place)) return;
  const Draft* const draft = DraftOf(place);
  // Who has all that it names gets the rest from its leader, as the others have got it.
  const bool goes_on =
      ask.after == ask.index && ask.after >= node_.log.entries().base() &&
      node_.IsLeading() && ask.view == node_.view() && draft == nullptr;
  const Index last = goes_on ? node_.log.last_index() : place.index;
  const Index fork = draft != nullptr ? draft->fork.index : last;
  size_t bytes = 0;
  // What is forgotten here was on the disks of all.
  const Index after =
      std::min(std::max(ask.after, node_.log.entries().base()), place.index);
  for (Index index = after + 1; index <= last && bytes < kAnswerBytes;
       ++index) {
    const Entry& entry = index <= fork ? node_.log.entries().At(index)
                                       : draft->items[index - fork - 1].entry;
    bytes += entry.payload.size();
    effects.send.push_back(
        {NodeSet::Of(from),
         Tell(ordered::Order{.view = ask.view,
                             .life = entry.life,
                             .index = index,
                             .asked = goes_on ? 0 : ask.number},
              entry.instance, entry.payload)});
  }
  // With its leader's word it can be accepted.
  if (ask.view != node_.installed_view() ||
      !node_.log.accepted_head().place.index)
    return;
  node_.Send(
      NodeSet::Of(from),
      Seal{node_.installed_view(), node_.log.accepted_head().place.index},
      effects, WriteSigned(node_.log.accepted_head()));
}

void Engine::HandleAnswer(NodeId from, const ordered::Order& order,
                          const Message& message, Effects& effects) {
  if (!fetch_.has_value() || order.asked != fetch_->number ||
      order.index > fetch_->place.index || from != fetch_->from) {
    return;
  }
  // One may overtake another.
  if (fetch_->ahead.size() >= kAheadMax ||
      fetch_->bytes > kAnswerBytes + node_.config.payload_bytes_max) {
    return;
  }
  fetch_->ahead.emplace(order.index, Entry{.term = 0,
                                           .life = order.life,
                                           .instance = message.instance,
                                           .payload = message.payload});
  fetch_->bytes += message.payload.size();
  TakeAnswers(effects);
}

void Engine::TakeAnswers(Effects& effects) {
  std::map<Index, Entry>& ahead = fetch_->ahead;
  // Where f + 1 nodes have accepted the log, a correct one has checked its times.
  const bool is_certain =
      fetch_->decided > 0 || (node_.views.certified().has_value() &&
                              node_.views.certified()->place == fetch_->place);
  // Else only so much is taken behind what is decided. A view may have to begin with the log of a
  // node that alone knows more to be. But f + 1 correct nodes hold that part. Or an earlier view
  // began with that log, as the node's statement proves.
  const bool is_of_line = fetch_->view == node_.installed_view();
  Index known = std::max(DecidedElsewhere(node_.peers, node_.OtherVoters(),
                                          node_.quorums().faults),
                         node_.log.commit_index());
  for (const NodeId other : node_.OtherVoters()) {
    const Witness* const witness =
        is_of_line ? nullptr : view_changes_.WitnessOf(other);
    if (witness == nullptr || witness->view < node_.installed_view()) continue;
    known = std::max(known, witness->begun.index);
  }
  const auto is_known = [&](Index index) {
    if (index <= known || is_of_line) return index <= known;
    const Index fork = draft_->fork.index;
    return index <= fork ||
           node_.log.Has({index, draft_->items[index - fork - 1].digest});
  };
  const Index entries_max = UncommittedEntriesMax(node_.quorums());
  const size_t bytes_max =
      UncommittedBytesMax(node_.config, node_.others().size() + 2);
  while (!ahead.empty() && ahead.begin()->first <= draft_->last() + 1) {
    if (!is_certain && !node_.validator.IsTimely(ahead.begin()->second)) {
      fetch_->failed = std::max(fetch_->failed, 1);
      return;
    }
    Entry entry = std::move(ahead.begin()->second);
    const bool is_next = ahead.begin()->first == draft_->last() + 1;
    ahead.erase(ahead.begin());
    const bool has_ended = draft_->items.empty()
                               ? node_.ConfigurationEndsAt(draft_->fork.index)
                               : draft_->items.back().entry.ListsMembers();
    if (!is_next || has_ended ||
        !node_.validator.CanFollow(entry, draft_->sessions)) {
      continue;
    }
    entry.Take(draft_->sessions);
    const Digest content =
        node_.config.digester->Compute(entry.instance, entry.payload.bytes());
    const Digest digest =
        Extend(*node_.config.digester, draft_->LastPlace().digest, content);
    const size_t bytes = entry.payload.size();
    draft_->items.push_back(
        {.entry = std::move(entry), .content = content, .digest = digest});
    const Index last = draft_->last();
    if (is_certain || is_known(last)) continue;
    fetch_->undecided += bytes;
    if (fetch_->undecided > bytes_max ||
        (last > entries_max && !is_known(last - entries_max))) {
      return EndFetch(effects);
    }
  }
  if (draft_->last() < fetch_->place.index) {
    // What comes twice, or does not fit, gains its sender no time.
    if (fetch_->bytes < kAnswerBytes ||
        draft_->BytesAfter(fetch_->had) < kAnswerBytes) {
      return;
    }
    fetch_->short_ones = 0;
    return AskAgain(effects);
  }
  if (draft_->LastPlace() != fetch_->place) {
    // Somebody has sent something else.
    fetch_->short_ones = kShortOnesMax;
    return;
  }
  const Place place = fetch_->place;
  if (is_of_line)
    normal_case_.Merge(*std::exchange(draft_, std::nullopt), fetch_->decided,
                       effects);
  fetch_.reset();
  fetch_wait_ = 0;
  const auto& its = node_.votes.Unmatched(node_.InstalledLeader());
  const bool has_more = !its.empty() && its.back().place.index > place.index;
  if (!is_of_line || node_.views.is_abandoned() || !has_more ||
      node_.log.last_index() != place.index)
    return;
  node_.Send(NodeSet::Of(node_.InstalledLeader()),
             Ask{.view = node_.installed_view(),
                 .after = place.index,
                 .index = place.index},
             effects, WriteDigest(place.digest));
}

void Engine::EndFetch(Effects& effects) {
  const bool is_of_line = fetch_->view == node_.installed_view();
  fetch_.reset();
  draft_.reset();
  normal_case_.DropUnmatchedSeals();
  if (is_of_line) return monitor_.Abandon(effects);
  // The leader may be correct, and others hold more of its log. Then their word begins the view.
  if (node_.leader() != node_.self()) next_log_.is_refused = true;
}

void Engine::FindWhatIsLacking(Effects& effects) {
  behind_since_ = node_.now;
  if (transfer_.IsActive()) return transfer_.Retry(effects);
  const bool is_forgotten = attestations_.AreNeededEntriesCompacted();
  // A voter is let in anew, below. Any other node asks until the voters make a new state for it.
  if (attestations_.IsAnyAhead() ||
      (is_forgotten && !node_.configuration.IsVoter())) {
    node_.Send(node_.others(), Get(), effects);
  }
  for (const NodeId other : node_.others()) {
    if (node_.votes.ViewOf(other) <=
        std::max(node_.installed_view(), node_.views.CertifiedView()))
      continue;
    node_.Send(NodeSet::Of(other), Ask{.view = node_.installed_view()}, effects,
               WriteDigest(Digest()));
  }
  if (fetch_.has_value()) {
    const bool is_on_its_way = node_.peers.WayTo(fetch_->from).brings() &&
                               node_.now < fetch_->asked_at + kOnItsWayMax;
    if (is_on_its_way ||
        node_.now <
            fetch_->asked_at + std::max(fetch_wait_, node_.RetryInterval())) {
      return;
    }
    fetch_wait_ = std::clamp(2 * fetch_wait_, node_.RetryInterval(),
                             node_.config.resend_interval_max);
    if (draft_->last() > fetch_->had && fetch_->short_ones++ < kShortOnesMax) {
      return AskAgain(effects);
    }
    fetch_->short_ones = 0;
    if (draft_->items.empty() && !fetch_->ahead.empty()) {
      // What stands between was decided and is forgotten, though this node has not heard so.
      // If that is not true, the last digest will tell.
      const Index before = fetch_->ahead.begin()->first - 1;
      if (before >= node_.log.entries().base() &&
          before <= node_.log.last_index()) {
        BeginDraft(before);
        if (fetch_->view == node_.installed_view()) {
          const Index known =
              std::max(node_.log.commit_index(),
                       DecidedElsewhere(node_.peers, node_.OtherVoters(),
                                        node_.quorums().faults));
          fetch_->undecided = node_.log.entries().BytesBetween(
              std::clamp(known, node_.log.entries().base(), before), before);
        }
        return TakeAnswers(effects);
      }
    }
    if (++fetch_->failed > node_.others().size()) {
      // Perhaps nobody has it who is up. Or all have forgotten it, as this node had it once.
      // Where a later checkpoint is on offer, it only lags, and must keep its vote.
      const bool is_gone = is_forgotten && !attestations_.IsAnyAhead();
      if (is_gone && node_.disk.is_admitted()) readmission_.Revoke(effects);
      fetch_.reset();
      draft_.reset();
      node_.views.DropCertificate();
      normal_case_.DropUnmatchedSeals();
      return;
    }
    if (!fetch_->ahead.empty() || !draft_->items.empty()) {
      // Somebody has sent something else.
      BeginDraft(node_.log.commit_index());
      fetch_->ahead.clear();
      fetch_->undecided = 0;
      fetch_->number = ++asks_;
    }
    // Another one may have it, too.
    fetch_->from = NextAfter(fetch_->from, node_.others());
    // A leader that lies may have begun the view with another log there.
    if (node_.views.CertifiedView() == fetch_->view &&
        node_.votes.ViewOf(fetch_->from) == fetch_->view) {
      node_.Send(NodeSet::Of(fetch_->from), Ask{.view = node_.installed_view()},
                 effects, WriteDigest(Digest()));
    }
    return AskAgain(effects);
  }
  struct Voters {
    NodeSet all;
    std::vector<Index> decided;  // How much of it, as each says.
  };
  std::map<std::pair<Index, Digest>, Voters> places;
  for (const NodeId other : node_.OtherVoters()) {
    if (node_.votes.ViewOf(other) != node_.installed_view()) continue;
    for (const auto& [place, decided] : node_.votes.Unmatched(other)) {
      Voters& voters = places[{place.index, place.digest}];
      voters.all.Insert(other);
      voters.decided.push_back(decided);
    }
  }
  std::optional<std::pair<Place, NodeId>> accepted;  // By somebody correct.
  for (auto named = places.rbegin(); named != places.rend(); ++named) {
    const auto& [place, voters] = *named;
    const NodeSet nodes = voters.all;
    if (nodes.size() <= node_.quorums().faults) continue;
    const Place found{place.first, place.second};
    // While clients write without a pause, no vote is for a log that is decided to its end.
    const Index decided =
        nodes.size() >= node_.quorums().decides
            ? found.index
            : Largest(voters.decided, node_.quorums().faults + 1);
    if (decided > node_.log.commit_index()) {
      return Want(node_.installed_view(), found, decided, *nodes.begin(),
                  effects);
    }
    if (!accepted.has_value() && found.index > node_.log.accepted_index()) {
      accepted = {found, *nodes.begin()};
    }
  }
  // What the leader has signed, it has.
  if (const auto head = normal_case_.VerifyMissingHead()) {
    return Want(node_.installed_view(), *head, /*decided=*/0,
                node_.InstalledLeader(), effects);
  }
  if (accepted.has_value()) {
    Want(node_.installed_view(), accepted->first, /*decided=*/0,
         accepted->second, effects);
  }
}

}  // namespace distdb::ordered
