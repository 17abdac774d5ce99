#include "sim/narration/chronicle.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "sim/narration/phrases.h"
#include "sim/observe/describe.h"
#include "sim/observe/json_fields.h"

namespace distdb::sim {
namespace {

using Kind = Happening::Kind;

std::string Since(const std::optional<Reason>& reason) {
  if (!reason.has_value()) return "";
  return absl::StrCat("   after ", MessageKindName(reason->votes), " from ",
                      NodeNames(reason->of));
}

// Instances are few: a sorted vector.
void NoteInstance(const InstanceId& id, std::vector<InstanceId>& instances) {
  if (id.seq == Seq(0)) return;
  const auto place = std::lower_bound(instances.begin(), instances.end(), id);
  if (place == instances.end() || *place != id) instances.insert(place, id);
}

// A HELLO or a comparison has the number of a query in its place.
InstanceId InstanceOf(const Message& message) {
  const bool has_none =
      message.kind == MessageKind::kHello || IsComparison(message.kind);
  return has_none ? InstanceId() : message.instance;
}

bool IsFaultOrItsEnd(Kind kind) {
  return kind == Kind::kRestart || kind == Kind::kJoin ||
         kind == Kind::kCrash || kind >= Kind::kPause;
}

}  // namespace

absl::string_view HappeningKindName(Kind kind) {
  static constexpr absl::string_view kNames[] = {"tick",
                                                 "receive",
                                                 "request",
                                                 "persisted",
                                                 "disk full",
                                                 "loaded",
                                                 "read failed",
                                                 "peer up",
                                                 "peer down",
                                                 "round trip",
                                                 "in transit",
                                                 "peer's clock",
                                                 "reconfiguration",
                                                 "leadership transfer",
                                                 "seal",
                                                 "hold",
                                                 "reclaim",
                                                 "start",
                                                 "restart",
                                                 "join",
                                                 "crash",
                                                 "Byzantine send",
                                                 "Byzantine receive",
                                                 "deferred send",
                                                 "reply",
                                                 "omitted",
                                                 "pause",
                                                 "resume",
                                                 "disk fills",
                                                 "disk has space",
                                                 "clock jump",
                                                 "disk data loss",
                                                 "bit flip",
                                                 "partition",
                                                 "partition ends",
                                                 "faults end"};
  static_assert(std::variant_size_v<Event> ==
                static_cast<size_t>(Kind::kStart));
  static_assert(std::size(kNames) == static_cast<size_t>(Kind::kHeal) + 1);
  return kNames[static_cast<size_t>(kind)];
}

Chronicle::Chronicle(const Plan* plan, ValueNames names, const Focus& focus,
                     size_t happenings_max)
    : plan_(plan),
      names_(std::move(names)),
      ledger_(plan->config),
      focus_(focus),
      happenings_max_(happenings_max),
      base_(static_cast<size_t>(plan->nodes())),
      state_(base_.size()),
      last_(base_.size(), Arrow::kNone),
      unsynced_(base_.size()),
      background_(DeclarationOf(plan->config.mode)) {}

Happening& Chronicle::Add(Kind kind, Time at, std::optional<NodeId> node,
                          std::string text) {
  if (happenings_.size() == happenings_max_) LetGoOfOldest();
  if (mark_.has_value() && at > mark_->at) ++after_mark_;
  if (node.has_value()) last_[node->value()] = next();
  Happening& happening = happenings_.emplace_back();
  happening.kind = kind;
  happening.at = at;
  happening.node = node;
  happening.text = std::move(text);
  return happening;
}

void Chronicle::LetGoOfOldest() {
  Happening& oldest = happenings_.front();
  const bool is_kept = first_ < start_max_ || (IsFaultOrItsEnd(oldest.kind) &&
                                               start_.size() < 2 * start_max_);
  if (is_kept) {
    if (oldest.node.has_value()) CloseGap(*oldest.node, oldest.at);
    start_indexes_[first_] = start_.size();
    start_.push_back(std::move(oldest));
  } else if (oldest.node.has_value() && start_max_ == 0) {
    Apply(oldest.changes, base_[oldest.node->value()]);
  } else if (oldest.node.has_value()) {
    Gap& gap = gaps_[*oldest.node];
    ++gap.happenings;
    for (StateChange& change : oldest.changes)
      gap.changes[change.line] = std::move(change.value);
  }
  happenings_.pop_front();
  ++first_;
  const auto is_gone = [this](uint64_t happening) {
    return happening == Arrow::kNone || happening < first_;
  };
  while (!arrows_.empty() && arrows_.front().fate != Fate::kSent &&
         is_gone(arrows_.front().said_by) &&
         is_gone(arrows_.front().heard_by)) {
    Arrow& arrow = arrows_.front();
    if (start_indexes_.contains(arrow.said_by) ||
        start_indexes_.contains(arrow.heard_by))
      start_arrows_.push_back(std::move(arrow));
    arrows_.pop_front();
    ++first_arrow_;
  }
}

void Chronicle::CloseGap(NodeId node, Time at) {
  const Gap gap = std::exchange(gaps_[node], Gap());
  if (gap.happenings == 0) return;
  omitted_ += gap.happenings;
  Happening& happening = start_.emplace_back();
  happening.kind = Kind::kOmitted;
  happening.at = at;
  happening.node = node;
  happening.text = absl::StrCat("… ", gap.happenings, " events omitted");
  for (const auto& [line, value] : gap.changes)
    happening.changes.push_back({line, value});
}

void Chronicle::PrependStart() {
  if (start_.empty()) return;
  for (const NodeId node : NodeSet::FirstN(plan_->nodes()))
    CloseGap(node, happenings_.front().at);
  const auto renumber = [this](uint64_t& number) {
    if (number != Arrow::kNone && number >= first_) {
      number = number - first_ + start_.size();
      return;
    }
    const auto found = start_indexes_.find(number);
    number = found == start_indexes_.end() ? Arrow::kNone : found->second;
  };
  arrows_.insert(arrows_.begin(), std::move_iterator(start_arrows_.begin()),
                 std::move_iterator(start_arrows_.end()));
  for (Arrow& arrow : arrows_) {
    renumber(arrow.said_by);
    renumber(arrow.heard_by);
  }
  happenings_.insert(happenings_.begin(), std::move_iterator(start_.begin()),
                     std::move_iterator(start_.end()));
  first_ = 0;
  start_.clear();
}

void Chronicle::NoteState(NodeId node, Happening* happening) {
  const Replica* replica =
      replicas_ == nullptr ? nullptr : replicas_->replica(node);
  std::vector<StateChange> changes = state_[node.value()].Look(replica, names_);
  if (happening != nullptr) {
    happening->changes = std::move(changes);
  } else {
    Apply(changes, base_[node.value()]);
  }
}

void Chronicle::Describe(const Event& event, NodeId node,
                         Happening& happening) {
  std::string& text = happening.text;
  if (const auto* receive = std::get_if<Receive>(&event)) {
    text = absl::StrCat("receives ", MessagePhrase(receive->message, names_),
                        " from ", sim::Describe(receive->from));
    NoteInstance(InstanceOf(receive->message), happening.instances);
  } else if (const auto* request = std::get_if<Request>(&event)) {
    text =
        absl::StrCat("receives a request: ", CommandPhrase(request->command));
  } else if (const auto* persisted = std::get_if<Persisted>(&event)) {
    text = absl::StrCat("has persisted all records up to ",
                        persisted->token.value());
    const std::map<Token, InstanceId>& unsynced = unsynced_[node.value()];
    for (const auto& [token, instance] : unsynced) {
      if (token > persisted->token) break;
      NoteInstance(instance, happening.instances);
    }
  } else if (const auto* failed = std::get_if<PersistFailed>(&event)) {
    text = absl::StrCat("fails to write all records from ",
                        failed->token.value(), " on: ", failed->why);
  } else if (const auto* loaded = std::get_if<Loaded>(&event)) {
    text = absl::StrCat("has read back ", RecordPhrase(loaded->record, names_));
    NoteInstance(loaded->record.instance, happening.instances);
  } else if (const auto* unread = std::get_if<LoadFailed>(&event)) {
    text = unread->token == Token(0)
               ? "is asked for a snapshot: " + unread->why
               : absl::StrCat("cannot read back record ", unread->token.value(),
                              ": ", unread->why);
  } else if (const auto* reclaim = std::get_if<Reclaim>(&event)) {
    text = absl::StrCat(
        reclaim->wants_snapshot ? "is asked for a snapshot, and " : "",
        reclaim->need >= Reclaim::Need::kOut ? "is out of disk space"
        : reclaim->is_short()                ? "is short of disk space"
                                             : "has disk space left");
  } else if (const auto* up = std::get_if<PeerUp>(&event)) {
    text = absl::StrCat("has a channel to ", sim::Describe(up->peer));
  } else if (const auto* down = std::get_if<PeerDown>(&event)) {
    text = absl::StrCat("has no channel to ", sim::Describe(down->peer));
  } else if (const auto* trip = std::get_if<RoundTrip>(&event)) {
    text =
        absl::StrCat("has measured a round trip to ", sim::Describe(trip->peer),
                     ": ", trip->time / kMicrosecond, " µs");
  } else if (const auto* transit = std::get_if<Transit>(&event)) {
    text = absl::StrCat("learns that payloads ",
                        transit->to_peer ? "are" : "are not", " in transit to ",
                        sim::Describe(transit->peer), ", and ",
                        transit->from_peer ? "some" : "none", " from it");
  } else if (const auto* clock = std::get_if<PeerClock>(&event)) {
    text = absl::StrCat("receives the clock reading of ",
                        sim::Describe(clock->peer));
  } else if (const auto* change = std::get_if<ChangeMembers>(&event)) {
    text = absl::StrCat("is asked for ", ListPhrase(change->next));
  } else if (const auto* heir = std::get_if<LetLead>(&event)) {
    text = absl::StrCat("is asked to transfer leadership to ",
                        sim::Describe(heir->node));
  } else if (const auto* seal = std::get_if<SealEpoch>(&event)) {
    text = seal->is_sealed ? "is sealed" : "is not sealed";
  } else if (const auto* hold = std::get_if<HoldStore>(&event)) {
    text = hold->is_held ? "pauses applying" : "resumes applying";
  } else {
    text = "ticks";
  }
}

void Chronicle::DescribeEffects(NodeId node, const Effects& effects,
                                Happening& happening) {
  const auto tell = [&](absl::string_view what, absl::string_view rest) {
    happening.effects.push_back(absl::StrCat(what, rest));
  };
  for (const Record& record : effects.persist) {
    if (!IsOfSnapshot(record.kind)) {
      NoteInstance(record.instance, happening.instances);
    }
    const bool readies = record.kind == RecordKind::kReady;
    tell("to disk: ",
         absl::StrCat(
             RecordPhrase(record, names_),
             readies ? Since(ledger_.WhyReady(node, record.instance)) : ""));
  }
  const auto say = [&](absl::string_view when, const Envelope& envelope) {
    NoteInstance(InstanceOf(envelope.message), happening.instances);
    tell(when, absl::StrCat(MessagePhrase(envelope.message, names_), " -> ",
                            NodeNames(envelope.to)));
  };
  for (const Envelope& envelope : effects.send) say("sends: ", envelope);
  for (const Envelope& envelope : effects.send_after_persist) {
    say("sends after fsync: ", envelope);
  }
  for (const Token token : effects.load) {
    tell("reads back record ", absl::StrCat(token.value()));
  }
  for (const Reply& reply : effects.replies) {
    tell("answers: ", ReplyPhrase(reply));
  }
  for (const Delivery& delivery : effects.delivered) {
    const InstanceId& id = delivery.instance;
    NoteInstance(id, happening.instances);
    happening.delivered.push_back(id);
    happening.deliveries.push_back(
        absl::StrCat(InstanceName(id), " = ", names_.Name(delivery)));
    tell("delivers ", absl::StrCat(happening.deliveries.back(),
                                   Since(ledger_.WhyDelivered(node, id))));
  }
  for (const Fault& fault : effects.faults) {
    happening.convicts = true;
    NoteInstance(fault.instance, happening.instances);
    std::string proof;
    if (fault.second != Digest()) {
      proof = absl::StrCat(", ", names_.Name(fault.instance, fault.first),
                           " and ", names_.Name(fault.instance, fault.second));
    }
    tell("convicts ", absl::StrCat(sim::Describe(fault.node), ": ",
                                   FaultKindName(fault.kind), " in ",
                                   InstanceName(fault.instance), proof));
  }
}

void Chronicle::NoteDisk(NodeId node, const Event& event,
                         const Effects& effects) {
  std::map<Token, InstanceId>& unsynced = unsynced_[node.value()];
  if (const auto* persisted = std::get_if<Persisted>(&event)) {
    unsynced.erase(unsynced.begin(), unsynced.upper_bound(persisted->token));
  }
  for (const Record& record : effects.persist) {
    if (IsOfSnapshot(record.kind)) continue;
    unsynced[record.token] = record.instance;
  }
}

void Chronicle::OnBegin(const Replicas& replicas) {
  replicas_ = &replicas;
  for (const NodeId node : NodeSet::FirstN(plan_->nodes())) {
    NoteState(node, nullptr);
  }
}

void Chronicle::OnStep(Time at, NodeId node, const Event& event,
                       const Effects& effects) {
  events_.NoteStep();
  ledger_.OnStep(node, event, effects);
  const std::optional<uint64_t> arriving =
      std::exchange(arriving_, std::nullopt);
  if (arriving.has_value() && *arriving >= first_arrow_ &&
      arrows_[*arriving - first_arrow_].folded)
    folded_arrivals_.Add(node, *arriving);
  folded_arrivals_.OnStep(node, event, effects);
  if (!effects.replies.empty()) Unfold(node);
  if (!IsCovered(at, events_.steps())) {
    NoteDisk(node, event, effects);
    if (!HasBegun(at)) NoteState(node, nullptr);
    return;
  }
  Happening& happening = Add(static_cast<Kind>(event.index()), at, node, "");
  happening.event = events_.steps();
  Describe(event, node, happening);
  DescribeEffects(node, effects, happening);
  NoteDisk(node, event, effects);
  NoteState(node, &happening);
  if (arriving.has_value() && *arriving >= first_arrow_) {
    arrows_[*arriving - first_arrow_].heard_by = next() - 1;
  }
}

uint64_t Chronicle::SayingOf(Time at, const Transmission& transmission,
                             const Message& message,
                             const std::string& phrase) {
  const uint64_t last = last_[transmission.from.value()];
  std::string text = transmission.lie
                         ? absl::StrCat("sends (Byzantine): ", phrase)
                         : "sends the messages that waited for fsync";
  if (last != Arrow::kNone && last >= first_) {
    Happening& before = happenings_[last - first_];
    // What a liar says at one moment to several is one point.
    if (before.at == at && (!transmission.lie || before.text == text)) {
      if (before.kind == Kind::kLeaves) {
        NoteInstance(InstanceOf(message), before.instances);
      }
      return last;
    }
  }
  Happening& said = Add(transmission.lie ? Kind::kLie : Kind::kLeaves, at,
                        transmission.from, std::move(text));
  NoteInstance(InstanceOf(message), said.instances);
  return next() - 1;
}

void Chronicle::OnTransmission(Time at, const Transmission& transmission,
                               const Message& message) {
  const bool to_replica = !plan_->liars.Contains(transmission.to);
  const uint64_t event = events_.Of(transmission, to_replica);
  // Names are given as values appear, also to what is not shown.
  const std::string phrase = MessagePhrase(message, names_);
  if (transmission.transit != 0 && (transmission.fate == Fate::kReceived ||
                                    transmission.fate == Fate::kCut ||
                                    transmission.fate == Fate::kToCrashed)) {
    uint64_t heard_by = Arrow::kNone;
    if (transmission.fate == Fate::kReceived && !to_replica &&
        IsCovered(at, event)) {
      Happening& heard = Add(Kind::kLiarHears, at, transmission.to,
                             absl::StrCat("receives ", phrase, " from ",
                                          sim::Describe(transmission.from)));
      NoteInstance(InstanceOf(message), heard.instances);
      heard_by = next() - 1;
    }
    return End(at, transmission, heard_by);
  }
  if (!IsCovered(at, event)) return;
  Arrow arrow;
  arrow.kind = message.kind;
  arrow.from = transmission.from;
  arrow.to = transmission.to;
  arrow.instance = InstanceOf(message);
  const bool is_json = CarriesJson(message.kind);
  if (!is_json && !IsComparison(message.kind))
    arrow.value = names_.Name(message);
  if (is_json || CarriesNumbers(message.kind)) arrow.phrase = phrase;
  arrow.content = DetailPhrase(
      message, transmission.lie ? originals_.Find(message) : nullptr);
  arrow.copy = transmission.fate == Fate::kDuplicated;
  arrow.fate = arrow.copy ? Fate::kSent : transmission.fate;
  arrow.lie = transmission.lie;
  arrow.upkeep = IsUpkeep(transmission, message, recovering_);
  arrow.folded = background_.Folds(transmission, message.kind);
  arrow.forged = transmission.lie && message.kind == MessageKind::kSend &&
                 message.instance.origin != transmission.from;
  arrow.said = at;
  arrow.ended = at;
  // Of what came without having been sent a recording alone can tell.
  const bool came = transmission.fate == Fate::kReceived;
  if (!came) {
    arrow.said_by = SayingOf(at, transmission, message, phrase);
  }
  const uint64_t number = first_arrow_ + arrows_.size();
  if (transmission.transit != 0) under_way_[transmission.transit] = number;
  if (came) arriving_ = number;
  arrows_.push_back(std::move(arrow));
}

void Chronicle::End(Time at, const Transmission& transmission,
                    uint64_t heard_by) {
  const auto found = under_way_.find(transmission.transit);
  if (found == under_way_.end()) return;
  const uint64_t number = found->second;
  under_way_.erase(found);
  if (number < first_arrow_) return;
  Arrow& arrow = arrows_[number - first_arrow_];
  arrow.fate = transmission.fate;
  arrow.ended = at;
  arrow.heard_by = heard_by;
  const bool step_follows = transmission.fate == Fate::kReceived &&
                            !plan_->liars.Contains(transmission.to);
  if (step_follows) arriving_ = number;
}

void Chronicle::OnReply(Time at, NodeId node, const Reply& reply) {
  if (!IsCovered(at, events_.steps())) return;
  Happening& happening = Add(Kind::kReply, at, node,
                             absl::StrCat("answers: ", ReplyPhrase(reply)));
  happening.request = reply.request;
  NoteInstance({plan_->config.epoch, reply.token.origin, reply.token.seq},
               happening.instances);
}

void Chronicle::OnStart(Time at, NodeId node,
                        absl::Span<const Record> records) {
  ledger_.OnStart(node, records);
  const bool is_first = !started_.Contains(node) && records.empty();
  started_.Insert(node);
  if (!records.empty()) recovering_.Insert(node);
  if (!IsCovered(at, events_.steps())) {
    if (!HasBegun(at)) NoteState(node, nullptr);
    return;
  }
  std::vector<std::string> held;
  for (const Record& record : records) {
    held.push_back(RecordPhrase(record, names_));
  }
  const Kind kind = !is_first      ? Kind::kRestart
                    : at > Time(0) ? Kind::kJoin
                                   : Kind::kStart;
  Happening& happening = Add(
      kind, at, node,
      is_first ? std::string(HappeningKindName(kind)) + "s"
               : absl::StrCat("restarts with ", records.size(),
                              records.size() == 1 ? " record" : " records"));
  for (const std::string& record : held) {
    happening.effects.push_back(absl::StrCat("on disk: ", record));
  }
  NoteState(node, &happening);
}

void Chronicle::OnCrash(Time at, NodeId node, Token lost_from) {
  const std::vector<Record> lost = ledger_.OnCrash(node, lost_from);
  unsynced_[node.value()].clear();
  std::vector<StateChange> changes = state_[node.value()].Look(nullptr, names_);
  Reported& reported = reported_[node];
  reported.state_lines.merge(std::exchange(reported.decided_lines, {}));
  for (const auto& [line, value] : std::exchange(reported.state_lines, {}))
    changes.push_back({line, ""});
  folded_arrivals_.OnCrash(node);
  if (!IsCovered(at, events_.steps())) {
    if (!HasBegun(at)) base_[node.value()].clear();
    return;
  }
  Happening& happening =
      Add(Kind::kCrash, at, node,
          lost_from == Token(0)
              ? "crashes"
              : absl::StrCat("crashes and loses its records from ",
                             lost_from.value(), " on"));
  for (const Record& record : lost) {
    NoteInstance(record.instance, happening.instances);
    happening.effects.push_back(
        absl::StrCat("lost: ", RecordPhrase(record, names_)));
  }
  happening.changes = std::move(changes);
}

void Chronicle::OnPartition(Time at, NodeSet side, NodeSet rest, bool begins,
                            bool one_way) {
  if (!IsCovered(at, events_.steps())) return;
  Add(begins ? Kind::kPartitionBegins : Kind::kPartitionEnds, at, std::nullopt,
      absl::StrCat("a partition ", begins ? "begins" : "ends", ": ",
                   NodeNames(side), one_way ? " -/-> " : " | ",
                   NodeNames(rest)));
}

void Chronicle::OnIncident(Time at, NodeId node, Incident incident,
                           Duration by) {
  if (incident == Incident::kDiskForgets) recovering_.Insert(node);
  if (!IsCovered(at, events_.steps())) return;
  const int kind = static_cast<int>(Kind::kPause) + static_cast<int>(incident);
  Add(static_cast<Kind>(kind), at, node, IncidentPhrase(incident, by));
}

void Chronicle::Unfold(NodeId node) {
  for (const auto& cause : folded_arrivals_.TakeCauses(node)) {
    if (cause.arrival >= first_arrow_)
      arrows_[cause.arrival - first_arrow_].folded = false;
  }
}

Happening* Chronicle::NoteOutput(Time at, NodeId node,
                                 std::vector<StateChange> changes) {
  if (!HasBegun(at)) Apply(changes, base_[node.value()]);
  const uint64_t last = last_[node.value()];
  if (!IsCovered(at, events_.steps()) || last == Arrow::kNone || last < first_)
    return nullptr;
  Happening& step = happenings_[last - first_];
  std::ranges::move(changes, std::back_inserter(step.changes));
  return &step;
}

void Chronicle::OnDecision(Time at, NodeId node, absl::string_view slot,
                           absl::string_view value) {
  const std::string line = "decided|" + ValuePhrase(slot);
  std::string& decided = reported_[node].decided_lines[line];
  if (!decided.empty()) decided = "again: ";
  decided += ValuePhrase(value);
  Unfold(node);
  Happening* const step = NoteOutput(at, node, {{line, decided}});
  if (step == nullptr) return;
  step->decided.push_back({std::string(slot), std::string(value)});
  step->deliveries.push_back(DecisionPhrase(slot, value));
  step->effects.push_back("decides " + step->deliveries.back());
}

void Chronicle::OnNodeState(Time at, NodeId node, absl::string_view state) {
  Reported& reported = reported_[node];
  const std::string text = reported.state.Update(state);
  // A crash has removed the lines, so after it an unchanged state adds them.
  if (text.empty() && !reported.state_lines.empty()) return;
  const StateLines before =
      std::exchange(reported.state_lines, reported.state.Lines());
  Happening* const step =
      NoteOutput(at, node, Changes(before, reported.state_lines));
  if (text.empty()) return;
  Unfold(node);
  if (step == nullptr) return;
  step->states.push_back(text);
  step->effects.push_back("state: " + text);
}

void Chronicle::OnHeal(Time at) {
  if (!IsCovered(at, events_.steps())) return;
  Add(Kind::kHeal, at, std::nullopt,
      "the liveness phase begins: no more faults");
}

void Chronicle::Finish() {
  PrependStart();
  std::vector<Duration> transits;
  for (const Arrow& arrow : arrows_) {
    if (arrow.fate == Fate::kReceived && arrow.ended > arrow.said) {
      transits.push_back(arrow.ended - arrow.said);
    }
  }
  if (transits.empty()) return;
  const auto middle = transits.begin() + transits.size() / 2;
  std::nth_element(transits.begin(), middle, transits.end());
  for (Arrow& arrow : arrows_) {
    arrow.late = arrow.fate == Fate::kReceived &&
                 arrow.ended - arrow.said > kLateFactor * *middle;
  }
}

}  // namespace distdb::sim
