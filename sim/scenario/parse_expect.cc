// What a scenario file expects of its run.

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/modes.h"
#include "net/codec/suggest.h"
#include "sim/checkers/claims.h"
#include "sim/external/checker_program.h"
#include "sim/observe/describe.h"
#include "sim/plan/changes.h"
#include "sim/scenario/reader.h"
#include "sim/scenario/words.h"

namespace distdb::sim {
namespace {

using Text = scenario::Expect;

absl::StatusOr<Property> ReadProperty(absl::string_view word) {
  std::vector<absl::string_view> names;
  for (const Property property : AllProperties()) {
    if (PropertyName(property) == word) return property;
    names.push_back(PropertyName(property));
  }
  const bool is_of_spec = absl::StartsWith(word, kSpecPrefix);
  if (is_of_spec || absl::StartsWith(word, kCheckPrefix)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "\"", word, "\" is a property of a checker; pass the ",
        is_of_spec ? "--spec=FILE.tla" : "--check=COMMAND", " that has it"));
  }
  return absl::InvalidArgumentError(
      absl::StrCat("unknown property \"", word, "\"", Suggest(word, names)));
}

absl::StatusOr<absl::StatusCode> ReadStatusCode(absl::string_view word) {
  std::vector<std::string> names;
  for (int code = 0; code <= 16; ++code) {
    names.push_back(
        absl::StatusCodeToString(static_cast<absl::StatusCode>(code)));
    if (names.back() == word) return static_cast<absl::StatusCode>(code);
  }
  names.push_back("none");
  return absl::InvalidArgumentError(absl::StrCat(
      "unknown status \"", word, "\"",
      Suggest(word,
              std::vector<absl::string_view>(names.begin(), names.end()))));
}

void ReadDelivered(const Place& here, const Text::Delivered& text,
                   Reader& reader) {
  ExpectedDelivery expected;
  expected.instance = reader.Instance(here, "instance");
  expected.value = text.value();
  const auto& values = reader.scenario.values;
  if (reader.ok() && text.has_value() && !values.contains(text.value())) {
    std::vector<absl::string_view> names;
    for (const auto& [name, unused] : values) names.push_back(name);
    reader.Fail(
        here.Error("value", absl::StrCat("unknown value \"", text.value(), "\"",
                                         Suggest(text.value(), names))));
  }
  expected.by = reader.Nodes(here, "by", "all", reader.plan().Correct());
  if (reader.ok() && !(expected.by & reader.plan().liars).empty()) {
    reader.Fail(
        here.Error("by", 0, "a Byzantine node cannot be expected to deliver"));
  }
  if (text.has_at()) {
    expected.at = Time(reader.Length(here, "at"));
    if (reader.ok() && expected.by.empty()) {
      reader.Fail(here.Error("at", "`at` requires at least one node in `by`"));
    }
  }
  reader.scenario.expect.delivered.push_back(std::move(expected));
}

void ReadStore(const Place& here, const Text::Store& text, Reader& reader) {
  const NodeSet nodes =
      reader.Nodes(here, "node", "all", reader.plan().Correct());
  if (reader.ok() && nodes.empty()) {
    reader.Fail(here.Error(
        "node", "`node` is missing: name the node whose store is checked"));
  }
  if (reader.ok() && !(nodes & reader.plan().liars).empty()) {
    reader.Fail(here.Error("node", 0, "a Byzantine node has no store"));
  }
  std::map<std::string, std::string> entries;
  for (const Text::Entry& entry : text.entry()) {
    entries[entry.key()] = entry.value();
  }
  for (const NodeId node : nodes) {
    reader.scenario.expect.stores.push_back({node, entries});
  }
}

void ReadConvicted(const Place& here, const Text::Convicted& text,
                   Reader& reader) {
  ExpectedConviction expected;
  expected.node = reader.Node(here, "node");
  if (text.fault() != Text::Convicted::ANY_FAULT) {
    expected.fault = FaultKind{static_cast<uint8_t>(text.fault())};
  }
  expected.by = reader.Nodes(here, "by", "all", reader.plan().Correct());
  reader.scenario.expect.convicted.push_back(expected);
}

