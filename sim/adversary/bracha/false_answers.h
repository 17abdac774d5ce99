// FalseAnswers: what liars answer to a PULL and to a COMPARE.
//
// Powers: the other payload of the instance, or silence. Without this adversary
// a liar answers with the payload that was asked for, if it has it. Of the store
// it says that it is the same, or what the other payloads would have made of it;
// without this adversary, nothing.

#ifndef DISTDB_SIM_ADVERSARY_BRACHA_FALSE_ANSWERS_H_
#define DISTDB_SIM_ADVERSARY_BRACHA_FALSE_ANSWERS_H_

#include "sim/adversary/adversary.h"
#include "sim/adversary/schemes.h"

namespace distdb::sim {

class FalseAnswers : public Adversary {
 public:
  // Not owned; both outlive this.
  FalseAnswers(Stage* stage, Schemes* schemes)
      : Adversary(stage), schemes_(*schemes) {}

  void HandleMessage(NodeId liar, NodeId from, const Message& message) override;

 private:
  void HandlePull(NodeId liar, NodeId from, const Message& pull);
  void HandleCompare(NodeId liar, NodeId from, const Message& question);
  void HandleRecall(NodeId liar, NodeId from, const Message& question);
  template <typename Known>
  void Answer(NodeId liar, NodeId to, const Message& question,
              const Known& known);

  Schemes& schemes_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_BRACHA_FALSE_ANSWERS_H_
