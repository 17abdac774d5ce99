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
// other, until it is that node's turn. No member can ask this of the others. monitor_.Timeout that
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

void Engine::HandleLetLead(NodeId node, Effects& effects) {
  if (!node_.quorums().voters.Contains(node)) return;
  monitor_.TransferLeadership(node);
  GoOn(effects);
}

void Engine::MaybeLeave(Effects& effects) {
  if (!node_.CanVote()) return;
  if (monitor_.CountRequests(effects)) Enter(node_.view() + 1, effects);
  const ordered::View told = monitor_.ViewOfPeers();
  if (told > node_.view()) Enter(told, effects);
}

std::string Engine::MyStatement() const {
  const Index base =
      std::max(node_.log.commit_index(), node_.log.chain().base());
  Statement statement{
      .disk = node_.disk.generation(),
      .begun = node_.views.installed(),
      .base = node_.log.chain().PlaceAt(base),
      .order = node_.log.accepted_head(),
      .contents = {},
      .locked = normal_case_.written_lock()};  // On its way to the disk, too.
  for (Index index = base + 1; index <= node_.log.accepted_index(); ++index) {
    statement.contents.push_back(node_.log.chain().ContentAt(index));
  }
  return WriteStatement(node_.notary(), node_.view(), statement);
}

void Engine::Enter(ordered::View view, Effects& effects) {
  node_.views.Enter(view);
  monitor_.RestartTimer();
  next_log_ = NextLog();
  fetcher_.NoteViewEntered();
  node_.wal.AppendView(node_.disk.Recorded(), effects);
  next_log_.statement = MyStatement();
  if (!node_.others().empty()) {
    effects.send_after_persist.push_back(
        {node_.others(),
         Tell(Left{node_.view()}, Self(), Payload(next_log_.statement))});
  }
  monitor_.NoteViewEntered(effects);
}

void Engine::HandleLeft(NodeId from, const Message& message) {
  const auto left = ReadNumbers<Left>(message.digest);
  readmission_.NoteViewChange(from);
  view_changes_.Add(from, left.view, message.payload);
}

// --- The next leader ---

Line Engine::LineTo(const Place& place) {
  // In a draft stands what comes behind its fork.
  const Draft* const draft = fetcher_.DraftOf(place);
  const Index fork = draft != nullptr ? draft->fork.index : place.index;
  return {.forgotten = node_.log.chain().base(),
          .at = [this, draft, place, fork](Index index) -> const Digest* {
            if (index > place.index) return nullptr;
            if (index <= fork) return node_.log.chain().At(index);
            return &draft->items[index - fork - 1].digest;
          },
          .disk = [sessions = draft != nullptr ? draft->sessions
                                               : node_.log.entries().SessionsAt(
                                                     place.index)](
                      NodeId node) { return sessions[node.value()].disk; }};
}

