// When a leader is given up, and how the next one begins.
//
//   GIVE_UP of most ──► LEFT, with what each has accepted ──► the next leader: CHOICE
//                                                               │
//   everybody goes on from there  ◄── f + 1 SAFE ◄── who has counted, too
//
// GIVE_UP promises nothing, and can be taken back. LEFT is the last word on earlier views: it
// waits until that is on disk. A view begins with a log in which nothing is missing that can
// have been decided (choice.h), and for which f + 1 nodes vouch. So one of them is correct,
// and has that log on its disk.
//
// A node gives up a leader whose link closes, that has lied, is slow (pace.h) or lets the time
// stand (times.h), or under which something waits longer than its patience. That grows with each
// view that is too slow, so that all correct nodes meet in one. Those that give up, or are in a
// later view, take others along as soon as they are too many to be liars.
//
// The operator may want another leader. Each node that is told so gives up one leader after the
// other, until it is that node's turn. No member can ask this of the others. Patience that
// has grown under earlier leaders shrinks again.
//
// Who has started again leads no view that an earlier process may have led: it does not know
// what that one has signed.

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/largest.h"
#include "core/ordered/engine.h"

namespace distdb::ordered {
namespace {

constexpr Duration kPatienceMax = 60 * kSecond;
// A commit may take so many of this node's syncs, up to so many election timeouts.
constexpr int kSyncsAllowed = 4;
constexpr int kSlowDiskMax = 30;
constexpr size_t kVouchedMax = 4;
// A node keeps the operator's wish for so many time-outs. Meanwhile the others are told.
constexpr int kHeirTimeOuts = 4;
// That wish leaves it patience for so many round trips and syncs.
constexpr int kUsualTimesMin = 8;

// Those of later members begin with what is decided.
bool IsAhead(const Peer& peer, View view) {
  return peer.view > view && ListOf(peer.view) == ListOf(view);
}

// Two nodes may have been told different logs, and neither of them knows. Here that is seen.
void ConvictLeader(const Config& config, const Quorums& quorums,
                   absl::Span<const Witness> witnesses, Effects& effects) {
  const std::optional<TwoLogs> lie = FindTwoLogs(witnesses);
  if (!lie.has_value()) return;
  const NodeId leader = quorums.LeaderOf(lie->view);
  effects.faults.push_back({.node = leader,
                            .kind = FaultKind::kConflictingSend,
                            .instance = {config.epoch, leader, Seq(lie->index)},
                            .first = lie->first,
                            .second = lie->second});
}

}  // namespace

Duration Engine::Patience() const {
  const Duration least = config_.raft.election_timeout;
  return std::min(least << wait_.vain, std::max(least, kPatienceMax));
}

Time Engine::ImpatientAt() const {
  if (!wait_.is_on) return kNever;
  // In a view that has not begun, nobody gets a place.
  Time left_out = views_.IsNormal() ? LeftOutSince() : kNever;
  for (const auto& [origin, plea] : pleas_) {
    // Its origin has waited for half of its patience before.
    const Time since = plea.since + -config_.raft.election_timeout / 2;
    if (views_.IsNormal()) left_out = std::min(left_out, since);
  }
  const Time since = std::min(wait_.since, std::max(left_out, wait_.begun_at));
  // Where disks are slow, a view change only adds to the delay. But a node whose
  // own disk hangs must still help to depose a faulty leader.
  return since +
         std::max(Patience(),
                  std::min(kSyncsAllowed * pace_.SyncAt(now_),
                           kSlowDiskMax * config_.raft.election_timeout));
}

bool Engine::Waits() const {
  if (views_.IsNormal()) {
    return proposals_.IsWaiting() || !pleas_.empty() ||
           log_.last_index() > log_.commit_index();
  }
  // The next leader can begin once enough have left the last one.
  int with_it = 1;
  for (const NodeId other : configuration_.OtherVoters()) {
    if (PeerOf(other).view >= views_.current()) ++with_it;
  }
  return with_it >= configuration_.quorums().most;
}

Duration Engine::UsualTime(NodeId leader) const {
  // The leader may make its own round trips long, and so may f − 1 others.
  std::array<Duration, kNodesMax> trips{};
  size_t count = 0;
  for (const NodeId other : configuration_.OtherVoters().Without(leader)) {
    trips[count++] = PeerOf(other).way.round_trip();
  }
  const auto usual =
      trips.begin() + std::max(configuration_.quorums().faults - 1, 0);
  std::sort(trips.begin(), trips.begin() + count, std::greater<>());
  return *usual + pace_.sync();
}

void Engine::GiveUpLeader(Effects& effects) {
  if (gave_up_ == views_.current() || configuration_.OtherVoters().empty() ||
      !TakesPart())
    return;
  gave_up_ = views_.current();
  Say(configuration_.others(), GiveUp{views_.current()}, effects);
}

void Engine::HandleLetLead(NodeId node, Effects& effects) {
  if (!configuration_.quorums().voters.Contains(node)) return;
  heir_ = {node, now_ + kHeirTimeOuts * config_.raft.election_timeout};
  // Otherwise a liar could stall writes twice as long each time that it is
  // chosen. What slow links and disks call for stays.
  while (views_.IsNormal() && wait_.vain > 0 &&
         Patience() / 2 >= kUsualTimesMin * UsualTime(node)) {
    --wait_.vain;
  }
  GoOn(effects);
}

void Engine::MaybeTakeBack(Effects& effects) {
  const bool is_there =
      leader() == config_.self ? IsLeading() : PeerOf(leader()).up;
  if (gave_up_ != views_.current() || !is_there || views_.is_abandoned() ||
      next_log_.is_refused || views_.current() <= over_ || now_ < heir_.until ||
      Waits() || pace_.IsSlow(now_) ||
      (views_.IsNormal() && now_ >= times_.OverdueAt(wait_.begun_at))) {
    return;
  }
  gave_up_ = 0;
  Say(configuration_.others(), GiveUp{0}, effects);
}

void Engine::HandleGiveUp(NodeId from, const GiveUp& said) {
  PeerOf(from).gives_up = said.view;
}

void Engine::MaybeLeave(Effects& effects) {
  if (!TakesPart()) return;
  const auto leaves = [this](NodeId other) {
    return PeerOf(other).gives_up == views_.current() ||
           IsAhead(PeerOf(other), views_.current());
  };
  const int others = configuration_.OtherVoters().Where(leaves).size();
  // A liar may vote for some nodes alone. These are content, and the others need them to leave.
  // That is not taken back: two nodes could follow each other to and fro.
  if (configuration_.quorums().faults > 0 &&
      others > configuration_.quorums().faults)
    over_ = views_.current();
  if (heir_.node == leader() ||
      !configuration_.quorums().voters.Contains(heir_.node)) {
    heir_ = Heir();
  }
  if (views_.current() <= over_ || now_ < heir_.until) GiveUpLeader(effects);
  const int leave = others + (gave_up_ == views_.current() ? 1 : 0);
  if (leave >= configuration_.quorums().most)
    Enter(views_.current() + 1, effects);
  std::vector<ordered::View> later;
  for (const NodeId other : configuration_.OtherVoters()) {
    if (IsAhead(PeerOf(other), views_.current()))
      later.push_back(PeerOf(other).view);
  }
  const ordered::View told =
      Largest(std::move(later), configuration_.quorums().faults + 1);
  if (told > views_.current()) Enter(told, effects);
}

std::string Engine::MyStatement() const {
  const Index base = std::max(log_.commit_index(), log_.chain().base());
  Statement statement{.disk = disk_.generation(),
                      .begun = views_.installed(),
                      .base = log_.chain().PlaceAt(base),
                      .order = log_.accepted_head(),
                      .contents = {},
                      .locked = lock_.up_to};  // On its way to the disk, too.
  for (Index index = base + 1; index <= log_.accepted_index(); ++index) {
    statement.contents.push_back(log_.chain().ContentAt(index));
  }
  return WriteStatement(configuration_.notary(), views_.current(), statement);
}

void Engine::Enter(ordered::View view, Effects& effects) {
  views_.Enter(view);
  wait_.since = now_;
  next_log_ = NextLog();
  draft_.reset();
  fetch_.reset();
  fetch_wait_ = 0;
  wal_.AppendView(disk_.Recorded(), effects);
  next_log_.statement = MyStatement();
  if (!configuration_.others().empty()) {
    effects.send_after_persist.push_back(
        {configuration_.others(),
         Tell(Left{views_.current()}, Self(), Payload(next_log_.statement))});
  }
  const bool has_led = leader() == config_.self && !views_.MayLead();
  if (heir_.node == leader()) heir_ = Heir();
  if (has_led || now_ < heir_.until ||
      (leader() != config_.self && !PeerOf(leader()).up)) {
    GiveUpLeader(effects);
  }
}

void Engine::HandleLeft(NodeId from, const Message& message) {
  const auto left = ReadNumbers<Left>(message.digest);
  Peer& peer = PeerOf(from);
  peer.has_spoken =
      peer.has_spoken || configuration_.quorums().voters.Contains(from);
  if (left.view <= peer.view) return;
  peer.view = left.view;
  peer.statement = message.payload;
  peer.witness.reset();
  peer.is_read = false;
}

const Witness* Engine::WitnessOf(NodeId node) {
  Peer& peer = PeerOf(node);
  if (peer.view != views_.current()) return nullptr;
  if (!peer.is_read) {
    peer.witness = ReadStatement(configuration_.notary(), node,
                                 views_.current(), peer.statement.bytes());
    peer.is_read = true;
  }
  return peer.witness.has_value() ? &*peer.witness : nullptr;
}

// --- The next leader ---

Line Engine::LineTo(const Place& place) {
  // In a draft stands what comes behind its fork.
  const Draft* const draft = DraftOf(place);
  const Index fork = draft != nullptr ? draft->fork.index : place.index;
  return {.forgotten = log_.chain().base(),
          .at = [this, draft, place, fork](Index index) -> const Digest* {
            if (index > place.index) return nullptr;
            if (index <= fork) return log_.chain().At(index);
            return &draft->items[index - fork - 1].digest;
          },
          .disk = [sessions = draft != nullptr
                                  ? draft->sessions
                                  : log_.entries().SessionsAt(place.index)](
                      NodeId node) { return sessions[node.value()].disk; }};
}

void Engine::MaybeChoose(Effects& effects) {
  const bool may_choose = !views_.IsNormal() && leader() == config_.self &&
                          TakesPart() && views_.MayLead() &&
                          wal_.IsViewDurable();
  const bool is_fetching =
      fetch_.has_value() && fetch_->view == views_.current();
  const bool is_patient = now_ < wait_.since + Patience() / 4;
  // Who lies may have shown a log that nobody can get, or send it slowly.
  const bool is_coming = is_fetching && fetch_->failed == 0 && is_patient;
  if (!may_choose || next_log_.chosen.has_value() || is_coming ||
      views_.CertifiedView() >= views_.current()) {
    return;
  }
  Peer& self = PeerOf(config_.self);
  if (self.view != views_.current()) {
    self.view = views_.current();
    self.statement = Payload(next_log_.statement);
    self.is_read = false;
  }
  std::vector<Witness> witnesses;
  for (const NodeId node : configuration_.quorums().voters) {
    const Witness* const witness = WitnessOf(node);
    if (witness != nullptr) witnesses.push_back(*witness);
  }
  // So many are needed whatever they say.
  const int doubt =
      configuration_.quorums().nodes - static_cast<int>(witnesses.size());
  if (doubt + configuration_.quorums().faults - 1 >=
      configuration_.quorums().decides)
    return;
  // The state of a later view may have replaced the log with which its own began.
  const Index own =
      std::min(std::max(log_.commit_index(), views_.installed().place.index),
               log_.chain().last());
  std::vector<std::pair<Place, NodeId>> places = {
      {log_.chain().PlaceAt(own), config_.self}};
  for (const Witness& witness : witnesses) {
    places.emplace_back(witness.LastPlace(), witness.node);
    places.emplace_back(witness.begun, witness.node);
  }
  // The others would not fetch that (fetch.cc). If it has to be so long, a later leader holds it.
  std::erase_if(places, [this](const auto& shown) {
    const Place& place = shown.first;
    if (log_.Has(place)) return false;
    const Draft* const draft = DraftOf(place);
    return place.index > log_.commit_index() +
                             UndecidedEntriesMax(configuration_.quorums()) ||
           (draft != nullptr &&
            draft->BytesAfter(log_.commit_index()) >
                UndecidedMax(config_, configuration_.others().size() + 2));
  });
  const auto is_false = [this](const Place& place) {
    return absl::c_linear_search(next_log_.false_ones, place);
  };
  // The longest one that is here, so that writes need not come again.
  std::stable_sort(places.begin(), places.end(),
                   [](const auto& a, const auto& b) {
                     return a.first.index > b.first.index;
                   });
  // Others may know that who speaks of what is forgotten here lies. To begin with, it waits
  // for more words, and does without those.
  for (const auto& [place, node] : places) {
    if (place.index < log_.commit_index() || is_false(place) || !Holds(place))
      continue;
    Line line = LineTo(place);
    if (is_patient) line.verifiable = log_.chain().base();
    const std::vector<Witness> enough =
        FindEnough(configuration_.quorums(), witnesses, line);
    if (enough.empty()) continue;
    if (!IsAllSigned(place)) {
      next_log_.false_ones.push_back(place);
      continue;
    }
    ConvictLeader(config_, configuration_.quorums(), witnesses, effects);
    return Choose(place, enough, effects);
  }
  if (is_fetching) return;
  const size_t known = 2 * witnesses.size() + (is_patient ? 0 : 1);
  if (std::exchange(next_log_.known, known) != known) next_log_.fetched.clear();
  // Else one that another node has, by what it shows.
  for (const auto& [place, node] : places) {
    const auto shown = std::find_if(
        witnesses.begin(), witnesses.end(),
        [&, node = node](const Witness& each) { return each.node == node; });
    if (shown == witnesses.end() || place != shown->LastPlace() ||
        is_false(place) || Holds(place) ||
        absl::c_linear_search(next_log_.fetched, place)) {
      continue;
    }
    const Line line{.forgotten = log_.chain().base(),
                    .at = [&, end = place.index](Index index) -> const Digest* {
                      if (index > end) return nullptr;
                      if (index == shown->base.index)
                        return &shown->base.digest;
                      if (index < shown->base.index)
                        return log_.chain().At(index);
                      return &shown->accepted[index - shown->base.index - 1];
                    },
                    // What it lets in is seen once it is here.
                    .disk =
                        [&](NodeId origin) {
                          return log_.entries().SessionOf(origin).disk;
                        }};
    if (!FindEnough(configuration_.quorums(), witnesses, line).empty()) {
      next_log_.fetched.push_back(place);
      return Want(views_.current(), place, /*decided=*/0, node, effects);
    }
  }
}

// Nobody correct has accepted an entry in the name of somebody else.
bool Engine::IsAllSigned(const Place& place) {
  const Draft* const draft = DraftOf(place);
  const Index own = draft != nullptr ? draft->fork.index : place.index;
  return log_.VerifyUpTo(own, validator_) &&
         (draft == nullptr ||
          std::all_of(draft->items.begin(), draft->items.end(),
                      [&](const Draft::Item& item) {
                        return validator_.IsSigned(item.entry);
                      }));
}

void Engine::Choose(const Place& place, absl::Span<const Witness> witnesses,
                    Effects& effects) {
  std::string payload =
      WriteSigned({place, configuration_.notary().Sign(
                              Purpose::kOrder, views_.current(), place)});
  for (const Witness& witness : witnesses) {
    const Payload& statement = PeerOf(witness.node).statement;
    AppendNumbers(payload, static_cast<uint8_t>(witness.node.value()),
                  static_cast<uint32_t>(statement.size()));
    absl::StrAppend(&payload, statement.bytes());
  }
  const Message choice = Tell(Choice{views_.current(), place.index}, Self(),
                              Payload(std::move(payload)));
  PeerOf(config_.self).choice = choice;
  if (!configuration_.others().empty())
    effects.send.push_back({configuration_.others(), choice});
  SaySafe(place, effects);
}

// --- The others ---

void Engine::HandleChoice(NodeId from, const Message& message) {
  const auto choice = ReadNumbers<Choice>(message.digest);
  if (ListOf(choice.view) != configuration_.number() ||
      from != configuration_.quorums().LeaderOf(choice.view) ||
      choice.view < views_.current()) {
    return;
  }
  PeerOf(from).choice = message;
}

void Engine::MaybeJudge(Effects& effects) {
  const Message* const choice = PeerOf(leader()).ChoiceFor(views_.current());
  if (!TakesPart() || views_.IsNormal() ||
      views_.CertifiedView() >= views_.current() || choice == nullptr ||
      next_log_.chosen.has_value() || leader() == config_.self ||
      gave_up_ == views_.current() || next_log_.is_refused) {
    return;
  }
  ByteReader reader(choice->payload.bytes());
  const Place place{ReadNumbers<Choice>(choice->digest).index,
                    ReadDigest(reader)};
  if (!Holds(place)) {
    // For an earlier view it may be asking a liar for the same.
    if (fetch_.has_value() && fetch_->place == place &&
        fetch_->view == views_.current()) {
      return;
    }
    return Want(views_.current(), place, /*decided=*/0, leader(), effects);
  }
  if (IsTrueChoice(place, reader, effects)) return SaySafe(place, effects);
  next_log_.is_refused = true;
  GiveUpLeader(effects);
}

bool Engine::IsTrueChoice(const Place& place, ByteReader& reader,
                          Effects& effects) {
  if (!configuration_.notary().Verify(leader(), Purpose::kOrder,
                                      views_.current(), place,
                                      ReadSignature(reader))) {
    return false;
  }
  std::vector<Witness> witnesses;
  NodeSet nodes;
  while (reader.ok() && reader.remaining() > 0) {
    const NodeId node(reader.ReadU8());
    const absl::string_view bytes = reader.ReadBytes(reader.ReadU32());
    if (!reader.ok() || node.value() >= static_cast<uint32_t>(config_.nodes) ||
        !configuration_.quorums().voters.Contains(node) ||
        nodes.Contains(node)) {
      return false;
    }
    nodes.Insert(node);
    const std::optional<Witness> witness =
        ReadStatement(configuration_.notary(), node, views_.current(), bytes);
    if (!witness.has_value()) return false;
    witnesses.push_back(*witness);
  }
  ConvictLeader(config_, configuration_.quorums(), witnesses, effects);
  return reader.ok() && place.index >= log_.commit_index() &&
         IsSafe(configuration_.quorums(), witnesses, LineTo(place)) &&
         IsAllSigned(place);
}

void Engine::SaySafe(const Place& place, Effects& effects) {
  next_log_.chosen = place;
  PeerOf(config_.self).safe_in = views_.current();
  // It follows no earlier one any more.
  if (views_.certified().has_value() &&
      views_.certified()->view < views_.current())
    views_.DropCertificate();
  // By its word the view may begin, and nobody else have that log.
  if (draft_.has_value() && draft_->LastPlace() == place) {
    if (vouched_.size() == kVouchedMax) vouched_.pop_front();
    vouched_.push_back(*std::exchange(draft_, std::nullopt));
    fetch_.reset();
  }
  if (Draft* const draft = DraftOf(place))
    wal_.AppendDraft(*draft, views_.current(), effects);
  next_log_.safe = {place, configuration_.notary().Sign(
                               Purpose::kSafe, views_.current(), place)};
  next_log_.safe_needs = wal_.appended_entries();
  if (configuration_.others().empty()) return;
  effects.send_after_persist.push_back(
      {configuration_.others(),
       Tell(Safe{views_.current(), place.index}, Self(),
            Payload(WriteSigned(*next_log_.safe)))});
}

void Engine::HandleSafe(NodeId from, const Message& message, Effects& effects) {
  const auto safe = ReadNumbers<Safe>(message.digest);
  if (safe.view == FirstViewOf(configuration_.number() + 1)) {
    ByteReader end(message.payload.bytes());
    return HearOfEnd(from, ReadSigned(safe.index, end), effects);
  }
  Peer& peer = PeerOf(from);
  if (safe.view <= peer.safe_in ||
      ListOf(safe.view) != configuration_.number() ||
      !configuration_.quorums().voters.Contains(from)) {
    return;
  }
  ByteReader reader(message.payload.bytes());
  peer.safe_in = safe.view;
  peer.safe = ReadSigned(safe.index, reader);
  peer.is_safe_true = reader.ok() && configuration_.notary().Verify(
                                         from, Purpose::kSafe, safe.view,
                                         peer.safe.place, peer.safe.signature);
}

void Engine::HandleBegun(NodeId from, const Message& message,
                         Effects& effects) {
  ByteReader reader(message.payload.bytes());
  const std::optional<Beginning> begun = ReadBeginning(reader, config_.nodes);
  if (!begun.has_value() || reader.remaining() > 0) return Blame(from, effects);
  if (begun->view == FirstViewOf(configuration_.number() + 1)) {
    PeerOf(from).next_told = begun->place;
    if (!ProvesNextMembers(*begun)) return;
    return HearOfNextMembers(*begun, from, effects);
  }
  // A view may have two first logs, of which one is lost. Each node that is asked for one in its
  // turn may name the other.
  const bool is_other = views_.certified().has_value() &&
                        views_.certified()->view == begun->view &&
                        views_.certified()->place != begun->place &&
                        fetch_.has_value() &&
                        fetch_->place == views_.certified()->place &&
                        fetch_->from == from && fetch_->failed > 0;
  // Also one that has left it follows it, but for its votes, until it has vouched for the
  // log of the next one.
  if (begun->view < PeerOf(config_.self).safe_in ||
      begun->view <= views_.installed().view ||
      (views_.CertifiedView() >= begun->view && !is_other) ||
      !begun->IsProven(configuration_.notary())) {
    return;
  }
  views_.Certify(*begun);
  if (is_other) Want(begun->view, begun->place, /*decided=*/0, from, effects);
}

void Engine::MaybeBegin(Effects& effects) {
  if (!views_.certified().has_value() && !views_.IsNormal()) {
    for (const NodeId node : configuration_.OtherVoters()) {
      const Peer& peer = PeerOf(node);
      if (peer.safe_in != views_.current() || !peer.is_safe_true) continue;
      Beginning begun{
          .view = views_.current(), .place = peer.safe.place, .safes = {}};
      const bool is_durable = wal_.durable_entries() >= next_log_.safe_needs;
      if (next_log_.safe.has_value() && is_durable &&
          next_log_.safe->place == begun.place) {
        begun.safes.emplace_back(config_.self, next_log_.safe->signature);
      }
      for (const NodeId other : configuration_.OtherVoters()) {
        const Peer& each = PeerOf(other);
        if (each.safe_in == views_.current() && each.is_safe_true &&
            each.safe.place == begun.place &&
            static_cast<int>(begun.safes.size()) <=
                configuration_.quorums().faults) {
          begun.safes.emplace_back(other, each.safe.signature);
        }
      }
      if (static_cast<int>(begun.safes.size()) <=
          configuration_.quorums().faults)
        continue;
      views_.Certify(std::move(begun));
      break;
    }
  }
  if (!views_.certified().has_value()) return;
  // What this node knows to be decided, by the state that others have sent, has the log with
  // which the view began.
  if (Holds(views_.certified()->place) ||
      views_.certified()->place.index <= log_.commit_index()) {
    return Begin(*views_.certified(), effects);
  }
  // To follow an earlier view is less urgent than to begin this one.
  const bool is_urgent = views_.certified()->view >= views_.current() &&
                         fetch_.has_value() &&
                         (fetch_->place != views_.certified()->place ||
                          fetch_->view != views_.certified()->view);
  if (fetch_.has_value() && !is_urgent) return;
  // Who vouches for it has it. But a liar may name itself first, and then send nothing.
  const NodeId its_leader =
      configuration_.quorums().LeaderOf(views_.certified()->view);
  Want(views_.certified()->view, views_.certified()->place, /*decided=*/0,
       PeerOf(its_leader).up ? its_leader
                             : views_.certified()->safes.front().first,
       effects);
}

void Engine::Begin(Beginning begun, Effects& effects) {
  Draft* const draft = DraftOf(begun.place);
  if (draft != nullptr && begun.place.index > log_.commit_index()) {
    wal_.AppendDraft(*draft, begun.view, effects);
  }
  const Index end = std::max(begun.place.index, log_.commit_index());

  // With what the first view of a list begins is decided.
  const bool is_mine =
      configuration_.quorums().LeaderOf(begun.view) == config_.self &&
      begun.view == views_.current() &&
      (begun.view == configuration_.first_view().view ||
       next_log_.chosen == begun.place) &&
      views_.MayLead();
  views_.Install(std::move(begun));
  const uint64_t record = wal_.AppendInstalledView(effects);
  // Nobody has written that it came to the first view of a list. And none is led twice.
  if (views_.installed().view == configuration_.first_view().view &&
      disk_.is_admitted()) {
    wal_.AppendView(disk_.Recorded(), effects);
  }
  if (is_mine) views_.Lead();
  if (draft != nullptr && views_.installed().place.index > log_.commit_index())
    log_.Replace(std::move(*draft), wal_.durable_entries());
  log_.StartView(views_.installed().place.index);
  sealed_ = end;
  lock_.up_to = 0;

  if (views_.IsNormal()) next_log_.is_refused = false;
  early_.clear();
  seals_.clear();
  seals_.push_back({.at = {views_.installed().place, {}},
                    .record = record,
                    .is_true = true});
  draft_.reset();
  vouched_.clear();
  fetch_.reset();
  wait_.since = wait_.begun_at = now_;
  pace_.NoteNewLeader(now_);
  again_wait_ = config_.resend_interval;
  if (views_.IsNormal() && gave_up_ != 0) {
    Say(configuration_.others(), GiveUp{0}, effects);
    gave_up_ = 0;
  }
  votes_.StartView(views_.installed().view);
  for (Peer& peer : peers_) {
    if (peer.ChoiceFor(views_.current()) == nullptr || views_.IsNormal())
      peer.choice.reset();
  }
  proposals_.SetRetryInterval(OwnInterval());
  MaybeJoin(effects);
  HandOverAll(/*to_all=*/false, effects);
}

}  // namespace distdb::ordered
