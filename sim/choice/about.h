// About: what is being decided, by what it means. See choice.h.

#ifndef DISTDB_SIM_CHOICE_ABOUT_H_
#define DISTDB_SIM_CHOICE_ABOUT_H_

#include <compare>
#include <cstdint>

#include "core/base/types.h"
#include "core/protocol/message.h"
#include "sim/choice/decision.h"

namespace distdb::sim {

// "No node": for decisions that concern none, or one only.
inline constexpr NodeId kNobody{~uint32_t{0}};

// Fields that do not apply keep their default.
struct About {
  Decision decision = Decision::kNone;
  NodeId from = kNobody;  // The node it concerns, or the sender.
  NodeId to = kNobody;    // The receiver.
  MessageKind message = MessageKind{0};
  InstanceId instance = {};
  // Which of the digests of `instance`, by first appearance; see DigestNames.
  uint32_t digest_class = 0;
  // Tells apart decisions that are equal in all other fields: how often the
  // same has happened before, or which of several things this one is about.
  uint64_t occurrence = 0;

  friend constexpr auto operator<=>(const About&, const About&) = default;
};

// For tables of what was decided; equal for equal `about`.
uint64_t FingerprintOf(const About& about);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHOICE_ABOUT_H_
