#include "node/sim/bystander.h"

#include <signal.h>

#include <deque>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "node/etcd/json.h"
#include "node/etcd/rpc.pb.h"
#include "node/sim/connections.h"
#include "node/sim/operator.h"

namespace distdb::node_sim {
namespace {

constexpr Duration kEventTimeout = 30 * kSecond;

etcdserverpb::WatchRequest WatchOf(const std::string& key) {
  etcdserverpb::WatchRequest request;
  request.mutable_create_request()->set_key(key);
  return request;
}

class Bystander {
 public:
  Bystander(const Plan& plan, Dice dice, Cluster* cluster, Story* story)
      : plan_(plan),
        dice_(dice),
        story_(*story),
        node_(cluster->PickServer(dice_)) {}

  void Run() {
    // Only a replicated user has roles.
    const bool has_user = !node_.access.password.empty() && AddUser();
    Access access = node_.access;
    if (has_user) {
      access.user = "bystander";
      access.password = "secret";
    }
    // An earlier FLUSHDB, which this node has yet to apply, would cancel the watch.
    Persist(plan_, [&] { return Change("kv/range", R"({"key":"dw=="})"); });
    own_.emplace(access);
    const bool is_watching =
        Persist(plan_, [&] { return own_->Call("watch", WatchOf("w")).ok(); });
    story_.Expect(Own().isolation, is_watching,
                  "a healed node refuses a watch");
    if (!is_watching) return;
    watch_ = own_->call();
    for (int left = 3; left > 0; --left) Check(Disturb(has_user));
  }

 private:
  bool Change(const char* name, absl::string_view json) {
    const auto request = NewMessage(FindEtcdMethod(name).value()->request);
    return FromJson(json, *request).ok() && other_.Call(name, *request).ok();
  }

  bool AddUser() {
    return Change("auth/role/add", R"({"name":"reader"})") &&
           Change("auth/role/grant",
                  R"({"name":"reader","perm":{"key":"dw=="}})") &&
           Change("auth/user/add",
                  R"({"name":"bystander","password":"secret"})") &&
           Change("auth/user/grant", R"({"user":"bystander","role":"reader"})");
  }

  // Returns what has happened.
  std::string Disturb(bool has_user) {
    const uint64_t kind = dice_.Below(has_user ? 6 : 4);
    if (kind == 0) {
      const int count = dice_.OneOf({10, 100, 2'000});
      for (int i = 0; i < count && own_->Call("watch", WatchOf("w")).ok(); ++i)
        own_->Cancel();
      return absl::StrCat(count, " cancelled calls");
    }
    if (kind == 1) {
      // Within the documented limit for the fewest open files.
      const size_t count =
          dice_.OneOf<size_t>({10, plan_.has_tls() ? 100U : 500U});
      while (crowd_.size() < count) {
        EtcdConnection& next =
            crowd_.emplace_back(node_.access, Transport::kJson);
        story_.Expect(
            Own().isolation,
            Persist(plan_,
                    [&] { return next.Call("watch", WatchOf("crowd")).ok(); }),
            "a node refuses watchers below its limit");
      }
      return absl::StrCat(count, " other watchers");
    }
    if (kind == 2) {
      host::Host::Current()->Signal(*node_.process, SIGHUP);
      return "a reload";
    }
    if (kind == 3) {
      Change("kv/compaction", absl::StrCat(R"({"revision":)", revision_, "}"));
      return "a compaction";
    }
    kind == 4
        ? Change("auth/role/grant",
                 R"({"name":"reader","perm":{"key":"eg=="}})")
        : Change("auth/user/add", R"({"name":"newcomer","password":"secret"})");
    return "a change of users that takes nothing away";
  }

  void Check(const std::string& after) {
    story_.Tell("bystander",
                absl::StrCat("at ", node_.name(), ", after ", after));
    etcdserverpb::PutRequest put;
    put.set_key("w");
    etcdserverpb::PutResponse written;
    story_.Expect(Own().isolation,
                  Persist(plan_,
                          [&] {
                            EtcdConnection newcomer(node_.access,
                                                    Transport::kJson);
                            return newcomer.Get("/readyz") == 200 &&
                                   newcomer.Call("kv/put", put, &written).ok();
                          }),
                  "a node serves no new client after " + after);
    own_->Select(watch_);
    etcdserverpb::WatchResponse next;
    while (revision_ < written.header().revision()) {
      const absl::Status status = own_->Next(&next, kEventTimeout);
      const bool goes_on = status.ok() && !next.canceled();
      story_.Expect(Own().isolation, goes_on,
                    absl::StrCat("a watch has ended after ", after, ": ",
                                 status.message(), next.cancel_reason()));
      if (!goes_on) return;
      for (const auto& event : next.events())
        revision_ = event.kv().mod_revision();
    }
  }

  const Plan& plan_;
  Dice dice_;
  Story& story_;
  const Node& node_;
  EtcdConnection other_{node_.access};
  std::optional<EtcdConnection> own_;
  int32_t watch_ = 0;
  int64_t revision_ = 0;  // Of its last event.
  std::deque<EtcdConnection> crowd_;
};

}  // namespace

void DisturbAndCheck(const Plan& plan, Dice dice, Cluster& cluster,
                     Story& story) {
  Bystander(plan, dice, &cluster, &story).Run();
}

}  // namespace distdb::node_sim
