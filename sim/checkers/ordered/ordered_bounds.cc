#include "sim/checkers/ordered/ordered_bounds.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/largest.h"
#include "core/ordered/limits.h"
#include "core/ordered/messages.h"
#include "core/replica.h"
#include "sim/observe/describe.h"

namespace distdb::sim {

void OrderedBounds::NoteProgress(const ordered::Inspector& engine,
                                 const Config& config) {
  const std::pair view(engine.begun().view, engine.begun().place.index);
  initial_ = std::max(initial_, view.second);
  ordered::Index& own = commits_[config.self];
  if (std::exchange(own, engine.decided()) == engine.decided() &&
      view <= latest_)
    return;
  committed_ = std::max(committed_, engine.decided());
  latest_ = std::max(latest_, view);
  const ordered::Quorums quorums = engine.notary().quorums;
  window_ = std::max(window_, engine.window());
  const ordered::Index limit = ordered::InitialEntriesMax(config, quorums);
  // What fewer than f + 1 correct voters know to be committed, the others cannot learn.
  std::vector<ordered::Index> commits;
  for (const NodeId voter : quorums.voters& population().correct)
    commits.push_back(commits_[voter]);
  const ordered::Index known = Largest(std::move(commits), quorums.faults + 1);
  const bool may_be_attacked =
      population().honest != NodeSet::FirstN(population().nodes);
  if (!may_be_attacked || latest_.second <= known + limit)
    return SetObstacle(std::nullopt);
  SetObstacle(Violation{
      .property = Property::kInitialLogBound,
      .what = absl::StrCat("view ", latest_.first, " starts with ",
                           latest_.second - known,
                           " entries that are not known to be committed, and "
                           "no node accepts more than ",
                           limit)});
}

void OrderedBounds::OnState(Time at, NodeId node, const Event& event,
                            const Effects& effects, const Replica& replica) {
  const ordered::Inspector engine(replica.replicator());
  const Config& config = replica.config();
  NoteProgress(engine, config);

  for (const Record& record : effects.persist) {
    if (record.kind != RecordKind::kHeld) continue;
    size_t& bytes =
        entry_bytes_[ReadNumbers<ordered::HeldRecord>(record.digest).index];
    bytes = std::max(bytes, record.payload.size());
  }
  const auto* const received = std::get_if<Receive>(&event);
  if (received == nullptr) return;
  const auto expect = [&](absl::string_view what, size_t held, size_t bound) {
    if (held <= bound) return;
    Report({.property = Property::kMemoryBound,
            .at = at,
            .nodes = NodeSet::Of(node),
            .what = absl::StrCat(Describe(node), " holds ", held, " ", what,
                                 "; the bound is ", bound)});
  };
  const auto unproven = [this](ordered::Index last) {
    return last - std::min(last, std::max(committed_, initial_));
  };
  // A fetch may add a window to entries that the node has, or that a view was certified with.
  const size_t entries_max = kWindowsMax * window_;
  // A leader also queues its own.
  const bool leads =
      engine.notary().quorums.LeaderOf(engine.begun().view) == node;
  expect("signed log heads", engine.normal_case().queued_seals(),
         config.ordered.queued_votes + (leads ? entries_max : 0));
  switch (received->message.kind) {
    case MessageKind::kAccept:
      return expect("votes of one peer",
                    engine.votes().Unmatched(received->from).size(),
                    config.ordered.queued_votes);
    case MessageKind::kPiece:
      return expect("bytes of a checkpoint", engine.transfer().received_bytes(),
                    engine.transfer().attested_bytes());
    case MessageKind::kHeader:
    case MessageKind::kSlice:
      expect("bytes of one voter's slices",
             engine.reassembler().HeldBytesOf(received->from),
             ordered::Reassembler::HeldBytesMax(config));
      [[fallthrough]];
    case MessageKind::kOrder:
      largest_sent_ = std::max(largest_sent_, received->message.payload.size());
      expect("out-of-order entries", engine.normal_case().buffered().size(),
             ordered::kReorderEntriesMax);
      expect("bytes of out-of-order entries",
             engine.normal_case().buffered().bytes(),
             ordered::ReorderBytesMax(config));
      if (engine.fetcher().target() != nullptr) {
        expect("unverified fetched entries",
               unproven(engine.fetcher().draft().last()), entries_max);
        CheckFetch(at, replica);
      }
      [[fallthrough]];
    case MessageKind::kPropose:
      expect("proposals of one origin",
             engine.held().CountOf(received->message.instance.origin),
             config.ordered.uncommitted_entries + 1);
      return expect("uncommitted entries", unproven(engine.log().last()),
                    entries_max);
    default:
      return;
  }
}

void OrderedBounds::CheckFetch(Time at, const Replica& replica) {
  const ordered::Inspector engine(replica.replicator());
  const Config& config = replica.config();
  const ordered::Draft& draft = engine.fetcher().draft();
  const ordered::Place& head = engine.fetcher().target()->head;
  const bool is_trusted = engine.fetcher().IsTargetTrusted();
  auto& [untrusted_head, untrusted_bytes] = untrusted_[config.self];
  if (draft.items.empty() ||
      draft.items.back().entry.payload.size() <= entry_bytes_[draft.last()])
    return;
  const size_t held = draft.BytesAfter(0);
  // As in memory_bound.h, a payload counts as the largest one that has been seen.
  size_t bound = (config.window_bytes_max + largest_sent_) *
                 static_cast<size_t>(config.nodes + 1);
  if (!is_trusted) {
    bound = 2 * ordered::UncommittedBytesMax(config, config.nodes + 1);
    untrusted_head = head;
    untrusted_bytes = held;
  } else if (head == untrusted_head) {
    bound = std::max(bound, untrusted_bytes + largest_sent_);
  }
  for (ordered::Index index = draft.fork.index + 1; index <= draft.last();
       ++index)
    bound += entry_bytes_[index];
  if (held <= bound) return;
  Report(
      {.property = Property::kFetchBound,
       .at = at,
       .nodes = NodeSet::Of(config.self),
       .what = absl::StrCat(
           Describe(config.self), " holds ", held,
           " bytes of fetched entries that it has not verified; the bound is ",
           bound)});
}

}  // namespace distdb::sim
