// Script: the actions of a plan, when each is due, and what it says in full.
//
// Most actions have a time. These are not on the agenda, which thus stays as
// small as what is under way: the world asks for next_at() and takes the next.
// Other actions wait until something has come to pass at a node. The script
// hears of that, and then puts them on the agenda.
//
// An action may refer to what came before it: a read to the token of a write, a
// lie to what a correct node has proposed. The script remembers both.

#ifndef DISTDB_SIM_WORLD_SCRIPT_H_
#define DISTDB_SIM_WORLD_SCRIPT_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/types/span.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "core/store/lineage.h"
#include "sim/observe/rare_steps.h"
#include "sim/plan/action.h"
#include "sim/world/agenda.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

class Script {
 public:
  // `run` is not owned and outlives the script.
  explicit Script(RunState* run);

  // When the next action is due that has a time; kNever if none is left.
  Time next_at() const { return next_at_; }
  // When the last of them is due that asks a node for something; 0: there is
  // none.
  Time last_ask() const { return last_ask_; }
  // Its time has come: returns it as a kAction, and goes on to the next one.
  Agenda::Entry TakeNext();

  // Whether steps matter to the script. If not, it need not hear of them.
  bool HearsSteps() const { return quotes_proposals_ || !waiting_.empty(); }
  // `records`: all that `node` has on its disk.
  void HearStep(NodeId node, const Event& event, const Effects& effects,
                absl::Span<const Record> records);
  // `node` leads in `term`, as it may have done before.
  void HearLeader(NodeId node, uint64_t term) {
    Meet(Condition::What::kLeads, node, 0,
         {.epoch = Epoch(1), .origin = node, .seq = Seq(term)});
  }
  // `node` sends `message`, to whomever.
  void HearSent(NodeId node, const Message& message) {
    if (waiting_.empty()) return;
    Meet(Condition::What::kSent, node, static_cast<uint8_t>(message.kind),
         message.instance);
  }
  void HearReply(const Reply& reply);

  // What the client asks.
  Request RequestOf(const Ask& ask) const;
  // What the liar says; nothing if what it quotes has not been proposed yet.
  std::optional<Message> MessageOf(const Say& say) const;

 private:
  void NoteNext();
  // This has come to pass. `kind`: of the message or the record, if any.
  void Meet(Condition::What what, NodeId node, uint8_t kind,
            const InstanceId& instance);

  // An action whose condition has not come true yet.
  struct Waiting {
    uint64_t what = 0;    // See WhatOf.
    InstanceId instance;  // Seq 0: any.
    size_t action = 0;
  };

  void MeetRareStep(NodeId node, const RareStep& step);
  // Puts these actions on the agenda. Returns whether there are any.
  template <typename IsMet>
  bool Schedule(IsMet is_met);

  RunState& run_;
  // Indices of actions that have a time, in that order.
  std::vector<size_t> timed_;
  size_t next_ = 0;  // Of `timed_`.
  Time next_at_ = kNever;
  Time last_ask_;
  std::vector<Waiting> waiting_;
  std::optional<RareSteps> rare_steps_;  // Only if an action waits for one.
  std::map<RequestId, Dot> tokens_;
  std::map<RequestId, uint64_t> versions_;  // Told by reads.
  Revision revision_ = 0;                   // The latest that was told.
  // Whether some liar says what others have proposed, and what that is.
  const bool quotes_proposals_;
  std::map<InstanceId, Payload> proposals_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_SCRIPT_H_
