#include "node/sim/explorers.h"

#include <iterator>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/descriptor.h"
#include "node/etcd/methods.h"
#include "node/sim/etcd_wire.h"

namespace distdb::node_sim {
namespace {

using google::protobuf::FieldDescriptor;

// NOLINTBEGIN(bugprone-suspicious-missing-comma): long entries take several lines.
// $k is a key, $v a value, $n a number, $t a time, $p a pattern and $s a script. A bar offers a
// choice, and a comma joins words.
constexpr absl::string_view kCommands[] = {
    "WATCH|RENAME|DISTDB.DELETE $k $k",
    "GETRANGE $k $n $n",
    "SET|DISTDB.PUT $k $v EX,$n|PX,$n|EXAT,$t|PXAT,$t",
    "SETRANGE $k $n $v",
    "INCRBY|EXPIRE|PEXPIRE|EXPIREAT $k $n|$t",
    "KEYS $p",
    "SCAN 0|0|$n COUNT,$n|MATCH,$p|TYPE,string",
    "DBSIZE|RANDOMKEY|ROLE|TIME|PING|UNWATCH|DISCARD|EXEC|COMMAND|"
    "INFO|DISTDB.NODES|DISTDB.STATUS",
    "OBJECT ENCODING|REFCOUNT|IDLETIME|HELP $k",
    "MEMORY USAGE,$k|STATS|DOCTOR|HELP",
    "INFO "
    "server|memory|links|replication|persistence|keyspace|"
    "commandstats|all",
    "SLOWLOG GET|GET,$n|LEN|RESET|HELP",
    "CLIENT "
    "LIST|INFO|ID|GETNAME|SETNAME,$v|SETINFO,LIB-NAME,$v|NO-EVICT,"
    "on|HELP",
    "COMMAND "
    "COUNT|LIST|INFO,get,set|DOCS,get|GETKEYS,MSET,$k,$v|GETKEYS,"
    "EVAL,$s,1,$k",
    "CONFIG GET,*|GET,max*|SET,a,b|RESETSTAT",
    "ACL WHOAMI|LIST|CAT",
    "HELLO 2|2,SETNAME,$v|4|2,AUTH,$v,$v",
    "AUTH|ECHO|SELECT|PING $v|$n",
    "EVAL|EVAL|EVAL|EVAL_RO $s 2 $k $k $v $p",
    "EVAL $s 2 $k $k $v $p",
    "EVALSHA|EVALSHA_RO e0e1f9fabfc9d4800c877a703b823ac0578ff8db "
    "0",  // return 1
    "SCRIPT LOAD,$s|EXISTS,$v|FLUSH|KILL|HELP",
    "UNSUBSCRIBE|PUNSUBSCRIBE $p",
    "DISTDB.GET $k STALE|AT_LEAST,1:1|AT_LEAST,$v",
    "DISTDB.LIST x $k $n STALE|AT_LEAST,1:1",
    "LPUSH|HSET|SADD|ZADD|XADD|SETBIT|COPY|PUBLISH|FCALL|NONSENSE "
    "$k $v"};

constexpr absl::string_view kScripts[] = {
    "return 1",
    "return {redis.call('SET', KEYS[1], ARGV[1]), redis.call('GET', KEYS[2]), "
    "1.5, true}",
    "redis.call('APPEND', KEYS[1], ARGV[1]) return redis.pcall('INCR', "
    "KEYS[2])",
    "redis.call('PEXPIRE', KEYS[1], 200) return redis.call('TIME')",
    "#!lua flags=no-writes\nreturn redis.call('DEL', KEYS[1])",
    "return {redis.status_reply(ARGV[1]), redis.error_reply(ARGV[1]), "
    "redis.sha1hex(ARGV[1])}",
    "return cjson.encode(cjson.decode('{\"a\":[1,null,\"b\"]}')) .. "
    "cjson.decode(ARGV[1])",
    "return {bit.band(7, 3), bit.tohex(bit.lshift(1, 31)), math.random(9), "
    "os.clock}",
    "return {ARGV[1]:find(ARGV[2]), ARGV[1]:match('^(%w*)(%b())?()'), "
    "(ARGV[1]:gsub(ARGV[2], '%0%0'))}",
    "local t = {} for w in ARGV[1]:gmatch('%f[%w][a-z%d]-.') do t[#t + 1] = "
    "w:upper() end table.sort(t) return table.concat(t, ',')",
    "return {('%5s %q'):format(ARGV[1], ARGV[2]):rep(3), (ARGV[1]:gsub('(.)', "
    "{a = 'b'})), (ARGV[1]:gsub('%a', string.byte))}",
    "redis.log(redis.LOG_WARNING, ARGV[1]) redis.setresp(2) return "
    "{pcall(error, {}), xpcall(error, tostring)}",
    "return {coroutine.wrap(function() coroutine.yield(1) end)(), "
    "loadstring(ARGV[1]), setmetatable({}, {}), collectgarbage('count') > 0}",
    "undeclared = ARGV[1]",
    "return ("};
// NOLINTEND(bugprone-suspicious-missing-comma)

template <typename T, size_t kSize>
T AnyOf(Dice& dice, const T (&all)[kSize]) {
  return all[dice.Below(kSize)];
}

std::string AnyKey(Dice& dice) { return absl::StrCat("x", dice.Below(3)); }

std::string AnyValue(Dice& dice) {
  if (dice.OneIn(20)) return std::string(70'000, 'v');
  return dice.OneOf(
      {"", "1", "-7", "0.5", "abc (a) 12", "9223372036854775807", "\xff\r\n"});
}

std::string AnyArgument(Dice& dice, absl::string_view word) {
  if (word == "$k") return AnyKey(dice);
  if (word == "$v") return AnyValue(dice);
  if (word == "$n")
    return dice.OneOf({"0", "1", "2", "300", "-1", "1.5", "4294967296",
                       "9223372036854775807"});
  if (word == "$t") return dice.OneOf({"1", "1800000009", "1800000009000"});
  if (word == "$p")
    return dice.OneOf({"*", "x?", "[a-x]*", "[^k]\\1", "(%d+)", "[", ".-b"});
  return std::string(word == "$s" ? AnyOf(dice, kScripts) : word);
}

RedisConnection::Words AnyCommand(Dice& dice) {
  RedisConnection::Words words;
  for (const absl::string_view part :
       absl::StrSplit(AnyOf(dice, kCommands), ' ')) {
    const std::vector<absl::string_view> choices = absl::StrSplit(part, '|');
    for (const absl::string_view word :
         absl::StrSplit(choices[dice.Below(choices.size())], ','))
      words.push_back(AnyArgument(dice, word));
  }
  if (words.size() > 1 && dice.OneIn(16)) words.pop_back();
  if (dice.OneIn(16))
    words.push_back(AnyArgument(dice, dice.OneOf({"$k", "$n"})));
  return words;
}

std::string AnyText(Dice& dice, const FieldDescriptor& field) {
  if (field.name() == "range_end") return dice.OneOf({"", "x1", "y"});
  return field.name() == "value" ? AnyValue(dice) : AnyKey(dice);
}

void Fill(Dice& dice, EtcdMessage& message, int depth) {
  const google::protobuf::Reflection& fields = *message.GetReflection();
  for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
    const FieldDescriptor* const field = message.GetDescriptor()->field(i);
    const bool is_message =
        field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE;
    const bool is_name = field->name() == "key" || field->name() == "name";
    if (is_message ? depth == 0 || dice.OneIn(2) : !is_name && !dice.OneIn(3))
      continue;
    const int64_t number = dice.OneOf<int64_t>({1, 2, 3, 40, -1, INT64_MAX});
    if (is_message) {
      Fill(dice,
           *(field->is_repeated() ? fields.AddMessage(&message, field)
                                  : fields.MutableMessage(&message, field)),
           depth - 1);
    } else if (field->cpp_type() == FieldDescriptor::CPPTYPE_ENUM) {
      const auto value = static_cast<int>(dice.Below(
          static_cast<uint64_t>(field->enum_type()->value_count()) + 1));
      field->is_repeated() ? fields.AddEnumValue(&message, field, value)
                           : fields.SetEnumValue(&message, field, value);
    } else if (field->is_repeated()) {
      continue;
    } else if (field->cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
      fields.SetString(&message, field, AnyText(dice, *field));
    } else if (field->cpp_type() == FieldDescriptor::CPPTYPE_BOOL) {
      fields.SetBool(&message, field, true);
    } else if (field->cpp_type() == FieldDescriptor::CPPTYPE_INT64) {
      fields.SetInt64(&message, field, number);
    } else if (field->cpp_type() == FieldDescriptor::CPPTYPE_UINT64) {
      fields.SetUInt64(&message, field, static_cast<uint64_t>(number));
    }
  }
}

// Half of them read, write or watch keys. None shuts other clients out.
std::string AnyMethod(Dice& dice) {
  if (dice.OneIn(2))
    return dice.OneOf(
        {"kv/range", "kv/put", "kv/put", "kv/txn", "kv/txn", "watch"});
  std::vector<std::string> all;
  for (const auto* const file : EtcdFiles()) {
    for (int i = 0; i < file->service_count(); ++i) {
      for (int j = 0; j < file->service(i)->method_count(); ++j) {
        const std::string& name = file->service(i)->method(j)->name();
        if (name != "AuthEnable" && name != "AuthDisable" &&
            name != "MemberRemove")
          all.push_back(
              absl::StrCat("/", file->service(i)->full_name(), "/", name));
      }
    }
  }
  return all[dice.Below(all.size())];
}

absl::Status OpenOtherService(Dice& dice, EtcdConnection& etcd) {
  if (dice.OneIn(2))
    return etcd.OpenGrpc(
        dice.OneOf({"/grpc.health.v1.Health/Check",
                    "/grpc.health.v1.Health/Watch", "/no.Such/Call"}),
        "", /*is_last=*/true);
  // It lists the services, or asks for a symbol's file, or for one by its name.
  return etcd.OpenGrpc(
      "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
      dice.OneOf({"\72\1*", "\42\17etcdserverpb.KV", "\32\1x", "\377"}),
      /*is_last=*/true);
}

}  // namespace

absl::Status ExploreRedis(Dice& dice, RedisConnection& redis) {
  std::vector<RedisConnection::Words> requests;
  for (uint64_t left = 1 + dice.Below(6); left > 0; --left)
    requests.push_back(AnyCommand(dice));
  if (dice.OneIn(4)) {
    requests.insert(requests.begin() + (dice.OneIn(2) ? 0 : 1), {"MULTI"});
    requests.push_back({"EXEC"});
  }
  // After a refused SELECT, no command would reach a key.
  requests.insert(requests.begin(), {"SELECT", "0"});
  const RespValue last = redis.CallAll(requests).back();
  return MayTakeEffect(StatusOf(last)) || absl::StartsWith(last.text, "UNSENT")
             ? StatusOf(last)
             : absl::OkStatus();
}

void ReadLocally(Dice dice, const Access& access) {
  const etcd::Range range{.keys = {"c", "d"}};
  if (dice.OneIn(6)) {
    EtcdConnection(access, Transport::kJson)
        .Get(dice.OneOf({"/status", "/metrics"}));
  } else if (dice.OneIn(2)) {
    RedisConnection(access).Call(dice.OneOf<RedisConnection::Words>(
        {{"DISTDB.GET", "c", "STALE"},
         {"DISTDB.LIST", "c", "", "9", "STALE"},
         {"DBSIZE"},
         {"INFO"},
         {"RANDOMKEY"},
         {"EVAL", "return redis.call('GET', 'c')", "0"}}));
  } else if (EtcdConnection etcd(access, AnyTransport(dice)); dice.OneIn(4)) {
    etcd.Call("watch", ToWire({.keys = range.keys})).IgnoreError();
  } else {
    CallEtcd(
        etcd,
        dice.OneOf<service::Request>(
            {service::Read{range, /*serializable=*/true},
             service::Transact{{.success = {{range}}}, /*serializable=*/true},
             service::HashKv()}))
        .IgnoreError();
  }
}

absl::Status ExploreEtcd(Dice& dice, EtcdConnection& etcd) {
  constexpr Duration kWait = 500 * kMillisecond;
  const bool is_grpc = etcd.transport() == Transport::kGrpc;
  if (is_grpc && dice.OneIn(8)) {
    const absl::Status opened = OpenOtherService(dice, etcd);
    return opened.ok() ? etcd.Next(nullptr, kWait) : opened;
  }
  const std::string name = AnyMethod(dice);
  const EtcdMethod& method = *FindEtcdMethod(name).value();
  const auto any_request = [&] {
    auto request = NewMessage(method.request);
    Fill(dice, *request, /*depth=*/4);
    return request;
  };
  absl::Status status = etcd.Open(name, *any_request());
  if (!status.ok()) return status;
  status = etcd.Next(nullptr, kWait);
  if (method.rpc->server_streaming()) {
    for (int left = 3; status.ok() && left > 0; --left) {
      if (is_grpc && method.rpc->client_streaming()) etcd.Say(*any_request());
      status = etcd.Next(nullptr, kWait);
    }
    etcd.EndStream();
  }
  return MayTakeEffect(status) ? status : absl::OkStatus();
}

}  // namespace distdb::node_sim
