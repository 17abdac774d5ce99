// PayloadsKept: each node still has every payload that it must keep.
//
//   ∀ p ∈ Honest, while p is up:
//     ∀ i that p has proposed and not delivered: p has the payload in memory
//     ∀ i that p has delivered, and may not drop: a durable record of p has the
//       payload, and no cut of the log takes that away
//
// p may drop an instance once every other member has told p that it has
// delivered it, or f + 1 others have told p that they have collected it, or, where p keeps
// too much of the stream or runs out of disk space, enough that they have delivered it
// (core/bracha/retention.h). What it has skipped, it never had.
//
// It looks at what is delivered; at the oldest payload of a stream when a member
// tells something of that; and at all of them when the log is cut, after a start
// and at the end. What comes of a loss, such as a node that never delivers, says
// more of it. So it lets the run go on, and reports at the end.

#ifndef DISTDB_SIM_CHECKERS_PAYLOADS_KEPT_H_
#define DISTDB_SIM_CHECKERS_PAYLOADS_KEPT_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/types/span.h"
#include "core/base/payload.h"
#include "core/config.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "core/replica.h"
#include "sim/checkers/checker.h"
#include "sim/checkers/instance_table.h"
#include "sim/checkers/progress.h"

namespace distdb::sim {

class PayloadsKept final : public StateChecker {
 public:
  // Null for a node that is down.
  using FindReplica = std::function<const Replica*(NodeId)>;
  // Null where the log has no such durable record.
  using FindRecord = std::function<const Record*(NodeId, Token)>;

  // `config` is that of all nodes, whatever its `self`.
  PayloadsKept(const Population& population, Verdict* verdict,
               const Config& config, FindReplica find_replica,
               FindRecord find_record);

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override {
    const Receive* const receive = std::get_if<Receive>(&event);
    const bool tells = receive != nullptr &&
                       (receive->message.kind == MessageKind::kWatermark ||
                        receive->message.kind == MessageKind::kCollected);
    if (tells) HearMessage(at, node, *receive, replica);
    const auto* const reclaim = std::get_if<Reclaim>(&event);
    if (reclaim != nullptr && reclaim->is_short()) NoteFullDisk(node);
    if (!effects.proposed.empty() || !effects.delivered.empty() ||
        effects.discard_before != Token(0)) {
      CheckEffects(at, node, effects, replica);
    }
  }
  void OnStart(Time at, NodeId node, absl::Span<const Record> records) override;
  void OnRecovered(Time at, NodeId node, const Recovered& recovered) override;
  void Finish(Time at) override;

 private:
  // What one node knows of another one's progress in a stream.
  struct Told {
    Seq delivered;
    uint64_t collected = 0;
  };
  // What a node may drop of a stream.
  struct Room {
    Seq end;               // All up to here.
    uint64_t vouched = 0;  // And up to here, in bytes since its beginning.
  };

  Room& RoomOf(NodeId node, NodeId origin) {
    return rooms_[node.value() * nodes_ + origin.value()];
  }
  Told& ToldBy(NodeId peer, NodeId node, NodeId origin) {
    return told_[(node.value() * nodes_ + origin.value()) * nodes_ +
                 peer.value()];
  }
  // It tells how far its sender is.
  void HearMessage(Time at, NodeId node, const Receive& receive,
                   const Replica& replica);
  void CheckEffects(Time at, NodeId node, const Effects& effects,
                    const Replica& replica);
  // `from` has told `node` something of a stream. False: that is no news.
  bool Hear(NodeId node, NodeId from, const Message& message);
  // What has been delivered may have been told of before.
  void MakeRoom(NodeId node, NodeId origin);
  void NoteFullDisk(NodeId node);
  Seq DeliveredByEnough(NodeId node, NodeId origin);
  void NoteDelivery(NodeId node, const Delivery& delivery);
  void NoteSkipped(NodeId node, const std::vector<Dot>& skipped);

  void CheckOldest(Time at, NodeId node, NodeId origin, const Replica& replica);
  void CheckDelivered(Time at, NodeId node, const InstanceId& id,
                      const Replica& replica);
  // `cut`: the log loses the records before it.
  void CheckCut(Time at, NodeId node, Token cut, const Replica& replica);
  void CheckProposed(Time at, NodeId node, const Replica& replica);
  void CheckAll(Time at, NodeId node, const Replica& replica);
  // Calls `check` with each instance that `node` has delivered and must keep.
  template <typename Check>
  void ForEachKept(NodeId node, Check check);
  void NoteLoss(Time at, NodeId node, const InstanceId& id, std::string what);

  const Epoch epoch_;
  const size_t nodes_;
  const int proof_;   // So many have collected what a node may collect, too.
  const int enough_;  // So many nodes have what may go for want of room.
  const uint64_t for_absent_;  // Which it may not while no more is kept.
  const FindReplica find_replica_;
  const FindRecord find_record_;
  std::vector<Told> told_;
  std::vector<Room> rooms_;
  Progress delivered_;
  // By origin, and from its first instance on.
  InstanceTable<Payload> payloads_;
  std::vector<std::vector<uint64_t>> positions_;  // The end of each, in bytes.
  // By node: what it has proposed and not delivered. These are few, and the
  // vectors keep their memory.
  std::vector<std::vector<std::pair<Seq, Payload>>> proposed_;
  std::optional<Violation> loss_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_PAYLOADS_KEPT_H_
