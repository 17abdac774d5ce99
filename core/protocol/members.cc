#include "core/protocol/members.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "core/base/fields.h"
#include "core/base/payload.h"
#include "core/protocol/entry_format.h"

namespace distdb {
namespace {

// What a node is: 0, where it is no member.
int RoleOf(const Members& members, NodeId node) {
  constexpr int kVotes = 1;
  constexpr int kListens = 2;
  constexpr int kObserves = 3;
  return members.voters.Contains(node)      ? kVotes
         : members.listeners.Contains(node) ? kListens
         : members.observers.Contains(node) ? kObserves
                                            : 0;
}

// Who goes, or makes way for another machine, is among those that have gone.
bool HasGoneRightly(const Members& last, const Members& next) {
  const bool goes = last.All().Contains(next.changed) &&
                    (next.is_new_machine || !next.All().Contains(next.changed));
  if (next.gone.size() != last.gone.size() + (goes ? 1 : 0) ||
      !std::equal(last.gone.begin(), last.gone.end(), next.gone.begin())) {
    return false;
  }
  const auto machine = last.machines.find(next.changed);
  return !goes || machine == last.machines.end() ||
         next.gone.back() == machine->second.key;
}

// Each list names the machines of all, but the first one: the configuration does.
bool NamesMachinesOfAll(const Members& last, const Members& next) {
  NodeSet named;
  for (const auto& [node, machine] : next.machines) {
    named.Insert(node);
    const auto before = last.machines.find(node);
    const bool is_same =
        before != last.machines.end() && before->second == machine;
    if (node != next.changed && !last.machines.empty() && !is_same) {
      return false;
    }
  }
  return named == next.All();
}

// Earlier releases lack the last two fields, so each is left out while it is empty.
constexpr size_t kNoGrantsBytes = 1;
constexpr size_t kNoFormatsBytes = 4;

size_t BytesLeftOut(const Members& members) {
  if (members.grants.has_value()) return 0;
  return kNoGrantsBytes + (members.formats.empty() ? kNoFormatsBytes : 0);
}

// What `next` would be if it changed nothing.
Members Unchanged(Members last, const Members& next) {
  last.number = next.number;
  last.changed = next.changed;
  last.is_new_machine = false;
  last.changed_grant = next.changed_grant;
  if (last.machines.empty()) last.machines = next.machines;
  return last;
}

bool OnlySwitchesFormat(const Members& last, const Members& next) {
  if (next.formats.empty()) return false;
  const uint32_t format = next.formats.rbegin()->first;
  Members expected = Unchanged(last, next);
  expected.formats[format] = 0;
  return format > last.FormatAt(UINT64_MAX) && next == expected;
}

// A node that is removed loses its grant, or the next one with its number would inherit it.
bool KeepsGrants(const Members& last, const Members& next) {
  std::optional<Grants> expected = last.grants;
  if (expected.has_value()) {
    for (auto& [name, grant] : *expected)
      grant.nodes = grant.nodes & next.All();
  }
  return next.grants == expected;
}

bool OnlyChangesOneGrant(const Members& last, const Members& next) {
  if (!next.grants.has_value() ||
      !ValidateGrants(*next.grants, next.All()).ok())
    return false;
  Members expected = Unchanged(last, next);
  Grants& grants = expected.grants.emplace(last.grants.value_or(Grants()));
  grants.erase(next.changed_grant);
  if (const auto grant = FindGrant(next.grants, next.changed_grant))
    grants[next.changed_grant] = *grant;
  return next == expected;
}

}  // namespace

void Members::PlaceAt(uint64_t index) {
  for (auto& [format, since] : formats) {
    if (since == 0) since = index;
  }
}

uint32_t Members::FormatAt(uint64_t index) const {
  uint32_t latest = kFirstEntryFormat;
  for (const auto& [format, since] : formats) {
    if (since < index) latest = format;
  }
  return latest;
}

uint32_t Members::NextFormat(uint32_t first) const {
  return std::max(first, FormatAt(UINT64_MAX));
}

bool MayFollow(const Members& last, const Members& next) {
  const NodeId node = next.changed;
  const int was = RoleOf(last, node);
  const int is = RoleOf(next, node);
  const int places =
      next.voters.size() + next.listeners.size() + next.observers.size();
  // Who comes is new, and does not count at first. Who has listened may count.
  const bool may_be =
      was == 0 ? next.is_new_machine && is != 0 && !next.voters.Contains(node)
               : is == 0 || is == was ||
                     (last.listeners.Contains(node) &&
                      next.voters.Contains(node) && !next.is_new_machine);
  return next.number == last.number + 1 && !next.voters.empty() &&
         places == next.All().size() && may_be &&
         // Only that one changes.
         last.voters.Without(node) == next.voters.Without(node) &&
         last.listeners.Without(node) == next.listeners.Without(node) &&
         last.observers.Without(node) == next.observers.Without(node) &&
         last.lives == next.lives &&
         (last.formats == next.formats || OnlySwitchesFormat(last, next)) &&
         (next.changed_grant.empty() ? KeepsGrants(last, next)
                                     : OnlyChangesOneGrant(last, next)) &&
         HasGoneRightly(last, next) && NamesMachinesOfAll(last, next);
}

bool OnlyLetsCount(const Members& last, const Members& next) {
  return MayFollow(last, next) && !next.is_new_machine &&
         last.listeners.Contains(next.changed) &&
         next.voters.Contains(next.changed) && last.machines == next.machines &&
         last.gone == next.gone;
}

std::string OperatorsText(Epoch epoch, absl::string_view members) {
  return absl::StrCat("distdb members ", epoch.value(), ": ", members);
}

std::string WriteMembers(const Members& members) {
  const Payload all = ToPayload(members);
  return std::string(all.bytes().substr(0, all.size() - BytesLeftOut(members)));
}

std::optional<Members> ReadMembers(absl::string_view bytes) {
  for (const size_t left_out :
       {kNoGrantsBytes + kNoFormatsBytes, kNoGrantsBytes, size_t{0}}) {
    Members members;
    if (ReadAll(absl::StrCat(bytes, std::string(left_out, '\0')), members) &&
        BytesLeftOut(members) == left_out &&
        (members.formats.empty() ||
         members.formats.rbegin()->first <= kLatestEntryFormat)) {
      return members;
    }
  }
  return std::nullopt;
}

void MembersLayout(PayloadLayout& layout) {
  layout.Number("configuration", 4);
  layout.Number("changed", 4);
  layout.Number("is_new_machine", 1);
  for (const char* role : {"voters", "learners", "observers"})
    layout.Number(role, 8);
  layout.List("machines", 4, [&] {
    layout.Number("node", 4);
    layout.Bytes("public_key", 4);
    layout.Bytes("address", 4);
  });
  layout.List("gone", 4, [&] { layout.Bytes("public_key", 4); });
  layout.List("lives", 4, [&] {
    layout.Number("node", 4);
    layout.Number("life", 4);
  });
  if (!layout.rest().empty()) {
    layout.List("formats", 4, [&] {
      layout.Number("format", 4);
      layout.Number("index", 8);
    });
  }
  if (layout.rest().empty()) return;
  layout.Number("has_grants", 1);
  layout.List("grants", 4, [&] {
    layout.Bytes("name", 4);
    layout.Number("holders", 8);
    layout.List("prefixes", 4, [&] { layout.Bytes("key", 4); });
    layout.Number("quota", 8);
  });
  layout.Bytes("name", 4);
}

}  // namespace distdb
