#include "sim/world/script.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/client/command.h"
#include "core/etcd/apply.h"
#include "sim/plan/etcd_requests.h"

namespace distdb::sim {
namespace {

bool QuotesProposals(const std::vector<Action>& actions) {
  return std::any_of(actions.begin(), actions.end(), [](const Action& action) {
    const Say* say = std::get_if<Say>(&action.body);
    return say != nullptr && say->proposed;
  });
}

// The kind of message or record that it waits for, or 0.
uint8_t KindOf(const Condition& condition) {
  switch (condition.what) {
    case Condition::What::kSent:
    case Condition::What::kReceived:
      return static_cast<uint8_t>(condition.message);
    case Condition::What::kDurable:
      return static_cast<uint8_t>(condition.record);
    case Condition::What::kDelivered:
    case Condition::What::kLeads:
    case Condition::What::kRareStep:
      return 0;
  }
  return 0;
}

// All of a condition but its instance, as one number: most that happens is not
// what an action waits for.
uint64_t WhatOf(Condition::What what, NodeId node, uint8_t kind) {
  return uint64_t{node.value()} << 16 | static_cast<uint64_t>(what) << 8 | kind;
}

}  // namespace

Script::Script(RunState* run)
    : run_(*run), quotes_proposals_(QuotesProposals(run->plan.actions)) {
  const std::vector<Action>& actions = run_.plan.actions;
  for (size_t i = 0; i < actions.size(); ++i) {
    const When& when = actions[i].when;
    if (when.IsAimed()) rare_steps_.emplace();
    if (when.after.has_value()) {
      const Condition& after = *when.after;
      waiting_.push_back(
          {WhatOf(after.what, after.node, KindOf(after)), after.instance, i});
      continue;
    }
    timed_.push_back(i);
    if (std::holds_alternative<Ask>(actions[i].body)) {
      last_ask_ = std::max(last_ask_, when.at);
    }
  }
  std::stable_sort(timed_.begin(), timed_.end(), [&](size_t a, size_t b) {
    return actions[a].when.at < actions[b].when.at;
  });
  NoteNext();
}

void Script::NoteNext() {
  next_at_ = next_ == timed_.size() ? kNever
                                    : run_.plan.actions[timed_[next_]].when.at;
}

Agenda::Entry Script::TakeNext() {
  run_.agenda.PassTo(next_at_);
  const auto action = static_cast<uint32_t>(timed_[next_++]);
  NoteNext();
  return {.kind = Agenda::Kind::kAction, .number = action};
}

void Script::HearStep(NodeId node, const Event& event, const Effects& effects,
                      absl::Span<const Record> records) {
  if (quotes_proposals_) {
    for (const Proposal& proposal : effects.proposed) {
      proposals_.emplace(proposal.instance, proposal.payload);
    }
  }
  if (waiting_.empty()) return;
  if (rare_steps_.has_value() && !run_.healed) {
    if (const auto step = rare_steps_->Note(node, event, effects))
      MeetRareStep(node, *step);
  }
  if (const Receive* receive = std::get_if<Receive>(&event)) {
    Meet(Condition::What::kReceived, node,
         static_cast<uint8_t>(receive->message.kind),
         receive->message.instance);
  }
  const auto awaits_record = [&](const Waiting& one) {
    const Condition& after = *run_.plan.actions[one.action].when.after;
    return after.what == Condition::What::kDurable && after.node == node;
  };
  if (const Persisted* persisted = std::get_if<Persisted>(&event);
      persisted != nullptr && std::ranges::any_of(waiting_, awaits_record)) {
    for (const Record& record : records) {
      if (record.token > persisted->token) break;
      Meet(Condition::What::kDurable, node, static_cast<uint8_t>(record.kind),
           record.instance);
    }
  }
  for (const Delivery& delivery : effects.delivered) {
    Meet(Condition::What::kDelivered, node, 0, delivery.instance);
  }
}

template <typename IsMet>
bool Script::Schedule(IsMet is_met) {
  if (std::none_of(waiting_.begin(), waiting_.end(), is_met)) return false;
  for (const Waiting& one : waiting_) {
    if (!is_met(one)) continue;
    const When& when = run_.plan.actions[one.action].when;
    run_.agenda.Push(run_.now() + when.at.value(), Agenda::Kind::kAction,
                     NodeId(), NodeId(), one.action);
  }
  std::erase_if(waiting_, is_met);
  return true;
}

void Script::Meet(Condition::What what, NodeId node, uint8_t kind,
                  const InstanceId& instance) {
  const auto is_met = [&, is = WhatOf(what, node, kind)](const Waiting& one) {
    return one.what == is &&
           (one.instance.seq == Seq(0) || one.instance == instance);
  };
  Schedule(is_met);
}

void Script::MeetRareStep(NodeId node, const RareStep& step) {
  const auto is_met = [&](const Waiting& one) {
    return one.what == WhatOf(Condition::What::kRareStep, node, 0) &&
           step.IsSelectedBy(run_.plan.actions[one.action].when.after->aim);
  };
  if (Schedule(is_met)) run_.Count(FaultName::kAimedFault);
}

void Script::HearReply(const Reply& reply) {
  if (!reply.status.ok()) return;
  if (reply.version != 0) versions_[reply.request] = reply.version;
  if (reply.token.seq != Seq(0)) tokens_[reply.request] = reply.token;
  for (const Result& result : reply.results) {
    etcd::Answer answer;
    // Other texts that look like one have a number that no revision has.
    if (result.kind == Result::Kind::kBytes &&
        etcd::Decode(result.bytes, answer) &&
        answer.revision < EtcdRequests::kNow / 2) {
      revision_ = std::max(revision_, answer.revision);
    }
  }
}

Request Script::RequestOf(const Ask& ask) const {
  Request request{
      .client = ClientId(1), .request = ask.request, .command = ask.command};
  if (auto* transaction = std::get_if<Transaction>(&request.command)) {
    const auto told = versions_.find(ask.reads_write_of);
    for (Guard& guard : transaction->guards) {
      guard.version = told == versions_.end() ? 0 : told->second;
    }
    for (Operation& operation : transaction->operations) {
      etcd::Request of_etcd;
      if (operation.kind != OperationKind::kEtcd ||
          !etcd::Decode(operation.value, of_etcd)) {
        continue;
      }
      SettleRevisions(revision_, of_etcd);
      operation.value = etcd::Encode(of_etcd);
    }
  }
  const auto found = tokens_.find(ask.reads_write_of);
  if (found == tokens_.end()) return request;
  if (Get* get = std::get_if<Get>(&request.command)) {
    get->at_least = found->second;
  } else if (List* list = std::get_if<List>(&request.command)) {
    list->at_least = found->second;
  }
  return request;
}

std::optional<Message> Script::MessageOf(const Say& say) const {
  Message message = say.message;
  if (!say.proposed) return message;
  const auto found = proposals_.find(message.instance);
  if (found == proposals_.end()) return std::nullopt;
  if (CarriesPayload(message.kind)) message.payload = found->second;
  if (CarriesDigest(message.kind)) {
    message.digest =
        run_.digester->Compute(message.instance, found->second.bytes());
  }
  return message;
}

}  // namespace distdb::sim
