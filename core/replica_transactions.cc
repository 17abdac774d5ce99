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
  // All whose clocks it knew may have gone. Members that can change do tell theirs, so a new log
  // waits for one of them.
  const bool awaits_clock =
      list_ > 0 && !clocks_.IsAlone() && !clocks_.HasOthers();
  log_clock_.Tick(
      now_, Timestamp(static_cast<uint64_t>(store_.time()) * kMillisecond),
      IsLeader() && !awaits_clock, clocks_);
  if (mode_.survives_liars) {
    replicator_->NoteClocks(clocks_.LatestBut(mode_.Liars(Voters().size())));
  }
  replicator_->NoteTime(
      WallTime(static_cast<int64_t>(log_clock_.time().value())));
}

int64_t Replica::LogTime() const {
  const auto time = static_cast<int64_t>(log_clock_.time().value());
  // The log may have been quiet for long.
  if (time != 0) return std::max(store_.time(), time / kMillisecond);
  // Or it is new. Else the next Tick goes on from its last time, whatever the own clock says.
  if (store_.time() == 0) return wall_now_.value() / kMillisecond;
  // It steps forward at once if a majority of the clocks is far ahead.
  LogClock next = log_clock_;
  next.Tick(now_,
            Timestamp(static_cast<uint64_t>(store_.time()) * kMillisecond),
            /*leads=*/false, clocks_);
  return std::max(store_.time(),
                  static_cast<int64_t>(next.time().value()) / kMillisecond);
}

bool Replica::IsLeader() const {
  const std::optional<Leadership> leads = replicator_->Leads();
  return leads.has_value() && leads->leader == config_.self;
}

}  // namespace distdb
