#include "node/run/expiry_times.h"

#include <algorithm>
#include <variant>

#include "core/client/transaction.h"
#include "core/store/entry.h"

namespace distdb {
namespace {

// -1: it does not expire.
void MoveBack(int64_t ahead, int64_t& expires_at) {
  if (expires_at >= 0) expires_at = std::max<int64_t>(expires_at - ahead, 0);
}

}  // namespace

void ToLogTime(int64_t ahead, Command& command) {
  auto* const transaction = std::get_if<Transaction>(&command);
  if (ahead == 0 || transaction == nullptr) return;
  for (Operation& operation : transaction->operations) {
    Expiry& expiry = operation.expiry;
    // What has passed for every clock stays so.
    if (expiry.kind != Expiry::Kind::kAt || expiry.milliseconds <= 0) continue;
    expiry.milliseconds = std::min(expiry.milliseconds, kExpiryMax) + ahead;
  }
}

void ToWallTime(int64_t ahead, Reply& reply) {
  if (ahead == 0) return;
  MoveBack(ahead, reply.expires_at_ms);
  for (Result& result : reply.results) MoveBack(ahead, result.expires_at_ms);
}

}  // namespace distdb
