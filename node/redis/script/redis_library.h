// `redis.call` and its like.

#ifndef DISTDB_NODE_REDIS_SCRIPT_REDIS_LIBRARY_H_
#define DISTDB_NODE_REDIS_SCRIPT_REDIS_LIBRARY_H_

#include <lua5.1/lua.hpp>

namespace distdb {

// Makes the global `redis`, for a state of LuaRun.
void DefineRedis(lua_State* lua);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SCRIPT_REDIS_LIBRARY_H_
