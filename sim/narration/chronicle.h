// Chronicle: an observer that keeps a run as data, for those who draw it: what
// happened on each node's lane, each message from the moment at which it is
// said to what became of it, and how each node's state changed.
//
// A *happening* is a point on a lane: a step of a replica, a start, a crash, a
// liar who says or hears something, a reply; or, on no lane, a partition or the
// healing. An *arrow* is one copy of a message between two happenings. The
// two make the happens-before order of the run: a happening comes after the one
// before it on its lane, and after the one that said what it hears.
//
// State is kept as differences: each happening says which lines of its node's
// state (replica_state.h) are new, and `base` is the state before the first.
//
// Bounded: of a longer run the last `happenings_max` happenings are kept, with
// their arrows; what is older is folded into `base`. Of the focus its
// stretch is looked at, and no more: who draws leaves out the rest. With a
// ViolationMark, it stops once it is full and a tenth of it follows the mark. KeepStart adds
// the start of the run and its faults.

#ifndef DISTDB_SIM_NARRATION_CHRONICLE_H_
#define DISTDB_SIM_NARRATION_CHRONICLE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/node_set.h"
#include "sim/narration/focus.h"
#include "sim/narration/folded_arrivals.h"
#include "sim/narration/replica_state.h"
#include "sim/narration/reported_state.h"
#include "sim/narration/value_names.h"
#include "sim/narration/violation_mark.h"
#include "sim/narration/vote_ledger.h"
#include "sim/observe/json_value.h"
#include "sim/observe/observer.h"
#include "sim/observe/originals.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

struct Happening {
  enum class Kind : uint8_t {
    // A step of a replica, in the order of core's Event.
    kTick,
    kReceive,
    kRequest,
    kPersisted,
    kPersistFailed,
    kLoaded,
    kLoadFailed,
    kPeerUp,
    kPeerDown,
    kRoundTrip,
    kTransit,
    kPeerClock,
    kChangeMembers,
    kLetLead,
    kSeal,
    kHold,
    kReclaim,
    // Not a step.
    kStart,
    kRestart,
    kJoin,
    kCrash,
    kLie,
    kLiarHears,
    kLeaves,  // What waited for the disk leaves, between two steps.
    kReply,
    kOmitted,  // Stands for a node's happenings that are not kept.
    // In the order of Incident.
    kPause,
    kGoesOn,
    kDiskFills,
    kDiskHasRoom,
    kClockJump,
    kDiskForgets,
    kMemoryFlips,
    kPartitionBegins,
    kPartitionEnds,
    kHeal,
  };

  Kind kind = Kind::kTick;
  Time at;
  std::optional<NodeId> node;  // Whose lane; none: everybody's.
  uint64_t event = 0;          // The step's number, from 1; 0: it is none.
  std::string text;            // One line: "hears ECHO(0:1, a) from p2".
  // What the step asks its driver for, and why: one line each.
  std::vector<std::string> effects;
  std::vector<InstanceId> instances;    // What it is about, ascending.
  std::vector<InstanceId> delivered;    // What it delivers.
  std::vector<std::string> deliveries;  // The same, and decisions: "0:1 = a".
  std::vector<Decider::Decided> decided;
  std::vector<std::string>
      states;  // What each reported state changes: "term=2".
  bool convicts = false;
  RequestId request;  // Of a reply.
  std::vector<StateChange> changes;
};

// "tick", "receive", …: stable words for pages and searches.
absl::string_view HappeningKindName(Happening::Kind kind);

struct Arrow {
  static constexpr uint64_t kNone = ~uint64_t{0};

  MessageKind kind = MessageKind::kHello;
  NodeId from;
  NodeId to;
  InstanceId instance;
  std::string value;    // Its name, or "".
  std::string phrase;   // If it carries numbers: "VOTED in term 2".
  std::string content;  // Of a payload: "put name = alice".
  // kSent while it is under way; never kDuplicated.
  Fate fate = Fate::kSent;
  bool lie = false;
  bool forged = false;  // A lie: a SEND in the stream of another.
  bool copy = false;    // The second copy of a message.
  bool late = false;    // See Chronicle::Finish.
  bool upkeep = false;  // See IsUpkeep.
  bool folded = false;  // A background message without a visible effect.
  Time said;
  Time ended;  // When it arrived or was lost.
  // Numbers of happenings; kNone: of none that is kept.
  uint64_t said_by = kNone;
  uint64_t heard_by = kNone;
};

class Chronicle : public Observer {
 public:
  static constexpr size_t kHappeningsMax = 20'000;
  // A message is late if it took so many times as long as the median of those
  // that arrived.
  static constexpr int64_t kLateFactor = 4;

  // The plan is not owned and outlives the chronicle. Of `focus` only the
  // stretch is looked at.
  Chronicle(const Plan* plan, ValueNames names, const Focus& focus = {},
            size_t happenings_max = kHappeningsMax);

  // So many events happened before the first one that is told.
  void Skip(uint64_t events) { events_.Skip(events); }

