// The first line of a script, as Redis 7 reads it: `#!lua flags=no-writes`.

#ifndef DISTDB_NODE_REDIS_SCRIPT_SHEBANG_H_
#define DISTDB_NODE_REDIS_SCRIPT_SHEBANG_H_

#include <cstddef>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace distdb {

struct Shebang {
  // It starts with that line's newline, so errors keep their line numbers.
  absl::string_view code;
  bool no_writes = false;
  std::string error;  // As Redis words it; empty: none.
};

inline Shebang ReadShebang(absl::string_view script) {
  if (!absl::StartsWith(script, "#!")) return {script};
  const size_t end = script.find('\n');
  if (end == absl::string_view::npos)
    return {.error = "ERR Invalid script shebang"};
  const auto wrong = [](absl::string_view what, absl::string_view word) {
    return Shebang{.error =
                       absl::StrCat("ERR ", what, ": ", word.substr(0, 128))};
  };
  // The others relax limits that do not exist here, or that hold for every write.
  constexpr absl::string_view kFlags[] = {"no-writes", "allow-oom",
                                          "allow-stale", "no-cluster",
                                          "allow-cross-slot-keys"};
  Shebang shebang{script.substr(end)};
  for (absl::string_view word :
       absl::StrSplit(script.substr(0, end), absl::ByAnyChar(" \t\r"),
                      absl::SkipEmpty())) {
    if (word.data() == script.data()) {
      if (word != "#!lua")
        return wrong("Unexpected engine in script shebang", word);
      continue;
    }
    if (!absl::ConsumePrefix(&word, "flags="))
      return wrong("Unknown lua shebang option", word);
    for (const absl::string_view flag :
         absl::StrSplit(word, ',', absl::SkipEmpty())) {
      if (!absl::c_linear_search(kFlags, flag))
        return wrong("Unexpected flag in script shebang", flag);
      shebang.no_writes |= flag == "no-writes";
    }
  }
  return shebang;
}

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SCRIPT_SHEBANG_H_
