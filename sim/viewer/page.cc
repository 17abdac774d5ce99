#include "sim/viewer/page.h"

#include <algorithm>
#include <deque>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/protocol/message.h"
#include "net/codec/json.h"
#include "sim/narration/phrases.h"
#include "sim/observe/describe.h"
#include "sim/viewer/escape.h"
#include "sim/viewer/files.h"
#include "sim/viewer/frame.h"

namespace distdb::sim {
namespace {

std::vector<uint32_t> NumbersOf(NodeSet nodes) {
  std::vector<uint32_t> numbers;
  for (const NodeId node : nodes) numbers.push_back(node.value());
  return numbers;
}

std::optional<std::string> NameOf(const auto& id) {
  return id.has_value() ? std::optional(InstanceName(*id)) : std::nullopt;
}

// The data of a page, which data.js reads. Most texts are indexes into a table.
class RunJson {
 public:
  RunJson(const Chronicle& chronicle, const PageAbout& about)
      : chronicle_(chronicle), about_(about) {}

  std::string Text() {
    AddAbout();
    AddViolation();
    AddNames();
    AddBase();
    AddHappenings();
    AddArrows();
    std::vector<absl::string_view> table(strings_.size());
    for (const auto& [text, index] : strings_) {
      table[static_cast<size_t>(index)] = text;
    }
    json_.Add("strings", table);
    return EscapeForScript(json_.Finish()) + "\n";
  }

 private:
  int64_t Index(const std::string& text) {
    const auto next = static_cast<int64_t>(strings_.size());
    return strings_.try_emplace(text, next).first->second;
  }
  std::vector<int64_t> Indexes(const std::vector<std::string>& texts) {
    std::vector<int64_t> indexes;
    for (const std::string& text : texts) indexes.push_back(Index(text));
    return indexes;
  }
  // Returns -1 for a happening that is not on the page.
  int64_t Position(uint64_t happening) const {
    const bool is_kept =
        happening != Arrow::kNone && happening >= chronicle_.first();
    return is_kept ? static_cast<int64_t>(happening - chronicle_.first()) : -1;
  }

  void AddAbout() {
    const Plan& plan = chronicle_.plan();
    json_.Add("title", about_.title, "command", about_.command);
    json_.Add("result", about_.result, "about", about_.about);
    json_.Add("nodes", plan.nodes(), "liars", NumbersOf(plan.liars));
    json_.Add("let_go", chronicle_.first(), "ends_early",
              chronicle_.HasStopped());
    json_.Add("omitted", chronicle_.omitted());
    json_.Add("declared", DeclarationOf(plan.config.mode) != nullptr);
    json_.Add("late_factor", Chronicle::kLateFactor);
    json_.Add("knows_fates", about_.knows_fates);
    const Focus& focus = about_.focus;
    std::optional<uint32_t> node;
    if (focus.node.has_value()) node = focus.node->value();
    json_.Add("focus",
              JsonObject("instance", NameOf(focus.instance), "node", node));
  }

  void AddViolation() {
    if (!about_.violation.has_value()) {
      return json_.Add("violation", RawJson{"null"});
    }
    const Violation& violation = *about_.violation;
    std::optional<int64_t> broken;
    std::vector<int64_t> conflicts;
    if (const auto by = BrokenBy(chronicle_, violation)) {
      broken = Position(*by);
      for (const uint64_t other : ConflictsOf(chronicle_, violation, *by))
        conflicts.push_back(Position(other));
    }
    JsonObject json("property", PropertyName(violation.property));
    json.Add("at", violation.at.value(), "what", violation.what);
    json.Add("nodes", NumbersOf(violation.nodes));
    json.Add("instance", NameOf(violation.instance));
    json.Add("broken", broken, "conflicts", conflicts, "why",
             about_.explanation);
    json_.Add("violation", std::move(json));
  }

  void AddNames() {
    JsonArray kinds;
    for (int i = 0; i <= static_cast<int>(Happening::Kind::kHeal); ++i) {
      kinds.Add(HappeningKindName(static_cast<Happening::Kind>(i)));
    }
    // Messages and fates are numbered from 1. Chatter only keeps things going.
    JsonArray messages("?");
    std::string letters = "?";
    JsonArray chatter(0);
    for (int i = 1; i <= static_cast<int>(AllMessageKinds().back()); ++i) {
      messages.Add(MessageKindName(MessageKind(i)));
      letters += MessageKindLetter(MessageKind(i));
      chatter.Add(IsRoutine(MessageKind(i), InstanceId()) ? 1 : 0);
    }
    JsonArray fates("?");
    for (int i = 1; i <= static_cast<int>(Fate::kToCrashed); ++i) {
      fates.Add(FateName(static_cast<Fate>(i)));
    }
    json_.Add("kinds", std::move(kinds), "messages", std::move(messages));
    json_.Add("letters", letters, "chatter", std::move(chatter));
    json_.Add("fates", std::move(fates));
  }

  void AddBase() {
    JsonArray base;
    for (const StateLines& lines : chronicle_.base()) {
      JsonArray state;
      for (const auto& [line, value] : lines) {
        state.Add(Index(line), Index(value));
      }
      base.Add(std::move(state));
    }
    json_.Add("base", std::move(base));
  }

