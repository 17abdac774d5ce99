#include "sim/schedules/pct_driver.h"

#include "core/base/check.h"
#include "sim/choice/decision.h"

namespace distdb::sim {

PctDriver::PctDriver(uint64_t seed, int depth) : seed_(seed) {
  DISTDB_CHECK(depth >= 1, "a bug has at least depth 1");
  for (uint64_t i = 1; i < static_cast<uint64_t>(depth); ++i) {
    const About change{.decision = Decision::kArrivalRank, .occurrence = i};
    changes_.push_back(seed_.Answer(change, kSteps));
  }
}

uint64_t PctDriver::Answer(const About& about, uint64_t n) {
  if (about.decision != Decision::kArrivalRank) return seed_.Answer(about, n);
  const About link{
      .decision = about.decision, .from = about.from, .to = about.to};
  // The upper half of the ranks is for those that have dropped.
  const auto [found, is_new] = ranks_.try_emplace({about.from, about.to});
  uint64_t& rank = found->second;
  if (is_new) rank = seed_.Answer(link, n / 2);
  for (size_t i = 0; i < changes_.size(); ++i) {
    if (changes_[i] == steps_) rank = n - 1 - i;
  }
  ++steps_;
  return rank;
}

size_t PctDriver::AnswerNamed(const About& about,
                              absl::Span<const Option> options) {
  return seed_.AnswerNamed(about, options);
}

}  // namespace distdb::sim
