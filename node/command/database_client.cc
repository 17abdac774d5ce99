#include "node/command/database_client.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/store/restore_state.h"
#include "net/event_loop.h"
#include "net/resp/client.h"
#include "net/socket.h"
#include "net/tls/client_port.h"
#include "node/redis/subscriptions.h"

namespace distdb {
namespace {

constexpr Duration kConnectTimeout = 3 * kSecond;
constexpr Duration kSignInTimeout = 5 * kSecond;
constexpr uint32_t kPageKeys = 1000;

absl::Status Unexpected(const RespValue& value) {
  return absl::DataLossError(absl::StrCat("unexpected response of type ",
                                          static_cast<int>(value.type),
                                          "; is this a distdb node?"));
}

absl::StatusOr<DatabaseClient::BackupPage> AsBackupPage(
    absl::StatusOr<RespValue> answer) {
  if (!answer.ok()) return answer.status();
  std::vector<RespValue>& parts = answer->elements;
  DatabaseClient::BackupPage page;
  if (parts.size() < 5 || !absl::SimpleAtoi(parts[3].text, &page.cluster_id)) {
    return Unexpected(*answer);
  }
  page.session = static_cast<uint64_t>(parts[0].integer);
  page.last = parts[1].integer == 1;
  page.bytes = std::move(parts[2].text);
  page.node = static_cast<uint32_t>(parts[4].integer);
  for (size_t i = 5; i < parts.size(); ++i)
    page.skipped.push_back(std::move(parts[i].text));
  return page;
}

// Of the errors that are answers, those after which nothing has changed (node/redis/server.h)
// and another node may do better.
constexpr absl::string_view kNothingWasDone[] = {"LOADING", "TRYAGAIN",
                                                 "UNAVAILABLE"};

// Far more than a status or a listing. A Byzantine node must not fill the command's memory.
constexpr size_t kOtherNodeReplyMax = 2 << 20;

// In the refusal of a backup.
constexpr absl::string_view kLacksData = "this node is still catching up";

bool DidNothing(const absl::Status& status) {
  // A restore holds up all nodes alike.
  return absl::IsAborted(status) && !IsRestoreInProgress(status) &&
         std::any_of(std::begin(kNothingWasDone), std::end(kNothingWasDone),
                     [&](absl::string_view word) {
                       return absl::StartsWith(status.message(), word);
                     });
}

// Whether it is this node that fails, and not what was asked.
bool HasFailed(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) ||
         DidNothing(status) ||
         (absl::IsAborted(status) &&
          absl::StartsWith(status.message(), "TIMEOUT"));
}

using Answers = absl::StatusOr<std::vector<RespValue>>;

// The first error that is an answer becomes Aborted.
Answers WithoutErrors(Answers answers) {
  if (!answers.ok()) return answers;
  for (const RespValue& answer : *answers) {
    if (answer.type != RespType::kError) continue;
    const bool is_stranger = absl::StartsWith(answer.text, "NOAUTH");
    return absl::AbortedError(absl::StrCat(
        answer.text,
        is_stranger
            ? " Pass --password_file or set DISTDB_PASSWORD, and pass --user. "
              "A client certificate needs a user named after its CN."
            : ""));
  }
  return answers;
}

Answers AskOnce(RespClient& client, const DatabaseClient::Requests& requests,
                Duration timeout) {
  return WithoutErrors(client.CallAll(requests, timeout));
}

DatabaseClient::Requests InTransaction(DatabaseClient::Requests requests,
                                       uint64_t restore_id) {
  DatabaseClient::Requests opening{{"MULTI"}};
  if (restore_id != 0)
    opening.push_back({"DISTDB.RESTORE", "CONTINUE", absl::StrCat(restore_id)});
  requests.insert(requests.begin(), opening.begin(), opening.end());
  requests.push_back({"EXEC"});
  return requests;
}

// A command of a transaction may fail although EXEC succeeds.
absl::Status StatusOfWrite(const DatabaseClient::Requests& requests,
                           const Answers& answers) {
  if (!answers.ok() || requests.back().front() != "EXEC")
    return answers.status();
  if (answers->back().elements.size() != requests.size() - 2)
    return Unexpected(answers->back());
  for (const RespValue& answer : answers->back().elements) {
    if (answer.type == RespType::kError) return absl::AbortedError(answer.text);
  }
  return absl::OkStatus();
}

// Connects, and signs in. A node that hangs takes connections, too: where there are others,
// it has to answer something.
absl::StatusOr<RespClient> Enter(const DatabaseClient::Access& access,
                                 const Endpoint& node) {
  absl::StatusOr<RespClient> client = RespClient::Connect(
      node, std::min(kConnectTimeout, access.wait_max), access.tls);
  if (!client.ok()) return client;
  client->LimitReplies(access.reply_bytes_max);
  const bool has_others = access.nodes.size() > 1;
  if (!access.password.empty()) {
    const absl::Status signed_in =
        AskOnce(*client, {{"AUTH", access.user, access.password}},
                std::min(has_others ? kSignInTimeout : access.call_timeout,
                         access.wait_max))
            .status();
    if (!signed_in.ok()) return signed_in;
  } else if (has_others) {
    const absl::StatusOr<RespValue> answer =
        client->Call({"PING"}, kConnectTimeout);
    if (!answer.ok()) return answer.status();
    // The node closes the connection after this error.
    if (absl::StartsWith(answer->text, kNoCertificateError))
      return absl::AbortedError(answer->text);
  }
  return client;
}

}  // namespace

