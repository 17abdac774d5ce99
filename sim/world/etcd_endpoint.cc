#include "sim/world/etcd_endpoint.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "sim/choice/mix.h"
#include "sim/world/value_damage.h"

namespace distdb::sim {
namespace {

// One key, a few, or as in a real node.
size_t SliceBytes(const Plan& plan) {
  const size_t sizes[] = {1, 1, 400, service::Options().slice_bytes};
  return sizes[plan.etcd_clients % std::size(sizes)];
}

}  // namespace

EtcdEndpoint::EtcdEndpoint(RunState* run, const Replica* replica)
    : run_(*run),
      replica_(*replica),
      status_({.replica = [replica] { return replica; }}),
      service_({.progress_interval = 2 * kSecond,
                .slice_bytes = SliceBytes(run->plan)},
               this) {
  Schedule();
}

void EtcdEndpoint::Open(const std::shared_ptr<EtcdStream>& stream,
                        bool requires_leader) {
  streams_[stream->id] = stream;
  if (requires_leader)
    inbox_.emplace_back([this, id = stream->id] {
      service_.RequireLeader(id, /*throughout=*/true);
    });
}

void EtcdEndpoint::Send(const EtcdStream& stream, const service::Caller& caller,
                        const service::Request& request) {
  inbox_.emplace_back(
      [=, this, id = stream.id] { service_.Handle(id, caller, request); });
  Schedule();
}

void EtcdEndpoint::Close(const EtcdStream& stream) {
  streams_.erase(stream.id);
  inbox_.emplace_back([this, id = stream.id] { service_.End(id); });
  Schedule();
}

void EtcdEndpoint::Schedule() {
  const Time deadline =
      std::min(service_.NextDeadline(),
               fetches_.empty() ? kNever : fetches_.begin()->first);
  const Time due = inbox_.empty() ? std::max(Now(), deadline) : Now();
  if (due >= turn_at_) return;
  turn_at_ = due;
  run_.agenda.Push(due, Agenda::Kind::kEtcdService, replica_.config().self);
}

std::vector<Request> EtcdEndpoint::Turn() {
  if (Now() < turn_at_) return {};
  turn_at_ = kNever;
  const ValueDamage::Scope damage(run_, replica_);
  for (const auto& deliver : std::exchange(inbox_, {})) deliver();
  while (!fetches_.empty() && fetches_.begin()->first <= Now())
    service_.gate().OnFetched(fetches_.extract(fetches_.begin()).mapped());
  service_.Tick();
  std::vector<Request> commands = service_.TakeCommands();
  Schedule();
  return commands;
}

void EtcdEndpoint::OnStep(const Effects& effects) {
  const ValueDamage::Scope damage(run_, replica_);
  if (effects.restored.has_value()) service_.OnStateTransfer();
  for (const Delivery& delivery : effects.delivered)
    service_.OnDelivered(delivery);
  service_.gate().Poll();
  Schedule();
}

void EtcdEndpoint::OnReply(Reply reply) {
  const ValueDamage::Scope damage(run_, replica_);
  service_.OnReply(std::move(reply));
  Schedule();
}

void EtcdEndpoint::OnCrash() {
  for (const auto& [id, stream] : streams_) Fail(id, absl::CancelledError(""));
}

uint64_t EtcdEndpoint::Random() {
  Mixer mixer(++draws_);
  mixer.Add(replica_.config().self.value());
  mixer.Add(replica_.config().raft.process);
  return mixer.Low();
}

bool EtcdEndpoint::LeadsWithOverdueLease() const {
  return replica_.replicator().Leads()->leader == replica_.config().self &&
         HasHistory() &&
         replica_.store().leases()->next_end() <= replica_.LogTime();
}

bool EtcdEndpoint::HasLeader() const {
  const std::optional<Leadership> known = replica_.replicator().Leads();
  return known.has_value() && known->leader.has_value();
}

EtcdStream* EtcdEndpoint::Notify(service::StreamId id) {
  const auto found = streams_.find(id);
  if (found == streams_.end() || !found->second->error.ok()) return nullptr;
  run_.agenda.Push(Now(), Agenda::Kind::kEtcdClient, NodeId(), NodeId(),
                   found->second->client);
  return found->second.get();
}

void EtcdEndpoint::Respond(service::StreamId id, service::Response response) {
  EtcdStream* const stream = Notify(id);
  if (stream == nullptr) return;
  if (auto* const part = std::get_if<service::RangePart>(&response.is)) {
    std::vector<etcd::RangeAnswer>& ranges = stream->ranges;
    if (part->is_first)
      ranges.push_back({{}, part->answer.more, part->answer.count});
    std::ranges::move(part->answer.kvs, std::back_inserter(ranges.back().kvs));
    stream->busy_until = Now() + stream->part_time;
    if (stream->part_time > kMillisecond) slow_read_until_ = stream->busy_until;
    if (!part->IsLast()) return;
    if (part->outline == nullptr) {
      response.is = std::move(ranges.back());
    } else {
      etcd::Answer answer{response.revision, part->outline->is};
      auto next = ranges.begin();
      etcd::ForEachDeferred(answer.is, [&](auto& each) {
        for (etcd::KeyValue& kv : (next++)->kvs) AddKey(each, std::move(kv));
        each.is_deferred = false;
      });
      response = *service::ToResponse(std::move(answer));
    }
  }
  if (auto* const update = std::get_if<service::WatchUpdate>(&response.is)) {
    std::ranges::move(update->events, std::back_inserter(stream->held));
    if (update->fragment || update->bytes_after > 0) {
      stream->busy_until = Now() + stream->part_time;
      return;
    }
    update->events = std::exchange(stream->held, {});
  }
  stream->unread.push_back(std::move(response));
  stream->has_history = HasHistory();
}

void EtcdEndpoint::Fail(service::StreamId id, absl::Status status) {
  if (EtcdStream* const stream = Notify(id)) stream->error = std::move(status);
}

// One value in four is never cached.
bool EtcdEndpoint::Prefetch(service::StreamId id,
                            absl::Span<const Value> values) {
  const auto found = streams_.find(id);
  const auto is_cold = [](const Value& value) { return value.crc() % 4 == 0; };
  if (found == streams_.end() || std::ranges::none_of(values, is_cold))
    return false;
  fetches_.emplace(Now() + kMillisecond, id);
  found->second->cold_read_at = Now();
  if (found->second->cold_reads++ == 0) {
    const Store& store = replica_.store();
    found->second->values =
        store.live_keys() + store.history()->end() - store.history()->first();
  }
  return true;
}

size_t EtcdEndpoint::Unread(service::StreamId id) const {
  // Values are small here, so two unread responses make a client slow.
  const auto found = streams_.find(id);
  if (found == streams_.end()) return 0;
  const EtcdStream& stream = *found->second;
  return Now() < stream.busy_until
             ? SIZE_MAX
             : stream.unread.size() * service::Watches::kBytesMax;
}

}  // namespace distdb::sim