void Engine::MaybeChoose(Effects& effects) {
  const bool may_choose = !node_.views.IsNormal() &&
                          node_.leader() == node_.self() && node_.CanVote() &&
                          node_.views.MayLead() && node_.wal.IsViewDurable();
  const bool is_fetching =
      fetcher_.target() != nullptr && fetcher_.target()->view == node_.view();
  const bool is_patient =
      node_.now < monitor_.waiting_since() + monitor_.Timeout() / 4;
  // Who lies may have shown a log that nobody can get, or send it slowly.
  const bool is_coming = is_fetching && !fetcher_.has_stalled() && is_patient;
  if (!may_choose || next_log_.chosen.has_value() || is_coming ||
      node_.views.CertifiedView() >= node_.view()) {
    return;
  }
  view_changes_.Add(node_.self(), node_.view(), Payload(next_log_.statement));
  std::vector<Witness> witnesses;
  for (const NodeId node : node_.quorums().voters) {
    const Witness* const witness = view_changes_.WitnessOf(node);
    if (witness != nullptr) witnesses.push_back(*witness);
  }
  // So many are needed whatever they say.
  const int doubt = node_.quorums().nodes - static_cast<int>(witnesses.size());
  if (doubt + node_.quorums().faults - 1 >= node_.quorums().decides) return;
  // The state of a later view may have replaced the log with which its own began.
  const Index own = std::min(
      std::max(node_.log.commit_index(), node_.views.installed().place.index),
      node_.log.chain().last());
  std::vector<std::pair<Place, NodeId>> places = {
      {node_.log.chain().PlaceAt(own), node_.self()}};
  for (const Witness& witness : witnesses) {
    places.emplace_back(witness.LastPlace(), witness.node);
    places.emplace_back(witness.begun, witness.node);
  }
  // The others would not fetch that (fetch.cc). If it has to be so long, a later leader holds it.
  std::erase_if(places, [this](const auto& shown) {
    const Place& place = shown.first;
    if (node_.log.Has(place)) return false;
    const Draft* const draft = fetcher_.DraftOf(place);
    return place.index > node_.log.commit_index() +
                             UncommittedEntriesMax(node_.quorums()) ||
           (draft != nullptr &&
            draft->BytesAfter(node_.log.commit_index()) >
                UncommittedBytesMax(node_.config, node_.others().size() + 2));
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
    if (place.index < node_.log.commit_index() || is_false(place) ||
        !fetcher_.Holds(place))
      continue;
    Line line = LineTo(place);
    if (is_patient) line.verifiable = node_.log.chain().base();
    const std::vector<Witness> enough =
        FindEnough(node_.quorums(), witnesses, line);
    if (enough.empty()) continue;
    if (!IsAllSigned(place)) {
      next_log_.false_ones.push_back(place);
      continue;
    }
    ConvictLeader(node_.config, node_.quorums(), witnesses, effects);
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
        is_false(place) || fetcher_.Holds(place) ||
        absl::c_linear_search(next_log_.fetched, place)) {
      continue;
    }
    const Line line{.forgotten = node_.log.chain().base(),
                    .at = [&, end = place.index](Index index) -> const Digest* {
                      if (index > end) return nullptr;
                      if (index == shown->base.index)
                        return &shown->base.digest;
                      if (index < shown->base.index)
                        return node_.log.chain().At(index);
                      return &shown->accepted[index - shown->base.index - 1];
                    },
                    // What it lets in is seen once it is here.
                    .disk =
                        [&](NodeId origin) {
                          return node_.log.entries().SessionOf(origin).disk;
                        }};
    if (!FindEnough(node_.quorums(), witnesses, line).empty()) {
      next_log_.fetched.push_back(place);
      return fetcher_.Fetch({node_.view(), place}, node, effects);
    }
  }
}

// Nobody correct has accepted an entry in the name of somebody else.
bool Engine::IsAllSigned(const Place& place) {
  const Draft* const draft = fetcher_.DraftOf(place);
  const Index own = draft != nullptr ? draft->fork.index : place.index;
  return node_.log.VerifyUpTo(own, node_.validator) &&
         (draft == nullptr ||
          std::all_of(draft->items.begin(), draft->items.end(),
                      [&](const Draft::Item& item) {
                        return node_.validator.IsSigned(item.entry);
                      }));
}

void Engine::Choose(const Place& place, absl::Span<const Witness> witnesses,
                    Effects& effects) {
  std::string payload = WriteSigned(
      {place, node_.notary().Sign(Purpose::kOrder, node_.view(), place)});
  for (const Witness& witness : witnesses) {
    const Payload& statement = view_changes_.StatementOf(witness.node);
    AppendNumbers(payload, static_cast<uint8_t>(witness.node.value()),
                  static_cast<uint32_t>(statement.size()));
    absl::StrAppend(&payload, statement.bytes());
  }
  const Message choice = Tell(Choice{node_.view(), place.index}, Self(),
                              Payload(std::move(payload)));
  PeerOf(node_.self()).choice = choice;
  if (!node_.others().empty()) effects.send.push_back({node_.others(), choice});
  SaySafe(place, effects);
}

// --- The others ---

void Engine::HandleChoice(NodeId from, const Message& message) {
  const auto choice = ReadNumbers<Choice>(message.digest);
  if (ListOf(choice.view) != node_.configuration.number() ||
      from != node_.quorums().LeaderOf(choice.view) ||
      choice.view < node_.view()) {
    return;
  }
  PeerOf(from).choice = message;
}

void Engine::MaybeJudge(Effects& effects) {
  const Message* const choice = PeerOf(node_.leader()).ChoiceFor(node_.view());
  if (!node_.CanVote() || node_.views.IsNormal() ||
      node_.views.CertifiedView() >= node_.view() || choice == nullptr ||
      next_log_.chosen.has_value() || node_.leader() == node_.self() ||
      monitor_.suspected_view() == node_.view() || next_log_.is_refused) {
    return;
  }
  ByteReader reader(choice->payload.bytes());
  const Place place{ReadNumbers<Choice>(choice->digest).index,
                    ReadDigest(reader)};
  if (!fetcher_.Holds(place)) {
    // For an earlier view it may be asking a liar for the same.
    if (fetcher_.target() != nullptr && fetcher_.target()->head == place &&
        fetcher_.target()->view == node_.view()) {
      return;
    }
    return fetcher_.Fetch({node_.view(), place}, node_.leader(), effects);
  }
  if (IsTrueChoice(place, reader, effects)) return SaySafe(place, effects);
  next_log_.is_refused = true;
  monitor_.Suspect(effects);
}

