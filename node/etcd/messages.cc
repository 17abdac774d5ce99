#include "node/etcd/messages.h"

#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/command.h"
#include "node/etcd/rights.h"

namespace distdb {
namespace {

namespace pb = etcdserverpb;

absl::Status NoKey() {
  return absl::InvalidArgumentError("etcdserver: key is not provided");
}

absl::Status CheckKey(const std::string& key) {
  if (key.empty()) return NoKey();
  if (key.size() <= kKeyBytesMax) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "a key has ", key.size(), " bytes, and may have ", kKeyBytesMax));
}

// In the words by which etcd's clients know it.
absl::Status CheckRight(const User* user, Right right,
                        const etcd::KeyRange& range) {
  if (MayTouch(user, right, range).ok()) return absl::OkStatus();
  return absl::PermissionDeniedError("etcdserver: permission denied");
}

// Which keys a list of operations writes and deletes, at all depths.
struct Written {
  std::set<std::string> puts;
  std::vector<etcd::KeyRange> deletes;

  bool Deletes(const std::string& key) const {
    return std::any_of(
        deletes.begin(), deletes.end(),
        [&](const etcd::KeyRange& range) { return range.Contains(key); });
  }
};

// Adds what the operations write. False: a key is put twice, or put and deleted.
bool Collect(const std::vector<etcd::Operation>& operations, Written& written) {
  for (const etcd::Operation& each : operations) {
    if (const auto* range = std::get_if<etcd::DeleteRange>(&each.is)) {
      written.deletes.push_back(range->keys);
    }
  }
  for (const etcd::Operation& each : operations) {
    const auto* txn = std::get_if<etcd::Txn>(&each.is);
    if (txn == nullptr) continue;
    Written success;
    Written failure;
    if (!Collect(txn->success, success) || !Collect(txn->failure, failure)) {
      return false;
    }
    const auto is_free = [&](const std::string& key) {
      return !written.puts.contains(key) && !written.Deletes(key);
    };
    // Only one of the two branches is taken, so both may put the same key.
    if (!std::all_of(success.puts.begin(), success.puts.end(), is_free) ||
        !std::all_of(failure.puts.begin(), failure.puts.end(), is_free)) {
      return false;
    }
    // etcd overlooks this one. Nobody could be told of a key that comes and goes at once.
    const auto is_deleted = [&](const std::string& key) {
      return success.Deletes(key) || failure.Deletes(key);
    };
    if (std::any_of(written.puts.begin(), written.puts.end(), is_deleted)) {
      return false;
    }
    for (Written* branch : {&success, &failure}) {
      written.puts.merge(branch->puts);
      written.deletes.insert(written.deletes.end(), branch->deletes.begin(),
                             branch->deletes.end());
    }
  }
  return std::all_of(
      operations.begin(), operations.end(), [&](const etcd::Operation& each) {
        const auto* put = std::get_if<etcd::Put>(&each.is);
        return put == nullptr || (!written.Deletes(put->key) &&
                                  written.puts.insert(put->key).second);
      });
}

absl::StatusOr<etcd::Compare> ReadCompare(const pb::Compare& from,
                                          const User* user) {
  etcd::Compare compare{
      .keys = {from.key(), from.range_end()},
      .result = static_cast<etcd::Compare::Result>(from.result()),
      .target = static_cast<etcd::Compare::Target>(from.target()),
      .value = from.value()};
  absl::Status status = CheckKey(from.key());
  if (status.ok() && (!pb::Compare::CompareResult_IsValid(from.result()) ||
                      !pb::Compare::CompareTarget_IsValid(from.target()))) {
    status = absl::InvalidArgumentError("etcdserver: an unknown comparison");
  }
  if (status.ok()) status = CheckRight(user, kRightToRead, compare.keys);
  if (!status.ok()) return status;
  switch (from.target()) {
    case pb::Compare::VERSION:
      compare.number = from.version();
      break;
    case pb::Compare::CREATE:
      compare.number = from.create_revision();
      break;
    case pb::Compare::MOD:
      compare.number = from.mod_revision();
      break;
    case pb::Compare::LEASE:
      compare.number = from.lease();
      break;
    default:
      break;
  }
  return compare;
}

absl::StatusOr<etcd::Txn> ReadTxn(const pb::TxnRequest& from, const User* user,
                                  int operations_max);

