#include "core/ordered/held_writes.h"

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>

#include "absl/algorithm/container.h"
#include "core/base/check.h"

namespace distdb::ordered {

const Payload* HeldWrites::Window::After(const Session& last) const {
  const auto next = writes.find(last.seq + 1);
  return session == last.life && next != writes.end() ? &next->second : nullptr;
}

void HeldWrites::Window::DropFirst() {
  bytes -= writes.begin()->second.size();
  writes.erase(writes.begin());
  DISTDB_CHECK(!writes.empty() || bytes == 0, "only held bytes are counted");
}

Entry HeldWrites::EntryOf(NodeId origin, uint32_t session, Seq seq,
                          const Payload& payload) const {
  return {.life = session,
          .instance = {node_.config.epoch, origin, seq},
          .payload = payload};
}

NodeSet HeldWrites::origins() const {
  NodeSet all;
  for (const auto& [origin, window] : held_) all.Insert(origin);
  for (const auto& [origin, window] : noted_) all.Insert(origin);
  for (const auto& [origin, window] : next_) all.Insert(origin);
  return all;
}

size_t HeldWrites::CountOf(NodeId origin) const {
  return held_.contains(origin) ? held_.at(origin).writes.size() : 0;
}

bool HeldWrites::IsNextToOrder(const Entry& write) const {
  const NodeId origin = write.instance.origin;
  const Session& ordered = node_.log.entries().SessionOf(origin);
  return node_.IsLeading() && write.life != 0 &&
         ordered.IsNext(write.instance.seq, write.life) &&
         (!next_.contains(origin) ||
          next_.at(origin).After(ordered) == nullptr);
}

bool HeldWrites::FitsWindow(const Entry& write) const {
  const auto& [epoch, origin, seq] = write.instance;
  const Session& applied = node_.log.AppliedSession(origin);
  if (write.life == 0 || write.life < applied.life || seq <= applied.seq)
    return false;
  const auto found = held_.find(origin);
  if (found == held_.end() || found->second.session < write.life) return true;
  return found->second.session == write.life &&
         !found->second.writes.contains(seq);
}

std::optional<Entry> HeldWrites::NextOf(NodeId origin,
                                        const Session& session) const {
  for (const auto* windows : {&noted_, &held_, &next_}) {
    const auto found = windows->find(origin);
    if (found == windows->end()) continue;
    if (const Payload* const next = found->second.After(session))
      return EntryOf(origin, session.life, session.seq + 1, *next);
  }
  return std::nullopt;
}

void HeldWrites::Add(const Entry& write) {
  const NodeId origin = write.instance.origin;
  if (IsNextToOrder(write))
    next_[origin] = {write.life, {{write.instance.seq, write.payload}}};
  if (!FitsWindow(write)) return;
  Window& window = held_[origin];
  if (window.session != write.life) window = {.session = write.life};
  window.writes.emplace(write.instance.seq, write.payload);
  window.bytes += write.payload.size();
  // An origin has applied all that is more than its window behind the last of these.
  // It may have filled that when the cluster was smaller.
  const size_t count_max = Protocol2Window(node_.config, Quorums(1)) / 2 + 2;
  const size_t bytes_max =
      node_.config.window_bytes_max + 2 * node_.config.payload_bytes_max;
  while (window.writes.size() > count_max || window.bytes > bytes_max)
    window.DropFirst();
}

void HeldWrites::DropApplied() {
  std::erase_if(next_, [this](const auto& each) {
    return each.second.After(node_.log.entries().SessionOf(each.first)) ==
           nullptr;
  });
  for (auto each = held_.begin(); each != held_.end();) {
    const Session& applied = node_.log.AppliedSession(each->first);
    Window& window = each->second;
    while (!window.writes.empty() &&
           window.writes.begin()->first <= applied.seq)
      window.DropFirst();
    each = window.writes.empty() || window.session < applied.life
               ? held_.erase(each)
               : std::next(each);
  }
}

void HeldWrites::DropInvalid() {
  EndBarrier();
  next_.clear();
  for (auto& each : held_) {
    Window& window = each.second;
    std::erase_if(window.writes, [&](const auto& write) {
      if (node_.validator.IsSigned(
              EntryOf(each.first, window.session, write.first, write.second)))
        return false;
      window.bytes -= write.second.size();
      return true;
    });
  }
  DropApplied();
}

void HeldWrites::BeginBarrier() {
  noted_.clear();
  for (const auto& [origin, window] : held_) {
    // A member without a grant renews nothing, and must not delay expiry.
    if (node_.configuration.members().Serves(origin)) noted_[origin] = window;
  }
}

bool HeldWrites::BlocksBarrier() const {
  return absl::c_any_of(noted_, [this](const auto& each) {
    return each.second.After(node_.log.AppliedSession(each.first)) != nullptr;
  });
}

}  // namespace distdb::ordered
