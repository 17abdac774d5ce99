// OrderedTracer: writes a run of mode ordered for spec/TraceOrdered.tla.
//
// A run is one history of what the correct nodes sign, vote and commit. Messages
// are the source where there are any. The engine is inspected for the digests of
// its log, its commit index, and the votes that it counts without sending them.
//
// Faulty nodes have no events, because the specification lets them do anything.
// A node that loses its disk or has its memory corrupted is faulty from the start.

#ifndef DISTDB_SIM_TRACE_ORDERED_TRACER_H_
#define DISTDB_SIM_TRACE_ORDERED_TRACER_H_

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/driver/held_back.h"
#include "core/ordered/inspector.h"
#include "sim/trace/tracer.h"

namespace distdb::sim {

class OrderedTracer final : public Tracer {
 public:
  OrderedTracer(const Plan& plan, std::string run);

  void OnBegin(const Replicas& replicas) override { replicas_ = &replicas; }
  void OnTransmission(Time at, const Transmission& transmission,
                      const Message& message) override;
  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override;
  void OnStart(Time at, NodeId node, absl::Span<const Record> records) override;
  void OnIncident(Time at, NodeId node, Incident incident,
                  Duration by) override;
  void OnEnd() override;

  std::string Text() const override;

 private:
  using Index = ordered::Index;
  using Place = ordered::Place;
  using View = ordered::View;

  struct Log {
    Digest parent;   // Of the log without its last entry.
    int number = 0;  // 0 until an event names the log.
  };
  // The state of a node's current process.
  struct Process {
    HeldBack<Message> view_changes;
    // Retransmissions would repeat these lines.
    std::set<std::string> written;
    Payload statement;
  };

  ordered::Inspector EngineOf(NodeId node) const;
  // Remembers the prefixes of a log that the node holds.
  void Learn(NodeId node, const Place& head);
  // Returns the number of a log, and defines it at its first use. The empty log
  // is 0. A log that no replica has held gets no definition.
  int NumberOf(const Place& head);

  template <typename... Fields>
  void Write(absl::string_view event, NodeId node, View view, const Place& log,
             const Fields&... fields);
  void WriteVotes(NodeId node, View view, Place accepted, Index locked);
  void WriteMessage(NodeId node, const Message& message);
  void WriteViewChange(NodeId node, const Message& message);
  void WriteReleased(NodeId node);
  void WriteState(NodeId node);

  const std::string run_;
  const ordered::Quorums quorums_;
  const uint64_t window_;

  const Replicas* replicas_ = nullptr;
  NodeSet faulty_;
  View last_view_ = 1;
  std::vector<Process> processes_;
  std::map<std::pair<Index, Digest>, Log> logs_;
  int numbered_ = 0;
  // Each with the node whose event it is; a definition has none.
  std::vector<std::pair<NodeSet, std::string>> lines_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_TRACE_ORDERED_TRACER_H_
