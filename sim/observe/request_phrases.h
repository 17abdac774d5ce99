// Formats requests and replies for verdicts, transcripts and diagrams.

#ifndef DISTDB_SIM_OBSERVE_REQUEST_PHRASES_H_
#define DISTDB_SIM_OBSERVE_REQUEST_PHRASES_H_

#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/store/batch.h"

namespace distdb::sim {

// Milliseconds with three decimals: "1.200". What lies between is cut off.
std::string Milliseconds(Time time);

// "p0:1", the first of p0: a node's own tokens, "1:1", count nodes from 1.
std::string InstanceName(Dot instance);
inline std::string InstanceName(const InstanceId& instance) {
  return InstanceName(Dot{instance.origin, instance.seq});
}

// Printable, and at most `columns` wide: what is longer ends in "…".
std::string Excerpt(absl::string_view bytes, size_t columns = 24);

// "put name = alice", "get name".
std::string CommandPhrase(const Command& command);

// "OK, token 0:1", "name = alice", "no such key", "UNAVAILABLE: …".
std::string ReplyPhrase(const Reply& reply);
std::string ResultPhrase(const Result& result);

// A line of a verdict: "\n  p0 [1.000 ms, 2.500 ms] what". `answered` may be kNever.
std::string OperationLine(NodeId node, Time called, Time answered,
                          absl::string_view what);

// The transactions and writes of a batch.
std::string BatchPhrase(const BatchView& batch);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_OBSERVE_REQUEST_PHRASES_H_
