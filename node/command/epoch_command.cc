#include "node/command/epoch_command.h"

#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/epoch/closing_batch.h"
#include "core/epoch/quorums.h"
#include "core/membership/node_names.h"
#include "core/modes.h"
#include "node/command/command_line.h"
#include "node/command/epoch_client.h"
#include "node/command/exit.h"
#include "node/command/member_list.h"
#include "node/command/new_node.h"
#include "node/command/sign_in.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"
#include "node/config/roster.h"
#include "node/members/added_node.h"
#include "node/members/cluster_directory.h"

ABSL_DECLARE_FLAG(std::string, host);
ABSL_DECLARE_FLAG(bool, yes);

namespace distdb {
namespace {

class EpochCommand {
 public:
  EpochCommand(const DatabaseClient& client, const std::string& dir,
               EpochClient* epochs)
      : client_(client),
        dir_(dir),
        epochs_(*epochs),
        coordinator_(epochs->coordinator()) {}

  // Each requires a survey.
  absl::Status Add();
  absl::Status Replace(uint32_t id);
  absl::Status Remove(uint32_t id);
  absl::Status Cancel();

 private:
  const Members& members() const { return coordinator_.members(); }
  bool IsMember(uint32_t id) const {
    return members().voters.Contains(NodeId(id - 1));
  }
  bool HasKey(uint32_t id, const std::string& key) const {
    return IsMember(id) && members().machines.at(NodeId(id - 1)).key == key;
  }
  bool IsRetired(const std::string& key) const {
    return std::ranges::count(members().gone, key) > 0;
  }
  absl::StatusOr<Machine> PlacedMachine(uint32_t id) const;

  absl::Status CheckAllTakePart(uint32_t but) const;
  // Surveys until `holds`.
  absl::Status Await(absl::string_view what, absl::FunctionRef<bool()> holds);
  absl::Status Change(membership::ChangeRequest request);
  // Delivers the last SWITCH, and describes it.
  absl::Status Announce();
  absl::Status AwaitJoin(uint32_t id);

