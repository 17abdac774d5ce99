#include "sim/world/epoch_commands.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/epoch/coordinator.h"
#include "sim/plan/changes.h"

namespace distdb::sim {

struct EpochCommands::Process {
  enum class Stage : uint8_t { kSurvey, kBallots, kAnnounce, kEnded };

  const uint64_t id;
  const size_t requested;
  // Its clock runs this many times too fast, so that it times out within the fault phase.
  const Duration speed;
  epoch::Coordinator coordinator;
  Stage stage = Stage::kSurvey;
  std::optional<epoch::Directive>
      directive;   // The last one that it has signed,
  Time signed_at;  // and when.
  NodeSet unreachable;
  bool is_doomed = false;  // It is killed after its next queries.
  std::map<NodeId, std::optional<NodeId>> signers;  // By address.
};

EpochCommands::EpochCommands(
    EpochWorld* world, EpochHosts* hosts, EpochHistory* history,
    std::function<void(const epoch::Directive&)> on_directive)
    : world_(*world),
      run_(*world->run),
      hosts_(*hosts),
      history_(*history),
      on_directive_(std::move(on_directive)),
      changes_(ChangesOf(run_.plan)),
      admin_(run_.digester, NamedSigner::kAdmin),
      false_reports_(run_.digester),
      kill_per_mille_(
          world->OneOf<uint64_t>(Decision::kEpochHardness, {0, 100, 300})),
      loss_per_mille_(
          world->OneOf<uint64_t>(Decision::kEpochHardness, {0, 100, 250})),
      latency_(world->OneOf(Decision::kEpochHardness,
                            {kMillisecond, kMillisecond, 20 * kMillisecond})) {}

Time EpochCommands::ClockOf(const Process& process) const {
  return Time(run_.now().value() * process.speed);
}

void EpochCommands::Narrate(const Process& process, absl::string_view text) {
  world_.Narrate(kNobody, absl::StrCat("command ", process.id, " ", text));
}

void EpochCommands::Launch(size_t requested) {
  uint64_t known = hosts_.latest();
  if (world_.Strikes(Decision::kEpochCommand, 250))
    known = world_.Choose(Decision::kEpochCommand, known + 1);
  std::optional<epoch::Directive> last_switch;
  if (known > 0) last_switch = hosts_.switches()[known - 1];
  epoch::Ballot ballot{static_cast<uint64_t>(run_.now().value() / kMillisecond),
                       ++launched_};
  // The operator's wall clock may be wrong.
  if (world_.Strikes(Decision::kEpochCommand, 250))
    ballot.number =
        world_.OneOf<uint64_t>(Decision::kEpochCommand, {0, 0, 1'000'000});
  const Config& config = run_.plan.config;
  const auto process = std::make_shared<Process>(Process{
      .id = launched_,
      .requested = requested,
      .speed = run_.healed ? 1
                           : world_.OneOf<Duration>(Decision::kEpochCommand,
                                                    {1, 20, 20, 100, 100, 300}),
      .coordinator = epoch::Coordinator(
          {kEpochCluster, config.mode, config.value_bytes_max, &admin_},
          hosts_.MembersAt(0), std::move(last_switch), ballot),
      .signed_at = run_.now()});
  ++running_;
  Narrate(*process, absl::StrCat("starts from configuration ", known));
  process->coordinator.Survey(ClockOf(*process));
  Poll(process);
}

void EpochCommands::End(Process& process, absl::string_view how) {
  Narrate(process, how);
  process.stage = Process::Stage::kEnded;
  --running_;
}

void EpochCommands::Kill(Process& process) {
  run_.Count(FaultName::kInterruptedCommand);
  End(process, "is killed");
}

// Where --yes declares the members that are down dead for good, it must be true.
bool EpochCommands::MayPassYes(const Process& process) const {
  const Members& members = process.coordinator.members();
  if (run_.plan.config.mode == Mode::kBracha && members.voters.size() != 2)
    return true;
  return std::ranges::all_of(members.machines, [&](const auto& each) {
    return process.coordinator.Up().Contains(each.first) ||
           hosts_.IsGone(each.first, each.second.key);
  });
}

void EpochCommands::BeginBallots(Process& process) {
  using membership::Verb;
  process.stage = Process::Stage::kBallots;
  const uint32_t number = process.coordinator.members().number;
  if (number >= process.requested) {
    Narrate(process, "cancels any change in progress");
    return process.coordinator.Cancel(MayPassYes(process), ClockOf(process));
  }
  const Change& change = changes_[number];
  Narrate(process, "is to " + ChangePhrase(change));
  const Verb verb = change.what == Change::What::kAdd ? Verb::kAdd
                    : change.BringsMachine()          ? Verb::kReplace
                                                      : Verb::kRemove;
  process.coordinator.Change(
      {.verb = verb,
       .number = change.node.value() + 1,
       .machine = {.key = EpochHosts::KeyOf(change.node, number + 1)},
       .is_sure = MayPassYes(process)},
      ClockOf(process));
}

void EpochCommands::NoteSigned(Process& process,
                               const epoch::Directive& directive) {
  process.directive = directive;
  process.signed_at = run_.now();
  Narrate(process, "signs " + DirectivePhrase(directive));
  process.is_doomed = world_.Strikes(Decision::kEpochCommand, kill_per_mille_);
  process.unreachable =
      NodeSet::FirstN(run_.plan.nodes()).Where([&](NodeId node) {
        return world_.Strikes(Decision::kEpochCommand,
                              process.is_doomed ? 500 : loss_per_mille_, node);
      });
  on_directive_(directive);
}

void EpochCommands::Advance(Process& process) {
  epoch::Coordinator& coordinator = process.coordinator;
  const uint32_t number = coordinator.members().number;
  const std::string setback = coordinator.setback();
  coordinator.Tick(ClockOf(process));
  if (coordinator.setback() != setback && !coordinator.setback().empty())
    Narrate(process, "retries, because " + coordinator.setback());
  if (coordinator.members().number != number) {
    NoteSigned(process, *coordinator.last_switch());
    history_.NoteSwitch(run_.now(), *coordinator.last_switch());
    if (world_.Strikes(Decision::kEpochCommand, 2 * kill_per_mille_))
      return Kill(process);
    hosts_.RecordSwitch(*coordinator.last_switch());
  }
  if (coordinator.is_busy()) return;
  if (!coordinator.result().ok()) {
    last_error_ = std::string(coordinator.result().message());
    return End(process, "fails: " + last_error_);
  }
  if (process.stage == Process::Stage::kSurvey) return BeginBallots(process);
  if (process.stage == Process::Stage::kAnnounce)
    return End(process, "succeeds");
  process.stage = Process::Stage::kAnnounce;
  coordinator.Survey(ClockOf(process));
}

void EpochCommands::Poll(const std::shared_ptr<Process>& process) {
  Advance(*process);
  if (process->stage == Process::Stage::kEnded) return;
  for (const NodeId node : process->coordinator.members().voters) {
    const std::string query =
        process->coordinator.NextQuery(process->signers[node]);
    const std::optional<epoch::Directive> directive =
        epoch::Decode<epoch::Query>(query)->directive;
    if (directive.has_value() && directive != process->directive)
      NoteSigned(*process, *directive);
    if (run_.healed || !process->unreachable.Contains(node))
      Transmit(node,
               [this, process, node, query] { Serve(process, node, query); });
  }
  if (process->is_doomed) return Kill(*process);
  // Ctrl-C.
  if (process->stage == Process::Stage::kBallots &&
      process->coordinator.is_busy() &&
      world_.Strikes(Decision::kEpochCommand, kill_per_mille_ / 20)) {
    Narrate(*process, "is interrupted, and cancels");
    process->coordinator.Cancel(/*is_sure=*/false, ClockOf(*process));
  }
  // The real command does not back off. This saves events.
  const Duration interval = std::clamp((run_.now() - process->signed_at) / 4,
                                       3 * kMillisecond, 200 * kMillisecond);
  world_.After(interval, kNobody, [this, process] { Poll(process); });
}

void EpochCommands::Transmit(NodeId to, const std::function<void()>& arrive) {
  const auto send = [&](Duration at_most) {
    ++in_flight_;
    world_.After(world_.Delay(Decision::kEpochQuery, at_most, to), to,
                 [this, arrive] {
                   --in_flight_;
                   arrive();
                 });
  };
  if (!world_.Strikes(Decision::kEpochQuery, loss_per_mille_, to))
    send(latency_);
  if (world_.Strikes(Decision::kEpochQuery, loss_per_mille_ / 2, to))
    send(500 * kMillisecond);
}

std::optional<std::string> EpochCommands::LieTo(NodeId liar,
                                                const epoch::Query& query) {
  constexpr uint64_t kSeeds = 1'000'000;
  const uint32_t number = epoch::NumberAfter(query.last_switch);
  const epoch::Ballot ballot = query.directive.has_value()
                                   ? query.directive->ballot
                                   : epoch::Ballot{0, query.nonce};
  Dice dice(world_.Choose(Decision::kEpochLie, kSeeds, liar));
  const auto [tactic, is_new] =
      tactics_.try_emplace({liar, ballot}, dice.Roll(kSeeds));
  if (is_new && query.directive.has_value()) {
    // It broadcasts while the others drain, also after the faults have ended.
    world_.liars->HandleTurn(liar);
    for (const NodeId peer : run_.plan.Replicas()) {
      if (const auto old = false_reports_.OldDirective(dice))
        hosts_.Relay(liar, peer, *old);
    }
  }
  FalseReports::Answer answer =
      false_reports_.Respond(hosts_.MembersAt(number).machines.at(liar).key,
                             query, Dice(tactic->second), dice);
  if (answer.response.has_value()) run_.Count(FaultName::kCommandLie);
  if (answer.invents)
    history_.NoteInvented(number, FalseReports::kInventedKey,
                          FalseReports::kInventedValue);
  return std::move(answer.response);
}

void EpochCommands::Serve(const std::shared_ptr<Process>& process, NodeId node,
                          const std::string& query) {
  const bool lies = run_.plan.liars.Contains(node);
  const std::optional<std::string> response =
      lies ? LieTo(node, *epoch::Decode<epoch::Query>(query))
           : hosts_.HandleQuery(node, query);
  if (!response.has_value()) return;
  if (!lies && !run_.plan.liars.empty())
    false_reports_.Overhear(node, *response);
  Transmit(kNobody, [process, node, response] {
    process->signers[node] = process->coordinator.HandleResponse(*response);
  });
}

}  // namespace distdb::sim
