// Lanes: an observer that draws a run as a space-time diagram for a terminal: a
// lane per node, virtual time down.
//
//          ms  p0          p1          p2          p3
//       1.100  ●S 0:1 a    │           │           │
//       2.100  ●S 0:1 a────►───────────►───────────►
//       4.500  │           ■ 0:1=a     ■ 0:1=a     ■ 0:1=a
//
// A ● without a line is a message leaving; an unbroken line from it is the
// message arriving, ► and ◄ at those who hear it now; a broken one ends in the
// x of who never will. A letter stands for the kind of message, and the legend
// names those that occur; then come the instance and the value. ! before them is
// a lie. What happens at one moment in different lanes shares a line. HELLO and
// watermarks of 0 are left out, and so is what is out of focus.
//
// A declared mode has a line only for a message's arrival or loss, with its fields beside the
// lanes, followed by what the receiver does. It folds exact repetitions and background messages,
// unless they have such an effect. It omits what a partition drops, and ends at the violation.
//
// Text that does not fit into a lane goes beside the lanes, and wraps there.

#ifndef DISTDB_SIM_NARRATION_LANES_H_
#define DISTDB_SIM_NARRATION_LANES_H_

#include <bitset>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/node_set.h"
#include "sim/narration/focus.h"
#include "sim/narration/folded_arrivals.h"
#include "sim/narration/line_window.h"
#include "sim/narration/reported_state.h"
#include "sim/narration/value_names.h"
#include "sim/narration/violation_mark.h"
#include "sim/observe/json_value.h"
#include "sim/observe/observer.h"
#include "sim/plan/declaration.h"

namespace distdb::sim {

struct LanesOptions {
  int nodes = 1;
  NodeSet liars;
  // Columns to fit in, of which a lane needs three. With 0 nothing wraps, so that the number of
  // lines depends on the run alone.
  int width = 0;
  bool color = false;
  // Lines kept: see LineWindow.
  uint64_t lines_max = 400;
  Focus focus;
  // Replicas that are up before the first event.
  NodeSet up;
  std::optional<ViolationMark> mark;
  const Declaration* declared = nullptr;
};

class Lanes : public Observer {
 public:
  Lanes(const LanesOptions& options, ValueNames names);

  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override;
  void OnTransmission(Time at, const Transmission& transmission,
                      const Message& message) override;
  void OnReply(Time at, NodeId node, const Reply& reply) override;
  void OnStart(Time at, NodeId node, absl::Span<const Record> records) override;
  void OnCrash(Time at, NodeId node, Token lost_from) override;
  void OnPartition(Time at, NodeSet side, NodeSet rest, bool begins,
                   bool one_way) override;
  void OnIncident(Time at, NodeId node, Incident incident,
                  Duration by) override;
  void OnHeal(Time at) override;
  void OnDecision(Time at, NodeId node, absl::string_view slot,
                  absl::string_view value) override;
  void OnNodeState(Time at, NodeId node, absl::string_view state) override;

  // The diagram so far, with a legend; every line ends with a newline.
  std::string Text();

 private:
  enum class Color : uint8_t { kPlain, kFaint, kGood, kBad, kOdd };

  struct Cell {
    std::string glyph = " ";
    Color color = Color::kPlain;
  };

  // What some receivers of a message do at once: they "decide" "2 = 5". A change of state has no
  // verb.
  struct Reaction {
    NodeSet nodes;
    absl::string_view verb;
    std::string object;
  };

  // The line being drawn.
  struct Row {
    Time at;
    std::vector<Cell> cells;
    NodeSet used;  // Lanes with something in them.
    std::string remark;
    // Of an arrival: who said it. Of a message: more receivers may join.
    std::optional<NodeId> from;
    std::string label;
    NodeSet receivers;
    NodeSet senders;  // In a declared mode, where equal messages share a line.
    NodeSet may_react;  // Receivers whose decisions and replies share it too.
    NodeSet asked;      // By a client. Their changes of state share it too.
    std::vector<Reaction> reactions;

    // The remark and the reactions.
    std::string Text() const;
  };
  struct Departure {
    Time at;
    bool is_copy = false;
  };
  struct Arrival {
    Time at;
    Transmission transmission;
    MessageKind kind;
    std::string note;  // "duplicate"
    std::string phrase;
  };

  // Whether what happens now is in focus, by its time.
  bool IsCovered(Time at) const {
    return options_.focus.Covers(at, events_.steps());
  }
  int Column(NodeId node) const;
  Row NewRow(Time at) const;
  // The line that has room in `node`'s lane at this moment.
  Row& RowFor(Time at, NodeId node);
  void Put(Row& row, int column, absl::string_view text, Color color) const;
  bool FitsLane(absl::string_view text) const;
  // Something in one lane.
  void Mark(Time at, NodeId node, absl::string_view text, Color color,
            absl::string_view remark = "");
  void Remark(Row& row, absl::string_view text) const;
  void Note(Time at, absl::string_view text);

  std::string Label(const Transmission& transmission, const Message& message);
  void Depart(Time at, const Transmission& transmission,
              const std::string& label);
  void Vanish(Time at, const Transmission& transmission,
              const std::string& label);
  void Arrive(Time at, const Transmission& transmission,
              const std::string& label);
  void TellInFull(Time at, const Transmission& transmission,
                  const Message& message);
  void DrawInFull(const Arrival& arrival);
  // Draws the folded messages that have caused the outputs of the node's last step.
  void Unfold(Time at, NodeId node);
  // Adds to the line of the message that has caused it, if that is the current one.
  bool React(Time at, NodeId node, absl::string_view glyph,
             absl::string_view verb, const std::string& object);
  void DrawArrow(Row& row, NodeId from, NodeSet to, absl::string_view label,
                 bool lost) const;
  void Flush();
  void Emit(const Row& row);
  std::string Paint(const Row& row) const;
  void EmitMark();
  // In lines that fit, with the kinds of messages that are there.
  std::string Legend() const;
  std::string Names() const;

  const LanesOptions options_;
  const WrittenFieldOrder field_order_;
  const int width_;  // That the lanes are laid out for.
  ValueNames names_;
  int step_ = 0;            // Columns per lane.
  std::bitset<256> shown_;  // Kinds of messages, by number.
  EventCount events_;
  NodeSet up_;
  NodeSet started_;     // At least once.
  NodeSet recovering_;  // See IsUpkeep.
  // Worth a line only if something follows.
  std::optional<Time> healed_;
  std::optional<Row> row_;
  std::optional<ViolationMark> mark_;  // Until it is shown.
  LineWindow lines_;
  Time last_at_{-1};
  // Of a declared mode:
  std::map<uint64_t, Departure> departures_;  // By transit.
  // By receiver, sender and phrase: whether it was lost when it was last shown.
  std::map<std::tuple<NodeId, NodeId, std::string>, bool> told_;
  struct Folded {
    uint64_t count = 0;
    Time last;
  };
  std::map<MessageKind, Folded> folded_;
  FoldedArrivals<Arrival> folded_arrivals_;
  std::map<NodeId, ReportedState> states_;
  bool has_ended_ = false;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_NARRATION_LANES_H_
