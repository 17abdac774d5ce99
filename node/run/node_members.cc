// A node whose members change: whom it talks to, and what an operator asks of it.

#include <functional>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/event.h"
#include "core/health.h"
#include "core/members.h"
#include "core/modes.h"
#include "core/node_set.h"
#include "core/replica.h"
#include "core/signer.h"
#include "net/event_loop.h"
#include "net/peer_links.h"
#include "net/tls/context.h"
#include "net/tls/keys.h"
#include "node/config/config.h"
#include "node/config/members_file.h"
#include "node/config/memory_limit.h"
#include "node/run/driver.h"
#include "node/run/finder.h"
#include "node/run/membership.h"
#include "node/run/node.h"
#include "node/run/quorum_gate.h"
#include "node/tell/narrator.h"

namespace distdb {
namespace {

// Who goes hears of it within so long.
constexpr Duration kLastWord = kSecond;

// A change of the members takes some round trips, and sometimes an election.
constexpr Duration kAwaitInterval = 20 * kMillisecond;
constexpr Duration kAwaitMax = 5 * kSecond;

absl::Status WhyMembersStay(const NodeConfig& config) {
  if (config.mode() == RAFT) {
    return absl::UnimplementedError(
        "nodes without keys have members that stay: `distdb init` draws keys");
  }
  if (config.mode() == ORDERED) {
    return absl::UnimplementedError(
        "nobody may change the members yet: draw a key by `distdb key "
        "DIR/admin.pem`, put what it prints as admin_key into each "
        "configuration, and start the nodes again, one after the other");
  }
  return absl::UnimplementedError(
      "in this mode members stay as they are, and none of them leads. `distdb "
      "nodes` lists them. Another machine can take the place of a dead one, "
      "with its key. For other "
      "changes back this cluster up, and restore that into a new one. Members "
      "can change where `distdb init` had --mode=ordered or --mode=raft");
}

}  // namespace

MembersView Node::ViewOfMembers() const {
  const Replica& replica = driver_->replica();
  const NodeId self = replica.config().self;
  const NodeSet up = links_->Up().With(self);
  NodeSet know = NodeSet::Of(self);
  NodeSet expected;
  for (const NodeId node : replica.Members().Without(self)) {
    if (links_->Stats(node).knows_members) know.Insert(node);
    if (!up.Contains(node) && !replica.replicator().Counts(node)) {
      expected.Insert(node);
    }
  }
  return {.config = config_,
          .applied = *replica.replicator().AppliedMembers(),
          .last = *replica.replicator().LastMembers(),
          .up = up,
          .lacking = HealthOf(replica, up, EventLoop::ReadClock()).lacking,
          .expected = expected,
          .know = know,
          // So a command asks another node, whose list is the present one.
          .leader = IsJoining() ? std::nullopt : LeadershipOf(replica)->leader,
          .entry_format = replica.EntryFormat(),
          .know_latest_format = up.Where([&](NodeId node) {
            return node == self ||
                   links_->Stats(node).entry_format >= kLatestEntryFormat;
          }),
          .has_history = replica.store().history() != nullptr};
}

int Node::VotersUp() const {
  const Replica& replica = driver_->replica();
  return (links_->Up().With(replica.config().self) & replica.Voters()).size();
}

bool Node::IsListedIn(const Members& list) const {
  const std::string own = ToString(options_.keys->key().public_key());
  return absl::c_any_of(
      list.machines, [&](const auto& each) { return each.second.key == own; });
}

bool Node::IsJoining() const {
  const Replicator& replicator = driver_->replica().replicator();
  const Members& last = *replicator.LastMembers();
  if (last.number == 0) return FindMember(config_, config_.node_id()).joins();
  const Members& applied = *replicator.AppliedMembers();
  // The first list has none before it, and may be the one that takes this node out.
  return !IsListedIn(last) && !IsListedIn(applied) && !has_counted_;
}

absl::Status Node::HasGone() const {
  const Members& applied = *driver_->replica().replicator().AppliedMembers();
  const std::string own = ToString(options_.keys->key().public_key());
  // One that has only just come still reads what the log says of the time before. One that
  // starts again has not counted yet, and finds its key among those that have gone.
  const bool was_listed =
      has_counted_ || absl::c_linear_search(applied.gone, own);
  if (applied.number == 0 || !was_listed || IsListedIn(applied)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "this machine is node ", config_.node_id(),
      " no more: that was removed from the cluster, or another machine has "
      "taken its place; `distdb members add` adds a node on this one"));
}

