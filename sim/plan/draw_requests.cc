// What clients ask.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"
#include "core/client_model.h"
#include "core/etcd/apply.h"
#include "core/modes.h"
#include "sim/plan/answers_pulls.h"
#include "sim/plan/draw_faults.h"
#include "sim/plan/etcd_requests.h"

namespace distdb::sim {
namespace {

class RequestDrawer {
 public:
  RequestDrawer(Drawer* draw, const RunOptions& options)
      : draw_(*draw),
        plan_(draw->plan),
        clients_(RowOf(draw->plan.config.mode).clients),
        writes_(options.writes) {
    for (const NodeId node : plan_.Replicas()) replicas_.push_back(node);
  }

  void Draw() {
    // Every replica is asked for a write, and some for more.
    operations_ = replicas_.size() + Choose(Decision::kOperationCount, 14);
    keys_ = 1 + Choose(Decision::kKeyCount, 5);
    if (writes_.has_value()) {
      operations_ = *writes_;
      keys_ = std::max<uint64_t>(keys_, *writes_ / 50);
    }
    if (replicas_.empty()) return;
    plan_.ask_again_after =
        draw_.active >= 3'600 * kSecond ? 30 * kSecond : 3 * kMillisecond;
    end_ = draw_.active +
           draw_.OneOf(Decision::kLaterRequests,
                       {0, 0, 50 * kMillisecond, 150 * kMillisecond});
    if (clients_ != nullptr) {
      DrawOperations();
      return DrawLoad();
    }
    are_nested_ = !writes_.has_value() && Choose(Decision::kNestedKeys, 8) == 7;
    DrawLongValues();
    some_expire_ = (RowOf(plan_.config.mode).commands & kMayTransact) == 0 &&
                   Choose(Decision::kSomeKeysExpire, 8) == 7;
    DrawOperations();
    DrawMoreReads();
    DrawBulk();
    DrawLargest();
    DrawLoad();
    if ((RowOf(plan_.config.mode).commands & kMayTransact) != 0) {
      DrawTransactions();
      DrawCutOffLeaders();
      DrawLapsing();
      DrawLeadersInTurn();
      DrawEtcd();
    }
    DrawWritesAfterLoss();
    if (draw_.holds_link) {
      AskSteadily(replicas_.front(), /*requests=*/32);
    } else if (const std::optional<NodeId> victim = DrawPhaseFaults(draw_)) {
      AskSteadily(*victim, /*requests=*/16);
    } else if (const std::optional<NodeId> laggard =
                   is_bulky_ ? std::nullopt : DrawLaggard(draw_)) {
      AskSteadily(*laggard, /*requests=*/64);
    } else if (const std::optional<NodeId> cut = DrawLateDuplicates(draw_)) {
      AskSteadily(*cut, /*requests=*/16);
    }
  }

