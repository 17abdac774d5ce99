// Who may write what, in protocol 2 of mode ordered.
//
//   Authorized   each applied entry is permitted to its origin by the configuration that
//                committed it, and only members hold grants. A node refuses a request just
//                if its grant does not permit it.
//   WithinQuota  a node counts each grant's usage rightly, and within a configuration that
//                never grows beyond the quota

#ifndef DISTDB_SIM_CHECKERS_ORDERED_AUTHORIZED_H_
#define DISTDB_SIM_CHECKERS_ORDERED_AUTHORIZED_H_

#include <cstdint>
#include <map>
#include <string>

#include "sim/checkers/checker.h"

namespace distdb::sim {

class Authorized final : public StateChecker {
 public:
  using StateChecker::StateChecker;

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;
  void OnCrash(Time, NodeId node, Token) override { usage_.erase(node); }

 private:
  struct Counted {
    uint32_t configuration = 0;
    std::map<std::string, int64_t> bytes;
  };

  // These return what is wrong, or nothing.
  std::string CheckEntry(const Delivery& delivery) const;
  std::string CheckUsage(const Replica& replica);

  uint64_t position_ = 0;
  std::map<NodeId, Counted> usage_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_ORDERED_AUTHORIZED_H_
