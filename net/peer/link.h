// Link: one TCP connection to a peer, from connecting to breaking.
//
//   connecting → securing → shaking hands → up → broken
//
// Securing is the Stream's: with TLS, both sides prove their keys. Then each
// side sends its Handshake; all three have handshake_timeout together, however
// slowly the bytes come. Then batches of messages go both ways, and pings, by
// which a silent peer is found out and the round trip measured; a frame that
// has begun must be whole within frame_timeout. A link that is broken stays so;
// its owner makes a new one (PeerLinks).
//
// Payloads leave as the network takes them (net/peer/pace.h), and what is short overtakes
// them (net/peer/outbox.h). TCP loses nothing on a link that is up: so while payloads are
// still on their way after kMoment, both sides are told, and nobody sends or asks for
// them again.
//
// A link may be for an introduction, which one side says in its handshake: then
// it never is up, but carries address records once each way, within the same
// handshake_timeout.

#ifndef DISTDB_NET_PEER_LINK_H_
#define DISTDB_NET_PEER_LINK_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/flow/in_transit.h"
#include "core/protocol/message.h"
#include "net/codec/frame.h"
#include "net/codec/frame_reader.h"
#include "net/event_loop.h"
#include "net/peer/outbox.h"
#include "net/peer/pace.h"
#include "net/peer/peer_stats.h"
#include "net/stream.h"

namespace distdb {

struct LinkOptions {
  size_t frame_bytes_max = kUsualFrameBytesMax;
  size_t queue_bytes_max = 0;
  Duration handshake_timeout = 0;
  Duration ping_interval = 0;
  Duration idle_timeout = 0;
  Duration frame_timeout = 0;
};

class Link : public FdHandler {
 public:
  struct Failure {
    LinkProblem problem = LinkProblem::kClosed;
    std::string what;
  };

  // Called from within the loop's RunOnce only.
  class Owner {
   public:
    virtual ~Owner() = default;
    // The other side has proven who it is, if it can, and hears `ours` next.
    virtual void OnSecured(Link* link, Handshake& ours) = 0;
    // OK lets the link come up. Otherwise it breaks: as kSecondProcess for
    // AlreadyExists, as kClosed for Unavailable, else as kRefused.
    virtual absl::Status OnHandshake(Link* link, const Handshake& theirs) = 0;
    virtual void OnMessage(Link* link, Message message) = 0;
    // A ping and its answer took so long.
    virtual void OnRoundTrip(Link* link, Duration time) = 0;
    // Told when it changes.
    virtual void OnTransit(Link* link, const InTransitNews& news) = 0;
    // To whom the other side has links; and what it passes on, or is to be.
    virtual void OnNeighbours(Link* link, const Neighbours& neighbours) = 0;
    virtual void OnRelayed(Link* link, Relayed relayed) = 0;
    // What the other side is told of this node; and what it has told of itself.
    virtual Vitals OwnVitals() const = 0;
    virtual void OnVitals(Link* link) = 0;
    // On a link that is up, or introduces. False: the link has done its work
    // and breaks as kClosed.
    virtual bool OnRecords(Link* link, AddressRecords records) = 0;
    // The last call; the owner may destroy the link.
    virtual void OnBroken(Link* link, const Failure& failure) = 0;
  };

  // The stream's socket is connected (an accepted one), or connecting. `loop`
  // and `owner` outlive the link. Not to be moved, once started.
  Link(std::unique_ptr<Stream> stream, bool connecting, const Handshake& ours,
       const LinkOptions& options, EventLoop* loop, Owner* owner);
  ~Link() override;
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  // Begins to wait for the socket. An error when the system is out of memory.
  absl::Status Start();

  // Where to count, also what has been counted so far; outlives the link. Call
  // it once.
  void CountInto(PeerStats* stats);

  bool is_up() const { return state_ == State::kUp; }
  // Such a link only carries records.
  bool spans_epochs() const { return other_epoch_.has_value(); }
  // Who the other side has proven to be; none where the stream proves nothing.
  std::optional<NodeId> proven_peer() const { return stream_->peer(); }
  size_t queued_bytes() const { return outbox_.size(); }

