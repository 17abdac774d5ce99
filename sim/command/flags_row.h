// FlagRow: all that is said of a flag, as a row of a table. Parsing, refusals
// and `sim help` read it.
//
//   constexpr FlagRow<Flags> kFlags[] = {
//       {"jobs", "J", "so many at a time",
//        &Fill<Number<1, 256>, &Flags::jobs>, {"fuzz"}},
//       {"nodes", "n", "from 1 to 64",
//        &Fill<Number<1, 64>, &Flags::run, &RunOptions::nodes>, kShape,
//        &Print<&Flags::run, &RunOptions::nodes>},
//       …};
//
// Fill is told how to read the value, and the members that lead to its field.
// Print is told these members, and prints the flag again.

#ifndef DISTDB_SIM_COMMAND_FLAGS_ROW_H_
#define DISTDB_SIM_COMMAND_FLAGS_ROW_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/types.h"

namespace distdb::sim {

// What was typed: --name=value, or --name alone.
struct Given {
  absl::string_view name;
  std::optional<absl::string_view> value;
  absl::string_view form;  // FlagRow::form
};

// Which commands take a flag.
struct Takers {
  absl::string_view commands;  // "replay shrink"; "": there is only one.
  absl::string_view section;   // Where `sim help` has it: "VIEW", …, or "".

  bool Have(absl::string_view command) const;
};

// `T` is what the flags fill.
template <typename T>
struct FlagRow {
  absl::string_view name;
  // What is typed behind `=`, for a person: "N", "safe|n_minus_2f"; or "".
  absl::string_view form;
  absl::string_view help;
  // InvalidArgument: one line that names the flag at fault and the fix.
  absl::Status (*parse)(const Given& given, T& target);
  Takers takers = {};
  // " --nodes=4", with a leading space; nothing where the flag need not be given.
  std::string (*print)(const FlagRow& row, const T& target) = nullptr;
};

// Takes a flag apart, but for its form.
Given SplitFlag(absl::string_view argument);

// "--name=value: fix"
absl::Status Wrong(const Given& given, absl::string_view fix);

// Tells which of `names` was meant, or all of them.
absl::Status NoSuchFlag(const Given& given,
                        const std::vector<absl::string_view>& names);

// Fills `target` as the flag `argument` says, and returns its row. `command` is
// the one whose flags are told where this is none.
template <typename T>
absl::StatusOr<const FlagRow<T>*> ParseFlag(absl::Span<const FlagRow<T>> rows,
                                            absl::string_view command,
                                            absl::string_view argument,
                                            T& target) {
  Given given = SplitFlag(argument);
  std::vector<absl::string_view> names;
  for (const FlagRow<T>& row : rows) {
    if (row.takers.Have(command)) names.push_back(row.name);
    if (row.name != given.name) continue;
    given.form = row.form;
    const absl::Status status = row.parse(given, target);
    if (!status.ok()) return status;
    return &row;
  }
  return NoSuchFlag(given, names);
}

// Lines of `sim help`: what can be typed, and beside it, or below, what it does.
std::string HelpLines(absl::string_view typed, absl::string_view what);

template <typename T>
std::string HelpLines(const FlagRow<T>& row) {
  return HelpLines(
      absl::StrCat("  --", row.name, row.form.empty() ? "" : "=", row.form),
      row.help);
}

// FlagRow::parse for a flag that says one field.
template <auto kRead, auto... kPath, typename T>
absl::Status Fill(const Given& given, T& target) {
  const auto value = kRead(given);
  if (value.ok()) (target.*....*kPath) = *value;
  return value.status();
}

// What is behind `=` for a value; "" for a switch that is on.
std::string WordFor(bool value, absl::string_view form);
std::string WordFor(const std::string& value, absl::string_view form);
std::string WordFor(uint64_t value, absl::string_view form);
std::string WordFor(int value, absl::string_view form);
std::string NthWord(size_t place, absl::string_view form);
template <typename Enum>
requires std::is_enum_v<Enum> std::string WordFor(Enum value,
                                                  absl::string_view form) {
  return NthWord(static_cast<size_t>(value), form);
}
template <typename Value>
std::string WordFor(const std::optional<Value>& value, absl::string_view form) {
  return WordFor(*value, form);
}

std::string PrintFlag(absl::string_view name, absl::string_view word);

// FlagRow::print for a flag that says one field.
template <auto... kPath, typename T>
std::string Print(const FlagRow<T>& row, const T& target) {
  const auto& value = (target.*....*kPath);
  if (value == (T().*....*kPath)) return "";
  return PrintFlag(row.name, WordFor(value, row.form));
}

// --- Ways to read a value ---

absl::StatusOr<bool> Switch(const Given& given);
absl::StatusOr<uint64_t> AnyNumber(const Given& given);
absl::StatusOr<std::string> Path(const Given& given);
absl::StatusOr<Duration> TimeSpan(const Given& given);
// One of the planted bugs.
absl::StatusOr<std::string> MutantName(const Given& given);

absl::StatusOr<uint64_t> NumberWithin(const Given& given, uint64_t least,
                                      uint64_t most);
template <uint64_t kLeast, uint64_t kMost>
absl::StatusOr<uint64_t> Number(const Given& given) {
  return NumberWithin(given, kLeast, kMost);
}

// One of the words of a form such as "safe|n_minus_2f": itself, whether it is
// the first, or as an enum, whose values are then in the order of the words.
absl::StatusOr<std::string> Word(const Given& given);
absl::StatusOr<bool> IsFirstWord(const Given& given);
absl::StatusOr<size_t> PlaceOfWord(const Given& given);
template <typename Enum>
absl::StatusOr<Enum> EnumWord(const Given& given) {
  const absl::StatusOr<size_t> place = PlaceOfWord(given);
  if (!place.ok()) return place.status();
  return static_cast<Enum>(*place);
}

}  // namespace distdb::sim

#endif  // DISTDB_SIM_COMMAND_FLAGS_ROW_H_