  const DatabaseClient& client_;
  const std::string& dir_;
  EpochClient& epochs_;
  const epoch::Coordinator& coordinator_;
  const bool is_sure_ = absl::GetFlag(FLAGS_yes);
};

absl::Status NotAMember(uint32_t id) {
  return absl::NotFoundError(absl::StrCat(
      "node ", id, " is not a member; `distdb members` lists them"));
}

absl::StatusOr<Machine> EpochCommand::PlacedMachine(uint32_t id) const {
  const absl::StatusOr<NodeConfig> config =
      LoadNodeConfig(ConfigPath(dir_, id));
  if (!config.ok()) return config.status();
  return NewMachineOf(*config);
}

// A Byzantine member can refuse, so the operator may overrule this.
absl::Status EpochCommand::CheckAllTakePart(uint32_t but) const {
  absl::Status status;
  for (const auto& [id, why] : epochs_.Refusals()) {
    if (id != but)
      status.Update(RefuseUnlessSure(
          absl::StrCat("node ", id, " cannot take part: ", why)));
  }
  return status;
}

absl::Status EpochCommand::Await(absl::string_view what,
                                 absl::FunctionRef<bool()> holds) {
  for (Time remind_at; !holds();) {
    if (EventLoop::ReadClock() >= remind_at) {
      std::fputs(absl::StrCat("Waiting for ", what, ".\n").c_str(), stderr);
      remind_at = EventLoop::ReadClock() + 30 * kSecond;
    }
    if (absl::Status status = epochs_.Survey(); !status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status EpochCommand::Announce() {
  const NodeSet remaining = epoch::Remaining(members());
  const Config next =
      epoch::ConfigAfter(*coordinator_.last_switch()->transition, Epoch(),
                         CoreConfig(epochs_.config(), /*digester=*/nullptr));
  const ModeRow& mode = RowOf(next.mode);
  std::string text = absl::StrCat("Configuration ", members().number, " has ",
                                  membership::Names(next.members));
  if (mode.describe != nullptr)
    absl::StrAppend(&text, "; f = ", FaultBudget(next), ", ",
                    mode.describe(next));
  text += ".\n";
  if (!coordinator_.closing_keys().empty())
    text +=
        "The change also applies writes that were in flight, to these keys:\n";
  for (const std::string& key : coordinator_.closing_keys())
    absl::StrAppend(&text, "  \"", absl::Utf8SafeCHexEscape(key), "\"\n");
  // First the nodes must hear of it: a terminal may be slow.
  absl::Status status = epochs_.Survey();
  std::fputs(text.c_str(), stderr);
  if (!status.ok()) return status;
  return Await("the members to enter the new epoch", [&] {
    return (coordinator_.WithData() & remaining).size() >
               mode.Liars(next.members.size()) ||
           members().voters != next.members;
  });
}

absl::Status EpochCommand::Change(membership::ChangeRequest request) {
  using membership::Verb;
  request.is_sure = is_sure_;
  const uint32_t id = request.number;
  const std::string former_address =
      epochs_.Listing().members[id].location.client_address;
  // A killed or concurrent command may have its change completed first.
  while (request.verb == Verb::kRemove ? IsMember(id)
                                       : !HasKey(id, request.machine.key)) {
    if (IsMember(id) == (request.verb == Verb::kAdd)) {
      return absl::AbortedError(
          absl::StrCat("another command has changed node ", id,
                       "; check `distdb members`, and repeat this one"));
    }
    const uint32_t before = members().number;
    absl::Status status = CheckAllTakePart(id);
    if (status.ok() && request.verb != Verb::kAdd) BeginLeaving(dir_, id);
    if (status.ok()) status = epochs_.Change(request);
    if (!status.ok()) return status;
    if (members().number == before)
      return absl::CancelledError(
          "interrupted; the members are unchanged, and writes have resumed");
    if (status = Announce(); !status.ok()) return status;
  }
  epochs_.ForgetAddress(former_address);
  return absl::OkStatus();
}

absl::Status EpochCommand::AwaitJoin(uint32_t id) {
  absl::Status status =
      Await(absl::StrCat("node ", id, " to fetch the data"), [&] {
        return !IsMember(id) ||
               coordinator_.WithData().Contains(NodeId(id - 1));
      });
  if (!status.ok()) return status;
  if (!IsMember(id)) return NotAMember(id);
  std::fprintf(stderr, "Node %u has joined as a voter.\n", id);
  EndAwaiting(dir_, id);
  return absl::OkStatus();
}

absl::Status EpochCommand::Add() {
  uint32_t id = 1;
  while (id <= kNodesMax && IsMember(id)) ++id;
  // An interrupted command goes on with its node, unless another machine is named.
  bool is_placed = false;
  for (const auto& [number, files] : UnfinishedNodes(dir_)) {
    const absl::StatusOr<Machine> placed = PlacedMachine(number);
    if (files.is_draft || !placed.ok() || IsRetired(files.key) ||
        !IsOnAskedHost(*placed) ||
        (IsMember(number) && !HasKey(number, files.key)))
      continue;
    id = number;
    is_placed = true;
  }
  if (id > kNodesMax)
    return absl::FailedPreconditionError(absl::StrCat(
        "a cluster has at most ", kNodesMax, " members; remove one first"));
  absl::Status status = CheckAllTakePart(id);
  if (status.ok() && !is_placed)
    status = DraftNewNode(client_, dir_, id, epochs_.Listing()).status();
  if (status.ok()) status = PlaceNewNode(dir_, id, epochs_.Listing());
  if (!status.ok()) return status;
  const absl::StatusOr<Machine> machine = PlacedMachine(id);
  if (!machine.ok()) return machine.status();
  // The larger quorum may need it at once.
  const std::string address = membership::LocationOf(*machine).client_address;
  if (!address.empty() && !is_sure_) {
    epochs_.AddAddress(address);
    status = Await(absl::StrCat("node ", id, " to answer at ", address,
                                "; with --yes it is added without that"),
                   [&] { return coordinator_.HasHeardFrom(machine->key); });
  }
  if (status.ok()) status = Change({membership::Verb::kAdd, id, *machine});
  return status.ok() ? AwaitJoin(id) : status;
}

// The old machine may be compromised, or hold the new one's ports, so it leaves first.
absl::Status EpochCommand::Replace(uint32_t id) {
  if (!IsMember(id)) return NotAMember(id);
  const auto unfinished = UnfinishedNodes(dir_);
  const std::string key = unfinished.contains(id) ? unfinished.at(id).key : "";
  if (!HasKey(id, key) ||
      !IsOnAskedHost(members().machines.at(NodeId(id - 1)))) {
    if (IsRetired(key)) DropDraft(dir_, id);
    const absl::StatusOr<Machine> machine =
        DraftNewNode(client_, dir_, id, epochs_.Listing());
    if (!machine.ok()) return machine.status();
    if (absl::Status status =
            Change({membership::Verb::kReplace, id, *machine});
        !status.ok())
      return status;
  }
  const absl::Status placed = PlaceNewNode(dir_, id, epochs_.Listing());
  return placed.ok() ? AwaitJoin(id) : placed;
}

absl::Status EpochCommand::Remove(uint32_t id) {
  const bool is_repeated =
      members().number > 0 && members().changed == NodeId(id - 1);
  if (!IsMember(id) && !is_repeated) return NotAMember(id);
  absl::Status status =
      IsMember(id) ? Change({membership::Verb::kRemove, id}) : Announce();
  if (!status.ok()) return status;
  std::fprintf(stderr, "Node %u was removed.\n", id);
  DropDraft(dir_, id);
  EndAwaiting(dir_, id);
  return status;
}

absl::Status EpochCommand::Cancel() {
  const uint32_t before = members().number;
  if (absl::Status status = epochs_.Cancel(is_sure_); !status.ok())
    return status;
  if (members().number == before) {
    std::fputs("Writes have resumed, and no change is in progress.\n", stderr);
    return absl::OkStatus();
  }
  std::fputs(
      "The change had gone too far to be cancelled, and was completed. If it "
      "brings a new node, repeat its command.\n",
      stderr);
  return Announce();
}

}  // namespace

bool IsLeaderlessByFiles(const std::string& dir) {
  const absl::StatusOr<NodeConfig> config = AnyConfigIn(dir);
  return !dir.empty() && config.ok() &&
         (config->mode() == BRACHA || config->mode() == BROADCAST);
}

int RunEpochCommand(const std::string& dir, const std::string& verb,
                    uint32_t id) {
  absl::StatusOr<DatabaseClient> client = ConnectAsAsked(dir, id);
  if (!client.ok()) return FailToConnect(client.status());
  if (verb.empty()) {
    const absl::StatusOr<std::string> listing = client->Members({});
    if (!listing.ok()) return Fail(kExitFailed, listing.status());
    PrintMembers(*listing, FindFaulty(*client, dir));
  } else if (const NodeConfig config = AnyConfigIn(dir).value_or(NodeConfig());
             !HasEpochs(config)) {
    return Fail(kExitFailed, WhyMembersStay(config));
  }
  const absl::StatusOr<std::unique_ptr<EpochClient>> epochs =
      EpochClient::Open(&*client, dir);
  if (verb.empty() && !epochs.ok()) {
    if (!absl::IsNotFound(epochs.status())) Warn(epochs.status().message());
    return kExitDone;
  }
  if (!epochs.ok()) return Fail(kExitBadUsage, epochs.status());
  const absl::StatusOr<UniqueFd> lock =
      verb == "add" || verb == "replace" ? LockForNewNode(dir) : UniqueFd();
  if (!lock.ok()) return Fail(kExitBadUsage, lock.status());
  // It also brings the directory up to date, and delivers a SWITCH that a killed command left.
  absl::Status status = (*epochs)->Survey();
  const bool is_surveyed = status.ok();
  EpochCommand command(*client, dir, epochs->get());
  if (is_surveyed && !verb.empty()) {
    status = verb == "add"       ? command.Add()
             : verb == "replace" ? command.Replace(id)
             : verb == "remove"  ? command.Remove(id)
                                 : command.Cancel();
  }
  // The members change only while they are paused, and each SWITCH is recorded as it is seen.
  const bool is_paused = (*epochs)->coordinator().IsAnyPaused();
  if (!verb.empty() && is_surveyed && (status.ok() || !is_paused)) {
    for (uint32_t each = 1; each <= kNodesMax; ++each) EndLeaving(dir, each);
  }
  if (status.ok()) return kExitDone;
  if (is_paused && verb != "cancel")
    Warn(
        "writes are paused until a change succeeds, or you run `distdb members "
        "cancel`");
  return Fail(kExitFailed, status);
}

}  // namespace distdb
