#include "core/service/plain_calls.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/etcd/read.h"
#include "core/transaction.h"

namespace distdb::service {
namespace {

std::string PrefixOf(const etcd::KeyRange& range) {
  const auto& [key, end] = range;
  if (range.IsOne()) return key;
  if (range.IsOpen()) return "";
  const auto differ =
      std::mismatch(key.begin(), key.end(), end.begin(), end.end());
  return {key.begin(), differ.first};
}

// A read that is answered once the store has what a read of this range must see.
Command WaitFor(const etcd::KeyRange& range, bool stale) {
  if (range.IsOne()) {
    return Get{.key = range.key, .at_least = {}, .stale = stale};
  }
  return List{.prefix = PrefixOf(range),
              .start = range.key,
              .limit = 1,
              .at_least = {},
              .stale = stale};
}

// One attempt at a transaction: its answer, and the command that makes it true.
class Attempt {
 public:
  Attempt(const PlainReader& reader, uint64_t index)
      : reader_(reader), index_(index) {}

  absl::StatusOr<etcd::TxnAnswer> Run(const etcd::Txn& txn) {
    etcd::TxnAnswer answer{.succeeded = true};
    ValueReader values;
    for (const etcd::Compare& compare : txn.compares) {
      std::optional<etcd::KeyValueView> kv = Guarded(compare.keys.key);
      // These two are only compared with 0.
      if (kv.has_value()) kv->lineage.create_revision = kv->lineage.version = 1;
      answer.succeeded &=
          etcd::Satisfies(kv.has_value() ? &*kv : nullptr, compare, values);
    }
    if (!values.ok()) return values.status();
    for (const etcd::Operation& each :
         answer.succeeded ? txn.success : txn.failure) {
      absl::Status status = Add(each, answer.responses.emplace_back());
      if (!status.ok()) return status;
    }
    return answer;
  }

  Transaction& command() { return command_; }

 private:
  std::optional<etcd::KeyValueView> Guarded(const std::string& key) {
    const std::optional<etcd::KeyValueView> kv = reader_.Find(key);
    if (guarded_.insert(key).second)
      command_.guards.push_back(
          {key, kv.has_value() ? kv->lineage.mod_revision : 0});
    return kv;
  }

  absl::Status Add(const etcd::Operation& operation,
                   etcd::OperationAnswer& answer) {
    if (const auto* range = std::get_if<etcd::Range>(&operation.is)) {
      if (range->keys.IsOne()) Guarded(range->keys.key);
      absl::StatusOr<etcd::RangeAnswer> found = reader_.Range(*range);
      if (!found.ok()) return found.status();
      answer = {index_, *std::move(found)};
      return absl::OkStatus();
    }
    if (const auto* put = std::get_if<etcd::Put>(&operation.is)) {
      command_.operations.push_back(
          {.kind = OperationKind::kSet, .key = put->key, .value = put->value});
      auto& previous = answer.is.emplace<etcd::PutAnswer>().previous;
      return put->prev_kv ? ReadPrevious(put->key, previous) : absl::OkStatus();
    }
    const auto& [keys, prev_kv] = std::get<etcd::DeleteRange>(operation.is);
    command_.operations.push_back(
        {.kind = OperationKind::kDelete, .key = keys.key});
    auto& deleted = answer.is.emplace<etcd::DeleteAnswer>();
    std::optional<etcd::KeyValue> previous;
    absl::Status status =
        prev_kv ? ReadPrevious(keys.key, previous) : absl::OkStatus();
    if (previous.has_value()) deleted.previous.push_back(*std::move(previous));
    return status;
  }

  absl::Status ReadPrevious(const std::string& key,
                            std::optional<etcd::KeyValue>& previous) {
    const std::optional<etcd::KeyValueView> kv = Guarded(key);
    if (!kv.has_value()) return absl::OkStatus();
    absl::StatusOr<etcd::KeyValue> copy = reader_.Previous(*kv);
    if (!copy.ok()) return copy.status();
    previous = *std::move(copy);
    return absl::OkStatus();
  }

