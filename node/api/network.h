// NetworkOf: who counts as one address where clients are limited by address.

#ifndef DISTDB_NODE_API_NETWORK_H_
#define DISTDB_NODE_API_NETWORK_H_

#include <string>

namespace distdb {

// An IPv4 address stands for itself, also in the notation of IPv6. Of an IPv6
// address the first 64 bits count, as one machine has all addresses behind them.
// What is no address stays as it is.
std::string NetworkOf(const std::string& host);

}  // namespace distdb

#endif  // DISTDB_NODE_API_NETWORK_H_
