#include "node/run/peers.h"

#include <utility>

#include "absl/status/statusor.h"
#include "net/peer/peer_links_options.h"
#include "net/unique_fd.h"
#include "node/run/port_options.h"
#include "node/run/ports.h"

namespace distdb {

absl::Status Peers::Open(const Replica& replica, const Keys& keys,
                         OwnAddresses& own, PeerObserver* observer,
                         std::vector<std::string> switch_records) {
  absl::StatusOr<UniqueFd> listener = OpenPeerPort(config_, own);
  if (!listener.ok()) return listener.status();
  PeerLinksOptions options = PeerPortOptions(config_, replica);
  options.listener = *std::move(listener);
  options.tls = keys;
  if (HasEpochs(config_)) options.switch_records = std::move(switch_records);
  absl::StatusOr<std::unique_ptr<PeerLinks>> links =
      PeerLinks::Create(std::move(options), &loop_, observer);
  if (!links.ok()) return links.status();
  links_ = *std::move(links);
  if (keys != nullptr) {
    absl::StatusOr<std::unique_ptr<Finder>> finder = Finder::Create(
        config_, own, keys, &loop_, links_.get(), &narrator_,
        HasEpochs(config_) ? std::optional(initial_addresses_) : std::nullopt);
    if (!finder.ok()) return finder.status();
    finder_ = *std::move(finder);
  }
  quorum_ =
      std::make_unique<QuorumGate>(replica.config(), EventLoop::ReadClock());
  return absl::OkStatus();
}

void Peers::SetPace(NodeSet voters, NodeSet observers, Duration interval) {
  votes_.SetVoters(voters);
  mail_.SetObservers(observers, interval);
}

void Peers::NoteReceived(NodeId from, const Message& message) {
  votes_.Hear(from, message, loop_.now());
  mail_.Hear(from, message, loop_.now());
}

bool Peers::NoteWaiting(NodeId peer, bool is_waiting) {
  const bool is_first = !has_reported_.Contains(peer);
  has_reported_.Insert(peer);
  if (is_waiting == waiting_.Contains(peer) || (is_waiting && !is_first))
    return false;
  waiting_ = is_waiting ? waiting_.With(peer) : waiting_.Without(peer);
  return true;
}

void Peers::CountUp(NodeSet voters) {
  const NodeSet up = Running().With(NodeId(config_.node_id() - 1));
  quorum().SetUp((up & voters).size(), loop_.now());
  if (finder_ != nullptr) finder_->discovery().OnPeersChanged();
}

void Peers::HandleRecords(NodeId from,
                          const std::vector<std::string>& records) {
  if (finder_ != nullptr) finder_->discovery().OnRecords(from, records);
}

void Peers::Release() {
  votes_.Release(loop_.now());
  mail_.Release();
}

void Peers::Flush(Time now, bool is_last) {
  if (is_last || now >= votes_.ReleasesAt()) votes_.Release(now);
  if (is_last || now >= mail_.ReleasesAt()) mail_.Release();
  links().Flush();
}

void Peers::SetKeys(const Keys& keys) {
  links().SetTls(keys);
  finder_->discovery().SetTls(keys);
}

void Peers::SetMembers(const Keys& keys, NodeSet rekeyed) {
  links().SetTls(keys);
  links().SetMembers(MembersOf(config_), ConfiguredPeers(config_), rekeyed);
  finder_->discovery().SetMembers(MembersOf(config_), ConfiguredPeers(config_),
                                  keys);
}

}  // namespace distdb
