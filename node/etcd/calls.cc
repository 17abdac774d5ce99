#include "node/etcd/calls.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/store/store.h"
#include "core/transaction.h"
#include "node/etcd/guarded_calls.h"
#include "node/etcd/range_answer.h"
#include "node/etcd/requests.h"
#include "node/etcd/rights.h"

namespace distdb {
namespace {

using CallOr = absl::StatusOr<std::unique_ptr<EtcdCall>>;

class RangeCall : public EtcdCall {
 public:
  explicit RangeCall(RangeRequest request) : request_(std::move(request)) {}

  Command Begin() override { return WaitFor(request_.range, request_.stale); }
  absl::StatusOr<EtcdStep> Go(Reply /*reply*/, const EtcdView& view) override {
    if (!answer_.has_value()) {
      AnswerSize size;
      absl::StatusOr<RangeAnswer> found =
          RangeAnswer::Look(request_, view, size);
      if (!found.ok()) return found.status();
      answer_ = *std::move(found);
    }
    if (!answer_->Write()) return EtcdPause();
    return std::move(answer_->json());
  }

 private:
  const RangeRequest request_;
  std::optional<RangeAnswer> answer_;
};

class CountCall : public EtcdCall {
 public:
  explicit CountCall(RangeRequest request)
      : request_(std::move(request)), count_(request_.range) {}

  Command Begin() override { return WaitFor(request_.range, request_.stale); }
  absl::StatusOr<EtcdStep> Go(Reply /*reply*/, const EtcdView& view) override {
    if (!count_.Go(view)) return EtcdPause();
    return count_.Answer(view);
  }

 private:
  const RangeRequest request_;
  RangeCount count_;
};

class PutCall : public EtcdCall {
 public:
  explicit PutCall(PutRequest request) {
    write_.mutations.push_back(
        {MutationKind::kPut, std::move(request.key), std::move(request.value)});
  }

  Command Begin() override { return std::move(write_); }
  absl::StatusOr<EtcdStep> Go(Reply /*reply*/, const EtcdView& view) override {
    return absl::StrCat("{", HeaderJson(view, false), "}");
  }

 private:
  Write write_;
};

// Deletes the keys that the range has when the node looks, in one step. Others may have
// added some between its look and that step, so it looks once more.
class DeleteCall : public EtcdCall {
 public:
  explicit DeleteCall(KeyRange range) : range_(std::move(range)) {}

  Command Begin() override {
    if (!range_.IsOne()) return WaitFor(range_, /*stale=*/false);
    looks_ = kLooks;
    Write write;
    write.mutations.push_back({MutationKind::kDelete, range_.key, ""});
    return write;
  }
  absl::StatusOr<EtcdStep> Go(Reply reply, const EtcdView& view) override {
    deleted_ += reply.existed;
    if (looks_++ >= kLooks) return Answer(view);
    absl::StatusOr<std::vector<std::string>> keys = KeysIn(range_, view);
    // The second time something was done, which the error would deny.
    if (!keys.ok() && looks_ == 1) return keys.status();
    if (!keys.ok() || keys->empty()) return Answer(view);
    Write write;
    for (std::string& key : *keys) {
      write.mutations.push_back({MutationKind::kDelete, std::move(key), ""});
    }
    return Command(std::move(write));
  }

 private:
  static constexpr int kLooks = 2;

  std::string Answer(const EtcdView& view) const {
    return absl::StrCat("{", HeaderJson(view, false), DeletedJson(deleted_),
                        "}");
  }

