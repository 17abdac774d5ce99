#include "node/run/member_links.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/config.h"
#include "core/event.h"
#include "core/membership/roster.h"
#include "core/modes.h"
#include "core/protocol/entry_format.h"
#include "core/protocol/members.h"
#include "core/replica.h"
#include "core/replica/health.h"
#include "core/replicator.h"
#include "net/codec/frame.h"
#include "net/discovery/address_record.h"
#include "net/event_loop.h"
#include "net/peer/peer_links.h"
#include "net/tls/keys.h"
#include "node/config/config.h"
#include "node/config/memory_limit.h"
#include "node/config/roster.h"
#include "node/members/encoding.h"
#include "node/members/epoch_files.h"
#include "node/members/members_file.h"
#include "node/status/status_text.h"

namespace distdb {
namespace {

constexpr Duration kFarewell = kSecond;

}  // namespace

MemberLinks::MemberLinks(NodeConfig* config, Peers::Keys keys,
                         LocalReplica* local, Peers* peers, EventLoop* loop,
                         Narrator* narrator)
    : config_(*config),
      keys_(std::move(keys)),
      local_(*local),
      peers_(*peers),
      loop_(*loop),
      narrator_(*narrator),
      may_change_(MayMembersChange(*config)),
      configured_(RosterOf(*config)) {
  if (config_.has_memory_max()) return;
  shared_memory_ = MachineMemory();
  config_.set_memory_max(DefaultMemoryMax(config_, shared_memory_));
}

absl::Status MemberLinks::ReadFiles(const std::string& confirmed,
                                    bool has_log) {
  absl::Status status;
  if (may_change_) {
    const absl::StatusOr<SavedRoster> first =
        SettleFirstRoster(config_, confirmed, has_log);
    if (!first.ok()) return first.status();
    const membership::Roster& roster = first->roster;
    joins_from_ = first->number;
    if (!roster.empty()) status = Configure(roster, {});
    if (!roster.empty() && !has_log) {
      narrator_.Info(
          "members",
          absl::StrCat("this node has no write-ahead log, and recovers from "
                       "the last known members; peers: ",
                       roster.size() - 1, "; configuration: ", joins_from_));
    }
  }
  tracker_ = std::make_unique<membership::Tracker>(
      static_cast<Mode>(config_.mode()), self(), RosterOf(config_), kFarewell);
  if (HasEpochs(config_) && keys_ != nullptr) return OpenEpochs(confirmed);
  // It would forget its seal, or return to the founders' epoch.
  const auto saved = ReadEpochState(config_.data_dir(), config_.cluster_id());
  if (saved.ok() && (saved->entered.has_value() || saved->next.has_value() ||
                     saved->promised.has_value())) {
    return absl::FailedPreconditionError(
        "this node has taken part in a membership change, so it needs its "
        "keys; restore admin_key in its configuration, and omit --insecure");
  }
  status.Update(saved.status());
  return status;
}

absl::Status MemberLinks::OpenEpochs(const std::string& confirmed) {
  epochs_ = std::make_unique<Epochs>(config_, &local_, &peers_, &narrator_);
  absl::Status opened = epochs_->Open(keys_->key(), confirmed);
  if (!opened.ok() || epochs_->members() == nullptr) return opened;
  const Members& members = *epochs_->members();
  if (!members.machines.contains(self()) ||
      members.machines.at(self()).key != ToString(keys_->key().public_key())) {
    return absl::FailedPreconditionError(
        absl::StrCat(config_.data_dir(),
                     " belongs to a member with another key; empty it if this "
                     "machine has just been added. Otherwise put the old key "
                     "back, and use `distdb members replace` to change it"));
  }
  tracker_->Observe(members, members, loop_.now());
  Update();
  if (shared_memory_ != 0)
    config_.set_memory_max(DefaultMemoryMax(config_, shared_memory_));
  return status();
}

absl::Status MemberLinks::Start() {
  Observe();
  if (may_change_) Update();
  if (may_change_)
    loop_.AddTimer(EventLoop::ReadClock(), [this] { Bootstrap(); });
  return status();
}

bool MemberLinks::AwaitsFirstGrant() const {
  if (!may_change_ || local_.is_loading()) return false;
  const Members& applied = *local_.replica().replicator().AppliedMembers();
  // So far, each configuration has added an endpoint.
  return applied.grants.has_value() && applied.grants->empty() &&
         applied.observers.Contains(self()) &&
         static_cast<int>(applied.number) == applied.observers.size();
}

void MemberLinks::Bootstrap() {
  const Members& applied = *local_.replica().replicator().AppliedMembers();
  const auto next = static_cast<int>(applied.number);
  if (next >= config_.first_configurations_size()) return;
  absl::StatusOr<ChangeMembers> change = ReadSignedMembers(
      absl::StrSplit("SIGNED " + config_.first_configurations(next), ' '),
      local_.signer(), Epoch(config_.epoch()));
  if (!change.ok() ||
      (applied.number > 0 && !MayFollow(applied, change->next))) {
    return narrator_.Error(
        "members",
        "first_configurations does not match this cluster; add the endpoints "
        "with `distdb members add --observer` and `distdb grant`");
  }
  local_.driver().Handle(*std::move(change));
  loop_.AddTimer(loop_.now() + 50 * kMillisecond, [this] { Bootstrap(); });
}

absl::Status MemberLinks::Configure(const membership::Roster& roster,
                                    const std::vector<std::string>& retired) {
  const std::vector<Member> members = MembersIn(Relocate(roster, configured_));
  config_.mutable_members()->Assign(members.begin(), members.end());
  std::vector<PublicKey> revoked;
  for (const std::string& key : retired) {
    const absl::StatusOr<PublicKey> parsed = ParsePublicKey(key);
    if (parsed.ok()) revoked.push_back(*parsed);
  }
  auto keys =
      TlsContext::Create(keys_->key(), Pins(config_), std::move(revoked));
  if (!keys.ok()) return keys.status();
  keys_ = *std::move(keys);
  return absl::OkStatus();
}

membership::Tracker::Update MemberLinks::Update() {
  membership::Tracker::Update update = tracker_->Relink();
  failure_.Update(Configure(tracker_->roster(), tracker_->retired_keys()));
  if (!may_change_ || !status().ok()) return update;
  const Replica& replica = local_.replica();
  // The watchers of an endpoint wait for every write.
  const Members& last = *replica.replicator().LastMembers();
  const auto may_wait = [&](NodeId node) {
    return !last.grants.has_value() || !last.Serves(node);
  };
  peers_.SetPace(replica.Voters(), last.observers.Where(may_wait),
                 replica.config().raft.heartbeat_interval);
  if (shared_memory_ != 0 && !tracker_->is_leaving()) {
    config_.set_memory_max(DefaultMemoryMax(config_, shared_memory_));
    local_.memory().SetMax(config_.memory_max());
  }
  if (!update.to_save.empty()) {
    const absl::Status saved =
        WriteRoster(InDataDir(config_, kLastMembers), config_.cluster_id(),
                    {tracker_->Announce().number, update.to_save});
    if (!saved.ok()) narrator_.Error("members", saved.message());
  }
  return update;
}

void MemberLinks::Observe() {
  const Replicator& replicator = local_.replica().replicator();
  if (may_change_ &&
      tracker_->Observe(*replicator.AppliedMembers(), *replicator.LastMembers(),
                        loop_.now()) &&
      peers_.is_open()) {
    // Links may close in the next iteration.
    peers_.Release();
    Announce(tracker_->Departing());
  }
}

void MemberLinks::Relink() {
  const membership::Tracker::Update update = Update();
  if (!status().ok()) return;
  peers_.SetMembers(keys_, update.rekeyed);
  NotePeersChanged();
  if (!update.announces) return;
  Announce(peers_.links().Up());
  const Members& applied = *local_.replica().replicator().AppliedMembers();
  narrator_.Info("members",
                 absl::StrCat("membership configuration ", applied.number,
                              "; members: ", applied.All().size(),
                              "; voters: ", applied.voters.size()));
}

void MemberLinks::NoteLinkUp(NodeId peer) {
  tracker_->NoteLinkUp(peer);
  NotePeersChanged();
  Announce(NodeSet::Of(peer));
  if (epochs_ != nullptr) epochs_->NoteLinkUp(peer);
}

void MemberLinks::Announce(NodeSet to) {
  const membership::Announcement announcement = tracker_->Announce();
  if (announcement.number == 0 || !may_change_) return;
  std::vector<std::string> records = WriteAnnouncement(announcement);
  // A Byzantine node may have drafted a location of any length. It comes last.
  for (std::string& record : records) {
    record.resize(std::min(record.size(), kAddressRecordBytesMax));
  }
  peers_.links().TellRecords(to & peers_.links().Up(), records);
}

bool MemberLinks::HandleRecords(NodeId from,
                                const std::vector<std::string>& records) {
  if (epochs_ != nullptr && epochs_->HandleRecords(records)) return true;
  const auto announcement = ReadAnnouncement(records);
  if (!announcement.has_value()) return false;
  if (may_change_) {
    tracker_->HandleAnnouncement(from, *announcement, loop_.now());
  }
  return true;
}

void MemberLinks::HandleRejection(NodeId peer) {
  if (may_change_ || epochs_ != nullptr) tracker_->HandleRejection(peer);
}

absl::Status MemberLinks::ReloadKeys(std::shared_ptr<const TlsContext> keys) {
  membership::KeysByNode named;
  for (uint32_t i = 0; i < keys->pins().size(); ++i) {
    // Saved members have replaced those of the file, even if the log has yet to confirm them.
    if (joins_from_ == 0 || NodeId(i) == self())
      named[NodeId(i)] = ToString(keys->pins()[i]);
  }
  absl::Status refused = tracker_->ReloadKeys(named);
  if (!refused.ok()) return refused;
  keys_ = std::move(keys);
  if (epochs_ != nullptr) epochs_->SetKey(keys_->key());
  // A reconfiguration that is pending must close links. A reload alone does not.
  if (tracker_->relink_at() != kNever) {
    Relink();
  } else {
    Update();
  }
  if (status().ok()) peers_.SetKeys(keys_);
  return status();
}

membership::MembersView MemberLinks::View() const {
  const PeerLinks& links = peers_.links();
  membership::MembersView view =
      ViewOf(local_.replica(), *tracker_, links.Up(), EventLoop::ReadClock());
  for (const NodeId peer : links.Up())
    view.supported_formats[peer] = links.Stats(peer).entry_format;
  return view;
}

absl::StatusOr<std::string> MemberLinks::HandleEpochCommand(
    const std::vector<std::string>& words) {
  if (words.size() == 2 && absl::EqualsIgnoreCase(words[0], "epoch"))
    return epochs_->HandleQuery(words[1]);
  if (!words.empty()) {
    return absl::UnimplementedError(
        "this mode has no grants, observers or upgrades, and its members "
        "change only by `distdb members` with --dir");
  }
  using State = membership::Listed::State;
  const Health health =
      HealthOf(local_.replica(), peers_.links().Up().With(self()), loop_.now());
  membership::Listing listing{.number = epochs_->participant().configuration()};
  for (const auto& [node, entry] : tracker_->roster()) {
    listing.members[node.value() + 1] = {
        .key = entry.machine.key,
        .location = Relocate(membership::LocationOf(entry.machine), node,
                             entry.machine.key, configured_),
        .state = health.lacking.Contains(node) ? State::kFilling
                 : health.up.Contains(node)    ? State::kUp
                                               : State::kDown};
  }
  return MembersText(config_, listing, epochs_->DescribeChange());
}

absl::StatusOr<std::string> MemberLinks::HandleCommand(
    const std::vector<std::string>& words) {
  if (local_.is_loading()) {
    return absl::UnavailableError("this node is starting; use another node");
  }
  if (words.size() == 1 && absl::EqualsIgnoreCase(words[0], "found")) {
    if (absl::Status status = local_.Found(); !status.ok()) return status;
    return "OK";
  }
  const ModeRow& mode = RowOf(static_cast<Mode>(config_.mode()));
  const bool wants_lead =
      !words.empty() && absl::EqualsIgnoreCase(words[0], "lead");
  if (wants_lead && !local_.replica().replicator().Leads().has_value())
    return absl::UnimplementedError(
        "this mode has no leader; only modes raft and ordered do");
  // A waiting node knows only the members of its files.
  if (local_.driver().is_suspended() &&
      !(words.empty() && tracker_->IsJoining()))
    return absl::UnavailableError(kAwaitsFounding);
  if (epochs_ != nullptr) return HandleEpochCommand(words);
  if (!may_change_) return WhyMembersStay(config_);
  if (words.empty()) return MembersText(config_, View());
  if (mode.survives_liars && absl::EqualsIgnoreCase(words[0], "signed")) {
    absl::StatusOr<ChangeMembers> change =
        ReadSignedMembers(words, local_.signer(), Epoch(config_.epoch()));
    if (!change.ok()) return change.status();
    local_.driver().Handle(*std::move(change));
    return "OK";
  }
  const auto asked = ReadChangeRequest(words);
  if (!asked.ok()) return asked.status();
  auto request = PlanChange(View(), *asked);
  if (!request.ok()) return request.status();
  if (wants_lead && mode.survives_liars) {
    const Replica& replica = local_.replica();
    const uint64_t view = replica.replicator().Leads()->term;
    if (words.size() == 2) return absl::StrCat(kTellEach, view);
    absl::Status status =
        CheckSignedLead(words, local_.signer(), view, replica.Voters());
    if (!status.ok()) return status;
  }
  narrator_.Info(
      "members",
      absl::StrCat("asked to ", absl::AsciiStrToLower(words[0]),
                   absl::EqualsIgnoreCase(words[0], "upgrade") ? " to format "
                   : asked->verb == membership::Verb::kGrant   ? " "
                                                               : " node ",
                   words[1]));
  if (mode.survives_liars && !wants_lead) {
    return absl::StrCat("SIGN ", absl::BytesToHexString(WriteMembers(
                                     std::get<ChangeMembers>(*request).next)));
  }
  std::visit([this](auto& event) { local_.driver().Handle(std::move(event)); },
             *request);
  return "OK";
}

}  // namespace distdb