const ToldMembers* Node::LaterMembers() const {
  const ModeRow& mode = RowOf(static_cast<Mode>(config_.mode()));
  return LatestTold(told_members_, lists_.second,
                    mode.Liars(driver_->replica().Voters().size()));
}

absl::Status Node::TakeMembers() {
  const Replicator& replicator = driver_->replica().replicator();
  const Members& applied = *replicator.AppliedMembers();
  const Members& last = *replicator.LastMembers();
  lists_ = {applied.number, last.number};
  mail_.SetObservers(last.observers,
                     driver_->replica().config().raft.heartbeat_interval);
  const ToldMembers* const later = LaterMembers();
  if (last.number == 0 && later == nullptr) return absl::OkStatus();
  has_counted_ =
      has_counted_ || replicator.Counts(driver_->replica().config().self);
  if (absl::Status status = HasGone(); !status.ok()) return status;
  distdb::TakeMembers(applied, last, options_.config);
  if (later != nullptr) AddMembers(*later, options_.config);
  if (shared_memory_ != 0 && !is_leaving_) {
    options_.config.set_memory_max(DefaultMemoryMax(config_, shared_memory_));
    memory_->SetMax(config_.memory_max());
  }
  std::vector<PublicKey> gone;
  for (const std::string& key : applied.gone) {
    const absl::StatusOr<PublicKey> read = ParsePublicKey(key);
    if (read.ok()) gone.push_back(*read);
  }
  absl::StatusOr<std::shared_ptr<const TlsContext>> keys =
      TlsContext::Create(options_.keys->key(), Pins(config_), std::move(gone));
  if (!keys.ok()) return keys.status();
  options_.keys = *std::move(keys);
  if (lists_.first != lists_.second || applied.number == 0) {
    return absl::OkStatus();
  }
  const absl::Status saved = WriteMembersFile(
      config_, kLastMembers,
      MembersForAStart(applied, NodeId(config_.node_id() - 1)));
  if (!saved.ok()) narrator_.Error("members", saved.message());
  return absl::OkStatus();
}

absl::Status Node::TakeKeys(std::shared_ptr<const TlsContext> keys) {
  // Once there is a list, the file has the own key, and the log those of the others.
  const bool has_list = lists_.second > 0;
  const bool differs =
      keys->key().public_key() != options_.keys->key().public_key() ||
      (!has_list && keys->pins() != options_.keys->pins());
  if (differs && (has_list || config_.mode() == ORDERED)) {
    return absl::FailedPreconditionError(absl::StrCat(
        has_list ? "the log names the keys of the nodes"
                 : "in mode ordered the keys of the nodes sign the log",
        ": put the old key back; `distdb members replace` gives a node another "
        "one"));
  }
  options_.keys = std::move(keys);
  if (has_list) return TakeMembers();
  // The first list is made from these.
  const std::vector<PublicKey>& pins = options_.keys->pins();
  for (Member& member : *options_.config.mutable_members()) {
    if (member.id() > pins.size()) continue;
    member.set_public_key(ToString(pins[member.id() - 1]));
  }
  return absl::OkStatus();
}

