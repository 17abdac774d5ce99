#include "node/redis/script/strings.h"

#include <string.h>

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <limits>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "node/redis/script/lua.h"
#include "node/redis/script/pattern.h"

namespace distdb {
namespace {

using GoOn = void (*)(lua_State* lua);

// Of Lua's C functions: what it calls every now and then is their first upvalue.
GoOn GoOnOf(lua_State* lua) {
  return reinterpret_cast<GoOn>(lua_touserdata(lua, lua_upvalueindex(1)));
}

absl::string_view Text(lua_State* lua, int index) {
  size_t size = 0;
  const char* const text = luaL_checklstring(lua, index, &size);
  return {text, size};
}

void Push(lua_State* lua, absl::string_view text) {
  lua_pushlstring(lua, text.data(), text.size());
}

// A search through one text.
class Search {
 public:
  Search(lua_State* lua, absl::string_view text, absl::string_view pattern)
      : lua_(lua),
        text_(text),
        matcher_(text, pattern, [lua] { GoOnOf(lua)(lua); }) {}

  std::optional<size_t> MatchAt(size_t from) {
    const std::optional<size_t> end = matcher_.MatchAt(from);
    if (!end.has_value() && !matcher_.error().empty()) {
      luaL_error(lua_, "%s", matcher_.error().c_str());
    }
    return end;
  }

  // Pushes the captures of a match, or all of it where there are none. Returns how many.
  int PushCaptures(size_t begin, size_t end) {
    const size_t count = std::max<size_t>(matcher_.captures(), 1);
    luaL_checkstack(lua_, static_cast<int>(count), "too many captures");
    for (size_t i = 0; i < count; ++i) PushCapture(i, begin, end);
    return static_cast<int>(count);
  }
  void PushCapture(size_t index, size_t begin, size_t end) {
    if (index >= matcher_.captures()) {
      if (index > 0) luaL_error(lua_, "invalid capture index");
      return Push(lua_, text_.substr(begin, end - begin));
    }
    const PatternMatcher::Capture& capture = matcher_.capture(index);
    if (capture.is_open) luaL_error(lua_, "unfinished capture");
    if (capture.is_place) {
      lua_pushinteger(lua_, static_cast<lua_Integer>(capture.begin + 1));
    } else {
      Push(lua_, text_.substr(capture.begin, capture.size));
    }
  }
  size_t captures() const { return matcher_.captures(); }

