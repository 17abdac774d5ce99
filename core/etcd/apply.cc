#include "core/etcd/apply.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/fields.h"
#include "core/base/knob.h"
#include "core/client/command.h"
#include "core/etcd/read.h"
#include "core/etcd/refusals.h"
#include "core/protocol/entry_format.h"
#include "core/store/glob.h"
#include "core/store/history.h"
#include "core/store/leases.h"

namespace distdb::etcd {
namespace {

constexpr int64_t kMsPerSecond = 1'000;

// A member that lies may write any request. These bounds lie above all that others write.
constexpr int64_t kMsMax = int64_t{1} << 50;
constexpr Revision kRevisionMax = Revision{1} << 62;
constexpr int kLevelsMax = 100;  // Of transactions in transactions.

// Of a branch's operations, since their count may be false.
constexpr uint32_t kReservedMax = 128;

// Added to each TTL while a restore runs, since no client can renew a lease then.
constexpr int64_t kPausedSeconds = 1'000'000'000;

// In place of a request's index: an account follows, or only its name, and then the request.
constexpr uint8_t kAccountTag = 0xfe;
constexpr uint8_t kAccountNameTag = 0xff;

// No backup holds such a lease, or such a key.
bool IsVoid(const LeaseGrant& grant) { return grant.id == 0; }
bool IsTooLarge(absl::string_view key, absl::string_view value) {
  return key.size() > kKeyBytesMax || value.size() > kValueBytesCeiling;
}
Refusal TooLarge() {
  return {kInvalidArgument, "etcdserver: request is too large"};
}

// Carries out one request. Looks at all that it needs before it changes anything.
class Applier {
 public:
  Applier(const Version& version, const WriteRules& rules, Store* store,
          Slicer* slicer, TxnWriter* writer)
      : version_(version),
        rules_(rules),
        store_(*store),
        slicer_(*slicer),
        writer_(*writer) {}

  using Outcome = decltype(Answer::is);

  // `request` is a variant of requests.
  Sliced<Outcome> Run(const auto& request) {
    return std::visit(
        [this](const auto& is) -> Sliced<Outcome> { return (*this)(is); },
        request);
  }

  Sliced<Outcome> operator()(const Txn& txn) {
    // Which branches are taken is known before the first write.
    Branches branches;
    co_await Choose(txn, store_, slicer_, branches);
    for (const Operation* const operation : branches.operations) {
      if (const std::optional<Refusal> refusal = Check(*operation))
        co_return *refusal;
    }
    TxnAnswer answer = co_await writer_.Do(txn, branches);
    co_return std::move(answer);
  }
  Outcome operator()(const Put& put) {
    if (const std::optional<Refusal> refusal = Check(put)) return *refusal;
    return writer_.Do(put);
  }
  Sliced<Outcome> operator()(const DeleteRange& range) {
    DeleteAnswer answer = co_await writer_.Do(range);
    co_return std::move(answer);
  }

  Outcome operator()(const Compact& compact) {
    KeyHistory& history = *store_.history();
    if (compact.revision > static_cast<int64_t>(history.now())) {
      return IsInFuture();
    }
    if (compact.revision <= static_cast<int64_t>(history.compacted())) {
      return IsCompacted();
    }
    history.Compact(static_cast<Revision>(compact.revision));
    return Answer::Done();
  }

  Outcome operator()(const Trim& trim) {
    KeyHistory& history = *store_.history();
    if (trim.revision > history.now()) {
      history.SkipRevision();
    } else if (trim.revision > history.compacted()) {
      history.Compact(trim.revision);
    }
    return Answer::Done();
  }

