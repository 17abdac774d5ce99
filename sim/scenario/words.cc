#include "sim/scenario/words.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "net/codec/suggest.h"

namespace distdb::sim {
namespace {

template <typename... Parts>
absl::Status Wrong(const Parts&... parts) {
  return absl::InvalidArgumentError(absl::StrCat(parts...));
}

bool IsNumber(absl::string_view word) {
  return !word.empty() && std::all_of(word.begin(), word.end(), [](char c) {
    return absl::ascii_isdigit(c);
  });
}

// "p1 leads", or "p1 leads in term 2".
absl::StatusOr<Condition> ReadLeads(
    NodeId node, const std::vector<absl::string_view>& words) {
  Condition condition{.node = node, .what = Condition::What::kLeads};
  uint64_t term = 0;
  const bool names_term = words.size() == 5 && words[2] == "in" &&
                          words[3] == "term" && IsNumber(words[4]) &&
                          absl::SimpleAtoi(words[4], &term) && term > 0;
  if (words.size() != 2 && !names_term) {
    return Wrong("\"", absl::StrJoin(words, " "),
                 "\" is not a valid condition; write it like \"p1 leads\" or "
                 "\"p1 leads in term 2\"");
  }
  condition.instance = {Epoch(1), node, Seq(term)};
  return condition;
}

absl::StatusOr<Condition> ReadRareStep(
    NodeId node, const std::vector<absl::string_view>& words) {
  Condition condition{.node = node, .what = Condition::What::kRareStep};
  if (words.size() != 5 || words[2] != "rare" || words[3] != "step" ||
      !IsNumber(words[4]) || !absl::SimpleAtoi(words[4], &condition.aim)) {
    return Wrong(
        "\"", absl::StrJoin(words, " "),
        "\" is not a valid condition; write it like \"p1 takes rare step 7\"");
  }
  return condition;
}

// "p2 delivered 0:1", split at the spaces.
absl::StatusOr<Condition> ReadCondition(
    const std::vector<absl::string_view>& words, int nodes) {
  using What = Condition::What;
  static constexpr absl::string_view kForm =
      "write it like \"5ms\", \"p2 delivered 0:1\" or \"5ms after p2 stored "
      "ECHO 0:1\"";
  if (words.size() < 2) {
    return Wrong("\"", absl::StrJoin(words, " "),
                 "\" is not a valid time or condition; ", kForm);
  }
  Condition condition;
  absl::StatusOr<NodeId> node = ReadNode(words[0], nodes);
  if (!node.ok()) return node.status();
  condition.node = *node;
  const absl::string_view verb = words[1];
  if (verb == "leads") return ReadLeads(*node, words);
  if (verb == "takes") return ReadRareStep(*node, words);
  const bool names_kind =
      verb == "sent" || verb == "received" || verb == "stored";
  if (!names_kind && verb != "delivered") {
    return Wrong(
        "unknown verb \"", verb, "\"",
        Suggest(verb, {"sent", "received", "stored", "delivered", "leads"}));
  }
  const bool names_instance = words.size() == (names_kind ? 4 : 3);
  // The first of a kind is that in any instance.
  if (!names_instance && !(names_kind && words.size() == 3)) {
    return Wrong("\"", absl::StrJoin(words, " "),
                 "\" is not a valid time or condition; ", kForm);
  }
  if (verb == "stored") {
    absl::StatusOr<RecordKind> kind = ReadRecordKind(words[2]);
    if (!kind.ok()) return kind.status();
    condition.what = What::kDurable;
    condition.record = *kind;
  } else if (names_kind) {
    absl::StatusOr<MessageKind> kind = ReadMessageKind(words[2]);
    if (!kind.ok()) return kind.status();
    condition.what = verb == "sent" ? What::kSent : What::kReceived;
    condition.message = *kind;
  }
  if (!names_instance) return condition;
  absl::StatusOr<InstanceId> instance = ReadSoughtInstance(words.back(), nodes);
  if (!instance.ok()) return instance.status();
  condition.instance = *instance;
  return condition;
}

}  // namespace

absl::StatusOr<MessageKind> ReadMessageKind(absl::string_view word) {
  std::vector<absl::string_view> names;
  std::optional<MessageKind> found;
  for (const MessageKind kind : AllMessageKinds()) {
    if (absl::EqualsIgnoreCase(MessageKindName(kind), word)) found = kind;
    names.push_back(MessageKindName(kind));
  }
  if (found.has_value()) return *found;
  return Wrong("unknown message kind \"", word, "\"", Suggest(word, names));
}

absl::StatusOr<RecordKind> ReadRecordKind(absl::string_view word) {
  std::vector<absl::string_view> names;
  std::optional<RecordKind> found;
  for (const RecordKind kind : AllRecordKinds()) {
    const bool can_be_named =
        IsOfInstance(kind) || CarriesNumbers(kind) || IsOfAnotherProgram(kind);
    if (!can_be_named) continue;
    if (absl::EqualsIgnoreCase(RecordKindName(kind), word)) found = kind;
    names.push_back(RecordKindName(kind));
  }
  if (found.has_value()) return *found;
  return Wrong("unknown record kind \"", word, "\"", Suggest(word, names));
}

// "ballot 3, accepted 1".
std::string WriteNumbersOf(const Message& message) {
  std::vector<std::string> numbers;
  for (const NumberField& field : NumbersOf(message.kind)) {
    const uint64_t number = field.Read(message.digest);
    if (number != 0) numbers.push_back(absl::StrCat(field.name, " ", number));
  }
  return absl::StrJoin(numbers, ", ");
}

absl::StatusOr<Digest> ReadNumbersOf(MessageKind kind, absl::string_view text) {
  Digest numbers;
  std::vector<absl::string_view> names;
  for (const NumberField& field : NumbersOf(kind)) names.push_back(field.name);
  for (const absl::string_view part :
       absl::StrSplit(text, ',', absl::SkipWhitespace())) {
    const std::vector<absl::string_view> words =
        absl::StrSplit(part, ' ', absl::SkipEmpty());
    uint64_t number = 0;
    if (words.size() != 2 || !absl::SimpleAtoi(words[1], &number)) {
      return Wrong("expected a name and a number, like \"",
                   names.empty() ? "NAME" : names[0], " 3\", instead of \"",
                   part, "\"");
    }
    const auto* const field = std::find_if(
        NumbersOf(kind).begin(), NumbersOf(kind).end(),
        [&](const NumberField& each) { return each.name == words[0]; });
    if (field == NumbersOf(kind).end()) {
      return Wrong(MessageKindName(kind), " has no numeric field \"", words[0],
                   "\"", Suggest(words[0], names));
    }
    if (field->bytes < 8 && number >> (8 * field->bytes) != 0) {
      return Wrong("\"", part, "\" is too large for ", int{field->bytes},
                   " bytes");
    }
    field->Write(number, numbers);
  }
  return numbers;
}

absl::StatusOr<NodeId> ReadNode(absl::string_view word, int nodes) {
  absl::string_view digits = word;
  uint32_t number = 0;
  if (!absl::ConsumePrefix(&digits, "p") || !IsNumber(digits) ||
      !absl::SimpleAtoi(digits, &number)) {
    return Wrong("\"", word, "\" is not a node name; nodes are \"p0\" to \"p",
                 nodes - 1, "\"");
  }
  if (number >= static_cast<uint32_t>(nodes)) {
    return Wrong("there is no ", word, ": nodes are \"p0\" to \"p", nodes - 1,
                 "\"");
  }
  return NodeId(number);
}

absl::StatusOr<InstanceId> ReadInstance(absl::string_view word, int nodes) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(word, absl::MaxSplits(':', 1));
  absl::string_view origin = parts.first;
  absl::ConsumePrefix(&origin, "p");
  uint64_t seq = 0;
  if (!IsNumber(origin) || !IsNumber(parts.second) ||
      !absl::SimpleAtoi(parts.second, &seq)) {
    return Wrong(
        "\"", word,
        "\" is not a valid instance; expected ORIGIN:SEQ, like \"0:1\"");
  }
  absl::StatusOr<NodeId> node = ReadNode(absl::StrCat("p", origin), nodes);
  if (!node.ok()) return node.status();
  if (seq < 1 || (seq > kSeqMax && seq < kQuestionsBegin)) {
    return Wrong("\"", word, "\": the sequence number must be from 1 to ",
                 kSeqMax);
  }
  return InstanceId{Epoch(1), *node, Seq(seq)};
}