void ReadAnswer(const Place& here, const Text::Answer& text, Reader& reader) {
  reader.Require(here, "to", "name the operation by its id");
  const auto& requests = reader.scenario.requests;
  const auto found = requests.find(text.to());
  if (reader.ok() && found == requests.end()) {
    std::vector<absl::string_view> ids;
    for (const auto& [id, unused] : requests) ids.push_back(id);
    reader.Fail(
        here.Error("to", absl::StrCat("unknown operation id \"", text.to(),
                                      "\"", Suggest(text.to(), ids))));
  }
  if (reader.ok() && text.has_value() && text.nil()) {
    reader.Fail(here.Error("nil", "set either `value` or `nil`, not both"));
  }
  if (!reader.ok()) return;
  ExpectedAnswer expected{.id = text.to(), .request = found->second};
  if (text.status() != "none") {
    expected.status =
        reader.Take(here, "status", -1, ReadStatusCode(text.status()));
  }
  expected.looks_at_value = text.has_value() || text.nil();
  if (text.has_value()) expected.value = text.value();
  reader.scenario.expect.answers.push_back(std::move(expected));
}

void ReadLed(const Place& here, const Text::Led& text, Reader& reader) {
  if (text.term() == 0) {
    reader.Fail(here.Error("term", "`term` must be at least 1"));
  }
  reader.scenario.expect.leaders.push_back(
      {text.term(), reader.Nodes(here, "by", "all", reader.plan().Correct())});
}

// Beyond its budget of faults a cluster promises nothing.
void CheckBudget(const Place& place, Reader& reader) {
  const Plan& plan = reader.plan();
  if (!reader.ok() || RowOf(plan.config.mode).IsBestEffort() ||
      reader.scenario.expect.violated.has_value()) {
    return;
  }
  const std::optional<NodeSet> voters = FindTooFaulty(plan);
  if (!voters.has_value()) return;
  const NodeSet faulty = FaultyOf(plan) & *voters;
  const int budget = RowOf(plan.config.mode).faults_max(voters->size());
  reader.Fail(
      place.Error(plan.liars.empty() ? "action" : "liars", 0,
                  absl::StrCat("too many faulty nodes: ", Describe(faulty),
                               " (Byzantine, permanently down, left out, with "
                               "a lost disk or a faulty clock), but n = ",
                               voters->size(), " tolerates f = ", budget,
                               "; set `violated` in `expect`, or add nodes")));
}

}  // namespace

void ReadExpectations(const Place& place, const scenario::Scenario& text,
                      Reader& reader) {
  if (!reader.ok()) return;
  if (!text.has_expect()) {
    return reader.Fail(
        place.Error("expect",
                    "`expect` is missing: state the expected outcome; `expect "
                    "{}` means that all properties hold"));
  }
  const Place here = place.Child("expect");
  const Text& expect = text.expect();
  if (expect.has_violated()) {
    reader.scenario.expect.violated =
        reader.Take(here, "violated", -1, ReadProperty(expect.violated()));
  }
  const auto hold_to = [&](Property property, const char* field, int i) {
    const absl::Status status = CheckClaim(reader.plan().config.mode, property);
    if (reader.ok() && !status.ok()) {
      reader.Fail(here.Error(field, i, status.message()));
    }
    reader.plan().also_claimed.push_back(property);
  };
  for (int i = 0; reader.ok() && i < expect.claim_size(); ++i) {
    hold_to(reader.Take(here, "claim", i, ReadProperty(expect.claim(i))),
            "claim", i);
  }
  // What nobody looks at would never break.
  const std::optional<Property> violated = reader.scenario.expect.violated;
  if (reader.ok() && violated.has_value() &&
      !Claims(reader.plan(), *violated)) {
    hold_to(*violated, "violated", -1);
  }
  for (int i = 0; reader.ok() && i < expect.delivered_size(); ++i) {
    ReadDelivered(here.Child("delivered", i), expect.delivered(i), reader);
  }
  for (int i = 0; reader.ok() && i < expect.store_size(); ++i) {
    ReadStore(here.Child("store", i), expect.store(i), reader);
  }
  for (int i = 0; reader.ok() && i < expect.convicted_size(); ++i) {
    ReadConvicted(here.Child("convicted", i), expect.convicted(i), reader);
  }
  for (int i = 0; reader.ok() && i < expect.answer_size(); ++i) {
    ReadAnswer(here.Child("answer", i), expect.answer(i), reader);
  }
  for (int i = 0; reader.ok() && i < expect.led_size(); ++i) {
    ReadLed(here.Child("led", i), expect.led(i), reader);
  }
  CheckBudget(place, reader);
}

}  // namespace distdb::sim
