#include "core/consensus/proposal_queue.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/consensus/second_try.h"

namespace distdb::sequence {

Payload ProposalQueue::Find(Seq seq) const {
  const auto found = std::ranges::find(pending_, seq, &Pending::seq);
  return found == pending_.end() ? Payload() : found->payload;
}

void ProposalQueue::Push(Payload payload, Time now, Duration retry_interval) {
  DISTDB_CHECK(is_open_, "a proposal needs an open session");
  DISTDB_CHECK(pending_.empty() || pending_.back().seq < next_seq_,
               "seqs ascend");
  if (pending_.empty()) RestartTimer(now, retry_interval);
  bytes_ += payload.size();
  pending_.push_back({next_seq_, std::move(payload)});
  ++next_seq_;
}

bool ProposalQueue::Complete(Seq applied) {
  bool any = false;
  while (!pending_.empty() && pending_.front().seq <= applied) {
    bytes_ -= pending_.front().payload.size();
    pending_.pop_front();
    any = true;
  }
  DISTDB_CHECK(!pending_.empty() || bytes_ == 0,
               "only pending bytes are counted");
  return any;
}

void ProposalQueue::Retry(Seq after, Sign sign, Send send) {
  DISTDB_CHECK(is_open_, "a proposal needs an open session");
  for (Pending& proposal : pending_) {
    if (proposal.seq <= after) continue;
    if (auto substitute = ForSecondTry(Body(proposal))) {
      Replace(proposal, *std::move(substitute), sign);
    }
    send(proposal.seq, proposal.payload);
  }
}

ProposalQueue::SessionChange ProposalQueue::Reconcile(
    const Session& applied, absl::FunctionRef<bool()> is_own_opening) {
  if (is_open_ && applied.life <= session_) return SessionChange::kNone;
  is_open_ = applied.life == session_ && is_own_opening();
  if (is_open_) {
    next_seq_ = std::max(next_seq_, applied.seq + 1);
    // These were applied while no session was open, and may fill the window.
    Complete(applied.seq);
    return SessionChange::kOpened;
  }
  return applied.life >= session_ ? SessionChange::kSuperseded
                                  : SessionChange::kNone;
}

void ProposalQueue::Renew(uint32_t session, Time now) {
  DISTDB_CHECK(session >= session_, "the session number never decreases");
  session_ = session;
  is_open_ = false;
  waiting_since_ = sent_at_ = now;
}

void ProposalQueue::SignAgain(Sign sign) {
  Rewrite([](absl::string_view body) { return std::string(body); }, sign);
}

void ProposalQueue::Rewrite(
    absl::FunctionRef<std::string(absl::string_view)> rewrite, Sign sign) {
  for (Pending& proposal : pending_) {
    Replace(proposal, rewrite(Body(proposal)), sign);
  }
}

void ProposalQueue::RestartTimer(Time now, Duration retry_interval) {
  waiting_since_ = sent_at_ = now;
  retry_interval_ = retry_interval;
}

absl::string_view ProposalQueue::Body(const Pending& proposal) const {
  return proposal.payload.bytes().substr(
      0, proposal.payload.size() - signature_bytes_);
}

void ProposalQueue::Replace(Pending& proposal, std::string body, Sign sign) {
  body += sign(proposal.seq, body);
  bytes_ = bytes_ - proposal.payload.size() + body.size();
  proposal.payload = Payload(std::move(body));
}

}  // namespace distdb::sequence
