#include "node/run/client_backend.h"

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "core/config.h"
#include "core/etcd/apply.h"
#include "core/modes.h"
#include "core/out_of_memory.h"
#include "core/replica.h"
#include "core/replica/health.h"
#include "core/replicator.h"
#include "core/service/command_bytes.h"
#include "core/service/service.h"
#include "core/store/clocks.h"
#include "node/redis/commands/history_commands.h"
#include "node/redis/script/runner.h"
#include "node/run/expiry_times.h"
#include "node/status/http_answers.h"
#include "node/status/status_text.h"

namespace distdb {

void ClientBackend::Execute(ClientId client, RequestId request,
                            Command command) {
  Submit({client, request, std::move(command)});
}

void ClientBackend::Submit(Request asked) {
  const ClientId client = asked.client;
  const RequestId request = asked.request;
  Command& command = asked.command;
  if (IsLoading()) {
    return Refuse(
        client, request,
        absl::UnavailableError("this node is starting; use another node"));
  }
  if (parts_.drains_since.has_value()) {
    return Refuse(
        client, request,
        absl::UnavailableError("this node is shutting down, so the request was "
                               "not applied; use another node"));
  }
  if (members_.tracker().is_leaving()) {
    return Refuse(
        client, request,
        absl::UnavailableError("this node is no longer a member, so the "
                               "request was not applied; use another node"));
  }
  ToLogTime(ExpiriesAhead(), command);
  const bool writes = IsWrite(command);
  if (writes && parts_.links->StandsAside()) {
    return Refuse(client, request,
                  absl::UnavailableError(
                      "another process is running as this node, so the request "
                      "was not applied; see this node's log output"));
  }
  const bool restores = writes && !service::Service::Owns(client) &&
                        IsOfRestore(command, *store(), EntryFormat());
  if (restores && !parts_.config.has_request_timeout_ms())
    asked.timeout = kRestoreTimeout;
  if (writes && !parts_.memory->Admits(command, restores)) {
    return Refuse(client, request, OutOfMemory());
  }
  if (writes &&
      (asked.timeout > 0 ? parts_.disk->is_lost() : parts_.disk->hangs())) {
    ++parts_.cluster_stats.writes_dropped;
    return Refuse(
        client, request,
        absl::UnavailableError("this node's disk is unresponsive, so the "
                               "request was not applied; use another node"));
  }
  if (writes) {
    parts_.memory->NoteTaken(asked);
    if (NeedsAuthBarrier(asked))
      return auth_.Hold(std::move(asked), *parts_.users);
    return gate_.Add(std::move(asked), parts_.loop->now());
  }
  if (parts_.quorum->HopelessAt() != kNever && IsForALeader(asked.command)) {
    return parts_.quorum->Add(std::move(asked), parts_.loop->now());
  }
  parts_.driver->Handle(std::move(asked));
}

bool ClientBackend::NeedsAuthBarrier(const Request& write) const {
  // A script runs only after a barrier of its own.
  if (parts_.users == nullptr || write.client == ScriptRunner::kSelf)
    return false;
  if (!service::Service::Owns(write.client))
    return !auth_.empty() || parts_.users->MayBeStale();
  // The log checks an account. Without one, the client is anonymous or a configured user.
  const auto* const transaction = std::get_if<Transaction>(&write.command);
  return (transaction == nullptr ||
          !etcd::HasAccount(transaction->operations.front().value)) &&
         parts_.users->MustConfirm(/*user=*/nullptr);
}

void ClientBackend::RefuseHeld(const Request& write, const absl::Status& why) {
  ++parts_.cluster_stats.writes_dropped;
  if (parts_.quorum->HopelessAt() != kNever)
    return Refuse(write.client, write.request,
                  parts_.quorum->Refusal(write.command));
  Refuse(write.client, write.request,
         absl::IsUnavailable(why)
             ? why
             : absl::UnavailableError(
                   "a quorum did not respond in time, so the request was not "
                   "applied; retry, or use another node"));
}

bool ClientBackend::IsForALeader(const Command& read) const {
  if (!parts_.replica().replicator().Leads().has_value()) return false;
  return !IsStaleRead(read);
}

void ClientBackend::Refuse(ClientId client, RequestId request,
                           absl::Status why) {
  Reply reply;
  reply.client = client;
  reply.request = request;
  reply.status = std::move(why);
  refused_.push_back(std::move(reply));
}

bool ClientBackend::HasWritesUnderWay() const {
  return parts_.replica().Memory().waiting_writes > 0;
}

void ClientBackend::PassWrites() {
  const Time now = parts_.loop->now();
  parts_.quorum->SetNeeded(NodesNeeded(parts_.replica(), parts_.links->Up()),
                           parts_.replica().Voters().size());
  for (Request& request : gate_.Open(now, HasWritesUnderWay())) {
    parts_.quorum->Add(std::move(request), now);
  }
  for (Request& request : parts_.quorum->TakePassing()) {
    parts_.driver->Handle(std::move(request));
  }
  for (const Request& request : parts_.quorum->TakeRefused(now)) {
    if (IsWrite(request.command)) ++parts_.cluster_stats.writes_dropped;
    Refuse(request.client, request.request,
           parts_.quorum->Refusal(request.command));
  }
}

bool ClientBackend::CanMakeProgress() const {
  // In mode ordered an isolated node stays in its view, and so keeps its leader.
  const std::optional<Leadership> leads = LeadershipOf(parts_.replica());
  return leads.has_value() && leads->leader.has_value() &&
         parts_.quorum->HopelessAt() == kNever && !parts_.disk->is_lost() &&
         !absl::IsUnavailable(parts_.replica().replicator().Admission());
}

etcd::UndoBytes ClientBackend::RoomForUndo(const etcd::Undo& undo,
                                           int64_t added_history) const {
  const Store& state = parts_.replica().store();
  const auto left = [](uint64_t limit, uint64_t used) {
    return static_cast<int64_t>(
        std::min<uint64_t>(limit - std::min(used, limit), INT64_MAX));
  };
  etcd::UndoBytes room{
      .memory = left(
          parts_.memory->RoomBeforeRelief(static_cast<size_t>(added_history)),
          0),
      .history = left(state.history()->RoomKeeping(undo.to), 0),
      .quota = INT64_MAX};
  const Grants* const grants = parts_.replica().grants();
  const std::string* const payer = state.usage().PayerOf(undo.prefix);
  if (grants != nullptr && payer != nullptr && grants->contains(*payer))
    room.quota = left(grants->at(*payer).quota, state.BytesUsedBy(*payer));
  return room;
}

bool ClientBackend::MayTransact() const {
  return (RowOf(static_cast<Mode>(parts_.config.mode())).commands &
          kMayTransact) != 0;
}

bool ClientBackend::MayKeepHistory() const {
  if (IsLoading() || !MayTransact()) return false;
  return HistoryIsSupported(parts_.replica()) || AllKnowHistory();
}

bool ClientBackend::AllKnowHistory() const {
  const Replica& replica = parts_.replica();
  for (const NodeId node : replica.Members().Without(replica.config().self)) {
    if (!parts_.links->Stats(node).knows_history) return false;
  }
  return true;
}

Duration ClientBackend::ClockCorrection() const {
  if (IsLoading()) return 0;
  const Clocks& clocks = parts_.replica().clocks();
  return clocks.Now() - clocks.Own();
}

size_t ClientBackend::KeyCount() const {
  return IsLoading() ? 0 : parts_.replica().store().CountKeys().all;
}

std::string ClientBackend::Info(const std::string& section) const {
  return InfoText(reporter_.View(), section);
}

std::string ClientBackend::Nodes() const { return NodesText(reporter_.View()); }

std::string ClientBackend::Status() const {
  return StatusText(reporter_.View());
}

std::string ClientBackend::StatusJson() const {
  return distdb::StatusJson(reporter_.View());
}

}  // namespace distdb