 private:
  uint64_t Choose(Decision decision, uint64_t n, uint64_t occurrence = 0) {
    return draw_.Choose(decision, n, occurrence);
  }
  NodeId AnyReplica(Decision decision, uint64_t occurrence) {
    return replicas_[Choose(decision, replicas_.size(), occurrence)];
  }
  // Asks for more than the operations, which have the first numbers.
  void AskMore(Duration at, NodeId node, Command command) {
    draw_.Act(at, NextAsk(node, std::move(command)));
  }
  Ask NextAsk(NodeId node, Command command) {
    const uint64_t number = std::max<uint64_t>(operations_, 1'000) + ++more_;
    return {.node = node,
            .request = RequestId(number),
            .command = std::move(command)};
  }

  // Writes go round the nodes, so that `reader` has something to miss.
  void AskSteadily(NodeId reader, Duration requests) {
    const Duration step = draw_.active / requests;
    for (Duration i = 0; i < requests; ++i) {
      const std::string key = absl::StrCat("steady", i % (requests / 4));
      AskMore(i * step, replicas_[i % std::ssize(replicas_)],
              Write{{{.key = key, .value = absl::StrCat("s", i)}}});
      AskMore(i * step + step / 2, reader, Get{.key = key, .at_least = {}});
    }
  }

  void DrawOperations() {
    NodeId node = replicas_[0];
    Duration at = 0;
    for (uint64_t i = 0; i < operations_; ++i) {
      const bool is_first = i < replicas_.size();
      // Some come in one burst with the one before.
      if (is_first || Choose(Decision::kOperationBurst, 3, i) != 2) {
        const Duration end = is_first ? draw_.active / 2 : end_;
        at = draw_.TimeBelow(Decision::kOperationTime, i, end);
        node =
            is_first ? replicas_[i] : AnyReplica(Decision::kOperationNode, i);
      }
      draw_.Act(at, DrawOperation(node, i));
    }
  }

  Ask DrawOperation(NodeId node, uint64_t i) {
    Ask ask{.node = node, .request = RequestId(i + 1), .command = {}};
    if (clients_ != nullptr) {
      const uint64_t random = Choose(Decision::kCall, kCallsDrawn, i);
      ask.command = Call{clients_->draw(i + 1, random)};
      return ask;
    }
    const uint64_t kinds = i < replicas_.size() ? 8  // All of them writes.
                                                : 10;
    const uint64_t kind = Choose(Decision::kOperationKind, kinds, i);
    if (kind >= 8) {
      // Reads, mostly of what an earlier request wrote.
      ask.reads_write_of = RequestId(Choose(Decision::kReadToken, i + 1, i));
      if (kind == 8) {
        ask.command = Get{.key = Key(i, 0), .at_least = {}};
      } else if (writes_.has_value()) {
        ask.command = List{
            .prefix = "k", .start = Key(i, 0), .limit = 10, .at_least = {}};
      } else {
        ask.command = List{.prefix = are_nested_ ? Key(i, 0) : "k",
                           .start = "",
                           .at_least = {}};
      }
      return ask;
    }
    Write write;
    const uint64_t size = 1 + Choose(Decision::kOperationSize, 3, i);
    for (uint64_t m = 0; m < size; ++m) {
      const bool deletes = kind >= 6;
      // A TTL may wait for the clocks until the faults end, so a replica's first write has none.
      const bool may_expire = !deletes && i >= replicas_.size();
      write.mutations.push_back(
          {.kind = deletes ? MutationKind::kDelete : MutationKind::kPut,
           .key = Key(i, m),
           .value = deletes ? "" : Value(i, m),
           .expiry = may_expire ? DrawExpiry(i * 16 + m) : Expiry()});
    }
    ask.command = std::move(write);
    return ask;
  }

  // In one seed of eight half of the puts expire, where writes can say so.
  Expiry DrawExpiry(uint64_t occurrence) {
    static constexpr int64_t kMilliseconds[] = {1, 20, 100, 500, 3'000, 60'000};
    if (!some_expire_) return Expiry();
    const uint64_t answer = Choose(
        Decision::kKeyExpiry, 2 * std::size(kMilliseconds) + 1, occurrence);
    if (answer < std::size(kMilliseconds)) return Expiry();
    const uint64_t which = answer - std::size(kMilliseconds);
    if (which == std::size(kMilliseconds)) return {Expiry::Kind::kKeep, 0};
    return {Expiry::Kind::kIn, kMilliseconds[which]};
  }

  std::string Key(uint64_t operation, uint64_t mutation) {
    return KeyOf(
        Choose(Decision::kOperationKey, keys_, operation * 16 + mutation));
  }

  // In one seed of eight keys begin with other keys.
  std::string KeyOf(uint64_t number) const {
    static constexpr const char* kNested[] = {"k", "k0", "k00", "k1", "k000"};
    return are_nested_ ? kNested[number % std::size(kNested)]
                       : absl::StrCat("k", number);
  }

  // In one seed of eight some values are long.
  void DrawLongValues() {
    static constexpr uint64_t kSome[] = {100, 3'000};
    const uint64_t answer = Choose(Decision::kLongValues, 8 * std::size(kSome));
    const uint64_t none = 7 * std::size(kSome);
    if (answer >= none) longest_ = kSome[answer - none];
  }

  std::string Value(uint64_t operation, uint64_t mutation) {
    std::string value = absl::StrCat("v", operation, "-", mutation);
    if (longest_ == 0) return value;
    const uint64_t bytes =
        Choose(Decision::kLongValue, 2 * longest_, operation * 16 + mutation);
    if (bytes > longest_) value.append(bytes - longest_, 'v');
    return value;
  }

  // In a quarter of the seeds clients look more closely: at all times, so
  // before and after crashes, and page by page.
  void DrawMoreReads() {
    static constexpr uint64_t kSome[] = {4, 8, 12, 16};
    const uint64_t answer = Choose(Decision::kMoreReads, 4 * std::size(kSome));
    if (answer >= std::size(kSome)) return;
    for (uint64_t i = 0; i < kSome[answer]; ++i) {
      const std::string key = KeyOf(Choose(Decision::kMoreReadKey, keys_, i));
      const uint64_t kind = Choose(Decision::kMoreReadKind, 8, i);
      Command command = Get{.key = key, .at_least = {}};
      if (kind >= 4) {
        std::string start = kind < 6 ? "" : key;
        if (are_nested_ && kind == 7) start.push_back('\0');
        // From the first key or from a later one, up to three of them. Where keys
        // are nested, also what begins with one, and what comes next after it.
        command = List{.prefix = are_nested_ && kind < 6 ? key : "k",
                       .start = std::move(start),
                       .limit = 1 + static_cast<uint32_t>(kind % 3),
                       .at_least = {}};
      }
      AskMore(draw_.TimeBelow(Decision::kMoreReadTime, i, end_),
              AnyReplica(Decision::kMoreReadNode, i), std::move(command));
    }
  }

  // In one seed of 32 stores have a hundred keys more, in one of 512 some
  // thousands. Three writes bring them, each half of those of the one before,
  // and the last one takes its own away.
  void DrawBulk() {
    const uint64_t answer = Choose(Decision::kBulk, 512);
    const uint64_t size = answer == 511 ? 1'500 : answer >= 495 ? 60 : 0;
    if (size == 0) return;
    is_bulky_ = true;
    // With a sync for every few of thousands of keys, a snapshot would take as long
    // as the run.
    if (size > 1'000) {
      size_t& chunk = draw_.plan.config.snapshot_chunk_bytes;
      chunk = std::max<size_t>(chunk, 2'000);
    }
    for (uint64_t i = 0; i < 3; ++i) {
      Write write;
      for (uint64_t key = 0; key < size; ++key) {
        const bool deletes = i == 2;
        write.mutations.push_back(
            {.kind = deletes ? MutationKind::kDelete : MutationKind::kPut,
             .key = absl::StrFormat("b%05d", i * size / 2 + key),
             .value = deletes ? "" : absl::StrCat(i)});
      }
      AskForBulk(i, std::move(write));
    }
    AskForBulk(3, List{.prefix = "b", .start = "", .at_least = {}});
  }
  void AskForBulk(uint64_t i, Command command) {
    AskMore(draw_.TimeBelow(Decision::kBulkTime, i, end_),
            AnyReplica(Decision::kBulkNode, i), std::move(command));
  }

  // In one seed of 16 something is as large as it may be, or a little larger.
  // What is refused for that are reads, because all writes must succeed in the
  // end.
  void DrawLargest() {
    const uint64_t answer = Choose(Decision::kLargest, 4'096);
    if (answer < 4'096 - 256) return;
    AskMore(draw_.TimeBelow(Decision::kLargestTime, 0, end_),
            AnyReplica(Decision::kLargestNode, 0), Largest(4'095 - answer));
  }
  static Command Largest(uint64_t which) {
    static const std::string key(kKeyBytesMax, 'x');
    // The larger it is, the seldomer.
    if (which == 0) return Put("x", std::string(kValueBytesMax, 'x'));
    if (which < 32) return Put(key, "");
    List list{.prefix = "", .start = "", .at_least = {}};
    switch (which % 6) {
      case 0:
        return Get{.key = key, .at_least = {}};
      case 1:
        return Get{.key = key + "x", .at_least = {}};
      case 2:
        list.start = key + "x";
        return list;
      case 3:
        list.start = key + "xx";
        return list;
      case 4:
        list.limit = kListLimitMax + 1;
        return list;
      default:
        list.limit = 0;
        return list;
    }
  }
  static Write Put(std::string key, std::string value) {
    Write write;
    write.mutations.push_back({.kind = MutationKind::kPut,
                               .key = std::move(key),
                               .value = std::move(value)});
    return write;
  }

  // In half of the seeds, where the mode has them. They have keys of
  // their own, and in a few seeds those of all others. Numbers are in t0 and t1,
  // texts in t1 and t2, so that some increments fail. What may expire is in e0 and
  // e1.
  void DrawTransactions() {
    static constexpr uint64_t kSome[] = {8, 16, 24};
    const uint64_t answer = Choose(Decision::kTransactionCount, 24);
    if (answer < 4 * std::size(kSome)) return;
    transacts_anywhere_ = answer >= 22;
    for (uint64_t i = 0; i < kSome[answer % std::size(kSome)]; ++i) {
      const Duration at = draw_.TimeBelow(Decision::kTransactionTime, i, end_);
      const NodeId node = AnyReplica(Decision::kTransactionNode, i);
      const uint64_t kind = Choose(Decision::kTransactionKind, 16, i);
      const std::string number = TransactedKey(i, 0);
      const std::string text = TransactedKey(i, 1);
      const std::string expiring =
          absl::StrCat("e", Choose(Decision::kTransactionKey, 2, 4 * i + 2));
      if (kind == 0) {
        AskMore(at, node, Get{.key = number, .at_least = {}});
      } else if (kind <= 2) {
        AskMore(at, node, Get{.key = expiring, .at_least = {}});
      } else if (kind == 3) {
        AskMore(at, node, Put(text, absl::StrCat(i)));
      } else if (kind == 4) {
        AskMore(at, node, Put(expiring, absl::StrCat(i)));
      } else if (kind <= 6) {
        AskForGuarded(at, node, number, i);
      } else if (kind <= 9) {
        AskMore(at, node, {Transaction{{}, Expiring(kind, expiring, i)}});
      } else {
        AskMore(at, node, {Transaction{{}, Lasting(kind, number, text, i)}});
      }
    }
  }
  std::string TransactedKey(uint64_t i, uint64_t from) {
    const uint64_t key = Choose(Decision::kTransactionKey, 2, 4 * i + from);
    return transacts_anywhere_ ? KeyOf(key % keys_)
                               : absl::StrCat("t", from + key);
  }
  // Reads the key, and writes it a little later if it is still the same.
  void AskForGuarded(Duration at, NodeId node, const std::string& key,
                     uint64_t i) {
    AskMore(at, node, Get{.key = key, .at_least = {}});
    const RequestId read = std::get<Ask>(plan_.actions.back().body).request;
    AskMore(at + 10 * kMillisecond, node,
            Transaction{{{key, 0}},
                        {{.kind = OperationKind::kSet,
                          .key = key,
                          .value = absl::StrCat(i),
                          .returns_old = true}}});
    std::get<Ask>(plan_.actions.back().body).reads_write_of = read;
  }
  std::vector<Operation> Expiring(uint64_t kind, const std::string& key,
                                  uint64_t i) {
    static constexpr int64_t kMilliseconds[] = {20, 500, 100, 1, 3'000};
    const uint64_t answer =
        Choose(Decision::kTransactionExpiry, std::size(kMilliseconds), i);
    const Expiry expiry{Expiry::Kind::kIn, kMilliseconds[answer]};
    if (kind == 7) {
      return {{.kind = OperationKind::kExpire,
               .key = key,
               .condition = static_cast<OperationCondition>(i % 6),
               .expiry = expiry},
              {.kind = OperationKind::kGet, .key = key}};
    }
    if (kind == 8 && i % 4 == 0) {
      return {{.kind = OperationKind::kPersist, .key = key}};
    }
    return {{.kind = OperationKind::kSet,
             .key = key,
             .value = absl::StrCat(i),
             .expiry = expiry}};
  }
  static std::vector<Operation> Lasting(uint64_t kind,
                                        const std::string& number,
                                        const std::string& text, uint64_t i) {
    if (kind == 10) {
      return {{.kind = OperationKind::kSet,
               .key = text,
               .value = absl::StrCat(i),
               .condition = i % 2 == 0 ? OperationCondition::kIfAbsent
                                       : OperationCondition::kIfPresent}};
    }
    if (kind == 11) {
      return {{.kind = OperationKind::kAppend, .key = text, .value = "a"},
              {.kind = OperationKind::kSetRange,
               .key = text,
               .value = "b",
               .number = static_cast<int64_t>(i % 4)}};
    }
    if (kind == 12) {
      return {{.kind = OperationKind::kRename,
               .key = number,
               .value = text,
               .condition = i % 2 == 0 ? OperationCondition::kIfAbsent
                                       : OperationCondition::kAlways},
              {.kind = OperationKind::kDelete,
               .key = text,
               .returns_old = i % 3 == 0}};
    }
    return {{.kind = OperationKind::kIncrement, .key = number, .number = 1},
            {.kind = OperationKind::kGet, .key = text}};
  }

  // In a quarter of the seeds. Numbers in n0 and n1 expire amid all that adds to them,
  // appends to them or renames them. Those in f0 and f1 stay, unless all keys go.
  void DrawLapsing() {
    static constexpr int64_t kMilliseconds[] = {20, 5, 100, 1, 500};
    const uint64_t count = Choose(Decision::kLapsingCount, 64);
    if (count < 48) return;
    bool has_flushed = is_bulky_;
    for (uint64_t i = 0; i < count - 32; ++i) {
      const uint64_t kind = Choose(Decision::kLapsingKind, 20, i);
      const uint64_t keys = Choose(Decision::kLapsingKey, 4, i);
      const char* const prefix = kind < 16 ? "n" : "f";
      const std::string key = absl::StrCat(prefix, keys % 2);
      const std::string other = absl::StrCat(prefix, keys / 2);
      std::vector<Operation> operations;
      if (kind < 5) {
        const uint64_t expiry =
            Choose(Decision::kLapsingExpiry, std::size(kMilliseconds), i);
        operations = {{.kind = OperationKind::kSet,
                       .key = key,
                       .value = absl::StrCat(i),
                       .expiry = {Expiry::Kind::kIn, kMilliseconds[expiry]}}};
      } else if (kind < 7) {
        operations = {
            {.kind = OperationKind::kIncrement, .key = key, .number = 2}};
      } else if (kind < 9) {
        operations = {
            {.kind = OperationKind::kAppend, .key = key, .value = "1"}};
      } else if (kind < 12) {
        operations = {{.kind = OperationKind::kRename,
                       .key = key,
                       .value = other,
                       .condition = i % 2 == 0 ? OperationCondition::kIfAbsent
                                               : OperationCondition::kAlways}};
      } else if (kind < 14 || kind >= 18) {
        operations = {{.kind = OperationKind::kIncrementFloat,
                       .key = key,
                       .value = i % 2 == 0 ? "0.5" : "-1.25"}};
      } else if (kind == 15 && !std::exchange(has_flushed, true)) {
        operations = {{.kind = OperationKind::kFlush}};
      } else {
        operations = SetIfNoneIsThere(prefix, i);
      }
      // What is there after that, and for how long.
      if (operations[0].kind != OperationKind::kFlush) {
        operations.push_back({.kind = OperationKind::kGet, .key = key});
        operations.push_back({.kind = OperationKind::kGet, .key = other});
      }
      AskMore(draw_.TimeBelow(Decision::kLapsingTime, i, end_),
              AnyReplica(Decision::kLapsingNode, i),
              Transaction{{}, std::move(operations)});
    }
  }
  // As MSETNX does it: each key that is there skips all that follows.
  static std::vector<Operation> SetIfNoneIsThere(absl::string_view prefix,
                                                 uint64_t i) {
    std::vector<Operation> operations;
    for (int64_t key = 0; key < 2; ++key) {
      operations.push_back({.kind = OperationKind::kSkipIfThere,
                            .key = absl::StrCat(prefix, key),
                            .number = 3 - key});
    }
    for (int64_t key = 0; key < 2; ++key) {
      operations.push_back({.kind = OperationKind::kSet,
                            .key = absl::StrCat(prefix, key),
                            .value = absl::StrCat(i)});
    }
    return operations;
  }

  // In a quarter of the seeds clients of etcd's API come, too, and ask for a few keys. Some of
  // these are also touched by the commands of Redis.
  void DrawEtcd() {
    const uint64_t count = Choose(Decision::kEtcdCount, 64);
    // Each revision takes a copy of all keys.
    if (count < 48 || writes_.has_value() || plan_.load.interval != 0) return;
    uint64_t answers = 0;
    EtcdRequests requests([&](uint64_t n) {
      return Choose(Decision::kEtcdRequest, n, answers++);
    });
    const auto ask = [&](Duration at, NodeId node) {
      const uint64_t kind = Choose(Decision::kEtcdRequest, 8, answers++);
      if (kind == 0) return AskMore(at, node, OfRedis(requests, answers));
      Transaction transaction;
      transaction.operations.push_back(etcd::AsOperation(requests.Next()));
      // More than what a leader writes when leases are over (true_history.h).
      transaction.operations.push_back(
          {.kind = OperationKind::kLook, .key = requests.Key()});
      AskMore(at, node, std::move(transaction));
    };
    for (uint64_t i = 0; i < count - 36; ++i) {
      ask(draw_.TimeBelow(Decision::kEtcdTime, i, end_),
          AnyReplica(Decision::kEtcdNode, i));
    }
    // In a quarter of these seeds somebody comes back after so long that leases are over,
    // and that their leader has ended them.
    constexpr Duration kLate = 9 * kSecond;
    if (Choose(Decision::kEtcdLate, 4) != 3) return;
    for (uint64_t i = 0; i < 4; ++i) {
      ask(end_ + draw_.TimeBelow(Decision::kEtcdLate, i + 1, kLate),
          replicas_[0]);
    }
    ask(end_ + kLate, replicas_[0]);
  }
  Command OfRedis(EtcdRequests& requests, uint64_t i) {
    const std::string key = requests.Key();
    switch (i % 6) {
      case 0: {
        Write write = Put(key, absl::StrCat(i));
        write.mutations.push_back(
            {.kind = MutationKind::kDelete, .key = requests.Key()});
        return write;
      }
      case 1:
        return Put(key, absl::StrCat(i));
      case 2:
        return Get{.key = key, .at_least = {}};
      case 3:
        return Transaction{
            {}, {{.kind = OperationKind::kAppend, .key = key, .value = "1"}}};
      case 4:
        return Transaction{{},
                           {{.kind = OperationKind::kExpire,
                             .key = key,
                             .expiry = {Expiry::Kind::kIn, 100}}}};
      default:
        return Transaction{{},
                           {{.kind = OperationKind::kRename,
                             .key = key,
                             .value = requests.Key()}}};
    }
  }

  // In a quarter of the seeds, each node that lost its disk, or a part of that, is asked
  // to write as soon as it is back.
  void DrawWritesAfterLoss() {
    if (plan_.amnesiacs.empty() || Choose(Decision::kWritesAfterLoss, 4) < 3) {
      return;
    }
    std::vector<std::pair<Time, NodeId>> asked;
    for (size_t i = 0; i + 1 < plan_.actions.size(); ++i) {
      const LoseDisk* lost = std::get_if<LoseDisk>(&plan_.actions[i].body);
      if (lost == nullptr || lost->how == LoseDisk::How::kNewMachine) continue;
      // The next action starts it again.
      asked.emplace_back(plan_.actions[i + 1].when.at, lost->node);
    }
    constexpr uint64_t kWrites = 3;
    for (const auto& [back, node] : asked) {
      for (uint64_t i = 0; i < kWrites; ++i) {
        const uint64_t after = draw_.ChooseFor(Decision::kWriteAfterLossTime,
                                               node, 30 * kMillisecond, i);
        AskMore(back - Time(0) + static_cast<Duration>(after), node,
                Put(KeyOf(i % keys_), absl::StrCat("a", node.value(), "-", i)));
      }
    }
  }

  // In a quarter of the seeds, and in half of the quiet ones, half of the nodes are
  // cut off soon after they have begun to lead, for some election time-outs. Clients
  // read there from the first moment on, and write before and after the cut, there
  // and at another node.
  void DrawCutOffLeaders() {
    const uint64_t answer = Choose(Decision::kLeaderIsCutOff, 4);
    if (replicas_.size() < 2 || answer < (draw_.is_quiet ? 2u : 3u)) return;
    using UnderWay = Partition::UnderWay;
    static constexpr UnderWay kUnderWay[] = {
        UnderWay::kSwallowed, UnderWay::kPasses, UnderWay::kHeld};
    const Duration time_out = plan_.config.raft.election_timeout;
    for (const NodeId node : replicas_) {
      const Condition leads{
          .node = node, .what = Condition::What::kLeads, .instance = {}};
      const auto draw = [&](Decision decision, Duration end) {
        return static_cast<Duration>(
            draw_.ChooseFor(decision, node, static_cast<uint64_t>(end)));
      };
      const Duration at = draw(Decision::kLeaderCutTime, draw_.active / 4);
      const Duration length =
          2 * time_out + draw(Decision::kLeaderCutLength, 8 * time_out);
      const Duration how =
          draw(Decision::kLeaderCutHow, 4 * std::size(kUnderWay));
      if (how >= 2 * std::ssize(kUnderWay)) continue;
      const auto act = [&](Duration when, ActionBody body) {
        plan_.actions.push_back(
            {{.at = Time(when), .after = leads}, std::move(body)});
      };
      const auto read = [&](Duration when) {
        act(when, NextAsk(node, Get{.key = "k0", .at_least = {}}));
      };
      const auto write = [&](Duration when, NodeId where) {
        act(when, NextAsk(where, Put("k0", absl::StrCat("l", more_))));
      };
      read(0);
      write(at / 2, node);
      Partition partition{.side = NodeSet::Of(node),
                          .one_way = how % 2 == 1,
                          .under_way = kUnderWay[how / 2]};
      act(at, partition);
      partition.begins = false;
      act(at + length, partition);
      const NodeId other = replicas_[replicas_[0] == node ? 1 : 0];
      constexpr int kMoments = 8;
      for (int i = 1; i < kMoments; ++i) {
        write(at + i * length / kMoments, i == 1 ? node : other);
        read(at + i * length / kMoments);
      }
    }
  }

  // In one seed of eight, and in a quarter of the quiet ones, whoever begins to lead is
  // soon cut off, and as many others with it as leave the rest a majority. Clients write
  // on both sides. Then the next one leads, and the first one may lead again: behind
  // the tail of its log that the others have cut.
  void DrawLeadersInTurn() {
    const uint64_t answer = Choose(Decision::kLeadersInTurn, 8);
    const size_t nodes = replicas_.size();
    if (nodes < 3 || answer < (draw_.is_quiet ? 6u : 7u)) return;
    const Duration time_out = plan_.config.raft.election_timeout;
    for (size_t i = 0; i < nodes; ++i) {
      const NodeId node = replicas_[i];
      const Condition leads{
          .node = node, .what = Condition::What::kLeads, .instance = {}};
      const auto draw = [&](Decision decision, Duration end) {
        return static_cast<Duration>(
            draw_.ChooseFor(decision, node, static_cast<uint64_t>(end)));
      };
      const auto act = [&](Duration when, ActionBody body) {
        plan_.actions.push_back(
            {{.at = Time(when), .after = leads}, std::move(body)});
      };
      const Duration at = draw(Decision::kLeaderTurnTime, time_out);
      const Duration length =
          3 * time_out + draw(Decision::kLeaderTurnLength, 3 * time_out);
      Partition partition{.side = NodeSet::Of(node)};
      for (size_t k = 1; k < (nodes - 1) / 2; ++k) {
        partition.side.Insert(replicas_[(i + k) % nodes]);
      }
      act(at, partition);
      partition.begins = false;
      act(at + length, partition);
      const NodeId other = replicas_[(i + nodes - 1) % nodes];
      constexpr int kMoments = 6;
      for (int moment = 0; moment < kMoments; ++moment) {
        const Duration when = at + moment * length / kMoments;
        const auto put = [&] { return Put("k0", absl::StrCat("t", more_)); };
        act(when, NextAsk(moment < 3 ? node : other, put()));
      }
    }
  }

  // In one seed of 16 clients do not wait for a quiet moment after the healing.
  void DrawLoad() {
    static constexpr Duration kIntervals[] = {
        2 * kMillisecond, 4 * kMillisecond, 8 * kMillisecond};
    const uint64_t answer =
        Choose(Decision::kLoadInterval, 16 * std::size(kIntervals));
    const uint64_t none = 15 * std::size(kIntervals);
    if (answer < none || !AnswersPulls(plan_)) return;
    plan_.load = {
        .interval = kIntervals[answer - none],
        .at_least = draw_.OneOf(Decision::kLoadAtLeast,
                                {20 * kMillisecond, 100 * kMillisecond})};
    // With a real node's timers each reordered message costs a resend interval, so
    // more writes than that would queue up for ever.
    if (plan_.etcd_clients != 0)
      plan_.load.interval = plan_.config.resend_interval;
  }

  Drawer& draw_;
  Plan& plan_;
  const ClientModel* const clients_;  // Null where they write and read keys.
  const std::optional<uint64_t> writes_;
  std::vector<NodeId> replicas_;
  uint64_t operations_ = 0;
  uint64_t more_ = 0;
  uint64_t keys_ = 1;
  uint64_t longest_ = 0;  // Value; 0: none is long.
  bool transacts_anywhere_ = false;
  bool are_nested_ = false;
  bool is_bulky_ = false;
  bool some_expire_ = false;
  Duration end_ = 0;  // Of what is asked for by plan.
};

}  // namespace

void DrawRequests(Drawer& draw, const RunOptions& options) {
  RequestDrawer(&draw, options).Draw();
}

}  // namespace distdb::sim
