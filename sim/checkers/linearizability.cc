#include "sim/checkers/linearizability.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>
#include <variant>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/types/span.h"
#include "core/linearizability/conflict.h"
#include "core/linearizability/transaction_history.h"
#include "core/service/command_bytes.h"
#include "sim/observe/request_phrases.h"

namespace distdb::sim {
namespace {

using history::FindUnexplained;
using history::KeysOperation;

// Whether a write that was answered with this may take effect all the same.
bool MayTakeEffect(const absl::Status& status) {
  return absl::IsDeadlineExceeded(status) || absl::IsDataLoss(status);
}

const KeyValue* Find(const std::vector<KeyValue>& entries,
                     absl::string_view key) {
  const auto found =
      std::find_if(entries.begin(), entries.end(),
                   [&](const KeyValue& entry) { return entry.key == key; });
  return found == entries.end() ? nullptr : &*found;
}

// Whether the answer to `list` says something of `key`.
bool Covers(const List& list, const std::vector<KeyValue>& entries, bool more,
            absl::string_view key) {
  return key >= list.start && absl::StartsWith(key, list.prefix) &&
         (!more || (!entries.empty() && key <= entries.back().key));
}

// It returns no value. FreshReads judges it.
bool IsBarrier(const Command& command) {
  const Get* const get = std::get_if<Get>(&command);
  return get != nullptr && get->keys_only && get->key.empty();
}

bool FindsNothing(const ClientRequest& request) {
  return request.entries.empty() &&
         (std::holds_alternative<Get>(request.command) ||
          std::holds_alternative<List>(request.command));
}

// The transactions of a batch, and the mutations between them as one write each.
std::vector<Command> CommandsOf(const Delivery& delivery) {
  PlainBatch batch;
  ReadBatch(delivery.payload.bytes(), batch);
  // A quota may refuse each mutation by itself.
  const bool has_quotas = delivery.configuration != nullptr &&
                          delivery.configuration->grants.has_value();
  std::vector<Command> commands;
  size_t next = 0;
  const auto add_write = [&](size_t end) {
    Write write;
    for (; next < end; ++next) {
      const PlainMutation& mutation = batch.mutations[next];
      write.mutations.push_back(
          {mutation.deletes ? MutationKind::kDelete : MutationKind::kPut,
           std::string(mutation.key), std::string(mutation.value),
           Expiry{.kind = mutation.expires_at.has_value()
                              ? Expiry::Kind::kAt
                              : Expiry::Kind::kNone}});
      if (has_quotas) commands.push_back(std::exchange(write, {}));
    }
    if (!write.mutations.empty()) commands.push_back(std::move(write));
  };
  for (PlainTransaction& each : batch.transactions) {
    add_write(each.place);
    commands.push_back(std::move(each.transaction));
  }
  add_write(batch.mutations.size());
  return commands;
}

// "get k -> k = a". Omits the other keys of a write or a list.
std::string PhraseOn(ClientRequest request, const KeySet& keys) {
  if (Write* write = std::get_if<Write>(&request.command)) {
    std::map<std::string, Mutation> last;
    for (const Mutation& each : write->mutations) {
      if (keys.contains(each.key)) last[each.key] = each;
    }
    write->mutations.clear();
    for (const auto& [key, each] : last) write->mutations.push_back(each);
  }
  std::string text = CommandPhrase(request.command);
  if (request.answered == kNeverAnswered) return text;
  std::vector<std::string> results;
  for (const Result& each : request.results) {
    results.push_back(ResultPhrase(each));
  }
  const Get* const get = std::get_if<Get>(&request.command);
  const List* const list = std::get_if<List>(&request.command);
  for (const std::string& key : keys) {
    if (const KeyValue* entry = Find(request.entries, key)) {
      results.push_back(Excerpt(key) + " = " + Excerpt(entry->value));
    } else if ((get != nullptr && get->key == key) ||
               (list != nullptr &&
                Covers(*list, request.entries, request.more, key))) {
      results.push_back(Excerpt(key) + " not found");
    }
  }
  return absl::StrCat(text, " -> ",
                      results.empty() ? "OK" : absl::StrJoin(results, ", "));
}

// Numbers for the values of one key; 0: none.
class Values {
 public:
  uint32_t Number(absl::string_view value) {
    const auto next = static_cast<uint32_t>(numbers_.size() + 1);
    return numbers_.emplace(value, next).first->second;
  }

