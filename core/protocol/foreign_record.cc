#include "core/protocol/foreign_record.h"

#include "absl/strings/str_cat.h"

namespace distdb {

absl::Status NoSuchInstance(const Record& record) {
  return absl::DataLossError(
      absl::StrCat("record ", record.token.value(),
                   ": no such instance in this configuration"));
}

absl::Status OfAnotherMode(const Record& record) {
  return absl::DataLossError(absl::StrCat(
      "record ", record.token.value(), " (", RecordKindName(record.kind),
      ") was written in another mode; start the node in that mode"));
}

absl::Status OfAnotherCluster(const Record& record) {
  return absl::DataLossError(absl::StrCat(
      "record ", record.token.value(), " (", RecordKindName(record.kind),
      ") was written in another mode or with a different membership; start the "
      "node with its former configuration"));
}

}  // namespace distdb