absl::StatusOr<InstanceId> ReadSoughtInstance(absl::string_view word,
                                              int nodes) {
  absl::StatusOr<InstanceId> any = ReadAnyInstance(word);
  const bool is_large = any.ok() && any->seq > Seq(kSeqMax) &&
                        any->origin.value() < static_cast<uint32_t>(nodes);
  return is_large ? any : ReadInstance(word, nodes);
}

absl::StatusOr<InstanceId> ReadAnyInstance(absl::string_view word) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(word, absl::MaxSplits(':', 1));
  absl::string_view digits = parts.first;
  absl::ConsumePrefix(&digits, "p");
  uint32_t origin = 0;
  uint64_t seq = 0;
  if (!IsNumber(digits) || !IsNumber(parts.second) ||
      !absl::SimpleAtoi(digits, &origin) ||
      !absl::SimpleAtoi(parts.second, &seq)) {
    return Wrong(
        "\"", word,
        "\" is not a valid instance; expected ORIGIN:SEQ, like \"0:1\"");
  }
  return InstanceId{Epoch(1), NodeId(origin), Seq(seq)};
}

std::string WriteNode(NodeId node) { return absl::StrCat("p", node.value()); }

std::string WriteInstance(const InstanceId& instance) {
  return absl::StrCat(instance.origin.value(), ":", instance.seq.value());
}

