#include "node/etcd/messages.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/etcd/request.h"
#include "core/service/validate.h"
#include "google/protobuf/io/coded_stream.h"
#include "node/etcd/auth_messages.h"
#include "node/etcd/authenticator.h"
#include "node/etcd/election.pb.h"
#include "node/etcd/lock.pb.h"
#include "node/etcd/rpc.pb.h"

namespace distdb {
namespace {

namespace pb = etcdserverpb;

// Keeps the first enum value or operation that the typed request cannot express.
class RequestConverter {
 public:
  const absl::Status& status() const { return status_; }

  etcd::Range From(pb::RangeRequest& from) {
    Require(pb::RangeRequest::SortOrder_IsValid(from.sort_order()) &&
                pb::RangeRequest::SortTarget_IsValid(from.sort_target()),
            "etcdserver: invalid sort option");
    return {.keys = {from.key(), from.range_end()},
            .limit = from.limit(),
            .revision = from.revision(),
            .order = static_cast<etcd::SortOrder>(from.sort_order()),
            .target = static_cast<etcd::SortTarget>(from.sort_target()),
            .keys_only = from.keys_only(),
            .count_only = from.count_only(),
            .min_mod_revision = from.min_mod_revision(),
            .max_mod_revision = from.max_mod_revision(),
            .min_create_revision = from.min_create_revision(),
            .max_create_revision = from.max_create_revision()};
  }
  static etcd::Put From(pb::PutRequest& from) {
    return {.key = from.key(),
            .value = std::move(*from.mutable_value()),
            .lease = from.lease(),
            .prev_kv = from.prev_kv(),
            .ignore_value = from.ignore_value(),
            .ignore_lease = from.ignore_lease()};
  }
  static etcd::DeleteRange From(pb::DeleteRangeRequest& from) {
    return {{from.key(), from.range_end()}, from.prev_kv()};
  }
  etcd::Txn From(pb::TxnRequest& from) {
    etcd::Txn txn;
    for (auto& each : *from.mutable_compare())
      txn.compares.push_back(From(each));
    // What precedes the first error is kept, and may have an earlier one.
    const auto convert = [this](auto& branch,
                                std::vector<etcd::Operation>& to) {
      for (pb::RequestOp& each : branch) {
        if (!status_.ok()) return;
        etcd::Operation operation = From(each);
        if (each.request_case() != pb::RequestOp::REQUEST_NOT_SET)
          to.push_back(std::move(operation));
      }
    };
    convert(*from.mutable_success(), txn.success);
    convert(*from.mutable_failure(), txn.failure);
    return txn;
  }
  static service::Request From(pb::WatchRequest& request) {
    if (request.has_cancel_request())
      return service::CancelWatch{request.cancel_request().watch_id()};
    if (request.has_progress_request()) return service::RequestProgress();
    const pb::WatchCreateRequest& from = request.create_request();
    return service::CreateWatch{
        .keys = {from.key(), from.range_end()},
        .start_revision = from.start_revision(),
        .id = from.watch_id(),
        .puts = !absl::c_linear_search(from.filters(),
                                       pb::WatchCreateRequest::NOPUT),
        .deletes = !absl::c_linear_search(from.filters(),
                                          pb::WatchCreateRequest::NODELETE),
        .prev_kv = from.prev_kv(),
        .progress_notify = from.progress_notify(),
        .fragment = from.fragment()};
  }

