#include "core/protocol/record.h"

#include "core/base/check.h"

namespace distdb {
namespace {

Kinds<RecordKind>& TheKinds() {
  using namespace record_traits;
  static Kinds<RecordKind> kinds({
#define DISTDB_ROW(kind, number, name, traits) \
  {RecordKind::kind, name, '?', traits},
      DISTDB_RECORD_KINDS(DISTDB_ROW)
#undef DISTDB_ROW
  });
  return kinds;
}

}  // namespace

void AddRecordKind(const RecordRow& row) {
  const auto number = static_cast<uint8_t>(row.kind);
  DISTDB_CHECK(number >= 64 && number < 128,
               "kinds of other programs are 64 to 127");
  TheKinds().Add(row);
  record_traits_by_number[number] =
      row.traits | (row.numbers.size() > 0 ? record_traits::kNumbers : 0);
}

absl::Span<const RecordKind> AllRecordKinds() { return TheKinds().all(); }
bool IsRecordKind(RecordKind kind) { return TheKinds().Has(kind); }

absl::string_view RecordKindName(RecordKind kind) {
  return TheKinds().Row(kind).name;
}
const NumberFields& NumbersOf(RecordKind kind) {
  return TheKinds().Row(kind).numbers;
}

}  // namespace distdb
