#include "core/replica/read_queue.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/client/answer.h"
#include "core/store/entry.h"

namespace distdb {
namespace {

size_t WaitingBytes(const Command& command) {
  if (const Get* get = std::get_if<Get>(&command)) {
    size_t bytes = kWaitingReadBytes + get->key.size();
    for (const std::string& key : get->more_keys)
      bytes += sizeof(std::string) + key.size();
    return bytes;
  }
  const List& list = std::get<List>(command);
  return kWaitingReadBytes + list.prefix.size() + list.start.size();
}

absl::Status CheckKey(absl::string_view what, absl::string_view key,
                      size_t bytes_max) {
  if (key.size() <= bytes_max) return absl::OkStatus();
  return TooLong(what, key.size(), bytes_max);
}

// Without a log, a store has no time after a start until the node knows it. It would show keys that
// the node has reported as expired before. The own clock only selects the reads that must wait.
bool MayShowExpiredKey(const Command& read, const Store& store,
                       const Timekeeper& time) {
  const int64_t now = time.wall_now().value() / kMillisecond;
  if (store.time() != 0 || store.next_expiry() > now) return false;
  const Get* const get = std::get_if<Get>(&read);
  // A Get without a key is the barrier of a read of any keys.
  if (get == nullptr || get->key.empty()) return true;
  return get->AnyKey([&](const std::string& key) {
    const EntryPtr entry = store.Peek(key);
    return entry != nullptr && entry->expires_at <= now;
  });
}

}  // namespace

void ReadQueue::Add(const Request& request, Dot at_least, bool stale,
                    Effects& effects) {
  const auto refuse = [&](absl::Status why) {
    effects.replies.push_back(
        Answer(request.client, request.request, std::move(why)));
  };
  // A token of an earlier epoch may name a node that has left.
  if (at_least.seq > Seq(0) && at_least.seq <= config_.start) at_least = Dot();
  if (absl::Status status = Validate(request.command, at_least); !status.ok()) {
    return refuse(std::move(status));
  }
  const uint64_t ticket = stale ? 0 : replicator_.BeginRead();
  if (IsReady(request.command, at_least, ticket)) {
    return Serve(request.client, request.request, request.command, effects);
  }
  const size_t bytes = WaitingBytes(request.command);
  if (bytes_ + bytes > config_.waiting_reads_bytes_max) {
    return refuse(absl::ResourceExhaustedError(
        absl::StrCat("too many reads are waiting for earlier writes (",
                     waiting_.size(), " reads, ", bytes_, " bytes); retry")));
  }
  bytes_ += bytes;
  const Duration timeout = request.TimeoutOr(config_.request_timeout);
  order_.Add(time_.now() + timeout, waiting_.empty());
  if (stale || waiting_.empty()) last_stale_at_ = time_.now();
  waiting_.push_back({request.client, request.request, request.command, timeout,
                      at_least, ticket, time_.now()});
  timeout_at_ = std::min(timeout_at_, DeadlineOf(waiting_.back()));
}

absl::Status ReadQueue::Validate(const Command& command, Dot at_least) const {
  if (at_least.origin.value() >= static_cast<uint32_t>(config_.nodes)) {
    return absl::InvalidArgumentError(
        absl::StrCat("the token names node ", at_least.origin.value() + 1,
                     ", but the cluster size is ", config_.nodes));
  }
  absl::Status status;
  if (const Get* get = std::get_if<Get>(&command)) {
    get->AnyKey([&](const std::string& key) {
      status = CheckKey("a key", key, kKeyBytesMax);
      return !status.ok();
    });
  } else if (const List* list = std::get_if<List>(&command)) {
    if (list->limit < 1 || list->limit > kListLimitMax) {
      return absl::InvalidArgumentError(
          absl::StrCat("a limit of ", list->limit,
                       " keys: must be between 1 and ", kListLimitMax));
    }
    status = CheckKey("a prefix", list->prefix, kKeyBytesMax);
    // The next page starts at a key with a zero byte appended.
    status.Update(CheckKey("a start", list->start, kKeyBytesMax + 1));
  }
  return status;
}

bool ReadQueue::HasApplied(Dot dot) const {
  return dot.seq == Seq(0) || replicator_.Seen(dot.origin) >= dot.seq;
}

// Whether the read could see less than this node has reported to have.
bool ReadQueue::IsInDoubt(const Command& read) const {
  if (!recovery_.HasReachedStart()) return true;
  const transfer::Doubts& doubts = recovery_.transfer().doubts();
  const bool is_all = recovery_.MayLackAll() || AwaitsReports();
  if (const Get* get = std::get_if<Get>(&read)) {
    return !get->stale && (is_all || get->AnyKey([&](const std::string& key) {
      return doubts.IsAbout(key);
    }));
  }
  const List& list = std::get<List>(read);
  return !list.stale && (is_all || doubts.IsAbout(list));
}

bool ReadQueue::IsReady(const Command& read, Dot at_least,
                        uint64_t ticket) const {
  if (store_.is_mid_write()) return false;
  if (!has_one_log_ && MayShowExpiredKey(read, store_, time_)) return false;
  return HasApplied(at_least) && replicator_.ReadableUpTo() >= ticket &&
         !IsInDoubt(read) && (ticket == 0 || !time_.AwaitsTicks());
}

bool ReadQueue::AddEntry(const Get& get, const std::string& key,
                         ValueReader& reader, Reply& reply) {
  const EntryPtr entry = get.ReadsValue() ? store_.Find(key) : store_.Peek(key);
  if (!get.more_keys.empty()) reply.which_existed.push_back(entry != nullptr);
  if (entry == nullptr) return true;
  const ValueView value = get.ReadsValue() ? entry->value : ValueView();
  reply.value_bytes = entry->value.size();
  joined_bytes_ += get.part.In(value.size()).second;
  if (joined_bytes_ > kJoinedGetsBytesMax) return false;
  reply.entries.push_back({key, get.part.Of(reader.Read(value))});
  if (has_one_log_) reply.version = entry->version.timestamp.value();
  if (entry->expires_at != kNoExpiry) {
    const int64_t time = has_one_log_ ? time_.LogTime() : store_.time();
    reply.expires_at_ms = entry->expires_at;
    reply.left = std::max<int64_t>(entry->expires_at - time, 0);
  }
  return true;
}

void ReadQueue::Serve(ClientId client, RequestId request,
                      const Command& command, Effects& effects) {
  Reply reply = Answer(client, request, absl::OkStatus());
  const Get* const get = std::get_if<Get>(&command);
  if (get != nullptr &&
      (std::exchange(last_client_, client) != client || !get->is_joined))
    joined_bytes_ = 0;
  ValueReader reader;
  if (store_.is_restoring()) {
    reply.status = RestoreInProgress();
  } else if (get == nullptr) {
    reply.entries = store_.Page(std::get<List>(command), reply.more, reader);
  } else if (get->AnyKey([&](const std::string& key) {
               return !AddEntry(*get, key, reader, reply);
             })) {
    reply = Answer(
        client, request,
        absl::InvalidArgumentError(
            "the values are too large to read at once: request fewer keys"));
  }
  if (!reader.ok()) reply = Answer(client, request, reader.status());
  effects.replies.push_back(std::move(reply));
}

void ReadQueue::ServeReady(Effects& effects) {
  readable_ = replicator_.ReadableUpTo();
  if (waiting_.empty()) return;
  // Tickets ascend, so only a stale read can overtake an unconfirmed one.
  const auto end = std::ranges::find_if(waiting_, [&](const Waiting& read) {
    return read.ticket > readable_ && read.since > last_stale_at_;
  });
  const auto kept =
      std::remove_if(waiting_.begin(), end, [&](const Waiting& read) {
        if (!IsReady(read.command, read.at_least, read.ticket)) {
          return false;
        }
        bytes_ -= WaitingBytes(read.command);
        Serve(read.client, read.request, read.command, effects);
        return true;
      });
  waiting_.erase(kept, end);
  DISTDB_CHECK(waiting_.empty() == (bytes_ == 0),
               "only waiting reads take memory");
}

bool ReadQueue::CannotCatchUp(const Waiting& read) const {
  return read.ticket > replicator_.ReadableUpTo() &&
         absl::IsUnavailable(replicator_.Admission());
}

Time ReadQueue::DeadlineOf(const Waiting& read) const {
  // The writes that it must see may never fit, so the client should move on soon.
  return read.since + (CannotCatchUp(read)
                           ? std::min(read.timeout, 2 * config_.resend_interval)
                           : read.timeout);
}

absl::Status ReadQueue::TimeoutError(const Waiting& read) const {
  if (CannotCatchUp(read)) {
    if (!replicator_.Counts(config_.self)) return replicator_.Admission();
    return absl::UnavailableError(
        "this node's disk is full, so it lacks recent writes; free disk space, "
        "or use another node");
  }
  if (store_.is_mid_write()) {
    return absl::DeadlineExceededError(
        "this node is still applying a long write or a snapshot, or waits for "
        "the repair of a damaged value; retry, or use another node");
  }
  if (!has_one_log_ && MayShowExpiredKey(read.command, store_, time_)) {
    return absl::UnavailableError(
        "this node does not know the time, so it cannot tell which keys have "
        "expired; correct the clocks, or start more nodes");
  }
  if (!HasApplied(read.at_least)) {
    return absl::DeadlineExceededError(
        "the write that the token names did not reach this node in time");
  }
  if (!recovery_.HasReachedStart() ||
      (!recovery_.transfer().IsWhole() && IsInDoubt(read.command))) {
    return absl::DeadlineExceededError(
        "this node is still catching up by state transfer; retry, or use "
        "another node");
  }
  return absl::DeadlineExceededError(
      "a quorum did not respond in time, so this node may lack acknowledged "
      "writes; retry, or read its local state (--stale)");
}

void ReadQueue::TimeOut(Effects& effects) {
  timeout_at_ = kNever;
  // A full disk shortens some deadlines, which `order_` does not know.
  const bool is_full = absl::IsUnavailable(replicator_.Admission());
  auto end = waiting_.begin();
  for (; end != waiting_.end(); ++end) {
    const Time deadline = DeadlineOf(*end);
    if (deadline <= time_.now()) continue;
    timeout_at_ = std::min(timeout_at_, deadline);
    if (!is_full && !order_.MayPrecede(deadline, timeout_at_)) break;
  }
  const auto kept =
      std::remove_if(waiting_.begin(), end, [&](const Waiting& read) {
        if (DeadlineOf(read) > time_.now()) return false;
        bytes_ -= WaitingBytes(read.command);
        effects.replies.push_back(
            Answer(read.client, read.request, TimeoutError(read)));
        return true;
      });
  waiting_.erase(kept, end);
}

}  // namespace distdb
