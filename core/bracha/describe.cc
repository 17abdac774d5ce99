// What people are told of a cluster, and of what one of its nodes holds.

#include "core/bracha/describe.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "core/bracha/engine.h"

namespace distdb::bracha {
namespace {

void DescribeSlot(const InstanceId& id, const Slot& slot,
                  const Quorums& quorums, StateListener& listener) {
  const Instance& instance = slot.instance;
  const auto votes = [&](const char* what, const Tally& tally, NodeSet voters,
                         int enough) {
    if (voters.empty()) return;
    listener.OnVotes(id, what, tally.digest, voters, enough);
  };
  for (const Tally& tally : instance.tallies()) {
    votes("ECHO", tally, tally.echoes, quorums.echo);
    votes("READY", tally, tally.readies, quorums.deliver);
    votes("DELIVERED", tally, tally.claims, quorums.ready);
  }
  const auto choice = [&](const char* what, const Digest* digest) {
    if (digest != nullptr) listener.OnChoice(id, what, *digest);
  };
  choice("echoes", instance.echoed());
  choice("readies", instance.readied());
  choice("decides", instance.decided());
  if (slot.pulls == 0) return;
  listener.OnNote(
      id, "payload",
      absl::StrCat("missing, requested ", slot.pulls - 1, " times"));
}

}  // namespace

std::string Engine::DescribeCluster(const Config& config) {
  const QuorumPolicy policy = config.bracha.quorum_policy;
  const Quorums quorums = ComputeQuorums(MembersOf(config).size(), policy);
  return absl::StrCat("with ",
                      policy == QuorumPolicy::kSafe ? "safe" : "n - 2f",
                      " quorums: ECHO ", quorums.echo, ", READY ",
                      quorums.ready, " and ", quorums.deliver);
}

std::string Engine::DescribeVotes(const InstanceId& id,
                                  const Digest& digest) const {
  if (id.epoch != config_.epoch || id.origin.value() >= streams_.size())
    return "no such instance";
  const Stream& stream = StreamOf(id.origin);
  if (!stream.InWindow(id.seq))
    return id.seq < stream.low() ? "already delivered" : "beyond the window";
  const Instance& instance = stream.At(id.seq).instance;
  Tally tally;
  for (const Tally& each : instance.tallies()) {
    if (each.digest == digest) tally = each;
  }
  const Quorums quorums = QuorumsOf(id.origin);
  std::string text =
      absl::StrCat("ECHO ", tally.echoes.size(), "/", quorums.echo, ", READY ",
                   tally.readies.size(), "/", quorums.deliver);
  if (quorums.support > 0 && !quorums.support_follows) {
    absl::StrAppend(&text, ", fast path ",
                    (tally.echoes | tally.claims).Without(id.origin).size(),
                    "/", quorums.support);
  }
  if (!tally.claims.empty())
    absl::StrAppend(&text, ", DELIVERED ", tally.claims.size(), "/",
                    quorums.ready);
  return text;
}

std::string DescribeVotes(const Replicator& replicator, const InstanceId& id,
                          const Digest& digest) {
  return static_cast<const Engine&>(replicator).DescribeVotes(id, digest);
}

void Engine::Describe(StateListener& listener) const {
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    const Stream& stream = StreamOf(origin);
    for (Seq seq = stream.low(); stream.InWindow(seq); ++seq) {
      const Slot& slot = stream.At(seq);
      if (slot.instance.tallies().empty() && slot.pulls == 0) continue;
      DescribeSlot(IdOf(origin, seq), slot, quorums_, listener);
    }
    if (stream.next() > stream.low()) {
      listener.OnLine("delivered", absl::StrCat("p", origin.value(), " next"),
                      absl::StrCat("up to ", (stream.next() - 1).value(),
                                   " once it is on disk"));
    }
  }
  listener.OnLine("own stream", "next instance",
                  absl::StrCat(config_.self.value(), ":", next_own_.value()));
  if (const size_t records = journal_.size(); records > 0) {
    listener.OnLine("disk", "records in flight", absl::StrCat(records));
  }
  if (journal_.full()) listener.OnLine("disk", "full", "records are waiting");
}

}  // namespace distdb::bracha
