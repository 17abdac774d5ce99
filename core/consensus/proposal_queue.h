// ProposalQueue: this node's writes, from Propose until they are applied.
//
// A proposal gets no acknowledgement. It is sent to one leader after another
// until it appears in the applied log, and the session (log.h) makes the log
// take it exactly once, in order.
//
// Each process opens a session with a number that no earlier process has used,
// which fences off their proposals that are still in flight. The local log may
// not show the highest number in use. So the opening entry names the process,
// and a process that finds its number taken retries with a higher one.
//
// The engine decides where proposals go, and how they are signed.
//
// Invariants: pending proposals have ascending seqs, and the session number
// never decreases.

#ifndef DISTDB_CORE_CONSENSUS_PROPOSAL_QUEUE_H_
#define DISTDB_CORE_CONSENSUS_PROPOSAL_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/consensus/log.h"

namespace distdb::sequence {

class ProposalQueue {
 public:
  // Returns the signature that follows `body` in the payload of proposal `seq`.
  using Sign = absl::FunctionRef<std::string(Seq seq, absl::string_view body)>;
  using Send = absl::FunctionRef<void(Seq seq, const Payload& payload)>;

  // Each payload ends with a signature of this size, which may be zero.
  explicit ProposalQueue(size_t signature_bytes)
      : signature_bytes_(signature_bytes) {}

  uint32_t session() const { return session_; }
  bool is_open() const { return is_open_; }
  Seq next_seq() const { return next_seq_; }
  size_t bytes() const { return bytes_; }
  // Whether a write, or the entry that opens the session, is not applied yet.
  bool IsWaiting() const { return !is_open_ || !pending_.empty(); }
  // The first proposal fits whatever its size.
  bool HasRoom(size_t count_max, size_t bytes_max) const {
    return is_open_ && pending_.size() < count_max &&
           (pending_.empty() || bytes_ < bytes_max);
  }
  // Absent unless that proposal is pending.
  Payload Find(Seq seq) const;

  // Adds proposal next_seq(). If no other is pending, the retry timer starts.
  void Push(Payload payload, Time now, Duration retry_interval);
  // Removes the proposals up to `applied`, and returns whether there were any.
  bool Complete(Seq applied);
  // Sends the proposals after `after` again. Those that are valid only on the
  // first attempt (second_try.h) are replaced.
  void Retry(Seq after, Sign sign, Send send);

  enum class SessionChange : uint8_t {
    kNone,
    kOpened,
    kSuperseded,  // The log has this session number or a higher one: call Renew.
  };
  // Compares the session with the one in the applied log. `is_own_opening` tells
  // whether the entry just applied is the opening entry of this process.
  SessionChange Reconcile(const Session& applied,
                          absl::FunctionRef<bool()> is_own_opening);
  void Close() { is_open_ = false; }
  // Switches to a session that has yet to be opened. Pending proposals stay.
  void Renew(uint32_t session, Time now);
  // Replaces all signatures, which cover the session number.
  void SignAgain(Sign sign);
  // The same, with each batch replaced by what `rewrite` makes of it.
  void Rewrite(absl::FunctionRef<std::string(absl::string_view)> rewrite,
               Sign sign);

  // The retry timer. waiting_since() is the time of the last progress.
  Time waiting_since() const { return waiting_since_; }
  Time sent_at() const { return sent_at_; }
  Duration retry_interval() const { return retry_interval_; }
  void RestartTimer(Time now, Duration retry_interval);
  void RestartWait(Time now) { waiting_since_ = now; }
  void NoteSent(Time now) { sent_at_ = now; }
  void SetRetryInterval(Duration interval) { retry_interval_ = interval; }

  void Fields(auto& archive) {
    archive(session_, is_open_, next_seq_, pending_, bytes_, waiting_since_,
            sent_at_, retry_interval_);
  }

 private:
  struct Pending {
    Seq seq;
    Payload payload;

    void Fields(auto& archive) { archive(seq, payload); }
  };

  absl::string_view Body(const Pending& proposal) const;
  void Replace(Pending& proposal, std::string body, Sign sign);

  const size_t signature_bytes_;
  uint32_t session_ = 0;
  bool is_open_ = false;
  Seq next_seq_;
  std::deque<Pending> pending_;
  size_t bytes_ = 0;
  Time waiting_since_;
  Time sent_at_;
  Duration retry_interval_ = 0;
};

}  // namespace distdb::sequence

#endif  // DISTDB_CORE_CONSENSUS_PROPOSAL_QUEUE_H_
