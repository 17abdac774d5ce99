// Reads: the service's ReadGate. Each stream is a reader, a barrier is a step, and a refusal fails
// the stream.

#ifndef DISTDB_CORE_SERVICE_READS_H_
#define DISTDB_CORE_SERVICE_READS_H_

#include <utility>

#include "core/client/command.h"
#include "core/read/read_gate.h"
#include "core/service/host.h"
#include "core/service/steps.h"

namespace distdb::service {

class Reads final : private ReadGate::Host {
 public:
  // Both outlive it.
  Reads(service::Host* host, Steps* steps)
      : host_(*host), steps_(*steps), gate_(&host->status(), this) {}

  void Read(StreamId stream, ReadNeeds needs, ReadGate::Serve serve) {
    gate_.Read(stream, std::move(needs), std::move(serve), Failing(stream));
  }
  void ReadAfter(Command barrier, const Context& context,
                 ReadGate::Serve serve) {
    gate_.ReadAfter(std::move(barrier), context.stream, context.LocalNeeds(),
                    std::move(serve), Failing(context.stream));
  }
  void FollowWrite(StreamId stream, ReadGate::Serve serve) {
    Read(stream, ReadNeeds::AfterWrite(), std::move(serve));
  }

  ReadGate& gate() { return gate_; }
  const ReadGate& gate() const { return gate_; }

 private:
  ReadGate::Refuse Failing(StreamId stream);

  Time Now() const override { return host_.Now(); }
  RequestId SendBarrier(StreamId stream, Command barrier,
                        Duration timeout) override;
  bool Prefetch(StreamId stream, absl::Span<const Value> values) override {
    return host_.Prefetch(stream, values);
  }

  service::Host& host_;
  Steps& steps_;
  ReadGate gate_;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_READS_H_
