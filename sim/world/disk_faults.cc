#include "sim/world/disk_faults.h"

#include <algorithm>
#include <iterator>
#include <optional>

#include "absl/status/statusor.h"
#include "core/protocol/message.h"
#include "sim/plan/overload.h"

namespace distdb::sim {
namespace {

template <typename Rule>
auto Concerns(NodeId node, const Record& record) {
  return [node, &record](const Rule& rule) {
    return Matches(rule.node, node) && Matches(rule.record, record.kind) &&
           Matches(rule.instance, record.instance);
  };
}

}  // namespace

DiskFaults::DiskFaults(RunState* run)
    : run_(*run),
      slow_fsyncs_(&run->plan.slow_fsyncs),
      read_failures_(&run->plan.read_failures),
      processes_(static_cast<size_t>(run->plan.nodes())) {}

About DiskFaults::AboutLast(Decision decision, NodeId node, const Disk& disk) {
  About about{.decision = decision, .from = node};
  const absl::Span<const Record> records = disk.records();
  if (!records.empty()) {
    const Record& last = records.back();
    about.message = MessageKind{static_cast<uint8_t>(last.kind)};
    about.instance = last.instance;
    about.digest_class = run_.names.Name(last.instance, last.digest).klass;
  }
  return run_.Again(about);
}

// --- Writes and fsyncs ---

Duration DiskFaults::WriteWait(NodeId node, const Disk& disk) {
  const Duration at_most = run_.plan.disk.write_wait;
  if (at_most == 0) return 0;
  return run_.Draw(AboutLast(Decision::kWriteWait, node, disk), at_most);
}

Duration DiskFaults::FsyncWait(NodeId node, const Disk& disk) {
  const Duration at_most = run_.plan.disk.fsync_wait;
  if (at_most == 0) return 0;
  return run_.Draw(AboutLast(Decision::kFsyncWait, node, disk), at_most);
}

Duration DiskFaults::FsyncTime(NodeId node, const Disk& disk, Token covered) {
  const DiskPlan& plan = run_.plan.disk;
  Duration time = FixedFsyncTime(run_.plan, node);
  if (plan.fsync_jitter > 0) {
    time += run_.Draw(AboutLast(Decision::kFsyncTime, node, disk),
                      plan.fsync_jitter);
  }
  if (run_.plan.overload.IsOn()) {
    const absl::Span<const Record> records = disk.records();
    for (auto it = records.rbegin();
         it != records.rend() && it->token > disk.durable(); ++it) {
      if (it->token > covered) continue;
      time += static_cast<Duration>(it->payload.size()) *
              run_.plan.overload.disk_byte_time;
    }
  }
  // Of the slow ones that it covers, the last to end decides.
  std::map<Token, const SlowFsync*>& slow =
      processes_[node.value()].slow_fsyncs;
  std::optional<Duration> longest;
  while (!slow.empty() && slow.begin()->first <= covered) {
    const SlowFsync& rule = *slow.begin()->second;
    const Duration takes =
        rule.until.has_value() ? *rule.until - run_.now() : rule.time;
    longest = std::max({longest.value_or(0), takes, Duration{0}});
    slow.erase(slow.begin());
  }
  time = longest.value_or(time);
  for (const HungDisk& hung : plan.hung) {
    const bool strikes = hung.node == node && run_.now() < hung.until &&
                         run_.now() + time > hung.from;
    if (!strikes) continue;
    run_.Count(FaultName::kHungDisk);
    time = std::max(time, hung.until - run_.now());
  }
  return time;
}

void DiskFaults::NoteSlowFsyncs(NodeId node, absl::Span<const Record> records) {
  for (const Record& record : records) {
    const SlowFsync* slow =
        slow_fsyncs_.Find(Concerns<SlowFsync>(node, record));
    if (slow == nullptr) continue;
    processes_[node.value()].slow_fsyncs[record.token] = slow;
  }
}

bool DiskFaults::Happens(Decision decision, NodeId node, const Disk& disk,
                         uint32_t per_mille) {
  if (per_mille == 0) return false;
  return run_.chooser->Chance(AboutLast(decision, node, disk), per_mille);
}

Duration DiskFaults::CrashMoment(NodeId node, const Disk& disk, Duration time) {
  return run_.Draw(AboutLast(Decision::kCrashMoment, node, disk), time);
}

// --- Reads ---

bool DiskFaults::ReadFails(NodeId node, const Record& record) {
  std::set<Token>& unreadable = processes_[node.value()].unreadable;
  if (!unreadable.contains(record.token)) {
    if (run_.healed || !IsStruck(node, record)) return false;
    if (run_.plan.amnesiacs.Contains(node)) unreadable.insert(record.token);
  }
  run_.Count(FaultName::kFailedRead);
  return true;
}

bool DiskFaults::IsStruck(NodeId node, const Record& record) {
  if (read_failures_.Find(Concerns<ReadFailure>(node, record)) != nullptr) {
    return true;
  }
  const uint32_t per_mille = run_.plan.disk.read_fails_per_mille;
  if (per_mille == 0) return false;
  const About about =
      run_.Again({.decision = Decision::kReadFails,
                  .from = node,
                  .message = MessageKind{static_cast<uint8_t>(record.kind)},
                  .instance = record.instance});
  return run_.chooser->Chance(about, per_mille);
}

// --- Crashes ---

Token DiskFaults::EndProcess(const Crash& crash, uint64_t number, Disk& disk) {
  if (disk.HasAppended()) run_.Count(FaultName::kLostBuffer);
  const uint64_t survivors = disk.CanSurvive(Survivors(crash, number, disk));
  const bool loses = survivors < disk.AtRisk();
  if (loses) run_.Count(FaultName::kLostRecords);
  const Damage tail = loses ? TailDamage(crash.node, number) : Damage::kNone;
  processes_[crash.node.value()] = Process();
  return disk.EndProcess(crash.kind, survivors, tail,
                         [&](uint64_t n) { return DrawPlace(crash.node, n); });
}

uint64_t DiskFaults::Survivors(const Crash& crash, uint64_t number,
                               const Disk& disk) {
  const uint64_t at_risk = disk.AtRisk();
  if (crash.kind == Crash::Kind::kProcess) return at_risk;
  if (crash.keeps.has_value()) return std::min(*crash.keeps, at_risk);
  return run_.chooser->Choose({.decision = Decision::kSurvivingRecords,
                               .from = crash.node,
                               .occurrence = number},
                              at_risk + 1);
}

Damage DiskFaults::TailDamage(NodeId node, uint64_t number) {
  if (!run_.plan.disk.damages_tail) return Damage::kNone;
  static constexpr Damage kLooks[] = {
      Damage::kTorn,        Damage::kTorn,       Damage::kTorn,
      Damage::kNone,        Damage::kBitFlip,    Damage::kBitFlip,
      Damage::kMisdirected, Damage::kMisdirected};
  const Damage damage =
      kLooks[run_.chooser->Choose({.decision = Decision::kTailLooksLike,
                                   .from = node,
                                   .occurrence = number},
                                  std::size(kLooks))];
  if (damage == Damage::kTorn) run_.Count(FaultName::kTornRecord);
  if (damage == Damage::kBitFlip) run_.Count(FaultName::kBitFlip);
  if (damage == Damage::kMisdirected) run_.Count(FaultName::kMisdirectedWrite);
  return damage;
}

uint64_t DiskFaults::DrawPlace(NodeId node, uint64_t n) {
  const About about =
      run_.Again({.decision = Decision::kDamagedPlace, .from = node});
  return run_.chooser->Choose(about, n);
}

absl::Status DiskFaults::Lose(const LoseDisk& lost, Disk& disk) {
  const uint64_t count = disk.records().size();
  if (lost.keeps.has_value()) {
    disk.Forget(std::min(*lost.keeps, count));
    return absl::OkStatus();
  }
  switch (lost.how) {
    case LoseDisk::How::kAll:
    case LoseDisk::How::kNewMachine:
      disk.Forget(0);
      break;
    case LoseDisk::How::kLiedFsync:
      if (count == 0) break;
      run_.Count(FaultName::kLiedFsync);
      disk.Forget(run_.chooser->Choose(
          {.decision = Decision::kLiedFsync, .from = lost.node}, count));
      break;
    case LoseDisk::How::kBitFlip:
      run_.Count(FaultName::kBitFlip);
      return Strike(lost.node, Damage::kBitFlip, disk);
    case LoseDisk::How::kMisdirected:
      run_.Count(FaultName::kMisdirectedWrite);
      return Strike(lost.node, Damage::kMisdirected, disk);
  }
  return absl::OkStatus();
}

absl::Status DiskFaults::Strike(NodeId node, Damage damage, Disk& disk) {
  const absl::StatusOr<bool> refused =
      disk.Strike(damage, [&](uint64_t n) { return DrawPlace(node, n); });
  if (!refused.ok()) return refused.status();
  if (*refused) run_.Count(FaultName::kRefusedLog);
  return absl::OkStatus();
}

}  // namespace distdb::sim
