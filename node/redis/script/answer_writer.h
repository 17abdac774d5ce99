// AnswerWriter: what a script returns becomes the reply to its client.

#ifndef DISTDB_NODE_REDIS_SCRIPT_ANSWER_WRITER_H_
#define DISTDB_NODE_REDIS_SCRIPT_ANSWER_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <lua5.1/lua.hpp>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "net/resp/reply_writer.h"
#include "node/redis/script/lua_run.h"

namespace distdb {

// Writes values of Lua as replies. A few tables can stand for endless ones: beyond
// kAnswerBytesMax it writes no more.
class AnswerWriter {
 public:
  AnswerWriter(lua_State* lua, Protocol protocol, std::string* reply)
      : lua_(lua), protocol_(protocol), reply_(*reply) {}

  bool IsTooLarge() const {
    return reply_.size() + kCharge * values_ > kAnswerBytesMax;
  }

  // Takes the value off the top.
  void Take(int depth = 0) {
    const int top = lua_gettop(lua_) - 1;
    switch (lua_type(lua_, -1)) {
      case LUA_TSTRING:
        AppendBulk(TextAt(lua_, -1), reply_);
        break;
      case LUA_TNUMBER:
        AppendInteger(Whole(lua_tonumber(lua_, -1)), reply_);
        break;
      case LUA_TBOOLEAN:
        lua_toboolean(lua_, -1) != 0 ? AppendInteger(1, reply_)
                                     : AppendNil(protocol_, reply_);
        break;
      case LUA_TTABLE:
        TakeTable(depth);
        break;
      default:
        AppendNil(protocol_, reply_);
    }
    lua_settop(lua_, top);
  }

 private:
  static constexpr size_t kAnswerBytesMax = size_t{32} * 1024 * 1024;
  static constexpr size_t kCharge = 32;  // For the work that a value makes.
  // Of tables within each other.
  static constexpr int kDepthMax = 1000;

  // What is no 64-bit number becomes what a processor makes of it.
  static int64_t Whole(lua_Number number) {
    constexpr lua_Number kEnd = 9223372036854775808.0;
    return number >= -kEnd && number < kEnd
               ? static_cast<int64_t>(number)
               : std::numeric_limits<int64_t>::min();
  }

  void TakeTable(int depth) {
    if (depth == kDepthMax || lua_checkstack(lua_, 6) == 0) {
      return AppendError("ERR reached lua stack limit", reply_);
    }
    if (HasText(lua_, "err")) return AppendError(TextAt(lua_, -1), reply_);
    if (HasText(lua_, "ok")) {
      const size_t begin = reply_.size();
      AppendError(TextAt(lua_, -1), reply_);  // Without line breaks, too.
      reply_[begin] = '+';
      return;
    }
    if (HasField(lua_, "double", LUA_TNUMBER)) return TakeDouble();
    if (HasField(lua_, "map", LUA_TTABLE))
      return TakePairs(depth, /*is_map=*/true);
    if (HasField(lua_, "set", LUA_TTABLE))
      return TakePairs(depth, /*is_map=*/false);
    int count = 0;
    for (lua_rawgeti(lua_, -1, 1); !lua_isnil(lua_, -1);
         lua_rawgeti(lua_, -1, count + 1)) {
      lua_pop(lua_, 1);
      ++count;
    }
    lua_pop(lua_, 1);
    values_ += static_cast<size_t>(count);
    AppendArrayHeader(static_cast<size_t>(count), reply_);
    for (int i = 1; i <= count && !IsTooLarge(); ++i) {
      lua_rawgeti(lua_, -1, i);
      Take(depth + 1);
    }
  }

  void TakeDouble() {
    const std::string text = absl::StrFormat("%.17g", lua_tonumber(lua_, -1));
    if (protocol_ == Protocol::kResp2) return AppendBulk(text, reply_);
    absl::StrAppend(&reply_, ",", text, "\r\n");
  }

  // A map has the keys and values of the table, and a set its keys.
  void TakePairs(int depth, bool is_map) {
    size_t count = 0;
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1)) ++count;
    values_ += is_map ? 2 * count : count;
    // A table that was emptied still takes long to walk.
    LuaRun::EndIfLate(lua_);
    if (is_map) {
      AppendMapHeader(protocol_, count, reply_);
    } else {
      absl::StrAppend(&reply_, protocol_ == Protocol::kResp2 ? "*" : "~", count,
                      "\r\n");
    }
    for (lua_pushnil(lua_); !IsTooLarge() && lua_next(lua_, -2) != 0;) {
      lua_pushvalue(lua_, -2);
      Take(depth + 1);
      is_map ? Take(depth + 1) : lua_pop(lua_, 1);
    }
  }

  lua_State* lua_;
  Protocol protocol_;
  std::string& reply_;
  size_t values_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SCRIPT_ANSWER_WRITER_H_
