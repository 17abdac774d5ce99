#include "sim/run/suite.h"

#include <algorithm>

#include "core/modes.h"
#include "sim/checkers/agreement.h"
#include "sim/checkers/at_rest.h"
#include "sim/checkers/catch_up.h"
#include "sim/checkers/claims.h"
#include "sim/checkers/convergence.h"
#include "sim/checkers/fair_refusals.h"
#include "sim/checkers/fresh_reads.h"
#include "sim/checkers/held_memory.h"
#include "sim/checkers/integrity.h"
#include "sim/checkers/last_write_wins.h"
#include "sim/checkers/linearizability.h"
#include "sim/checkers/log_time.h"
#include "sim/checkers/member_invariants.h"
#include "sim/checkers/memory_bound.h"
#include "sim/checkers/model_linearizability.h"
#include "sim/checkers/no_early_expiry.h"
#include "sim/checkers/no_false_conviction.h"
#include "sim/checkers/ordered/authentic_proofs.h"
#include "sim/checkers/ordered/authorized.h"
#include "sim/checkers/ordered/not_censored.h"
#include "sim/checkers/ordered/not_slow.h"
#include "sim/checkers/ordered/ordered_bounds.h"
#include "sim/checkers/ordered/ordered_evidence.h"
#include "sim/checkers/ordered/ordered_invariants.h"
#include "sim/checkers/ordered/ordered_window.h"
#include "sim/checkers/ordered/peer_budgets.h"
#include "sim/checkers/ordered/recovery_evidence.h"
#include "sim/checkers/own_property.h"
#include "sim/checkers/payloads_kept.h"
#include "sim/checkers/raft/raft_evidence.h"
#include "sim/checkers/raft/raft_invariants.h"
#include "sim/checkers/read_your_writes.h"
#include "sim/checkers/recovery.h"
#include "sim/checkers/snapshot_of_one_index.h"
#include "sim/checkers/totality.h"
#include "sim/checkers/true_history.h"
#include "sim/checkers/true_replies.h"
#include "sim/checkers/validity.h"
#include "sim/checkers/window_respected.h"
#include "sim/plan/answers_pulls.h"
#include "sim/plan/changes.h"
#include "sim/plan/latency.h"
#include "sim/plan/overload.h"

