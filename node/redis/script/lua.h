// Runs Lua 5.1, as Redis does: `redis.call` and its like, KEYS and ARGV, and the same
// errors.
//
// Each run has a Lua state of its own, so a script leaves nothing behind for another
// one, and sees no file, no clock and no chance: `math.random` begins anew each time.
// There are also cjson and bit; cmsgpack and struct are not.
//
// Bounds: kScriptBytesMax of memory; kScriptTimeMax of computing time, as the node does
// nothing else meanwhile. Beyond, the script ends with an error.

#ifndef DISTDB_NODE_REDIS_SCRIPT_LUA_H_
#define DISTDB_NODE_REDIS_SCRIPT_LUA_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/resp/reply_writer.h"

namespace distdb {

inline constexpr size_t kScriptBytesMax = size_t{64} * 1024 * 1024;
inline constexpr Duration kScriptTimeMax = 100 * kMillisecond;

// What a script asks of the database.
class ScriptCalls {
 public:
  virtual ~ScriptCalls() = default;
  // The reply to a command, in RESP2. Requires at least one argument.
  virtual std::string Call(std::vector<std::string> arguments) = 0;
};

struct Script {
  std::string text;
  std::string sha;  // In hexadecimal digits; see ShaOf.
};

// SHA-1, in small hexadecimal digits.
std::string ShaOf(absl::string_view text);

// Why it is no Lua, as Redis says it; empty: it can be run.
std::string CompileError(absl::string_view text);

// The reply of the script to its client.
std::string RunScript(const Script& script,
                      const std::vector<std::string>& keys,
                      const std::vector<std::string>& arguments,
                      ScriptCalls* calls, Protocol protocol);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SCRIPT_LUA_H_
