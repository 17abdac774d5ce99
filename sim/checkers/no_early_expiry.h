// NoEarlyExpiry: a key lasts its TTL, counted from when a client asked for it. So a
// lock has one owner at a time.
//
//   ∀ keys k that expire at t: ∃ a request at s that gave k a TTL, s + TTL <= t + slack
//
// It judges by true time, and needs true clocks at all but f nodes (claims.h). Keys with an
// absolute expiry are not checked.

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

  // Correct clocks drift apart by `skew_ppm`. In mode ordered a TTL starts on the origin's clock
  // and ends on the voters', so it is shorter by the skew that they have reached.
  NoEarlyExpiry(const Population& population, Verdict* verdict,
                int64_t skew_ppm)
      : Checker(population, verdict, kInRequests | kInDeliveries),
        skew_ppm_(skew_ppm) {}

  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override;

 private:
  void NoteRequest(Time at, const Transaction& transaction);

  const int64_t skew_ppm_;
  std::map<std::string, Time> earliest_;  // By key.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_NO_EARLY_EXPIRY_H_
