#include "node/sim/etcd_wire.h"

#include <cstdint>
#include <utility>
#include <variant>

namespace distdb::node_sim {
namespace {

namespace pb = etcdserverpb;

template <typename Message>
Message WithKeys(const etcd::KeyRange& keys) {
  Message to;
  to.set_key(keys.key);
  to.set_range_end(keys.end);
  return to;
}

template <typename Message>
Message WithId(int64_t id) {
  Message to;
  to.set_id(id);
  return to;
}

pb::RangeRequest Encoded(const etcd::Range& from, bool serializable) {
  auto to = WithKeys<pb::RangeRequest>(from.keys);
  to.set_limit(from.limit);
  to.set_revision(from.revision);
  to.set_sort_order(static_cast<pb::RangeRequest::SortOrder>(from.order));
  to.set_sort_target(static_cast<pb::RangeRequest::SortTarget>(from.target));
  to.set_serializable(serializable);
  to.set_keys_only(from.keys_only);
  to.set_count_only(from.count_only);
  to.set_min_mod_revision(from.min_mod_revision);
  to.set_max_mod_revision(from.max_mod_revision);
  to.set_min_create_revision(from.min_create_revision);
  to.set_max_create_revision(from.max_create_revision);
  return to;
}

pb::PutRequest Encoded(const etcd::Put& from) {
  pb::PutRequest to;
  to.set_key(from.key);
  to.set_value(from.value);
  to.set_lease(from.lease);
  to.set_prev_kv(from.prev_kv);
  to.set_ignore_value(from.ignore_value);
  to.set_ignore_lease(from.ignore_lease);
  return to;
}

pb::DeleteRangeRequest Encoded(const etcd::DeleteRange& from) {
  auto to = WithKeys<pb::DeleteRangeRequest>(from.keys);
  to.set_prev_kv(from.prev_kv);
  return to;
}

pb::Compare Encoded(const etcd::Compare& from) {
  using enum etcd::Compare::Target;
  auto to = WithKeys<pb::Compare>(from.keys);
  to.set_result(static_cast<pb::Compare::CompareResult>(from.result));
  to.set_target(static_cast<pb::Compare::CompareTarget>(from.target));
  if (from.target == kVersion) to.set_version(from.number);
  if (from.target == kCreate) to.set_create_revision(from.number);
  if (from.target == kMod) to.set_mod_revision(from.number);
  if (from.target == kValue) to.set_value(from.value);
  if (from.target == kLease) to.set_lease(from.number);
  return to;
}

pb::TxnRequest Encoded(const etcd::Txn& from, bool serializable) {
  const auto encode = [&](const etcd::Operation& each, pb::RequestOp* op) {
    if (const auto* range = std::get_if<etcd::Range>(&each.is))
      *op->mutable_request_range() = Encoded(*range, serializable);
    if (const auto* put = std::get_if<etcd::Put>(&each.is))
      *op->mutable_request_put() = Encoded(*put);
    if (const auto* range = std::get_if<etcd::DeleteRange>(&each.is))
      *op->mutable_request_delete_range() = Encoded(*range);
    if (const auto* txn = std::get_if<etcd::Txn>(&each.is))
      *op->mutable_request_txn() = Encoded(*txn, serializable);
  };
  pb::TxnRequest to;
  for (const auto& each : from.compares) *to.add_compare() = Encoded(each);
  for (const auto& each : from.success) encode(each, to.add_success());
  for (const auto& each : from.failure) encode(each, to.add_failure());
  return to;
}

Revision RevisionOf(const auto& response) {
  return static_cast<Revision>(response.header().revision());
}

etcd::KeyValue Decoded(const pb::KeyValue& from) {
  return {from.key(),
          from.value(),
          {.create_revision = static_cast<Revision>(from.create_revision()),
           .mod_revision = static_cast<Revision>(from.mod_revision()),
           .version = static_cast<uint64_t>(from.version()),
           .lease = from.lease()}};
}

etcd::RangeAnswer Decoded(const pb::RangeResponse& from) {
  etcd::RangeAnswer to{.more = from.more(), .count = from.count()};
  for (const auto& kv : from.kvs()) to.kvs.push_back(Decoded(kv));
  return to;
}

etcd::PutAnswer Decoded(const pb::PutResponse& from) {
  if (!from.has_prev_kv()) return {};
  return {.previous = Decoded(from.prev_kv())};
}

etcd::DeleteAnswer Decoded(const pb::DeleteRangeResponse& from) {
  etcd::DeleteAnswer to{.deleted = from.deleted()};
  for (const auto& kv : from.prev_kvs()) to.previous.push_back(Decoded(kv));
  return to;
}

etcd::TxnAnswer Decoded(const pb::TxnResponse& from) {
  etcd::TxnAnswer to{.succeeded = from.succeeded()};
  const auto add = [&](const auto& each) {
    to.responses.push_back({RevisionOf(each), Decoded(each)});
  };
  for (const pb::ResponseOp& op : from.responses()) {
    if (op.has_response_range()) add(op.response_range());
    if (op.has_response_put()) add(op.response_put());
    if (op.has_response_delete_range()) add(op.response_delete_range());
    if (op.has_response_txn()) add(op.response_txn());
  }
  return to;
}

etcd::Answer::Done Decoded(const pb::CompactionResponse&) { return {}; }
etcd::Answer::Done Decoded(const pb::LeaseRevokeResponse&) { return {}; }

etcd::LeaseAnswer Decoded(const pb::LeaseGrantResponse& from) {
  return {from.id(), from.ttl()};
}

etcd::LeaseAnswer Decoded(const pb::LeaseKeepAliveResponse& from) {
  return {from.id(), from.ttl()};
}

service::LeaseStatus Decoded(const pb::LeaseTimeToLiveResponse& from) {
  return {from.id(),
          from.ttl(),
          from.grantedttl(),
          {from.keys().begin(), from.keys().end()}};
}

service::LeaseList Decoded(const pb::LeaseLeasesResponse& from) {
  service::LeaseList to;
  for (const auto& lease : from.leases()) to.ids.push_back(lease.id());
  return to;
}

service::KvHash Decoded(const pb::HashKVResponse& from) {
  return {from.hash(), static_cast<Revision>(from.compact_revision()),
          static_cast<Revision>(from.hash_revision())};
}

struct WireCall {
  using Outcome = absl::StatusOr<service::Response>;

