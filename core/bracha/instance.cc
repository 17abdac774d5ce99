#include "core/bracha/instance.h"

#include "core/base/always_inline.h"
#include "core/base/check.h"

namespace distdb::bracha {

Outcome Instance::HandleSend(const Digest& digest) {
  if (echoed_ >= 0) return {};
  echoed_ = FindOrAdd(digest);
  return {.echo = At(echoed_)};
}

DISTDB_ALWAYS_INLINE const Digest* Instance::FindConflict(NodeSet Tally::*phase,
                                                          NodeId from,
                                                          const Digest& digest,
                                                          int& index) {
  const int size = static_cast<int>(tallies_.size());
  const Tally* const tallies = tallies_.data();
  index = -1;
  for (int i = 0; i < size; ++i) {
    const Tally& tally = tallies[i];
    if (tally.digest == digest) {
      index = i;
    } else if ((tally.*phase).Contains(from)) {
      return &tally.digest;
    }
  }
  if (index < 0) index = FindOrAdd(digest);
  return nullptr;
}

DISTDB_ALWAYS_INLINE void Instance::Evaluate(const Quorums& quorums, int index,
                                             Outcome& outcome) {
  const Tally& tally = tallies_[index];
  const bool may_ready = quorums.has_ready && readied_ < 0;
  if (!may_ready && decided_ >= 0) return;
  const int readies = tally.readies.size();
  const bool is_supported = HasSupport(quorums, tally);
  if (may_ready && (readies >= quorums.ready || is_supported ||
                    EchoesFor(quorums, tally) >= quorums.echo)) {
    readied_ = index;
    outcome.ready = &tally.digest;
  }
  if (decided_ >= 0) return;
  if (readies >= quorums.deliver || is_supported) {
    decided_ = index;
  } else if (!tally.claims.empty() && tally.claims.size() >= quorums.ready) {
    decided_ = index;
  }
}

Outcome Instance::HandleEcho(const Quorums& quorums, NodeId from,
                             const Digest& digest) {
  int index = -1;
  if (const Digest* other = FindConflict(&Tally::echoes, from, digest, index)) {
    return {.conflict = other};
  }
  tallies_[index].echoes.Insert(from);
  Outcome outcome;
  Evaluate(quorums, index, outcome);
  return outcome;
}

Outcome Instance::HandleReady(const Quorums& quorums, NodeId from,
                              const Digest& digest) {
  return CountReady(quorums, from, digest, /*claims=*/false);
}

Outcome Instance::HandleDelivered(const Quorums& quorums, NodeId from,
                                  const Digest& digest) {
  return CountReady(quorums, from, digest, /*claims=*/true);
}

Outcome Instance::CountReady(const Quorums& quorums, NodeId from,
                             const Digest& digest, bool claims) {
  int index = -1;
  if (const Digest* other =
          FindConflict(&Tally::readies, from, digest, index)) {
    return {.conflict = other};
  }
  tallies_[index].readies.Insert(from);
  if (claims) tallies_[index].claims.Insert(from);
  Outcome outcome;
  Evaluate(quorums, index, outcome);
  return outcome;
}

bool Instance::HasSupport(const Quorums& quorums, const Tally& tally) {
  if (quorums.support == 0) return false;
  // A lying origin could say to one node alone that it has delivered something. That one
  // would decide, and members that know of no support would not.
  const NodeSet claims = tally.claims.Without(quorums.origin);
  if (quorums.support_follows && claims.empty()) return false;
  const NodeSet backers = tally.echoes.Without(quorums.origin) | claims;
  return backers.size() >= quorums.support;
}

int Instance::EchoesFor(const Quorums& quorums, const Tally& tally) const {
  // Who has delivered says no ECHO any more.
  if (quorums.support > 0) return (tally.echoes | tally.claims).size();
  return tally.echoes.size();
}

void Instance::ForgetEcho(NodeId node) {
  for (Tally& tally : tallies_) tally.echoes.Erase(node);
}

void Instance::ForgetReady(NodeId node) {
  for (Tally& tally : tallies_) {
    tally.readies.Erase(node);
    tally.claims.Erase(node);
  }
}

void Instance::RestoreEcho(NodeId self, const Digest& digest) {
  const int index = FindOrAdd(digest);
  DISTDB_CHECK(echoed_ < 0 || echoed_ == index,
               "a node echoes one digest per instance, also over restarts");
  echoed_ = index;
  tallies_[index].echoes.Insert(self);
}

void Instance::RestoreReady(NodeId self, const Digest& digest) {
  const int index = FindOrAdd(digest);
  DISTDB_CHECK(readied_ < 0 || readied_ == index,
               "a node readies one digest per instance, also over restarts");
  readied_ = index;
  tallies_[index].readies.Insert(self);
}

Outcome Instance::Resume(const Quorums& quorums) {
  Outcome outcome;
  for (int index = 0; index < static_cast<int>(tallies_.size()); ++index) {
    Evaluate(quorums, index, outcome);
  }
  return outcome;
}

NodeSet Instance::Supporters(const Digest& digest) const {
  const Tally* tally = Find(digest);
  return tally == nullptr ? NodeSet() : tally->echoes | tally->readies;
}

NodeSet Instance::Echoers(const Digest& digest) const {
  const Tally* tally = Find(digest);
  return tally == nullptr ? NodeSet() : tally->echoes;
}

NodeSet Instance::Holders(const Digest& digest) const {
  const Tally* tally = Find(digest);
  return tally == nullptr ? NodeSet() : tally->echoes | tally->claims;
}

NodeSet Instance::Claimants(const Digest& digest) const {
  const Tally* tally = Find(digest);
  return tally == nullptr ? NodeSet() : tally->claims;
}

const Tally* Instance::Find(const Digest& digest) const {
  for (const Tally& tally : tallies_) {
    if (tally.digest == digest) return &tally;
  }
  return nullptr;
}

int Instance::FindOrAdd(const Digest& digest) {
  if (const Tally* tally = Find(digest)) {
    return static_cast<int>(tally - tallies_.data());
  }
  tallies_.push_back({.digest = digest});
  return static_cast<int>(tallies_.size()) - 1;
}

}  // namespace distdb::bracha