  std::optional<service::Request> From(const EtcdMethod& method,
                                       EtcdMessage& message) {
    if (auto* m = MessageAs<pb::RangeRequest>(message))
      return service::Read{From(*m), m->serializable()};
    if (auto* m = MessageAs<pb::PutRequest>(message)) return From(*m);
    if (auto* m = MessageAs<pb::TxnRequest>(message))
      return service::Transact{From(*m), IsSerializable(*m)};
    if (auto* m = MessageAs<pb::DeleteRangeRequest>(message)) return From(*m);
    if (auto* m = MessageAs<pb::WatchRequest>(message)) return From(*m);
    if (auto* m = MessageAs<pb::CompactionRequest>(message))
      return etcd::Compact{m->revision()};
    if (auto* m = MessageAs<pb::LeaseGrantRequest>(message))
      return etcd::LeaseGrant{m->id(), m->ttl()};
    if (auto* m = MessageAs<pb::LeaseRevokeRequest>(message))
      return etcd::LeaseRevoke{m->id()};
    if (auto* m = MessageAs<pb::LeaseKeepAliveRequest>(message))
      return etcd::LeaseKeepAlive{m->id()};
    if (auto* m = MessageAs<pb::LeaseTimeToLiveRequest>(message))
      return service::TimeToLive{m->id(), m->keys()};
    if (MessageAs<pb::LeaseLeasesRequest>(message) != nullptr)
      return service::ListLeases();
    if (auto* m = MessageAs<pb::HashKVRequest>(message))
      return service::HashKv{m->revision()};
    if (auto* m = MessageAs<v3lockpb::LockRequest>(message))
      return service::Acquire{m->name(), m->lease()};
    if (auto* m = MessageAs<v3lockpb::UnlockRequest>(message))
      return etcd::DeleteRange{{m->key(), ""}};
    if (auto* m = MessageAs<v3electionpb::CampaignRequest>(message))
      return service::Acquire{m->name(), m->lease(), m->value()};
    if (auto* m = MessageAs<v3electionpb::ProclaimRequest>(message))
      return AsLeader(*m, m->value());
    if (auto* m = MessageAs<v3electionpb::ResignRequest>(message))
      return AsLeader(*m, std::nullopt);
    if (auto* m = MessageAs<v3electionpb::LeaderRequest>(message))
      return service::FindOwner{m->name(), method.rpc->server_streaming()};
    return std::nullopt;
  }

 private:
  void Require(bool condition, absl::string_view error) {
    if (!condition) status_.Update(absl::InvalidArgumentError(error));
  }

  etcd::Compare From(pb::Compare& from) {
    Require(pb::Compare::CompareResult_IsValid(from.result()) &&
                pb::Compare::CompareTarget_IsValid(from.target()),
            "etcdserver: unknown comparison");
    // By target.
    const int64_t numbers[] = {from.version(), from.create_revision(),
                               from.mod_revision(), 0, from.lease()};
    return {.keys = {from.key(), from.range_end()},
            .result = static_cast<etcd::Compare::Result>(from.result()),
            .target = static_cast<etcd::Compare::Target>(from.target()),
            .number = status_.ok() ? numbers[from.target()] : 0,
            .value = from.value()};
  }
  etcd::Operation From(pb::RequestOp& from) {
    if (from.has_request_range()) return {From(*from.mutable_request_range())};
    if (from.has_request_put()) return {From(*from.mutable_request_put())};
    if (from.has_request_delete_range())
      return {From(*from.mutable_request_delete_range())};
    Require(from.has_request_txn(),
            "etcdserver: key not found");  // As etcd says it.
    return {From(*from.mutable_request_txn())};
  }
  template <typename Call>
  service::Proclaim AsLeader(const Call& from,
                             std::optional<std::string> value) {
    if (!from.has_leader())
      status_ = absl::UnknownError("\"leader\" field must be provided");
    return {from.leader().key(), from.leader().rev(), from.leader().lease(),
            std::move(value)};
  }

