// HeldBack: what may leave only once these records are on disk. Whoever drives
// a replica keeps Effects::send_after_persist in one.
//
//   held.HandOver(effects.persist);                    // first, in every step
//   for (Envelope& envelope : effects.send_after_persist) {
//     held.Add(std::move(envelope));
//   }
//   while (std::optional<Envelope> next = held.Release()) Send(*next);
//   …
//   held.Persist(token);      // the disk has all up to here: then Release, and
//                             // then tell the replica (Persisted)
//   held.Refuse(token);       // it took nothing from here on: then tell the
//                             // replica (PersistFailed)
//
// Guarantees:
//   1. What a step adds is released once the records of this step and of all
//      earlier ones are on disk, also when the step has none of its own.
//   2. It is released in the order in which it was added.
//   3. Records that a full disk has refused are on disk once those are which
//      the replica issues in their place, all of them in one step (journal.h).
//      Whatever is added until then waits for them, too.
//
// Allocates only when it holds more than it ever did. T is default-
// constructible and cheap to move.

#ifndef DISTDB_CORE_DRIVER_HELD_BACK_H_
#define DISTDB_CORE_DRIVER_HELD_BACK_H_

#include <cstddef>
#include <limits>
#include <optional>
#include <utility>

#include "absl/types/span.h"
#include "core/base/check.h"
#include "core/base/fifo.h"
#include "core/base/types.h"
#include "core/protocol/record.h"

namespace distdb {

template <typename T>
class HeldBack {
 public:
  // The records of a step, which may be none.
  void HandOver(absl::Span<const Record> records) {
    if (records.empty()) return;
    DISTDB_CHECK(records.front().token > last_, "tokens ascend");
    last_ = records.back().token;
    if (!refused_) return;
    refused_ = false;
    for (size_t i = 0; i < held_.size(); ++i) {
      if (held_[i].after == kRefused) held_[i].after = last_;
    }
  }

  // Of the step whose records were handed over last.
  void Add(T what) {
    held_.push_back({refused_ ? kRefused : last_, std::move(what)});
  }

  // The next that may leave, if any.
  std::optional<T> Release() {
    if (held_.empty() || held_.front().after > durable_) return std::nullopt;
    return held_.pop_front().what;
  }

  // Every record up to `token` is on disk.
  void Persist(Token token) {
    DISTDB_CHECK(token >= durable_, "what is durable stays so");
    durable_ = token;
  }

  // The disk took no record from `first` on.
  void Refuse(Token first) {
    refused_ = true;
    for (size_t i = 0; i < held_.size(); ++i) {
      if (held_[i].after >= first) held_[i].after = kRefused;
    }
  }

  // The process has ended: nothing of this will ever leave. Calls `lose` with
  // each, and is then as new.
  template <typename Lose>
  void Clear(Lose lose) {
    while (!held_.empty()) lose(held_.pop_front().what);
    last_ = durable_ = Token(0);
    refused_ = false;
  }
  void Clear() {
    Clear([](const T&) {});
  }

  // Up to here all records are on disk; 0 before the first Persist.
  Token durable() const { return durable_; }

 private:
  // Never durable: the new tokens of what was refused are not known yet.
  static constexpr Token kRefused{std::numeric_limits<uint64_t>::max()};

  struct Held {
    Token after;
    T what{};
  };

  Fifo<Held> held_;  // Ascending by `after`.
  // The last record that was handed over. A replica that starts has only
  // records that are durable, and hands over none of them.
  Token last_;
  Token durable_;
  // Since a refusal, until the replica issues the records again.
  bool refused_ = false;
};

}  // namespace distdb

#endif  // DISTDB_CORE_DRIVER_HELD_BACK_H_
