// In bracha and broadcast every read is local, so none shows whether a node has all acknowledged
// writes. Commands that depend on that compare the nodes' watermarks instead. A Byzantine member
// can report anything, so a difference causes only a short wait, and the operator can accept it.
//
// In other modes CatchUp and AwaitReplication return an empty string.

#ifndef DISTDB_NODE_COMMAND_CATCH_UP_H_
#define DISTDB_NODE_COMMAND_CATCH_UP_H_

#include <string>

#include "core/modes.h"
#include "node/command/database_client.h"

namespace distdb {

// The node's mode if that is bracha or broadcast, and otherwise null.
const ModeRow* ModeOfLocalReads(DatabaseClient& client);

// Waits briefly until the client's node has what the others have delivered by now, or else turns to
// a node that has it. Returns why the node may still lack acknowledged writes, with the remedy.
std::string CatchUp(DatabaseClient& client);

// In broadcast, where a write is acknowledged by one node alone, waits briefly until all members
// have what this node has. Returns the names of those that do not.
std::string AwaitReplication(DatabaseClient& client);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_CATCH_UP_H_
