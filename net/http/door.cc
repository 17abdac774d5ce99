#include "net/http/door.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "net/codec/byte_queue.h"
#include "net/socket.h"
#include "net/stream.h"

namespace distdb {
namespace {

// About what libmicrohttpd or nghttp2 allocates for each.
constexpr size_t kConnectionBytes = 32 * 1024;
// What a TLS client begins with: a record of its handshake.
constexpr char kHandshake = 0x16;
// And one of HTTP/2: "PRI * HTTP/2.0…".
constexpr absl::string_view kHttp2 = "PRI";
// As much as one record of TLS holds.
constexpr size_t kPieceBytes = 16 * 1024;

// Whose turn it is to do something.
enum class Next { kWait, kGoOn, kEnd };

// `event` as of poll. POLLHUP also while there are bytes of the other end to be read.
bool Has(const UniqueFd& socket, short event) {
  pollfd state{.fd = socket.get(), .events = event, .revents = 0};
  return poll(&state, 1, 0) == 1 && (state.revents & event) != 0;
}

// From now on the socket counts as ready once so much has come.
void SetEnough(const UniqueFd& socket, int bytes) {
  setsockopt(socket.get(), SOL_SOCKET, SO_RCVLOWAT, &bytes, sizeof(bytes));
}

// TCP's user timeout would also end a connection whose client is alive, and has paused its reading.
void ToleratePauses(const UniqueFd& socket) {
  const int none = 0;
  setsockopt(socket.get(), IPPROTO_TCP, TCP_USER_TIMEOUT, &none, sizeof(none));
}

}  // namespace

// A client who has not said yet what he speaks, or who talks TLS.
class HttpDoor::Guest final : private FdHandler {
 public:
  Guest(HttpDoor* door, uint64_t id, UniqueFd socket)
      : door_(*door), loop_(door->loop_), id_(id), socket_(std::move(socket)) {
    LookAgainLater(door->IsCrowded() ? kCrowdedPatience : door->patience_);
  }
  ~Guest() override;
  Guest(const Guest&) = delete;
  Guest& operator=(const Guest&) = delete;

  // May destroy it.
  void Go();

  bool IsSilent() const {
    return stream_ == nullptr && loop_.now() >= came_at_ + kFullPatience &&
           !Has(socket_, POLLIN);
  }
  Duration IdleTime() const { return SendIdleTime(outside().get()); }
  // Whether the client has been sent all that is there for him.
  bool IsIdle() const {
    return out_.empty() && !(inside_.is_open() && Has(inside_, POLLIN));
  }

 private:
  void OnReady(Interest /*ready*/) override { Go(); }

  Next Look();
  Next ShakeHands();
  Next Flow();
  bool FlowIn();
  bool FlowOut();
  // The connection goes on without this object, in its one socket.
  Next HandOver(Connection connection);

  const UniqueFd& outside() const {
    return stream_ == nullptr ? socket_ : stream_->socket();
  }
  // Registers it only while something is wanted: a hang-up is always reported. False: the
  // system has no memory for that.
  bool Watch(const UniqueFd& socket, Interest* now, Interest wanted);
  // Whether it is of any use, after each kPatience.
  void LookAgainLater(Duration after);

