#include "sim/checkers/plain_transactions.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "core/client/command.h"
#include "core/etcd/apply.h"
#include "core/etcd/refusals.h"

namespace distdb::sim {
namespace {

Result Integer(int64_t integer) {
  return {.kind = Result::Kind::kInteger, .integer = integer, .bytes = {}};
}
Result Error(const char* text) {
  return {.kind = Result::Kind::kError, .bytes = text};
}
Result ValueOf(const PlainKey* key) {
  if (key == nullptr) return {};
  return {.kind = Result::Kind::kBytes, .bytes = key->value};
}
std::optional<long double> NumberOf(const std::string& text) {
  if (text.empty() ||
      text.find_first_not_of("-.0123456789") != std::string::npos) {
    return std::nullopt;
  }
  char* end = nullptr;
  const long double number = std::strtold(text.c_str(), &end);
  if (end != text.c_str() + text.size()) return std::nullopt;
  return number;
}
constexpr char kTooLarge[] =
    "ERR string exceeds maximum allowed size (1048576 bytes)";

PlainKey* FindLive(PlainKeys& keys, const std::string& name, int64_t log_time) {
  const auto found = keys.find(name);
  return found != keys.end() && found->second.IsLive(log_time) ? &found->second
                                                               : nullptr;
}

struct Step {
  const Operation& operation;
  const uint64_t version;
  const int64_t now;
  const int64_t log_time;
  PlainKeys& keys;
  PlainRevisions& revisions;
  // Null where the key is not there.
  PlainKey* const key;

  // What the key has keeps its expiry and its lease.
  void Write(std::string value) const {
    PlainKey& written = keys[operation.key];
    if (key == nullptr) {
      written.expires_at.reset();
      written.lineage.lease = 0;
    }
    written.value = std::move(value);
    written.version = version;
    revisions.HasPut(operation.key, written);
  }
  bool Erase(const std::string& name) const {
    const bool is_there = FindLive(keys, name, log_time) != nullptr;
    if (keys.erase(name) > 0) revisions.HasDeleted(name);
    return is_there;
  }
  std::optional<int64_t> Deadline() const {
    const Expiry& expiry = operation.expiry;
    if (expiry.kind == Expiry::Kind::kIn) return now + expiry.milliseconds;
    if (expiry.kind == Expiry::Kind::kAt) return expiry.milliseconds;
    if (expiry.kind == Expiry::Kind::kKeep && key != nullptr) {
      return key->expires_at;
    }
    return std::nullopt;
  }
  void SetDeadline(std::optional<int64_t> at) const {
    if (at.has_value() && *at <= now) {
      Erase(operation.key);
      return;
    }
    keys[operation.key].expires_at = at;
    keys[operation.key].version = version;
  }

  Result Get() const {
    Result result = ValueOf(key);
    if (operation.kind == OperationKind::kLook) {
      result = Integer(key == nullptr ? 0 : 1);
    }
    if (key != nullptr && key->expires_at.has_value()) {
      result.left = std::max<int64_t>(*key->expires_at - now, 0);
      result.expires_at_ms = *key->expires_at;
    }
    return result;
  }
  Result Set() const {
    Result old = ValueOf(key);
    const bool is_refused =
        (operation.condition == OperationCondition::kIfAbsent &&
         key != nullptr) ||
        (operation.condition == OperationCondition::kIfPresent &&
         key == nullptr);
    if (is_refused) return operation.returns_old ? old : Result();
    const std::optional<int64_t> deadline = Deadline();
    if (!deadline.has_value() || *deadline > now) {
      Write(operation.value);
      keys[operation.key].lineage.lease = 0;
    }
    SetDeadline(deadline);
    if (operation.returns_old) return old;
    return {.kind = Result::Kind::kOk, .bytes = {}};
  }
  Result Delete() const {
    Result old = ValueOf(key);
    const bool erased = Erase(operation.key);
    return operation.returns_old ? old : Integer(erased ? 1 : 0);
  }
  Result Splice(size_t begin) const {
    std::string value = key == nullptr ? "" : key->value;
    if (begin + operation.value.size() > kValueBytesMax) {
      return Error(kTooLarge);
    }
    if (value.size() < begin) value.resize(begin);
    value.replace(begin, operation.value.size(), operation.value);
    const auto size = static_cast<int64_t>(value.size());
    Write(std::move(value));
    return Integer(size);
  }
  Result Increment() const {
    const std::string before = key == nullptr ? "0" : key->value;
    const long long number = std::strtoll(before.c_str(), nullptr, 10);
    if (std::to_string(number) != before) {
      return Error("ERR value is not an integer or out of range");
    }
    int64_t sum = 0;
    if (__builtin_add_overflow(number, operation.number, &sum)) {
      return Error("ERR increment or decrement would overflow");
    }
    Write(std::to_string(sum));
    return Integer(sum);
  }
  // Numbers of up to 17 digits: what clients here ask for.
  Result IncrementFloat() const {
    const std::optional<long double> before =
        NumberOf(key == nullptr ? "0" : key->value);
    const std::optional<long double> by = NumberOf(operation.value);
    if (!before.has_value() || !by.has_value()) {
      return Error("ERR value is not a valid float");
    }
    char text[64];
    // The store adds exactly. More digits would show that this does not.
    constexpr int kDigits = 17;
    const int whole = std::snprintf(text, sizeof text, "%.0Lf", *before + *by);
    std::snprintf(text, sizeof text, "%.*Lf", std::max(kDigits - whole, 1),
                  *before + *by);
    std::string sum(text);
    sum.erase(sum.find_last_not_of('0') + 1);
    if (sum.back() == '.') sum.pop_back();
    Write(sum);
    return {.kind = Result::Kind::kBytes, .bytes = sum};
  }
  Result Expire() const {
    if (key == nullptr) return Integer(0);
    constexpr int64_t kNever = std::numeric_limits<int64_t>::max();
    const int64_t before = key->expires_at.value_or(kNever);
    const int64_t after = *Deadline();
    bool may = true;
    switch (operation.condition) {
      case OperationCondition::kAlways:
        break;
      case OperationCondition::kIfAbsent:
        may = before == kNever;
        break;
      case OperationCondition::kIfPresent:
        may = before != kNever;
        break;
      case OperationCondition::kIfLater:
        may = after > before;
        break;
      case OperationCondition::kIfEarlier:
        may = after < before;
        break;
      case OperationCondition::kIfPresentAndEarlier:
        may = before != kNever && after < before;
        break;
    }
    if (may) SetDeadline(after);
    return Integer(may ? 1 : 0);
  }
  Result Persist() const {
    if (key == nullptr || !key->expires_at.has_value()) return Integer(0);
    SetDeadline(std::nullopt);
    return Integer(1);
  }
  Result Rename() const {
    if (key == nullptr) return Error("ERR no such key");
    const bool asks = operation.condition == OperationCondition::kIfAbsent;
    if (asks && FindLive(keys, operation.value, log_time) != nullptr)
      return Integer(0);
    if (operation.key != operation.value) {
      const PlainKey moved = *key;
      Erase(operation.key);
      PlainKey& named = keys[operation.value];
      named.value = moved.value;
      named.version = version;
      named.expires_at = moved.expires_at;
      named.lineage.lease = 0;
      revisions.HasPut(operation.value, named);
    }
    if (asks) return Integer(1);
    return {.kind = Result::Kind::kOk, .bytes = {}};
  }

