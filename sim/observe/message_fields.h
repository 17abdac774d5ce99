// A message of any protocol as a tree of named fields, by the field lists of its kind
// (core/numbers.h, core/payload_layout.h). Encoding computes sizes and counts anew.

#ifndef DISTDB_SIM_OBSERVE_MESSAGE_FIELDS_H_
#define DISTDB_SIM_OBSERVE_MESSAGE_FIELDS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/protocol/message.h"

namespace distdb::sim {

struct MessageField {
  enum class Type : uint8_t {
    kNumber,
    kDigest,
    kSignature,
    kBytes,
    kList,
    kRecord,
    kTrailingSize
  };

  Type type = Type::kRecord;
  absl::string_view name;
  // Of a number, or of the size or count that precedes the field.
  size_t width = 0;
  uint64_t number = 0;
  std::string bytes;
  absl::string_view goes_with;  // See PayloadLayout::Digest.
  std::vector<MessageField> fields;

  // One of `fields`, or null.
  MessageField* Find(absl::string_view field);
  const MessageField* Find(absl::string_view field) const;

  friend bool operator==(const MessageField&, const MessageField&) = default;
};

// The bytes that no field list explains. Every payload ends with such a field.
inline constexpr absl::string_view kUnknownBytes = "bytes";

// One record with the instance, the numbers or the digest, and the payload's fields. A
// kind without a list for its payload is taken to carry a batch, if that fits.
MessageField FieldsOfMessage(const Message& message);
Message MessageOfFields(MessageKind kind, const MessageField& fields);
// The fields of a kind where all numbers are 0, and all lists empty.
MessageField BlankFields(MessageKind kind);

// "certificate={view=2 index=7 digest=5f03a1 endorsements=[…]}"
std::string DescribePayloadFields(const Message& message);
// "certificate.index: 7 → 8, …", for two messages of one kind.
std::string DescribeChanges(const Message& before, const Message& after);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_OBSERVE_MESSAGE_FIELDS_H_
