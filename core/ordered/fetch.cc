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
Index DecidedElsewhere(const std::vector<Peer>& peers, NodeSet voters,
                       int faults) {
  std::vector<Index> decided;
  for (const NodeId voter : voters) {
    decided.push_back(peers[voter.value()].decided);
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
  fetch_ = {.view = view,
            .place = place,
            .decided = decided,
            .from = from == config_.self
                        ? NextAfter(from, configuration_.others())
                        : from,
            .number = ++asks_};
  BeginDraft(log_.commit_index());
  AskAgain(effects);
}

void Engine::BeginDraft(Index fork) {
  draft_ = {.fork = log_.chain().PlaceAt(fork),
            .items = {},
            .sessions = log_.entries().SessionsAt(fork)};
}

// Else the rest of one would be put behind what is decided, under digests that do not cover that.
void Engine::DropLostDrafts() {
  if (!draft_.has_value() && vouched_.empty()) return;
  const Place decided = log_.chain().PlaceAt(std::clamp(
      log_.commit_index(), log_.chain().base(), log_.chain().last()));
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
           (draft.fork.index < log_.chain().base() || log_.Has(draft.fork));
  };
  if (draft_.has_value() && ends_there(*draft_)) return &*draft_;
  for (Draft& draft : vouched_) {
    if (ends_there(draft)) return &draft;
  }
  return nullptr;
}

bool Engine::Holds(const Place& place) {
  return (place.index <= log_.last_index() && log_.Has(place)) ||
         DraftOf(place) != nullptr;
}

void Engine::AskAgain(Effects& effects) {
  fetch_->asked_at = now_;
  fetch_->had = draft_->last();
  fetch_->bytes = 0;
  Say(NodeSet::Of(fetch_->from),
      Ask{.view = fetch_->view,
          .number = fetch_->number,
          .after = draft_->last(),
          .index = fetch_->place.index},
      effects, WriteDigest(fetch_->place.digest));
}

