// Phrases: how the things of a run are written for people, in transcripts and
// lanes. Pure functions.

#ifndef DISTDB_SIM_NARRATION_PHRASES_H_
#define DISTDB_SIM_NARRATION_PHRASES_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/protocol/members.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "core/store/batch.h"
#include "sim/narration/value_names.h"
#include "sim/observe/observer.h"
#include "sim/observe/request_phrases.h"

namespace distdb::sim {

// The batch in a payload of any mode.
absl::StatusOr<BatchView> DecodeAnyBatch(absl::string_view payload);

// "p0 p1 p3"; "nobody".
std::string NodeNames(NodeSet nodes);

// Whether diagrams omit the message: HELLO, or a watermark or heartbeat without news.
bool IsRoutine(MessageKind kind, const InstanceId& instance);

// COMPARE and COMPARED. In place of an instance they have the number of a query.
inline bool IsComparison(MessageKind kind) {
  return kind == MessageKind::kCompare || kind == MessageKind::kCompared;
}
// Whether diagrams omit such a message, because it is upkeep that finds nothing: the vote recovery
// of a node that has never voted, the scrub, and the promises that let nodes drop tombstones.
// `recovering` are the nodes that have restarted with records, or have lost their disk.
bool IsUpkeep(const Transmission& transmission, const Message& message,
              NodeSet recovering);

// "ECHO(p0:1, a)", "WATERMARK(p0:1)", "HELLO"; of mode raft see
// raft_phrases.h.
std::string MessagePhrase(const Message& message, ValueNames& names);

// "READY(p0:1, a)".
std::string RecordPhrase(const Record& record, ValueNames& names);
// The same of several: "ECHO(p0:1, a) READY(p0:1, a)", "ENTRY 1–4 of term 1".
std::string RecordsPhrase(absl::Span<const Record> records, ValueNames& names);

// What a message carries. The writes: "put name = alice"; the keys that two nodes
// compare: "all keys", "the same", "2 keys"; "malformed, 3 bytes". Empty if there is
// nothing to show.
std::string ContentPhrase(const Message& message);
// The same, or else the fields of its payload. With `original`: what was changed.
std::string DetailPhrase(const Message& message, const Message* original);

// What a node does, or is done to it, behind its name: "pauses", "has no room
// on its disk".
std::string IncidentPhrase(Incident incident, Duration by);

// "list 2 (p3 goes; p0 p1 p2 vote)".
std::string ListPhrase(const Members& list);
// A slot or a value of a decision, which may be JSON.
std::string ValuePhrase(absl::string_view value);
std::string DecisionPhrase(absl::string_view slot, absl::string_view value);
// "folded background messages: 120 Heartbeat, 80 Ack".
std::string FoldedPhrase(const std::map<MessageKind, uint64_t>& counts);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_NARRATION_PHRASES_H_
