#include "sim/world/etcd_clients.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/store/user.h"
#include "sim/checkers/plain_permission.h"
#include "sim/choice/mix.h"
#include "sim/plan/etcd_requests.h"

namespace distdb::sim {
namespace {

etcd::KeyRange AllEtcdKeys() { return {"etcd/", "etcd0"}; }

// A client with one stream at a time.
class Connected : public EtcdClient {
 public:
  Connected(EtcdCluster* cluster, uint32_t number)
      : cluster_(*cluster),
        number_(number),
        random_(cluster->run.plan.etcd_clients),
        requests_([this](uint64_t n) { return Draw(n); }, "etcd/k",
                  absl::StrCat("-", number, ".")) {
    Sleep(UpTo(kSecond));
  }
  bool IsDone() const override { return is_done_; }

 protected:
  Time now() const { return cluster_.run.now(); }
  bool IsEnding() const { return cluster_.run.healed; }
  uint64_t Draw(uint64_t n) {
    random_.Add(number_);
    return Below(random_.Low(), n);
  }
  EtcdRequests& requests() { return requests_; }
  Duration UpTo(Duration time) { return static_cast<Duration>(Draw(time)); }
  std::string NewValue() {
    return absl::StrCat("etcd", number_, ".", ++values_);
  }

  void Sleep(Duration time) {
    wakes_at_ = now() + time;
    cluster_.run.agenda.Push(wakes_at_, Agenda::Kind::kEtcdClient, NodeId(),
                             NodeId(), number_);
  }
  bool IsAsleep() const { return now() < wakes_at_; }

  // False: the node that it has drawn is down.
  bool Connect(bool requires_leader) {
    const Plan& plan = cluster_.run.plan;
    const NodeId node(static_cast<uint32_t>(Draw(plan.nodes())));
    if (!cluster_.endpoints.contains(node) ||
        (IsEnding() && !plan.Correct().Contains(node)))
      return false;
    stream_ = std::make_shared<EtcdStream>(
        EtcdStream{number_, node, ++cluster_.last_stream});
    endpoint().Open(stream_, requires_leader);
    return true;
  }
  void Disconnect() {
    if (cluster_.endpoints.contains(stream_->node)) endpoint().Close(*stream_);
    stream_.reset();
  }
  EtcdEndpoint& endpoint() { return cluster_.endpoints.at(stream_->node); }

  EtcdCluster& cluster_;
  std::shared_ptr<EtcdStream> stream_;
  bool is_done_ = false;

 private:
  const uint32_t number_;
  Mixer random_;
  EtcdRequests requests_;
  uint64_t values_ = 0;
  Time wakes_at_;
};

bool Sorts(const service::Request& request) {
  if (const auto* const read = std::get_if<service::Read>(&request))
    return !etcd::IsInKeyOrder(read->range);
  const auto sorts = [](const etcd::Operation& each) {
    const auto* const range = std::get_if<etcd::Range>(&each.is);
    return range != nullptr && !etcd::IsInKeyOrder(*range);
  };
  const auto* const call = std::get_if<service::Transact>(&request);
  return call != nullptr && (std::ranges::any_of(call->txn.success, sorts) ||
                             std::ranges::any_of(call->txn.failure, sorts));
}

// Sends one request after the other, each to any node.
class Requester : public Connected {
 public:
  using Connected::Connected;

  void Wake() override {
    if (is_done_) return;
    if (stream_ != nullptr) return Collect();
    if (IsAsleep()) return;
    if (!Connect(/*requires_leader=*/false)) return Sleep(50 * kMillisecond);
    call_ = {.node = stream_->node,
             .sent_at = now(),
             .timeout = IsEnding()     ? 20 * kSecond
                        : Draw(4) == 0 ? 5 * kSecond
                                       : kSecond};
    user_ = nullptr;
    call_.request = IsEnding() ? etcd::Put{"etcd/last", NewValue()} : Next();
    call_.is_local = EtcdGuarantees::IsSerializable(call_.request) &&
                     endpoint().HasHistory() &&
                     stream_->part_time <= kMillisecond;
    cluster_.guarantees.Begin(call_);
    endpoint().Send(*stream_, {user_, call_.timeout, call_.account},
                    call_.request);
    Sleep(call_.timeout);
  }