  absl::Status status_;
};

// Clients parse errors of authentication out of this text.
std::string CancelReason(const absl::Status& status) {
  const bool is_denied = absl::IsPermissionDenied(status);
  if (!is_denied && !NeedsAuthentication(status))
    return std::string(status.message());
  return absl::StrCat("rpc error: code = ",
                      is_denied                         ? "PermissionDenied"
                      : absl::IsUnauthenticated(status) ? "Unauthenticated"
                                                        : "InvalidArgument",
                      " desc = ", status.message());
}

void Fill(etcd::KeyValue& from, pb::KeyValue& to) {
  to.set_key(std::move(from.key));
  to.set_value(std::move(from.value));
  to.set_create_revision(static_cast<int64_t>(from.lineage.create_revision));
  to.set_mod_revision(static_cast<int64_t>(from.lineage.mod_revision));
  to.set_version(static_cast<int64_t>(from.lineage.version));
  to.set_lease(from.lineage.lease);
}

void Fill(etcd::Answer::Done&, EtcdMessage&) {}

void Fill(etcd::RangeAnswer& from, EtcdMessage& message) {
  auto& to = dynamic_cast<pb::RangeResponse&>(message);
  to.set_more(from.more);
  to.set_count(from.count);
  for (etcd::KeyValue& kv : from.kvs) Fill(kv, *to.add_kvs());
}

void Fill(service::RangePart& from, EtcdMessage& message) {
  Fill(from.answer, message);
}

void Fill(etcd::PutAnswer& from, EtcdMessage& message) {
  if (!from.previous.has_value()) return;
  Fill(*from.previous,
       *dynamic_cast<pb::PutResponse&>(message).mutable_prev_kv());
}

void Fill(etcd::DeleteAnswer& from, EtcdMessage& message) {
  auto* const to = MessageAs<pb::DeleteRangeResponse>(message);
  if (to == nullptr) return;  // Unlock.
  to->set_deleted(from.deleted);
  for (etcd::KeyValue& kv : from.previous) Fill(kv, *to->add_prev_kvs());
}

void Fill(etcd::TxnAnswer& from, EtcdMessage& message) {
  auto& to = dynamic_cast<pb::TxnResponse&>(message);
  to.set_succeeded(from.succeeded);
  for (etcd::OperationAnswer& each : from.responses) {
    const auto fill = [](auto& answer, auto* response, Revision revision) {
      response->mutable_header()->set_revision(static_cast<int64_t>(revision));
      Fill(answer, *response);
    };
    pb::ResponseOp& op = *to.add_responses();
    if (auto* range = std::get_if<etcd::RangeAnswer>(&each.is)) {
      fill(*range, op.mutable_response_range(), each.revision);
    } else if (auto* put = std::get_if<etcd::PutAnswer>(&each.is)) {
      fill(*put, op.mutable_response_put(), each.revision);
    } else if (auto* deleted = std::get_if<etcd::DeleteAnswer>(&each.is)) {
      fill(*deleted, op.mutable_response_delete_range(), each.revision);
    } else {  // Its header is empty, as in etcd.
      fill(std::get<etcd::TxnAnswer>(each.is), op.mutable_response_txn(), 0);
    }
  }
}

void Fill(etcd::LeaseAnswer& from, EtcdMessage& message) {
  const auto fill = [&](auto& to) {
    to.set_id(from.id);
    to.set_ttl(from.ttl);
  };
  if (auto* grant = MessageAs<pb::LeaseGrantResponse>(message))
    return fill(*grant);
  fill(dynamic_cast<pb::LeaseKeepAliveResponse&>(message));
}

void Fill(service::LeaseStatus& from, EtcdMessage& message) {
  auto& to = dynamic_cast<pb::LeaseTimeToLiveResponse&>(message);
  to.set_id(from.id);
  to.set_ttl(from.ttl);
  to.set_grantedttl(from.granted_ttl);
  for (std::string& key : from.keys) to.add_keys(std::move(key));
}

void Fill(service::LeaseList& from, EtcdMessage& message) {
  auto& to = dynamic_cast<pb::LeaseLeasesResponse&>(message);
  for (const int64_t id : from.ids) to.add_leases()->set_id(id);
}

void Fill(service::AuthInfo& from, EtcdMessage& message) {
  FillAuthResponse(from, message);
}

void Fill(service::KvHash& from, EtcdMessage& message) {
  auto& to = dynamic_cast<pb::HashKVResponse&>(message);
  to.set_hash(from.hash);
  to.set_compact_revision(static_cast<int64_t>(from.compacted));
  to.set_hash_revision(static_cast<int64_t>(from.revision));
}

void Fill(service::Owner& from, EtcdMessage& message) {
  if (auto* lock = MessageAs<v3lockpb::LockResponse>(message))
    return lock->set_key(from.kv.key);
  if (auto* leader = MessageAs<v3electionpb::LeaderResponse>(message))
    return Fill(from.kv, *leader->mutable_kv());
  auto& to =
      *dynamic_cast<v3electionpb::CampaignResponse&>(message).mutable_leader();
  to.set_name(from.name);
  to.set_key(from.kv.key);
  to.set_rev(static_cast<int64_t>(from.kv.lineage.create_revision));
  to.set_lease(from.kv.lineage.lease);
}

void Fill(service::WatchUpdate& from, EtcdMessage& message) {
  auto& to = dynamic_cast<pb::WatchResponse&>(message);
  to.set_watch_id(from.id);
  to.set_created(from.created);
  to.set_canceled(from.canceled);
  to.set_fragment(from.fragment);
  to.set_compact_revision(static_cast<int64_t>(from.compact_revision));
  if (from.canceled) to.set_cancel_reason(CancelReason(from.reason));
  for (service::WatchEvent& each : from.events) {
    pb::Event& event = *to.add_events();
    event.set_type(each.deletes ? pb::Event::DELETE : pb::Event::PUT);
    Fill(each.kv, *event.mutable_kv());
    if (each.previous.has_value())
      Fill(*each.previous, *event.mutable_prev_kv());
  }
}

}  // namespace

bool IsSerializable(const pb::TxnRequest& txn) {
  for (const auto* branch : {&txn.success(), &txn.failure()}) {
    for (const pb::RequestOp& operation : *branch) {
      if (!operation.request_range().serializable()) return false;
    }
  }
  return txn.success_size() + txn.failure_size() > 0;
}

std::optional<absl::StatusOr<service::Request>> ToServiceRequest(
    const EtcdMethod& method, EtcdMessage& message) {
  RequestConverter converter;
  std::optional<service::Request> request = converter.From(method, message);
  if (!request.has_value()) return std::nullopt;
  absl::Status status;
  if (absl::IsInvalidArgument(converter.status()))
    status = service::Validate(*request);
  status.Update(converter.status());
  if (!status.ok()) return status;
  return *std::move(request);
}

void ToMessage(service::Response response, EtcdMessage& message) {
  std::visit([&](auto& from) { Fill(from, message); }, response.is);
}

size_t BytesInRange(const etcd::KeyValueView& kv) {
  // Each field has a tag of one byte, and is left out at its default.
  const auto number = [](uint64_t value) -> size_t {
    return value == 0
               ? 0
               : 1 + google::protobuf::io::CodedOutputStream::VarintSize64(
                         value);
  };
  const auto text = [&](size_t size) { return number(size) + size; };
  const Lineage& lineage = kv.lineage;
  return text(text(kv.key.size()) + text(kv.value.size()) +
              number(lineage.create_revision) + number(lineage.mod_revision) +
              number(lineage.version) +
              number(static_cast<uint64_t>(lineage.lease)));
}

size_t BytesInWatch(const service::EventView& event) {
  constexpr size_t kTypeBytes = 2;
  const size_t size =
      (event.deletes ? kTypeBytes : 0) + BytesInRange(event.kv) +
      (event.previous.has_value() ? BytesInRange(*event.previous) : 0);
  return 1 + google::protobuf::io::CodedOutputStream::VarintSize64(size) + size;
}

pb::ResponseHeader& MutableHeader(EtcdMessage& response) {
  return *MessageAs<pb::ResponseHeader>(
      *response.GetReflection()->MutableMessage(
          &response, response.GetDescriptor()->field(0)));
}

}  // namespace distdb