 private:
  absl::flat_hash_map<absl::string_view, uint32_t> numbers_;  // not iterated
};

// With many requests that were never answered, a search has no end. Each key is
// judged by itself, too.
constexpr uint64_t kStepsMax = 20'000;

uint32_t InterestsFor(const Population& population, Property property) {
  if (property == Property::kLinearizability) {
    return kInRequests | kInProposals | kInDeliveries;
  }
  return population.honest == NodeSet::FirstN(population.nodes)
             ? kInRequests
             : kInRequests | kInDeliveries;
}

}  // namespace

Linearizability::Linearizability(const Population& population, Verdict* verdict,
                                 Property property, FindReplica find_replica)
    : Checker(population, verdict, InterestsFor(population, property)),
      property_(property),
      find_replica_(std::move(find_replica)),
      told_(static_cast<size_t>(population.nodes)) {}

void Linearizability::OnStep(Time at, NodeId node, const Event& event,
                             const Effects& effects) {
  if (!population().honest.Contains(node)) return;
  const bool has_order = property_ == Property::kLinearizability;
  const Request* const request = std::get_if<Request>(&event);
  if (request != nullptr && !IsStaleRead(request->command) &&
      !IsBarrier(request->command)) {
    if (has_order) order_.Ask(node, asked_.size(), request->command);
    waiting_[{node, request->request}] = asked_.size();
    asked_.push_back({{.command = request->command, .called = ++moment_},
                      node,
                      request->request,
                      at});
  }
  if (has_order) order_.NoteProposals(node, effects);
  effects.ForEachNew([&](const Delivery& delivery) {
    NoteDelivery(at, delivery);
    NoteState(node, delivery);
  });
}

void Linearizability::OnRecovered(Time at, NodeId node,
                                  const Recovered& recovered) {
  if (!population().honest.Contains(node)) return;
  // A crash may have come between the record of a delivery and the step that
  // would have told of it.
  for (const Delivery& delivery : recovered.delivered) {
    NoteDelivery(at, delivery);
    NoteState(node, delivery);
  }
}

void Linearizability::NoteState(NodeId node, const Delivery& delivery) {
  if (property_ != Property::kLinearizability) return;
  state_of_[node] =
      reached_.try_emplace(delivery.position, ++moment_).first->second;
}

void Linearizability::NoteDelivery(Time at, const Delivery& delivery) {
  for (const size_t number : order_.Take(delivery.instance)) {
    asked_[number].applied = ++moment_;
  }
  if (population().honest.Contains(delivery.instance.origin) ||
      !delivered_.insert(delivery.instance).second) {
    return;
  }
  for (Command& command : CommandsOf(delivery)) {
    ++moment_;
    asked_.push_back(
        {{.command = std::move(command), .called = moment_, .applied = moment_},
         delivery.instance.origin,
         RequestId(),
         at});
  }
}

void Linearizability::OnCrash(Time, NodeId node, Token) {
  order_.Crash(node);
  waiting_.erase(waiting_.lower_bound({node, RequestId(0)}),
                 waiting_.lower_bound({node + 1, RequestId(0)}));
}

void Linearizability::OnReply(Time at, NodeId node, const Reply& reply) {
  const Replica* const replica =
      find_replica_ == nullptr ? nullptr : find_replica_(node);
  if (replica != nullptr) {
    WallTime& told = told_[node.value()];
    if (replica->wall_now() < told) went_back_.Insert(node);
    told = replica->wall_now();
  }
  const auto found = waiting_.find({node, reply.request});
  if (found == waiting_.end()) return;
  const size_t number = found->second;
  Asked& asked = asked_[number];
  waiting_.erase(found);
  if (!reply.status.ok()) {
    if (MayTakeEffect(reply.status)) return;
    // It had no effect, and never will.
    asked.command = Write();
    order_.Refuse(node, number);
    return;
  }
  if (flipped_.Contains(node) &&
      !std::holds_alternative<Write>(asked.command)) {
    asked.command =
        Write();  // It may have read what others have yet to correct.
    return;
  }
  asked.answered = ++moment_;
  if (!IsWrite(asked.command)) asked.served = state_of_[node];
  asked.answered_at = at;
  asked.entries = reply.entries;
  asked.more = reply.more;
  asked.executed = reply.executed;
  asked.results = reply.results;
  has_reads_ = has_reads_ || !std::holds_alternative<Write>(asked.command);
}

Linearizability::Histories Linearizability::ByKey() const {
  Histories histories;
  absl::flat_hash_map<absl::string_view, Values> values;  // not iterated
  const auto add = [&](size_t i, std::vector<OfKey>& history, bool writes,
                       uint32_t value) {
    history.push_back({i,
                       {.writes = writes,
                        .value = value,
                        .called = asked_[i].called,
                        .answered = asked_[i].answered}});
  };
  for (size_t i = 0; i < asked_.size(); ++i) {
    const Write* write = std::get_if<Write>(&asked_[i].command);
    if (write == nullptr) continue;
    for (const Mutation& mutation : write->mutations) {
      if (transacted_.contains(mutation.key)) continue;
      std::vector<OfKey>& history = histories[mutation.key];
      // Of several in one write the last is seen.
      while (!history.empty() && history.back().asked == i) history.pop_back();
      add(i, history, true,
          mutation.kind == MutationKind::kDelete
              ? 0
              : values[mutation.key].Number(mutation.value));
      if (mutation.expiry.kind == Expiry::Kind::kNone) continue;
      // Some time after that it is deleted, or something else is written before.
      add(i, history, true, 0);
      history.back().operation.answered = kNeverAnswered;
    }
  }
  // An empty page that was requested before any answer showed a write can come first in
  // every order. After an outage there are thousands, and each covers all keys.
  uint64_t first_change = kNeverAnswered;
  for (const Asked& asked : asked_) {
    if (!FindsNothing(asked))
      first_change = std::min(first_change, asked.answered);
  }
  for (size_t i = 0; i < asked_.size(); ++i) {
    const Asked& asked = asked_[i];
    if (asked.answered == kNeverAnswered) continue;
    const auto see = [&](const std::string& key, std::vector<OfKey>& history) {
      const KeyValue* entry = Find(asked.entries, key);
      add(i, history, false,
          entry == nullptr ? 0 : values[key].Number(entry->value));
    };
    if (const Get* get = std::get_if<Get>(&asked.command)) {
      if (transacted_.contains(get->key)) continue;
      see(get->key, histories[get->key]);
    } else if (const List* list = std::get_if<List>(&asked.command)) {
      if (FindsNothing(asked) && asked.called < first_change) continue;
      for (const KeyValue& entry : asked.entries) {
        if (!transacted_.contains(entry.key)) histories[entry.key];
      }
      // The keys of a page are neighbours.
      auto it = histories.lower_bound(std::max(list->start, list->prefix));
      for (; it != histories.end() &&
             Covers(*list, asked.entries, asked.more, it->first);
           ++it) {
        see(it->first, it->second);
      }
    }
  }
  return histories;
}

void Linearizability::Finish(Time) {
  if (!has_reads_) return;
  CheckTransactions();
  const Histories histories = ByKey();
  for (const auto& [key, history] : histories) {
    if (property_ == Property::kLinearizability) {
      if (Check(key, history, population().honest)) return;
      continue;
    }
    const bool expires =
        std::any_of(history.begin(), history.end(), [this](const OfKey& each) {
          return each.operation.answered == kNeverAnswered &&
                 asked_[each.asked].answered != kNeverAnswered;
        });
    for (const NodeId node : population().honest) {
      // A key that had expired may be there again.
      if (expires && went_back_.Contains(node)) continue;
      if (Check(key, history, NodeSet::Of(node))) return;
    }
  }
  if (property_ == Property::kLinearizability) CheckTogether(histories);
}

std::vector<const ClientRequest*> Linearizability::Requests() const {
  std::vector<const ClientRequest*> requests;
  for (const Asked& asked : asked_) requests.push_back(&asked);
  return requests;
}

void Linearizability::CheckTransactions() {
  const std::vector<const ClientRequest*> requests = Requests();
  transacted_ = KeysOfTransactions(requests);
  if (transacted_.empty() || property_ != Property::kLinearizability) return;
  bool gives_up = false;
  const std::optional<Conflict> conflict =
      FindTransactionConflict(requests, transacted_, kStepsMax, &gives_up);
  if (gives_up) GiveUp();
  if (conflict.has_value()) Complain(*conflict);
}

void Linearizability::CheckTogether(const Histories& histories) {
  std::vector<size_t> keys(histories.size());
  std::iota(keys.begin(), keys.end(), 0);
  const auto conflicts = [&](const std::vector<size_t>& some, bool* gives_up) {
    return HasConflict(histories, some, gives_up, nullptr);
  };
  bool gives_up = false;
  if (conflicts(keys, &gives_up)) {
    // Leaving out a key only allows more orders.
    Conflict conflict;
    HasConflict(histories, history::Reduce(keys, conflicts), nullptr,
                &conflict);
    Complain(conflict);
  }
  if (gives_up) GiveUp();
}

bool Linearizability::HasConflict(const Histories& histories,
                                  const std::vector<size_t>& keys,
                                  bool* gives_up, Conflict* conflict) const {
  std::vector<KeysOperation> transactions(asked_.size());
  // What each writes to its keys, or has seen there.
  std::vector<std::vector<uint64_t>> values(asked_.size());
  std::vector<std::string> names;
  bool has_several = false;
  for (const auto& [key, history] : histories) {
    const auto number = static_cast<uint32_t>(names.size());
    names.push_back(key);
    if (!std::ranges::binary_search(keys, size_t{number})) continue;
    for (const OfKey& each : history) {
      KeysOperation& transaction = transactions[each.asked];
      has_several = has_several || !transaction.keys.empty();
      transaction.keys.push_back(number);
      transaction.called = each.operation.called;
      transaction.answered = each.operation.answered;
      transaction.changes = each.operation.writes;
      values[each.asked].push_back(each.operation.value);
    }
  }
  if (!has_several) return false;
  const auto execute = [&](size_t i, absl::Span<uint64_t> stored) {
    if (!std::holds_alternative<Write>(asked_[i].command)) {
      return std::equal(stored.begin(), stored.end(), values[i].begin());
    }
    std::copy(values[i].begin(), values[i].end(), stored.begin());
    return true;
  };
  const std::optional<size_t> unexplained = FindUnexplainedRequest(
      transactions, Requests(), execute, kStepsMax, gives_up);
  if (unexplained.has_value() && conflict != nullptr) {
    *conflict = FindConflictingRequests(transactions, Requests(), execute,
                                        *unexplained, names);
  }
  return unexplained.has_value();
}

bool Linearizability::Check(const std::string& key,
                            const std::vector<OfKey>& history, NodeSet nodes) {
  std::vector<KeyOperation> operations;
  std::vector<size_t> asked;
  bool has_reads = false;
  for (const OfKey& each : history) {
    KeyOperation operation = each.operation;
    if (!nodes.Contains(asked_[each.asked].node)) {
      if (!operation.writes) continue;
      operation.answered = kNeverAnswered;
    }
    has_reads = has_reads || !operation.writes;
    operations.push_back(operation);
    asked.push_back(each.asked);
  }
  if (!has_reads) return false;
  const std::optional<size_t> unexplained = FindUnexplained(operations);
  if (!unexplained.has_value()) return false;
  const history::KeyConflict found = FindConflict(operations, *unexplained);
  Conflict conflict{.keys = {key}, .repeats = found.repeats.size()};
  for (const size_t i : found.operations) conflict.requests.push_back(asked[i]);
  Complain(conflict);
  return true;
}

std::string Linearizability::Lines(std::vector<size_t> requests,
                                   const KeySet& keys) const {
  constexpr size_t kLinesMax = 8;
  std::ranges::sort(requests);
  // A write and its expiry are one request.
  requests.erase(std::unique(requests.begin(), requests.end()), requests.end());
  const size_t first = requests.size() - std::min(requests.size(), kLinesMax);
  std::string text;
  if (first > 0) text = absl::StrCat("\n  (", first, " earlier operations)");
  for (size_t i = first; i < requests.size(); ++i) {
    const Asked& asked = asked_[requests[i]];
    text += OperationLine(asked.node, asked.called_at, asked.answered_at,
                          PhraseOn(asked, keys));
    if (!population().honest.Contains(asked.node)) {
      text += " (delivered from a faulty node)";
    }
  }
  return text;
}

void Linearizability::Complain(const Conflict& conflict) {
  // The reply to a plain write contradicts nothing.
  const Asked& last =
      asked_[std::ranges::max(conflict.requests, {}, [&](size_t i) {
        return std::holds_alternative<Write>(asked_[i].command)
                   ? 0
                   : asked_[i].answered;
      })];
  std::vector<std::string> keys;
  for (const std::string& key : conflict.keys) keys.push_back(Excerpt(key));
  std::string what = absl::StrCat(
      "no order of the operations explains their results: ",
      keys.size() == 1 ? "key " : "keys ", absl::StrJoin(keys, ", "));
  if (conflict.repeats > 0) {
    absl::StrAppend(&what, "\n  (earlier writes of the value that was read: ",
                    conflict.repeats, ")");
  }
  if (!conflict.is_complete) {
    what +=
        "\n  (no small conflict was found; every order fails by this reply)";
  }
  what += Lines(conflict.requests, conflict.keys);
  if (!conflict.writes.empty()) {
    absl::StrAppend(&what,
                    "\nThe latest other writes and transactions on these keys:",
                    Lines(conflict.writes, conflict.keys));
  }
  Report({.property = property_,
          .at = last.answered_at,
          .nodes = NodeSet::Of(last.node),
          .instance = std::nullopt,
          .what = std::move(what),
          .request = last.request});
}

}  // namespace distdb::sim
