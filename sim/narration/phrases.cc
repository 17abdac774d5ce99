#include "sim/narration/phrases.h"

#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/fields.h"
#include "core/ordered/proofs.h"
#include "core/snapshot/value_messages.h"
#include "core/store/batch.h"
#include "core/store/entries_codec.h"
#include "core/store/store.h"
#include "core/transfer/range.h"
#include "core/transfer/tombstone_horizon.h"
#include "core/transfer/topic.h"
#include "core/transfer/vote_recovery.h"
#include "sim/narration/ordered_phrases.h"
#include "sim/narration/raft_phrases.h"
#include "sim/observe/describe.h"
#include "sim/observe/json_fields.h"
#include "sim/observe/json_value.h"
#include "sim/observe/message_fields.h"

namespace distdb::sim {
namespace {

constexpr char kIdentical[] = "identical";
constexpr char kNoVotes[] = "no votes";

std::string MalformedPhrase(absl::string_view payload) {
  return absl::StrCat("malformed, ", payload.size(), " bytes");
}

std::string QuestionPhrase(absl::string_view payload) {
  transfer::Question question;
  FieldReader reader(payload);
  reader(question);
  if (!reader.ok()) return MalformedPhrase(payload);
  const std::string& first = question.range.first;
  const std::optional<std::string>& last = question.range.last;
  if (first.empty() && !last.has_value()) return "all keys";
  return absl::StrCat("keys", first.empty() ? "" : " from ", Excerpt(first),
                      last.has_value() ? " to " : "",
                      Excerpt(last.value_or("")));
}

std::string RecollectionPhrase(absl::string_view payload) {
  transfer::Recollection known;
  FieldReader reader(payload);
  reader(known);
  if (!reader.ok()) return MalformedPhrase(payload);
  std::vector<std::string> votes;
  for (size_t i = 0; i < known.votes.size(); ++i) {
    if (known.votes[i] == Seq(0)) continue;
    votes.push_back(InstanceName(Dot{NodeId(i), known.votes[i]}));
  }
  if (votes.empty()) return kNoVotes;
  return absl::StrCat(known.had_another_process ? "before the restart, " : "",
                      "votes up to ", absl::StrJoin(votes, " "),
                      known.payload.has_value() ? ", and proposals" : "");
}

std::string AnswerPhrase(absl::string_view payload) {
  transfer::RangeReply answer;
  Store store;
  if (!transfer::ReadRangeReply(payload, transfer::Range(), answer) ||
      !DecodeEntries(answer.entries, store).ok()) {
    return MalformedPhrase(payload);
  }
  const size_t keys = store.entries().size();
  if (answer.is_same && keys == 0) return kIdentical;
  return absl::StrCat(answer.is_same ? "identical, and " : "", keys,
                      answer.is_same ? " newer" : "",
                      keys == 1 ? " key" : " keys");
}

std::string WritesPhrase(absl::string_view payload) {
  const absl::StatusOr<BatchView> batch = DecodeAnyBatch(payload);
  if (!batch.ok()) return MalformedPhrase(payload);
  return BatchPhrase(*batch);
}

}  // namespace

absl::StatusOr<BatchView> DecodeAnyBatch(absl::string_view payload) {
  absl::StatusOr<BatchView> batch = DecodeBatch(payload);
  if (!batch.ok()) batch = DecodeOrderedBatch(payload);
  // Or signed by its origin.
  if (!batch.ok()) batch = DecodeOrderedBatch(ordered::BodyOf(payload));
  return batch;
}

std::string NodeNames(NodeSet nodes) {
  if (nodes.empty()) return "nobody";
  std::vector<std::string> names;
  for (const NodeId node : nodes) names.push_back(Describe(node));
  return absl::StrJoin(names, " ");
}

std::string NumbersPhrase(const NumberFields& fields, const Digest& numbers) {
  const auto name = [&](std::string* out, const NumberField& field) {
    absl::StrAppend(out, field.name, " ", field.Read(numbers));
  };
  return absl::StrJoin(fields, ", ", name);
}

bool IsRoutine(MessageKind kind, const InstanceId& instance) {
  // A vote says what it is for in its numbers, whatever its instance is.
  const bool is_heartbeat =
      kind == MessageKind::kHeartbeat || kind == MessageKind::kHeard;
  return (is_heartbeat || !CarriesNumbers(kind)) && SaysNothing(kind, instance);
}

bool IsUpkeep(const Transmission& transmission, const Message& message,
              NodeSet recovering) {
  if (!IsComparison(message.kind) || transmission.lie ||
      transmission.fate == Fate::kLost)
    return false;
  const bool is_query = message.kind == MessageKind::kCompare;
  const absl::string_view payload = message.payload.bytes();
  switch (transfer::TopicOf(message.instance.seq)) {
    case transfer::Topic::kPromises:
      return true;
    case transfer::Topic::kEntries:
      return false;
    case transfer::Topic::kScrub:
      return is_query || AnswerPhrase(payload) == kIdentical;
    case transfer::Topic::kRecall:
      return !recovering.Contains(is_query ? transmission.from
                                           : transmission.to) &&
             (is_query || RecollectionPhrase(payload) == kNoVotes);
  }
  return false;
}

std::string MessagePhrase(const Message& message, ValueNames& names) {
  if (message.kind == MessageKind::kWant ||
      message.kind == MessageKind::kValues) {
    const uint64_t index = ReadNumbers<WantValues>(message.digest).index;
    const absl::string_view payload = message.payload.bytes();
    const size_t count = message.kind == MessageKind::kWant
                             ? ReadWanted(payload).size()
                             : ReadValues(payload).size();
    return absl::StrCat(
        MessageKindName(message.kind), " (", count, ") ",
        index == 0 ? "for a repair" : absl::StrCat("of snapshot ", index));
  }
  if (CarriesJson(message.kind))
    return DescribeJsonText(message.payload.bytes());
  if (IsOfAnotherProgram(message.kind)) {
    std::vector<std::string> parts;
    if (CarriesNumbers(message.kind)) {
      parts.push_back(NumbersPhrase(NumbersOf(message.kind), message.digest));
    }
    if (message.instance != InstanceId()) {
      parts.push_back(InstanceName(message.instance));
    }
    const std::string value = names.Name(message);
    if (!value.empty()) parts.push_back(value);
    const std::string text = absl::StrJoin(parts, ", ");
    return absl::StrCat(MessageKindName(message.kind), text.empty() ? "" : "(",
                        text, text.empty() ? "" : ")");
  }
  if (IsOfModeOrdered(message.kind)) return OrderedPhrase(message, names);
  if (CarriesNumbers(message.kind)) return RaftPhrase(message, names);
  if (!NamesInstance(message.kind) || IsComparison(message.kind)) {
    return std::string(MessageKindName(message.kind));
  }
  const std::string value = names.Name(message);
  return absl::StrCat(MessageKindName(message.kind), "(",
                      InstanceName(message.instance), value.empty() ? "" : ", ",
                      value, ")");
}

std::string RecordPhrase(const Record& record, ValueNames& names) {
  if (IsOfAnotherProgram(record.kind)) {
    const std::string numbers =
        CarriesNumbers(record.kind)
            ? NumbersPhrase(NumbersOf(record.kind), record.digest)
        : record.instance == InstanceId()
            ? DescribeJsonText(record.payload.bytes())
            : InstanceName(record.instance);
    return absl::StrCat(RecordKindName(record.kind), "(", numbers, ")");
  }
  if (IsOfModeOrdered(record.kind)) return OrderedPhrase(record);
  if (CarriesNumbers(record.kind)) return RaftPhrase(record);
  if (IsOfSnapshot(record.kind)) {
    return std::string(RecordKindName(record.kind));
  }
  if (!IsOfInstance(record.kind)) {
    return absl::StrCat(RecordKindName(record.kind), "(",
                        InstanceName(record.instance), ")");
  }
  const std::string& value = CarriesDigest(record.kind)
                                 ? names.Name(record.instance, record.digest)
                                 : names.Name(record.instance, record.payload);
  return absl::StrCat(RecordKindName(record.kind), "(",
                      InstanceName(record.instance), ", ", value, ")");
}

std::string RecordsPhrase(absl::Span<const Record> records, ValueNames& names) {
  std::string text;
  while (!records.empty()) {
    const bool is_entry = records[0].kind == RecordKind::kEntry;
    const size_t count = is_entry ? EntriesInARow(records) : 1;
    // What consists of several words ends with a comma.
    if (!text.empty()) text += CarriesNumbers(records[0].kind) ? ", " : " ";
    text += is_entry ? EntriesPhrase(records.first(count))
                     : RecordPhrase(records[0], names);
    records.remove_prefix(count);
  }
  return text;
}

std::string DetailPhrase(const Message& message, const Message* original) {
  const std::string changes =
      original == nullptr ? "" : DescribeChanges(*original, message);
  if (!changes.empty()) return "changed " + changes;
  if (CarriesJson(message.kind)) return "";  // Its phrase has all fields.
  // A PROPOSE of mode raft has no signature.
  const bool has_fields = RowOfKind(message.kind).layout != nullptr &&
                          message.kind != MessageKind::kPropose;
  std::string content = ContentPhrase(message);
  if (!has_fields) return content;
  const bool is_plain = content.empty() || IsOfAnotherProgram(message.kind);
  return absl::StrCat(is_plain ? "" : content + "; ",
                      DescribePayloadFields(message));
}

std::string ContentPhrase(const Message& message) {
  const absl::string_view payload = message.payload.bytes();
  if (!CarriesPayload(message.kind) || CarriesJson(message.kind)) return "";
  if (IsOfAnotherProgram(message.kind)) return Excerpt(payload);
  if (message.kind == MessageKind::kSnapshot ||
      message.kind == MessageKind::kPart) {
    return absl::StrCat(payload.size(), " bytes");
  }
  // These hold signatures and proofs.
  if (IsOfModeOrdered(message.kind) && message.kind != MessageKind::kOrder) {
    return "";
  }
  // A log entry that is not a write.
  if (CarriesNumbers(message.kind) && message.instance.seq == Seq(0)) return "";
  const transfer::Topic topic = transfer::TopicOf(message.instance.seq);
  const bool is_recall = topic == transfer::Topic::kRecall;
  const bool has_promises = topic == transfer::Topic::kPromises;
  if (message.kind == MessageKind::kCompare) {
    if (has_promises) return "promises";
    return is_recall ? "vote recovery query" : QuestionPhrase(payload);
  }
  if (message.kind == MessageKind::kCompared) {
    if (has_promises) return "promises";
    return is_recall ? RecollectionPhrase(payload) : AnswerPhrase(payload);
  }
  return WritesPhrase(payload);
}

std::string ListPhrase(const Members& list) {
  const NodeId node = list.changed;
  const char* const change = !list.All().Contains(node)      ? " is removed"
                             : list.listeners.Contains(node) ? " is a learner"
                             : list.observers.Contains(node) ? " is an observer"
                             : list.is_new_machine ? " is a new machine"
                                                   : " is a voter";
  return absl::StrCat("configuration ", list.number, " (", Describe(node),
                      change, "; voters ", NodeNames(list.voters), ")");
}

std::string ValuePhrase(absl::string_view value) {
  const absl::StatusOr<JsonValue> json = ParseJson(value);
  return json.ok() ? DescribeNestedJson(*json) : DescribeJsonText(value);
}

std::string DecisionPhrase(absl::string_view slot, absl::string_view value) {
  return absl::StrCat(ValuePhrase(slot), " = ", ValuePhrase(value));
}

std::string FoldedPhrase(const std::map<MessageKind, uint64_t>& counts) {
  const auto describe = [](std::string* out, const auto& each) {
    absl::StrAppend(out, each.second, " ", MessageKindName(each.first));
  };
  return "folded background messages: " + absl::StrJoin(counts, ", ", describe);
}

std::string IncidentPhrase(Incident incident, Duration by) {
  switch (incident) {
    case Incident::kPause:
      return by == 0 ? "pauses" : "is suspended";
    case Incident::kGoesOn:
      return "resumes";
    case Incident::kDiskFull:
      return "runs out of disk space";
    case Incident::kDiskHasRoom:
      return "has disk space again";
    case Incident::kClockJump:
      return absl::StrCat("has its clock jump ", by < 0 ? "back" : "forward",
                          " by ", Milliseconds(Time(by < 0 ? -by : by)), " ms");
    case Incident::kDiskForgets:
      return "loses data on its disk";
    case Incident::kMemoryFlips:
      return "has a bit flipped in its memory";
  }
  return "?";
}

}  // namespace distdb::sim
