// FalseReports: how a Byzantine member responds to `distdb members` in mode bracha.
//
// Powers: it reads the responses of all other members, and copies the watermarks of one. It
// acknowledges every directive, hides what it has accepted and echoed, and gives false receipts. In
// some ballots it shows an old directive, invents a mutation, never reports, sends malformed
// fields, replays another member's response, or stays silent.

#ifndef DISTDB_SIM_ADVERSARY_BRACHA_FALSE_REPORTS_H_
#define DISTDB_SIM_ADVERSARY_BRACHA_FALSE_REPORTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/digest.h"
#include "core/epoch/messages.h"
#include "sim/adversary/dice.h"

namespace distdb::sim {

class FalseReports {
 public:
  static constexpr char kInventedKey[] = "k0";
  static constexpr char kInventedValue[] = "invented";

  struct Answer {
    std::optional<std::string> response;
    bool invents = false;
  };

  // `digester` outlives it.
  explicit FalseReports(const Digester* digester) : digester_(digester) {}

  void Overhear(NodeId from, const std::string& bytes);
  // `of_ballot` is the same for all queries of a ballot to the member with this key.
  Answer Respond(const std::string& key, const epoch::Query& query,
                 Dice of_ballot, Dice dice);
  // Any that a Byzantine member has received.
  std::optional<epoch::Directive> OldDirective(Dice& dice) const;

 private:
  void Garble(epoch::Response& response, Dice& dice) const;

  const Digester* digester_;
  std::map<uint32_t, std::map<NodeId, epoch::Response>>
      overheard_;  // By configuration.
  std::vector<epoch::Directive> directives_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_BRACHA_FALSE_REPORTS_H_
