#include "core/ordered/reassembler.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/node_set.h"
#include "core/numbers.h"
#include "core/ordered/entry_digests.h"
#include "core/ordered/limits.h"
#include "core/ordered/messages.h"
#include "core/ordered/pace.h"
#include "core/ordered/proofs.h"

namespace distdb::ordered {
namespace {

// What a slice takes in memory, if it is the only one of its entry.
size_t CostOf(const Payload& slice) { return slice.size() + 256; }

}  // namespace

std::optional<Message> Reassembler::HandleHeader(NodeId from,
                                                 const Message& message,
                                                 Effects& effects) {
  DropObsolete();
  const auto header = ReadNumbers<Header>(message.digest);
  if (!Follows(header.view) || from != node_.InstalledLeader() ||
      header.index <= node_.log.last_index() || headers_.contains(header.index))
    return std::nullopt;
  if (message.payload.size() != sizeof(Digest::bytes)) {
    node_.ReportMalformed(from, effects);
    return std::nullopt;
  }
  // As in the reorder buffer, the next fetch covers the lowest one first.
  if (headers_.size() == kReorderEntriesMax) headers_.erase(headers_.begin());
  Time deadline = EarliestDeadline() + header.wait_ms * kMillisecond;
  if (const auto next = headers_.upper_bound(header.index);
      next != headers_.end())
    deadline = std::min(deadline, next->second.deadline);
  headers_[header.index] = {message, deadline};
  HurryBefore(header.index, deadline);
  if (message.instance.origin != node_.self())
    return Assemble(header.index, effects);
  return Complete(header.index, node_.proposals.Find(message.instance.seq),
                  effects);
}

std::optional<Message> Reassembler::HandleSlice(NodeId from,
                                                const Message& message,
                                                Effects& effects) {
  DropObsolete();
  const auto slice = ReadNumbers<Slice>(message.digest);
  if (!Follows(slice.view) || !node_.quorums().voters.Contains(from))
    return std::nullopt;
  if (from == node_.InstalledLeader()) Forward(slice, message.payload, effects);
  uint64_t& held = held_bytes_[from.value()];
  if (slice.index <= node_.log.last_index() ||
      held + CostOf(message.payload) > HeldBytesMax(node_.config))
    return std::nullopt;
  Slices& slices = slices_[slice.index];
  if (!slices.by_number.emplace(slice.number, Held{from, message.payload})
           .second)
    return std::nullopt;
  slices.bytes += message.payload.size();
  held += CostOf(message.payload);
  return Assemble(slice.index, effects);
}

// A Byzantine leader must not fill the links on which a voter complains about it.
void Reassembler::Forward(Slice slice, const Payload& bytes, Effects& effects) {
  const NodeSet to = NodeSet(std::exchange(slice.forward_to, 0))
                         .Without(node_.InstalledLeader()) &
                     node_.others() & node_.peers.taking_slices();
  const uint64_t applied = node_.log.applied_bytes();
  const uint64_t repaid_at = std::max(repaid_at_, applied) + CostOf(bytes);
  if (to.empty() || !node_.configuration.IsVoter() || !node_.views.IsNormal() ||
      monitor_.Suspects() || repaid_at > applied + HeldBytesMax(node_.config))
    return;
  repaid_at_ = repaid_at;
  effects.send.push_back({to, node_.MessageOf(slice, bytes)});
}

std::optional<Message> Reassembler::Assemble(Index index, Effects& effects) {
  const auto announced = headers_.find(index);
  const auto found = slices_.find(index);
  if (announced == headers_.end() || found == slices_.end())
    return std::nullopt;
  const auto& [by_number, bytes] = found->second;
  if (bytes < ReadNumbers<Header>(announced->second.header.digest).bytes)
    return std::nullopt;
  Payload payload = by_number.begin()->second.bytes;
  if (by_number.size() > 1) {
    std::string whole;
    whole.reserve(bytes);
    for (const auto& [number, held] : by_number)
      absl::StrAppend(&whole, held.bytes.bytes());
    payload = Payload(std::move(whole));
  }
  DropSlices(index);
  return Complete(index, std::move(payload), effects);
}

std::optional<Message> Reassembler::Complete(Index index, Payload payload,
                                             Effects& effects) {
  const Message& message = headers_.at(index).header;
  const auto header = ReadNumbers<Header>(message.digest);
  if (payload.size() != header.bytes ||
      WriteDigest(ContentDigest(*node_.config.digester, message.instance,
                                payload)) != message.payload.bytes()) {
    AskUpTo(index, effects);
    return std::nullopt;
  }
  Message order =
      Tell(Order{.view = header.view, .life = header.life, .index = index},
           message.instance, std::move(payload));
  headers_.erase(index);
  return order;
}

Time Reassembler::EarliestDeadline() const {
  // No relayer can inflate this round trip.
  const Duration round_trip =
      node_.peers.WayTo(node_.TypicalVoter()).round_trip();
  return node_.now +
         std::max(LeastAllowance(node_.config.raft.election_timeout) / 2,
                  round_trip);
}

void Reassembler::NoteOrder(Index index) {
  if (!headers_.empty()) HurryBefore(index, EarliestDeadline());
}

bool Reassembler::AwaitsNext() const {
  const Index next = node_.log.last_index() + 1;
  return headers_.contains(next) &&
         (next > asked_up_to_ ||
          node_.peers.WayTo(node_.InstalledLeader()).brings());
}

void Reassembler::HurryBefore(Index index, Time deadline) {
  for (auto each = std::reverse_iterator(headers_.lower_bound(index));
       each != headers_.rend() && each->second.deadline > deadline; ++each)
    each->second.deadline = deadline;
}

Time Reassembler::NextDeadline() const {
  const auto first = headers_.upper_bound(asked_up_to_);
  return first == headers_.end() ? kNever : first->second.deadline;
}

void Reassembler::Tick(Effects& effects) {
  DropObsolete();
  while (node_.now >= NextDeadline())
    AskUpTo(headers_.upper_bound(asked_up_to_)->first, effects);
}

// In ascending order, as the leader expects. The headers stay, since late slices may yet come.
void Reassembler::AskUpTo(Index index, Effects& effects) {
  for (auto each = headers_.upper_bound(asked_up_to_);
       each != headers_.end() && each->first <= index; ++each) {
    asked_up_to_ = each->first;
    node_.Send(
        NodeSet::Of(node_.InstalledLeader()) & node_.peers.taking_slices(),
        Missing{view_, asked_up_to_}, effects);
  }
}

void Reassembler::DropObsolete() {
  const Index last = Follows(view_) ? node_.log.last_index() : ~Index{0};
  headers_.erase(headers_.begin(), headers_.upper_bound(last));
  while (!slices_.empty() && slices_.begin()->first <= last)
    DropSlices(slices_.begin()->first);
  if (std::exchange(view_, node_.installed_view()) != node_.installed_view())
    asked_up_to_ = 0;
}

void Reassembler::DropSlices(Index index) {
  const auto dropped = slices_.extract(index);
  for (const auto& [number, held] : dropped.mapped().by_number) {
    uint64_t& bytes = held_bytes_[held.from.value()];
    DISTDB_CHECK(bytes >= CostOf(held.bytes), "each held slice is counted");
    bytes -= CostOf(held.bytes);
  }
}

}  // namespace distdb::ordered
