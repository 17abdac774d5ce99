#include "node/sim/workload.h"

#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "node/etcd/rpc.pb.h"
#include "node/sim/explorers.h"
#include "node/sim/operator.h"

namespace distdb::node_sim {
namespace {

namespace pb = etcdserverpb;
using Words = RedisConnection::Words;

// Returns the old value, and replaces it if it is the expected one. "" stands for none.
constexpr char kCompareAndSet[] =
    "local old = redis.call('GET', KEYS[1]) "
    "if (old or '') == ARGV[1] then redis.call('SET', KEYS[1], ARGV[2]) end "
    "return old";

History::Value ValueOf(const RespValue& reply) {
  return reply.type == RespType::kNil ? History::Value() : reply.text;
}

History::Value ValueOf(const pb::RangeResponse& response, uint32_t key) {
  for (const pb::KeyValue& each : response.kvs()) {
    if (each.key() == History::KeyName(key)) return each.value();
  }
  return std::nullopt;
}

}  // namespace

void Workload::Start() {
  for (const ClientPlan& client : plan_.clients) {
    const int count = client.kind == ClientPlan::Kind::kLockers ? 2 : 1;
    for (int i = 0; i < count; ++i) {
      const std::string name =
          absl::StrCat("client ", writers_.size() + listeners_.size() + 1);
      (client.kind < ClientPlan::Kind::kWatcher ? writers_ : listeners_)
          .push_back(&host_.Spawn(
              host_.self().machine, name, [this, &client, i, name] {
                Run(client, client.dice.For("client", static_cast<uint64_t>(i)),
                    name);
                return 0;
              }));
    }
  }
  if (!plan_.has_bulk) return;
  writers_.push_back(&host_.Spawn(host_.self().machine, "bulk client", [this] {
    WriteBulk();
    return 0;
  }));
}

void Workload::Stop() {
  is_stopped_ = true;
  for (const host::Process* const writer : writers_) host_.AwaitEnd(*writer);
  for (host::Process* const listener : listeners_) host_.Kill(*listener);
}

void Workload::Run(const ClientPlan& plan, Dice dice, const std::string& name) {
  Client client{.dice = dice, .last_seen = std::vector<Value>(plan_.keys)};
  while (!is_stopped_) {
    const Node& node = cluster_.PickServer(client.dice);
    client.who = absl::StrCat(name, " at ", node.name());
    const Dice own(client.dice.Next());
    Connections at{
        RedisConnection(node.access),
        EtcdConnection(node.access, plan.transport),
        RedisClient(plan_, node, own, &story_),
        EtcdClient(plan_, node, plan.transport, own, &reference_, &story_)};
    if (plan.kind == ClientPlan::Kind::kSubscriber)
      at.redis.Call({"PSUBSCRIBE", "__key*"});
    // After an error it may stay, as a pool of connections would.
    for (absl::Status status;
         !is_stopped_ && !client.dice.OneIn(status.ok() ? 50 : 3);) {
      status = Step(plan.kind, client, at);
      // Many requests follow the last at once, which shows a stale read.
      if (!status.ok() || client.dice.OneIn(2))
        host_.Sleep(client.dice.Within(plan.pause_max));
    }
    host_.Sleep(client.dice.Within(100 * kMillisecond));
  }
}

absl::Status Workload::Step(ClientPlan::Kind kind, Client& client,
                            Connections& at) {
  using enum ClientPlan::Kind;
  switch (kind) {
    case kRedis:
      return client.dice.OneIn(plan_.has_load() ? 10 : 4)
                 ? at.redis_client.Step()
                 : UseRedis(client, at.redis);
    case kEtcd:
      return plan_.has_log() && !client.dice.OneIn(4)
                 ? at.etcd_client.Step()
                 : UseEtcd(client, at.etcd);
    case kWatcher:
      return at.etcd_client.Watch();
    case kSubscriber:
      return StatusOf(at.redis.Call({"PING"}));
    case kRedisExplorer:
      return ExploreRedis(client.dice, at.redis);
    case kEtcdExplorer:
      return ExploreEtcd(client.dice, at.etcd);
    case kLockers:
      return locks_.TakeAndRelease(client.who, client.dice, at.etcd);
  }
  return absl::OkStatus();
}

// The largest pages hold 1,024 keys or 1 MiB.
void Workload::WriteBulk() {
  constexpr int kKeys = 1'100;
  constexpr int kKeysPerWrite = 100;
  story_.Count(Act::kBulk);
  Dice dice = Dice(plan_.seed).For("bulk");
  host_.Sleep(dice.Within(plan_.heals_at.value()));
  for (int first = 0; first < kKeys; first += kKeysPerWrite) {
    Words words{"MSET"};
    for (int i = first; i < first + kKeysPerWrite; ++i) {
      words.push_back(absl::StrCat(kBulkPrefix, absl::Dec(i, absl::kZeroPad4)));
      words.push_back(absl::StrCat(i, std::string(dice.Below(2'100), '-')));
    }
    Persist(plan_, [&] {
      return StatusOf(
                 RedisConnection(cluster_.PickServer(dice).access).Call(words))
          .ok();
    });
  }
}

History::Operation Workload::Begin(Client& client, size_t keys) {
  Operation operation{.who = client.who, .called = host_.now()};
  const uint64_t first = keys == plan_.keys ? 0 : client.dice.Below(plan_.keys);
  for (size_t i = 0; i < keys; ++i)
    operation.accesses.push_back(
        {.key = static_cast<uint32_t>((first + i) % plan_.keys)});
  return operation;
}

History::Value Workload::NewValue(Client& client) {
  return history_.NewValue(client.dice.Below(plan_.value_bytes_max + 1));
}

absl::Status Workload::Finish(Client& client, Operation operation,
                              const absl::Status& status) {
  operation.answered = host_.now();
  operation.status = status;
  if (absl::StrContains(status.message(), "holds no grant"))
    story_.Expect(Own().grants, false,
                  client.who + " is refused despite the endpoint's grant");
  for (History::Access& access : operation.accesses) {
    if (!status.ok()) access.seen.reset();
    has_written_ |= status.ok() && access.written.has_value();
    Value& last = client.last_seen[access.key];
    if (status.ok()) last = access.seen.value_or(access.written.value_or(last));
  }
  if (story_.is_printed())
    story_.TellOperation(operation.Text(), /*has_failed=*/!status.ok());
  history_.Add(std::move(operation));
  return status;
}

absl::Status Workload::UseRedis(Client& client, RedisConnection& redis) {
  enum Kind {
    kGet,
    kSet,
    kSetTwo,
    kDelete,
    kReadAll,
    kKeep,
    kSwap,
    kWatch,
    kExpire,
    kScript
  };
  const auto kind = static_cast<Kind>(
      client.dice.Below(plan_.has_log() ? kScript + 1 : kSwap));
  std::vector<RespValue> values;
  if (kind == kReadAll) return ReadAll(client, redis, values);
  if (kind == kKeep) return WriteToKeep(client, redis);
  if (kind == kExpire) return WriteToExpire(client, redis);
  if (kind == kWatch) return WatchAndSet(client, redis);
  if (kind == kScript) return RunScript(client, redis);
  constexpr const char* kNames[] = {"GET", "SET", "MSET", "DEL"};
  Operation operation = Begin(client, kind == kSetTwo ? 2 : 1);
  Words words{kind == kSwap ? "GETSET" : kNames[kind]};
  for (History::Access& access : operation.accesses) {
    words.push_back(History::KeyName(access.key));
    if (kind == kGet) continue;
    access.written = kind == kDelete ? Value() : NewValue(client);
    if (kind != kDelete) words.push_back(**access.written);
  }
  const RespValue reply = redis.Call(std::move(words));
  if (kind == kGet || kind == kSwap)
    operation.accesses[0].seen = ValueOf(reply);
  return Finish(client, std::move(operation), StatusOf(reply));
}

absl::Status Workload::ReadAll(Client& client, RedisConnection& redis,
                               std::vector<RespValue>& values) {
  Operation operation = Begin(client, plan_.keys);
  Words words{"MGET"};
  for (uint32_t key = 0; key < plan_.keys; ++key)
    words.push_back(History::KeyName(key));
  const RespValue reply = redis.Call(std::move(words));
  values = reply.elements;
  for (size_t key = 0; key < values.size(); ++key)
    operation.accesses.at(key).seen = ValueOf(values[key]);
  return Finish(client, std::move(operation), StatusOf(reply));
}

absl::Status Workload::WatchAndSet(Client& client, RedisConnection& redis) {
  Operation read = Begin(client, 1);
  const uint32_t key = read.accesses[0].key;
  const std::string name = History::KeyName(key);
  std::vector<RespValue> replies =
      redis.CallAll({{"WATCH", name}, {"GET", name}});
  const Value old = *(read.accesses[0].seen = ValueOf(replies[1]));
  absl::Status status = Finish(client, std::move(read), StatusOf(replies[1]));
  if (!status.ok() || !StatusOf(replies[0]).ok())
    return StatusOf(redis.Call({"UNWATCH"}));
  host_.Sleep(client.dice.Within(50 * kMillisecond));
  const Value next = NewValue(client);
  Operation write{.who = client.who,
                  .accesses = {{key, old, next}},
                  .expected = old,
                  .called = host_.now()};
  replies = redis.CallAll({{"MULTI"}, {"SET", name, *next}, {"EXEC"}});
  status = replies[2].type == RespType::kNil
               ? absl::AbortedError("EXEC answered nil")
               : StatusOf(replies[2]);
  return Finish(client, std::move(write), status);
}

absl::Status Workload::RunScript(Client& client, RedisConnection& redis) {
  Operation operation = Begin(client, 1);
  History::Access& access = operation.accesses[0];
  operation.expected = client.last_seen[access.key];
  access.written = NewValue(client);
  const RespValue reply =
      redis.Call({"EVAL", kCompareAndSet, "1", History::KeyName(access.key),
                  operation.expected->value_or(""), **access.written});
  access.seen = ValueOf(reply);
  return Finish(client, std::move(operation), StatusOf(reply));
}

// Between long values that are soon overwritten, these stay on disk, so cleaning has to move them.
std::string Workload::KeptValue(const std::string& key) const {
  return plan_.has_long_values() ? key + std::string(1'000, '.') : "1";
}

absl::Status Workload::WriteToKeep(Client& client, RedisConnection& redis) {
  const std::string key = "own-" + history_.NewValue(0);
  Words words{"SET", key, KeptValue(key)};
  if (client.dice.OneIn(2)) words.insert(words.end(), {"EX", "100000"});
  absl::Status status = StatusOf(redis.Call(std::move(words)));
  if (status.ok()) kept_.push_back(key);
  return status;
}

absl::Status Workload::WriteToExpire(Client& client, RedisConnection& redis) {
  constexpr Duration kTtl = 5 * kSecond;
  if (!plan_.KeepsTtls()) return WriteToKeep(client, redis);
  if (host_.now() < client.expires_after) {
    const RespValue found = redis.Call({"GET", client.expiring});
    story_.Expect(
        Property::kNoEarlyExpiry,
        found.type != RespType::kNil || host_.now() > client.expires_after,
        absl::StrCat(client.who, " misses ", client.expiring,
                     ", which was to live until ",
                     TimeText(client.expires_after)));
    return StatusOf(found);
  }
  const Time called = host_.now();
  const std::string key = "ttl-" + history_.NewValue(0);
  absl::Status status = StatusOf(
      redis.Call({"SET", key, "1", "EX", absl::StrCat(kTtl / kSecond)}));
  if (!status.ok()) return status;
  client.expiring = expiring_.emplace_back(key);
  // Even correct clocks may differ by a second.
  client.expires_after = called + (kTtl - kSecond);
  return status;
}

void Workload::TakeLock(const Node& node, Time at) {
  Client client{.who = "a lock's owner at " + node.name(),
                .dice = Dice(plan_.seed)};
  RedisConnection redis(node.access);
  if (node.is_up()) redis.Call({"PING"});
  host_.Sleep(std::max<Duration>(at - host_.now(), 0));
  do {
    WriteToExpire(client, redis).IgnoreError();
    host_.Sleep(200 * kMillisecond);
  } while (host_.now() < client.expires_after);
}

bool Workload::HaveKeysExpired(const Node& node) const {
  if (expiring_.empty()) return true;
  Words words{"EXISTS"};
  words.insert(words.end(), expiring_.begin(), expiring_.end());
  const RespValue found = RedisConnection(node.access).Call(std::move(words));
  return StatusOf(found).ok() && found.integer == 0;
}

bool Workload::HasKeysToKeep() const {
  return !kept_.empty() && plan_.mode != Mode::kBroadcast &&
         !plan_.may_forge_values();
}

std::optional<std::string> Workload::FindLostWrite(const Node& node) const {
  Words words{"MGET"};
  words.insert(words.end(), kept_.begin(), kept_.end());
  const RespValue found = RedisConnection(node.access).Call(std::move(words));
  if (!StatusOf(found).ok()) return found.text;
  for (size_t i = 0; i < kept_.size(); ++i) {
    if (found.elements.at(i).text != KeptValue(kept_[i])) return kept_[i];
  }
  return std::nullopt;
}

absl::Status Workload::UseEtcd(Client& client, EtcdConnection& etcd) {
  enum Kind { kRange, kPut, kDelete };
  const Kind kind = client.dice.OneOf({kRange, kPut, kDelete});
  Operation operation = Begin(client, kind == kRange ? plan_.keys : 1);
  History::Access& first = operation.accesses[0];
  absl::Status status;
  if (kind == kRange) {
    pb::RangeRequest request;
    request.set_key("k");
    request.set_range_end("l");
    request.set_serializable(!plan_.has_log());
    pb::RangeResponse response;
    status = etcd.Call("kv/range", request, &response);
    for (History::Access& access : operation.accesses)
      access.seen = ValueOf(response, access.key);
  } else if (kind == kPut) {
    pb::PutRequest request;
    request.set_key(History::KeyName(first.key));
    request.set_value(**(first.written = NewValue(client)));
    status = etcd.Call("kv/put", request);
  } else {
    pb::DeleteRangeRequest request;
    request.set_key(History::KeyName(first.key));
    first.written = Value();
    status = etcd.Call("kv/deleterange", request);
  }
  return Finish(client, std::move(operation), status);
}

absl::Status Workload::Probe(const Node& node, std::vector<RespValue>& values) {
  Client client{"the probe at " + node.name(), Dice(0),
                std::vector<Value>(plan_.keys)};
  RedisConnection redis(node.access);
  const absl::Status written = StatusOf(redis.Call({"SET", "probe", "1"}));
  has_written_ |= written.ok();
  absl::Status status = written.ok() ? ReadAll(client, redis, values) : written;
  pb::RangeRequest read;
  read.set_key("probe");
  read.set_serializable(!plan_.has_log());
  const auto transport =
      static_cast<Transport>((plan_.seed + static_cast<uint64_t>(node.id)) % 3);
  pb::RangeResponse response;
  if (status.ok())
    status = EtcdConnection(node.access, transport)
                 .Call("kv/range", read, &response);
  return status;
}

void Workload::Check() {
  if (plan_.may_forge_values()) return;
  std::optional<std::string> wrong = history_.FindFalseValue();
  story_.Expect(Property::kTrueReplies, !wrong.has_value(), wrong.value_or(""));
  if (wrong.has_value() || !plan_.has_log()) return;
  bool gives_up = false;
  wrong = history_.FindUnexplained(&gives_up);
  if (gives_up) story_.GiveUp();
  story_.Expect(Property::kLinearizability, !wrong.has_value(),
                wrong.value_or(""));
  if (plan_.KeepsTtls()) locks_.Check();
}

}  // namespace distdb::node_sim
