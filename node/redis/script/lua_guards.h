// Bounded versions of the library functions in which one call could crash the
// node, or run far past a script's limits (lua.h). Lua's hooks do not interrupt
// C code, and cjson allocates outside Lua's allocator.

#ifndef DISTDB_NODE_REDIS_SCRIPT_LUA_GUARDS_H_
#define DISTDB_NODE_REDIS_SCRIPT_LUA_GUARDS_H_

#include <lua5.1/lua.hpp>

namespace distdb {

// Requires a state of LuaRun in which the base and table libraries are open.
void GuardStandardLibraries(lua_State* lua);

// These guard the library on top of the stack, and leave it there.
void GuardBit(lua_State* lua);
void GuardCjson(lua_State* lua);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SCRIPT_LUA_GUARDS_H_
