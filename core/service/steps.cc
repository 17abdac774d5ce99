#include "core/service/steps.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <utility>

#include "core/base/check.h"

namespace distdb::service {

uint64_t Steps::Add(Step step) {
  of_stream_.emplace(step.stream, ++last_id_);
  steps_.emplace_hint(steps_.end(), last_id_, std::move(step));
  return last_id_;
}

void Steps::Run(uint64_t id, Reply& reply) {
  const auto step = steps_.extract(id);
  if (step.empty()) return;
  of_stream_.erase({step.mapped().stream, id});
  DISTDB_CHECK(of_stream_.size() == steps_.size(), "each step has one stream");
  step.mapped().then(reply);
}

RequestId Steps::Execute(const Context& context, Command command,
                         OnReply then) {
  const uint64_t id = Add({context.stream, host_.Now(), std::move(then)});
  commands_.push_back({.client = ClientId(kFirstClient + id),
                       .request = RequestId(id),
                       .command = std::move(command),
                       .timeout = context.timeout});
  return RequestId(id);
}

StreamId Steps::StreamOf(RequestId command) const {
  const auto step = steps_.find(command.value());
  return step == steps_.end() ? 0 : step->second.stream;
}

void Steps::Yield(StreamId stream, std::function<void()> then, Duration pause) {
  yielded_.emplace(
      host_.Now() + pause,
      Add({stream, kNever, [then = std::move(then)](Reply&) { then(); }}));
}

bool Steps::HasRoomFor(size_t bytes) const {
  return bytes <= Host::kSmallBytes || serves_waiter_ ||
         (!AwaitsRoom() && host_.HasRoom());
}

void Steps::AwaitRoom(StreamId stream, std::function<void()> then) {
  DISTDB_CHECK(!serves_waiter_, "a read waits for memory only once");
  awaiting_room_.insert(
      Add({stream, kNever, [then = std::move(then)](Reply&) { then(); }}));
}

void Steps::HandleReply(Reply& reply) { Run(reply.request.value(), reply); }

void Steps::Tick() {
  Reply none;
  std::vector<uint64_t> due;
  while (!yielded_.empty() && yielded_.begin()->first <= host_.Now())
    due.push_back(yielded_.extract(yielded_.begin()).mapped());
  for (const uint64_t id : due) Run(id, none);
  serves_waiter_ = true;
  while (AwaitsRoom() && host_.HasRoom()) {
    Run(awaiting_room_.extract(awaiting_room_.begin()).value(), none);
  }
  serves_waiter_ = false;
}

Steps::CommandIds Steps::Cancel(StreamId stream) {
  CommandIds unanswered;
  auto at = of_stream_.lower_bound({stream, 0});
  while (at != of_stream_.end() && at->first == stream) {
    if (steps_.extract(at->second).mapped().sent_at != kNever)
      unanswered.emplace_back(ClientId(kFirstClient + at->second),
                              RequestId(at->second));
    awaiting_room_.erase(at->second);
    at = of_stream_.erase(at);
  }
  return unanswered;
}

Time Steps::NextDeadline() const {
  if (!commands_.empty() || (AwaitsRoom() && host_.HasRoom()))
    return host_.Now();
  return yielded_.empty() ? kNever : yielded_.begin()->first;
}

std::set<StreamId> Steps::WaitingSince(Time time) const {
  std::set<StreamId> streams;
  for (const auto& [id, step] : steps_) {
    if (step.stream != 0 && step.sent_at <= time) streams.insert(step.stream);
  }
  return streams;
}

}  // namespace distdb::service