absl::Status Node::RecallMembers(bool has_log) {
  const absl::StatusOr<std::vector<Member>> members =
      ReadMembersFile(config_, has_log ? kFirstMembers : kLastMembers);
  if (!members.ok()) return members.status();
  const std::string key = ToString(options_.keys->key().public_key());
  const auto own = absl::c_find_if(*members, [&](const Member& member) {
    return member.id() == config_.node_id() && member.public_key() == key;
  });
  if (own == members->end()) {
    // The configuration holds, also for the log that begins here.
    return has_log ? absl::OkStatus()
                   : WriteMembersFile(config_, kFirstMembers, {});
  }
  if (!has_log) {
    absl::Status written = WriteMembersFile(config_, kFirstMembers, *members);
    if (!written.ok()) return written;
    narrator_.Info(
        "members",
        absl::StrCat("there is no log: it gets one from the ",
                     members->size() - 1, " others that were members last"));
  }
  // Where it listens, the configuration says.
  Member self = FindMember(config_, config_.node_id());
  self.set_joins(true);
  options_.config.clear_members();
  for (const Member& member : *members) {
    *options_.config.add_members() =
        member.id() == config_.node_id() ? self : member;
  }
  absl::StatusOr<std::shared_ptr<const TlsContext>> keys =
      TlsContext::Create(options_.keys->key(), Pins(config_));
  if (!keys.ok()) return keys.status();
  options_.keys = *std::move(keys);
  return absl::OkStatus();
}

bool Node::IsToldToGo() const {
  const Members& last = *driver_->replica().replicator().LastMembers();
  const ToldMembers* const later = LaterMembers();
  const bool is_listed = last.number == 0 ? !IsJoining() : IsListedIn(last);
  return is_listed && later != nullptr &&
         !later->members.contains(config_.node_id());
}

void Node::NoteLeaving() {
  const bool was_leaving =
      std::exchange(is_leaving_, !HasGone().ok() || IsToldToGo());
  if (was_leaving || !is_leaving_) return;
  const std::string what = "this node is a member no more: ask another one";
  narrator_.Info("leaving", what);
  SendEtcdClientsAway(what);
}

void Node::FollowMembers() {
  if (!MayMembersChange(config_)) return;
  const Replicator& replicator = driver_->replica().replicator();
  has_counted_ =
      has_counted_ || replicator.Counts(driver_->replica().config().self);
  const Members& applied = *replicator.AppliedMembers();
  const Members& last = *replicator.LastMembers();
  const std::pair<uint32_t, uint32_t> lists = {applied.number, last.number};
  if (lists == lists_) return;
  lists_ = lists;
  mail_.Release();  // Links may close in the next turn.
  NoteLeaving();
  replaced_ = NodeSet();
  for (const Member& member : config_.members()) {
    const auto machine = last.machines.find(NodeId(member.id() - 1));
    if (machine != last.machines.end() &&
        machine->second.key != member.public_key()) {
      replaced_.Insert(machine->first);
    }
  }
  loop_->Cancel(members_timer_);
  // Who goes is to hear that before its link closes.
  const NodeSet all = applied.All() | last.All();
  const NodeSet gone = MembersOf(config_).Where(
      [&](NodeId node) { return !all.Contains(node); });
  if (!gone.empty())
    links_->TellRecords(gone & links_->Up(), TellMembers(applied));
  members_timer_ =
      loop_->AddTimer(gone.empty() ? Time(0) : loop_->now() + kLastWord,
                      [this] { TalkToMembers(); });
}

void Node::TalkToMembers() {
  const NodeConfig before = config_;
  membership_ = TakeMembers();
  if (!membership_.ok()) return;  // It ends.
  NodeSet renewed;
  for (const Member& member : before.members()) {
    const Member* const now = FindMemberOrNull(config_, member.id());
    if (now != nullptr && now->public_key() != member.public_key()) {
      renewed.Insert(NodeId(member.id() - 1));
    }
  }
  replaced_ = NodeSet();
  links_->SetTls(options_.keys);
  links_->SetMembers(MembersOf(config_), ConfiguredPeers(config_), renewed);
  finder_->discovery().SetMembers(MembersOf(config_), ConfiguredPeers(config_),
                                  options_.keys);
  OnPeersChanged();
  // A peer that is behind may not know the machine that leads now, and so stay behind.
  const Members& applied = *driver_->replica().replicator().AppliedMembers();
  if (std::exchange(told_list_, applied.number) != applied.number) {
    links_->TellRecords(links_->Up(), TellMembers(applied));
  }
  // It is told once it holds. Who lacks data is not told: a new node has heard of nobody yet.
  if (lists_.first != lists_.second || applied.number == 0) return;
  narrator_.Info("members", absl::StrCat("there are ", applied.All().size(),
                                         " members by list ", applied.number,
                                         "; voters: ", applied.voters.size()));
}

