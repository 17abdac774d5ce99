#include "core/store/leases.h"

#include <utility>
#include <vector>

namespace distdb {

const Lease* Leases::Find(int64_t id) const {
  const auto found = all_.find(id);
  return found == all_.end() ? nullptr : &found->second;
}

void Leases::Grant(int64_t id, int64_t ttl, int64_t ends_at) {
  const auto [found, inserted] = all_.try_emplace(id);
  Lease& lease = found->second;
  if (!inserted) ends_.erase({lease.ends_at, id});
  lease.ttl = ttl;
  lease.ends_at = ends_at;
  ends_.emplace(ends_at, id);
}

void Leases::Extend(int64_t until) {
  std::vector<int64_t> early;
  for (const auto& [ends_at, id] : ends_) {
    if (ends_at >= until) break;
    early.push_back(id);
  }
  for (const int64_t id : early) Grant(id, all_.at(id).ttl, until);
}

void Leases::SetOwner(int64_t id, const std::string& owner) {
  const std::string before = std::exchange(all_.at(id).owner, owner);
  if (!before.empty() && --owned_[before] == 0) owned_.erase(before);
  if (!owner.empty()) ++owned_[owner];
}

void Leases::SetRenewal(int64_t id, uint64_t renewal, NodeSet votes) {
  Lease& lease = all_.at(id);
  lease.renewal = renewal;
  lease.votes = votes;
}

int Leases::Vote(int64_t id, uint64_t renewal, NodeId voter) {
  const auto found = all_.find(id);
  if (found == all_.end() || found->second.renewal != renewal) return 0;
  found->second.votes.Insert(voter);
  return found->second.votes.size();
}

void Leases::DropVotes() {
  for (auto& [id, lease] : all_) lease.votes = NodeSet();
}

size_t Leases::CountOwnedBy(const std::string& owner) const {
  const auto found = owned_.find(owner);
  return found == owned_.end() ? 0 : found->second;
}

void Leases::Remove(int64_t id) {
  const auto found = all_.find(id);
  if (found == all_.end()) return;
  ends_.erase({found->second.ends_at, id});
  SetOwner(id, "");
  all_.erase(found);
}

void Leases::Move(absl::string_view key, int64_t from, int64_t to) {
  if (from == to) return;
  const auto left = all_.find(from);
  if (left != all_.end()) left->second.keys.erase(std::string(key));
  if (to != 0) all_[to].keys.emplace(key);
}

std::vector<std::set<std::string>> Leases::ForgetKeys() {
  std::vector<std::set<std::string>> keys;
  for (auto& [id, lease] : all_) {
    if (!lease.keys.empty()) keys.push_back(std::exchange(lease.keys, {}));
  }
  return keys;
}

}  // namespace distdb
