// SCAN: a page of keys, and the cursor with which any node goes on.
//
// Every key that is there from the first call of a scan to its last is returned
// exactly once, whichever nodes are asked, as long as they hold it. A page has
// the number of keys that was asked for and then those up to the next landmark
// (scan_cursors.h): in a store of up to 32,767 keys none.

#ifndef DISTDB_NODE_REDIS_COMMANDS_SCAN_TASK_H_
#define DISTDB_NODE_REDIS_COMMANDS_SCAN_TASK_H_

#include <cstdint>
#include <string>

#include "node/api/backend.h"
#include "node/redis/commands/scan_cursors.h"
#include "node/redis/commands/task.h"

namespace distdb {

struct Scan {
  uint64_t cursor = 0;
  std::string pattern = "*";
  // At most kListLimitMax.
  uint32_t count = 10;
};

// `cursors` and `backend` outlive the task.
TaskPtr MakeScan(Scan scan, ScanCursors* cursors, const Backend* backend);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_SCAN_TASK_H_
