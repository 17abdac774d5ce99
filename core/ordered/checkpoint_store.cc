#include "core/ordered/checkpoint_store.h"

#include <algorithm>
#include <utility>

namespace distdb::ordered {
namespace {

// The disk may fail so often in a row to read a record.
constexpr int kUnreadMax = 8;

}  // namespace

void CheckpointStore::Add(Checkpoint checkpoint) {
  // Another one may be of the same entry, where nothing was written since.
  std::erase_if(all_, [&](const Checkpoint& each) {
    return each.index >= checkpoint.index;
  });
  all_.push_back(std::move(checkpoint));
}

void CheckpointStore::Clean(Time now, Duration patience) {
  Index needed = stable_;
  if (now < served_at_ + patience) needed = std::min(needed, served_);
  while (!all_.empty() && all_.front().index < needed) all_.pop_front();
  while (all_.size() > kMax) {
    const auto first = all_.begin();
    all_.erase(first->index == stable_ ? first + 1 : first);
  }
  const auto gone = all_.empty() ? unread_.end() : unread_.lower_bound(begin());
  unread_.erase(unread_.begin(), gone);
}

bool CheckpointStore::Serve(NodeId to, const Get& get, Time now,
                            Effects& effects) {
  const auto found = std::find_if(
      all_.begin(), all_.end(),
      [&](const Checkpoint& each) { return each.index == get.index; });
  if (get.index == 0 || found == all_.end() || found->runs.empty()) {
    return false;
  }
  served_ = get.index;
  served_at_ = now;
  const uint64_t count = std::min<uint64_t>(get.count, kPiecesMax);
  for (uint64_t i = 0; i < count && get.piece + i < found->runs.size(); ++i) {
    const Token token = found->runs[get.piece + i];
    NodeSet& wanting = wanted_[token];
    if (wanting.empty()) effects.load.push_back(token);
    wanting.Insert(to);
  }
  return true;
}

std::optional<CheckpointStore::Served> CheckpointStore::Take(Token record) {
  unread_.erase(record);
  const auto wanted = wanted_.extract(record);
  if (wanted.empty()) return std::nullopt;
  for (const Checkpoint& checkpoint : all_) {
    const std::vector<Token>& runs = checkpoint.runs;
    const auto found = std::lower_bound(runs.begin(), runs.end(), record);
    if (found == runs.end() || *found != record) continue;
    return Served{wanted.mapped(),
                  {.index = checkpoint.index,
                   .piece = static_cast<uint64_t>(found - runs.begin())}};
  }
  return std::nullopt;
}

bool CheckpointStore::NoteUnread(Token record) {
  wanted_.erase(record);  // It is asked for again.
  if (++unread_[record] < kUnreadMax) return false;
  // Others may send it.
  for (Checkpoint& checkpoint : all_) {
    if (std::binary_search(checkpoint.runs.begin(), checkpoint.runs.end(),
                           record)) {
      checkpoint.runs.clear();
    }
  }
  return true;
}

}  // namespace distdb::ordered