 private:
  lua_State* lua_;
  absl::string_view text_;
  PatternMatcher matcher_;
};

// From the third argument: where to begin.
size_t Begin(lua_State* lua, size_t size) {
  const lua_Integer from = luaL_optinteger(lua, 3, 1);
  const auto length = static_cast<lua_Integer>(size);
  return static_cast<size_t>(
      std::clamp<lua_Integer>(from < 0 ? length + from : from - 1, 0, length));
}

bool IsPlain(absl::string_view pattern) {
  return pattern.find_first_of("^$*+?.([%-") == absl::string_view::npos;
}

int FindPlain(lua_State* lua, absl::string_view text, absl::string_view what,
              size_t from) {
  const char* const begin = text.data() + from;
  const void* const found =
      memmem(begin, text.size() - from, what.data(), what.size());
  if (found == nullptr) {
    lua_pushnil(lua);
    return 1;
  }
  const auto at = static_cast<const char*>(found) - text.data();
  lua_pushinteger(lua, at + 1);
  lua_pushinteger(lua, at + static_cast<lua_Integer>(what.size()));
  return 2;
}

int FindOrMatch(lua_State* lua, bool finds) {
  const absl::string_view text = Text(lua, 1);
  absl::string_view pattern = Text(lua, 2);
  size_t from = Begin(lua, text.size());
  if (finds && (lua_toboolean(lua, 4) != 0 || IsPlain(pattern))) {
    return FindPlain(lua, text, pattern, from);
  }
  const bool is_anchored = !pattern.empty() && pattern[0] == '^';
  if (is_anchored) pattern.remove_prefix(1);
  Search search(lua, text, pattern);
  for (; from <= text.size(); ++from) {
    const std::optional<size_t> end = search.MatchAt(from);
    if (end.has_value()) {
      if (!finds) return search.PushCaptures(from, *end);
      lua_pushinteger(lua, static_cast<lua_Integer>(from + 1));
      lua_pushinteger(lua, static_cast<lua_Integer>(*end));
      return 2 + (search.captures() > 0 ? search.PushCaptures(from, *end) : 0);
    }
    if (is_anchored) break;
  }
  lua_pushnil(lua);
  return 1;
}

int Find(lua_State* lua) { return FindOrMatch(lua, true); }
int Match(lua_State* lua) { return FindOrMatch(lua, false); }

// The next one; the text, the pattern and where to go on are upvalues 2 to 4.
int NextMatch(lua_State* lua) {
  const absl::string_view text = Text(lua, lua_upvalueindex(2));
  Search search(lua, text, Text(lua, lua_upvalueindex(3)));
  for (auto from = static_cast<size_t>(lua_tointeger(lua, lua_upvalueindex(4)));
       from <= text.size(); ++from) {
    const std::optional<size_t> end = search.MatchAt(from);
    if (!end.has_value()) continue;
    lua_pushinteger(lua,
                    static_cast<lua_Integer>(*end == from ? from + 1 : *end));
    lua_replace(lua, lua_upvalueindex(4));
    return search.PushCaptures(from, *end);
  }
  return 0;
}

int GMatch(lua_State* lua) {
  Text(lua, 1);
  Text(lua, 2);
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_pushvalue(lua, 1);
  lua_pushvalue(lua, 2);
  lua_pushinteger(lua, 0);
  lua_pushcclosure(lua, NextMatch, 4);
  return 1;
}

// Adds a replacement that is a text: %1 is the first capture, and %0 all.
void AddText(lua_State* lua, Search& search, size_t begin, size_t end,
             std::string& all) {
  const absl::string_view by = Text(lua, 3);
  for (size_t i = 0; i < by.size(); ++i) {
    const bool is_escaped = by[i] == '%';
    if (is_escaped) ++i;
    // Behind a last '%' Lua finds the zero byte that ends the text.
    const char c = i < by.size() ? by[i] : '\0';
    if (!is_escaped || std::isdigit(static_cast<unsigned char>(c)) == 0) {
      all.push_back(c);
      continue;
    }
    if (c == '0') {
      Push(lua, Text(lua, 1).substr(begin, end - begin));
    } else {
      search.PushCapture(static_cast<size_t>(c - '1'), begin, end);
    }
    const absl::string_view capture = Text(lua, -1);
    all.append(capture.data(), capture.size());
    lua_pop(lua, 1);
    if (all.size() > kScriptBytesMax) luaL_error(lua, "not enough memory");
    GoOnOf(lua)(lua);
  }
}

void AddReplacement(lua_State* lua, Search& search, size_t begin, size_t end,
                    std::string& all) {
  const int kind = lua_type(lua, 3);
  if (kind == LUA_TSTRING || kind == LUA_TNUMBER) {
    return AddText(lua, search, begin, end, all);
  }
  if (kind == LUA_TFUNCTION) {
    lua_pushvalue(lua, 3);
    lua_call(lua, search.PushCaptures(begin, end), 1);
  } else {
    search.PushCapture(0, begin, end);
    lua_gettable(lua, 3);
  }
  if (lua_toboolean(lua, -1) == 0) {
    lua_pop(lua, 1);
    Push(lua, Text(lua, 1).substr(begin, end - begin));
  } else if (lua_isstring(lua, -1) == 0) {
    luaL_error(lua, "invalid replacement value (a %s)", luaL_typename(lua, -1));
  }
  const absl::string_view by = Text(lua, -1);
  all.append(by.data(), by.size());
  lua_pop(lua, 1);
}

int GSub(lua_State* lua) {
  const absl::string_view text = Text(lua, 1);
  absl::string_view pattern = Text(lua, 2);
  const int kind = lua_type(lua, 3);
  luaL_argcheck(lua,
                kind == LUA_TNUMBER || kind == LUA_TSTRING ||
                    kind == LUA_TFUNCTION || kind == LUA_TTABLE,
                3, "string/function/table expected");
  const lua_Integer most =
      luaL_optinteger(lua, 4, std::numeric_limits<lua_Integer>::max());
  const bool is_anchored = !pattern.empty() && pattern[0] == '^';
  if (is_anchored) pattern.remove_prefix(1);
  Search search(lua, text, pattern);
  std::string all;
  size_t at = 0;
  lua_Integer count = 0;
  while (count < most) {
    const std::optional<size_t> end = search.MatchAt(at);
    if (end.has_value()) {
      ++count;
      AddReplacement(lua, search, at, *end, all);
      if (all.size() > kScriptBytesMax) luaL_error(lua, "not enough memory");
    }
    if (end.has_value() && *end > at) {
      at = *end;
    } else if (at < text.size()) {
      all.push_back(text[at++]);
    } else {
      break;
    }
    if (is_anchored) break;
  }
  all.append(text.data() + at, text.size() - at);
  Push(lua, all);
  lua_pushinteger(lua, count);
  return 2;
}

}  // namespace

void DefinePatternFunctions(lua_State* lua, GoOn go_on) {
  constexpr luaL_Reg kFunctions[] = {
      {"find", Find}, {"match", Match}, {"gmatch", GMatch}, {"gsub", GSub}};
  lua_getglobal(lua, "string");
  for (const luaL_Reg& each : kFunctions) {
    lua_pushlightuserdata(lua, reinterpret_cast<void*>(go_on));
    lua_pushcclosure(lua, each.func, 1);
    lua_setfield(lua, -2, each.name);
  }
  lua_pop(lua, 1);
}

}  // namespace distdb
