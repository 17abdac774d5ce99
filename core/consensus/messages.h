// What the messages say that all modes with one log have (core/numbers.h).

#ifndef DISTDB_CORE_CONSENSUS_MESSAGES_H_
#define DISTDB_CORE_CONSENSUS_MESSAGES_H_

#include <cstdint>

#include "core/consensus/index.h"
#include "core/numbers.h"
#include "core/protocol/message.h"

namespace distdb::sequence {

// "Put this write of mine into the log." Its instance has the write; seq 0 begins the
// session `life`.
struct Propose {
  static constexpr MessageKind kKind = MessageKind::kPropose;
  Term term = 0;
  uint32_t life = 0;

  template <typename List>
  constexpr void Numbers(List& list) {
    list("term", term, 0);
    list("life", life, 12);
  }
};

}  // namespace distdb::sequence

#endif  // DISTDB_CORE_CONSENSUS_MESSAGES_H_