absl::StatusOr<DatabaseClient> DatabaseClient::Connect(Access access) {
  const size_t count = access.nodes.size();
  return ConnectFrom(std::move(access), 0, count);
}

absl::StatusOr<DatabaseClient> DatabaseClient::ConnectFrom(Access access,
                                                           size_t begin,
                                                           size_t count) {
  absl::Status why;
  for (size_t i = 0; i < count; ++i) {
    const size_t at = (begin + i) % access.nodes.size();
    absl::StatusOr<RespClient> client = Enter(access, access.nodes[at]);
    if (client.ok()) {
      return DatabaseClient(std::move(access), at, *std::move(client));
    }
    why = client.status();
    // InvalidArgument: its name is not known.
    if (!HasFailed(why) && !absl::IsInvalidArgument(why)) return why;
  }
  if (count == 1) return why;
  return absl::Status(
      why.code(),
      absl::StrCat("none of ", count,
                   " nodes is available; last error: ", why.message()));
}

absl::StatusOr<std::string> DatabaseClient::Put(
    const std::string& key, const std::string& value,
    absl::optional<int64_t> expires_in_ms) {
  std::vector<std::string> words{"DISTDB.PUT", key, value};
  if (expires_in_ms.has_value()) {
    words.insert(words.end(), {"PX", absl::StrCat(*expires_in_ms)});
  }
  absl::StatusOr<RespValue> answer =
      Call(std::move(words), Repeat::kIfNothingWasDone);
  if (!answer.ok()) return answer.status();
  return std::move(answer->text);
}

absl::StatusOr<DatabaseClient::Deleted> DatabaseClient::Delete(
    const std::string& key) {
  const absl::StatusOr<RespValue> answer =
      Call({"DISTDB.DELETE", key}, Repeat::kIfNothingWasDone);
  if (!answer.ok()) return answer.status();
  if (answer->elements.size() != 2) return Unexpected(*answer);
  return Deleted{answer->elements[0].text, answer->elements[1].integer == 1};
}

void DatabaseClient::Freshness::AddTo(std::vector<std::string>& words) const {
  if (!at_least.empty()) words.insert(words.end(), {"AT_LEAST", at_least});
  if (stale) words.push_back("STALE");
}

absl::StatusOr<absl::optional<std::string>> DatabaseClient::Get(
    const std::string& key, const Freshness& freshness) {
  std::vector<std::string> words{"DISTDB.GET", key};
  freshness.AddTo(words);
  absl::StatusOr<RespValue> answer = Call(std::move(words));
  if (!answer.ok()) return answer.status();
  if (answer->type == RespType::kNil) return absl::optional<std::string>();
  return absl::optional<std::string>(std::move(answer->text));
}