  Outcome operator()(const LeaseGrant& grant) {
    if (IsVoid(grant)) return NoSuchLease();
    if (store_.leases()->Find(grant.id) != nullptr) return LeaseExists();
    Renew(grant.id, store_.is_restoring()
                        ? std::min(grant.ttl, kMsMax) + kPausedSeconds
                        : grant.ttl);
    if (rules_.own != nullptr)
      store_.leases()->SetOwner(grant.id, rules_.own->first);
    return LeaseAnswer{grant.id, grant.ttl};
  }
  Sliced<Outcome> operator()(const LeaseRevoke& revoke) {
    if (store_.leases()->Find(revoke.id) == nullptr) co_return NoSuchLease();
    if (!MayUse(revoke.id)) co_return IsDenied();
    co_await End(revoke.id);
    co_return Answer::Done();
  }
  Outcome operator()(const LeaseKeepAlive& alive) {
    const Lease* const lease = store_.leases()->Find(alive.id);
    // It ends with the next write that ends any.
    if (lease == nullptr ||
        (!rules_.expires_by_votes && lease->ends_at <= store_.time())) {
      return LeaseAnswer{alive.id, 0};
    }
    if (!MayUse(alive.id)) return IsDenied();
    if (rules_.own != nullptr && lease->owner == Lease::kUnclaimed)
      store_.leases()->SetOwner(alive.id, rules_.own->first);
    Renew(alive.id, lease->ttl);
    return LeaseAnswer{alive.id, lease->ttl};
  }
  Sliced<Outcome> operator()(const EndLeases&) {
    Leases& leases = *store_.leases();
    for (int i = 0; i < Lowered(Knob::kExpiredLeases, Store::kExpiredMax) &&
                    leases.next_end() <= store_.time();
         ++i) {
      store_.BeginWrite();
      if (store_.trace() != nullptr) store_.trace()->NoteExpiry();
      co_await End(leases.NextToEnd());
    }
    co_return Answer::Done();
  }
  Outcome operator()(const ExtendLeases& extend) {
    store_.leases()->Extend(store_.time() +
                            std::clamp(extend.ms, -kMsMax, kMsMax));
    return Answer::Done();
  }
  Outcome operator()(const Begin&) { return Answer::Done(); }

  Outcome operator()(const BeginAtOne&) { return Answer::Done(); }
  Outcome operator()(const Retain& request) {
    HistoryRetention next = store_.history()->retention();
    if (request.is_default && !next.follows_memory) return Answer::Done();
    if (request.bytes > RetentionCeiling(rules_.own == nullptr
                                             ? nullptr
                                             : &rules_.own->second)) {
      return Refusal{
          kInvalidArgument,
          "with grants, the MVCC history is limited to 512 MiB or this node's "
          "quota, whichever is larger; raise the quota first"};
    }
    if (request.bytes.has_value()) {
      next.follows_memory = request.is_default || request.bytes == 0u;
      if (request.bytes == 0u) {
        // This leaves room until a node proposes its default.
        next.bytes =
            std::max(KeyHistory::kBytesWanted,
                     std::min(next.bytes, 2 * store_.history()->bytes()));
      } else {
        next.bytes = std::max({*request.bytes, HistoryRetention::kBytesMin,
                               request.is_default ? next.bytes : 0});
      }
    }
    next.seconds = std::max(request.seconds.value_or(next.seconds),
                            HistoryRetention::kSecondsMin);
    store_.history()->SetRetention(next);
    return Answer::Done();
  }

  Sliced<Outcome> operator()(const Restricted& request) {
    for (const int64_t id : request.leases) {
      const Lease* const lease = store_.leases()->Find(id);
      if (lease == nullptr) continue;
      for (const std::string& key : lease->keys) {
        const auto matches = [&](const std::string& pattern) {
          return MatchesGlob(pattern, key);
        };
        if (std::none_of(request.patterns.begin(), request.patterns.end(),
                         matches))
          return Outcome(IsDenied());
      }
    }
    return Run(request.is);
  }

  Outcome operator()(const ChangeAuth& request) {
    for (const AuthChange& change : request.changes) {
      const absl::Status status =
          store_.MutableAuth().Apply(change, request.overwrites);
      if (!status.ok()) return RefusalOf(status);
    }
    return Answer::Done();
  }

  Outcome operator()(const Restore& restore) { return Load(restore, {}); }
  Outcome operator()(const Import& import) {
    if (import.mod_revisions.size() != import.restore.keys.size())
      return NoSuchKey();
    Outcome outcome = Load(import.restore, import.mod_revisions);
    if (std::holds_alternative<Answer::Done>(outcome))
      store_.GoOnFrom(store_.history()->now() + 1);
    return outcome;
  }

