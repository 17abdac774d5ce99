#include "core/ordered/checkpoint_store.h"

#include <algorithm>
#include <utility>

#include "core/base/knob.h"

namespace distdb::ordered {
namespace {

// The disk may fail so often in a row to read a record.
constexpr int kUnreadMax = 8;
// A transfer keeps an outdated checkpoint only in a store of this many. The whole write-ahead log
// after it stays on disk, and a Byzantine member can ask for ever.
constexpr size_t kTransferredMax = 4;

}  // namespace

void CheckpointStore::Add(Checkpoint checkpoint) {
  // Another one may be of the same entry, where nothing was written since.
  if (!all_.empty() && all_.back().index == checkpoint.index)
    checkpoint.is_local = checkpoint.is_local && all_.back().is_local;
  std::erase_if(all_, [&](const Checkpoint& each) {
    return each.index >= checkpoint.index;
  });
  all_.push_back(std::move(checkpoint));
}

void CheckpointStore::Clean(Index replicated, Time now, Duration idle_time) {
  const auto is_transferred = [&](const Checkpoint& each) {
    return all_.size() <= kTransferredMax && each.served_at.has_value() &&
           now < *each.served_at + idle_time;
  };
  while (all_.size() > 1 && first() < std::max(stable_, replicated) &&
         !is_transferred(all_.front())) {
    all_.pop_front();
  }
  while (all_.size() > kMax) {
    const auto last = all_.end() - 1;
    auto dropped =
        std::find_if(all_.begin(), last, [this](const Checkpoint& each) {
          return each.is_local && each.index != stable_;
        });
    if (dropped == last) {
      dropped = std::ranges::min_element(all_.begin() + kMax / 2, last, {},
                                         &Checkpoint::rank);
    }
    all_.erase(dropped->index == stable_ ? dropped + 1 : dropped);
  }
  const auto gone = all_.empty() ? unread_.end() : unread_.lower_bound(begin());
  unread_.erase(unread_.begin(), gone);
}

bool CheckpointStore::IsTransferring(Index from, Time now, Duration idle_time,
                                     Duration piece_time) const {
  return std::ranges::any_of(all_, [&](const Checkpoint& each) {
    return from <= each.index && each.index <= stable_ &&
           each.served_at.has_value() && now < *each.served_at + idle_time &&
           now < each.first_served_at + piece_time * std::ssize(each.runs);
  });
}

bool CheckpointStore::Serve(NodeId to, const Get& get, Time now,
                            Effects& effects) {
  const auto found = std::find_if(
      all_.begin(), all_.end(),
      [&](const Checkpoint& each) { return each.index == get.index; });
  if (get.index == 0 || found == all_.end()) return false;
  if (!found->served_at.has_value()) found->first_served_at = now;
  found->served_at = now;
  const uint64_t count = std::min<uint64_t>(
      get.count, Lowered(Knob::kCheckpointPieces, kPiecesMax));
  for (uint64_t i = 0; i < count && get.piece + i < found->runs.size(); ++i) {
    const Token token = found->runs[get.piece + i];
    NodeSet& wanting = wanted_[token];
    if (wanting.empty()) effects.load.push_back(token);
    wanting.Insert(to);
  }
  return true;
}

Token CheckpointStore::RecordOfRun(Index index, uint64_t run, Time now) {
  const auto found = std::ranges::find(all_, index, &Checkpoint::index);
  if (found == all_.end() || run >= found->runs.size()) return Token(0);
  if (found->served_at.has_value()) found->served_at = now;
  return found->runs[run];
}

std::optional<CheckpointStore::Served> CheckpointStore::Take(Token record) {
  unread_.erase(record);
  const auto wanted = wanted_.extract(record);
  if (wanted.empty()) return std::nullopt;
  for (const Checkpoint& checkpoint : all_) {
    const std::vector<Token>& runs = checkpoint.runs;
    const auto [found, end] =
        std::equal_range(runs.begin(), runs.end(), record);
    if (found == end) continue;
    return Served{wanted.mapped(),
                  {.index = checkpoint.index,
                   .piece = static_cast<uint64_t>(found - runs.begin())}};
  }
  return std::nullopt;
}

bool CheckpointStore::NoteUnread(Token record) {
  wanted_.erase(record);  // It is asked for again.
  return ++unread_[record] == Lowered(Knob::kCheckpointReadErrors, kUnreadMax);
}

}  // namespace distdb::ordered