absl::StatusOr<etcd::Operation> ReadOperation(const pb::RequestOp& from,
                                              const User* user,
                                              int operations_max) {
  const auto take = [](auto request) -> absl::StatusOr<etcd::Operation> {
    if (!request.ok()) return request.status();
    return etcd::Operation{*std::move(request)};
  };
  switch (from.request_case()) {
    case pb::RequestOp::kRequestRange:
      return take(ReadRequest(from.request_range(), user));
    case pb::RequestOp::kRequestPut:
      return take(ReadRequest(from.request_put(), user));
    case pb::RequestOp::kRequestDeleteRange:
      return take(ReadRequest(from.request_delete_range(), user));
    case pb::RequestOp::kRequestTxn:
      return take(ReadTxn(from.request_txn(), user, operations_max));
    default:  // As etcd says it.
      return absl::InvalidArgumentError("etcdserver: key not found");
  }
}

absl::StatusOr<etcd::Txn> ReadTxn(const pb::TxnRequest& from, const User* user,
                                  int operations_max) {
  const int longest =
      std::max({from.compare_size(), from.success_size(), from.failure_size()});
  if (longest > operations_max) {
    return absl::InvalidArgumentError(
        "etcdserver: too many operations in txn request");
  }
  etcd::Txn txn;
  for (const pb::Compare& each : from.compare()) {
    absl::StatusOr<etcd::Compare> compare = ReadCompare(each, user);
    if (!compare.ok()) return compare.status();
    txn.compares.push_back(*std::move(compare));
  }
  for (const bool succeeds : {true, false}) {
    for (const pb::RequestOp& each :
         succeeds ? from.success() : from.failure()) {
      absl::StatusOr<etcd::Operation> operation =
          ReadOperation(each, user, operations_max - longest);
      if (!operation.ok()) return operation.status();
      (succeeds ? txn.success : txn.failure).push_back(*std::move(operation));
    }
  }
  return txn;
}

void WriteLineage(const Lineage& from, pb::KeyValue& to) {
  to.set_create_revision(static_cast<int64_t>(from.create_revision));
  to.set_mod_revision(static_cast<int64_t>(from.mod_revision));
  to.set_version(static_cast<int64_t>(from.version));
  to.set_lease(from.lease);
}

// Protobuf's parser limits the depth of objects, but not that of arrays.
constexpr int kNestingMax = 200;

bool IsNestedTooDeeply(absl::string_view json) {
  int depth = 0;
  char quote = 0;  // That parser also takes strings in single quotes.
  for (size_t i = 0; i < json.size(); ++i) {
    const char c = json[i];
    if (quote != 0) {
      if (c == '\\') ++i;
      if (c == quote) quote = 0;
    } else if (c == '"' || c == '\'') {
      quote = c;
    } else if (c == ']' || c == '}') {
      --depth;
    } else if ((c == '[' || c == '{') && ++depth > kNestingMax) {
      return true;
    }
  }
  return false;
}

}  // namespace

