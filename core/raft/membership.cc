#include "core/raft/membership.h"

#include <algorithm>

namespace distdb::raft {

Membership::Membership(const Config& config) : self_(config.self) {
  first_.voters = MembersOf(config);
  Begin(0, std::nullopt);
}

bool Membership::MayStand() const {
  return std::any_of(lists_.begin(), lists_.end(), [&](const Listed& each) {
    return each.members.voters.Contains(self_);
  });
}

int Membership::Majority() const { return voters().size() / 2 + 1; }

void Membership::Begin(Index index, const std::optional<Members>& members) {
  lists_ = {{index, members.value_or(first_)}};
  FindOthers();
}

bool Membership::Note(Index index, const sequence::Entry& entry) {
  if (!entry.ListsMembers()) return true;
  const std::optional<Members> members = ReadMembers(entry.payload.bytes());
  if (!members.has_value()) return false;
  lists_.push_back({index, *members});
  lists_.back().members.PlaceAt(index);
  FindOthers();
  return true;
}

void Membership::Cut(Index from) {
  while (lists_.size() > 1 && last_index() >= from) lists_.pop_back();
  FindOthers();
}

void Membership::Apply(Index up_to) {
  while (lists_.size() > 1 && lists_[1].index <= up_to) {
    lists_.erase(lists_.begin());
  }
  FindOthers();
}

void Membership::FindOthers() {
  others_ = NodeSet();
  for (const Listed& each : lists_) others_ = others_ | each.members.All();
  others_ = others_.Without(self_);
}

}  // namespace distdb::raft
