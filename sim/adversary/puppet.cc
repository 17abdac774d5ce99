#include "sim/adversary/puppet.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/modes.h"

namespace distdb::sim {
namespace {

// Where its clocks begin: the monotonic one, and the wall clock.
constexpr Duration kClockBegin = kSecond;
constexpr int64_t kWallBegin = 1'700'000'000'000'000'000;

}  // namespace

Puppet::Puppet(const Stage& stage, NodeId self, const Signer* signer) {
  Config config = stage.plan().config;
  config.self = self;
  config.digester = stage.digester();
  config.signer = signer;
  if (!MembersOf(config).Contains(self)) config.raft.has_its_disk = false;
  absl::StatusOr<std::unique_ptr<Replica>> replica =
      Replica::Create(config, {});
  DISTDB_CHECK(replica.ok(), "the configuration is that of all replicas");
  replica_ = *std::move(replica);
}

Time Puppet::deadline() const {
  // Far deadlines must not overflow.
  if (owed_.deadline() == kNever) return kNever;
  const Time due = owed_.deadline() + -kClockBegin;
  return due > stops_at_ ? kNever : std::max(due, now_);
}

WallTime Puppet::WallAt(Time now) const {
  return WallTime(kWallBegin + std::min(now, stops_at_).value() + ahead_);
}

void Puppet::Wake(Time now) {
  if (deadline() <= now) Tick(now);
}

void Puppet::ShiftClocks(Time now, Duration by) {
  ahead_ += by;
  report_at_ = Time(0);
  Tick(now);
}

void Puppet::TellClocks(Time now) {
  report_at_ = now + kSecond;
  const Config& config = replica_->config();
  for (const NodeId peer : MembersOf(config).Without(config.self)) {
    Handle(PeerClock{peer, WallAt(now)});
  }
}

void Puppet::Tick(Time now) {
  now_ = now;
  now = std::min(now, stops_at_);
  owed_.Give(now + kClockBegin);
  Handle(distdb::Tick{.now = now + kClockBegin, .wall_now = WallAt(now)});
  if (now >= report_at_) TellClocks(now);
}

void Puppet::Step(Time now, Event event) {
  now_ = now;
  if (owed_.IsOwedBefore(std::min(now, stops_at_) + kClockBegin)) Tick(now);
  Handle(std::move(event));
}

void Puppet::Write(Time now, size_t face, uint64_t request) {
  constexpr uint64_t kBeyondHonestRequests = 9'000;
  const Mode mode = replica_->config().mode;
  Command command = distdb::Write{
      {{.key = "k0", .value = absl::StrCat("twin-", face, "-", request - 1)}}};
  if (DeclarationOf(mode) != nullptr)
    command =
        Call{RowOf(mode).clients->draw(kBeyondHonestRequests + request, 0)};
  Step(now, Request{.client = ClientId(1),
                    .request = RequestId(request),
                    .command = std::move(command)});
}

void Puppet::Handle(Event event) {
  events_.push_back(std::move(event));
  while (!events_.empty()) {
    const Event next = std::move(events_.front());
    events_.pop_front();
    effects_.Clear();
    replica_->Step(next, effects_);
    CarryOut();
  }
}

void Puppet::CarryOut() {
  for (const Record& record : effects_.persist) records_.push_back(record);
  for (Envelope& envelope : effects_.send) said_.push_back(std::move(envelope));
  held_.HandOver(effects_.persist);
  for (Envelope& envelope : effects_.send_after_persist) {
    held_.Add(std::move(envelope));
  }
  if (!effects_.persist.empty()) held_.Persist(effects_.persist.back().token);
  while (std::optional<Envelope> next = held_.Release()) {
    said_.push_back(*std::move(next));
  }
  for (const Token token : effects_.load) {
    const auto found = std::find_if(
        records_.begin(), records_.end(),
        [&](const Record& record) { return record.token == token; });
    if (found == records_.end()) {
      events_.push_back(LoadFailed{token, "there is no such record"});
    } else {
      events_.push_back(Loaded{*found});
    }
  }
  if (const Token kept = effects_.discard_before; kept > Token(0)) {
    std::erase_if(records_,
                  [&](const Record& record) { return record.token < kept; });
  }
  owed_.Ask(effects_.next_deadline);
  if (!effects_.persist.empty()) {
    events_.push_back(Persisted{effects_.persist.back().token});
  }
}

}  // namespace distdb::sim
