#include "core/service/reads.h"

#include <utility>

namespace distdb::service {

ReadGate::Refuse Reads::Failing(StreamId stream) {
  return [this, stream](const absl::Status& why) { host_.Fail(stream, why); };
}

RequestId Reads::SendBarrier(StreamId stream, Command barrier,
                             Duration timeout) {
  return steps_.Execute(
      {.stream = stream, .timeout = timeout}, std::move(barrier),
      [this, stream](const Reply& reply) { gate_.OnBarrier(stream, reply); });
}

}  // namespace distdb::service
