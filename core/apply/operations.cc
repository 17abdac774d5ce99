#include "core/apply/operations.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/apply/quotas.h"
#include "core/client/command.h"
#include "core/etcd/apply.h"
#include "core/etcd/permissions.h"
#include "core/store/decimal.h"

namespace distdb {
namespace {

Result Integer(int64_t integer) {
  return {.kind = Result::Kind::kInteger, .integer = integer, .bytes = {}};
}
Result Bytes(std::string bytes) {
  return {.kind = Result::Kind::kBytes, .bytes = std::move(bytes)};
}
Result Error(std::string text) {
  return {.kind = Result::Kind::kError, .bytes = std::move(text)};
}
Result Ok() { return {.kind = Result::Kind::kOk, .bytes = {}}; }
Result Nothing() { return Result(); }

// As Redis has it: no sign but a minus, no spaces, no zeros in front.
std::optional<int64_t> ParseInteger(absl::string_view text) {
  // The longest is that of the smallest.
  constexpr size_t kDigitsMax = 20;
  if (text.size() > kDigitsMax) return std::nullopt;
  int64_t number = 0;
  if (!absl::SimpleAtoi(text, &number) ||
      absl::AlphaNum(number).Piece() != text)
    return std::nullopt;
  return number;
}

std::optional<int64_t> Sum(int64_t a, int64_t b) {
  constexpr int64_t kMin = std::numeric_limits<int64_t>::min();
  constexpr int64_t kMax = std::numeric_limits<int64_t>::max();
  if (b < 0 ? a < kMin - b : a > kMax - b) return std::nullopt;
  return a + b;
}

// Carries out one transaction.
class Transactor {
 public:
  Transactor(const Version& version, size_t value_bytes_max,
             etcd::AnswerKeys keys, uint32_t format, const WriteRules& rules,
             Store* store, Slicer* slicer)
      : version_(version),
        value_bytes_max_(value_bytes_max),
        keys_(keys),
        format_(format),
        rules_(rules),
        now_(rules.EntryTime(*store)),
        store_(*store),
        slicer_(*slicer) {}

  // To be awaited before Do.
  Sliced<> ReadStoredValue(const OperationView& operation) {
    if (!ComputesValue(operation.kind)) return {};
    const EntryPtr entry = store_.Peek(operation.key);
    if (entry == nullptr || !entry->value.is_stored()) return {};
    return slicer_.Read(entry->value.stored(), stored_);
  }

  Sliced<Result> Do(const OperationView& operation) {
    switch (operation.kind) {
      case OperationKind::kGet:
        return Get(operation);
      case OperationKind::kLook:
        return Look(operation);
      case OperationKind::kSet:
        return Set(operation);
      case OperationKind::kDelete:
        return Delete(operation);
      case OperationKind::kAppend:
        return Append(operation);
      case OperationKind::kSetRange:
        return SetRange(operation);
      case OperationKind::kIncrement:
        return Increment(operation);
      case OperationKind::kIncrementFloat:
        return IncrementFloat(operation);
      case OperationKind::kExpire:
        return Expire(operation);
      case OperationKind::kPersist:
        return Persist(operation);
      case OperationKind::kRename:
        return Rename(operation);
      case OperationKind::kFlush:
        return Flush();
      case OperationKind::kSkipIfThere:
        return Integer(store_.Peek(operation.key) == nullptr ? 0 : 1);
      case OperationKind::kEtcd:
        return Etcd(operation);
    }
    return Error("ERR unknown operation");  // No parser lets it through.
  }

 private:
  bool is_awaited() const { return keys_ != etcd::AnswerKeys::kNone; }
  absl::string_view BytesOf(const Entry& entry) const {
    return entry.value.is_stored() ? stored_ : entry.value.inline_bytes();
  }