  template <typename Response>
  Outcome Send(const char* name, const EtcdMessage& request) const {
    Response response;
    if (absl::Status status = connection.Call(name, request, &response);
        !status.ok())
      return status;
    if (header != nullptr) *header = response.header();
    return service::Response{RevisionOf(response), Decoded(response)};
  }

  Outcome operator()(const service::Read& read) const {
    return Send<pb::RangeResponse>("kv/range",
                                   Encoded(read.range, read.serializable));
  }
  Outcome operator()(const etcd::Put& put) const {
    return Send<pb::PutResponse>("kv/put", Encoded(put));
  }
  Outcome operator()(const etcd::DeleteRange& range) const {
    return Send<pb::DeleteRangeResponse>("kv/deleterange", Encoded(range));
  }
  Outcome operator()(const service::Transact& call) const {
    return Send<pb::TxnResponse>("kv/txn",
                                 Encoded(call.txn, call.serializable));
  }
  Outcome operator()(const etcd::Compact& compact) const {
    pb::CompactionRequest request;
    request.set_revision(compact.revision);
    return Send<pb::CompactionResponse>("kv/compaction", request);
  }
  Outcome operator()(const service::HashKv& hash) const {
    pb::HashKVRequest request;
    request.set_revision(hash.revision);
    return Send<pb::HashKVResponse>("maintenance/hash", request);
  }
  Outcome operator()(const etcd::LeaseGrant& grant) const {
    auto request = WithId<pb::LeaseGrantRequest>(grant.id);
    request.set_ttl(grant.ttl);
    return Send<pb::LeaseGrantResponse>("lease/grant", request);
  }
  Outcome operator()(const etcd::LeaseRevoke& revoke) const {
    return Send<pb::LeaseRevokeResponse>(
        "lease/revoke", WithId<pb::LeaseRevokeRequest>(revoke.id));
  }
  Outcome operator()(const etcd::LeaseKeepAlive& renewal) const {
    Outcome outcome = Send<pb::LeaseKeepAliveResponse>(
        "lease/keepalive", WithId<pb::LeaseKeepAliveRequest>(renewal.id));
    connection.EndStream();
    return outcome;
  }
  Outcome operator()(const service::TimeToLive& call) const {
    auto request = WithId<pb::LeaseTimeToLiveRequest>(call.lease);
    request.set_keys(call.keys);
    return Send<pb::LeaseTimeToLiveResponse>("lease/timetolive", request);
  }
  Outcome operator()(const service::ListLeases&) const {
    return Send<pb::LeaseLeasesResponse>("lease/leases",
                                         pb::LeaseLeasesRequest());
  }
  Outcome operator()(const auto& /*other*/) const {
    return absl::UnimplementedError("CallEtcd lacks this call; add it");
  }

  EtcdConnection& connection;
  pb::ResponseHeader* header;
};

}  // namespace

absl::StatusOr<service::Response> CallEtcd(EtcdConnection& etcd,
                                           const service::Request& request,
                                           pb::ResponseHeader* header) {
  return std::visit(WireCall{etcd, header}, request);
}

pb::WatchRequest ToWire(const service::CreateWatch& watch) {
  auto to = WithKeys<pb::WatchCreateRequest>(watch.keys);
  to.set_start_revision(watch.start_revision);
  to.set_watch_id(watch.id);
  if (!watch.puts) to.add_filters(pb::WatchCreateRequest::NOPUT);
  if (!watch.deletes) to.add_filters(pb::WatchCreateRequest::NODELETE);
  to.set_prev_kv(watch.prev_kv);
  to.set_progress_notify(watch.progress_notify);
  to.set_fragment(watch.fragment);
  pb::WatchRequest request;
  *request.mutable_create_request() = std::move(to);
  return request;
}

service::Response FromWire(const pb::WatchResponse& response) {
  service::WatchUpdate to{
      .id = response.watch_id(),
      .created = response.created(),
      .canceled = response.canceled(),
      .fragment = response.fragment(),
      .compact_revision = static_cast<Revision>(response.compact_revision())};
  if (to.canceled) to.reason = absl::CancelledError(response.cancel_reason());
  for (const pb::Event& each : response.events()) {
    to.events.push_back({each.type() == pb::Event::DELETE, Decoded(each.kv())});
    if (each.has_prev_kv()) to.events.back().previous = Decoded(each.prev_kv());
  }
  return {RevisionOf(response), std::move(to)};
}

}  // namespace distdb::node_sim
