// Transcript: an observer that writes a run down as a conversation of the
// nodes, for people and for golden files.
//
//      1.100 ms  p0 SEND(0:1, a) -> p1 p2 p3   [put name = alice]
//                p0 ECHO(0:1, a) -> p1 p2 p3
//      3.300 ms  p1 READY(0:1, a) -> p0 p2 p3   since ECHO of p0 p1 p2
//      4.500 ms  p3 delivers 0:1 = a   since READY of p0 p1 p3
//
// A line says who says what to whom, and beside a receiver what becomes of the
// message if that is not the plain case: (lost), (cut) by a partition, (down),
// (twice), or when it arrives if its link's delay does not tell. That a message
// arrives is not a line of its own. What is left out: HELLO, watermarks and
// heartbeats that say nothing new, and messages that were sent before, from
// their third time on; the last lines count those. Also left out are upkeep (phrases.h) and the
// background messages of a declared mode. Of those, the first of a series of losses has a line,
// and so has an arrival that changes a node's state, or makes it decide or reply.
//
// Where the focus has disks, what is written to them has lines, too:
//
//    715.900 ms  p1 writes ENTRY 5 of term 2; 5–7 void
//    716.000 ms  p1 learns that ENTRY 5 of term 2 is on disk
//
// The text depends on the plan and the run alone, not on the digests' function.

#ifndef DISTDB_SIM_NARRATION_TRANSCRIPT_H_
#define DISTDB_SIM_NARRATION_TRANSCRIPT_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sim/narration/focus.h"
#include "sim/narration/folded_arrivals.h"
#include "sim/narration/line_window.h"
#include "sim/narration/reported_state.h"
#include "sim/narration/value_names.h"
#include "sim/narration/violation_mark.h"
#include "sim/narration/vote_ledger.h"
#include "sim/observe/json_value.h"
#include "sim/observe/observer.h"
#include "sim/observe/originals.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

inline constexpr uint64_t kTranscriptLinesMax = 5000;

class Transcript : public Observer {
 public:
  // At most `lines_max` lines are kept; the last one then says how many more
  // there were. The plan is not owned and outlives the transcript.
  Transcript(const Plan* plan, ValueNames names,
             uint64_t lines_max = kTranscriptLinesMax, const Focus& focus = {},
             std::optional<ViolationMark> mark = {});

  void OnBegin(const Replicas& replicas) override { replicas_ = &replicas; }
  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override;
  void OnTransmission(Time at, const Transmission& transmission,
                      const Message& message) override;
  void OnReply(Time at, NodeId node, const Reply& reply) override;
  void OnStart(Time at, NodeId node, absl::Span<const Record> records) override;
  void OnCrash(Time at, NodeId node, Token lost_from) override;
  void OnTampered(const Message& original, const Message& lie) override {
    originals_.Note(original, lie);
  }
  void OnPartition(Time at, NodeSet side, NodeSet rest, bool begins,
                   bool one_way) override;
  void OnIncident(Time at, NodeId node, Incident incident,
                  Duration by) override;
  void OnEpochChange(Time at, NodeId node, absl::string_view text) override;
  void OnHeal(Time at) override;
  void OnDecision(Time at, NodeId node, absl::string_view slot,
                  absl::string_view value) override;
  void OnNodeState(Time at, NodeId node, absl::string_view state) override;

  // The text so far; every line ends with a newline.
  std::string Text();

 private:
  // One line that is being collected: what happens to one message on its way
  // to several nodes.
  struct Saying {
    Time at;
    std::string lead;  // Who says what.
    std::string tail;  // What there is to remark.
    std::vector<std::string> receivers;
  };
  // A change of state, which several nodes may share.
  struct Changing {
    Time at;
    NodeSet nodes;
    std::string changes;
  };
  using Said = std::tuple<NodeId, NodeId, MessageKind, InstanceId, std::string>;
  // What is known of a node.
  struct Host {
    bool leads = false;
    uint32_t list = 0;     // The last one of its log.
    uint64_t log_end = 0;  // The last entry that it has written.
    Token kept_from;       // Earlier records are gone.
  };

  void Line(Time at, absl::string_view text);
  void Flush();
  void TellMark();
  // Whether what happens now is in focus, by its time.
  bool IsCovered(Time at) const { return focus_.Covers(at, events_.steps()); }
  // Whether this is not worth a line.
  bool IsChatter(const Transmission& transmission, const Message& message);
  // Whether it is a background message without a line.
  bool Folds(Time at, const Transmission& transmission, const Message& message);
  // Tells the folded messages that have caused the outputs of the node's last step.
  void Unfold(Time at, NodeId node);
  // How often `transmission.from` has told that to `transmission.to`.
  uint64_t& TimesSaid(const Transmission& transmission, const Message& message);
  // The next heartbeats have a line although they say nothing new: reads wait
  // for them.
  void ForgetHeartbeats();
  void TellLeader(Time at, NodeId node, bool is_shown);
  void TellMembers(Time at, NodeId node, const Event& event, bool is_shown);
  // What the disk says; and what it is told.
  void TellDisk(Time at, NodeId node, const Event& event, bool is_shown);
  void TellWritten(Time at, NodeId node, const Effects& effects, bool is_shown);
  // Adds `receiver` to the line that begins and ends like this.
  void Say(Time at, std::string lead, std::string tail, std::string receiver);
  std::string Remark(const Transmission& transmission, const Message& message);
  std::string Receiver(Time at, const Transmission& transmission) const;

  const Plan* plan_;
  const WrittenFieldOrder field_order_;
  ValueNames names_;
  VoteLedger ledger_;
  const Replicas* replicas_ = nullptr;
  std::vector<Host> hosts_;  // By node.
  const Focus focus_;
  EventCount events_;
  std::optional<ViolationMark> mark_;  // Until it is shown.
  LineWindow lines_;
  Time last_at_{-1};
  std::optional<Saying> saying_;
  std::optional<Changing> changing_;
  NodeSet recovering_;  // See IsUpkeep.
  NodeSet started_;     // At least once.
  NodeSet starting_;    // Nodes that start with nothing, collected in one line.
  // Worth a line only if something follows.
  std::optional<Time> healed_;
  std::map<Said, uint64_t> said_;
  std::set<std::string> lists_;  // That the operator has asked for.
  uint64_t repeats_ = 0;
  Originals originals_;
  // Of a declared mode:
  std::map<NodeId, ReportedState> states_;
  BackgroundMessages background_;
  std::map<MessageKind, uint64_t> folded_;
  FoldedArrivals<std::pair<NodeId, Message>> folded_arrivals_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_NARRATION_TRANSCRIPT_H_