  HttpDoor& door_;
  EventLoop& loop_;
  const uint64_t id_;
  const Time came_at_ = loop_.now();
  const std::shared_ptr<DescriptorBudget::Share> descriptors_ =
      std::make_shared<DescriptorBudget::Share>(&door_.budget_,
                                                DescriptorUse::kShortHttp,
                                                door_.DescriptorsPerClient());
  UniqueFd socket_;  // Until the client has begun to talk TLS.
  const std::string address_ = PeerHost(socket_);
  std::unique_ptr<Stream> stream_;
  UniqueFd inside_;  // Open once they have shaken hands.
  Interest outside_wants_;
  Interest inside_wants_;
  ByteQueue in_;
  ByteQueue out_;
  uint64_t taken_bytes_ = 0;  // By the client.
  bool client_has_ended_ = false;
  bool server_has_ended_ = false;
  TimerId next_look_;
};

HttpDoor::Guest::~Guest() {
  loop_.Cancel(next_look_);
  Watch(outside(), &outside_wants_, {});
  Watch(inside_, &inside_wants_, {});
}

bool HttpDoor::Guest::Watch(const UniqueFd& socket, Interest* now,
                            Interest wanted) {
  const Interest before = std::exchange(*now, wanted);
  if (wanted == before) return true;
  if (wanted == Interest()) {
    loop_.Remove(socket.get());
  } else if (before != Interest()) {
    loop_.Modify(socket.get(), wanted);
  } else if (!loop_.Add(socket.get(), wanted, this).ok()) {
    *now = {};
    return false;
  }
  return true;
}

void HttpDoor::Guest::LookAgainLater(Duration after) {
  next_look_ =
      loop_.AddTimer(loop_.now() + after, [this, taken = taken_bytes_] {
        const bool goes_on =
            inside_.is_open() &&
            (taken_bytes_ > taken || IdleTime() < door_.patience_ ||
             !Has(inside_, POLLHUP) || !door_.IsCrowded());
        if (!goes_on) return door_.Drop(id_);
        LookAgainLater(door_.patience_);
      });
}

void HttpDoor::Guest::Go() {
  Next next = Next::kGoOn;
  while (next == Next::kGoOn) {
    next = inside_.is_open()    ? Flow()
           : stream_ != nullptr ? ShakeHands()
                                : Look();
  }
  if (next == Next::kEnd) door_.Drop(id_);
}

Next HttpDoor::Guest::HandOver(Connection connection) {
  descriptors_->ShrinkTo(1);
  descriptors_->AddMemory(kConnectionBytes);
  connection.descriptors = descriptors_;
  door_.hand_on_(std::move(connection));
  return Next::kEnd;
}

Next HttpDoor::Guest::Look() {
  char first[kHttp2.size()] = {};
  const ssize_t count =
      recv(socket_.get(), first, sizeof(first), MSG_PEEK | MSG_DONTWAIT);
  const absl::string_view begin(
      first, static_cast<size_t>(std::max<ssize_t>(count, 0)));
  // Most send more at once.
  const bool is_cut =
      count > 0 && begin != kHttp2 && absl::StartsWith(kHttp2, begin);
  // The rest will never come, and the socket would stay ready.
  if (is_cut && Has(socket_, POLLRDHUP)) return Next::kEnd;
  if (is_cut) SetEnough(socket_, kHttp2.size());
  if (is_cut || (count < 0 && errno == EAGAIN)) {
    return Watch(socket_, &outside_wants_, {.read = true}) ? Next::kWait
                                                           : Next::kEnd;
  }
  if (count <= 0) return Next::kEnd;
  Watch(socket_, &outside_wants_, {});
  if (door_.tls_ == nullptr || first[0] != kHandshake) {
    SetEnough(socket_, 1);
    if (begin != kHttp2)
      return HandOver({.socket = std::move(socket_), .address = address_});
    return HandOver(
        {.http2 = std::make_unique<PlainStream>(std::move(socket_))});
  }
  // Health checks have no certificate.
  absl::StatusOr<std::unique_ptr<Stream>> stream = NewServerStream(
      std::move(socket_), door_.tls_, /*admits_anonymous=*/true);
  if (!stream.ok()) return Next::kEnd;
  stream_ = *std::move(stream);
  descriptors_->AddMemory(DescriptorBudget::kTlsBytes);
  return Next::kGoOn;
}

Next HttpDoor::Guest::ShakeHands() {
  absl::StatusOr<bool> established = false;
  // What is left unread makes the socket ready again.
  if (door_.MayShakeHands()) established = stream_->Establish();
  if (!established.ok()) {
    door_.log_(absl::StrCat(
        "a TLS handshake with ", address_,
        " on http_address failed: ", established.status().message()));
    return Next::kEnd;
  }
  if (!*established) {
    const Interest wanted{.read = true, .write = stream_->wants_write()};
    return Watch(stream_->socket(), &outside_wants_, wanted) ? Next::kWait
                                                             : Next::kEnd;
  }
  if (stream_->speaks_http2()) {
    Watch(stream_->socket(), &outside_wants_, {});
    return HandOver({.http2 = std::move(stream_)});
  }
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0,
                 ends) != 0) {
    return Next::kEnd;
  }
  // The system says that there is room again when nearly all of this has been read. With
  // more, a slow client would seem to stand still.
  const int held_bytes = kPieceBytes;
  setsockopt(ends[1], SOL_SOCKET, SO_SNDBUF, &held_bytes, sizeof(held_bytes));
  inside_ = UniqueFd(ends[0]);
  descriptors_->AddMemory(kConnectionBytes);
  door_.hand_on_({.socket = UniqueFd(ends[1]),
                  .client = stream_->certified_name(),
                  .address = address_,
                  .descriptors = descriptors_,
                  .guest = id_});
  return Next::kGoOn;
}

Next HttpDoor::Guest::Flow() {
  if (!FlowIn() || !FlowOut()) return Next::kEnd;
  if (server_has_ended_ && out_.empty()) return Next::kEnd;
  const Interest outside{.read = !client_has_ended_ && in_.empty(),
                         .write = !out_.empty() || stream_->wants_write()};
  const Interest inside{.read = !server_has_ended_ && out_.empty(),
                        .write = !in_.empty()};
  return Watch(stream_->socket(), &outside_wants_, outside) &&
                 Watch(inside_, &inside_wants_, inside)
             ? Next::kWait
             : Next::kEnd;
}

