// A scenario that is about a rule must notice when the rule is broken: each is
// run against a bug planted in core, and has to be missed.

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "sim/mutants/registry.h"
#include "sim/scenario/files.h"
#include "sim/scenario/load.h"
#include "sim/scenario/parse.h"
#include "sim/scenario/run.h"
#include "sim/world/check_handler.h"

namespace distdb::sim {
namespace {

struct Case {
  const char* scenario;
  const char* mutant;
  // What the run must end with; "held": only an expectation notices.
  const char* result;
};

void PrintTo(const Case& c, std::ostream* out) {
  *out << c.scenario << " with " << c.mutant;
}

constexpr Case kCases[] = {
    {"equivocation_safe_n4", "echo_quorum_low", "violated:Totality"},
    {"equivocation_safe_n5", "echo_quorum_low", "violated:Agreement"},
    {"equivocation_safe_n5", "votes_not_per_digest", "violated:Agreement"},
    {"equivocation_safe_n4", "votes_not_deduplicated", "held"},
    {"equivocation_safe_n5", "ready_quorum_low", "violated:Agreement"},
    {"forged_send", "echo_quorum_high", "violated:Validity"},
    {"forged_send", "deliver_quorum_high", "violated:Validity"},
    {"totality_n_minus_2f", "deliver_quorum_low", "held"},
    {"totality_n_minus_2f", "claims_quorum_low", "held"},
    {"ready_is_durable", "ready_not_durable", "violated:Totality"},
    {"ready_is_durable", "restart_forgets_ready", "violated:Totality"},
    {"ready_is_durable", "no_amplification", "violated:Totality"},
    {"ready_is_durable", "ready_quorum_high", "violated:Totality"},
    {"echo_across_restart", "echo_not_durable", "violated:NoFalseConviction"},
    {"echo_across_restart", "restart_forgets_echo",
     "violated:NoFalseConviction"},
    {"pull_payload", "value_of_first_message", "violated:Agreement"},
    {"pull_payload", "collect_too_early", "violated:Totality"},
    {"pull_answered_by_a_lie", "pull_not_verified", "violated:Agreement"},
    {"catch_up", "not_fifo", "violated:Integrity"},
    {"catch_up", "only_undelivered_resent", "violated:Totality"},
    {"loss_is_repaired", "no_retransmission", "violated:Totality"},
    {"crash_before_durable", "reply_too_early", "violated:TrueReplies"},
    {"delete_arrives_first", "no_tombstones", "violated:TrueReplies"},
    {"partition_heals", "last_arrival_wins", "violated:Convergence"},
    {"window_of_one", "window_too_wide", "violated:Integrity"},
    {"bytes_wait_their_turn", "budget_gates_low", "held"},
    {"share_is_full", "collect_forgets_absent", "violated:Totality"},
    {"pull_asks_another", "pulls_once", "violated:Totality"},
    {"snapshot_replaces_log", "snapshot_forgets_seq", "held"},
    {"vote_convicts_nobody", "convicts_mixed_votes", "violated:Crash"},
    {"full_disk", "refused_forgotten", "violated:Totality"},
    {"late_member", "hello_unanswered", "violated:Totality"},
    {"resend_under_load", "resend_put_off", "violated:Totality"},
    {"time_out_under_load", "timeout_put_off", "violated:Liveness"},
    {"ordered_read_through_log", "ordered_no_read_fallback",
     "violated:Liveness"},
    {"ordered_no_second_vote_after_restart",
     "ordered_restart_forgets_abstention", "violated:OneLogPerView"},
    {"ordered_observer_bypasses_leader", "ordered_observer_waits_for_leader",
     "violated:Liveness"},
    {"ordered_joins_by_checkpoint", "ordered_joiner_replays",
     "violated:QuorumEvidence"},
    {"ordered_observer_checks_entries", "ordered_observer_checks_nothing",
     "violated:QuorumEvidence"},
    {"ordered_wiped_observer", "ordered_observer_asks_for_nothing",
     "violated:Recovery"},
    {"ordered_checkpoint_after_crash", "ordered_crash_skips_checkpoint",
     "violated:Totality"},
    {"ordered_read_errors_are_retried", "ordered_read_errors_end_checkpoint",
     "violated:Totality"},
    {"ordered_old_request", "ordered_old_request_counts",
     "violated:QuorumEvidence"},
    {"ordered_request_before_first_session",
     "ordered_first_session_voids_nothing", "violated:QuorumEvidence"},
    {"ordered_forgotten_disk_is_readmitted", "ordered_forgotten_disk_waits",
     "violated:Recovery"},
    {"ordered_readmission_keeps_leader", "ordered_readmission_changes_leader",
     "violated:Liveness"},
    {"raft_split_vote", "raft_majority_low", "violated:CommittedIsDurable"},
    {"raft_old_log_loses", "raft_votes_for_any_log",
     "violated:LeaderCompleteness"},
    {"raft_longer_log_loses", "raft_compares_length",
     "violated:LeaderCompleteness"},
    {"raft_higher_term_is_told", "raft_denies_silently", "violated:Totality"},
    {"raft_deaf_leader", "raft_leads_unheard", "held"},
    {"raft_vote_is_on_disk", "raft_vote_not_durable",
     "violated:ElectionSafety"},
    {"raft_vote_survives", "raft_restart_forgets_vote",
     "violated:ElectionSafety"},
    {"raft_vote_in_snapshot", "raft_snapshot_forgets_vote",
     "violated:ElectionSafety"},
    {"raft_vote_is_kept", "raft_vote_cleared", "violated:ElectionSafety"},
    {"raft_figure_7", "raft_previous_ignored", "violated:LogMatching"},
    {"raft_figure_7", "raft_commits_unverified", "violated:StateMachineSafety"},
    {"raft_figure_8", "raft_counts_old_terms", "violated:CommitsOwnTermOnly"},
    {"raft_late_commit", "raft_tells_no_commit", "violated:Totality"},
    {"raft_parallel_writes", "raft_own_match_not_durable",
     "violated:CommittedIsDurable"},
    {"raft_acknowledged_when_on_disk", "raft_match_not_durable",
     "violated:CommittedIsDurable"},
    {"raft_overwritten_while_written", "raft_written_by_index",
     "violated:CommittedIsDurable"},
    {"raft_full_disk", "refused_forgotten", "violated:Totality"},
    {"raft_late_copy", "raft_cuts_without_conflict", "violated:Crash"},
    {"raft_own_log_stays", "raft_leader_cuts", "violated:LeaderCompleteness"},
    {"raft_void_after_restart", "raft_old_entries_stay",
     "violated:LeaderCompleteness"},
    {"raft_acknowledged_part", "raft_acknowledges_all",
     "violated:CommittedIsDurable"},
    {"raft_one_node", "raft_own_match_not_durable",
     "violated:CommittedIsDurable"},
    {"raft_snapshot_replaces_log", "raft_snapshot_forgets_sessions",
     "violated:Liveness"},
    {"raft_snapshot_of_what_is_applied", "raft_discards_unapplied",
     "violated:Crash"},
    {"raft_lost_with_leader", "raft_own_forgotten", "violated:Liveness"},
    {"raft_retry_over_failover", "raft_takes_twice", "violated:Agreement"},
    {"raft_twice_handed_over", "raft_takes_twice", "violated:Agreement"},
    {"raft_new_life", "raft_life_ignored", "violated:TrueReplies"},
    {"raft_read_at_deposed_leader", "raft_reads_without_round",
     "violated:Linearizability"},
    {"raft_old_leader_and_leases", "etcd_old_leader_ends_leases",
     "violated:TrueHistory"},
    {"raft_late_round", "raft_reads_by_earlier_round",
     "violated:Linearizability"},
    {"raft_read_at_new_leader", "raft_reads_before_own_entry",
     "violated:Linearizability"},
    {"raft_read_waits_for_the_log", "raft_reads_unapplied",
     "violated:Linearizability"},
    {"raft_place_in_the_log", "raft_orders_by_clock", "violated:TrueReplies"},
    {"raft_wrong_clock", "log_follows_one_clock", "violated:LogTime"},
    {"raft_one_change_at_a_time", "raft_two_changes",
     "violated:LeaderCompleteness"},
    {"raft_change_after_own_entry", "raft_change_too_early",
     "violated:LeaderCompleteness"},
    {"raft_outsider_stands", "raft_outsider_silent", "violated:ChangesEnd"},
    {"raft_new_machine_waits", "raft_new_disk_counts",
     "violated:StateMachineSafety"},
    {"raft_observer_with_false_clock", "raft_observers_clocks_count",
     "violated:LogTime"},
    {"ordered_false_end", "ordered_old_ends_count",
     "violated:BeginsWithDecided"},
    {"ordered_members_change", "ordered_listener_tells_once",
     "violated:ChangesEnd"},
};

class MutantsTest : public testing::TestWithParam<Case> {
 protected:
  ~MutantsTest() override { PlantMutant(""); }
};

TEST_P(MutantsTest, IsNoticedByTheScenarioAboutItsRule) {
  const absl::StatusOr<Scenario> scenario = LoadScenario(
      absl::StrCat("testdata/scenarios/", GetParam().scenario, ".textproto"));
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  EXPECT_TRUE(RunScenario(*scenario).met()) << "without a mutant";
  ASSERT_NE(FindMutant(GetParam().mutant), nullptr) << MutantNames();
  PlantMutant(GetParam().mutant);
  const ScenarioResult result = RunScenario(*scenario);
  EXPECT_FALSE(result.met());
  EXPECT_EQ(ResultWord(result.run), GetParam().result);
}

INSTANTIATE_TEST_SUITE_P(All, MutantsTest, testing::ValuesIn(kCases),
                         [](const auto& one) {
                           return absl::StrCat(one.param.scenario, "_with_",
                                               one.param.mutant);
                         });

// A scenario that plants a bug of its own blames that bug, and nothing else.
TEST(PlantedBugTest, IsAllThatIsWrongInItsScenario) {
  int planted = 0;
  for (const std::string& path : ScenarioFiles("testdata/scenarios")) {
    absl::StatusOr<Scenario> scenario = LoadScenario(path);
    ASSERT_TRUE(scenario.ok()) << scenario.status();
    if (scenario->mutant.empty()) continue;
    ++planted;
    EXPECT_TRUE(scenario->expect.violated.has_value()) << scenario->name;
    EXPECT_TRUE(RunScenario(*scenario).met()) << scenario->name;
    EXPECT_EQ(PlantedMutant(), "") << scenario->name;
    scenario->mutant.clear();
    EXPECT_EQ(ResultWord(RunScenario(*scenario).run), "held") << scenario->name;
  }
  EXPECT_GE(planted, 9);
}

TEST(PlantedBugTest, AMisspeltOneIsAnsweredWithTheNearestName) {
  const std::string head = "name: \"x\" nodes: 4\nmutant: ";
  EXPECT_EQ(
      ParseScenario("file", head + "\"not_fifi\"\nexpect {}")
          .status()
          .message(),
      "file:2:1: unknown mutant \"not_fifi\"; did you mean \"not_fifo\"?");
  EXPECT_EQ(ParseScenario("file", head + "\"qqqqqqqq\"\nexpect {}")
                .status()
                .message(),
            "file:2:1: unknown mutant \"qqqqqqqq\"; `sim fuzz --mutant=?` "
            "lists them");
}

// Runs that show these are long, and no shorter one was found. One takes a lie
// that no adversary tells: core/transfer/transfer_test.cc has it, and the last.
constexpr absl::string_view kWithoutScenario[] = {
    "raft_older_snapshot_cuts", "raft_takes_again", "raft_transfer_goes_on",
    "transfer_believes_first", "transfer_without_doubts",
    // The tests of core/ordered have these two.
    "ordered_truncation_forgets_prefix", "ordered_no_op_serves_later_reads",
    // Tests in core/ordered and core/replica have these.
    "ordered_stamp_before_reports", "ordered_endless_grace",
    "ordered_anchor_is_largest_commit", "ordered_initial_log_not_repeatable",
    "ordered_leader_stamps",
    // Nobody has shrunk a run of these yet.
    "chunk_without_longer_keys", "etcd_compaction_frees_too_many",
    "etcd_delete_tells_first_key", "etcd_keep_alive_in_vain",
    "etcd_lease_ends_early", "etcd_new_leader_ends_leases",
    "etcd_nobody_ends_leases", "etcd_put_counts_twice", "etcd_put_keeps_lease",
    "etcd_reads_a_revision_late", "etcd_snapshot_has_later_changes",
    "etcd_snapshot_lacks_a_change", "etcd_snapshot_loses_leases",
    "first_frame_not_vouched", "page_without_prefix", "raft_cut_counts",
    "raft_old_matches_count", "recall_trusts_records", "wider_window_forgotten",
    "ordered_grant_skips_failure_branch", "ordered_grant_skips_range_end",
    "ordered_lease_of_other_grant", "ordered_checkpoint_lacks_lease_votes",
    "ordered_replay_by_latest_rules", "ordered_stamp_moves_store_time",
    "ordered_f_ticks_expire_keys", "ordered_tick_chooses_its_quorum",
    "ordered_tick_names_no_renewal", "ordered_removed_voter_ticks",
    "ordered_tick_without_read", "ordered_holds_only_next_write",
    "ordered_held_write_dropped_at_append", "ordered_tick_noted_last",
    "ordered_renewal_not_broadcast", "ordered_tick_waits_for_forbidden_write",
    "ordered_window_without_anchor", "ordered_volatile_commit_reported",
    "ordered_transfer_of_any_size", "ordered_observers_vote",
    "ordered_promotion_changes_grants",
    // Of these no short scenario was found.
    "ordered_accepts_after_leaving", "ordered_adds_views",
    "ordered_answers_unchecked", "ordered_asks_the_leader_alone",
    "ordered_begins_on_one_word", "ordered_begins_unproven",
    "ordered_believes_choice", "ordered_believes_decided",
    "ordered_believes_one", "ordered_believes_one_state",
    "ordered_choice_ignores_locks", "ordered_choice_lacks_beginning",
    "ordered_digest_of_last", "ordered_follows_one_ahead",
    "ordered_content_node_stays", "ordered_nobody_denies",
    "ordered_one_gives_up", "ordered_origin_unchecked",
    "ordered_patience_stays", "ordered_reads_by_decided",
    "ordered_reads_by_few", "ordered_seal_unchecked",
    "ordered_sum_not_compared", "ordered_takes_twice",
    "ordered_votes_for_void_log", "ordered_behind_list",
    "ordered_end_on_one_word", "ordered_change_left_out",
    "ordered_seals_to_listeners", "ordered_old_key_counts",
    "raft_change_untended", "ordered_locks_outlive_log", "ordered_any_life"};

TEST(PlantedBugTest, EachHasAScenarioThatShowsWhatItBreaks) {
  ASSERT_FALSE(AllMutants().empty()) << MutantNames();
  for (const MutantInfo& mutant : AllMutants()) {
    // Scenarios cannot express epoch changes.
    if (absl::StartsWith(mutant.name, "epoch_")) continue;
    if (!mutant.test.empty() ||
        std::count(std::begin(kWithoutScenario), std::end(kWithoutScenario),
                   mutant.name) > 0) {
      continue;
    }
    // One that was written by hand is as good as a shrunk one.
    const auto shows_it = [&](const Case& each) {
      return each.mutant == mutant.name &&
             each.result == absl::StrCat("violated:", mutant.property);
    };
    if (std::any_of(std::begin(kCases), std::end(kCases), shows_it)) continue;
    const absl::StatusOr<Scenario> scenario = LoadScenario(
        absl::StrCat("testdata/scenarios/mutants/", mutant.name, ".textproto"));
    ASSERT_TRUE(scenario.ok())
        << scenario.status() << "\nMake it by\n  ./bazelw run "
        << "//sim/shrink:mutants_to_scenarios -- " << mutant.name;
    EXPECT_EQ(scenario->mutant, mutant.name);
    ASSERT_TRUE(scenario->expect.violated.has_value()) << mutant.name;
    EXPECT_EQ(PropertyName(*scenario->expect.violated), mutant.property);
  }
}

}  // namespace
}  // namespace distdb::sim

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  distdb::sim::InstallThrowingCheckHandler();
  return RUN_ALL_TESTS();
}