  // Whether so much more may be answered.
  bool MayAnswer(const EntryPtr& entry) {
    const size_t bytes = entry == nullptr ? 0 : entry->value.size();
    if (answered_ + bytes > kResultsBytesMax) return false;
    answered_ += bytes;
    return true;
  }
  static Result TooMuchToAnswer() {
    return Error(absl::StrCat(
        "ERR the values that this transaction reads exceed ", kResultsBytesMax,
        " bytes; split it into several transactions"));
  }
  Result TooLarge() const {
    return Error(absl::StrCat("ERR string exceeds maximum allowed size (",
                              value_bytes_max_, " bytes)"));
  }
  Result ValueOf(const EntryPtr& entry) const {
    if (entry == nullptr || !is_awaited()) return Nothing();
    slicer_.SpendOn(entry->value);
    ValueReader reader;
    std::string value = reader.Read(entry->value);
    if (reader.ok()) return Bytes(std::move(value));
    return Error(absl::StrCat("ERR the command was executed, but ",
                              reader.status().message()));
  }

  void TellExpiry(const EntryPtr& entry, Result& result) const {
    if (entry == nullptr || entry->expires_at == kNoExpiry) return;
    result.left = std::max<int64_t>(entry->expires_at - now_, 0);
    result.expires_at_ms = entry->expires_at;
  }
  // Of a key that has `now` as its expiry.
  int64_t Deadline(const Expiry& expiry, int64_t now) const {
    switch (expiry.kind) {
      case Expiry::Kind::kNone:
        return kNoExpiry;
      case Expiry::Kind::kKeep:
        return now;
      case Expiry::Kind::kIn:
        return std::min(Sum(now_, expiry.milliseconds).value_or(kNoExpiry),
                        kNoExpiry - 1);
      case Expiry::Kind::kAt:
        return std::min(expiry.milliseconds, kNoExpiry - 1);
    }
    return kNoExpiry;
  }

  Result Get(const OperationView& operation) {
    const EntryPtr entry = store_.Find(operation.key);
    if (!MayAnswer(entry)) return TooMuchToAnswer();
    Result result = ValueOf(entry);
    TellExpiry(entry, result);
    return result;
  }

  Result Look(const OperationView& operation) const {
    const EntryPtr entry = store_.Peek(operation.key);
    Result result = Integer(entry == nullptr ? 0 : 1);
    TellExpiry(entry, result);
    return result;
  }

  Result Set(const OperationView& operation) {
    const EntryPtr entry = store_.Find(operation.key);
    if (operation.returns_old && !MayAnswer(entry)) return TooMuchToAnswer();
    Result result = operation.returns_old ? ValueOf(entry) : Ok();
    const bool holds = operation.condition == OperationCondition::kAlways ||
                       (operation.condition ==
                        OperationCondition::kIfPresent) == (entry != nullptr);
    if (!holds) return operation.returns_old ? result : Nothing();
    const int64_t expires_at = Deadline(
        operation.expiry, entry == nullptr ? kNoExpiry : entry->expires_at);
    if (expires_at <= now_) {
      // It comes and goes at once.
      if (entry == nullptr) store_.NoteArrival(operation.key);
      store_.Remove(operation.key, version_);
    } else {
      rules_.Put(store_, operation.key, version_, operation.value,
                 operation.value.data(), expires_at);
    }
    return result;
  }

  Result Delete(const OperationView& operation) {
    if (!operation.returns_old) {
      return Integer(store_.Remove(operation.key, version_) ? 1 : 0);
    }
    const EntryPtr entry = store_.Find(operation.key);
    if (!MayAnswer(entry)) return TooMuchToAnswer();
    Result result = ValueOf(entry);
    store_.Remove(operation.key, version_);
    return result;
  }

  Result Append(const OperationView& operation) {
    const EntryPtr entry = store_.Peek(operation.key);
    const size_t size = entry == nullptr ? 0 : entry->value.size();
    if (size + operation.value.size() > value_bytes_max_) return TooLarge();
    if (entry == nullptr) {
      store_.Put(operation.key, version_, operation.value);
    } else {
      store_.Change(
          operation.key, version_,
          [&](std::string& bytes) {
            bytes.append(operation.value.data(), operation.value.size());
          },
          /*from=*/size, std::string::npos, stored_);
    }
    return Integer(static_cast<int64_t>(size + operation.value.size()));
  }

