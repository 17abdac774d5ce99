#include "sim/world/link_queues.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/protocol/message.h"
#include "sim/world/message_size.h"
#include "sim/world/transits.h"

namespace distdb::sim {
namespace {

constexpr int64_t kQueueBytesMax = int64_t{32} << 20;  // As in a real node.
// These two scale with the speeds of the run.
constexpr Duration kPartTime = 2 * kMillisecond;
constexpr int64_t kSocketBufferWrites = 2;

}  // namespace

LinkQueues::LinkQueues(RunState* run, const Channels* channels,
                       MessageSlab* messages)
    : run_(*run),
      channels_(*channels),
      messages_(*messages),
      nodes_(static_cast<uint32_t>(run->plan.nodes())),
      links_(size_t{nodes_} * nodes_),
      uplinks_(nodes_) {}

LinkQueues::Link& LinkQueues::LinkOf(NodeId from, NodeId to) {
  Link& link = links_[size_t{from.value()} * nodes_ + to.value()];
  const uint64_t channel = channels_.Of(from, to);
  if (link.channel == channel) return link;
  for (const auto* items : {&link.urgent, &link.bulk, &link.departed}) {
    for (const Item& item : *items) messages_.Drop(item.slot);
  }
  link = Link();
  link.channel = channel;
  return link;
}

bool LinkQueues::Add(NodeId from, NodeId to, Slot slot) {
  Link& link = LinkOf(from, to);
  const Message& message = messages_[slot];
  const auto bytes = static_cast<int64_t>(MessageSize(message));
  const bool is_bulk = flow::IsBulk(message);
  if (is_bulk && link.in_transit.Contains(message)) return false;
  if (link.queued_bytes + bytes > (is_bulk ? 1 : 2) * kQueueBytesMax) {
    run_.Count(FaultName::kFullLink);
    return false;
  }
  if (link.queued_bytes > 0) run_.Count(FaultName::kBusyLink);
  messages_.Hold(slot);
  link.queued_bytes += bytes;
  (is_bulk ? link.bulk : link.urgent)
      .push_back({.slot = slot,
                  .bytes = bytes,
                  .unsent = bytes,
                  .queued_at = run_.now(),
                  .is_bulk = is_bulk});
  if (is_bulk) {
    link.in_transit.Add(message, static_cast<size_t>(bytes));
    link.bulk_bytes += static_cast<size_t>(bytes);
    run_.agenda.Push(run_.now() + Transits::kMoment, Agenda::Kind::kTransit,
                     from, to);
  }
  Wake(from);
  return true;
}

void LinkQueues::Wake(NodeId from) {
  const NodeId uplink = run_.plan.overload.shared_uplink ? NodeId(0) : from;
  if (!std::exchange(uplinks_[uplink.value()].is_busy, true))
    run_.agenda.Push(run_.now(), Agenda::Kind::kUplink, uplink);
}

void LinkQueues::Serve(NodeId uplink, Depart depart) {
  const Overload& overload = run_.plan.overload;
  Uplink& state = uplinks_[uplink.value()];
  const uint32_t links = overload.shared_uplink ? nodes_ * nodes_ : nodes_;
  for (uint32_t i = 0; i < links; ++i) {
    state.turn = (state.turn + 1) % links;
    const int64_t bytes = SendPart(uplink + state.turn / nodes_,
                                   NodeId(state.turn % nodes_), depart);
    if (bytes == 0) continue;
    bytes_sent_ += bytes;
    return run_.agenda.Push(run_.now() + bytes * overload.link_byte_time,
                            Agenda::Kind::kUplink, uplink);
  }
  state.is_busy = false;
}

int64_t LinkQueues::SendPart(NodeId from, NodeId to, Depart depart) {
  const Overload& overload = run_.plan.overload;
  Link& link = LinkOf(from, to);
  if (link.queued_bytes == 0) return 0;
  const int64_t part = 1 + kPartTime / (1 + overload.link_byte_time);
  // What is still on the line takes no room in the buffer.
  const Duration delay =
      run_.plan.network.link_delay[from.value() * nodes_ + to.value()];
  const int64_t buffer = kSocketBufferWrites * overload.value_bytes +
                         delay / (1 + overload.link_byte_time);
  int64_t sent = 0;
  while (sent < part && link.queued_bytes > 0 && link.departed_bytes < buffer) {
    std::deque<Item>& lane = link.urgent.empty() ? link.bulk : link.urgent;
    Item& item = lane.front();
    const int64_t bytes = std::min(item.unsent, part - sent);
    sent += bytes;
    link.queued_bytes -= bytes;
    item.unsent -= bytes;
    if (item.unsent > 0) break;
    item.transit = depart(from, to, item.slot);
    if (item.transit == 0) {
      Release(from, to, item);
    } else {
      link.departed.push_back(item);
      link.departed_bytes += item.bytes;
    }
    lane.pop_front();
  }
  return sent;
}

void LinkQueues::NoteArrival(const Transmission& transmission) {
  Link& link = LinkOf(transmission.from, transmission.to);
  const auto item = absl::c_find_if(link.departed, [&](const Item& each) {
    return each.transit == transmission.transit;
  });
  if (item == link.departed.end()) return;
  Release(transmission.from, transmission.to, *item);
  link.departed_bytes -= item->bytes;
  link.departed.erase(item);
  if (link.queued_bytes > 0) Wake(transmission.from);
}

void LinkQueues::Release(NodeId from, NodeId to, const Item& item) {
  messages_.Drop(item.slot);
  if (!item.is_bulk) return;
  Link& link = LinkOf(from, to);
  link.bulk_bytes -= static_cast<size_t>(item.bytes);
  link.in_transit.KeepLast(link.bulk_bytes);
  run_.agenda.Push(run_.now(), Agenda::Kind::kTransit, from, to);
}

bool LinkQueues::HasBulkInTransit(NodeId from, NodeId to) {
  const Link& link = LinkOf(from, to);
  const auto is_late = [&](const Item& item) {
    return item.is_bulk && run_.now() >= item.queued_at + Transits::kMoment;
  };
  return absl::c_any_of(link.departed, is_late) ||
         (!link.bulk.empty() && is_late(link.bulk.front()));
}

}  // namespace distdb::sim
