#include "core/service/plain_calls.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/etcd/read.h"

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

}  // namespace

void PlainCalls::Execute(const Context& context, Command write,
                         OnWritten then) {
  const StreamId stream = context.stream;
  auto follow = [this, stream, then = std::move(then)](Reply& reply) mutable {
    if (!reply.status.ok()) return host_.Fail(stream, reply.status);
    reads_.FollowWrite(stream,
                       [then = std::move(then), reply = std::move(reply)](
                           const StoreView& view) { then(view, reply); });
  };
  steps_.Execute(context, std::move(write), std::move(follow));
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
                            context, std::move(serve));
  }
  const etcd::KeyRange& keys = std::get<etcd::DeleteRange>(request).keys;
  auto serve = [this, context, keys](const StoreView& view) {
    Delete(view, context, keys, /*passes=*/keys.IsOne() ? 1 : 2, /*deleted=*/0);
  };
  if (keys.IsOne())
    return reads_.Read(stream, context.LocalNeeds(), std::move(serve));
  reads_.ReadAfter(WaitFor(keys, /*stale=*/false), context, std::move(serve));
}

void PlainCalls::ServeRange(const StoreView& view, StreamId stream,
                            const ReadNeeds& again, const etcd::Range& range) {
  // The call would otherwise report log indexes as revisions.
  if (view->history() != nullptr) {
    return host_.Fail(stream,
                      absl::UnavailableError(
                          "the MVCC history began during this request; retry"));
  }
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
  Write write;
  write.mutations.push_back(
      {MutationKind::kPut, std::move(put.key), std::move(put.value)});
  Execute(context, std::move(write),
          [this, stream](const StoreView&, const Reply&) {
            host_.Respond(stream, {0, etcd::PutAnswer()});
          });
}

void PlainCalls::Delete(const StoreView& view, const Context& context,
                        const etcd::KeyRange& range, int passes,
                        int64_t deleted) {
  const auto finish = [&](const absl::Status& status) {
    // An error would deny what the first pass has done.
    if (!status.ok() && deleted == 0) return host_.Fail(context.stream, status);
    host_.Respond(context.stream, {0, etcd::DeleteAnswer{.deleted = deleted}});
  };
  if (passes == 0) return finish(absl::OkStatus());
  absl::StatusOr<std::vector<std::string>> keys = std::vector{range.key};
  if (!range.IsOne()) keys = Reader(view).Keys(range);
  if (!keys.ok() || keys->empty()) return finish(keys.status());
  Write write;
  for (std::string& key : *keys)
    write.mutations.push_back({MutationKind::kDelete, std::move(key)});
  Execute(context, std::move(write),
          [=, this](const StoreView& later, const Reply& reply) {
            Delete(later, context, range, passes - 1, deleted + reply.existed);
          });
}

}  // namespace distdb::service
