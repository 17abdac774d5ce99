#include "node/command/catch_up.h"

#include <time.h>

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "core/base/node_set.h"
#include "core/membership/node_names.h"
#include "core/modes.h"
#include "net/event_loop.h"
#include "node/command/node_lines.h"

namespace distdb {
namespace {

// For about two seconds.
bool PollBriefly(absl::FunctionRef<bool()> holds) {
  constexpr timespec kPause{0, 50 * kMillisecond};
  for (int i = 0; i < 40; ++i) {
    if (holds()) return true;
    nanosleep(&kPause, nullptr);
  }
  return false;
}

// The members, as one node sees them.
struct Survey {
  explicit Survey(DatabaseClient& client)
      : lines(ParseNodeLines(client.Nodes().value_or(""))) {
    std::erase_if(lines, [](const NodeLine& line) {
      return line.id < 1 || line.id > kNodesMax;
    });
    const auto asked = std::ranges::find(lines, true, &NodeLine::asked);
    if (asked != lines.end()) own = *asked;
  }

  NodeSet Where(absl::FunctionRef<bool(const NodeLine&)> holds) const {
    NodeSet nodes;
    for (const NodeLine& line : lines) {
      if (holds(line)) nodes.Insert(NodeId(line.id - 1));
    }
    return nodes;
  }

  Time asked_at = EventLoop::ReadClock();
  std::vector<NodeLine> lines;
  NodeLine own;
};

bool HasDeliveredMore(const NodeLine& a, const NodeLine& b) {
  for (size_t i = 0; i < a.delivered.size(); ++i) {
    if (a.delivered[i] > (i < b.delivered.size() ? b.delivered[i] : 0))
      return true;
  }
  return false;
}

bool HoldsLastCopy(DatabaseClient& client) {
  return ValueInStatus(client.Status().value_or(""), "holds_last_copy") == "1";
}

std::string WhyBehind(const NodeLine& own, const Survey& goal) {
  const NodeSet ahead = goal.Where(
      [&](const NodeLine& line) { return HasDeliveredMore(line, own); });
  if (!ahead.empty()) {
    return absl::StrCat(membership::NamesAre(ahead), " ahead of node ", own.id,
                        "; retry, or choose another node with --addr");
  }
  if (!own.lacks_data) return "";
  return absl::StrCat(
      "node ", own.id,
      " is still catching up; retry, or choose another node with --addr");
}

// A node that was cut off a moment ago does not know it yet. So a peer counts only once it is known
// to have been `alive` since `began`. A slow survey overstates silences, so it only adds to those.
std::string WhyCutOff(const Survey& survey, const ModeRow& mode, Time began,
                      NodeSet& alive) {
  const int64_t waited_ms = (survey.asked_at - began) / kMillisecond;
  alive = alive | survey.Where([&](const NodeLine& line) {
    return line.up && line.silent_ms <= waited_ms;
  });
  const NodeSet absent = survey.Where([&](const NodeLine& line) {
    return !line.up || line.suspected || !alive.Contains(NodeId(line.id - 1)) ||
           (line.lacks_data && !mode.IsBestEffort());
  });
  const int nodes = static_cast<int>(survey.lines.size());
  if (absent.empty() || (!mode.IsBestEffort() &&
                         nodes - absent.size() >= mode.nodes_needed(nodes)))
    return "";
  return absl::StrCat("node ", survey.own.id, " cannot confirm its data: ",
                      membership::NamesAre(absent),
                      " unreachable or without data; retry when they are "
                      "connected and have recovered");
}

}  // namespace

const ModeRow* ModeOfLocalReads(DatabaseClient& client) {
  const ModeRow* const mode =
      FindMode(ValueInStatus(client.Status().value_or(""), "mode"));
  return mode != nullptr && (mode->commands & kMayTransact) == 0 ? mode
                                                                 : nullptr;
}

std::string CatchUp(DatabaseClient& client) {
  const ModeRow* const mode = ModeOfLocalReads(client);
  if (mode == nullptr) return "";
  const Time began = EventLoop::ReadClock();
  NodeSet alive;
  std::vector<NodeLine> own_lines;
  std::vector<std::pair<Endpoint, DatabaseClient>> others;
  for (const Endpoint& address : client.OtherNodes()) {
    absl::StatusOr<DatabaseClient> other = client.ConnectTo(address, kSecond);
    if (!other.ok()) continue;
    const NodeLine line = Survey(*other).own;
    if (!line.asked) continue;
    if (HoldsLastCopy(*other)) {
      return absl::StrCat(
          "node ", line.id,
          " reports data that its peers have lost; back it up with --addr=",
          ToString(address));
    }
    alive.Insert(NodeId(line.id - 1));
    own_lines.push_back(line);
    others.emplace_back(address, *std::move(other));
  }
  // A node that has just started is still connecting.
  PollBriefly(
      [&] { return WhyCutOff(Survey(client), *mode, began, alive).empty(); });
  Survey goal(client);
  const int faults =
      mode->Liars(std::max<int>(static_cast<int>(goal.lines.size()), 1));
  if (HoldsLastCopy(client)) {
    return absl::StrCat("the peers of node ", goal.own.id,
                        " have lost data; back up one of them too, if they "
                        "have taken writes since");
  }
  if (goal.own.asked) alive.Insert(NodeId(goal.own.id - 1));
  goal.lines.insert(goal.lines.end(), own_lines.begin(), own_lines.end());
  const auto has_caught_up = [&](DatabaseClient& node) {
    const NodeLine own = Survey(node).own;
    return own.asked && WhyBehind(own, goal).empty();
  };
  if (!PollBriefly([&] { return has_caught_up(client); })) {
    std::vector<Endpoint> current;
    for (auto& [address, other] : others) {
      if (has_caught_up(other)) current.push_back(address);
    }
    // Otherwise a Byzantine member could attract the command by claiming to be ahead.
    if (std::ssize(current) > faults) client.TurnTo(current.front());
  }
  const Survey now(client);
  if (!now.own.asked) return "the node did not report its progress; retry";
  const std::string behind = WhyBehind(now.own, goal);
  return behind.empty() ? WhyCutOff(now, *mode, began, alive) : behind;
}

std::string AwaitReplication(DatabaseClient& client) {
  if (ValueInStatus(client.Status().value_or(""), "mode") != "broadcast")
    return "";
  const NodeLine goal = Survey(client).own;
  NodeSet behind;
  PollBriefly([&] {
    behind = Survey(client).Where(
        [&](const NodeLine& line) { return HasDeliveredMore(goal, line); });
    return behind.empty();
  });
  return behind.empty() ? "" : membership::Names(behind);
}

}  // namespace distdb
