#include "sim/adversary/bracha/false_answers.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/fields.h"
#include "core/store/batch.h"
#include "core/store/entry_codec.h"
#include "core/store/store.h"
#include "core/transfer/range.h"
#include "core/transfer/topic.h"
#include "core/transfer/vote_recovery.h"

namespace distdb::sim {

void FalseAnswers::HandleMessage(NodeId liar, NodeId from,
                                 const Message& message) {
  if (message.kind == MessageKind::kPull) {
    return HandlePull(liar, from, message);
  }
  if (stage_.Hardness(AdversaryName::kFalseAnswers) == 0) return;
  if (message.kind == MessageKind::kCompare) HandleCompare(liar, from, message);
}

void FalseAnswers::HandleRecall(NodeId liar, NodeId from,
                                const Message& message) {
  Seq first;
  FieldReader reader(message.payload.bytes());
  reader(first);
  if (!reader.ok()) return;
  const About about =
      stage_.AboutHeard(Decision::kLieAnswer, liar, from, message);
  // All that there could be and what was never said, nothing at all, or silence.
  const uint64_t choice = stage_.Choose(about, 3);
  stage_.Count(FaultName::kFalseAnswer);
  if (choice == 2) return;
  const auto nodes = static_cast<size_t>(stage_.plan().nodes());
  transfer::Recollection known{.votes = std::vector<Seq>(nodes),
                               .had_another_process = choice == 0,
                               .promised = Timestamp(0),
                               .seq = first,
                               .payload = Payload()};
  if (choice == 0) {
    known.votes.assign(nodes, Seq(1'000'000));
    known.promised = kHearsayEnd - 1;
    BatchBuilder batch;
    batch.Add({MutationKind::kPut, "never", "said"});
    known.payload = Payload(batch.Build(Timestamp(1)));
  }
  Answer(liar, from, message, known);
}

void FalseAnswers::HandleCompare(NodeId liar, NodeId from,
                                 const Message& message) {
  if (transfer::TopicOf(message.instance.seq) == transfer::Topic::kRecall) {
    return HandleRecall(liar, from, message);
  }
  transfer::Question question;
  FieldReader reader(message.payload.bytes());
  reader(question);
  if (!reader.ok()) return;
  const About about =
      stage_.AboutHeard(Decision::kLieAnswer, liar, from, message);
  // Another store, mostly; the same, or silence.
  const uint64_t choice = stage_.Choose(about, 4);
  stage_.Count(FaultName::kFalseAnswer);
  if (choice == 3) return;
  transfer::RangeReply answer{.is_same = choice == 2};
  Store other;
  for (const auto& [id, scheme] : schemes_.all()) {
    const Version last{.origin = id.origin, .seq = id.seq};
    if (answer.is_same || !transfer::IsWithin(last, question.floor)) continue;
    const absl::StatusOr<BatchView> batch =
        DecodeBatch(scheme.payloads[1].bytes());
    if (batch.ok()) other.Apply(id, *batch);
  }
  for (const auto& [key, entry] : other.entries()) {
    if (question.range.Contains(key)) AppendEntry(answer.entries, key, entry);
  }
  if (choice == 0) return Answer(liar, from, message, answer);
  // It claims to have collected no tombstone, or every one.
  transfer::Collected collected;
  if (choice == 2) collected = {kTimestampsEnd, question.floor};
  Answer(liar, from, message, std::pair(answer, collected));
}

template <typename Known>
void FalseAnswers::Answer(NodeId liar, NodeId to, const Message& question,
                          const Known& known) {
  stage_.SayAfter(
      kMillisecond, liar, to,
      {.kind = MessageKind::kCompared,
       .instance = {question.instance.epoch, liar, question.instance.seq},
       .payload = ToPayload(known)});
}

void FalseAnswers::HandlePull(NodeId liar, NodeId from, const Message& pull) {
  const Scheme& scheme = schemes_.Find(pull.instance);
  const size_t asked = pull.digest == scheme.digests[1] ? 1 : 0;
  size_t which = asked;
  if (stage_.Hardness(AdversaryName::kFalseAnswers) > 0) {
    const About about =
        stage_.AboutHeard(Decision::kLieAnswer, liar, from, pull);
    // The payload that is asked for, the other one, or nothing.
    const uint64_t answer = stage_.Choose(about, 3);
    if (answer > 0) stage_.Count(FaultName::kFalseAnswer);
    if (answer == 2) return;
    which = answer == 0 ? asked : 1 - asked;
  }
  if (!scheme.payloads[which].has_value()) return;
  const Message answer{.kind = MessageKind::kPayload,
                       .instance = pull.instance,
                       .digest = {},
                       .payload = scheme.payloads[which]};
  stage_.Say(stage_.AboutHeard(Decision::kLieAnswerDelay, liar, from, answer),
             liar, from, answer);
}

}  // namespace distdb::sim