bool Engine::IsTrueChoice(const Place& place, ByteReader& reader,
                          Effects& effects) {
  if (!node_.notary().Verify(node_.leader(), Purpose::kOrder, node_.view(),
                             place, ReadSignature(reader))) {
    return false;
  }
  std::vector<Witness> witnesses;
  NodeSet nodes;
  while (reader.ok() && reader.remaining() > 0) {
    const NodeId node(reader.ReadU8());
    const absl::string_view bytes = reader.ReadBytes(reader.ReadU32());
    if (!reader.ok() ||
        node.value() >= static_cast<uint32_t>(node_.config.nodes) ||
        !node_.quorums().voters.Contains(node) || nodes.Contains(node)) {
      return false;
    }
    nodes.Insert(node);
    const std::optional<Witness> witness =
        ReadStatement(node_.notary(), node, node_.view(), bytes);
    if (!witness.has_value()) return false;
    witnesses.push_back(*witness);
  }
  ConvictLeader(node_.config, node_.quorums(), witnesses, effects);
  return reader.ok() && place.index >= node_.log.commit_index() &&
         IsSafe(node_.quorums(), witnesses, LineTo(place)) &&
         IsAllSigned(place);
}

void Engine::SaySafe(const Place& place, Effects& effects) {
  next_log_.chosen = place;
  PeerOf(node_.self()).safe_in = node_.view();
  // It follows no earlier one any more.
  if (node_.views.certified().has_value() &&
      node_.views.certified()->view < node_.view())
    node_.views.DropCertificate();
  // By its word the view may begin, and nobody else have that log.
  fetcher_.Endorse(place, node_.wal, effects);
  next_log_.safe = {place,
                    node_.notary().Sign(Purpose::kSafe, node_.view(), place)};
  next_log_.safe_needs = node_.wal.appended_entries();
  if (node_.others().empty()) return;
  effects.send_after_persist.push_back(
      {node_.others(), Tell(Safe{node_.view(), place.index}, Self(),
                            Payload(WriteSigned(*next_log_.safe)))});
}

void Engine::HandleSafe(NodeId from, const Message& message, Effects& effects) {
  const auto safe = ReadNumbers<Safe>(message.digest);
  if (safe.view == FirstViewOf(node_.configuration.number() + 1)) {
    ByteReader end(message.payload.bytes());
    return HearOfEnd(from, ReadSigned(safe.index, end), effects);
  }
  Peer& peer = PeerOf(from);
  if (safe.view <= peer.safe_in ||
      ListOf(safe.view) != node_.configuration.number() ||
      !node_.quorums().voters.Contains(from)) {
    return;
  }
  ByteReader reader(message.payload.bytes());
  peer.safe_in = safe.view;
  peer.safe = ReadSigned(safe.index, reader);
  peer.is_safe_true = reader.ok() && node_.notary().Verify(
                                         from, Purpose::kSafe, safe.view,
                                         peer.safe.place, peer.safe.signature);
}

void Engine::HandleBegun(NodeId from, const Message& message,
                         Effects& effects) {
  ByteReader reader(message.payload.bytes());
  const std::optional<Beginning> begun =
      ReadBeginning(reader, node_.config.nodes);
  if (!begun.has_value() || reader.remaining() > 0)
    return node_.ReportMalformed(from, effects);
  if (begun->view == FirstViewOf(node_.configuration.number() + 1)) {
    PeerOf(from).next_told = begun->place;
    if (!ProvesNextMembers(*begun)) return;
    return HearOfNextMembers(*begun, from, effects);
  }
  // A view may have two first logs, of which one is lost. Each node that is asked for one in its
  // turn may name the other.
  const bool is_other =
      node_.views.certified().has_value() &&
      node_.views.certified()->view == begun->view &&
      node_.views.certified()->place != begun->place &&
      fetcher_.target() != nullptr &&
      fetcher_.target()->head == node_.views.certified()->place &&
      fetcher_.source() == from && fetcher_.has_stalled();
  // Also one that has left it follows it, but for its votes, until it has vouched for the
  // log of the next one.
  if (begun->view < PeerOf(node_.self()).safe_in ||
      begun->view <= node_.installed_view() ||
      (node_.views.CertifiedView() >= begun->view && !is_other) ||
      !begun->IsProven(node_.notary())) {
    return;
  }
  node_.views.Certify(*begun);
  if (is_other) fetcher_.Fetch({begun->view, begun->place}, from, effects);
}

