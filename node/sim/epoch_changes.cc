#include "node/sim/epoch_changes.h"

#include <signal.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/modes.h"
#include "node/sim/connections.h"
#include "node/sim/operator.h"

namespace distdb::node_sim {
namespace {

// The cluster directory as it was before the first change.
constexpr char kStaleCopy[] = "stale";
constexpr char kEpochFile[] = "/epoch";
// DRAIN, SEAL, the closing batch, PROPOSE, SWITCH, and the entry into the next epoch.
constexpr uint64_t kSavesPerChange = 6;

// Unlike `distdb members`, this delivers no SWITCH.
std::string ListingAt(const Node& node) {
  return RedisConnection(node.access).Call({"DISTDB.MEMBERS"}).text;
}

bool ReportsPause(const Node* node) {
  return absl::StrContains(ListingAt(*node), "change: writes are paused");
}

bool IsCorrectNode(const Node& node) { return !node.is_byzantine; }

}  // namespace

void EpochChanges::Run(Act act, Dice dice) {
  dice_ = dice;
  if (!std::filesystem::exists(kStaleCopy))
    std::filesystem::copy(cluster_.dir(), kStaleCopy,
                          std::filesystem::copy_options::recursive);
  Prepare(act);
  const std::string old_key = Write(cluster_.PickServer(dice_), /*keeps=*/true);
  Write(cluster_.PickServer(dice_), /*keeps=*/false);
  host::Process& client =
      host_.Spawn(host_.self().machine, "epoch client",
                  [&]() -> int { RunClient(old_key, dice.For("client")); });
  SetTraps();
  bool is_complete = false;
  for (uint64_t left = dice_.Below(3); left > 0 && !is_complete; --left)
    is_complete = RunInterrupted();
  if (!is_complete)
    operator_.Insist(change_.words, [this] { return HasJoined(); });
  host_.Kill(client);
  for (Node* const node : change_.members) node->machine.on_rename = nullptr;
  story_.Expect(Own().commands, act == Act::kRemove || HasJoined(),
                "members has succeeded without a new node");
  // The next node may get its address. A replaced machine may run on.
  if (act == Act::kRemove &&
      std::ranges::count(change_.members, change_.leaver) > 0)
    Retire(*change_.leaver);
}

void EpochChanges::Prepare(Act act) {
  change_ = {.words = {"members", "add"}, .members = cluster_.Nodes()};
  const bool is_pair = change_.members.size() == 2;
  const bool has_byzantine = plan_.Has(Act::kByzantine);
  bool is_dead = false;
  if (act != Act::kAdd) {
    change_.leaver = cluster_.Pick(dice_, [&](const Node& node) {
      return node.is_byzantine == has_byzantine;
    });
    change_.leaver->is_leaving = true;
    change_.words = {"members", act == Act::kRemove ? "remove" : "replace",
                     absl::StrCat(change_.leaver->id)};
    is_dead = dice_.OneIn(2) ||
              (act == Act::kReplace && plan_.layout == Plan::Layout::kLoopback);
  }
  if (act != Act::kRemove) {
    change_.new_machine = &operator_.ProvideMachine(/*votes=*/true);
    const std::string host = cluster_.HostOf(*change_.new_machine);
    if (!host.empty()) change_.words.push_back("--host=" + host);
  }
  if (plan_.mode == Mode::kBroadcast || is_pair) {
    change_.is_sure = change_.excludes =
        is_dead || act == Act::kReplace || (act == Act::kRemove && is_pair);
  } else {
    change_.is_sure = act != Act::kAdd || has_byzantine || dice_.OneIn(2);
  }
  if (change_.is_sure) change_.words.push_back("--yes");
  // To declare a member dead that will return is outside the guarantee.
  if (change_.excludes) {
    for (const host::Process* const fault : faults_) host_.AwaitEnd(*fault);
    host_.Sleep(std::max<Duration>(plan_.heals_at - host_.now(), 0) +
                2 * kSecond);
  }
  if (!is_dead) return;
  std::erase(change_.members, change_.leaver);
  // A cluster that tolerates no fault is founded by all members. Without one of them, the others
  // could not tell a first start from the loss of their disks. Only a write shows that it is done.
  const auto founders = static_cast<int>(change_.members.size()) + 1;
  if (RowOf(plan_.mode).faults_max(founders) == 0) {
    for (const Node* const node : change_.members) {
      Persist(plan_, [&] {
        return StatusOf(RedisConnection(node->access).Call({"DEL", "founded"}))
            .ok();
      });
    }
  }
  Retire(*change_.leaver);
}

void EpochChanges::Retire(Node& node) {
  story_.Tell("operator", node.name() + " is down for good");
  ++node.holds;
  if (node.is_up()) host_.Kill(*node.process);
  operator_.AwaitFaultsOf(node);
}

const Node* EpochChanges::NewNode() const {
  const Node& last = cluster_.all().back();
  return &last.machine == change_.new_machine ? &last : nullptr;
}

// From then on, the same command would begin another change.
bool EpochChanges::HasJoined() const {
  const Node* const node = NewNode();
  return node != nullptr &&
         !std::filesystem::exists(
             absl::StrCat(cluster_.dir(), "/node-", node->id, "/awaited"));
}

bool EpochChanges::RunInterrupted() {
  saves_left_ = static_cast<int>(
      1 + dice_.Below((kSavesPerChange - 1) * change_.members.size()));
  // A new node's files are deployed from the cluster directory.
  operator_.Run(change_.new_machine == nullptr
                    ? MaybeFromStaleCopy(change_.words)
                    : change_.words);
  saves_left_ = 0;
  if (HasJoined()) return true;
  if (dice_.OneIn(2)) CheckPauseSurvivesBlackout();
  if (dice_.OneIn(2)) Cancel();
  return false;
}

EpochChanges::Words EpochChanges::MaybeFromStaleCopy(Words words) {
  if (dice_.OneIn(2)) words.push_back(absl::StrCat("--dir=", kStaleCopy));
  return words;
}

void EpochChanges::Cancel() {
  story_.Count(Act::kCancel);
  Words words{"members", "cancel"};
  if (change_.excludes) words.push_back("--yes");
  // The stale copy may lack the current addresses.
  if (operator_.Run(MaybeFromStaleCopy(words), /*may_kill=*/true).status != 0)
    operator_.Insist(words);
  for (const Node* const node : cluster_.Nodes(IsCorrectNode)) {
    story_.Expect(
        Own().commands, Persist(plan_, [&] { return !ReportsPause(node); }),
        "members cancel has succeeded, but " + node->name() + " stays paused");
  }
}

// If no member has a RESUME or a SWITCH, only another command may end the pause.
void EpochChanges::CheckPauseSurvivesBlackout() {
  host_.Sleep(kSecond);  // The command's last queries arrive.
  if (!std::ranges::all_of(change_.members, ReportsPause)) return;
  const Node& asked = *change_.members[dice_.Below(change_.members.size())];
  const auto configuration = [&] {
    const std::string listing = ListingAt(asked);
    return listing.substr(0, listing.find(" change: "));
  };
  const std::string before = configuration();
  story_.Count(Act::kPowerFailure);
  story_.Tell("fault", "all members lose power while writes are paused");
  for (Node* const node : change_.members) host_.CutPower(node->machine);
  for (Node* const node : change_.members) node->machine.has_power = true;
  host_.Sleep(2 * kSecond);
  const bool is_acknowledged =
      StatusOf(RedisConnection(asked.access).Call({"SET", "note", "paused"}))
          .ok();
  // A node may find a SWITCH in members.current when it starts.
  story_.Expect(Own().durability, !is_acknowledged || configuration() != before,
                asked.name() + " acknowledges a write in a paused epoch");
}

void EpochChanges::SetTraps() {
  const auto draw = [this] {
    const bool is_at_swap = dice_.OneIn(3);
    return Trap{
        .target = is_at_swap ? ".ready" : kEpochFile,
        .renames =
            is_at_swap ? 1 : static_cast<int>(1 + dice_.Below(kSavesPerChange)),
        .act = dice_.OneOf(
            {Act::kCrashAtCall, Act::kPowerFailure, Act::kPowerFailure,
             change_.excludes ? Act::kCrashAtCall : Act::kFullDisk}),
        .calls = static_cast<int>(1 + dice_.Below(is_at_swap ? 5 : 20)),
        .length =
            dice_.Within(change_.excludes || dice_.OneIn(2) ? 200 * kMillisecond
                                                            : 6 * kSecond)};
  };
  traps_.clear();
  // State transfer hides a mistake in recovery, unless all keepers make it.
  const bool hits_all = dice_.OneIn(3);
  const Trap common = draw();
  for (Node* const node : change_.members) {
    if (hits_all || dice_.OneIn(3))
      traps_[node->id] = hits_all ? common : draw();
    node->machine.on_rename = [this, node](absl::string_view target) {
      HandleRename(*node, target);
    };
  }
  if (plan_.mode != Mode::kBracha || change_.members.size() < 4 ||
      !dice_.OneIn(3))
    return;
  Node& absent = *cluster_.Pick(dice_);
  absent.gets_members_file = false;
  Inject({.act = Act::kCrash, .length = dice_.Within(30 * kSecond)}, absent);
}

// It runs in the node's process.
void EpochChanges::HandleRename(Node& node, absl::string_view target) {
  if (absl::EndsWith(target, kEpochFile) && saves_left_ > 0 &&
      --saves_left_ == 0)
    operator_.SignalCommand(dice_.OneIn(4) ? SIGINT : SIGKILL);
  const auto trap = traps_.find(node.id);
  if (trap != traps_.end() && absl::EndsWith(target, trap->second.target) &&
      --trap->second.renames == 0)
    Inject(trap->second, node);
}

void EpochChanges::Inject(const Trap& trap, Node& node) {
  if (!node.is_up()) return;
  story_.Count(trap.act);
  story_.Tell("fault",
              absl::StrCat(node.name(), ", during the change: ",
                           ActNames()[static_cast<size_t>(trap.act)], ", for ",
                           trap.length / kMillisecond, " ms"));
  if (trap.act == Act::kFullDisk) {
    node.has_had_stuck_disk = true;
    ++node.machine.disk.faults().fills;
    return StartFault([this, trap, &node] {
      host_.Sleep(trap.length);
      --node.machine.disk.faults().fills;
    });
  }
  host::Process& process = *node.process;
  const bool cuts_power = trap.act == Act::kPowerFailure;
  process.calls_left = trap.calls;
  process.loses_power |= cuts_power;
  ++node.holds;
  StartFault([this, trap, cuts_power, &node, &process] {
    if (trap.act != Act::kCrash)
      host_.AwaitEnd(process, host_.now() + 300 * kMillisecond);
    cuts_power ? host_.CutPower(node.machine) : host_.Kill(process);
    host_.Sleep(trap.length);
    if (cuts_power) node.machine.has_power = true;
    --node.holds;
  });
}

void EpochChanges::StartFault(std::function<void()> fault) {
  faults_.push_back(&host_.Spawn(cluster_.operator_machine(), "fault",
                                 [fault = std::move(fault)] {
                                   fault();
                                   return 0;
                                 }));
}

std::string EpochChanges::Write(const Node& node, bool keeps) {
  std::string key = absl::StrCat("own-epoch-", ++keys_);
  RedisConnection redis(node.access);
  // A Byzantine member may overwrite any key.
  if (!StatusOf(redis.Call({"SET", key, key})).ok() ||
      (!keeps && !StatusOf(redis.Call({"DEL", key})).ok()) ||
      plan_.Has(Act::kByzantine))
    return "";
  is_kept_[key] = keeps;
  return key;
}

void EpochChanges::RunClient(const std::string& old_key, Dice dice) {
  // It slows down, so that a long change stays cheap.
  for (Duration pause_max = 20 * kMillisecond;; pause_max += pause_max / 8) {
    host_.Sleep(dice.Within(pause_max));
    if (const Node* const node = NewNode();
        node != nullptr && !old_key.empty()) {
      const RespValue found =
          RedisConnection(node->access).Call({"GET", old_key});
      story_.Expect(Own().durability,
                    !StatusOf(found).ok() || found.text == old_key,
                    node->name() + " serves a read before it has the data");
    }
    // In broadcast, only writes before the change are sure to reach all members.
    if (plan_.mode != Mode::kBracha) continue;
    const bool keeps = dice.OneIn(2);
    Write(cluster_.PickServer(dice), keeps);
  }
}

std::string EpochChanges::FindLostWrite(const Node& node) const {
  RedisConnection redis(node.access);
  for (const auto& [key, is_kept] : is_kept_) {
    const RespValue found = redis.Call({"GET", key});
    if (!StatusOf(found).ok()) return " does not answer: " + found.text;
    if (is_kept && found.text != key)
      return " lacks an acknowledged write: " + key;
    if (!is_kept && found.type != RespType::kNil)
      return " has a deleted key: " + key;
  }
  return "";
}

void EpochChanges::Check() {
  if (change_.words.empty()) return;
  for (const host::Process* const fault : faults_) host_.AwaitEnd(*fault);
  for (const Node* const node : cluster_.Nodes(IsCorrectNode)) {
    std::string text;
    const bool is_current = Persist(plan_, [&] {
      text = ListingAt(*node);
      return absl::StrContains(text, "change: none") &&
             std::ranges::all_of(cluster_.all(), [&](const Node& each) {
               return absl::StrContains(text, each.key) != each.is_leaving;
             });
    });
    story_.Expect(
        Own().commands, is_current,
        absl::StrCat(node->name(), " does not reach the last epoch: ", text));
    Persist(plan_, [&] { return (text = FindLostWrite(*node)).empty(); });
    story_.Expect(Own().durability, text.empty(), node->name() + text);
  }
}

}  // namespace distdb::node_sim
