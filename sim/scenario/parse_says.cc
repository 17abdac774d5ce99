// Actions of a scenario file: what liars say.

#include <vector>

#include "absl/strings/str_cat.h"
#include "net/codec/suggest.h"
#include "sim/observe/describe.h"
#include "sim/observe/json_fields.h"
#include "sim/observe/json_value.h"
#include "sim/scenario/reader.h"
#include "sim/scenario/words.h"
#include "sim/world/stand_in_digester.h"

namespace distdb::sim {
namespace {

using Text = scenario::Action;

// The name that a value of the file cannot have.
constexpr absl::string_view kProposed = "proposed";

// The payload, or its digest, that the message carries by its kind.
void FillIn(const Place& here, const Text::Say& text, Reader& reader,
            Message& message) {
  const bool needs_value =
      CarriesPayload(message.kind) || CarriesDigest(message.kind);
  if (!needs_value) {
    if (!text.has_value()) return;
    return reader.Fail(
        here.Error("value", absl::StrCat(MessageKindName(message.kind),
                                         " carries no value; remove `value`")));
  }
  reader.Require(here, "value", "name the value that the message refers to");
  if (!reader.ok() || text.value() == kProposed) return;
  const auto found = reader.scenario.values.find(text.value());
  if (found == reader.scenario.values.end()) {
    std::vector<absl::string_view> names;
    for (const auto& [name, unused] : reader.scenario.values) {
      names.push_back(name);
    }
    return reader.Fail(
        here.Error("value", absl::StrCat("unknown value \"", text.value(), "\"",
                                         Suggest(text.value(), names))));
  }
  if (CarriesPayload(message.kind)) message.payload = found->second;
  if (CarriesDigest(message.kind)) {
    message.digest =
        StandInDigester().Compute(message.instance, found->second.bytes());
  }
}

Message ReadMessage(const Place& here, const Text::Say& text, Reader& reader) {
  Message message;
  if (text.has_own_kind()) {
    message.kind =
        reader.Take(here, "own_kind", -1, ReadMessageKind(text.own_kind()));
  } else if (reader.ok() &&
             (!text.has_kind() || text.kind() == scenario::ANY)) {
    reader.Fail(here.Error(
        "kind", "`kind` must name a message kind: SEND, ECHO, READY, …"));
  } else {
    message.kind = MessageKind{static_cast<uint8_t>(text.kind())};
  }
  if (reader.ok() && text.has_numbers()) {
    message.digest = reader.Take(here, "numbers", -1,
                                 ReadNumbersOf(message.kind, text.numbers()));
  }
  if (NamesInstance(message.kind)) {
    const bool is_zero = Has(message.kind, message_traits::kMayBeZero) &&
                         reader.ClaimedInstance(here).seq == Seq(0);
    message.instance = text.odd_instance() || is_zero
                           ? reader.ClaimedInstance(here)
                           : reader.Instance(here, "instance");
    message.instance.epoch = Epoch(text.epoch());
  } else if (text.has_instance()) {
    message.instance = reader.ClaimedInstance(here);
    message.instance.epoch = Epoch(0);
  }
  FillIn(here, text, reader, message);
  return message;
}

Message ReadBody(const Place& here, const Text::Say& text, Reader& reader) {
  const JsonValue body = reader.Take(here, "body", -1, ParseJson(text.body()));
  const JsonValue* const type = body.Find("type");
  const absl::StatusOr<MessageKind> kind =
      ReadMessageKind(type == nullptr ? "" : type->text);
  if (kind.ok() && CarriesJson(*kind))
    return {.kind = *kind, .payload = Payload(body.Text())};
  if (reader.ok()) {
    reader.Fail(
        here.Error("body",
                   "expected a JSON object whose `type` is one that the "
                   "program of --exec declares"));
  }
  return {};
}

}  // namespace

void ReadSay(const Place& here, const Text::Say& text, const When& when,
             Reader& reader) {
  const NodeId by = reader.Node(here, "by");
  if (reader.ok() && !reader.plan().liars.Contains(by)) {
    reader.Fail(here.Error(
        "by",
        absl::StrCat(Describe(by),
                     " is not Byzantine; add it to the scenario's `liars`")));
  }
  const Message message = text.has_body() ? ReadBody(here, text, reader)
                                          : ReadMessage(here, text, reader);
  const bool proposed = text.value() == kProposed;
  if (reader.ok() && proposed &&
      (message.instance.origin.value() >=
           static_cast<uint32_t>(reader.plan().nodes()) ||
       reader.plan().liars.Contains(message.instance.origin))) {
    reader.Fail(
        here.Error("value",
                   "\"proposed\" requires an instance whose origin is a "
                   "correct node; name a `value` defined in this file"));
  }
  const NodeSet to =
      reader.Nodes(here, "to", "others", reader.all().Without(by));
  if (reader.ok() && to.empty()) {
    reader.Fail(here.Error("to", "`to` is missing: name the recipients"));
  }
  if (reader.ok() && to.Contains(by)) {
    reader.Fail(here.Error(
        "to", absl::StrCat(Describe(by), " cannot send a message to itself")));
  }
  for (const NodeId node : to) {
    reader.plan().actions.push_back({when, Say{by, node, message, proposed}});
  }
}

}  // namespace distdb::sim
