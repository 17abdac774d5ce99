// Way: what a replica knows of the way to one peer, so that it sends again only
// what may be lost.
//
// What a driver tells of it are round trips and Transit (event.h). One that tells
// neither makes a replica wait for as long as is configured.

#ifndef DISTDB_CORE_PROTOCOL_WAY_H_
#define DISTDB_CORE_PROTOCOL_WAY_H_

#include <algorithm>
#include <cstddef>

#include "core/base/types.h"
#include "core/config.h"
#include "core/event.h"

namespace distdb {

class Way {
 public:
  // How many round trips a peer has to show progress. Two take an instance from
  // its SEND to the watermark that tells of it; the third is for the disks.
  static constexpr int kRoundTrips = 3;

  // A longer one counts at once, as what is sent too early is sent in vain. A
  // shorter one counts by and by: a single one may have been lucky.
  static Duration Blend(Duration known, Duration time) {
    constexpr Duration kShare = 8;
    return std::max(time, known - (known - time) / kShare);
  }
  // What a busy machine with a slow disk takes to read and write so much.
  static Duration TimeFor(size_t bytes) {
    constexpr size_t kLarge = size_t{1} << 30;
    constexpr Duration kTimePerByte = kSecond / 4'000'000;
    return static_cast<Duration>(std::min(bytes, kLarge)) * kTimePerByte;
  }

  void HearRoundTrip(Duration time) { round_trip_ = Blend(round_trip_, time); }
  Duration round_trip() const { return round_trip_; }

  // After how long without progress the peer is sent again what it lacks, of which
  // `bytes` are payloads. Never less than is configured, which disks need also where
  // peers are near; and never more than the longest wait, or a peer that answers pings
  // late by intent or after a jam would be forgotten.
  Duration ResendInterval(const Config& config, size_t bytes = 0) const {
    constexpr size_t kSmall = 64 * 1024;
    const Duration writes = TimeFor(std::max(bytes, kSmall) - kSmall);
    const Duration longest = config.resend_interval_max;
    if (round_trip_ >= longest / kRoundTrips) return longest;
    const Duration answers =
        std::max(config.resend_interval, kRoundTrips * round_trip_);
    return std::min(answers + writes, std::max(answers, longest));
  }

  void HearTransit(const Transit& transit) {
    sends_ = transit.to_peer;
    brings_ = transit.from_peer;
  }
  // Payloads are on their way to the peer; or from it, as it says.
  bool sends() const { return sends_; }
  bool brings() const { return brings_; }

  // The channel has opened anew.
  void Reopen() { sends_ = brings_ = false; }

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(round_trip_, sends_, brings_);
  }

 private:
  Duration round_trip_ = 0;  // 0: not known.
  bool sends_ = false;
  bool brings_ = false;
};

}  // namespace distdb

#endif  // DISTDB_CORE_PROTOCOL_WAY_H_
