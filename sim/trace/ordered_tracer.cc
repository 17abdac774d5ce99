#include "sim/trace/ordered_tracer.h"

#include <algorithm>
#include <optional>
#include <variant>

#include "core/ordered/disk_certificates.h"
#include "core/ordered/limits.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/replica.h"
#include "sim/trace/trace_lines.h"

namespace distdb::sim {
namespace {

// The view and the log of an ACCEPT, SEAL, CHOICE or SAFE.
template <typename Numbers>
std::pair<ordered::View, ordered::Place> SubjectOf(const Message& message) {
  const auto numbers = ReadNumbers<Numbers>(message.digest);
  ByteReader reader(message.payload.bytes());
  return {numbers.view, {numbers.index, ordered::ReadDigest(reader)}};
}

}  // namespace

OrderedTracer::OrderedTracer(const Plan& plan, std::string run)
    : run_(std::move(run)),
      quorums_(plan.nodes()),
      window_(ordered::Protocol2Window(plan.config, quorums_)),
      faulty_(plan.liars | plan.amnesiacs),
      processes_(static_cast<size_t>(plan.nodes())) {}

ordered::Inspector OrderedTracer::EngineOf(NodeId node) const {
  return ordered::Inspector(replicas_->replica(node)->replicator());
}

void OrderedTracer::Learn(NodeId node, const Place& head) {
  const ordered::Inspector engine = EngineOf(node);
  Digest digest = head.digest;
  for (Index index = head.index; index > 0; --index) {
    const Digest* const parent = engine.At(head, index - 1);
    if (parent == nullptr) return;
    if (!logs_.try_emplace({index, digest}, Log{*parent}).second) return;
    digest = *parent;
  }
}

int OrderedTracer::NumberOf(const Place& head) {
  std::vector<Log*> undefined;
  int number = 0;
  for (Place place = head; place.index > 0 && number == 0; --place.index) {
    const auto found = logs_.find({place.index, place.digest});
    if (found == logs_.end()) return numbered_ + 1;
    number = found->second.number;
    if (number == 0) undefined.push_back(&found->second);
    place.digest = found->second.parent;
  }
  for (; !undefined.empty(); undefined.pop_back()) {
    JsonObject line("event", "entry", "log", ++numbered_, "parent", number);
    lines_.emplace_back(NodeSet(), line.Finish() + "\n");
    number = undefined.back()->number = numbered_;
  }
  return number;
}

template <typename... Fields>
void OrderedTracer::Write(absl::string_view event, NodeId node, View view,
                          const Place& log, const Fields&... fields) {
  Learn(node, log);
  std::string line =
      EventLine(event, node, "view", view, "log", NumberOf(log), fields...);
  if (!processes_[node.value()].written.insert(line).second) return;
  last_view_ = std::max(last_view_, view);
  lines_.emplace_back(NodeSet::Of(node), std::move(line));
}

void OrderedTracer::WriteVotes(NodeId node, View view, Place accepted,
                               Index locked) {
  if (accepted.index == 0) return;
  Write("accept", node, view, accepted);
  if (locked > 0) Write("lock", node, view, accepted, "locked", locked);
}

void OrderedTracer::WriteMessage(NodeId node, const Message& message) {
  if (message.kind == MessageKind::kAccept) {
    const auto [view, log] = SubjectOf<ordered::Accept>(message);
    const auto vote = ReadNumbers<ordered::Accept>(message.digest);
    // It may name a committed log in place of its vote.
    if (vote.index > vote.decided || log == EngineOf(node).accepted())
      WriteVotes(node, view, log, vote.locked);
  } else if (message.kind == MessageKind::kSeal) {
    // Followers only relay the leader's signature.
    const auto [view, log] = SubjectOf<ordered::Seal>(message);
    if (quorums_.LeaderOf(view) == node) Write("order", node, view, log);
  } else if (message.kind == MessageKind::kChoice) {
    const auto [view, log] = SubjectOf<ordered::Choice>(message);
    Write("propose", node, view, log);
  } else if (message.kind == MessageKind::kSafe &&
             !ordered::IsDiskCertificate(message)) {
    const auto [view, log] = SubjectOf<ordered::Safe>(message);
    Write("endorse", node, view, log);
  } else if (message.kind == MessageKind::kLeft) {
    WriteViewChange(node, message);
  }
}

void OrderedTracer::WriteViewChange(NodeId node, const Message& message) {
  Payload& last = processes_[node.value()].statement;
  if (std::exchange(last, message.payload) == message.payload) return;
  const View view = ReadNumbers<ordered::Left>(message.digest).view;
  // A message that does not verify reports view 0, which no rule allows.
  const ordered::Witness state =
      ordered::ReadStatement(EngineOf(node).notary(), node, view, last.bytes())
          .value_or(ordered::Witness());
  WriteVotes(node, state.view, state.ordered, /*locked=*/0);
  const int initial = NumberOf(state.begun);
  const int base = NumberOf(state.base);
  const int accepted = NumberOf(state.LastPlace());
  Write("leave", node, view, state.ordered, "installed", state.view, "initial",
        initial, "base", base, "accepted", accepted, "locked", state.locked);
}

void OrderedTracer::WriteReleased(NodeId node) {
  HeldBack<Message>& held = processes_[node.value()].view_changes;
  while (const std::optional<Message> message = held.Release()) {
    WriteViewChange(node, *message);
  }
}

void OrderedTracer::WriteState(NodeId node) {
  const ordered::Inspector engine = EngineOf(node);
  const ordered::Chain& chain = engine.chain();
  const View view = engine.begun().view;
  Write("install", node, view, engine.begun().place);
  WriteVotes(node, view, engine.accepted(), engine.locked());
  if (engine.decided() == 0) return;
  const Digest* const digest = chain.At(engine.decided());
  Write("commit", node, view,
        {engine.decided(), digest == nullptr ? Digest() : *digest});
}

void OrderedTracer::OnStep(Time, NodeId node, const Event& event,
                           const Effects& effects) {
  const ordered::Inspector engine = EngineOf(node);
  Learn(node, engine.chain().PlaceAt(engine.chain().last()));
  if (faulty_.Contains(node)) return;
  HeldBack<Message>& held = processes_[node.value()].view_changes;
  if (const auto* persisted = std::get_if<Persisted>(&event)) {
    held.Persist(persisted->token);
    WriteReleased(node);
  } else if (const auto* failed = std::get_if<PersistFailed>(&event)) {
    held.Refuse(failed->token);
  }
  held.HandOver(effects.persist);
  for (const Envelope& each : effects.send) WriteMessage(node, each.message);
  // A view-change message binds its sender only once it is sent. An endorsement
  // must be right when it is signed, as the node itself may count it.
  for (const Envelope& each : effects.send_after_persist) {
    if (each.message.kind == MessageKind::kLeft) {
      held.Add(each.message);
    } else {
      WriteMessage(node, each.message);
    }
  }
  WriteReleased(node);
  WriteState(node);
}

// A node may crash while it sends, before the step that would report the message.
void OrderedTracer::OnTransmission(Time, const Transmission& transmission,
                                   const Message& message) {
  const NodeId from = transmission.from;
  if (transmission.fate == Fate::kSent && message.kind == MessageKind::kLeft &&
      !faulty_.Contains(from) && replicas_->replica(from) != nullptr)
    WriteViewChange(from, message);
}

void OrderedTracer::OnStart(Time, NodeId node,
                            absl::Span<const Record> records) {
  processes_[node.value()] = {};
  // A process that has left no record must not have signed anything either.
  if (records.empty() || faulty_.Contains(node)) return;
  lines_.emplace_back(NodeSet::Of(node), EventLine("restart", node));
  WriteState(node);
}

void OrderedTracer::OnIncident(Time, NodeId node, Incident incident, Duration) {
  if (incident == Incident::kMemoryFlips) faulty_.Insert(node);
}

// The trace ends as if every disk had synced. A run stops at its first violation,
// which may be a message that is still held back.
void OrderedTracer::OnEnd() {
  for (const NodeId node : quorums_.voters) {
    if (replicas_->replica(node) == nullptr) continue;
    processes_[node.value()].view_changes.Clear(
        [&](const Message& message) { WriteViewChange(node, message); });
  }
}

std::string OrderedTracer::Text() const {
  JsonArray faulty;
  for (const NodeId node : faulty_) faulty.Add(node.value());
  JsonObject reset("event", "reset", "run", run_, "mode", "ordered");
  reset.Add("nodes", quorums_.nodes, "faulty", std::move(faulty), "views",
            last_view_);
  reset.Add("window", window_);
  std::string text = reset.Finish() + "\n";
  for (const auto& [node, line] : lines_) {
    if ((node & faulty_).empty()) text += line;
  }
  return text;
}

}  // namespace distdb::sim
