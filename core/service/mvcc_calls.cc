#include "core/service/mvcc_calls.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/client/transaction.h"
#include "core/etcd/apply.h"
#include "core/etcd/read.h"
#include "core/protocol/entry_format.h"
#include "core/service/permissions.h"
#include "core/service/validate.h"
#include "core/store/history.h"
#include "core/store/leases.h"
#include "core/store/slicer.h"

namespace distdb::service {
namespace {

constexpr int64_t kMsPerSecond = 1'000;
// As in etcd: one and a half of its election timeouts.
constexpr int64_t kLeaseSecondsMin = 2;
// Before a keep-alive is repeated: each attempt is a log entry.
constexpr Duration kRenewalPause = 100 * kMillisecond;

Transaction AsCommand(const etcd::Request& request,
                      const std::optional<etcd::Account>& account = {}) {
  Transaction transaction;
  transaction.operations.push_back(etcd::AsOperation(request, account));
  return transaction;
}

absl::StatusOr<etcd::Answer> AnswerOf(const Reply& reply) {
  if (!reply.status.ok()) return reply.status;
  etcd::Answer answer;
  if (reply.results.size() != 1 ||
      !etcd::Decode(reply.results[0].bytes, answer))
    return absl::InternalError("the replica's result cannot be decoded");
  return answer;
}

// What a key takes in a response beside its bytes.
constexpr size_t kKeyOverhead = 64;

size_t ResponseBytes(const etcd::Found& found, bool keys_only) {
  size_t bytes = 0;
  for (const etcd::KeyValueView& kv : found.kvs) {
    bytes += kKeyOverhead + kv.key.size() + (keys_only ? 0 : kv.value.size());
  }
  return bytes;
}

// A transaction may read the whole store, but not many times over.
size_t ResponseBytesMax(const Store& store) {
  constexpr size_t kAlwaysAllowed = 32 * 1024 * 1024;
  return kAlwaysAllowed + store.bytes() + store.live_keys() * kKeyOverhead +
         store.history()->bytes();
}

// Finds the stored values that a write would read if it were applied now, as far as one slice
// goes. A scan reads the rest of its response.
class ValuesOfWrite {
 public:
  ValuesOfWrite(const etcd::Request& write, const Store& store)
      : store_(store) {
    std::visit([this](const auto& each) { this->Add(each); }, write);
  }
  std::vector<Value> Take() { return std::move(values_); }

 private:
  static bool ReadsNothing(const etcd::Operation& operation) {
    if (const auto* const put = std::get_if<etcd::Put>(&operation.is))
      return !put->prev_kv;
    const auto* const range = std::get_if<etcd::DeleteRange>(&operation.is);
    return range != nullptr && !range->prev_kv;
  }

  void Add(const auto& /*other*/) {}
  void Add(const etcd::Put& put) {
    if (put.prev_kv) Add(etcd::Range{.keys = {put.key, ""}});
  }
  void Add(const etcd::DeleteRange& range) {
    if (range.prev_kv) Add(etcd::Range{.keys = range.keys});
  }
  void Add(const etcd::Range& range) {
    if (etcd::CheckRevision(range.revision, store_).has_value()) return;
    const etcd::Range read =
        etcd::IsInKeyOrder(range) ? range : etcd::BeforeSorting(range);
    for (Value& value : StoredValuesOf(
             read, etcd::RangeCursor(read, store_).Next(store_, budget_)))
      values_.push_back(std::move(value));
  }
  void Add(const etcd::Txn& txn) {
    const size_t before = values_.size();
    for (const etcd::Compare& compare : txn.compares) {
      if (compare.target == etcd::Compare::Target::kValue)
        Add(etcd::Range{.keys = compare.keys});
    }
    if (std::ranges::all_of(txn.success, ReadsNothing) &&
        std::ranges::all_of(txn.failure, ReadsNothing))
      return;
    // Where choosing the branch would read the disk, it takes both.
    std::optional<bool> succeeds;
    ValueReader unused;
    if (values_.size() == before)
      succeeds =
          etcd::Comparison(txn.compares, store_).Next(store_, budget_, unused);
    for (const bool branch : {true, false}) {
      if (succeeds.value_or(branch) != branch) continue;
      for (const etcd::Operation& operation :
           branch ? txn.success : txn.failure)
        std::visit([this](const auto& each) { this->Add(each); }, operation.is);
    }
  }

