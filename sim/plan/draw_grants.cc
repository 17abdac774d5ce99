// The grants of a run: one over all keys, and a narrow one that comes, changes and goes.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "sim/plan/changes.h"
#include "sim/plan/draw_faults.h"

namespace distdb::sim {
namespace {

constexpr uint64_t kAmpleQuota = uint64_t{1} << 40;

class GrantDrawer {
 public:
  explicit GrantDrawer(Drawer* draw) : draw_(*draw), plan_(draw->plan) {}

  void Draw() {
    // The clients of the etcd service insist on their writes.
    const bool is_plain = plan_.etcd_clients != 0;
    narrow_ = plan_.Replicas().Where(
        [&](NodeId) { return !is_plain && Choose(3) == 2; });
    // In a few runs an endpoint is Byzantine.
    if (!is_plain && Choose(6) == 5) narrow_ = narrow_ | plan_.liars;
    wide_ = plan_.Replicas().Where([&](NodeId node) {
      return !narrow_.Contains(node) && (is_plain || Choose(5) < 4);
    });
    roster_ = {.voters = MembersOf(plan_.config)};
    plan_.config.starts_under_grants = Choose(2) == 1;

    Time last;
    for (const Action& action : std::exchange(plan_.actions, {})) {
      const Change& change = std::get<Change>(action.body);
      if (!change.at_once) GrantAt(last);
      plan_.actions.push_back(action);
      roster_.Apply(change);
      last = std::max(last, action.when.at);
    }
    GrantAt(last);
  }

 private:
  uint64_t Choose(uint64_t n) {
    return draw_.Choose(Decision::kGrant, n, answers_++);
  }

  // A few keys fill the small ones.
  uint64_t Quota(uint64_t one_in) {
    return plan_.etcd_clients == 0 && Choose(one_in) == 1 ? 130 + Choose(900)
                                                          : kAmpleQuota;
  }

  void GrantAt(Time at) {
    // Those of draw_requests.cc and etcd_requests.cc.
    static constexpr const char* kPrefixes[] = {"k0", "k1", "t0", "t1", "n0",
                                                "f",  "e",  "c",  "c0", "c1"};
    if (grants_["all"].nodes != (wide_ & roster_.All()))
      Set(at, "all", Grant{wide_ & roster_.All(), {""}, Quota(6)});
    Grant narrow{.nodes = narrow_ & roster_.All(), .quota = Quota(2)};
    for (const char* prefix : kPrefixes) {
      if (Choose(2) == 1) narrow.prefixes.emplace_back(prefix);
    }
    if (grants_.contains("some") && Choose(4) == 3)
      return Set(at, "some", std::nullopt);
    if (!narrow.nodes.empty() && !narrow.prefixes.empty())
      Set(at, "some", narrow);
  }

  void Set(Time at, const std::string& name, std::optional<Grant> grant) {
    grants_.erase(name);
    if (grant.has_value()) {
      // So that each change makes a configuration.
      grant->quota = grant->quota / 32 * 32 + plan_.actions.size() % 32;
      grants_[name] = *grant;
    }
    draw_.Act(at.value(), Change{.what = Change::What::kGrant,
                                 .node = *roster_.voters.begin(),
                                 .name = name,
                                 .grant = std::move(grant)});
  }

  Drawer& draw_;
  Plan& plan_;
  uint64_t answers_ = 0;
  NodeSet wide_;
  NodeSet narrow_;
  Roster roster_;
  Grants grants_;
};

}  // namespace

void DrawGrants(Drawer& draw) { GrantDrawer(&draw).Draw(); }

}  // namespace distdb::sim
