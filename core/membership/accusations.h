// Accusations: which machines have been caught violating the protocol, and by whom.
//
// A node that catches a peer knows that it is Byzantine, but mostly cannot prove that to others. So
// it accuses the peer's key. The others reach a *verdict* once f + 1 voters have done so, since one
// of those is correct. A voter with a verdict joins the accusers, so that later members reach it
// too. A verdict concerns a key: the machine that replaces the accused one starts without any.
//
// A node that lags may judge by an f that has since grown. So a verdict records its f, also when it
// is passed on, and counts only where f is no larger.
//
// Bound: one accusation for each pair of keys that have been in the roster together.

#ifndef DISTDB_CORE_MEMBERSHIP_ACCUSATIONS_H_
#define DISTDB_CORE_MEMBERSHIP_ACCUSATIONS_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/membership/roster.h"
#include "core/membership/weak_quorum.h"
#include "core/protocol/fault.h"

namespace distdb::membership {

// What is held against one member.
struct Charge {
  std::map<NodeId, FaultKind> accusers;  // Those that are still members.
  bool has_verdict = false;
};

class Accusations {
 public:
  // Reads what ToText has written. Returns nothing for any other text.
  static std::optional<Accusations> FromText(absl::string_view text);
  std::string ToText() const;

  // `accuser` has the key that the roster names for it. An accusation of a key that is not in the
  // roster is ignored. Returns whether anything has changed.
  bool Add(NodeId accuser, const Accusation& accusation, const Roster& roster,
           const WeakQuorum& quorum);

  // For each member that is accused, or has a verdict.
  std::map<NodeId, Charge> Charges(const Roster& roster,
                                   const WeakQuorum& quorum) const;
  // What that member, whose record this is, tells its peers of the present ones.
  std::vector<Accusation> MadeBy(NodeId accuser, const Roster& roster,
                                 const WeakQuorum& quorum) const;

 private:
  struct Claim {
    FaultKind kind = FaultKind::kMalformedMessage;
    int withstands = -1;
  };
  struct Case {
    // The claims of present members that withstand so many liars.
    std::map<NodeId, FaultKind> Accusers(const Roster& roster, int liars) const;

    std::map<std::string, Claim> claims;  // By the accuser's key.
    int verdict_withstands = -1;
  };

  std::map<std::string, Case> cases_;  // By the accused key.
};

}  // namespace distdb::membership

#endif  // DISTDB_CORE_MEMBERSHIP_ACCUSATIONS_H_
