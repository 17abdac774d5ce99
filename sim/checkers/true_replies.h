// TrueReplies: what a replica answers follows from what it has delivered.
//
//   ∀ p ∈ Honest, S(p) the reference store of all that p has delivered:
//     a write w at p is answered OK with token (p, s)
//       ⇒ p has just delivered (p, s), which holds w, and `existed` and
//         `which_existed` are what S(p) held of w's keys right before w
//     the same of a transaction ⇒ `executed` and `results` are those of S(p)
//     a Get or List at p is answered OK ⇒ the answer is that of S(p)
//
// Here a write is delivered as soon as it is decided and p has it on disk
// (Effects::decided). S(p) outlives p's crashes. That a read waits for what it asks for
// is said by ReadYourWrites.
//
// A node that has taken the state of its peers may hold writes that it is yet to deliver.
// Of the keys in these, answers are not compared until it has delivered them.
// In mode broadcast such a write may be lost for good. Once a node has stopped waiting for one, the
// checker gives up, since that node's older values may spread.

#ifndef DISTDB_SIM_CHECKERS_TRUE_REPLIES_H_
#define DISTDB_SIM_CHECKERS_TRUE_REPLIES_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <memory_resource>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/fifo.h"
#include "sim/checkers/batch_reader.h"
#include "sim/checkers/checker.h"
#include "sim/checkers/plain_transactions.h"
#include "sim/checkers/reference_store.h"

namespace distdb::sim {

class TrueReplies : public Checker {
 public:
  using FindReplica = std::function<const Replica*(NodeId)>;

  // Without `find_replica`, which gives null for a node that is down, no key expires.
  TrueReplies(const Population& population, Verdict* verdict,
              FindReplica find_replica = nullptr)
      // At new records it only looks at the clock, which may go back.
      : Checker(population, verdict,
                kInProposals | kInRecords | kInDeliveries | kInRequests),
        find_replica_(std::move(find_replica)),
        nodes_(static_cast<size_t>(population.nodes)) {}

  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override;
  void OnRecovered(Time at, NodeId node, const Recovered& recovered) override;
  void OnCrash(Time at, NodeId node, Token lost_from) override;
  void OnReply(Time at, NodeId node, const Reply& reply) override;
  void OnIncident(Time, NodeId node, Incident incident, Duration) override {
    if (incident == Incident::kMemoryFlips)
      nodes_[node.value()].has_flipped = true;
  }

 private:
  struct AskedWrite {
    RequestId request;
    uint64_t number = 0;  // Ascends. A client may use a RequestId again.
    std::vector<Mutation> mutations;
    // In place of these. By itself, as most have none.
    std::unique_ptr<const Transaction> transaction;
    bool is_together = false;  // Its mutations have become a transaction.
    Seq seq;                   // Of its instance, once it is proposed.
  };
  // A write that was delivered in this step, and what its reply must say.
  struct Applied {
    Dot token;
    uint32_t existed = 0;
    std::vector<bool> which_existed;  // Of several keys.
    PlainOutcome outcome;             // Of a transaction.
    bool is_as_asked = false;  // The batch holds it, and not something else.
    // Right before it, a key may have been there or not.
    bool was_unsure = false;
  };
  struct Node {
    // So that a request costs no allocation.
    std::pmr::unsynchronized_pool_resource pool;
    ReferenceStore store;
    std::pmr::deque<AskedWrite> open{&pool};  // Not yet proposed.
    Fifo<AskedWrite> proposed;  // In the order of their instances.
    // Those of both that have not timed out, with their numbers.
    std::pmr::set<std::pair<RequestId, uint64_t>> awaited{&pool};
    std::pmr::multimap<RequestId, Applied> applied{&pool};
    std::pmr::multimap<RequestId, Command> reads{&pool};
    std::pmr::multimap<RequestId, Command> held{&pool};  // See Effects::held.
    bool may_lag =
        false;  // Behind `store`, since a crash: the commit index is not durable.
    bool has_flipped = false;  // It may read what others have yet to correct.
    // By key: writes that it holds, and is yet to deliver.
    std::map<std::string, Version> ahead;
  };

  // How much of `batch_` belongs to earlier requests.
  struct Place {
    size_t mutations = 0;
    size_t transactions = 0;
  };

  // Keys expire by the node's clock.
  void TellTime(NodeId node);
  // It has taken the state of its peers. `also_gone`: that may lack keys, too.
  void FindAhead(NodeId node, bool also_gone);
  void NoteAsked(Node& node, RequestId request, const Command& command);
  void NoteProposal(Node& node, const Proposal& proposal);
  bool IsAtEnd(const Place& place) const;
  // Where there are revisions, the mutations of a write get one. Whether `batch_` holds them
  // there as one transaction.
  bool IsTogetherAt(const Place& place, const AskedWrite& write) const;
  // Whether `batch_` holds the write there.
  bool IsAt(const Place& place, const AskedWrite& write) const;
  static void Pass(const AskedWrite& write, Place& place);
  // Whether one of its keys is ahead.
  static bool IsAhead(const Node& node, const AskedWrite& write);
  // What the write there has done, by `existed_` and `outcomes_`.
  void Note(const AskedWrite& write, const Place& place, Applied& applied);
  void Deliver(Node& node, const Delivery& delivery, bool is_own,
               bool ends_transfer);
  // A reply that is not OK.
  static void Forget(Node& node, const Reply& reply);
  // What is wrong with a reply that is OK; empty: nothing.
  std::string Compare(Node& node, const Reply& reply) const;
  std::string CompareWrite(const Applied& applied, bool is_unsure,
                           const Reply& reply) const;
  static std::string CompareRead(const ReferenceStore& store,
                                 const Command& command, const Reply& reply);

  const FindReplica find_replica_;
  std::vector<Node> nodes_;
  uint64_t writes_ = 0;
  bool is_write_lost_ = false;
  // These keep their memory.
  PlainBatch batch_;
  std::vector<bool> existed_;
  std::vector<PlainOutcome> outcomes_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_TRUE_REPLIES_H_
