#include "sim/world/nodes.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/config.h"
#include "core/snapshot/snapshot.h"
#include "core/store/entries_codec.h"
#include "sim/observe/describe.h"
#include "sim/plan/settings.h"
#include "sim/world/value_damage.h"

namespace distdb::sim {

Nodes::Nodes(const Surroundings& around)
    : run_(*around.run),
      channels_(*around.channels),
      traffic_(*around.traffic),
      turns_(*around.turns),
      script_(*around.script),
      clients_(*around.clients),
      machines_(*around.machines),
      old_machines_(*around.old_machines),
      disk_faults_(around.run),
      order_(run_.plan.nodes()),
      streams_(run_.plan.nodes()) {
  const Plan& plan = run_.plan;
  hosts_.reserve(static_cast<size_t>(plan.nodes()));
  for (const NodeId node : NodeSet::FirstN(plan.nodes())) {
    const size_t i = node.value();
    hosts_.push_back({.clock = NodeClock(plan.drift_ppm[i], plan.wall_offset[i],
                                         plan.turn_time[i]),
                      .rare_events = std::make_unique<DrawnRareEvents>(
                          node, &plan, run_.chooser, &run_.faults),
                      .signer = NodeSigner(&run_.signatures, node)});
    if (plan.disk.bytes && !plan.liars.Contains(node)) {
      const auto draw = [&](uint64_t n, uint64_t occurrence) {
        return run_.chooser->Choose({.decision = Decision::kDiskBytes,
                                     .from = node,
                                     .occurrence = occurrence},
                                    n);
      };
      hosts_.back().disk.KeepBytes(
          node, {.segment_bytes = draw(2, 1) == 0 ? uint64_t{1024} : 4096,
                 .tears = plan.disk.damages_tail,
                 .copies_on_write = draw(2, 2) == 0,
                 .read_fault = ValueDamage(&run_, node)});
    }
    if (!plan.Honest().Contains(node)) continue;
    if (plan.wall_offset[i] != 0) run_.Count(FaultName::kClockOffset);
    if (plan.drift_ppm[i] != 0) run_.Count(FaultName::kClockDrift);
  }
}

bool Nodes::IsHeldBack(NodeId node) const {
  // Many rounds of asking for what was lost, and of telling it.
  constexpr Duration kPatience = 5 * kSecond;
  if (!run_.healed || run_.now() < run_.plan.heal_at + kPatience) return false;
  // There what is kept for others makes room.
  if (replica(node)->replicator().MaySkip()) return false;
  const NodeSet core = run_.plan.Correct();
  const Seq all = replica(node)->Watermark(node);
  if (all == Seq(0)) return false;
  for (const NodeId hears : core) {
    // A planted bug may keep it from starting, where another one is looked for.
    if (replica(hears) == nullptr) continue;
    for (const NodeId tells : NodeSet::FirstN(run_.plan.nodes())) {
      if (core.Contains(tells)) continue;
      const PeerView view = replica(hears)->View(tells);
      if (view.watermarks[node.value()] < all) return true;
    }
  }
  return false;
}

void Nodes::Report(NodeId node, std::string what) {
  run_.verdict->Report({.property = Property::kCrash,
                        .at = run_.now(),
                        .nodes = NodeSet::Of(node),
                        .instance = std::nullopt,
                        .what = std::move(what)});
}

void Nodes::ReportDisk(NodeId node, absl::string_view problem) {
  Report(node, absl::StrCat("the disk of ", Describe(node), ": ", problem));
}

void Nodes::TellIncident(NodeId node, Incident incident, Duration by) {
  for (Observer* observer : run_.audience.all()) {
    observer->OnIncident(run_.now(), node, incident, by);
  }
}

void Nodes::Handle(const Agenda::Entry& entry) {
  using Kind = Agenda::Kind;
  const NodeId node = entry.node;
  Host& host = HostOf(node);
  if (entry.kind == Kind::kLoad) {
    if (host.replica != nullptr) Load(node, Token(entry.number));
    return;
  }
  if (!IsCurrent(entry)) return;
  switch (entry.kind) {
    case Kind::kTick:
      if (host.clock.ComesUp(run_.now())) return Tick(node);
      return QueueTick(node, host, host.clock.Queue());
    case Kind::kWrite:
      return WriteRecords(node);
    case Kind::kBeginFsync:
      return BeginFsync(node);
    case Kind::kCompleteFsync:
      return CompleteFsync(node);
    case Kind::kHeldVote:
      if (host.votes->ReleasesAt() <= run_.now())
        host.votes->Release(run_.now());
      return;
    case Kind::kCrash:
      if (MayCrash(node)) CrashAtDisk(node, FaultName::kCrashAtFsync);
      return;
    default:
      DISTDB_CHECK(false, "the world handles all else");
  }
}

// --- Starts ---

Config Nodes::ConfigOf(NodeId node) {
  const Host& host = HostOf(node);
  Config config = host.epoch_config.value_or(run_.plan.config);
  config.self = node;
  config.digester = run_.digester;
  config.signer = &host.signer;
  config.rare_events = host.rare_events.get();
  config.raft.process = host.incarnation;
  if (host.lost_disk) config.raft.has_its_disk = false;
  return config;
}

void Nodes::Start(NodeId node) {
  Host& host = HostOf(node);
  ++host.incarnation;
  const absl::Status recovered = host.disk.Recover();
  if (!recovered.ok()) return ReportDisk(node, recovered.message());
  Config config = ConfigOf(node);
  const bool is_changed = host.incarnation > 1 && run_.plan.later.has_value();
  if (is_changed) Reconfigure(*run_.plan.later, config);
  if (machines_.may_change()) {
    machines_.Configure({node}, !host.disk.kept().empty(), config);
  }
  config.value_log = host.disk.value_log();
  const std::vector<Record> kept = host.disk.TakeRecovered();
  stepping_ = node;
  Recovered found;
  absl::StatusOr<std::unique_ptr<Replica>> replica =
      Replica::Create(config, kept, &found.delivered);
  if (!replica.ok() && is_changed &&
      absl::StrContains(replica.status().message(), "the former window")) {
    // Somebody does as it says.
    config.window = run_.plan.config.window;
    found.delivered.clear();
    replica = Replica::Create(config, kept, &found.delivered);
  }
  stepping_ = kNobody;
  if (!replica.ok()) {
    return Report(node, absl::StrCat(Describe(node), " does not start: ",
                                     replica.status().message()));
  }
  host.reclaimer.reset();
  host.replica = *std::move(replica);
  host.decider = dynamic_cast<const Decider*>(&host.replica->replicator());
  host.told_decisions = host.told_states = 0;
  if (machines_.may_change())
    machines_.NoteStart({node}, host.replica->replicator());
  if (FindSnapshot(host.disk.kept()).has_value()) {
    run_.Count(FaultName::kSnapshotStart);
  }
  host.clock.Begin(run_.now());
  host.hears_clock_at.assign(hosts_.size(), Time(0));
  host.owed = OwedTick();
  host.repair = RepairWatch();
  if (run_.plan.overload.IsOn()) host.votes = NewVotePacer(node);
  for (Observer* observer : run_.audience.all()) {
    observer->OnStart(run_.now(), node, host.disk.records());
  }
  order_.Complete(node, *host.replica, found.delivered);
  const bool has_epochs = host.epoch_config.has_value();
  if (!has_epochs)
    found.skipped =
        streams_.CompleteStart(node, *host.replica, found.delivered);
  for (const NodeId origin :
       NodeSet::FirstN(has_epochs ? config.nodes : run_.plan.nodes())) {
    found.watermarks.push_back(host.replica->Watermark(origin));
  }
  found.undelivered = host.replica->replicator().Undelivered();
  for (Observer* observer : run_.audience.all()) {
    observer->OnRecovered(run_.now(), node, found);
  }
  Tick(node);
}

// --- Crashes ---

void Nodes::Apply(const Crash& crash) {
  const NodeId node = crash.node;
  Host& host = HostOf(node);
  host.died = host.died || crash.for_good;
  if (crash.for_good) run_.Count(FaultName::kDeath);
  if (host.replica == nullptr) return;
  run_.Count(FaultName::kCrash);
  if (crash.kind == Crash::Kind::kPowerCut) {
    run_.Count(FaultName::kPowerCut);
  }
  LetDiskRest(host);
  const Token lost_from =
      disk_faults_.EndProcess(crash, host.crashes, host.disk);
  ++host.crashes;
  if (host.decider != nullptr) {
    for (const std::string& state :
         host.decider->StatesOnDisk(host.disk.records().size())) {
      for (Observer* observer : run_.audience.all())
        observer->OnNodeState(run_.now(), node, state);
    }
  }
  host.reclaimer.reset();
  host.replica.reset();
  host.held.Clear([this](const HeldMessage& held) {
    traffic_.messages().Drop(held.message);
  });
  host.write_queued = false;
  host.fsync_queued = false;
  Apply(Pause{.node = node, .begins = false});
  ++host.incarnation;
  for (Observer* observer : run_.audience.all()) {
    observer->OnCrash(run_.now(), node, lost_from);
  }
  channels_.CloseAll(node);
}

void Nodes::TakeDown(NodeId node) {
  HostOf(node).died = true;
  Apply(Crash{.node = node});
}

void Nodes::ReplaceLog(NodeId node, std::vector<Record> log) {
  Apply(Crash{.node = node, .kind = Crash::Kind::kProcess});
  HostOf(node).died = false;
  HostOf(node).disk.Replace(std::move(log));
}

void Nodes::StepWithoutCrash(NodeId node, const Event& event) {
  may_crash_ = false;
  Step(node, event);
  may_crash_ = true;
}

bool Nodes::MayCrash(NodeId node) const {
  return may_crash_ && !run_.healed && !run_.plan.liars.Contains(node) &&
         chance_crashes_ < run_.plan.crash.count_max;
}

void Nodes::CrashByChance(NodeId node, std::optional<Crash::Kind> kind) {
  const CrashPlan& plan = run_.plan.crash;
  Host& host = HostOf(node);
  ++chance_crashes_;
  const Duration down =
      plan.down_time + run_.Draw({.decision = Decision::kRestartDelay,
                                  .from = node,
                                  .occurrence = host.crashes},
                                 plan.down_jitter);
  if (!kind.has_value()) {
    const bool process_only =
        run_.chooser->Chance({.decision = Decision::kCrashIsOfProcess,
                              .from = node,
                              .occurrence = host.crashes},
                             plan.process_per_mille);
    kind = process_only ? Crash::Kind::kProcess : Crash::Kind::kPowerCut;
  }
  Apply(Crash{.node = node, .kind = *kind});
  if (host.died) return;
  run_.agenda.Push(run_.now() + down, Agenda::Kind::kRestart, node, NodeId(),
                   host.incarnation);
}

// --- Incidents ---

void Nodes::Apply(const LoseDisk& lost) {
  const NodeId node = lost.node;
  DISTDB_CHECK(run_.plan.amnesiacs.Contains(node),
               "who forgets is in the budget");
  run_.Count(FaultName::kAmnesia);
  HostOf(node).lost_disk = true;
  Apply(Crash{.node = node, .keeps = 0});
  TellIncident(node, Incident::kDiskForgets);
  if (lost.how == LoseDisk::How::kNewMachine && machines_.may_change() &&
      !machines_.IsNew(node)) {
    machines_.Renew(node);
    Host& host = HostOf(node);
    if (lost.old_machine_returns && host.disk.Recover().ok()) {
      Config config = ConfigOf(node);
      config.rare_events = nullptr;
      old_machines_.Start(config, host.clock, host.disk.kept(),
                          lost.tamper_seed);
    }
  }
  const absl::Status read = disk_faults_.Lose(lost, HostOf(node).disk);
  if (!read.ok()) ReportDisk(node, read.message());
}

void Nodes::Apply(const FullDisk& full) {
  Host& host = HostOf(full.node);
  if (host.disk_full == full.begins) return;
  host.disk_full = full.begins;
  host.disk.SetFull(full.begins);
  TellIncident(full.node,
               full.begins ? Incident::kDiskFull : Incident::kDiskHasRoom);
}

void Nodes::Apply(const Pause& pause) {
  const NodeId node = pause.node;
  const bool is_down = replica(node) == nullptr;
  if (turns_.IsPaused(node) == pause.begins) return;
  if (pause.begins) {
    if (is_down) return;
    turns_.Pause(node);
    run_.Count(pause.suspends ? FaultName::kSuspension : FaultName::kPause);
    traffic_.SetSuspended(node, pause.suspends);
    if (pause.suspends) HostOf(node).clock.Suspend(run_.now());
    return TellIncident(node, Incident::kPause, pause.suspends ? 1 : 0);
  }
  turns_.EndPause(node);
  traffic_.SetSuspended(node, false);
  if (!is_down) TellIncident(node, Incident::kGoesOn);  // Else a crash ends it.
  if (!is_down && HostOf(node).clock.suspended_at() != kNever)
    EndSuspension(node);
  turns_.GoOn(node);
}

void Nodes::Resume(Host& host, Store store) {
  std::string state;
  host.replica->Save(state);
  absl::StatusOr<std::unique_ptr<Replica>> replica =
      Replica::Resume(host.replica->config(), std::move(store), state);
  DISTDB_CHECK(replica.ok(), "a replica goes on from its own state");
  host.reclaimer.reset();
  host.replica = *std::move(replica);
}

void Nodes::ResumeAsRecorded(Host& host) {
  Store store;
  std::optional<std::string> after;
  for (bool last = false; !last;) {
    std::vector<Value> values;
    const std::string run = EncodeEntries(host.replica->store(), after, last,
                                          kEntriesBytes, &values);
    DISTDB_CHECK(DecodeEntries(run, store, values).ok(),
                 "a store reads its entries");
  }
  Resume(host, std::move(store));
}

void Nodes::FlipMemory(NodeSet nodes) {
  for (const NodeId node : nodes) {
    Host& host = HostOf(node);
    if (host.replica == nullptr) continue;
    Store store;
    bool has_flipped = false;
    for (const auto& [key, entry] : host.replica->store().entries()) {
      Entry held = entry;
      std::string value(entry.value);
      if (!has_flipped && !held.deleted && !held.value.empty()) {
        value[0] = static_cast<char>(value[0] ^ 1);
        has_flipped = true;
      }
      held.value = value;
      store.Restore(key, held);
    }
    if (!has_flipped) continue;
    Resume(host, std::move(store));
    run_.Count(FaultName::kMemoryFlip);
    return TellIncident(node, Incident::kMemoryFlips);
  }
}

void Nodes::Apply(const ClockJump& jump) {
  const bool is_false = run_.plan.false_clocks.Contains(jump.node);
  run_.Count(is_false ? FaultName::kFalseClock : FaultName::kClockJump);
  HostOf(jump.node).clock.Jump(jump.by);
  TellIncident(jump.node, Incident::kClockJump, jump.by);
  DelayReports(jump.node);
}

void Nodes::DelayReports(NodeId node) {
  constexpr Duration kDelay = 10 * kMillisecond;
  const Time at = run_.now() + kDelay;
  HostOf(node).hears_clock_at.assign(hosts_.size(), at);
  run_.agenda.Push(at, Agenda::Kind::kPings, node);
}

void Nodes::EndSuspension(NodeId node) {
  Host& host = HostOf(node);
  const Duration length = run_.now() - host.clock.suspended_at();
  host.clock.Resume(run_.now());
  DelayReports(node);
  // TCP still delivers the reports that were sent as the machine stopped.
  for (const NodeId peer : run_.plan.Replicas().Without(node)) {
    if (replica(peer) == nullptr || !TellTime(node)) continue;
    const auto earlier = [length](WallTime time) {
      return WallTime(std::max<int64_t>(time.value() - length, 0));
    };
    StepClock(node, {.peer = peer,
                     .wall_now = earlier(WallTimeOf(peer)),
                     .log_time = earlier(replica(peer)->LogClock()),
                     .sent_after = Time(host.owed.told().value() - 1)});
  }
}

bool Nodes::CanKnowTime(NodeId node) const {
  // Reports take a while, and drift adds to that.
  constexpr Duration kApartMax = kClocksApartMax * 3 / 4;
  if (replica(node) == nullptr) return true;
  const NodeSet members = replica(node)->Voters().With(node);
  const NodeSet up = members & run_.plan.Returning();
  for (const NodeId earliest : up) {
    const NodeSet close = up.Where([&](NodeId each) {
      const Duration ahead = WallTimeOf(each) - WallTimeOf(earliest);
      return ahead >= 0 && ahead <= kApartMax;
    });
    if (2 * close.size() > members.size()) return true;
  }
  return false;
}

}  // namespace distdb::sim