  Result Etcd() const {
    etcd::Request request;
    std::optional<etcd::Account> account;
    if (!etcd::Decode(operation.value, request, &account)) {
      return Error("ERR a request that no node has made");
    }
    if (const auto refusal =
            revisions.Authorize(account.value_or(etcd::Account()), request))
      return {.kind = Result::Kind::kBytes,
              .bytes = etcd::Encode(etcd::Answer{.is = *refusal})};
    return {.kind = Result::Kind::kBytes,
            .bytes = etcd::Encode(revisions.Do(request, version, now, keys))};
  }

  Result Do() const {
    switch (operation.kind) {
      case OperationKind::kGet:
      case OperationKind::kLook:
        return Get();
      case OperationKind::kSet:
        return Set();
      case OperationKind::kDelete:
        return Delete();
      case OperationKind::kAppend:
        return Splice(key == nullptr ? 0 : key->value.size());
      case OperationKind::kSetRange:
        if (operation.number < 0) return Error("ERR offset is out of range");
        if (operation.value.empty()) {
          return Integer(static_cast<int64_t>(ValueOf(key).bytes.size()));
        }
        return Splice(static_cast<size_t>(operation.number));
      case OperationKind::kIncrement:
        return Increment();
      case OperationKind::kExpire:
        return Expire();
      case OperationKind::kPersist:
        return Persist();
      case OperationKind::kRename:
        return Rename();
      case OperationKind::kFlush:
        if (!keys.empty()) revisions.HasFlushed();
        keys.clear();
        return {.kind = Result::Kind::kOk, .bytes = {}};
      case OperationKind::kSkipIfThere:
        return Integer(key == nullptr ? 0 : 1);
      case OperationKind::kIncrementFloat:
        return IncrementFloat();
      case OperationKind::kEtcd:
        return Etcd();
    }
    return Error("what nobody asks for");
  }
};

}  // namespace

PlainOutcome Transact(const Transaction& transaction, uint64_t version,
                      int64_t now, PlainKeys& keys, PlainRevisions& revisions,
                      int64_t log_time) {
  PlainOutcome outcome;
  for (const Guard& guard : transaction.guards) {
    const PlainKey* const found = FindLive(keys, guard.key, log_time);
    const uint64_t is = found == nullptr ? 0 : found->version;
    if (is != guard.version) return outcome;
  }
  outcome.executed = true;
  revisions.BeginWrite();
  int64_t skips = 0;
  for (const Operation& operation : transaction.operations) {
    if (skips-- > 0) {
      outcome.results.emplace_back();
      continue;
    }
    const Step step{operation,
                    version,
                    now,
                    log_time,
                    keys,
                    revisions,
                    FindLive(keys, operation.key, log_time)};
    outcome.results.push_back(step.Do());
    const bool begins = operation.kind == OperationKind::kSkipIfThere &&
                        outcome.results.back().integer == 1;
    skips = begins ? operation.number : 0;
  }
  revisions.EndWrite(keys);
  return outcome;
}

bool LacksValue(const Result& result) {
  if (result.kind == Result::Kind::kError)
    return result.bytes.starts_with(
        "ERR the command was executed, but a value is damaged");
  etcd::Answer answer;
  if (!etcd::Decode(result.bytes, answer)) return false;
  const auto* const refusal = std::get_if<etcd::Refusal>(&answer.is);
  return refusal != nullptr && refusal->why.starts_with(
                                   "the request was applied, but has no "
                                   "response: a value is damaged");
}

}  // namespace distdb::sim
