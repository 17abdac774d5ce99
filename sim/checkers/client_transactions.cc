#include "sim/checkers/client_transactions.h"

#include <algorithm>
#include <map>
#include <utility>
#include <variant>

#include "absl/types/span.h"
#include "core/etcd/apply.h"
#include "core/linearizability/conflict.h"
#include "sim/checkers/plain_transactions.h"

namespace distdb::sim {
namespace {

using history::FindUnexplained;
using history::KeysOperation;

const Transaction* TransactionOf(const ClientRequest& request) {
  return std::get_if<Transaction>(&request.command);
}

template <typename Do>
void ForEachKey(const Transaction& transaction, Do each) {
  for (const Operation& operation : transaction.operations) {
    if (operation.kind == OperationKind::kFlush ||
        operation.kind == OperationKind::kEtcd) {
      continue;
    }
    each(operation.key);
    if (operation.kind == OperationKind::kRename) each(operation.value);
  }
}

bool Flushes(const Transaction& transaction) {
  return std::any_of(transaction.operations.begin(),
                     transaction.operations.end(),
                     [](const Operation& operation) {
                       return operation.kind == OperationKind::kFlush;
                     });
}

bool SetsExpiry(const Transaction& transaction) {
  return std::any_of(transaction.operations.begin(),
                     transaction.operations.end(),
                     [](const Operation& operation) {
                       return operation.expiry.kind == Expiry::Kind::kIn ||
                              operation.expiry.kind == Expiry::Kind::kAt;
                     });
}

// The keys that requests of etcd's API may write.
class WrittenByEtcd {
 public:
  // With all that shares the transaction with them.
  void Add(const Transaction& transaction) {
    bool has_any = false;
    for (const Operation& operation : transaction.operations) {
      etcd::Request request;
      if (operation.kind == OperationKind::kEtcd &&
          etcd::Decode(operation.value, request)) {
        std::visit(*this, request);
        has_any = true;
      }
    }
    if (!has_any) return;
    ForEachKey(transaction, [this](const std::string& key) {
      ranges_.push_back({key, ""});
    });
  }
  bool Contains(const std::string& key) const {
    return std::any_of(
        ranges_.begin(), ranges_.end(),
        [&](const etcd::KeyRange& range) { return range.Contains(key); });
  }

  void operator()(const etcd::Put& put) { ranges_.push_back({put.key, ""}); }
  void operator()(const etcd::DeleteRange& range) {
    ranges_.push_back(range.keys);
  }
  void operator()(const etcd::Txn& txn) {
    for (const auto* branch : {&txn.success, &txn.failure}) {
      for (const etcd::Operation& each : *branch) std::visit(*this, each.is);
    }
  }
  void operator()(const etcd::Restore& restore) {
    for (const auto& each : restore.keys) ranges_.push_back({each.key, ""});
  }
  void operator()(const etcd::Restricted& request) {
    std::visit(*this, request.is);
  }
  template <typename Other>
  void operator()(const Other&) {}

 private:
  std::vector<etcd::KeyRange> ranges_;
};

// Those among all keys that clients ask for or have seen.
KeySet KeysOfEtcd(const std::vector<const ClientRequest*>& requests) {
  WrittenByEtcd written;
  for (const ClientRequest* request : requests) {
    const Transaction* transaction = TransactionOf(*request);
    if (transaction != nullptr) written.Add(*transaction);
  }
  KeySet keys;
  const auto add = [&](const std::string& key) {
    if (written.Contains(key)) keys.insert(key);
  };
  for (const ClientRequest* request : requests) {
    if (const Write* write = std::get_if<Write>(&request->command)) {
      for (const Mutation& each : write->mutations) add(each.key);
    } else if (const Get* get = std::get_if<Get>(&request->command)) {
      add(get->key);
    } else if (const Transaction* each = TransactionOf(*request)) {
      ForEachKey(*each, add);
    }
    for (const KeyValue& entry : request->entries) add(entry.key);
  }
  return keys;
}

// Those that may expire or are written by requests of etcd's API, and all that share a
// transaction with them.
KeySet KeysNotLookedAt(const std::vector<const ClientRequest*>& requests) {
  KeySet keys = KeysOfEtcd(requests);
  for (size_t before = keys.size() + 1; before != keys.size();) {
    before = keys.size();
    for (const ClientRequest* request : requests) {
      const Transaction* transaction = TransactionOf(*request);
      if (transaction == nullptr) continue;
      bool expires = SetsExpiry(*transaction);
      ForEachKey(*transaction, [&](const std::string& key) {
        expires = expires || keys.contains(key);
      });
      if (!expires) continue;
      ForEachKey(*transaction,
                 [&](const std::string& key) { keys.insert(key); });
    }
  }
  return keys;
}

// Numbers for values, from 1. 0: none.
class Values {
 public:
  uint64_t NumberOf(const std::string& value) {
    const auto [it, is_new] = numbers_.emplace(value, values_.size() + 1);
    if (is_new) values_.push_back(value);
    return it->second;
  }
  // The search asks for some that nobody has written, too.
  std::string At(uint64_t number) const {
    return number <= values_.size() ? values_[number - 1]
                                    : "number " + std::to_string(number);
  }

