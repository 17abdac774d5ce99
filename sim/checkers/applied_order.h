// AppliedOrder: in which order the replicas have applied what clients asked them to write.
//
// It is a hint for who looks for an order of the requests. Nothing relies on it being right.

#ifndef DISTDB_SIM_CHECKERS_APPLIED_ORDER_H_
#define DISTDB_SIM_CHECKERS_APPLIED_ORDER_H_

#include <cstddef>
#include <deque>
#include <map>
#include <vector>

#include "core/base/types.h"
#include "core/client/command.h"
#include "core/effects.h"
#include "sim/checkers/batch_reader.h"

namespace distdb::sim {

class AppliedOrder {
 public:
  // The caller gives each request an ascending `number`. Reads are passed over.
  void Ask(NodeId node, size_t number, const Command& command);
  // It will never be proposed.
  void Refuse(NodeId node, size_t number);
  void Crash(NodeId node) { waiting_.erase(node); }
  // With each step of the node, after Ask.
  void NoteProposals(NodeId node, const Effects& effects);

  // The numbers of the requests in an instance, in their order. Only the first call has any.
  std::vector<size_t> Take(const InstanceId& instance);

 private:
  struct Waiting {
    size_t number = 0;
    size_t mutations = 0;
  };

  // A node proposes writes in the order in which it was asked.
  std::map<NodeId, std::deque<Waiting>> waiting_;
  std::map<InstanceId, std::vector<size_t>> proposed_;
  PlainBatch batch_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_APPLIED_ORDER_H_
