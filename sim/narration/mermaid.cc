#include "sim/narration/mermaid.h"

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/node_set.h"
#include "sim/narration/line_window.h"
#include "sim/narration/phrases.h"
#include "sim/narration/violation_mark.h"
#include "sim/observe/describe.h"

namespace distdb::sim {
namespace {

using Kind = Happening::Kind;

bool IsChatter(const Arrow& arrow) {
  return arrow.upkeep || (!arrow.lie && IsRoutine(arrow.kind, arrow.instance));
}

// "ECHO p0:1 a".
std::string NameOf(const Arrow& arrow) {
  std::string what(MessageKindName(arrow.kind));
  if (NamesInstance(arrow.kind) && !IsComparison(arrow.kind)) {
    absl::StrAppend(&what, " ", InstanceName(arrow.instance));
  }
  if (!arrow.value.empty()) absl::StrAppend(&what, " ", arrow.value);
  return what;
}

class Diagram {
 public:
  Diagram(const Chronicle& chronicle, const Focus& focus, uint64_t lines_max)
      : chronicle_(chronicle),
        focus_(focus),
        mark_(chronicle.mark()),
        lines_(lines_max, mark_.has_value()) {}

  std::string Text() {
    std::string text = "sequenceDiagram\n";
    for (const NodeId node : NodeSet::FirstN(chronicle_.plan().nodes())) {
      const bool lies = chronicle_.plan().liars.Contains(node);
      absl::StrAppend(
          &text, "    participant ", Describe(node),
          lies ? absl::StrCat(" as ", Describe(node), " (Byzantine)") : "",
          "\n");
    }
    const std::string note = absl::StrCat("    Note over ", AllLanes(), ": ");
    if (chronicle_.first() > 0) {
      absl::StrAppend(&text, note, "… ", chronicle_.first(),
                      " earlier events omitted\n");
    }
    DrawAll();
    PassTo(kNever);
    if (!folded_.empty()) lines_.Pin(note + FoldedPhrase(folded_) + "\n");
    for (const NodeId node : active_) Append("deactivate " + Describe(node));
    return text + lines_.Text(note);
  }

 private:
  // Activations must stay balanced, so none is omitted.
  void Append(const std::string& line) { lines_.Pin("    " + line + "\n"); }
  void Line(const std::string& line) { lines_.Add("    " + line + "\n"); }

  void PassTo(Time at) {
    if (mark_.has_value() && at > mark_->at) DrawMark();
  }

  void DrawMark() {
    Note({.at = mark_->at}, "⚑ " + mark_->Text());
    lines_.Mark();
    mark_.reset();
  }

  std::string AllLanes() const {
    const int last = chronicle_.plan().nodes() - 1;
    return absl::StrCat("p0", last > 0 ? absl::StrCat(",p", last) : "");
  }

  // By the moment at which they show: a message as it ends.
  void DrawAll() {
    std::vector<const Arrow*> arrows;
    for (const Arrow& arrow : chronicle_.arrows()) {
      if (!IsShown(arrow)) continue;
      if (arrow.folded) {
        ++folded_[arrow.kind];
      } else {
        arrows.push_back(&arrow);
      }
    }
    std::stable_sort(
        arrows.begin(), arrows.end(),
        [](const Arrow* a, const Arrow* b) { return a->ended < b->ended; });
    auto next = arrows.begin();
    uint64_t number = chronicle_.first();
    for (const Happening& happening : chronicle_.happenings()) {
      // What this step hears stands before what it does, and what it says is
      // lost after it.
      while (next != arrows.end() && IsBefore(**next, happening, number)) {
        Draw(**next++);
      }
      PassTo(happening.at);
      Draw(happening);
      DrawOutputs(happening);
      if (mark_.has_value() && happening.kind == Kind::kReply &&
          mark_->Follows(happening.at, *happening.node, happening.request)) {
        DrawMark();
      }
      ++number;
    }
    while (next != arrows.end()) Draw(**next++);
  }

  bool IsBefore(const Arrow& arrow, const Happening& happening,
                uint64_t number) const {
    if (arrow.ended != happening.at) return arrow.ended < happening.at;
    if (arrow.heard_by != Arrow::kNone) {
      return arrow.heard_by <= number;
    }
    return arrow.said_by != Arrow::kNone && arrow.said_by < number;
  }

  bool IsShown(const Arrow& arrow) const {
    if (IsChatter(arrow) || arrow.fate == Fate::kChannelDown) {
      return false;
    }
    return focus_.Shows(arrow.instance) &&
           (focus_.Shows(arrow.from) || focus_.Shows(arrow.to));
  }

