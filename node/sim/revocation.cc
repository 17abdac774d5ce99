#include "node/sim/revocation.h"

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "node/etcd/json.h"
#include "node/etcd/rpc.pb.h"
#include "node/sim/connections.h"
#include "node/sim/operator.h"

namespace distdb::node_sim {
namespace {

constexpr char kPassword[] = "secret";
constexpr uint64_t kIntrudersPerNode = 4;
// It is first written after the revocation.
constexpr char kLaterKey[] = "after-revocation";
// Only requests that are sent after it use this one.
constexpr char kIntrudersKey[] = "intruded";

class Revocation {
 public:
  Revocation(const Plan& plan, Dice dice, Cluster* cluster, Story* story)
      : plan_(plan), dice_(dice), cluster_(*cluster), story_(*story) {}

  void Run() {
    if (plan_.layout == Plan::Layout::kOwnCertificates)
      return LetCertificateExpire();
    const std::string name = plan_.has_passwords() ? "guest" : "root";
    Change("auth/user/add",
           absl::StrCat(R"({"name":")", name, R"(","password":")", kPassword,
                        "\"}"));
    Change("auth/user/grant",
           absl::StrCat(R"({"user":")", name, R"(","role":"root"})"));
    // A request that has timed out may still bring the user back.
    if (plan_.has_passwords() && may_repeat_) return;
    std::vector<host::Process*> intruders;
    const auto start = [&](auto run) {
      intruders.push_back(&host_.Spawn(host_.self().machine, "intruder", [run] {
        run();
        return 0;
      }));
    };
    for (const Node* const node :
         cluster_.Nodes([](const Node& each) { return !each.is_byzantine; })) {
      for (uint64_t number = 0; number < kIntrudersPerNode; ++number)
        start([this, node, number] { Intrude(*node, number); });
      start([this, node] { Watch(*node); });
      start([this, node] { Listen(*node); });
    }
    host_.Sleep(dice_.Within(2 * kSecond));
    if (!dice_.OneIn(4)) MakeLag(*cluster_.Pick(dice_));
    if (plan_.has_passwords()) {
      RevokeGuest();
    } else {
      Change("auth/enable", "{}");
      cluster_.UseRoot(kPassword);
    }
    revoked_at_ = host_.now();
    RedisConnection(cluster_.PickServer(dice_).access)
        .Call({"SET", kLaterKey, "1"});
    host_.Sleep(6 * kSecond);
    for (host::Process* const intruder : intruders) host_.Kill(*intruder);
    // A node may apply a write, and close the connection before it replies.
    const RespValue written = RedisConnection(cluster_.PickServer(dice_).access)
                                  .Call({"GET", kIntrudersKey});
    story_.Expect(
        Own().revocation, written.text != "1",
        "a write that was sent after its revocation has taken effect");
  }

 private:
  void RevokeGuest() {
    Dice dice = dice_.For("kind of revocation");
    if (dice.OneIn(3)) {
      Change("auth/user/revoke", R"({"name":"guest","role":"root"})");
    } else if (dice.OneIn(2)) {
      Change("auth/user/changepw", R"({"name":"guest","password":"other"})");
    } else {
      Change("auth/user/delete", R"({"name":"guest"})");
    }
  }

  // Open connections stay, so each attempt has a new one.
  void LetCertificateExpire() {
    if (plan_.Has(Act::kClockJump)) return;
    story_.Tell("operator", "issues a client certificate for two seconds");
    const Access guest = cluster_.IssueAccess("guest", 2 * kSecond);
    revoked_at_ = host_.now() + 3 * kSecond;
    Access access = cluster_.PickServer(dice_).access;
    access.tls = guest.tls;
    access.http2_tls = guest.http2_tls;
    for (; host_.now() < revoked_at_ + 2 * kSecond;
         host_.Sleep(400 * kMillisecond)) {
      const bool is_revoked = host_.now() >= revoked_at_;
      RedisConnection redis(access);
      EtcdConnection etcd(access);
      const bool is_served = dice_.OneIn(2) ? TryEtcd(etcd, dice_)
                                            : TryRedis(redis, access, dice_);
      story_.Expect(Own().revocation, !is_revoked || !is_served,
                    "a client was served after its certificate had expired");
    }
  }

  void Change(const char* name, const std::string& json) {
    const auto request = NewMessage(FindEtcdMethod(name).value()->request);
    FromJson(json, *request).IgnoreError();
    bool needs_root = false;
    const bool is_done = Persist(plan_, [&] {
      const Transport transport =
          dice_.OneOf({Transport::kGrpc, Transport::kJson});
      Access access = cluster_.PickServer(dice_).access;
      if (needs_root) {
        access.user = "root";
        access.password = kPassword;
      }
      const absl::Status status =
          EtcdConnection(access, transport).Call(name, *request);
      story_.Tell("operator",
                  absl::StrCat(name, " ", json, ": ", status.ToString()));
      may_repeat_ |= MayTakeEffect(status);
      // A node without a quorum also demands a user if `auth enable` has not committed yet.
      needs_root = absl::StrContains(status.message(), "user name is empty");
      if (needs_root) return false;
      // These say that an earlier attempt has taken effect.
      return status.ok() ||
             absl::StrContains(status.message(), "etcdserver: user name") ||
             absl::StrContains(status.message(), "role is not granted");
    });
    story_.Expect(Property::kLiveness, is_done,
                  absl::StrCat("a change of users never succeeds: ", name));
  }

