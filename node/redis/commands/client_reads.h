// ClientReads: the ReadGate of the Redis front end. Each client is a reader, and its barriers go
// through the backend.

#ifndef DISTDB_NODE_REDIS_COMMANDS_CLIENT_READS_H_
#define DISTDB_NODE_REDIS_COMMANDS_CLIENT_READS_H_

#include <cstdint>
#include <functional>
#include <utility>

#include "core/client/command.h"
#include "core/read/read_gate.h"
#include "net/event_loop.h"
#include "node/api/backend.h"

namespace distdb {

class ClientReads final : private ReadGate::Host {
 public:
  // `loop` and `backend` outlive it. `on_fetched` is called when a client's values are cached.
  ClientReads(EventLoop* loop, Backend* backend,
              std::function<void(ClientId)> on_fetched)
      : loop_(*loop),
        backend_(*backend),
        on_fetched_(std::move(on_fetched)),
        gate_(&backend->replica(), this) {}
  ~ClientReads() override { loop_.Cancel(timer_); }

  ReadGate& gate() { return gate_; }
  // False if the reply is not that of a barrier.
  bool TakeReply(const Reply& reply);
  // At the end of each event-loop iteration.
  void Poll();

 private:
  // The requests of pipelines and scripts stay below this.
  static constexpr uint64_t kFirstBarrier = uint64_t{1} << 63;

  Time Now() const override { return loop_.now(); }
  // Redis commands have no timeouts of their own.
  RequestId SendBarrier(ReadGate::Reader reader, Command barrier,
                        Duration timeout) override;
  bool Prefetch(ReadGate::Reader reader,
                absl::Span<const Value> values) override;

  EventLoop& loop_;
  Backend& backend_;
  const std::function<void(ClientId)> on_fetched_;
  ReadGate gate_;
  uint64_t next_barrier_ = kFirstBarrier;
  TimerId timer_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_CLIENT_READS_H_
