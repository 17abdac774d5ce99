#include "core/transfer/range_verdict.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/check.h"
#include "core/store/entries_codec.h"
#include "core/store/entry_codec.h"

namespace distdb::transfer {
namespace {

using End = std::optional<std::string>;  // Not set: the end of the range.

bool IsFurther(const End& a, const End& b) {
  if (!a.has_value() || !b.has_value()) return b.has_value();
  return *a > *b;
}

// As far as `proof` claims reach. One alone could be short by intent.
End CommonEnd(const std::vector<const PeerClaim*>& claims, int proof) {
  std::vector<End> ends;
  ends.reserve(claims.size());
  for (const PeerClaim* claim : claims) ends.push_back(claim->last);
  std::sort(ends.begin(), ends.end(), IsFurther);
  return ends[static_cast<size_t>(proof) - 1];
}

// All that is known of one key.
struct Ballot {
  int reached = 0;  // They have what this node has, or something older.
  int newer = 0;    // Than the floor.
  int gone = 0;     // They have deleted it, and may have forgotten that.
  int lost = 0;     // They lack it, and cannot have deleted it.
  std::vector<std::pair<EntryPtr, int>> others;
  Holdings holdings;
  NodeSet in_doubt;  // See Doubt.

  void Count(const EntryPtr& entry) {
    for (auto& [known, count] : others) {
      if (*entry == *known) {
        ++count;
        return;
      }
    }
    others.emplace_back(entry, 1);
  }
};

Ballot Poll(const std::string& key, const EntryPtr& held, const Floor& floor,
            const std::vector<const PeerClaim*>& claims,
            MayBeCollected may_be_collected) {
  Ballot ballot;
  for (const PeerClaim* claim : claims) {
    if (claim->last.has_value() && key > *claim->last) continue;
    if (const EntryPtr heard = claim->doubtful.entries().Find(key)) {
      // What it holds proves nothing.
      ballot.in_doubt.Insert(claim->peer);
      ballot.holdings[claim->peer] = heard->version;
      const bool is_here = held != nullptr && heard->version <= held->version;
      ++(is_here ? ballot.reached : ballot.newer);
      continue;
    }
    const EntryPtr entry = claim->entries.entries().Find(key);
    const bool is_there = held != nullptr && !held->deleted;
    if (entry == nullptr && is_there && !claim->is_same &&
        IsWithin(held->version, floor) && may_be_collected(key)) {
      // It has delivered that, and holds it no more.
      if (claim->collected.MayHaveDeleted(held->version.timestamp)) {
        ++ballot.gone;
        ballot.holdings[claim->peer] = Version();
        continue;
      }
      ++ballot.lost;
    }
    if (entry == nullptr) {
      // It has none, or the same as this node had when it asked.
      ++ballot.reached;
      ballot.holdings[claim->peer] =
          claim->is_same && held != nullptr ? held->version : Version();
      continue;
    }
    ballot.holdings[claim->peer] = entry->version;
    if (held != nullptr &&
        (entry->version < held->version || IsAsTold(*held, *entry))) {
      ++ballot.reached;
    } else if (!IsWithin(entry->version, floor)) {
      // Without its value: so it may be what the node has got meanwhile.
      const bool is_here = held != nullptr && entry->version == held->version;
      ++(is_here ? ballot.reached : ballot.newer);
    } else {
      ballot.Count(entry);
      if (is_there && entry->deleted) ++ballot.gone;
    }
  }
  return ballot;
}

// What takes the place of `held`, as that is gone: what most have who remember it.
Entry Tombstone(const Ballot& ballot, const Entry& held) {
  Entry tombstone{.version = held.version, .deleted = true};
  ++tombstone.version.index;
  int most = 0;
  for (const auto& [entry, count] : ballot.others) {
    if (!entry->deleted || count <= most) continue;
    most = count;
    tombstone = *entry;
  }
  return tombstone;
}

bool IsInDoubt(const Ballot& ballot, int proof, Patience patience) {
  switch (patience) {
    case Patience::kAsksOn:
      return ballot.newer >= proof;
    case Patience::kAllAsked:
      return ballot.newer + ballot.reached >= proof;
    case Patience::kAllHeld:
      break;
  }
  return true;
}

void AddKeys(const Store& store, const Range& range, const End& last,
             std::set<std::string>& keys) {
  const Store::Map& entries = store.entries();
  for (auto it = entries.lower_bound(range.first);
       it != entries.end() && range.Contains(it->key); ++it) {
    if (last.has_value() && it->key > *last) break;
    keys.emplace(it->key);
  }
}

std::set<std::string> KeysOf(const Store& own,
                             const std::vector<const PeerClaim*>& claims,
                             const Range& range, const End& last) {
  std::set<std::string> keys;
  bool is_same = true;
  for (const PeerClaim* claim : claims) {
    AddKeys(claim->entries, range, last, keys);
    AddKeys(claim->doubtful, range, last, keys);
    is_same = is_same && claim->is_same;
  }
  // Others may have forgotten what the node still has.
  if (!is_same) AddKeys(own, range, last, keys);
  return keys;
}

}  // namespace

std::vector<PeerClaim> ReadClaims(const std::map<NodeId, RangeReply>& answers) {
  std::vector<PeerClaim> claims;
  for (const auto& [peer, answer] : answers) {
    PeerClaim& claim = claims.emplace_back();
    claim.peer = peer;
    claim.is_same = answer.is_same;
    claim.last = answer.last;
    DecodeEntries(answer.entries, claim.entries).IgnoreError();
    DecodeEntries(answer.doubtful, claim.doubtful).IgnoreError();
  }
  return claims;
}

RangeVerdict Judge(const Store& own, const Floor& floor, const Range& range,
                   const std::vector<const PeerClaim*>& claims, int proof,
                   Patience patience, MayBeCollected may_be_collected) {
  DISTDB_CHECK(static_cast<int>(claims.size()) >= proof, "the caller counts");
  RangeVerdict verdict{.is_settled = true, .last = CommonEnd(claims, proof)};
  const std::string* before = nullptr;
  const std::set<std::string> keys = KeysOf(own, claims, range, verdict.last);
  for (const std::string& key : keys) {
    const Held held(own, range, key);
    Ballot ballot = Poll(key, held.get(), floor, claims, may_be_collected);
    const auto proven = std::find_if(
        ballot.others.begin(), ballot.others.end(),
        [proof](const auto& known) { return known.second >= proof; });
    if (ballot.reached >= proof) {
      // The node has it.
      if (ballot.lost >= proof) ++verdict.lost;
    } else if (proven != ballot.others.end()) {
      AppendEntry(verdict.lacking, key, *proven->first);
    } else if (ballot.gone >= proof) {
      AppendEntry(verdict.lacking, key, Tombstone(ballot, *held.get()));
    } else if (IsInDoubt(ballot, proof, patience)) {
      verdict.doubts.push_back(
          {key, std::move(ballot.holdings), ballot.in_doubt});
    } else {
      // What comes before it is settled all the same.
      verdict.is_settled = before != nullptr;
      if (verdict.is_settled) verdict.last = *before;
      return verdict;
    }
    before = &key;
    ++verdict.keys;
  }
  return verdict;
}

std::vector<Correction> FindWrong(const Store& own, const Floor& floor,
                                  const Range& range,
                                  const std::vector<PeerClaim>& claims,
                                  int proof) {
  // Who has the same, and nothing newer, proves nothing.
  const auto telling =
      std::count_if(claims.begin(), claims.end(), [](const PeerClaim& claim) {
        return !claim.is_same || !claim.entries.entries().empty();
      });
  if (telling < proof) return {};
  std::set<absl::string_view> keys;
  const auto add = [&](const Store::Map& entries) {
    for (auto it = entries.lower_bound(range.first);
         it != entries.end() && range.Contains(it->key); ++it) {
      keys.insert(keys.end(), it->key);
    }
  };
  add(own.entries());
  for (const PeerClaim& claim : claims) add(claim.entries.entries());
  std::vector<Correction> wrong;
  for (const absl::string_view key : keys) {
    const Held here(own, range, key);
    const EntryPtr held = here.get();
    if (held != nullptr && !IsWithin(held->version, floor)) continue;
    std::vector<std::pair<EntryPtr, int>> others;  // Null: there is none.
    for (const PeerClaim& claim : claims) {
      if (claim.last.has_value() && key > *claim.last) continue;
      if (claim.doubtful.entries().Find(key) != nullptr) continue;
      const EntryPtr entry = claim.entries.entries().Find(key);
      // Either may have forgotten what was deleted.
      if (entry == nullptr ? claim.is_same || held == nullptr || held->deleted
                           : !IsWithin(entry->version, floor) ||
                                 (held == nullptr ? entry->deleted
                                                  : IsAsTold(*held, *entry))) {
        continue;  // It is the same, or newer there.
      }
      const auto known =
          std::find_if(others.begin(), others.end(), [&](const auto& other) {
            return entry == nullptr || other.first == nullptr
                       ? (entry == nullptr) == (other.first == nullptr)
                       : *entry == *other.first;
          });
      if (known == others.end()) {
        others.emplace_back(entry, 1);
      } else {
        ++known->second;
      }
    }
    for (const auto& [entry, count] : others) {
      if (count < proof) continue;
      wrong.push_back(
          {std::string(key),
           entry == nullptr ? std::nullopt : std::optional<KeptEntry>(*entry)});
      break;
    }
  }
  return wrong;
}

}  // namespace distdb::transfer
