// LuaRun: the Lua state of one script, with its bounds of memory and time (lua.h); and what
// the functions that it has from us need to talk to it.

#ifndef DISTDB_NODE_REDIS_SCRIPT_LUA_RUN_H_
#define DISTDB_NODE_REDIS_SCRIPT_LUA_RUN_H_

#include <time.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <lua5.1/lua.hpp>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "node/redis/script/lua.h"

namespace distdb {

inline absl::string_view TextAt(lua_State* lua, int index) {
  size_t size = 0;
  const char* text = lua_tolstring(lua, index, &size);
  return {text, size};
}

inline void Push(lua_State* lua, absl::string_view text) {
  lua_pushlstring(lua, text.data(), text.size());
}

// A table with one field, as Redis shows a status or an error.
inline void PushField(lua_State* lua, const char* name,
                      absl::string_view text) {
  lua_createtable(lua, 0, 1);
  Push(lua, text);
  lua_setfield(lua, -2, name);
}

// Whether the table on the top has this field, of this type. Then it is on the top.
inline bool HasField(lua_State* lua, const char* name, int type) {
  Push(lua, name);
  lua_rawget(lua, -2);
  if (lua_type(lua, -1) == type) return true;
  lua_pop(lua, 1);
  return false;
}
inline bool HasText(lua_State* lua, const char* name) {
  return HasField(lua, name, LUA_TSTRING);
}

inline Time ReadClockOf(clockid_t which) {
  timespec now{};
  clock_gettime(which, &now);
  return Time(now.tv_sec * kSecond + now.tv_nsec);
}
// The state of one run. It is found from the Lua state by its allocator.
class LuaRun {
 public:
  explicit LuaRun(ScriptCalls* calls = nullptr) : calls_(calls) {
    lua_ = lua_newstate(Allocate, this);
    StartClock();
  }
  ~LuaRun() {
    if (lua_ != nullptr) lua_close(lua_);
  }
  LuaRun(const LuaRun&) = delete;
  LuaRun& operator=(const LuaRun&) = delete;

  static LuaRun& Of(lua_State* lua) {
    void* self = nullptr;
    lua_getallocf(lua, &self);
    return *static_cast<LuaRun*>(self);
  }

  // False: there was no memory even to begin or to end.
  bool Do(lua_CFunction function, void* argument) {
    return lua_ != nullptr && lua_cpcall(lua_, function, argument) == 0;
  }
  // As lua_pcall with one argument and one result, but allocations do not fail.
  // The caller has bounded them.
  static int CallWithoutMemoryLimit(lua_State* lua) {
    Of(lua).bytes_max_ = SIZE_MAX;
    const int error = lua_pcall(lua, 1, 1, 0);
    Of(lua).bytes_max_ = kScriptBytesMax;
    return error;
  }

  ScriptCalls* calls() const { return calls_; }
  std::array<uint16_t, 3>& random() { return random_; }

  // Raises an error where the script has computed for too long.
  static void EndIfLate(lua_State* lua) {
    if (!Of(lua).IsLate()) return;
    // A script that catches the error does not get far.
    lua_sethook(lua, Look, LUA_MASKCOUNT, 1);
    luaL_error(lua, "%s", LateError().c_str());
  }
  static std::string LateError() {
    return absl::StrCat("the script exceeded the time limit of ",
                        kScriptTimeMax / kMillisecond,
                        " ms: do less in one script");
  }

  // The machine may be busy with other things: that costs the script nothing.
  bool IsLate() {
    const Time now = ReadClockOf(CLOCK_MONOTONIC_COARSE);
    if (now < late_not_before_) return false;
    const Duration left =
        kScriptTimeMax - (ReadClockOf(CLOCK_THREAD_CPUTIME_ID) - computed_);
    late_not_before_ = now + left;
    return left <= 0;
  }

  // Calls are checked as well as instructions: each coroutine counts its own
  // instructions from zero, and C functions have none.
  void LimitTime() {
    StartClock();
    lua_sethook(lua_, Look, LUA_MASKCOUNT | LUA_MASKCALL, kLookAfter);
  }

  // As luaL_loadbuffer, within the time limit: some programs take quadratic time
  // to compile. Pushes the function and returns true, or pushes the error.
  static bool Load(lua_State* lua, absl::string_view text, const char* name) {
    const lua_Reader read = [](lua_State* state, void* data, size_t* size) {
      auto& rest = *static_cast<absl::string_view*>(data);
      const absl::string_view piece =
          rest.substr(0, Of(state).IsLate() ? 0 : kPieceBytes);
      rest.remove_prefix(piece.size());
      *size = piece.size();
      return piece.data();
    };
    const bool is_loaded = lua_load(lua, read, &text, name) == 0;
    if (!Of(lua).IsLate()) return is_loaded;
    lua_pop(lua, 1);
    Push(lua, LateError());
    return false;
  }

 private:
  // Instructions. One of them may copy or compare many megabytes.
  static constexpr int kLookAfter = 16;
  static constexpr size_t kPieceBytes = 512;

  void StartClock() {
    late_not_before_ = ReadClockOf(CLOCK_MONOTONIC_COARSE) + kScriptTimeMax;
    computed_ = ReadClockOf(CLOCK_THREAD_CPUTIME_ID);
  }

  static void* Allocate(void* self, void* from, size_t before, size_t size) {
    size_t& bytes = static_cast<LuaRun*>(self)->bytes_;
    if (size == 0) {
      bytes -= before;
      free(from);
      return nullptr;
    }
    if (size > before &&
        bytes + size - before > static_cast<LuaRun*>(self)->bytes_max_) {
      return nullptr;
    }
    void* const there = realloc(from, size);
    if (there != nullptr) bytes += size - before;
    return there;
  }

  static void Look(lua_State* lua, lua_Debug* /*where*/) { EndIfLate(lua); }

  lua_State* lua_ = nullptr;
  ScriptCalls* calls_;
  size_t bytes_ = 0;
  size_t bytes_max_ = kScriptBytesMax;
  Time late_not_before_;
  Time computed_;
  // As srand48(0) leaves it: Redis begins each script so.
  std::array<uint16_t, 3> random_ = {0x330E, 0, 0};
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SCRIPT_LUA_RUN_H_
