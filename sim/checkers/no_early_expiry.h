// NoEarlyExpiry: a key lasts its TTL, counted from when a client asked for it. So a
// lock has one owner at a time.
//
//   ∀ keys k that expire at t: ∃ a request at s that gave k a TTL, s + TTL <= t + slack
//
// It needs true clocks (claims.h). Keys with an absolute expiry are not checked.

#ifndef DISTDB_SIM_CHECKERS_NO_EARLY_EXPIRY_H_
#define DISTDB_SIM_CHECKERS_NO_EARLY_EXPIRY_H_

#include <map>
#include <string>

#include "sim/checkers/checker.h"

namespace distdb::sim {

class NoEarlyExpiry final : public Checker {
 public:
  // The log's clock may lag by what a message or a restart takes.
  static constexpr Duration kSlack = 250 * kMillisecond;

  NoEarlyExpiry(const Population& population, Verdict* verdict)
      : Checker(population, verdict, kInRequests | kInDeliveries) {}

  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override;

 private:
  void NoteRequest(Time at, const Transaction& transaction);

  std::map<std::string, Time> earliest_;  // By key.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_NO_EARLY_EXPIRY_H_
