#include "sim/world/world.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/check.h"
#include "sim/checkers/claims.h"
#include "sim/plan/changes.h"
#include "sim/plan/declaration.h"
#include "sim/world/admissions.h"
#include "sim/world/check_handler.h"
#include "sim/world/epoch_operator.h"
#include "sim/world/etcd_workload.h"
#include "sim/world/open_loop.h"

namespace distdb::sim {
namespace {

bool HasProbes(const Plan& plan) {
  return plan.progress_bound > 0 &&
         (RowOf(plan.config.mode).commands & kMayTransact) != 0;
}

const Plan& Checked(const Plan& plan) {
  const auto n = static_cast<size_t>(plan.nodes());
  DISTDB_CHECK(plan.network.link_delay.size() == n * n,
               "a plan gives every link its delay");
  DISTDB_CHECK(plan.wall_offset.size() == n && plan.turn_time.size() == n &&
                   plan.step_time.size() == n && plan.drift_ppm.size() == n,
               "a plan gives every node its clock and its turn");
  DISTDB_CHECK((plan.liars & plan.dead).empty(), "liars do not die");
  DISTDB_CHECK((plan.liars & plan.amnesiacs).empty(), "liars have no disk");
  DISTDB_CHECK((plan.liars & plan.joiners).empty(), "liars are there");
  return plan;
}

template <typename... Handlers>
struct Overloaded : Handlers... {
  using Handlers::operator()...;
};
template <typename... Handlers>
Overloaded(Handlers...) -> Overloaded<Handlers...>;

}  // namespace

World::World(const Plan& plan, Chooser* chooser, Verdict* verdict)
    : run_(Checked(plan), chooser, verdict),
      channels_(&run_),
      liars_(&run_, &traffic_),
      traffic_(&run_, &channels_, liars_.delay_picker()),
      turns_(&run_, &traffic_),
      script_(&run_),
      clients_(&run_),
      ending_(&run_, &clients_),
      machines_(&run_),
      old_machines_(&run_, &machines_, &channels_, &traffic_),
      operator_(&run_, &machines_),
      nodes_({.run = &run_,
              .channels = &channels_,
              .traffic = &traffic_,
              .turns = &turns_,
              .script = &script_,
              .clients = &clients_,
              .machines = &machines_,
              .old_machines = &old_machines_}) {
  chooser->ExpectMessages(plan.nodes());
  liars_.MaybeEavesdrop();
}

World::~World() = default;

inline bool World::MustWait(const Entry& entry) {
  if (entry.kind == Kind::kTick && nodes_.IsVoid(entry)) return true;
  if (!turns_.MayWait()) return false;
  if (entry.kind == Kind::kArrival) {
    traffic_.LetFirstArrive(entry.number);
    if (traffic_.IsSuspended(traffic_.ReceiverAt(entry.number))) {
      traffic_.Arrive(entry.number, std::get<Receive>(received_));
      return true;
    }
  }
  return turns_.MakeWait(entry);
}

inline void World::Arrive(uint64_t place) {
  Receive& received = std::get<Receive>(received_);
  const bool is_up = nodes_.TellTime(traffic_.ReceiverAt(place));
  const NodeId to = traffic_.Arrive(place, received);
  if (to == kNobody) return;
  if (run_.plan.liars.Contains(to)) {
    return liars_.HandleMessage(to, received.from, received.message);
  }
  if (machines_.may_change() && Divert(to, received.from)) return;
  if (!is_up) return;
  nodes_.TellClock(to, received.from);
  nodes_.NoteReceived(to, received);
  nodes_.StepNow(to, received_);
}

void World::Run() {
  const NodeSet all = NodeSet::FirstN(run_.plan.nodes());
  if (run_.plan.etcd_clients != 0 &&
      Claims(run_.plan, Property::kEtcdWatches)) {
    etcd_ = std::make_unique<EtcdWorkload>(&run_, &nodes_);
    AddStateChecker(etcd_.get());
  }
  if (HasProbes(run_.plan)) AddChecker(&probes_);
  if (run_.plan.overload.IsOn() && !run_.plan.Correct().empty()) {
    open_loop_ = std::make_unique<OpenLoop>(&run_, traffic_.queues());
    AddChecker(open_loop_.get());
    admissions_ =
        std::make_unique<Admissions>(&run_, &nodes_, open_loop_.get());
    AddChecker(admissions_.get());
  }
  if (HasEpochChanges(run_.plan)) BeginEpochs();
  try {
    if (run_.plan.heal_at != kNever) {
      run_.agenda.Push(run_.plan.heal_at, Kind::kHeal);
    }
    run_.agenda.Push(Time(kSecond), Kind::kPings, kNobody);
    for (const NodeId node : run_.plan.Replicas()) {
      if (!run_.plan.joiners.Contains(node) && MayStart(node))
        nodes_.Start(node);
    }
    for (const NodeId a : all) {
      for (const NodeId b : all) {
        if (a < b) channels_.Dial(a, b);
      }
    }
    while (!is_over_ && !run_.verdict->EndsRun()) {
      // At one moment, the script's actions come before all else.
      const Time next = std::min(run_.agenda.NextTime(), script_.next_at());
      if (next == kNever) break;
      const Entry entry = script_.next_at() == next ? script_.TakeNext()
                                                    : run_.agenda.Take(next);
      if (MustWait(entry)) continue;
      // Most of what comes up are messages.
      if (entry.kind == Kind::kArrival) {
        Arrive(entry.number);
      } else {
        Handle(entry);
      }
    }
    if (!run_.verdict->EndsRun()) run_.audience.Finish(run_.now());
    run_.verdict->Finish();
  } catch (const CheckFailed& failed) {
    const NodeId stepping = nodes_.stepping();
    run_.verdict->Report(
        {.property = Property::kCrash,
         .at = run_.now(),
         .nodes = stepping == kNobody ? NodeSet() : NodeSet::Of(stepping),
         .instance = std::nullopt,
         .what = failed.what(),
         .where = failed.where});
  }
}

void World::TakeTurn(NodeId node) {
  turns_.EndStep(node);
  while (const std::optional<Entry> entry = turns_.Next(node)) Handle(*entry);
}

void World::Handle(const Entry& entry) {
  switch (entry.kind) {
    case Kind::kArrival:
      return Arrive(entry.number);
    case Kind::kTick:
    case Kind::kWrite:
    case Kind::kBeginFsync:
    case Kind::kCompleteFsync:
    case Kind::kCrash:
    case Kind::kHeldVote:
    case Kind::kLoad:
      return nodes_.Handle(entry);
    case Kind::kAction:
      return Perform(entry.number);
    case Kind::kRestart:
      if (nodes_.IsCurrent(entry) && !nodes_.IsUp(entry.node)) {
        Start(entry.node);
      }
      return;
    case Kind::kConnect:
      return Connect(entry.node, entry.other);
    case Kind::kDisconnect:
      return Disconnect(entry.node, entry.other, entry.number);
    case Kind::kLie:
      return liars_.Say(entry.node, entry.other, entry.number);
    case Kind::kWakeLiars:
      return liars_.HandleWake();
    case Kind::kHeal:
      return Heal();
    case Kind::kRequest:
      if (without_files_.Contains(entry.node)) {
        return run_.agenda.Push(run_.now() + 50 * kMillisecond, Kind::kRequest,
                                entry.node, NodeId(), entry.number);
      }
      if (nodes_.replica(entry.node) == nullptr) return;
      if (const std::optional<Request> request = clients_.Take(entry.number)) {
        nodes_.Step(entry.node, *request);
      }
      return;
    case Kind::kClient:
      return clients_.GoOn();
    case Kind::kPings:
      return TellClocks(entry.node);
    case Kind::kLook:
      if (HasProbes(run_.plan))
        probes_.Look(script_.last_ask(), HasByzantineLeader());
      is_over_ = ending_.Look();
      return;
    case Kind::kTurn:
      return TakeTurn(entry.node);
    case Kind::kTransit:
      return LookAtTransit(entry.node, entry.other);
    case Kind::kTransitNews:
      return TellTransit(entry.node, entry.other);
    case Kind::kUplink:
      return traffic_.ServeUplink(entry.node);
    case Kind::kOffer:
      return open_loop_->Offer();
    case Kind::kOfferedWrite:
      return admissions_->Receive(entry.node, entry.number);
    case Kind::kAdmit:
      return admissions_->Admit(entry.node);
    case Kind::kCallback:
      return epochs_->Handle(entry);
    case Kind::kOperator:
      return GoOnWithChanges();
    case Kind::kCommand:
      return Command(entry.node, entry.number);
    case Kind::kEtcdClient:
    case Kind::kEtcdService:
      return etcd_->Handle(entry);
    case Kind::kRelink:
      return Relink({entry.node, /*is_old=*/entry.number != 0});
    case Kind::kOldMachine:
      return old_machines_.Wake(entry.node);
  }
}

// --- Channels ---

void World::Connect(NodeId a, NodeId b) {
  if (channels_.IsOpen(a, b)) return;
  const auto ends = Handshake(a, b);
  if (!ends.has_value()) return;
  // An end that has not noticed yet that the former channel is gone.
  Disconnect(a, b, channels_.Of(a, b));
  Disconnect(b, a, channels_.Of(b, a));
  if (!IsUp(ends->first) || !IsUp(ends->second)) return;
  if (epochs_ != nullptr && !epochs_->hosts().Handshake(a, b)) return;
  channels_.SetEnd(a, b, ends->first.is_old);
  channels_.SetEnd(b, a, ends->second.is_old);
  channels_.Open(a, b);
  traffic_.transits().Reset(a, b);
  TellPeerUp(a, b);
  TellPeerUp(b, a);
  traffic_.ReleaseStale(a, b);
}

void World::TellPeerUp(NodeId node, NodeId peer) {
  const uint64_t channel = channels_.Of(node, peer);
  if (channel == 0) return;  // The node has crashed meanwhile.
  if (run_.plan.liars.Contains(node)) {
    return liars_.HandlePeerUp(node, peer, channel);
  }
  if (machines_.may_change()) {
    machines_.Announce(EndOf(peer, node), EndOf(node, peer));
  }
  Step(EndOf(node, peer), PeerUp{peer});
  if (!run_.plan.network.tells_transit && !run_.plan.overload.IsOn()) return;
  const std::vector<Duration>& delay = run_.plan.network.link_delay;
  const auto link = [&](NodeId from, NodeId to) {
    return delay[from.value() * static_cast<size_t>(run_.plan.nodes()) +
                 to.value()];
  };
  Step(EndOf(node, peer), RoundTrip{peer, link(node, peer) + link(peer, node)});
}

void World::LookAtTransit(NodeId from, NodeId to) {
  Transits& transits = traffic_.transits();
  if (LinkQueues* const queues = traffic_.queues()) {
    if (!transits.Set(from, to, queues->HasBulkInTransit(from, to))) return;
    run_.agenda.Push(run_.now(), Kind::kTransitNews, from, to);
    run_.agenda.Push(run_.now(), Kind::kTransitNews, to, from);
  } else if (transits.Look(from, to)) {
    TellTransit(from, to);
    TellTransit(to, from);
  }
}

void World::TellTransit(NodeId node, NodeId peer) {
  const bool hears =
      channels_.Of(node, peer) != 0 && !run_.plan.liars.Contains(node);
  if (hears) Step(EndOf(node, peer), traffic_.transits().At(node, peer));
}

void World::Disconnect(NodeId node, NodeId peer, uint64_t channel) {
  if (!channels_.Close(node, peer, channel)) return;
  if (run_.plan.liars.Contains(node)) return liars_.HandlePeerDown(node, peer);
  Step(EndOf(node, peer), PeerDown{peer});
}

void World::Start(NodeId node) {
  if (!MayStart(node)) return;
  run_.Count(nodes_.HasStarted(node) ? FaultName::kRestart : FaultName::kJoin);
  ScheduleRetries(node);
  nodes_.Start(node);
  if (epochs_ != nullptr) epochs_->hosts().NoteStart(node);
  for (const NodeId peer : NodeSet::FirstN(run_.plan.nodes()).Without(node)) {
    if (nodes_.IsUp(peer) || old_machines_.IsUp(peer))
      channels_.Dial(node, peer);
  }
}

void World::StartIfDown(NodeId node) {
  if (!nodes_.IsUp(node) && !nodes_.HasDied(node)) Start(node);
}

// --- The plan ---

void World::Perform(uint32_t action) {
  const auto perform = Overloaded{
      [&](const Ask& ask) { PerformAsk(ask, action); },
      [&](const Restart& restart) {
        if (nodes_.HasStarted(restart.node)) StartIfDown(restart.node);
      },
      [&](const Join& join) {
        if (!nodes_.HasStarted(join.node)) StartIfDown(join.node);
      },
      [&](const Say& say) {
        std::optional<Message> message = script_.MessageOf(say);
        fired_[action] = message.has_value();
        if (!message.has_value()) return;
        liars_.Say(say.liar, say.to,
                   traffic_.messages().Add(*std::move(message)));
      },
      [&](const Equivocate& equivocate) { liars_.HandleTurn(equivocate.liar); },
      [&](const Partition& partition) {
        fired_[action] = !run_.healed || !partition.begins;
        if (run_.healed) return;
        if (partition.begins) {
          run_.Count(partition.one_way ? FaultName::kOneWayPartition
                                       : FaultName::kPartition);
        }
        SetPartition(partition);
      },
      [&](const Change&) { operator_.Begin(action); },
      [&](const HandOver& heir) {
        nodes_.Step(heir.asked, LetLead{heir.node});
      },
      // All else befalls a node.
      [&](const auto& incident) {
        fired_[action] = !run_.healed;
        if (!run_.healed) nodes_.Apply(incident);
      },
  };
  fired_[action] = true;
  const ActionBody& body = run_.plan.actions[action].body;
  if (epochs_ == nullptr || !epochs_->Intercept(body))
    std::visit(perform, body);
}

void World::PerformAsk(const Ask& ask, uint32_t action) {
  if (nodes_.TellTime(ask.node)) {
    const Request request = script_.RequestOf(ask);
    clients_.HearAsked(ask.node, request);
    return nodes_.StepNow(ask.node, request);
  }
  // The client tries again. After the healing only those are down who stay so.
  const bool has_left = run_.healed && run_.plan.outsiders.Contains(ask.node);
  if (run_.plan.ask_again_after == 0 || nodes_.HasDied(ask.node) || has_left)
    return;
  // Skipping attempts can reorder the events of one instant, so short runs make them all.
  constexpr uint64_t kAttemptsMax = 1'000'000;
  if (++failed_attempts_ <= kAttemptsMax) {
    return run_.agenda.Push(run_.now() + run_.plan.ask_again_after,
                            Kind::kAction, NodeId(), NodeId(), action);
  }
  retries_[ask.node].push_back(
      {action, run_.now() + run_.plan.ask_again_after});
}

void World::ScheduleRetries(NodeId node) {
  const Duration period = run_.plan.ask_again_after;
  for (const Retry& retry : std::exchange(retries_[node], {})) {
    const Duration late = std::max<Duration>(run_.now() - retry.first_at, 0);
    run_.agenda.Push(retry.first_at + (late + period - 1) / period * period,
                     Kind::kAction, NodeId(), NodeId(), retry.action);
  }
}

NodeSet World::PutHeldFirst() {
  const Declaration* const declared = DeclarationOf(run_.plan.config.mode);
  NodeSet receivers;
  if (declared == nullptr || declared->tolerates_reordering) return receivers;
  const std::vector<uint64_t> held = traffic_.TakeHeld();
  for (auto place = held.rbegin(); place != held.rend(); ++place) {
    receivers.Insert(traffic_.ReceiverAt(*place));
    turns_.PutFirst(*place);
  }
  return receivers;
}

void World::SetPartition(const Partition& partition) {
  const NodeSet receivers = partition.begins ? NodeSet() : PutHeldFirst();
  traffic_.SetPartition(partition);
  const uint64_t whole = partition.side.bits() | partition.bridges.bits();
  const NodeSet rest(NodeSet::FirstN(run_.plan.nodes()).bits() & ~whole);
  for (Observer* observer : run_.audience.all()) {
    observer->OnPartition(run_.now(), partition.side, rest, partition.begins,
                          partition.one_way);
  }
  for (const NodeId node : receivers) TakeTurn(node);
}

// --- The healing ---

void World::Heal() {
  const NodeSet replicas = run_.plan.Replicas();
  run_.healed = true;
  if (run_.now() >= Time(3'600 * kSecond)) run_.Count(FaultName::kHours);
  traffic_.Heal();
  for (const NodeId node : PutHeldFirst()) TakeTurn(node);
  NodeSet with_room = replicas;
  for (const LeftOut& out : run_.plan.left_out) {
    if (out.how == LeftOut::How::kFullDisk) with_room.Erase(out.node);
  }
  for (const NodeId node : with_room) {
    nodes_.Apply(FullDisk{.node = node, .begins = false});
  }
  // What waits came before the healing, and promises no more than that.
  for (const NodeId node : replicas) {
    nodes_.Apply(Pause{.node = node, .begins = false});
    TakeTurn(node);
  }
  for (Observer* observer : run_.audience.all()) observer->OnHeal(run_.now());
  for (const LeftOut& out : run_.plan.left_out) LeaveOut(out);
  traffic_.ReleaseHeld();
  for (const NodeId node : replicas) {
    ScheduleRetries(node);  // The clients of a removed node give up now.
    StartIfDown(node);
  }
  if (run_.plan.flips_memory) nodes_.FlipMemory(run_.plan.Correct());
  clients_.Begin();
  ending_.Begin(script_.last_ask());
}

void World::LeaveOut(const LeftOut& out) {
  run_.Count(FaultName::kLeftOut);
  const NodeSet all = NodeSet::FirstN(run_.plan.nodes());
  const NodeSet alone = NodeSet::Of(out.node);
  switch (out.how) {
    case LeftOut::How::kDown:
      return nodes_.TakeDown(out.node);
    case LeftOut::How::kCutOff:
      return SetPartition({.side = alone});
    case LeftOut::How::kMute:
      return SetPartition({.side = alone, .one_way = true});
    case LeftOut::How::kDeaf:
      return SetPartition({.side = all.Without(out.node), .one_way = true});
    case LeftOut::How::kFullDisk:
      return nodes_.Apply(FullDisk{.node = out.node});
    case LeftOut::How::kOneLink:
      run_.Count(FaultName::kBridge);
      return SetPartition(
          {.side = alone,
           .bridges = NodeSet::Of(*run_.plan.Correct().begin())});
  }
}

bool World::HasByzantineLeader() const {
  for (const NodeId node : run_.plan.Correct()) {
    const Replica* const replica = nodes_.replica(node);
    if (replica == nullptr) continue;
    const std::optional<Leadership> known = replica->replicator().Leads();
    if (known.has_value() && known->leader.has_value() &&
        run_.plan.liars.Contains(*known->leader))
      return true;
  }
  return false;
}

// Clocks come with messages. But an idle cluster sends none, and real nodes still ping.
void World::TellClocks(NodeId only) {
  const NodeSet running = run_.plan.Replicas().Where([this](NodeId node) {
    return nodes_.replica(node) != nullptr && !turns_.IsPaused(node);
  });
  for (const NodeId node : running) {
    for (const NodeId peer : running.Without(node)) {
      if ((only == kNobody || only == node) && channels_.IsOpen(node, peer) &&
          !traffic_.IsCut(peer, node) && nodes_.TellTime(node)) {
        nodes_.Ping(node, peer);
        if (admissions_ != nullptr && nodes_.replica(node) != nullptr)
          admissions_->Ping(node, peer);
      }
    }
  }
  // Pings alone keep no run going.
  if (only == kNobody &&
      std::min(run_.agenda.NextTime(), script_.next_at()) != kNever)
    run_.agenda.Push(run_.now() + kSecond, Kind::kPings, kNobody);
}

}  // namespace distdb::sim
