#include "node/api/network.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <iterator>
#include <string>

#include "absl/strings/str_cat.h"

namespace distdb {

std::string NetworkOf(const std::string& host) {
  in6_addr address{};
  if (inet_pton(AF_INET6, host.c_str(), &address) != 1 ||
      IN6_IS_ADDR_LOOPBACK(&address)) {
    return host;
  }
  char text[INET6_ADDRSTRLEN];
  if (IN6_IS_ADDR_V4MAPPED(&address)) {
    return inet_ntop(AF_INET, address.s6_addr + 12, text, sizeof(text));
  }
  std::fill(address.s6_addr + 8, std::end(address.s6_addr), uint8_t{0});
  return absl::StrCat(inet_ntop(AF_INET6, &address, text, sizeof(text)), "/64");
}

}  // namespace distdb
