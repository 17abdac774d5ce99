#include "sim/shrink/scenario_recorder.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <variant>

#include "sim/world/clients.h"
#include "sim/world/stand_in_digester.h"

namespace distdb::sim {

ScenarioRecorder::ScenarioRecorder(const Plan* plan)
    : plan_(*plan),
      hosts_(static_cast<size_t>(plan->nodes())),
      crash_counts_(hosts_.size()) {}

void ScenarioRecorder::Act(Time at, ActionBody body) {
  actions_.push_back({{.at = at, .after = {}}, std::move(body)});
}

void ScenarioRecorder::OnStep(Time at, NodeId node, const Event& event,
                              const Effects& effects) {
  HostOf(node).last_active = at;
  if (const Request* request = std::get_if<Request>(&event)) {
    const bool is_first =
        asked_.emplace(request->request, Asked{at, HostOf(node).started})
            .second;
    // No action of the plan asks this.
    if (is_first && Clients::IsOfLoad(request->request)) {
      Act(at, Ask{.node = node,
                  .request = request->request,
                  .command = request->command});
    }
  }
  if (const Persisted* persisted = std::get_if<Persisted>(&event)) {
    BecomeDurable(at, node, persisted->token);
  }
  if (const PersistFailed* failed = std::get_if<PersistFailed>(&event)) {
    // It is issued again, as another record.
    std::erase_if(HostOf(node).at_risk, [&](const Stored& stored) {
      const bool is_refused = stored.token >= failed->token;
      if (is_refused) slow_fsyncs_[stored.rule].until = at;
      return is_refused;
    });
  }
  NoteRecords(node, effects);
  NoteUnsent(at, node, effects);
  if (const auto step = rare_steps_.Note(node, event, effects))
    NoteRareStep(at, node, *step);
}

void ScenarioRecorder::NoteRareStep(Time at, NodeId node,
                                    const RareStep& step) {
  for (size_t i = 0; i < plan_.actions.size(); ++i) {
    const When& when = plan_.actions[i].when;
    if (when.IsAimed() && when.after->node == node &&
        step.IsSelectedBy(when.after->aim))
      aimed_at_.emplace(i, at + when.at.value());
  }
}

void ScenarioRecorder::NoteRecords(NodeId node, const Effects& effects) {
  Host& host = HostOf(node);
  for (const Record& record : effects.persist) {
    // In those of a snapshot an instance is something else, and other programs may name
    // none.
    const bool has_instance =
        !IsOfSnapshot(record.kind) && record.instance != InstanceId();
    const std::optional<InstanceId> instance =
        has_instance ? std::optional(record.instance) : std::nullopt;
    const uint64_t before = stored_[{node, {record.kind, instance}}]++;
    SlowFsync slow{.node = node,
                   .record = record.kind,
                   .instance = instance,
                   .share = {.skip = before, .count = 1}};
    host.at_risk.push_back({record.token, slow_fsyncs_.size()});
    host.last = record.token;
    slow_fsyncs_.push_back(slow);
  }
}

void ScenarioRecorder::NoteUnsent(Time at, NodeId node,
                                  const Effects& effects) {
  Host& host = HostOf(node);
  // What a step sends has left before the next step.
  std::erase_if(host.unsent,
                [](const Unsent& one) { return one.barrier == Token(0); });
  host.step_at = at;
  const auto note = [&](const std::vector<Envelope>& envelopes, Token barrier) {
    for (const Envelope& envelope : envelopes) {
      const Message& message = envelope.message;
      if (message.kind == MessageKind::kSend &&
          message.instance.origin == node) {
        proposals_.emplace(message.instance, message.payload);
      }
      for (const NodeId to : envelope.to) {
        host.unsent.push_back({to, message, barrier});
      }
    }
  };
  note(effects.send, Token(0));
  note(effects.send_after_persist, host.last);
}

void ScenarioRecorder::BecomeDurable(Time at, NodeId node, Token token) {
  std::vector<Stored>& at_risk = HostOf(node).at_risk;
  size_t count = 0;
  for (; count < at_risk.size() && at_risk[count].token <= token; ++count) {
    slow_fsyncs_[at_risk[count].rule].until = at;
  }
  at_risk.erase(at_risk.begin(),
                at_risk.begin() + static_cast<ptrdiff_t>(count));
}

void ScenarioRecorder::OnFsync(Time at, NodeId node, Token token) {
  HostOf(node).covered = token;
  HostOf(node).last_active = at;
}

Rule ScenarioRecorder::RuleFor(Time at, NodeId from, NodeId to,
                               const Message& message) {
  const bool is_late = at >= plan_.heal_at;
  constexpr Time kLate{3600 * kSecond};
  const std::optional<InstanceId> instance =
      NamesInstance(message.kind) && message.instance != InstanceId()
          ? std::optional(message.instance)
          : std::nullopt;
  // The rule counts all that it matches: a HELLO may have numbers, too.
  const uint64_t before = sent_[{from, to, message.kind,
                                 instance.value_or(InstanceId()), is_late}]++;
  return {.from = from,
          .to = to,
          .message = message.kind,
          .instance = instance,
          .from_time = is_late ? plan_.heal_at : Time(0),
          .to_time = is_late ? (plan_.heal_at < kLate ? kLate : kNever)
                             : plan_.heal_at,
          .skip = before,
          .count = 1};
}

void ScenarioRecorder::OnTransmission(Time at, const Transmission& transmission,
                                      const Message& message) {
  const bool leaves = transmission.fate == Fate::kSent ||
                      transmission.fate == Fate::kDuplicated ||
                      transmission.fate == Fate::kLost ||
                      transmission.transit == 0;
  if (!leaves) return NoteArrival(at, transmission);
  if (CarriesPayload(message.kind)) {
    const Digest digest =
        StandInDigester().Compute(message.instance, message.payload.bytes());
    values_.emplace(std::pair(message.instance, digest), message.payload);
  }
  if (!NeedsSay(transmission)) return NoteSent(at, transmission, message);
  if (transmission.fate == Fate::kSent ||
      transmission.fate == Fate::kDuplicated) {
    lies_.push_back({at, transmission.arrives,
                     Say{transmission.from, transmission.to, message}});
    if (const Message* original = originals_.Find(message))
      lies_.back().say.original = *original;
    NoteUnderWay(transmission);
  }
}

void ScenarioRecorder::NoteUnderWay(const Transmission& transmission) {
  if (!NeedsSay(transmission) && !plan_.network.by_priority) return;
  under_way_[transmission.transit] = {
      .is_lie = NeedsSay(transmission),
      .is_copy = transmission.fate == Fate::kDuplicated,
      .index = (NeedsSay(transmission) ? lies_.size() : rules_.size()) - 1};
}

void ScenarioRecorder::NoteArrival(Time at, const Transmission& transmission) {
  const auto found = under_way_.find(transmission.transit);
  if (found == under_way_.end()) return;
  const UnderWay sent = found->second;
  under_way_.erase(found);
  if (sent.is_lie) {
    Lie& lie = lies_[sent.index];
    lie.arrived = transmission.fate == Fate::kReceived;
    if (plan_.network.by_priority) lie.arrives = at;
  } else if (sent.is_copy) {
    rules_[sent.index].again = at;
  } else {
    rules_[sent.index].arrives = at;
  }
}

void ScenarioRecorder::NoteSent(Time at, const Transmission& transmission,
                                const Message& message) {
  Host& host = HostOf(transmission.from);
  host.last_active = at;
  if (transmission.fate == Fate::kDuplicated) {
    if (plan_.liars.Contains(transmission.to)) return;
    rules_.back().again = transmission.arrives;
    return NoteUnderWay(transmission);
  }
  const auto found = std::find_if(
      host.unsent.begin(), host.unsent.end(), [&](const Unsent& one) {
        return one.to == transmission.to && one.message.kind == message.kind &&
               one.message.instance == message.instance &&
               one.message.digest == message.digest;
      });
  if (found != host.unsent.end()) {
    if (found->barrier != Token(0)) host.released = at;
    host.unsent.erase(found);
  }
  // No channel, or a partition: nothing was decided about it.
  if (transmission.fate != Fate::kSent && transmission.fate != Fate::kLost)
    return;
  // Liars of a scenario do not listen.
  if (plan_.liars.Contains(transmission.to)) return;
  Rule rule = RuleFor(at, transmission.from, transmission.to, message);
  if (transmission.fate == Fate::kLost) {
    rule.lost = true;
  } else {
    rule.arrives = transmission.arrives;
  }
  rules_.push_back(rule);
  if (!rule.lost) NoteUnderWay(transmission);
}

void ScenarioRecorder::OnStart(Time at, NodeId node,
                               absl::Span<const Record> records) {
  Host& host = HostOf(node);
  for (size_t i = 0; i < plan_.actions.size(); ++i) {
    const LoseDisk* lost = std::get_if<LoseDisk>(&plan_.actions[i].body);
    if (lost == nullptr || lost->node != node) continue;
    if (plan_.actions[i].when.at <= at) kept_.emplace(i, records.size());
  }
  const bool is_first = !host.has_started;
  host = Host{.has_started = true, .started = at, .last_active = at};
  if (!records.empty()) host.last = records.back().token;
  if (is_first && !plan_.joiners.Contains(node)) return;
  if (is_first) return Act(at, Join{node});
  // The healing starts whoever is down.
  if (at < plan_.heal_at) Act(at, Restart{node});
}

bool ScenarioRecorder::IsLossOfDisk(Time at, NodeId node) const {
  return std::any_of(
      plan_.actions.begin(), plan_.actions.end(), [&](const Action& action) {
        const LoseDisk* lost = std::get_if<LoseDisk>(&action.body);
        return lost != nullptr && lost->node == node && action.when.at == at;
      });
}

void ScenarioRecorder::OnCrash(Time at, NodeId node, Token lost_from) {
  const uint64_t number = crash_counts_[node.value()]++;
  Host& host = HostOf(node);
  // In the midst of handing out what an fsync had held back?
  const bool was_releasing = host.released == at;
  uint64_t keeps = 0;
  for (const Stored& stored : host.at_risk) {
    const bool survives = lost_from == Token(0) || stored.token < lost_from;
    if (survives) ++keeps;
    const bool is_synced = was_releasing && stored.token <= host.covered;
    slow_fsyncs_[stored.rule].until = is_synced ? at : at + 2;
    if (is_synced && survives) --keeps;
  }
  LoseUnsent(at, node);
  const bool is_amid = host.last_active == at;
  host.at_risk.clear();
  host.unsent.clear();
  if (at >= plan_.heal_at || IsLossOfDisk(at, node)) return;
  crashes_.emplace_back(actions_.size(), number);
  Act(is_amid ? at + 1 : at, Crash{.node = node, .keeps = keeps});
}

void ScenarioRecorder::LoseUnsent(Time at, NodeId node) {
  Host& host = HostOf(node);
  for (const Unsent& unsent : host.unsent) {
    const bool was_leaving =
        unsent.barrier == Token(0)
            ? host.step_at == at
            : host.released == at && unsent.barrier <= host.covered;
    if (!was_leaving || plan_.liars.Contains(unsent.to)) continue;
    Rule rule = RuleFor(at, node, unsent.to, unsent.message);
    rule.lost = true;
    rules_.push_back(rule);
  }
}

}  // namespace distdb::sim