  Result SetRange(const OperationView& operation) {
    if (operation.number < 0) return Error("ERR offset is out of range");
    const EntryPtr entry = store_.Peek(operation.key);
    const size_t size = entry == nullptr ? 0 : entry->value.size();
    const absl::string_view value = operation.value;
    if (value.empty()) return Integer(static_cast<int64_t>(size));
    const auto begin = static_cast<uint64_t>(operation.number);
    if (begin > value_bytes_max_ || begin + value.size() > value_bytes_max_) {
      return TooLarge();
    }
    if (entry == nullptr) store_.Put(operation.key, version_, "");
    const auto end = std::max<size_t>(size, begin + value.size());
    store_.Change(
        operation.key, version_,
        [&](std::string& bytes) {
          bytes.resize(end);
          std::copy(value.begin(), value.end(),
                    bytes.begin() + static_cast<ptrdiff_t>(begin));
        },
        /*from=*/std::min<size_t>(size, begin), /*to=*/begin + value.size(),
        stored_);
    return Integer(static_cast<int64_t>(end));
  }

  // In the place of what is there; the expiry stays.
  void Replace(absl::string_view key, absl::string_view value) {
    const bool is_there = store_.Change(
        key, version_,
        [&](std::string& bytes) { bytes.assign(value.data(), value.size()); },
        /*from=*/0, std::string::npos, stored_);
    if (!is_there) store_.Put(key, version_, value);
  }

  Result Increment(const OperationView& operation) {
    const EntryPtr entry = store_.Find(operation.key);
    const std::optional<int64_t> number =
        ParseInteger(entry == nullptr ? "0" : BytesOf(*entry));
    if (!number.has_value()) {
      return Error("ERR value is not an integer or out of range");
    }
    const std::optional<int64_t> sum = Sum(*number, operation.number);
    if (!sum.has_value()) {
      return Error("ERR increment or decrement would overflow");
    }
    Replace(operation.key, absl::StrCat(*sum));
    return Integer(*sum);
  }

  Result IncrementFloat(const OperationView& operation) {
    const EntryPtr entry = store_.Find(operation.key);
    std::optional<Decimal> sum =
        Decimal::Parse(entry == nullptr ? "0" : BytesOf(*entry));
    const std::optional<Decimal> increment = Decimal::Parse(operation.value);
    if (!sum.has_value() || !increment.has_value()) {
      return Error("ERR value is not a valid float");
    }
    sum->Add(*increment);
    if (sum->is_infinite()) {
      return Error("ERR increment would produce NaN or Infinity");
    }
    std::string text = sum->ToString();
    Replace(operation.key, text);
    return Bytes(std::move(text));
  }

  Result Expire(const OperationView& operation) {
    const EntryPtr entry = store_.Peek(operation.key);
    if (entry == nullptr) return Integer(0);
    const int64_t now = entry->expires_at;
    const int64_t expires_at = Deadline(operation.expiry, now);
    // What does not expire does so later than all else.
    const auto holds = [&] {
      switch (operation.condition) {
        case OperationCondition::kAlways:
          return true;
        case OperationCondition::kIfAbsent:
          return now == kNoExpiry;
        case OperationCondition::kIfPresent:
          return now != kNoExpiry;
        case OperationCondition::kIfLater:
          return expires_at > now;
        case OperationCondition::kIfEarlier:
          return expires_at < now;
        case OperationCondition::kIfPresentAndEarlier:
          return now != kNoExpiry && expires_at < now;
      }
      return false;
    };
    if (!holds()) return Integer(0);
    if (expires_at <= now_) {
      store_.Remove(operation.key, version_);
    } else {
      store_.SetExpiry(operation.key, version_, expires_at);
    }
    return Integer(1);
  }

  Result Persist(const OperationView& operation) {
    const EntryPtr entry = store_.Peek(operation.key);
    if (entry == nullptr || entry->expires_at == kNoExpiry) return Integer(0);
    store_.SetExpiry(operation.key, version_, kNoExpiry);
    return Integer(1);
  }

