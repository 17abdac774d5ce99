#include "core/ordered/attestations.h"

#include <cstddef>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/ordered/checkpoint_store.h"

namespace distdb::ordered {
namespace {

// Of one peer. Those of a correct node take a few kilobytes.
constexpr size_t kAttestationBytesMax = 32 * 1024 * 1024;

}  // namespace

const Attestation* Attestations::Find(NodeId peer, Index index) const {
  for (const Attestation& each : peers_[peer.value()].latest) {
    if (each.index == index) return &each;
  }
  return nullptr;
}

NodeSet Attestations::AttestersOf(Index index, const Payload& state) const {
  const NodeSet voters = node_.configuration.Attesters().voters;
  return voters.Without(node_.self()).Where([&](NodeId voter) {
    const Attestation* const found = Find(voter, index);
    return found != nullptr && found->state == state;
  });
}

bool Attestations::IsTrusted(const Attestation& attestation) const {
  return AttestersOf(attestation.index, attestation.state).size() >
         node_.configuration.Attesters().faults;
}

bool Attestations::IsAnyAhead() const {
  for (const NodeId peer : node_.others()) {
    for (const Attestation& each : peers_[peer.value()].latest) {
      if (each.index > node_.log.commit_index()) return true;
    }
  }
  return false;
}

bool Attestations::IsCorrectVoterAhead() const {
  return VotersAfter(node_.log.commit_index()).size() > node_.quorums().faults;
}

NodeSet Attestations::VotersAfter(Index index) const {
  return node_.OtherVoters().Where([&](NodeId voter) {
    return absl::c_any_of(
        peers_[voter.value()].latest,
        [&](const Attestation& each) { return each.index > index; });
  });
}

const Attestation* Attestations::FindBest() const {
  const Attestation* best = nullptr;
  Index floor = node_.log.commit_index();
  for (const Peer& peer : peers_) {
    for (const Attestation& each : peer.latest) {
      if (each.index <= floor || each.pieces == 0 || !IsTrusted(each)) continue;
      best = &each;
      floor = each.index;
    }
  }
  return best;
}

bool Attestations::Contradict(Index index, const Payload& state) const {
  for (const Peer& peer : peers_) {
    for (const Attestation& each : peer.latest) {
      if (each.index == index && each.state != state && IsTrusted(each)) {
        return true;
      }
    }
  }
  return false;
}

bool Attestations::AreNeededEntriesCompacted() const {
  const NodeSet compacted = node_.OtherVoters().Where([this](NodeId voter) {
    return peers_[voter.value()].compacted > node_.log.last_index();
  });
  return compacted.size() > node_.quorums().faults;
}

bool Attestations::Add(NodeId from, Attestation attestation) {
  std::vector<Attestation>& latest = peers_[from.value()].latest;
  std::erase_if(latest, [&](const Attestation& each) {
    return each.index == attestation.index;
  });
  // The caller then asks all others, whose answers a Byzantine node could make the first again.
  const bool is_first = !IsAnyAhead() && node_.now >= quiet_until_;
  if (is_first && attestation.index > node_.log.commit_index())
    quiet_until_ = node_.now + node_.RetryInterval();
  size_t bytes = attestation.state.size();
  for (const Attestation& each : latest) bytes += each.state.size();
  while (latest.size() >= CheckpointStore::kMax ||
         (bytes > kAttestationBytesMax && !latest.empty())) {
    bytes -= latest.front().state.size();
    latest.erase(latest.begin());
  }
  latest.push_back(std::move(attestation));
  return is_first;
}

}  // namespace distdb::ordered
