#include "node/sim/story.h"

#include <functional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace distdb::node_sim {

const OwnProperties& Own() {
  static const OwnProperties own{sim::AddPropertyNamed("ReadyServes"),
                                 sim::AddPropertyNamed("CommandsTakeEffect"),
                                 sim::AddPropertyNamed("Revocation"),
                                 sim::AddPropertyNamed("WholeRestore"),
                                 sim::AddPropertyNamed("MutualExclusion"),
                                 sim::AddPropertyNamed("Isolation"),
                                 sim::AddPropertyNamed("OnlyGrantsWrite"),
                                 sim::AddPropertyNamed("Authenticity"),
                                 sim::AddPropertyNamed("Durability"),
                                 sim::AddPropertyNamed("LoadRecovers"),
                                 sim::AddPropertyNamed("LightLoadIsServed"),
                                 sim::AddPropertyNamed("StableUnderLoad"),
                                 sim::AddPropertyNamed("BoundedTraffic"),
                                 sim::AddPropertyNamed("SpaceIsFreed"),
                                 sim::AddPropertyNamed("FullDiskIsLocal"),
                                 sim::AddPropertyNamed("DamageIsContained"),
                                 sim::AddPropertyNamed("WholeState"),
                                 sim::AddPropertyNamed("ScriptedReplies")};
  return own;
}

std::vector<Property> AllChecked() {
  using enum Property;
  return {kLinearizability,
          kTrueReplies,
          kReadYourWrites,
          kEtcdWatches,
          kConvergence,
          kNoFalseConviction,
          kLiveness,
          kCrash,
          kHang,
          kNondeterminism,
          Own().readiness,
          Own().commands,
          Own().revocation,
          Own().whole_restore,
          Own().locks,
          Own().isolation,
          Own().grants,
          Own().authenticity,
          Own().durability,
          kNoEarlyExpiry,
          Own().recovery,
          Own().light_load,
          Own().stability,
          Own().traffic,
          Own().space,
          Own().one_disk,
          Own().damage,
          kEtcdLinearizable,
          Own().whole_state,
          Own().dialogues};
}

const std::string& Transcript::Add(Time sent_at, absl::string_view node,
                                   absl::string_view exchange) {
  constexpr size_t kLinesMax = 16;
  constexpr size_t kExchangeBytesMax = 700;
  const host::Host& host = *host::Host::Current();
  if (lines_.size() == kLinesMax) lines_.pop_front();
  return lines_.emplace_back(absl::StrCat(
      TimeText(sent_at), " to ", TimeText(host.now()), ": ", host.self().name,
      " at ", node, ": ", exchange.substr(0, kExchangeBytesMax)));
}

std::string Transcript::Text() const {
  // The text of a violation is limited, and the expected reply must fit too.
  constexpr size_t kBytesMax = 1'500;
  std::string text;
  for (auto line = lines_.rbegin();
       line != lines_.rend() && text.size() < kBytesMax; ++line)
    text.insert(0, "\n    " + *line);
  return text.empty() ? "" : "\n  the last requests:" + text;
}

void Story::Tell(absl::string_view who, absl::string_view what) {
  hash_ = Dice(hash_).Next() ^ std::hash<std::string>()(absl::StrCat(
                                   host_.now().value(), who, what));
  Print(who, what);
}

void Story::TellOperation(absl::string_view operation, bool has_failed) {
  if (has_failed || absl::StrContains(narration_.violation, operation))
    Print("client", operation);
}

void Story::Print(absl::string_view who, absl::string_view what) const {
  if (narration_.out == nullptr) return;
  absl::FPrintF(narration_.out, "%10s  %-12s %s\n", TimeText(host_.now()), who,
                what);
  std::fflush(narration_.out);  // The real process may crash next.
}

void Story::Expect(Property property, bool holds, absl::string_view otherwise) {
  result_.checked.set(static_cast<size_t>(property));
  if (holds || result_.violation.has_value()) return;
  result_.violation = {
      .property = property, .at = host_.now(), .what = std::string(otherwise)};
  host_.Stop();
}

sim::RunResult Story::Result() const {
  sim::RunResult result = result_;
  result.events = host_.scheduler().events();
  result.end = host_.now();
  result.hash = absl::StrFormat("%016x", hash_ ^ host_.network().hash());
  return result;
}

std::string TimeText(Time time) {
  return absl::StrFormat("%.4f s", static_cast<double>(time.value()) / kSecond);
}

}  // namespace distdb::node_sim
