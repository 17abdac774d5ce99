// Routes: by way of whom a node reaches a peer to which it has no link.
//
// Peers tell each other to whom they are linked. A link has a number there, another one
// each time that it comes up: so nothing that was meant for an earlier process of a node
// reaches a later one by a detour.

#ifndef DISTDB_NET_PEER_ROUTES_H_
#define DISTDB_NET_PEER_ROUTES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/types.h"

namespace distdb {

struct Route {
  NodeId by;
  uint64_t link = 0;  // That of `by` to the node that is to be reached.

  friend bool operator==(const Route&, const Route&) = default;
};

class Routes {
 public:
  explicit Routes(size_t nodes) : links_(nodes) {}

  // `peer` says which links it has, by node; 0: none. Nothing: it is not there any more.
  void Hear(NodeId peer, std::vector<uint64_t> links) {
    links.resize(links_.size());
    links_[peer.value()] = std::move(links);
  }

  bool IsOpen(NodeId to, const Route& route) const {
    return route.link != 0 && LinkOf(route.by, to) == route.link;
  }

  std::optional<Route> Find(NodeId to, NodeSet relays) const {
    for (const NodeId by : relays) {
      const uint64_t link = LinkOf(by, to);
      if (link != 0) return Route{by, link};
    }
    return std::nullopt;
  }

 private:
  uint64_t LinkOf(NodeId by, NodeId to) const {
    const std::vector<uint64_t>& links = links_[by.value()];
    return links.empty() ? 0 : links[to.value()];
  }

  std::vector<std::vector<uint64_t>> links_;  // Of each peer, as it said.
};

}  // namespace distdb

#endif  // DISTDB_NET_PEER_ROUTES_H_