absl::StatusOr<std::vector<KeyValue>> DatabaseClient::List(
    const std::string& prefix, const Freshness& freshness) {
  std::vector<KeyValue> entries;
  for (;;) {
    const absl::StatusOr<bool> more =
        ListPage(prefix, freshness, absl::StrCat(kPageKeys), entries);
    if (!more.ok()) return more.status();
    if (!*more) return entries;
  }
}

absl::StatusOr<std::vector<KeyValue>> DatabaseClient::ListAtOnce(
    const std::string& prefix, const Freshness& freshness) {
  std::vector<KeyValue> entries;
  // Unlike a long read, a short page delays no write.
  absl::StatusOr<bool> more =
      ListPage(prefix, freshness, absl::StrCat(kPageKeys), entries);
  if (!more.ok()) return more.status();
  if (!*more) return entries;
  entries.clear();
  more = ListPage(prefix, freshness, "ALL", entries);
  if (more.ok() && !*more) return entries;
  return absl::OutOfRangeError(more.ok() ? "it exceeds the limit of a reply"
                                         : more.status().message());
}

absl::StatusOr<DatabaseClient::BackupPage> DatabaseClient::BeginAtNodeWithData(
    const std::vector<std::string>& words) {
  absl::Status barrier;
  for (size_t left = access_.nodes.size();; --left) {
    // A linearizable read makes a lagging node apply all acknowledged writes. Once it has failed
    // at every node, it is not tried again.
    if (!HasFailed(barrier))
      barrier = CallIdempotent({"DISTDB.GET", kRestoreMarkerKey}).status();
    // A node without a grant serves no key.
    if (absl::StartsWith(barrier.message(), "NOPERM")) {
      const absl::Status keyless =
          CallIdempotent({"DISTDB.BACKUP", "0", "BARRIER"}).status();
      // Release beb9458 has no BARRIER.
      if (!absl::StartsWith(keyless.message(), "ERR syntax error"))
        barrier = keyless;
    }
    if (HasFailed(barrier)) Reconnect();
    absl::StatusOr<RespValue> answer = Call(words, Repeat::kNowhere);
    const bool is_unable =
        HasFailed(answer.status()) ||
        absl::StrContains(answer.status().message(), kLacksData);
    if (is_unable && left > 1 && TurnToNext()) continue;
    absl::StatusOr<BackupPage> page = AsBackupPage(std::move(answer));
    if (page.ok()) page->barrier = barrier;
    return page;
  }
}

absl::StatusOr<DatabaseClient::BackupPage> DatabaseClient::BeginBackup() {
  return BeginAtNodeWithData({"DISTDB.BACKUP", "0", "USERS"});
}

absl::StatusOr<DatabaseClient::BackupPage> DatabaseClient::BeginExport() {
  return BeginAtNodeWithData({"DISTDB.BACKUP", "0", "EXPORT"});
}

absl::StatusOr<DatabaseClient::BackupPage> DatabaseClient::BeginBackupOfIntact(
    bool exports) {
  return BeginAtNodeWithData(
      {"DISTDB.BACKUP", "0", exports ? "EXPORT" : "USERS", "SKIPDAMAGED"});
}

absl::StatusOr<DatabaseClient::BackupPage> DatabaseClient::NextBackupPage(
    uint64_t session) {
  return AsBackupPage(
      Call({"DISTDB.BACKUP", absl::StrCat(session)}, Repeat::kNowhere));
}

std::string DatabaseClient::BackupSignature(uint64_t session) {
  const absl::StatusOr<RespValue> answer = Call(
      {"DISTDB.BACKUP", absl::StrCat(session), "SIGNATURE"}, Repeat::kNowhere);
  return answer.ok() ? answer->text : "";
}

absl::StatusOr<std::string> DatabaseClient::Retention(
    std::vector<std::string> words) {
  words.insert(words.begin(), "DISTDB.RETENTION");
  const auto answer = Call(std::move(words));
  if (!answer.ok()) return answer.status();
  return answer->text;
}

