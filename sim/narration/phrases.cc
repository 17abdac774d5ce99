#include "sim/narration/phrases.h"

#include <cstddef>
#include <iterator>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/fields.h"
#include "core/ordered/proofs.h"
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

namespace distdb::sim {
namespace {

constexpr size_t kExcerptColumns = 24;
// Writes of one payload that are spelled out.
constexpr size_t kListedWrites = 3;

// As a client asks for it, and as a payload has it.
std::string ExpiryPhrase(const Mutation& mutation) {
  switch (mutation.expiry.kind) {
    case Expiry::Kind::kNone:
      return "";
    case Expiry::Kind::kKeep:
      return " (as long as before)";
    case Expiry::Kind::kIn:
      return absl::StrCat(" (for ", mutation.expiry.milliseconds, " ms)");
    case Expiry::Kind::kAt:
      break;
  }
  return absl::StrCat(" (until ", mutation.expiry.milliseconds, ")");
}
std::string ExpiryPhrase(const MutationView& mutation) {
  return mutation.expires_at == kNoExpiry
             ? ""
             : absl::StrCat(" (until ", mutation.expires_at, ")");
}

template <typename Mutation>
std::string MutationPhrase(const Mutation& mutation) {
  if (mutation.kind == MutationKind::kDelete) {
    return absl::StrCat("delete ", Excerpt(mutation.key));
  }
  return absl::StrCat("put ", Excerpt(mutation.key), " = ",
                      Excerpt(mutation.value), ExpiryPhrase(mutation));
}

template <typename Mutation>
std::string MutationsPhrase(const std::vector<Mutation>& mutations) {
  std::vector<std::string> parts;
  for (const Mutation& mutation : mutations) {
    if (parts.size() == kListedWrites) {
      parts.push_back(absl::StrCat(mutations.size() - kListedWrites, " more"));
      break;
    }
    parts.push_back(MutationPhrase(mutation));
  }
  return absl::StrJoin(parts, ", ");
}

absl::string_view OperationName(OperationKind kind) {
  static constexpr absl::string_view kNames[] = {"?",
                                                 "get",
                                                 "look at",
                                                 "set",
                                                 "delete",
                                                 "append to",
                                                 "overwrite",
                                                 "increment",
                                                 "add to",
                                                 "expire",
                                                 "persist",
                                                 "rename",
                                                 "flush",
                                                 "skip if there is",
                                                 "request of etcd"};
  const auto number = static_cast<size_t>(kind);
  return kNames[number < std::size(kNames) ? number : 0];
}

// Of core/transaction.h or as a payload has it.
template <typename Transaction>
std::string TransactionPhrase(const Transaction& transaction) {
  std::vector<std::string> parts;
  for (const auto& operation : transaction.operations) {
    parts.push_back(absl::StrCat(OperationName(operation.kind), " ",
                                 Excerpt(operation.key)));
    if (!operation.value.empty()) {
      absl::StrAppend(&parts.back(), " = ", Excerpt(operation.value));
    }
  }
  std::string phrase = absl::StrCat("(", absl::StrJoin(parts, ", "), ")");
  for (const auto& guard : transaction.guards) {
    absl::StrAppend(&phrase, " if ", Excerpt(guard.key), " is as in version ",
                    guard.version);
  }
  return phrase;
}

std::string ResultPhrase(const Result& result) {
  switch (result.kind) {
    case Result::Kind::kNothing:
      return "nothing";
    case Result::Kind::kOk:
      return "OK";
    case Result::Kind::kInteger:
      return absl::StrCat(result.integer);
    case Result::Kind::kBytes:
    case Result::Kind::kError:
      return Excerpt(result.bytes);
  }
  return "?";
}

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
  if (votes.empty()) return "nothing";
  return absl::StrCat(known.had_another_process ? "before you started, " : "",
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
  if (answer.is_same && keys == 0) return "the same";
  return absl::StrCat(answer.is_same ? "the same, and " : "", keys,
                      answer.is_same ? " newer" : "",
                      keys == 1 ? " key" : " keys");
}

std::string WritesPhrase(absl::string_view payload) {
  // Of whichever mode.
  absl::StatusOr<BatchView> batch = DecodeBatch(payload);
  if (!batch.ok()) batch = DecodeOrderedBatch(payload);
  // Or signed by its origin.
  if (!batch.ok()) batch = DecodeOrderedBatch(ordered::BodyOf(payload));
  if (!batch.ok()) return MalformedPhrase(payload);
  std::vector<std::string> parts;
  for (const auto& transaction : batch->transactions) {
    parts.push_back(TransactionPhrase(transaction));
  }
  if (!batch->mutations.empty()) {
    parts.push_back(MutationsPhrase(batch->mutations));
  }
  return parts.empty() ? "the time" : absl::StrJoin(parts, ", ");
}

}  // namespace

std::string Milliseconds(Time time) {
  const int64_t us = time.value() / kMicrosecond;
  return absl::StrFormat("%d.%03d", us / 1000, us % 1000);
}

std::string InstanceName(Dot instance) {
  return absl::StrCat(Describe(instance.origin), ":", instance.seq.value());
}

std::string NodeNames(NodeSet nodes) {
  if (nodes.empty()) return "nobody";
  std::vector<std::string> names;
  for (const NodeId node : nodes) names.push_back(Describe(node));
  return absl::StrJoin(names, " ");
}

std::string Excerpt(absl::string_view bytes) {
  std::string text = absl::CEscape(bytes.substr(0, kExcerptColumns));
  if (text.size() < kExcerptColumns && bytes.size() <= kExcerptColumns) {
    return text;
  }
  return absl::StrCat(text.substr(0, kExcerptColumns - 1), "…");
}

std::string NumbersPhrase(const NumberFields& fields, const Digest& numbers) {
  const auto name = [&](std::string* out, const NumberField& field) {
    absl::StrAppend(out, field.name, " ", field.Read(numbers));
  };
  return absl::StrJoin(fields, ", ", name);
}

std::string MessagePhrase(const Message& message, ValueNames& names) {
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
  if (!NamesInstance(message.kind)) {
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

std::string CommandPhrase(const Command& command) {
  if (const Write* write = std::get_if<Write>(&command)) {
    return MutationsPhrase(write->mutations);
  }
  if (const auto* transaction = std::get_if<Transaction>(&command)) {
    return TransactionPhrase(*transaction);
  }
  if (const Call* call = std::get_if<Call>(&command)) {
    return absl::CEscape(call->words);
  }
  std::string phrase;
  Dot at_least;
  if (const Get* get = std::get_if<Get>(&command)) {
    phrase = absl::StrCat("get ", Excerpt(get->key));
    at_least = get->at_least;
  } else {
    const List& list = std::get<List>(command);
    phrase = absl::StrCat("list \"", Excerpt(list.prefix), "\"");
    at_least = list.at_least;
  }
  if (at_least.seq != Seq(0)) {
    absl::StrAppend(&phrase, ", not before ", InstanceName(at_least));
  }
  return phrase;
}

std::string ContentPhrase(const Message& message) {
  const absl::string_view payload = message.payload.bytes();
  const transfer::Topic topic = transfer::TopicOf(message.instance.seq);
  const bool is_recall = topic == transfer::Topic::kRecall;
  const bool has_promises = topic == transfer::Topic::kPromises;
  if (message.kind == MessageKind::kCompare) {
    if (has_promises) return "promises";
    return is_recall ? "what have I said?" : QuestionPhrase(payload);
  }
  if (message.kind == MessageKind::kCompared) {
    if (has_promises) return "promises";
    return is_recall ? RecollectionPhrase(payload) : AnswerPhrase(payload);
  }
  return WritesPhrase(payload);
}

std::string ReplyPhrase(const Reply& reply) {
  if (!reply.status.ok()) {
    return absl::StrCat(absl::StatusCodeToString(reply.status.code()), ": ",
                        reply.status.message());
  }
  if (reply.token.seq != Seq(0)) {
    std::string phrase = absl::StrCat("OK, token ", InstanceName(reply.token));
    for (const Result& result : reply.results) {
      absl::StrAppend(&phrase, ", ", ResultPhrase(result));
    }
    return phrase;
  }
  if (!reply.words.empty()) return absl::CEscape(reply.words);
  if (reply.entries.empty()) return "no such key";
  std::vector<std::string> entries;
  for (const KeyValue& entry : reply.entries) {
    if (entries.size() == kListedWrites) {
      entries.push_back(
          absl::StrCat(reply.entries.size() - kListedWrites, " more"));
      break;
    }
    entries.push_back(
        absl::StrCat(Excerpt(entry.key), " = ", Excerpt(entry.value)));
  }
  return absl::StrJoin(entries, ", ");
}

std::string ListPhrase(const Members& list) {
  const NodeId node = list.changed;
  const char* const change = !list.All().Contains(node)      ? " goes"
                             : list.listeners.Contains(node) ? " listens"
                             : list.observers.Contains(node) ? " observes"
                             : list.is_new_machine ? " is a new machine"
                                                   : " counts";
  return absl::StrCat("list ", list.number, " (", Describe(node), change, "; ",
                      NodeNames(list.voters), " vote)");
}

std::string IncidentPhrase(Incident incident, Duration by) {
  switch (incident) {
    case Incident::kPause:
      return "pauses";
    case Incident::kGoesOn:
      return "goes on";
    case Incident::kDiskFull:
      return "has no room on its disk";
    case Incident::kDiskHasRoom:
      return "has room on its disk again";
    case Incident::kClockJump:
      return absl::StrCat("has its clock jump ", by < 0 ? "back" : "forward",
                          " by ", Milliseconds(Time(by < 0 ? -by : by)), " ms");
    case Incident::kDiskForgets:
      return "has a disk that forgets";
    case Incident::kMemoryFlips:
      return "has a bit flipped in its memory";
  }
  return "?";
}

}  // namespace distdb::sim
