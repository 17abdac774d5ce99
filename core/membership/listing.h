// What `distdb members` and a node exchange. Nodes are numbered from 1 here, as
// the operator sees them.

#ifndef DISTDB_CORE_MEMBERSHIP_LISTING_H_
#define DISTDB_CORE_MEMBERSHIP_LISTING_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "core/base/types.h"
#include "core/membership/roster.h"
#include "core/protocol/grants.h"
#include "core/protocol/members.h"

namespace distdb::membership {

enum class Verb : uint8_t {
  kAdd,
  kObserve,
  kReplace,
  kRemove,
  kLead,
  kUpgrade,
  kGrant
};

inline bool BringsMachine(Verb verb) { return verb <= Verb::kReplace; }

struct ChangeRequest {
  Verb verb = Verb::kAdd;
  uint32_t number = 0;  // The node, or for kUpgrade the entry format.
  Machine machine;
  bool is_sure = false;  // The operator accepts less fault tolerance.
  // For kGrant, which ignores `number`. Without a grant, that of this name is removed.
  std::string name;
  std::optional<Grant> grant;
};

struct Listed {
  enum class State : uint8_t { kUp, kDown, kFilling, kExpected };

  bool IsVoter() const { return !is_learner && !is_observer; }
  bool IsUp() const { return state == State::kUp; }
  bool IsConnected() const { return IsUp() || state == State::kFilling; }
  bool HasJoined() const {
    return !is_learner && (IsUp() || state == State::kDown);
  }

  std::string key;
  Location location;
  std::string host;  // That of the peer address. Only the command sets it.
  State state = State::kDown;
  bool is_learner = false;
  bool is_observer = false;
  bool leads = false;
  // The latest entry format that its release supports; 0 if that is not known.
  uint32_t supported_format = 0;
};

// The applied configuration of one node, which may lag.
struct Listing {
  bool HasLeader() const {
    return absl::c_any_of(members,
                          [](const auto& each) { return each.second.leads; });
  }
  // Returns null unless the machine with this key has that number.
  const Listed* Find(uint32_t id, const std::string& key) const {
    const auto found = members.find(id);
    return found != members.end() && found->second.key == key ? &found->second
                                                              : nullptr;
  }
  // The other members, for the files of a new machine with the number `id`.
  Roster OthersThan(uint32_t id) const {
    Roster roster;
    for (const auto& [other, listed] : members) {
      if (other == id) continue;
      const Location& at = listed.location;
      roster[NodeId(other - 1)] = {
          {listed.key, at.peer_address + " " + at.client_address},
          !listed.IsVoter()};
    }
    return roster;
  }

  uint32_t number = 0;
  uint32_t entry_format = 0;
  std::map<uint32_t, Listed> members;
  std::optional<Grants> grants;
  // Mode ordered has used half of this configuration's views.
  bool lacks_views = false;
  // The node has yet to apply a configuration that names it, so any member may be missing.
  bool is_joining = false;
};

}  // namespace distdb::membership

#endif  // DISTDB_CORE_MEMBERSHIP_LISTING_H_