void Node::HearOfMembers(NodeId from, ToldMembers told) {
  if (!MayMembersChange(config_) || told.list <= lists_.second) return;
  told_members_[from] = std::move(told);
  NoteLeaving();
  loop_->Cancel(members_timer_);
  members_timer_ = loop_->AddTimer(Time(0), [this] { TalkToMembers(); });
}

void Node::HearOfOwnEnd(NodeId peer) {
  if (!MayMembersChange(config_) || !membership_.ok()) return;
  says_it_has_gone_.Insert(peer);
  const ModeRow& mode = RowOf(static_cast<Mode>(config_.mode()));
  if (says_it_has_gone_.size() <= mode.Liars(config_.members_size())) return;
  membership_ = absl::FailedPreconditionError(absl::StrCat(
      "the others say that node ", config_.node_id(),
      " was removed from the cluster, or that another machine has taken its "
      "place; `distdb members add` adds a node on this one"));
}

absl::StatusOr<std::string> Node::ChangeMembers(
    const std::vector<std::string>& words) {
  if (IsLoading()) {
    return absl::UnavailableError("this node is starting; ask another");
  }
  const ModeRow& mode = RowOf(static_cast<Mode>(config_.mode()));
  const bool wants_lead =
      !words.empty() && absl::EqualsIgnoreCase(words[0], "lead");
  if (wants_lead && !MayMembersChange(config_)) {
    return absl::UnimplementedError("in this mode nobody is told to lead");
  }
  if (!MayMembersChange(config_)) return WhyMembersStay(config_);
  if (words.empty()) return MembersText(ViewOfMembers());
  if (mode.survives_liars && absl::EqualsIgnoreCase(words[0], "signed")) {
    absl::StatusOr<distdb::ChangeMembers> change =
        ReadSignedMembers(words, *signer_, Epoch(config_.epoch()));
    if (!change.ok()) return change.status();
    driver_->Handle(*std::move(change));
    return "OK";
  }
  absl::StatusOr<std::variant<distdb::ChangeMembers, LetLead>> request =
      ReadMembersRequest(ViewOfMembers(), words);
  if (!request.ok()) return request.status();
  if (wants_lead && mode.survives_liars) {
    const Replica& replica = driver_->replica();
    const uint64_t view = replica.replicator().Leads()->term;
    if (words.size() == 2) return absl::StrCat(kTellEach, view);
    absl::Status status =
        CheckSignedLead(words, *signer_, view, replica.Voters().size());
    if (!status.ok()) return status;
  }
  narrator_.Info(
      "members",
      absl::StrCat("asked to ", absl::AsciiStrToLower(words[0]),
                   absl::EqualsIgnoreCase(words[0], "upgrade") ? " to format "
                                                               : " node ",
                   words[1]));
  if (mode.survives_liars && !wants_lead) {
    return absl::StrCat("SIGN ",
                        absl::BytesToHexString(WriteMembers(
                            std::get<distdb::ChangeMembers>(*request).next)));
  }
  std::visit([this](auto& event) { driver_->Handle(std::move(event)); },
             *request);
  return "OK";
}

void Node::Await(std::function<bool()> holds, std::function<void(bool)> then) {
  awaited_.push_back(
      {std::move(holds), std::move(then), loop_->now() + kAwaitMax});
  if (awaited_.size() == 1) LookForAwaited();
}

void Node::LookForAwaited() {
  std::vector<Awaited> rest;
  for (Awaited& each : std::exchange(awaited_, {})) {
    const bool holds = each.holds();
    if (holds || loop_->now() >= each.until) {
      each.then(holds);
    } else {
      rest.push_back(std::move(each));
    }
  }
  awaited_.insert(awaited_.begin(), std::make_move_iterator(rest.begin()),
                  std::make_move_iterator(rest.end()));
  if (awaited_.empty()) return;
  awaited_timer_ = loop_->AddTimer(loop_->now() + kAwaitInterval,
                                   [this] { LookForAwaited(); });
}

}  // namespace distdb
