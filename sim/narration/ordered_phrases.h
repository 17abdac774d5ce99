// How the messages and records of mode ordered are written for people
// (core/ordered/messages.h):
//
//   ORDER 6 in view 2, p0:1 = a
//   ACCEPT up to 6 in view 2
//   HELD 6 in view 2

#ifndef DISTDB_SIM_NARRATION_ORDERED_PHRASES_H_
#define DISTDB_SIM_NARRATION_ORDERED_PHRASES_H_

#include <string>

#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "sim/narration/value_names.h"

namespace distdb::sim {

// Whether it is of that mode alone.
bool IsOfModeOrdered(MessageKind kind);
bool IsOfModeOrdered(RecordKind kind);

std::string OrderedPhrase(const Message& message, ValueNames& names);
std::string OrderedPhrase(const Record& record);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_NARRATION_ORDERED_PHRASES_H_
