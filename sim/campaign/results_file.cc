#include "sim/campaign/results_file.h"

#include <rapidjson/document.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <type_traits>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/version.h"
#include "core/log/crc32c.h"
#include "net/codec/json.h"
#include "net/codec/text_file.h"
#include "sim/campaign/shard.h"
#include "sim/campaign/tier.h"
#include "sim/run/write_file.h"

namespace distdb::sim {
namespace {

constexpr uint64_t kResultsFormat = 1;

class FieldWriter {
 public:
  template <typename T>
  void operator()(absl::string_view name, T&& value) {
    if constexpr (requires { value.Fields(*this); }) {
      FieldWriter inner;
      value.Fields(inner);
      object_.Add(name, RawJson{inner.Finish()});
    } else if constexpr (requires { value.begin()->second; }) {
      FieldWriter inner;
      for (auto& [key, each] : value) inner(absl::StrCat(key), each);
      object_.Add(name, RawJson{inner.Finish()});
    } else {
      object_.Add(name, value);
    }
  }
  std::string Finish() { return object_.Finish(); }

 private:
  JsonObject object_;
};

class FieldReader {
 public:
  using Value = rapidjson::Value;

  explicit FieldReader(const Value& object) : object_(object) {}

  template <typename T>
  void operator()(const char* name, T& value) {
    if (!object_.IsObject() || !object_.HasMember(name) ||
        !Read(object_.FindMember(name)->value, value)) {
      bad_field_ = name;
    }
  }
  // One that is missing or of another type, or null.
  const char* bad_field() const { return bad_field_; }

 private:
  template <typename T>
  static bool Read(const Value& json, T& value) {
    if constexpr (std::is_integral_v<T>) {
      if (json.Is<T>()) value = json.Get<T>();
      return json.Is<T>();
    } else {
      FieldReader inner(json);
      value.Fields(inner);
      return inner.bad_field() == nullptr;
    }
  }
  static bool Read(const Value& json, double& value) {
    if (json.IsNumber()) value = json.GetDouble();
    return json.IsNumber();
  }
  static bool Read(const Value& json, std::string& value) {
    if (json.IsString()) value = json.GetString();
    return json.IsString();
  }
  static bool Read(const Value& json, std::set<uint64_t>& values) {
    if (!json.IsArray()) return false;
    for (const Value& each : json.GetArray()) {
      if (!each.IsUint64()) return false;
      values.insert(each.GetUint64());
    }
    return true;
  }
  template <typename Key, typename T>
  static bool Read(const Value& json, std::map<Key, T>& values) {
    if (!json.IsObject()) return false;
    const auto members = json.MemberBegin();
    for (rapidjson::SizeType i = 0; i < json.MemberCount(); ++i) {
      Key key{};
      if constexpr (std::is_integral_v<Key>) {
        if (!absl::SimpleAtoi(members[i].name.GetString(), &key)) return false;
      } else {
        key = members[i].name.GetString();
      }
      if (!Read(members[i].value, values[key])) return false;
    }
    return true;
  }

  const Value& object_;
  const char* bad_field_ = nullptr;
};

bool AddsUp(const Results& results) {
  const Campaign& campaign = results.campaign;
  uint64_t seeds = 0;
  for (const auto& [index, progress] : results.shards) {
    if (index >= campaign.shards) return false;
    const Shard shard{index, campaign.shards};
    if (campaign.seeds != 0 &&
        progress.seeds() > shard.ShareOf(campaign.seeds)) {
      return false;
    }
    seeds += progress.seeds();
  }
  uint64_t failed = 0;
  for (const auto& [name, runs] : results.properties) failed += runs.failed;
  return !results.shards.empty() && failed == results.total.failed &&
         campaign.shards <= Shard::kCountMax && seeds == results.total.seeds;
}

}  // namespace

std::string ResultsJson(Results results, bool is_complete) {
  FieldWriter field;
  field("format", kResultsFormat);
  field("simulator", CurrentTier().target);
  field("verdict", results.total.failed > 0 ? "failed"
                   : is_complete            ? "passed"
                                            : "incomplete");
  field("not_checked", results.UncheckedProperties());
  results.Fields(field);
  if (!results.outputs.empty()) field("outputs", results.outputs);
  return field.Finish() + "\n";
}

absl::StatusOr<Results> ParseResults(absl::string_view json) {
  const auto refuse = [](absl::string_view why) {
    return absl::InvalidArgumentError(absl::StrCat(
        why, "; pass a file written by `fuzz --json` of this build"));
  };
  rapidjson::Document document;
  document.Parse<rapidjson::kParseIterativeFlag>(json.data(), json.size());
  if (document.HasParseError()) {
    return refuse(
        absl::StrCat("invalid JSON at byte ", document.GetErrorOffset()));
  }
  FieldReader field(document);
  uint64_t format = 0;
  field("format", format);
  if (format != kResultsFormat) return refuse("its format is unknown");
  // Earlier releases had one simulator, and did not name it.
  std::string simulator = "//sim";
  FieldReader{document}("simulator", simulator);
  if (simulator != CurrentTier().target) {
    return absl::InvalidArgumentError(absl::StrCat(
        "it holds results of ", simulator, "; pass it to that simulator"));
  }
  Results results;
  results.Fields(field);
  FieldReader{document}("outputs", results.outputs);
  if (field.bad_field() != nullptr) {
    return refuse(
        absl::StrCat("`", field.bad_field(), "` is missing or invalid"));
  }
  if (!AddsUp(results)) return refuse("its counts do not add up");
  return results;
}

absl::StatusOr<Results> ReadResults(const std::string& path) {
  const absl::StatusOr<std::string> bytes = ReadWholeFile(path);
  if (!bytes.ok()) return bytes.status();
  const absl::StatusOr<std::string> text = DecodeText(path, *bytes);
  if (!text.ok()) return text.status();
  absl::StatusOr<Results> results = ParseResults(*text);
  if (results.ok()) return results;
  return absl::InvalidArgumentError(
      absl::StrCat(path, ": ", results.status().message()));
}

std::string BuildOfThisProgram() {
  return absl::StrCat(
      Release(), " ",
      absl::Hex(Crc32c(ReadWholeFile("/proc/self/exe").value_or("")),
                absl::kZeroPad8));
}

}  // namespace distdb::sim
