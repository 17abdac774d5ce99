#include "node/sim/redis_client.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "node/sim/state.h"
#include "sim/checkers/plain_transactions.h"

namespace distdb::node_sim {
namespace {

// Whether it tells of the node's state or of the user, and not of the command.
bool IsFailure(const RespValue& reply) {
  if (reply.type != RespType::kError)
    return std::ranges::any_of(reply.elements, IsFailure);
  return !absl::StartsWith(reply.text, "ERR ") ||
         absl::StrContains(reply.text, "is damaged") ||
         absl::StrContains(reply.text, "send AUTH first");
}

bool IsWithin(int64_t tolerance, const RespValue& a, const RespValue& b) {
  if (a.type != RespType::kInteger || b.type != RespType::kInteger)
    return a == b;
  return std::abs(a.integer - b.integer) <= tolerance;
}

}  // namespace

bool RedisClient::Expected::Fits(const RespValue& got) const {
  if (tolerances.empty()) return IsWithin(tolerance, got, reply);
  if (got.elements.size() != tolerances.size()) return false;
  for (size_t i = 0; i < tolerances.size(); ++i) {
    if (!IsWithin(tolerances[i], got.elements[i], reply.elements[i]))
      return false;
  }
  return true;
}

RedisClient::RedisClient(const Plan& plan, const Node& node, Dice dice,
                         Story* story)
    : plan_(plan),
      node_(node),
      dice_(dice),
      story_(*story),
      redis_(node.access),
      requests_(plan, dice.For("requests")) {
  TakeNewKeys();
}

void RedisClient::TakeNewKeys() {
  requests_.set_prefix(absl::StrCat("b", story_.NewNumber(), "/"));
  keys_.clear();
  transcript_ = {};
}

RedisClient::Expected RedisClient::Execute(const RedisRequest& request) {
  sim::PlainRevisions none;
  const std::vector<Result> results =
      sim::Transact({{}, request.operations}, /*version=*/1, WallMilliseconds(),
                    keys_, none)
          .results;
  return {request.reply(results),
          request.tolerance == nullptr ? 0 : request.tolerance(results)};
}

RedisClient::Expected RedisClient::ExecuteAll(
    const std::vector<RedisRequest>& requests) {
  Expected all{{.type = RespType::kArray}};
  for (const RedisRequest& request : requests) {
    Expected one = Execute(request);
    all.reply.elements.push_back(std::move(one.reply));
    all.tolerances.push_back(one.tolerance);
  }
  return all;
}

void RedisClient::Queue(RedisConnection::Words words, Expected expected) {
  queued_.push_back(std::move(words));
  expected_.push_back(std::move(expected));
}

void RedisClient::QueueTransaction(const std::vector<RedisRequest>& requests) {
  const Expected ok{SimpleReply("OK")};
  bool conflicts = false;
  if (plan_.has_log() && dice_.OneIn(2)) {
    const std::string first = requests_.Key();
    const std::string second = requests_.Key();
    Queue({"WATCH", first, second}, ok);
    if (dice_.OneIn(2)) {
      const std::string key = requests_.Key();
      keys_[key] = {.value = "1"};
      Queue({"SET", key, "1"}, ok);
      conflicts = key == first || key == second;
    }
    if (dice_.OneIn(4)) {
      Queue({"UNWATCH"}, ok);
      conflicts = false;
    }
  }
  Queue({"MULTI"}, ok);
  for (const RedisRequest& request : requests)
    Queue(request.words, {SimpleReply("QUEUED")});
  if (dice_.OneIn(8)) return Queue({"DISCARD"}, ok);
  Queue({"EXEC"}, conflicts ? Expected() : ExecuteAll(requests));
}

void RedisClient::QueueScript(const std::vector<RedisRequest>& requests) {
  // Each command follows the number of its words.
  constexpr char kScript[] =
      "local all, i = {}, 1 while ARGV[i] do "
      "all[#all + 1] = redis.pcall(unpack(ARGV, i + 1, i + ARGV[i])) "
      "i = i + ARGV[i] + 1 end return all";
  RedisConnection::Words words{"EVAL", kScript, "1", requests_.Key()};
  for (const RedisRequest& request : requests) {
    words.push_back(absl::StrCat(request.words.size()));
    words.insert(words.end(), request.words.begin(), request.words.end());
  }
  Queue(std::move(words), ExecuteAll(requests));
}

void RedisClient::QueueListing() {
  RespValue names{.type = RespType::kArray};
  RespValue page{.type = RespType::kArray, .elements = {IntegerReply(0)}};
  const std::string start = requests_.Key();
  const size_t limit = 1 + dice_.Below(3);
  for (const auto& [key, is] : keys_) {
    names.elements.push_back(BulkReply(key));
    if (page.elements.size() > 2 * limit) {
      page.elements[0].integer = 1;  // There are more.
    } else if (key >= start) {
      page.elements.insert(page.elements.end(),
                           {BulkReply(key), BulkReply(is.value)});
    }
  }
  if (dice_.OneIn(2)) return Queue({"KEYS", requests_.prefix() + "*"}, {names});
  Queue({"DISTDB.LIST", requests_.prefix(), start, absl::StrCat(limit)},
        {page});
}

absl::Status RedisClient::Step() {
  const bool is_transaction = dice_.OneIn(4);
  const bool reads = dice_.OneIn(2);
  std::vector<RedisRequest> requests;
  for (uint64_t left = 1 + dice_.Below(6); left > 0; --left) {
    // Without a log, a transaction either reads or writes.
    if (is_transaction && !plan_.has_log()) {
      requests.push_back(reads ? requests_.Read() : requests_.Write());
    } else {
      requests.push_back(requests_.Any());
    }
  }
  Property property = Property::kTrueReplies;
  if (is_transaction) {
    QueueTransaction(requests);
  } else if (plan_.has_log() && dice_.OneIn(4)) {
    QueueScript(requests);
  } else {
    for (const RedisRequest& request : requests)
      Queue(request.words, Execute(request));
    property = Property::kReadYourWrites;
  }
  if (dice_.OneIn(3)) QueueListing();
  return SendAndJudge(property);
}

absl::Status RedisClient::SendAndJudge(Property property) {
  const Time sent_at = host::Host::Current()->now();
  const auto sent = std::exchange(queued_, {});
  const auto expected = std::exchange(expected_, {});
  const host::Process* const process = node_.process;
  const size_t logged = process == nullptr ? 0 : process->output.size();
  const std::vector<RespValue> replies = redis_.CallAll(sent);
  // A watched key may have come and gone in what a state transfer has skipped.
  const bool may_abort = process != nullptr &&
                         process->output.find("caught up by state transfer",
                                              logged) != std::string::npos &&
                         std::ranges::any_of(sent, [](const auto& words) {
                           return words[0] == "WATCH";
                         });
  for (size_t i = 0; i < sent.size(); ++i) {
    const std::string exchange =
        absl::StrCat(Quoted(sent[i]), " -> ", Quoted(replies[i]));
    const bool has_failed = IsFailure(replies[i]);
    story_.TellOperation(transcript_.Add(sent_at, node_.name(), exchange),
                         has_failed);
    const bool is_aborted =
        may_abort && sent[i][0] == "EXEC" && replies[i].type == RespType::kNil;
    if (has_failed || is_aborted) {
      redis_.Close();  // It may be left in a transaction.
      TakeNewKeys();
      return absl::AbortedError(exchange);
    }
    const bool fits = expected[i].Fits(replies[i]) || plan_.may_forge_values();
    story_.Expect(
        property, fits,
        fits ? ""
             : absl::StrCat("a Redis reply is wrong", transcript_.Text(),
                            "\n  expected: ", Quoted(expected[i].reply)));
  }
  return absl::OkStatus();
}

}  // namespace distdb::node_sim
