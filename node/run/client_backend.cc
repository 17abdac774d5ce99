#include "node/run/client_backend.h"

#include <cstddef>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/apply/authorize.h"
#include "core/apply/operations.h"
#include "core/config.h"
#include "core/etcd/apply.h"
#include "core/modes.h"
#include "core/protocol/entry_format.h"
#include "core/replica.h"
#include "core/replica/health.h"
#include "core/replicator.h"
#include "core/service/command_bytes.h"
#include "core/service/service.h"
#include "core/store/batch.h"
#include "core/store/clocks.h"
#include "node/api/refusal.h"
#include "node/redis/commands/history_commands.h"
#include "node/run/expiry_times.h"
#include "node/run/port_options.h"
#include "node/status/http_answers.h"
#include "node/status/status_text.h"

namespace distdb {
namespace {

// A node that shuts down admits queued writes for this long, so it can still answer them.
constexpr Duration kDrainAdmits = 2 * kSecond;

// Without one, an etcd client is a configured user, or is anonymous at a node that lags.
bool HasEtcdAccount(const Command& write) {
  const auto* const transaction = std::get_if<Transaction>(&write);
  return transaction != nullptr &&
         etcd::HasAccount(transaction->operations.front().value);
}

}  // namespace

ClientBackend::ClientBackend(const Uses& uses)
    : config_(uses.config),
      loop_(uses.loop),
      local_(uses.local),
      peers_(uses.peers),
      members_(uses.members),
      users_(uses.users),
      request_gate_(uses.request_gate),
      backups_(uses.backups),
      reporter_(uses.reporter),
      stats_(uses.stats),
      status_(StatusSources()),
      admission_(CoreConfig(config_, /*digester=*/nullptr),
                 RequestMemory(config_)),
      baseline_(CoreConfig(config_, /*digester=*/nullptr)) {}

void ClientBackend::Execute(ClientId client, RequestId request, Command command,
                            const User* user) {
  Request asked{client, request, std::move(command)};
  if (!IsWrite(asked.command)) return Submit(std::move(asked));
  pipelined_.Add(client, request);
  if (pipelined_.FollowsRefusal(client, request))
    return Refuse(client, request, FollowsRefusedCommand());
  asked.account = users_.AccountOf(user);
  Submit(std::move(asked),
         {.connection = client.value(),
          .user = user == nullptr ? std::string() : user->name});
}

void ClientBackend::Submit(Request asked, flow::Sender sender) {
  const ClientId client = asked.client;
  const RequestId request = asked.request;
  Command& command = asked.command;
  if (absl::Status open = request_gate_.CheckAny(); !open.ok())
    return Refuse(client, request, std::move(open));
  ToLogTime(status_.ExpiriesAhead(), command);
  if (IsWrite(command)) {
    const bool restores = !service::Service::Owns(client) &&
                          IsOfRestore(command, store(), status_.Format());
    if (restores && !config_.has_request_timeout_ms())
      asked.timeout = kRestoreTimeout;
    const absl::StatusOr<uint64_t> cost =
        request_gate_.CheckWrite(asked, restores);
    if (!cost.ok()) return Refuse(client, request, cost.status());
    sender.space_cost = *cost;
    if (service::Service::Owns(client) && !HasEtcdAccount(command) &&
        users_.MustConfirm(/*user=*/nullptr))
      asked.account = Account();
    sender.has_deadline |= config_.has_request_timeout_ms();
    // The default memory_max changes with the members.
    admission_.set_queued_bytes_max(RequestMemory(config_));
    admission_.Add(std::move(asked), sender, loop_.now());
    return CollectAdmissionRefusals();
  }
  // The other reads of a new leaderless cluster wait for its founding, as its writes do.
  if (IsStaleRead(command) ||
      (!status_.HasLog() &&
       local_.founding().state() != FoundingState::kFounding)) {
    if (absl::Status may = request_gate_.CheckStaleRead(); !may.ok())
      return Refuse(client, request, std::move(may));
  }
  if (local_.LacksFounders() ||
      (peers_.quorum().HopelessAt() != kNever && NeedsPeers(asked.command))) {
    return peers_.quorum().Add(std::move(asked), loop_.now());
  }
  local_.driver().Handle(std::move(asked));
}

void ClientBackend::AppendValuesOf(const Command& command,
                                   std::vector<Value>& values) const {
  if (status_.IsLoading() || !local_.driver().log().has_values()) return;
  const auto append = [&](absl::string_view key) {
    const EntryPtr entry = store().Peek(key);
    if (entry != nullptr && entry->value.is_stored())
      values.push_back(entry->value.stored());
  };
  if (const Get* const get = std::get_if<Get>(&command)) {
    if (!get->ReadsValue()) return;
    append(get->key);
    for (const std::string& key : get->more_keys) append(key);
  } else if (const auto* const write = std::get_if<Transaction>(&command)) {
    for (const Operation& each : write->operations) {
      if (each.returns_old || each.kind == OperationKind::kGet ||
          each.kind == OperationKind::kRename || ComputesValue(each.kind))
        append(each.key);
    }
  } else if (const List* const list = std::get_if<List>(&command)) {
    if (list->keys_only) return;
    for (Value& value : store().StoredValues(
             list->prefix, list->start,
             std::min<size_t>(list->limit, kListLimitMax), kListBytesMax))
      values.push_back(std::move(value));
  }
}

void ClientBackend::RefuseQueuedWrites(const absl::Status& why) {
  admission_.RefuseAll(why);
  CollectAdmissionRefusals();
}

void ClientBackend::RefuseQueuedWritesOf(const std::set<std::string>& users) {
  if (users.empty()) return;
  const size_t queued = admission_.queued_writes();
  admission_.RefuseWritesOf(users, UsersHaveChanged());
  stats_.writes_dropped += queued - admission_.queued_writes();
}

bool ClientBackend::NeedsAuthBarrier(const Request& write) const {
  // A Redis client's writes keep their order.
  if (!service::Service::Owns(write.client) && auth_.HoldsAnyOf(write.client))
    return true;
  // This node may merely have missed the upgrade.
  if (local_.replica().AwaitsUpgrade()) return true;
  if (!write.account.has_value()) return false;
  // An account must not push a write over the size limit. Encoding at most doubles its bytes.
  return 2 * (kBatchHeaderBytes + BytesWritten(write.command)) +
             EncodedBytes(*write.account) >
         local_.replica().config().payload_bytes_max;
}

void ClientBackend::PassHeld(Request write, const absl::Status& read) {
  if (!read.ok()) return RefuseHeld(write, read);
  if (absl::Status format = local_.CheckEntryFormat(); !format.ok())
    return Refuse(write.client, write.request, std::move(format));
  const std::optional<Account> account = std::exchange(write.account, {});
  if (account.has_value() &&
      !MayWrite(&*account, write.command, store().auth()))
    return RefuseHeld(write, UsersHaveChanged());
  write_gate_.Add(std::move(write), loop_.now());
}

void ClientBackend::RefuseHeld(const Request& write, const absl::Status& why) {
  ++stats_.writes_dropped;
  if (peers_.quorum().HopelessAt() != kNever)
    return Refuse(write.client, write.request,
                  peers_.quorum().Refusal(write.command));
  Refuse(write.client, write.request,
         absl::IsUnavailable(why)
             ? why
             : absl::UnavailableError(
                   "a quorum did not respond in time, so the request was not "
                   "applied; retry, or use another node"));
}

bool ClientBackend::NeedsPeers(const Command& read) const {
  if (!local_.replica().replicator().Leads().has_value() &&
      peers_.quorum().awaited().empty())
    return false;
  return !IsStaleRead(read);
}

void ClientBackend::Refuse(ClientId client, RequestId request,
                           absl::Status why) {
  Reply reply;
  reply.client = client;
  reply.request = request;
  reply.status = std::move(why);
  // They would only delay the client's replies.
  if (pipelined_.NoteDecided(reply))
    admission_.RefuseWritesAfter({client, request}, FollowsRefusedCommand());
  refused_.push_back(std::move(reply));
}

void ClientBackend::CollectAdmissionRefusals() {
  // A refusal may cause others.
  for (std::vector<Reply> replies = admission_.TakeRefused(); !replies.empty();
       replies = admission_.TakeRefused()) {
    for (Reply& reply : replies)
      Refuse(reply.client, reply.request, std::move(reply.status));
  }
}

void ClientBackend::PassToReplica(std::vector<Request> requests) {
  const std::deque<Reply>& replies = local_.driver().replies();
  size_t noted = 0;
  for (Request& request : requests) {
    // The replica refuses writes too.
    while (noted < replies.size()) pipelined_.NoteDecided(replies[noted++]);
    if (IsWrite(request.command) &&
        pipelined_.FollowsRefusal(request.client, request.request)) {
      Refuse(request.client, request.request, FollowsRefusedCommand());
    } else {
      local_.driver().Handle(std::move(request));
    }
  }
}

void ClientBackend::PauseApplying(bool is_paused) {
  local_.driver().Handle(HoldStore{is_paused});
}

bool ClientBackend::HasWritesUnderWay() const {
  return local_.replica().Memory().waiting_writes > 0;
}

Time ClientBackend::NextDeadline() const {
  return std::min(
      {admission_.NextDeadline(), write_gate_.OpensAt(HasWritesUnderWay()),
       peers_.quorum().RefusesAt(),
       admission_.queued_writes() > 0 ? peers_.quorum().HopelessAt() : kNever});
}

void ClientBackend::AdmitWrites() {
  const absl::Status room = local_.replica().replicator().Admission();
  // Writes wait for a snapshot that makes room.
  absl::Status pause = absl::IsUnavailable(room) ? room : absl::OkStatus();
  if (members_.epochs() != nullptr) pause.Update(members_.epochs()->pause());
  admission_.set_pause(pause);
  const Time now = loop_.now();
  if (const size_t queued = admission_.queued_writes(); queued > 0) {
    // The writes in flight will make no room, and the clients should learn why.
    if (now >= peers_.quorum().HopelessAt())
      admission_.RefuseAll(peers_.quorum().Refusal(Write()));
    if (IsDiskBlocked()) admission_.RefuseAll(room);
    if (now - kDrainAdmits >= request_gate_.drains_since().value_or(kNever))
      admission_.RefuseAll(request_gate_.CheckAny());
    stats_.writes_dropped += queued - admission_.queued_writes();
  }
  const Replica& replica = local_.replica();
  const flow::LatencyRange baseline = baseline_.Latency(
      replica.Voters(),
      replica.replicator().Leads().value_or(Leadership()).leader,
      local_.sync_time());
  const int members = std::max(replica.Members().size(), 1);
  const space::Budget& budget = local_.driver().budget();
  for (Request& write : admission_.TakeAdmitted(
           now, {HasWritesUnderWay(),
                 replica.Members().size(),
                 baseline,
                 {budget.InFlightCostMax(members), budget.LoneCostMax(),
                  local_.driver().log().position()}})) {
    if (absl::Status disks = local_.memory().CheckDisks(write.command);
        !disks.ok()) {
      Refuse(write.client, write.request, std::move(disks));
    } else if (NeedsAuthBarrier(write)) {
      auth_.Hold(std::move(write), users_);
    } else {
      write_gate_.Add(std::move(write), now);
    }
  }
  CollectAdmissionRefusals();
}

void ClientBackend::PassWrites() {
  const Time now = loop_.now();
  peers_.quorum().SetNeeded(NodesNeeded(local_.replica(), peers_.links().Up()),
                            local_.replica().Voters().size());
  peers_.quorum().set_lacks_founders(local_.LacksFounders());
  peers_.quorum().set_awaited(
      peers_.quorum().HopelessAt() == kNever
          ? NodeSet()
          : AwaitedForVoteRecovery(local_.replica(), peers_.links().Up()));
  AdmitWrites();
  for (Request& request : write_gate_.Open(now, HasWritesUnderWay())) {
    peers_.quorum().Add(std::move(request), now);
  }
  PassToReplica(peers_.quorum().TakePassing());
  for (const Request& request : peers_.quorum().TakeRefused(now)) {
    if (IsWrite(request.command)) ++stats_.writes_dropped;
    // The usual refusal of a read advises a stale one.
    const absl::Status stale = request_gate_.CheckStaleRead();
    Refuse(request.client, request.request,
           stale.ok() || IsWrite(request.command) ||
                   !peers_.quorum().awaited().empty()
               ? peers_.quorum().Refusal(request.command)
               : stale);
  }
}

bool ClientBackend::CanMakeProgress() const {
  // In mode ordered an isolated node stays in its view, and so keeps its leader.
  const std::optional<Leadership> leads = LeadershipOf(local_.replica());
  return (!leads.has_value() || leads->leader.has_value()) &&
         peers_.quorum().HopelessAt() == kNever && !local_.disk().is_lost() &&
         !IsDiskBlocked();
}

bool ClientBackend::IsDiskBlocked() const {
  return local_.driver().disk_is_full() &&
         absl::IsUnavailable(local_.replica().replicator().Admission());
}

etcd::UndoBytes ClientBackend::RoomForUndo(const etcd::Undo& undo,
                                           int64_t added_history) const {
  const auto capped = [](uint64_t bytes) {
    return static_cast<int64_t>(std::min<uint64_t>(bytes, INT64_MAX));
  };
  return {.memory = capped(local_.memory().RoomBeforeRelief(
              static_cast<size_t>(added_history))),
          .history = capped(store().history()->RoomKeeping(undo.to))};
}

int64_t ClientBackend::QuotaLeft(const std::string& grant) const {
  const Grants* const grants = local_.replica().grants();
  if (grants == nullptr || !grants->contains(grant)) return INT64_MAX;
  const uint64_t quota = std::min<uint64_t>(grants->at(grant).quota, INT64_MAX);
  return static_cast<int64_t>(quota) -
         static_cast<int64_t>(store().BytesUsedBy(grant));
}

LiveStatus::Sources ClientBackend::StatusSources() const {
  const ModeRow& mode = RowOf(static_cast<Mode>(config_.mode()));
  return {
      .has_log = (mode.commands & kMayTransact) != 0,
      .replica =
          [this] { return local_.is_starting() ? nullptr : &local_.replica(); },
      .awaits_first_grant = [this] { return members_.AwaitsFirstGrant(); },
      .scope = [this] { return scope_.has_value() ? &*scope_ : nullptr; }};
}

bool ClientBackend::RefreshScope() {
  const Replica& replica = local_.replica();
  const Grants* const grants = replica.grants();
  if (grants == nullptr || config_.read_all_keys()) return false;
  const uint32_t number = replica.replicator().AppliedMembers()->number;
  if (std::exchange(scope_configuration_, number) == number) return false;
  const Grants::value_type* const grant =
      GrantOf(*grants, replica.config().self);
  const std::optional<ReadScope> before = std::exchange(scope_, std::nullopt);
  // Without a grant it serves only backups. Those are for the operator's users, and not for an
  // application's.
  if (grant != nullptr
          ? !grant->second.CoversAll()
          : !config_.application().empty() && !members_.AwaitsFirstGrant())
    scope_.emplace(grant);
  return scope_.has_value() &&
         (!before.has_value() ||
          !KeepsRights(before->reader(), scope_->reader()));
}

Duration ClientBackend::ClockCorrection() const {
  if (status_.IsLoading()) return 0;
  const Clocks& clocks = local_.replica().clocks();
  return clocks.Now() - clocks.Own();
}

std::string ClientBackend::Info(const std::string& section) const {
  return InfoText(reporter_.View(), section);
}

std::string ClientBackend::Nodes() const { return NodesText(reporter_.View()); }

NodeView ClientBackend::StatusView(bool shows_keys) const {
  NodeView view = reporter_.View();
  if (shows_keys && !status_.IsLoading() && status_.ServesData() &&
      !scope_.has_value())
    view.keys_damaged = local_.damaged_keys().text();
  return view;
}

std::string ClientBackend::Status(bool shows_keys) const {
  return StatusText(StatusView(shows_keys));
}

std::string ClientBackend::StatusJson(bool shows_keys) const {
  return distdb::StatusJson(StatusView(shows_keys));
}

}  // namespace distdb
