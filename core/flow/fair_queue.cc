#include "core/flow/fair_queue.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <utility>

#include "core/base/check.h"
#include "core/base/types.h"

namespace distdb::flow {

size_t FairQueue::BytesOf(uint64_t connection) const {
  const auto found = connections_.find(connection);
  return found == connections_.end() ? 0 : found->second.bytes;
}

const WaitingWrite& FairQueue::Next() const {
  const WaitingWrite& oldest = *FirstOf(by_age_.front());
  return overtaking_bytes_ >= 2 * oldest.bytes
             ? oldest
             : *FirstOf(turns_.begin()->second);
}

const WaitingWrite* FairQueue::FirstOf(uint64_t connection) const {
  const auto found = connections_.find(connection);
  return found == connections_.end() ? nullptr
                                     : &found->second.entries.front().write;
}

FairQueue::Mark FairQueue::MarkOf(uint64_t connection) const {
  const auto found = connections_.find(connection);
  return found == connections_.end() ? Mark() : found->second.mark;
}

void FairQueue::SetMark(uint64_t connection, const Mark& mark) {
  const auto found = connections_.find(connection);
  if (found != connections_.end()) found->second.mark = mark;
}

std::vector<WriteId> FairQueue::Select(
    absl::FunctionRef<bool(const WaitingWrite&)> matches) const {
  std::vector<WriteId> selected;
  for (const auto& [number, connection] : connections_) {
    for (const Entry& entry : connection.entries) {
      if (matches(entry.write)) selected.push_back(entry.write.id());
    }
  }
  return selected;
}

void FairQueue::SetExpiry(const WriteId& id, Time at) {
  Entry& entry = *writes_.at(id);
  timers_.erase(entry.timer);
  entry.timer = timers_.emplace_hint(timers_.end(), at, id);
}

void FairQueue::Schedule(uint64_t number, Connection& connection) {
  const uint64_t at =
      connection.served_at + connection.entries.front().write.bytes;
  connection.turn = turns_.emplace(std::max(at, virtual_time_), number);
  DISTDB_CHECK(
      turns_.size() == connections_.size() && by_age_.size() == turns_.size(),
      "each connection has one turn");
}

void FairQueue::Add(WaitingWrite write, Time expires_at) {
  const WriteId id = write.id();
  const uint64_t number = write.connection;
  Connection& connection = connections_[number];
  connection.bytes += write.bytes;
  bytes_ += write.bytes;
  connection.entries.push_back(
      {std::move(write), timers_.emplace_hint(timers_.end(), expires_at, id)});
  const bool is_new =
      writes_.emplace(id, std::prev(connection.entries.end())).second;
  DISTDB_CHECK(is_new, "waiting writes have distinct ids");
  if (connection.entries.size() > 1) return;
  connection.served_at = virtual_time_;
  connection.age = by_age_.insert(by_age_.end(), number);
  Schedule(number, connection);
}

WaitingWrite FairQueue::Pop() {
  const WaitingWrite& next = Next();
  Connection& connection = connections_.at(next.connection);
  connection.served_at = virtual_time_ = turns_.begin()->first;
  overtaking_bytes_ =
      connection.age == by_age_.begin() ? 0 : overtaking_bytes_ + next.bytes;
  by_age_.splice(by_age_.end(), by_age_, connection.age);
  return Remove(next.id());
}

void FairQueue::Defer() {
  const uint64_t number = Next().connection;
  Connection& connection = connections_.at(number);
  connection.entries.front().write.is_deferred = true;
  if (connection.age == by_age_.begin()) overtaking_bytes_ = 0;
  by_age_.splice(by_age_.end(), by_age_, connection.age);
  connection.served_at = virtual_time_;
  turns_.erase(connection.turn);
  Schedule(number, connection);
}

WaitingWrite FairQueue::Remove(const WriteId& id) {
  DISTDB_CHECK(Contains(id), "only a waiting write is removed");
  const auto entry = writes_.extract(id).mapped();
  WaitingWrite write = std::move(entry->write);
  Connection& connection = connections_.at(write.connection);
  const bool was_first = entry == connection.entries.begin();
  timers_.erase(entry->timer);
  connection.entries.erase(entry);
  connection.bytes -= write.bytes;
  bytes_ -= write.bytes;
  if (!was_first) return write;
  if (connection.entries.empty()) {
    if (connection.age == by_age_.begin()) overtaking_bytes_ = 0;
    by_age_.erase(connection.age);
    turns_.erase(connection.turn);
    connections_.erase(write.connection);
  } else if (connection.turn->first !=
             connection.served_at + connection.entries.front().write.bytes) {
    turns_.erase(connection.turn);
    Schedule(write.connection, connection);
  }
  return write;
}

}  // namespace distdb::flow