 private:
  std::map<std::string, uint64_t> numbers_;
  std::vector<std::string> values_;
};

// What a request does to the keys that are looked at.
struct Effect {
  const ClientRequest* request = nullptr;
  std::vector<std::string> keys;  // As in the history.

  // Whether its client was answered what it gives.
  bool Do(PlainKeys& values) const {
    const bool is_answered = request->answered != kNeverAnswered;
    if (const Write* write = std::get_if<Write>(&request->command)) {
      for (const Mutation& mutation : write->mutations) {
        if (std::find(keys.begin(), keys.end(), mutation.key) == keys.end()) {
          continue;
        }
        values.erase(mutation.key);
        if (mutation.kind == MutationKind::kDelete) continue;
        values[mutation.key].value = mutation.value;
      }
      return true;
    }
    if (const Get* get = std::get_if<Get>(&request->command)) {
      const auto found = values.find(get->key);
      if (found == values.end()) return request->entries.empty();
      return !request->entries.empty() &&
             request->entries[0].value == found->second.value;
    }
    Transaction transaction = *TransactionOf(*request);
    transaction.guards.clear();
    PlainRevisions none;
    const PlainOutcome outcome = Transact(transaction, 0, 0, values, none);
    // TrueReplies checks that only a run with damaged values lacks one.
    const auto fits = [](const Result& expected, const Result& got) {
      return expected == got || LacksValue(got);
    };
    return !is_answered ||
           std::ranges::equal(outcome.results, request->results, fits);
  }
};

// Whether it says something: a read that was answered, a transaction whose guards
// held, or may have.
bool Counts(const ClientRequest& request) {
  const bool is_answered = request.answered != kNeverAnswered;
  if (std::holds_alternative<Get>(request.command)) return is_answered;
  if (std::holds_alternative<List>(request.command)) return false;
  return TransactionOf(request) == nullptr || !is_answered || request.executed;
}

// Lets the write take effect just when it was applied. That only takes orders away.
void Pin(const ClientRequest& request, KeysOperation& operation) {
  const bool is_answered = operation.answered != kNeverAnswered;
  if (request.applied == 0 && !is_answered) operation.changes = false;
  if (operation.keys.empty() || request.applied < operation.called ||
      request.applied > operation.answered) {
    return;
  }
  operation.called = request.applied;
  // Nobody has heard whether its guards held.
  const Transaction* const transaction = TransactionOf(request);
  if (is_answered || transaction == nullptr || transaction->guards.empty()) {
    operation.answered = request.applied;
  }
}

}  // namespace

std::optional<size_t> FindUnexplainedRequest(
    const std::vector<KeysOperation>& history,
    const std::vector<const ClientRequest*>& requests, history::Execute execute,
    uint64_t steps_max, bool* gives_up) {
  std::vector<KeysOperation> pinned = history;
  for (size_t i = 0; i < pinned.size(); ++i) Pin(*requests[i], pinned[i]);
  // Otherwise each waiting read is tried after each write.
  std::vector<KeysOperation> with_reads = pinned;
  for (size_t i = 0; i < with_reads.size(); ++i) {
    KeysOperation& read = with_reads[i];
    if (requests[i]->served == 0 || read.answered == kNeverAnswered) continue;
    read.called = read.answered =
        std::clamp(requests[i]->served, read.called, read.answered);
  }
  const auto fits = [&](const std::vector<KeysOperation>& hinted,
                        uint64_t steps) {
    bool fails = false;
    return !FindUnexplained(hinted, execute, steps, &fails) && !fails;
  };
  // Even the right order takes a step per write.
  if (fits(with_reads, steps_max + history.size()) || fits(pinned, steps_max)) {
    return std::nullopt;
  }
  return FindUnexplained(history, execute, steps_max, gives_up);
}

KeySet KeysOfTransactions(const std::vector<const ClientRequest*>& requests) {
  KeySet keys = KeysOfEtcd(requests);
  bool flushes = false;
  for (const ClientRequest* request : requests) {
    const Transaction* transaction = TransactionOf(*request);
    if (transaction == nullptr) continue;
    ForEachKey(*transaction, [&](const std::string& key) { keys.insert(key); });
    flushes = flushes || Flushes(*transaction);
  }
  if (!flushes) return keys;
  for (const ClientRequest* request : requests) {
    if (const Write* write = std::get_if<Write>(&request->command)) {
      for (const Mutation& each : write->mutations) keys.insert(each.key);
    } else if (const Get* get = std::get_if<Get>(&request->command)) {
      keys.insert(get->key);
    }
  }
  return keys;
}

Conflict FindConflictingRequests(
    const std::vector<KeysOperation>& history,
    const std::vector<const ClientRequest*>& requests, history::Execute execute,
    size_t unexplained, const std::vector<std::string>& names) {
  Conflict conflict{.requests =
                        FindConflictingResults(history, execute, unexplained)};
  constexpr size_t kResultsMax = 8;
  if (conflict.requests.size() > kResultsMax) {
    conflict = {.requests = {unexplained}, .is_complete = false};
  }
  std::set<uint32_t> keys;
  uint64_t end = kNeverAnswered;
  for (const size_t i : conflict.requests) {
    keys.insert(history[i].keys.begin(), history[i].keys.end());
    end = std::min(end, history[i].answered);
  }
  for (const uint32_t key : keys) conflict.keys.insert(names[key]);
  const auto took_effect = [&](size_t i) {
    return requests[i]->applied != 0 ? requests[i]->applied
                                     : history[i].answered;
  };
  const auto is_named = [&](uint32_t key) { return keys.contains(key); };
  for (size_t i = 0; i < history.size(); ++i) {
    const bool is_earlier =
        took_effect(i) <= end ||
        (requests[i]->applied == 0 && history[i].called <= end &&
         history[i].answered != kNeverAnswered);
    if (history[i].changes && is_earlier &&
        std::ranges::any_of(history[i].keys, is_named) &&
        !std::ranges::binary_search(conflict.requests, i)) {
      conflict.writes.push_back(i);
    }
  }
  constexpr size_t kWritesMax = 4;
  std::ranges::sort(conflict.writes, std::greater(), took_effect);
  conflict.writes.resize(std::min(conflict.writes.size(), kWritesMax));
  return conflict;
}

std::optional<Conflict> FindTransactionConflict(
    const std::vector<const ClientRequest*>& requests, const KeySet& keys,
    uint64_t steps_max, bool* gives_up) {
  const KeySet ignored = KeysNotLookedAt(requests);
  std::map<std::string, uint32_t> numbers;
  for (const std::string& key : keys) {
    if (ignored.contains(key)) continue;
    numbers.emplace(key, static_cast<uint32_t>(numbers.size()));
  }
  std::vector<KeysOperation> history;
  std::vector<Effect> effects;
  std::vector<size_t> places;  // In `requests`.
  for (size_t i = 0; i < requests.size(); ++i) {
    const ClientRequest& request = *requests[i];
    if (!Counts(request)) continue;
    Effect effect{.request = &request, .keys = {}};
    KeysOperation operation{
        .keys = {}, .called = request.called, .answered = request.answered};
    const auto touch = [&](const std::string& key) {
      const auto found = numbers.find(key);
      if (found == numbers.end()) return;
      if (std::find(operation.keys.begin(), operation.keys.end(),
                    found->second) != operation.keys.end()) {
        return;
      }
      operation.keys.push_back(found->second);
      effect.keys.push_back(key);
    };
    if (const Write* write = std::get_if<Write>(&request.command)) {
      for (const Mutation& mutation : write->mutations) touch(mutation.key);
    } else if (const Get* get = std::get_if<Get>(&request.command)) {
      touch(get->key);
      operation.changes = false;
    } else if (Flushes(*TransactionOf(request))) {
      for (const auto& [key, number] : numbers) touch(key);
    } else {
      ForEachKey(*TransactionOf(request), touch);
    }
    if (operation.keys.empty()) continue;
    history.push_back(std::move(operation));
    effects.push_back(std::move(effect));
    places.push_back(i);
  }
  std::vector<const ClientRequest*> counted;
  for (const Effect& effect : effects) counted.push_back(effect.request);
  Values values;
  const auto execute = [&](size_t i, absl::Span<uint64_t> stored) {
    const Effect& effect = effects[i];
    PlainKeys plain;
    for (size_t k = 0; k < stored.size(); ++k) {
      if (stored[k] != 0) plain[effect.keys[k]].value = values.At(stored[k]);
    }
    const bool is_as_answered = effect.Do(plain);
    for (size_t k = 0; k < stored.size(); ++k) {
      const auto found = plain.find(effect.keys[k]);
      stored[k] =
          found == plain.end() ? 0 : values.NumberOf(found->second.value);
    }
    return is_as_answered;
  };
  const std::optional<size_t> unexplained =
      FindUnexplainedRequest(history, counted, execute, steps_max, gives_up);
  if (!unexplained.has_value()) return std::nullopt;
  std::vector<std::string> names;
  for (const auto& [key, number] : numbers) names.push_back(key);
  Conflict conflict =
      FindConflictingRequests(history, counted, execute, *unexplained, names);
  for (size_t& i : conflict.requests) i = places[i];
  for (size_t& i : conflict.writes) i = places[i];
  return conflict;
}

}  // namespace distdb::sim