  Sliced<Outcome> operator()(const RestoreStep& step) {
    const RestoreState& state = store_.restore_state();
    const bool is_own = step.id != 0 && step.id == state.id;
    switch (step.kind) {
      case RestoreStep::Kind::kBegin:
        if (step.id == 0) return Outcome(NoRestore());
        if (is_own) return Outcome(Answer::Done());
        return BeginRestore(step);
      case RestoreStep::Kind::kAbandon:
        if (!state.is_running) return Outcome(NoRestore());
        return AbandonRestore();
      case RestoreStep::Kind::kContinue:
        if (!is_own || !state.is_running) return Outcome(IsSuperseded());
        return Outcome(Answer::Done());
      case RestoreStep::Kind::kFinish:
        if (!is_own) return Outcome(IsSuperseded());
        return state.is_running ? FinishRestore(step) : Answer::Done();
    }
    return Outcome(NoRestore());
  }

 private:
  Sliced<Outcome> BeginRestore(const RestoreStep& step) {
    if (!store_.is_restoring() && store_.CountKeys().all > 0)
      co_return IsNotEmpty();
    co_await DropRestored();
    if (step.clears_users && !store_.auth().empty() &&
        !store_.auth().is_enabled())
      store_.MutableAuth().Clear();
    store_.SetRestoreState({.id = step.id,
                            .is_running = true,
                            .had_users = !store_.auth().empty()},
                           version_);
    co_return Answer::Done();
  }

  Sliced<Outcome> AbandonRestore() {
    co_await DropRestored();
    store_.SetRestoreState({}, version_);
    co_return Answer::Done();
  }

  Sliced<> DropRestored() {
    if (store_.history() == nullptr) co_return;
    while (!store_.leases()->all().empty()) {
      const int64_t id = store_.leases()->all().begin()->first;
      co_await End(id);
    }
    if (store_.is_restoring() && !store_.restore_state().had_users)
      store_.MutableAuth().Clear();
    // Or a client could read what is removed at an earlier revision.
    if (store_.is_restoring()) store_.GoOnFrom(store_.history()->now() + 1);
  }

  Outcome FinishRestore(const RestoreStep& step) {
    Outcome changed = (*this)(ChangeAuth{step.last_changes, true});
    if (!std::holds_alternative<Answer::Done>(changed)) return changed;
    store_.SetRestoreState({.id = step.id}, version_);
    KeyHistory* const history = store_.history();
    if (history == nullptr) return changed;
    for (const auto& [id, lease] : store_.leases()->all())
      Renew(id, std::max(lease.ttl, kPausedSeconds + 1) - kPausedSeconds);
    // Earlier revisions have only a part of the data.
    if (history->compacted() < history->now()) history->Compact(history->now());
    return changed;
  }

  // Whether the grant that owns the key's lease could attach the key itself.
  bool IsOfSameGrant(const Restore::Key& key) const {
    if (!rules_.has_format4) return false;
    const auto owner =
        rules_.grants->find(store_.leases()->Find(key.lease)->owner);
    return owner != rules_.grants->end() && owner->second.Covers(key.key);
  }

  // `modified` is empty, or has the mod_revision of each key.
  Outcome Load(const Restore& restore, const std::vector<Revision>& modified) {
    if (restore.revision > kRevisionMax) return IsInFuture();
    if (std::any_of(restore.leases.begin(), restore.leases.end(), IsVoid)) {
      return NoSuchLease();
    }
    std::set<int64_t> granted;
    for (const LeaseGrant& grant : restore.leases) granted.insert(grant.id);
    const auto is_granted = [&](int64_t id) {
      return id == 0 || store_.leases()->Find(id) != nullptr ||
             granted.contains(id);
    };
    for (const Restore::Key& each : restore.keys) {
      if (IsTooLarge(each.key, each.bytes())) return TooLarge();
      if (!is_granted(each.lease)) return NoSuchLease();
      if (!MayUse(each.lease) && !IsOfSameGrant(each)) return IsDenied();
    }
    // Before entry format 4, this stands in for Trim.
    if (restore.keys.empty() && restore.revision == store_.history()->now() + 1)
      store_.history()->SkipRevision();
    store_.GoOnFrom(restore.revision);
    for (const LeaseGrant& grant : restore.leases) {
      if (std::holds_alternative<LeaseAnswer>((*this)(grant)) &&
          rules_.own != nullptr && rules_.has_format4)
        store_.leases()->SetOwner(grant.id, Lease::kUnclaimed);
    }
    for (size_t i = 0; i < restore.keys.size(); ++i) {
      const Restore::Key& each = restore.keys[i];
      const Lineage was{.create_revision = each.create_revision,
                        .mod_revision = modified.empty() ? 0 : modified[i],
                        .version = each.version};
      rules_.Put(store_, each.key, version_, each.bytes(), each.in_place.data(),
                 kNoExpiry, each.lease, &was);
    }
    return Answer::Done();
  }

