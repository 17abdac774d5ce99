#include "sim/observe/request_phrases.h"

#include <iterator>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "sim/observe/describe.h"
#include "sim/observe/etcd_phrases.h"
#include "sim/observe/json_value.h"

namespace distdb::sim {
namespace {

// Writes of one payload that are spelled out.
constexpr size_t kListedWrites = 3;

// As a client asks for it, and as a payload has it.
std::string ExpiryPhrase(const Mutation& mutation) {
  switch (mutation.expiry.kind) {
    case Expiry::Kind::kNone:
      return "";
    case Expiry::Kind::kKeep:
      return " (keep TTL)";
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
  static constexpr absl::string_view kNames[] = {
      "?",         "get",       "inspect",   "set",           "delete",
      "append to", "overwrite", "increment", "add to",        "expire",
      "persist",   "rename",    "flush",     "skip if exists"};
  const auto number = static_cast<size_t>(kind);
  return kNames[number < std::size(kNames) ? number : 0];
}

// Of core/client/transaction.h or as a payload has it.
template <typename Transaction>
std::string TransactionPhrase(const Transaction& transaction) {
  std::vector<std::string> parts;
  for (const auto& operation : transaction.operations) {
    if (operation.kind == OperationKind::kEtcd) {
      parts.push_back(EtcdRequestPhrase(operation.value));
      continue;
    }
    parts.push_back(absl::StrCat(OperationName(operation.kind), " ",
                                 Excerpt(operation.key)));
    if (!operation.value.empty()) {
      absl::StrAppend(&parts.back(), " = ", Excerpt(operation.value));
    }
  }
  std::string phrase = absl::StrCat("(", absl::StrJoin(parts, ", "), ")");
  for (const auto& guard : transaction.guards) {
    absl::StrAppend(&phrase, " if ", Excerpt(guard.key), " has version ",
                    guard.version);
  }
  return phrase;
}

}  // namespace

std::string Milliseconds(Time time) {
  const int64_t us = time.value() / kMicrosecond;
  return absl::StrFormat("%d.%03d", us / 1000, us % 1000);
}

std::string InstanceName(Dot instance) {
  return absl::StrCat(Describe(instance.origin), ":", instance.seq.value());
}

std::string Excerpt(absl::string_view bytes, size_t columns) {
  std::string text = absl::CEscape(bytes.substr(0, columns));
  if (text.size() < columns && bytes.size() <= columns) {
    return text;
  }
  return absl::StrCat(text.substr(0, columns - 1), "…");
}

std::string CommandPhrase(const Command& command) {
  if (const Write* write = std::get_if<Write>(&command)) {
    return MutationsPhrase(write->mutations);
  }
  if (const auto* transaction = std::get_if<Transaction>(&command)) {
    return TransactionPhrase(*transaction);
  }
  if (const Call* call = std::get_if<Call>(&command)) {
    return DescribeJsonText(call->words);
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

std::string ResultPhrase(const Result& result) {
  switch (result.kind) {
    case Result::Kind::kNothing:
      return "nothing";
    case Result::Kind::kOk:
      return "OK";
    case Result::Kind::kInteger:
      return absl::StrCat(result.integer);
    case Result::Kind::kBytes:
      return EtcdAnswerPhrase(result.bytes).value_or(Excerpt(result.bytes));
    case Result::Kind::kError:
      return Excerpt(result.bytes);
  }
  return "?";
}

std::string OperationLine(NodeId node, Time called, Time answered,
                          absl::string_view what) {
  return absl::StrCat(
      "\n  ", Describe(node), " [", Milliseconds(called), " ms, ",
      answered == kNever ? "unacknowledged" : Milliseconds(answered) + " ms",
      "] ", what);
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
  if (!reply.words.empty()) return DescribeJsonText(reply.words);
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

std::string BatchPhrase(const BatchView& batch) {
  if (batch.tick.has_value()) {
    const size_t leases = batch.tick->leases.size();
    return leases == 0 ? "tick" : absl::StrCat("tick; leases due: ", leases);
  }
  std::vector<std::string> parts;
  for (const auto& transaction : batch.transactions) {
    parts.push_back(TransactionPhrase(transaction));
  }
  if (!batch.mutations.empty()) {
    parts.push_back(MutationsPhrase(batch.mutations));
  }
  return parts.empty() ? "clock update" : absl::StrJoin(parts, ", ");
}

}  // namespace distdb::sim
