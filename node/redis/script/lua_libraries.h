// What Lua has by itself, less what is not for scripts.

#ifndef DISTDB_NODE_REDIS_SCRIPT_LUA_LIBRARIES_H_
#define DISTDB_NODE_REDIS_SCRIPT_LUA_LIBRARIES_H_

#include <lua5.1/lua.hpp>

namespace distdb {

// For a state of LuaRun.
void DefineLibraries(lua_State* lua);
// From then on the script can make no global, and hears of those that there are not.
void GuardGlobals(lua_State* lua);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SCRIPT_LUA_LIBRARIES_H_
