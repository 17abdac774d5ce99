// Traitors: the liars of mode ordered. They take part, vote and lead, and lie in the middle of it.
//
// Powers: each liar runs a replica (puppet.h), or two where it is to show two faces. These believe
// every signature. Liars talk among themselves without delay, each face with the same one of the
// others. What passes between them and the other nodes goes through the tricks of the round
// (tricks.h). While faults last there are kRounds rounds, or one; the last never ends.

#ifndef DISTDB_SIM_ADVERSARY_ORDERED_TRAITORS_H_
#define DISTDB_SIM_ADVERSARY_ORDERED_TRAITORS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/event.h"
#include "core/protocol/digest_signer.h"
#include "core/protocol/message.h"
#include "core/protocol/signer.h"
#include "sim/adversary/ordered/pattern.h"
#include "sim/adversary/ordered/tricks.h"
#include "sim/adversary/players.h"
#include "sim/adversary/puppet.h"
#include "sim/adversary/stage.h"

namespace distdb::sim {

class Traitors final : public Players {
 public:
  static constexpr uint64_t kRounds = 6;

  // `stage` is not owned and outlives the traitors.
  explicit Traitors(Stage* stage);

  void HandleTurn(Time now, NodeId liar) override;
  void HandleMessage(Time now, NodeId liar, NodeId from,
                     const Message& message) override;
  void HandlePeerUp(Time now, NodeId liar, NodeId peer) override;
  void HandlePeerDown(Time now, NodeId liar, NodeId peer) override;
  void HandleWake(Time now) override;
  Time wake_at() const override;

 private:
  class Gullible final : public Signer {
   public:
    Gullible(const Digester* digester, NodeId self) : key_(digester, self) {}
    Signature Sign(absl::string_view text) const override {
      return key_.Sign(text);
    }
    bool Verify(NodeId, absl::string_view, const Signature&) const override {
      return true;
    }
    bool VerifyBy(absl::string_view, absl::string_view,
                  const Signature&) const override {
      return true;
    }

   private:
    const DigestSigner key_;
  };
  struct Traitor {
    Traitor(const Digester* digester, NodeId self) : signer(digester, self) {}

    const Gullible signer;
    std::deque<Puppet> faces;
    NodeSet channels;
    std::optional<Pattern> pattern;  // With Attack::kPatient.
  };

  void Begin(Time now);
  void SetClocks(Time now);
  Time RoundEnds() const;
  // At its own turns, and at the read rounds of others, with which their ticks begin.
  void WriteIllicitly(NodeId liar);
  void ForgePromotion(NodeId liar, NodeSet to, const Puppet& face);
  void Play(Time now, NodeId liar, const std::vector<Envelope>& moves);
  void StepAll(Time now, NodeId liar, const Event& event);
  // Carries what the faces have said, until they say no more.
  void Pass(Time now);
  void Pass(Time now, NodeId liar, size_t face, const Envelope& envelope);
  void Say(NodeId liar, NodeId to, const Message& message,
           const Message* original = nullptr);

  Stage& stage_;
  std::map<NodeId, Traitor> traitors_;
  bool has_begun_ = false;
  uint64_t round_ = 0;
  const uint64_t rounds_;
  Tricks tricks_;
  uint64_t requests_ = 0;
  uint64_t illicit_writes_ = 0;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_ORDERED_TRAITORS_H_
