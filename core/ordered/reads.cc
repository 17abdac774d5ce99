#include "core/ordered/reads.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/knob.h"

namespace distdb::ordered {
namespace {

// Rounds that wait for answers, or until what these name is applied.
constexpr size_t kRoundsMax = 256;

}  // namespace

Look Reads::Ask(Time now, std::optional<Index> own) {
  if (is_wanted_) ++ticket_;
  is_wanted_ = false;
  asked_at_ = now;
  // Where nothing is applied for long, the last one gives way to a later one, which is
  // enough for its reads, too.
  if (rounds_.size() == Lowered(Knob::kReadRounds, kRoundsMax))
    rounds_.pop_back();
  Round round{.ticket = ticket_,
              .asked_at = now,
              .answers = std::vector<std::optional<Index>>(
                  static_cast<size_t>(numbers_))};
  round.answers[self_.value()] = own;
  rounds_.push_back(std::move(round));
  return Look{first_ + ticket_};
}

void Reads::SetQuorums(const Quorums& quorums) {
  quorums_ = quorums;
  is_wanted_ = is_wanted_ || waits();
  rounds_.clear();
}

void Reads::Hear(NodeId from, const Looked& looked) {
  if (!quorums_.voters.Contains(from)) return;
  for (Round& round : rounds_) {
    if (first_ + round.ticket != looked.ticket) continue;
    // Each answer will do. While others write, a node that is behind never reaches the last one.
    std::optional<Index>& answer = round.answers[from.value()];
    answer = std::min(answer.value_or(looked.index), looked.index);
  }
}

void Reads::Find(Index applied) {
  while (!rounds_.empty()) {
    const auto is_applied = [&](const Round& round) {
      const auto reached =
          std::count_if(round.answers.begin(), round.answers.end(),
                        [&](const std::optional<Index>& index) {
                          return index.has_value() && *index <= applied;
                        });
      return reached >= quorums_.most &&
             round.answers[self_.value()].value_or(0) <= applied;
    };
    // A later round serves the reads of all before it.
    const auto last =
        std::find_if(rounds_.rbegin(), rounds_.rend(), is_applied);
    if (last == rounds_.rend()) return;
    readable_ = std::max(readable_, last->ticket);
    rounds_.erase(rounds_.begin(), last.base());
  }
}

void Reads::Release(uint64_t ticket) {
  DISTDB_CHECK(ticket <= ticket_, "only reads that have begun are released");
  readable_ = std::max(readable_, ticket);
  std::erase_if(rounds_,
                [this](const Round& each) { return each.ticket <= readable_; });
}

}  // namespace distdb::ordered
