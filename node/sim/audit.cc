#include "node/sim/audit.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/modes.h"
#include "node/etcd/rpc.pb.h"
#include "node/sim/dialogue.h"
#include "node/sim/dialogue_scripts.h"
#include "node/sim/etcd_client.h"
#include "node/sim/monitoring_check.h"
#include "node/sim/operator.h"
#include "node/sim/redis_client.h"
#include "node/sim/state.h"
#include "node/sim/undo_check.h"

namespace distdb::node_sim {
namespace {

constexpr int kRedisSteps = 12;
constexpr int kEtcdSteps = 25;

absl::Status IfEqual(absl::string_view what, const std::string& difference) {
  return difference.empty()
             ? absl::OkStatus()
             : absl::AbortedError(absl::StrCat(what, difference));
}

absl::Status CompareNames(absl::string_view what,
                          const std::vector<RespValue>& names,
                          const State& state) {
  auto key = state.keys.begin();
  for (size_t i = 0; i < std::max(names.size(), state.keys.size());
       ++i, ++key) {
    const std::string got = i < names.size() ? Quoted(names[i]) : "the end";
    const std::string expected =
        key != state.keys.end() ? Quoted(key->first) : "the end";
    if (got != expected)
      return absl::AbortedError(absl::StrCat(what, "\n  key ", i + 1, ": ", got,
                                             "\n  expected: ", expected));
  }
  return absl::OkStatus();
}

class Audit {
 public:
  Audit(const Plan& plan, Cluster* cluster, Reference* reference, Story* story)
      : plan_(plan),
        dice_(plan.audit),
        cluster_(*cluster),
        reference_(*reference),
        story_(*story) {}

  void Run() {
    story_.Count(Act::kAudit);
    story_.Tell("operator", "audits " + node_.name());
    Require(Property::kLiveness, [this] { return UseRedis(); });
    if (plan_.has_log())
      Require(Property::kLiveness, [this] { return UseEtcd(); });
    for (const std::string& script : Scripts()) {
      if (dice_.OneIn(2))
        Require(Own().dialogues, [&] { return Talk(script, {}); });
    }
    if (plan_.has_log() && (plan_.has_bulk || dice_.OneIn(4))) {
      operator_.SetDice(dice_.For("operator"));
      operator_.BackUp();
      UndoAndCheck(plan_, dice_.For("undo"), /*is_large=*/plan_.has_bulk, node_,
                   operator_, reference_, story_);
    }
    RequireOfState(Own().whole_state, &Audit::CompareListings);
    if (dice_.OneIn(2))
      RequireOfState(Own().whole_state, &Audit::CompareBackup);
    if (HasCleanStatus())
      RequireOfState(Own().dialogues, &Audit::CompareStatus);
    if (plan_.has_log() && !plan_.Has(Act::kRestore) && dice_.OneIn(4))
      Require(Own().dialogues, [this] { return Talk(kFlushScript, {}); });
    CheckTools();
  }

 private:
  // After these a correct node may report faults, or links that are down.
  bool HasCleanStatus() const {
    return !plan_.Has(Act::kByzantine) && !plan_.Has(Act::kLostDisk) &&
           !plan_.Has(Act::kCorruption) && !plan_.Has(Act::kMove);
  }

  // Little of this depends on the run, so each seed checks only a part.
  void CheckTools() {
    const Property property = Own().dialogues;
    if (HasCleanStatus() && dice_.OneIn(2)) {
      Require(property, [this] { return CheckNodeList(node_, cluster_); });
      Require(property, [this] { return CheckMetrics(node_); });
    }
    if (plan_.has_log() && dice_.OneIn(4))
      Require(property, [this] { return Talk(kAbandonedCallsScript, {}); });
    for (const char* const script : {kClientListScript, kInitScript,
                                     kBadInputScript, kInstallationScript}) {
      if (dice_.OneIn(8)) Require(property, [&] { return Talk(script, {}); });
    }
  }

  void Require(Property property, absl::FunctionRef<absl::Status()> attempt) {
    absl::Status status;
    Persist(plan_, [&] {
      status = attempt();
      if (!status.ok())
        story_.Tell("audit",
                    status.message().substr(0, status.message().find('\n')));
      return status.ok();
    });
    story_.Expect(
        property, status.ok(),
        absl::StrCat("a healed node keeps failing: ", status.message()));
    host_.Sleep(kMicrosecond);  // A violation ends the run here.
  }

