// Network: TCP and datagrams between the machines of a Host, and pairs of local sockets.
//
// A connection has a latency and a bounded buffer, and may split what is sent. Across a cut, or to
// a machine without power, data are retransmitted until they arrive or the connection times out.
// Bytes stay unsent in their socket while the receive window, which is half of the buffer, or the
// congestion window of a slow link is full.
// All machines share one loopback address, as the containers of a pod do.
//
// The functions return what the system call of their name does, with a negative errno on failure.

#ifndef DISTDB_SIM_HOST_NETWORK_H_
#define DISTDB_SIM_HOST_NETWORK_H_

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "sim/host/dice.h"
#include "sim/host/process.h"
#include "sim/host/scheduler.h"
#include "sim/host/throttle.h"

namespace distdb::host {

struct Address {
  uint32_t host = 0;
  uint16_t port = 0;

  friend auto operator<=>(const Address&, const Address&) = default;
};

class Socket final : public Description {
 public:
  using Description::Description;

  uint32_t Events() const override;
  const Address& local() const { return local_; }
  const Address& remote() const { return remote_; }
  bool is_connected() const { return peer_ != nullptr; }
  bool is_paired() const { return remote_ == Address(); }  // By socketpair.
  int error() const { return error_; }
  size_t unacknowledged_bytes() const {
    return unsent_bytes_ + in_flight_bytes_;
  }
  size_t unsent_bytes() const { return unsent_bytes_; }
  size_t unread_bytes() const { return received_.size(); }
  // TCP_NOTSENT_LOWAT.
  void LimitUnsent(size_t bytes) {
    unsent_bytes_max_ = bytes == 0 ? SIZE_MAX : bytes;
  }
  // Its machine's, if the connection uses that, or null. Requires a connection.
  Throttle* uplink() const;

 private:
  friend class Network;

  struct Segment {
    enum class Kind : uint8_t { kData, kFin, kReset };
    Kind kind = Kind::kData;
    std::string bytes;
    Time arrives_at;
  };

  size_t Room() const;
  bool IsWritable() const;

  Address local_;
  Address remote_;
  std::shared_ptr<Socket> peer_;
  std::deque<std::shared_ptr<Socket>> backlog_;
  std::deque<Segment> unsent_;
  size_t unsent_bytes_ = 0;
  size_t unsent_bytes_max_ = SIZE_MAX;
  std::deque<Segment> in_flight_;  // To the peer.
  size_t in_flight_bytes_ = 0;
  size_t buffer_bytes_ = 0;
  std::string received_;
  Dice noise_{0};
  int error_ = 0;
  bool has_sent_fin_ = false;
  bool has_received_fin_ = false;
  bool is_closed_ = false;
};

struct DatagramSocket final : Description {
  using Description::Description;
  uint32_t Events() const override;

  std::deque<std::string> received;
};

class Network {
 public:
  using SocketPtr = std::shared_ptr<Socket>;

  struct Options {
    Duration latency = 100 * kMicrosecond;
    Duration jitter = 0;
    size_t buffer_bytes = 256 << 10;
    bool splits = false;  // Whether what is sent at once may arrive in parts.
    // How much of a slow link's queue one connection's congestion window fills.
    Duration queue_time = 10 * kMillisecond;
  };

  // The scheduler and the machines outlive it.
  Network(const Options& options, Dice noise, Scheduler* scheduler,
          const std::deque<Machine>* machines)
      : options_(options),
        noise_(noise),
        scheduler_(*scheduler),
        machines_(*machines) {}

  // As with SO_REUSEADDR.
  int Bind(const SocketPtr& socket, Address address);
  int Listen(const SocketPtr& socket);
  int Connect(const SocketPtr& socket, Address address);
  SocketPtr Accept(Socket& listener);  // Null: none waits.
  void Pair(const SocketPtr& a, const SocketPtr& b) const;
  ssize_t Send(const SocketPtr& socket, absl::string_view bytes);
  ssize_t Receive(Socket& socket, char* to, size_t size, bool peeks);
  void ShutDown(const SocketPtr& socket);
  // Without power the peer hears nothing of it.
  void Close(const SocketPtr& socket);

  // `address` has the bytes of a sockaddr. As with multicast, many sockets may have the same.
  void Bind(const std::shared_ptr<DatagramSocket>& socket, std::string address);
  // Across a cut it is lost.
  void Send(const DatagramSocket& from, const std::string& address,
            const std::string& datagram);

  // Nothing passes in this direction until then.
  void Cut(const Machine& from, const Machine& to, Time until);
  // Breaks the machine's connections with `other`, or all of them, at both ends.
  void Reset(const Machine& machine, const Machine* other = nullptr);

  // From now on connections without an uplink share one link, where each byte takes this long.
  void SlowDown(Duration byte_time) { shared_link_ = Throttle(byte_time); }

  uint64_t bytes_sent() const { return bytes_sent_; }
  // Those that have passed an uplink.
  uint64_t uplink_bytes() const { return uplink_bytes_; }
  // Of all that was sent, and when.
  uint64_t hash() const { return hash_; }

 private:
  bool Reaches(const Machine& from, const Machine& to) const;
  Duration Latency(Socket& from) const;
  void StopListening(const SocketPtr& socket);
  void Signal(Description& socket);
  void Fail(Socket& socket, int error);
  void TryConnect(const SocketPtr& socket, Duration backoff);
  Throttle& LinkOf(const Socket& from);
  void Queue(const SocketPtr& from, Socket::Segment segment);
  // Transmits what the windows have room for.
  void Flush(const SocketPtr& from);
  void Transmit(const SocketPtr& from, Socket::Segment segment);
  void Deliver(const SocketPtr& from, Duration backoff);

  const Options options_;
  const Dice noise_;
  Scheduler& scheduler_;
  const std::deque<Machine>& machines_;
  std::map<Address, SocketPtr> listeners_;
  std::vector<std::weak_ptr<Socket>> connected_;
  std::multimap<std::string, std::weak_ptr<DatagramSocket>>
      receivers_;  // By address.
  std::map<std::pair<uint32_t, uint32_t>, Time> cut_until_;
  std::map<std::pair<uint32_t, Address>, uint64_t>
      connections_;  // So far, by their ends.
  uint16_t last_port_ = 0;
  Throttle shared_link_;
  uint64_t uplink_bytes_ = 0;
  uint64_t bytes_sent_ = 0;
  uint64_t hash_ = 0;
};

}  // namespace distdb::host

#endif  // DISTDB_SIM_HOST_NETWORK_H_
