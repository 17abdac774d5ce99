#include "node/redis/commands/client_reads.h"

#include <utility>

namespace distdb {

bool ClientReads::TakeReply(const Reply& reply) {
  if (reply.request.value() < kFirstBarrier) return false;
  gate_.OnBarrier(reply.client.value(), reply);
  return true;
}

void ClientReads::Poll() {
  if (gate_.IsIdle()) return;
  gate_.Poll();
  loop_.Cancel(timer_);
  // It only makes the loop run.
  if (const Time deadline = gate_.NextDeadline(); deadline != kNever)
    timer_ = loop_.AddTimer(deadline, [] {});
}

RequestId ClientReads::SendBarrier(ReadGate::Reader reader, Command barrier,
                                   Duration /*timeout*/) {
  const RequestId request(next_barrier_++);
  backend_.Execute(ClientId(reader), request, std::move(barrier),
                   /*user=*/nullptr);
  return request;
}

bool ClientReads::Prefetch(ReadGate::Reader reader,
                           absl::Span<const Value> values) {
  return backend_.Prefetch(values, [this, reader] {
    gate_.OnFetched(reader);
    on_fetched_(ClientId(reader));
  });
}

}  // namespace distdb
