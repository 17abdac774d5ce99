// What a start says of a record that another configuration has written: DataLoss, which
// names the record, and the mend where there is one.

#ifndef DISTDB_CORE_PROTOCOL_FOREIGN_RECORD_H_
#define DISTDB_CORE_PROTOCOL_FOREIGN_RECORD_H_

#include "absl/status/status.h"
#include "core/protocol/record.h"

namespace distdb {

absl::Status NoSuchInstance(const Record& record);
absl::Status OfAnotherMode(const Record& record);
// Also where the members were others. It begins a snapshot.
absl::Status OfAnotherCluster(const Record& record);

}  // namespace distdb

#endif  // DISTDB_CORE_PROTOCOL_FOREIGN_RECORD_H_
