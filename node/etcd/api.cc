#include "node/etcd/api.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/etcd/apply.h"
#include "core/etcd/read.h"
#include "core/store/entry.h"
#include "core/store/history.h"
#include "core/store/leases.h"
#include "core/transaction.h"
#include "node/etcd/messages.h"
#include "node/etcd/rights.h"

namespace distdb {
namespace {

namespace pb = etcdserverpb;

constexpr int64_t kMsPerSecond = 1'000;
// As etcd has it: one and a half of its election time-outs, and what its clients can add to a
// time.
constexpr int64_t kLeaseSecondsMin = 2;
constexpr int64_t kLeaseSecondsMax = 9'000'000'000;

template <typename Type>
std::unique_ptr<EtcdApi::Proto> New() {
  return std::make_unique<Type>();
}

template <typename Type>
const Type& As(const EtcdApi::Proto& message) {
  return static_cast<const Type&>(message);
}

Transaction Ordered(const etcd::Request& request) {
  return {.guards = {}, .operations = {etcd::AsOperation(request)}};
}

// A transaction with compares alone has not asked for stale data.
bool IsSerializable(const pb::TxnRequest& txn) {
  for (const auto* branch : {&txn.success(), &txn.failure()}) {
    for (const pb::RequestOp& operation : *branch) {
      if (!operation.request_range().serializable()) return false;
    }
  }
  return txn.success_size() + txn.failure_size() > 0;
}

// Where the node's own words name an option of `distdb`.
absl::Status InEtcdsWords(const absl::Status& status) {
  return {status.code(),
          absl::StrReplaceAll(status.message(), {{"--stale",
                                                  "--consistency=s, or in JSON "
                                                  "\"serializable\": true"}})};
}

// FNV-1a: whoever compares two members needs no more.
class Hash {
 public:
  void Add(absl::string_view text) {
    AddNumber(text.size());
    for (const char c : text) AddByte(static_cast<uint8_t>(c));
  }
  void AddNumber(uint64_t number) {
    for (int i = 0; i < 8; ++i) AddByte(static_cast<uint8_t>(number >> 8 * i));
  }
  uint32_t value() const { return hash_; }

 private:
  void AddByte(uint8_t byte) { hash_ = (hash_ ^ byte) * 16777619U; }

