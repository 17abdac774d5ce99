#include "sim/world/traffic.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/always_inline.h"
#include "sim/observe/json_fields.h"
#include "sim/world/wire.h"

namespace distdb::sim {

Traffic::Traffic(RunState* run, const Channels* channels, DelayPicker* picker)
    : run_(*run),
      channels_(*channels),
      network_(&run->plan, run->chooser, &run->faults),
      transits_(run) {
  network_.SetDelayPicker(picker);
  const Declaration* const declared = DeclarationOf(run->plan.config.mode);
  partitions_only_delay_ = declared != nullptr && !declared->tolerates_loss;
  if (run->plan.overload.IsOn())
    queues_ = std::make_unique<LinkQueues>(run, channels, &messages_);
}

uint32_t Traffic::DigestClass(const Message& message) {
  if (CarriesDigest(message.kind)) {
    return run_.names.Name(message.instance, message.digest).klass;
  }
  if (CarriesPayload(message.kind) && !CarriesJson(message.kind)) {
    const Digest digest =
        run_.digester->Compute(message.instance, message.payload.bytes());
    return run_.names.Name(message.instance, digest).klass;
  }
  return 0;
}

About Traffic::Identify(Decision decision, NodeId from, NodeId to, Slot slot) {
  const Message& message = messages_[slot];
  std::optional<uint32_t>& digest_class = messages_.digest_class(slot);
  if (!digest_class.has_value()) digest_class = DigestClass(message);
  return {.decision = decision,
          .from = from,
          .to = to,
          .message = message.kind,
          .instance = message.instance,
          .digest_class = *digest_class};
}

void Traffic::Tell(const Transmission& transmission,
                   const Message& message) const {
  run_.audience.TellTransmission(run_.now(), transmission, message);
}

// --- Sending ---

DISTDB_ALWAYS_INLINE uint64_t Traffic::Enqueue(const Transmission& transmission,
                                               uint64_t channel, Slot slot) {
  messages_.Hold(slot);
  uint64_t place = 0;
  if (free_places_.empty()) {
    place = under_way_.size();
    under_way_.emplace_back();
  } else {
    place = free_places_.back();
    free_places_.pop_back();
  }
  under_way_[place] = {transmission, channel, slot};
  run_.agenda.Push(transmission.arrives, Agenda::Kind::kArrival, NodeId(),
                   NodeId(), place);
  return place;
}

DISTDB_ALWAYS_INLINE void Traffic::SendTo(NodeId from, NodeId to, Slot slot,
                                          bool lie, Occasion& sending) {
  Transmission transmission{.from = from, .to = to, .lie = lie};
  if (lie) run_.Count(FaultName::kLie);
  const uint64_t channel = channels_.Of(from, to);
  if (channel == 0) {
    transmission.fate = Fate::kChannelDown;
    return Tell(transmission, messages_[slot]);
  }
  if (partitions_.IsCut(from, to) && !partitions_only_delay_) {
    run_.Count(FaultName::kCut);
    transmission.fate = Fate::kCut;
    return Tell(transmission, messages_[slot]);
  }
  if (sending.about().decision == Decision::kNone) {
    const About about = Identify(Decision::kMessageLost, from, to, slot);
    sending = run_.chooser->Like(about);
  }
  run_.chooser->Next(sending, to);
  if (!network_.IsPlain() || run_.audience.HearsTransmissions()) {
    return SendWithFaults(transmission, channel, slot, sending);
  }
  transmission.transit = ++last_transit_;
  transmission.arrives = network_.PlainArrival(run_.now(), sending);
  Enqueue(transmission, channel, slot);
}

void Traffic::SendWithFaults(Transmission& transmission, uint64_t channel,
                             Slot slot, Occasion& sending) {
  const Arrivals arrivals = network_.Send(run_.now(), sending, messages_[slot]);
  if (arrivals.corrupted && run_.plan.wire) Corrupt(transmission, slot);
  if (arrivals.copies == 0) {
    transmission.fate = Fate::kLost;
    return Tell(transmission, messages_[slot]);
  }
  if (run_.plan.network.tells_transit && messages_[slot].payload.size() > 0) {
    transits_.Note(transmission.from, transmission.to, arrivals.at[0]);
  }
  const bool has_rank = HasPriorities();
  const uint64_t rank =
      has_rank ? run_.chooser->Choose(sending, Decision::kArrivalRank,
                                      ArrivalOrder::kRanks)
               : 0;
  for (uint32_t copy = 0; copy < arrivals.copies; ++copy) {
    transmission.fate = copy == 0 ? Fate::kSent : Fate::kDuplicated;
    transmission.transit = ++last_transit_;
    transmission.arrives = arrivals.at[copy];
    Tell(transmission, messages_[slot]);
    const uint64_t place = Enqueue(transmission, channel, slot);
    if (has_rank) arrival_order_.Add(place, rank, transmission.arrives);
  }
}

void Traffic::Send(NodeId from, NodeSet to, Slot slot, bool lie) {
  Occasion sending;
  for (const NodeId receiver : to) {
    if (queues_ == nullptr || lie || channels_.Of(from, receiver) == 0 ||
        partitions_.IsCut(from, receiver)) {
      SendTo(from, receiver, slot, lie, sending);
    } else if (!queues_->Add(from, receiver, slot)) {
      Tell({.fate = Fate::kLost, .from = from, .to = receiver},
           messages_[slot]);
    }
  }
  if (eavesdropper_ && !lie) eavesdropper_(to, messages_[slot]);
}

void Traffic::ServeUplink(NodeId uplink) {
  queues_->Serve(uplink, [this](NodeId from, NodeId to, Slot slot) {
    const uint64_t before = last_transit_;
    Occasion sending;
    SendTo(from, to, slot, /*lie=*/false, sending);
    return last_transit_ == before ? 0 : last_transit_;
  });
}

void Traffic::Corrupt(const Transmission& transmission, Slot slot) {
  About about = run_.Again(Identify(Decision::kCorruptByte, transmission.from,
                                    transmission.to, slot));
  std::string frame = ToFrame(messages_[slot]);
  const size_t index = run_.chooser->Choose(about, frame.size());
  about.decision = Decision::kCorruptBits;
  const uint64_t bits = 1 + run_.chooser->Choose(about, 255);
  RefusesCorrupted(std::move(frame), index, static_cast<uint8_t>(bits));
}

// --- Arriving ---

void Traffic::LetFirstArrive(uint64_t place) {
  if (!HasPriorities()) return;
  const uint64_t first = arrival_order_.Next(place);
  if (first != place) std::swap(under_way_[first], under_way_[place]);
}

NodeId Traffic::Arrive(uint64_t place, Receive& received) {
  if (!partitions_.empty() && MustHold(place)) return kNobody;
  if (run_.plan.messages_outlive_restarts && Outlives(place)) return kNobody;
  const Copy& copy = under_way_[place];
  received.from = copy.transmission.from;
  if (queues_ != nullptr) queues_->NoteArrival(copy.transmission);
  if (run_.plan.wire) {
    messages_.PassOnce(copy.message, [](const Message& message) {
      return FromFrame(ToFrame(message));
    });
  }
  messages_.Take(copy.message, received.message);
  free_places_.push_back(place);
  const Fate fate = FateOf(copy);
  if (run_.audience.HearsTransmissions()) {
    Transmission transmission = copy.transmission;
    transmission.fate = fate;
    Tell(transmission, received.message);
  }
  return fate == Fate::kReceived ? copy.transmission.to : kNobody;
}

DISTDB_ALWAYS_INLINE Fate Traffic::FateOf(const Copy& copy) {
  const NodeId from = copy.transmission.from;
  const NodeId to = copy.transmission.to;
  if (channels_.Of(to, from) != copy.channel) return Fate::kToCrashed;
  if (IsSuspended(to)) return Fate::kCut;
  if (!partitions_.IsCut(from, to)) return Fate::kReceived;
  if (partitions_.UnderWay(from, to) == Partition::UnderWay::kSwallowed) {
    run_.Count(FaultName::kCut);
    return Fate::kCut;
  }
  run_.Count(FaultName::kSlippedThrough);
  return Fate::kReceived;
}

bool Traffic::Outlives(uint64_t place) {
  Copy& copy = under_way_[place];
  const NodeId from = copy.transmission.from;
  const NodeId to = copy.transmission.to;
  const uint64_t channel = channels_.Of(to, from);
  // The protocols count on it that nothing of a lost disk or a replaced machine arrives later.
  const bool has_new_end =
      run_.plan.amnesiacs.Contains(from) || run_.plan.amnesiacs.Contains(to);
  if (channel == copy.channel || run_.healed || has_new_end) return false;
  run_.Count(FaultName::kOutlivedRestart);
  if (channel != 0) {
    copy.channel = channel;
    return false;
  }
  stale_.push_back(place);
  return true;
}

void Traffic::ReleaseStale(NodeId a, NodeId b) {
  // Some arrive before the new process has asked anything, and some after.
  constexpr Duration kSteps = 8;
  Duration released = 0;
  std::erase_if(stale_, [&](uint64_t place) {
    Copy& copy = under_way_[place];
    if (NodeSet::Of(copy.transmission.from).With(copy.transmission.to) !=
        NodeSet::Of(a).With(b))
      return false;
    copy.channel = channels_.Of(a, b);
    const Duration delay =
        released++ % kSteps * run_.plan.config.resend_interval / 2;
    if (copy.channel == 0) return false;
    run_.agenda.Push(run_.now() + delay, Agenda::Kind::kArrival, NodeId(),
                     NodeId(), place);
    return true;
  });
}

// --- Partitions ---

bool Traffic::MustHold(uint64_t place) {
  const Transmission& transmission = under_way_[place].transmission;
  const Partition::UnderWay fate =
      partitions_.UnderWay(transmission.from, transmission.to);
  const bool is_held = fate == Partition::UnderWay::kHeld ||
                       (partitions_only_delay_ &&
                        partitions_.IsCut(transmission.from, transmission.to));
  if (!is_held) return false;
  run_.Count(FaultName::kHeldMessage);
  held_.push_back(place);
  return true;
}

void Traffic::SetPartition(const Partition& partition) {
  partitions_.Set(partition);
  if (!partition.begins) ReleaseHeld();
}

void Traffic::Heal() {
  network_.Heal();
  partitions_.EndAll();
}

void Traffic::ReleaseHeld() {
  // Those that another partition holds are held again.
  for (const uint64_t place : held_) {
    run_.agenda.Push(run_.now(), Agenda::Kind::kArrival, NodeId(), NodeId(),
                     place);
  }
  held_.clear();
}

}  // namespace distdb::sim
