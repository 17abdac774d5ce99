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
#include "core/entry_format.h"
#include "core/event.h"
#include "core/members.h"
#include "core/membership/roster.h"
#include "core/modes.h"
#include "core/replica.h"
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
#include "node/members/finder.h"
#include "node/members/members_file.h"

namespace distdb {
namespace {

constexpr Duration kFarewell = kSecond;

absl::Status WhyMembersStay(const NodeConfig& config) {
  if (config.mode() == RAFT) {
    return absl::UnimplementedError(
        "membership cannot change in a cluster without node keys; `distdb "
        "init` generates them");
  }
  if (config.mode() == ORDERED) {
    return absl::UnimplementedError(
        "membership changes need an admin key: generate one with `distdb key "
        "DIR/admin.pem`, set admin_key in each configuration file to what it "
        "prints, and restart the nodes one at a time");
  }
  return absl::UnimplementedError(
      "this mode has a fixed membership and no leader. `distdb nodes` lists "
      "the members. A new machine can replace a dead one by using its key. For "
      "other changes, back up this cluster and restore the backup into a new "
      "one. Membership changes need a cluster created with `distdb init` and "
      "--mode=ordered or --mode=raft");
}

}  // namespace

MemberLinks::MemberLinks(NodeParts* parts)
    : parts_(*parts),
      may_change_(MayMembersChange(parts->config)),
      configured_(RosterOf(parts->config)) {
  if (parts_.config.has_memory_max()) return;
  shared_memory_ = MachineMemory();
  parts_.options.config.set_memory_max(
      DefaultMemoryMax(parts_.config, shared_memory_));
}

absl::Status MemberLinks::ReadFiles(bool has_log) {
  const NodeConfig& config = parts_.config;
  absl::Status status;
  if (may_change_) {
    const absl::StatusOr<SavedRoster> first =
        SettleFirstRoster(config, parts_.options.confirmed_members, has_log);
    if (!first.ok()) return first.status();
    const membership::Roster& roster = first->roster;
    joins_from_ = first->number;
    if (!roster.empty()) status = Configure(roster, {});
    if (!roster.empty() && !has_log) {
      parts_.narrator.Info(
          "members",
          absl::StrCat("this node has no write-ahead log, and recovers from "
                       "the last known members; peers: ",
                       roster.size() - 1, "; configuration: ", joins_from_));
    }
  }
  tracker_ = std::make_unique<membership::Tracker>(
      static_cast<Mode>(config.mode()), parts_.self(), RosterOf(config),
      kFarewell);
  return status;
}

absl::Status MemberLinks::Start() {
  Observe();
  if (may_change_) Update();
  if (may_change_)
    parts_.loop->AddTimer(EventLoop::ReadClock(), [this] { Bootstrap(); });
  return status();
}

void MemberLinks::Bootstrap() {
  const Members& applied = *parts_.replica().replicator().AppliedMembers();
  const auto next = static_cast<int>(applied.number);
  if (next >= parts_.config.first_configurations_size()) return;
  absl::StatusOr<ChangeMembers> change = ReadSignedMembers(
      absl::StrSplit("SIGNED " + parts_.config.first_configurations(next), ' '),
      *parts_.signer, Epoch(parts_.config.epoch()));
  if (!change.ok() ||
      (applied.number > 0 && !MayFollow(applied, change->next))) {
    return parts_.narrator.Error(
        "members",
        "first_configurations does not match this cluster; add the endpoints "
        "with `distdb members add --observer` and `distdb grant`");
  }
  parts_.driver->Handle(*std::move(change));
  parts_.loop->AddTimer(parts_.loop->now() + 50 * kMillisecond,
                        [this] { Bootstrap(); });
}

absl::Status MemberLinks::Configure(const membership::Roster& roster,
                                    const std::vector<std::string>& retired) {
  NodeOptions& options = parts_.options;
  const std::vector<Member> members = MembersIn(Relocate(roster, configured_));
  options.config.mutable_members()->Assign(members.begin(), members.end());
  std::vector<PublicKey> revoked;
  for (const std::string& key : retired) {
    const absl::StatusOr<PublicKey> parsed = ParsePublicKey(key);
    if (parsed.ok()) revoked.push_back(*parsed);
  }
  auto keys = TlsContext::Create(options.keys->key(), Pins(options.config),
                                 std::move(revoked));
  if (!keys.ok()) return keys.status();
  options.keys = *std::move(keys);
  return absl::OkStatus();
}

membership::Tracker::Update MemberLinks::Update() {
  membership::Tracker::Update update = tracker_->Relink();
  failure_.Update(Configure(tracker_->roster(), tracker_->retired_keys()));
  if (!may_change_ || !status().ok()) return update;
  const Replica& replica = parts_.replica();
  // The watchers of an endpoint wait for every write.
  const Members& last = *replica.replicator().LastMembers();
  const auto may_wait = [&](NodeId node) {
    return !last.grants.has_value() || !last.Serves(node);
  };
  parts_.votes.SetVoters(replica.Voters());
  parts_.mail.SetObservers(last.observers.Where(may_wait),
                           replica.config().raft.heartbeat_interval);
  if (shared_memory_ != 0 && !tracker_->is_leaving()) {
    parts_.options.config.set_memory_max(
        DefaultMemoryMax(parts_.config, shared_memory_));
    parts_.memory->SetMax(parts_.config.memory_max());
  }
  if (!update.to_save.empty()) {
    const absl::Status saved = WriteRoster(
        InDataDir(parts_.config, kLastMembers), parts_.config.cluster_id(),
        {tracker_->Announce().number, update.to_save});
    if (!saved.ok()) parts_.narrator.Error("members", saved.message());
  }
  return update;
}

void MemberLinks::Observe() {
  const Replicator& replicator = parts_.replica().replicator();
  if (may_change_ &&
      tracker_->Observe(*replicator.AppliedMembers(), *replicator.LastMembers(),
                        parts_.loop->now()) &&
      parts_.links != nullptr) {
    // Links may close in the next iteration.
    parts_.votes.Release(parts_.loop->now());
    parts_.mail.Release();
    Announce(tracker_->Departing());
  }
}

void MemberLinks::Relink() {
  const membership::Tracker::Update update = Update();
  if (!status().ok()) return;
  const NodeConfig& config = parts_.config;
  parts_.links->SetTls(parts_.options.keys);
  parts_.links->SetMembers(MembersOf(config), ConfiguredPeers(config),
                           update.rekeyed);
  parts_.finder->discovery().SetMembers(
      MembersOf(config), ConfiguredPeers(config), parts_.options.keys);
  NotePeersChanged();
  if (!update.announces) return;
  Announce(parts_.links->Up());
  const Members& applied = *parts_.replica().replicator().AppliedMembers();
  parts_.narrator.Info("members",
                       absl::StrCat("membership configuration ", applied.number,
                                    "; members: ", applied.All().size(),
                                    "; voters: ", applied.voters.size()));
}

void MemberLinks::NotePeersChanged() {
  const NodeSet up = parts_.links->Up().With(parts_.self());
  parts_.quorum->SetUp((up & parts_.replica().Voters()).size(),
                       parts_.loop->now());
  if (parts_.finder != nullptr) parts_.finder->discovery().OnPeersChanged();
}

void MemberLinks::NoteLinkUp(NodeId peer) {
  tracker_->NoteLinkUp(peer);
  NotePeersChanged();
  Announce(NodeSet::Of(peer));
}

void MemberLinks::Announce(NodeSet to) {
  const membership::Announcement announcement = tracker_->Announce();
  if (announcement.number == 0) return;
  std::vector<std::string> records = WriteAnnouncement(announcement);
  // A Byzantine node may have drafted a location of any length. It comes last.
  for (std::string& record : records) {
    record.resize(std::min(record.size(), kAddressRecordBytesMax));
  }
  parts_.links->TellRecords(to & parts_.links->Up(), records);
}

bool MemberLinks::HandleRecords(NodeId from,
                                const std::vector<std::string>& records) {
  const auto announcement = ReadAnnouncement(records);
  // An earlier release forwards an address record with its unknown fields, which a
  // Byzantine node can make read as an announcement.
  if (!announcement.has_value() || ReadRecord(records.front()).ok()) {
    return false;
  }
  if (may_change_) {
    tracker_->HandleAnnouncement(from, *announcement, parts_.loop->now());
  }
  return true;
}

void MemberLinks::HandleRejection(NodeId peer) {
  if (may_change_) tracker_->HandleRejection(peer);
}

absl::Status MemberLinks::ReloadKeys(std::shared_ptr<const TlsContext> keys) {
  membership::KeysByNode named;
  for (uint32_t i = 0; i < keys->pins().size(); ++i) {
    named[NodeId(i)] = ToString(keys->pins()[i]);
  }
  absl::Status refused = tracker_->ReloadKeys(named);
  if (!refused.ok()) return refused;
  parts_.options.keys = std::move(keys);
  // A reconfiguration that is pending must close links. A reload alone does not.
  if (tracker_->relink_at() != kNever) {
    Relink();
  } else {
    Update();
  }
  return status();
}

membership::MembersView MemberLinks::View() const {
  const PeerLinks& links = *parts_.links;
  const NodeId self = parts_.self();
  membership::MembersView view =
      ViewOf(parts_.replica(), *tracker_, links.Up(), EventLoop::ReadClock());
  view.can_reconfigure = view.up.Where([&](NodeId node) {
    return node == self || links.Stats(node).knows_members;
  });
  for (const NodeId peer : links.Up())
    view.supported_formats[peer] = links.Stats(peer).entry_format;
  return view;
}

absl::StatusOr<std::string> MemberLinks::HandleCommand(
    const std::vector<std::string>& words) {
  if (parts_.IsLoading()) {
    return absl::UnavailableError("this node is starting; use another node");
  }
  const ModeRow& mode = RowOf(static_cast<Mode>(parts_.config.mode()));
  const bool wants_lead =
      !words.empty() && absl::EqualsIgnoreCase(words[0], "lead");
  if (!may_change_) return WhyMembersStay(parts_.config);
  if (words.empty()) return MembersText(parts_.config, View());
  if (mode.survives_liars && absl::EqualsIgnoreCase(words[0], "signed")) {
    absl::StatusOr<ChangeMembers> change =
        ReadSignedMembers(words, *parts_.signer, Epoch(parts_.config.epoch()));
    if (!change.ok()) return change.status();
    parts_.driver->Handle(*std::move(change));
    return "OK";
  }
  const auto asked = ReadChangeRequest(words);
  if (!asked.ok()) return asked.status();
  auto request = PlanChange(View(), *asked);
  if (!request.ok()) return request.status();
  if (wants_lead && mode.survives_liars) {
    const Replica& replica = parts_.replica();
    const uint64_t view = replica.replicator().Leads()->term;
    if (words.size() == 2) return absl::StrCat(kTellEach, view);
    absl::Status status =
        CheckSignedLead(words, *parts_.signer, view, replica.Voters());
    if (!status.ok()) return status;
  }
  parts_.narrator.Info(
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
  std::visit([this](auto& event) { parts_.driver->Handle(std::move(event)); },
             *request);
  return "OK";
}

}  // namespace distdb