 protected:
  virtual service::Request Next() = 0;
  // Null after an error. Returns the pause before the next request.
  virtual Duration Learn(const service::Response* response) = 0;

  EtcdGuarantees::Call call_;
  const User* user_ = nullptr;  // Of the call, unless it has an account.

 private:
  void Collect() {
    const service::Response* response = nullptr;
    if (!stream_->unread.empty()) {
      response = &stream_->unread.front();
      cluster_.guarantees.Complete(now(), call_, *response,
                                   stream_->has_history);
      is_done_ = call_.sent_at >= cluster_.run.plan.heal_at && IsEnding();
    } else if (stream_->error.ok()) {
      if (IsAsleep()) return;
      // With slices of one key, a long range may take longer than the timeout.
      const bool is_arriving = now() < stream_->busy_until + 100 * kMillisecond;
      // So may a hash that reads each of many cold values once.
      const bool is_reading =
          now() < stream_->cold_read_at + 100 * kMillisecond &&
          std::cmp_less_equal(stream_->cold_reads, stream_->values);
      if (!is_reading && cluster_.running_since[call_.node] <= call_.sent_at &&
          !endpoint().IsOverloaded() && !endpoint().AwaitsRepair() &&
          !is_arriving &&
          !(Sorts(call_.request) &&
            endpoint().slow_read_until() > call_.sent_at))
        cluster_.guarantees.Abandon(now(), call_);
    } else if (!absl::IsCancelled(stream_->error)) {
      const bool is_up = cluster_.endpoints.contains(call_.node);
      if (is_up && endpoint().HasGrants()) cluster_.guarantees.NoteGrants();
      // A node with a fast clock times the call out before its client does.
      if (is_up && endpoint().AwaitsRepair()) call_.is_local = false;
      cluster_.guarantees.Fail(now(), call_, stream_->error);
    }
    Sleep(Learn(response) + (response == nullptr ? 50 * kMillisecond : 0));
    Disconnect();
  }
};

class KeyWriter final : public Requester {
 public:
  using Requester::Requester;

 private:
  service::Request Next() override {
    service::Request request = requests().NextCall();
    SettleRevisions(cluster_.guarantees.floor(), request);
    if (Draw(4) == 0) {
      const std::optional<bool> permits = DrawUser().Permits(request);
      call_.is_permitted = permits == true;
      call_.is_intruder = permits == false;
    }
    return request;
  }

  // Without a pause, the next node may not have the write yet.
  Duration Learn(const service::Response* /*response*/) override {
    return Draw(6) == 0 ? UpTo(2 * kSecond) : 0;
  }

  // A user of a configuration file has a prefix, and a replicated one has ranges.
  PlainPermission DrawUser() {
    User& user = users_.emplace_back(User{.name = "user"});
    user_ = &user;
    PlainPermission permission;
    if (Draw(2) == 0) {
      user.ranges = {DrawRanges(permission.readable),
                     DrawRanges(permission.writable)};
      return permission;
    }
    user.rights = static_cast<uint8_t>(1 + Draw(3));
    const std::string prefix = requests().Key();
    user.keys = {prefix + "*"};
    etcd::KeyRange keys{prefix, prefix};
    ++keys.end.back();
    if ((user.rights & kRightToRead) != 0) permission.readable = {keys};
    if ((user.rights & kRightToWrite) != 0) permission.writable = {keys};
    return permission;
  }
  KeyRanges DrawRanges(std::vector<etcd::KeyRange>& ranges) {
    std::vector<std::pair<std::string, std::string>> pairs;
    for (uint64_t count = Draw(6); count > 0; --count) {
      const etcd::KeyRange keys = requests().AnyKeys();
      if (keys.IsEmpty()) continue;
      ranges.push_back(keys);
      pairs.emplace_back(keys.key, keys.end);
    }
    return KeyRanges(std::move(pairs));
  }