  Result Rename(const OperationView& operation) {
    const EntryPtr entry = store_.Find(operation.key);
    if (entry == nullptr) return Error("ERR no such key");
    const bool asks = operation.condition == OperationCondition::kIfAbsent;
    if (asks && store_.Find(operation.value) != nullptr) return Integer(0);
    if (operation.key != operation.value) {
      const int64_t expires_at = entry->expires_at;
      const HeldValue value = entry->value;
      store_.Remove(operation.key, version_);
      store_.Put(operation.value, version_, value, expires_at);
    }
    return asks ? Integer(1) : Ok();
  }

  Sliced<Result> Flush() {
    // Clear would free at once what an earlier one has left.
    while (store_.FreeCleared()) {
      slicer_.Spend(Slicer::kSliceBytes / 4);
      co_await slicer_.Pause();
    }
    while (!store_.PrepareClear(version_, slicer_.budget()))
      co_await slicer_.Pause();
    store_.Clear(version_);
    co_return Ok();
  }

  Sliced<Result> Etcd(const OperationView& operation) {
    etcd::Request request;
    std::optional<etcd::Account> account;
    if (!etcd::DecodeInPlace(operation.value, request, &account) ||
        etcd::FormatOf(request) > format_ ||
        std::holds_alternative<etcd::RestoreStep>(request) ||
        (account.has_value() && format_ < kEntryFormat2)) {
      co_return Error("ERR a request that no node has made");
    }
    const std::optional<etcd::Refusal> refusal =
        account.has_value() ? etcd::Authorize(*account, request, store_)
                            : std::nullopt;
    etcd::Answer answer;
    if (refusal.has_value()) {
      answer.is = *refusal;
    } else {
      if (store_.trace() != nullptr && account.has_value())
        store_.trace()->NoteUser(account->name);
      answer = co_await etcd::Apply(request, version_, store_, keys_, rules_,
                                    slicer_);
    }
    if (!is_awaited()) co_return Nothing();
    co_return Bytes(etcd::Encode(answer));
  }

