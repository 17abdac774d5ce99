#include "node/etcd/requests.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

namespace distdb {
namespace {

constexpr absl::string_view kLatestOnly =
    "older versions of a key, and when it was created, need mode ordered or "
    "raft, and that all members have been up with this release";
constexpr absl::string_view kReadsFirst =
    "nodes take writes without asking each other, so none can tell what was "
    "there before; a cluster has this when it was made with --mode=ordered or "
    "--mode=raft";

// Refuses a field that is set, with the reason.
void Refuse(Fields& fields, absl::string_view name, bool is_set,
            absl::string_view why) {
  if (!is_set) return;
  fields.Note(absl::UnimplementedError(
      absl::StrCat("`", fields.path(), name, "`: ", why)));
}

void RefuseNumber(Fields& fields, absl::string_view name,
                  absl::string_view why) {
  Refuse(fields, name, fields.Integer(name) != 0, why);
}

KeyRange ReadKeyRange(Fields& fields) {
  KeyRange range{.key = fields.Bytes("key"), .end = fields.Bytes("range_end")};
  if (range.key.empty()) {
    fields.Note(absl::InvalidArgumentError(absl::StrCat(
        "`", fields.path(),
        "key` is missing; all keys are those from AA== (a zero byte) on")));
  }
  return range;
}

template <typename Request>
absl::StatusOr<Request> Finish(Fields& fields, Request request) {
  absl::Status status = fields.Finish();
  if (!status.ok()) return status;
  return request;
}

// What would not be one step, or would not see itself.
absl::Status CheckBranch(const std::vector<TxnOperation>& operations,
                         absl::string_view name) {
  const bool writes = std::any_of(
      operations.begin(), operations.end(), [](const TxnOperation& each) {
        return !std::holds_alternative<RangeRequest>(each);
      });
  std::set<std::string> written;
  for (const TxnOperation& each : operations) {
    const KeyRange* range = nullptr;
    if (const auto* put = std::get_if<PutRequest>(&each)) {
      if (!written.insert(put->key).second) {
        return absl::InvalidArgumentError(absl::StrCat(
            "`", name, "` writes the key ", absl::CEscape(put->key), " twice"));
      }
      continue;
    }
    if (const auto* read = std::get_if<RangeRequest>(&each)) {
      range = &read->range;
    } else {
      range = &std::get<DeleteRequest>(each).range;
    }
    if (writes && !range->IsOne()) {
      return absl::UnimplementedError(absl::StrCat(
          "`", name,
          "` has a `range_end` beside a write: another client may "
          "add a key to the range meanwhile. Name the keys one by one"));
    }
    // Beside a write, a range is one key.
    if (written.contains(range->key)) {
      return absl::UnimplementedError(absl::StrCat(
          "`", name, "` writes the key ", absl::CEscape(range->key),
          " and then reads or deletes it: do one of the two"));
    }
    if (std::holds_alternative<DeleteRequest>(each)) written.insert(range->key);
  }
  return absl::OkStatus();
}

std::optional<TxnOperation> ReadOperation(const Json& json,
                                          const std::string& path,
                                          Fields& all) {
  Fields fields(json, path);
  std::optional<TxnOperation> operation;
  const auto take = [&](auto request) {
    if (request.ok()) {
      operation = *std::move(request);
    } else {
      all.Note(request.status());
    }
  };
  constexpr bool kHasRevisions = true;
  if (const Json* range = fields.Object("request_range")) {
    take(ReadRange(*range, kHasRevisions, path + "request_range."));
  } else if (const Json* put = fields.Object("request_put")) {
    take(ReadPut(*put, kHasRevisions, path + "request_put."));
  } else if (const Json* gone = fields.Object("request_delete_range")) {
    take(ReadDelete(*gone, kHasRevisions, path + "request_delete_range."));
  } else if (fields.Object("request_txn") != nullptr) {
    fields.Note(absl::UnimplementedError(absl::StrCat(
        "`", path, "request_txn`: a transaction cannot hold another one")));
  } else {
    fields.Note(absl::InvalidArgumentError(
        absl::StrCat("`", path.substr(0, path.size() - 1),
                     "` is none of request_range, request_put and "
                     "request_delete_range")));
  }
  all.Note(fields.Finish());
  return operation;
}

Compare ReadCompare(const Json& json, const std::string& path, Fields& all) {
  Fields fields(json, path);
  Compare compare;
  compare.key = fields.Bytes("key");
  if (compare.key.empty()) fields.Complain("key", "missing");
  compare.result = static_cast<CompareResult>(
      fields.Word("result", {"EQUAL", "GREATER", "LESS", "NOT_EQUAL"}));
  compare.target = static_cast<CompareTarget>(
      fields.Word("target", {"VERSION", "CREATE", "MOD", "VALUE", "LEASE"}));
  const int64_t version = fields.Integer("version");
  const int64_t created = fields.Integer("create_revision");
  const int64_t modified = fields.Integer("mod_revision");
  compare.value = fields.Bytes("value");
  RefuseNumber(fields, "lease", kNoLeases);
  Refuse(fields, "range_end", !fields.Bytes("range_end").empty(),
         "name the keys one by one");
  switch (compare.target) {
    case CompareTarget::kVersion:
      compare.number = version;
      break;
    case CompareTarget::kCreate:
      compare.number = created;
      break;
    case CompareTarget::kMod:
      compare.number = modified;
      break;
    case CompareTarget::kValue:
      break;
    case CompareTarget::kLease:
      Refuse(fields, "target", true, kNoLeases);
      break;
  }
  const bool is_known = compare.target == CompareTarget::kMod ||
                        compare.target == CompareTarget::kValue;
  Refuse(fields, "target", !is_known && compare.number != 0,
         absl::StrCat(kLatestOnly,
                      ". Only 0 can be compared, which says that there is no "
                      "such key; or take MOD or VALUE"));
  all.Note(fields.Finish());
  return compare;
}

}  // namespace

std::string PrefixOf(const KeyRange& range) {
  const auto& [key, end] = range;
  if (range.IsOne()) return key;
  if (range.IsOpen()) return "";
  const auto differ =
      std::mismatch(key.begin(), key.end(), end.begin(), end.end());
  return {key.begin(), differ.first};
}

Command WaitFor(const KeyRange& range, bool stale) {
  if (range.IsOne()) {
    return Get{.key = range.key, .at_least = {}, .stale = stale};
  }
  return List{.prefix = PrefixOf(range),
              .start = range.key,
              .limit = 1,
              .at_least = {},
              .stale = stale};
}

absl::StatusOr<RangeRequest> ReadRange(const Json& json, bool has_revisions,
                                       const std::string& path) {
  Fields fields(json, path);
  RangeRequest request;
  request.range = ReadKeyRange(fields);
  request.limit = fields.Integer("limit");
  request.order = static_cast<SortOrder>(
      fields.Word("sort_order", {"NONE", "ASCEND", "DESCEND"}));
  request.target = static_cast<SortTarget>(
      fields.Word("sort_target", {"KEY", "VERSION", "CREATE", "MOD", "VALUE"}));
  request.stale = fields.Flag("serializable");
  request.keys_only = fields.Flag("keys_only");
  request.count_only = fields.Flag("count_only");
  if (request.limit < 0) fields.Complain("limit", "less than 0");
  const bool is_known = request.target == SortTarget::kKey ||
                        request.target == SortTarget::kValue ||
                        (request.target == SortTarget::kMod && has_revisions);
  Refuse(fields, "sort_target", !is_known, kLatestOnly);
  for (const absl::string_view name :
       {"revision", "min_mod_revision", "max_mod_revision",
        "min_create_revision", "max_create_revision"}) {
    RefuseNumber(fields, name, kLatestOnly);
  }
  return Finish(fields, std::move(request));
}

absl::StatusOr<PutRequest> ReadPut(const Json& json, bool has_revisions,
                                   const std::string& path) {
  Fields fields(json, path);
  PutRequest request;
  request.key = fields.Bytes("key");
  request.value = fields.Bytes("value");
  request.prev_kv = fields.Flag("prev_kv");
  if (request.key.empty()) fields.Complain("key", "missing");
  Refuse(fields, "prev_kv", request.prev_kv && !has_revisions, kReadsFirst);
  RefuseNumber(fields, "lease", kNoLeases);
  Refuse(fields, "ignore_value", fields.Flag("ignore_value"),
         "a put writes a value; give it");
  Refuse(fields, "ignore_lease", fields.Flag("ignore_lease"), kNoLeases);
  return Finish(fields, std::move(request));
}

absl::StatusOr<DeleteRequest> ReadDelete(const Json& json, bool has_revisions,
                                         const std::string& path) {
  Fields fields(json, path);
  DeleteRequest request;
  request.range = ReadKeyRange(fields);
  request.prev_kv = fields.Flag("prev_kv");
  Refuse(fields, "prev_kv", request.prev_kv && !has_revisions, kReadsFirst);
  return Finish(fields, std::move(request));
}

absl::StatusOr<TxnRequest> ReadTxn(const Json& json) {
  Fields fields(json);
  TxnRequest request;
  int place = 0;
  for (const Json& each : fields.Array("compare")) {
    request.compares.push_back(
        ReadCompare(each, absl::StrCat("compare[", place++, "]."), fields));
  }
  for (const bool succeeds : {true, false}) {
    const char* const name = succeeds ? "success" : "failure";
    std::vector<TxnOperation>& branch =
        succeeds ? request.success : request.failure;
    place = 0;
    for (const Json& each : fields.Array(name)) {
      std::optional<TxnOperation> operation =
          ReadOperation(each, absl::StrCat(name, "[", place++, "]."), fields);
      if (operation.has_value()) branch.push_back(*std::move(operation));
    }
    fields.Note(CheckBranch(branch, name));
  }
  return Finish(fields, std::move(request));
}

}  // namespace distdb
