#include "sim/checkers/ordered/ordered_invariants.h"

#include <algorithm>
#include <optional>
#include <variant>

#include "absl/strings/str_cat.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/protocol/members.h"
#include "core/replica.h"
#include "sim/observe/describe.h"

namespace distdb::sim {
namespace {

// The payloads of ACCEPT, SEAL and SAFE begin with it.
Digest DigestIn(const Message& message) {
  ByteReader reader(message.payload.bytes());
  return ordered::ReadDigest(reader);
}

}  // namespace

void OrderedInvariants::OnState(Time at, NodeId id, const Event& event,
                                const Effects& effects,
                                const Replica& replica) {
  const Members& members = *replica.replicator().AppliedMembers();
  if (members.number > 0) quorums_.try_emplace(members.number, members.voters);
  if (!population().honest.Contains(id)) return;
  // Only this mode claims these properties.
  const Step step{at, id, replica, ordered::Inspector(replica.replicator())};
  const ordered::Inspector& engine = step.engine;
  Node& node = nodes_[id.value()];
  NoteDisk(node, event, effects);
  CheckChain(step);
  for (const Envelope& each : effects.send) {
    NoteMessage(step, each.message);
    if (each.message.kind != MessageKind::kLeft) continue;
    node.come_to = ReadNumbers<ordered::Left>(each.message.digest).view;
  }
  for (const Envelope& each : effects.send_after_persist) {
    NoteMessage(step, each.message);
  }
  // It counts its own votes before it tells them, and after a start without.
  const ordered::Beginning& begun = engine.begun();
  if (engine.chain().Has(engine.accepted())) {
    CheckAddsToFirstLog(step);
    NoteAccepted(step, begun.view, engine.accepted());
    NoteLocked(step, begun.view, engine.locked());
  } else if (engine.accepted_index() == engine.accepted().index &&
             engine.accepted_index() < engine.chain().base()) {
    // It may vote for a committed entry, and compact its digest in the same step.
    NoteAccepted(step, begun.view, engine.accepted());
  }
  // Who votes alone may decide a list and go on in one step, without a word.
  const uint32_t list = ordered::ListOf(begun.view);
  if (list > 0 && begun.view == ordered::FirstViewOf(list)) {
    const View before = std::max(node.begun, ordered::FirstViewOf(list - 1));
    const ordered::Quorums* const quorums = QuorumsOf(step, before);
    if (ordered::ListOf(before) < list && quorums != nullptr &&
        quorums->nodes == 1) {
      NoteAccepted(step, before, begun.place);
    }
  }
  if (std::exchange(node.begun, begun.view) != begun.view) {
    CheckFirstLog(step, Property::kBeginsWithDecided, begun.view, begun.place);
  }
  CheckDecided(step);
  CheckState(step);
}

void OrderedInvariants::OnCrash(Time, NodeId id, Token) {
  Node& node = nodes_[id.value()];
  node.pending.clear();
  node.begun = 0;
  node.decided = node.applied = 0;
}

const ordered::Quorums* OrderedInvariants::QuorumsOf(const Step& step,
                                                     View view) const {
  const auto found = quorums_.find(ordered::ListOf(view));
  const bool votes =
      found != quorums_.end() && found->second.voters.Contains(step.node);
  return votes ? &found->second : nullptr;
}

std::optional<ordered::View> OrderedInvariants::ViewThatChose(
    const Place& place) const {
  const auto chosen = chosen_.find(place.index);
  if (chosen == chosen_.end() || chosen->second.digest != place.digest)
    return std::nullopt;
  return chosen->second.view;
}

void OrderedInvariants::NoteDisk(Node& node, const Event& event,
                                 const Effects& effects) {
  if (const auto* persisted = std::get_if<Persisted>(&event)) {
    while (!node.pending.empty() &&
           node.pending.front().token <= persisted->token) {
      const Written& written = node.pending.front();
      if (written.index == 0) node.come_to = written.view;
      node.pending.pop_front();
    }
  } else if (const auto* failed = std::get_if<PersistFailed>(&event)) {
    // They come again, with other tokens.
    std::erase_if(node.pending, [&](const Written& written) {
      return written.token >= failed->token;
    });
  }
  for (const Record& record : effects.persist) {
    if (record.kind == RecordKind::kHeld) {
      const auto held = ReadNumbers<ordered::HeldRecord>(record.digest);
      node.pending.push_back({record.token, held.view, held.index});
    } else if (record.kind == RecordKind::kView) {
      const auto view = ReadNumbers<ordered::ViewRecord>(record.digest);
      node.pending.push_back({record.token, view.view, 0});
    }
  }
}

void OrderedInvariants::NoteMessage(const Step& step, const Message& message) {
  const Digest& numbers = message.digest;
  if (message.kind == MessageKind::kAccept) {
    const auto accept = ReadNumbers<ordered::Accept>(numbers);
    const Place place{accept.index, DigestIn(message)};
    // A node also names a committed log for which it has not voted.
    const bool is_report =
        accept.index <= accept.decided && ViewThatChose(place).has_value();
    if (!is_report) NoteAccepted(step, accept.view, place);
  } else if (message.kind == MessageKind::kSeal) {
    // Others only pass on what the leader has signed.
    const auto seal = ReadNumbers<ordered::Seal>(numbers);
    const ordered::Quorums* const quorums = QuorumsOf(step, seal.view);
    if (quorums == nullptr || quorums->LeaderOf(seal.view) != step.node) return;
    Count(step, seal.view, {seal.index, DigestIn(message)}, &Tally::signers);
  } else if (message.kind == MessageKind::kLeft) {
    CheckStatement(step, ReadNumbers<ordered::Left>(numbers).view,
                   message.payload);
  } else if (message.kind == MessageKind::kSafe) {
    const auto safe = ReadNumbers<ordered::Safe>(numbers);
    CheckFirstLog(step, Property::kSafeIsTrue, safe.view,
                  {safe.index, DigestIn(message)});
  } else if (message.kind == MessageKind::kVouch &&
             message.payload.size() > 0) {
    const Index index = ReadNumbers<ordered::Vouch>(numbers).index;
    if (vouched_.emplace(index, message.payload).first->second !=
        message.payload) {
      Say(Property::kSameState, step,
          absl::StrCat("attests a state digest for entry ", index,
                       " that differs from an earlier attestation"));
    }
  }
}

void OrderedInvariants::NoteAccepted(const Step& step, View view,
                                     const Place& place) {
  Node& node = nodes_[step.node.value()];
  if (place.index == 0 || QuorumsOf(step, view) == nullptr) return;
  if (node.accepted.view == view && node.accepted.place == place) return;
  Count(step, view, place, &Tally::accepters);
  if (!node.accepted.IsBefore(view, place.index)) return;
  node.accepted = {view, place};
  if (view < node.come_to) {
    Say(Property::kAcceptedIsTold, step,
        absl::StrCat("accepts entry ", place.index, " in view ", view,
                     ", which it has left"));
  }
  for (const Written& written : node.pending) {
    if (written.view != view || written.index != place.index) continue;
    Say(Property::kDecidedIsDurable, step,
        absl::StrCat("accepts entry ", place.index, " in view ", view,
                     ", which is not on its disk"));
  }
}

void OrderedInvariants::NoteLocked(const Step& step, View view, Index index) {
  Node& node = nodes_[step.node.value()];
  const Digest* const digest = step.engine.chain().At(index);
  if (index == 0 || digest == nullptr || !node.locked.IsBefore(view, index)) {
    return;
  }
  node.locked = {view, {index, *digest}};
  Count(step, view, node.locked.place, &Tally::lockers);
}

void OrderedInvariants::Count(const Step& step, View view, const Place& end,
                              NodeSet Tally::*as) {
  const ordered::Quorums* const quorums = QuorumsOf(step, view);
  if (quorums == nullptr) return;
  // They may say anything.
  const int faulty =
      quorums->nodes - (quorums->voters & population().honest).size();
  // The node may have cut that log in this very step.
  const Digest* digest = &end.digest;
  for (Index index = end.index; index > 0; --index) {
    if (index < end.index) {
      const auto before = before_.find(*digest);
      digest = before != before_.end() ? &before->second
                                       : step.engine.At(end, index);
    }
    if (digest == nullptr) return;
    // More votes change nothing there. And who was lied to may go over to that log.
    const std::optional<View> chosen_in = ViewThatChose({index, *digest});
    if (chosen_in.has_value() && *chosen_in <= view) return;
    std::vector<Tally>& tallies = tallies_[{view, index}];
    Tally* tally = nullptr;
    for (Tally& each : tallies) {
      if (each.digest == *digest) {
        tally = &each;
      } else if ((each.*as).Contains(step.node)) {
        Say(Property::kOneLogPerView, step,
            absl::StrCat(as == &Tally::signers ? "signs" : "votes for",
                         " a second entry ", index, " in view ", view));
      }
    }
    if (tally == nullptr) tally = &tallies.emplace_back(Tally{*digest});
    if ((tally->*as).Contains(step.node)) return;
    (tally->*as).Insert(step.node);
    if (as == &Tally::lockers && !chosen_in.has_value() &&
        tally->accepters.size() + faulty < quorums->most) {
      Say(Property::kLockStands, step,
          absl::StrCat("locks entry ", index, " in view ", view,
                       ", which only ", Describe(tally->accepters),
                       " of the honest nodes have accepted"));
    }
    if (tally->accepters.size() + faulty >= quorums->decides ||
        tally->lockers.size() + faulty >= quorums->most) {
      Choose(step, view, {index, *digest});
    }
  }
}

void OrderedInvariants::Choose(const Step& step, View view,
                               const Place& place) {
  Chosen& chosen =
      chosen_.emplace(place.index, Chosen{place.digest, view}).first->second;
  const std::string what = absl::StrCat("completes the quorum for entry ",
                                        place.index, " in view ", view);
  if (chosen.digest != place.digest) {
    return Say(
        Property::kDecidedFits, step,
        absl::StrCat(what, ", but a conflicting entry had a quorum in view ",
                     chosen.view));
  }
  chosen.view = std::min(chosen.view, view);
  for (auto log = first_logs_.lower_bound({view + 1, Property{}});
       log != first_logs_.end(); ++log) {
    const auto& [later, property] = log->first;
    if (log->second >= place.index) continue;
    Say(property, step,
        absl::StrCat(what, ", but an initial log for view ", later,
                     " lacks it"));
  }
}

void OrderedInvariants::CheckChain(const Step& step) {
  const ordered::Chain& chain = step.engine.chain();
  for (Index index = chain.last(); index > chain.base(); --index) {
    const Digest& before = *chain.At(index - 1);
    const auto [known, is_new] = before_.try_emplace(*chain.At(index), before);
    if (is_new) continue;
    if (known->second == before) return;
    return Say(
        Property::kDecidedFits, step,
        absl::StrCat("has entry ", index,
                     " after a log prefix that its digest does not cover"));
  }
}

void OrderedInvariants::CheckAddsToFirstLog(const Step& step) {
  const ordered::Chain& chain = step.engine.chain();
  const ordered::Beginning& begun = step.engine.begun();
  const Index accepted = step.engine.accepted().index;
  if (accepted == 0 || begun.place.index < chain.base()) return;
  if (accepted >= begun.place.index && chain.Has(begun.place)) return;
  Say(Property::kOneLogPerView, step,
      absl::StrCat("accepts entry ", accepted, " in view ", begun.view,
                   ", but not the initial log of that view"));
}

void OrderedInvariants::CheckDecided(const Step& step) {
  const ordered::Chain& chain = step.engine.chain();
  const Index index = std::min(step.engine.decided(), chain.last());
  Node& node = nodes_[step.node.value()];
  if (std::exchange(node.decided, index) == index || index == 0) return;
  const auto chosen = chosen_.find(index);
  if (chosen == chosen_.end()) {
    Say(Property::kDecidedIsDurable, step,
        absl::StrCat("commits entry ", index,
                     ", which too few nodes have accepted"));
  } else if (!chain.Has({index, chosen->second.digest})) {
    Say(Property::kDecidedFits, step,
        absl::StrCat("commits an entry ", index,
                     " that conflicts with the one that had a quorum in view ",
                     chosen->second.view));
  }
}

void OrderedInvariants::CheckStatement(const Step& step, View view,
                                       const Payload& statement) {
  Node& node = nodes_[step.node.value()];
  if (std::exchange(node.statement, statement) == statement) return;
  // It has gone on to the next members in this very step.
  if (ordered::ListOf(view) != ordered::ListOf(step.engine.view())) return;
  const std::optional<ordered::Witness> witness = ordered::ReadStatement(
      step.engine.notary(), step.node, view, statement.bytes());
  if (!witness.has_value()) {
    return Say(Property::kAcceptedIsTold, step,
               absl::StrCat("enters view ", view,
                            " with an invalid view-change message"));
  }
  // A vote is void where another log is decided, and what is decided needs no lock. A node that has
  // forgotten that decision in a crash may hold the losing log again.
  const ordered::Chain& chain = step.engine.chain();
  const auto is_left_out = [&](const Vote& vote, Index told) {
    if (std::pair(witness->view, told) >=
            std::pair(vote.view, vote.place.index) ||
        !chain.Has(vote.place))
      return false;
    for (Index index = chain.base(); index <= vote.place.index; ++index) {
      const auto chosen = chosen_.find(index);
      if (chosen != chosen_.end() && !chain.Has({index, chosen->second.digest}))
        return false;
    }
    return true;
  };
  if (is_left_out(node.accepted, witness->last()) ||
      is_left_out(node.locked,
                  std::max(witness->locked, witness->base.index))) {
    Say(Property::kAcceptedIsTold, step,
        absl::StrCat("enters view ", view,
                     " with a view-change message that omits votes of view ",
                     node.accepted.view));
  }
}

void OrderedInvariants::CheckFirstLog(const Step& step, Property property,
                                      View view, const Place& end) {
  Index& shortest =
      first_logs_.emplace(std::pair(view, property), end.index).first->second;
  shortest = std::min(shortest, end.index);
  // The last one covers all before it.
  const auto last = std::find_if(
      chosen_.rbegin(), chosen_.rend(),
      [view](const auto& chosen) { return chosen.second.view < view; });
  if (last == chosen_.rend()) return;
  const auto& [index, chosen] = *last;
  const Digest* const digest = step.engine.At(end, index);
  if (index <= end.index && (digest == nullptr || *digest == chosen.digest)) {
    return;
  }
  Say(property, step,
      absl::StrCat(property == Property::kSafeIsTrue ? "endorses" : "installs",
                   " an initial log for view ", view, " that lacks entry ",
                   index, ", which had a quorum in view ", chosen.view));
}

void OrderedInvariants::CheckState(const Step& step) {
  if (step.replica.IsApplying()) return;
  const Index applied = step.engine.applied();
  Node& node = nodes_[step.node.value()];
  if (std::exchange(node.applied, applied) == applied) return;
  const uint64_t checksum = step.replica.store().entries().checksum();
  if (checksums_.emplace(applied, checksum).first->second == checksum) return;
  Say(Property::kSameState, step,
      absl::StrCat("has a state after entry ", applied,
                   " that differs from an earlier state at that index"));
}

void OrderedInvariants::Say(Property property, const Step& step,
                            const std::string& what) {
  Report({.property = property,
          .at = step.at,
          .nodes = NodeSet::Of(step.node),
          .instance = std::nullopt,
          .what = absl::StrCat(Describe(step.node), " ", what)});
}

}  // namespace distdb::sim
