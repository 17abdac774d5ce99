#include "core/service/service.h"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "core/apply/permits.h"
#include "core/etcd/read.h"
#include "core/protocol/entry_format.h"
#include "core/service/permissions.h"
#include "core/service/plain_support.h"
#include "core/service/validate.h"

namespace distdb::service {
namespace {

bool IsOfAuth(const Request& request) {
  return std::holds_alternative<etcd::ChangeAuth>(request) ||
         std::holds_alternative<ReadAuth>(request);
}

// `etcdctl endpoint health` reads this key, and takes only etcd's own refusal for healthy.
bool ChecksHealth(const Request& request) {
  const Read* const read = std::get_if<Read>(&request);
  return read != nullptr && read->range.keys.key == "health" &&
         read->range.keys.IsOne();
}

// Whether it is answered from the store after a barrier, and not through the log.
bool OnlyReads(const Request& request) {
  if (const auto* call = std::get_if<Transact>(&request))
    return etcd::IsReadOnly(call->txn);
  return !std::holds_alternative<etcd::Put>(request) &&
         !std::holds_alternative<etcd::DeleteRange>(request) &&
         !std::holds_alternative<etcd::ChangeAuth>(request);
}

}  // namespace

Service::Service(const Options& options, Host* host)
    : options_(options),
      host_(*host),
      authorize_anonymous_(std::make_shared<ReadNeeds::Permission>(
          [host] { return Authorize({}, ListLeases(), host->status()); })),
      steps_(host),
      reads_(host, &steps_),
      scans_(host, &gate(), options.slice_bytes),
      mvcc_(host, &steps_, &reads_, &scans_, options.request_bytes_max),
      plain_(host, &steps_, &reads_),
      watches_(host, &gate(), options.progress_interval),
      locks_(host, &steps_, &reads_, &mvcc_),
      health_(host, &steps_) {}

bool Service::ReplicatesUsers() const {
  return host_.status().HasLog() && host_.status().Format() >= kEntryFormat2 &&
         !host_.status().HasGrants();
}

absl::Status Service::Admit(const Request& request) const {
  absl::Status valid = Validate(request);
  if (!valid.ok()) return valid;
  const bool checks_health = ChecksHealth(request);
  // Other requests meet a restore in the log or at their barrier, so a node that lags refuses none.
  if (host_.status().IsRestoring() &&
      (checks_health || std::holds_alternative<CreateWatch>(request)))
    return RestoreInProgress();
  if (!host_.status().ServesData()) {
    return checks_health && host_.HasLeader() ? PermissionDenied()
                                              : HoldsNoGrant();
  }
  // Dispatch refuses a health check with the error that etcd's clients expect.
  return checks_health ? valid : CheckScope(request, host_.status());
}

absl::Status Service::CheckSupport(const Request& request) const {
  if (IsOfAuth(request) && !ReplicatesUsers()) {
    return absl::UnimplementedError(
        host_.status().HasLog() && !host_.status().HasGrants()
            ? "this cluster has no replicated users yet; run `distdb upgrade` "
              "first"
            : "with grants, or in a mode without a replicated log, users are "
              "defined in each node's configuration; create one with `distdb "
              "user NAME`");
  }
  if (!host_.status().HasLog())
    return CheckPlainSupport(request, /*has_log=*/false);
  if (!host_.status().IsLoading()) return absl::OkStatus();
  return absl::UnavailableError(
      "this node is still catching up; use another node");
}

bool Service::IsPlain(const Request& request) const {
  if (!host_.status().HasLog()) return true;
  const auto* const read = std::get_if<Read>(&request);
  if (read == nullptr || host_.status().HasHistory()) return false;
  // Starting the history is a write. A read-only cluster refuses it, and it takes a quorum, which
  // a serializable read must not need.
  const bool cannot_write =
      host_.status().Format() < kLatestEntryFormat ||
      (read->serializable && LacksLeader() && host_.status().KeyCount() > 0);
  return cannot_write && host_.status().HasData() &&
         CheckPlainSupport(request, /*has_log=*/true).ok();
}

Duration Service::TimeoutOf(const Caller& caller,
                            const Request& request) const {
  if (!options_.honours_deadlines) return 0;
  // A client whose keep-alive fails gives up its lease, so slow is better.
  if (std::holds_alternative<etcd::LeaseKeepAlive>(request))
    return kRequestTimeoutMax;
  return caller.timeout > 0 ? std::min(caller.timeout, kRequestTimeoutMax)
                            : Context::kDefaultTimeout;
}

void Service::Handle(StreamId stream, const Caller& caller, Request request) {
  auto* const watch = std::get_if<CreateWatch>(&request);
  if (watch != nullptr && watch->keys.key.empty())
    watch->keys.key.push_back('\0');
  const absl::Status admitted = Admit(request);
  if (!admitted.ok()) return Refuse(stream, request, admitted);
  Context context{.stream = stream, .timeout = TimeoutOf(caller, request)};
  // A node that lags may not know the cluster's format either.
  const bool may_be_replicated =
      ReplicatesUsers() ||
      (host_.status().HasLog() && !host_.status().HasGrants() &&
       (!host_.status().HasData() || !caller.account.name.empty()));
  if (caller.user == nullptr && may_be_replicated) {
    context.account = caller.account;
    return HandleAccount(std::move(context), std::move(request),
                         /*has_caught_up=*/false);
  }
  if (!caller.account.name.empty() ||
      !Permits(caller.user, request, host_.status()))
    return Refuse(stream, request, PermissionDenied());
  // It may have missed both the upgrade and `auth enable`.
  if (caller.user == nullptr && host_.status().HasLog() &&
      !host_.status().HasGrants()) {
    context.authorize = authorize_anonymous_;
  }
  if (caller.user != nullptr &&
      !HasUnrestricted(caller.user, kRightToRead | kRightToWrite))
    context.user = std::make_shared<User>(*caller.user);
  Dispatch(context, std::move(request));
}

void Service::HandleAccount(Context&& context, Request&& request,
                            bool has_caught_up) {
  const absl::Status permitted =
      Authorize(*context.account, request, host_.status());
  if (!permitted.ok() && has_caught_up)
    return Refuse(context.stream, request, permitted);
  if (!permitted.ok()) {
    return mvcc_.Barrier(
        context, /*serializable=*/false,
        [this, context, request = std::move(request)](const StoreView&) {
          HandleAccount(Context(context), Request(request),
                        /*has_caught_up=*/true);
        });
  }
  if (context.account->name.empty() && !IsOfAuth(request)) {
    // The usual case needs no copy of the request.
    context.authorize = authorize_anonymous_;
  } else if (OnlyReads(request)) {
    context.authorize = std::make_shared<ReadNeeds::Permission>(
        [this, account = *context.account, request] {
          return Authorize(account, request, host_.status());
        });
  }
  Dispatch(context, std::move(request));
}

void Service::Refuse(StreamId stream, const Request& request,
                     const absl::Status& why) {
  // A client retries a failed stream elsewhere, but no refused watch.
  if (std::holds_alternative<CreateWatch>(request) && !absl::IsUnavailable(why))
    return watches_.Refuse(stream, why);
  host_.Fail(stream, why);
}

void Service::Dispatch(const Context& context, Request&& request) {
  const StreamId stream = context.stream;
  if (ChecksHealth(request) &&
      (host_.status().HasLog() ? !CheckScope(request, host_.status()).ok()
                               : !std::get<Read>(request).serializable)) {
    // The read must be refused, but only a node that serves reads and writes may look healthy.
    return reads_.ReadAfter(
        Get{.keys_only = true}, context, [this, stream](const StoreView&) {
          host_.Fail(stream,
                     host_.HasLeader() ? PermissionDenied() : NoLeader());
        });
  }
  const absl::Status supported = CheckSupport(request);
  if (!supported.ok()) return Refuse(stream, request, supported);
  const bool is_plain = IsPlain(request);
  std::visit(
      [&]<typename Is>(Is& call) {
        if constexpr (std::is_same_v<Is, CreateWatch> ||
                      std::is_same_v<Is, CancelWatch> ||
                      std::is_same_v<Is, RequestProgress>) {
          HandleWatch(context, std::move(call));
        } else if constexpr (std::is_same_v<Is, Acquire> ||
                             std::is_same_v<Is, Proclaim> ||
                             std::is_same_v<Is, FindOwner>) {
          waiting_.emplace(stream, call);
          locks_.Handle(context, std::move(call));
        } else if (is_plain) {
          plain_.Handle(context, std::move(call));
        } else {
          mvcc_.Handle(context, std::move(call));
        }
      },
      request);
}

// These pass no barrier, and the gate keeps their order.
void Service::HandleWatch(const Context& context, Request request) {
  ReadNeeds needs{.freshness = ReadNeeds::Freshness::kLocal,
                  .timeout = ReadNeeds::kNoTimeout};
  if (!std::holds_alternative<CreateWatch>(request))
    needs.allowed = kOnceLoaded;
  const auto entry = waiting_.emplace(context.stream, std::move(request));
  gate().Read(
      context.stream, std::move(needs),
      [=, this](const StoreView& view) {
        ServeWatch(view, context, std::move(waiting_.extract(entry).mapped()));
      },
      [this, entry](const absl::Status& why) {
        const auto refused = waiting_.extract(entry);
        Refuse(refused.key(), refused.mapped(), why);
      });
}

void Service::ServeWatch(const StoreView& view, const Context& context,
                         Request request) {
  const StreamId stream = context.stream;
  const bool may_watch =
      !host_.status().HasLog() || host_.status().HasHistory();
  if (const auto* const cancel = std::get_if<CancelWatch>(&request))
    return watches_.Cancel(stream, cancel->id);
  auto* const create = std::get_if<CreateWatch>(&request);
  if (create == nullptr) {
    if (may_watch) watches_.ReportProgress(view, stream);
    return;
  }
  if (may_watch) return watches_.Create(view, stream, std::move(*create));
  const auto entry = waiting_.emplace(stream, *create);
  mvcc_.Barrier(context, /*serializable=*/false,
                [this, stream, call = *create, entry](const StoreView& later) {
                  waiting_.erase(entry);
                  watches_.Create(later, stream, call);
                });
}

void Service::RequireLeader(StreamId stream, bool throughout) {
  if (health_.HasLostLeader()) return host_.Fail(stream, NoLeader());
  if (throughout) requiring_leader_.insert(stream);
}

bool Service::IsStillPermitted(StreamId stream, const User& user) const {
  const auto permits = [&](const Request& request) {
    return Permits(&user, request, host_.status());
  };
  const auto [first, end] = waiting_.equal_range(stream);
  return watches_.AllOf(stream, permits) &&
         std::all_of(first, end,
                     [&](const auto& each) { return permits(each.second); });
}

Steps::CommandIds Service::End(StreamId stream) {
  waiting_.erase(stream);
  requiring_leader_.erase(stream);
  Steps::CommandIds unanswered;
  if (!locks_.IsEnqueuing(stream)) {
    unanswered = steps_.Cancel(stream);
    gate().Cancel(stream);
  }
  scans_.End(stream);
  watches_.End(stream);
  locks_.End(stream);
  return unanswered;
}

void Service::OnReply(Reply reply) { steps_.HandleReply(reply); }

void Service::EndStreamsWithoutGrant() {
  if (host_.status().ServesData()) return;
  watches_.CancelAll(std::string(HoldsNoGrant().message()));
  while (!waiting_.empty()) {
    const StreamId stream = waiting_.begin()->first;
    host_.Fail(stream, HoldsNoGrant());
    End(stream);
  }
}

void Service::OnDelivered(const Delivery& delivery) {
  EndStreamsWithoutGrant();
  if (host_.status().IsRestoring()) {
    for (const StreamId stream : watches_.Streams())
      host_.Fail(stream, RestoreInProgress());
    for (const auto& [stream, request] : waiting_)
      host_.Fail(stream, RestoreInProgress());
  }
  if (!host_.status().HasLog()) return;
  if (!host_.status().HasHistory()) plain_.set_index(delivery.position);
  // A delivery ends its write, so this fails only while the node is loading, and has no clients.
  gate().TryRead(kOnceLoaded, [&](const StoreView& view) {
    if (view->history() == nullptr) return;
    watches_.Publish(view);
    locks_.Publish(view);
  });
}

void Service::OnStateTransfer() {
  if (!host_.status().HasHistory()) {
    watches_.CancelAll(
        "this node fell behind and caught up by state transfer: read the "
        "current state, and watch again");
  }
  // A node that has found its state corrupted has none until a transfer ends.
  if (watches_.NoteLostHistory()) {
    std::set<StreamId> calls = steps_.WaitingSince(kNever);
    calls.merge(gate().WaitingReaders());
    for (const auto& [stream, request] : waiting_) calls.insert(stream);
    for (const StreamId stream : calls) {
      host_.Fail(stream,
                 absl::DeadlineExceededError(
                     "this node has discarded its corrupted state, and a write "
                     "may still take effect; use another node"));
      End(stream);
    }
  }
  OnDelivered(Delivery());
}

Time Service::NextDeadline() const {
  if (steps_.HasCommands()) return host_.Now();
  const Time deadline = std::min(check_at_, gate().NextDeadline());
  if (!gate().IsOpen(kOnceLoaded)) return deadline;
  return std::min({deadline, steps_.NextDeadline(), scans_.NextDeadline(),
                   watches_.NextDeadline(), locks_.NextDeadline()});
}

void Service::Tick() {
  EndStreamsWithoutGrant();
  gate().Poll();
  gate().TryRead(kOnceLoaded, [this](const StoreView& view) {
    steps_.Tick();
    scans_.Tick(view);
    watches_.Tick(view);
    locks_.Tick(view);
  });
  if (host_.Now() >= check_at_) CheckHealth();
}

void Service::CheckHealth() {
  const Time now = host_.Now();
  check_at_ = now + Health::kInterval;
  health_.Check(!requiring_leader_.empty() || !steps_.IsIdle() ||
                now < probes_until_);
  if (!health_.HasLostLeader()) return;
  // Clients with a long deadline are better served by another node.
  if (options_.honours_deadlines) {
    for (const StreamId stream :
         steps_.WaitingSince(now - Context::kDefaultTimeout)) {
      host_.Fail(stream,
                 absl::DeadlineExceededError(
                     "this node has no leader; a write may still take effect"));
    }
  }
  for (const StreamId stream : std::exchange(requiring_leader_, {}))
    host_.Fail(stream, NoLeader());
}

Revision Service::revision() const {
  return host_.status().HasHistory() ? host_.status().revision()
                                     : plain_.index();
}

}  // namespace distdb::service
