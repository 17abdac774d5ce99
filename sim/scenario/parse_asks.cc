// Actions of a scenario file: what clients ask.

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/modes.h"
#include "core/store/transaction_codec.h"
#include "net/codec/suggest.h"
#include "sim/scenario/reader.h"
#include "sim/scenario/words.h"

namespace distdb::sim {
namespace {

using Text = scenario::Action;

// Adds an operation under the next number, and under its id if it has one.
void AddAsk(const Place& here, Reader& reader, const When& when,
            Command command) {
  const NodeId node = reader.Honest(here, "node");
  uint64_t asks = 0;
  for (const Action& action : reader.plan().actions) {
    asks += std::holds_alternative<Ask>(action.body) ? 1 : 0;
  }
  Ask ask{.node = node,
          .request = RequestId(asks + 1),
          .command = std::move(command)};
  if (here.Has("id")) {
    const std::string id = here.Text("id");
    if (!reader.scenario.requests.emplace(id, ask.request).second) {
      reader.Fail(here.Error(
          "id", absl::StrCat("duplicate operation id \"", id, "\"")));
    }
  }
  const bool may_refer = !std::holds_alternative<Write>(ask.command) &&
                         !std::holds_alternative<Call>(ask.command);
  if (may_refer && here.Has("reads_write")) {
    const std::string id = here.Text("reads_write");
    const auto found = reader.scenario.requests.find(id);
    if (found != reader.scenario.requests.end()) {
      ask.reads_write_of = found->second;
    } else {
      std::vector<absl::string_view> ids;
      for (const auto& [known, unused] : reader.scenario.requests) {
        ids.push_back(known);
      }
      reader.Fail(here.Error(
          "reads_write", absl::StrCat("no earlier operation has the id \"", id,
                                      "\"", Suggest(id, ids))));
    }
  }
  reader.plan().actions.push_back({when, std::move(ask)});
}

void CheckSizes(const Place& here, Reader& reader, const std::string& key,
                const std::string& value) {
  if (key.size() > kKeyBytesMax) {
    reader.Fail(here.Error("key", absl::StrCat("the key is longer than ",
                                               kKeyBytesMax, " bytes")));
  }
  if (value.size() > kValueBytesMax) {
    reader.Fail(here.Error("value", absl::StrCat("the value is longer than ",
                                                 kValueBytesMax, " bytes")));
  }
}

// Of either kind of put.
template <typename Put>
Mutation ReadPut(const Put& text) {
  return {.kind = MutationKind::kPut,
          .key = text.key(),
          .value = text.value(),
          .expiry = {static_cast<Expiry::Kind>(text.expiry()),
                     text.milliseconds()}};
}

Write ReadWrites(const Place& place, const Text::Write& text, Reader& reader) {
  Write write;
  for (int i = 0; i < text.put_size(); ++i) {
    CheckSizes(place.Child("put", i), reader, text.put(i).key(),
               text.put(i).value());
    write.mutations.push_back(ReadPut(text.put(i)));
  }
  for (int i = 0; i < text.delete__size(); ++i) {
    CheckSizes(place.Child("delete", i), reader, text.delete_(i).key(), "");
    write.mutations.push_back(
        {.kind = MutationKind::kDelete, .key = text.delete_(i).key()});
  }
  if (write.mutations.empty()) {
    reader.Fail(
        place.Error("node", "the write is empty; add a `put` or a `delete`"));
  }
  return write;
}

Transaction ReadTransaction(const Place& place, const Text::Transact& text,
                            Reader& reader) {
  Transaction transaction;
  for (const std::string& key : text.guard()) {
    transaction.guards.push_back({.key = key});
  }
  for (int i = 0; i < text.operation_size(); ++i) {
    const Text::Operation& from = text.operation(i);
    transaction.operations.push_back(
        {.kind = static_cast<OperationKind>(from.kind()),
         .key = from.key(),
         .value = from.value(),
         .number = from.number(),
         .condition = static_cast<OperationCondition>(from.condition()),
         .expiry = {static_cast<Expiry::Kind>(from.expiry()),
                    from.milliseconds()},
         .returns_old = from.returns_old()});
    if (const char* wrong =
            WhatIsWrong(transaction.operations.back(), kValueBytesMax)) {
      reader.Fail(place.Child("operation", i).Error("kind", wrong));
    }
  }
  return transaction;
}

}  // namespace

void ReadAsk(const Place& place, const Text& text, const When& when,
             Reader& reader) {
  if (text.has_put()) {
    const Place here = place.Child("put");
    reader.Require(here, "key", "name the key to write");
    CheckSizes(here, reader, text.put().key(), text.put().value());
    Write write;
    write.mutations.push_back(ReadPut(text.put()));
    return AddAsk(here, reader, when, std::move(write));
  }
  if (text.has_delete_()) {
    const Place here = place.Child("delete");
    reader.Require(here, "key", "name the key to delete");
    CheckSizes(here, reader, text.delete_().key(), "");
    Write write;
    write.mutations.push_back(
        {.kind = MutationKind::kDelete, .key = text.delete_().key()});
    return AddAsk(here, reader, when, std::move(write));
  }
  if (text.has_get()) {
    const Place here = place.Child("get");
    reader.Require(here, "key", "name the key to read");
    return AddAsk(here, reader, when, Get{.key = text.get().key()});
  }
  if (text.has_write()) {
    const Place here = place.Child("write");
    return AddAsk(here, reader, when, ReadWrites(here, text.write(), reader));
  }
  if (text.has_transact()) {
    const Place here = place.Child("transact");
    return AddAsk(here, reader, when,
                  ReadTransaction(here, text.transact(), reader));
  }
  if (text.has_call()) {
    const Place here = place.Child("call");
    const ModeRow& mode = RowOf(reader.plan().config.mode);
    if (mode.clients == nullptr) {
      reader.Fail(here.Error("words",
                             absl::StrCat("mode ", mode.name,
                                          " has no custom client requests; use "
                                          "`put` or `get` instead of `call`, "
                                          "or pass --exec=COMMAND for your own "
                                          "protocol")));
    }
    reader.Require(here, "words", "set it to the client's request");
    return AddAsk(here, reader, when, Call{text.call().words()});
  }
  AddAsk(place.Child("list"), reader, when,
         List{.prefix = text.list().prefix(),
              .start = text.list().start(),
              .limit = text.list().limit()});
}

}  // namespace distdb::sim
