#include "sim/narration/replica_state.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/protocol/state_listener.h"
#include "core/transfer/transfer.h"
#include "sim/narration/phrases.h"
#include "sim/observe/describe.h"
#include "sim/plan/declaration.h"

namespace distdb::sim {
namespace {

// Keys of a store that are listed; a run with more is about something else.
constexpr size_t kKeysMax = 200;

// "p0 p1 (2 of 3)".
std::string Votes(NodeSet voters, int enough) {
  return absl::StrCat(NodeNames(voters), " (", voters.size(), " of ", enough,
                      ")");
}

// Writes what a replicator tells into lines.
class Listener final : public StateListener {
 public:
  Listener(ValueNames* names, StateLines* lines)
      : names_(*names), lines_(*lines) {}

  void OnVotes(const InstanceId& id, absl::string_view what,
               const Digest& digest, NodeSet voters, int enough) override {
    const std::string& value = names_.Name(id, digest);
    OnNote(id, absl::StrCat(what, " ", value), Votes(voters, enough));
  }
  void OnChoice(const InstanceId& id, absl::string_view what,
                const Digest& digest) override {
    OnNote(id, what, names_.Name(id, digest));
  }
  void OnNote(const InstanceId& id, absl::string_view what,
              std::string text) override {
    OnLine(absl::StrCat("instance ", InstanceName(id)), what, std::move(text));
  }
  void OnLine(absl::string_view group, absl::string_view what,
              std::string text) override {
    lines_[absl::StrCat(group, "|", what)] = std::move(text);
  }

 private:
  ValueNames& names_;
  StateLines& lines_;
};

StateLines DescribeAllButStore(const Replica& replica, ValueNames& names) {
  StateLines lines;
  const Config& config = replica.config();
  Listener listener(&names, &lines);
  replica.replicator().Describe(listener);
  if (DeclarationOf(config.mode) != nullptr) {
    // It has neither streams nor state transfer. A node without any line is down.
    lines["node|process"] = "up";
    for (const NodeId peer : NodeSet::FirstN(config.nodes).Without(config.self))
      lines["peers|" + Describe(peer)] = replica.View(peer).up ? "up" : "down";
    return lines;
  }
  replica.transfer().Describe(listener);
  for (const NodeId node : NodeSet::FirstN(config.nodes)) {
    const std::string name = Describe(node);
    lines[absl::StrCat("delivered|", name)] =
        absl::StrCat(replica.Watermark(node).value());
    for (const FaultKind kind : kAllFaultKinds) {
      const uint64_t count = replica.evidence().Count(node, kind);
      if (count == 0) continue;
      lines[absl::StrCat("convicted|", name, " ", FaultKindName(kind))] =
          absl::StrCat(count, count == 1 ? " time" : " times");
    }
    if (node == config.self) continue;
    const PeerView view = replica.View(node);
    const std::string has = absl::StrJoin(
        view.watermarks, " ", [](std::string* out, Seq watermark) {
          absl::StrAppend(out, watermark.value());
        });
    lines[absl::StrCat("peers|", name)] =
        absl::StrCat(view.up ? "up" : "down", ", watermarks ", has);
  }
  return lines;
}

void DescribeStore(const Store& store, StateLines& lines) {
  size_t keys = 0;
  for (const auto& [key, entry] : store.unsettled_entries()) {
    if (++keys > kKeysMax) {
      lines["store|…"] = absl::StrCat(
          store.unsettled_entries().size() - kKeysMax, " more keys");
      break;
    }
    // In full: others may begin alike, and would have the same line.
    lines[absl::StrCat("store|", absl::CEscape(key))] = absl::StrCat(
        entry.deleted ? "(deleted)" : Excerpt(std::string(entry.value)),
        "   from ", InstanceName(Dot{entry.version.origin, entry.version.seq}));
  }
}

}  // namespace

StateLines DescribeState(const Replica& replica, ValueNames& names) {
  StateLines lines = DescribeAllButStore(replica, names);
  DescribeStore(replica.store(), lines);
  return lines;
}

std::vector<StateChange> Changes(const StateLines& before,
                                 const StateLines& after) {
  std::vector<StateChange> changes;
  auto was = before.begin();
  auto is = after.begin();
  while (was != before.end() || is != after.end()) {
    if (is == after.end() || (was != before.end() && was->first < is->first)) {
      changes.push_back({was->first, ""});
      ++was;
    } else if (was == before.end() || is->first < was->first) {
      changes.push_back({is->first, is->second});
      ++is;
    } else {
      if (was->second != is->second) {
        changes.push_back({is->first, is->second});
      }
      ++was;
      ++is;
    }
  }
  return changes;
}

void Apply(const std::vector<StateChange>& changes, StateLines& state) {
  for (const StateChange& change : changes) {
    if (change.value.empty()) {
      state.erase(change.line);
    } else {
      state[change.line] = change.value;
    }
  }
}

bool StateWatch::IsAsBefore(const Store& store) const {
  if (store.unsettled_entries().size() != entries_) return false;
  auto item = store.unsettled_entries().begin();
  for (const auto& [key, entry] : listed_) {
    if (item->key != key || item->entry != entry.get()) return false;
    ++item;
  }
  return true;
}

std::vector<StateChange> StateWatch::Look(const Replica* replica,
                                          ValueNames& names) {
  if (replica == nullptr) {
    lines_.merge(store_lines_);
    std::vector<StateChange> changes = Changes(lines_, {});
    *this = StateWatch();
    return changes;
  }
  StateLines now = DescribeAllButStore(*replica, names);
  std::vector<StateChange> changes = Changes(lines_, now);
  lines_ = std::move(now);
  const Store& store = replica->store();
  if (IsAsBefore(store)) return changes;
  StateLines store_now;
  DescribeStore(store, store_now);
  for (StateChange& change : Changes(store_lines_, store_now)) {
    changes.push_back(std::move(change));
  }
  std::sort(changes.begin(), changes.end(),
            [](const StateChange& a, const StateChange& b) {
              return a.line < b.line;
            });
  store_lines_ = std::move(store_now);
  entries_ = store.unsettled_entries().size();
  listed_.clear();
  for (const auto& [key, entry] : store.unsettled_entries()) {
    if (listed_.size() == kKeysMax) break;
    listed_.emplace_back(key, entry);
  }
  return changes;
}

}  // namespace distdb::sim