void Engine::MaybeBegin(Effects& effects) {
  if (!node_.views.certified().has_value() && !node_.views.IsNormal()) {
    for (const NodeId node : node_.OtherVoters()) {
      const Peer& peer = PeerOf(node);
      if (peer.safe_in != node_.view() || !peer.is_safe_true) continue;
      Beginning begun{
          .view = node_.view(), .place = peer.safe.place, .safes = {}};
      const bool is_durable =
          node_.wal.durable_entries() >= next_log_.safe_needs;
      if (next_log_.safe.has_value() && is_durable &&
          next_log_.safe->place == begun.place) {
        begun.safes.emplace_back(node_.self(), next_log_.safe->signature);
      }
      for (const NodeId other : node_.OtherVoters()) {
        const Peer& each = PeerOf(other);
        if (each.safe_in == node_.view() && each.is_safe_true &&
            each.safe.place == begun.place &&
            static_cast<int>(begun.safes.size()) <= node_.quorums().faults) {
          begun.safes.emplace_back(other, each.safe.signature);
        }
      }
      if (static_cast<int>(begun.safes.size()) <= node_.quorums().faults)
        continue;
      node_.views.Certify(std::move(begun));
      break;
    }
  }
  if (!node_.views.certified().has_value()) return;
  // What this node knows to be decided, by the state that others have sent, has the log with
  // which the view began.
  if (fetcher_.Holds(node_.views.certified()->place) ||
      node_.views.certified()->place.index <= node_.log.commit_index()) {
    return Begin(*node_.views.certified(), effects);
  }
  // To follow an earlier view is less urgent than to begin this one.
  const bool is_urgent =
      node_.views.certified()->view >= node_.view() &&
      fetcher_.target() != nullptr &&
      (fetcher_.target()->head != node_.views.certified()->place ||
       fetcher_.target()->view != node_.views.certified()->view);
  if (fetcher_.target() != nullptr && !is_urgent) return;
  // Who vouches for it has it. But a liar may name itself first, and then send nothing.
  const NodeId its_leader =
      node_.quorums().LeaderOf(node_.views.certified()->view);
  fetcher_.Fetch(
      {node_.views.certified()->view, node_.views.certified()->place},
      node_.peers.IsUp(its_leader)
          ? its_leader
          : node_.views.certified()->safes.front().first,
      effects);
}

void Engine::Begin(Beginning begun, Effects& effects) {
  const Draft* const held = fetcher_.DraftOf(begun.place);
  const auto draft = held == nullptr ? nullptr : std::make_unique<Draft>(*held);
  if (draft != nullptr && begun.place.index > node_.log.commit_index()) {
    node_.wal.AppendDraft(*draft, begun.view, effects);
  }

  // With what the first view of a list begins is decided.
  const bool is_mine = node_.quorums().LeaderOf(begun.view) == node_.self() &&
                       begun.view == node_.view() &&
                       (begun.view == node_.configuration.first_view().view ||
                        next_log_.chosen == begun.place) &&
                       node_.views.MayLead();
  node_.views.Install(std::move(begun));
  const uint64_t record = node_.wal.AppendInstalledView(effects);
  // Nobody has written that it came to the first view of a list. And none is led twice.
  if (node_.installed_view() == node_.configuration.first_view().view &&
      node_.disk.is_admitted()) {
    node_.wal.AppendView(node_.disk.Recorded(), effects);
  }
  if (is_mine) node_.views.Lead();
  if (draft != nullptr &&
      node_.views.installed().place.index > node_.log.commit_index())
    node_.log.Replace(std::move(*draft), node_.wal.durable_entries());
  node_.log.StartView(node_.views.installed().place.index);

  if (node_.views.IsNormal()) next_log_.is_refused = false;
  normal_case_.StartView(record);
  fetcher_.Clear();
  again_wait_ = node_.config.resend_interval;
  monitor_.NoteViewInstalled(effects);

  for (Peer& peer : peers_) {
    if (peer.ChoiceFor(node_.view()) == nullptr || node_.views.IsNormal())
      peer.choice.reset();
  }
  node_.proposals.SetRetryInterval(node_.RetryInterval());
  readmission_.MaybeRejoin(effects);
  proposer_.Retry(/*broadcast=*/false, effects);
}

}  // namespace distdb::ordered