// As far as the server takes it. False: the client has gone.
bool HttpDoor::Guest::FlowIn() {
  while (true) {
    if (!in_.empty()) {
      const absl::StatusOr<Transfer> wrote = WriteSome(inside_, in_.bytes());
      // A server that has ended reads no more, but its answer is still to leave. The
      // client may send without end: no more than a piece in each turn.
      in_.Consume(wrote.ok() ? wrote->bytes : in_.size());
      if (!wrote.ok() || !in_.empty()) return true;
    }
    if (client_has_ended_) return true;
    char piece[kPieceBytes];
    const absl::StatusOr<Transfer> read = stream_->Read(piece, sizeof(piece));
    if (!read.ok()) return false;
    if (read->closed) {
      client_has_ended_ = true;
      shutdown(inside_.get(), SHUT_WR);
      return true;
    }
    if (read->bytes == 0) return true;
    in_.Append({piece, read->bytes});
  }
}

// As far as the client takes it. False: he has gone.
bool HttpDoor::Guest::FlowOut() {
  while (true) {
    if (!out_.empty()) {
      const absl::StatusOr<Transfer> wrote = stream_->Write(out_.bytes());
      if (!wrote.ok()) return false;
      out_.Consume(wrote->bytes);
      taken_bytes_ += wrote->bytes;
      if (!out_.empty()) return true;
    }
    if (server_has_ended_) return true;
    char piece[kPieceBytes];
    const absl::StatusOr<Transfer> read =
        ReadSome(inside_, piece, sizeof(piece));
    server_has_ended_ = !read.ok() || read->closed;
    if (server_has_ended_ || read->bytes == 0) return true;
    out_.Append({piece, read->bytes});
  }
}

absl::StatusOr<std::unique_ptr<HttpDoor>> HttpDoor::Create(
    UniqueFd listener, ClientTls tls, DescriptorBudget* budget, EventLoop* loop,
    HandOn hand_on, Duration patience) {
  std::unique_ptr<HttpDoor> door(
      new HttpDoor(std::move(tls), budget, loop, std::move(hand_on), patience));
  absl::StatusOr<std::unique_ptr<Acceptor>> acceptor = Acceptor::Create(
      std::move(listener), loop,
      [own = door.get()](UniqueFd socket) { own->Take(std::move(socket)); });
  if (!acceptor.ok()) return acceptor.status();
  door->acceptor_ = *std::move(acceptor);
  budget->SetObserver([own = door.get()] { own->Update(); });
  door->Update();
  return door;
}

HttpDoor::HttpDoor(ClientTls tls, DescriptorBudget* budget, EventLoop* loop,
                   HandOn hand_on, Duration patience)
    : tls_(std::move(tls)),
      budget_(*budget),
      loop_(*loop),
      hand_on_(std::move(hand_on)),
      patience_(patience) {}

HttpDoor::~HttpDoor() {
  budget_.SetObserver(nullptr);
  loop_.Cancel(drop_timer_);
}

void HttpDoor::Take(UniqueFd connection) {
  ToleratePauses(connection);
  const uint64_t id = ++last_guest_;
  Guest& guest = *guests_
                      .emplace(id, std::make_unique<Guest>(
                                       this, id, std::move(connection)))
                      .first->second;
  guest.Go();
}

void HttpDoor::Drop(uint64_t guest) { guests_.erase(guest); }

bool HttpDoor::MayShakeHands() {
  if (turn_ != loop_.now()) {
    turn_ = loop_.now();
    handshake_steps_ = 0;
  }
  return ++handshake_steps_ <= kHandshakeStepsPerTurn;
}

Duration HttpDoor::IdleTimeOf(uint64_t guest) const {
  const auto found = guests_.find(guest);
  return found == guests_.end() ? 0 : found->second->IdleTime();
}

bool HttpDoor::IsIdle() const {
  return std::all_of(guests_.begin(), guests_.end(),
                     [](const auto& each) { return each.second->IsIdle(); });
}

void HttpDoor::Update() {
  const bool is_full =
      budget_.Available(DescriptorUse::kShortHttp) < DescriptorsPerClient();
  if (is_full)
    log_(
        "too many HTTP connections and TLS handshakes; new connections are "
        "queued: raise this node's limit of open files, or memory_max");
  if (is_full) crowded_until_ = loop_.now() + kCrowdedPatience;
  acceptor_->SetFull(is_full);
  if (is_full && drop_timer_ == TimerId())
    drop_timer_ =
        loop_.AddTimer(loop_.now() + kFullPatience, [this] { DropSilent(); });
}

void HttpDoor::DropSilent() {
  drop_timer_ = {};
  std::erase_if(guests_,
                [](const auto& each) { return each.second->IsSilent(); });
  Update();
}

}  // namespace distdb
