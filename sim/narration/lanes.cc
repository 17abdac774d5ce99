#include "sim/narration/lanes.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <variant>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "sim/narration/columns.h"
#include "sim/narration/phrases.h"
#include "sim/observe/describe.h"

namespace distdb::sim {
namespace {

constexpr int kTimeColumns = 12;
// Left for remarks at the right, where there is room.
constexpr int kRemarkColumns = 22;
constexpr int kDefaultWidth = 100;
constexpr int kStepMin = 3;
// Eleven columns show a vote whole, as "●!E p0:1 a".
constexpr int kStepWanted = 11;
constexpr int kStepMax = 16;
// A declared mode has little in its lanes, and narrows them to leave room for the fields.
constexpr int kDeclaredStepMin = 4;
constexpr int kDeclaredStepMax = 10;
constexpr int kFieldColumns = 48;
// Reactions share a line up to this length.
constexpr int kReactionColumns = 72;
// Of one wrapped remark. Nobody reads a snapshot in a diagram.
constexpr size_t kRemarkLinesMax = 40;

absl::string_view IncidentMark(Incident incident) {
  switch (incident) {
    case Incident::kPause:
      return "‖ pause";
    case Incident::kGoesOn:
      return "resume";
    case Incident::kDiskFull:
      return "disk full";
    case Incident::kDiskHasRoom:
      return "disk free";
    case Incident::kClockJump:
      return "clock";
    case Incident::kDiskForgets:
      return "data loss";
    case Incident::kMemoryFlips:
      return "bit flip";
  }
  return "?";
}

// For a lane that is too narrow for `text`: its first word or symbol.
std::string Abbreviated(absl::string_view text, int columns) {
  const absl::string_view word = text.substr(0, text.find(' '));
  if (Columns(word) <= columns) return std::string(word);
  if (text[0] == '?' || text[0] == '=') return std::string(1, text[0]);
  return CutOff(word, columns);
}

}  // namespace

Lanes::Lanes(const LanesOptions& options, ValueNames names)
    : options_(options),
      width_(options.width > 0 ? options.width : kDefaultWidth),
      names_(std::move(names)),
      up_(options.liars.bits() | options.up.bits()),
      started_(options.up),
      mark_(options.mark),
      lines_(options.lines_max, mark_.has_value()) {
  const int room = width_ - kTimeColumns;
  const int wanted = options.declared != nullptr
                         ? std::clamp((room - kFieldColumns) / options.nodes,
                                      kDeclaredStepMin, kDeclaredStepMax)
                         : std::clamp((room - kRemarkColumns) / options.nodes,
                                      kStepWanted, kStepMax);
  step_ = std::max(std::min(wanted, room / options.nodes), kStepMin);
}

int Lanes::Column(NodeId node) const {
  return kTimeColumns + static_cast<int>(node.value()) * step_;
}

Lanes::Row Lanes::NewRow(Time at) const {
  Row row;
  row.at = at;
  row.cells.resize(static_cast<size_t>(kTimeColumns + options_.nodes * step_));
  for (const NodeId node : NodeSet::FirstN(options_.nodes)) {
    if (!up_.Contains(node)) continue;
    const bool lies = options_.liars.Contains(node);
    Cell& cell = row.cells[static_cast<size_t>(Column(node))];
    cell = {lies ? "┆" : "│", Color::kFaint};
  }
  return row;
}

Lanes::Row& Lanes::RowFor(Time at, NodeId node) {
  const bool has_room = row_.has_value() && row_->at == at &&
                        !row_->from.has_value() && row_->receivers.empty() &&
                        row_->reactions.empty() && !row_->used.Contains(node);
  if (!has_room) {
    Flush();
    row_ = NewRow(at);
  }
  row_->used.Insert(node);
  return *row_;
}

void Lanes::Put(Row& row, int column, absl::string_view text,
                Color color) const {
  size_t at = static_cast<size_t>(column);
  while (!text.empty() && at < row.cells.size()) {
    const size_t bytes = std::min(CharacterBytes(text[0]), text.size());
    row.cells[at] = {std::string(text.substr(0, bytes)), color};
    text.remove_prefix(bytes);
    ++at;
  }
}

bool Lanes::FitsLane(absl::string_view text) const {
  return Columns(text) < step_;
}

void Lanes::Mark(Time at, NodeId node, absl::string_view text, Color color,
                 absl::string_view remark) {
  Row& row = RowFor(at, node);
  const bool is_last =
      node.value() + 1 == static_cast<uint32_t>(options_.nodes);
  const int room = is_last ? step_ : step_ - 1;
  const bool fits = Columns(text) <= room;
  Put(row, Column(node), fits ? std::string(text) : Abbreviated(text, room),
      color);
  Remark(row, fits || !remark.empty()
                  ? std::string(remark)
                  : absl::StrCat(Describe(node), " ", text));
}

void Lanes::Remark(Row& row, absl::string_view text) const {
  if (text.empty()) return;
  absl::StrAppend(&row.remark, row.remark.empty() ? "" : "; ", text);
}

void Lanes::Note(Time at, absl::string_view text) {
  Flush();
  row_ = NewRow(at);
  row_->remark = std::string(text);
  Flush();
}

std::string Lanes::Label(const Transmission& transmission,
                         const Message& message) {
  std::string label(transmission.lie ? "!" : "");
  label += MessageKindLetter(message.kind);
  if (!NamesInstance(message.kind) || IsComparison(message.kind)) return label;
  if (IsOfAnotherProgram(message.kind) && message.instance == InstanceId()) {
    for (const NumberField& field : NumbersOf(message.kind)) {
      absl::StrAppend(&label, " ", field.Read(message.digest));
    }
    return label;
  }
  absl::StrAppend(&label, " ", InstanceName(message.instance));
  const std::string value = names_.Name(message);
  if (!value.empty()) absl::StrAppend(&label, " ", value);
  return label;
}

void Lanes::OnTransmission(Time at, const Transmission& transmission,
                           const Message& message) {
  if (options_.declared != nullptr)
    return TellInFull(at, transmission, message);
  if ((!transmission.lie && IsRoutine(message.kind, message.instance)) ||
      IsUpkeep(transmission, message, recovering_))
    return;
  // Also where it is not shown: a value is named as it first appears.
  const std::string label = Label(transmission, message);
  const bool to_replica = !options_.liars.Contains(transmission.to);
  if (!options_.focus.Shows(transmission, message) ||
      !options_.focus.Covers(at, events_.Of(transmission, to_replica))) {
    return;
  }
  shown_[static_cast<size_t>(message.kind)] = true;
  switch (transmission.fate) {
    case Fate::kSent:
      return Depart(at, transmission, label);
    case Fate::kDuplicated:
      if (row_.has_value()) {
        Remark(*row_, absl::StrCat("twice to ", Describe(transmission.to)));
      }
      return;
    case Fate::kLost:
    case Fate::kCut:
    case Fate::kToCrashed:
      return Vanish(at, transmission, label);
    case Fate::kChannelDown:
      return;  // It is known to be away.
    case Fate::kReceived:
      return Arrive(at, transmission, label);
  }
}

// One mark for all receivers: they stand where the message arrives.
void Lanes::Depart(Time at, const Transmission& transmission,
                   const std::string& label) {
  const bool is_said = row_.has_value() && row_->at == at &&
                       row_->label == label &&
                       row_->used.Contains(transmission.from);
  if (is_said) return;
  Mark(at, transmission.from, absl::StrCat("●", label),
       transmission.lie ? Color::kBad : Color::kPlain);
  row_->label = label;
}

void Lanes::Vanish(Time at, const Transmission& transmission,
                   const std::string& label) {
  const NodeSet sender = NodeSet::Of(transmission.from);
  const bool joins = row_.has_value() && row_->at == at &&
                     row_->label == label && row_->used == sender;
  if (!joins) {
    Flush();
    row_ = NewRow(at);
    row_->label = label;
    row_->used = sender;
  }
  row_->receivers.Insert(transmission.to);
  DrawArrow(*row_, transmission.from, row_->receivers, label, true);
  const absl::string_view why = transmission.fate == Fate::kCut ? "cut"
                                : transmission.fate == Fate::kToCrashed
                                    ? "receiver down"
                                    : "lost";
  if (!absl::StrContains(row_->remark, why)) Remark(*row_, why);
}

void Lanes::Arrive(Time at, const Transmission& transmission,
                   const std::string& label) {
  const bool joins = row_.has_value() && row_->at == at &&
                     row_->from == transmission.from && row_->label == label &&
                     !row_->receivers.Contains(transmission.to);
  if (!joins) {
    Flush();
    row_ = NewRow(at);
    row_->from = transmission.from;
    row_->label = label;
  }
  row_->receivers.Insert(transmission.to);
  DrawArrow(*row_, transmission.from, row_->receivers, label, false);
}

void Lanes::TellInFull(Time at, const Transmission& transmission,
                       const Message& message) {
  const Fate fate = transmission.fate;
  if (fate == Fate::kSent || fate == Fate::kDuplicated) {
    departures_[transmission.transit] = {at, fate == Fate::kDuplicated};
    return;
  }
  const auto found = departures_.extract(transmission.transit);
  const Departure sent = found.empty() ? Departure{at} : found.mapped();
  const bool to_replica = !options_.liars.Contains(transmission.to);
  if (fate == Fate::kChannelDown || has_ended_ ||
      !options_.focus.Shows(transmission, message) ||
      !options_.focus.Covers(at, events_.Of(transmission, to_replica)))
    return;
  // The line of the partition says it all.
  if (fate == Fate::kCut) return;
  const bool is_lost = fate != Fate::kReceived;
  const bool is_late = at - sent.at > options_.declared->timeout / 2;
  Arrival arrival{at, transmission, message.kind,
                  is_lost        ? "lost"
                  : sent.is_copy ? "duplicate"
                                 : "",
                  MessagePhrase(message, names_)};
  if (is_late && !is_lost) {
    absl::StrAppend(&arrival.note, arrival.note.empty() ? "" : ", ", "sent at ",
                    Milliseconds(sent.at));
  }
  const bool is_background =
      options_.declared->background_kinds[static_cast<size_t>(message.kind)];
  const auto [last, is_new] = told_.try_emplace(
      {transmission.to, transmission.from,
       is_background ? std::string(MessageKindName(message.kind))
                     : arrival.phrase},
      is_lost);
  const bool repeats =
      !is_new && std::exchange(last->second, is_lost) == is_lost;
  const bool folds =
      is_lost ? repeats : is_background || (repeats && arrival.note.empty());
  if (!folds) return DrawInFull(arrival);
  Folded& folded = folded_[message.kind];
  folded = {folded.count + 1, at};
  if (is_lost) return;
  if (row_.has_value()) {
    row_->may_react.Erase(transmission.to);
    row_->asked.Erase(transmission.to);
  }
  if (to_replica) folded_arrivals_.Add(transmission.to, std::move(arrival));
}

void Lanes::Unfold(Time at, NodeId node) {
  for (auto& [arrival, is_likely] : folded_arrivals_.TakeCauses(node)) {
    --folded_[arrival.kind].count;
    const Time drawn_until =
        row_.has_value() ? row_->at : healed_.value_or(last_at_);
    if (arrival.at < drawn_until) {
      absl::StrAppend(&arrival.note, arrival.note.empty() ? "" : ", ",
                      "received at ", Milliseconds(arrival.at));
      arrival.at = at;
    }
    DrawInFull(arrival);
    if (!is_likely) row_->may_react.Erase(node);
  }
}

void Lanes::DrawInFull(const Arrival& arrival) {
  const auto& [at, transmission, kind, note, phrase] = arrival;
  const std::string remark =
      absl::StrCat(transmission.lie ? "!" : "",
                   note.empty() ? "" : "(" + note + ") ", phrase);
  const bool joins = row_.has_value() && row_->at == at &&
                     row_->remark == remark && row_->reactions.empty() &&
                     (row_->senders == NodeSet::Of(transmission.from) ||
                      row_->receivers == NodeSet::Of(transmission.to));
  if (!joins) {
    Flush();
    row_ = NewRow(at);
    row_->remark = remark;
  }
  row_->senders.Insert(transmission.from);
  row_->receivers.Insert(transmission.to);
  if (transmission.fate == Fate::kReceived)
    row_->may_react.Insert(transmission.to);
  for (const NodeId from : row_->senders) {
    DrawArrow(*row_, from, row_->receivers, transmission.lie ? "!" : "",
              transmission.fate != Fate::kReceived);
  }
  for (const NodeId from : row_->senders)
    Put(*row_, Column(from), "●",
        transmission.lie ? Color::kBad : Color::kPlain);
}

std::string Lanes::Row::Text() const {
  std::string text = remark;
  for (const auto& [nodes, verb, object] : reactions) {
    absl::StrAppend(&text, text.empty() ? "" : "; ", NodeNames(nodes),
                    verb.empty()
                        ? ":"
                        : absl::StrCat(" ", verb, nodes.size() == 1 ? "s" : ""),
                    " ", object);
  }
  return text;
}

bool Lanes::React(Time at, NodeId node, absl::string_view glyph,
                  absl::string_view verb, const std::string& object) {
  if (!row_.has_value()) return false;
  const bool is_receiver = row_->may_react.Contains(node) ||
                           (verb.empty() && row_->asked.Contains(node));
  // It may have waited for the disk. Much later, a timer is the likelier cause.
  if (!is_receiver || at > row_->at + options_.declared->timeout / 100)
    return false;
  std::vector<Reaction>& reactions = row_->reactions;
  const auto is_same = [&](const Reaction& each) {
    return each.verb == verb && each.object == object;
  };
  // The node's own reactions keep their order.
  const auto last = std::find_if(
      reactions.rbegin(), reactions.rend(), [&](const Reaction& each) {
        return each.nodes.Contains(node) || is_same(each);
      });
  if (last != reactions.rend() && !last->nodes.Contains(node)) {
    last->nodes.Insert(node);
  } else if (reactions.empty() ||
             Columns(row_->Text()) - Columns(row_->remark) + Columns(object) <=
                 kReactionColumns) {
    reactions.push_back({NodeSet::Of(node), verb, object});
  } else {
    return false;
  }
  Put(*row_, Column(node), glyph, Color::kGood);
  return true;
}

void Lanes::OnNodeState(Time at, NodeId node, absl::string_view state) {
  const std::string changes = states_[node].Update(state);
  if (changes.empty() || !options_.focus.Shows(node) || !IsCovered(at)) return;
  Unfold(at, node);
  if (React(at, node, /*glyph=*/"", /*verb=*/"", changes)) return;
  // Such as the initial state of all nodes.
  const bool joins = row_.has_value() && row_->at == at &&
                     row_->remark.empty() && row_->reactions.size() == 1 &&
                     row_->reactions[0].object == changes;
  if (!joins) {
    Flush();
    row_ = NewRow(at);
    row_->reactions.push_back({.object = changes});
  }
  row_->reactions[0].nodes.Insert(node);
  row_->may_react.Insert(node);
  Put(*row_, Column(node), "◆", Color::kPlain);
}

void Lanes::OnDecision(Time at, NodeId node, absl::string_view slot,
                       absl::string_view value) {
  if (!options_.focus.Shows(node) || !IsCovered(at)) return;
  const std::string phrase = DecisionPhrase(slot, value);
  Unfold(at, node);
  if (React(at, node, "■", "decide", phrase)) return;
  const bool follows_another = row_.has_value() && row_->at == at &&
                               row_->used == NodeSet::Of(node) &&
                               absl::StartsWith(row_->remark, "decides ");
  if (follows_another) return Remark(*row_, phrase);
  Mark(at, node, "■", Color::kGood, "decides " + phrase);
}

void Lanes::DrawArrow(Row& row, NodeId from, NodeSet to,
                      absl::string_view label, bool lost) const {
  const int source = Column(from);
  int left = source;
  int right = source;
  for (const NodeId node : to) {
    left = std::min(left, Column(node));
    right = std::max(right, Column(node));
  }
  const absl::string_view dash = lost ? "╌" : "─";
  const Color color = lost                           ? Color::kOdd
                      : absl::StartsWith(label, "!") ? Color::kBad
                                                     : Color::kPlain;
  for (int column = left; column <= right; ++column) {
    const std::string& below = row.cells[static_cast<size_t>(column)].glyph;
    const bool crosses = below == "│" || below == "┆" || below == "┼";
    Put(row, column, crosses ? "┼" : dash, color);
  }
  for (const NodeId node : to) {
    const absl::string_view head = lost ? "x" : node < from ? "◄" : "►";
    Put(row, Column(node), head, color);
  }
  if (!FitsLane(label)) {
    if (!absl::StrContains(row.remark, label)) Remark(row, label);
    label = label.substr(0, label.find(' '));
  }
  const int length = Columns(label);
  Put(row, source, "●", color);
  Put(row, right > source ? source + 1 : source - length, label, color);
}

void Lanes::OnStep(Time at, NodeId node, const Event& event,
                   const Effects& effects) {
  events_.NoteStep();
  if (options_.declared != nullptr)
    folded_arrivals_.OnStep(node, event, effects);
  const Focus& focus = options_.focus;
  if (!focus.Shows(node) || !IsCovered(at)) return;
  const Request* request = std::get_if<Request>(&event);
  if (request != nullptr && focus.ShowsRequests(node)) {
    const std::string phrase = CommandPhrase(request->command);
    Mark(at, node, absl::StrCat("?", phrase.substr(0, phrase.find(' '))),
         Color::kGood, absl::StrCat("client: ", phrase));
    row_->asked.Insert(node);
  }
  if (!effects.replies.empty()) Unfold(at, node);
  if (const auto* change = std::get_if<ChangeMembers>(&event)) {
    Mark(at, node, absl::StrCat("?conf ", change->next.number), Color::kGood,
         absl::StrCat("operator: ", ListPhrase(change->next)));
  }
  for (const Fault& fault : effects.faults) {
    if (!focus.Shows(fault.instance)) continue;
    Mark(at, node, absl::StrCat("convicts ", Describe(fault.node)), Color::kBad,
         absl::StrCat(Describe(fault.node), ": ", FaultKindName(fault.kind)));
  }
  for (const Delivery& delivery : effects.delivered) {
    const InstanceId& id = delivery.instance;
    if (!focus.Shows(id)) continue;
    Mark(at, node,
         absl::StrCat("■ ", InstanceName(id), "=", names_.Name(delivery)),
         Color::kGood);
  }
}

void Lanes::OnReply(Time at, NodeId node, const Reply& reply) {
  if (!options_.focus.Shows(node, reply) || !IsCovered(at)) return;
  const bool violates =
      mark_.has_value() && mark_->Follows(at, node, reply.request);
  if (!reply.words.empty()) {
    const std::string phrase = ReplyPhrase(reply);
    if (!React(at, node, "=", "answer", phrase)) {
      Mark(at, node, absl::StrCat("=", phrase.substr(0, phrase.find(' '))),
           Color::kGood, absl::StrCat("answer: ", phrase));
    }
  } else {
    Mark(at, node,
         reply.status.ok()
             ? std::string("=OK")
             : absl::StrCat("=", absl::StatusCodeToString(reply.status.code())),
         reply.status.ok() ? Color::kGood : Color::kBad,
         violates ? ReplyPhrase(reply) : "");
  }
  if (!violates) return;
  Flush();
  EmitMark();
}

void Lanes::OnStart(Time at, NodeId node, absl::Span<const Record> records) {
  const bool is_first = !started_.Contains(node) && records.empty();
  started_.Insert(node);
  if (!records.empty()) recovering_.Insert(node);
  const bool is_shown = options_.focus.Shows(node) && IsCovered(at);
  if (is_shown && is_first && at > Time(0)) {
    Mark(at, node, "join", Color::kOdd);
  }
  const std::string with = absl::StrCat(
      "with ", records.size(), records.size() == 1 ? " record" : " records");
  const bool has_just_crashed =
      options_.declared != nullptr && row_.has_value() && row_->at == at &&
      row_->used == NodeSet::Of(node) &&
      row_->cells[static_cast<size_t>(Column(node))].glyph == "X";
  if (has_just_crashed) {
    Remark(*row_, "restarts " + with);
  } else if (is_shown && !is_first) {
    const bool fits = FitsLane("restart");
    Mark(at, node, fits ? "restart" : "↑", Color::kOdd,
         fits ? with : absl::StrCat(Describe(node), " restarts ", with));
  }
  up_.Insert(node);
  // A new process neither hears nor sends a repetition.
  std::erase_if(told_, [node](const auto& each) {
    const auto& [to, from, phrase] = each.first;
    return to == node || from == node;
  });
}

void Lanes::OnCrash(Time at, NodeId node, Token lost_from) {
  if (options_.focus.Shows(node) && IsCovered(at)) {
    const bool fits = FitsLane("X crash");
    Mark(at, node, fits ? "X crash" : "X", Color::kBad,
         fits ? "" : Describe(node) + " crashes");
    if (lost_from != Token(0)) Remark(*row_, "loses records");
  }
  folded_arrivals_.OnCrash(node);
  up_.Erase(node);
}

void Lanes::OnPartition(Time at, NodeSet side, NodeSet, bool begins,
                        bool one_way) {
  if (!IsCovered(at)) return;
  Note(at,
       absl::StrCat(NodeNames(side), begins ? " partitioned" : " reconnected",
                    one_way ? ", one way" : ""));
}

void Lanes::OnIncident(Time at, NodeId node, Incident incident, Duration by) {
  if (incident == Incident::kDiskForgets) recovering_.Insert(node);
  if (!options_.focus.Shows(node) || !IsCovered(at)) return;
  Mark(at, node, IncidentMark(incident), Color::kOdd,
       absl::StrCat(Describe(node), " ", IncidentPhrase(incident, by)));
}

void Lanes::OnHeal(Time at) {
  if (!IsCovered(at)) return;
  Flush();
  healed_ = at;
}

void Lanes::Flush() {
  if (!row_.has_value()) return;
  if (healed_.has_value()) {
    Row healed = NewRow(*std::exchange(healed_, std::nullopt));
    healed.remark = "no more faults";
    Emit(healed);
  }
  Emit(*row_);
  row_.reset();
}

std::string Lanes::Paint(const Row& row) const {
  static constexpr absl::string_view kCodes[] = {
      "\x1b[0m", "\x1b[2m", "\x1b[32m", "\x1b[31m", "\x1b[33m"};
  std::string line;
  Color color = Color::kPlain;
  for (size_t i = kTimeColumns; i < row.cells.size(); ++i) {
    const Cell& cell = row.cells[i];
    if (options_.color && cell.color != color) {
      absl::StrAppend(&line, kCodes[0],
                      kCodes[static_cast<size_t>(cell.color)]);
      color = cell.color;
    }
    line += cell.glyph;
  }
  if (options_.color && color != Color::kPlain)
    absl::StrAppend(&line, kCodes[0]);
  return line;
}

void Lanes::Emit(const Row& row) {
  if (mark_.has_value() && row.at > mark_->at) EmitMark();
  if (has_ended_) return;
  const std::string margin(kTimeColumns, ' ');
  std::string lines = row.at == last_at_
                          ? margin
                          : absl::StrFormat("%10s  ", Milliseconds(row.at));
  last_at_ = row.at;
  lines += Paint(row);
  const std::string text = row.Text();
  const int left = width_ - static_cast<int>(row.cells.size()) - 1;
  if (options_.width == 0 || Columns(text) <= left) {
    absl::StrAppend(&lines, " ", text);
  } else {
    const bool is_beside = left >= kRemarkColumns;
    std::vector<std::string> parts =
        Wrap(text, is_beside ? left : width_ - kTimeColumns);
    if (parts.size() > kRemarkLinesMax) {
      parts.resize(kRemarkLinesMax);
      parts.back() = "  … (see --html)";
    }
    const std::string lead =
        is_beside ? absl::StrCat(margin, Paint(NewRow(row.at)), " ") : margin;
    for (const std::string& part : parts) {
      if (is_beside && &part == &parts.front()) {
        absl::StrAppend(&lines, " ", part);
      } else {
        absl::StripTrailingAsciiWhitespace(&lines);
        absl::StrAppend(&lines, "\n", lead, part);
      }
    }
  }
  absl::StripTrailingAsciiWhitespace(&lines);
  lines_.Add(lines + "\n");
}

void Lanes::EmitMark() {
  const ViolationMark mark = *std::exchange(mark_, std::nullopt);
  Row row = NewRow(mark.at);
  for (Cell& cell : row.cells) cell = {"═", Color::kBad};
  for (const NodeId node : mark.violation.nodes) {
    Put(row, Column(node), "⚑", Color::kBad);
  }
  row.remark = std::string(PropertyName(mark.violation.property));
  last_at_ = Time(-1);
  Emit(row);
  lines_.Mark();
  has_ended_ = options_.declared != nullptr;
}

std::string Lanes::Names() const {
  std::string line = absl::StrFormat("%10s  ", "ms");
  for (const NodeId node : NodeSet::FirstN(options_.nodes)) {
    std::string name = Describe(node);
    if (options_.liars.Contains(node))
      name += FitsLane(name + " (Byz)") ? " (Byz)" : "!";
    absl::StrAppendFormat(&line, "%-*s", step_, name);
  }
  while (line.back() == ' ') line.pop_back();
  return line + "\n";
}

std::string Lanes::Legend() const {
  std::vector<std::string> parts = {
      "● sends",     "► receives",
      "■ delivers",  "╌x lost",
      "! Byzantine", "? request",
      "= response",  "p0:1 a: p0's write 1, value a"};
  if (options_.declared != nullptr) {
    parts[2] = "■ decides";
    parts.pop_back();
  }
  if (!states_.empty()) parts.emplace_back("◆ new state");
  if (options_.mark.has_value()) parts.emplace_back("═⚑ violation");
  for (const MessageKind kind : AllMessageKinds()) {
    if (!shown_[static_cast<size_t>(kind)]) continue;
    parts.push_back(absl::StrCat(std::string(1, MessageKindLetter(kind)), " ",
                                 MessageKindName(kind)));
  }
  std::string text;
  int used = 0;
  for (const std::string& part : parts) {
    const int columns = Columns(part) + 2;
    const bool fits = used + columns - 2 <= width_;
    if (used > 0) text += fits ? "  " : "\n";
    used = (fits ? used : 0) + columns;
    absl::StrAppend(&text, part);
  }
  return text + "\n";
}

std::string Lanes::Text() {
  Flush();
  if (mark_.has_value()) EmitMark();
  std::string folded;
  for (const auto& [kind, each] : folded_) {
    if (each.count == 0) continue;
    absl::StrAppend(&folded, folded.empty() ? "folded repetitions: " : ", ",
                    each.count, " ", MessageKindName(kind), " until ",
                    Milliseconds(each.last), " ms");
  }
  return absl::StrCat(Legend(), Names(), lines_.Text(),
                      WrapLines(folded, width_));
}

}  // namespace distdb::sim
