#include "node/status/status_text.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_set.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "core/base/largest.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/flow/quorum_gate.h"
#include "core/membership/node_names.h"
#include "core/modes.h"
#include "core/protocol/fault.h"
#include "core/replica/health.h"
#include "node/config/config.h"
#include "node/logging/process_use.h"
#include "node/members/encoding.h"
#include "node/redis/command_stats.h"
#include "node/redis/commands/redis_version.h"
#include "node/status/clock_watch.h"
#include "node/status/status_fields.h"

namespace distdb {
namespace {

// Who lacks data cannot help others to get it, like one that is down.
bool HaveTooManyFailed(const NodeView& view, const Health& health) {
  return !RowOf(view.mode).IsBestEffort() &&
         health.members.size() - health.up.size() + health.lacking.size() >
             health.faults_max;
}

// It can neither write nor read then, though enough nodes may be up.
bool KnowsNoLeader(const NodeView& view) {
  return view.leadership.has_value() && !view.leadership->leader.has_value();
}

std::string Nodes(int count) {
  return absl::StrCat(count, count == 1 ? " node" : " nodes");
}

// "12s", "3m", "5h": as precise as a person wants it.
std::string Age(Duration age) {
  const int64_t seconds = age / kSecond;
  if (seconds < 120) return absl::StrCat(seconds, "s");
  if (seconds < 2 * 3600) return absl::StrCat(seconds / 60, "m");
  return absl::StrCat(seconds / 3600, "h");
}

absl::string_view OrUnknown(const std::string& address) {
  return address.empty() ? "unknown" : absl::string_view(address);
}

uint64_t Behind(const std::vector<Seq>& all, const MemberView& member) {
  uint64_t behind = 0;
  for (size_t i = 0; i < all.size(); ++i) {
    const Seq known =
        i < member.watermarks.size() ? member.watermarks[i] : Seq(0);
    if (known < all[i]) behind += all[i] - known;
  }
  return behind;
}

// Per origin, how far the cluster is: this node, or others of which one is honest.
std::vector<Seq> FurthestKnown(const NodeView& view) {
  const ModeRow& mode = RowOf(view.mode);
  const int n = static_cast<int>(view.members.size());
  const int proof = mode.Liars(n) + 1;
  std::vector<Seq> furthest = view.Own().watermarks;
  for (size_t i = 0; i < furthest.size(); ++i) {
    std::vector<Seq> told;
    for (const MemberView& member : view.members) {
      if (!member.self && i < member.watermarks.size()) {
        told.push_back(member.watermarks[i]);
      }
    }
    furthest[i] = std::max(furthest[i], Largest(std::move(told), proof));
  }
  return furthest;
}

std::string Filling(const NodeView& view, const MemberView& member) {
  if (!member.is_filling) return "";
  return member.self && view.filling.has_value()
             ? absl::StrCat(" filling=", view.filling->percent, "%")
             : " filling=yes";
}

std::string Leads(const NodeView& view, const MemberView& member) {
  const bool leads =
      view.leadership.has_value() && view.leadership->leader == member.id;
  return leads ? " leads=yes" : "";
}

// Its first word, as lines are taken apart at spaces.
std::string ReleaseOf(const MemberView& member) {
  if (member.release.empty()) return "";
  return absl::StrCat(" release=",
                      member.release.substr(0, member.release.find(' ')));
}

// "writes wait"; and reads, too, where a mode with a leader has too few nodes up.
absl::string_view WhatWaits(const NodeView& view, const Health& health) {
  const bool reads_wait =
      view.leadership.has_value() && health.up.size() < view.nodes_needed;
  return reads_wait ? "reads and writes wait" : "writes wait";
}

std::string Clock(const MemberView& member) {
  if (member.clock_offset == 0) return "";
  return absl::StrFormat(" clock=%+.1fs",
                         static_cast<double>(member.clock_offset) / kSecond);
}

// "; the clock of node 2 is 3600.0 s ahead".
std::string WrongClocks(const NodeView& view) {
  std::string text;
  for (const MemberView& member : view.members) {
    if (member.clock_offset == 0) continue;
    absl::StrAppend(&text, "; ", TellOffset(member.id, member.clock_offset));
  }
  if (!view.knows_time && view.refusal.empty()) {
    text +=
        "; this node does not know the time, so it grants no TTL and expires "
        "nothing until a majority of the clocks agrees";
  }
  return text;
}

// Of those that the first words do not count.
std::string ObserversDown(const NodeView& view) {
  std::string text;
  for (const MemberView& member : view.members) {
    if (!member.observes || member.up) continue;
    absl::StrAppend(&text, "; node ", member.id.value() + 1, ", an ",
                    RoleOf(view, member), ", is down");
  }
  return text;
}

std::string OrderedAlarms(const NodeView& view) {
  constexpr uint32_t kManyConfigurations = 4'000;  // Of 4,095.
  std::string text;
  for (const auto& [name, grant] : view.grants.value_or(Grants())) {
    for (const MemberView& member : view.members) {
      if (!member.observes && grant.nodes.Contains(member.id))
        absl::StrAppend(&text, "; node ", member.id.value() + 1,
                        " both votes and holds the grant ", name);
    }
    if (view.grants_used.at(name) > grant.quota / 10 * 9)
      absl::StrAppend(&text, "; the grant ", name,
                      " has used over 90% of its quota");
  }
  if (view.lacks_views)
    text +=
        "; view numbers are nearly exhausted, so a leader is replaced only "
        "after a minute: run `distdb upgrade`";
  if (view.mode == Mode::kOrdered && view.members_list >= kManyConfigurations)
    text +=
        "; members and grants can change fewer than 100 more times: restore a "
        "backup into a new cluster";
  return text;
}

// In mode ordered a quorum must readmit a voter that has lost its disk, so too many such voters
// halt the cluster for good. Empty unless that is so, and some node has kept its data.
std::string TooManyLostDisks(const NodeView& view, const Health& health) {
  const int voters = health.members.size();
  NodeSet survivors(health.members.bits() & ~health.lacking.bits());
  // Founders lack data too, for a moment. Only a node that has applied a write can rule that out.
  const bool is_founded = absl::c_any_of(view.Own().watermarks,
                                         [](Seq seq) { return seq > Seq(0); });
  if (view.mode != Mode::kOrdered ||
      survivors.size() >= RowOf(view.mode).nodes_needed(voters))
    return "";
  if (survivors.empty() && view.Own().observes && is_founded)
    survivors.Insert(view.self);
  if (survivors.empty()) return "";
  return absl::StrCat(
      is_founded ? "" : "unless the cluster is just being created, ",
      membership::Names(health.lacking),
      health.lacking.size() == 1 ? " has lost its disk"
                                 : " have lost their disks",
      ", and no quorum is left to readmit ",
      health.lacking.size() == 1 ? "it" : "them", ": back up the data of ",
      membership::Names(survivors),
      " with `distdb backup`, and restore it into a new cluster");
}

// What FoundationDB's operators look at first.
std::string Headline(const NodeView& view) {
  if (view.loading.has_value()) return Loading(*view.loading);
  if (view.is_leaving) {
    return "this node is no longer a member, and is shutting down; use another "
           "node";
  }
  if (view.is_paused) return view.members_change;
  if (view.is_joining) {
    const auto reached = absl::c_count_if(
        view.members, [](const auto& each) { return each.up && !each.self; });
    return absl::StrCat(
        "this node has no data yet, and no membership configuration that "
        "includes it; it reaches ",
        reached,
        " of the other nodes: query them for the cluster's status. If the "
        "members that it knows have left, it needs the current "
        "members.current");
  }
  if (!view.refusal.empty()) return view.refusal;
  const Health health = HealthOf(view);
  const int n = health.members.size();
  const int up = health.up.size();
  const std::string of = NodesUp(health);
  const ModeRow& mode = RowOf(view.mode);
  if (mode.IsBestEffort()) {
    return absl::StrCat(of, "; mode ", mode.name,
                        " is best effort and guarantees no fault tolerance");
  }
  if (const std::string lost = TooManyLostDisks(view, health); !lost.empty())
    return absl::StrCat(of, "; ", lost);
  if (!view.hazards.last_copy.empty())
    return absl::StrCat(of, "; ", view.hazards.last_copy);
  if (!view.awaited.empty())
    return absl::StrCat(of, "; ",
                        DescribeAwaited(view.awaited, view.nodes_needed - up));
  const int f = health.faults_max;
  const int missing = view.nodes_needed - up + health.Idle().size();
  if (missing > 0 && view.nodes_needed > mode.nodes_needed(n) &&
      view.Own().is_filling) {
    return absl::StrCat(of, "; this node has no data yet, and ",
                        WhatWaits(view, health),
                        " until all nodes are up or it is readmitted");
  }
  if (view.nodes_needed > n) {
    return absl::StrCat(of, "; too many have lost their data for ",
                        view.leadership.has_value() ? "reads and " : "",
                        "writes to continue: back up a node that still has it, "
                        "and restore the backup into a new cluster");
  }
  if (missing > 0) {
    return absl::StrCat(
        of, "; ", WhatWaits(view, health), " until ", missing,
        missing == 1 ? " more node is up" : " more nodes are up",
        health.Idle().empty() ? ""
        : health.hung.empty() ? " with free disk space"
                              : " with a writable disk",
        " (at most ", f, " may be down",
        mode.survives_liars ? " or Byzantine)" : ")");
  }
  // One that lacks data counts as one that has failed.
  const int filling = health.lacking.size();
  if (filling > 0 && HaveTooManyFailed(view, health)) {
    return absl::StrCat(
        of, "; ", Nodes(filling), filling == 1 ? " lacks" : " lack",
        " data, and at most ", f,
        " may be down or lack data: bring back the nodes that have it");
  }
  if (KnowsNoLeader(view)) {
    return absl::StrCat(of,
                        "; this node has no leader, so reads and writes wait: "
                        "if this persists, check its links to the other nodes");
  }
  const auto some = [](NodeSet nodes, absl::string_view what) {
    return nodes.empty() ? "" : absl::StrCat(Nodes(nodes.size()), what, "; ");
  };
  return absl::StrCat(
      of, "; ", some(health.silent, " connected but unresponsive"),
      some(health.lacking, " still getting data from the others"),
      some(health.lying, " proven Byzantine"), health.MayFail(),
      " more may fail (f = ", f, ")");
}

// Lines of a name and a value. A name that is there already is not said again,
// as some programs that read INFO fail at that.
class Lines {
 public:
  Lines(absl::string_view separator, absl::string_view end)
      : separator_(separator), end_(end) {}

