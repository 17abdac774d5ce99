#include "core/replica/ttl_gate.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/client/answer.h"
#include "core/protocol/memory_use.h"
#include "core/replica/write_checks.h"

namespace distdb {
namespace {

size_t HeldBytes(const Command& command) {
  return kWaitingWriteBytes + kWaitingBatchBytes + BytesInBatch(command);
}

}  // namespace

bool TtlGate::MustHold(const Request& request) const {
  return (!time_.knows_time() && SetsTtl(request.command)) ||
         (clients_.contains(request.client) &&
          (std::holds_alternative<Write>(request.command) ||
           std::holds_alternative<Transaction>(request.command)));
}

bool TtlGate::Hold(const Request& request, Effects& effects) {
  if (bytes_ + HeldBytes(request.command) > config_.waiting_bytes_max)
    return false;
  Add({request, time_.now()});
  effects.held.push_back(request.request);
  return true;
}

Time TtlGate::RefusalTime(const Held& held) const {
  // A client with a long deadline is better off at another node.
  return held.since + std::min(held.request.TimeoutOr(config_.request_timeout),
                               Clocks::kReportLife);
}

void TtlGate::Add(Held held) {
  clients_.insert(held.request.client);
  bytes_ += HeldBytes(held.request.command);
  deadline_ = std::min(deadline_, RefusalTime(held));
  held_.push_back(std::move(held));
}

std::vector<TtlGate::Held> TtlGate::TakeAll() {
  clients_.clear();
  bytes_ = 0;
  deadline_ = kNever;
  return std::exchange(held_, {});
}

std::vector<Request> TtlGate::TakeReleased(Effects& effects) {
  std::vector<Request> released;
  if (!time_.knows_time()) return released;
  for (Held& each : TakeAll()) {
    each.request.timeout =
        std::max<Duration>(each.request.TimeoutOr(config_.request_timeout) -
                               (time_.now() - each.since),
                           1);
    effects.released.push_back(each.request.request);
    released.push_back(std::move(each.request));
  }
  return released;
}

void TtlGate::RefuseOverdue(const absl::Status& why, Effects& effects) {
  // Refusing a little early keeps these passes over all writes rare.
  const Time until = time_.now() + config_.request_timeout / 16;
  std::set<ClientId> refused;
  for (Held& each : TakeAll()) {
    const Request& request = each.request;
    if (RefusalTime(each) > until && !refused.contains(request.client)) {
      Add(std::move(each));
      continue;
    }
    refused.insert(request.client);
    effects.replies.push_back(Answer(request.client, request.request, why));
  }
}

}  // namespace distdb
