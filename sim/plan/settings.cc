#include "sim/plan/settings.h"

#include <cstddef>
#include <type_traits>
#include <utility>
#include <vector>

namespace distdb::sim {
namespace {

template <typename Field>
Field FieldOf(int64_t value) {
  return static_cast<Field>(value);
}
int64_t ValueOf(Time time) { return time.value(); }
template <typename Field>
int64_t ValueOf(Field field) {
  return static_cast<int64_t>(field);
}

// A row for the field of a `T` that the members `kPath` lead to.
template <typename T, auto... kPath>
constexpr Setting<T> Row(const char* name, typename Setting<T>::Kind kind,
                         Reset reset, bool may_change) {
  return {.name = name,
          .kind = kind,
          .get = [](const T& from) { return ValueOf((from.*....*kPath)); },
          .set =
              [](T& to, int64_t value) {
                auto& field = (to.*....*kPath);
                field =
                    FieldOf<std::remove_reference_t<decltype(field)>>(value);
              },
          .reset = reset,
          .may_change = may_change};
}

using OfConfig = Setting<Config>;
using OfPlan = Setting<Plan>;
using Raft = raft::Settings;
using Bracha = bracha::Settings;

template <auto... kPath>
constexpr OfConfig Bytes(const char* name, bool may_change = false) {
  return Row<Config, kPath...>(name, OfConfig::Kind::kNumber, Reset::kAlways,
                               may_change);
}
template <auto... kPath>
constexpr OfConfig Interval(const char* name, bool may_change = false,
                            Reset reset = Reset::kAlways) {
  return Row<Config, kPath...>(name, OfConfig::Kind::kTime, reset, may_change);
}
template <auto... kPath>
constexpr OfPlan Ending(const char* name, OfPlan::Kind kind,
                        Reset reset = Reset::kAlways) {
  return Row<Plan, kPath...>(name, kind, reset, false);
}

constexpr bool kMayChange = true;

// In the order in which files have them.
constexpr OfConfig kConfig[] = {
    Bytes<&Config::window>("window", kMayChange),
    Bytes<&Config::window_bytes_max>("window_bytes"),
    Bytes<&Config::payload_bytes_max>("payload_bytes"),
    Bytes<&Config::waiting_bytes_max>("waiting_bytes"),
    Bytes<&Config::retained_bytes_max>("retained_bytes"),
    Bytes<&Config::retained_memory_bytes_max>("retained_memory_bytes",
                                              kMayChange),
    Bytes<&Config::snapshot_log_bytes>("snapshot_log_bytes", kMayChange),
    Bytes<&Config::snapshot_chunk_bytes>("snapshot_chunk_bytes", kMayChange),
    Bytes<&Config::waiting_reads_bytes_max>("waiting_reads_bytes"),
    Bytes<&Config::entry_format>("entry_format"),
    Bytes<&Config::ordered, &OrderedLimits::uncommitted_entries>(
        "uncommitted_entries"),
    Bytes<&Config::ordered, &OrderedLimits::fetch_bytes>("fetch_bytes"),
    Bytes<&Config::ordered, &OrderedLimits::kept_digests>("kept_digests"),
    Bytes<&Config::ordered, &OrderedLimits::queued_votes>("queued_votes"),
    Bytes<&Config::ordered, &OrderedLimits::views>("views"),
    Row<Config, &Config::starts_under_grants>(
        "starts_under_grants", OfConfig::Kind::kSwitch, Reset::kAlways, false),
    {.name = "new_nodes_ask",
     .kind = OfConfig::Kind::kSwitch,
     .get = [](const Config& from) { return int64_t{!from.raft.has_its_disk}; },
     .set = [](Config& to, int64_t asks) { to.raft.has_its_disk = asks == 0; }},
    Row<Config, &Config::bracha, &Bracha::transfers>(
        "transfers", OfConfig::Kind::kSwitch, Reset::kAlways, false),
    {.name = "decides_early",
     .kind = OfConfig::Kind::kSwitch,
     .get =
         [](const Config& from) {
           return int64_t{from.bracha.early != bracha::Early::kNever};
         },
     .set =
         [](Config& to, int64_t early) {
           to.bracha.early =
               early == 0 ? bracha::Early::kNever : bracha::Early::kWhereMostDo;
         }},
    Interval<&Config::resend_interval>("resend_interval", kMayChange),
    Interval<&Config::resend_interval_max>("resend_interval_max"),
    Interval<&Config::watermark_interval>("watermark_interval", kMayChange),
    Interval<&Config::request_timeout>("request_timeout"),
    Interval<&Config::raft, &Raft::election_timeout>(
        "election_timeout", kMayChange, Reset::kUnlessRaft),
    Interval<&Config::raft, &Raft::heartbeat_interval>(
        "heartbeat_interval", kMayChange, Reset::kUnlessRaft),
    Interval<&Config::raft, &Raft::first_wait>("first_wait", false,
                                               Reset::kUnlessRaft),
    Interval<&Config::bracha, &Bracha::scrub_interval>("scrub_interval"),
    Interval<&Config::bracha, &Bracha::forget_interval>("forget_interval"),
    Interval<&Config::bracha, &Bracha::recall_time>("recall_time"),
};

constexpr OfPlan kEnding[] = {
    // Rules end with it (shrink/edit.h).
    Ending<&Plan::heal_at>("heal_at", OfPlan::Kind::kTime, Reset::kNever),
    Ending<&Plan::settle_time>("settle_time", OfPlan::Kind::kTime),
    Ending<&Plan::linger>("linger", OfPlan::Kind::kTime),
    Ending<&Plan::progress_bound>("progress_bound", OfPlan::Kind::kTime),
    Ending<&Plan::messages_outlive_restarts>("messages_outlive_restarts",
                                             OfPlan::Kind::kSwitch),
    Ending<&Plan::final_writes>("final_writes", OfPlan::Kind::kSwitch),
    Ending<&Plan::final_writes_after>("final_writes_after",
                                      OfPlan::Kind::kTime),
    Ending<&Plan::flips_memory>("flips_memory", OfPlan::Kind::kSwitch),
    Ending<&Plan::disk, &DiskPlan::damaged_values_per_mille>(
        "damaged_values", OfPlan::Kind::kNumber),
    Ending<&Plan::disk, &DiskPlan::sheds_when_full>("sheds_when_full",
                                                    OfPlan::Kind::kSwitch),
    Ending<&Plan::etcd_clients>("etcd_clients", OfPlan::Kind::kNumber),
    Ending<&Plan::node_seed>("node_seed", OfPlan::Kind::kNumber, Reset::kNever),
    // Without it a request that is refused breaks liveness.
    Ending<&Plan::ask_again_after>("ask_again_after", OfPlan::Kind::kTime,
                                   Reset::kNever),
    Ending<&Plan::events_max>("events_max", OfPlan::Kind::kNumber,
                              Reset::kUnlessHang),
};

template <auto... kPath>
constexpr OfPlan Chance(const char* name,
                        OfPlan::Kind kind = OfPlan::Kind::kNumber) {
  return Row<Plan, kPath...>(name, kind, Reset::kAlways, false);
}

constexpr OfPlan::Kind kTime = OfPlan::Kind::kTime;
constexpr OfPlan::Kind kSwitch = OfPlan::Kind::kSwitch;

constexpr OfPlan kChance[] = {
    Chance<&Plan::network, &NetworkPlan::jitter>("jitter", kTime),
    Chance<&Plan::network, &NetworkPlan::in_order>("in_order", kSwitch),
    Chance<&Plan::network, &NetworkPlan::tells_transit>("real_links", kSwitch),
    Chance<&Plan::network, &NetworkPlan::connect_time>("connect_time", kTime),
    Chance<&Plan::network, &NetworkPlan::loss_per_mille>("losses"),
    Chance<&Plan::network, &NetworkPlan::duplicate_per_mille>("duplicates"),
    Chance<&Plan::network, &NetworkPlan::corrupt_per_mille>("corruptions"),
    Chance<&Plan::wire>("encodes_messages", kSwitch),
    Chance<&Plan::disk, &DiskPlan::write_wait>("write_wait", kTime),
    Chance<&Plan::disk, &DiskPlan::fsync_wait>("fsync_wait", kTime),
    Chance<&Plan::disk, &DiskPlan::fsync_jitter>("fsync_jitter", kTime),
    Chance<&Plan::disk, &DiskPlan::fsync_fails_per_mille>("failed_fsyncs"),
    Chance<&Plan::disk, &DiskPlan::read_fails_per_mille>("failed_reads"),
    Chance<&Plan::disk, &DiskPlan::bytes>("encodes_records", kSwitch),
    Chance<&Plan::disk, &DiskPlan::damages_tail>("damages_tail", kSwitch),
    Chance<&Plan::crash, &CrashPlan::count_max>("crashes_max"),
    Chance<&Plan::crash, &CrashPlan::while_sending_per_mille>(
        "crashes_while_sending"),
    Chance<&Plan::crash, &CrashPlan::at_fsync_per_mille>("crashes_at_fsync"),
    Chance<&Plan::crash, &CrashPlan::at_write_per_mille>("crashes_at_write"),
    Chance<&Plan::crash, &CrashPlan::process_per_mille>("process_crashes"),
    Chance<&Plan::crash, &CrashPlan::down_time>("down_time", kTime),
    Chance<&Plan::crash, &CrashPlan::down_jitter>("down_jitter", kTime),
    Chance<&Plan::load, &Load::interval>("load_interval", kTime),
    Chance<&Plan::load, &Load::at_least>("load_time", kTime),
    Chance<&Plan::tampers>("tampers", kSwitch),
    Chance<&Plan::corners>("corners", kSwitch),
};

constexpr OfPlan kOverload[] = {
    Chance<&Plan::overload, &Overload::value_bytes>("value_bytes"),
    Chance<&Plan::overload, &Overload::link_byte_time>("link_byte_time", kTime),
    Chance<&Plan::overload, &Overload::disk_byte_time>("disk_byte_time", kTime),
    Chance<&Plan::overload, &Overload::loop_byte_time>("loop_byte_time", kTime),
    Chance<&Plan::overload, &Overload::shared_uplink>("shared_uplink", kSwitch),
    Chance<&Plan::overload, &Overload::one_origin>("one_origin", kSwitch),
    Chance<&Plan::overload, &Overload::retries>("retries"),
    Chance<&Plan::overload, &Overload::steady_percent>("steady_percent"),
    Chance<&Plan::overload, &Overload::burst_percent>("burst_percent"),
    Chance<&Plan::overload, &Overload::burst_time>("burst_time", kTime),
    Chance<&Plan::overload, &Overload::writer_interval>("writer_interval",
                                                        kTime),
    Chance<&Plan::overload, &Overload::clump>("clump"),
    Chance<&Plan::overload, &Overload::slow_fsync_time>("slow_fsync_time",
                                                        kTime),
    Chance<&Plan::overload, &Overload::slow_disks>("slow_disks"),
};

// A row for each element of the array `kArray`.
template <auto kArray, size_t... kIndex>
std::vector<OfPlan> RowsOf(auto name_of, std::index_sequence<kIndex...>) {
  return {OfPlan{
      .name = name_of(kIndex),
      .kind = OfPlan::Kind::kNumber,
      .get = [](const Plan& from) { return int64_t{(from.*kArray)[kIndex]}; },
      .set =
          [](Plan& to, int64_t value) {
            (to.*kArray)[kIndex] = static_cast<uint32_t>(value);
          }}...};
}

template <uint8_t... kIndex>
std::vector<OfPlan> AdversaryRows(std::integer_sequence<uint8_t, kIndex...>) {
  return {OfPlan{.name = AdversaryText(AdversaryName{kIndex}).data(),
                 .kind = OfPlan::Kind::kNumber,
                 .get =
                     [](const Plan& from) {
                       return int64_t{from.adversaries[AdversaryName{kIndex}]};
                     },
                 .set =
                     [](Plan& to, int64_t value) {
                       to.adversaries.Set(AdversaryName{kIndex},
                                          static_cast<uint32_t>(value));
                     }}...};
}

}  // namespace

absl::Span<const Setting<Plan>> ChanceSettings() { return kChance; }
absl::Span<const Setting<Plan>> OverloadSettings() { return kOverload; }

absl::Span<const Setting<Plan>> KnobSettings() {
  static const auto& rows = *new auto(
      RowsOf<&Plan::knobs>([](size_t i) { return kKnobs[i].name; },
                           std::make_index_sequence<std::size(kKnobs)>()));
  return rows;
}

absl::Span<const Setting<Plan>> RareEventSettings() {
  static const auto& rows = *new auto(
      RowsOf<&Plan::rare_per_mille>([](size_t i) { return kRareEventNames[i]; },
                                    std::make_index_sequence<kRareEvents>()));
  return rows;
}

absl::Span<const Setting<Plan>> AdversarySettings() {
  static const auto& rows = *new auto(
      AdversaryRows(std::make_integer_sequence<uint8_t, kAdversaries>()));
  return rows;
}

absl::Span<const Setting<Config>> ConfigSettings() { return kConfig; }
absl::Span<const Setting<Plan>> EndingSettings() { return kEnding; }

Plan PlanOfEmptyFile() {
  Plan plan;
  plan.config.raft.has_its_disk = true;
  plan.config.bracha.transfers = false;
  plan.heal_at = Time(kSecond);
  plan.settle_time = 10 * kSecond;
  plan.linger = 300 * kMillisecond;
  plan.final_writes = false;
  // A bug may be in the files of a log.
  plan.disk.bytes = true;
  plan.disk.damages_tail = true;
  return plan;
}

void Reconfigure(const Config& later, Config& config) {
  for (const Setting<Config>& setting : kConfig) {
    if (setting.may_change) setting.set(config, setting.get(later));
  }
}

}  // namespace distdb::sim
