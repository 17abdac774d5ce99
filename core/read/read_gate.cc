#include "core/read/read_gate.h"

#include <algorithm>

#include "core/apply/permits.h"
#include "core/base/check.h"
#include "core/store/restore_state.h"

namespace distdb {

absl::Status CheckStates(const ReplicaStatus& status, AllowedStates allowed) {
  if (!allowed.loading && status.IsLoading()) {
    return absl::UnavailableError(
        "this node is starting and replaying its write-ahead log; use another "
        "node");
  }
  if (!allowed.no_grant && !status.ServesData()) return HoldsNoGrant();
  if (!allowed.restoring && status.IsRestoring()) return RestoreInProgress();
  return absl::OkStatus();
}

void ReadGate::Read(Reader reader, ReadNeeds needs, Serve serve,
                    Refuse refuse) {
  const ReadNeeds::Freshness freshness = needs.freshness;
  Pending read{std::move(needs), std::move(serve), std::move(refuse)};
  if (freshness == ReadNeeds::Freshness::kLocal)
    return Enter(reader, std::move(read));
  const bool stale = freshness == ReadNeeds::Freshness::kSerializable;
  AwaitBarrier(Get{.stale = stale, .keys_only = true}, reader, std::move(read));
}

void ReadGate::ReadAfter(Command barrier, Reader reader, ReadNeeds needs,
                         Serve serve, Refuse refuse) {
  AwaitBarrier(std::move(barrier), reader,
               {std::move(needs), std::move(serve), std::move(refuse)});
}

void ReadGate::AwaitBarrier(Command&& barrier, Reader reader, Pending&& read) {
  // A node that lags may know of a restore that has ended.
  const absl::Status state = CheckStates(
      status_, {.no_grant = read.needs.allowed.no_grant, .restoring = true});
  if (!state.ok()) return read.refuse(state);
  const RequestId request =
      host_.SendBarrier(reader, std::move(barrier), read.needs.timeout);
  at_barrier_.emplace(std::pair(reader, request), std::move(read));
}

void ReadGate::OnBarrier(Reader reader, const Reply& reply) {
  const auto found = at_barrier_.extract({reader, reply.request});
  if (found.empty()) return;
  Pending& read = found.mapped();
  if (reply.status.ok()) return Enter(reader, std::move(read));
  read.refuse(status_.IsRestoring() ? RestoreInProgress() : reply.status);
}

void ReadGate::Enter(Reader reader, Pending&& read) {
  DISTDB_CHECK(!read.needs.allowed.loading, "a loading node has no store");
  if (!waiting_.contains(reader)) {
    if (const std::optional<absl::Status> outcome = Advance(reader, read))
      return Finish(read, *outcome);
  }
  read.since = host_.Now();
  blocked_until_ = std::min(blocked_until_, DeadlineOf(read));
  waiting_.emplace(reader, std::move(read));
}

bool ReadGate::IsBlocked(Reader reader, const Pending& read) const {
  return read.awaits_disk ? IsFetching(reader) : status_.store().is_mid_write();
}

Time ReadGate::DeadlineOf(const Pending& read) const {
  const Duration timeout =
      read.awaits_disk ? read.needs.disk_timeout : read.needs.timeout;
  if (read.since == kNever || timeout == ReadNeeds::kNoTimeout) return kNever;
  return read.since + (timeout > 0 ? timeout : status_.RequestTimeout());
}

std::optional<absl::Status> ReadGate::Advance(Reader reader, Pending& read) {
  if (read.awaits_disk && !IsFetching(reader)) {
    read.awaits_disk = false;
    read.since = host_.Now();
  }
  if (IsBlocked(reader, read)) {
    if (host_.Now() < DeadlineOf(read)) return std::nullopt;
    if (read.awaits_disk) {
      return absl::UnavailableError(
          "this node's disk is unresponsive, so the request was not applied; "
          "use another node");
    }
    return absl::DeadlineExceededError(
        "this node is still applying a long write or a snapshot, or waits for "
        "the repair of a damaged value; retry, or use another node");
  }
  ReadNeeds& needs = read.needs;
  absl::Status outcome = CheckStates(status_, needs.allowed);
  if (outcome.ok() && needs.permission != nullptr)
    outcome = (*needs.permission)();
  if (!outcome.ok() || needs.values == nullptr) return outcome;
  const auto values = std::exchange(needs.values, nullptr);
  read.awaits_disk = IsFetching(reader) ||
                     Prefetch(reader, values(StoreView(status_.store())));
  if (!read.awaits_disk) return outcome;
  read.since = host_.Now();
  return std::nullopt;
}

void ReadGate::Finish(const Pending& read, const absl::Status& outcome) const {
  if (!outcome.ok()) return read.refuse(outcome);
  read.serve(StoreView(status_.store()));
}

void ReadGate::Poll() {
  if (waiting_.empty() ||
      (status_.store().is_mid_write() && host_.Now() < blocked_until_))
    return;
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    const Reader reader = next->first;
    const std::optional<absl::Status> outcome = Advance(reader, next->second);
    if (!outcome.has_value()) {
      next = waiting_.upper_bound(reader);
      continue;
    }
    // This may add and cancel reads.
    Finish(waiting_.extract(next).mapped(), *outcome);
    next = waiting_.lower_bound(reader);
  }
  blocked_until_ = EarliestDeadline();
}

Time ReadGate::NextDeadline() const {
  if (waiting_.empty()) return kNever;
  return status_.store().is_mid_write() ? blocked_until_ : EarliestDeadline();
}

Time ReadGate::EarliestDeadline() const {
  Time deadline = kNever;
  for (auto next = waiting_.begin(); next != waiting_.end();
       next = waiting_.upper_bound(next->first)) {
    if (!IsBlocked(next->first, next->second)) return Time(0);
    deadline = std::min(deadline, DeadlineOf(next->second));
  }
  return deadline;
}

std::set<ReadGate::Reader> ReadGate::WaitingReaders() const {
  std::set<Reader> readers;
  for (const auto& [reader, read] : waiting_) readers.insert(reader);
  return readers;
}

void ReadGate::Cancel(Reader reader) {
  at_barrier_.erase(at_barrier_.lower_bound({reader, RequestId(0)}),
                    at_barrier_.upper_bound({reader, RequestId(UINT64_MAX)}));
  waiting_.erase(reader);
  fetches_.erase(reader);
  awaited_.erase(reader);
}

bool ReadGate::IsOpen(AllowedStates allowed) const {
  DISTDB_CHECK(!allowed.loading, "a loading node has no store");
  return !status_.store().is_mid_write() && CheckStates(status_, allowed).ok();
}

bool ReadGate::TryRead(AllowedStates allowed,
                       absl::FunctionRef<void(const StoreView&)> serve) const {
  if (!IsOpen(allowed)) return false;
  serve(StoreView(status_.store()));
  return true;
}

bool ReadGate::AwaitsValues(Reader reader,
                            absl::FunctionRef<std::vector<Value>()> values) {
  if (!IsFetching(reader) &&
      (TakeAwaited(reader) || !Prefetch(reader, values())))
    return false;
  awaited_.insert(reader);
  return true;
}

bool ReadGate::Prefetch(Reader reader, absl::Span<const Value> values) {
  if (values.empty() || !host_.Prefetch(reader, values)) return false;
  fetches_.insert(reader);
  return true;
}

void ReadGate::OnFetched(Reader reader) {
  if (const auto one = fetches_.find(reader); one != fetches_.end())
    fetches_.erase(one);
  if (waiting_.contains(reader)) blocked_until_ = Time(0);
}

}  // namespace distdb