  const Store& store_;
  size_t budget_ = Slicer::SliceBytes();
  std::vector<Value> values_;
};

absl::StatusOr<AuthInfo> Describe(const AuthTable& table,
                                  const ReadAuth& call) {
  AuthInfo info{table.is_enabled(), table.revision()};
  if (call.what == ReadAuth::What::kUsers) {
    for (const auto& [name, account] : table.users())
      info.names.push_back(name);
  } else if (call.what == ReadAuth::What::kRoles) {
    for (const auto& [name, role] : table.roles()) info.names.push_back(name);
  } else if (call.what == ReadAuth::What::kUser) {
    const auto user = table.users().find(call.name);
    if (user == table.users().end()) return NoSuchUser();
    info.names.assign(user->second.roles.begin(), user->second.roles.end());
  } else if (call.what == ReadAuth::What::kRole) {
    const auto role = table.roles().find(call.name);
    if (role == table.roles().end()) return NoSuchRole();
    const AuthTable::Role all{
        {{"", std::string(1, '\0')}, kRightToRead | kRightToWrite}};
    info.permissions = call.name == AuthTable::kRoot ? all : role->second;
  }
  return info;
}

}  // namespace

void MvccCalls::Barrier(const Context& context, bool serializable,
                        ReadGate::Serve then) {
  if (!host_.status().HasHistory()) {
    // The clients of an older cluster may have seen log indexes as revisions.
    return reads_.ReadAfter(host_.status().FirstFormat() >= kEntryFormat2
                                ? AsCommand(etcd::BeginAtOne())
                                : AsCommand(etcd::Begin()),
                            context, std::move(then));
  }
  ReadNeeds needs = context.LocalNeeds();
  needs.freshness = serializable ? ReadNeeds::Freshness::kSerializable
                                 : ReadNeeds::Freshness::kLinearizable;
  reads_.Read(context.stream, std::move(needs), std::move(then));
}

void MvccCalls::Write(const Context& context, const etcd::Request& request,
                      OnResponse then) {
  if (!host_.status().HasHistory()) {
    return Barrier(
        context, /*serializable=*/false,
        [=, this](const StoreView&) { Write(context, request, then); });
  }
  if (HasUnrestricted(context.user.get(), kRightToWrite) ||
      etcd::LeasesOf(request).empty())
    return Propose(context, request, std::move(then));
  Propose(context, Restrict(request, *context.user), std::move(then));
}

void MvccCalls::Propose(const Context& context, const etcd::Request& request,
                        OnResponse then) {
  Transaction command = AsCommand(request, context.account);
  if (command.operations[0].value.size() > request_bytes_max_) {
    return host_.Fail(context.stream, absl::InvalidArgumentError(
                                          "etcdserver: request is too large"));
  }
  steps_.Execute(
      context, std::move(command),
      [this, stream = context.stream, then = std::move(then)](Reply& reply) {
        absl::StatusOr<etcd::Answer> answer = AnswerOf(reply);
        if (!answer.ok()) return host_.Fail(stream, answer.status());
        // Only a client's own transaction or delete reads a range.
        if (!answer->deferred.empty()) {
          auto start = [this, stream, outline = *std::move(answer)](
                           const StoreView& view) mutable {
            scans_.StartAnswer(view, stream, std::move(outline));
          };
          return reads_.FollowWrite(stream, std::move(start));
        }
        absl::StatusOr<Response> response = ToResponse(*std::move(answer));
        if (!response.ok()) return host_.Fail(stream, response.status());
        then(*std::move(response));
      });
}

void MvccCalls::Handle(const Context& context, const etcd::Request& write) {
  // Only a history shows which stored values a write reads.
  if (!host_.status().HasHistory()) {
    return Barrier(context, /*serializable=*/false,
                   [=, this](const StoreView&) { Handle(context, write); });
  }
  // The response is read when the write is applied, which must not wait for the disk.
  std::vector<Value> values;
  reads_.gate().TryRead(kOnceLoaded, [&](const StoreView& view) {
    if (view->history() != nullptr) values = ValuesOfWrite(write, *view).Take();
  });
  if (reads_.gate().Prefetch(context.stream, values))
    return WriteOnceFetched(context, write, std::move(values));
  WriteAndRespond(context, write);
}

void MvccCalls::WriteOnceFetched(Context context, const etcd::Request& write,
                                 std::vector<Value> values) {
  // A client with a longer deadline is better served by another node.
  const Duration patience =
      context.timeout > 0 ? std::min(context.timeout, Context::kDefaultTimeout)
                          : Context::kDefaultTimeout;
  // The log checks the rest.
  reads_.gate().Read(
      context.stream,
      {.freshness = ReadNeeds::Freshness::kLocal,
       .timeout = context.timeout,
       .allowed = kOnceLoaded,
       .values = [values =
                      std::move(values)](const StoreView&) { return values; },
       .disk_timeout = patience},
      [this, context, write, since = host_.Now()](const StoreView&) mutable {
        if (context.timeout > 0)
          context.timeout =
              std::max<Duration>(since + context.timeout - host_.Now(), 1);
        WriteAndRespond(context, write);
      },
      // Nothing was proposed, and a timeout would say that the write may still take effect.
      [this, stream = context.stream](const absl::Status& why) {
        host_.Fail(stream, absl::UnavailableError(why.message()));
      });
}

void MvccCalls::WriteAndRespond(const Context& context,
                                const etcd::Request& write) {
  Write(context, write, [this, stream = context.stream](Response response) {
    host_.Respond(stream, std::move(response));
  });
}

void MvccCalls::Handle(const Context& context, Read read) {
  auto serve = [this, stream = context.stream, again = context.LocalNeeds(),
                range = std::move(read.range)](const StoreView& view) {
    ServeRange(view, stream, again, range);
  };
  Barrier(context, read.serializable, std::move(serve));
}

void MvccCalls::AwaitRoom(StreamId stream, const ReadNeeds& again,
                          const ReadGate::Serve& then) {
  steps_.AwaitRoom(stream, [=, this] { reads_.Read(stream, again, then); });
}

void MvccCalls::ServeRange(const StoreView& view, StreamId stream,
                           const ReadNeeds& again, const etcd::Range& range) {
  if (const auto refusal = etcd::CheckRevision(range.revision, *view))
    return host_.Fail(stream, ToStatus(*refusal));
  ValueReader reader;
  size_t budget = scans_.slice_bytes();
  const std::optional<etcd::Found> found =
      etcd::ReadWithin(budget, range, *view, reader);
  if (!found.has_value() ||
      reads_.gate().Prefetch(stream, StoredValuesOf(range, found->kvs)))
    return scans_.StartRange(view, stream, range);
  if (!steps_.HasRoomFor(ResponseBytes(*found, range.keys_only))) {
    return AwaitRoom(stream, again, [=, this](const StoreView& later) {
      ServeRange(later, stream, again, range);
    });
  }
  etcd::RangeAnswer answer = etcd::Copy(*found, range.keys_only, reader);
  if (!reader.ok()) return host_.Fail(stream, reader.status());
  host_.Respond(stream, {revision(), std::move(answer)});
}

void MvccCalls::Handle(const Context& context, Transact call) {
  const absl::Status valid = ValidateOperations(call.txn);
  if (!valid.ok()) return host_.Fail(context.stream, valid);
  if (etcd::IsReadOnly(call.txn)) {
    auto serve = [this, stream = context.stream, again = context.LocalNeeds(),
                  txn = std::move(call.txn)](const StoreView& view) {
      ServeTxn(view, stream, again, txn);
    };
    return Barrier(context, call.serializable, std::move(serve));
  }
  Handle(context, etcd::Request(std::move(call.txn)));
}

void MvccCalls::ServeTxn(const StoreView& view, StreamId stream,
                         const ReadNeeds& again, const etcd::Txn& txn) {
  const Store& store = *view;
  ValueReader reader;
  size_t budget = scans_.slice_bytes();
  etcd::Comparison comparison(txn.compares, store);
  std::optional<bool> succeeds;
  if (!reads_.gate().Prefetch(stream, comparison.NextValues(store, budget)))
    succeeds = comparison.Next(store, budget, reader);
  if (!reader.ok()) return host_.Fail(stream, reader.status());
  if (!succeeds.has_value())
    return scans_.StartTxn(view, stream, txn, ResponseBytesMax(store));
  etcd::TxnAnswer answer{.succeeded = *succeeds};
  const auto branch =
      RangesOfBranch(txn, *succeeds, store.history()->compacted(), revision());
  if (!branch.ok()) return host_.Fail(stream, branch.status());
  const std::vector<etcd::Range>& ranges = *branch;
  std::vector<etcd::Found> found;
  size_t bytes = 0;
  for (const etcd::Range& range : ranges) {
    budget = scans_.slice_bytes() / ranges.size();
    std::optional<etcd::Found> one =
        etcd::ReadWithin(budget, range, store, reader);
    if (one.has_value()) bytes += ResponseBytes(*one, range.keys_only);
    // One value may be larger than a slice.
    if (!one.has_value() || absl::IsResourceExhausted(reader.status()) ||
        (!found.empty() && bytes > scans_.slice_bytes()) ||
        reads_.gate().Prefetch(stream, StoredValuesOf(range, one->kvs))) {
      return scans_.StartTxn(view, stream, txn, ResponseBytesMax(store));
    }
    found.push_back(*std::move(one));
  }
  if (!steps_.HasRoomFor(bytes)) {
    return AwaitRoom(stream, again, [=, this](const StoreView& later) {
      ServeTxn(later, stream, again, txn);
    });
  }
  for (size_t i = 0; i < ranges.size(); ++i) {
    answer.responses.push_back(
        {revision(), etcd::Copy(found[i], ranges[i].keys_only, reader)});
  }
  if (!reader.ok()) return host_.Fail(stream, reader.status());
  host_.Respond(stream, {revision(), std::move(answer)});
}

void MvccCalls::Handle(const Context& context, etcd::Compact call) {
  // An operator who has emptied a full store compacts next. That is no error where
  // MemoryGate::Relief was quicker, which leaves a revision without changes.
  const Revision done = host_.status().CountHistory().compacted;
  const auto asked = static_cast<Revision>(call.revision);
  if (done > 1 && (asked == done || asked + 1 == done) &&
      !host_.status().HasChangesAt(done)) {
    return Barrier(context, /*serializable=*/false,
                   [this, stream = context.stream](const StoreView&) {
                     host_.Respond(stream, {revision()});
                   });
  }
  Handle(context, etcd::Request(call));
}

int64_t MvccCalls::DrawLeaseId() {
  return std::max<int64_t>(static_cast<int64_t>(host_.Random() >> 1), 1);
}

void MvccCalls::Handle(const Context& context, etcd::LeaseGrant grant) {
  if (grant.id == 0) grant.id = DrawLeaseId();
  grant.ttl = std::max(grant.ttl, kLeaseSecondsMin);
  Handle(context, etcd::Request(grant));
}

void MvccCalls::Handle(const Context& context, etcd::LeaseKeepAlive renewal) {
  // A key that this node lacks yet is seen at the next renewal.
  if (!host_.status().MayAccessKeysOf(context.user.get(), kRightToWrite,
                                      {renewal.id}))
    return host_.Fail(context.stream, PermissionDenied());
  Write(context, renewal,
        [this, context, renewal, sent_at = host_.Now()](Response response) {
          const int64_t ttl = std::get<etcd::LeaseAnswer>(response.is).ttl;
          // The leader is about to revoke or extend an overdue lease. A client that
          // got TTL 0 now would give up a lease that may live on.
          const bool is_overdue =
              ttl == 0 && host_.status().HasLease(renewal.id);
          const bool is_outdated =
              ttl > 0 && (host_.Now() - sent_at) / kSecond >= ttl;
          if (is_overdue || is_outdated) {
            return steps_.Yield(
                context.stream, [=, this] { Handle(context, renewal); },
                kRenewalPause);
          }
          host_.Respond(context.stream, std::move(response));
        });
}

void MvccCalls::Handle(const Context& context, TimeToLive call) {
  Barrier(context, /*serializable=*/false,
          [this, context, call](const StoreView& view) {
            if (call.keys &&
                !etcd::MayAccessKeysOf(context.user.get(), kRightToRead,
                                       {call.lease}, *view))
              return host_.Fail(context.stream, PermissionDenied());
            if (const absl::Status scope = CheckScope(call, host_.status());
                !scope.ok())
              return host_.Fail(context.stream, scope);
            LeaseStatus status{.id = call.lease};
            if (const Lease* lease = view->leases()->Find(call.lease)) {
              status.ttl = host_.status().TimeLeftOf(call.lease) / kMsPerSecond;
              status.granted_ttl = lease->ttl;
              if (call.keys)
                status.keys.assign(lease->keys.begin(), lease->keys.end());
            }
            host_.Respond(context.stream, {revision(), std::move(status)});
          });
}

void MvccCalls::Handle(const Context& context, ListLeases /*call*/) {
  Barrier(context, /*serializable=*/false,
          [this, stream = context.stream](const StoreView& view) {
            LeaseList list;
            for (const auto& [id, lease] : view->leases()->all())
              list.ids.push_back(id);
            host_.Respond(stream, {revision(), std::move(list)});
          });
}

void MvccCalls::Handle(const Context& context, HashKv call) {
  Barrier(context, /*serializable=*/true,
          [this, stream = context.stream, call](const StoreView& view) {
            if (const auto refusal = etcd::CheckRevision(call.revision, *view))
              return host_.Fail(stream, ToStatus(*refusal));
            scans_.StartHash(view, stream, call.revision);
          });
}

void MvccCalls::Handle(const Context& context, ReadAuth call) {
  Barrier(context, /*serializable=*/false,
          [this, stream = context.stream, call](const StoreView& view) {
            absl::StatusOr<AuthInfo> info = Describe(view->auth(), call);
            if (!info.ok()) return host_.Fail(stream, info.status());
            host_.Respond(stream, {revision(), *std::move(info)});
          });
}

}  // namespace distdb::service
