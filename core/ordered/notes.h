// What an engine of mode ordered notes of other nodes and of its own work: values without
// rules of their own.

#ifndef DISTDB_CORE_ORDERED_NOTES_H_
#define DISTDB_CORE_ORDERED_NOTES_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/config.h"
#include "core/digest.h"
#include "core/message.h"
#include "core/ordered/choice.h"
#include "core/ordered/draft.h"
#include "core/ordered/limits.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/payload.h"
#include "core/sequence/log.h"
#include "core/types.h"
#include "core/way.h"

namespace distdb::ordered {

using sequence::Entry;
using sequence::Session;

// So long a node believes another one that something is on its way.
inline constexpr Duration kOnItsWayMax = 60 * kSecond;

// What this node knows of another one.
struct Peer {
  SignedPlace next_members;  // Where the next list stands, as it has signed,
  Place next_told;           // and as it says.

  // Another machine may have had its number. What that one has said of views, logs and states
  // counts no more. The one that is there now says again what is needed.
  void ForgetWords() { *this = {}; }
};

// Which members there are, and were (lists.cc).
struct Lists {
  Index counted = 0;      // Who listens and has so much may count.
  Time count_at;          // When that is looked at.
  Time asked_at;          // Since when the next list is asked for,
  Time asked_last;        // and when it was last.
  uint32_t given_up = 0;  // So many leaders were given up for a listener.
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_NOTES_H_
