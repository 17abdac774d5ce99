#include "node/status/clock_watch.h"

#include <algorithm>
#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace distdb {

std::string TellOffset(NodeId node, Duration offset) {
  return absl::StrFormat("the clock of node %d is %.1f s %s", node.value() + 1,
                         static_cast<double>(std::abs(offset)) / kSecond,
                         offset > 0 ? "ahead" : "behind");
}

WallTime ClockWatch::Hear(NodeId peer, WallTime shows, Time sent_after,
                          Time now) {
  // No clock shows that; core takes no notice of it, either.
  if (shows <= WallTime(0)) return WallTime(0);
  // The year 2223. It leaves room to add the time that passes here.
  constexpr WallTime kLatestShown{8'000'000'000 * kSecond};
  Told& told = told_[peer];
  const Duration ahead = std::min(shows, kLatestShown).value() - now.value();
  // No delay explains so large a difference, so that clock has been set back.
  const auto is_outdated = [&](Duration earlier) {
    return earlier > ahead + (now - sent_after);
  };
  if (std::any_of(told.ahead.begin(),
                  told.ahead.begin() +
                      static_cast<ptrdiff_t>(std::min(told.count, kTold)),
                  is_outdated))
    told.count = 0;
  told.ahead[told.count++ % kTold] = ahead;
  const size_t known = std::min(told.count, kTold);
  return WallTime(
      now.value() +
      *std::max_element(told.ahead.begin(),
                        told.ahead.begin() + static_cast<ptrdiff_t>(known)));
}

std::vector<ClockWatch::News> ClockWatch::Look(const Clocks& clocks,
                                               NodeId self, int nodes) {
  std::vector<News> news;
  for (const NodeId node : NodeSet::FirstN(nodes)) {
    const Duration offset =
        node == self ? clocks.OwnOffset() : clocks.OffsetOf(node);
    const bool is_wrong = offset != 0;
    if (is_wrong == wrong_.Contains(node)) continue;
    if (is_wrong) {
      wrong_.Insert(node);
      news.push_back({node, true,
                      absl::StrCat(TellOffset(node, offset),
                                   ": correct it, for example with NTP")});
    } else {
      wrong_.Erase(node);
      news.push_back({node, false,
                      absl::StrCat("the clock of node ", node.value() + 1,
                                   " is correct again")});
    }
  }
  return news;
}

}  // namespace distdb
