#include "node/sim/redis_requests.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace distdb::node_sim {
namespace {

using Results = RedisRequest::Results;
using Kind = OperationKind;
using Condition = OperationCondition;

// Absolute deadlines lie after this time, in milliseconds, and relative ones before it.
constexpr int64_t kAbsoluteFrom = 4'000'000'000'000;

RespValue ReplyOf(const Result& result) {
  switch (result.kind) {
    case Result::Kind::kOk:
      return SimpleReply("OK");
    case Result::Kind::kInteger:
      return IntegerReply(result.integer);
    case Result::Kind::kBytes:
      return BulkReply(result.bytes);
    case Result::Kind::kError:
      return {.type = RespType::kError, .text = result.bytes};
    case Result::Kind::kNothing:
      break;
  }
  return {};
}

RespValue FirstResult(const Results& results) { return ReplyOf(results[0]); }

RespValue WhetherSet(const Results& results) {
  return IntegerReply(results.back().kind == Result::Kind::kOk ? 1 : 0);
}

RespValue SumOfResults(const Results& results) {
  RespValue sum = IntegerReply(0);
  for (const Result& each : results) sum.integer += each.integer;
  return sum;
}

RespValue AllResults(const Results& results) {
  RespValue all{.type = RespType::kArray};
  for (const Result& each : results) all.elements.push_back(ReplyOf(each));
  return all;
}

}  // namespace

RespValue BulkReply(std::string text) {
  return {.type = RespType::kBulk, .text = std::move(text)};
}

RespValue IntegerReply(int64_t integer) {
  return {.type = RespType::kInteger, .integer = integer};
}

RespValue SimpleReply(std::string text) {
  return {.type = RespType::kSimple, .text = std::move(text)};
}

std::string RedisRequests::Key() {
  return prefix_ + dice_.OneOf({"a", "a", "ab", "b\xff"});
}

std::string RedisRequests::NewValue() {
  if (dice_.OneIn(6))
    return std::string(dice_.Below(plan_.value_bytes_max + 1), 'v');
  if (dice_.OneIn(2)) return absl::StrCat(dice_.Within(30) - 10);
  return dice_.OneOf<std::string>({"", "0.5", "some text", {"\xff\r\n\0z", 5}});
}