  template <typename Value>
  void Add(absl::string_view name, const Value& value) {
    if (!names_.emplace(name).second) return;
    absl::StrAppend(&text_, name, separator_, value, end_);
  }
  void AddTitle(absl::string_view title) {
    absl::StrAppend(&text_, text_.empty() ? "" : end_, "# ", title, end_);
  }
  std::string& text() { return text_; }

 private:
  absl::string_view separator_;
  absl::string_view end_;
  absl::flat_hash_set<std::string> names_;
  std::string text_;
};

// "1.50M", as Redis writes sizes for people.
std::string Size(uint64_t bytes) {
  constexpr absl::string_view kUnits = "BKMGTP";
  size_t unit = 0;
  auto size = static_cast<double>(bytes);
  for (; size >= 1024 && unit + 1 < kUnits.size(); ++unit) size /= 1024;
  if (unit == 0) return absl::StrCat(bytes, "B");
  return absl::StrFormat("%.2f%c", size, kUnits[unit]);
}

std::string Seconds(Duration time) {
  return absl::StrFormat("%d.%06d", time / kSecond,
                         time % kSecond / kMicrosecond);
}

// By which tools tell a server.
void AddRedisServer(const NodeView& view, const ProcessUse& process,
                    Lines& lines) {
  lines.Add("server_name", "distdb");
  lines.Add("redis_version", kRedisVersion);
  lines.Add("redis_mode", "standalone");
  lines.Add("os", process.os);
  lines.Add("arch_bits", 8 * sizeof(void*));
  lines.Add("process_id", process.process);
  lines.Add("run_id", process.run);
  const std::string& address = view.Own().client_address;
  const size_t colon = address.rfind(':');
  if (colon != std::string::npos) {
    lines.Add("tcp_port", absl::string_view(address).substr(colon + 1));
  }
  lines.Add("uptime_in_days", view.uptime / kSecond / (24 * 3600));
}

void AddMemory(const NodeView& view, const ProcessUse& process, Lines& lines) {
  const auto add = [&](absl::string_view name, uint64_t bytes) {
    lines.Add(name, bytes);
    lines.Add(absl::StrCat(name, "_human"), Size(bytes));
  };
  add("used_memory", view.memory_used);
  add("used_memory_rss", process.resident_bytes);
  add("used_memory_peak", process.resident_bytes_peak);
  add("total_system_memory", process.machine_bytes);
  add("maxmemory", view.memory_max);
  // Nothing is thrown away.
  lines.Add("maxmemory_policy", "noeviction");
}

void AddFaults(const NodeView& view, Lines& lines) {
  for (const FaultCount& fault : view.faults)
    lines.Add(FaultField(fault.node, fault.kind), fault.count);
}

void AddAccusations(const NodeView& view, Lines& lines) {
  for (const auto& [node, charge] : view.charges) {
    lines.Add(absl::StrCat("accusation_node_", node.value() + 1),
              absl::StrCat(charge.has_verdict ? "" : kUnconfirmed,
                           DescribeAccusers(charge.accusers)));
  }
}

void AddField(const StatusField& field, const NodeView& view, Lines& lines) {
  if (field.name == kFaultsOfNode) AddFaults(view, lines);
  if (field.name == kAccusationOfNode) AddAccusations(view, lines);
  if (field.name == kGrantField && view.grants.has_value()) {
    for (const auto& [name, grant] : *view.grants)
      lines.Add(
          absl::StrCat(kGrantPrefix, name),
          absl::StrCat(GrantText(grant), " used=", view.grants_used.at(name)));
  }
  if (field.value == nullptr) return;
  const StatusValue value = field.value(view);
  if (value.text().has_value()) lines.Add(field.name, *value.text());
}

void AddFields(InfoSection section, const NodeView& view, Lines& lines) {
  for (const StatusField& field : StatusFields()) {
    if (field.section == section) AddField(field, view, lines);
  }
}

// What INFO tells of a section, by its name in lower case.
struct Section {
  absl::string_view title;
  void (*add)(const NodeView& view, const ProcessUse& process, Lines& lines);
  // Shown only to who asks for it, or for everything.
  bool is_extra = false;
};

void AddCommandStats(const NodeView& view, const ProcessUse& /*process*/,
                     Lines& lines) {
  for (const CommandStats::Use& use : view.clients.uses) {
    const double microseconds = static_cast<double>(use.took) / kMicrosecond;
    lines.Add(absl::StrCat("cmdstat_", use.name),
              absl::StrFormat(
                  "calls=%d,usec=%.0f,usec_per_call=%.2f,rejected_calls=%d,"
                  "failed_calls=%d",
                  use.calls, microseconds,
                  microseconds / std::max<double>(1, use.calls), use.rejected,
                  use.failed));
  }
}

constexpr Section kSections[] = {
    {"Server",
     [](const NodeView& view, const ProcessUse& process, Lines& lines) {
       AddFields(InfoSection::kServer, view, lines);
       AddRedisServer(view, process, lines);
     }},
    {"Clients",
     [](const NodeView& view, const ProcessUse& /*process*/, Lines& lines) {
       AddFields(InfoSection::kClients, view, lines);
       lines.Add("maxclients", view.clients.clients_max);
       lines.Add("blocked_clients", 0);  // No command blocks.
     }},
    {"Memory", &AddMemory},
    {"Persistence",
     [](const NodeView& view, const ProcessUse& /*process*/, Lines& lines) {
       lines.Add("loading", view.loading.has_value() ? 1 : 0);
       if (view.loading.has_value()) {
         lines.Add("loading_loaded_perc", *view.loading);
       }
       lines.Add("aof_enabled", 1);
       lines.Add("aof_rewrite_in_progress", 0);
       lines.Add("aof_last_write_status",
                 view.Own().disk_is_full ? "err" : "ok");
       // There is the log alone.
       lines.Add("rdb_bgsave_in_progress", 0);
       lines.Add("rdb_last_bgsave_status", "ok");
       AddFields(InfoSection::kPersistence, view, lines);
     }},
    {"Stats",
     [](const NodeView& view, const ProcessUse& /*process*/, Lines& lines) {
       lines.Add("total_connections_received", view.clients.connections);
       lines.Add("total_commands_processed", view.clients.commands);
       lines.Add("rejected_connections", view.clients.refused_connections);
       if (view.commands_per_second.has_value()) {
         lines.Add("instantaneous_ops_per_sec", *view.commands_per_second);
       }
       lines.Add("total_net_input_bytes", view.clients.bytes_in);
       lines.Add("total_net_output_bytes", view.clients.bytes_out);
       lines.Add("instantaneous_input_kbps",
                 absl::StrFormat("%.2f", view.bytes_in_per_second / 1024.0));
       lines.Add("instantaneous_output_kbps",
                 absl::StrFormat("%.2f", view.bytes_out_per_second / 1024.0));
       lines.Add("expired_keys", view.keys_expired);
       lines.Add("evicted_keys", 0);
       lines.Add("keyspace_hits", view.clients.keyspace_hits);
       lines.Add("keyspace_misses", view.clients.keyspace_misses);
       lines.Add("pubsub_channels", view.clients.channels);
       lines.Add("pubsub_patterns", view.clients.patterns);
       lines.Add("total_error_replies", view.clients.error_replies);
     }},
    {"Replication",
     [](const NodeView& view, const ProcessUse& /*process*/, Lines& lines) {
       // Each node takes writes, and follows no other.
       lines.Add("role", "master");
       lines.Add("connected_slaves", 0);
       AddFields(InfoSection::kReplication, view, lines);
     }},
    {"CPU",
     [](const NodeView& /*view*/, const ProcessUse& process, Lines& lines) {
       lines.Add("used_cpu_sys", Seconds(process.cpu_system));
       lines.Add("used_cpu_user", Seconds(process.cpu_user));
     }},
    {"Links",
     [](const NodeView& view, const ProcessUse& /*process*/, Lines& lines) {
       AddFields(InfoSection::kLinks, view, lines);
     }},
    {"Cluster",
     [](const NodeView& /*view*/, const ProcessUse& /*process*/, Lines& lines) {
       lines.Add("cluster_enabled", 0);  // There are no slots.
     }},
    {"Keyspace",
     [](const NodeView& view, const ProcessUse& /*process*/, Lines& lines) {
       if (view.founding.value_or(FoundingState::kHasData) !=
           FoundingState::kHasData)
         return;
       lines.Add("db0", absl::StrCat("keys=", view.keys, ",expires=",
                                     view.keys_expiring, ",avg_ttl=0"));
     }},
    {"Commandstats", &AddCommandStats, /*is_extra=*/true},
};

}  // namespace

Health HealthOf(const NodeView& view) {
  Health health{.needed = view.nodes_needed};
  for (const MemberView& member : view.members) {
    if (member.listens) continue;
    health.members.Insert(member.id);
    if (!member.up) continue;
    health.up.Insert(member.id);
    if (member.disk_is_full) health.full.Insert(member.id);
    if (member.disk_hangs) health.hung.Insert(member.id);
    if (member.disk_is_nearly_full && !member.disk_is_full) {
      health.nearly_full.Insert(member.id);
    }
    if (member.is_filling) {
      health.lacking.Insert(member.id);
    } else if (member.suspected) {
      health.silent.Insert(member.id);
    }
  }
  for (const FaultCount& fault : view.faults) health.lying.Insert(fault.node);
  for (const auto& [node, charge] : view.charges) {
    if (charge.has_verdict) health.lying.Insert(node);
  }
  health.faults_max = RowOf(view.mode).faults_max(health.members.size());
  return health;
}

std::string FaultField(NodeId node, FaultKind kind) {
  std::string name = absl::AsciiStrToLower(FaultKindName(kind));
  std::replace(name.begin(), name.end(), ' ', '_');
  return absl::StrCat(kFaultsOfNodePrefix, node.value() + 1, "_", name);
}

std::string DescribeAccusers(const std::map<NodeId, FaultKind>& accusers) {
  if (accusers.empty()) return "by members that have left or are down";
  NodeSet nodes;
  std::map<FaultKind, int> counts;
  for (const auto& [node, kind] : accusers) {
    nodes.Insert(node);
    ++counts[kind];
  }
  const auto most = std::ranges::max_element(
      counts, {}, [](const auto& each) { return each.second; });
  return absl::StrCat("by ", NamedNumbers(nodes), ": it ",
                      DescribeFaultKind(most->first));
}

std::string DescribeFaulty(NodeId node) {
  return absl::StrCat("node ", node.value() + 1,
                      " is Byzantine: run `distdb members replace ",
                      node.value() + 1, "`");
}

std::string NodesUp(const Health& health) {
  const auto with = [](NodeSet nodes, absl::string_view what) {
    return nodes.empty() ? ""
                         : absl::StrCat(", ", nodes.size(), " with ", what);
  };
  return absl::StrCat(health.up.size(), " of ", Nodes(health.members.size()),
                      " up", with(health.full, "a full disk"),
                      with(health.hung, "an unresponsive disk"),
                      with(health.nearly_full, "a nearly full disk"));
}

std::vector<std::optional<uint64_t>> InstancesBehind(const NodeView& view) {
  const std::vector<Seq> furthest = FurthestKnown(view);
  std::vector<std::optional<uint64_t>> behind;
  for (const MemberView& member : view.members) {
    behind.push_back(member.heard_of ? std::optional(Behind(furthest, member))
                                     : std::nullopt);
  }
  return behind;
}

std::string NodesText(const NodeView& view) {
  std::string text;
  const std::vector<std::optional<uint64_t>> behind = InstancesBehind(view);
  const NodeSet faulty = HealthOf(view).lying;
  size_t place = 0;
  for (const MemberView& member : view.members) {
    absl::StrAppend(&text, member.id.value() + 1, " ",
                    OrUnknown(member.client_address),
                    member.up ? " up" : " down", " since=", Age(member.since));
    if (member.round_trip > 0) {
      absl::StrAppendFormat(&text, " rtt=%d.%02dms",
                            member.round_trip / kMillisecond,
                            member.round_trip % kMillisecond / 10'000);
    }
    absl::StrAppend(&text, " suspected=", member.suspected ? "yes" : "no",
                    " peer=", OrUnknown(member.peer_address));
    if (member.up && !member.self)
      absl::StrAppend(&text, " silent=", member.silent_for / kMillisecond,
                      "ms");
    const std::optional<uint64_t> lacks = behind[place++];
    if (lacks.has_value()) {
      absl::StrAppend(&text, " delivered=",
                      absl::StrJoin(member.watermarks, ",",
                                    [](std::string* out, Seq seq) {
                                      absl::StrAppend(out, seq.value());
                                    }),
                      " behind=", *lacks, member.self ? " (asked)" : "",
                      Filling(view, member),
                      member.disk_is_full          ? " disk=full"
                      : member.disk_hangs          ? " disk=hangs"
                      : member.disk_is_nearly_full ? " disk=nearly_full"
                                                   : "");
    } else {
      absl::StrAppend(&text, " delivered=unknown behind=unknown");
    }
    absl::StrAppend(&text,
                    member.observes  ? " observes=yes"
                    : member.listens ? " listens=yes"
                                     : "",
                    Leads(view, member), ReleaseOf(member), Clock(member),
                    faulty.Contains(member.id) ? " faulty=yes" : "", "\n");
  }
  return text;
}

absl::string_view NameOf(membership::Founding::State state) {
  switch (state) {
    case FoundingState::kWaiting:
      return "waiting";
    case FoundingState::kFounding:
      return "permitted";
    case FoundingState::kRecovering:
      return "recovering";
    case FoundingState::kHasData:
      break;
  }
  return "done";
}

bool IsMemoryFull(const NodeView& view) {
  return view.memory_tightest.has_value() &&
         view.memory_tightest->percent() >= kMemoryFullPercent;
}

std::string Loading(uint64_t percent) {
  return absl::StrCat("this node is starting, and has loaded ", percent,
                      "% of its log");
}

absl::string_view RoleOf(const NodeView& view, const MemberView& member) {
  if (!member.observes) return member.listens ? "learner" : "voter";
  const bool has_grant =
      view.grants.has_value() && GrantOf(*view.grants, member.id) != nullptr;
  return has_grant ? "endpoint" : "observer";
}

bool IsHealthy(const NodeView& view) {
  if (view.loading.has_value() || view.is_joining || view.is_leaving ||
      view.is_paused || view.is_half_restored || view.fails_reads ||
      !view.refusal.empty())
    return false;
  for (const MemberView& member : view.members) {
    if (!member.up && RoleOf(view, member) == "endpoint") return false;
  }
  const Health health = HealthOf(view);
  return health.WritesGoOn() && !KnowsNoLeader(view) &&
         !HaveTooManyFailed(view, health) && health.Idle().empty() &&
         !IsMemoryFull(view) && view.keys_corrected == 0 &&
         view.log_damaged == 0 && health.lying.empty() &&
         view.hazards.last_copy.empty() && view.hazards.old_format.empty();
}

std::string KeysCorrected(uint64_t keys) {
  return absl::StrCat(keys, keys == 1 ? " key" : " keys",
                      " differed from the other replicas and ",
                      keys == 1 ? "was" : "were", " repaired");
}

std::string StatusText(const NodeView& view) {
  Lines lines(": ", "\n");
  for (const StatusField& field : StatusFields()) AddField(field, view, lines);
  std::string alarms;
  for (const NodeId node : HealthOf(view).lying)
    absl::StrAppend(&alarms, "; ", DescribeFaulty(node));
  if (view.is_half_restored) alarms += "; a restore has not finished";
  if (view.fails_reads && HealthOf(view).WritesGoOn() && !KnowsNoLeader(view) &&
      !view.Own().is_filling)
    alarms += "; linearizable reads at this node do not complete";
  if (!view.bottleneck.empty())
    absl::StrAppend(&alarms, "; overloaded (bottleneck: ", view.bottleneck,
                    "), so writes wait or are refused");
  if (view.keys_corrected > 0) {
    absl::StrAppend(&alarms, "; ", KeysCorrected(view.keys_corrected));
  }
  if (view.log_damaged > 0) {
    absl::StrAppend(&alarms, "; ", view.log_damaged,
                    " corrupted write-ahead log ",
                    view.log_damaged == 1 ? "file" : "files",
                    ": do not stop this node until it has replaced ",
                    view.log_damaged == 1 ? "it" : "them");
  }
  if (view.memory_tightest.has_value()) {
    const std::string scarce = TellScarceMemory(*view.memory_tightest);
    absl::StrAppend(&alarms, scarce.empty() ? "" : "; ", scarce);
  }
  for (const std::string& hazard :
       {view.hazards.tombstones, view.hazards.timestamps,
        view.hazards.old_format})
    absl::StrAppend(&alarms, hazard.empty() ? "" : "; ", hazard);
  return absl::StrCat(Headline(view), ObserversDown(view), WrongClocks(view),
                      OrderedAlarms(view), alarms, "\n", lines.text());
}

std::string InfoText(const NodeView& view, const ProcessUse& process,
                     absl::string_view sections) {
  const std::vector<absl::string_view> wanted =
      absl::StrSplit(sections, ' ', absl::SkipEmpty());
  const auto wants = [&](absl::string_view title) {
    return std::any_of(wanted.begin(), wanted.end(),
                       [&](absl::string_view each) {
                         return absl::EqualsIgnoreCase(each, title);
                       });
  };
  const bool all = wants("all") || wants("everything");
  const bool usual = all || wanted.empty() || wants("default");
  Lines lines(":", "\r\n");
  for (const Section& section : kSections) {
    if (!(section.is_extra ? all : usual) && !wants(section.title)) continue;
    lines.AddTitle(section.title);
    section.add(view, process, lines);
  }
  return std::move(lines.text());
}

std::string InfoText(const NodeView& view, const std::string& sections) {
  return InfoText(view, MeasureProcess(), sections);
}

}  // namespace distdb
