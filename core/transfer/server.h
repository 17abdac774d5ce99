// Server: answers the questions of nodes that compare their store with this one.
//
// Bounded: a peer has so many bytes per second of what is read for it. One that
// asks for more is not answered, and asks again or asks others.

#ifndef DISTDB_CORE_TRANSFER_SERVER_H_
#define DISTDB_CORE_TRANSFER_SERVER_H_

#include <vector>

#include "core/base/types.h"
#include "core/bracha/payload_share.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/protocol/message.h"
#include "core/protocol/streams.h"
#include "core/store/store.h"
#include "core/transfer/doubts.h"
#include "core/transfer/tombstone_horizon.h"

namespace distdb::transfer {

class Server {
 public:
  static constexpr size_t kBytesPerSecond = 64 * 1024 * 1024;

  // `config` outlives it.
  explicit Server(const Config& config)
      : config_(config),
        shares_(static_cast<size_t>(config.nodes),
                bracha::PayloadShare(kBytesPerSecond, kSecond)),
        asked_at_(static_cast<size_t>(config.nodes), kNever) {}

  // A COMPARE.
  void Answer(NodeId from, const Message& message, Time now, const Store& store,
              const Doubts& doubts, const TombstoneHorizon& horizon,
              const Streams& streams, Effects& effects);

  // What the peer has said, and was saying in its own stream from `first` on.
  void AnswerVoteRecovery(NodeId from, Seq number, Seq first, Time now,
                          const TombstoneHorizon& horizon,
                          const Streams& streams, Effects& effects);
  // Whether the peer has asked for something of late: it lacks that.
  bool IsServing(NodeId peer, Time now) const {
    const Time asked_at = asked_at_[peer.value()];
    return asked_at != kNever && now < asked_at + config_.resend_interval_max;
  }

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    for (bracha::PayloadShare& share : shares_) archive(share);
    for (Time& asked_at : asked_at_) archive(asked_at);
  }

 private:
  const Config& config_;
  // By peer.
  std::vector<bracha::PayloadShare> shares_;
  std::vector<Time> asked_at_;
};

}  // namespace distdb::transfer

#endif  // DISTDB_CORE_TRANSFER_SERVER_H_
