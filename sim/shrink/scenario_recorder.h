// ScenarioRecorder: an observer that writes a drawn run down as a scenario in which
// everything that happened is said outright.
//
// In the scenario nothing is drawn any more. When each message arrived, and
// that it did not; when each record became durable; each crash with what it
// left, each lie with its words, each request at the moment when it was made:
// all of these are lines that can be taken away one by one. What is left of a
// drawn plan is what a node or the cluster is like: clocks, slow loops, limits.
//
// The scenario's run is close to the run that was watched, but seldom equal to
// it in every event. One difference is a crash in the middle of a step: in the
// scenario the node finishes the step and crashes a nanosecond later, and the
// network loses the messages that the step had not sent. So whoever needs the
// scenario to break the same property has to run it and see.

#ifndef DISTDB_SIM_SHRINK_SCENARIO_RECORDER_H_
#define DISTDB_SIM_SHRINK_SCENARIO_RECORDER_H_

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/digest.h"
#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/event.h"
#include "core/protocol/message.h"
#include "sim/choice/choice.h"
#include "sim/observe/observer.h"
#include "sim/observe/originals.h"
#include "sim/observe/rare_steps.h"
#include "sim/plan/plan.h"
#include "sim/scenario/scenario.h"

namespace distdb::sim {

class ScenarioRecorder : public Observer {
 public:
  // `plan`: of the run, outlives this.
  explicit ScenarioRecorder(const Plan* plan);

  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override;
  void OnTransmission(Time at, const Transmission& transmission,
                      const Message& message) override;
  void OnStart(Time at, NodeId node, absl::Span<const Record> records) override;
  void OnCrash(Time at, NodeId node, Token lost_from) override;
  void OnTampered(const Message& original, const Message& lie) override {
    originals_.Note(original, lie);
  }
  void OnFsync(Time at, NodeId node, Token token) override;

  // The scenario, without name and expectations. After the run, which ended at
  // `end`; `tape`: what was drawn in it.
  Scenario Written(const Tape& tape, Time end);

 private:
  // Messages that a rule can tell from others but for their number.
  struct Key {
    NodeId from;
    NodeId to;
    MessageKind kind;
    InstanceId instance;
    bool is_late = false;  // Sent after the healing.
    friend auto operator<=>(const Key&, const Key&) = default;
  };
  struct Stored {
    Token token;
    size_t rule = 0;  // In slow_fsyncs_.
  };
  // What a node is about to send to one peer.
  struct Unsent {
    NodeId to;
    Message message;
    Token barrier;  // 0: it leaves with its step.
  };
  struct Host {
    bool has_started = false;
    Time started;
    Time last_active{-1};
    Token last;     // Handed over.
    Token covered;  // By the last fsync that began.
    Time released{-1};
    std::vector<Stored> at_risk;  // Not durable yet, ascending.
    std::vector<Unsent> unsent;
    Time step_at{-1};
  };
  struct Lie {
    Time said;
    Time arrives;
    Say say;
    bool arrived = true;  // Else it met a partition, or a node that was down.
  };

  Host& HostOf(NodeId node) { return hosts_[node.value()]; }
  // What is under way: lies, and where priorities decide when it arrives, all.
  struct UnderWay {
    bool is_lie = false;
    bool is_copy = false;
    size_t index = 0;  // In lies_ or rules_.
  };
  void NoteUnderWay(const Transmission& transmission);
  // The lies of an intruder follow from its seed.
  bool NeedsSay(const Transmission& transmission) const {
    return transmission.lie && plan_.liars.Contains(transmission.from);
  }
  void NoteArrival(Time at, const Transmission& transmission);
  void Act(Time at, ActionBody body);
  Rule RuleFor(Time at, NodeId from, NodeId to, const Message& message);
  void NoteSent(Time at, const Transmission& transmission,
                const Message& message);
  void NoteRareStep(Time at, NodeId node, const RareStep& step);
  void NoteRecords(NodeId node, const Effects& effects);
  void NoteUnsent(Time at, NodeId node, const Effects& effects);
  void BecomeDurable(Time at, NodeId node, Token token);
  void LoseUnsent(Time at, NodeId node);
  bool IsLossOfDisk(Time at, NodeId node) const;

  // Parts of Written.
  void TellFailedFsyncs(const Tape& tape);
  Duration CalmDelay() const;
  void CopyActions(Plan& plan) const;
  void AddLies(Duration calm_delay, Scenario& scenario);
  void AddDrawn(const Tape& tape, Plan& plan) const;
  // The name of a value with this digest; a new one where nobody knows the
  // value.
  Payload ValueOf(const InstanceId& id, const Digest& digest,
                  Scenario& scenario);
  void NameValue(const Payload& payload, Scenario& scenario);

  const Plan& plan_;
  std::vector<Host> hosts_;
  std::vector<Action> actions_;
  // Which of them are crashes, and how many crashes of its node came before each.
  std::vector<std::pair<size_t, uint64_t>> crashes_;
  std::vector<uint64_t> crash_counts_;  // By node.
  std::vector<Rule> rules_;
  std::map<Key, uint64_t> sent_;
  std::map<uint64_t, UnderWay> under_way_;  // By transit.
  std::vector<SlowFsync> slow_fsyncs_;
  std::map<std::pair<NodeId, std::pair<RecordKind, std::optional<InstanceId>>>,
           uint64_t>
      stored_;
  std::vector<Lie> lies_;
  // A request, and when its node had started then.
  struct Asked {
    Time at;
    Time started;
  };
  std::map<RequestId, Asked> asked_;
  // By index into the plan's actions: how many records a LoseDisk left.
  std::map<size_t, uint64_t> kept_;
  // What correct origins proposed, and all values seen.
  std::map<InstanceId, Payload> proposals_;
  std::map<std::pair<InstanceId, Digest>, Payload> values_;
  Originals originals_;
  RareSteps rare_steps_;
  // By index into the plan's actions: when one was due that waited for a rare step.
  std::map<size_t, Time> aimed_at_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_SHRINK_SCENARIO_RECORDER_H_
