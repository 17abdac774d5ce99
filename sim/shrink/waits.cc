#include "sim/shrink/waits.h"

#include <algorithm>
#include <optional>
#include <string>
#include <variant>

#include "absl/strings/str_cat.h"
#include "core/replica.h"
#include "sim/narration/phrases.h"

namespace distdb::sim {
namespace {

struct Awaited {
  MessageKind request;
  MessageKind answer;
  const char* what;
};

constexpr Awaited kAwaited[] = {
    {MessageKind::kSend, MessageKind::kEcho, "echoes of its write"},
    {MessageKind::kEcho, MessageKind::kReady, "a quorum of READY"},
    {MessageKind::kReady, MessageKind::kDelivered, "its peers to deliver"},
    {MessageKind::kPull, MessageKind::kPayload, "a payload"},
    {MessageKind::kCompare, MessageKind::kCompared, "keys that it lacks"},
    {MessageKind::kPreVote, MessageKind::kPreVoted, "pre-votes"},
    {MessageKind::kVote, MessageKind::kVoted, "votes"},
    {MessageKind::kAppend, MessageKind::kAppended, "its entries to be stored"},
    {MessageKind::kRead, MessageKind::kReadAt, "a read index"},
    {MessageKind::kPart, MessageKind::kTaken, "its snapshot to be stored"},
    {MessageKind::kSeal, MessageKind::kAccept, "votes on the leader's log"},
    {MessageKind::kAsk, MessageKind::kOrder, "log entries"},
    {MessageKind::kLook, MessageKind::kLooked, "a read quorum"},
    {MessageKind::kGiveUp, MessageKind::kGiveUp,
     "others to suspect the leader"},
    {MessageKind::kLeft, MessageKind::kChoice, "a new-view proposal"},
    {MessageKind::kChoice, MessageKind::kSafe, "endorsements"},
    {MessageKind::kSafe, MessageKind::kSafe, "endorsements"},
    {MessageKind::kGet, MessageKind::kPiece, "a checkpoint"},
};

}  // namespace

void Waits::OnStep(Time at, NodeId node, const Event& event,
                   const Effects& effects) {
  now_ = at;
  if (effects.restored.has_value())
    applied_[node.value()] = effects.restored->position;
  if (!effects.delivered.empty())
    applied_[node.value()] = effects.delivered.back().position;
  if (const auto* tick = std::get_if<Tick>(&event))
    wall_clocks_[node] = tick->wall_now;
  if (const auto* received = std::get_if<Receive>(&event))
    received_[{node, received->message.kind, received->from}] = at;
  for (const auto* envelopes : {&effects.send, &effects.send_after_persist}) {
    for (const Envelope& envelope : *envelopes) {
      // A node also compares keys when it lacks none.
      const Replica* const replica = replicas_->replica(node);
      if (envelope.message.kind == MessageKind::kCompare &&
          replica != nullptr && replica->transfer().SeeksNothing())
        continue;
      for (const NodeId to : envelope.to) {
        auto& [last, before] = sent_[{node, envelope.message.kind, to}];
        if (last != at) before = std::exchange(last, at);
      }
    }
  }
}

std::string Waits::StateOf(NodeId node) const {
  const Replica* const replica = replicas_->replica(node);
  if (replica == nullptr) return "is down";
  std::string text =
      plan_.Returning().Contains(node) ? "is up" : "is up, but faulty";
  const Replicator& replicator = replica->replicator();
  const std::optional<Leadership> known = replicator.Leads();
  if (!known.has_value()) return text;
  const char* const term =
      plan_.config.mode == Mode::kOrdered ? " in view " : " in term ";
  const std::string role =
      !known->leader.has_value() ? "has no leader"
      : *known->leader == node
          ? "leads"
          : "follows " + NodeNames(NodeSet::Of(*known->leader));
  absl::StrAppend(&text, ", ", role, term, known->term,
                  ", and has applied the writes up to entry ",
                  applied_[node.value()]);
  if (!replica->Voters().Contains(node)) return text + "; it is no voter";
  return replicator.Counts(node) ? text : text + "; its vote does not count";
}

std::string Waits::RequestsOf(NodeId node, Time since) const {
  std::string text;
  const auto tell = [&](const Awaited& awaited) {
    const NodeSet asked =
        NodeSet::FirstN(plan_.nodes()).Where([&](NodeId peer) {
          const auto found = sent_.find({node, awaited.request, peer});
          return found != sent_.end() && found->second.second > since;
        });
    if (asked.empty()) return;
    const NodeSet answering = asked.Where([&](NodeId peer) {
      const auto found = received_.find({node, awaited.answer, peer});
      return found != received_.end() && found->second > since;
    });
    absl::StrAppend(&text, "    it waits for ", awaited.what, ": it repeats ",
                    MessageKindName(awaited.request), " to ", NodeNames(asked),
                    ", and gets ", MessageKindName(awaited.answer), " from ",
                    answering.empty() ? "nobody" : NodeNames(answering), "\n");
  };
  for (const Awaited& awaited : kAwaited) tell(awaited);
  // Other nodes repeat KNOW as an answer.
  if (!replicas_->replica(node)->replicator().Counts(node))
    tell({MessageKind::kKnow, MessageKind::kKnow,
          "word on whether it has lost a disk"});
  tell({MessageKind::kPropose,
        plan_.config.mode == Mode::kOrdered ? MessageKind::kOrder
                                            : MessageKind::kAppend,
        "its proposal to commit"});
  return text + OverdueExpiryOf(node);
}

std::string Waits::OverdueExpiryOf(NodeId node) const {
  const Replica& replica = *replicas_->replica(node);
  const Store& store = replica.store();
  const int64_t due = store.next_expiry();
  const auto clock = wall_clocks_.find(node);
  if (!replica.replicator().Leads().has_value() ||
      clock == wall_clocks_.end() || due > clock->second.value() / kMillisecond)
    return "";
  const std::string text =
      absl::StrCat("    it waits for a key to expire: the log's time is ",
                   due - store.time(), " ms short of that, and ");
  if (!replica.ExpiresByVotes()) return text + "only the leader advances it\n";
  const VoterClocks& ticks = store.voter_clocks();
  const NodeSet late = replica.Voters().Where(
      [&](NodeId voter) { return ticks.Of(voter, ticks.configuration) < due; });
  return absl::StrCat(text, "it lacks the ticks of ", NodeNames(late), "\n");
}

void Waits::OnEnd() {
  // Long enough for two retries at their longest interval, and short of the last progress.
  const Duration watched =
      std::max(4 * plan_.config.resend_interval_max, 3 * kSecond);
  const Time since =
      std::max(now_ + -watched, plan_.heal_at + (now_ - plan_.heal_at) / 4);
  text_ = "As the run ends:\n";
  for (const NodeId node : plan_.Replicas()) {
    const std::string requests =
        replicas_->replica(node) == nullptr ? "" : RequestsOf(node, since);
    absl::StrAppend(&text_, "  ", NodeNames(NodeSet::Of(node)), " ",
                    StateOf(node), "\n", requests);
  }
}

}  // namespace distdb::sim
