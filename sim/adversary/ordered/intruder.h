// Intruder: controls a founding machine from the middle of a run until it is replaced.
//
// The machine goes on from its disk, and all its messages pass through a Tamperer that
// holds its key. The attacks follow from one seed, so that a scenario can repeat them.

#ifndef DISTDB_SIM_ADVERSARY_ORDERED_INTRUDER_H_
#define DISTDB_SIM_ADVERSARY_ORDERED_INTRUDER_H_

#include <cstdint>

#include "absl/strings/string_view.h"
#include "core/config.h"
#include "core/protocol/digest_signer.h"
#include "core/protocol/signer.h"
#include "sim/adversary/tamperer.h"
#include "sim/choice/choice.h"
#include "sim/observe/fault_counters.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

class Intruder final : public Signer {
 public:
  // Puts its own signer and digester into `config`. The former ones, and `faults`, outlive this.
  Intruder(const Plan& plan, uint64_t seed, FaultCounters* faults,
           Config& config)
      : plan_(WithOnlyLiar(plan, config.self)),
        driver_(seed),
        chooser_(&driver_),
        tamperer_(&plan_, &chooser_, config.digester, faults),
        key_(tamperer_.digester(), config.self),
        verifier_(*config.signer) {
    config.digester = tamperer_.digester();
    config.signer = this;
  }

  Tamperer& tamperer() { return tamperer_; }

  Signature Sign(absl::string_view text) const override {
    return key_.Sign(text);
  }
  bool Verify(NodeId node, absl::string_view text,
              const Signature& signature) const override {
    return verifier_.Verify(node, text, signature);
  }
  bool VerifyBy(absl::string_view key, absl::string_view text,
                const Signature& signature) const override {
    return verifier_.VerifyBy(key, text, signature);
  }

 private:
  static Plan WithOnlyLiar(const Plan& plan, NodeId liar) {
    return {.config = plan.config,
            .liars = NodeSet::Of(liar),
            .heal_at = plan.heal_at};
  }

  const Plan plan_;
  SeedDriver driver_;
  Chooser chooser_;
  Tamperer tamperer_;
  const DigestSigner key_;
  const Signer& verifier_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_ORDERED_INTRUDER_H_
