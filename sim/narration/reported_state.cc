#include "sim/narration/reported_state.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/types/span.h"

namespace distdb::sim {
namespace {

using Values = absl::Span<const JsonValue>;
using ChangeList = std::vector<std::string>;
// The members of an object or a map, each after its path: ".term", "[3]".
using Parts = std::vector<std::pair<std::string, const JsonValue*>>;

bool IsSameValue(const JsonValue& a, const JsonValue& b) {
  return a.kind == b.kind && a.text == b.text &&
         std::ranges::equal(a.items, b.items,
                            [](const JsonValue& x, const JsonValue& y) {
                              return x.key == y.key && IsSameValue(x, y);
                            });
}

// Numbers are ordered by their value, also within tuples.
bool IsLessValue(const JsonValue& a, const JsonValue& b) {
  const auto rank = [](const JsonValue& value) {
    return std::tuple(absl::string_view(value.key), value.kind, value.Integer(),
                      absl::string_view(value.text));
  };
  if (rank(a) != rank(b)) return rank(a) < rank(b);
  for (size_t i = 0; i < std::min(a.items.size(), b.items.size()); ++i) {
    if (a.items[i].key != b.items[i].key ||
        !IsSameValue(a.items[i], b.items[i]))
      return IsLessValue(a.items[i], b.items[i]);
  }
  return a.items.size() < b.items.size();
}

void SortSetsAndMaps(JsonValue& value) {
  for (JsonValue& item : value.items) SortSetsAndMaps(item);
  if (TaggedList(value, "#set") != nullptr || MapPairs(value) != nullptr)
    std::ranges::sort(value.items[0].items, &IsLessValue);
}

std::string NameOfKey(const std::string& key) {
  return DescribeJson({JsonValue::Kind::kString, key});
}

std::optional<Parts> PartsOf(const JsonValue& value) {
  Parts parts;
  if (const JsonValue* const pairs = MapPairs(value)) {
    for (const JsonValue& pair : pairs->items) {
      parts.emplace_back(
          absl::StrCat("[", DescribeNestedJson(pair.items[0]), "]"),
          &pair.items[1]);
    }
    return parts;
  }
  const bool is_tagged =
      value.items.size() == 1 && absl::StartsWith(value.items[0].key, "#");
  if (value.kind != JsonValue::Kind::kObject || is_tagged) return std::nullopt;
  for (const JsonValue* const member : MembersInOrder(value))
    parts.emplace_back("." + NameOfKey(member->key), member);
  return parts;
}

std::string JoinValues(Values values) {
  return absl::StrJoin(values, " ",
                       [](std::string* out, const JsonValue& each) {
                         *out += DescribeNestedJson(each);
                       });
}

std::string Assignment(const std::string& path, const JsonValue& value) {
  return absl::StrCat(path, "=", DescribeNestedJson(value));
}

void CompareValues(const std::string& path, const JsonValue& before,
                   const JsonValue& after, ChangeList& changes);

void CompareSets(const std::string& path, Values before, Values after,
                 ChangeList& changes) {
  const auto add = [&](absl::string_view sign, Values all, Values without) {
    std::vector<JsonValue> rest;
    std::ranges::set_difference(all, without, std::back_inserter(rest),
                                &IsLessValue);
    if (!rest.empty())
      changes.push_back(absl::StrCat(path, sign, "{", JoinValues(rest), "}"));
  };
  add("-=", before, after);
  add("+=", after, before);
}

void CompareLists(const std::string& path, Values before, Values after,
                  ChangeList& changes) {
  if (before.size() == after.size()) {
    for (size_t i = 0; i < after.size(); ++i) {
      CompareValues(absl::StrCat(path, "[", i, "]"), before[i], after[i],
                    changes);
    }
    return;
  }
  size_t first = 0;
  for (; !before.empty() && !after.empty() && IsSameValue(before[0], after[0]);
       ++first) {
    before.remove_prefix(1);
    after.remove_prefix(1);
  }
  const bool appends = before.empty();
  while (!before.empty() && !after.empty() &&
         IsSameValue(before.back(), after.back())) {
    before.remove_suffix(1);
    after.remove_suffix(1);
  }
  changes.push_back(absl::StrCat(
      path,
      appends ? "+" : absl::StrCat("[", first, ":", first + before.size(), "]"),
      "=[", JoinValues(after), "]"));
}

void CompareParts(const std::string& path, const Parts& before,
                  const Parts& after, ChangeList& changes) {
  std::map<std::string, const JsonValue*> old(before.begin(), before.end());
  for (const auto& [name, value] : after) {
    const auto found = old.extract(name);
    if (found.empty()) {
      changes.push_back(Assignment(path + name, *value));
    } else {
      CompareValues(path + name, *found.mapped(), *value, changes);
    }
  }
  for (const auto& [name, value] : old)
    changes.push_back(absl::StrCat(path, name, " removed"));
}

void CompareValues(const std::string& path, const JsonValue& before,
                   const JsonValue& after, ChangeList& changes) {
  if (IsSameValue(before, after)) return;
  ChangeList parts;
  const JsonValue* const old_set = TaggedList(before, "#set");
  const JsonValue* const new_set = TaggedList(after, "#set");
  const std::optional<Parts> old_parts = PartsOf(before);
  const std::optional<Parts> new_parts = PartsOf(after);
  if (old_set != nullptr && new_set != nullptr) {
    CompareSets(path, old_set->items, new_set->items, parts);
  } else if (old_parts.has_value() && new_parts.has_value()) {
    CompareParts(path, *old_parts, *new_parts, parts);
  } else if (before.kind == JsonValue::Kind::kArray &&
             after.kind == JsonValue::Kind::kArray) {
    CompareLists(path, before.items, after.items, parts);
  }
  std::string whole = Assignment(path, after);
  if (parts.empty() || whole.size() <= absl::StrJoin(parts, ", ").size()) {
    changes.push_back(std::move(whole));
  } else {
    changes.insert(changes.end(), parts.begin(), parts.end());
  }
}

bool FitsOneLine(Values values) {
  constexpr size_t kScalarsMax = 16;
  return values.size() <= kScalarsMax &&
         std::ranges::all_of(
             values, [](const JsonValue& each) { return each.items.empty(); });
}

void AddLines(const std::string& path, const JsonValue& value,
              std::map<std::string, std::string>& lines) {
  const JsonValue* const set = TaggedList(value, "#set");
  const std::optional<Parts> parts = PartsOf(value);
  if (parts.has_value() && !parts->empty()) {
    for (const auto& [name, part] : *parts) AddLines(path + name, *part, lines);
  } else if (set != nullptr && !FitsOneLine(set->items)) {
    for (const JsonValue& item : set->items)
      lines[absl::StrCat(path, " ∋ ", DescribeNestedJson(item))] = "true";
  } else if (value.kind == JsonValue::Kind::kArray &&
             !FitsOneLine(value.items)) {
    for (size_t i = 0; i < value.items.size(); ++i) {
      lines[absl::StrCat(path, "[", i, "]")] =
          DescribeNestedJson(value.items[i]);
    }
  } else {
    lines[path] = DescribeNestedJson(value);
  }
}

}  // namespace

std::string ReportedState::Update(absl::string_view report) {
  JsonValue state = ParseJson(report).value_or(JsonValue());
  for (JsonValue& variable : state.items) SortSetsAndMaps(variable);
  ChangeList changes;
  for (const JsonValue* const variable : MembersInOrder(state)) {
    const std::string name = NameOfKey(variable->key);
    const auto [known, is_new] = variables_.try_emplace(name);
    if (is_new) {
      changes.push_back(Assignment(name, *variable));
    } else {
      CompareValues(name, known->second, *variable, changes);
    }
    known->second = *variable;
  }
  return absl::StrJoin(changes, ", ");
}

std::map<std::string, std::string> ReportedState::Lines() const {
  std::map<std::string, std::string> lines;
  for (const auto& [name, value] : variables_)
    AddLines("state|" + name, value, lines);
  return lines;
}

}  // namespace distdb::sim
