// Admission: how many clients a node takes in, in all and from one address, and
// whose place another one gets.
//
// A stranger is a client that has not signed in, where there are users, or that
// has not finished its TLS handshake. Strangers are few, and no user finds the
// node full of them: a newcomer gets the place of one. The address that has the
// most strangers loses the one that has connected first.
//
//   if (admission.Judge(network) == Vacancy::kWelcome) {
//     if (admission.GivesWay().has_value()) …   // close it
//     admission.Enter(id, network);
//   }
//
// Memory is bounded by the clients that are here. Each call takes logarithmic
// time, but StrangersSince.

#ifndef DISTDB_NODE_REDIS_ADMISSION_H_
#define DISTDB_NODE_REDIS_ADMISSION_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/types.h"
#include "net/descriptor_budget.h"

namespace distdb {

struct AdmissionLimits {
  size_t clients_max = 10'000;
  // Unless set, four fifths of all; and then this machine itself has no limit of
  // its own.
  std::optional<size_t> per_address_max;
  // Each client takes one; may be null.
  DescriptorBudget* descriptors = nullptr;
};

enum class Vacancy : uint8_t { kWelcome, kAddressIsFull, kFull };

class Admission {
 public:
  explicit Admission(const AdmissionLimits& limits) : limits_(limits) {}

  // Whether another one is taken in from `network` (network.h).
  Vacancy Judge(const std::string& network) const;
  // The client that has to be closed before another one enters.
  std::optional<ClientId> GivesWay() const;

  // The network again, where it stays until the client has left.
  const std::string& Enter(const std::string& network);
  // Also what follows is about one that has entered, from that network.
  void Leave(ClientId client, const std::string& network);

  void BecomeStranger(ClientId client, const std::string& network, Time now);
  void BecomeKnown(ClientId client, const std::string& network);
  // The clients that have been strangers since then, or longer.
  std::vector<ClientId> StrangersSince(Time then) const;

  size_t strangers() const { return strangers_; }
  size_t StrangersMax() const { return limits_.clients_max / 4 + 1; }
  // From one address.
  size_t MaxFrom(const std::string& network) const;

 private:
  struct Network {
    size_t clients = 0;
    std::map<ClientId, Time> strangers;  // Since when.
  };

  bool IsFull() const;
  void Rank(const std::string& network, size_t before, size_t now);

  AdmissionLimits limits_;
  std::deque<DescriptorBudget::Share> descriptors_;
  size_t clients_ = 0;
  size_t strangers_ = 0;
  std::map<std::string, Network> networks_;
  // Those with strangers, by how many.
  std::set<std::pair<size_t, std::string>> ranks_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_ADMISSION_H_
