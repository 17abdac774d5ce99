#include "sim/shrink/action_phrases.h"

#include <cstddef>
#include <optional>
#include <variant>

#include "absl/strings/str_cat.h"
#include "sim/narration/phrases.h"
#include "sim/plan/changes.h"
#include "sim/scenario/words.h"

namespace distdb::sim {
namespace {

std::string Of(NodeId node) { return WriteNode(node); }

std::string At(Time time) {
  return absl::StrCat("at ", Milliseconds(time), " ms");
}

// " in p0:1", or nothing.
std::string In(const std::optional<InstanceId>& instance) {
  return instance.has_value() ? absl::StrCat(" in ", InstanceName(*instance))
                              : "";
}

// " number 2", or nothing where it is the first one or all.
std::string Which(uint64_t skip, uint64_t count) {
  if (skip == 0) return "";
  if (count == 1) return absl::StrCat(" number ", skip + 1);
  return absl::StrCat(" (from number ", skip + 1, " on)");
}

std::string RecordOf(const std::optional<NodeId>& node,
                     const std::optional<RecordKind>& record,
                     const std::optional<InstanceId>& instance,
                     const Share& share) {
  return absl::StrCat("the ",
                      record.has_value() ? RecordKindName(*record) : "next",
                      " record", Which(share.skip, share.count), " of ",
                      node.has_value() ? Of(*node) : "any node", In(instance));
}

struct ActionPhrase {
  ValueNames& names;

  std::string operator()(const Ask& ask) const {
    return absl::StrCat(Of(ask.node),
                        " receives a request: ", CommandPhrase(ask.command));
  }
  std::string operator()(const Crash& crash) const {
    return absl::StrCat(Of(crash.node), " crashes",
                        crash.for_good ? " permanently" : "");
  }
  std::string operator()(const Restart& restart) const {
    return absl::StrCat(Of(restart.node), " restarts");
  }
  std::string operator()(const Join& join) const {
    return absl::StrCat(Of(join.node), " joins late");
  }
  std::string operator()(const Say& say) const {
    return absl::StrCat(
        Of(say.liar), " sends ", Of(say.to), " ",
        say.proposed
            ? absl::StrCat(MessageKindName(say.message.kind), "(",
                           InstanceName(say.message.instance), ", as proposed)")
            : MessagePhrase(say.message, names));
  }
  std::string operator()(const Equivocate& lie) const {
    return absl::StrCat(Of(lie.liar), " equivocates");
  }
  std::string operator()(const Partition& partition) const {
    return absl::StrCat(NodeNames(partition.side),
                        partition.begins ? " partitioned" : " reconnected",
                        partition.one_way ? ", one way" : "");
  }
  std::string operator()(const FullDisk& full) const {
    return absl::StrCat("the disk of ", Of(full.node),
                        full.begins ? " is full" : " has space again");
  }
  std::string operator()(const ClockJump& jump) const {
    return absl::StrCat("the clock of ", Of(jump.node), " jumps ",
                        jump.by < 0 ? "back" : "ahead");
  }
  std::string operator()(const FreeSpace& request) const {
    return absl::StrCat(Of(request.node),
                        request.sheds ? " is short of space" : " frees space");
  }
  std::string operator()(const Pause& pause) const {
    return absl::StrCat(Of(pause.node), pause.suspends ? " is suspended"
                                        : pause.begins ? " pauses"
                                                       : " resumes");
  }
  std::string operator()(const LoseDisk& lost) const {
    if (lost.how == LoseDisk::How::kNewMachine) {
      return absl::StrCat(
          "the machine of ", Of(lost.node),
          lost.tamper_seed != 0 ? " turns Byzantine" : " is replaced");
    }
    return absl::StrCat("the disk of ", Of(lost.node), " loses data");
  }
  std::string operator()(const Change& change) const {
    return absl::StrCat("the operator asks to ", ChangePhrase(change),
                        change.lie == Change::Lie::kNone
                            ? ""
                            : ", and a Byzantine node answers");
  }
  std::string operator()(const HandOver& heir) const {
    if (heir.asked == heir.node)
      return absl::StrCat(Of(heir.node), " is asked to become leader");
    return absl::StrCat(Of(heir.asked), " is asked to transfer leadership to ",
                        Of(heir.node));
  }
};

}  // namespace

std::string Phrase(const Action& action, ValueNames& names) {
  const std::string body = std::visit(ActionPhrase{names}, action.body);
  if (!action.when.after.has_value()) {
    return absl::StrCat(At(action.when.at), " ", body);
  }
  const bool is_later = action.when.at != Time(0);
  return absl::StrCat(is_later ? "" : "when ", WriteWhen(action.when), ", ",
                      body);
}

std::string Phrase(const Rule& rule) {
  std::string text = absl::StrCat(
      rule.message.has_value() ? MessageKindName(*rule.message) : "messages",
      Which(rule.skip, rule.count),
      rule.from.has_value() ? absl::StrCat(" from ", Of(*rule.from)) : "",
      rule.to.has_value() ? absl::StrCat(" to ", Of(*rule.to)) : "",
      In(rule.instance));
  if (rule.lost) return text + " lost";
  if (rule.arrives.has_value()) {
    absl::StrAppend(&text, " arriving only ", At(*rule.arrives));
  } else if (rule.copies > 1) {
    text += " arriving twice";
  } else {
    absl::StrAppend(&text, " ", WriteDuration(rule.delay), " late");
  }
  if (rule.again.has_value()) {
    absl::StrAppend(&text, " and again ", At(*rule.again));
  }
  return text;
}

std::string Phrase(const SlowFsync& slow) {
  return absl::StrCat(
      RecordOf(slow.node, slow.record, slow.instance, slow.share),
      slow.until.has_value()
          ? absl::StrCat(" durable only ", At(*slow.until))
          : absl::StrCat(" taking ", WriteDuration(slow.time),
                         " to become durable"));
}

std::string Phrase(const ReadFailure& failure) {
  return absl::StrCat(
      RecordOf(failure.node, failure.record, failure.instance, failure.share),
      " unreadable");
}

std::string Phrase(const ChannelDelay& delay) {
  return delay.opens
             ? absl::StrCat("the channel between ", Of(delay.node), " and ",
                            Of(delay.peer), " opening only after ",
                            WriteDuration(delay.after))
             : absl::StrCat(Of(delay.node), " noticing only after ",
                            WriteDuration(delay.after), " that ",
                            Of(delay.peer), " is disconnected");
}

std::string Phrase(const RareStrike& strike) {
  return absl::StrCat(
      "the rare event ", kRareEventNames[static_cast<size_t>(strike.event)],
      strike.node.has_value() ? absl::StrCat(" at ", Of(*strike.node)) : "",
      In(strike.instance));
}

std::string Phrase(const LeftOut& out) {
  return absl::StrCat(Of(out.node), " excluded from the liveness phase");
}

}  // namespace distdb::sim