DatabaseClient::Requests DatabaseClient::RestoreRequests(
    std::vector<std::string> words, uint64_t restore_id,
    const Expiries& expiries) {
  words.insert(words.begin(), "DISTDB.RESTORE");
  Requests requests;
  requests.push_back(std::move(words));
  if (restore_id == 0 && expiries.empty()) return requests;
  for (const auto& [key, unix_ms] : expiries)
    requests.push_back({"PEXPIREAT", key, absl::StrCat(unix_ms)});
  return InTransaction(std::move(requests), restore_id);
}

DatabaseClient::Requests DatabaseClient::WriteRequests(
    std::vector<Mutation> mutations, uint64_t restore_id) {
  Requests requests;
  if (mutations.front().expiry.kind == Expiry::Kind::kAt) {
    for (Mutation& put : mutations) {
      requests.push_back({"SET", std::move(put.key), std::move(put.value),
                          "PXAT", absl::StrCat(put.expiry.milliseconds)});
    }
  } else {
    const bool puts = mutations.front().kind == MutationKind::kPut;
    std::vector<std::string>& words = requests.emplace_back();
    words.push_back(puts ? "MSET" : "DEL");
    for (Mutation& mutation : mutations) {
      words.push_back(std::move(mutation.key));
      if (puts) words.push_back(std::move(mutation.value));
    }
  }
  if (restore_id == 0) return requests;
  return InTransaction(std::move(requests), restore_id);
}

absl::Status DatabaseClient::WriteAll(const Requests& requests) {
  return StatusOfWrite(requests, CallAll(requests, Repeat::kAlways));
}

absl::Status DatabaseClient::Send(const Requests& requests) {
  return client_.Send(requests, EventLoop::ReadClock() + CallTimeout());
}

absl::Status DatabaseClient::Receive(const Requests& requests) {
  return StatusOfWrite(
      requests, WithoutErrors(client_.Receive(
                    requests.size(), EventLoop::ReadClock() + CallTimeout())));
}

Duration DatabaseClient::CallTimeout() const {
  return std::min(access_.call_timeout, access_.wait_max);
}

absl::Status DatabaseClient::CheckPermission(std::vector<std::string> words) {
  // The permission is checked before the syntax.
  const absl::Status status = Call(std::move(words)).status();
  return absl::StartsWith(status.message(), "ERR ") ? absl::OkStatus() : status;
}

absl::StatusOr<int64_t> DatabaseClient::KeyCount() {
  const absl::Status read = Call({"DISTDB.GET", kRestoreMarkerKey}).status();
  if (!read.ok() && !absl::StartsWith(read.message(), "NOPERM")) return read;
  const absl::StatusOr<RespValue> answer = Call({"DBSIZE"});
  if (!answer.ok()) return answer.status();
  return answer->integer;
}

absl::StatusOr<std::string> DatabaseClient::Members(
    std::vector<std::string> words) {
  words.insert(words.begin(), "DISTDB.MEMBERS");
  absl::StatusOr<RespValue> answer = Call(std::move(words));
  if (!absl::IsAborted(answer.status())) {
    if (!answer.ok()) return answer.status();
    return std::move(answer->text);
  }
  // Only the first word tells what may pass.
  absl::string_view why = answer.status().message();
  if (absl::ConsumePrefix(&why, "UNAVAILABLE ")) {
    return absl::UnavailableError(why);
  }
  absl::ConsumePrefix(&why, "ERR ");
  return absl::FailedPreconditionError(why);
}

absl::StatusOr<RespValue> DatabaseClient::CallIdempotent(
    const std::vector<std::string>& words) {
  absl::StatusOr<RespValue> answer = Call(words);
  const absl::Time deadline =
      absl::Now() + absl::Milliseconds(access_.call_timeout / kMillisecond);
  while (HasFailed(answer.status()) && absl::Now() < deadline) {
    absl::SleepFor(absl::Milliseconds(200));
    // On the old connection a late reply could be taken for that of another request.
    absl::StatusOr<DatabaseClient> next =
        ConnectFrom(access_, at_ + 1, access_.nodes.size());
    if (!next.ok()) continue;
    *this = *std::move(next);
    answer = Call(words);
  }
  return answer;
}

