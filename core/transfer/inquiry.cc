#include "core/transfer/inquiry.h"

#include <optional>
#include <utility>

namespace distdb::transfer {

void ReportMalformed(NodeId from, const Message& message, Effects& effects) {
  effects.faults.push_back({.node = from,
                            .kind = FaultKind::kMalformedPayload,
                            .instance = message.instance});
}

void Inquiry::Begin(std::string first, const Floor& floor, const Store& store,
                    const Config& config) {
  End();
  ++number;
  range = {
      .first = std::move(first), .last = std::nullopt, .time = store.time()};
  forgotten = store.forgotten();
  Run own =
      ReadRun(store, floor, range, config.snapshot_chunk_bytes, forgotten);
  range.last = std::move(own.last);
  own_keys = own.keys;
  digest =
      config.digester->Compute({config.epoch, NodeId(0), Seq(0)}, own.within);
}

void Inquiry::Ask(NodeSet peers, Question question, const Config& config,
                  Effects& effects) {
  asked = asked | peers;
  question.range = range;
  question.forgotten = forgotten;
  effects.send.push_back({peers, MessageWith(question, MessageKind::kCompare,
                                             number, config, digest)});
}

bool Inquiry::Hear(NodeId from, const Message& message, Effects& effects) {
  if (message.instance.seq != number || !asked.Contains(from)) return false;
  RangeReply answer;
  Collected told;
  if (!ReadRangeReply(message.payload.bytes(), range, answer, &told) ||
      told.floor.size() > size_t{kNodesMax}) {
    ReportMalformed(from, message, effects);
    return false;
  }
  answers[from] = std::move(answer);
  collected[from] = std::move(told);
  return true;
}

}  // namespace distdb::transfer
