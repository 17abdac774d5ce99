// LogSelector: finds the initial log of a new view, or checks the leader's choice.
//
// choice.h has the safety rule. This class applies it to the logs that this node
// holds, and fetches one that the view-change messages show to be safe.

#ifndef DISTDB_CORE_ORDERED_LOG_SELECTOR_H_
#define DISTDB_CORE_ORDERED_LOG_SELECTOR_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/types/span.h"
#include "core/effects.h"
#include "core/ordered/choice.h"
#include "core/ordered/log_fetcher.h"
#include "core/ordered/node_state.h"
#include "core/ordered/voted_log.h"

namespace distdb::ordered {

class LogSelector {
 public:
  struct Selection {
    Place head;
    std::vector<Witness> witnesses;  // They prove that the log is safe.
  };

  LogSelector(const NodeState& node, VotedLog* log, LogFetcher* fetcher)
      : node_(node), log_(*log), fetcher_(*fetcher) {}

  // Returns the longest safe log that this node holds, so that few proposals have
  // to be repeated. If there is none, it may start a fetch.
  //
  // With `is_strict`, a witness is ignored if its claims are too old to check
  // here: other nodes might know them to be false, and reject the choice.
  std::optional<Selection> Select(const std::vector<Witness>& witnesses,
                                  bool is_strict, Effects& effects);
  // Whether a view may start with `head`, which this node must hold.
  bool IsValid(const Place& head, absl::Span<const Witness> witnesses);
  // Forgets what was tried for the previous view.
  void Reset();

  void Fields(auto& archive) { archive(forged_, fetched_, evidence_); }

 private:
  struct Candidate {
    Place head;
    const Witness* holder = nullptr;  // Set if its message lists the digests.
  };

  std::vector<Candidate> Candidates(
      const std::vector<Witness>& witnesses) const;
  bool IsForged(const Place& head) const {
    return absl::c_linear_search(forged_, head);
  }
  Line LineTo(const Place& end) const;
  Line HeldLog(const Place& head) const;
  Line ClaimedLog(const Witness& holder) const;
  bool VerifySignatures(const Place& head);

  const NodeState& node_;
  VotedLog& log_;
  LogFetcher& fetcher_;
  std::vector<Place> forged_;
  // These logs are not fetched again until there is more evidence.
  std::vector<Place> fetched_;
  size_t evidence_ = 0;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_LOG_SELECTOR_H_
