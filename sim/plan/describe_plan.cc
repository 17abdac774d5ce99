#include "sim/plan/describe_plan.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/modes.h"
#include "sim/observe/describe.h"
#include "sim/plan/changes.h"
#include "sim/plan/overload.h"
#include "sim/plan/run_options.h"

namespace distdb::sim {
namespace {

struct ActionCounts {
  int requests = 0;
  int crashes = 0;
  int lies = 0;
  int partitions = 0;
  int holding = 0;
  int passing = 0;
  int full_disks = 0;
  int clock_jumps = 0;
  int pauses = 0;
  int aimed = 0;  // Each fault has two actions.
  int space_requests = 0;
};

ActionCounts CountActions(const Plan& plan) {
  ActionCounts counts;
  for (const Action& action : plan.actions) {
    if (action.when.IsAimed()) {
      ++counts.aimed;
      continue;
    }
    if (std::holds_alternative<FreeSpace>(action.body)) ++counts.space_requests;
    if (std::holds_alternative<Ask>(action.body)) ++counts.requests;
    if (std::holds_alternative<Crash>(action.body)) ++counts.crashes;
    if (std::holds_alternative<Equivocate>(action.body)) ++counts.lies;
    if (std::holds_alternative<Say>(action.body)) ++counts.lies;
    const Partition* partition = std::get_if<Partition>(&action.body);
    if (partition != nullptr && partition->begins) {
      ++counts.partitions;
      counts.holding += partition->under_way == Partition::UnderWay::kHeld;
      counts.passing += partition->under_way == Partition::UnderWay::kPasses;
    }
    const FullDisk* full = std::get_if<FullDisk>(&action.body);
    if (full != nullptr && full->begins) ++counts.full_disks;
    if (std::holds_alternative<ClockJump>(action.body)) ++counts.clock_jumps;
    const Pause* pause = std::get_if<Pause>(&action.body);
    if (pause != nullptr && pause->begins) ++counts.pauses;
  }
  return counts;
}

std::string PerMille(uint32_t per_mille) {
  if (per_mille == 0) return "off";
  return absl::StrFormat("%d.%d%%", per_mille / 10, per_mille % 10);
}

// Who is in the liveness phase, and who is not.
std::string DescribeCore(const Plan& plan) {
  static constexpr const char* kHows[] = {"down",          "partitioned",
                                          "cannot send",   "cannot receive",
                                          "only one link", "full disk"};
  std::string text =
      absl::StrCat("liveness phase: core ", Describe(plan.Correct()));
  for (const LeftOut& out : plan.left_out) {
    absl::StrAppend(&text, ", excluding ", Describe(out.node), " (",
                    kHows[static_cast<size_t>(out.how)], ")");
  }
  if (const std::optional<NodeSet> voters = FindTooFaulty(plan);
      voters.has_value() && !HasEpochChanges(plan)) {
    absl::StrAppend(&text, "; ", (*voters & FaultyOf(plan)).size(),
                    " faulty nodes exceed f");
  }
  return text + "\n";
}

std::string DescribeChanges(const Plan& plan) {
  if (!HasChanges(plan)) return "";
  std::string text =
      absl::StrCat("members: initially ", Describe(MembersOf(plan.config)));
  for (const Change& change : ChangesOf(plan)) {
    absl::StrAppend(&text, change.at_once ? ", and concurrently " : "; then ",
                    ChangePhrase(change));
  }
  return text + "\n";
}

std::string DescribeLater(const Plan& plan) {
  if (!plan.later.has_value()) return "";
  return absl::StrCat("; after a restart: window ", plan.later->window,
                      ", a snapshot every ", plan.later->snapshot_log_bytes,
                      " bytes of log");
}

std::string DescribeLoad(const Load& load) {
  if (load.interval == 0) return "";
  return absl::StrCat(", and one every ", DescribeTime(load.interval),
                      " once the faults end");
}

std::string DescribeOverload(const Plan& plan) {
  const Overload& overload = plan.overload;
  if (!overload.IsOn()) return "";
  return absl::StrCat(
      "capacity: a write of ", overload.value_bytes, " bytes every ",
      DescribeTime(TimePerWrite(plan)), "; a byte takes ",
      DescribeTime(overload.link_byte_time),
      overload.shared_uplink ? " on the shared uplink, " : " on an uplink, ",
      DescribeTime(overload.disk_byte_time), " on a disk and ",
      DescribeTime(overload.loop_byte_time),
      " in an event loop\nopen-loop clients at ", Describe(OriginsOf(plan)),
      ": ", overload.steady_percent, "% of the capacity",
      overload.burst_time == 0
          ? ""
          : absl::StrCat(", a burst of ", overload.burst_percent, "% for ",
                         DescribeTime(overload.burst_time)),
      overload.clump == 1
          ? ""
          : absl::StrCat(", ", overload.clump, " writes at once"),
      overload.IsLight()
          ? absl::StrCat("; one more begins every ",
                         DescribeTime(overload.writer_interval),
                         ", and no write may fail\n")
          : absl::StrCat(
                ", retries ", overload.retries, "; to be served within ",
                DescribeTime(RecoveryBound(plan)), " after the faults end\n"),
      overload.slow_disks == 0
          ? ""
          : absl::StrCat(
                "an fsync takes ", DescribeTime(overload.slow_fsync_time),
                " longer at the first ", overload.slow_disks, " nodes\n"));
}

// A rate of 0 does not rule the fault out, since a rule may inject it.
std::string DescribeRate(absl::string_view name, uint32_t per_mille) {
  return per_mille == 0 ? ""
                        : absl::StrCat(", ", name, " ", PerMille(per_mille));
}

std::string DescribeRules(const Plan& plan) {
  if (plan.rules.empty()) return "";
  const auto count = [&](auto is) {
    return std::ranges::count_if(plan.rules, is);
  };
  const auto losing = count([](const Rule& rule) { return rule.lost; });
  const auto duplicating = count([](const Rule& rule) {
    return !rule.lost && (rule.copies > 1 || rule.again.has_value());
  });
  return absl::StrCat(
      "rules: ", losing, " lose messages, ", duplicating, " duplicate them, ",
      std::ssize(plan.rules) - losing - duplicating, " delay them\n");
}

std::string DescribeNetwork(const Plan& plan, const ActionCounts& counts) {
  const NetworkPlan& network = plan.network;
  const auto [fastest, slowest] =
      std::minmax_element(network.link_delay.begin(), network.link_delay.end());
  std::string text = absl::StrCat(
      "network: link delay ", DescribeTime(*fastest), " to ",
      DescribeTime(*slowest), ", jitter ", DescribeTime(network.jitter),
      network.delay_shape.empty() ? "" : " (distribution varies by link)",
      network.in_order ? ", in order" : ", reordering",
      network.by_priority ? ", delivery by priority" : "",
      DescribeRate("random loss", network.loss_per_mille),
      DescribeRate("random duplication", network.duplicate_per_mille),
      DescribeRate("corruption", network.corrupt_per_mille),
      plan.wire ? ", through the wire codec" : "");
  absl::StrAppend(&text, ", partitions ", counts.partitions, " (",
                  counts.holding, " hold in-flight messages, ", counts.passing,
                  " deliver them)\n", DescribeRules(plan));
  if (!network.slow_by.empty()) {
    absl::StrAppend(&text, "slow links: ",
                    network.slow_by.size() -
                        static_cast<size_t>(std::count(
                            network.slow_by.begin(), network.slow_by.end(), 0)),
                    ", with an extra delay of up to ",
                    DescribeTime(*std::max_element(network.slow_by.begin(),
                                                   network.slow_by.end())),
                    "\n");
  }
  if (!network.byte_time.empty()) {
    const auto [thick, thin] =
        std::minmax_element(network.byte_time.begin(), network.byte_time.end());
    absl::StrAppend(&text, "bandwidth: a byte takes ", DescribeTime(*thick),
                    " to ", DescribeTime(*thin), ", backlog up to ",
                    DescribeTime(network.backlog_max), "\n");
  }
  return text;
}

std::string DescribeDisk(const Plan& plan, const ActionCounts& counts) {
  const DiskPlan& disk = plan.disk;
  return absl::StrCat(
      "disk: ",
      disk.damages_tail ? "byte-level model, power loss corrupts the log tail, "
      : disk.bytes      ? "byte-level model, "
                        : "",
      "writes within ", DescribeTime(disk.write_wait), ", fsync begins within ",
      DescribeTime(disk.fsync_wait), ", takes ", DescribeTime(disk.fsync_time),
      " to ", DescribeTime(disk.fsync_time + disk.fsync_jitter), ", full ",
      counts.full_disks, " times, hangs ", disk.hung.size(),
      " times, fsync failures ", PerMille(disk.fsync_fails_per_mille),
      ", read failures ", PerMille(disk.read_fails_per_mille),
      disk.damaged_values_per_mille == 0
          ? ""
          : ", damaged values " + PerMille(disk.damaged_values_per_mille),
      counts.space_requests == 0 ? ""
                                 : absl::StrCat(", ", counts.space_requests,
                                                " requests to free space"),
      "\n");
}

std::string DescribeCrashes(const Plan& plan, const ActionCounts& counts) {
  const CrashPlan& crash = plan.crash;
  return absl::StrCat(
      "crashes: ", counts.crashes, " at random times; while sending ",
      PerMille(crash.while_sending_per_mille), ", at fsync ",
      PerMille(crash.at_fsync_per_mille), ", at write ",
      PerMille(crash.at_write_per_mille), ", at most ", crash.count_max,
      " of these; process crashes instead of power loss ",
      PerMille(crash.process_per_mille),
      counts.aimed == 0
          ? ""
          : absl::StrCat("; up to ", counts.aimed / 2,
                         " crashes or partitions after rare steps"),
      "\n");
}

std::string DescribeClocks(const Plan& plan, const ActionCounts& counts) {
  std::string text =
      absl::StrCat("clocks, with ", counts.clock_jumps, " jumps:");
  for (size_t i = 0; i < plan.wall_offset.size(); ++i) {
    absl::StrAppend(&text, " p", i, " ", DescribeTime(plan.wall_offset[i]), " ",
                    plan.drift_ppm[i], " ppm");
  }
  return text + "\n";
}

std::string DescribePauses(const Plan& plan, const ActionCounts& counts) {
  std::string text =
      absl::StrCat("pauses: ", counts.pauses, "; processing time per event:");
  for (size_t i = 0; i < plan.step_time.size(); ++i) {
    absl::StrAppend(&text, " p", i, " ", DescribeTime(plan.step_time[i]));
  }
  return text + "\n";
}

std::string DescribeRareEvents(const Plan& plan) {
  std::string text;
  for (size_t i = 0; i < kRareEvents; ++i) {
    if (plan.rare_per_mille[i] == 0) continue;
    absl::StrAppend(&text, " ", kRareEventNames[i], " ",
                    PerMille(plan.rare_per_mille[i]));
  }
  return absl::StrCat("rare events:", text.empty() ? " none" : text, "\n");
}

std::string DescribeCorners(const Plan& plan) {
  std::string text;
  if (plan.config.mode == Mode::kOrdered) {
    const OrderedLimits& limits = plan.config.ordered;
    absl::StrAppend(&text, "limits: ", limits.uncommitted_entries,
                    " uncommitted entries, ", limits.fetch_bytes,
                    " bytes per fetch, ", limits.kept_digests,
                    " kept digests, ", limits.queued_votes, " queued votes\n");
  }
  std::string knobs;
  for (size_t i = 0; i < plan.knobs.size(); ++i) {
    if (plan.knobs[i] != 0)
      absl::StrAppend(&knobs, knobs.empty() ? "knobs: " : ", ", kKnobs[i].name,
                      " ", plan.knobs[i]);
  }
  if (!knobs.empty()) text += knobs + "\n";
  if (plan.network.tells_transit)
    text += "links report round trips and payloads in transit\n";
  if (plan.tampers && !plan.liars.empty())
    text += "Byzantine nodes tamper with their messages\n";
  if (plan.messages_outlive_restarts) text += "messages outlive restarts\n";
  for (const Rule& rule : plan.rules) {
    if (!rule.message.has_value() || !plan.liars_improvise) continue;
    absl::StrAppend(&text, "every ", MessageKindName(*rule.message),
                    rule.to.has_value() ? " to " + Describe(*rule.to) : "",
                    rule.lost ? " is lost" : " is delayed", " from ",
                    DescribeTime(rule.from_time.value()), " to ",
                    DescribeTime(rule.to_time.value()), "\n");
  }
  if (plan.progress_bound > 0)
    absl::StrAppend(&text,
                    "in the liveness phase, a read, a write and an expiry may "
                    "each take up to ",
                    DescribeTime(plan.progress_bound), "\n");
  return text;
}

std::string DescribeAdversaries(const Plan& plan) {
  static constexpr const char* kHardness[] = {
      "", "low intensity", "medium intensity", "high intensity"};
  std::string text;
  if (plan.liars.empty() || !plan.liars_improvise) return text;
  for (size_t i = 0; i < kAdversaries; ++i) {
    const auto name = static_cast<AdversaryName>(i);
    if (!plan.adversaries.Has(name)) continue;
    absl::StrAppend(&text, text.empty() ? "adversaries: " : ", ",
                    AdversaryText(name), " (",
                    kHardness[plan.adversaries[name]], ")");
  }
  for (const NodeId twin : plan.Twins()) {
    absl::StrAppend(&text, "; ", Describe(twin),
                    " runs as two replicas (twins)");
  }
  return text.empty() ? text : text + "\n";
}

// "cluster: raft, 3 nodes, f = 1"
std::string DescribeSize(const Plan& plan) {
  const Config& config = plan.config;
  const ModeRow& row = RowOf(config.mode);
  if (const Declaration* const declared = DeclarationOf(config.mode)) {
    return absl::StrCat("cluster: ", plan.nodes(),
                        " nodes, f = ", FaultBudget(config), ", timeout ",
                        DescribeTime(declared->timeout));
  }
  const int first = MembersOf(config).size();
  return absl::StrCat(
      "cluster: ", row.name, ", ", first, " nodes, f = ", row.faults_max(first),
      config.mode == Mode::kBracha
          ? absl::StrCat(", quorums ",
                         QuorumPolicyName(config.bracha.quorum_policy))
          : "");
}

std::string DescribeDeclared(const Plan& plan, const ActionCounts& counts) {
  return absl::StrCat(
      DescribeSize(plan), ", node seed ", plan.node_seed,
      "\nByzantine: ", Describe(plan.liars),
      plan.liars.empty() || !plan.liars_improvise ? ""
      : plan.tampers ? ", as twins that tamper with their messages"
                     : ", as twins",
      "; permanently down: ", Describe(plan.dead), "\n", DescribeCore(plan),
      "clients: ", counts.requests, " requests; faults end at ",
      DescribeTime(plan.heal_at.value()), "\n", DescribeNetwork(plan, counts),
      "pauses: ", counts.pauses, "; hung disks: ", plan.disk.hung.size(), "\n",
      DescribeCrashes(plan, counts));
}

}  // namespace

std::string DescribeTime(Duration time) {
  static constexpr std::pair<Duration, const char*> kUnits[] = {
      {kSecond, "s"}, {kMillisecond, "ms"}, {kMicrosecond, "us"}};
  for (const auto& [length, name] : kUnits) {
    if (time < length && time > -length) continue;
    std::string text =
        absl::StrFormat("%d.%03d", time / length,
                        (time < 0 ? -time : time) % length / (length / 1000));
    while (text.back() == '0') text.pop_back();
    if (text.back() == '.') text.pop_back();
    return text + name;
  }
  return absl::StrCat(time, "ns");
}

std::string SummarizeCluster(const Plan& plan) {
  NodeSet left_out;
  for (const LeftOut& out : plan.left_out) left_out.Insert(out.node);
  std::string text = DescribeSize(plan);
  for (const auto& [name, nodes] :
       {std::pair("Byzantine", plan.liars),
        std::pair("permanently down", plan.dead),
        std::pair("lost disks", plan.amnesiacs),
        std::pair("faulty clocks", plan.false_clocks),
        std::pair("joining later", plan.joiners),
        std::pair("excluded from the liveness phase", left_out)}) {
    if (!nodes.empty())
      absl::StrAppend(&text, "; ", name, ": ", Describe(nodes));
  }
  return absl::StrCat(text, "\n", DescribeChanges(plan));
}

std::string SummarizeFaults(const Plan& plan, const FaultCounters& faults) {
  using enum FaultName;
  // The other counters refine these, or count what also happens in a calm run.
  static constexpr FaultName kListed[] = {
      kLie,          kLoss,          kCorruption,  kFullLink,
      kDuplication,  kLateDuplicate, kReordering,  kSlowLink,
      kHeldLink,     kScheduler,     kPartition,   kOneWayPartition,
      kCrash,        kPause,         kSuspension,  kClockJump,
      kFullDisk,     kHungDisk,      kFailedFsync, kFailedRead,
      kDamagedValue, kAmnesia,       kMemoryFlip,  kOverload};
  std::vector<std::string> parts;
  for (const FaultName name : kListed) {
    if (faults[name] > 0)
      parts.push_back(absl::StrCat(FaultNameText(name), " ×", faults[name]));
  }
  return absl::StrCat(
      "faults, which end at ", DescribeTime(plan.heal_at.value()), ": ",
      parts.empty() ? "only delays" : absl::StrJoin(parts, ", "), "\n");
}

std::string DescribePlan(const Plan& plan) {
  const Config& config = plan.config;
  const ActionCounts counts = CountActions(plan);
  if (DeclarationOf(config.mode) != nullptr)
    return DescribeDeclared(plan, counts);
  return absl::StrCat(
      DescribeSize(plan), ", window ", config.window, " (up to ",
      config.window_bytes_max, " bytes), retained payloads up to ",
      config.retained_bytes_max, " bytes on disk and ",
      config.retained_memory_bytes_max, " bytes in memory, a snapshot every ",
      config.snapshot_log_bytes, " bytes of log, in chunks of ",
      config.snapshot_chunk_bytes, " bytes", DescribeLater(plan),
      "\nrequests: payloads up to ", config.payload_bytes_max,
      " bytes, queues up to ", config.waiting_bytes_max,
      " bytes of writes and ", config.waiting_reads_bytes_max,
      " bytes of reads, timeout ", DescribeTime(config.request_timeout), "\n",
      "liars: ", Describe(plan.liars),
      " (Byzantine), permanently down: ", Describe(plan.dead),
      ", lost disks: ", Describe(plan.amnesiacs),
      ", faulty clocks: ", Describe(plan.false_clocks),
      "; joining later: ", Describe(plan.joiners), "\n", DescribeChanges(plan),
      DescribeAdversaries(plan), DescribeCorners(plan), DescribeCore(plan),
      "clients: ", counts.requests, " requests", DescribeLoad(plan.load),
      "; Byzantine nodes: ", counts.lies, " planned actions; faults end at ",
      DescribeTime(plan.heal_at.value()), "\n", DescribeOverload(plan),
      DescribeNetwork(plan, counts), DescribeDisk(plan, counts),
      DescribeCrashes(plan, counts), DescribeClocks(plan, counts),
      DescribePauses(plan, counts), DescribeRareEvents(plan));
}

}  // namespace distdb::sim
