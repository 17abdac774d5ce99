#include "core/log/recovered_payloads.h"

#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "core/base/check.h"
#include "core/base/types.h"
#include "core/log/log_recovery.h"

namespace distdb {

Payload RecoveredPayloads::Read(uint64_t token) {
  absl::StatusOr<Record> record = log_->Load(Token(token));
  if (record.ok()) return std::move(record->payload);
  const absl::Status why = WithRemedy(record.status());
  if (exit_ != nullptr) exit_(why);
  DISTDB_CHECK(exit_ == nullptr, "a node does not go on without a payload");
  status_.Update(why);
  return Payload(std::string());
}

absl::Status RecoveredPayloads::Settle(std::vector<Record> records) {
  for (Record& record : records) {
    const Payload payload = std::exchange(record.payload, Payload());
    if (payload.is_shared()) payload.bytes();
  }
  return status_;
}

absl::StatusOr<Payload> RecoveredPayloads::TryBorrow(const Payload& payload) {
  Exit exit = std::exchange(exit_, nullptr);
  Payload read = payload.Borrow();
  exit_ = std::move(exit);
  if (!status_.ok()) return std::exchange(status_, absl::OkStatus());
  return read;
}

}  // namespace distdb
