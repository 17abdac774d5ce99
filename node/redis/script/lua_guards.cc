#include "node/redis/script/lua_guards.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "node/redis/script/lua.h"
#include "node/redis/script/lua_run.h"

namespace distdb {
namespace {

// Replaces a function of the table on top of the stack. The original becomes
// the guard's first upvalue.
void Wrap(lua_State* lua, const char* name, lua_CFunction guard) {
  lua_getfield(lua, -1, name);
  lua_pushcclosure(lua, guard, 1);
  lua_setfield(lua, -2, name);
}

// Passes all arguments to the first upvalue.
int CallWrapped(lua_State* lua) {
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_insert(lua, 1);
  lua_call(lua, lua_gettop(lua) - 1, LUA_MULTRET);
  return lua_gettop(lua);
}

// The same in the guard's own frame, so that errors keep the function's name
// and the script's line. Requires a C function without upvalues.
int ContinueWrapped(lua_State* lua) {
  return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

int TableLength(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  return static_cast<int>(lua_objlen(lua, 1));
}

// Lua 5.1 counts the results in an int, which overflows.
int Unpack(lua_State* lua) {
  const int length = TableLength(lua);
  const int64_t first = luaL_optint(lua, 2, 1);
  const int64_t last = luaL_optint(lua, 3, length);
  if (last - first >= LUAI_MAXCSTACK) {
    return luaL_error(lua, "too many results to unpack");
  }
  return ContinueWrapped(lua);
}

// The time limit is raised from a hook, and hooks stay off while the handler of
// that error runs. So a script's own handler must not see it.
int HandleUnlessLate(lua_State* lua) {
  return LuaRun::Of(lua).IsLate() ? 1 : CallWrapped(lua);
}

int Xpcall(lua_State* lua) {
  luaL_checkany(lua, 2);
  lua_settop(lua, 2);
  if (lua_isfunction(lua, 2)) lua_pushcclosure(lua, HandleUnlessLate, 1);
  return ContinueWrapped(lua);
}

// A negative position, or the length of a sparse table, can ask to shift
// billions of elements. So these two loops watch the clock.
int Insert(lua_State* lua) {
  if (lua_gettop(lua) != 3) return ContinueWrapped(lua);
  const int position = luaL_checkint(lua, 2);
  for (int64_t from = TableLength(lua); from >= position; --from) {
    LuaRun::EndIfLate(lua);
    lua_rawgeti(lua, 1, static_cast<int>(from));
    lua_rawseti(lua, 1, static_cast<int>(from + 1));
  }
  lua_rawseti(lua, 1, position);
  return 0;
}

int Remove(lua_State* lua) {
  const int length = TableLength(lua);
  const int position = luaL_optint(lua, 2, length);
  if (position < 1 || position >= length) return ContinueWrapped(lua);
  lua_rawgeti(lua, 1, position);
  for (int to = position; to < length; ++to) {
    LuaRun::EndIfLate(lua);
    lua_rawgeti(lua, 1, to + 1);
    lua_rawseti(lua, 1, to);
  }
  lua_pushnil(lua);
  lua_rawseti(lua, 1, length);
  return 1;
}

int Less(lua_State* lua) {
  lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
  return 1;
}

// With a comparator every comparison is a call, which the hook sees.
int Sort(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  if (lua_isnoneornil(lua, 2)) {
    lua_settop(lua, 1);
    lua_pushcfunction(lua, Less);
  }
  return ContinueWrapped(lua);
}

// The library negates the width, which overflows for the smallest int.
int ToHex(lua_State* lua) {
  if (lua_isnumber(lua, 2)) {
    lua_pushnumber(lua, std::fmax(-8, std::fmin(8, lua_tonumber(lua, 2))));
    lua_replace(lua, 2);
  }
  return ContinueWrapped(lua);
}

// Estimates the JSON of a value, and raises an error once that is too large. A
// few tables that share their elements can stand for terabytes.
class EncodedSize {
 public:
  // `ratio` and `safe` are the settings of cjson.encode_sparse_array.
  EncodedSize(lua_State* lua, lua_Number ratio, lua_Number safe)
      : lua_(lua), ratio_(ratio), safe_(safe) {}

  // Adds the value at `index`.
  void Add(int index) {
    LuaRun::EndIfLate(lua_);
    bytes_ += kValueBytes;
    if (lua_type(lua_, index) == LUA_TSTRING) {
      for (const unsigned char byte : TextAt(lua_, index)) {
        bytes_ += byte < ' ' || byte == 0x7f ? 6 : 1;  // As in \u0000.
      }
    } else if (lua_istable(lua_, index)) {
      AddTable(index);
    }
    if (bytes_ > kScriptBytesMax) luaL_error(lua_, "not enough memory");
  }

 private:
  static constexpr lua_Number kValueBytes = 16;

  void AddTable(int index) {
    if (lua_checkstack(lua_, 4) == 0) {
      luaL_error(lua_, "Cannot serialise, excessive nesting");
    }
    lua_Number items = 0;
    lua_Number largest = 0;
    bool is_array = true;
    for (lua_pushnil(lua_); lua_next(lua_, index) != 0; lua_pop(lua_, 1)) {
      ++items;
      if (lua_type(lua_, -2) == LUA_TNUMBER) {
        largest = std::max(largest, lua_tonumber(lua_, -2));
      } else {
        is_array = false;
        Add(lua_gettop(lua_) - 1);
      }
      Add(lua_gettop(lua_));
    }
    // Unless an array counts as too sparse, its gaps are filled with nulls.
    if (is_array && largest > items &&
        (ratio_ == 0 || largest <= std::max(items * ratio_, safe_))) {
      bytes_ += (largest - items) * kValueBytes;
    }
  }

  lua_State* const lua_;
  const lua_Number ratio_;
  const lua_Number safe_;
  lua_Number bytes_ = 0;
};

// Replaces the top of the stack with what the wrapped function of cjson makes of it.
// That leaks its buffer if an allocation fails meanwhile.
void ConvertTop(lua_State* lua) {
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_insert(lua, -2);
  // The error gets the script's line, as it would without a guard.
  if (LuaRun::CallWithoutMemoryLimit(lua) != 0)
    luaL_error(lua, "%s", lua_tostring(lua, -1));
}

// The second upvalue is cjson.encode_sparse_array.
int EncodeJson(lua_State* lua) {
  luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
  lua_pushvalue(lua, lua_upvalueindex(2));
  lua_call(lua, 0, 3);
  EncodedSize(lua, lua_tonumber(lua, -2), lua_tonumber(lua, -1)).Add(1);
  lua_settop(lua, 1);
  lua_newtable(lua);  // It fails in a script beyond its limit.
  lua_pushvalue(lua, 1);
  ConvertTop(lua);
  return 1;
}

// Pushes the string whose opening quote is at `begin`, and returns where it ends.
size_t PushJsonString(lua_State* lua, absl::string_view json, size_t begin) {
  size_t end = begin + 1;
  bool has_escapes = false;
  for (; end < json.size() && json[end] != '"'; ++end) {
    if (json[end] != '\\') continue;
    has_escapes = true;
    ++end;
  }
  if (has_escapes) {
    Push(lua, json.substr(begin, end + 1 - begin));
    ConvertTop(lua);
  } else {
    Push(lua, json.substr(begin + 1, end - begin - 1));
  }
  return end;
}

// The decoder cannot be interrupted, and strings whose hashes collide take quadratic
// time. So a first pass interns those of a long text within the script's limits, and
// estimates the memory of its tables.
int DecodeJson(lua_State* lua) {
  constexpr size_t kShortBytes = 64 * 1024;
  constexpr size_t kSlotBytes = 64;
  luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
  luaL_checkstring(lua, 1);
  const absl::string_view json = TextAt(lua, 1);
  lua_newtable(
      lua);  // Keeps the strings. It fails in a script beyond its limit.
  int strings = 0;
  size_t slots = 0;
  for (size_t at = 0; json.size() > kShortBytes && at < json.size(); ++at) {
    if (json[at] == '"') {
      LuaRun::EndIfLate(lua);
      at = PushJsonString(lua, json, at);
      lua_rawseti(lua, 2, ++strings);
    } else if (json[at] == ',' || json[at] == '[' || json[at] == '{') {
      if (++slots * kSlotBytes > kScriptBytesMax)
        luaL_error(lua, "not enough memory");
    }
  }
  lua_pushvalue(lua, 1);
  ConvertTop(lua);
  return 1;
}

int NewCjson(lua_State* lua) {
  CallWrapped(lua);
  GuardCjson(lua);
  return 1;
}

}  // namespace

void GuardStandardLibraries(lua_State* lua) {
  lua_pushvalue(lua, LUA_GLOBALSINDEX);
  Wrap(lua, "unpack", Unpack);
  Wrap(lua, "xpcall", Xpcall);
  lua_getglobal(lua, LUA_TABLIBNAME);
  Wrap(lua, "insert", Insert);
  Wrap(lua, "remove", Remove);
  Wrap(lua, "sort", Sort);
  lua_pop(lua, 2);
}

void GuardBit(lua_State* lua) { Wrap(lua, "tohex", ToHex); }

void GuardCjson(lua_State* lua) {
  lua_getfield(lua, -1, "encode");
  lua_getfield(lua, -2, "encode_sparse_array");
  lua_pushcclosure(lua, EncodeJson, 2);
  lua_setfield(lua, -2, "encode");
  Wrap(lua, "decode", DecodeJson);
  Wrap(lua, "new", NewCjson);
}

}  // namespace distdb
