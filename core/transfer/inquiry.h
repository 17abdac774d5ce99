// Inquiry: one question to peers, what they hold of a range of keys, and their answers.
//
//   inquiry.Begin(first, floor, …)   reads what this node holds there
//   inquiry.Ask(peers, …)            those, perhaps some more later
//   inquiry.Hear(from, …)            an answer comes; range_verdict.h says what follows

#ifndef DISTDB_CORE_TRANSFER_INQUIRY_H_
#define DISTDB_CORE_TRANSFER_INQUIRY_H_

#include <cstdint>
#include <map>
#include <string>

#include "core/base/digest.h"
#include "core/base/fields.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/protocol/message.h"
#include "core/store/store.h"
#include "core/transfer/range.h"

namespace distdb::transfer {

// A COMPARE or a COMPARED. `content` as core/base/fields.h writes it.
template <typename Content>
Message MessageWith(const Content& content, MessageKind kind, Seq number,
                    const Config& config, const Digest& digest = {}) {
  return {.kind = kind,
          .instance = {config.epoch, config.self, number},
          .digest = digest,
          .payload = ToPayload(content)};
}
// `from` has sent one that no correct node sends.
void ReportMalformed(NodeId from, const Message& message, Effects& effects);

struct Inquiry {
  Seq number;  // Of the question. Each has another one.
  Range range;
  // What this node holds there up to the floor, and how many keys that are.
  Digest digest;
  uint64_t own_keys = 0;
  Timestamp forgotten;
  NodeSet asked;
  std::map<NodeId, RangeReply> answers;
  std::map<NodeId, Collected> collected;  // One for each answer.

  // The next question: about the keys from `first` on, as many as one answer takes.
  void Begin(std::string first, const Floor& floor, const Store& store,
             const Config& config);
  // `question` says the rest, beside the range.
  void Ask(NodeSet peers, Question question, const Config& config,
           Effects& effects);
  // False where the message answers another question, or makes no sense.
  bool Hear(NodeId from, const Message& message, Effects& effects);
  void End() {
    asked = NodeSet();
    answers.clear();
    collected.clear();
  }

  bool HaveAllAnswered() const {
    return answers.size() == static_cast<size_t>(asked.size());
  }

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(number, range, digest, own_keys, forgotten, asked, answers,
            collected);
  }
};

}  // namespace distdb::transfer

#endif  // DISTDB_CORE_TRANSFER_INQUIRY_H_
