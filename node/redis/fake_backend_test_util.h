// FakeBackend: a map that answers when the test says so. It carries out
// transactions as fake_transaction_test_util.h has it.

#ifndef DISTDB_NODE_REDIS_FAKE_BACKEND_TEST_UTIL_H_
#define DISTDB_NODE_REDIS_FAKE_BACKEND_TEST_UTIL_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "core/read/test_util.h"
#include "core/store/arrivals.h"
#include "gtest/gtest.h"
#include "node/api/backend.h"
#include "node/redis/fake_transaction_test_util.h"
#include "node/redis/server.h"

namespace distdb {

class FakeBackend : public Backend, private FakeStatus {
 public:
  struct Pending {
    ClientId client;
    RequestId request;
    Command command;
  };

  FakeBackend() { format_ = kFirstEntryFormat; }

  void Execute(ClientId client, RequestId request, Command command,
               const User* /*user*/) override {
    EXPECT_FALSE(answering_) << "the backend is called from the loop only";
    const Get* const get = std::get_if<Get>(&command);
    const List* const list = std::get_if<List>(&command);
    if (get != nullptr || list != nullptr) {
      barriers += (get != nullptr ? get->stale : list->stale) ? 0 : 1;
      reads_while_paused += is_paused ? 1 : 0;
    }
    pending.push_back({client, request, std::move(command)});
    pending_max = std::max(pending_max, pending.size());
  }
  void PauseApplying(bool pauses_now) override {
    EXPECT_FALSE(answering_) << "the backend is called from the loop only";
    EXPECT_NE(std::exchange(is_paused, pauses_now), pauses_now);
    pauses += pauses_now ? 1 : 0;
  }
  uint64_t StateTransfers() const override { return state_transfers; }
  Duration RequestTimeout() const override { return request_timeout; }
  void Abandon(ClientId /*client*/, Duration waited) override {
    abandons_after = std::min(abandons_after, waited);
  }
  void AppendValuesOf(const Command& command,
                      std::vector<Value>&) const override {
    if (!notes_prefetches) return;
    const Get* const get = std::get_if<Get>(&command);
    if (get == nullptr) return;
    prefetched_keys.push_back(get->key);
    for (const std::string& key : get->more_keys)
      prefetched_keys.push_back(key);
  }
  const ReplicaStatus& replica() const override { return *this; }
  bool IsBacklogged() const override { return is_backlogged; }
  bool HasLog() const override { return transacts; }
  Arrivals* arrivals() override { return &key_arrivals; }
  size_t KeyCount() const override { return map.size(); }
  std::string Info(const std::string& section) const override {
    return "# Section " + section + "\n";
  }
  std::string Nodes() const override { return "node-1\n"; }
  std::string Status(bool) const override { return "well\n"; }
  std::string StatusJson(bool) const override { return "{}\n"; }
  absl::StatusOr<BackupPage> Backup(const StoreView& /*view*/, uint64_t session,
                                    BackupDetail /*detail*/) override {
    if (session > 1) return absl::NotFoundError("no such backup");
    return BackupPage{.session = 1,
                      .last = session == 1,
                      .bytes = "page",
                      .cluster_id = 18446744073709551615u,
                      .node = NodeId(2)};
  }

  // Answers all that is pending.
  void AnswerAll(RespServer& server) {
    while (!pending.empty()) AnswerOne(server);
  }
  void AnswerOne(RespServer& server) {
    Pending next = std::move(pending.front());
    pending.pop_front();
    answering_ = true;
    server.OnReply(Apply(std::move(next)));
    answering_ = false;
  }

  std::deque<Pending> pending;
  size_t pending_max = 0;
  size_t barriers = 0;
  bool is_paused = false;
  size_t pauses = 0;
  size_t reads_while_paused = 0;
  uint64_t state_transfers = 0;
  Duration request_timeout = 5 * kSecond;
  Duration abandons_after = kNever.value();
  bool notes_prefetches = false;
  mutable std::vector<std::string> prefetched_keys;
  bool is_backlogged = false;
  std::map<std::string, std::string> map;
  absl::Status status;  // Of every reply.
  // As in mode raft; to be set before the server starts.
  bool transacts = false;
  Arrivals key_arrivals;
  FakeTransactions transactions{&map, &key_arrivals};

 private:
  Reply Apply(Pending next) {
    Reply reply;
    reply.client = next.client;
    reply.request = next.request;
    reply.status = status;
    if (!status.ok()) return reply;
    if (auto* write = std::get_if<Write>(&next.command)) {
      reply.token = Dot{NodeId(2), ++seq_};
      for (Mutation& mutation : write->mutations) {
        const int64_t expiry = transactions.ExpiryOf(mutation.key);
        const bool existed = map.erase(mutation.key) > 0;
        transactions.Touch(mutation.key);
        transactions.Expire(mutation.key, mutation.expiry, expiry);
        reply.existed += existed ? 1 : 0;
        reply.which_existed.push_back(existed);
        if (mutation.kind == MutationKind::kPut) {
          if (!existed) key_arrivals.Note(mutation.key);
          map[mutation.key] = std::move(mutation.value);
        }
      }
    } else if (auto* get = std::get_if<Get>(&next.command)) {
      get->AnyKey([&](const std::string& key) {
        const auto found = map.find(key);
        if (!get->more_keys.empty())
          reply.which_existed.push_back(found != map.end());
        if (found == map.end()) return false;
        reply.entries.push_back({found->first, get->part.Of(found->second)});
        reply.value_bytes = found->second.size();
        reply.version = transactions.VersionOf(key);
        reply.left = reply.expires_at_ms = transactions.ExpiryOf(key);
        return false;
      });
    } else if (auto* all = std::get_if<Transaction>(&next.command)) {
      EXPECT_TRUE(transacts);
      reply.token = Dot{NodeId(2), ++seq_};
      reply.executed = transactions.Execute(*all, reply.results);
    } else if (auto* list = std::get_if<List>(&next.command)) {
      auto at = map.lower_bound(std::max(list->prefix, list->start));
      for (; at != map.end() && absl::StartsWith(at->first, list->prefix);
           ++at) {
        reply.more = reply.entries.size() == list->limit;
        if (reply.more) break;
        reply.entries.push_back({at->first, at->second});
      }
    }
    return reply;
  }

  Seq seq_;
  bool answering_ = false;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_FAKE_BACKEND_TEST_UTIL_H_
