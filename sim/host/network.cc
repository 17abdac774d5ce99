#include "sim/host/network.h"

#include <netinet/in.h>
#include <sys/epoll.h>

#include <algorithm>
#include <cerrno>
#include <functional>
#include <string_view>

#include "absl/strings/str_cat.h"

namespace distdb::host {
namespace {

constexpr Duration kRetransmitMin = 200 * kMillisecond;
constexpr Duration kRetransmitMax = 3 * kSecond;
constexpr Duration kConnectionTimeout = 120 * kSecond;
constexpr size_t kPacketBytes = 1'500;
constexpr size_t kSegmentBytesMax = 64 << 10;
// On a slow link, the packets of this much time travel as one segment.
constexpr Duration kSegmentTime = 5 * kMillisecond;
constexpr uint16_t kFirstEphemeralPort = 32'768;
constexpr uint16_t kEphemeralPorts = 28'000;

bool IsLoopbackHost(uint32_t host) { return host >> 24 == IN_LOOPBACKNET; }

Duration NextBackoff(Duration backoff) {
  return std::min(2 * backoff, kRetransmitMax);
}

// What the link carries in that time, but at least one packet.
size_t BytesIn(Duration time, const Throttle& link) {
  if (link.byte_time() == 0) return SIZE_MAX;
  return std::max(kPacketBytes, static_cast<size_t>(time / link.byte_time()));
}

}  // namespace

Throttle* Socket::uplink() const {
  const Machine& own = owner().machine;
  const Machine& other = peer_->owner().machine;
  return &own == &other || other.uplink == nullptr ? nullptr : own.uplink.get();
}

// As on Linux, it wakes its writer at half of the low-water mark.
bool Socket::IsWritable() const {
  return is_connected() && Room() > 0 && 2 * unsent_bytes_ < unsent_bytes_max_;
}

size_t Socket::Room() const {
  const size_t used = unacknowledged_bytes() + peer_->received_.size();
  return buffer_bytes_ - std::min(buffer_bytes_, used);
}

uint32_t Socket::Events() const {
  if (error_ != 0) return EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLERR | EPOLLHUP;
  uint32_t events = 0;
  if (!received_.empty() || !backlog_.empty()) events |= EPOLLIN;
  if (has_received_fin_) events |= EPOLLIN | EPOLLRDHUP;
  if (has_received_fin_ && has_sent_fin_) events |= EPOLLHUP;
  if (IsWritable()) events |= EPOLLOUT;
  return events;
}

uint32_t DatagramSocket::Events() const {
  return received.empty() ? EPOLLOUT : EPOLLIN | EPOLLOUT;
}

bool Network::Reaches(const Machine& from, const Machine& to) const {
  const auto cut = cut_until_.find({from.address, to.address});
  return to.has_power &&
         (cut == cut_until_.end() || cut->second <= scheduler_.now());
}

Duration Network::Latency(Socket& from) const {
  return options_.latency + from.noise_.Within(options_.jitter);
}

void Network::Signal(Description& socket) {
  socket.NoteChange();
  scheduler_.Wake(&socket.owner());
}

void Network::Fail(Socket& socket, int error) {
  if (socket.error_ == 0) socket.error_ = error;
  Signal(socket);
}

int Network::Bind(const SocketPtr& socket, Address address) {
  const uint32_t own = socket->owner().machine.address;
  if (address.host == INADDR_ANY) address.host = own;
  if (address.host != own && !IsLoopbackHost(address.host))
    return -EADDRNOTAVAIL;
  if (address.port == 0)
    address.port = kFirstEphemeralPort + ++last_port_ % kEphemeralPorts;
  if (listeners_.contains(address)) return -EADDRINUSE;
  socket->local_ = address;
  return 0;
}

int Network::Listen(const SocketPtr& socket) {
  return listeners_.emplace(socket->local_, socket).second ? 0 : -EADDRINUSE;
}

void Network::StopListening(const SocketPtr& socket) {
  std::erase_if(listeners_,
                [&](const auto& each) { return each.second == socket; });
  while (const SocketPtr waiting = Accept(*socket)) Close(waiting);
}

int Network::Connect(const SocketPtr& socket, Address address) {
  const Machine& machine = socket->owner().machine;
  socket->remote_ = address;
  socket->local_ = {
      IsLoopbackHost(address.host) ? INADDR_LOOPBACK : machine.address,
      static_cast<uint16_t>(kFirstEphemeralPort +
                            ++last_port_ % kEphemeralPorts)};
  socket->noise_ = noise_.For(
      absl::StrCat(machine.name, " ", address.host, ":", address.port),
      ++connections_[{machine.address, address}]);
  scheduler_.At(scheduler_.now() + 2 * Latency(*socket),
                [this, socket] { TryConnect(socket, kSecond); });
  return -EINPROGRESS;
}

void Network::TryConnect(const SocketPtr& socket, Duration backoff) {
  if (socket->is_closed_) return;
  const Machine& from = socket->owner().machine;
  const auto listener = listeners_.find(socket->remote_);
  const auto addressed =
      std::ranges::find(machines_, socket->remote_.host, &Machine::address);
  const Machine* const to = listener != listeners_.end()
                                ? &listener->second->owner().machine
                            : addressed != machines_.end()         ? &*addressed
                            : IsLoopbackHost(socket->remote_.host) ? &from
                                                                   : nullptr;
  if (to == nullptr || !Reaches(from, *to) || !Reaches(*to, from)) {
    if (backoff > kConnectionTimeout) return Fail(*socket, ETIMEDOUT);
    return scheduler_.At(scheduler_.now() + backoff, [this, socket, backoff] {
      TryConnect(socket, 2 * backoff);
    });
  }
  if (listener == listeners_.end()) return Fail(*socket, ECONNREFUSED);
  const auto accepted = std::make_shared<Socket>(&listener->second->owner());
  accepted->local_ = socket->remote_;
  accepted->remote_ = socket->local_;
  accepted->noise_ = socket->noise_.For("accepted");
  Pair(socket, accepted);
  connected_.push_back(socket);
  listener->second->backlog_.push_back(accepted);
  Signal(*listener->second);
  Signal(*socket);
}

Network::SocketPtr Network::Accept(Socket& listener) {
  if (listener.backlog_.empty()) return nullptr;
  SocketPtr accepted = std::move(listener.backlog_.front());
  listener.backlog_.pop_front();
  return accepted;
}

void Network::Pair(const SocketPtr& a, const SocketPtr& b) const {
  a->peer_ = b;
  b->peer_ = a;
  a->buffer_bytes_ = b->buffer_bytes_ = options_.buffer_bytes;
}

ssize_t Network::Send(const SocketPtr& socket, absl::string_view bytes) {
  if (socket->error_ != 0) return -socket->error_;
  if (socket->has_sent_fin_) return -EPIPE;
  if (!socket->is_connected() || socket->Room() == 0 ||
      socket->unsent_bytes_ >= socket->unsent_bytes_max_)
    return -EAGAIN;
  if (bytes.empty()) return 0;
  bytes = bytes.substr(0, socket->Room());
  const size_t first = options_.splits && socket->noise_.OneIn(8)
                           ? socket->noise_.Below(bytes.size())
                           : 0;
  const size_t step =
      std::min(kSegmentBytesMax, BytesIn(kSegmentTime, LinkOf(*socket)));
  size_t taken = 0;
  while (taken < bytes.size() &&
         socket->unsent_bytes_ < socket->unsent_bytes_max_) {
    const absl::string_view part = bytes.substr(
        taken, taken < first ? std::min(step, first - taken) : step);
    Queue(socket, {.bytes = std::string(part)});
    taken += part.size();
  }
  hash_ = Dice(hash_ + static_cast<uint64_t>(scheduler_.now().value())).Next() ^
          std::hash<std::string_view>()({bytes.data(), taken});
  bytes_sent_ += socket->is_paired() ? 0 : taken;
  return static_cast<ssize_t>(taken);
}

Throttle& Network::LinkOf(const Socket& from) {
  Throttle* const uplink = from.uplink();
  return uplink != nullptr ? *uplink : shared_link_;
}

void Network::Queue(const SocketPtr& from, Socket::Segment segment) {
  if (from->is_paired()) return Transmit(from, std::move(segment));
  from->unsent_bytes_ += segment.bytes.size();
  from->unsent_.push_back(std::move(segment));
  Flush(from);
}

void Network::Flush(const SocketPtr& from) {
  const bool was_writable = from->IsWritable();
  const size_t congestion_window = BytesIn(
      options_.latency + options_.jitter + options_.queue_time, LinkOf(*from));
  for (; !from->unsent_.empty(); from->unsent_.pop_front()) {
    Socket::Segment& next = from->unsent_.front();
    const size_t unread =
        from->in_flight_bytes_ + from->peer_->received_.size();
    if (!next.bytes.empty() && (from->in_flight_bytes_ >= congestion_window ||
                                unread >= from->buffer_bytes_ / 2))
      break;
    from->unsent_bytes_ -= next.bytes.size();
    Transmit(from, std::move(next));
  }
  if (!was_writable && from->IsWritable()) Signal(*from);
}

void Network::Transmit(const SocketPtr& from, Socket::Segment segment) {
  const bool is_pair = from->is_paired();
  segment.arrives_at = scheduler_.now();
  if (!is_pair) {
    const Time now = scheduler_.now();
    Throttle& link = LinkOf(*from);
    link.Add(now, segment.bytes.size());
    segment.arrives_at = now + link.Backlog(now) + Latency(*from);
    uplink_bytes_ += from->uplink() == nullptr ? 0 : segment.bytes.size();
  }
  from->in_flight_bytes_ += segment.bytes.size();
  from->in_flight_.push_back(std::move(segment));
  if (from->in_flight_.size() > 1) return;
  if (is_pair) return Deliver(from, kRetransmitMin);
  scheduler_.At(from->in_flight_.front().arrives_at,
                [this, from] { Deliver(from, kRetransmitMin); });
}

void Network::Deliver(const SocketPtr& from, Duration backoff) {
  using Kind = Socket::Segment::Kind;
  Socket& to = *from->peer_;
  std::deque<Socket::Segment>& segments = from->in_flight_;
  const Time now = scheduler_.now();
  if (segments.empty() || from->error_ != 0) return;
  if (!Reaches(from->owner().machine, to.owner().machine)) {
    if (now - segments.front().arrives_at > kConnectionTimeout)
      return Fail(*from, ETIMEDOUT);
    return scheduler_.At(now + backoff, [this, from, backoff] {
      Deliver(from, NextBackoff(backoff));
    });
  }
  for (; !segments.empty() && segments.front().arrives_at <= now;
       segments.pop_front()) {
    const Socket::Segment& segment = segments.front();
    from->in_flight_bytes_ -= segment.bytes.size();
    if (to.is_closed_ || to.error_ != 0) {
      if (segment.kind == Kind::kData) return Fail(*from, ECONNRESET);
    } else if (segment.kind == Kind::kReset) {
      to.error_ = ECONNRESET;
    } else {
      to.received_ += segment.bytes;
      to.has_received_fin_ |= segment.kind == Kind::kFin;
    }
  }
  Signal(to);
  if (!segments.empty()) {
    scheduler_.At(segments.front().arrives_at,
                  [this, from] { Deliver(from, kRetransmitMin); });
  }
  Flush(from);
}

ssize_t Network::Receive(Socket& socket, char* to, size_t size, bool peeks) {
  if (socket.received_.empty())
    return socket.error_ != 0         ? -socket.error_
           : socket.has_received_fin_ ? 0
                                      : -EAGAIN;
  size = socket.received_.copy(to, size);
  if (peeks) return static_cast<ssize_t>(size);
  if (socket.peer_->Room() == 0) Signal(*socket.peer_);
  socket.received_.erase(0, size);
  Flush(socket.peer_);
  return static_cast<ssize_t>(size);
}

void Network::ShutDown(const SocketPtr& socket) {
  if (!socket->is_connected()) return StopListening(socket);
  if (std::exchange(socket->has_sent_fin_, true)) return;
  Queue(socket, {.kind = Socket::Segment::Kind::kFin});
  Signal(*socket);
}

void Network::Close(const SocketPtr& socket) {
  socket->is_closed_ = true;
  if (!socket->is_connected()) return StopListening(socket);
  if (!socket->owner().machine.has_power) {
    socket->unsent_.clear();
    socket->in_flight_.clear();
    // A peer that waits for room probes the window, and is reset once the machine is back.
    socket->received_.clear();
    Flush(socket->peer_);
    // Its keepalive finds that out.
    scheduler_.At(scheduler_.now() + kConnectionTimeout,
                  [this, peer = socket->peer_] { Fail(*peer, ETIMEDOUT); });
  } else if (socket->received_.empty()) {
    ShutDown(socket);
  } else {
    socket->unsent_.clear();
    Transmit(socket, {.kind = Socket::Segment::Kind::kReset});
  }
}

void Network::Bind(const std::shared_ptr<DatagramSocket>& socket,
                   std::string address) {
  receivers_.emplace(std::move(address), socket);
}

void Network::Send(const DatagramSocket& from, const std::string& address,
                   const std::string& datagram) {
  Process& sender = from.owner();
  const auto [begin, end] = receivers_.equal_range(address);
  for (auto each = begin; each != end; ++each) {
    scheduler_.At(
        scheduler_.now() + options_.latency +
            sender.noise.Within(options_.jitter),
        [this, &sender, receiver = each->second, datagram] {
          const std::shared_ptr<DatagramSocket> to = receiver.lock();
          if (to == nullptr || !Reaches(sender.machine, to->owner().machine))
            return;
          to->received.push_back(datagram);
          Signal(*to);
        });
  }
}

void Network::Cut(const Machine& from, const Machine& to, Time until) {
  Time& end = cut_until_[{from.address, to.address}];
  end = std::max(end, until);
}

void Network::Reset(const Machine& machine, const Machine* other) {
  const auto is_from_machine = [&](const Socket& from, const Socket& to) {
    return &from.owner().machine == &machine &&
           (other == nullptr || &to.owner().machine == other);
  };
  for (const std::weak_ptr<Socket>& each : connected_) {
    const SocketPtr socket = each.lock();
    if (socket == nullptr || (!is_from_machine(*socket, *socket->peer_) &&
                              !is_from_machine(*socket->peer_, *socket)))
      continue;
    Fail(*socket, ECONNRESET);
    Fail(*socket->peer_, ECONNRESET);
  }
}

}  // namespace distdb::host