  uint32_t hash_ = 2166136261U;
};

constexpr absl::string_view kNoMember = "etcdserver: member not found";

// Null: it is none.
const EtcdStatus::Member* MemberOf(const EtcdStatus& status, uint64_t id) {
  for (const EtcdStatus::Member& member : status.members) {
    if (member.id == id) return &member;
  }
  return nullptr;
}

template <typename Response>
void AddMembers(const EtcdStatus& status, Response& response) {
  for (const EtcdStatus::Member& member : status.members) {
    pb::Member& one = *response.add_members();
    one.set_id(member.id);
    // Clients know by the empty name that it has not started.
    if (!member.is_expected) one.set_name(absl::StrCat("node ", member.id));
    one.set_islearner(member.is_learner);
    if (IsPlainUrl(member.url)) one.add_clienturls(member.url);
  }
}

}  // namespace

const EtcdApi::Method* EtcdApi::Find(absl::string_view name) {
  static constexpr Method kMethods[] = {
      {"/etcdserverpb.KV/Range", "kv/range", New<pb::RangeRequest>,
       &EtcdApi::Range},
      {"/etcdserverpb.KV/Put", "kv/put", New<pb::PutRequest>, &EtcdApi::Put},
      {"/etcdserverpb.KV/DeleteRange", "kv/deleterange",
       New<pb::DeleteRangeRequest>, &EtcdApi::DeleteRange},
      {"/etcdserverpb.KV/Txn", "kv/txn", New<pb::TxnRequest>, &EtcdApi::Txn},
      {"/etcdserverpb.KV/Compact", "kv/compaction", New<pb::CompactionRequest>,
       &EtcdApi::Compact},
      {"/etcdserverpb.Lease/LeaseGrant", "lease/grant",
       New<pb::LeaseGrantRequest>, &EtcdApi::LeaseGrant},
      {"/etcdserverpb.Lease/LeaseRevoke", "lease/revoke",
       New<pb::LeaseRevokeRequest>, &EtcdApi::LeaseRevoke},
      {"/etcdserverpb.Lease/LeaseKeepAlive", "lease/keepalive",
       New<pb::LeaseKeepAliveRequest>, &EtcdApi::LeaseKeepAlive, true},
      {"/etcdserverpb.Lease/LeaseTimeToLive", "lease/timetolive",
       New<pb::LeaseTimeToLiveRequest>, &EtcdApi::LeaseTimeToLive},
      {"/etcdserverpb.Lease/LeaseLeases", "lease/leases",
       New<pb::LeaseLeasesRequest>, &EtcdApi::LeaseLeases},
      {"/etcdserverpb.Maintenance/Alarm", "maintenance/alarm",
       New<pb::AlarmRequest>, &EtcdApi::Alarm},
      {"/etcdserverpb.Maintenance/Status", "maintenance/status",
       New<pb::StatusRequest>, &EtcdApi::Status},
      {"/etcdserverpb.Maintenance/Defragment", "maintenance/defragment",
       New<pb::DefragmentRequest>, &EtcdApi::Defragment},
      {"/etcdserverpb.Maintenance/HashKV", "maintenance/hash",
       New<pb::HashKVRequest>, &EtcdApi::HashKV},
      {"/etcdserverpb.Cluster/MemberList", "cluster/member/list",
       New<pb::MemberListRequest>, &EtcdApi::MemberList},
      {"/etcdserverpb.Cluster/MemberAdd", "cluster/member/add",
       New<pb::MemberAddRequest>, &EtcdApi::MemberAdd},
      {"/etcdserverpb.Cluster/MemberRemove", "cluster/member/remove",
       New<pb::MemberRemoveRequest>, &EtcdApi::MemberRemove},
      {"/etcdserverpb.Cluster/MemberPromote", "cluster/member/promote",
       New<pb::MemberPromoteRequest>, &EtcdApi::MemberPromote},
      {"/etcdserverpb.Maintenance/MoveLeader",
       "maintenance/transfer-leadership", New<pb::MoveLeaderRequest>,
       &EtcdApi::MoveLeader},
  };
  for (const Method& method : kMethods) {
    if (method.path == name || method.name == name) return &method;
  }
  // What etcd's gateway calls these, too.
  if (name == "maintenance/hashkv") return Find("maintenance/hash");
  constexpr absl::string_view kOfKv = "kv/lease/";
  if (name.substr(0, kOfKv.size()) == kOfKv) return Find(name.substr(3));
  return nullptr;
}

pb::ResponseHeader EtcdApi::Header(Revision revision) const {
  pb::ResponseHeader header;
  header.set_cluster_id(options_.cluster);
  header.set_member_id(options_.member);
  header.set_revision(static_cast<int64_t>(revision));
  header.set_raft_term(options_.term());
  return header;
}

pb::ResponseHeader EtcdApi::Header() const {
  const KeyHistory* const history = store_->history();
  return Header(history == nullptr ? 0 : history->now());
}

void EtcdApi::Refuse(uint64_t id, absl::Status status) {
  options_.answer(id, std::move(status));
}

void EtcdApi::Execute(uint64_t id, Command command, Then then) {
  calls_[id] = std::move(then);
  options_.execute(id, std::move(command));
}

bool IsPlainUrl(absl::string_view url) {
  return !url.empty() && std::all_of(url.begin(), url.end(), [](char letter) {
    return letter > ' ' && letter <= '~' && letter != '"' && letter != '\\';
  });
}

bool EtcdApi::OnReply(Reply& reply) {
  const auto found = calls_.find(reply.request.value());
  if (found == calls_.end()) return false;
  const Then then = std::move(found->second);
  calls_.erase(found);
  ProtoOr answer = reply.status.ok() ? then(reply) : InEtcdsWords(reply.status);
  // `then` may have made it wait for more.
  if (!waiting_.empty() && waiting_.back() == reply.request.value())
    calls_[waiting_.back()] = then;
  if (!calls_.contains(reply.request.value())) {
    options_.answer(reply.request.value(), std::move(answer));
  }
  return true;
}

template <typename Response>
void EtcdApi::Write(uint64_t id, etcd::Request request,
                    std::function<void(etcd::Answer&, Response&)> then) {
  Transaction transaction = Ordered(request);
  if (transaction.operations[0].value.size() > options_.request_bytes_max) {
    return Refuse(
        id, absl::InvalidArgumentError("etcdserver: request is too large"));
  }
  Execute(id, std::move(transaction),
          [this, then = std::move(then)](Reply& reply) -> ProtoOr {
            etcd::Answer answer;
            if (reply.results.size() != 1 ||
                !etcd::Decode(reply.results[0].bytes, answer)) {
              return absl::InternalError("an answer that makes no sense");
            }
            if (const auto* refusal = std::get_if<etcd::Refusal>(&answer.is)) {
              return ToStatus(*refusal);
            }
            auto response = std::make_unique<Response>();
            *response->mutable_header() = Header(answer.revision);
            if (then != nullptr) then(answer, *response);
            return response;
          });
}

bool EtcdApi::WaitsForRoom(uint64_t id, size_t bytes) {
  constexpr size_t kSmallBytes = 32 * 1024;
  if (bytes <= kSmallBytes || id == admitted_ ||
      (waiting_.empty() && options_.has_room()))
    return false;
  waiting_.push_back(id);
  return true;
}

void EtcdApi::ServeWaitingReads() {
  while (!waiting_.empty() && options_.has_room()) {
    admitted_ = waiting_.front();
    waiting_.pop_front();
    Reply again;
    again.request = RequestId(*admitted_);
    OnReply(again);
  }
}

void EtcdApi::Continue(uint64_t id, std::function<void()> next) {
  calls_[id] = nullptr;
  options_.post([this, id, next = std::move(next)] {
    if (calls_.erase(id) > 0) next();
  });
}

template <typename Response>
void EtcdApi::WriteAs(const User* user, uint64_t id, etcd::Request request,
                      std::function<void(etcd::Answer&, Response&)> then) {
  const bool writes_all =
      user == nullptr ||
      ((user->rights & kRightToWrite) != 0 && user->keys.empty());
  if (writes_all || LeasesOf(request).empty())
    return Write(id, std::move(request), std::move(then));
  auto checked = [this, id, user = *user, request = std::move(request),
                  then = std::move(then)] {
    if (MayWriteKeysOf(user, LeasesOf(request), *store_))
      return Write(id, request, then);
    Refuse(id, absl::PermissionDeniedError("etcdserver: permission denied"));
  };
  Execute(id, Get(), [this, id, checked = std::move(checked)](Reply&) {
    Continue(id, checked);
    return ProtoOr();
  });
}

template <typename Response>
void EtcdApi::Read(uint64_t id, bool stale,
                   std::function<absl::Status(Response&)> then) {
  Command command = Get{.key = "", .at_least = {}, .stale = stale};
  if (store_->history() == nullptr) {
    command = Ordered(etcd::Request(etcd::Begin()));
  }
  Execute(id, std::move(command),
          [this, then = std::move(then)](Reply&) -> ProtoOr {
            auto response = std::make_unique<Response>();
            *response->mutable_header() = Header();
            absl::Status status = then(*response);
            if (!status.ok()) return status;
            return response;
          });
}

void EtcdApi::Range(uint64_t id, const Proto& request, const User* user) {
  const auto& from = As<pb::RangeRequest>(request);
  absl::StatusOr<etcd::Range> range = ReadRequest(from, user);
  if (!range.ok()) return Refuse(id, range.status());
  Read<pb::RangeResponse>(
      id, from.serializable(),
      [this, id, range = *std::move(range)](pb::RangeResponse& response) {
        const std::optional<etcd::Refusal> refusal =
            etcd::CheckRevision(range.revision, *store_);
        if (refusal.has_value()) return ToStatus(*refusal);
        const etcd::Found found = etcd::Read(range, *store_);
        size_t bytes = 0;
        for (const etcd::KeyValueView& kv : found.kvs) {
          bytes += kv.key.size() + (range.keys_only ? 0 : kv.value.size());
        }
        if (WaitsForRoom(id, bytes)) return absl::OkStatus();
        response.set_count(found.count);
        response.set_more(found.more);
        response.mutable_kvs()->Reserve(static_cast<int>(found.kvs.size()));
        for (const etcd::KeyValueView& kv : found.kvs) {
          WriteTo(kv, range.keys_only, *response.add_kvs());
        }
        return absl::OkStatus();
      });
}

void EtcdApi::Put(uint64_t id, const Proto& request, const User* user) {
  absl::StatusOr<etcd::Put> put =
      ReadRequest(As<pb::PutRequest>(request), user);
  if (!put.ok()) return Refuse(id, put.status());
  WriteAs<pb::PutResponse>(user, id, *std::move(put),
                           [](etcd::Answer& answer, pb::PutResponse& response) {
                             WriteTo(std::get<etcd::PutAnswer>(answer.is),
                                     response);
                           });
}

void EtcdApi::DeleteRange(uint64_t id, const Proto& request, const User* user) {
  absl::StatusOr<etcd::DeleteRange> range =
      ReadRequest(As<pb::DeleteRangeRequest>(request), user);
  if (!range.ok()) return Refuse(id, range.status());
  Write<pb::DeleteRangeResponse>(
      id, *std::move(range),
      [](etcd::Answer& answer, pb::DeleteRangeResponse& response) {
        WriteTo(std::get<etcd::DeleteAnswer>(answer.is), response);
      });
}

void EtcdApi::Txn(uint64_t id, const Proto& request, const User* user) {
  absl::StatusOr<etcd::Txn> txn =
      ReadRequest(As<pb::TxnRequest>(request), user);
  if (!txn.ok()) return Refuse(id, txn.status());
  if (etcd::IsReadOnly(*txn)) {
    return Read<pb::TxnResponse>(
        id, IsSerializable(As<pb::TxnRequest>(request)),
        [this, id, txn = *std::move(txn)](pb::TxnResponse& response) {
          auto answer = etcd::Query(txn, *store_);
          if (const auto* refusal = std::get_if<etcd::Refusal>(&answer))
            return ToStatus(*refusal);
          WriteTo(std::get<etcd::TxnAnswer>(answer), response);
          WaitsForRoom(id, response.ByteSizeLong());
          return absl::OkStatus();
        });
  }
  WriteAs<pb::TxnResponse>(user, id, *std::move(txn),
                           [](etcd::Answer& answer, pb::TxnResponse& response) {
                             WriteTo(std::get<etcd::TxnAnswer>(answer.is),
                                     response);
                           });
}

void EtcdApi::Compact(uint64_t id, const Proto& request, const User* user) {
  const absl::Status may = MayTouch(
      user, kRightToWrite, {std::string(1, '\0'), std::string(1, '\0')});
  if (!may.ok()) {
    return Refuse(id,
                  absl::PermissionDeniedError("etcdserver: permission denied"));
  }
  Write<pb::CompactionResponse>(
      id, etcd::Compact{As<pb::CompactionRequest>(request).revision()},
      nullptr);
}

void EtcdApi::LeaseGrant(uint64_t id, const Proto& request, const User*) {
  const auto& from = As<pb::LeaseGrantRequest>(request);
  if (from.ttl() > kLeaseSecondsMax) {
    return Refuse(id, absl::OutOfRangeError("etcdserver: too large lease TTL"));
  }
  int64_t lease = from.id();
  while (lease == 0) {
    std::uniform_int_distribution<int64_t> any(1);
    lease = any(random_);
  }
  Write<pb::LeaseGrantResponse>(
      id,
      etcd::LeaseGrant{.id = lease,
                       .ttl = std::max(from.ttl(), kLeaseSecondsMin)},
      [](etcd::Answer& answer, pb::LeaseGrantResponse& response) {
        const auto& granted = std::get<etcd::LeaseAnswer>(answer.is);
        response.set_id(granted.id);
        response.set_ttl(granted.ttl);
      });
}

void EtcdApi::LeaseRevoke(uint64_t id, const Proto& request, const User* user) {
  const int64_t lease = As<pb::LeaseRevokeRequest>(request).id();
  WriteAs<pb::LeaseRevokeResponse>(user, id, etcd::LeaseRevoke{lease}, nullptr);
}

void EtcdApi::LeaseKeepAlive(uint64_t id, const Proto& request, const User*) {
  KeepAlive(id, As<pb::LeaseKeepAliveRequest>(request).id());
}

void EtcdApi::KeepAlive(uint64_t id, int64_t lease) {
  Write<pb::LeaseKeepAliveResponse>(
      id, etcd::LeaseKeepAlive{lease},
      [this, id, lease](etcd::Answer& answer,
                        pb::LeaseKeepAliveResponse& response) {
        const auto& alive = std::get<etcd::LeaseAnswer>(answer.is);
        response.set_id(alive.id);
        response.set_ttl(alive.ttl);
        if (alive.ttl != 0 || store_->leases()->Find(lease) == nullptr) return;
        // It is over, and its leader is about to end it or to extend it. A client that heard 0
        // now would give up a lease that lives on.
        Continue(id, [this, id, lease] { KeepAlive(id, lease); });
      });
}

int64_t EtcdApi::SecondsLeft(int64_t ends_at) const {
  return std::max<int64_t>(ends_at - options_.backend->LogTime(), 0) /
         kMsPerSecond;
}

void EtcdApi::LeaseTimeToLive(uint64_t id, const Proto& request,
                              const User* user) {
  const auto& from = As<pb::LeaseTimeToLiveRequest>(request);
  Read<pb::LeaseTimeToLiveResponse>(
      id, /*stale=*/false,
      [this, lease = from.id(), keys = from.keys(),
       user = user == nullptr ? std::nullopt : std::optional<User>(*user)](
          pb::LeaseTimeToLiveResponse& response) {
        response.set_id(lease);
        const Lease* const held = store_->leases()->Find(lease);
        if (held == nullptr) {
          response.set_ttl(-1);
          return absl::OkStatus();
        }
        response.set_ttl(SecondsLeft(held->ends_at));
        response.set_grantedttl(held->ttl);
        if (!keys) return absl::OkStatus();
        for (const std::string& key : held->keys) {
          if (!MayTouch(user.has_value() ? &*user : nullptr, kRightToRead,
                        {key, ""})
                   .ok()) {
            return absl::PermissionDeniedError("etcdserver: permission denied");
          }
          response.add_keys(key);
        }
        return absl::OkStatus();
      });
}

void EtcdApi::LeaseLeases(uint64_t id, const Proto&, const User*) {
  Read<pb::LeaseLeasesResponse>(
      id, /*stale=*/false, [this](pb::LeaseLeasesResponse& response) {
        for (const auto& [lease, held] : store_->leases()->all()) {
          response.add_leases()->set_id(lease);
        }
        return absl::OkStatus();
      });
}

void EtcdApi::Alarm(uint64_t id, const Proto& request, const User*) {
  if (As<pb::AlarmRequest>(request).action() == pb::AlarmRequest::ACTIVATE) {
    return Refuse(id, absl::UnimplementedError(
                          "a node raises its alarms itself: see GET /status"));
  }
  auto response = std::make_unique<pb::AlarmResponse>();
  *response->mutable_header() = Header();
  options_.answer(id, std::move(response));
}

void EtcdApi::Status(uint64_t id, const Proto&, const User*) {
  const EtcdStatus status = options_.status();
  auto response = std::make_unique<pb::StatusResponse>();
  *response->mutable_header() = Header();
  response->set_version(std::string(kVersion));
  response->set_dbsize(static_cast<int64_t>(status.log_bytes));
  response->set_dbsizeinuse(static_cast<int64_t>(store_->bytes()));
  response->set_leader(status.leader);
  response->set_raftterm(status.term);
  response->set_raftindex(static_cast<uint64_t>(response->header().revision()));
  response->set_raftappliedindex(response->raftindex());
  const EtcdStatus::Member* const own = MemberOf(status, options_.member);
  response->set_islearner(own != nullptr && own->is_learner);
  if (status.leader == 0) response->add_errors("etcdserver: no leader");
  options_.answer(id, std::move(response));
}

void EtcdApi::Defragment(uint64_t id, const Proto&, const User*) {
  // Snapshots do it all the time.
  auto response = std::make_unique<pb::DefragmentResponse>();
  *response->mutable_header() = Header();
  options_.answer(id, std::move(response));
}

void EtcdApi::HashKV(uint64_t id, const Proto& request, const User*) {
  const int64_t revision = As<pb::HashKVRequest>(request).revision();
  Read<pb::HashKVResponse>(
      id, /*stale=*/true, [this, revision](pb::HashKVResponse& response) {
        const std::optional<etcd::Refusal> refusal =
            etcd::CheckRevision(revision, *store_);
        if (refusal.has_value()) return ToStatus(*refusal);
        const KeyHistory& history = *store_->history();
        const std::string all(1, '\0');
        Hash hash;
        for (const etcd::KeyValueView& kv :
             etcd::Read({.keys = {all, all}, .revision = revision}, *store_)
                 .kvs) {
          hash.Add(kv.key);
          hash.Add(kv.value);
          hash.AddNumber(kv.lineage.create_revision);
          hash.AddNumber(kv.lineage.mod_revision);
          hash.AddNumber(kv.lineage.version);
          hash.AddNumber(static_cast<uint64_t>(kv.lineage.lease));
        }
        response.set_hash(hash.value());
        response.set_compact_revision(
            static_cast<int64_t>(history.compacted()));
        response.set_hash_revision(
            revision > 0 ? revision : static_cast<int64_t>(history.now()));
        return absl::OkStatus();
      });
}

void EtcdApi::MemberList(uint64_t id, const Proto&, const User*) {
  auto response = std::make_unique<pb::MemberListResponse>();
  *response->mutable_header() = Header();
  AddMembers(options_.status(), *response);
  options_.answer(id, std::move(response));
}

void EtcdApi::MemberAdd(uint64_t id, const Proto&, const User*) {
  Refuse(id, absl::UnimplementedError(
                 "a new member needs a key, which `distdb members add` draws. "
                 "The node is a learner until it has the data, and with "
                 "--observer for good"));
}

template <typename Response>
void EtcdApi::ChangeMembers(uint64_t id, const User* user,
                            const std::vector<std::string>& words,
                            std::function<bool(const EtcdStatus&)> is_done) {
  constexpr uint8_t kAll = kRightToRead | kRightToWrite | kRightToBackUp;
  if (user != nullptr && (user->rights != kAll || !user->keys.empty())) {
    return Refuse(id,
                  absl::PermissionDeniedError("etcdserver: permission denied"));
  }
  if (!words.empty()) {
    const absl::StatusOr<std::string> asked =
        options_.backend->ChangeMembers(words);
    if (!asked.ok()) return Refuse(id, asked.status());
    if (words[0] == "LEAD" && *asked != "OK") {
      return Refuse(
          id,
          absl::UnimplementedError(absl::StrCat(
              "in this mode the operator tells each node: use `distdb lead ",
              words[1], "`")));
    }
    if (*asked != "OK") {
      return Refuse(id,
                    absl::UnimplementedError(absl::StrCat(
                        "in this mode the operator signs each change: use "
                        "`distdb members ",
                        absl::AsciiStrToLower(words[0]), " ", words[1], "`")));
    }
  }
  options_.await(
      [this, words, is_done, looks = 0]() mutable {
        if (is_done(options_.status())) return true;
        // A leader that is to go hands over first. The next one is asked again.
        constexpr int kLooks = 50;
        if (!words.empty() && ++looks % kLooks == 0) {
          options_.backend->ChangeMembers(words).IgnoreError();
        }
        return false;
      },
      [this, id](bool is_over) {
        if (!is_over) {
          return Refuse(
              id, absl::UnavailableError("etcdserver: request timed out"));
        }
        auto response = std::make_unique<Response>();
        *response->mutable_header() = Header();
        if constexpr (requires { response->add_members(); }) {
          AddMembers(options_.status(), *response);
        }
        options_.answer(id, std::move(response));
      });
}

void EtcdApi::MemberRemove(uint64_t id, const Proto& request,
                           const User* user) {
  const uint64_t node = As<pb::MemberRemoveRequest>(request).id();
  // Clients that ask twice know by these words that it has gone.
  if (MemberOf(options_.status(), node) == nullptr) {
    return Refuse(id, absl::NotFoundError(kNoMember));
  }
  ChangeMembers<pb::MemberRemoveResponse>(
      id, user, {"REMOVE", absl::StrCat(node), "YES"},
      [node](const EtcdStatus& status) {
        return MemberOf(status, node) == nullptr;
      });
}

void EtcdApi::MemberPromote(uint64_t id, const Proto& request,
                            const User* user) {
  const uint64_t node = As<pb::MemberPromoteRequest>(request).id();
  const EtcdStatus now = options_.status();
  const EtcdStatus::Member* const asked = MemberOf(now, node);
  if (asked == nullptr) return Refuse(id, absl::NotFoundError(kNoMember));
  if (asked->observes) {
    return Refuse(
        id, absl::FailedPreconditionError(absl::StrCat(
                "node ", node,
                " observes, and never counts: use `distdb members remove ",
                node, "`, and then `distdb members add`")));
  }
  if (asked->is_expected) {
    return Refuse(id, absl::FailedPreconditionError(
                          "etcdserver: can only promote a learner member which "
                          "is in sync with leader"));
  }
  // Each counts by itself, once it has the data.
  ChangeMembers<pb::MemberPromoteResponse>(
      id, user, {}, [node](const EtcdStatus& status) {
        const EtcdStatus::Member* const member = MemberOf(status, node);
        return member != nullptr && !member->is_learner;
      });
}

void EtcdApi::MoveLeader(uint64_t id, const Proto& request, const User* user) {
  const uint64_t node = As<pb::MoveLeaderRequest>(request).targetid();
  if (MemberOf(options_.status(), node) == nullptr) {
    return Refuse(
        id, absl::FailedPreconditionError("etcdserver: bad leader transferee"));
  }
  ChangeMembers<pb::MoveLeaderResponse>(
      id, user, {"LEAD", absl::StrCat(node)},
      [node](const EtcdStatus& status) { return status.leader == node; });
}

}  // namespace distdb
