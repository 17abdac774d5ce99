#include "sim/checkers/epoch_guards.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/epoch/quorums.h"
#include "core/store/entries_codec.h"
#include "core/store/store.h"
#include "core/transfer/floors.h"
#include "sim/checkers/claims.h"
#include "sim/observe/describe.h"

namespace distdb::sim {

void EpochGuards::Fail(Time at, NodeSet nodes, std::string what) {
  if (!Claims(plan_, Property::kEpochGuards)) return;
  Report({.property = Property::kEpochGuards,
          .at = at,
          .nodes = nodes,
          .what = std::move(what)});
}

void EpochGuards::OnState(Time at, NodeId node, const Event& event,
                          const Effects& effects, const Replica& replica) {
  const uint32_t number =
      replica.config().epoch.value() - plan_.config.epoch.value();
  Member& member = epochs_[number].members[node];
  if (std::holds_alternative<SealEpoch>(event))
    member.is_sealed = member.must_seal;
  if (!member.is_sealed) return;
  const auto fail = [&](absl::string_view what) {
    Fail(at, NodeSet::Of(node),
         absl::StrCat(Describe(node), " is sealed, but ", what));
  };
  if (!effects.proposed.empty())
    return fail("proposes " + Describe(effects.proposed.front().instance));
  const auto* const receive = std::get_if<Receive>(&event);
  if (receive == nullptr) return;
  // A full disk may also have delayed the records of earlier steps.
  for (const Record& record : effects.persist) {
    if (record.instance != receive->message.instance) continue;
    if (record.kind == RecordKind::kEcho &&
        receive->message.payload.has_value())
      return fail("echoes " + Describe(record.instance));
    if (member.excluded.Contains(receive->from))
      return fail(absl::StrCat("takes ", Describe(record.instance), " from ",
                               Describe(receive->from), ", which is excluded"));
  }
}

void EpochGuards::NoteParticipant(Time at, NodeId node, uint32_t configuration,
                                  const epoch::DurableState& state) {
  OfEpoch& history = epochs_[configuration];
  std::optional<Rank> rank;
  if (state.promised.has_value()) {
    rank = state.promised->rank();
    history.obeyed[*rank].Insert(node);
  }
  if (state.prepared.has_value())
    history.keepers[state.prepared->sealed_by].Insert(node);
  if (!plan_.Honest().Contains(node)) return;
  Member& member = history.members[node];
  if (rank < member.highest) {
    return Fail(at, NodeSet::Of(node),
                absl::StrCat(Describe(node), " has gone back on its promise ",
                             "in ballot ", member.highest->first.number));
  }
  member.highest = rank;
  if (state.next.has_value()) {
    member.must_seal = true;
    member.excluded = NodeSet();
  } else if (rank.has_value() && rank->second != Kind::kDrain) {
    member.must_seal = rank->second != Kind::kResume;
    member.excluded = state.promised->excluded;
  }
}

void EpochGuards::NoteReport(Time at, const Replica& replica) {
  const Config& config = replica.config();
  if (!transfer::HasLostVotes(config, replica.replicator())) return;
  Fail(at, NodeSet::Of(config.self),
       Describe(config.self) +
           " reports its pending writes, but has lost votes with its disk");
}

void EpochGuards::NoteKeeper(Time at, NodeId node, absl::string_view batch,
                             absl::Span<const Record> log) {
  Store closing;
  DecodeEntries(batch, closing).IgnoreError();
  Store store;
  for (const Record& record : log) {
    if (record.kind == RecordKind::kSnapshotEntries)
      DecodeEntries(record.payload.bytes(), store).IgnoreError();
  }
  for (const auto& [key, entry] : closing.entries()) {
    const EntryPtr held = store.entries().Find(key);
    if (entry.deleted ? held == nullptr
                      : held != nullptr && held->value == entry.value)
      continue;
    return Fail(at, NodeSet::Of(node),
                absl::StrCat(Describe(node), " begins the next epoch without ",
                             "the closing batch's write to key \"",
                             absl::CHexEscape(key), "\""));
  }
}

void EpochGuards::CheckProposal(Time at, const epoch::Directive& directive) {
  OfEpoch& history = epochs_[directive.configuration];
  const epoch::Transition& transition = *directive.transition;
  const auto resumed = history.resumed.lower_bound(transition.sealed_by);
  if (resumed != history.resumed.end() && *resumed < directive.ballot) {
    return Fail(at, NodeSet(),
                absl::StrCat("ballot ", directive.ballot.number,
                             " proposes the change of ballot ",
                             transition.sealed_by.number, ", although ballot ",
                             resumed->number, " has resumed writes"));
  }
  const NodeSet keepers =
      (history.keepers[transition.sealed_by] | plan_.liars) &
      epoch::Remaining(transition.next);
  const int liars =
      RowOf(plan_.config.mode).Liars(transition.next.voters.size());
  if (keepers.size() > 2 * liars) return;
  Fail(at, keepers,
       absl::StrCat("ballot ", directive.ballot.number, " proposes a change ",
                    "whose closing batch only ", Describe(keepers), " have"));
}

void EpochGuards::NoteSigned(Time at, const epoch::Directive& directive,
                             NodeSet members) {
  OfEpoch& history = epochs_[directive.configuration];
  const auto require = [&](Kind earlier, int needed) {
    const NodeSet obeyed =
        (history.obeyed[{directive.ballot, earlier}] | plan_.liars) & members;
    if (obeyed.size() >= needed) return;
    Fail(at, obeyed,
         absl::StrCat("ballot ", directive.ballot.number, " goes on after ",
                      Describe(obeyed), " have obeyed its last directive, but ",
                      needed, " members must"));
  };
  const auto [q, r] =
      epoch::QuorumsOf(plan_.config.mode, members, directive.excluded);
  switch (directive.kind) {
    case Kind::kDrain:
      return;
    case Kind::kSeal:
      return require(Kind::kDrain, q);
    case Kind::kResume:
      history.resumed.insert(directive.ballot);
      return require(Kind::kSeal, std::min(q, r));
    case Kind::kPropose:
      if (directive.transition->sealed_by == directive.ballot) {
        require(Kind::kSeal, r);
      } else {
        require(Kind::kDrain, std::max(q, r));
      }
      return CheckProposal(at, directive);
    case Kind::kSwitch:
      return require(Kind::kPropose, std::max(q, r));
  }
}

}  // namespace distdb::sim
