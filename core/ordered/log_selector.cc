#include "core/ordered/log_selector.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/types/span.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/ordered/draft.h"
#include "core/ordered/legacy.h"
#include "core/ordered/limits.h"
#include "core/ordered/quorums.h"

namespace distdb::ordered {
namespace {

// Whether the node lacks that log, and it exceeds what may be uncommitted there.
bool IsFarAhead(const NodeState& node, const LogFetcher& fetcher,
                const Place& head) {
  if (node.log.Has(head)) return false;
  const Index commit = node.log.commit_index();
  const size_t bytes_max =
      UncommittedBytesMax(node.config, node.others().size() + 2);
  const Draft* const draft = fetcher.DraftOf(head);
  return head.index > commit + node.Window() ||
         (draft != nullptr && draft->BytesAfter(commit) > bytes_max);
}

}  // namespace

std::optional<LogSelector::Selection> LogSelector::Select(
    const std::vector<Witness>& witnesses, bool is_strict, Effects& effects) {
  // With this many messages missing, no log can be safe.
  const Quorums& quorums = node_.quorums();
  const int missing = quorums.nodes - static_cast<int>(witnesses.size());
  if (missing + quorums.faults - 1 >= quorums.decides) return std::nullopt;

  std::vector<Candidate> candidates = Candidates(witnesses);
  // The others may refuse to fetch a log that ends far past this node's commit index. In protocol
  // 2, the reports of f + 1 voters raise that index. In protocol 1, a single voter may know of the
  // commits, so its log is the last resort. The shortest comes first, as it is refused least.
  const auto far = std::stable_partition(
      candidates.begin(), candidates.end(), [this](const Candidate& each) {
        return !IsFarAhead(node_, fetcher_, each.head);
      });
  if (is_strict || !legacy::HasUnboundedTail(node_.configuration)) {
    candidates.erase(far, candidates.end());
  } else {
    std::reverse(far, candidates.end());
  }
  for (const auto& [head, holder] : candidates) {
    if (head.index < log_.commit_index() || IsForged(head) ||
        !fetcher_.Holds(head)) {
      continue;
    }
    Line line = HeldLog(head);
    if (is_strict) line.verifiable = log_.chain().base();
    std::vector<Witness> enough = FindEnough(quorums, witnesses, line);
    if (enough.empty()) continue;
    if (VerifySignatures(head)) return Selection{head, std::move(enough)};
    forged_.push_back(head);
  }

  if (fetcher_.IsFetching(node_.view()) || fetcher_.IsReceivingCommitted())
    return std::nullopt;
  const size_t evidence = 2 * witnesses.size() + (is_strict ? 0 : 1);
  if (std::exchange(evidence_, evidence) != evidence) fetched_.clear();
  // A message has no digests before its sender's commit index. If this node lacks those entries,
  // only a fetch shows whether they are the ones that other voters have accepted.
  for (const bool is_guess : {false, true}) {
    if (is_guess && is_strict) break;
    for (const auto& [head, holder] : candidates) {
      if (holder == nullptr || IsForged(head) || fetcher_.Holds(head) ||
          absl::c_linear_search(fetched_, head)) {
        continue;
      }
      Line line = ClaimedLog(*holder);
      if (is_guess)
        line.forgotten = std::max(line.forgotten, holder->base.index);
      if (FindEnough(quorums, witnesses, line).empty()) continue;
      fetched_.push_back(head);
      fetcher_.Fetch({node_.view(), head}, holder->node, effects);
      return std::nullopt;
    }
  }
  return std::nullopt;
}

bool LogSelector::IsValid(const Place& head,
                          absl::Span<const Witness> witnesses) {
  DISTDB_CHECK(fetcher_.Holds(head), "a log is judged once it is here");
  return head.index >= log_.commit_index() &&
         IsSafe(node_.quorums(), witnesses, HeldLog(head)) &&
         VerifySignatures(head);
}

void LogSelector::Reset() {
  forged_.clear();
  fetched_.clear();
  evidence_ = 0;
}

// Returns the longest first.
std::vector<LogSelector::Candidate> LogSelector::Candidates(
    const std::vector<Witness>& witnesses) const {
  const Index commit = log_.commit_index();
  // A checkpoint of a later view may have replaced this view's initial log.
  const Index own = std::min(
      std::max(commit, node_.views.installed().place.index), log_.last_index());
  std::vector<Candidate> candidates = {{log_.chain().PlaceAt(own)}};
  for (const Witness& witness : witnesses) {
    candidates.push_back({witness.LastPlace(), &witness});
    candidates.push_back({witness.begun});
  }
  std::stable_sort(candidates.begin(), candidates.end(),
                   [](const Candidate& a, const Candidate& b) {
                     return a.head.index > b.head.index;
                   });
  return candidates;
}

Line LogSelector::LineTo(const Place& end) const {
  return {.forgotten = log_.chain().base(),
          .end = end,
          .window = legacy::HasUnboundedTail(node_.configuration)
                        ? 0
                        : node_.Window()};
}

Line LogSelector::HeldLog(const Place& head) const {
  const Draft* const draft = fetcher_.DraftOf(head);
  Line line = LineTo(head);
  line.at = [this, draft, end = head.index](Index index) -> const Digest* {
    if (index > end) return nullptr;
    const bool is_drafted = draft != nullptr && index > draft->fork.index;
    return is_drafted ? &draft->At(index).digest : log_.chain().At(index);
  };
  auto sessions = draft != nullptr ? draft->sessions
                                   : log_.entries().SessionsAt(head.index);
  line.disk = [all = std::move(sessions)](NodeId node) {
    return all[node.value()].disk;
  };
  return line;
}

Line LogSelector::ClaimedLog(const Witness& holder) const {
  Line line = LineTo(holder.LastPlace());
  line.at = [this, &holder](Index index) -> const Digest* {
    if (index > holder.last()) return nullptr;
    if (index < holder.base.index) return log_.chain().At(index);
    if (index == holder.base.index) return &holder.base.digest;
    return &holder.accepted[index - holder.base.index - 1];
  };
  // Readmissions in that log are taken into account once it is fetched.
  line.disk = [this](NodeId node) {
    return log_.entries().SessionOf(node).disk;
  };
  return line;
}

// No correct node has accepted a forged entry, so such a log is never needed.
bool LogSelector::VerifySignatures(const Place& head) {
  const Draft* const draft = fetcher_.DraftOf(head);
  if (draft == nullptr) return log_.VerifyUpTo(head.index, node_.validator);
  return log_.VerifyUpTo(draft->fork.index, node_.validator) &&
         absl::c_all_of(draft->items, [this](const Draft::Item& item) {
           return node_.validator.IsSigned(item.entry);
         });
}

}  // namespace distdb::ordered