void DatabaseClient::AddNode(const Endpoint& node) {
  std::vector<Endpoint>& nodes = access_.nodes;
  if (std::find(nodes.begin(), nodes.end(), node) == nodes.end())
    nodes.push_back(node);
}

std::vector<Endpoint> DatabaseClient::OtherNodes() const {
  std::vector<Endpoint> others = access_.nodes;
  std::erase(others, access_.nodes[at_]);
  return others;
}

void DatabaseClient::TurnTo(const Endpoint& node) {
  const std::vector<Endpoint>& nodes = access_.nodes;
  const auto at = std::find(nodes.begin(), nodes.end(), node) - nodes.begin();
  absl::StatusOr<DatabaseClient> next =
      ConnectFrom(access_, static_cast<size_t>(at), 1);
  if (next.ok()) *this = *std::move(next);
}

bool DatabaseClient::TurnToNext() {
  for (size_t i = 1; i < access_.nodes.size(); ++i) {
    absl::StatusOr<DatabaseClient> next = ConnectFrom(access_, at_ + i, 1);
    if (!next.ok()) continue;
    *this = *std::move(next);
    return true;
  }
  return false;
}

DatabaseClient::Access DatabaseClient::Access::ToOne(const Endpoint& node,
                                                     Duration wait) const {
  Access access = *this;
  access.wait_max = wait;
  access.reply_bytes_max = kOtherNodeReplyMax;
  access.nodes = {node};
  return access;
}

absl::StatusOr<DatabaseClient> DatabaseClient::ConnectTo(
    const Endpoint& node, Duration wait_max) const {
  return Connect(access_.ToOne(node, wait_max));
}

absl::Status DatabaseClient::Watch(
    const std::string& prefix, absl::FunctionRef<void()> on_start,
    absl::FunctionRef<bool(const std::string&,
                           const absl::optional<std::string>&)>
        on_change) {
  constexpr absl::string_view kChannel = "__keyspace@0__:";
  constexpr Duration kSilenceMax = 5 * kSecond;
  // A subscription says nothing of permissions, or of a node that has lost its peers.
  absl::Status status = Get(prefix, {}).status();
  if (!status.ok()) return status;
  access_.nodes = {access_.nodes[at_]};
  at_ = 0;
  absl::StatusOr<RespClient> events = Enter(access_, access_.nodes[0]);
  if (!events.ok()) return events.status();
  const std::string pattern = absl::StrCat(
      kChannel,
      absl::StrReplaceAll(
          prefix, {{"\\", "\\\\"}, {"*", "\\*"}, {"?", "\\?"}, {"[", "\\["}}),
      "*");
  status =
      AskOnce(*events, {{"SUBSCRIBE", kFlushChannel}, {"PSUBSCRIBE", pattern}},
              CallTimeout())
          .status();
  if (status.ok()) on_start();
  while (status.ok()) {
    const Answers event =
        events->Receive(1, EventLoop::ReadClock() + kSilenceMax);
    if (absl::IsDeadlineExceeded(event.status())) {
      status = Get(prefix, {}).status();
      continue;
    }
    if (!event.ok()) return event.status();
    const std::vector<RespValue>& parts = event->front().elements;
    if (parts.size() == 3 && parts[1].text == kFlushChannel)
      return absl::AbortedError("a client has deleted all keys with FLUSHALL");
    // "pmessage", the pattern, the channel and the event.
    if (parts.size() != 4) return Unexpected(event->front());
    const std::string key(absl::StripPrefix(parts[2].text, kChannel));
    absl::StatusOr<absl::optional<std::string>> value =
        absl::optional<std::string>();
    if (parts[3].text == "set") {
      value = Get(key, {.stale = true});
      if (value.ok() && !value->has_value()) continue;  // Its deletion follows.
    }
    status = value.status();
    if (status.ok() && !on_change(key, *value)) break;
  }
  return status;
}

