// JsonValue: parsed JSON that loses nothing. Numbers keep their digits, so a hash of 256 bits
// survives. Members are sorted by key, so equal values have equal texts.

#ifndef DISTDB_SIM_OBSERVE_JSON_VALUE_H_
#define DISTDB_SIM_OBSERVE_JSON_VALUE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace distdb::sim {

struct JsonValue {
  enum class Kind : uint8_t { kNull, kBool, kNumber, kString, kArray, kObject };

  Kind kind = Kind::kNull;
  std::string text =
      {};  // Of a string, or a number or boolean as it was written.
  std::string key = {};               // Where it is the member of an object.
  std::vector<JsonValue> items = {};  // Elements or members.

  // Null if it has no such member, or if that is null.
  const JsonValue* Find(absl::string_view member) const;
  std::optional<int64_t> Integer() const;
  void SortMembers();
  // As JSON on one line.
  std::string Text() const;
};

absl::StatusOr<JsonValue> ParseJson(absl::string_view text);

// For diagrams. An object with a type reads `Vote term=2 log=[1 2]`. In the Informal Trace Format,
// a set reads `{1 2}`, a map `{0→5 1→6}` and a tuple `(1 2)`.
std::string DescribeJson(const JsonValue& value);
// The same, with braces around an object.
std::string DescribeNestedJson(const JsonValue& value);
// As DescribeJson, or the escaped text if that is not JSON.
std::string DescribeJsonText(absl::string_view text);

// The list in {"#set": […]}, for the tag "#set". Null for any other value.
const JsonValue* TaggedList(const JsonValue& value, absl::string_view tag);
// The [key, value] pairs of a {"#map": […]}. Null for any other value.
const JsonValue* MapPairs(const JsonValue& value);

// While one of these exists, descriptions list an object's members in the order in which
// NoteFieldOrder first saw them. Otherwise they are sorted, so that no report depends on it.
class WrittenFieldOrder {
 public:
  WrittenFieldOrder();
  WrittenFieldOrder(const WrittenFieldOrder&) : WrittenFieldOrder() {}
  WrittenFieldOrder& operator=(const WrittenFieldOrder&) = default;
  ~WrittenFieldOrder();

  static bool IsInUse();
};
// Remembers the order of the keys of each object in `json`, for up to 10,000 sets of keys.
void NoteFieldOrder(absl::string_view json);
// An object's members, in the order of descriptions.
std::vector<const JsonValue*> MembersInOrder(const JsonValue& object);

bool IsUtf8Text(absl::string_view text);

// The start of a node's text, safe for a terminal and valid UTF-8.
std::string Printable(absl::string_view text, size_t bytes_max = 200);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_OBSERVE_JSON_VALUE_H_