std::string WriteDuration(Duration duration) {
  static constexpr std::pair<Duration, absl::string_view> kUnits[] = {
      {kSecond, "s"}, {kMillisecond, "ms"}, {kMicrosecond, "us"}, {1, "ns"}};
  if (duration == 0) return "0";
  for (const auto& [length, unit] : kUnits) {
    if (duration % length == 0) return absl::StrCat(duration / length, unit);
  }
  return "";
}

std::string WriteWhen(const When& when) {
  if (!when.after.has_value()) return WriteDuration(when.at.value());
  const Condition& after = *when.after;
  std::string text;
  if (when.at != Time(0)) {
    absl::StrAppend(&text, WriteDuration(when.at.value()), " after ");
  }
  absl::StrAppend(&text, WriteNode(after.node), " ");
  const bool is_any = after.instance.seq == Seq(0);
  switch (after.what) {
    case Condition::What::kSent:
      absl::StrAppend(&text, "sent ", MessageKindName(after.message));
      break;
    case Condition::What::kReceived:
      absl::StrAppend(&text, "received ", MessageKindName(after.message));
      break;
    case Condition::What::kDurable:
      absl::StrAppend(&text, "stored ", RecordKindName(after.record));
      break;
    case Condition::What::kDelivered:
      text += "delivered";
      break;
    case Condition::What::kRareStep:
      return absl::StrCat(text, "takes rare step ", after.aim);
    case Condition::What::kLeads:
      text += "leads";
      if (is_any) return text;
      return absl::StrCat(text, " in term ", after.instance.seq.value());
  }
  return is_any ? text : absl::StrCat(text, " ", WriteInstance(after.instance));
}

absl::StatusOr<Duration> ReadDuration(absl::string_view word, Duration most) {
  const size_t end =
      std::min(word.find_first_not_of("0123456789"), word.size());
  const absl::string_view digits = word.substr(0, end);
  const absl::string_view unit = word.substr(end);
  Duration factor = 0;
  if (unit == "ns") factor = 1;
  if (unit == "us") factor = kMicrosecond;
  if (unit == "ms") factor = kMillisecond;
  if (unit == "s") factor = kSecond;
  if (unit.empty() && digits == "0") factor = 1;
  int64_t number = 0;
  if (factor == 0 || digits.empty()) {
    return Wrong("\"", word,
                 "\" is not a valid duration; expected an integer and ns, us, "
                 "ms or s, like \"5ms\"");
  }
  if (!absl::SimpleAtoi(digits, &number) || number > most / factor) {
    return Wrong("\"", word, "\" is too long; the maximum is ",
                 most == kDay ? "a day" : WriteDuration(most));
  }
  return number * factor;
}

absl::StatusOr<When> ReadWhen(absl::string_view words, int nodes) {
  std::vector<absl::string_view> split =
      absl::StrSplit(words, ' ', absl::SkipEmpty());
  When when;
  if (split.empty()) {
    return Wrong("the time or condition is empty; write it like \"5ms\"");
  }
  const bool begins_with_time = absl::ascii_isdigit(split[0][0]);
  if (begins_with_time) {
    absl::StatusOr<Duration> time = ReadDuration(split[0]);
    if (!time.ok()) return time.status();
    when.at = Time(*time);
    if (split.size() == 1) return when;
    if (split[1] != "after") {
      return Wrong("\"", split[1], "\" where \"after\" was expected");
    }
    split.erase(split.begin(), split.begin() + 2);
  }
  absl::StatusOr<Condition> condition = ReadCondition(split, nodes);
  if (!condition.ok()) return condition.status();
  when.after = *condition;
  return when;
}

std::string NameOfFile(const std::string& path) {
  std::string name = std::filesystem::path(path).stem().string();
  for (char& c : name) {
    if (!absl::ascii_isalnum(static_cast<unsigned char>(c)) && c != '-') {
      c = '_';
    }
  }
  return name;
}

}  // namespace distdb::sim
