// Actions of a scenario file: what happens, and when.

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/checkers/claims.h"
#include "sim/observe/describe.h"
#include "sim/plan/changes.h"
#include "sim/scenario/reader.h"

namespace distdb::sim {
namespace {

Change ReadChange(const Place& place, const auto& text, Reader& reader) {
  Change change{.what = Change::What{static_cast<uint8_t>(text.what())},
                .node = reader.Node(place, "node"),
                .at_once = text.at_once(),
                .how = static_cast<Change::How>(text.how()),
                .name = text.name(),
                .lie = static_cast<Change::Lie>(text.lie()),
                .lie_seed = text.lie_seed()};
  if (text.prefix().empty()) return change;
  if (change.what != Change::What::kGrant)
    reader.Fail(place.Error("what", "`prefix` requires `what: GRANT`"));
  Grant& grant = change.grant.emplace(
      Grant{.prefixes = {text.prefix().begin(), text.prefix().end()},
            .quota = text.quota()});
  for (int i = 0; i < text.holder_size(); ++i)
    grant.nodes.Insert(reader.Node(place, "holder", i));
  return change;
}

using Text = scenario::Action;

NodeId ReadLiar(const Place& here, Reader& reader) {
  const NodeId by = reader.Node(here, "by");
  if (reader.ok() && !reader.plan().liars.Contains(by)) {
    reader.Fail(here.Error(
        "by",
        absl::StrCat(Describe(by),
                     " is not Byzantine; add it to the scenario's `liars`")));
  }
  return by;
}

void ReadPartition(const Place& here, const Text::Partition& text,
                   const When& when, bool begins, Reader& reader) {
  const NodeSet side = reader.Nodes(here, "side", "", NodeSet());
  if (reader.ok() && (side.empty() || side == reader.all())) {
    reader.Fail(here.Error(
        "side", "a partition must have at least one node on each side"));
  }
  const Partition partition{
      .side = side,
      .begins = begins,
      .one_way = text.one_way(),
      .under_way = Partition::UnderWay{static_cast<uint8_t>(text.under_way())},
      .bridges = reader.Nodes(here, "bridge", "", NodeSet())};
  const auto opens = [&partition](const Action& action) {
    const Partition* other = std::get_if<Partition>(&action.body);
    return other != nullptr && other->begins && other->side == partition.side &&
           other->one_way == partition.one_way &&
           other->bridges == partition.bridges;
  };
  const std::vector<Action>& actions = reader.plan().actions;
  if (reader.ok() && !begins &&
      std::none_of(actions.begin(), actions.end(), opens)) {
    reader.Fail(here.Error(
        "side",
        absl::StrCat("no earlier `partition` has ", Describe(side),
                     " on one side", text.one_way() ? ", one way" : "",
                     "; `mend` must repeat the fields of its `partition`")));
  }
  reader.plan().actions.push_back({when, partition});
}

Crash ReadCrash(const Place& here, const Text::Crash& text, Reader& reader) {
  const NodeId node = reader.Honest(here, "node");
  if (text.for_good()) reader.plan().dead.Insert(node);
  const bool is_drawn = !text.has_keeps() && reader.scenario.seed.has_value();
  return Crash{.node = node,
               .keeps = is_drawn ? std::nullopt : std::optional(text.keeps()),
               .for_good = text.for_good(),
               .kind = Crash::Kind{static_cast<uint8_t>(text.kind())}};
}

LoseDisk ReadLoseDisk(const Place& here, const Text::LoseDisk& text,
                      Reader& reader) {
  LoseDisk lost{.node = reader.Honest(here, "node"),
                .how = text.new_machine() ? LoseDisk::How::kNewMachine
                                          : LoseDisk::How::kAll,
                .keeps = text.keeps(),
                .old_machine_returns = text.old_machine_returns(),
                .tamper_seed = text.tamper_seed()};
  reader.plan().amnesiacs.Insert(lost.node);
  if (text.damage() == Text::LoseDisk::NO_DAMAGE) return lost;
  if (text.has_keeps() || text.new_machine())
    reader.Fail(
        here.Error("damage", "set `damage` without `keeps` and `new_machine`"));
  lost.how = static_cast<LoseDisk::How>(text.damage());
  lost.keeps.reset();
  if (lost.how != LoseDisk::How::kLiedFsync && !reader.plan().disk.bytes)
    reader.Fail(here.Error(
        "damage",
        "this `damage` needs files; remove `encodes_records: false`"));
  return lost;
}

ClockJump ReadJump(const Place& here, Reader& reader) {
  constexpr Duration kYears = 20 * 366 * kDay;
  const NodeId node = reader.Honest(here, "node");
  if (reader.ok() && here.Has("ahead") == here.Has("behind")) {
    reader.Fail(here.Error(
        "node", "a clock jump needs exactly one of `ahead` and `behind`"));
  }
  if (reader.ok() && here.Has("drift_ppm")) {
    reader.Fail(here.Error("drift_ppm",
                           "clock drift applies to the whole run; set it in "
                           "the scenario's `clock`"));
  }
  if (!reader.ok()) return ClockJump();
  const bool ahead = here.Has("ahead");
  const absl::string_view field = ahead ? "ahead" : "behind";
  const Duration by = reader.Length(here, std::string(field), kYears);
  if (by > kSecond && !reader.plan().false_clocks.Contains(node)) {
    reader.Fail(here.Error(
        std::string(field),
        absl::StrCat("a jump of more than a second requires ", Describe(node),
                     " in the scenario's `false_clocks`")));
  }
  return ClockJump{.node = node, .by = ahead ? by : -by};
}

// What befalls a node from outside.
ActionBody ReadFault(const Place& place, const Text& text, Reader& reader) {
  const auto honest = [&](const char* body) {
    return reader.Honest(place.Child(body), "node");
  };
  switch (text.deed_case()) {
    case Text::kCrash:
      return ReadCrash(place.Child("crash"), text.crash(), reader);
    case Text::kPause:
      return Pause{.node = honest("pause"), .begins = true};
    case Text::kSuspend:
      return Pause{.node = honest("suspend"), .suspends = true};
    case Text::kGoOn:
      return Pause{.node = honest("go_on"), .begins = false};
    case Text::kFillDisk:
      return FullDisk{.node = honest("fill_disk"), .begins = true};
    case Text::kMakeRoom:
      return FullDisk{.node = honest("make_room"), .begins = false};
    case Text::kFreeSpace:
      return FreeSpace{honest("free_space"), text.free_space().sheds()};
    case Text::kClockJump:
      return ReadJump(place.Child("clock_jump"), reader);
    case Text::kLoseDisk:
      return ReadLoseDisk(place.Child("lose_disk"), text.lose_disk(), reader);
    case Text::kJoin: {
      const NodeId node = honest("join");
      reader.plan().joiners.Insert(node);
      return Join{node};
    }
    default:
      return Restart{honest("restart")};
  }
}

// World ignores these once the faults have ended.
void CheckBeforeHealing(const Place& here, const When& when, Reader& reader) {
  if (!reader.ok() || when.after.has_value()) return;
  if (when.at < reader.plan().heal_at) return;
  reader.Fail(here.Error(
      "when", "faults end at `heal_at`; set `heal_at` later than this fault"));
}

void ReadAction(const Place& place, const Text& text, Reader& reader) {
  const When when = reader.Moment(place, "when");
  if (!reader.ok()) return;
  std::vector<Action>& actions = reader.plan().actions;
  switch (text.deed_case()) {
    case Text::kPut:
    case Text::kDelete:
    case Text::kGet:
    case Text::kList:
    case Text::kWrite:
    case Text::kTransact:
    case Text::kCall:
      return ReadAsk(place, text, when, reader);
    case Text::kSay:
      return ReadSay(place.Child("say"), text.say(), when, reader);
    case Text::kEquivocate: {
      const NodeId by = ReadLiar(place.Child("equivocate"), reader);
      return actions.push_back({when, Equivocate{by}});
    }
    case Text::kChange:
      return actions.push_back(
          {when, ReadChange(place.Child("change"), text.change(), reader)});
    case Text::kLead:
      return actions.push_back(
          {when, HandOver{reader.Node(place.Child("lead"), "node"),
                          reader.Honest(
                              place.Child("lead"),
                              text.lead().has_asked() ? "asked" : "node")}});
    case Text::kPartition:
      CheckBeforeHealing(place, when, reader);
      return ReadPartition(place.Child("partition"), text.partition(), when,
                           true, reader);
    case Text::kMend:
      return ReadPartition(place.Child("mend"), text.mend(), when, false,
                           reader);
    case Text::kCrash:
    case Text::kSuspend:
    case Text::kPause:
    case Text::kFillDisk:
    case Text::kFreeSpace:
    case Text::kClockJump:
    case Text::kLoseDisk:
      CheckBeforeHealing(place, when, reader);
      [[fallthrough]];
    case Text::kRestart:
    case Text::kJoin:
    case Text::kGoOn:
    case Text::kMakeRoom:
      return actions.push_back({when, ReadFault(place, text, reader)});
    case Text::DEED_NOT_SET:
      reader.Fail(place.Error(
          "when", "the action is empty; add a `put`, `crash`, `say`, …"));
  }
}

void CheckByzantineRoles(const Place& place, const Text& action,
                         Reader& reader) {
  const bool is_ordered = reader.plan().config.mode == Mode::kOrdered;
  const auto& lost = action.lose_disk();
  if (lost.tamper_seed() != 0 &&
      !(is_ordered && lost.new_machine() && lost.old_machine_returns())) {
    reader.Fail(
        place.Error("lose_disk",
                    "`tamper_seed` needs `mode: ORDERED`, `new_machine: true` "
                    "and `old_machine_returns: true`"));
  }
  const auto& change = action.change();
  if (change.lie() != Text::Change::NO_LIE &&
      (!is_ordered || change.how() == Text::Change::DIRECT)) {
    reader.Fail(place.Error(
        "change",
        "`lie` needs `mode: ORDERED`, and `how: COMMAND` or `INTERRUPTED`"));
  }
  if (change.lie_seed() != 0 && change.lie() != Text::Change::RANDOM) {
    reader.Fail(place.Error("change", "`lie_seed` needs `lie: RANDOM`"));
  }
}

// The checkers know no earlier format than the one before the latest.
bool RunsLatestFormatInTheEnd(const Plan& plan) {
  const Mode mode = plan.config.mode;
  if (mode != Mode::kRaft && mode != Mode::kOrdered) return true;
  return LastRoster(plan).has_latest_format &&
         FirstEntryFormat(plan.config) >=
             (mode == Mode::kRaft ? kEntryFormat2 : kEntryFormat3);
}

// After all actions, as they say who lies and who dies.
void CheckChanges(const Place& place, const scenario::Scenario& text,
                  Reader& reader) {
  Plan& plan = reader.plan();
  const NodeSet renewed = reader.ok() ? LastRoster(plan).renewed : NodeSet();
  std::vector<int> changes;
  for (int i = 0; reader.ok() && i < text.action_size(); ++i) {
    if (text.action(i).has_change()) changes.push_back(i);
    if (!text.action(i).lose_disk().new_machine()) continue;
    const NodeId node =
        reader.Node(place.Child("action", i).Child("lose_disk"), "node");
    if (renewed.Contains(node)) continue;
    reader.Fail(place.Error(
        "action", i,
        absl::StrCat("no `change` introduces the new machine of ",
                     Describe(node), "; add a change with `what: REPLACE`")));
  }
  if (reader.ok() && !RunsLatestFormatInTheEnd(plan)) {
    return reader.Fail(place.Error(
        "limits",
        "a cluster of an old `entry_format` is read-only; omit that limit, or "
        "set it to 2 in RAFT or 3 in ORDERED and add a `change` with `what: "
        "UPGRADE`"));
  }
  if (!reader.ok() || !HasChanges(plan)) return;
  const auto fail = [&](size_t number, absl::string_view why) {
    reader.Fail(changes.empty() ? place.Error("members", 0, why)
                                : place.Error("action", changes[number], why));
  };
  if (HasEpochs(plan.config.mode)) {
    return fail(0,
                "scenarios cannot express epoch changes; use RAFT or ORDERED, "
                "or `sim fuzz --changes`");
  }
  if (!Claims(plan, Property::kChangesEnd)) {
    return fail(
        0, "this mode does not support reconfiguration; use RAFT or ORDERED");
  }
  if (const std::optional<WrongChange> wrong = FindWrongChange(plan)) {
    return fail(wrong->number, wrong->why);
  }
  FindRolesOfChanges(plan);
}

}  // namespace

void ReadActions(const Place& place, const scenario::Scenario& text,
                 Reader& reader) {
  for (int i = 0; reader.ok() && i < text.action_size(); ++i) {
    const Text& action = text.action(i);
    ReadAction(place.Child("action", i), action, reader);
    if (!reader.ok()) return;
    reader.scenario.action_places.resize(
        reader.plan().actions.size(),
        std::string(place.Error("action", i, "").message()));
    CheckByzantineRoles(place.Child("action", i), action, reader);
    if (action.has_lead() &&
        !CheckClaim(reader.plan().config.mode, Property::kChangesEnd).ok()) {
      reader.Fail(place.Error("action", i,
                              "this mode has no leader; use RAFT or ORDERED"));
    }
    if (action.has_free_space() && !CanFreeSpace(reader.plan().config.mode)) {
      reader.Fail(place.Error(
          "action", i, "this mode has no `free_space`; use a built-in mode"));
    }
    if (action.has_change() && reader.plan().actions.back().when.after) {
      reader.Fail(place.Error(
          "action", i,
          "a change cannot wait for a condition, because it must eventually "
          "complete; set `when` to a time, such as \"10ms\""));
    }
  }
  CheckChanges(place, text, reader);
}

}  // namespace distdb::sim
