#include "node/redis/script/runner.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/replica/write_checks.h"
#include "net/event_loop.h"
#include "node/redis/script/space.h"

namespace distdb {
namespace {

// One transaction has no more jobs, and gets no more once its keys and values take so
// much.
constexpr size_t kGroupJobsMax = 128;
constexpr size_t kGroupBytesMax = 256 * 1024;

// The key of the read. The empty one would pass at an endpoint that awaits its grant.
constexpr absl::string_view kReadKey("\0distdb", 7);

Time After(Duration time) { return EventLoop::ReadClock() + time; }

}  // namespace

ScriptRunner::ScriptRunner(EventLoop* loop, Backend* backend, ReadGate* gate,
                           size_t value_bytes_max,
                           std::function<void(Reply)> answer)
    : loop_(loop),
      backend_(backend),
      gate_(*gate),
      value_bytes_max_(value_bytes_max),
      answer_(std::move(answer)),
      random_(std::random_device()()) {}

ScriptRunner::~ScriptRunner() {
  loop_->Cancel(timer_);
  gate_.Cancel(kSelf.value());
}

void ScriptRunner::Add(ClientId client, RequestId request,
                       std::shared_ptr<ScriptJob> job) {
  waiting_.push_back({.client = client,
                      .request = request,
                      .job = std::move(job),
                      .deadline = After(kJobPatience),
                      .read = last_request_ + 1});
  GoLater();
}

void ScriptRunner::DropUnless(absl::FunctionRef<bool(ClientId)> stays) {
  const auto leaves = [&](const Waiting& each) { return !stays(each.client); };
  std::erase_if(waiting_, leaves);
  for (auto& [request, flight] : flights_) {
    if (std::erase_if(flight.group.jobs, leaves) == 0) continue;
    flight.is_cancelled = true;
    backend_->Cancel(kSelf, RequestId(request));
  }
}

void ScriptRunner::OnReply(Reply reply) {
  replies_.push_back(std::move(reply));
  GoLater();
}

void ScriptRunner::GoLater(Time when) {
  if (timer_at_ <= when) return;
  loop_->Cancel(timer_);
  timer_at_ = when;
  timer_ = loop_->AddTimer(when, [this] {
    timer_at_ = kNever;
    Go();
  });
}

void ScriptRunner::Go() {
  while (!replies_.empty()) {
    Reply reply = std::move(replies_.front());
    replies_.pop_front();
    HandleReply(std::move(reply));
  }
  const Time now = EventLoop::ReadClock();
  while (!resting_.empty() && resting_.begin()->first <= now) {
    for (const std::string& key : resting_.begin()->second) busy_.erase(key);
    resting_.erase(resting_.begin());
  }
  std::vector<Group> groups = TakeGroups();
  for (Group& group : groups) {
    if (EventLoop::ReadClock() >= now + kTurnTimeMax) {
      RunAgain(std::move(group));
      continue;
    }
    const auto run = [&](const StoreView& view) {
      Run(view, std::move(group));
    };
    if (gate_.TryRead(/*allowed=*/{}, run)) continue;
    // Another read waits until the gate opens, or is refused.
    for (Waiting& each : group.jobs) each.read = last_request_ + 1;
    waiting_.insert(waiting_.begin(),
                    std::make_move_iterator(group.jobs.begin()),
                    std::make_move_iterator(group.jobs.end()));
  }
  Read();
  if (!resting_.empty()) GoLater(resting_.begin()->first);
}

void ScriptRunner::HandleReply(Reply reply) {
  const uint64_t request = reply.request.value();
  const auto flight = flights_.find(request);
  if (flight != flights_.end()) {
    Flight ended = std::move(flight->second);
    flights_.erase(flight);
    return HandleCommitted(std::move(ended), reply);
  }
  read_ = 0;
  std::deque<Waiting> others;
  for (Waiting& each : std::exchange(waiting_, {})) {
    if (each.read == request && !reply.status.ok()) {
      Answer(each,
             absl::UnavailableError(absl::StrCat(
                 "the request was not applied: ", reply.status.message())));
      continue;
    }
    if (each.read == request) each.read = 0;
    others.push_back(std::move(each));
  }
  waiting_ = std::move(others);
}

// One at a time: it serves all that came before it began.
void ScriptRunner::Read() {
  if (read_ != 0) return;
  const bool is_wanted =
      std::any_of(waiting_.begin(), waiting_.end(),
                  [](const Waiting& each) { return each.read != 0; });
  if (!is_wanted) return;
  read_ = ++last_request_;
  for (Waiting& each : waiting_) {
    if (each.read != 0) each.read = read_;
  }
  // The jobs run in the next event-loop iteration, where they may write.
  const auto finish = [this](const absl::Status& status) {
    OnReply({.request = RequestId(read_), .status = status});
  };
  gate_.ReadAfter(
      Get{.key = std::string(kReadKey), .keys_only = true}, kSelf.value(),
      /*needs=*/{}, [=](const StoreView&) { finish(absl::OkStatus()); },
      finish);
}

ScriptRunner::Keys ScriptRunner::KeysOf(const Waiting& waiting) {
  Keys keys;
  waiting.job->VisitKeys(
      [&keys](absl::string_view key) { keys.emplace_back(key); });
  return keys;
}

std::vector<ScriptRunner::Group> ScriptRunner::TakeGroups() {
  std::vector<Group> groups;
  absl::flat_hash_map<std::string, size_t> group_of;
  // Keys of jobs that have to wait: a later job that shares a key waits behind them.
  absl::flat_hash_set<std::string> held;
  std::deque<Waiting> others;
  for (Waiting& each : std::exchange(waiting_, {})) {
    Keys keys = KeysOf(each);
    bool may_run = each.read == 0;
    size_t chosen = groups.size();
    for (const std::string& key : keys) {
      may_run &= !busy_.contains(key) && !held.contains(key);
      const auto found = group_of.find(key);
      if (found == group_of.end()) continue;
      // One that would join two groups waits for both.
      may_run &= chosen == groups.size() || chosen == found->second;
      chosen = found->second;
    }
    if (chosen < groups.size()) {
      may_run &= !each.alone && !groups[chosen].jobs.front().alone &&
                 groups[chosen].jobs.size() < kGroupJobsMax;
    }
    if (!may_run) {
      held.insert(keys.begin(), keys.end());
      others.push_back(std::move(each));
      continue;
    }
    if (chosen == groups.size()) groups.emplace_back();
    for (std::string& key : keys) {
      if (!group_of.emplace(key, chosen).second) continue;
      groups[chosen].keys.push_back(std::move(key));
    }
    groups[chosen].jobs.push_back(std::move(each));
  }
  waiting_ = std::move(others);
  return groups;
}

void ScriptRunner::Run(const StoreView& view, Group group) {
  const ReplicaStatus& replica = backend_->replica();
  const absl::Status time = replica.CheckKnowsTime();
  ScriptSpace space(*view, replica.LogTime() - replica.ExpiriesAhead(),
                    value_bytes_max_, replica.ExpiriesAhead(),
                    replica.ExpiresByVotes() || !time.ok());
  const Time began = EventLoop::ReadClock();
  size_t done = 0;
  while (done < group.jobs.size() && space.bytes() < kGroupBytesMax &&
         (done == 0 || EventLoop::ReadClock() < began + kTurnTimeMax)) {
    group.jobs[done++].job->Run(space);
  }
  if (done < group.jobs.size()) {
    Group rest;
    rest.jobs.assign(std::make_move_iterator(group.jobs.begin() +
                                             static_cast<ptrdiff_t>(done)),
                     std::make_move_iterator(group.jobs.end()));
    group.jobs.resize(done);
    RunAgain(std::move(rest));
  }
  if (!space.HasWritten()) {
    for (const Waiting& each : group.jobs) Answer(each);
    if (!waiting_.empty()) GoLater();
    return;
  }
  Transaction commit = space.Commit();
  busy_.insert(group.keys.begin(), group.keys.end());
  // Its deadlines are counted from this node's time, so it must run again once that is known.
  if (!time.ok() && SetsTtl(commit)) {
    constexpr Duration kPause = 50 * kMillisecond;
    Free(group.keys, began + kPause);
    if (group.jobs.size() == 1 &&
        began + 4 * kPause >= group.jobs.front().deadline) {
      Answer(group.jobs.front(), time);
    } else {
      for (Waiting& each : group.jobs) each.alone = true;
      RunAgain(std::move(group));
    }
    return GoLater();
  }
  const uint64_t request = ++last_request_;
  // A write of several clients must not be abandoned with one of them.
  ClientId owner = group.jobs.front().client;
  for (const Waiting& each : group.jobs) {
    if (each.client != owner) owner = kSelf;
  }
  flights_.emplace(request, Flight{std::move(group), began});
  // It has no user: scripts run after a linearizable read, and several users' may share a write.
  backend_->ExecuteFor(owner, kSelf, RequestId(request), std::move(commit));
}

void ScriptRunner::HandleCommitted(Flight flight, const Reply& reply) {
  Group& group = flight.group;
  const Time now = EventLoop::ReadClock();
  if (reply.status.ok() && reply.executed) {
    for (const Waiting& each : group.jobs) Answer(each);
    // As long as another node may need to write them, as a rule.
    const bool is_wanted =
        std::any_of(waiting_.begin(), waiting_.end(), [&](const Waiting& each) {
          const Keys keys = KeysOf(each);
          return std::find_first_of(keys.begin(), keys.end(),
                                    group.keys.begin(),
                                    group.keys.end()) != keys.end();
        });
    const auto pause_max = static_cast<uint64_t>(2 * (now - flight.began) + 1);
    return Free(
        group.keys,
        is_wanted ? now + static_cast<Duration>(random_() % pause_max) : now);
  }
  Free(group.keys, now);
  const bool is_too_large = absl::IsInvalidArgument(reply.status);
  if (reply.status.ok() || (is_too_large && group.jobs.size() > 1) ||
      (flight.is_cancelled && absl::IsResourceExhausted(reply.status))) {
    for (Waiting& each : group.jobs) each.alone |= is_too_large;
    return RunAgain(std::move(group));
  }
  for (const Waiting& each : group.jobs) Answer(each, reply.status);
}

void ScriptRunner::Free(const Keys& keys, Time from) {
  if (from > EventLoop::ReadClock()) {
    resting_.emplace(from, keys);
    return;
  }
  for (const std::string& key : keys) busy_.erase(key);
}

// Before those that came later.
void ScriptRunner::RunAgain(Group group) {
  const Time now = EventLoop::ReadClock();
  for (auto each = group.jobs.rbegin(); each != group.jobs.rend(); ++each) {
    if (now < each->deadline) {
      waiting_.push_front(std::move(*each));
    } else {
      Answer(*each,
             absl::ResourceExhaustedError(absl::StrCat(
                 "concurrent writes changed the keys on every attempt for ",
                 kJobPatience / kSecond,
                 " s, so the request was not applied; retry")));
    }
  }
  GoLater();
}

void ScriptRunner::Answer(const Waiting& to, absl::Status status) {
  Reply reply;
  reply.client = to.client;
  reply.request = to.request;
  reply.status = std::move(status);
  answer_(std::move(reply));
}

void ScriptRunner::Answer(const Waiting& to) {
  Reply reply;
  reply.client = to.client;
  reply.request = to.request;
  reply.entries.push_back({"", to.job->Answer()});
  answer_(std::move(reply));
}

}  // namespace distdb