  void AddHappenings() {
    JsonArray happenings;
    for (const Happening& h : chronicle_.happenings()) {
      JsonArray instances;
      for (const InstanceId& id : h.instances) {
        instances.Add(Index(InstanceName(id)));
      }
      JsonArray changes;
      for (const StateChange& change : h.changes) {
        changes.Add(Index(change.line),
                    change.value.empty() ? -1 : Index(change.value));
      }
      happenings.Add(
          JsonArray(static_cast<int>(h.kind), h.at.value(),
                    h.node.has_value() ? static_cast<int>(h.node->value()) : -1,
                    h.event, Index(h.text), Indexes(h.effects),
                    std::move(instances), Indexes(h.deliveries),
                    h.convicts ? 1 : 0, std::move(changes), Indexes(h.states)));
    }
    json_.Add("happenings", std::move(happenings));
  }

  void AddArrows() {
    JsonArray arrows;
    for (const Arrow& c : chronicle_.arrows()) {
      const int64_t said_by = Position(c.said_by);
      const int64_t heard_by = Position(c.heard_by);
      if (said_by < 0 && heard_by < 0) continue;
      const std::string instance =
          c.instance.seq == Seq(0) ? "" : InstanceName(c.instance);
      const int flags = (c.lie ? 1 : 0) | (c.forged ? 2 : 0) |
                        (c.copy ? 4 : 0) | (c.late ? 8 : 0) |
                        (c.upkeep || c.folded ? 16 : 0);
      arrows.Add(JsonArray(static_cast<int>(c.kind), c.from.value(),
                           c.to.value(), Index(instance), Index(c.value),
                           Index(c.content), static_cast<int>(c.fate), flags,
                           c.said.value(), c.ended.value(), said_by, heard_by,
                           Index(c.phrase)));
    }
    json_.Add("arrows", std::move(arrows));
  }

  JsonObject json_{"format", 1};
  const Chronicle& chronicle_;
  const PageAbout& about_;
  std::map<std::string, int64_t> strings_;
};

bool IsAbout(const Happening& happening, const InstanceId& id) {
  return std::find(happening.instances.begin(), happening.instances.end(),
                   id) != happening.instances.end();
}

bool Delivers(const Happening& happening, const InstanceId& id) {
  return std::find(happening.delivered.begin(), happening.delivered.end(),
                   id) != happening.delivered.end();
}

}  // namespace

std::optional<uint64_t> BrokenBy(const Chronicle& chronicle,
                                 const Violation& violation) {
  const std::optional<ViolationMark>& mark = chronicle.mark();
  std::optional<uint64_t> last;
  std::optional<uint64_t> last_of_nodes;
  std::optional<uint64_t> last_delivery;
  uint64_t number = chronicle.first();
  for (const Happening& happening : chronicle.happenings()) {
    const uint64_t here = number++;
    if (happening.at > (mark.has_value() ? mark->at : violation.at)) break;
    if (!happening.node.has_value()) continue;
    const NodeId node = *happening.node;
    if (happening.kind == Happening::Kind::kReply &&
        happening.at == violation.at &&
        violation.request == happening.request &&
        violation.nodes.Contains(node)) {
      return here;
    }
    if (violation.instance.has_value()) {
      const InstanceId& id = *violation.instance;
      const bool begins = (violation.property == Property::kTotality &&
                           Delivers(happening, id)) ||
                          (violation.property == Property::kValidity &&
                           node == id.origin && IsAbout(happening, id));
      // In a log, the instance of a message may be a term or an index.
      if (begins && (!mark.has_value() || happening.at == mark->at)) {
        return here;
      }
      if (Delivers(happening, id)) last_delivery = here;
    }
    // A checker also judges crashes.
    const bool is_judged_crash = happening.kind == Happening::Kind::kCrash &&
                                 happening.at == violation.at &&
                                 IsOwn(violation.property);
    if (happening.event == 0 && !is_judged_crash) continue;
    last = here;
    if (violation.nodes.Contains(node)) last_of_nodes = here;
  }
  if (!mark.has_value() && (violation.property == Property::kTotality ||
                            violation.property == Property::kValidity)) {
    return std::nullopt;
  }
  // What is last in a stretch that ends earlier broke nothing.
  if (chronicle.EndsBefore(violation.at)) return std::nullopt;
  if (last_delivery.has_value() &&
      (violation.property == Property::kAgreement ||
       violation.property == Property::kIntegrity)) {
    return last_delivery;
  }
  return last_of_nodes.has_value() ? last_of_nodes : last;
}

std::vector<uint64_t> ConflictsOf(const Chronicle& chronicle,
                                  const Violation& violation, uint64_t broken) {
  const std::deque<Happening>& all = chronicle.happenings();
  const Happening& last = all[broken - chronicle.first()];
  const auto contradicts = [&](const Decider::Decided& earlier) {
    return std::ranges::any_of(last.decided, [&](const Decider::Decided& each) {
      return each.slot == earlier.slot && each.value != earlier.value;
    });
  };
  const std::optional<InstanceId>& id = violation.instance;
  const bool delivers = id.has_value() && Delivers(last, *id) &&
                        violation.property != Property::kTotality;
  std::vector<uint64_t> conflicts;
  for (uint64_t number = chronicle.first(); number < broken; ++number) {
    const Happening& other = all[number - chronicle.first()];
    if (!other.node.has_value() || !violation.nodes.Contains(*other.node))
      continue;
    if ((delivers && Delivers(other, *id)) ||
        std::ranges::any_of(other.decided, contradicts))
      conflicts.push_back(number);
  }
  return conflicts;
}

std::string RunPage(const Chronicle& chronicle, const PageAbout& about) {
  return Frame({.title = about.title,
                .body = std::string(kPageHtml),
                .data = RunJson(chronicle, about).Text(),
                .program = std::string(kViewerJs)});
}

}  // namespace distdb::sim