  std::deque<User> users_;  // A paused node may hear of any of them later.
};

class Scanner final : public Requester {
 public:
  using Requester::Requester;

 private:
  service::Request Next() override {
    call_.timeout = 5 * kSecond;
    stream_->part_time = 10 * kMillisecond + UpTo(300 * kMillisecond);
    service::Request request = requests().NextCall();
    while (!std::holds_alternative<service::Read>(request))
      request = requests().NextCall();
    std::get<service::Read>(request).range.keys = AllEtcdKeys();
    SettleRevisions(cluster_.guarantees.floor(), request);
    return request;
  }
  Duration Learn(const service::Response* /*response*/) override {
    return UpTo(kSecond);
  }
};

class LeaseSession final : public Requester {
 public:
  using Requester::Requester;

 private:
  service::Request Next() override {
    if (lease_ == 0)
      return etcd::LeaseGrant{0, 2 + static_cast<int64_t>(Draw(5))};
    if (std::holds_alternative<etcd::Put>(last_) && Draw(2) == 0) {
      call_.is_intruder = true;
      user_ = &intruder_;
      return etcd::LeaseRevoke{lease_};
    }
    if (std::holds_alternative<etcd::LeaseGrant>(last_))
      return etcd::Put{"etcd/" + NewValue(), NewValue(), lease_};
    if (Draw(8) == 0) return service::TimeToLive{lease_, /*keys=*/true};
    if (Draw(3) != 0) return etcd::LeaseKeepAlive{lease_};
    if (lock_.empty()) return service::Acquire{"etcd/lock", lease_};
    return etcd::DeleteRange{{std::exchange(lock_, ""), ""}, /*prev_kv=*/true};
  }

  Duration Learn(const service::Response* response) override {
    last_ = response == nullptr ? service::Request() : call_.request;
    if (response == nullptr) return 0;
    if (const auto* owner = std::get_if<service::Owner>(&response->is))
      lock_ = owner->kv.key;
    const auto* lease = std::get_if<etcd::LeaseAnswer>(&response->is);
    if (lease == nullptr) return 0;
    // Now and then the client dies, and its lease has to expire.
    lease_ = lease->ttl == 0 || Draw(8) == 0 ? 0 : lease->id;
    return std::holds_alternative<etcd::LeaseGrant>(last_)
               ? 0
               : lease->ttl * kSecond / 3;
  }

  const User intruder_{.name = "intruder", .keys = {"etcd/own*"}};
  int64_t lease_ = 0;
  std::string lock_;
  service::Request last_;  // If it has succeeded.
};

// Grants a user a new key, uses it, revokes it, and tries again. In every second round the user has
// a token, which a new password revokes. After an error it starts over, since a change may still
// take effect.
class Tenant final : public Requester {
 public:
  using Requester::Requester;

 private:
  enum Step : uint8_t { kGrant, kUse, kRevoke, kIntrude };
  static constexpr char kName[] = "tenant";

  service::Request Next() override {
    using enum AuthChange::Kind;
    if (step_ == kGrant) {
      key_ = "etcd/" + NewValue();
      has_token_ = !has_token_;
      return etcd::ChangeAuth{{{.kind = kAddRole, .role = kName},
                               {.kind = kAddUser,
                                .user = kName,
                                .password = has_token_ ? key_ : ""},
                               {kGrantRole, kName, kName},
                               {.kind = kGrantPermission,
                                .role = kName,
                                .key = key_,
                                .rights = kRightToRead | kRightToWrite}},
                              /*overwrites=*/true};
    }
    if (step_ == kRevoke && has_token_)
      return etcd::ChangeAuth{{{.kind = kChangePassword, .user = kName}}};
    if (step_ == kRevoke)
      return etcd::ChangeAuth{
          {{.kind = kRevokePermission, .role = kName, .key = key_}}};
    call_.account = {kName, has_token_ ? etcd::PasswordId(key_) : 0};
    call_.is_intruder = step_ == kIntrude;
    if (Draw(2) == 0) return service::Read{{{key_, ""}}};
    return etcd::Put{key_, NewValue()};
  }

