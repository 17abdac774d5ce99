#include "core/membership/agreed_listing.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/base/largest.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/modes.h"
#include "core/protocol/entry_format.h"

namespace distdb::membership {
namespace {

auto VersionOf(const Listing& listing) {
  // Earlier releases report no format.
  return std::pair(listing.number,
                   std::max(listing.entry_format, kFirstEntryFormat));
}

bool HaveSameRoles(const Listing& a, const Listing& b) {
  const auto role = [](const auto& each) {
    return std::tie(each.first, each.second.key, each.second.is_learner,
                    each.second.is_observer);
  };
  return VersionOf(a) == VersionOf(b) && a.grants == b.grants &&
         a.lacks_views == b.lacks_views && a.is_joining == b.is_joining &&
         absl::c_equal(a.members, b.members, [&](const auto& x, const auto& y) {
           return role(x) == role(y);
         });
}

// Whether the directory has every listed key, and if asked the addresses too.
bool NamesOnlyKnownMachines(const KnownMembers& known, const Listing& listing,
                            bool with_addresses) {
  return absl::c_all_of(listing.OthersThan(0), [&](const auto& each) {
    const Machine& listed = each.second.machine;
    return absl::c_any_of(known.machines, [&](const Machine& machine) {
      return with_addresses ? machine == listed : machine.key == listed.key;
    });
  });
}

// Gives member `id` a state that `needed` of the `agreeing` listings back. Returns false if too
// few agree on whether it is connected.
bool ConfirmState(const std::vector<Listing>& agreeing, int needed, uint32_t id,
                  Listed& member) {
  const auto is_backed = [&](auto holds) {
    return absl::c_count_if(agreeing, [&](const Listing& listing) {
             return holds(listing.members.at(id));
           }) >= needed;
  };
  using enum Listed::State;
  if (is_backed([](const Listed& it) { return it.IsConnected(); })) {
    member.state =
        is_backed([](const Listed& it) { return it.IsUp(); }) ? kUp : kFilling;
  } else if (is_backed([](const Listed& it) { return !it.IsConnected(); })) {
    member.state = is_backed([](const Listed& it) { return it.state == kDown; })
                       ? kDown
                       : kExpected;
  } else {
    return false;
  }
  member.leads = is_backed([](const Listed& it) { return it.leads; });
  std::vector<uint32_t> formats;
  formats.reserve(agreeing.size());
  for (const Listing& listing : agreeing)
    formats.push_back(listing.members.at(id).supported_format);
  member.supported_format = Largest(std::move(formats), needed);
  return true;
}

// `candidate` with confirmed states, if enough of `listings` confirm it.
std::optional<Listing> Confirm(const KnownMembers& known,
                               const std::vector<Listing>& listings,
                               Listing candidate) {
  const int needed = known.Needed();
  std::vector<Listing> agreeing;
  int identical = 0;
  for (const Listing& other : listings) {
    if (!HaveSameRoles(candidate, other)) continue;
    const bool is_identical = candidate.OthersThan(0) == other.OthersThan(0);
    identical += is_identical;
    // Until the log names the addresses, each node has its own.
    if (is_identical || candidate.number == 0) agreeing.push_back(other);
  }
  if (std::ssize(agreeing) < needed) return std::nullopt;
  // No single node introduces a machine.
  if (identical < std::max(needed, 2) &&
      !NamesOnlyKnownMachines(known, candidate, /*with_addresses=*/needed > 1))
    return std::nullopt;
  for (auto& [id, member] : candidate.members) {
    if (!ConfirmState(agreeing, needed, id, member)) return std::nullopt;
  }
  return candidate;
}

}  // namespace

NodeSet KnownMembers::Witnesses() const {
  const NodeSet voters = FoundersOf(roster, Mode::kOrdered);
  // A copy of a node's `members` file does not name that node as a voter.
  return voters.empty() ? NodesOf(roster) : voters;
}

int KnownMembers::Needed() const {
  const int voters = Witnesses().size() + unproven_voters;
  // Of two voters, only one is left to confirm the other's removal.
  return std::max(RowOf(Mode::kOrdered).Liars(voters) + 1, voters > 2 ? 2 : 1);
}

absl::StatusOr<Listing> ConfirmListing(
    const KnownMembers& known, const std::map<uint32_t, Listing>& answers) {
  std::vector<Listing> listings;
  for (const NodeId witness : known.Witnesses()) {
    const auto answer = answers.find(witness.value() + 1);
    if (answer != answers.end() && !answer->second.is_joining &&
        answer->second.number >= known.number)
      listings.push_back(answer->second);
  }
  absl::c_stable_sort(listings, [](const Listing& a, const Listing& b) {
    return VersionOf(a) > VersionOf(b);
  });
  for (const Listing& candidate : listings) {
    if (std::optional<Listing> confirmed = Confirm(known, listings, candidate))
      return *std::move(confirmed);
  }
  return absl::UnavailableError(absl::StrCat(
      "fewer than ", known.Needed(), " of the ", known.Witnesses().size(),
      " voters that --dir names confirm the membership configuration; start "
      "them, or pass their addresses in --addr. If they have left the cluster, "
      "copy a current members.current into --dir, or copy the file `members` "
      "from a trusted node's data directory to that name"));
}

absl::Status CheckConfirmable(const KnownMembers& known,
                              const Listing& listing) {
  const NodeSet remaining = known.Witnesses().Where([&](NodeId node) {
    return listing.Find(node.value() + 1, known.roster.at(node).machine.key) !=
           nullptr;
  });
  const int needed = std::max(
      known.Needed(),
      NamesOnlyKnownMachines(known, listing, /*with_addresses=*/false) ? 1 : 2);
  if (listing.number <= known.number || remaining.size() >= needed)
    return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "--dir is out of date, or the contacted node is faulty: it lists "
      "configuration ",
      listing.number,
      ", which too few of the voters that --dir names can confirm. Copy "
      "members.current from the directory in which the changes were made, or "
      "copy the file `members` from a trusted node's data directory to that "
      "name"));
}

std::optional<size_t> FindAgreedListing(const std::vector<Listing>& listings) {
  if (listings.size() == 1) return 0;
  const size_t needed = std::max<size_t>(2, (listings.size() + 2) / 3);
  std::optional<size_t> best;
  size_t most = 0;
  for (size_t i = 0; i < listings.size(); ++i) {
    size_t roles = 0;
    size_t addresses = 0;
    for (const Listing& other : listings) {
      if (!HaveSameRoles(listings[i], other)) continue;
      ++roles;
      if (listings[i].OthersThan(0) == other.OthersThan(0)) ++addresses;
    }
    // Until the log names the addresses, each node has its own. The most common ones win.
    if ((listings[i].number == 0 ? roles : addresses) < needed) continue;
    if (best.has_value() && std::pair(VersionOf(listings[i]), addresses) <=
                                std::pair(VersionOf(listings[*best]), most))
      continue;
    best = i;
    most = addresses;
  }
  return best;
}

}  // namespace distdb::membership