  // When a lease ends that lives for so many seconds from now.
  int64_t EndOf(int64_t ttl) const {
    constexpr int64_t kMax = kMsMax / kMsPerSecond;
    return rules_.EntryTime(store_) +
           std::clamp(ttl, -kMax, kMax) * kMsPerSecond;
  }

  void Renew(int64_t id, int64_t ttl) {
    store_.leases()->Grant(id, ttl, EndOf(ttl));
    if (rules_.expires_by_votes)
      store_.leases()->SetRenewal(id, version_.timestamp.value());
    if (rules_.changed_leases != nullptr) rules_.changed_leases->push_back(id);
  }

  // Whether the origin may renew or revoke the lease, or attach a key to it. Owning it is not
  // enough: a grant that was narrowed could delete keys that it no longer covers.
  bool MayUse(int64_t id) const {
    const Lease* const lease =
        rules_.own == nullptr ? nullptr : store_.leases()->Find(id);
    if (lease == nullptr) return true;
    if (lease->owner != rules_.own->first &&
        rules_.grants->contains(lease->owner))
      return false;
    const Grant& grant = rules_.own->second;
    const std::set<std::string>& keys = lease->keys;
    return keys.empty() || grant.CoversBetween(*keys.begin(), *keys.rbegin()) ||
           std::all_of(keys.begin(), keys.end(), [&](const std::string& key) {
             return grant.Covers(key);
           });
  }

  Sliced<> End(int64_t id) {
    if (rules_.changed_leases != nullptr) rules_.changed_leases->push_back(id);
    return RemoveLease(id, version_, store_, slicer_);
  }

  std::optional<Refusal> Check(const Operation& operation) const {
    if (const auto* const range = std::get_if<Range>(&operation.is))
      return CheckRevision(range->revision, store_);
    const auto* const put = std::get_if<Put>(&operation.is);
    return put == nullptr ? std::nullopt : Check(*put);
  }
  std::optional<Refusal> Check(const Put& put) const {
    if (IsTooLarge(put.key, put.bytes())) return TooLarge();
    if ((put.ignore_value || put.ignore_lease) &&
        store_.entries().Find(put.key) == nullptr) {
      return NoSuchKey();
    }
    if (put.lease != 0 && store_.leases()->Find(put.lease) == nullptr) {
      return NoSuchLease();
    }
    if (!MayUse(put.lease)) return IsDenied();
    return std::nullopt;
  }

  const Version version_;
  const WriteRules& rules_;
  Store& store_;
  Slicer& slicer_;
  TxnWriter& writer_;
};

// Names a request that was not refused. The store and RemoveLease trace what they change.
struct Tracer {
  void operator()(const Txn&) { trace.NoteOperation("txn"); }
  void operator()(const Put&) { trace.NoteOperation("put"); }
  void operator()(const DeleteRange&) { trace.NoteOperation("delete"); }
  void operator()(const Restricted& request) { std::visit(*this, request.is); }
  void operator()(const LeaseRevoke&) { trace.NoteOperation("lease_revoke"); }
  void operator()(const LeaseGrant& grant) {
    trace.NoteLease(grant.id);
    Note("lease_grant");
  }
  void operator()(const Compact&) { Note("compact"); }
  void operator()(const Trim&) { Note("compact"); }
  void operator()(const Retain& request) {
    if (!request.is_default) Note("retention");
  }
  void operator()(const ChangeAuth&) { Note("auth"); }
  void operator()(const Restore&) { Note("restore"); }
  void operator()(const Import&) { Note("restore"); }
  void operator()(const RestoreStep&) { Note("restore"); }
  void operator()(const LeaseKeepAlive&) {}
  void operator()(const EndLeases&) {}
  void operator()(const ExtendLeases&) {}
  void operator()(const Begin&) {}
  void operator()(const BeginAtOne&) {}

  void Note(absl::string_view operation) {
    trace.NoteOperation(operation);
    trace.NoteEffect();
  }

