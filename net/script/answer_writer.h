// AnswerWriter: what a script returns becomes the reply to its client.

#ifndef DISTDB_NET_SCRIPT_ANSWER_WRITER_H_
#define DISTDB_NET_SCRIPT_ANSWER_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <lua5.1/lua.hpp>
#include <string>

#include "net/resp/reply_writer.h"
#include "net/script/lua_run.h"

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
    if (depth == kDepthMax || lua_checkstack(lua_, 4) == 0) {
      return AppendError("ERR reached lua stack limit", reply_);
    }
    if (HasText(lua_, "err")) return AppendError(TextAt(lua_, -1), reply_);
    if (HasText(lua_, "ok")) {
      const size_t begin = reply_.size();
      AppendError(TextAt(lua_, -1), reply_);  // Without line breaks, too.
      reply_[begin] = '+';
      return;
    }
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

  lua_State* lua_;
  Protocol protocol_;
  std::string& reply_;
  size_t values_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NET_SCRIPT_ANSWER_WRITER_H_