  const Version version_;
  const size_t value_bytes_max_;
  const etcd::AnswerKeys keys_;
  const uint32_t format_;
  const WriteRules& rules_;
  const int64_t now_;
  Store& store_;
  Slicer& slicer_;
  std::string stored_;   // What ReadStoredValue has read last.
  size_t answered_ = 0;  // Bytes of values.
};

void TraceOperation(OperationKind kind, WriteTrace& trace) {
  switch (kind) {
    case OperationKind::kSet:
      return trace.NoteOperation("put");
    case OperationKind::kDelete:
      return trace.NoteOperation("delete");
    case OperationKind::kAppend:
      return trace.NoteOperation("append");
    case OperationKind::kSetRange:
      return trace.NoteOperation("set_range");
    case OperationKind::kIncrement:
    case OperationKind::kIncrementFloat:
      return trace.NoteOperation("increment");
    case OperationKind::kExpire:
    case OperationKind::kPersist:
      return trace.NoteOperation("set_ttl");
    case OperationKind::kRename:
      return trace.NoteOperation("rename");
    case OperationKind::kFlush:
      return trace.NoteOperation("flush");
    case OperationKind::kGet:
    case OperationKind::kLook:
    case OperationKind::kSkipIfThere:
    case OperationKind::kEtcd:  // Its request names itself.
      return;
  }
}

bool Holds(const GuardView& guard, const Store& store) {
  const EntryPtr entry = store.Find(guard.key);
  return guard.version ==
         (entry == nullptr ? 0 : entry->version.timestamp.value());
}

// The request of the first operation, if that is of this type.
template <typename Is>
std::optional<Is> FirstRequest(const TransactionView& transaction) {
  etcd::Request request;
  if (transaction.operations.empty() ||
      transaction.operations[0].kind != OperationKind::kEtcd ||
      !etcd::DecodeInPlace(transaction.operations[0].value, request) ||
      !std::holds_alternative<Is>(request))
    return std::nullopt;
  return std::get<Is>(std::move(request));
}

std::optional<etcd::RestoreStep> RestoreStepOf(
    const TransactionView& transaction, uint32_t format) {
  if (format < kEntryFormat4 || transaction.operations.empty() ||
      !etcd::IsRestoreStep(transaction.operations[0].value))
    return std::nullopt;
  return FirstRequest<etcd::RestoreStep>(transaction);
}

// Nodes propose these to keep the history within their memory, also during a restore.
bool OnlyLimitsHistory(const TransactionView& transaction) {
  if (transaction.operations.size() != 1) return false;
  const auto retain = FirstRequest<etcd::Retain>(transaction);
  return retain.has_value() ? retain->is_default
                            : FirstRequest<etcd::Trim>(transaction).has_value();
}

}  // namespace

Outcome Transact(const TransactionView& transaction, const Version& version,
                 size_t value_bytes_max, Store& store, etcd::AnswerKeys keys,
                 uint32_t format, const WriteRules& rules) {
  Slicer slicer;
  return slicer.Finish(Transact(transaction, version, value_bytes_max, store,
                                keys, format, rules, slicer));
}

Sliced<Outcome> Transact(const TransactionView& transaction,
                         const Version& version, size_t value_bytes_max,
                         Store& store, etcd::AnswerKeys keys, uint32_t format,
                         const WriteRules& rules, Slicer& slicer) {
  // Several operations share a revision, so the history cannot tell what one of them saw.
  if (keys == etcd::AnswerKeys::kFew && transaction.operations.size() > 1)
    keys = etcd::AnswerKeys::kAll;
  Outcome outcome;
  const std::optional<etcd::RestoreStep> step =
      RestoreStepOf(transaction, format);
  outcome.meets_restore = store.is_restoring() && !step.has_value() &&
                          !OnlyLimitsHistory(transaction);
  if (outcome.meets_restore) co_return outcome;
  for (const GuardView& guard : transaction.guards) {
    if (!Holds(guard, store)) co_return outcome;
  }
  if (rules.own != nullptr) {
    const bool fits = co_await FitsQuotas(transaction, rules, store, slicer);
    outcome.exceeds_quota = !fits;
  }
  if (outcome.exceeds_quota) co_return outcome;
  outcome.executed = true;
  store.BeginWrite();
  outcome.results.reserve(transaction.operations.size());
  Transactor transactor(version, value_bytes_max, keys, format, rules, &store,
                        &slicer);
  int64_t skipped = 0;
  for (const OperationView& operation : transaction.operations) {
    if (skipped > 0) {
      --skipped;
      outcome.results.push_back(Nothing());
      continue;
    }
    if (step.has_value() && outcome.results.empty()) {
      // A repeated kBegin must not remove what has been restored since the first.
      const bool is_repeated = step->kind == etcd::RestoreStep::Kind::kBegin &&
                               step->id == store.restore_state().id;
      const etcd::Request request = *step;
      const etcd::Answer answer =
          co_await etcd::Apply(request, version, store, keys, rules, slicer);
      outcome.results.push_back(Bytes(etcd::Encode(answer)));
      if (is_repeated || std::holds_alternative<etcd::Refusal>(answer.is))
        skipped = INT64_MAX;
      continue;
    }
    co_await slicer.Pause();
    if (store.trace() != nullptr)
      TraceOperation(operation.kind, *store.trace());
    co_await transactor.ReadStoredValue(operation);
    Result result = co_await transactor.Do(operation);
    outcome.results.push_back(std::move(result));
    // It is out of place, and so refused. What follows relies on it.
    if (format >= kEntryFormat4 && operation.kind == OperationKind::kEtcd &&
        etcd::IsRestoreStep(operation.value))
      skipped = INT64_MAX;
    if (operation.kind == OperationKind::kSkipIfThere &&
        outcome.results.back().integer == 1) {
      skipped = operation.number;
    }
  }
  if (keys == etcd::AnswerKeys::kNone) outcome.results = std::vector<Result>();
  co_return std::move(outcome);
}

}  // namespace distdb
