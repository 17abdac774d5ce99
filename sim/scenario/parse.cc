#include "sim/scenario/parse.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/bracha/production.h"
#include "core/config.h"
#include "core/modes.h"
#include "core/store/batch.h"
#include "net/codec/suggest.h"
#include "net/codec/textproto.h"
#include "sim/external/external_mode.h"
#include "sim/mutants/registry.h"
#include "sim/plan/settings.h"
#include "sim/scenario/reader.h"
#include "sim/scenario/words.h"
#include "sim/world/stand_in_digester.h"

namespace distdb::sim {

bool IsName(absl::string_view name) {
  return !name.empty() && std::all_of(name.begin(), name.end(), [](char c) {
    return absl::ascii_isalnum(c) || c == '_' || c == '-';
  });
}

namespace {

// The batch that a value stands for.
Payload BuildValue(const Place& place, const scenario::Value& text,
                   Reader& reader) {
  if (text.has_bytes()) {
    if (text.put_size() + text.delete__size() > 0) {
      reader.Fail(
          place.Error("bytes", "set either `bytes` or writes, not both"));
    }
    return Payload(text.bytes());
  }
  BatchBuilder batch;
  const auto check = [&](const std::string& field, int i,
                         const std::string& key, const std::string& value) {
    if (key.size() <= kKeyBytesMax && value.size() <= kValueBytesMax) return;
    reader.Fail(place.Error(field, i, "its key or value is too long"));
  };
  for (int i = 0; i < text.put_size(); ++i) {
    const scenario::Value::Put& put = text.put(i);
    check("put", i, put.key(), put.value());
    const Expiry expiry{static_cast<Expiry::Kind>(put.expiry()),
                        put.milliseconds()};
    if (expiry != Expiry() &&
        (expiry.kind != Expiry::Kind::kAt || expiry.milliseconds < 0 ||
         expiry.milliseconds > kExpiryMax)) {
      reader.Fail(place.Error("put", i,
                              "invalid expiry; set `expiry: AT` and a valid "
                              "time in `milliseconds`"));
    }
    if (!reader.ok()) return Payload();
    batch.Add({.kind = MutationKind::kPut,
               .key = put.key(),
               .value = put.value(),
               .expiry = expiry});
  }
  for (int i = 0; i < text.delete__size(); ++i) {
    check("delete", i, text.delete_(i).key(), "");
    if (!reader.ok()) return Payload();
    batch.Add({.kind = MutationKind::kDelete, .key = text.delete_(i).key()});
  }
  if (batch.empty()) {
    reader.Fail(place.Error(
        "name",
        absl::StrCat("value \"", text.name(),
                     "\" is empty; add a `put`, a `delete` or `bytes`")));
    return Payload();
  }
  return Payload(batch.Build(Timestamp(text.timestamp())));
}

// Whether a replica can be configured so.
void CheckConfig(Config config, const Place& place, const char* field,
                 Reader& reader) {
  const StandInDigester digester;
  config.digester = &digester;
  const absl::Status status = ValidateConfig(config);
  if (!status.ok()) reader.Fail(place.Error(field, status.message()));
}

void CheckLimitsFitMode(const Place& limits, Reader& reader) {
  const Mode mode = reader.plan().config.mode;
  if (mode == Mode::kOrdered) return;
  for (const char* field :
       {"uncommitted_entries", "fetch_bytes", "kept_digests", "queued_votes"}) {
    if (!reader.ok() || !limits.Has(field)) continue;
    reader.Fail(limits.Error(
        field,
        absl::StrCat("`", field, "` has no effect in mode ", RowOf(mode).name,
                     ": delete it, or set `mode: ORDERED`")));
  }
}

void ReadImprovisation(const Place& place, const scenario::Scenario& text,
                       Reader& reader) {
  if (text.improvise_size() == 0) return;
  if (!text.liars_improvise()) {
    reader.Fail(place.Error("improvise", 0,
                            "`improvise` requires `liars_improvise: true`"));
  }
  AdversarySet& adversaries = reader.plan().adversaries;
  adversaries = AdversarySet();
  std::vector<absl::string_view> names;
  for (size_t i = 0; i < kAdversaries; ++i) {
    names.push_back(AdversaryText(AdversaryName{static_cast<uint8_t>(i)}));
  }
  for (int i = 0; i < text.improvise_size(); ++i) {
    const absl::string_view word = text.improvise(i);
    const auto found = std::find(names.begin(), names.end(), word);
    if (found == names.end()) {
      reader.Fail(place.Error("improvise", i,
                              absl::StrCat("unknown adversary \"", word, "\"",
                                           Suggest(word, names))));
      return;
    }
    const auto number = static_cast<uint8_t>(found - names.begin());
    adversaries.Set(AdversaryName{number}, AdversarySet::kHardest);
  }
}

void ReadTold(const Place& place, const scenario::Transcript& text,
              Reader& reader) {
  Focus& told = reader.scenario.told;
  if (text.has_from()) told.from = Time(reader.Length(place, "from"));
  told.disks = text.disks();
}

std::string WrongMutant(const std::string& name) {
  std::vector<absl::string_view> names;
  for (const MutantInfo& mutant : AllMutants()) names.push_back(mutant.name);
  if (names.empty()) return absl::StrCat("\"", name, "\": ", MutantNames());
  const std::string nearest = Suggest(name, names);
  return absl::StrCat(
      "unknown mutant \"", name, "\"",
      nearest.empty() ? "; `sim fuzz --mutant=?` lists them" : nearest);
}

void ReadMode(const Place& place, const scenario::Scenario& text,
              Reader& reader) {
  std::string name =
      absl::AsciiStrToLower(scenario::Scenario::Mode_Name(text.mode()));
  if (!text.has_mode() && ExternalProgram() != nullptr)
    name = std::string(kExternalModeName);
  if (text.has_other_mode()) name = text.other_mode();
  if (const ModeRow* mode = FindMode(name)) {
    reader.plan().config.mode = mode->mode;
  } else if (name == kExternalModeName) {
    reader.Fail(
        place.Error("other_mode",
                    "this scenario needs the program of its nodes; pass "
                    "--exec='COMMAND'"));
  } else {
    reader.Fail(place.Error(
        "other_mode",
        absl::StrCat("unknown mode \"", name, "\"; expected ", ModeNames())));
  }
}

}  // namespace

void ReadCluster(const Place& place, const scenario::Scenario& text,
                 Reader& reader) {
  Scenario& scenario = reader.scenario;
  Plan& plan = reader.plan();
  plan = PlanOfEmptyFile();
  reader.Require(place, "name", "every scenario needs a name");
  if (reader.ok() && !IsName(text.name())) {
    reader.Fail(place.Error(
        "name",
        absl::StrCat(
            "\"", text.name(),
            "\" is not a valid name; use only letters, digits, _ and -")));
  }
  scenario.name = text.name();
  scenario.intent = text.intent();
  reader.Require(place, "nodes", "set the number of nodes, from 1 to 64");
  if (reader.ok() && (text.nodes() < 1 || text.nodes() > kNodesMax)) {
    reader.Fail(place.Error(
        "nodes",
        absl::StrCat(text.nodes(), " nodes: expected 1 to ", kNodesMax)));
  }
  if (!reader.ok()) return;
  plan.config.nodes = text.nodes();
  ReadMode(place, text, reader);
  if (text.production()) {
    plan.config.bracha = bracha::kProduction;
    if (reader.ok() && plan.config.mode != Mode::kBracha &&
        plan.config.mode != Mode::kBroadcast)
      reader.Fail(place.Error("production",
                              "`production` has no effect in this mode: delete "
                              "it, or use BRACHA or BROADCAST"));
  }
  plan.config.bracha.quorum_policy =
      text.quorum_policy() == scenario::Scenario::N_MINUS_2F
          ? bracha::QuorumPolicy::kNMinus2F
          : bracha::QuorumPolicy::kSafe;
  if (text.has_mutant() && FindMutant(text.mutant()) == nullptr) {
    reader.Fail(place.Error("mutant", WrongMutant(text.mutant())));
  }
  scenario.mutant = text.mutant();
  ReadSettings(place, ConfigSettings(), reader, plan.config);
  ReadSettings(place.Child("limits"), ConfigSettings(), reader, plan.config);
  CheckLimitsFitMode(place.Child("limits"), reader);
  CheckConfig(plan.config, place, place.Has("window") ? "window" : "limits",
              reader);
  if (text.has_later()) {
    plan.later = plan.config;
    ReadSettings(place.Child("later"), ConfigSettings(), reader, *plan.later);
    CheckConfig(*plan.later, place, "later", reader);
  }
  const size_t n = static_cast<size_t>(text.nodes());
  plan.network.link_delay.resize(n * n);
  for (const NodeSetting& setting : kNodeSettings) {
    (plan.*setting.values).resize(n);
  }
  plan.config.members = reader.Nodes(place, "members", "all", reader.all());
  plan.liars = reader.Nodes(place, "liars", "", NodeSet());
  plan.attack = static_cast<Attack>(text.attack());
  plan.liars_improvise = text.liars_improvise() || plan.attack != Attack::kNone;
  if (reader.ok() && plan.attack != Attack::kNone &&
      (text.mode() != scenario::Scenario::ORDERED || plan.liars.empty())) {
    reader.Fail(
        place.Error("attack", "`attack` requires `mode: ORDERED` and `liars`"));
  }
  ReadImprovisation(place, text, reader);
  if (reader.ok() && plan.liars == reader.all()) {
    reader.Fail(place.Error(
        "liars", 0, "all nodes are Byzantine; at least one must be honest"));
  }
  ReadSettings(place, EndingSettings(), reader, plan);
  ReadTold(place.Child("transcript"), text.transcript(), reader);
}

void ReadValues(const Place& place, const scenario::Scenario& text,
                Reader& reader) {
  for (int i = 0; reader.ok() && i < text.value_size(); ++i) {
    const Place here = place.Child("value", i);
    const std::string& name = text.value(i).name();
    reader.Require(here, "name", "every value needs a name, like \"a\"");
    if (reader.ok() && name == "proposed") {
      reader.Fail(
          here.Error("name",
                     "the name \"proposed\" is reserved for the value that an "
                     "instance's origin proposes; choose another name"));
    }
    if (reader.ok() && !IsName(name)) {
      reader.Fail(here.Error(
          "name",
          absl::StrCat(
              "\"", name,
              "\" is not a valid name; use only letters, digits, _ and -")));
    }
    Payload payload = BuildValue(here, text.value(i), reader);
    if (!reader.ok()) return;
    if (!reader.scenario.values.emplace(name, std::move(payload)).second) {
      reader.Fail(here.Error(
          "name", absl::StrCat("duplicate value name \"", name, "\"")));
    }
  }
}

absl::StatusOr<Scenario> ParseScenario(const std::string& file,
                                       const std::string& text) {
  if (text.size() > kScenarioBytesMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        file, ": ", text.size(), " bytes: a scenario file is limited to ",
        kScenarioBytesMax));
  }
  scenario::Scenario parsed;
  google::protobuf::TextFormat::ParseInfoTree tree;
  absl::Status status = ParseTextproto(file, text, &parsed, &tree);
  if (!status.ok()) return status;
  const Place place(&file, &parsed, &tree);
  Reader reader;
  constexpr int kActionsMax{kScenarioActionsMax};
  if (parsed.action_size() > kActionsMax) {
    return place.Error("action", kActionsMax,
                       absl::StrCat("more than ", kActionsMax, " actions"));
  }
  ReadCluster(place, parsed, reader);
  ReadTempers(place, parsed, reader);
  ReadChance(place, parsed, reader);
  ReadValues(place, parsed, reader);
  ReadRules(place, parsed, reader);
  ReadSingleFaults(place, parsed, reader);
  ReadActions(place, parsed, reader);
  ReadExpectations(place, parsed, reader);
  if (!reader.ok()) return reader.status();
  return std::move(reader.scenario);
}

}  // namespace distdb::sim