  void MakeLag(const Node& node) {
    if (!node.is_up()) return;
    const Duration length = dice_.Within(3 * kSecond);
    story_.Tell("fault", absl::StrCat(node.name(), " is paused, until ",
                                      TimeText(host_.now() + length)));
    host_.Spawn(host_.self().machine, "fault",
                [&host = host_, process = node.process, length] {
                  host.Pause(*process, length);
                  return 0;
                });
  }

  Access GuestAccess(const Node& node) const {
    Access access = node.access;
    if (plan_.has_passwords()) {
      access.user = "guest";
      access.password = kPassword;
    }
    return access;
  }

  // A node that lags may serve these two for a while, but not with a later write.
  void Watch(const Node& node) {
    EtcdConnection etcd(GuestAccess(node),
                        dice_.For("watch at " + node.name())
                            .OneOf({Transport::kGrpc, Transport::kJson}));
    etcdserverpb::WatchRequest request;
    request.mutable_create_request()->set_key(kLaterKey);
    for (;; etcd.Close(), host_.Sleep(2 * kSecond)) {
      etcdserverpb::WatchResponse next;
      if (!etcd.Call("watch", request).ok()) continue;
      while (etcd.Next(&next, kPatience).ok() && !next.canceled()) {
        story_.Expect(
            Own().revocation, next.events().empty(),
            "a watch got a write made after its revocation: " + node.name());
      }
    }
  }

  void Listen(const Node& node) {
    RedisConnection redis(GuestAccess(node));
    const RedisConnection::Words request =
        dice_.For("listen at " + node.name())
            .OneOf<RedisConnection::Words>(
                {{"SUBSCRIBE", absl::StrCat("__keyspace@0__:", kLaterKey)},
                 {"DISTDB.GET", kLaterKey, "STALE"}});
    for (;; host_.Sleep(kSecond)) {
      // A notification comes before the reply.
      const RespValue reply = redis.Call(request);
      story_.Expect(
          Own().revocation,
          reply.elements.empty() ? reply.text != "1"
                                 : reply.elements[0].text != "message",
          absl::StrCat(request[0], " got a write made after its revocation: ",
                       node.name()));
    }
  }

  // It keeps its connections, and its token, for as long as it can. All but a node's first
  // leave them idle until the revocation.
  void Intrude(const Node& node, uint64_t number) {
    const bool lurks = number > 0;
    const Access access = GuestAccess(node);
    Dice dice = dice_.For(node.name(), number);
    RedisConnection redis(access);
    EtcdConnection etcd(access);
    if (lurks) redis.Call({"PING"});
    while (lurks && host_.now() < revoked_at_) host_.Sleep(50 * kMillisecond);
    for (;;
         host_.Sleep(dice.Within(lurks ? 6 * kSecond : 600 * kMillisecond))) {
      const bool is_revoked = host_.now() >= revoked_at_;
      const bool is_served =
          dice.OneIn(4) ? TryEtcd(etcd, dice) : TryRedis(redis, access, dice);
      story_.Expect(Own().revocation, !is_revoked || !is_served,
                    "a client was served after its revocation: " + node.name());
    }
  }

  bool TryEtcd(EtcdConnection& etcd, Dice& dice) const {
    const char* const name = dice.OneOf({"kv/range", "kv/put"});
    const auto request = NewMessage(FindEtcdMethod(name).value()->request);
    FromJson(plan_.has_log() ? R"({"key":"Z3Vlc3Q="})"
                             : R"({"key":"Z3Vlc3Q=","serializable":true})",
             *request)
        .IgnoreError();
    return etcd.Call(name, *request).ok();
  }

  bool TryRedis(RedisConnection& redis, const Access& access,
                Dice& dice) const {
    const char* const key = host_.now() < revoked_at_ ? "guest" : kIntrudersKey;
    std::vector<RedisConnection::Words> requests{
        dice.OneOf<RedisConnection::Words>(
            {{"GET", "guest"},
             {"SET", key, "1"},
             {"KEYS", "g*"},
             {"EVAL", "return redis.call('SET', KEYS[1], 1)", "1", key}})};
    if (dice.OneIn(3)) {
      requests.push_back({"RESET"});
      if (!access.password.empty())
        requests.push_back({"AUTH", access.user, access.password});
    }
    return StatusOf(redis.CallAll(requests)[0]).ok();
  }

  const Plan& plan_;
  Dice dice_;
  Cluster& cluster_;
  Story& story_;
  host::Host& host_ = *host::Host::Current();
  Time revoked_at_ = kNever;
  bool may_repeat_ = false;
};

}  // namespace

void RevokeAndCheck(const Plan& plan, Dice dice, Cluster& cluster,
                    Story& story) {
  Revocation(plan, dice, &cluster, &story).Run();
}

}  // namespace distdb::node_sim
