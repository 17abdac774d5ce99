// How the messages and records of mode raft are written for people. They carry
// numbers in place of a digest (core/raft/messages.h):
//
//   VOTE in term 2, with a log up to 5 of term 1
//   APPEND 6 of term 2, p0:1 = a, committed up to 5
//   ENTRY 6 of term 2

#ifndef DISTDB_SIM_NARRATION_RAFT_PHRASES_H_
#define DISTDB_SIM_NARRATION_RAFT_PHRASES_H_

#include <cstddef>
#include <string>

#include "absl/types/span.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "sim/narration/value_names.h"

namespace distdb::sim {

std::string RaftPhrase(const Message& message, ValueNames& names);
std::string RaftPhrase(const Record& record);

// The same message without the number of its round: heartbeats go on for ever,
// and two that differ in nothing else say the same.
Message WithoutRound(const Message& message);

// How many of the first records are entries of one term that follow each other,
// and how all of them are written: "ENTRY 6–8 of term 2". Requires that the
// first is an entry.
size_t EntriesInARow(absl::Span<const Record> records);
std::string EntriesPhrase(absl::Span<const Record> records);

// The position of an entry in the log; 0 for other records.
uint64_t EntryIndex(const Record& record);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_NARRATION_RAFT_PHRASES_H_
