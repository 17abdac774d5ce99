// The reads of a replica: those that are served at once, and those that wait
// for the write that they are to see.

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "core/answer.h"
#include "core/replica.h"
#include "core/transfer/recovery.h"

namespace distdb {
namespace {

// What a read takes in the budget of those that wait.
size_t WaitingBytes(const Command& command) {
  if (const Get* get = std::get_if<Get>(&command)) {
    return kWaitingReadBytes + get->key.size();
  }
  const List& list = std::get<List>(command);
  return kWaitingReadBytes + list.prefix.size() + list.start.size();
}

// Where the disk is full, a read waits for so many of Config::resend_interval.
constexpr int kIntervalsWhenFull = 2;

// Whether the read may wait in vain: what it is to see may find no room here.
template <typename Read>
bool LacksRoom(const Read& read, const Replicator& replicator) {
  return read.number > replicator.ReadableUpTo() &&
         absl::IsUnavailable(replicator.Admission());
}

// When it is answered that it was not served.
template <typename Read>
Time EndOf(const Read& read, const Replicator& replicator,
           const Config& config) {
  if (!LacksRoom(read, replicator)) return read.deadline;
  const Time begun =
      read.deadline - read.request.TimeoutOr(config.request_timeout);
  return std::min(read.deadline,
                  begun + kIntervalsWhenFull * config.resend_interval);
}

absl::Status CheckKey(absl::string_view what, absl::string_view key,
                      size_t bytes_max) {
  if (key.size() <= bytes_max) return absl::OkStatus();
  return TooLong(what, key.size(), bytes_max);
}

}  // namespace

void Replica::HandleRead(const Request& request, Dot at_least, bool stale,
                         Effects& effects) {
  absl::Status status = CheckRead(request.command, at_least);
  if (!status.ok()) {
    effects.replies.push_back(
        Answer(request.client, request.request, std::move(status)));
    return;
  }
  const uint64_t number = stale ? 0 : replicator_->BeginRead();
  if (MayServe(request.command, at_least, number)) {
    return ServeRead(request, effects);
  }
  status = AdmitRead(request.command);
  if (!status.ok()) {
    effects.replies.push_back(
        Answer(request.client, request.request, std::move(status)));
    return;
  }
  const Time deadline =
      time_.now() + request.TimeoutOr(config_.request_timeout);
  waiting_reads_bytes_ += WaitingBytes(request.command);
  pending_reads_.push_back({request, at_least, number, deadline});
  expire_at_ =
      std::min(expire_at_, EndOf(pending_reads_.back(), *replicator_, config_));
}

bool Replica::IsDoubtful(const Command& read) const {
  const transfer::Doubts& doubts = transfer().doubts();
  const bool is_all = recovery_->MayLackAll();
  if (const Get* get = std::get_if<Get>(&read)) {
    return !get->stale && (is_all || doubts.IsAbout(get->key));
  }
  const List& list = std::get<List>(read);
  return !list.stale && (is_all || doubts.IsAbout(list));
}

bool Replica::MayServe(const Command& read, Dot at_least,
                       uint64_t number) const {
  return HasApplied(at_least) && replicator_->ReadableUpTo() >= number &&
         !IsDoubtful(read);
}

absl::Status Replica::CheckRead(const Command& command, Dot at_least) const {
  if (at_least.origin.value() >= static_cast<uint32_t>(config_.nodes)) {
    return absl::InvalidArgumentError(
        absl::StrCat("the token names node ", at_least.origin.value() + 1,
                     " of a cluster of ", config_.nodes));
  }
  absl::Status status;
  if (const Get* get = std::get_if<Get>(&command)) {
    status = CheckKey("a key", get->key, kKeyBytesMax);
  } else if (const List* list = std::get_if<List>(&command)) {
    if (list->limit < 1 || list->limit > kListLimitMax) {
      return absl::InvalidArgumentError(
          absl::StrCat("a limit of ", list->limit, " keys: give between 1 and ",
                       kListLimitMax));
    }
    status = CheckKey("a prefix", list->prefix, kKeyBytesMax);
    // The next page starts at a key with a zero byte appended.
    status.Update(CheckKey("a start", list->start, kKeyBytesMax + 1));
  }
  return status;
}

absl::Status Replica::AdmitRead(const Command& command) const {
  if (waiting_reads_bytes_ + WaitingBytes(command) <=
      config_.waiting_reads_bytes_max) {
    return absl::OkStatus();
  }
  return absl::ResourceExhaustedError(absl::StrCat(
      pending_reads_.size(), " reads wait already for writes that they are to ",
      "see, of ", waiting_reads_bytes_, " bytes: try again"));
}

void Replica::ServeRead(const Request& request, Effects& effects) const {
  Reply reply = Answer(request.client, request.request, absl::OkStatus());
  if (const Get* get = std::get_if<Get>(&request.command)) {
    if (const EntryPtr entry = store_.Find(get->key); entry != nullptr) {
      reply.entries.push_back({get->key, std::string(entry->value)});
      NoteEntry(*entry, reply);
    }
  } else if (const List* list = std::get_if<List>(&request.command)) {
    reply.entries = store_.Page(*list, reply.more);
  }
  effects.replies.push_back(std::move(reply));
}

void Replica::NoteEntry(const Entry& entry, Reply& reply) const {
  if (MayTransact()) reply.version = entry.version.timestamp.value();
  if (entry.expires_at == kNoExpiry) return;
  reply.expires_at_ms = entry.expires_at;
  const int64_t time = MayTransact() ? LogTime() : store_.time();
  reply.left = std::max<int64_t>(entry.expires_at - time, 0);
}

void Replica::AnswerReads(Effects& effects) {
  readable_ = replicator_->ReadableUpTo();
  if (pending_reads_.empty()) return;
  std::deque<PendingRead> still_waiting;
  for (PendingRead& read : pending_reads_) {
    if (MayServe(read.request.command, read.at_least, read.number)) {
      waiting_reads_bytes_ -= WaitingBytes(read.request.command);
      ServeRead(read.request, effects);
    } else {
      still_waiting.push_back(std::move(read));
    }
  }
  pending_reads_ = std::move(still_waiting);
}

void Replica::ExpireReads(Effects& effects) {
  std::erase_if(pending_reads_, [&](const PendingRead& read) {
    if (const Time end = EndOf(read, *replicator_, config_);
        end > time_.now()) {
      expire_at_ = std::min(expire_at_, end);
      return false;
    }
    const auto& [request, at_least, number, deadline] = read;
    const bool lacks_room = LacksRoom(read, *replicator_);
    effects.replies.push_back(Answer(
        request.client, request.request,
        lacks_room
            ? absl::UnavailableError(
                  "this node's disk is full, so it lacks what was written "
                  "since; free some room there, or ask another node")
            : absl::DeadlineExceededError(
                  !HasApplied(at_least)
                      ? "the write that the token names has not come in time"
                  : !transfer().IsWhole() && IsDoubtful(request.command)
                      ? "this node is still getting from others what it lacks; "
                        "ask "
                        "another one, or again"
                      : "no majority of the nodes has answered in time, so "
                        "this node "
                        "may lack what others were told; ask for what is here "
                        "(--stale), or again")));
    waiting_reads_bytes_ -= WaitingBytes(request.command);
    return true;
  });
}

}  // namespace distdb
