#include "core/protocol/message.h"

#include "core/base/check.h"

namespace distdb {
namespace {

Kinds<MessageKind>& TheKinds() {
  using namespace message_traits;
  static Kinds<MessageKind> kinds({
#define DISTDB_ROW(kind, number, name, letter, traits) \
  {MessageKind::kind, name, letter, traits},
      DISTDB_MESSAGE_KINDS(DISTDB_ROW)
#undef DISTDB_ROW
  });
  return kinds;
}

}  // namespace

void NoteMessageNumbers(const MessageRow& row) { TheKinds().NoteFields(row); }

void AddMessageKind(const MessageRow& row) {
  const auto number = static_cast<uint8_t>(row.kind);
  DISTDB_CHECK(number >= 128, "kinds of other programs are 128 to 255");
  TheKinds().Add(row);
  message_traits_by_number[number] =
      row.traits | (row.numbers.size() > 0 ? message_traits::kNumbers : 0);
}

absl::Span<const MessageKind> AllMessageKinds() { return TheKinds().all(); }
bool IsMessageKind(MessageKind kind) { return TheKinds().Has(kind); }

absl::string_view MessageKindName(MessageKind kind) {
  return TheKinds().Row(kind).name;
}
char MessageKindLetter(MessageKind kind) { return TheKinds().Row(kind).letter; }
const MessageRow& RowOfKind(MessageKind kind) { return TheKinds().Row(kind); }

const NumberFields& NumbersOf(MessageKind kind) {
  return TheKinds().Row(kind).numbers;
}

}  // namespace distdb
