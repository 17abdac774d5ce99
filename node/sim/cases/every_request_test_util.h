// A valid request for every Redis command and etcd method, and a client that classifies replies.
//
// The requests come from the product's tables, so a new command is included without a change here.
// It needs a row below only if the default arguments do not suit it.

#ifndef DISTDB_NODE_SIM_CASES_EVERY_REQUEST_TEST_UTIL_H_
#define DISTDB_NODE_SIM_CASES_EVERY_REQUEST_TEST_UTIL_H_

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>
#include <poll.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/http/grpc_test_client.h"
#include "net/resp/client.h"
#include "net/socket.h"
#include "net/stream.h"
#include "node/etcd/json.h"
#include "node/etcd/methods.h"
#include "node/redis/commands/commands.h"
#include "node/testing/http_client.h"

namespace distdb::every_request {

struct Sample {
  std::string command() const { return name.substr(0, name.find('/')); }
  bool is_etcd() const { return absl::ascii_isupper(name[0]); }

  // The command or method. A further request of the same one has a suffix, as in "Range/stale".
  std::string name;
  // Redis commands with "; " between them, or an etcd request in protobuf's text format.
  std::string text;
  // A part of the error with which a healthy node answers. That reply counts as OK.
  std::string usual_error;
};

// These assume the keys k and n, lease 7, user u with role r, and an election e that lease 7 won
// at revision $rev. Node $leader leads.
inline std::vector<Sample> RedisSamples() {
  const std::string script = "return(redis.call('get',KEYS[1]))";
  const std::string load = "script load " + script;
  const std::string sha = "c77382aa965ed715a9230ae8a1d2409e254c2b00";
  return {{"acl", "acl whoami"},
          {"auth", "auth root secret", "WRONGPASS"},
          {"client", "client list"},
          {"config", "config get maxmemory"},
          {"decr", "decr n"},
          {"decrby", "decrby n 1"},
          {"discard", "multi; discard"},
          {"distdb.backup", "distdb.backup 0"},
          {"distdb.get/stale", "distdb.get k stale"},
          {"distdb.list", "distdb.list k k 9"},
          {"distdb.list/stale", "distdb.list k k 9 stale"},
          {"distdb.members/lead", "distdb.members LEAD $leader"},
          {"distdb.restore", "distdb.restore leases 9 1000"},
          {"distdb.retention/set", "distdb.retention seconds 9000"},
          {"distdb.undo", "distdb.undo k $rev 0 k plan"},
          {"eval", "eval " + script + " 1 k"},
          {"eval/write", "eval return(redis.call('set',KEYS[1],1)) 1 k"},
          {"eval_ro", "eval_ro " + script + " 1 k"},
          {"evalsha", load + "; evalsha " + sha + " 1 k"},
          {"evalsha_ro", load + "; evalsha_ro " + sha + " 1 k"},
          {"exec", "multi; exec"},
          {"exec/read", "multi; get k; exec"},
          {"exec/write", "multi; set k 1; exec"},
          {"incr", "incr n"},
          {"incrby", "incrby n 1"},
          {"incrbyfloat", "incrbyfloat n 1"},
          {"keys", "keys *"},
          {"memory", "memory usage k"},
          {"mget", "mget k n"},
          {"object", "object encoding k"},
          {"psubscribe", "psubscribe __keyspace@0__:*"},
          {"scan", "scan 0"},
          {"script", load},
          {"select", "select 0"},
          {"slowlog", "slowlog len"},
          {"subscribe", "subscribe __keyspace@0__:k"}};
}

inline std::vector<Sample> EtcdSamples() {
  const std::string keys = "key: 'k' range_end: 'l'";
  const std::string leader = "leader {name: 'e' key: 'e/7' rev: $rev lease: 7}";
  return {
      {"Authenticate", "name: 'root' password: 'secret'", "is not enabled"},
      {"Campaign", "name: 'other' lease: 7"},
      {"Compact", "revision: $rev"},
      {"DeleteRange", "key: 'k' prev_kv: true"},
      {"Leader", "name: 'e'"},
      {"LeaseGrant", "TTL: 1000"},
      {"LeaseKeepAlive", "ID: 7"},
      {"LeaseRevoke", "ID: 7"},
      {"LeaseTimeToLive", "ID: 7 keys: true"},
      {"Lock", "name: 'other' lease: 7"},
      {"MemberAdd", "", "a new member needs a key"},
      {"MemberPromote", "ID: 1"},
      {"MemberRemove", "ID: 9", "member not found"},
      {"MoveLeader", "targetID: $leader"},
      {"Observe", "name: 'e'"},
      {"Proclaim", leader},
      {"Put", "key: 'k'"},
      {"Put/previous", "key: 'k' prev_kv: true"},
      {"Range", keys},
      {"Range/health", "key: 'health'"},
      {"Range/keys", keys + " keys_only: true"},
      {"Range/stale", keys + " serializable: true"},
      {"RangeStream", keys},
      {"Resign", leader},
      {"RoleAdd", "name: 'other'"},
      {"RoleDelete", "role: 'r'"},
      {"RoleGet", "role: 'r'"},
      {"RoleGrantPermission", "name: 'r' perm {key: 'k'}"},
      {"RoleRevokePermission", "role: 'r' key: 'k'"},
      {"Txn",
       "compare {key: 'k' target: VALUE result: GREATER value: '1'} success "
       "{request_put {key: 'k'}}"},
      {"Txn/read", "success {request_range {key: 'k'}}"},
      {"Txn/stale", "success {request_range {key: 'k' serializable: true}}"},
      {"Unlock", "key: 'e/7'"},
      {"UserAdd", "name: 'other' password: 'secret'"},
      {"UserChangePassword", "name: 'u' password: 'other'"},
      {"UserDelete", "name: 'u'"},
      {"UserGet", "name: 'u'"},
      {"UserGrantRole", "user: 'u' role: 'r'"},
      {"UserRevokeRole", "name: 'u' role: 'r'"},
      {"Watch", "create_request {key: 'k'}"},
      {"Watch/past", "create_request {key: 'k' start_revision: $rev}"}};
}

inline std::vector<const google::protobuf::MethodDescriptor*> EtcdRpcs() {
  std::vector<const google::protobuf::MethodDescriptor*> all;
  for (const auto* const file : EtcdFiles()) {
    for (int i = 0; i < file->service_count(); ++i) {
      for (int j = 0; j < file->service(i)->method_count(); ++j)
        all.push_back(file->service(i)->method(j));
    }
  }
  return all;
}

// By default a Redis command gets the key k and then ones, and an etcd request is empty.
inline std::vector<Sample> AllSamples() {
  std::vector<Sample> all = RedisSamples();
  const auto add = [&](const Sample& sample) {
    if (std::ranges::count(all, sample.name, &Sample::name) == 0)
      all.push_back(sample);
  };
  for (const CommandEntry& command : Commands()) {
    std::string text(command.name);
    for (size_t i = 1; i < command.arguments_min; ++i)
      text += std::cmp_equal(i, command.keys.first) ? " k" : " 1";
    add({std::string(command.name), text});
  }
  for (const Sample& sample : EtcdSamples()) add(sample);
  for (const auto* const rpc : EtcdRpcs()) add({rpc->name()});
  // It comes last, since it locks the others out.
  std::swap(*std::ranges::find(all, "AuthEnable", &Sample::name), all.back());
  return all;
}

struct Response {
  // OK, the first word of a Redis error, a gRPC status code, TIMEOUT for etcd's timeout, CANCELED
  // for a refused watch, CLOSED if the node hung up, or SILENT if no reply came in kReplyTimeout.
  std::string kind;
  std::string text;
};

inline constexpr Duration kReplyTimeout = 10 * kSecond;

// An error inside an array counts, too.
inline void Describe(const RespValue& value, Response& response) {
  if (value.type == RespType::kError)
    response.kind = value.text.substr(0, value.text.find(' '));
  response.text += value.type == RespType::kInteger
                       ? absl::StrCat(value.integer)
                       : value.text;
  for (const RespValue& element : value.elements) Describe(element, response);
}

// Returns the reply to the last command.
inline Response CallRedis(const Endpoint& endpoint, const std::string& text) {
  std::vector<std::vector<std::string>> commands;
  for (const absl::string_view command : absl::StrSplit(text, "; "))
    commands.push_back(absl::StrSplit(command, ' '));
  auto client = RespClient::Connect(endpoint, kReplyTimeout);
  if (!client.ok()) return {"DOWN"};
  const auto replies = client->CallAll(commands, kReplyTimeout);
  if (!replies.ok())
    return {absl::IsDeadlineExceeded(replies.status()) ? "SILENT" : "CLOSED"};
  Response response{"OK"};
  Describe(replies->back(), response);
  return response;
}

inline Response Describe(const EtcdMethod& method,
                         const GrpcTestClient::Answer& answer) {
  Response response{"OK", answer.why};
  for (const std::string& bytes : answer.messages) {
    const auto message = NewMessage(method.response);
    EXPECT_TRUE(message->ParseFromString(bytes));
    response.text += message->ShortDebugString();
  }
  if (absl::StrContains(answer.why, "timed out")) {
    response.kind = "TIMEOUT";
  } else if (answer.code.has_value()) {
    response.kind =
        absl::StatusCodeToString(static_cast<absl::StatusCode>(*answer.code));
  } else if (absl::StrContains(response.text, "canceled: true")) {
    response.kind = "CANCELED";
  }
  return response;
}

inline std::string PathOf(const std::string& name) {
  for (const auto* const rpc : EtcdRpcs()) {
    if (rpc->name() == name)
      return absl::StrCat("/", rpc->service()->full_name(), "/", name);
  }
  return "";
}

inline std::unique_ptr<EtcdMessage> ParseRequest(const EtcdMethod& method,
                                                 const std::string& text) {
  auto request = NewMessage(method.request);
  EXPECT_TRUE(
      google::protobuf::TextFormat::ParseFromString(text, request.get()))
      << text;
  return request;
}

// Returns the whole HTTP response of the JSON gateway.
inline std::string CallGateway(const Endpoint& endpoint,
                               const std::string& name,
                               const std::string& text) {
  const EtcdMethod& method = *FindEtcdMethod(PathOf(name)).value();
  return HttpPoster(endpoint, absl::StrCat("/v3/", method.name),
                    ToJson(*ParseRequest(method, text)))
      .Hear();
}

// Reads a stream that never ends up to its first message, or a watch of the past up to its events.
inline Response CallEtcd(const Endpoint& endpoint, const std::string& name,
                         const std::string& text) {
  const EtcdMethod& method = *FindEtcdMethod(PathOf(name)).value();
  UniqueFd socket = StartConnect(endpoint).value();
  const auto await = [fd = socket.get()](int16_t events) {
    pollfd one{.fd = fd, .events = events};
    return poll(&one, 1, static_cast<int>(kReplyTimeout / kMillisecond)) > 0;
  };
  if (!await(POLLOUT) || !ConnectResult(socket).ok()) return {"DOWN"};
  GrpcTestClient client(std::make_unique<PlainStream>(std::move(socket)));
  const int32_t call = client.Call(PathOf(name));
  client.Say(call, ParseRequest(method, text)->SerializeAsString(),
             /*is_last=*/true);
  const size_t messages = absl::StrContains(text, "start_revision") ? 2 : 1;
  do {
    // The second call sends what the first one has made room for.
    const bool is_open = client.Go() && client.Go();
    const GrpcTestClient::Answer& answer = client.At(call);
    Response response = Describe(method, answer);
    if ((answer.is_over && answer.code.has_value()) ||
        response.kind == "CANCELED" ||
        ((name == "Watch" || name == "Observe") &&
         answer.messages.size() >= messages))
      return response;
    if (!is_open || answer.is_over) return {"CLOSED"};
  } while (await(POLLIN));
  return {"SILENT"};
}

}  // namespace distdb::every_request

#endif  // DISTDB_NODE_SIM_CASES_EVERY_REQUEST_TEST_UTIL_H_
