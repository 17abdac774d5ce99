// string.find, match, gmatch and gsub for scripts, by the matcher of pattern.h.

#ifndef DISTDB_NODE_REDIS_SCRIPT_STRINGS_H_
#define DISTDB_NODE_REDIS_SCRIPT_STRINGS_H_

#include <lua5.1/lua.hpp>

namespace distdb {

// Puts them into `string`. `go_on` is called every now and then, and may raise an error.
void DefinePatternFunctions(lua_State* lua, void (*go_on)(lua_State* lua));

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SCRIPT_STRINGS_H_
