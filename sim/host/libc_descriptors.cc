// libc's sockets, name lookup and readiness, for the processes of a Host. There is no IPv6.

#include <arpa/inet.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <linux/if.h>
#include <linux/sockios.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstdarg>
#include <cstring>
#include <memory>
#include <string>
#include <utility>

#include "sim/host/epoll.h"
#include "sim/host/interpose.h"

namespace distdb::host {
namespace {

Address ToAddress(const sockaddr* address) {
  sockaddr_in ipv4 = {};
  std::memcpy(&ipv4, address, sizeof(ipv4));
  return {ntohl(ipv4.sin_addr.s_addr), ntohs(ipv4.sin_port)};
}

int WriteAddress(const Address& address, sockaddr* to, socklen_t* size) {
  if (to == nullptr) return 0;
  const sockaddr_in ipv4{.sin_family = AF_INET,
                         .sin_port = htons(address.port),
                         .sin_addr = {htonl(address.host)}};
  std::memcpy(to, &ipv4, std::min<size_t>(*size, sizeof(ipv4)));
  *size = sizeof(ipv4);
  return 0;
}

std::string BytesOf(const void* bytes, size_t size) {
  return {static_cast<const char*>(bytes), size};
}

template <typename T>
int Open(Host& host) {
  return host.Install(std::make_shared<T>(&host.self()));
}

Time DeadlineOf(Host& host, int milliseconds) {
  return milliseconds < 0 ? kNever
                          : host.self().machine.After(
                                host.now(), milliseconds * kMillisecond);
}

// Takes the CPU time for what send or recv has transferred. A peer's bytes stand for the work of
// replication, so a client's cost far less.
ssize_t Transferred(Host& host, const Socket& socket, ssize_t result) {
  if (result > 0)
    host.Compute(
        static_cast<size_t>(socket.uplink() != nullptr ? result : result / 32));
  return Result(result);
}

}  // namespace

// Functions of C linkage are the same in every namespace.
extern "C" {

int socket(int domain, int type, int protocol) noexcept {
  DISTDB_SIMULATED(socket, domain, type, protocol);
  type &= ~(SOCK_NONBLOCK | SOCK_CLOEXEC);
  // A local stream socket is only ever bound, to reserve its name.
  if (domain == AF_UNIX || (domain == AF_INET && type == SOCK_DGRAM))
    return Open<DatagramSocket>(*host);
  return type == SOCK_STREAM && domain == AF_INET ? Open<Socket>(*host)
                                                  : Result(-EAFNOSUPPORT);
}

int socketpair(int domain, int type, int protocol, int ends[2]) noexcept {
  DISTDB_SIMULATED(socketpair, domain, type, protocol, ends);
  ends[0] = Open<Socket>(*host);
  ends[1] = Open<Socket>(*host);
  host->network().Pair(host->Find<Socket>(ends[0]),
                       host->Find<Socket>(ends[1]));
  return 0;
}

int bind(int fd, const sockaddr* address, socklen_t size) noexcept {
  DISTDB_SIMULATED_FD(bind, fd, address, size);
  if (const auto datagrams = host->Find<DatagramSocket>(fd)) {
    host->network().Bind(datagrams, BytesOf(address, size));
    return 0;
  }
  return Result(
      host->network().Bind(host->Find<Socket>(fd), ToAddress(address)));
}

int listen(int fd, int backlog) noexcept {
  DISTDB_SIMULATED_FD(listen, fd, backlog);
  return Result(host->network().Listen(host->Find<Socket>(fd)));
}

int connect(int fd, const sockaddr* address, socklen_t size) {
  DISTDB_SIMULATED_FD(connect, fd, address, size);
  return Result(
      host->network().Connect(host->Find<Socket>(fd), ToAddress(address)));
}

int accept4(int fd, sockaddr* address, socklen_t* size, int flags) {
  DISTDB_SIMULATED_FD(accept4, fd, address, size, flags);
  const auto accepted = host->network().Accept(*host->Find<Socket>(fd));
  if (accepted == nullptr) return Result(-EAGAIN);
  WriteAddress(accepted->remote(), address, size);
  return host->Install(accepted);
}

int getsockname(int fd, sockaddr* address, socklen_t* size) noexcept {
  DISTDB_SIMULATED_FD(getsockname, fd, address, size);
  return WriteAddress(host->Find<Socket>(fd)->local(), address, size);
}

int getpeername(int fd, sockaddr* address, socklen_t* size) noexcept {
  DISTDB_SIMULATED_FD(getpeername, fd, address, size);
  const auto own = host->Find<Socket>(fd);
  if (!own->is_connected() || own->error() != 0) return Result(-ENOTCONN);
  if (own->is_paired()) {
    address->sa_family = AF_UNIX;
    *size = sizeof(sa_family_t);
    return 0;
  }
  return WriteAddress(own->remote(), address, size);
}

int setsockopt(int fd, int level, int name, const void* value,
               socklen_t size) noexcept {
  DISTDB_SIMULATED_FD(setsockopt, fd, level, name, value, size);
  if (level == IPPROTO_TCP && name == TCP_NOTSENT_LOWAT)
    host->Find<Socket>(fd)->LimitUnsent(*static_cast<const uint32_t*>(value));
  return 0;
}

int getsockopt(int fd, int level, int name, void* value,
               socklen_t* size) noexcept {
  DISTDB_SIMULATED_FD(getsockopt, fd, level, name, value, size);
  if (level != SOL_SOCKET || name != SO_ERROR) return Result(-ENOPROTOOPT);
  *static_cast<int*>(value) = host->Find<Socket>(fd)->error();
  return 0;
}

int shutdown(int fd, int how) noexcept {
  DISTDB_SIMULATED_FD(shutdown, fd, how);
  if (how != SHUT_RD) host->network().ShutDown(host->Find<Socket>(fd));
  return 0;
}

ssize_t send(int fd, const void* bytes, size_t size, int flags) {
  DISTDB_SIMULATED_FD(send, fd, bytes, size, flags);
  host->CountCall();
  const auto own = host->Find<Socket>(fd);
  return Transferred(
      *host, *own,
      host->network().Send(own, {static_cast<const char*>(bytes), size}));
}

ssize_t sendmsg(int fd, const msghdr* message, int flags) {
  DISTDB_SIMULATED_FD(sendmsg, fd, message, flags);
  std::string all;
  for (size_t i = 0; i < message->msg_iovlen; ++i) {
    const iovec& part = message->msg_iov[i];
    all.append(static_cast<const char*>(part.iov_base), part.iov_len);
  }
  return send(fd, all.data(), all.size(), flags);
}

ssize_t sendto(int fd, const void* bytes, size_t size, int flags,
               const sockaddr* address, socklen_t address_size) {
  DISTDB_SIMULATED_FD(sendto, fd, bytes, size, flags, address, address_size);
  const auto datagrams = host->Find<DatagramSocket>(fd);
  if (datagrams == nullptr) return send(fd, bytes, size, flags);
  host->network().Send(*datagrams, BytesOf(address, address_size),
                       BytesOf(bytes, size));
  return static_cast<ssize_t>(size);
}

ssize_t recv(int fd, void* to, size_t size, int flags) {
  DISTDB_SIMULATED_FD(recv, fd, to, size, flags);
  if (const auto datagrams = host->Find<DatagramSocket>(fd)) {
    if (datagrams->received.empty()) return Result(-EAGAIN);
    size = datagrams->received.front().copy(static_cast<char*>(to), size);
    datagrams->received.pop_front();
    return static_cast<ssize_t>(size);
  }
  const auto own = host->Find<Socket>(fd);
  return Transferred(*host, *own,
                     host->network().Receive(*own, static_cast<char*>(to), size,
                                             (flags & MSG_PEEK) != 0));
}

int getifaddrs(ifaddrs** list) noexcept {
  DISTDB_SIMULATED(getifaddrs, list);
  // Its callers have finished with the last one, since they do not wait meanwhile.
  static sockaddr_in addresses[2];
  static ifaddrs interfaces[2];
  for (const int i : {0, 1}) {
    auto* const address = reinterpret_cast<sockaddr*>(&addresses[i]);
    socklen_t size = sizeof(sockaddr_in);
    WriteAddress(
        {.host = i == 0 ? INADDR_LOOPBACK : host->self().machine.address},
        address, &size);
    interfaces[i] = {.ifa_next = i == 0 ? &interfaces[1] : nullptr,
                     .ifa_flags = static_cast<unsigned>(
                         IFF_UP | (i == 0 ? IFF_LOOPBACK : IFF_MULTICAST)),
                     .ifa_addr = address};
  }
  *list = interfaces;
  return 0;
}

void freeifaddrs(ifaddrs* list) noexcept {
  DISTDB_SIMULATED(freeifaddrs, list);
}

int getaddrinfo(const char* name, const char* service, const addrinfo* hints,
                addrinfo** found) {
  DISTDB_SIMULATED(getaddrinfo, name, service, hints, found);
  char number[INET_ADDRSTRLEN] = "127.0.0.1";
  if (const Machine* const machine = host->FindMachine(name)) {
    const uint32_t address = htonl(machine->address);
    name = inet_ntop(AF_INET, &address, number, sizeof(number));
  } else if (std::strcmp(name, "localhost") == 0) {
    name = number;
  }
  addrinfo numeric = *hints;
  numeric.ai_flags |= AI_NUMERICHOST;  // It asks no resolver.
  return DISTDB_REAL(getaddrinfo)(name, service, &numeric, found);
}

int eventfd(unsigned count, int flags) noexcept {
  DISTDB_SIMULATED(eventfd, count, flags);
  return Open<EventFd>(*host);
}

int signalfd(int fd, const sigset_t* signals, int flags) noexcept {
  DISTDB_SIMULATED(signalfd, fd, signals, flags);
  return Open<SignalFd>(*host);
}

ssize_t read(int fd, void* to, size_t size) {
  DISTDB_SIMULATED_FD(read, fd, to, size);
  if (const auto event = host->Find<EventFd>(fd)) {
    if (event->count == 0) return Result(-EAGAIN);
    *static_cast<uint64_t*>(to) = std::exchange(event->count, 0);
    return sizeof(uint64_t);
  }
  if (host->Find<SignalFd>(fd) == nullptr) return recv(fd, to, size, 0);
  std::deque<PendingSignal>& signals = host->self().signals;
  if (signals.empty()) return Result(-EAGAIN);
  *static_cast<signalfd_siginfo*>(to) = {
      .ssi_signo = static_cast<uint32_t>(signals.front().number),
      .ssi_pid = static_cast<uint32_t>(signals.front().sender)};
  signals.pop_front();
  return sizeof(signalfd_siginfo);
}

ssize_t write(int fd, const void* bytes, size_t size) {
  DISTDB_SIMULATED(write, fd, bytes, size);
  if (fd == STDERR_FILENO) {
    host->Print(fd, {static_cast<const char*>(bytes), size});
    return static_cast<ssize_t>(size);
  }
  if (fd < Host::kFirstFd) return WriteToFile(*host, fd, bytes, size);
  const auto event = host->Find<EventFd>(fd);
  if (event == nullptr) return send(fd, bytes, size, 0);
  ++event->count;
  event->NoteChange();
  host->scheduler().Wake(&host->self());
  return sizeof(uint64_t);
}

int dup(int fd) noexcept {
  DISTDB_SIMULATED_FD(dup, fd);
  return host->Install(host->Find<Description>(fd));
}

int close(int fd) {
  if (Host::Current() != nullptr)
    Host::Current()->self().locked_files.erase(fd);
  DISTDB_SIMULATED_FD(close, fd);
  host->Close(fd);
  return 0;
}

// A simulated descriptor never blocks, whatever its flags.
int fcntl(int fd, int command, ...) {
  va_list rest;
  va_start(rest, command);
  void* const argument = va_arg(rest, void*);
  va_end(rest);
  DISTDB_SIMULATED_FD(fcntl, fd, command, argument);
  return command == F_GETFL ? O_RDWR | O_NONBLOCK : 0;
}
int fcntl64(int fd, int command, ...) __attribute__((alias("fcntl")));

int ioctl(int fd, unsigned long request, ...) noexcept {
  va_list rest;
  va_start(rest, request);
  int* const argument = va_arg(rest, int*);
  va_end(rest);
  DISTDB_SIMULATED_FD(ioctl, fd, request, argument);
  const auto own = host->Find<Socket>(fd);
  switch (request) {
    case FIONREAD:
      *argument = static_cast<int>(own->unread_bytes());
      return 0;
    case SIOCOUTQ:
      *argument = static_cast<int>(own->unacknowledged_bytes());
      return 0;
    case SIOCOUTQNSD:
      *argument = static_cast<int>(own->unsent_bytes());
      return 0;
    default:
      return Result(-ENOTTY);
  }
}

int epoll_create1(int flags) noexcept {
  DISTDB_SIMULATED(epoll_create1, flags);
  return Open<Epoll>(*host);
}

int epoll_ctl(int fd, int operation, int watched,
              epoll_event* wanted) noexcept {
  DISTDB_SIMULATED_FD(epoll_ctl, fd, operation, watched, wanted);
  Epoll& epoll = *host->Find<Epoll>(fd);
  const auto description = host->Find<Description>(watched);
  if (description == nullptr) return Result(-EBADF);
  if (epoll.Has(watched) == (operation == EPOLL_CTL_ADD))
    return Result(operation == EPOLL_CTL_ADD ? -EEXIST : -ENOENT);
  operation == EPOLL_CTL_DEL ? epoll.Remove(watched)
                             : epoll.Set(watched, description.get(), *wanted);
  return 0;
}

int epoll_wait(int fd, epoll_event* events, int count_max, int milliseconds) {
  DISTDB_SIMULATED_FD(epoll_wait, fd, events, count_max, milliseconds);
  Epoll& epoll = *host->Find<Epoll>(fd);
  const Time deadline = DeadlineOf(*host, milliseconds);
  // For the work since the last call, during which other processes run.
  if (milliseconds == 0 || epoll.Events() != 0)
    host->Sleep(5 * kMicrosecond +
                host->self().noise.Within(20 * kMicrosecond));
  int count = 0;
  host->scheduler().Await(&host->self(), deadline, [&] {
    count = epoll.Collect(events, count_max);
    return count > 0;
  });
  return count;
}

int poll(pollfd* fds, nfds_t size, int milliseconds) {
  DISTDB_SIMULATED(poll, fds, size, milliseconds);
  int count = 0;
  host->scheduler().Await(&host->self(), DeadlineOf(*host, milliseconds), [&] {
    count = 0;
    for (pollfd* each = fds; each != fds + size; ++each) {
      const auto description = host->Find<Description>(each->fd);
      const uint32_t events =
          description == nullptr ? POLLIN | POLLOUT : description->Events();
      each->revents = static_cast<int16_t>(static_cast<int>(events) &
                                           (each->events | POLLERR | POLLHUP));
      count += each->revents != 0 ? 1 : 0;
    }
    return count > 0;
  });
  return count;
}

// _FORTIFY_SOURCE turns some calls into these.
ssize_t __read_chk(int fd, void* to, size_t size, size_t /*room*/) {
  return read(fd, to, size);
}
ssize_t __recv_chk(int fd, void* to, size_t size, size_t /*room*/, int flags) {
  return recv(fd, to, size, flags);
}
int __poll_chk(pollfd* fds, nfds_t size, int milliseconds, size_t /*room*/) {
  return poll(fds, size, milliseconds);
}

}  // extern "C"

}  // namespace distdb::host
