// The transactions of a replica, and the time of the log.

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/answer.h"
#include "core/replica.h"

namespace distdb {
absl::Status Replica::CheckTransaction(const Transaction& transaction) const {
  for (const Guard& guard : transaction.guards) {
    if (guard.key.size() > kKeyBytesMax) {
      return TooLong("a key", guard.key.size(), kKeyBytesMax);
    }
  }
  for (size_t i = 0; i < transaction.operations.size(); ++i) {
    if (const char* wrong =
            WhatIsWrong(transaction.operations[i], config_.value_bytes_max)) {
      return absl::InvalidArgumentError(
          absl::StrCat("operation ", i + 1, " has ", wrong));
    }
  }
  return absl::OkStatus();
}

void Replica::HandleTransaction(const Request& request,
                                const Transaction& transaction,
                                Effects& effects, bool is_write) {
  PendingBatch* const batch = Admit(
      request, CheckTransaction(transaction),
      {.bytes = 1 + EncodedBytes(transaction), .transacts = true}, effects);
  if (batch == nullptr) return;
  batch->writes.back().is_write = is_write;
  batch->builder.Add(transaction);
}

void Replica::KeepTime() {
  if (!MayTransact()) return;
  if (mode_.survives_liars) {
    replicator_->NoteClocks(
        time_.clocks().LatestBut(mode_.Liars(Voters().size())));
  }
  replicator_->NoteTime(
      time_.AdvanceLogClock(IsLeader(), /*has_reconfigured=*/list_ > 0));
}

bool Replica::IsLeader() const {
  const std::optional<Leadership> leads = replicator_->Leads();
  return leads.has_value() && leads->leader == config_.self;
}

}  // namespace distdb
