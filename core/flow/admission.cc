#include "core/flow/admission.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/check.h"
#include "core/client/answer.h"
#include "core/service/command_bytes.h"

namespace distdb::flow {
namespace {

// What a write costs beside its keys and values.
constexpr size_t kWriteOverheadBytes = 64;
constexpr size_t kUrgentWindowBytes = 256 * 1024;
// A connection with less than this waiting may use the reserve of a full queue.
constexpr size_t kModestBytes = 64 * 1024;
constexpr Duration kOverloadedAfter = kSecond;
constexpr Duration kOverloadShownFor = 5 * kSecond;
// A write that has timed out may never be applied here, so it keeps its room only this long.
constexpr int kTimeoutsUntilLost = 8;
// Then the queue may grow again, since its clients may merely be waiting for their responses.
constexpr int kTimeoutsOfShedding = 6;

absl::Status GivenUp() {
  return absl::ResourceExhaustedError(
      "the write was cancelled while it was queued, so it was not applied");
}

}  // namespace

Admission::Admission(const Config& config, size_t queued_bytes_max)
    : self_(config.self),
      request_timeout_(config.request_timeout),
      queued_bytes_max_(queued_bytes_max),
      // The replica would refuse more.
      window_(config.raft.election_timeout, config.request_timeout,
              config.waiting_bytes_max / 2) {}

bool Admission::HasRoom(const Lane& lane, size_t bytes,
                        uint64_t space_cost) const {
  if (!pause_.ok()) return false;
  const bool is_urgent = &lane == &urgent_;
  const uint64_t space_max =
      lane.space_cost_in_flight == 0 ? space_.lone_max : space_.all_max;
  if (!is_urgent && lane.space_cost_in_flight + space_cost > space_max)
    return false;
  const size_t window = is_urgent ? kUrgentWindowBytes : window_.bytes();
  const size_t used = lane.bytes_in_flight + (is_urgent ? 0 : timed_out_bytes_);
  // A write may be larger than the window.
  return used + bytes <= window || used <= window / 2;
}

bool Admission::CanAdmit(const Lane& lane) const {
  return !lane.queue.empty() &&
         HasRoom(lane, lane.queue.Next().bytes, lane.queue.Next().space_cost);
}

bool Admission::HasMemory(const Lane& lane, const WaitingWrite& write) const {
  const size_t reserve = queued_bytes_max_ / 8;
  const bool is_modest = lane.queue.BytesOf(write.connection) < kModestBytes;
  return lane.queue.bytes() + write.bytes <=
         (&lane == &urgent_ ? reserve : queued_bytes_max_) +
             (is_modest ? reserve : 0);
}

Time Admission::DeadlineOf(const WaitingWrite& write) const {
  const Time came = write.request.came;
  return (write.has_deadline ? came : std::max(came, progress_at_)) +
         TimeoutOf(write);
}

Time Admission::ExpiryOf(const WaitingWrite& write) const {
  if (!write.has_deadline) return DeadlineOf(write);
  const Time came = write.request.came;
  // Slow rounds prove nothing, since TCP or the window may still be growing.
  if (came >= std::max(shedding_until_, timed_out_until_))
    return DeadlineOf(write) - window_.baseline();
  const Duration timeout = TimeoutOf(write);
  // With less time than the last write took, it would commit only after its client has left. But
  // one that was very late says little about the next.
  const Duration least = std::min(
      latency_ * 5 / 4, std::max(timeout * 3 / 4, window_.allowed_latency()));
  if (came >= shedding_until_) return DeadlineOf(write) - least;
  // Some writes are refused anyway, so the others should not miss narrowly. For a connection that
  // offers too much, a long queue would only add latency.
  const Duration ample =
      IsMarked(write) ? timeout * 3 / 4 : std::min(TimeToCommit(), timeout / 3);
  return DeadlineOf(write) - std::max(least, ample);
}

// Clients state what is left of their timeout, so equal ones differ a little.
bool Admission::IsMarked(const WaitingWrite& write) const {
  const FairQueue::Mark mark = ordinary_.queue.MarkOf(write.connection);
  return !write.is_urgent && write.request.came < mark.until &&
         TimeoutOf(write) <= mark.timeout / 4 * 5;
}

Duration Admission::TimeToCommit() const {
  return 2 * std::max(latency_, window_.allowed_latency());
}

// A client need not state its timeout. If the queue grows as long as that, each write would be
// admitted just as its client leaves.
bool Admission::IsAboutToBeAbandoned(const WaitingWrite& write) const {
  const Time came = write.request.came;
  return !write.has_deadline && !write.is_deferred &&
         abandoned_arrival_.has_value() && came >= *abandoned_arrival_ &&
         came < *abandoned_arrival_ + TimeToCommit();
}

void Admission::Add(Request write, const Sender& sender, Time now) {
  write.came = now;
  const size_t bytes = BytesWritten(write.command) + kWriteOverheadBytes;
  Lane& lane = sender.is_urgent ? urgent_ : ordinary_;
  if (ordinary_.bytes_in_flight == 0 && timed_out_bytes_ == 0 &&
      ordinary_.queue.empty())
    window_.NoteSilence(now);
  if (lane.queue.empty() && HasRoom(lane, bytes, sender.space_cost))
    return Admit(lane, std::move(write), bytes, sender.space_cost);
  WaitingWrite waiting{
      std::move(write), sender.connection, bytes,           sender.has_deadline,
      sender.user,      sender.space_cost, sender.is_urgent};
  if (!HasMemory(lane, waiting)) return Shed(lane, waiting, now);
  const Time expiry = ExpiryOf(waiting);
  lane.queue.Add(std::move(waiting), expiry);
}

void Admission::Admit(Lane& lane, Request write, size_t bytes,
                      uint64_t space_cost) {
  const bool is_new = in_flight_
                          .insert({{write.client, write.request},
                                   {bytes, space_cost, &lane == &urgent_}})
                          .second;
  DISTDB_CHECK(is_new, "writes in flight have distinct ids");
  lane.bytes_in_flight += bytes;
  lane.space_cost_in_flight += space_cost;
  admitted_.push_back(std::move(write));
}

void Admission::Refuse(const WaitingWrite& write, const absl::Status& why) {
  refused_.push_back(Answer(write.request.client, write.request.request, why));
}

void Admission::Shed(Lane& lane, const WaitingWrite& write, Time now) {
  if (!pause_.ok()) return Refuse(write, pause_);
  if (!write.is_urgent && write.space_cost > space_.lone_max) {
    return Refuse(write,
                  absl::UnavailableError(
                      "the disk is full, and no snapshot has freed space in "
                      "time, so the write was not applied; retry later"));
  }
  ++refusals_;
  const Duration timeout = TimeoutOf(write);
  if (IsOverloaded(now) && now >= ExpiryOf(write)) {
    // The early refusals that follow must not prolong this.
    if (write.request.came >= shedding_until_)
      shedding_until_ = now + kTimeoutsOfShedding * timeout;
    // A shorter backlog may still clear by itself.
    if (now - 2 * timeout >= backlog_since_ && !IsMarked(write))
      lane.queue.SetMark(write.connection, {timeout, shedding_until_});
  }
  const bool is_stalled =
      progress_at_ <= write.request.came && now > write.request.came;
  Refuse(write, absl::ResourceExhaustedError(
                    is_stalled ? "earlier writes at this node have not "
                                 "committed, so this one was "
                                 "not applied; retry, or use another node"
                               : "too many requests: the cluster is "
                                 "overloaded, so the write was "
                                 "not applied; retry later"));
}

void Admission::Drop(Lane& lane, WriteId id) {
  const Time front = lane.queue.Next().request.came;
  const WaitingWrite write = lane.queue.Remove(id);
  if (&lane == &ordinary_ && write.request.came < front + TimeToCommit())
    abandoned_arrival_ = write.request.came;
  Refuse(write, GivenUp());
}

void Admission::Cancel(const WriteId& id) {
  for (Lane* const lane : {&urgent_, &ordinary_}) {
    if (lane->queue.Contains(id)) Drop(*lane, id);
  }
}

void Admission::Abandon(uint64_t connection, Time arrived_by) {
  FairQueue& queue = ordinary_.queue;
  const WaitingWrite* write = queue.FirstOf(connection);
  if (write == nullptr || write->request.came > arrived_by) return;
  for (; write != nullptr; write = queue.FirstOf(connection))
    Drop(ordinary_, write->id());
}

void Admission::RefuseWritesOf(const std::set<std::string>& users,
                               const absl::Status& why) {
  const auto is_theirs = [&](const WaitingWrite& write) {
    return write.user.has_value() && users.contains(*write.user);
  };
  for (Lane* const lane : {&urgent_, &ordinary_}) {
    for (const WriteId& id : lane->queue.Select(is_theirs))
      Refuse(lane->queue.Remove(id), why);
  }
}

void Admission::RefuseWritesAfter(const WriteId& id, const absl::Status& why) {
  FairQueue& queue = ordinary_.queue;
  while (const WaitingWrite* const first = queue.FirstOf(id.first.value())) {
    if (first->request.client != id.first || first->id() < id) return;
    Refuse(queue.Remove(first->id()), why);
  }
}

void Admission::RefuseAll(const absl::Status& why) {
  for (Lane* const lane : {&urgent_, &ordinary_}) {
    while (!lane->queue.empty()) Refuse(lane->queue.Pop(), why);
  }
}

void Admission::NoteAnswered(const Reply& reply, Time now) {
  const WriteId id{reply.client, reply.request};
  const auto found = in_flight_.find(id);
  if (found == in_flight_.end()) return;
  const auto [bytes, space_cost, is_urgent] = found->second;
  in_flight_.erase(found);
  Lane& lane = is_urgent ? urgent_ : ordinary_;
  lane.bytes_in_flight -= bytes;
  lane.space_cost_in_flight -= space_cost;
  // Its result may still be an error, such as an exceeded quota.
  const bool has_committed = reply.token.seq != Seq(0);
  const bool has_timed_out =
      !has_committed && absl::IsDeadlineExceeded(reply.status);
  if (has_timed_out) {
    timed_out_bytes_ += bytes;
    timed_out_until_ = now + kTimeoutsUntilLost * request_timeout_;
  } else if (has_committed) {
    progress_at_ = now;
    timed_out_bytes_ = 0;  // Writes commit in order.
    if (!is_urgent && now - kOverloadedAfter >= backlog_since_)
      overloaded_until_ = now + kOverloadShownFor;
    if (timed_.has_value()) timed_->round.own_bytes += bytes;
  }
  if (!timed_.has_value() || timed_->id != id) return;
  timed_->is_answered = true;
  timed_->round.write_bytes = bytes;
  timed_->round.latency = now - timed_->admitted_at;
  const bool is_late =
      has_timed_out && timed_->round.latency > window_.allowed_latency();
  if (!has_committed && !is_late) timed_.reset();
}

void Admission::NoteApplied(const Delivery& delivery) {
  if (delivery.instance.origin == self_) {
    has_committed_late_ |= timed_out_bytes_ > 0;
    timed_out_bytes_ -= std::min(timed_out_bytes_, delivery.payload.size());
  } else if (timed_.has_value()) {
    timed_->round.other_bytes += delivery.payload.size();
  }
}

void Admission::Serve(Lane& lane, Time now) {
  FairQueue& queue = lane.queue;
  while (queue.NextExpiry() <= now) {
    const WaitingWrite& write = queue.FirstToExpire();
    if (const Time expiry = ExpiryOf(write); expiry > now) {
      queue.SetExpiry(write.id(), expiry);
    } else {
      Shed(lane, queue.Remove(write.id()), now);
    }
  }
  while (CanAdmit(lane)) {
    if (&lane == &ordinary_ && IsAboutToBeAbandoned(queue.Next())) {
      queue.Defer();
      continue;
    }
    WaitingWrite write = queue.Pop();
    // Its expiry may have come closer since it was queued.
    if (ExpiryOf(write) <= now) {
      Shed(lane, write, now);
      continue;
    }
    // The timeout at the replica is what remains. 0 would stand for the default.
    write.request.timeout = std::max<Duration>(DeadlineOf(write) - now, 1);
    Admit(lane, std::move(write.request), write.bytes, write.space_cost);
  }
}

std::vector<Request> Admission::TakeAdmitted(Time now,
                                             const ReplicaState& replica) {
  window_.SetCluster(replica.baseline, replica.members);
  // Writes wait for a snapshot that makes room, however long it is, while it is being written.
  if (replica.space.log_position != space_.log_position &&
      (!pause_.ok() || space_.lone_max != UINT64_MAX))
    progress_at_ = now;
  space_ = replica.space;
  // The round ends only here, so that it includes the rest of the timed write's batch.
  if (timed_.has_value() && timed_->is_answered) {
    latency_ = timed_->round.latency;
    window_.NoteRound(timed_->round, now);
    timed_.reset();
  }
  // Otherwise each write would get only what the queue has left of its timeout, and miss that too.
  if (std::exchange(has_committed_late_, false)) progress_at_ = now;
  if (!replica.has_writes || now >= timed_out_until_) timed_out_bytes_ = 0;
  Serve(urgent_, now);
  Serve(ordinary_, now);
  backlog_since_ =
      ordinary_.queue.empty() ? kNever : std::min(backlog_since_, now);
  if (!timed_.has_value() && !admitted_.empty()) {
    timed_ =
        TimedWrite{.id = {admitted_.back().client, admitted_.back().request},
                   .admitted_at = now};
  }
  if (timed_.has_value() && !ordinary_.queue.empty())
    timed_->round.is_limited = true;
  return std::exchange(admitted_, {});
}

Time Admission::NextDeadline() const {
  if (!admitted_.empty() || !refused_.empty() || CanAdmit(urgent_) ||
      CanAdmit(ordinary_))
    return Time(0);
  return std::min({urgent_.queue.NextExpiry(), ordinary_.queue.NextExpiry(),
                   timed_out_bytes_ > 0 ? timed_out_until_ : kNever});
}

}  // namespace distdb::flow
