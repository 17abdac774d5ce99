// Bottleneck: which resource an overloaded node has been waiting for.

#ifndef DISTDB_NODE_STATUS_BOTTLENECK_H_
#define DISTDB_NODE_STATUS_BOTTLENECK_H_

#include <algorithm>
#include <array>
#include <cstddef>

#include "absl/strings/string_view.h"
#include "core/base/node_set.h"
#include "core/base/types.h"

namespace distdb {

class Bottleneck {
 public:
  // The last stands for another node's CPU, disk or links.
  static constexpr std::array<absl::string_view, 4> kResources = {
      "cpu", "disk", "network", "peers"};
  static constexpr Duration kPeriod = kSecond;

  // One of the event loop.
  struct Iteration {
    Time began;
    Time ended;
    Time syncing_since = kNever;
    bool has_deferred_clients = false;
    bool has_backlog = false;  // See flow::Admission::IsOverloaded.
    bool has_queued_writes = false;
  };

  // Whether bulk data is queued on the link to `peer`, in either direction.
  void NoteLink(NodeId peer, bool is_congested) {
    congested_ =
        is_congested ? congested_.With(peer) : congested_.Without(peer);
  }

  void NoteIteration(const Iteration& iteration) {
    // With group commit, even a fast disk is always syncing.
    constexpr Duration kFastSync = 10 * kMillisecond;
    const Time now = iteration.ended;
    const Duration passed = now - last_.ended;
    auto& [cpu, disk, network, peers] = waited_;
    cpu += now - iteration.began;
    if (last_.syncing_since < iteration.began - kFastSync)
      disk += iteration.began -
              std::max(last_.ended, last_.syncing_since + kFastSync);
    if (!congested_.empty()) network += iteration.began - last_.ended;
    peers += passed / 4;
    if (iteration.has_deferred_clients) deferred_ += now - iteration.began;
    last_ = iteration;
    if (now < period_start_ + kPeriod) return;
    const auto most = static_cast<size_t>(std::ranges::max_element(waited_) -
                                          waited_.begin());
    const bool defers = 2 * deferred_ > now - period_start_;
    // A backlog is reported for some seconds after its end, and keeps its cause.
    if (!iteration.has_backlog && !defers) {
      resource_ = "";
    } else if (resource_.empty() || iteration.has_queued_writes || defers) {
      resource_ = kResources[most];
    }
    period_start_ = now;
    waited_ = {};
    deferred_ = 0;
  }

  // One of kResources, or empty if the node is not overloaded.
  absl::string_view resource() const { return resource_; }

 private:
  NodeSet congested_;
  Iteration last_;
  Time period_start_;
  std::array<Duration, kResources.size()> waited_ = {};
  Duration deferred_ = 0;
  absl::string_view resource_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_BOTTLENECK_H_