  void Draw(const Arrow& arrow) {
    PassTo(arrow.ended);
    std::string what =
        absl::StrCat(Milliseconds(arrow.ended), " ms ",
                     arrow.forged ? "forged: "
                     : arrow.lie  ? "Byzantine: "
                                  : "",
                     arrow.phrase.empty() ? NameOf(arrow) : arrow.phrase);
    if (arrow.copy) what += " (duplicate)";
    if (arrow.late) what += " (late)";
    bool arrives = false;
    switch (arrow.fate) {
      case Fate::kLost:
        what += " is lost";
        break;
      case Fate::kCut:
        what += " is dropped by a partition";
        break;
      case Fate::kToCrashed:
        what += " reaches a crashed node";
        break;
      default:
        arrives = true;
    }
    const absl::string_view line =
        arrow.lie ? (arrives ? "-->>" : "--x") : (arrives ? "->>" : "-x");
    Line(absl::StrCat(Describe(arrow.from), line, Describe(arrow.to), ": ",
                      MermaidEscaped(what)));
  }

  void Note(const Happening& happening, absl::string_view text) {
    const std::string where =
        happening.node.has_value() ? Describe(*happening.node) : AllLanes();
    Line(absl::StrCat("Note over ", where, ": ",
                      MermaidEscaped(absl::StrCat(Milliseconds(happening.at),
                                                  " ms ", text))));
  }

  void Activate(NodeId node) {
    active_.Insert(node);
    Append("activate " + Describe(node));
  }

  void Draw(const Happening& happening) {
    if (happening.node.has_value() && !focus_.Shows(*happening.node)) return;
    switch (happening.kind) {
      case Kind::kStart:
        return Activate(*happening.node);
      case Kind::kRestart:
      case Kind::kJoin:
        Note(happening, happening.text);
        return Activate(*happening.node);
      case Kind::kCrash:
        Note(happening, happening.text);
        if (!active_.Contains(*happening.node)) return;
        active_.Erase(*happening.node);
        return Append("deactivate " + Describe(*happening.node));
      case Kind::kRequest:
      case Kind::kReply:
        if (!IsInInstance(happening)) return;
        return Note(happening, happening.text);
      case Kind::kChangeMembers:
      case Kind::kLetLead:
      case Kind::kSeal:
      case Kind::kHold:
      case Kind::kReclaim:
      case Kind::kPersistFailed:
      case Kind::kLoadFailed:
      case Kind::kOmitted:
      case Kind::kPause:
      case Kind::kGoesOn:
      case Kind::kDiskFills:
      case Kind::kDiskHasRoom:
      case Kind::kClockJump:
      case Kind::kDiskForgets:
      case Kind::kMemoryFlips:
      case Kind::kPartitionBegins:
      case Kind::kPartitionEnds:
      case Kind::kHeal:
        return Note(happening, happening.text);
      default:
        break;
    }
    for (size_t i = 0; i < happening.delivered.size(); ++i) {
      if (!focus_.Shows(happening.delivered[i])) continue;
      Note(happening, absl::StrCat("delivers ", happening.deliveries[i]));
    }
    if (!happening.convicts || !IsInInstance(happening)) return;
    for (const std::string& effect : happening.effects) {
      if (effect.rfind("convicts ", 0) == 0) Note(happening, effect);
    }
  }

  void DrawOutputs(const Happening& happening) {
    if (!happening.node.has_value() || !focus_.Shows(*happening.node)) return;
    for (const std::string& changes : happening.states)
      Note(happening, changes);
    for (const auto& [slot, value] : happening.decided)
      Note(happening, "decides " + DecisionPhrase(slot, value));
  }

  bool IsInInstance(const Happening& happening) const {
    return !focus_.instance.has_value() ||
           std::any_of(
               happening.instances.begin(), happening.instances.end(),
               [this](const InstanceId& id) { return focus_.Shows(id); });
  }

  const Chronicle& chronicle_;
  const Focus focus_;
  std::optional<ViolationMark> mark_;  // Until it is shown.
  LineWindow lines_;
  NodeSet active_;
  std::map<MessageKind, uint64_t> folded_;
};

}  // namespace

std::string MermaidEscaped(absl::string_view text) {
  std::string escaped;
  for (const char c : text) {
    switch (c) {
      case '#':
      case ';':
      case '%':
      case '"':
      case '<':
      case '>':
      case '{':
      case '}':
        absl::StrAppend(&escaped, "#", static_cast<int>(c), ";");
        break;
      case '\n':
        escaped += "<br/>";
        break;
      default:
        // Other control characters would end a line, or show nothing.
        escaped += static_cast<unsigned char>(c) < 0x20 ? ' ' : c;
    }
  }
  return escaped;
}

std::string MermaidText(const Chronicle& chronicle, const Focus& focus,
                        uint64_t lines_max) {
  return Diagram(chronicle, focus, lines_max).Text();
}

}  // namespace distdb::sim