  // To be called before the run.
  void KeepAround(std::optional<ViolationMark> mark) {
    mark_ = std::move(mark);
  }
  // Also keeps the first `happenings` of a long run, and up to as many later faults of nodes and
  // partitions. They appear once it is finished.
  void KeepStart(size_t happenings) { start_max_ = happenings; }
  const std::optional<ViolationMark>& mark() const { return mark_; }
  // Whether it omits all further events, in order to keep the mark.
  bool HasStopped() const {
    return happenings_.size() >= happenings_max_ &&
           after_mark_ > happenings_max_ / 10;
  }

  void OnBegin(const Replicas& replicas) override;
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
  void OnHeal(Time at) override;
  void OnDecision(Time at, NodeId node, absl::string_view slot,
                  absl::string_view value) override;
  void OnNodeState(Time at, NodeId node, absl::string_view state) override;

  // To be called when the run is over: decides what was late.
  void Finish();

  // In the order in which they happened. The number of the first one is
  // `first()`; it is not 0 where older ones were let go.
  const std::deque<Happening>& happenings() const { return happenings_; }
  uint64_t first() const { return first_; }
  // How many happenings those of Kind::kOmitted stand for.
  uint64_t omitted() const { return omitted_; }
  const std::deque<Arrow>& arrows() const { return arrows_; }
  // By node: its state before the first happening.
  const std::vector<StateLines>& base() const { return base_; }
  const Plan& plan() const { return *plan_; }
  // Whether the stretch that is looked at ends before `at`, when the run did.
  bool EndsBefore(Time at) const {
    return focus_.HasEnded(at, events_.steps());
  }

 private:
  // What a Decider has reported.
  struct Reported {
    ReportedState state;
    StateLines state_lines;
    StateLines decided_lines;
  };
  // A node's happenings that were dropped since its last one in `start_`.
  struct Gap {
    uint64_t happenings = 0;
    StateLines changes;  // An empty value removes the line.
  };

  uint64_t next() const { return first_ + happenings_.size(); }
  // Whether what happens now is kept, and whether it is still to come.
  bool IsCovered(Time at, uint64_t event) const {
    return focus_.Covers(at, event) && !HasStopped();
  }
  bool HasBegun(Time at) const { return focus_.HasBegun(at, events_.steps()); }
  Happening& Add(Happening::Kind kind, Time at, std::optional<NodeId> node,
                 std::string text);
  void LetGoOfOldest();
  void CloseGap(NodeId node, Time at);
  void PrependStart();
  // Adds `changes` to the node's last step and returns that, or null if it is not kept.
  Happening* NoteOutput(Time at, NodeId node, std::vector<StateChange> changes);
  // Shows the folded messages that have caused the outputs of the node's last step.
  void Unfold(NodeId node);
  void Describe(const Event& event, NodeId node, Happening& happening);
  void DescribeEffects(NodeId node, const Effects& effects,
                       Happening& happening);
  void NoteState(NodeId node, Happening* happening);
  void NoteDisk(NodeId node, const Event& event, const Effects& effects);
  // The happening to which it belongs that this is said.
  uint64_t SayingOf(Time at, const Transmission& transmission,
                    const Message& message, const std::string& phrase);
  void End(Time at, const Transmission& transmission, uint64_t heard_by);

  const Plan* plan_;
  const WrittenFieldOrder field_order_;
  ValueNames names_;
  VoteLedger ledger_;
  const Focus focus_;
  const size_t happenings_max_;
  const Replicas* replicas_ = nullptr;
  EventCount events_;
  std::optional<ViolationMark> mark_;
  size_t after_mark_ = 0;  // Happenings.

  std::deque<Happening> happenings_;
  uint64_t first_ = 0;
  std::deque<Arrow> arrows_;
  uint64_t first_arrow_ = 0;
  std::map<uint64_t, uint64_t> under_way_;  // Arrows, by transit.
  std::vector<StateLines> base_;            // By node.
  std::vector<StateWatch> state_;           // By node.
  std::vector<uint64_t> last_;  // By node: its last happening, or kNone.
  // By node: the instances of records that are not known to be on disk.
  std::vector<std::map<Token, InstanceId>> unsynced_;
  // Received, and its step is to follow.
  std::optional<uint64_t> arriving_;
  NodeSet started_;     // At least once.
  NodeSet recovering_;  // See IsUpkeep.
  Originals originals_;
  std::map<NodeId, Reported> reported_;
  BackgroundMessages background_;
  FoldedArrivals<uint64_t> folded_arrivals_;  // By the number of the arrow.

  // For KeepStart, until Finish:
  size_t start_max_ = 0;
  std::vector<Happening> start_;
  std::map<uint64_t, uint64_t> start_indexes_;  // By the number of a happening.
  std::vector<Arrow> start_arrows_;
  std::map<NodeId, Gap> gaps_;
  uint64_t omitted_ = 0;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_NARRATION_CHRONICLE_H_