absl::StatusOr<std::string> DatabaseClient::Proof(NodeId member) {
  absl::StatusOr<RespValue> answer =
      Call({"DISTDB.STATUS", "PROOF", absl::StrCat(member.value() + 1)});
  if (!answer.ok()) return answer.status();
  return std::move(answer->text);
}

void DatabaseClient::Reconnect() {
  absl::StatusOr<DatabaseClient> next =
      ConnectFrom(access_, at_, access_.nodes.size());
  if (next.ok()) *this = *std::move(next);
}

absl::StatusOr<std::string> DatabaseClient::Nodes() {
  absl::StatusOr<RespValue> answer = Call({"DISTDB.NODES"});
  if (!answer.ok()) return answer.status();
  return std::move(answer->text);
}

absl::StatusOr<std::string> DatabaseClient::Status() {
  absl::StatusOr<RespValue> answer = Call({"DISTDB.STATUS"});
  if (!answer.ok()) return answer.status();
  return std::move(answer->text);
}

absl::StatusOr<std::string> DatabaseClient::StatusJson() {
  absl::StatusOr<RespValue> answer = Call({"DISTDB.STATUS", "JSON"});
  if (!answer.ok()) return answer.status();
  return std::move(answer->text);
}

absl::StatusOr<RespValue> DatabaseClient::Call(std::vector<std::string> words,
                                               Repeat repeat) {
  absl::StatusOr<std::vector<RespValue>> answers =
      CallAll({std::move(words)}, repeat);
  if (!answers.ok()) return answers.status();
  return std::move(answers->front());
}

absl::StatusOr<std::vector<RespValue>> DatabaseClient::CallAll(
    const Requests& requests, Repeat repeat) {
  const size_t others = access_.nodes.size() - 1;
  for (size_t asked = 0;; ++asked) {
    absl::StatusOr<std::vector<RespValue>> answers =
        AskOnce(client_, requests, CallTimeout());
    if (answers.ok() || !HasFailed(answers.status())) return answers;
    if (repeat == Repeat::kIfNothingWasDone && !DidNothing(answers.status())) {
      return absl::Status(
          answers.status().code(),
          absl::StrCat(
              answers.status().message(), "; the write may have been applied",
              others == 0 ? "" : ", so it was not retried on another node"));
    }
    if (repeat == Repeat::kNowhere || asked == others) return answers;
    absl::StatusOr<DatabaseClient> next =
        ConnectFrom(access_, at_ + 1, others - asked);
    if (!next.ok()) return answers;
    *this = *std::move(next);
  }
}

absl::StatusOr<bool> DatabaseClient::ListPage(const std::string& prefix,
                                              const Freshness& freshness,
                                              std::string limit,
                                              std::vector<KeyValue>& entries) {
  // The smallest key after the last one has a zero byte more.
  const std::string start =
      entries.empty() ? "" : entries.back().key + std::string(1, '\0');
  std::vector<std::string> words{"DISTDB.LIST", prefix, start,
                                 std::move(limit)};
  freshness.AddTo(words);
  absl::StatusOr<RespValue> answer = Call(std::move(words));
  if (!answer.ok()) return answer.status();
  std::vector<RespValue>& parts = answer->elements;
  if (parts.size() % 2 != 1) return Unexpected(*answer);
  for (size_t i = 1; i < parts.size(); i += 2) {
    entries.push_back({std::move(parts[i].text), std::move(parts[i + 1].text)});
  }
  // A page without keys ends the list, whatever it says: the loop is bounded.
  return parts[0].integer == 1 && parts.size() > 1;
}

absl::string_view ValueInStatus(absl::string_view status,
                                absl::string_view name) {
  for (absl::string_view line : absl::StrSplit(status, '\n')) {
    if (absl::ConsumePrefix(&line, name) && absl::ConsumePrefix(&line, ": ")) {
      return line;
    }
  }
  return absl::string_view();
}

}  // namespace distdb
