#include "sim/narration/transcript.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/replica.h"
#include "sim/choice/about.h"
#include "sim/narration/phrases.h"
#include "sim/narration/raft_phrases.h"
#include "sim/observe/describe.h"

namespace distdb::sim {
namespace {

// Whether anything ends when the faults from outside do.
bool HasFaults(const Plan& plan) {
  for (const Action& action : plan.actions) {
    const bool is_ordinary = std::holds_alternative<Ask>(action.body) ||
                             std::holds_alternative<Say>(action.body) ||
                             std::holds_alternative<Equivocate>(action.body) ||
                             std::holds_alternative<Change>(action.body) ||
                             std::holds_alternative<HandOver>(action.body) ||
                             std::holds_alternative<Join>(action.body) ||
                             std::holds_alternative<Restart>(action.body);
    if (!is_ordinary) return true;
  }
  return !plan.rules.empty() || plan.network.loss_per_mille > 0 ||
         plan.network.duplicate_per_mille > 0 || plan.crash.count_max > 0;
}

std::string Since(const std::optional<Reason>& reason) {
  if (!reason.has_value()) return "";
  return absl::StrCat("   after ", MessageKindName(reason->votes), " from ",
                      NodeNames(reason->of));
}

}  // namespace

Transcript::Transcript(const Plan* plan, ValueNames names, uint64_t lines_max,
                       const Focus& focus, std::optional<ViolationMark> mark)
    : plan_(plan),
      names_(std::move(names)),
      ledger_(plan->config),
      hosts_(static_cast<size_t>(plan->nodes())),
      focus_(focus),
      mark_(std::move(mark)),
      lines_(lines_max, mark_.has_value()),
      background_(DeclarationOf(plan->config.mode)) {}

void Transcript::Line(Time at, absl::string_view text) {
  Flush();
  if (healed_.has_value()) {
    const Time healed = *std::exchange(healed_, std::nullopt);
    Line(healed, "the liveness phase begins: no more faults");
  }
  if (mark_.has_value() && at > mark_->at) TellMark();
  lines_.Add(absl::StrFormat(
      "%12s  %s\n", at == last_at_ ? "" : Milliseconds(at) + " ms", text));
  last_at_ = at;
}

void Transcript::TellMark() {
  const ViolationMark mark = *std::exchange(mark_, std::nullopt);
  lines_.Add(
      absl::StrFormat("%9s ms  ⚑ %s\n", Milliseconds(mark.at), mark.Text()));
  lines_.Mark();
}

void Transcript::Flush() {
  // The initial states follow the line of the nodes that start.
  const std::optional<Changing> changing =
      std::exchange(changing_, std::nullopt);
  if (!starting_.empty()) {
    const NodeSet starting = std::exchange(starting_, NodeSet());
    const bool one = starting.size() == 1;
    Line(Time(0),
         absl::StrCat(NodeNames(starting), one ? " starts" : " start"));
  }
  if (changing.has_value()) {
    Line(changing->at, absl::StrCat("state of ", NodeNames(changing->nodes),
                                    ": ", changing->changes));
  }
  if (saying_.has_value()) {
    const Saying saying = *std::move(saying_);
    saying_.reset();
    Line(saying.at,
         absl::StrCat(saying.lead, " -> ", absl::StrJoin(saying.receivers, " "),
                      saying.tail));
  }
}

void Transcript::OnStep(Time at, NodeId node, const Event& event,
                        const Effects& effects) {
  events_.NoteStep();
  folded_arrivals_.OnStep(node, event, effects);
  const bool is_shown = focus_.Shows(node) && IsCovered(at);
  const Request* request = std::get_if<Request>(&event);
  if (is_shown && request != nullptr && focus_.ShowsRequests(node)) {
    Line(at, absl::StrCat("client asks ", Describe(node), ": ",
                          CommandPhrase(request->command)));
  }
  if (request != nullptr && !std::holds_alternative<Write>(request->command)) {
    ForgetHeartbeats();
  }
  TellDisk(at, node, event, is_shown && focus_.disks);
  ledger_.OnStep(node, event, effects);
  TellLeader(at, node, is_shown);
  TellMembers(at, node, event, is_shown);
  TellWritten(at, node, effects, is_shown && focus_.disks);
  if (!is_shown) return;
  if (!effects.replies.empty()) Unfold(at, node);
  for (const Fault& fault : effects.faults) {
    if (!focus_.Shows(fault.instance)) continue;
    std::string line = absl::StrCat(
        Describe(node), " convicts ", Describe(fault.node), ": ",
        FaultKindName(fault.kind), " in ", InstanceName(fault.instance));
    if (fault.second != Digest()) {
      absl::StrAppend(&line, ", ", names_.Name(fault.instance, fault.first),
                      " and ", names_.Name(fault.instance, fault.second));
    }
    Line(at, line);
  }
  for (const Delivery& delivery : effects.delivered) {
    const InstanceId& id = delivery.instance;
    if (!focus_.Shows(id)) continue;
    Line(at, absl::StrCat(Describe(node), " delivers ", InstanceName(id), " = ",
                          names_.Name(delivery),
                          Since(ledger_.WhyDelivered(node, id))));
  }
}

void Transcript::TellLeader(Time at, NodeId node, bool is_shown) {
  const Replica* replica =
      replicas_ == nullptr ? nullptr : replicas_->replica(node);
  if (replica == nullptr) return;
  const std::optional<Leadership> known = replica->replicator().Leads();
  const bool leads = known.has_value() && known->leader == node;
  const bool led = std::exchange(hosts_[node.value()].leads, leads);
  if (leads == led || !is_shown) return;
  if (!leads) return Line(at, absl::StrCat(Describe(node), " steps down"));
  const bool has_views = plan_->config.mode == Mode::kOrdered;
  Line(at, absl::StrCat(Describe(node), " leads in ",
                        has_views ? "view " : "term ", known->term));
}

void Transcript::TellMembers(Time at, NodeId node, const Event& event,
                             bool is_shown) {
  const auto* change = std::get_if<ChangeMembers>(&event);
  if (is_shown && change != nullptr) {
    const std::string list = ListPhrase(change->next);
    if (lists_.insert(list).second) {
      Line(at, absl::StrCat("operator asks ", Describe(node), " for ", list));
    } else {
      ++repeats_;
    }
  }
  if (const auto* heir = std::get_if<LetLead>(&event);
      is_shown && heir != nullptr) {
    const std::string other =
        heir->node == node
            ? "become leader"
            : absl::StrCat("transfer leadership to ", Describe(heir->node));
    Line(at, absl::StrCat("operator asks ", Describe(node), " to ", other));
  }
  const Replica* replica =
      replicas_ == nullptr ? nullptr : replicas_->replica(node);
  const Members* last =
      replica == nullptr ? nullptr : replica->replicator().LastMembers();
  if (last == nullptr) return;
  const uint32_t before =
      std::exchange(hosts_[node.value()].list, last->number);
  if (before == last->number || !is_shown) return;
  Line(at, absl::StrCat(Describe(node), " uses ",
                        last->number == 0 ? "the configuration in its files"
                                          : ListPhrase(*last)));
}

void Transcript::TellDisk(Time at, NodeId node, const Event& event,
                          bool is_shown) {
  const Persisted* persisted = std::get_if<Persisted>(&event);
  const PersistFailed* failed = std::get_if<PersistFailed>(&event);
  if (persisted == nullptr && failed == nullptr) return;
  Host& host = hosts_[node.value()];
  std::vector<Record> records;
  for (const Record& record : ledger_.Unsynced(node)) {
    const bool is_it = persisted != nullptr ? record.token <= persisted->token
                                            : record.token >= failed->token;
    if (!is_it) continue;
    records.push_back(record);
    const uint64_t index = EntryIndex(record);
    if (failed != nullptr && index != 0) {
      host.log_end = std::min(host.log_end, index - 1);
    }
  }
  if (records.empty() || !is_shown) return;
  const std::string phrase = RecordsPhrase(records, names_);
  Line(at, persisted != nullptr ? absl::StrCat(Describe(node), " learns that ",
                                               phrase, " is on disk")
                                : absl::StrCat("the disk of ", Describe(node),
                                               " refuses ", phrase));
}

void Transcript::TellWritten(Time at, NodeId node, const Effects& effects,
                             bool is_shown) {
  Host& host = hosts_[node.value()];
  std::string text = absl::StrCat(Describe(node), " writes ",
                                  RecordsPhrase(effects.persist, names_));
  for (const Record& record : effects.persist) {
    const uint64_t index = EntryIndex(record);
    if (index == 0) continue;
    const uint64_t end = std::exchange(host.log_end, index);
    if (end < index) continue;
    absl::StrAppend(&text, "; ", index,
                    end > index ? absl::StrCat("–", end) : "", " overwritten");
  }
  if (is_shown && !effects.persist.empty()) Line(at, text);
  const Token cut = plan_->disk.discards ? effects.discard_before : Token(0);
  if (cut <= host.kept_from) return;
  host.kept_from = cut;
  if (is_shown) {
    Line(at, absl::StrCat(Describe(node), " compacts its log"));
  }
}

bool Transcript::IsChatter(const Transmission& transmission,
                           const Message& message) {
  return IsUpkeep(transmission, message, recovering_) ||
         (!transmission.lie && !CarriesNumbers(message.kind) &&
          SaysNothing(message.kind, message.instance));
}

bool Transcript::Folds(Time at, const Transmission& transmission,
                       const Message& message) {
  if (!background_.Folds(transmission, message.kind)) return false;
  const bool to_replica = !plan_->liars.Contains(transmission.to);
  if (!focus_.Shows(transmission, message) || !IsCovered(at)) return true;
  // Each is counted as it is sent.
  if (transmission.fate == Fate::kSent || transmission.transit == 0)
    ++folded_[message.kind];
  if (transmission.fate == Fate::kReceived && to_replica)
    folded_arrivals_.Add(transmission.to, {transmission.from, message});
  return true;
}

void Transcript::Unfold(Time at, NodeId node) {
  for (const auto& cause : folded_arrivals_.TakeCauses(node)) {
    const auto& [from, message] = cause.arrival;
    Line(at, absl::StrCat(Describe(node), " has received ",
                          MessagePhrase(message, names_), " from ",
                          Describe(from)));
  }
}

uint64_t& Transcript::TimesSaid(const Transmission& transmission,
                                const Message& message) {
  // The numbers of a message tell more than its instance.
  const bool numbers = CarriesNumbers(message.kind);
  // Two lies may differ in their payloads alone, and so may messages about values.
  std::string detail =
      numbers && transmission.lie ? DetailPhrase(message, nullptr) : "";
  if (message.kind == MessageKind::kWant ||
      message.kind == MessageKind::kValues)
    absl::StrAppend(&detail, message.payload.bytes());
  if (IsComparison(message.kind)) {
    return said_[{transmission.from, transmission.to, message.kind,
                  message.instance, std::string(message.payload.bytes())}];
  }
  return said_[{transmission.from, transmission.to, message.kind,
                numbers ? InstanceId() : message.instance,
                numbers ? MessagePhrase(WithoutRound(message), names_) + detail
                        : names_.Name(message)}];
}

void Transcript::ForgetHeartbeats() {
  std::erase_if(said_, [](const auto& said) {
    const MessageKind kind = std::get<MessageKind>(said.first);
    return kind == MessageKind::kHeartbeat || kind == MessageKind::kHeard;
  });
}

void Transcript::OnTransmission(Time at, const Transmission& transmission,
                                const Message& message) {
  if (Folds(at, transmission, message)) return;
  // Of what came without having been sent (in a recording) this is all there
  // is.
  const bool was_told =
      transmission.fate == Fate::kReceived && transmission.transit != 0;
  if (was_told || IsChatter(transmission, message)) return;
  std::string lead = absl::StrCat(Describe(transmission.from),
                                  transmission.lie ? " (Byzantine) " : " ",
                                  MessagePhrase(message, names_));
  if (!focus_.Shows(transmission, message) || !IsCovered(at)) return;
  const bool is_heartbeat = message.kind == MessageKind::kHeartbeat ||
                            message.kind == MessageKind::kHeard;
  const bool was_under_way =
      transmission.fate == Fate::kToCrashed ||
      (transmission.fate == Fate::kCut && transmission.transit != 0);
  if (was_under_way && is_heartbeat) return;  // Others follow it.
  if (was_under_way) {
    return Say(at, std::move(lead),
               transmission.fate == Fate::kCut ? "   is dropped by a partition"
                                               : "   is lost with its channel",
               Describe(transmission.to));
  }
  if (transmission.fate == Fate::kDuplicated) {
    if (saying_.has_value()) {
      absl::StrAppend(&saying_->receivers.back(), " (twice)");
    }
    return;
  }
  if (message.kind == MessageKind::kRead) ForgetHeartbeats();
  const uint64_t before = TimesSaid(transmission, message)++;
  const bool tells_state =
      message.kind == MessageKind::kWatermark || is_heartbeat;
  const bool says_nothing_new = tells_state && before > 0 && !transmission.lie;
  if (before >= 2 || says_nothing_new) {
    ++repeats_;
    return;
  }
  if (before > 0) absl::StrAppend(&lead, " again");
  Say(at, std::move(lead), before > 0 ? "" : Remark(transmission, message),
      Receiver(at, transmission));
}

void Transcript::Say(Time at, std::string lead, std::string tail,
                     std::string receiver) {
  const bool goes_on = saying_.has_value() && saying_->at == at &&
                       saying_->lead == lead && saying_->tail == tail;
  if (!goes_on) {
    Flush();
    saying_ =
        Saying{.at = at, .lead = std::move(lead), .tail = std::move(tail)};
  }
  saying_->receivers.push_back(std::move(receiver));
}

std::string Transcript::Remark(const Transmission& transmission,
                               const Message& message) {
  const std::string content =
      transmission.lie ? DetailPhrase(message, originals_.Find(message))
                       : ContentPhrase(message);
  if (!content.empty()) {
    return absl::StrCat("   [", content, "]");
  }
  if (message.kind == MessageKind::kReady && !transmission.lie) {
    return Since(ledger_.WhyReady(transmission.from, message.instance));
  }
  return "";
}

std::string Transcript::Receiver(Time at,
                                 const Transmission& transmission) const {
  const std::string name = Describe(transmission.to);
  switch (transmission.fate) {
    case Fate::kLost:
      return absl::StrCat(name, " (lost)");
    case Fate::kCut:
      return absl::StrCat(name, " (cut)");
    case Fate::kChannelDown:
      return absl::StrCat(name, " (no link)");
    default:
      break;
  }
  const size_t n = static_cast<size_t>(plan_->nodes());
  const Duration link =
      plan_->network
          .link_delay[transmission.from.value() * n + transmission.to.value()];
  if (transmission.arrives - at == link) return name;
  return absl::StrCat(name, " (at ", Milliseconds(transmission.arrives), ")");
}

void Transcript::OnReply(Time at, NodeId node, const Reply& reply) {
  if (!focus_.Shows(node, reply) || !IsCovered(at)) return;
  Line(at, absl::StrCat(Describe(node), " answers: ", ReplyPhrase(reply)));
  if (mark_.has_value() && mark_->Follows(at, node, reply.request)) TellMark();
}

void Transcript::OnStart(Time at, NodeId node,
                         absl::Span<const Record> records) {
  ledger_.OnStart(node, records);
  const bool is_first = !started_.Contains(node) && records.empty();
  started_.Insert(node);
  if (!records.empty()) recovering_.Insert(node);
  Host& host = hosts_[node.value()];
  host.leads = false;
  host.log_end = 0;
  for (const Record& record : records) {
    if (EntryIndex(record) != 0) host.log_end = EntryIndex(record);
  }
  if (!focus_.Shows(node) || !IsCovered(at)) return;
  while (focus_.disks && !records.empty() &&
         records[0].token < host.kept_from) {
    records.remove_prefix(1);
  }
  if (is_first && at == Time(0)) return starting_.Insert(node);
  if (is_first) return Line(at, absl::StrCat(Describe(node), " joins"));
  Line(at, absl::StrCat(
               Describe(node), " restarts with ",
               records.empty() ? "nothing" : RecordsPhrase(records, names_)));
}

void Transcript::OnCrash(Time at, NodeId node, Token lost_from) {
  const std::vector<Record> lost = ledger_.OnCrash(node, lost_from);
  folded_arrivals_.OnCrash(node);
  if (!focus_.Shows(node) || !IsCovered(at)) return;
  Line(at, absl::StrCat(Describe(node), " crashes",
                        lost.empty() ? "" : " and loses its ",
                        RecordsPhrase(lost, names_)));
}

void Transcript::OnPartition(Time at, NodeSet side, NodeSet rest, bool begins,
                             bool one_way) {
  if (!IsCovered(at)) return;
  Line(at, absl::StrCat("a partition ", begins ? "begins" : "ends", ": ",
                        NodeNames(side), one_way ? " -/-> " : " | ",
                        NodeNames(rest)));
}

void Transcript::OnIncident(Time at, NodeId node, Incident incident,
                            Duration by) {
  if (incident == Incident::kDiskForgets) recovering_.Insert(node);
  if (!focus_.Shows(node) || !IsCovered(at)) return;
  Line(at, absl::StrCat(Describe(node), " ", IncidentPhrase(incident, by)));
}

void Transcript::OnEpochChange(Time at, NodeId node, absl::string_view text) {
  if ((node == kNobody || focus_.Shows(node)) && IsCovered(at)) Line(at, text);
}

void Transcript::OnDecision(Time at, NodeId node, absl::string_view slot,
                            absl::string_view value) {
  if (!focus_.Shows(node) || !IsCovered(at)) return;
  Unfold(at, node);
  Line(at,
       absl::StrCat(Describe(node), " decides ", DecisionPhrase(slot, value)));
}

void Transcript::OnNodeState(Time at, NodeId node, absl::string_view state) {
  std::string changes = states_[node].Update(state);
  if (changes.empty() || !focus_.Shows(node) || !IsCovered(at)) return;
  Unfold(at, node);
  if (!changing_.has_value() || changing_->at != at ||
      changing_->changes != changes) {
    if (changing_.has_value() || saying_.has_value()) Flush();
    changing_ = Changing{.at = at, .changes = std::move(changes)};
  }
  changing_->nodes.Insert(node);
}

void Transcript::OnHeal(Time at) {
  if (!HasFaults(*plan_) || !IsCovered(at)) return;
  Flush();
  healed_ = at;
}

std::string Transcript::Text() {
  Flush();
  if (mark_.has_value()) TellMark();
  std::string text = lines_.Text();
  if (repeats_ > 0) {
    absl::StrAppend(&text, "(", repeats_,
                    repeats_ == 1 ? " repetition is" : " repetitions are",
                    " omitted)\n");
  }
  if (!folded_.empty())
    absl::StrAppend(&text, "(", FoldedPhrase(folded_), ")\n");
  return text;
}

}  // namespace distdb::sim
