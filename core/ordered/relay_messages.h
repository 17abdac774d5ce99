// The messages that stand for an ORDER while followers relay its payload (disseminator.h).

#ifndef DISTDB_CORE_ORDERED_RELAY_MESSAGES_H_
#define DISTDB_CORE_ORDERED_RELAY_MESSAGES_H_

#include <cstdint>

#include "core/ordered/choice.h"
#include "core/protocol/message.h"

namespace distdb::ordered {

// The leader's ORDER of a write, with the payload's digest in place of the payload.
struct Header {
  static constexpr MessageKind kKind = MessageKind::kHeader;
  View view = 0;
  uint32_t life = 0;
  Index index = 0;
  uint32_t bytes = 0;    // Of the payload.
  uint32_t wait_ms = 0;  // For relayers, beyond a round trip.

  template <typename List>
  constexpr void Numbers(List& list) {
    list("view", view);
    list("life", life);
    list("index", index);
    list("bytes", bytes);
    list("wait_ms", wait_ms);
  }
};

// A part of that payload, from the leader or from a voter that forwards it.
struct Slice {
  static constexpr MessageKind kKind = MessageKind::kSlice;
  View view = 0;
  uint32_t number = 0;
  Index index = 0;
  uint64_t forward_to = 0;  // The bits of a NodeSet.

  template <typename List>
  constexpr void Numbers(List& list) {
    list("view", view);
    list("number", number);
    list("index", index);
    list("forward_to", forward_to);
  }
};

// To the leader: "I could not complete this entry. Send me its ORDER."
struct Missing {
  static constexpr MessageKind kKind = MessageKind::kMissing;
  View view = 0;
  Index index = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("view", view);
    list("index", index);
  }
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_RELAY_MESSAGES_H_
