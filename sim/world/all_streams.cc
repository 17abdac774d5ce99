#include "sim/world/all_streams.h"

#include <algorithm>
#include <cstddef>

#include "core/base/node_set.h"

namespace distdb::sim {

AllStreams::AllStreams(int nodes)
    : streams_(static_cast<size_t>(nodes)), told_(nodes) {}

void AllStreams::Note(NodeId node, const std::vector<Delivery>& delivered) {
  for (const Delivery& delivery : delivered) {
    const InstanceId& id = delivery.instance;
    std::vector<Delivery>& stream = streams_[id.origin.value()];
    if (id.seq > Seq(stream.size())) stream.resize(id.seq.value());
    Delivery& known = stream[id.seq.value() - 1];
    if (known.instance.seq == Seq(0)) known = delivery;
    known.is_applied = false;  // Who has skipped it never applied it.
    told_.Raise(node, id);
  }
}

void AllStreams::AppendMissed(NodeId node, const Dot& last,
                              std::vector<Delivery>& missed) const {
  const std::vector<Delivery>& stream = streams_[last.origin.value()];
  const Seq end = std::min(last.seq, Seq(stream.size()));
  for (Seq seq = told_.Of(node, last.origin) + 1; seq <= end; ++seq) {
    const Delivery& delivery = stream[seq.value() - 1];
    const bool is_known = delivery.instance.seq != Seq(0);
    if (is_known && !told_.Has(node, {last.origin, seq})) {
      missed.push_back(delivery);
    }
  }
}

void AllStreams::Complete(NodeId node, const Replica& replica,
                          Effects& effects) {
  if (!replica.replicator().MaySkip()) return;
  std::vector<Delivery> missed;
  for (const Dot& last : effects.skipped) AppendMissed(node, last, missed);
  effects.delivered.insert(effects.delivered.begin(), missed.begin(),
                           missed.end());
  Note(node, effects.delivered);
}

std::vector<Dot> AllStreams::CompleteStart(NodeId node, const Replica& replica,
                                           std::vector<Delivery>& delivered) {
  std::vector<Dot> skipped;
  if (!replica.replicator().MaySkip()) return skipped;
  // The records tell of the rest.
  Note(node, delivered);
  std::vector<Delivery> missed;
  for (const NodeId origin :
       NodeSet::FirstN(static_cast<int>(streams_.size()))) {
    const size_t before = missed.size();
    AppendMissed(node, {origin, replica.Watermark(origin)}, missed);
    if (missed.size() > before) {
      skipped.push_back({origin, missed.back().instance.seq});
    }
  }
  delivered.insert(delivered.begin(), missed.begin(), missed.end());
  Note(node, missed);
  return skipped;
}

}  // namespace distdb::sim