  WriteTrace& trace;
};

template <typename T>
std::string Write(const T& value) {
  std::string bytes;
  FieldWriter{&bytes}(value);
  return bytes;
}

// As `reader(is)`, but with a bound on the levels: each one takes room on the stack.
template <typename Variant>
void ReadLevels(FieldReader& reader, Variant& is, int levels) {
  static const size_t txn_index = Variant(Txn()).index();
  uint8_t index = 0;
  FieldReader ahead = reader;
  ahead(index);
  if (index != txn_index) return reader(is);
  if (levels == 0) return reader.Fail();
  Txn& txn = is.template emplace<Txn>();
  reader(index, txn.compares);
  for (std::vector<Operation>* const branch : {&txn.success, &txn.failure}) {
    uint32_t count = 0;
    reader(count);
    branch->reserve(std::min(count, kReservedMax));
    for (; count > 0 && reader.ok(); --count) {
      ReadLevels(reader, branch->emplace_back().is, levels - 1);
    }
  }
}

}  // namespace

std::string Encode(const Request& request) { return Write(request); }
distdb::Operation AsOperation(const Request& request,
                              const std::optional<Account>& account) {
  distdb::Operation operation{.kind = OperationKind::kEtcd};
  // Otherwise the few bytes after a long value would make the string grow again.
  if (const auto* put = std::get_if<Put>(&request))
    operation.value.reserve(put->key.size() + put->value.size() + 32);
  FieldWriter writer(&operation.value);
  if (account.has_value()) {
    if (account->password == 0 && !account->only_if_enabled) {
      writer(kAccountNameTag, account->name);
    } else {
      writer(kAccountTag, *account);
    }
  }
  writer(request);
  return operation;
}
std::string Encode(const Answer& answer) { return Write(answer); }
// Takes the account off the front, if there is one.
static bool TakeAccount(absl::string_view& bytes,
                        std::optional<Account>* account) {
  if (!HasAccount(bytes)) return true;
  FieldReader head(bytes.substr(1));
  Account read;
  if (static_cast<uint8_t>(bytes[0]) == kAccountTag) {
    head(read);
  } else {
    head(read.name);
  }
  if (!head.ok()) return false;
  if (account != nullptr) *account = std::move(read);
  bytes.remove_prefix(1 + head.offset());
  return true;
}

static bool DecodeRequest(absl::string_view bytes, Request& request,
                          std::optional<Account>* account, bool is_in_place) {
  if (!TakeAccount(bytes, account)) return false;
  FieldReader reader(bytes);
  if (is_in_place) reader.LeaveInPlace();
  auto& restricted = request.emplace<Restricted>();
  if (!bytes.empty() && static_cast<uint8_t>(bytes[0]) == request.index()) {
    uint8_t index = 0;
    reader(index, restricted.leases, restricted.patterns);
    ReadLevels(reader, restricted.is, kLevelsMax);
  } else {
    ReadLevels(reader, request, kLevelsMax);
  }
  return reader.ok() && reader.remaining() == 0;
}
bool Decode(absl::string_view bytes, Request& request,
            std::optional<Account>* account) {
  return DecodeRequest(bytes, request, account, /*is_in_place=*/false);
}
bool DecodeInPlace(absl::string_view bytes, Request& request,
                   std::optional<Account>* account) {
  return DecodeRequest(bytes, request, account, /*is_in_place=*/true);
}
bool Decode(absl::string_view bytes, Answer& answer) {
  return ReadAll(bytes, answer);
}

namespace {

size_t BytesOf(const Put& put) { return put.key.size() + put.bytes().size(); }
template <typename Other>
size_t BytesOf(const Other&) {
  return 0;
}
size_t BytesOf(const Restore& restore) {
  size_t bytes = 0;
  for (const Restore::Key& each : restore.keys) {
    bytes += each.key.size() + each.bytes().size();
  }
  return bytes;
}
size_t BytesOf(const Import& import) { return BytesOf(import.restore); }
size_t BytesOf(const Txn& txn) {
  size_t bytes = 0;
  for (const std::vector<Operation>* branch : {&txn.success, &txn.failure}) {
    for (const Operation& operation : *branch) {
      bytes +=
          std::visit([](const auto& is) { return BytesOf(is); }, operation.is);
    }
  }
  return bytes;
}

size_t BytesOf(const Restricted& request) {
  return std::visit([](const auto& is) { return BytesOf(is); }, request.is);
}

}  // namespace

bool HasAccount(absl::string_view bytes) {
  const uint8_t tag = bytes.empty() ? 0 : static_cast<uint8_t>(bytes[0]);
  return tag == kAccountTag || tag == kAccountNameTag;
}

bool IsRestoreStep(absl::string_view bytes) {
  static const size_t index = Request(RestoreStep()).index();
  return !bytes.empty() && static_cast<uint8_t>(bytes[0]) == index;
}

bool StartsLeases(absl::string_view bytes) {
  static const size_t kinds[] = {
      Request(LeaseGrant()).index(), Request(LeaseKeepAlive()).index(),
      Request(Restore()).index(), Request(Import()).index(),
      Request(RestoreStep()).index()};
  return TakeAccount(bytes, nullptr) && !bytes.empty() &&
         std::ranges::count(kinds, static_cast<uint8_t>(bytes[0])) > 0;
}

const Txn* TxnOf(const Request& request) {
  const auto* const restricted = std::get_if<Restricted>(&request);
  return restricted != nullptr ? std::get_if<Txn>(&restricted->is)
                               : std::get_if<Txn>(&request);
}

uint32_t FormatOf(const Request& request) {
  if (std::holds_alternative<Trim>(request) ||
      std::holds_alternative<RestoreStep>(request))
    return kEntryFormat4;
  const bool is_new = std::holds_alternative<BeginAtOne>(request) ||
                      std::holds_alternative<Restricted>(request) ||
                      std::holds_alternative<Retain>(request) ||
                      std::holds_alternative<ChangeAuth>(request) ||
                      std::holds_alternative<Import>(request);
  return is_new ? kEntryFormat2 : kFirstEntryFormat;
}

uint64_t RetentionCeiling(const Grant* grant) {
  constexpr uint64_t kCeiling = HistoryRetention::kBytesCeiling;
  return grant == nullptr ? kCeiling
                          : std::clamp<uint64_t>(
                                grant->quota, KeyHistory::kBytesMax, kCeiling);
}

size_t BytesAdded(const Request& request) {
  return std::visit([](const auto& is) { return BytesOf(is); }, request);
}

Sliced<> RemoveLease(int64_t id, const Version& version, Store& store,
                     Slicer& slicer) {
  const std::set<std::string>& keys = store.leases()->Find(id)->keys;
  if (store.trace() != nullptr) {
    store.trace()->NoteLease(id);
    store.trace()->NoteEffect();
  }
  std::string key;
  for (auto next = keys.begin(); next != keys.end();
       next = keys.upper_bound(key)) {
    key = *next;
    co_await slicer.Pause();
    slicer.Spend(Slicer::kKeyBytes + key.size());
    store.Remove(key, version);
  }
  store.RemoveLease(id, version);
}

Answer Apply(const Request& request, const Version& version, Store& store,
             AnswerKeys keys, const WriteRules& rules) {
  Slicer slicer;
  return slicer.Finish(Apply(request, version, store, keys, rules, slicer));
}

Sliced<Answer> Apply(const Request& request, const Version& version,
                     Store& store, AnswerKeys keys, const WriteRules& rules,
                     Slicer& slicer) {
  // A history costs a cluster that has only Redis clients.
  const auto* const step = std::get_if<RestoreStep>(&request);
  if (step == nullptr || !step->last_changes.empty()) {
    store.BeginHistory(version.timestamp.value(),
                       std::holds_alternative<BeginAtOne>(request));
  }
  TxnWriter writer(version, keys, rules, &store, &slicer);
  Applier applier(version, rules, &store, &slicer, &writer);
  Answer answer;
  answer.is = co_await applier.Run(request);
  // A change of users that is refused may have taken effect in part.
  const bool has_effect = !std::holds_alternative<Refusal>(answer.is) ||
                          (std::holds_alternative<ChangeAuth>(request) &&
                           std::get<ChangeAuth>(request).changes.size() > 1);
  if (store.trace() != nullptr && has_effect)
    std::visit(Tracer{*store.trace()}, request);
  writer.Complete(answer);
  if (store.history() != nullptr) answer.revision = store.history()->now();
  co_return std::move(answer);
}

}  // namespace distdb::etcd
