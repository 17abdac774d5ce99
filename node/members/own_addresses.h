#ifndef DISTDB_NODE_MEMBERS_OWN_ADDRESSES_H_
#define DISTDB_NODE_MEMBERS_OWN_ADDRESSES_H_

#include <vector>

#include "net/socket.h"

namespace distdb {

struct OwnAddresses {
  std::vector<Endpoint> peer;  // The best first.
  Endpoint client;
};

}  // namespace distdb

#endif  // DISTDB_NODE_MEMBERS_OWN_ADDRESSES_H_
