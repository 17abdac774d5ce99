// Acceptor: takes the connections that arrive at a listening socket.
//
// At most `per_turn` in one turn of the loop; the others wait. When the
// process is out of descriptors it pauses for a moment, as the socket would
// otherwise be ready for ever.

#ifndef DISTDB_NET_ACCEPTOR_H_
#define DISTDB_NET_ACCEPTOR_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

#include "absl/status/statusor.h"
#include "net/event_loop.h"
#include "net/unique_fd.h"

namespace distdb {

inline constexpr int kAcceptsPerTurn = 64;

class Acceptor : public FdHandler {
 public:
  using Callback = std::function<void(UniqueFd connection)>;

  // `loop` outlives the acceptor, which `callback` must not destroy. If it `serves_clients`, it
  // takes turns with them, so a connection that has closed earlier frees its place first.
  static absl::StatusOr<std::unique_ptr<Acceptor>> Create(
      UniqueFd listener, EventLoop* loop, Callback callback,
      int per_turn = kAcceptsPerTurn, bool serves_clients = false);
  ~Acceptor() override;

  // While it is full, connections wait to be taken.
  void SetFull(bool full);
  // How many wait for that reason.
  size_t Queued() const;

  void OnReady(Interest ready) override;
  bool ServesClients() const override { return serves_clients_; }

 private:
  Acceptor(UniqueFd listener, EventLoop* loop, Callback callback, int per_turn)
      : listener_(std::move(listener)),
        loop_(loop),
        callback_(std::move(callback)),
        per_turn_(per_turn) {}

  void Pause();
  void Update();

  UniqueFd listener_;
  EventLoop* loop_;
  Callback callback_;
  int per_turn_;
  bool serves_clients_ = false;
  bool is_full_ = false;
  bool pauses_ = false;
  TimerId resume_;
};

}  // namespace distdb

#endif  // DISTDB_NET_ACCEPTOR_H_