namespace distdb::sim {
namespace {

// A large message that began to leave before the healing still holds up those behind it.
Duration LongestMessage(const Plan& plan) {
  const std::vector<Duration>& byte_time = plan.network.byte_time;
  if (byte_time.empty()) return 0;
  return static_cast<Duration>(plan.config.payload_bytes_max) *
         *std::max_element(byte_time.begin(), byte_time.end());
}

int64_t SkewPpm(const Plan& plan) {
  if (plan.drift_ppm.empty()) return 0;
  const auto [slowest, fastest] =
      std::minmax_element(plan.drift_ppm.begin(), plan.drift_ppm.end());
  return *fastest - *slowest;
}

Population PopulationOf(const Plan& plan, World* world) {
  Population population{
      .nodes = plan.nodes(),
      .correct = plan.Correct(),
      .honest = plan.Honest(),
      .first = HasChanges(plan) ? MembersOf(plan.config) : NodeSet(),
      .has_one_log =
          plan.config.mode == Mode::kRaft || plan.config.mode == Mode::kOrdered,
      .damages_values = plan.disk.damaged_values_per_mille > 0};
  for (const Action& action : plan.actions) {
    const LoseDisk* const lost = std::get_if<LoseDisk>(&action.body);
    if (lost != nullptr && lost->old_machine_returns) {
      population.with_old_machine.Insert(lost->node);
    }
  }
  population.can_know_time = [world](NodeId node) {
    return world->CanKnowTime(node);
  };
  return population;
}

}  // namespace

CheckerSuite::CheckerSuite(const Plan& plan, World* world, Verdict* verdict) {
  const Population population = PopulationOf(plan, world);
  const auto find_replica = [world](NodeId node) {
    return world->replica(node);
  };
  const auto add = [&](Property property, auto make) {
    if (Claims(plan, property)) checkers_.push_back(make());
  };
  if (HasEpochChanges(plan)) {
    // The world's EpochOperator checks the other properties.
    checkers_.push_back(
        std::make_unique<NoFalseConviction>(population, verdict));
    world->AddChecker(checkers_.back().get());
    return;
  }
  if (DeclarationOf(plan.config.mode) != nullptr) {
    auto decisions = std::make_unique<Decisions>(population, verdict, plan);
    decisions_ = decisions.get();
    checkers_.push_back(std::move(decisions));
  }
  const auto add_of_deliveries = [&](Property property, auto make) {
    if (decisions_ == nullptr) add(property, make);
  };
  add_of_deliveries(Property::kAgreement, [&] {
    return std::make_unique<Agreement>(population, verdict);
  });
  add_of_deliveries(Property::kIntegrity, [&] {
    return std::make_unique<Integrity>(population, verdict);
  });
  add(Property::kNoFalseConviction,
      [&] { return std::make_unique<NoFalseConviction>(population, verdict); });
  add(Property::kReadYourWrites,
      [&] { return std::make_unique<ReadYourWrites>(population, verdict); });
  add(Property::kLastWriteWins,
      [&] { return std::make_unique<LastWriteWins>(population, verdict); });
  add(Property::kTrueReplies, [&] {
    return std::make_unique<TrueReplies>(population, verdict, find_replica);
  });
  add(Property::kTrueReplies, [&] {
    return std::make_unique<FairRefusals>(population, verdict, plan.config);
  });
  add_of_deliveries(Property::kTotality, [&] {
    // Many rounds of asking others, of whom some do not answer; and as long as
    // they have gone on without a node that has to catch up. How many elections
    // it takes nobody knows, where one that a few hear stands again and again; and
    // a node may have to ask about each key by itself. Where most PULLs are
    // ignored, each instance takes seconds.
    const bool is_soon =
        plan.config.mode != Mode::kRaft && plan.config.snapshot_chunk_bytes > 1;
    Duration patience =
        is_soon ? 5 * kSecond + (plan.heal_at - Time(0)) + LongestMessage(plan)
                : plan.settle_time;
    // A state transfer syncs the stored values of each request before it sends the next one.
    if (is_soon && plan.config.mode == Mode::kOrdered &&
        plan.knobs[static_cast<size_t>(Knob::kWantedValues)] > 0)
      patience += std::ssize(plan.actions) * plan.disk.fsync_time;
    // There a state transfer asks about each key by itself, beside the steady load.
    if (plan.overload.IsOn())
      patience = std::max(patience, RecoveryBound(plan));
    if (!CatchesUpSoon(plan)) patience = kNever - Time(0);
    return std::make_unique<Totality>(population, verdict, patience);
  });
  add_of_deliveries(Property::kValidity, [&] {
    return std::make_unique<Validity>(population, verdict);
  });
  add(Property::kConvergence, [&] {
    return std::make_unique<Convergence>(population, verdict, find_replica);
  });
  add(Property::kRecovery, [&] {
    return std::make_unique<Recovery>(
        population, verdict,
        NodeSet(plan.Returning().bits() & ~plan.Correct().bits()),
        find_replica);
  });
  add(Property::kLiveness, [&] {
    auto liveness = std::make_unique<Liveness>(
        population, verdict,
        [world](NodeId node) { return world->IsHeldBack(node); },
        plan.config.request_timeout, plan.config.mode);
    liveness_ = liveness.get();
    return liveness;
  });
  for (const Property property :
       {Property::kNodeLinearizability, Property::kLinearizability}) {
    add(property, [&]() -> std::unique_ptr<Checker> {
      const ClientModel* const model = RowOf(plan.config.mode).clients;
      if (model != nullptr) {
        return std::make_unique<ModelLinearizability>(population, verdict,
                                                      model);
      }
      return std::make_unique<Linearizability>(population, verdict, property,
                                               find_replica);
    });
  }
  if (CheckClaim(plan.config.mode, Property::kNoEarlyExpiry).ok() &&
      HasTrueClocks(plan) && Claims(plan, Property::kNoEarlyExpiry)) {
    checkers_.push_back(
        std::make_unique<NoEarlyExpiry>(population, verdict, SkewPpm(plan)));
  }
  if (RowOf(plan.config.mode).memory_bound != nullptr &&
      Claims(plan, Property::kMemoryBound)) {
    checkers_.push_back(
        std::make_unique<AtRest>(population, verdict, find_replica));
  }
  for (const auto& checker : checkers_) world->AddChecker(checker.get());
  AddStateCheckers(plan, world, verdict);
}

void CheckerSuite::AddStateCheckers(const Plan& plan, World* world,
                                    Verdict* verdict) {
  const Population population = PopulationOf(plan, world);
  const auto find_replica = [world](NodeId node) {
    return world->replica(node);
  };
  const auto add_state = [&](Property property, auto make) {
    const bool can_be_checked = CheckClaim(plan.config.mode, property).ok();
    if (can_be_checked && Claims(plan, property)) {
      state_checkers_.push_back(make());
    }
  };
  for (const Property property : AllProperties()) {
    if (!IsOwn(property)) continue;
    add_state(property, [&] {
      return MakeOwn({property, population, verdict, find_replica});
    });
  }
  std::erase(state_checkers_, nullptr);
  if (plan.config.mode == Mode::kOrdered) {
    state_checkers_.push_back(
        std::make_unique<OrderedBounds>(population, verdict));
    state_checkers_.push_back(
        std::make_unique<OrderedWindow>(population, verdict));
  }
  add_state(Property::kMemoryBound, [&]() -> std::unique_ptr<StateChecker> {
    if (RowOf(plan.config.mode).memory_bound == nullptr) {
      return std::make_unique<HeldMemory>(population, verdict);
    }
    return std::make_unique<MemoryBound>(population, verdict, plan.config);
  });
  add_state(Property::kWindowRespected, [&] {
    return std::make_unique<WindowRespected>(population, verdict,
                                             plan.config.window);
  });
  add_state(Property::kCatchUp,
            [&] { return std::make_unique<CatchUp>(population, verdict); });
  add_state(Property::kPayloadsKept, [&] {
    return std::make_unique<PayloadsKept>(
        population, verdict, plan.config,
        [world](NodeId node) { return world->replica(node); },
        [world](NodeId node, Token token) {
          return world->FindRecord(node, token);
        });
  });
  if (HasChanges(plan)) {
    // Both of them.
    add_state(Property::kChangesEnd, [&] {
      return std::make_unique<MemberInvariants>(population, verdict, plan,
                                                find_replica);
    });
  }
  // All seven of them.
  add_state(Property::kElectionSafety, [&] {
    return std::make_unique<RaftInvariants>(population, verdict);
  });
  // All eight of them.
  add_state(Property::kOneLogPerView, [&] {
    return std::make_unique<OrderedInvariants>(population, verdict);
  });
  add_state(Property::kPeerBudgets,
            [&] { return std::make_unique<PeerBudgets>(population, verdict); });
  add_state(Property::kSnapshotOfOneIndex, [&] {
    return std::make_unique<SnapshotOfOneIndex>(population, verdict);
  });
  add_state(Property::kFreshReads,
            [&] { return std::make_unique<FreshReads>(population, verdict); });
  add_state(Property::kQuorumEvidence, [&]() -> std::unique_ptr<StateChecker> {
    if (plan.config.mode == Mode::kRaft)
      return std::make_unique<RaftEvidence>(population, verdict);
    return std::make_unique<OrderedEvidence>(population, verdict);
  });
  // What a scenario lets a liar say may hold signatures that no node has made in this run.
  const auto is_scripted = [](const Action& action) {
    return std::holds_alternative<Say>(action.body);
  };
  if (std::none_of(plan.actions.begin(), plan.actions.end(), is_scripted)) {
    add_state(Property::kAuthenticProofs, [&] {
      return std::make_unique<RecoveryEvidence>(population, verdict);
    });
    add_state(Property::kAuthenticProofs, [&] {
      return std::make_unique<AuthenticProofs>(population, verdict);
    });
  }
  if (plan.config.mode == Mode::kOrdered && plan.progress_bound > 0 &&
      !plan.liars.empty()) {
    add_state(Property::kLiveness, [&] {
      return std::make_unique<NotSlow>(population, verdict, plan.liars,
                                       UsualLatency(plan));
    });
  }
  add_state(Property::kAuthorized,
            [&] { return std::make_unique<Authorized>(population, verdict); });
  add_state(Property::kNotCensored,
            [&] { return std::make_unique<NotCensored>(population, verdict); });
  add_state(Property::kLogTime, [&] {
    // Correct clocks are within 6 s of true time (plan/draw_nodes.cc), and the log is
    // within a second of one of them. Byzantine nodes may gain five more.
    const bool may_lie = plan.Honest() != NodeSet::FirstN(plan.nodes()) &&
                         RowOf(plan.config.mode).survives_liars;
    return std::make_unique<LogTime>(population, verdict,
                                     (may_lie ? 19 : 14) * kSecond);
  });
  add_state(Property::kTrueHistory,
            [&] { return std::make_unique<TrueHistory>(population, verdict); });
  for (const auto& checker : state_checkers_) {
    world->AddStateChecker(checker.get());
  }
}

}  // namespace distdb::sim