// Relative ones differ by more than any clock is off, so that their order is certain.
RedisRequests::Deadline RedisRequests::NewDeadline() {
  const int64_t seconds =
      dice_.Within(9) * 100'000'000 + ++deadlines_ * 100'000;
  const bool is_absolute = dice_.OneIn(2);
  const bool in_seconds = dice_.OneIn(2);
  const int64_t ms = (is_absolute ? kAbsoluteFrom : 0) + seconds * 1'000 +
                     (in_seconds ? 0 : dice_.OneOf({1, 499, 500}));
  const std::string at = is_absolute ? "AT" : "";
  return {(in_seconds ? "EX" : "PX") + at,
          (in_seconds ? "EXPIRE" : "PEXPIRE") + at,
          absl::StrCat(in_seconds ? ms / 1'000 : ms),
          {is_absolute ? Expiry::Kind::kAt : Expiry::Kind::kIn, ms}};
}

RedisRequest RedisRequests::Any() {
  if (plan_.has_log() && dice_.OneIn(20)) return Invalid();
  return dice_.OneIn(2) ? Read() : Write();
}

RedisRequest RedisRequests::OfSeveralKeys(std::string name,
                                          OperationKind kind) {
  RedisRequest request{
      {std::move(name)}, {}, kind == Kind::kGet ? AllResults : SumOfResults};
  // A node reads 64 keys at a time.
  const bool is_long = dice_.OneIn(12) && !plan_.stresses_storage();
  for (uint64_t left = is_long ? 70 : 1 + dice_.Below(3); left > 0; --left)
    request.operations.push_back({kind, request.words.emplace_back(Key())});
  return request;
}

RedisRequest RedisRequests::Read() {
  const std::string key = Key();
  switch (dice_.Below(9)) {
    case 0:
      return OfSeveralKeys("MGET", Kind::kGet);
    case 1:
      return OfSeveralKeys(dice_.OneOf({"EXISTS", "TOUCH"}), Kind::kLook);
    case 2:
      return {{"STRLEN", key}, {{Kind::kGet, key}}, [](const Results& all) {
                return IntegerReply(std::ssize(all[0].bytes));
              }};
    case 3:
      return {{"TYPE", key}, {{Kind::kLook, key}}, [](const Results& all) {
                return SimpleReply(all[0].integer == 1 ? "string" : "none");
              }};
    case 4:
      return ReadRange();
    case 5:
    case 6:
      return ReadExpiry();
    default:
      return {
          {dice_.OneOf({"GET", "get"}), key}, {{Kind::kGet, key}}, FirstResult};
  }
}

RedisRequest RedisRequests::ReadRange() {
  const std::string key = Key();
  const int64_t from = dice_.Within(8) - 4;
  const int64_t to = dice_.Within(12) - 4;
  const auto reply = [from, to](const Results& all) {
    const int64_t size = std::ssize(all[0].bytes);
    const auto index = [&](int64_t at) {
      return std::max<int64_t>(at < 0 ? size + at : at, 0);
    };
    const int64_t count = std::min(index(to), size - 1) - index(from) + 1;
    if (count <= 0 || (from < 0 && to < from)) return BulkReply("");
    return BulkReply(all[0].bytes.substr(static_cast<size_t>(index(from)),
                                         static_cast<size_t>(count)));
  };
  return {{dice_.OneOf({"GETRANGE", "SUBSTR"}), key, absl::StrCat(from),
           absl::StrCat(to)},
          {{Kind::kGet, key}},
          reply};
}

RedisRequest RedisRequests::ReadExpiry() {
  const std::string key = Key();
  const bool is_time = dice_.OneIn(2);
  const int64_t unit = dice_.OneOf({1, 1'000});
  const auto reply = [=](const Results& all) {
    const int64_t ms = is_time ? all[0].expires_at_ms : all[0].left;
    if (ms < 0) return IntegerReply(all[0].integer == 0 ? -2 : -1);
    return IntegerReply((ms + unit / 2) / unit);
  };
  const bool jumps = plan_.Has(Act::kClockJump);
  const auto tolerance = [=](const Results& all) -> int64_t {
    const int64_t at = all[0].expires_at_ms;
    if (at < 0 || (is_time && at >= kAbsoluteFrom && !jumps)) return 0;
    return (jumps ? 20'000'000 : 30'000) / unit;
  };
  return {
      {absl::StrCat(unit == 1 ? "P" : "", is_time ? "EXPIRETIME" : "TTL"), key},
      {{Kind::kLook, key}},
      reply,
      tolerance};
}

RedisRequest RedisRequests::Write() {
  const uint64_t kind = dice_.Below(plan_.has_log() ? 14 : 6);
  if (kind < 4) return Set();
  if (kind == 4) return SetSeveral();
  if (kind == 5)
    return OfSeveralKeys(dice_.OneOf({"DEL", "UNLINK"}), Kind::kDelete);
  if (kind < 8) return Increment();
  return kind < 11 ? Modify() : Expire();
}

RedisRequest RedisRequests::Set() {
  Operation set{Kind::kSet, Key(), NewValue()};
  std::vector<std::string> words{"SET", set.key, set.value};
  if (dice_.OneIn(2)) {
    const Deadline deadline = NewDeadline();
    set.expiry = deadline.expiry;
    if (set.expiry.kind == Expiry::Kind::kIn && dice_.OneIn(2)) {
      return {{deadline.option == "EX" ? "SETEX" : "PSETEX", set.key,
               deadline.number, set.value},
              {set},
              FirstResult};
    }
    words.insert(words.end(), {deadline.option, deadline.number});
  } else if (plan_.has_log() && dice_.OneIn(3)) {
    set.expiry.kind = Expiry::Kind::kKeep;
    words.emplace_back("KEEPTTL");
  }
  if (plan_.has_log() && dice_.OneIn(3)) {
    set.condition = dice_.OneOf({Condition::kIfAbsent, Condition::kIfPresent});
    words.emplace_back(set.condition == Condition::kIfAbsent ? "NX" : "xx");
  }
  set.returns_old = plan_.has_log() && dice_.OneIn(4);
  if (set.returns_old) words.emplace_back("GET");
  return {words, {set}, FirstResult};
}

RedisRequest RedisRequests::SetSeveral() {
  const Operation a{Kind::kSet, Key(), NewValue()};
  const Operation b{Kind::kSet, Key(), NewValue()};
  if (!plan_.has_log() || dice_.OneIn(2))
    return {{"MSET", a.key, a.value, b.key, b.value}, {a, b}, FirstResult};
  return {{"MSETNX", a.key, a.value, b.key, b.value},
          {{Kind::kSkipIfThere, a.key, "", 3},
           {Kind::kSkipIfThere, b.key, "", 2},
           a,
           b},
          WhetherSet};
}

RedisRequest RedisRequests::Modify() {
  const std::string key = Key();
  const std::string other = Key();
  const std::string value = NewValue();
  const int64_t offset = dice_.Within(5);
  switch (dice_.Below(7)) {
    case 0:
      return {
          {"APPEND", key, value}, {{Kind::kAppend, key, value}}, FirstResult};
    case 1:
      return {{"SETRANGE", key, absl::StrCat(offset), value},
              {{Kind::kSetRange, key, value, offset}},
              FirstResult};
    case 2:
      return {{"SETNX", key, value},
              {{Kind::kSet, key, value, 0, Condition::kIfAbsent}},
              WhetherSet};
    case 3:
      return {{"GETSET", key, value},
              {{Kind::kGet, key}, {Kind::kSet, key, value}},
              FirstResult};
    case 4:
      return {{"GETDEL", key},
              {{Kind::kGet, key}, {Kind::kDelete, key}},
              FirstResult};
    case 5:
      return {
          {"RENAME", key, other}, {{Kind::kRename, key, other}}, FirstResult};
    default:
      return {{"RENAMENX", key, other},
              {{Kind::kRename, key, other, 0, Condition::kIfAbsent}},
              FirstResult};
  }
}

RedisRequest RedisRequests::Increment() {
  const std::string key = Key();
  if (dice_.OneIn(4)) {
    const std::string by = dice_.OneOf({"0.5", "-1.25", "3"});
    return {{"INCRBYFLOAT", key, by},
            {{Kind::kIncrementFloat, key, by}},
            FirstResult};
  }
  const int64_t sign = dice_.OneOf({1, -1});
  const std::string name = sign == 1 ? "INCR" : "DECR";
  if (dice_.OneIn(2))
    return {{name, key}, {{Kind::kIncrement, key, "", sign}}, FirstResult};
  const int64_t by = dice_.Within(20) - 5;
  return {{name + "BY", key, absl::StrCat(by)},
          {{Kind::kIncrement, key, "", sign * by}},
          FirstResult};
}

RedisRequest RedisRequests::Expire() {
  const std::string key = Key();
  const Deadline deadline = NewDeadline();
  Operation expire{
      .kind = Kind::kExpire, .key = key, .expiry = deadline.expiry};
  const Operation get{Kind::kGet, key};
  switch (dice_.Below(9)) {
    case 0:
      return {{"PERSIST", key}, {{Kind::kPersist, key}}, FirstResult};
    case 1:
      return {
          {"GETEX", key, "PERSIST"}, {get, {Kind::kPersist, key}}, FirstResult};
    case 2:
      return {{"GETEX", key, deadline.option, deadline.number},
              {get, expire},
              FirstResult};
    case 3:
      return {
          {deadline.command, key, "-1"}, {{Kind::kDelete, key}}, FirstResult};
    default:
      break;
  }
  // By condition.
  constexpr const char* kOptions[] = {"", "NX", "XX", "GT", "LT", "XX LT"};
  const uint64_t condition = dice_.Below(std::size(kOptions));
  expire.condition = static_cast<Condition>(condition);
  std::vector<std::string> words =
      absl::StrSplit(kOptions[condition], ' ', absl::SkipEmpty());
  words.insert(words.begin(), {deadline.command, key, deadline.number});
  return {words, {expire}, FirstResult};
}

RedisRequest RedisRequests::Invalid() {
  constexpr char kSyntax[] = "syntax error";
  constexpr char kNoInteger[] = "value is not an integer or out of range";
  const auto [command, error] =
      dice_.OneOf<std::pair<const char*, const char*>>(
          {{"SET $k 1 NX XX", kSyntax},
           {"SET $k 1 XX NX", kSyntax},
           {"SET $k 1 EX", kSyntax},
           {"SET $k 1 EX 9 PX 9", kSyntax},
           {"SET $k 1 KEEPTTL EX 9", kSyntax},
           {"SET $k 1 EX 9 KEEPTTL", kSyntax},
           {"GETEX $k PERSIST EX 9", kSyntax},
           {"SET $k 1 EX 1.5", kNoInteger},
           {"INCRBY $k 1x", kNoInteger},
           {"INCRBY $k 9223372036854775808", kNoInteger},
           {"GETRANGE $k 0 x", kNoInteger},
           {"SET $k 1 PX 0", "invalid expire time in 'set' command"},
           {"SETEX $k -1 1", "invalid expire time in 'setex' command"},
           {"EXPIRE $k 9223372036854775807",
            "invalid expire time in 'expire' command"},
           {"EXPIRE $k 9 GT LT",
            "GT and LT options at the same time are not compatible"},
           {"EXPIRE $k 9 NX GT",
            "NX and XX, GT or LT options at the same time are not compatible"},
           {"SETRANGE $k -1 1", "offset is out of range"},
           {"DECRBY $k -9223372036854775808", "decrement would overflow"},
           {"MSET $k 1 $k", "wrong number of arguments for 'mset' command"}});
  return {absl::StrSplit(absl::StrReplaceAll(command, {{"$k", Key()}}), ' '),
          {},
          [text = absl::StrCat("ERR ", error)](const Results&) {
            return RespValue{.type = RespType::kError, .text = text};
          }};
}

}  // namespace distdb::node_sim
