// HttpDoor: takes the connections of a port on which clients speak HTTP or HTTPS, and
// hands each on: HTTP/1 as a socket in the clear, and HTTP/2 as a Stream.
//
// The first bytes tell them apart: all TLS clients begin with the same one, and HTTP/2 with
// a word that is no method. HTTP/1 with TLS is decrypted here, and goes on through a
// pair of sockets; in the handshake it was agreed whether it is HTTP/2.
//
// A client has kPatience for these bytes and the handshake. After that, whoever got the socket
// hangs up on clients that stand still. The door then still sends what was said to them, and
// hangs up, too, on one that takes nothing of it for kPatience, if the port is crowded.
//
// A new connection takes its descriptors as a short request, for which the budget has a reserve. A
// client that comes while less than half of that is left has only kCrowdedPatience. While none is
// left, connections wait to be accepted, and clients that have sent nothing for kFullPatience are
// dropped.

#ifndef DISTDB_NET_HTTP_DOOR_H_
#define DISTDB_NET_HTTP_DOOR_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "core/base/types.h"
#include "net/acceptor.h"
#include "net/descriptor_budget.h"
#include "net/event_loop.h"
#include "net/socket.h"
#include "net/stream.h"
#include "net/tls/client_port.h"
#include "net/unique_fd.h"

namespace distdb {

class HttpDoor {
 public:
  static constexpr Duration kPatience = 10 * kSecond;
  static constexpr Duration kCrowdedPatience = kSecond;
  static constexpr Duration kFullPatience = 200 * kMillisecond;
  // In one turn of the loop: each costs a signature, and all others wait for its end.
  static constexpr int kHandshakeStepsPerTurn = 4;
  // Of HTTP/1 with TLS: the client's socket, and the pair.
  static constexpr size_t kTlsDescriptors = 3;

  struct Connection {
    UniqueFd socket;      // Of AF_UNIX: that of a client who talks TLS.
    std::string client;   // See Stream::certified_name.
    std::string address;  // Of the client, without the port.
    std::unique_ptr<Stream> http2;  // In place of these three.
    // To be kept until the connection is closed.
    std::shared_ptr<DescriptorBudget::Share> descriptors;
    uint64_t guest = 0;  // If the door relays its TLS.
  };
  using HandOn = std::function<void(Connection connection)>;

  // `budget` and `loop` outlive it.
  static absl::StatusOr<std::unique_ptr<HttpDoor>> Create(
      UniqueFd listener, ClientTls tls, DescriptorBudget* budget,
      EventLoop* loop, HandOn hand_on, Duration patience = kPatience);
  ~HttpDoor();

  // For clients that connect from now on.
  void SetTls(ClientTls tls) { tls_ = std::move(tls); }
  // Hears of failed handshakes, and when the port is full.
  void SetLog(std::function<void(absl::string_view)> log) {
    log_ = std::move(log);
  }
  // That includes a moment after it was full, while it takes the connections that have queued.
  bool IsCrowded() const {
    return loop_.now() < crowded_until_ ||
           budget_.Available(DescriptorUse::kShortHttp) <
               std::max(budget_.ReserveOf(DescriptorUse::kShortHttp) / 2,
                        DescriptorsPerClient());
  }
  // The descriptors that the connections in the accept queue lack.
  size_t AwaitedDescriptors() const {
    return acceptor_->Queued() * DescriptorsPerClient();
  }
  // SendIdleTime of the TCP socket of Connection::guest. One that is closed is not idle.
  Duration IdleTimeOf(uint64_t guest) const;
  // Closes that socket, without sending what the door still holds for it.
  void Drop(uint64_t guest);
  // Whether all that was said inside has left.
  bool IsIdle() const;

 private:
  class Guest;

  HttpDoor(ClientTls tls, DescriptorBudget* budget, EventLoop* loop,
           HandOn hand_on, Duration patience);

  void Take(UniqueFd connection);
  bool MayShakeHands();
  // The most that a new connection may need.
  size_t DescriptorsPerClient() const {
    return tls_ == nullptr ? 1 : kTlsDescriptors;
  }
  void DropSilent();
  void Update();

  ClientTls tls_;
  DescriptorBudget& budget_;
  EventLoop& loop_;
  const HandOn hand_on_;
  const Duration patience_;
  std::function<void(absl::string_view)> log_ = [](absl::string_view) {};
  Time turn_;  // The last one with a handshake, and how many steps it has had.
  int handshake_steps_ = 0;
  TimerId drop_timer_;
  Time crowded_until_;
  uint64_t last_guest_ = 0;
  std::map<uint64_t, std::unique_ptr<Guest>> guests_;
  std::unique_ptr<Acceptor> acceptor_;
};

}  // namespace distdb

#endif  // DISTDB_NET_HTTP_DOOR_H_