  const KeyRange range_;
  int looks_ = 0;
  uint64_t deleted_ = 0;
};

CallOr MakeRange(const Json& body, bool has_revisions, const User* user) {
  absl::StatusOr<RangeRequest> request = ReadRange(body, has_revisions);
  if (!request.ok()) return request.status();
  const absl::Status may = MayTouch(user, kRightToRead, request->range);
  if (!may.ok()) return may;
  if (request->count_only) {
    return std::make_unique<CountCall>(*std::move(request));
  }
  return std::make_unique<RangeCall>(*std::move(request));
}

// What answers with what was there reads it, too.
absl::Status MayWrite(const User* user, const KeyRange& range, bool prev_kv) {
  absl::Status may = MayTouch(user, kRightToWrite, range);
  if (prev_kv) may.Update(MayTouch(user, kRightToRead, range));
  return may;
}

absl::Status MayWrite(const User* user, const PutRequest& put) {
  return MayWrite(user, {.key = put.key, .end = ""}, put.prev_kv);
}
absl::Status MayWrite(const User* user, const DeleteRequest& request) {
  return MayWrite(user, request.range, request.prev_kv);
}

CallOr MakePut(const Json& body, bool has_revisions, const User* user) {
  absl::StatusOr<PutRequest> request = ReadPut(body, has_revisions);
  if (!request.ok()) return request.status();
  const absl::Status may = MayWrite(user, *request);
  if (!may.ok()) return may;
  if (request->prev_kv) return MakePutAndTell(*std::move(request));
  return std::make_unique<PutCall>(*std::move(request));
}

CallOr MakeDelete(const Json& body, bool has_revisions, const User* user) {
  absl::StatusOr<DeleteRequest> request = ReadDelete(body, has_revisions);
  if (!request.ok()) return request.status();
  const absl::Status may = MayWrite(user, *request);
  if (!may.ok()) return may;
  if (request->prev_kv) return MakeDeleteAndTell(std::move(request->range));
  return std::make_unique<DeleteCall>(std::move(request->range));
}

absl::Status MayDo(const User* user, const TxnRequest& request) {
  absl::Status may;
  for (const Compare& each : request.compares) {
    may.Update(MayTouch(user, kRightToRead, {.key = each.key, .end = ""}));
  }
  for (const auto* branch : {&request.success, &request.failure}) {
    for (const TxnOperation& each : *branch) {
      if (const auto* range = std::get_if<RangeRequest>(&each)) {
        may.Update(MayTouch(user, kRightToRead, range->range));
      } else if (const auto* put = std::get_if<PutRequest>(&each)) {
        may.Update(MayWrite(user, *put));
      } else {
        may.Update(MayWrite(user, std::get<DeleteRequest>(each)));
      }
    }
  }
  return may;
}

CallOr MakeTxn(const Json& body, bool has_revisions, const User* user) {
  if (!has_revisions) {
    return absl::UnimplementedError(
        "kv/txn: nodes take writes without asking each other, so none can "
        "compare and then write; a cluster has this when it was made with "
        "--mode=ordered or --mode=raft");
  }
  absl::StatusOr<TxnRequest> request = ReadTxn(body);
  if (!request.ok()) return request.status();
  const absl::Status may = MayDo(user, *request);
  if (!may.ok()) return may;
  return MakeTxnCall(*std::move(request));
}

struct Method {
  absl::string_view name;
  CallOr (*make)(const Json& body, bool has_revisions, const User* user);
};
constexpr Method kMethods[] = {{"kv/range", MakeRange},
                               {"kv/put", MakePut},
                               {"kv/deleterange", MakeDelete},
                               {"kv/txn", MakeTxn}};

struct Reason {
  absl::string_view prefix;
  absl::string_view why;
};
constexpr Reason kReasons[] = {
    {"lease/", kNoLeases},
    {"kv/lease/", kNoLeases},
    {"kv/compaction",
     "there are no older versions of keys to compact, which need mode ordered "
     "or raft, and that all members have been up with this release"},
    {"auth/",
     "users are in each node's configuration: `distdb user NAME` makes one"},
    {"maintenance/transfer-leadership", "no node leads in this mode"},
    {"maintenance/",
     "`distdb status` and `distdb backup` look after a node, and GET /status "
     "tells of it"},
    {"cluster/",
     "`distdb members` changes the members in the modes raft and ordered; in "
     "the others another machine can take the "
     "place of a dead one, as the manual of the node says"},
    {"election/", "a key that a transaction creates can stand for a leader"},
    {"lock/", "a key that a transaction creates can stand for a lock"},
};

}  // namespace

CallOr MakeEtcdCall(absl::string_view method, const Json& body,
                    bool has_revisions, const User* user) {
  for (const Method& each : kMethods) {
    if (each.name == method) return each.make(body, has_revisions, user);
  }
  for (const Reason& each : kReasons) {
    if (method.substr(0, each.prefix.size()) == each.prefix) {
      return absl::UnimplementedError(
          absl::StrCat(absl::StripSuffix(method, "/"), ": ", each.why));
    }
  }
  return absl::NotFoundError(
      "there is /v3/kv/…, /v3/watch, /v3/lease/…, /v3/maintenance/…, "
      "/v3/cluster/member/list and /v3/auth/authenticate, with the methods of "
      "etcd");
}

}  // namespace distdb
