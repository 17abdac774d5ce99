#include "core/raft/snapshot_receiver.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/knob.h"
#include "core/base/node_set.h"
#include "core/numbers.h"
#include "core/protocol/fault.h"
#include "core/raft/messages.h"

namespace distdb::raft {

Time SnapshotReceiver::AbortAt() const {
  if (!is_active_ || IsInstalling() || values_.IsActive() ||
      node_.links.WayTo(sender_).brings()) {
    return kNever;
  }
  return progress_at_ + node_.TransferTimeout();
}

bool SnapshotReceiver::HandlePart(NodeId from, const Message& message,
                                  Effects& effects) {
  // A full disk needs its room for a local snapshot, which frees space. Without
  // an answer, the leader moves on to other nodes that wait. But a transfer that
  // has begun keeps a local snapshot from starting, and so must go on.
  const auto part = ReadNumbers<Part>(message.digest);
  if (!is_active_ && !writer_.Admission().ok()) {
    declined_index_ = part.index;
    return false;
  }
  const Seq number = message.instance.seq;
  const auto acknowledge = [&](uint64_t parts) {
    effects.send.push_back({NodeSet::Of(from), Tell(Taken{node_.term(), parts},
                                                    node_.Instance(number))});
  };
  std::vector<Payload>& entries = received_.entries;
  if (!is_active_ || from != sender_ || number != number_ ||
      part.index != received_.metadata.index) {
    if (writer_.IsEnding()) return false;  // The leader will retry.
    if (message.kind != MessageKind::kSnapshot) {
      acknowledge(0);
      return false;
    }
    if (!Start(from, message, effects)) return false;
  } else if (part.part < received_.parts && part.part > entries.size() &&
             part.part <= entries.size() + Lowered(Knob::kRaftSnapshotParts,
                                                   kPartsInFlightMax)) {
    out_of_order_.emplace(part.part, message.payload);
    while (auto next = out_of_order_.extract(entries.size() + 1)) {
      Add(std::move(next.mapped()));
    }
  }
  progress_at_ = node_.now;
  acknowledge(entries.size() + 1);
  return true;
}

void SnapshotReceiver::Add(Payload run) {
  lacks_values_ = lacks_values_ || NamesValues(run);
  received_.entries.push_back(std::move(run));
  if (!lacks_values_) return;
  // The values go before the snapshot's first record, so that a restart does not read them.
  if (std::exchange(is_writing_, false)) writer_.GiveUp();
  if (received_.entries.size() + 1 < received_.parts) return;
  values_.Start(sender_, received_.metadata.index, received_.entries,
                node_.RetryInterval());
}

bool SnapshotReceiver::PollValues() {
  if (!values_.HasOutcome()) return false;
  if (values_.HasFailed()) {
    Abort();
    return true;
  }
  received_.entries = values_.Finish();
  lacks_values_ = false;
  progress_at_ = node_.now;
  return true;
}

bool SnapshotReceiver::Start(NodeId from, const Message& message,
                             Effects& effects) {
  auto header = ReadSnapshotHeader(message.payload.bytes(), node_.config);
  if (!header.has_value()) {
    effects.faults.push_back({.node = from,
                              .kind = FaultKind::kMalformedPayload,
                              .instance = message.instance});
    return false;
  }
  // Whatever snapshot is being written is of an older state.
  if (writer_.is_under_way()) writer_.GiveUp();
  Clear();
  const auto part = ReadNumbers<Part>(message.digest);
  is_active_ = true;
  sender_ = from;
  number_ = message.instance.seq;
  received_ = {.metadata = std::move(header->metadata), .parts = part.parts};
  received_.metadata.index = part.index;
  received_.metadata.term = part.entry_term;
  return true;
}

void SnapshotReceiver::Abort() {
  if (IsInstalling()) return;
  if (is_writing_) writer_.GiveUp();
  Clear();
}

SnapshotReceiver::Received SnapshotReceiver::Finish() {
  DISTDB_CHECK(is_writing_ && received_.entries.size() + 1 == received_.parts,
               "only a whole snapshot is installed");
  Received received = std::exchange(received_, {});
  Clear();
  return received;
}

void SnapshotReceiver::Clear() {
  is_active_ = is_writing_ = lacks_values_ = false;
  values_.Cancel();
  received_ = {};
  out_of_order_.clear();
}

}  // namespace distdb::raft