void Engine::HandleAsk(NodeId from, const Message& message, Effects& effects) {
  const auto ask = ReadNumbers<Ask>(message.digest);
  if (ask.index == 0) {
    if (ask.view >= views_.installed().view) return;
    Beginning told = views_.installed();
    if (ListOf(ask.view) < configuration_.number()) {
      // First it is to know who the next ones are.
      const auto next = configuration_.history().find(ListOf(ask.view) + 1);
      if (next == configuration_.history().end()) {
        return SayVouches(NodeSet::Of(from), effects);
      }
      told = next->second;
    }
    std::string payload;
    AppendBeginning(payload, told);
    return Say(NodeSet::Of(from), Begun{told.view, told.place.index}, effects,
               std::move(payload));
  }
  if (ask.after < log_.entries().base()) {
    Say(NodeSet::Of(from), Vouch{.index = log_.entries().base()}, effects);
    SayVouches(NodeSet::Of(from), effects);
  }
  ByteReader reader(message.payload.bytes());
  const Place place{ask.index, ReadDigest(reader)};
  if (!reader.ok() || !Holds(place)) return;
  const Draft* const draft = DraftOf(place);
  // Who has all that it names gets the rest from its leader, as the others have got it.
  const bool goes_on = ask.after == ask.index &&
                       ask.after >= log_.entries().base() && IsLeading() &&
                       ask.view == views_.current() && draft == nullptr;
  const Index last = goes_on ? log_.last_index() : place.index;
  const Index fork = draft != nullptr ? draft->fork.index : last;
  size_t bytes = 0;
  // What is forgotten here was on the disks of all.
  const Index after =
      std::min(std::max(ask.after, log_.entries().base()), place.index);
  for (Index index = after + 1; index <= last && bytes < kAnswerBytes;
       ++index) {
    const Entry& entry = index <= fork ? log_.entries().At(index)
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
  if (ask.view != views_.installed().view || !log_.accepted_head().place.index)
    return;
  Say(NodeSet::Of(from),
      Seal{views_.installed().view, log_.accepted_head().place.index}, effects,
      WriteSigned(log_.accepted_head()));
}

void Engine::HandleAnswer(NodeId from, const ordered::Order& order,
                          const Message& message, Effects& effects) {
  if (!fetch_.has_value() || order.asked != fetch_->number ||
      order.index > fetch_->place.index || from != fetch_->from) {
    return;
  }
  // One may overtake another.
  if (fetch_->ahead.size() >= kAheadMax ||
      fetch_->bytes > kAnswerBytes + config_.payload_bytes_max) {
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
      fetch_->decided > 0 || (views_.certified().has_value() &&
                              views_.certified()->place == fetch_->place);
  // Else only so much is taken behind what is decided. A view may have to begin with the log of a
  // node that alone knows more to be. But f + 1 correct nodes hold that part. Or an earlier view
  // began with that log, as the node's statement proves.
  const bool is_of_line = fetch_->view == views_.installed().view;
  Index known = std::max(DecidedElsewhere(peers_, configuration_.OtherVoters(),
                                          configuration_.quorums().faults),
                         log_.commit_index());
  for (const NodeId other : configuration_.OtherVoters()) {
    const Witness* const witness = is_of_line ? nullptr : WitnessOf(other);
    if (witness == nullptr || witness->view < views_.installed().view) continue;
    known = std::max(known, witness->begun.index);
  }
  const auto is_known = [&](Index index) {
    if (index <= known || is_of_line) return index <= known;
    const Index fork = draft_->fork.index;
    return index <= fork ||
           log_.Has({index, draft_->items[index - fork - 1].digest});
  };
  const Index entries_max = UndecidedEntriesMax(configuration_.quorums());
  const size_t bytes_max =
      UndecidedMax(config_, configuration_.others().size() + 2);
  while (!ahead.empty() && ahead.begin()->first <= draft_->last() + 1) {
    if (!is_certain && !validator_.IsTimely(ahead.begin()->second)) {
      fetch_->failed = std::max(fetch_->failed, 1);
      return;
    }
    Entry entry = std::move(ahead.begin()->second);
    const bool is_next = ahead.begin()->first == draft_->last() + 1;
    ahead.erase(ahead.begin());
    const bool has_ended = draft_->items.empty()
                               ? EndsAt(draft_->fork.index)
                               : draft_->items.back().entry.ListsMembers();
    if (!is_next || has_ended ||
        !validator_.CanFollow(entry, draft_->sessions)) {
      continue;
    }
    entry.Take(draft_->sessions);
    const Digest content = ContentOf(entry);
    const Digest digest =
        Extend(*config_.digester, draft_->LastPlace().digest, content);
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
  if (is_of_line) Adopt(effects);
  fetch_.reset();
  fetch_wait_ = 0;
  const auto& its = votes_.Unmatched(LineLeader());
  const bool has_more = !its.empty() && its.back().place.index > place.index;
  if (!is_of_line || views_.is_abandoned() || !has_more ||
      log_.last_index() != place.index)
    return;
  Say(NodeSet::Of(LineLeader()),
      Ask{.view = views_.installed().view,
          .after = place.index,
          .index = place.index},
      effects, WriteDigest(place.digest));
}

void Engine::EndFetch(Effects& effects) {
  const bool is_of_line = fetch_->view == views_.installed().view;
  fetch_.reset();
  draft_.reset();
  std::erase_if(seals_, [](const Sealed& seal) { return seal.record == 0; });
  if (is_of_line) return LeaveLine(effects);
  // The leader may be correct, and others hold more of its log. Then their word begins the view.
  if (leader() != config_.self) next_log_.is_refused = true;
}

void Engine::Adopt(Effects& effects) {
  draft_->SkipTo(log_.commit_index());
  // While it came, another log may have been decided.
  if (!log_.Has(draft_->fork)) return draft_.reset();
  // What it has accepted stays, but where another log is decided. So does the log with which the
  // view began, also before it is accepted: it may have decided entries that nobody here knows of.
  const Index stays = std::max(
      log_.accepted_index(),
      log_.Has(views_.installed().place) ? views_.installed().place.index : 0);
  Index index = draft_->fork.index;
  for (Draft::Item& item : draft_->items) {
    ++index;
    if (index <= log_.last_index() && log_.Has({index, item.digest})) continue;
    if (index <= log_.last_index()) {
      if (index <= stays && index > fetch_->decided) break;
      // It has led a view that the others had left.
      if (index <= stays || IsLeading()) LeaveLine(effects);

      // Others have accepted what is void now, too.
      votes_.UncountAfter(index - 1);
      // So is what its leader has signed of that.
      std::erase_if(seals_, [index](const Sealed& seal) {
        return seal.record != 0 && seal.at.place.index >= index;
      });
      log_.Truncate(index - 1);
    }
    wal_.AppendEntry(item.entry, effects);
    item.record = wal_.appended_entries();
    log_.Append(std::move(item));
  }
  log_.Commit(std::max(log_.commit_index(), fetch_->decided));
  draft_.reset();
}

void Engine::FindWhatIsLacking(Effects& effects) {
  behind_since_ = now_;
  if (intake_.has_value()) return GoOnWithIntake(effects);
  const NodeSet lack_it = configuration_.OtherVoters().Where([&](NodeId other) {
    return PeerOf(other).forgotten > log_.last_index();
  });
  const bool is_forgotten = lack_it.size() > configuration_.quorums().faults;
  // A voter is let in anew, below. Any other node asks until the voters make a new state for it.
  if (IsStateTold() || (is_forgotten && !configuration_.IsVoter())) {
    Say(configuration_.others(), Get(), effects);
  }
  for (const NodeId other : configuration_.others()) {
    if (votes_.ViewOf(other) <=
        std::max(views_.installed().view, views_.CertifiedView()))
      continue;
    Say(NodeSet::Of(other), Ask{.view = views_.installed().view}, effects,
        WriteDigest(Digest()));
  }
  if (fetch_.has_value()) {
    const bool is_on_its_way = PeerOf(fetch_->from).way.brings() &&
                               now_ < fetch_->asked_at + kOnItsWayMax;
    if (is_on_its_way ||
        now_ < fetch_->asked_at + std::max(fetch_wait_, OwnInterval())) {
      return;
    }
    fetch_wait_ =
        std::clamp(2 * fetch_wait_, OwnInterval(), config_.resend_interval_max);
    if (draft_->last() > fetch_->had && fetch_->short_ones++ < kShortOnesMax) {
      return AskAgain(effects);
    }
    fetch_->short_ones = 0;
    if (draft_->items.empty() && !fetch_->ahead.empty()) {
      // What stands between was decided and is forgotten, though this node has not heard so.
      // If that is not true, the last digest will tell.
      const Index before = fetch_->ahead.begin()->first - 1;
      if (before >= log_.entries().base() && before <= log_.last_index()) {
        BeginDraft(before);
        if (fetch_->view == views_.installed().view) {
          const Index known =
              std::max(log_.commit_index(),
                       DecidedElsewhere(peers_, configuration_.OtherVoters(),
                                        configuration_.quorums().faults));
          fetch_->undecided = log_.entries().BytesBetween(
              std::clamp(known, log_.entries().base(), before), before);
        }
        return TakeAnswers(effects);
      }
    }
    if (++fetch_->failed > configuration_.others().size()) {
      // Perhaps nobody has it who is up. Or all have forgotten it, as this node had it once.
      // Where a later checkpoint is on offer, it only lags, and must keep its vote.
      const bool is_gone = is_forgotten && !IsStateTold();
      if (is_gone && disk_.is_admitted()) LoseDisk(effects);
      fetch_.reset();
      draft_.reset();
      views_.DropCertificate();
      std::erase_if(seals_,
                    [](const Sealed& seal) { return seal.record == 0; });
      return;
    }
    if (!fetch_->ahead.empty() || !draft_->items.empty()) {
      // Somebody has sent something else.
      BeginDraft(log_.commit_index());
      fetch_->ahead.clear();
      fetch_->undecided = 0;
      fetch_->number = ++asks_;
    }
    // Another one may have it, too.
    fetch_->from = NextAfter(fetch_->from, configuration_.others());
    // A leader that lies may have begun the view with another log there.
    if (views_.CertifiedView() == fetch_->view &&
        votes_.ViewOf(fetch_->from) == fetch_->view) {
      Say(NodeSet::Of(fetch_->from), Ask{.view = views_.installed().view},
          effects, WriteDigest(Digest()));
    }
    return AskAgain(effects);
  }
  struct Voters {
    NodeSet all;
    std::vector<Index> decided;  // How much of it, as each says.
  };
  std::map<std::pair<Index, Digest>, Voters> places;
  for (const NodeId other : configuration_.OtherVoters()) {
    if (votes_.ViewOf(other) != views_.installed().view) continue;
    for (const auto& [place, decided] : votes_.Unmatched(other)) {
      Voters& voters = places[{place.index, place.digest}];
      voters.all.Insert(other);
      voters.decided.push_back(decided);
    }
  }
  std::optional<std::pair<Place, NodeId>> accepted;  // By somebody correct.
  for (auto named = places.rbegin(); named != places.rend(); ++named) {
    const auto& [place, voters] = *named;
    const NodeSet nodes = voters.all;
    if (nodes.size() <= configuration_.quorums().faults) continue;
    const Place found{place.first, place.second};
    // While clients write without a pause, no vote is for a log that is decided to its end.
    const Index decided =
        nodes.size() >= configuration_.quorums().decides
            ? found.index
            : Largest(voters.decided, configuration_.quorums().faults + 1);
    if (decided > log_.commit_index()) {
      return Want(views_.installed().view, found, decided, *nodes.begin(),
                  effects);
    }
    if (!accepted.has_value() && found.index > log_.accepted_index()) {
      accepted = {found, *nodes.begin()};
    }
  }
  // What the leader has signed, it has.
  if (!seals_.empty() && seals_.back().at.place.index > log_.last_index()) {
    const SignedPlace& at = seals_.back().at;
    if (configuration_.notary().Verify(LineLeader(), Purpose::kOrder,
                                       views_.installed().view, at.place,
                                       at.signature)) {
      return Want(views_.installed().view, at.place, /*decided=*/0,
                  LineLeader(), effects);
    }
    seals_.pop_back();
  }
  if (accepted.has_value()) {
    Want(views_.installed().view, accepted->first, /*decided=*/0,
         accepted->second, effects);
  }
}

}  // namespace distdb::ordered