  Duration Learn(const service::Response* response) override {
    step_ = response == nullptr || step_ == kIntrude
                ? kGrant
                : static_cast<Step>(step_ + 1);
    // Without a pause, the next node may not have the change yet.
    return step_ == kUse || step_ == kIntrude ? 0 : UpTo(3 * kSecond);
  }

  Step step_ = kGrant;
  bool has_token_ = true;  // In every other round, from the second on.
  std::string key_;        // Also the hash of the token's password.
};

class Watcher final : public Connected {
 public:
  // One that `roams` also reconnects without cause.
  Watcher(EtcdCluster* cluster, uint32_t number, bool roams)
      : Connected(cluster, number), roams_(roams) {
    const etcd::KeyRange keys = requests().AnyKeys();
    watch_.request = {
        .keys = keys.IsEmpty() || Draw(2) == 0 ? AllEtcdKeys() : keys,
        .puts = Draw(8) != 0,
        .deletes = Draw(8) != 0,
        .prev_kv = Draw(4) != 0,
        .progress_notify = true,
        .fragment = Draw(2) == 0};
  }

  void Wake() override {
    if (stream_ != nullptr && now() >= reads_at_) Read();
    if (is_done_ || IsAsleep()) return;
    Sleep(UpTo(500 * kMillisecond));
    if (IsEnding() && !target_.has_value())
      target_ = cluster_.guarantees.floor();
    if (stream_ == nullptr) return Resume();
    if (!stream_->error.ok()) return;
    if (is_created_) {
      cluster_.guarantees.CheckStall(
          now(), watch_.node,
          std::max(since_,
                   std::min(cluster_.running_since[watch_.node], now())),
          endpoint().revision());
    }
    is_done_ = target_.has_value() && watch_.next > *target_;
    const bool is_left_out =
        IsEnding() && !cluster_.run.plan.Correct().Contains(watch_.node);
    if (is_done_ || is_left_out || (roams_ && !IsEnding() && Draw(6) == 0))
      return Disconnect();
    if (is_created_ && Draw(3) == 0)
      endpoint().Send(*stream_, {}, service::RequestProgress());
    if (!IsEnding() && Draw(16) == 0) reads_at_ = now() + UpTo(4 * kSecond);
  }

 private:
  void Resume() {
    if (!Connect(/*requires_leader=*/true)) return;
    watch_.node = stream_->node;
    since_ = now();
    is_created_ = false;
    watch_.fragments.clear();
    watch_.request.start_revision = static_cast<int64_t>(watch_.next);
    endpoint().Send(*stream_, {}, watch_.request);
  }

  void Read() {
    for (const service::Response& response :
         std::exchange(stream_->unread, {})) {
      cluster_.guarantees.Receive(now(), watch_, response);
      if (std::get<service::WatchUpdate>(response.is).canceled)
        return Disconnect();
      is_created_ = true;
    }
    if (!stream_->error.ok()) Disconnect();
  }

  const bool roams_;
  EtcdGuarantees::Watch watch_;
  bool is_created_ = false;
  Time since_;
  Time reads_at_;
  std::optional<Revision> target_;  // What it must have seen in the end.
};

}  // namespace

std::vector<std::unique_ptr<EtcdClient>> MakeEtcdClients(EtcdCluster* cluster) {
  std::vector<std::unique_ptr<EtcdClient>> clients;
  for (const bool roams : {false, true}) {
    clients.push_back(std::make_unique<KeyWriter>(cluster, clients.size()));
    clients.push_back(std::make_unique<LeaseSession>(cluster, clients.size()));
    clients.push_back(
        std::make_unique<Watcher>(cluster, clients.size(), roams));
  }
  clients.push_back(std::make_unique<Tenant>(cluster, clients.size()));
  clients.push_back(std::make_unique<Scanner>(cluster, clients.size()));
  return clients;
}

}  // namespace distdb::sim
