// Messages whose payload is a JSON object, as the field trees of message_fields.h. The object's
// `type` is the name of the message's kind, and no field of the tree.

#ifndef DISTDB_SIM_OBSERVE_JSON_FIELDS_H_
#define DISTDB_SIM_OBSERVE_JSON_FIELDS_H_

#include "absl/strings/string_view.h"
#include "core/payload_layout.h"
#include "core/protocol/message.h"
#include "sim/observe/message_fields.h"

namespace distdb::sim {

// An object with this member counts as signed by the node that it names.
inline constexpr absl::string_view kSignerKey = "signer";

// As the layout of a MessageRow, this marks its payloads as JSON.
void JsonLayout(const Message& message, PayloadLayout& layout);
inline bool CarriesJson(MessageKind kind) {
  return IsOfAnotherProgram(kind) && RowOfKind(kind).layout == &JsonLayout;
}

// The names in the tree are valid until ForgetJsonNames.
MessageField FieldsOfJson(const Message& message);
Message JsonOfFields(MessageKind kind, const MessageField& fields);
// Between two runs.
void ForgetJsonNames();

}  // namespace distdb::sim

#endif  // DISTDB_SIM_OBSERVE_JSON_FIELDS_H_
