// The lines of a trace, as text. spec/TRACES.md is the format; each line ends
// with a newline. Digests are given by name, "" for none.

#ifndef DISTDB_SIM_TRACE_TRACE_LINES_H_
#define DISTDB_SIM_TRACE_TRACE_LINES_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/bracha/quorum.h"
#include "core/protocol/message.h"
#include "net/codec/json.h"

namespace distdb::sim {

// A line about an event at a node. Names and values alternate in `fields`.
template <typename... Fields>
std::string EventLine(absl::string_view event, NodeId node,
                      const Fields&... fields) {
  return JsonObject("event", event, "node", node.value(), fields...).Finish() +
         "\n";
}

// The name of a message's kind, and of the event that is its receipt; "" for
// what is not traced.
absl::string_view TracedName(MessageKind kind);

// a, b, …, z, a1, b1, …
std::string DigestName(size_t index);

// Begins a history.
struct ResetLine {
  absl::string_view run;
  std::string instance;
  int nodes;
  NodeId origin;
  NodeSet liars;
  bracha::QuorumPolicy policy;
};
std::string TraceLine(const ResetLine& reset);

struct HandlerLine {
  absl::string_view event;
  NodeId node;
  NodeId from;
  std::optional<std::string> digest;  // None: it is not about one.
  std::string asks_echo;
  std::string asks_ready;
  std::string asks_delivered;
  bool turn = true;
  bool conflict = false;
  std::string echoed;
  std::string readied;
  std::string decided;
};
std::string TraceLine(const HandlerLine& handler);

// From now on the node decides by `way`, too.
struct EarlyLine {
  NodeId node;
  absl::string_view way;
};
std::string TraceLine(const EarlyLine& early);

// A `crash` or a `restart`, and what the disk has.
struct DiskLine {
  absl::string_view event;
  NodeId node;
  std::string echo;
  std::string ready;
  std::string delivered;
};
std::string TraceLine(const DiskLine& disk);

// A `drop` or a `dup`.
struct TransmissionLine {
  absl::string_view event;
  NodeId node;
  NodeId from;
  std::string digest;
  absl::string_view kind;
  absl::string_view why;
};
std::string TraceLine(const TransmissionLine& transmission);

struct DeliverLine {
  NodeId node;
  std::string digest;
  bool turn;
};
std::string TraceLine(const DeliverLine& deliver);

struct SayLine {
  NodeId node;
  absl::string_view kind;
  std::string digest;
  bool at_once;
};
std::string TraceLine(const SayLine& say);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_TRACE_TRACE_LINES_H_