absl::StatusOr<etcd::Range> ReadRequest(const pb::RangeRequest& from,
                                        const User* user) {
  etcd::Range range{.keys = {from.key(), from.range_end()},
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
  absl::Status status = CheckKey(from.key());
  if (status.ok() &&
      (!pb::RangeRequest::SortOrder_IsValid(from.sort_order()) ||
       !pb::RangeRequest::SortTarget_IsValid(from.sort_target()))) {
    status = absl::InvalidArgumentError("etcdserver: invalid sort option");
  }
  if (status.ok()) status = CheckRight(user, kRightToRead, range.keys);
  if (!status.ok()) return status;
  return range;
}

absl::StatusOr<etcd::Put> ReadRequest(const pb::PutRequest& from,
                                      const User* user) {
  absl::Status status = CheckKey(from.key());
  if (status.ok() && from.ignore_value() && !from.value().empty()) {
    status = absl::InvalidArgumentError("etcdserver: value is provided");
  }
  if (status.ok() && from.ignore_lease() && from.lease() != 0) {
    status = absl::InvalidArgumentError("etcdserver: lease is provided");
  }
  const etcd::KeyRange key{from.key(), ""};
  if (status.ok()) status = CheckRight(user, kRightToWrite, key);
  if (status.ok() && from.prev_kv()) {
    status = CheckRight(user, kRightToRead, key);
  }
  if (!status.ok()) return status;
  return etcd::Put{.key = from.key(),
                   .value = from.value(),
                   .lease = from.lease(),
                   .prev_kv = from.prev_kv(),
                   .ignore_value = from.ignore_value(),
                   .ignore_lease = from.ignore_lease()};
}

absl::StatusOr<etcd::DeleteRange> ReadRequest(
    const pb::DeleteRangeRequest& from, const User* user) {
  etcd::DeleteRange range{.keys = {from.key(), from.range_end()},
                          .prev_kv = from.prev_kv()};
  absl::Status status = CheckKey(from.key());
  if (status.ok()) status = CheckRight(user, kRightToWrite, range.keys);
  if (status.ok() && from.prev_kv()) {
    status = CheckRight(user, kRightToRead, range.keys);
  }
  if (!status.ok()) return status;
  return range;
}

absl::StatusOr<etcd::Txn> ReadRequest(const pb::TxnRequest& from,
                                      const User* user) {
  absl::StatusOr<etcd::Txn> txn = ReadTxn(from, user, kTxnOperationsMax);
  if (!txn.ok()) return txn;
  Written success;
  Written failure;
  if (!Collect(txn->success, success) || !Collect(txn->failure, failure)) {
    return absl::InvalidArgumentError(
        "etcdserver: duplicate key given in txn request");
  }
  return txn;
}

absl::Status ToStatus(const etcd::Refusal& refusal) {
  return {static_cast<absl::StatusCode>(refusal.code), refusal.why};
}

absl::Status ParseJsonRequest(const std::string& json,
                              google::protobuf::Message& message) {
  if (IsNestedTooDeeply(json)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the JSON has more than ", kNestingMax, " levels; nest it less"));
  }
  google::protobuf::util::JsonParseOptions options;
  auto status =
      google::protobuf::util::JsonStringToMessage(json, &message, options);
  // The option also reads a misspelled enum as its default, so it is the second try.
  if (absl::StrContains(std::string(status.message()), "Cannot find field")) {
    options.ignore_unknown_fields = true;
    status =
        google::protobuf::util::JsonStringToMessage(json, &message, options);
  }
  if (status.ok()) return absl::OkStatus();
  // What follows shows the place in the text, in lines of its own.
  const std::string why(status.message());
  return absl::InvalidArgumentError(why.substr(0, why.find('\n')));
}

std::string ToJson(const google::protobuf::Message& message) {
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string json;
  // It has all that JSON can say.
  (void)google::protobuf::util::MessageToJsonString(message, &json, options);
  return json;
}

void WriteTo(const etcd::KeyValue& from, pb::KeyValue& to) {
  WriteTo({from.key, from.value, from.lineage}, /*keys_only=*/false, to);
}

void WriteTo(const etcd::KeyValueView& from, bool keys_only, pb::KeyValue& to) {
  to.set_key(from.key.data(), from.key.size());
  if (!keys_only) to.set_value(from.value.data(), from.value.size());
  WriteLineage(from.lineage, to);
}

void WriteTo(etcd::PutAnswer& from, pb::PutResponse& to) {
  if (from.previous.has_value()) WriteTo(*from.previous, *to.mutable_prev_kv());
}

void WriteTo(etcd::DeleteAnswer& from, pb::DeleteRangeResponse& to) {
  to.set_deleted(from.deleted);
  for (const etcd::KeyValue& each : from.previous) {
    WriteTo(each, *to.add_prev_kvs());
  }
}

void WriteTo(etcd::TxnAnswer& from, pb::TxnResponse& to) {
  to.set_succeeded(from.succeeded);
  for (etcd::OperationAnswer& each : from.responses) {
    pb::ResponseOp& response = *to.add_responses();
    const auto revision = static_cast<int64_t>(each.revision);
    if (auto* range = std::get_if<etcd::RangeAnswer>(&each.is)) {
      pb::RangeResponse& answer = *response.mutable_response_range();
      answer.mutable_header()->set_revision(revision);
      answer.set_more(range->more);
      answer.set_count(range->count);
      for (const etcd::KeyValue& kv : range->kvs)
        WriteTo(kv, *answer.add_kvs());
    } else if (auto* put = std::get_if<etcd::PutAnswer>(&each.is)) {
      response.mutable_response_put()->mutable_header()->set_revision(revision);
      WriteTo(*put, *response.mutable_response_put());
    } else if (auto* gone = std::get_if<etcd::DeleteAnswer>(&each.is)) {
      response.mutable_response_delete_range()->mutable_header()->set_revision(
          revision);
      WriteTo(*gone, *response.mutable_response_delete_range());
    } else if (auto* txn = std::get_if<etcd::TxnAnswer>(&each.is)) {
      response.mutable_response_txn()->mutable_header();  // Empty, as etcd's.
      WriteTo(*txn, *response.mutable_response_txn());
    }
  }
}

}  // namespace distdb
