// Topic: what a COMPARE asks, and the COMPARED that answers it. Each topic has a range of
// its own for the number of the question, which stands in `seq`.

#ifndef DISTDB_CORE_TRANSFER_TOPIC_H_
#define DISTDB_CORE_TRANSFER_TOPIC_H_

#include <cstdint>

#include "core/base/types.h"

namespace distdb::transfer {

enum class Topic : uint8_t {
  kPromises,  // What has been promised to whom (tombstone_horizon.h).
  kEntries,   // What the asker lacks in a range of keys (transfer.h),
  kScrub,     // or holds wrongly (scrub.h).
  kRecall,  // What the asker has said before it lost its disk (vote_recovery.h).
};

inline constexpr Seq kPromisesNumber{1};
inline constexpr Seq kRecallsBegin{uint64_t{1} << 62};
inline constexpr Seq kScrubsBegin{uint64_t{1} << 63};

constexpr Topic TopicOf(Seq number) {
  if (number == kPromisesNumber) return Topic::kPromises;
  if (number >= kScrubsBegin) return Topic::kScrub;
  return number >= kRecallsBegin ? Topic::kRecall : Topic::kEntries;
}

}  // namespace distdb::transfer

#endif  // DISTDB_CORE_TRANSFER_TOPIC_H_
