// VoterClocks: the time of each voter's last tick, in protocol 2 of mode ordered.
//
// The store's time follows the (f + 1)-th largest. So it never passes the fastest
// correct clock, and f voters cannot stop it.

#ifndef DISTDB_CORE_STORE_VOTER_CLOCKS_H_
#define DISTDB_CORE_STORE_VOTER_CLOCKS_H_

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/base/largest.h"
#include "core/base/types.h"

namespace distdb {

struct VoterClocks {
  // Returns 0 if the voter has not ticked in that configuration.
  int64_t Of(NodeId voter, uint32_t in_configuration) const {
    const auto found = times.find(voter.value());
    return found == times.end() || in_configuration != configuration
               ? 0
               : found->second;
  }

  int64_t ReachedBy(int quorum) const {
    std::vector<int64_t> all;
    all.reserve(times.size());
    for (const auto& [voter, time] : times) all.push_back(time);
    return Largest(std::move(all), quorum);
  }

  void Fields(auto& archive) { archive(configuration, times); }

  // The ticks, and the votes on leases, count only in this one.
  uint32_t configuration = 0;
  std::map<uint32_t, int64_t> times;  // By node number, in milliseconds.
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_VOTER_CLOCKS_H_
