#include "core/service/locks.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/etcd/apply.h"
#include "core/etcd/read.h"
#include "core/service/permissions.h"
#include "core/service/watches.h"
#include "core/store/entry.h"
#include "core/store/history.h"
#include "core/store/slicer.h"

namespace distdb::service {
namespace {

// As in etcd, for a caller that brings no lease.
constexpr int64_t kSessionSeconds = 60;

etcd::Compare CreatedAt(const std::string& key, int64_t revision) {
  return {.keys = {key, ""},
          .target = etcd::Compare::Target::kCreate,
          .number = revision};
}

}  // namespace

void Locks::Handle(const Context& context, Acquire call) {
  if (call.lease != 0) return Enqueue(context, call);
  call.lease = calls_.DrawLeaseId();
  calls_.Write(context, etcd::LeaseGrant{call.lease, kSessionSeconds},
               [=, this](const Response&) { Enqueue(context, call); });
}

void Locks::Enqueue(const Context& context, const Acquire& call) {
  const std::string key = absl::StrCat(call.name, "/", absl::Hex(call.lease));
  // A contender that tries again keeps its create_revision, and so its place.
  const etcd::Put put{
      .key = key, .value = call.value, .lease = call.lease, .prev_kv = true};
  // The outcome is needed even after the client's deadline.
  Context patient = context;
  if (patient.timeout > 0) patient.timeout = kRequestTimeoutMax;
  enqueuing_.insert(context.stream);
  calls_.Write(
      patient, put, [=, this, name = call.name](const Response& response) {
        const auto& previous = std::get<etcd::PutAnswer>(response.is).previous;
        const Revision created = previous.has_value()
                                     ? previous->lineage.create_revision
                                     : response.revision;
        const Client waiter{context, name, key, created, response.revision};
        const bool is_new = !previous.has_value();
        reads_.FollowWrite(context.stream,
                           [this, waiter, is_new](const StoreView& view) {
                             if (enqueuing_.erase(waiter.context.stream) > 0)
                               return Listen(view, waiter);
                             // An older key may be that of a retry, which has overtaken this
                             // attempt.
                             if (is_new) Withdraw(waiter);
                           });
      });
}

void Locks::Handle(const Context& context, Proclaim call) {
  const bool resigns = !call.value.has_value();
  etcd::Txn txn{.compares = {CreatedAt(call.key, call.create_revision)}};
  if (resigns) {
    txn.success.push_back({etcd::DeleteRange{{call.key, ""}}});
  } else {
    txn.success.push_back(
        {etcd::Put{call.key, *std::move(call.value), call.lease}});
  }
  calls_.Write(
      context, txn,
      [this, stream = context.stream, resigns](const Response& response) {
        if (!resigns && !std::get<etcd::TxnAnswer>(response.is).succeeded)
          return host_.Fail(stream, absl::UnknownError("election: not leader"));
        host_.Respond(stream, {response.revision});
      });
}

void Locks::Handle(const Context& context, const FindOwner& call) {
  calls_.Barrier(context, /*serializable=*/false,
                 [=, this](const StoreView& view) {
                   Listen(view, {.context = context,
                                 .name = call.name,
                                 .asks_once = !call.observes});
                 });
}

void Locks::Listen(const StoreView& view, Client client) {
  Publish(view);
  client.since = published_;
  clients_[client.context.stream] = client;
  queues_.try_emplace(client.name, Queue{Contenders(QueueOf(client.name))})
      .first->second.streams.insert(client.context.stream);
  Schedule(view, client.name, {published_});
}

void Locks::Unlisten(const Client& client) {
  const auto queue = queues_.find(client.name);
  if (queue == queues_.end()) return;
  queue->second.streams.erase(client.context.stream);
  if (!queue->second.streams.empty()) return;
  queues_.erase(queue);
  unfinished_.erase(client.name);
}

void Locks::Publish(const StoreView& view) {
  constexpr size_t kPassedPerQueue = 64;
  const KeyHistory* const history = view->history();
  if (history == nullptr) return;
  const Revision first = std::exchange(published_, history->now()) + 1;
  for (const Client& waiter : std::exchange(failed_withdrawals_, {}))
    Withdraw(waiter);
  if (queues_.empty()) return;
  std::map<std::string, std::set<Revision>> changed;
  // For one large revision, serving all queues is less work than passing its changes.
  const bool serves_all =
      history->compacted() >= first ||
      (first == published_ && history->end() - history->FirstOf(first) >
                                  kPassedPerQueue * queues_.size());
  if (serves_all) {
    for (const auto& [name, queue] : queues_) changed[name].insert(published_);
  }
  for (uint64_t number = history->FirstOf(first);
       !serves_all && number != history->end(); ++number) {
    const KeyChange& change = history->ChangeAt(number);
    const std::string_view key(change.key.data(), change.key.size());
    for (size_t end = key.find('/'); end != std::string_view::npos;
         end = key.find('/', end + 1)) {
      if (queues_.contains(key.substr(0, end)))
        changed[std::string(key.substr(0, end))].insert(change.revision);
    }
  }
  for (auto& [name, revisions] : changed)
    Schedule(view, name, std::move(revisions));
}

void Locks::Schedule(const StoreView& view, const std::string& name,
                     std::set<Revision> revisions) {
  queues_.at(name).revisions.merge(revisions);
  if (unfinished_.insert(name).second) Serve(view, name);
}

void Locks::Tick(const StoreView& view) {
  // A node that has found its state corrupted has no history.
  if (view->history() == nullptr) unfinished_.clear();
  if (unfinished_.empty()) return;
  const auto next = unfinished_.upper_bound(last_served_);
  last_served_ = *(next == unfinished_.end() ? unfinished_.begin() : next);
  Serve(view, last_served_);
}

void Locks::Serve(const StoreView& view, const std::string& name) {
  const KeyHistory& history = *view->history();
  auto& [contenders, streams, revisions, round_end, pin] = queues_.at(name);
  if (*revisions.begin() < history.intact() ||
      *revisions.rbegin() > history.now()) {
    revisions = {history.now()};
    round_end = 0;
    contenders.Forget();
  }
  for (size_t budget = Slicer::SliceBytes(); !revisions.empty();) {
    const Revision revision = *revisions.begin();
    if (round_end == 0) round_end = *revisions.rbegin();
    std::optional<etcd::KeyValueView> owner;
    if (!contenders.FindOwner(revision, *view, budget, owner)) {
      pin = history.Pin(revision);
      return;
    }
    Announce(name, revision, owner.has_value() ? &*owner : nullptr,
             /*grants=*/revision == round_end);
    if (!queues_.contains(name)) return;
    revisions.erase(revision);
    if (revision == round_end) round_end = 0;
    // A restore may have added an older key, so a lock is granted only after a new search.
    if (round_end == 0 || *revisions.begin() == round_end) contenders.Forget();
  }
  pin = nullptr;
  unfinished_.erase(name);
}

void Locks::Announce(const std::string& name, Revision revision,
                     const etcd::KeyValueView* owner, bool grants) {
  const std::set<StreamId>& queue = queues_.at(name).streams;
  for (const StreamId stream : std::vector(queue.begin(), queue.end())) {
    Client& client = clients_.at(stream);
    if (revision < client.since) continue;
    if (client.asks_once) {
      if (!grants) continue;
      if (owner == nullptr) {
        host_.Fail(stream, absl::UnknownError("election: no leader"));
      } else {
        TellOwner(stream, revision, name, *owner);
      }
      Unlisten(client);
    } else if (!client.key.empty()) {
      if (!grants) continue;
      if (owner == nullptr ||
          owner->lineage.create_revision >= client.create_revision)
        Grant(client);
    } else if (host_.Unread(stream) + client.untold_bytes >
               Watches::kUnreadBytesMax) {
      host_.Fail(stream,
                 absl::AbortedError(
                     "the client is reading too slowly; call Observe again"));
    } else if (owner != nullptr &&
               owner->lineage.mod_revision != client.mod_revision) {
      client.mod_revision = owner->lineage.mod_revision;
      TellOwner(stream, revision, name, *owner);
    }
  }
}

void Locks::TellOwner(StreamId stream, Revision revision,
                      const std::string& name,
                      const etcd::KeyValueView& owner) {
  const size_t bytes =
      sizeof(Owner) + owner.key.size() + owner.value.inline_bytes().size();
  clients_.at(stream).untold_bytes += bytes;
  ReadNeeds needs = ReadNeeds::AfterWrite();
  if (owner.value.is_stored()) {
    needs.disk_timeout = host_.status().RequestTimeout();
    needs.values = [value = owner.value.stored()](const StoreView&) {
      return std::vector{value};
    };
  }
  reads_.Read(stream, std::move(needs),
              [=, this, key = std::string(owner.key), lineage = owner.lineage,
               value = HeldValue(owner.value)](const StoreView&) {
                ValueReader reader;
                etcd::KeyValue copy{key, reader.Read(value), lineage};
                if (!reader.ok()) return host_.Fail(stream, reader.status());
                // Until it is told, a waiter whose call ends gives up its key.
                Client& client = clients_.at(stream);
                client.key.clear();
                client.untold_bytes -= bytes;
                host_.Respond(stream, {revision, Owner{name, std::move(copy)}});
              });
}

void Locks::Grant(const Client& waiter) {
  Unlisten(waiter);
  calls_.Barrier(
      waiter.context, /*serializable=*/false,
      [this, waiter](const StoreView& view) {
        const StreamId stream = waiter.context.stream;
        const EntryPtr entry = view->entries().Find(waiter.key);
        if (entry == nullptr ||
            LineageOf(*entry).create_revision != waiter.create_revision) {
          clients_.erase(stream);
          return host_.Fail(stream,
                            absl::UnknownError("mutex: session is expired"));
        }
        TellOwner(stream, view->history()->now(), waiter.name,
                  {waiter.key, entry->value, LineageOf(*entry)});
      });
}

void Locks::End(StreamId stream) {
  enqueuing_.erase(stream);
  const auto found = clients_.extract(stream);
  if (found.empty()) return;
  const Client& client = found.mapped();
  Unlisten(client);
  if (!client.key.empty()) Withdraw(client);
}

void Locks::Withdraw(const Client& waiter) {
  // Each attempt rewrites the key. So if this commits late, it cannot take the
  // lock from a client that has tried again with the same lease.
  const etcd::Txn txn{
      .compares = {{.keys = {waiter.key, ""},
                    .target = etcd::Compare::Target::kMod,
                    .number = static_cast<int64_t>(waiter.mod_revision)}},
      .success = {{etcd::DeleteRange{{waiter.key, ""}}}}};
  steps_.Execute({.timeout = kRequestTimeoutMax},
                 Transaction{.operations = {etcd::AsOperation(txn)}},
                 [this, waiter](Reply& reply) {
                   if (!reply.status.ok())
                     failed_withdrawals_.push_back(waiter);
                 });
}

}  // namespace distdb::service
