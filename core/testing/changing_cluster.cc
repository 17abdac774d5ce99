#include "core/testing/changing_cluster.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/event.h"
#include "core/replica.h"

namespace distdb::testing {
class ChangingCluster::Key final : public Signer {
 public:
  Key(const Digester* digester, std::string name)
      : digester_(*digester), name_(std::move(name)) {}

  const std::string& name() const { return name_; }

  Signature Sign(absl::string_view text) const override {
    return Of(name_, text);
  }
  bool Verify(NodeId node, absl::string_view text,
              const Signature& signature) const override {
    return VerifyBy(FirstOf(node), text, signature);
  }
  bool VerifyBy(absl::string_view key, absl::string_view text,
                const Signature& signature) const override {
    return Of(key, text) == signature;
  }

  static std::string FirstOf(NodeId node) {
    return absl::StrCat("the first of ", node.value());
  }

 private:
  Signature Of(absl::string_view key, absl::string_view text) const {
    const Digest digest = digester_.Compute({}, absl::StrCat(key, ": ", text));
    Signature signature;
    std::copy(digest.bytes.begin(), digest.bytes.end(),
              signature.bytes.begin());
    return signature;
  }

  const Digester& digester_;
  const std::string name_;
};

ChangingCluster::ChangingCluster(Mode mode, int members, uint32_t entry_format)
    : mode_(mode),
      first_members_(members),
      cluster_(kNumbers, [&](Config& config) {
        config.mode = mode;
        config.entry_format = entry_format;
        config.snapshot_log_bytes = 3'000;
        config.snapshot_chunk_bytes = 100;  // So that they take a while.
        config.retained_memory_bytes_max = 2'000;
        config.members = NodeSet::FirstN(members);
        const uint32_t node = config.self.value();
        keys_.push_back(
            std::make_unique<Key>(&digester_, Key::FirstOf(config.self)));
        config.signer = key_of_[node] = keys_.back().get();
      }) {
  cluster_.DropWhere(
      [this](const InFlight& sent) { return !AreLinked(sent.from, sent.to); });
}

ChangingCluster::~ChangingCluster() = default;

int ChangingCluster::Leader() {
  int leader = -1;
  uint64_t term = 0;
  for (int node = 0; node < kNumbers; ++node) {
    if (!cluster_.alive(node)) continue;
    const std::optional<Leadership> leads = ReplicatorOf(node).Leads();
    if (leads->leader != NodeId(node) ||
        !ReplicatorOf(node).Counts(NodeId(node)))
      continue;
    if (leader >= 0 && leads->term <= term) continue;
    leader = node;
    term = leads->term;
  }
  return leader;
}

void ChangingCluster::Add(int node, int added) {
  Bring(node, added, Arrival::kListens);
}

void ChangingCluster::Observe(int node, int added) {
  Bring(node, added, Arrival::kObserves);
}

void ChangingCluster::Upgrade(int node, uint32_t entry_format) {
  Ask(node, ListWithFormat(NamedList(node), NodeId(node), entry_format));
}

void ChangingCluster::SetGrant(int node, const std::string& name,
                               const std::optional<Grant>& grant) {
  Ask(node, ListWithGrant(NamedList(node), NodeId(node), name, grant));
}

void ChangingCluster::Remove(int node, int removed) {
  Ask(node, ListWithout(NamedList(node), NodeId(removed)));
}

void ChangingCluster::Replace(int node, int replaced) {
  Bring(node, replaced, Arrival::kReplaces);
}

bool ChangingCluster::Knows(int node, int other) {
  if (!cluster_.alive(node)) return true;  // Nothing arrives there.
  const Members& own = ListOf(node);
  // By its files. Those of a new machine name all that there were.
  if (own.number == 0 && !WasThereFirst(node)) return true;
  const Members& applied = *ReplicatorOf(node).AppliedMembers();
  if (Names(own, other) || Names(applied, other)) return true;
  // Those that it knows tell it of later lists.
  for (int peer = 0; peer < kNumbers; ++peer) {
    if (!cluster_.alive(peer)) continue;
    const Members& its = *ReplicatorOf(peer).AppliedMembers();
    if (its.number > applied.number && Names(its, other) &&
        (Names(own, peer) || Names(applied, peer))) {
      return true;
    }
  }
  return false;
}

bool ChangingCluster::WasThereFirst(int node) const {
  return node < first_members_ &&
         key_of_[node]->name() == Key::FirstOf(NodeId(node));
}

bool ChangingCluster::Names(const Members& list, int node) const {
  if (list.number == 0) return WasThereFirst(node);
  const auto machine = list.machines.find(NodeId(node));
  return machine != list.machines.end() &&
         machine->second.key == key_of_[node]->name();
}

Members ChangingCluster::NamedList(int node) {
  Members list = ListOf(node);
  if (list.number > 0) return list;
  for (const NodeId member : list.voters) {
    list.machines[member].key = Key::FirstOf(member);
  }
  return list;
}

void ChangingCluster::Bring(int node, int number, Arrival arrival) {
  const std::string& key = key_of_[number]->name();
  Members next =
      ListWith(NamedList(node), NodeId(number), {.key = key}, arrival);
  const bool has_gone =
      std::find(next.gone.begin(), next.gone.end(), key) != next.gone.end();
  if (has_gone) return;  // That machine still runs, and will hear of it.
  Ask(node, std::move(next));
}

void ChangingCluster::Ask(int node, Members next) {
  const Key its_own(&digester_, Key::FirstOf(kOperator));
  const Signature signature = its_own.Sign(
      OperatorsText(cluster_.config(node).epoch, WriteMembers(next)));
  cluster_.Step(
      node, ChangeMembers{std::move(next), std::string(signature.bytes.begin(),
                                                       signature.bytes.end())});
}

void ChangingCluster::Start(int node) {
  if (cluster_.disk(node).empty()) {
    Members last;
    for (int other = 0; other < kNumbers; ++other) {
      if (!cluster_.alive(other)) continue;
      if (ListOf(other).number >= last.number) last = ListOf(other);
    }
    NodeSet& members = cluster_.config(node).members;
    // Else it has the files that were written before.
    if (!last.voters.empty()) members = last.voters;
    members = mode_ == Mode::kOrdered ? members.Without(NodeId(node))
                                      : members.With(NodeId(node));
  }
  cluster_.Restart(node);
}

void ChangingCluster::Stop(int node) {
  if (cluster_.alive(node)) cluster_.Crash(node);
  cluster_.LoseDisk(node);
  // The next machine has a key of its own.
  keys_.push_back(std::make_unique<Key>(
      &digester_, absl::StrCat("key ", keys_.size(), " of ", node)));
  cluster_.config(node).signer = key_of_[node] = keys_.back().get();
}

void ChangingCluster::StopThoseThatHaveGone() {
  for (int node = 0; node < kNumbers; ++node) {
    if (!cluster_.alive(node)) continue;
    // By its own log, or by what others say.
    for (int other = 0; other < kNumbers; ++other) {
      if (!cluster_.alive(other)) continue;
      const std::vector<std::string>& gone =
          ReplicatorOf(other).AppliedMembers()->gone;
      if (std::find(gone.begin(), gone.end(), key_of_[node]->name()) !=
          gone.end()) {
        cluster_.Sync(other);
        // Only what is on its disk is told to others.
        if (cluster_.IsSynced(other)) Stop(node);
        break;
      }
    }
  }
}

bool ChangingCluster::CanWrite(int node, const std::string& key) {
  const size_t before = cluster_.replies(node).size();
  cluster_.Put(node, key, "v");
  cluster_.Run(3 * kSecond);
  return cluster_.replies(node).size() > before &&
         cluster_.replies(node).back().status.ok();
}

}  // namespace distdb::testing