  PlainReader reader_;
  const uint64_t index_;
  Transaction command_;
  std::set<std::string> guarded_;
};

}  // namespace

void PlainCalls::Execute(const Context& context, Command write,
                         OnWritten then) {
  const StreamId stream = context.stream;
  auto follow = [this, stream, then = std::move(then)](Reply& reply) mutable {
    if (!reply.status.ok()) return host_.Fail(stream, reply.status);
    reads_.FollowWrite(
        stream, [this, stream, then = std::move(then),
                 reply = std::move(reply)](const StoreView& view) {
          if (view->history() == nullptr) return then(view, reply);
          host_.Fail(stream, absl::DeadlineExceededError(
                                 "the MVCC history began during this request, "
                                 "which may have taken effect"));
        });
  };
  steps_.Execute(context, std::move(write), std::move(follow));
}

// The call would otherwise report log indexes as revisions.
ReadGate::Serve PlainCalls::WhilePlain(StreamId stream, auto serve) {
  return [this, stream, serve = std::move(serve)](const StoreView& view) {
    if (view->history() == nullptr) return serve(view);
    host_.Fail(stream,
               absl::UnavailableError(
                   "the MVCC history began during this request; retry"));
  };
}

void PlainCalls::Handle(const Context& context, Request request) {
  const StreamId stream = context.stream;
  if (auto* put = std::get_if<etcd::Put>(&request))
    return Put(context, std::move(*put));
  if (const auto* read = std::get_if<Read>(&request)) {
    auto serve = [this, stream, again = context.LocalNeeds(),
                  range = read->range](const StoreView& view) {
      ServeRange(view, stream, again, range);
    };
    return reads_.ReadAfter(WaitFor(read->range.keys, read->serializable),
                            context, WhilePlain(stream, std::move(serve)));
  }
  if (const auto* range = std::get_if<etcd::DeleteRange>(&request)) {
    ReadGate::Serve serve = WhilePlain(stream, [this, context, range = *range](
                                                   const StoreView& view) {
      Delete(view, context, range, /*passes=*/range.keys.IsOne() ? 1 : 2, {});
    });
    if (range->keys.IsOne())
      return reads_.Read(stream, context.LocalNeeds(), std::move(serve));
    return reads_.ReadAfter(WaitFor(range->keys, /*stale=*/false), context,
                            std::move(serve));
  }
  auto& call = std::get<Transact>(request);
  const auto respond = [this, stream](const StoreView&,
                                      absl::StatusOr<Response> response) {
    if (!response.ok()) return host_.Fail(stream, response.status());
    host_.Respond(stream, *std::move(response));
  };
  auto serve = [=, this, txn = std::move(call.txn)](const StoreView& view) {
    Commit(view, context, txn, 1, respond);
  };
  reads_.ReadAfter(Get{.stale = call.serializable}, context,
                   WhilePlain(stream, std::move(serve)));
}

void PlainCalls::ServeRange(const StoreView& view, StreamId stream,
                            const ReadNeeds& again, const etcd::Range& range) {
  if (range.count_only) return Count(view, stream, again, range.keys, 0);
  absl::StatusOr<etcd::RangeAnswer> answer = Reader(view).Range(range);
  if (!answer.ok()) return host_.Fail(stream, answer.status());
  host_.Respond(stream, {index_, *std::move(answer)});
}

void PlainCalls::Count(const StoreView& view, StreamId stream,
                       const ReadNeeds& again, etcd::KeyRange rest,
                       int64_t count) {
  if (Reader(view).Count(rest, count))
    return host_.Respond(stream, {index_, etcd::RangeAnswer{.count = count}});
  steps_.Yield(stream, [=, this] {
    reads_.Read(stream, again, [=, this](const StoreView& later) {
      Count(later, stream, again, rest, count);
    });
  });
}

void PlainCalls::Put(const Context& context, etcd::Put put) {
  const StreamId stream = context.stream;
  if (put.prev_kv) {
    auto serve = [this, context, put = std::move(put)](const StoreView& view) {
      Swap(view, context, put);
    };
    return reads_.Read(stream, context.LocalNeeds(),
                       WhilePlain(stream, std::move(serve)));
  }
  Write write;
  write.mutations.push_back(
      {MutationKind::kPut, std::move(put.key), std::move(put.value)});
  Execute(context, std::move(write),
          [this, stream](const StoreView&, const Reply&) {
            host_.Respond(stream, {0, etcd::PutAnswer()});
          });
}

void PlainCalls::Swap(const StoreView& view, const Context& context,
                      etcd::Put put) {
  const auto respond = [this, stream = context.stream](
                           const StoreView&,
                           absl::StatusOr<Response> response) {
    if (!response.ok()) return host_.Fail(stream, response.status());
    auto& only = std::get<etcd::TxnAnswer>(response->is).responses[0];
    host_.Respond(stream, {0, std::get<etcd::PutAnswer>(std::move(only.is))});
  };
  Commit(view, context, {.success = {{std::move(put)}}}, 1, respond);
}

void PlainCalls::Delete(const StoreView& view, const Context& context,
                        const etcd::DeleteRange& range, int passes,
                        etcd::DeleteAnswer done) {
  const auto finish = [this, stream = context.stream](
                          const absl::Status& status,
                          etcd::DeleteAnswer& answer) {
    // An error would deny what the first pass has done.
    if (!status.ok() && answer.deleted == 0) return host_.Fail(stream, status);
    host_.Respond(stream, {0, std::move(answer)});
  };
  if (passes == 0) return finish(absl::OkStatus(), done);
  absl::StatusOr<std::vector<std::string>> keys = std::vector{range.keys.key};
  if (!range.keys.IsOne()) keys = Reader(view).Keys(range.keys);
  if (!keys.ok() || keys->empty()) return finish(keys.status(), done);
  if (!range.prev_kv) {
    Write write;
    for (std::string& key : *keys)
      write.mutations.push_back({MutationKind::kDelete, std::move(key)});
    return Execute(context, std::move(write),
                   [=, this](const StoreView& later, const Reply& reply) {
                     Delete(later, context, range, passes - 1,
                            {.deleted = done.deleted + reply.existed});
                   });
  }
  etcd::Txn txn;
  for (std::string& key : *keys)
    txn.success.push_back({etcd::DeleteRange{{std::move(key), ""}, true}});
  Commit(
      view, context, txn, 1,
      [=, this](const StoreView& later,
                absl::StatusOr<Response> response) mutable {
        if (!response.ok()) return finish(response.status(), done);
        for (auto& each : std::get<etcd::TxnAnswer>(response->is).responses) {
          auto& one = std::get<etcd::DeleteAnswer>(each.is);
          done.deleted += one.deleted;
          for (etcd::KeyValue& kv : one.previous)
            done.previous.push_back(std::move(kv));
        }
        Delete(later, context, range, passes - 1, std::move(done));
      });
}

void PlainCalls::Commit(const StoreView& view, const Context& context,
                        const etcd::Txn& txn, int attempt,
                        const OnCommit& then) {
  if (attempt > kAttemptsMax) {
    return then(view, absl::AbortedError(absl::StrCat(
                          "concurrent writes changed these keys in each of ",
                          kAttemptsMax,
                          " attempts; the request was not applied, retry")));
  }
  Attempt plan(Reader(view), index_);
  absl::StatusOr<etcd::TxnAnswer> planned = plan.Run(txn);
  if (!planned.ok()) return then(view, planned.status());
  if (plan.command().operations.empty())
    return then(view, Response{index_, *std::move(planned)});
  Execute(context, std::move(plan.command()),
          [=, this, answer = *std::move(planned)](const StoreView& later,
                                                  const Reply& reply) mutable {
            if (!reply.executed)
              return Commit(later, context, txn, attempt + 1, then);
            size_t write = 0;
            for (etcd::OperationAnswer& each : answer.responses) {
              if (auto* deleted = std::get_if<etcd::DeleteAnswer>(&each.is))
                deleted->deleted = reply.results[write].integer;
              if (!std::holds_alternative<etcd::RangeAnswer>(each.is)) ++write;
            }
            // Writes may share a log index, so none reports it as its revision.
            then(later, Response{0, std::move(answer)});
          });
}

}  // namespace distdb::service
