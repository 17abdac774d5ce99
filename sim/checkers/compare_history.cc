#include "sim/checkers/compare_history.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/etcd/read.h"
#include "core/store/history.h"
#include "core/store/leases.h"

namespace distdb::sim {
namespace {

constexpr uint64_t kKeysReadMax = 20'000;

using Known = std::optional<KeyHistory::Version>;

Known Plain(const std::optional<PlainKey>& key) {
  if (!key.has_value()) return std::nullopt;
  return KeyHistory::Version{key->value, key->lineage};
}

std::string Tell(const Known& known) {
  if (!known.has_value()) return "nothing";
  const Lineage& is = known->lineage;
  return absl::StrCat("\"", absl::CHexEscape(std::string(known->value.view())),
                      "\" (created at ", is.create_revision, ", version ",
                      is.version, ", modified at ", is.mod_revision, ", lease ",
                      is.lease, ")");
}

// What the change has left, as who watches is told it.
Known After(const KeyChange& change, const Store& store) {
  if (change.deletes) return std::nullopt;
  if (change.next != 0) {
    const auto after = store.history()->ChangeAt(change.next).before;
    if (!after.has_value()) return std::nullopt;
    return KeyHistory::Version{after->value, after->lineage};
  }
  const EntryPtr entry = store.entries().Find(change.key);
  if (entry == nullptr) return std::nullopt;
  return KeyHistory::Version{std::string(entry->value), LineageOf(*entry)};
}

std::string CompareKeys(const Store& store, const PlainKeys& plain,
                        uint64_t revision) {
  const std::string zero(1, '\0');
  ValueReader reader;
  const etcd::Found found = etcd::Read(
      {.keys = {"", zero}, .revision = static_cast<int64_t>(revision)}, store,
      reader);
  if (etcd::Count({"", zero}, revision, store) != found.count)
    return absl::StrCat("miscounts its keys at revision ", revision);
  auto expected = plain.begin();
  for (const etcd::KeyValueView& kv : found.kvs) {
    const Known has = KeyHistory::Version{std::string(kv.value), kv.lineage};
    const bool is_there = expected != plain.end() && expected->first == kv.key;
    const Known should = is_there ? Plain(expected->second) : std::nullopt;
    if (has != should) {
      return absl::StrCat("has ", Tell(has), " in \"", absl::CHexEscape(kv.key),
                          "\" at revision ", revision, ", where the log gives ",
                          Tell(should));
    }
    ++expected;
  }
  if (expected == plain.end()) return "";
  return absl::StrCat("lacks \"", absl::CHexEscape(expected->first),
                      "\" at revision ", revision);
}

std::string CompareEvents(const Store& store,
                          const std::vector<PlainRevisions::Event>& events,
                          uint64_t revision) {
  const KeyHistory& history = *store.history();
  uint64_t number = history.FirstOf(revision);
  for (const PlainRevisions::Event& event : events) {
    std::optional<KeyChange> change;
    if (number < history.end()) change = history.ChangeAt(number);
    const bool is_same = change.has_value() && change->revision == revision &&
                         change->key == event.key &&
                         change->deletes == !event.after.has_value() &&
                         change->before == Plain(event.before) &&
                         After(*change, store) == Plain(event.after);
    if (!is_same) {
      return absl::StrCat("does not report that revision ", revision,
                          " changed \"", absl::CHexEscape(event.key), "\" to ",
                          Tell(Plain(event.after)));
    }
    ++number;
  }
  if (number == history.FirstOf(revision + 1)) return "";
  return absl::StrCat("reports a change of \"",
                      absl::CHexEscape(history.ChangeAt(number).key),
                      "\" at revision ", revision, ", which had none");
}

std::string CompareLeases(const Store& store, const PlainMoment& moment,
                          const PlainKeys& keys) {
  const std::map<int64_t, Lease>& leases = store.leases()->all();
  for (const auto& [id, lease] : leases) {
    if (moment.leases.count(id) == 0) {
      return absl::StrCat("has lease ", id, ", which has ended");
    }
  }
  for (const auto& [id, lease] : moment.leases) {
    const auto found = leases.find(id);
    if (found == leases.end()) {
      return absl::StrCat("lacks lease ", id, ", which ends at ",
                          lease.ends_at);
    }
    std::set<std::string> attached;
    for (const auto& [key, is] : keys) {
      if (is.lineage.lease == id) attached.insert(key);
    }
    const Lease& has = found->second;
    if (has.renewal != lease.renewal || has.votes != lease.votes ||
        has.owner != lease.owner) {
      return absl::StrCat(
          "has lease ", id,
          " with a renewal, owner or votes that differ from the log's");
    }
    if (has.ttl != lease.ttl || has.ends_at != lease.ends_at ||
        has.keys != attached) {
      return absl::StrCat("has lease ", id, " of ", has.ttl, " s until ",
                          has.ends_at, " with ", has.keys.size(),
                          " keys, where the log gives ", lease.ttl, " s until ",
                          lease.ends_at, " with ", attached.size());
    }
  }
  return "";
}

}  // namespace

std::string CompareHistory(const Store& store, const PlainRevisions& plain,
                           const PlainMoment& moment, uint64_t first) {
  const KeyHistory* const history = store.history();
  if (history == nullptr) {
    return moment.now == 0
               ? ""
               : "has no MVCC history, although the log has revisions";
  }
  if (history->now() != moment.now ||
      history->compacted() != moment.compacted) {
    return absl::StrCat("is at revision ", history->now(), ", compacted up to ",
                        history->compacted(), ", where the log is at ",
                        moment.now, ", compacted up to ", moment.compacted);
  }
  first = std::max(first, moment.compacted);
  // One batch of a liar may write thousands of keys, each in a revision of its own.
  const uint64_t step =
      1 + (moment.now - first) * store.entries().size() / kKeysReadMax;
  for (uint64_t revision = first; revision <= moment.now; ++revision) {
    std::string wrong;
    if (revision == first || (moment.now - revision) % step == 0) {
      wrong = CompareKeys(store, plain.KeysAt(revision), revision);
    }
    const auto events = plain.events().find(revision);
    if (wrong.empty() && events != plain.events().end()) {
      wrong = CompareEvents(store, events->second, revision);
    }
    if (!wrong.empty()) return wrong;
  }
  return CompareLeases(store, moment, plain.KeysAt(moment.now));
}

}  // namespace distdb::sim
