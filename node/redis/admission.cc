#include "node/redis/admission.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "net/socket.h"

namespace distdb {

size_t Admission::MaxFrom(const std::string& network) const {
  if (limits_.per_address_max.has_value()) return *limits_.per_address_max;
  if (IsLoopback(network)) return limits_.clients_max;
  return std::max(limits_.clients_max / 5 * 4, size_t{1});
}

bool Admission::IsFull() const {
  return clients_ >= limits_.clients_max ||
         (limits_.descriptors != nullptr &&
          !limits_.descriptors->Admits(DescriptorUse::kRedis, 1));
}

Vacancy Admission::Judge(const std::string& network) const {
  const auto found = networks_.find(network);
  if (found != networks_.end() && found->second.clients >= MaxFrom(network) &&
      found->second.clients < limits_.clients_max) {
    return Vacancy::kAddressIsFull;
  }
  const bool is_full = IsFull() && strangers_ == 0;
  return is_full ? Vacancy::kFull : Vacancy::kWelcome;
}

std::optional<ClientId> Admission::GivesWay() const {
  const bool is_needed = IsFull() || strangers_ >= StrangersMax();
  if (!is_needed || ranks_.empty()) return std::nullopt;
  return networks_.at(ranks_.rbegin()->second).strangers.begin()->first;
}

const std::string& Admission::Enter(const std::string& network) {
  ++clients_;
  if (limits_.descriptors != nullptr)
    descriptors_.emplace_back(limits_.descriptors, DescriptorUse::kRedis, 1);
  const auto entered = networks_.try_emplace(network).first;
  ++entered->second.clients;
  return entered->first;
}

void Admission::Leave(ClientId client, const std::string& network) {
  BecomeKnown(client, network);
  --clients_;
  if (limits_.descriptors != nullptr) descriptors_.pop_back();
  const auto found = networks_.find(network);
  if (--found->second.clients == 0) networks_.erase(found);
}

void Admission::BecomeStranger(ClientId client, const std::string& network,
                               Time now) {
  std::map<ClientId, Time>& strangers = networks_.at(network).strangers;
  if (!strangers.emplace(client, now).second) return;
  ++strangers_;
  Rank(network, strangers.size() - 1, strangers.size());
}

void Admission::BecomeKnown(ClientId client, const std::string& network) {
  std::map<ClientId, Time>& strangers = networks_.at(network).strangers;
  if (strangers.erase(client) == 0) return;
  --strangers_;
  Rank(network, strangers.size() + 1, strangers.size());
}

void Admission::Rank(const std::string& network, size_t before, size_t now) {
  ranks_.erase({before, network});
  if (now > 0) ranks_.emplace(now, network);
}

std::vector<ClientId> Admission::StrangersSince(Time then) const {
  std::vector<ClientId> found;
  for (const auto& [count, network] : ranks_) {
    for (const auto& [client, since] : networks_.at(network).strangers) {
      if (since <= then) found.push_back(client);
    }
  }
  return found;
}

}  // namespace distdb
