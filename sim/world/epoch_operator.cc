#include "sim/world/epoch_operator.h"

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/checkers/claims.h"

namespace distdb::sim {

EpochOperator::EpochOperator(EpochWorld world)
    : Checker({}, world.run->verdict, kInNothing),
      world_(std::move(world)),
      history_(&run_.plan, run_.verdict),
      guards_(&run_.plan, run_.verdict),
      hosts_(&world_, &history_, &guards_),
      commands_(&world_, &hosts_, &history_,
                [this](const epoch::Directive& directive) {
                  guards_.NoteSigned(
                      run_.now(), directive,
                      hosts_.MembersAt(directive.configuration).voters);
                  Disturb();
                }),
      rival_per_mille_(
          world_.OneOf<uint64_t>(Decision::kEpochHardness, {0, 30, 200})),
      fault_per_mille_(
          world_.OneOf<uint64_t>(Decision::kEpochHardness, {0, 100, 300})) {
  run_.audience.AddStateChecker(&history_);
  run_.audience.AddStateChecker(&guards_);
  run_.audience.AddChecker(this);
  world_.After(0, kNobody, [this] { Look(); });
}

bool EpochOperator::Intercept(const ActionBody& action) {
  if (const auto* ask = std::get_if<Ask>(&action))
    return std::holds_alternative<Write>(ask->command) &&
           hosts_.IsPaused(ask->node);
  // Only a founder's machine dies.
  if (const auto* crash = std::get_if<Crash>(&action))
    return crash->for_good &&
           hosts_.IsGone(crash->node, EpochHosts::KeyOf(crash->node, 0));
  if (const auto* lost = std::get_if<LoseDisk>(&action);
      lost != nullptr && lost->how == LoseDisk::How::kAll)
    hosts_.NoteLostDisk(lost->node);
  if (!std::holds_alternative<Change>(action)) return false;
  ++requested_;
  return true;
}

NodeSet EpochOperator::Core() const {
  NodeSet core =
      hosts_.MembersAt(hosts_.latest()).voters & run_.plan.Replicas();
  for (const LeftOut& out : run_.plan.left_out) core.Erase(out.node);
  return core.Where(
      [this](NodeId node) { return !world_.nodes->HasDied(node); });
}

NodeSet EpochOperator::Stuck() const {
  return Core().Where([this](NodeId node) { return !hosts_.IsCurrent(node); });
}

void EpochOperator::Look() {
  constexpr Duration kInterval = 10 * kMillisecond;
  constexpr int kCommandsMax = 3;
  const bool has_work = hosts_.latest() < requested_;
  std::optional<NodeId> added;
  if (has_work &&
      commands_.changes()[hosts_.latest()].what == Change::What::kAdd)
    added = commands_.changes()[hosts_.latest()].node;
  hosts_.Provision(added);
  if (commands_.running() > 0) {
    if (has_work && commands_.running() < kCommandsMax &&
        world_.Strikes(Decision::kEpochCommand, rival_per_mille_))
      commands_.Launch(
          world_.Strikes(Decision::kEpochCommand, 300) ? 0 : requested_);
  } else if (has_work || (run_.healed && !Stuck().empty())) {
    if (world_.Choose(Decision::kEpochCommand, run_.healed ? 16 : 2) == 0)
      commands_.Launch(
          world_.Strikes(Decision::kEpochCommand, 200) ? 0 : requested_);
  } else if (run_.healed && !commands_.HasQueriesInFlight() &&
             !hosts_.HasRelaysInFlight()) {
    return AskForFinalWrites();
  }
  world_.After(kInterval, kNobody, [this] { Look(); });
}

Request EpochOperator::NextRequest(Command command) {
  constexpr RequestId kFirst{400'000'000};  // Above those of the plan.
  return {.client = ClientId(1),
          .request = kFirst + ++requests_,
          .command = std::move(command)};
}

void EpochOperator::SendRequest(NodeId node) {
  constexpr uint64_t kKeys = 12;
  const uint64_t kind = world_.Choose(Decision::kEpochRequest, 8, node);
  const std::string key =
      absl::StrCat("k", world_.Choose(Decision::kEpochRequest, kKeys, node));
  if (kind == 7) return world_.nodes->Step(node, NextRequest(Get{.key = key}));
  if (hosts_.IsPaused(node)) return;
  distdb::Mutation mutation{.key = key, .value = absl::StrCat("e", requests_)};
  if (kind == 4)
    mutation.expiry = {Expiry::Kind::kIn,
                       world_.OneOf<int64_t>(Decision::kEpochRequest,
                                             {1, 100, 3'000, 1'000'000})};
  if (kind > 4) mutation = {.kind = MutationKind::kDelete, .key = key};
  world_.nodes->Step(node, NextRequest(Write{{std::move(mutation)}}));
}

// Requests and faults at random times seldom hit the few milliseconds that matter.
void EpochOperator::Disturb() {
  constexpr uint64_t kRequestsMax = 150;
  constexpr Duration kSoon = 60 * kMillisecond;
  const NodeSet members =
      hosts_.MembersAt(hosts_.latest()).voters & run_.plan.Replicas();
  for (const NodeId node : members) {
    if (requests_ < kRequestsMax &&
        world_.Choose(Decision::kEpochRequest, 2, node) == 1) {
      const Duration at_most =
          kSoon >> (2 * world_.Choose(Decision::kEpochRequest, 4, node));
      world_.After(world_.Delay(Decision::kEpochRequest, at_most, node), node,
                   [this, node] { SendRequest(node); });
    }
    if (world_.Strikes(Decision::kEpochFault,
                       fault_per_mille_ / static_cast<uint64_t>(members.size()),
                       node))
      world_.After(world_.Delay(Decision::kEpochFault, kSoon / 4, node),
                   kNobody, [this, node] { InjectFault(node); });
  }
}

void EpochOperator::InjectFault(NodeId node) {
  if (run_.healed) return;
  const Duration at_most = world_.OneOf(
      Decision::kEpochFault, {5 * kMillisecond, 100 * kMillisecond, kSecond});
  if (world_.Choose(Decision::kEpochFault, 2, node) == 0)
    return hosts_.CrashFor(node, at_most);
  run_.Count(FaultName::kPartition);
  world_.partition(
      {.side = NodeSet::Of(node), .under_way = Partition::UnderWay::kHeld});
  world_.After(
      world_.Delay(Decision::kEpochFault, at_most, node), kNobody,
      [this, node] {
        if (!run_.healed)
          world_.partition({.side = NodeSet::Of(node), .begins = false});
      });
}

void EpochOperator::AskForFinalWrites() {
  is_done_ = true;
  // A lost disk may stall its node's stream (core/transfer/vote_recovery.h).
  for (const NodeId node : (Core() & run_.plan.Honest())) {
    const Write write{
        {{.key = absl::StrCat("final", node.value()), .value = "v"}}};
    world_.clients->Ask(run_.now(), node, NextRequest(write));
  }
}

std::optional<Violation> EpochOperator::FindOutstanding() const {
  if (!is_done_ || !Stuck().empty()) {
    return Violation{
        .property = Property::kChangesEnd,
        .nodes = Stuck(),
        .what = absl::StrCat(
            "the commands do not finish\n", hosts_.latest(), " of ", requested_,
            " changes are done. The last error: ", commands_.last_error())};
  }
  if (!world_.clients->AreDone())
    return Violation{.property = Property::kLiveness,
                     .what = "a write after the last change never succeeds"};
  std::vector<const Replica*> replicas;
  for (const NodeId node : Core()) {
    if (const Replica* const replica = world_.nodes->replica(node))
      replicas.push_back(replica);
  }
  return history_.FindWrongStore(replicas);
}

void EpochOperator::Finish(Time at) {
  std::optional<Violation> violation = FindOutstanding();
  if (!violation.has_value() || !Claims(run_.plan, violation->property)) return;
  violation->at = at;
  Report(*std::move(violation));
}

}  // namespace distdb::sim
