// Tasks that tell something of a key: its size, a part of its value, or
// which keys there are.

#ifndef DISTDB_NODE_REDIS_COMMANDS_LOOKUPS_H_
#define DISTDB_NODE_REDIS_COMMANDS_LOOKUPS_H_

#include <functional>
#include <string>

#include "core/client/command.h"
#include "net/resp/reply_writer.h"
#include "node/redis/commands/task.h"

namespace distdb {

// Writes the answer from what the replica tells of the key; without an entry it
// is not there.
using TellOfKey = std::function<void(const Reply& from, Protocol protocol,
                                     std::string& reply)>;

TaskPtr MakeLookupOfPart(std::string key, ByteRange part, TellOfKey tell);
// The same where `tell` needs no value: there may be none in the entry.
TaskPtr MakeLookAtKey(std::string key, TellOfKey tell);
// The same where it needs Reply::value_bytes.
TaskPtr MakeLookupOfSize(std::string key, TellOfKey tell);

// Any key may come, but those in a crowd less often than those that stand
// alone; nil where there is none. Of keys that differ only behind their first
// 256 bytes the first one comes.
TaskPtr MakeRandomKey();

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_LOOKUPS_H_
