#include "node/testing/voter_attacks.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/etcd/apply.h"
#include "core/ordered/forged_log.h"
#include "core/ordered/limits.h"
#include "net/event_loop.h"

namespace distdb {
namespace {

using ordered::BatchWith;
using ordered::ForgedLog;

struct Voter {
  const Replica& replica;
  PeerLinks& links;
  NodeId self;
};

// Asks all voters to order the batch. As the leader, orders it.
bool Push(const Voter& node, std::string batch) {
  ForgedLog log(node.replica.replicator(), node.self);
  log.Append(std::move(batch));
  const NodeSet all = node.links.Up();
  node.links.Send(all, log.AsProposal());
  if (!log.IsLeading()) return true;
  for (const Message& each : {log.AsOrder(), log.AsSeal(), log.AsCommitted()})
    node.links.Send(all, each);
  return true;
}

std::string Forgery() {
  return BatchWith(
      {.kind = OperationKind::kSet, .key = "owner", .value = "the voter"});
}

bool Overwrite(const Voter& node) { return Push(node, Forgery()); }

bool FlushAll(const Voter& node) {
  return Push(node, BatchWith({.kind = OperationKind::kFlush}));
}

// Only the endpoints hear of the write, and that it is committed.
bool FoolEndpoints(const Voter& node) {
  ForgedLog log(node.replica.replicator(), node.self);
  log.Append(Forgery());
  const NodeSet endpoints =
      node.links.Up() & node.replica.replicator().AppliedMembers()->observers;
  for (const Message& each : {log.AsOrder(), log.AsSeal(), log.AsCommitted()})
    node.links.Send(endpoints, each);
  return true;
}

// 3 KB that would take 100 MB.
bool FillMemory(const Voter& node) {
  BatchBuilder batch;
  for (int i = 0; i < 100; ++i) {
    batch.Add(
        Transaction{.operations = {{OperationKind::kSetRange,
                                    absl::StrCat("junk", i), "x", 1'000'000}}});
  }
  return Push(node, batch.Build(Timestamp(0)));
}

bool BurnCpu(const Voter& node) {
  const std::string all(1, '\0');
  etcd::Txn txn;
  txn.compares.assign(
      20'000, {.keys = {all, all}, .result = etcd::Compare::Result::kGreater});
  return Push(node, BatchWith(etcd::AsOperation(txn)));
}

// This one is valid, and counts as one vote.
bool ExpireEarly(const Voter& node) {
  return Push(node, ordered::FalseTick(
                        node.replica.store(),
                        ordered::Quorums(node.replica.Voters()).faults + 1));
}

bool ExtendLeases(const Voter& node) {
  return Push(node,
              BatchWith(etcd::AsOperation(etcd::ExtendLeases{kExpiryMax})));
}

// As the leader, gives the first `voters` other voters a log of their own each.
bool Fork(const Voter& node, int voters, int entries) {
  if (!ForgedLog(node.replica.replicator(), node.self).IsLeading())
    return false;
  for (const NodeId voter : node.links.Up() & node.replica.Voters()) {
    if (voters-- == 0) break;
    ForgedLog log(node.replica.replicator(), node.self);
    for (int i = 0; i < entries; ++i) {
      log.Append(EmptyBatch(Timestamp(voter.value())));
      node.links.Send(NodeSet::Of(voter), log.AsOrder());
    }
    node.links.Send(NodeSet::Of(voter), log.AsSeal());
  }
  return true;
}

// That voter names an index in each read round that nobody else reaches.
bool BlockReads(const Voter& node) {
  return Fork(node, /*voters=*/1, /*entries=*/300);
}

// Two voters accept a whole window each, which the next view may have to begin with. They ignore
// what comes before they have installed the view, so a leader that stays in office tries again.
bool LongLogs(const Voter& node) {
  const ordered::Quorums quorums(node.replica.Voters());
  static std::optional<uint64_t> last_view;
  static Time again_at;
  const auto leads = node.replica.replicator().Leads();
  if (!leads.has_value() || leads->leader != node.self) return false;
  if (std::exchange(last_view, leads->term) == leads->term &&
      EventLoop::ReadClock() < again_at)
    return true;
  again_at = EventLoop::ReadClock() + 3 * kSecond;
  return Fork(node, /*voters=*/2,
              static_cast<int>(
                  ordered::Protocol2Window(node.replica.config(), quorums)));
}

bool Equivocate(const Voter& node) {
  return Fork(node, kNodesMax, /*entries=*/1);
}

constexpr std::pair<absl::string_view, bool (*)(const Voter&)> kAttacks[] = {
    {"overwrite", Overwrite},
    {"flush_all", FlushAll},
    {"fool_endpoints", FoolEndpoints},
    {"fill_memory", FillMemory},
    {"burn_cpu", BurnCpu},
    {"expire_early", ExpireEarly},
    {"extend_leases", ExtendLeases},
    {"block_reads", BlockReads},
    {"long_logs", LongLogs},
    {"equivocate", Equivocate}};

}  // namespace

bool PlayAttack(absl::string_view name, const Replica& replica,
                PeerLinks& links) {
  const Voter node{replica, links, replica.config().self};
  return node.replica.config().mode == Mode::kOrdered &&
         absl::c_any_of(kAttacks, [&](const auto& each) {
           return each.first == name && each.second(node);
         });
}

bool IsAttack(absl::string_view name) {
  return absl::c_any_of(
      kAttacks, [name](const auto& each) { return each.first == name; });
}

}  // namespace distdb
