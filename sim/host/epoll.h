// The descriptions that an event loop waits with: epoll, eventfd and signalfd.

#ifndef DISTDB_SIM_HOST_EPOLL_H_
#define DISTDB_SIM_HOST_EPOLL_H_

#include <sys/epoll.h>

#include <cstdint>
#include <map>

#include "sim/host/process.h"

namespace distdb::host {

class Epoll final : public Description {
 public:
  using Description::Description;

  uint32_t Events() const override {
    for (const auto& [fd, watch] : watches_) {
      if (watch.Ready() != 0) return EPOLLIN;
    }
    return 0;
  }

  bool Has(int fd) const { return watches_.contains(fd); }
  // The description lives until Remove.
  void Set(int fd, const Description* description, const epoll_event& wanted) {
    watches_[fd] = {description, wanted};
  }
  void Remove(int fd) { watches_.erase(fd); }

  // Returns how many events it has written.
  int Collect(epoll_event* events, int count_max) {
    int count = 0;
    for (auto& [fd, watch] : watches_) {
      const uint32_t ready = watch.Ready();
      if (ready == 0 || count == count_max) continue;
      events[count++] = {ready, watch.wanted.data};
      watch.reported = watch.description->changes();
    }
    return count;
  }

 private:
  struct Watch {
    uint32_t Ready() const {
      if ((wanted.events & EPOLLET) != 0 && reported == description->changes())
        return 0;
      return description->Events() & (wanted.events | EPOLLERR | EPOLLHUP);
    }

    const Description* description = nullptr;
    epoll_event wanted = {};
    uint64_t reported = 0;
  };

  std::map<int, Watch> watches_;
};

struct EventFd final : Description {
  using Description::Description;
  uint32_t Events() const override {
    return count > 0 ? EPOLLIN | EPOLLOUT : EPOLLOUT;
  }

  uint64_t count = 0;
};

struct SignalFd final : Description {
  using Description::Description;
  uint32_t Events() const override {
    return owner().signals.empty() ? 0u : EPOLLIN;
  }
};

}  // namespace distdb::host

#endif  // DISTDB_SIM_HOST_EPOLL_H_
