#include "core/ordered/log_server.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "core/base/knob.h"
#include "core/base/little_endian.h"
#include "core/base/node_set.h"
#include "core/consensus/index.h"
#include "core/consensus/log.h"
#include "core/numbers.h"
#include "core/ordered/choice.h"
#include "core/ordered/draft.h"
#include "core/ordered/limits.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/ordered/quorums.h"

namespace distdb::ordered {
namespace {

// What a node in `view` must learn next, or null if that is no longer kept.
const Beginning* CertificateAfter(const NodeState& node, View view) {
  if (ListOf(view) >= node.configuration.number()) {
    return &node.views.installed();
  }
  // It can verify only the configuration that follows its own.
  const auto& history = node.configuration.history();
  const auto next = history.find(ListOf(view) + 1);
  return next == history.end() ? nullptr : &next->second;
}

void ReportCommit(const NodeState& node, Index index, NodeSet to,
                  Effects& effects) {
  const Digest* const digest = node.log.chain().At(index);
  if (index > node.log.applied_index() || digest == nullptr ||
      !node.CanVote() || !node.MayReportCommits())
    return;
  node.Send(to,
            Accept{node.installed_view(), index, index, /*locked=*/0,
                   Accept::kUnrecordedMax},
            effects, WriteDigest(*digest));
}

void SendDigests(const NodeState& node, const Draft* draft, const Ask& ask,
                 NodeSet to, Effects& effects) {
  if (ask.after < node.log.chain().base() || ask.after >= ask.index) return;
  const Index last = std::min(
      ask.index, ask.after + Lowered(Knob::kFetchedDigests, kDigestsPerAnswer));
  std::string digests;
  for (Index index = ask.after + 1; index <= last; ++index) {
    const bool is_drafted = draft != nullptr && index > draft->fork.index;
    AppendDigest(digests, is_drafted ? draft->At(index).content
                                     : node.log.chain().ContentAt(index));
  }
  node.Send(to, Digests{ask.number, ask.after}, effects, std::move(digests));
}

void SendEntries(const NodeState& node, const Draft* draft, const Ask& ask,
                 NodeSet to, Effects& effects) {
  const sequence::Log& log = node.log.entries();
  // A follower that has all that it names wants the leader to order the rest again.
  const bool resumes = ask.after == ask.index && ask.after >= log.base() &&
                       node.IsLeading() && ask.view == node.view() &&
                       draft == nullptr;
  const Index last = resumes ? log.last() : ask.index;
  const Index after = std::min(std::max(ask.after, log.base()), ask.index);
  size_t bytes = 0;
  for (Index index = after + 1;
       index <= last && bytes < node.config.ordered.fetch_bytes; ++index) {
    const bool is_drafted = draft != nullptr && index > draft->fork.index;
    const Entry& entry = is_drafted ? draft->At(index).entry : log.At(index);
    bytes += entry.payload.size();
    const Order order{ask.view, entry.life, index, resumes ? 0 : ask.number};
    effects.send.push_back({to, Tell(order, entry.instance, entry.payload)});
  }
  // With the leader's signature, the receiver can vote for the entries.
  const SignedPlace& head = node.log.accepted_head();
  if (ask.view == node.installed_view() && head.place.index > 0) {
    node.Send(to, Seal{ask.view, head.place.index}, effects, WriteSigned(head));
  }
}

}  // namespace

void AnswerFetch(const NodeState& node, const LogFetcher& drafts,
                 Checkpoints& checkpoints, NodeId from, const Message& message,
                 Effects& effects) {
  const auto ask = ReadNumbers<Ask>(message.digest);
  const NodeSet to = NodeSet::Of(from);
  if (ask.index == 0) {
    if (ask.view >= node.installed_view()) return;
    const Beginning* const certificate = CertificateAfter(node, ask.view);
    if (certificate == nullptr) return checkpoints.Offer(from, effects);
    std::string payload;
    AppendBeginning(payload, *certificate);
    return node.Send(to, Begun{certificate->view, certificate->place.index},
                     effects, std::move(payload));
  }
  ByteReader reader(message.payload.bytes());
  const Place head{ask.index, ReadDigest(reader)};
  if (ask.after < node.log.entries().base()) checkpoints.Offer(from, effects);
  if (head.digest == Digest())
    return ReportCommit(node, ask.index, to, effects);
  if (reader.ok() && drafts.Holds(head)) {
    if (ask.digests != 0)
      return SendDigests(node, drafts.DraftOf(head), ask, to, effects);
    SendEntries(node, drafts.DraftOf(head), ask, to, effects);
  }
}

}  // namespace distdb::ordered