  void RequireOfState(Property property, absl::Status (Audit::*compare)()) {
    Require(property, [&] {
      absl::Status status =
          state_.keys.empty() ? ReadWholeState() : absl::OkStatus();
      if (status.ok()) status = (this->*compare)();
      if (!status.ok()) state_ = {};  // A key may have expired meanwhile.
      return status;
    });
  }

  absl::Status UseRedis() {
    RedisClient client(plan_, node_, dice_.For("redis"), &story_);
    absl::Status status;
    for (int i = 0; i < kRedisSteps && status.ok(); ++i) status = client.Step();
    return status;
  }

  absl::Status UseEtcd() {
    Dice dice = dice_.For("etcd");
    EtcdClient client(plan_, node_, transport_, dice, &reference_, &story_);
    const Revision first = reference_.state().revision;
    absl::Status status;
    for (int i = 0; i < kEtcdSteps && status.ok(); ++i) status = client.Step();
    // A large request waits for the budget of uploads.
    if (status.ok())
      status = client.Call(
          etcd::Put{"c", std::string(dice.OneIn(4) ? 100'000 : 1, 'v') +
                             absl::StrCat(story_.NewNumber())});
    if (!status.ok()) return status;
    const auto& keys = reference_.state().keys;
    return client.Watch(
        {.keys = {"c", "d"},
         .start_revision = static_cast<int64_t>(
             std::max(first, reference_.revisions().compacted())),
         .prev_kv = dice.OneIn(2)},
        keys.contains("c") ? keys.at("c").lineage.mod_revision : 0);
  }

  std::vector<std::string> Scripts() {
    std::vector<std::string> all{kConnectionScript, kSubscriberScript,
                                 kHttpScript, kCommandScript};
    const bool has_password = !node_.access.password.empty();
    if (has_password) all.emplace_back(kPasswordScript);
    if (plan_.has_log())
      all.insert(all.end(), {kLuaScript, kEtcdErrorScript, kElectionScript});
    if (plan_.endpoints > 0 && !plan_.Has(Act::kByzantine))
      all.emplace_back(kEndpointScript);
    // It waits for an expiry.
    if (plan_.has_log() && !plan_.Has(Act::kClockJump))
      all.emplace_back(kStreamScript);
    if (plan_.has_replicated_users())
      all.push_back(absl::StrCat(kAddUserScript,
                                 has_password ? kReaderScript : "",
                                 dice_.OneIn(2) ? kDeleteUserScript : ""));
    return all;
  }

  absl::Status Talk(absl::string_view script, Dialogue::Variables variables) {
    variables.insert({{"@mode", std::string(RowOf(plan_.mode).name)},
                      {"@endpoint", absl::StrCat(plan_.voters + 1)},
                      {"@memory", absl::StrCat(plan_.memory_max)}});
    return Dialogue(node_, transport_, std::move(variables), &cluster_, &story_)
        .Run(script);
  }

  absl::Status ReadWholeState() {
    absl::StatusOr<State> state = ReadState(plan_, node_.access, transport_);
    if (!state.ok()) return state.status();
    state_ = *std::move(state);
    if (!plan_.has_log()) return absl::OkStatus();
    return IfEqual(
        "its state differs from the log's",
        FindDifference(state_, reference_.state(), ExpiryTolerance(plan_)));
  }

  absl::Status CompareListings() {
    Dice dice = dice_.For("scan");
    RedisConnection redis(node_.access);
    absl::Status status =
        CompareNames("KEYS *", redis.Call({"KEYS", "*"}).elements, state_);
    // A cursor is valid at any node.
    RedisConnection other(plan_.has_log() ? cluster_.PickServer(dice).access
                                          : node_.access);
    std::vector<RespValue> names;
    std::string cursor = "0";
    do {
      const RespValue page =
          (dice.OneIn(2) ? redis : other)
              .Call({"SCAN", cursor, "COUNT",
                     absl::StrCat(1 + dice.Below(state_.keys.size() / 2 + 1))});
      if (page.elements.size() != 2)
        return absl::AbortedError("SCAN -> " + Quoted(page));
      cursor = page.elements[0].text;
      std::ranges::copy(page.elements[1].elements, std::back_inserter(names));
    } while (cursor != "0" && names.size() <= state_.keys.size());
    status.Update(CompareNames("SCAN", names, state_));
    // In broadcast the command may ask a node that has other keys.
    if (!status.ok() || !plan_.has_bulk || plan_.mode == Mode::kBroadcast)
      return status;
    return CompareListCommand();
  }

  absl::Status CompareListCommand() {
    std::string expected;
    for (const auto& [key, is] : state_.keys) {
      if (key.starts_with(kBulkPrefix))
        absl::StrAppend(&expected, key, "\t", is.value, "\n");
    }
    std::string printed;
    host::Process& list = cluster_.StartCommand({"list", kBulkPrefix});
    list.on_output = [&](int fd, absl::string_view text) {
      if (fd == 1) absl::StrAppend(&printed, text);
    };
    host_.AwaitEnd(list);
    if (printed == expected) return absl::OkStatus();
    const auto [got, wanted] = std::ranges::mismatch(printed, expected);
    return absl::AbortedError(absl::StrCat(
        "distdb list\n  prints: …", Quoted(std::string(got, printed.end())),
        "\n  expected: …", Quoted(std::string(wanted, expected.end()))));
  }

  absl::Status SaveSnapshot(const std::string& file) {
    EtcdConnection etcd(node_.access);
    std::string bytes;
    etcdserverpb::SnapshotResponse part;
    absl::Status status =
        etcd.Open("maintenance/snapshot", etcdserverpb::SnapshotRequest());
    while (status.ok() && (status = etcd.Next(&part, kPatience)).ok())
      bytes += part.blob();
    std::ofstream(file) << bytes;
    return bytes.empty() ? status : absl::OkStatus();
  }

  // A copy of the directory is what a kill would leave.
  absl::Status BackUpDirectory(const std::string& file) {
    std::filesystem::copy(node_.data_dir(), file + ".data");
    const host::Process& command = cluster_.StartLocalCommand(
        {"backup", file, "--stale", "--data_dir=" + file + ".data",
         "--config=" + node_.dir + "/node.textproto"});
    host_.AwaitEnd(command);
    return command.status == 0 ? absl::OkStatus()
                               : absl::AbortedError(LastLineOf(command));
  }

  absl::Status CompareBackup() {
    const std::string file = absl::StrCat("copy-", story_.NewNumber());
    const bool is_offline = (dice_.For("copy").OneIn(2) || !plan_.has_log()) &&
                            !plan_.Has(Act::kCorruption);
    if (!is_offline && !plan_.has_log()) return absl::OkStatus();
    if (absl::Status saved =
            is_offline ? BackUpDirectory(file) : SaveSnapshot(file);
        !saved.ok())
      return saved;
    const absl::StatusOr<Backup> backup = Backup::Read(file);
    if (!backup.ok()) return backup.status();
    return IfEqual(is_offline ? "backup --data_dir" : "Snapshot",
                   backup->CompareWithSource(plan_, state_));
  }

  absl::Status CompareStatus() {
    const auto expiring = std::ranges::count_if(
        state_.keys,
        [](const auto& each) { return each.second.expires_at.has_value(); });
    return Talk(
        absl::StrCat(kStatusScript, plan_.has_log() ? kLeaderScript : "",
                     plan_.has_log() ? kRetentionScript : ""),
        {{"@keys", absl::StrCat(state_.keys.size())},
         {"@expiring", absl::StrCat(expiring)},
         {"@revision", absl::StrCat(state_.revision)},
         {"@compacted", absl::StrCat(reference_.revisions().compacted())}});
  }

  const Plan& plan_;
  Dice dice_;
  Cluster& cluster_;
  Reference& reference_;
  Story& story_;
  host::Host& host_ = *host::Host::Current();
  const Node& node_ = cluster_.PickServer(dice_);
  const Transport transport_ = AnyTransport(dice_);
  Operator operator_{plan_, &cluster_, &host_, &story_, &reference_};
  State state_;  // As the node has last reported it.
};

}  // namespace

void AuditCluster(const Plan& plan, Cluster& cluster, Reference& reference,
                  Story& story) {
  Audit(plan, &cluster, &reference, &story).Run();
}

}  // namespace distdb::node_sim
