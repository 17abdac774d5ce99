#include "sim/checkers/ordered/not_censored.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/apply/permits.h"
#include "core/ordered/inspector.h"
#include "core/replica.h"
#include "sim/observe/describe.h"

namespace distdb::sim {

void NotCensored::NoteArrival(const Receive& received, const Replica& replica) {
  const auto& [epoch, origin, seq] = received.message.instance;
  // A removed node keeps its links for a moment, and may still propose.
  if (seq == Seq(0) || origin.value() >= kNodesMax ||
      !population().honest.Contains(origin) ||
      !replica.Members().Contains(origin) ||
      !replica.replicator().AppliedMembers()->Serves(origin))
    return;
  const auto propose = ReadNumbers<sequence::Propose>(received.message.digest);
  const std::pair tag(replica.replicator().AppliedMembers()->number,
                      propose.life);
  Inbox& inbox = inboxes_[replica.config().self][origin];
  if (tag > inbox.configuration_and_session) inbox = {tag};
  if (tag != inbox.configuration_and_session || received.from != origin ||
      ordered::ListOf(propose.term) != tag.first)
    return;
  inbox.writes.emplace(seq,
                       Arrival{replica.LogTime(), applied_[origin] + 1 >= seq});
}

void NotCensored::CheckTick(Time at, int64_t clock, const Replica& replica) {
  const NodeId voter = replica.config().self;
  const ordered::Inspector engine(replica.replicator());
  const std::vector<sequence::Session> sessions =
      engine.log().SessionsAt(engine.applied());
  for (auto& [origin, inbox] : inboxes_[voter]) {
    const sequence::Session& applied = sessions[origin.value()];
    if (inbox.configuration_and_session <
        std::pair(ordered::ListOf(engine.view()), applied.life))
      continue;
    inbox.writes.erase(inbox.writes.begin(),
                       inbox.writes.upper_bound(applied.seq));
    for (const auto& [seq, arrival] : inbox.writes) {
      if (arrival.clock >= clock ||
          (seq != applied.seq + 1 && !arrival.was_next))
        continue;
      Report(
          {.property = Property::kNotCensored,
           .at = at,
           .nodes = NodeSet::Of(voter),
           .what = absl::StrCat(
               Describe(voter), " signs a tick, although it has not applied ",
               Describe(InstanceId{Epoch(1), origin, seq}),
               ", which it received ", clock - arrival.clock, " ms earlier")});
    }
  }
}

void NotCensored::CheckRenewals(Time at, const Event& event,
                                const Effects& effects,
                                const Replica& replica) {
  const NodeId origin = replica.config().self;
  std::map<Seq, Renewal>& pending = renewals_[origin];
  for (const Proposal& proposal : effects.proposed) {
    const absl::StatusOr<BatchView> batch =
        DecodeOrderedBatch(proposal.payload.bytes());
    WriteReview review(*replica.replicator().AppliedMembers(), origin,
                       replica.EntryFormat());
    if (batch.ok()) review.Add(*batch);
    if (review.renews() && review.IsPermitted())
      pending[proposal.instance.seq] = {};
  }
  if (pending.empty()) return;
  pending.erase(pending.begin(),
                pending.upper_bound(replica.replicator().Watermark(origin)));
  // The leader has them already.
  const ordered::Inspector engine(replica.replicator());
  const NodeSet others = replica.Voters().Without(origin).Without(
      engine.notary().quorums.LeaderOf(engine.view()));
  if (others.empty() || !engine.HasOpenSession()) pending.clear();
  for (const auto& [to, message] : effects.send) {
    if (message.kind != MessageKind::kPropose ||
        message.instance.origin != origin)
      continue;
    const auto renewal = pending.find(message.instance.seq);
    if (renewal == pending.end()) continue;
    // The view may have changed since the origin sent it to the leader.
    NodeSet& sent_to = renewal->second.sent_to;
    sent_to = sent_to | to;
    if ((sent_to & others) == others) pending.erase(renewal);
  }
  const Tick* const tick = std::get_if<Tick>(&event);
  if (tick == nullptr) return;
  for (auto& [seq, renewal] : pending) {
    renewal.since = std::min(renewal.since, tick->now);
    if (tick->now > renewal.since + replica.config().raft.election_timeout)
      Defer(Property::kNotCensored, at, origin,
            "has not broadcast a renewal within an election timeout");
  }
}

void NotCensored::OnState(Time at, NodeId node, const Event& event,
                          const Effects& effects, const Replica& replica) {
  for (const Delivery& delivery : effects.delivered) {
    Seq& applied = applied_[delivery.instance.origin];
    applied = std::max(applied, delivery.instance.seq);
  }
  if (!population().honest.Contains(node) || !replica.ExpiresByVotes()) return;
  CheckRenewals(at, event, effects, replica);
  const Receive* const received = std::get_if<Receive>(&event);
  if (received != nullptr && received->message.kind == MessageKind::kPropose &&
      replica.LogClock() != WallTime(0))
    NoteArrival(*received, replica);
  for (const Proposal& proposal : effects.proposed) {
    const absl::string_view batch = proposal.payload.bytes();
    if (IsWellFormedTick(batch))
      CheckTick(
          at,
          static_cast<int64_t>(TimestampOfBatch(batch).value() / kMillisecond),
          replica);
  }
}

}  // namespace distdb::sim
