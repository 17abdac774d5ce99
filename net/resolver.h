// Resolver: looks up host names beside the event loop, which a name server that
// does not answer would stall.
//
//   resolver.LookUp("db4.example", [](const auto& addresses) { … });
//
// Each name has a thread of its own while it is looked up, as that may take
// half a minute and must hold up no other; a second request for that name
// gets the same answer. Nothing is remembered: addresses change. At most
// kLookupsMax names at once; beyond, ResourceExhausted.
//
// Not thread-safe.

#ifndef DISTDB_NET_RESOLVER_H_
#define DISTDB_NET_RESOLVER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "net/event_loop.h"
#include "net/socket.h"

namespace distdb {

inline constexpr size_t kLookupsMax = 128;

class Resolver {
 public:
  // The addresses of a host, one or more, or why there are none.
  using Addresses = absl::StatusOr<std::vector<std::string>>;
  using Ask = std::function<Addresses(const std::string& host)>;
  using Done = std::function<void(const Addresses& answer)>;

  // `loop` outlives it. `ask` is called on other threads, also after the end of
  // this.
  Resolver(EventLoop* loop, Ask ask);
  // Waits for no lookup; nobody is told of those under way.
  ~Resolver();
  Resolver(const Resolver&) = delete;
  Resolver& operator=(const Resolver&) = delete;

  // `done` is called from within the loop's RunOnce, after this has returned.
  void LookUp(const std::string& host, Done done);

  // The same for the host of an endpoint; an address is told at once. Of
  // several addresses each is told in turn.
  using Located = std::function<void(const absl::StatusOr<Endpoint>&)>;
  void Locate(const Endpoint& endpoint, Located go);

  bool IsLookingUp(const std::string& host) const {
    return waiting_.count(host) > 0;
  }

 private:
  // What the threads know of it.
  struct Link;

  void Tell(const std::string& host, const Addresses& answer);

  EventLoop* loop_;
  Ask ask_;
  std::shared_ptr<Link> link_;
  // Who waits, by host.
  std::map<std::string, std::vector<Done>> waiting_;
  uint64_t located_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NET_RESOLVER_H_