  // Whether the queue takes a message of so many bytes. A single one it always
  // takes. Payloads never take the room of what is short.
  bool HasRoom(size_t bytes, bool is_bulk) const {
    const size_t queued = is_bulk ? queued_bytes() : outbox_.short_bytes();
    return queued == 0 || queued + bytes <= options_.queue_bytes_max;
  }

  // Whether an identical bulk message has been queued, and has not arrived yet.
  bool IsInTransit(const Message& message);
  // Queues a message, with its `head` from AppendMessageHead. False when the queue is full
  // and it was dropped. Requires is_up() and !IsInTransit(message).
  bool Queue(const Message& message, absl::string_view head);

  // Queues address records, also on a link that introduces; drops them where
  // the queue is full or they are no valid frame. Requires that a handshake has come.
  void QueueRecords(const AddressRecords& records);

  // The same for these, where the frame and the queue have room.
  void QueueNeighbours(const Neighbours& neighbours);
  void QueueRelayed(const Relayed& relayed);

  // Pings the other side, in the next turn, unless a ping is out already; one
  // that has no answer after frame_timeout is lost.
  void AskForLife() { SetTimer(Time(0)); }

  // Writes what is queued, as far as the socket takes it. Never calls Owner.
  void Flush();

  void OnReady(Interest ready) override;

 private:
  enum class State : uint8_t {
    kConnecting,
    kSecuring,
    kShakingHands,
    kIntroducing,
    kUp
  };

  // Each returns what broke the link, if anything did.
  std::optional<Failure> HandleReady(Interest ready);
  std::optional<Failure> Secure();
  std::optional<Failure> ReadFrames();
  // Stops at `until`, and may then leave messages unhandled.
  std::optional<Failure> DrainReader(Time until);
  std::optional<Failure> HandleBytes(absl::string_view bytes);
  std::optional<Failure> HandleFrame(Frame frame);
  std::optional<Failure> HandlePart(PartView part);
  std::optional<Failure> HandleHandshake(const Handshake& theirs);
  std::optional<Failure> HandleTimer();

  bool HasUnhandled() const {
    return handled_ < batch_.size() || has_unread_frames_;
  }

  // Of what was written, by the acknowledgements of TCP.
  uint64_t ArrivedBytes() const;
  // Looks how far the payloads are, and goes on with those that wait.
  void Look();
  void LookAfter(Duration wait);
  void UpdateMarks();
  // Whether some wait here, or have been on their way for so long.
  bool AreUnderWayFor(Duration time) const;
  // Tells the other side, if that is news.
  void TellOfPayloads(bool are_under_way);

  absl::Status WriteQueued();
  void UpdateInterest();
  void SetTimer(Time deadline);

  std::unique_ptr<Stream> stream_;
  Handshake ours_;
  LinkOptions options_;
  EventLoop* loop_;
  Owner* owner_;
  PeerStats own_stats_;
  PeerStats* stats_ = &own_stats_;

  State state_;
  std::optional<Epoch> other_epoch_;  // The peer's, if it differs.
  bool started_ = false;
  FrameReader reader_;
  // The last frame's messages. Nothing more is read until all are handled.
  std::vector<Message> batch_;
  size_t handled_ = 0;
  bool has_unread_frames_ = false;  // Its time was up.
  std::string parts_;               // Of a frame that has come in part.
  Outbox outbox_;
  flow::InTransit in_transit_;
  Pace pace_;
  bool socket_is_full_ = false;
  // Where payloads ended in what is written, and when that was seen; the oldest that
  // has not arrived comes first.
  struct Mark {
    uint64_t end = 0;
    Time seen;
  };
  std::deque<Mark> marks_;
  uint64_t arrived_ = 0;        // Of what was written, at the last look.
  bool always_waited_ = false;  // Payloads, since the last look.
  InTransitNews transit_;       // As the owner was last told.
  bool told_there_ =
      false;  // What the other side was told of `transit_.there`.
  TimerId look_;
  Time look_at_ = kNever;
  absl::Status write_error_;
  TimerId timer_;
  TimerId read_again_;
  Time last_heard_;
  Time frame_began_ = kNever;  // kNever: no frame has come in part.
  uint64_t ping_nonce_ = 0;
  Time ping_sent_ = kNever;  // kNever: no ping is out.
};

}  // namespace distdb

#endif  // DISTDB_NET_PEER_LINK_H_
