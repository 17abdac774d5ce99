// Journal: a replica's records on their way to disk.
//
// It numbers records, hands them to the driver through Effects::persist, keeps
// each until it is durable, and issues it again after a full disk has refused
// it. Every replicator has one.
//
//   journal.Append({.kind = …, .instance = …}, effects);
//   …
//   // on Persisted{token}:
//   while (std::optional<Record> record = journal.PopDurable(token)) { … }
//
// Invariants:
//   1. Tokens ascend; a record that was refused gets a new one.
//   2. Records become durable in the order in which they were appended.
//   3. While `full`, nothing is handed over; what was refused and what was
//      appended since is handed over together when the retry is due.
//
// Public: programs of other workspaces include this header, and what it names.

#ifndef DISTDB_CORE_JOURNAL_H_
#define DISTDB_CORE_JOURNAL_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "core/base/fifo.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "core/protocol/record.h"

namespace distdb {

class Journal {
 public:
  // A refused record is issued again after `retry_interval`.
  explicit Journal(Duration retry_interval) : retry_interval_(retry_interval) {}

  // A record that survived; tokens must ascend: false if this one does not.
  bool Recover(Token token) {
    if (token < next_token_) return false;
    next_token_ = token + 1;
    return true;
  }

  // Records on their way to disk.
  size_t size() const { return pending_.size(); }
  // The first of them, or the next one to be appended. Requires !full().
  Token FirstPending() const {
    return pending_.empty() ? next_token_ : pending_.front().token;
  }

  bool full() const { return retry_at_ != kNever; }
  // Much waits for a full disk. The retry needs room for all of it, so no more should be appended.
  bool IsBackedUp() const { return refused_bytes_ > kRefusedBytesMax; }
  // What a write is told while it is full: Unavailable.
  absl::Status Admission() const {
    return full()
               ? absl::UnavailableError(
                     "the disk is full: writes resume when space is available")
               : absl::OkStatus();
  }
  // HandleTick is due by then.
  Time NextDeadline() const { return retry_at_; }

  void Append(Record record, Effects& effects) {
    if (!full()) {
      record.token = NextToken();
      effects.persist.push_back(record);
    }
    if (refused_bytes_ > 0) refused_bytes_ += record.payload.size();
    pending_.push_back(std::move(record));
  }

  // The oldest record not yet returned that Persisted{token} made durable.
  std::optional<Record> PopDurable(Token token) {
    if (pending_.empty() || pending_.front().token == kRefused ||
        pending_.front().token > token) {
      return std::nullopt;
    }
    if (!full()) refused_bytes_ = 0;
    return pending_.pop_front();
  }

  // The disk took nothing from `token` on.
  void Refuse(Token token, Time now) {
    retry_at_ = now + retry_interval_;
    refused_bytes_ = 1;
    for (size_t i = 0; i < pending_.size(); ++i) {
      Record& record = pending_[i];
      if (record.token >= token) record.token = kRefused;
      refused_bytes_ += record.payload.size();
    }
  }

  void HandleTick(Time now, Effects& effects) {
    if (now < retry_at_) return;
    Retry(effects);
  }

  // See fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(next_token_, pending_, retry_at_, refused_bytes_);
  }

 private:
  // Issues again what the disk refused.
  void Retry(Effects& effects);

  static constexpr Token kRefused{0};
  static constexpr size_t kRefusedBytesMax = 256 * 1024;

  Token NextToken() { return std::exchange(next_token_, next_token_ + 1); }

  Duration retry_interval_;
  Token next_token_{1};
  Fifo<Record> pending_;
  Time retry_at_ = kNever;
  size_t refused_bytes_ = 0;  // Positive from a refusal until a retry succeeds.
};

}  // namespace distdb

#endif  // DISTDB_CORE_JOURNAL_H_
