// HeldWrites: the proposals that have reached this voter and are not applied yet, in
// protocol 2. The leader orders them as its window allows, and the others time them.
//
// A tick waits for them, or a leader could censor a keep-alive and order the correct
// ticks that let its lease expire. The tick's *barrier* is:
//
//   1. Note the writes that are held.
//   2. Complete a linearizable read, which closes the gaps that lag has caused.
//   3. Wait until no noted write is the next of its session. A gap that remains is the
//      origin's fault, and blocks nothing.
//
// So a renewal wins if it reaches every correct voter before its lease is due.
//
// Invariants: each write is signed and permitted, so that a correct leader can order it. Of
// each origin, one window is held and one is noted.

#ifndef DISTDB_CORE_ORDERED_HELD_WRITES_H_
#define DISTDB_CORE_ORDERED_HELD_WRITES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "core/ordered/node_state.h"

namespace distdb::ordered {

class HeldWrites {
 public:
  explicit HeldWrites(const NodeState& node) : node_(node) {}

  NodeSet origins() const;
  size_t CountOf(NodeId origin) const;
  // Whether Add would keep a write with this number, so that it is worth verifying.
  bool Wants(const Entry& write) const {
    return FitsWindow(write) || IsNextToOrder(write);
  }
  // The write of `origin` that follows `session`, if it is here.
  std::optional<Entry> NextOf(NodeId origin, const Session& session) const;

  // Requires that it is verified.
  void Add(const Entry& write);
  void DropApplied();
  // A new configuration may have other keys and grants. The caller gives up its barrier.
  void DropInvalid();

  // Steps 1 and 3.
  void BeginBarrier();
  bool BlocksBarrier() const;
  void EndBarrier() { noted_.clear(); }

  void Fields(auto& archive) { archive(held_, noted_, next_); }

 private:
  // The highest-numbered writes of an origin's newest session.
  struct Window {
    uint32_t session = 0;
    std::map<Seq, Payload> writes;
    size_t bytes = 0;

    const Payload* After(const Session& last) const;
    void DropFirst();

    void Fields(auto& archive) { archive(session, writes, bytes); }
  };

  bool FitsWindow(const Entry& write) const;
  bool IsNextToOrder(const Entry& write) const;
  Entry EntryOf(NodeId origin, uint32_t session, Seq seq,
                const Payload& payload) const;

  const NodeState& node_;
  std::map<NodeId, Window> held_;
  std::map<NodeId, Window> noted_;
  // At the leader, the one write of each origin that it can order next. Followers time it,
  // so an origin that could displace it from `held_` would depose every leader.
  std::map<NodeId, Window> next_;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_HELD_WRITES_H_
