// Session: one client's connection: its socket, what it has sent and not been
// answered, and its end.
//
//   socket → backlog → parser → connection → pipeline → output → socket
//
// Each request becomes an Task (connection.h), for which the pipeline
// (pipeline.h) says when it starts and when its answer is due. See server.h for
// what clients may rely on.
//
// A client may send all of its requests before it reads an answer. As far as
// these are not yet due, the backlog holds their bytes, which is cheaper than
// to hold their answers. What a session holds is counted in SessionMemory; who
// would go beyond it is not read, and where that client waits for us to read,
// as we wait for it, GiveUpWhenStuck ends the matter.
//
// A stranger (admission.h) may hold little: kStrangerReadBytes that it has sent,
// and as much of answers. A password may be held until sign_in_pace.h lets it
// pass and UserSource has verified it, and so is what follows.
//
// Invariant: all unanswered requests are of the session's current user, so RenewUser can judge
// them. A request that changes the user is held until those before it are answered.
//
// States, in this order:
//   open       requests are read, until QUIT, the client's end, or an error
//              after which no request can be found
//   answering  what has come is answered
//   lingering  after such an error alone: our side is ended, and what the
//              client still sends is thrown away, so that it comes to read the
//              error before it finds the connection closed: at most
//              kLingerBytesMax, counted from the error, and kLingerMax
//   finished
//
// After a refusal (pipeline.h), no write is applied that the client has sent before it could see
// that refusal. RESP does not mark the end of a pipeline, so the refusal is held until the client
// has paused between two requests for kPipelinePause and two round trips, but no longer than
// kRefusalDelayMax. The fence is lifted after such a pause, once the client's TCP has acknowledged
// the refusal. Without a pause the connection ends after kFenceTimeMax.
//
// An idle one holds no buffer of more than kIdleBytesMax.
//
// Bounds: SessionMemory; and whatever others hold, so that each client gets on,
// one request in the parser, what pipeline.h says, a small transaction
// (multi.h), and kAnswersBytesMax unsent. Where there is memory, up to
// kOutputBytesMax may be unsent before no request is looked at any more: the
// short answers of many writes.

#ifndef DISTDB_NODE_REDIS_SESSION_H_
#define DISTDB_NODE_REDIS_SESSION_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "net/codec/byte_queue.h"
#include "net/event_loop.h"
#include "net/resp/request_parser.h"
#include "net/stream.h"
#include "node/redis/backlog.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/connection.h"
#include "node/redis/pipeline.h"

namespace distdb {

inline constexpr size_t kOutputBytesMax = 16 * 1024 * 1024;
inline constexpr size_t kPushedBytesMax = 32 * 1024 * 1024;
inline constexpr size_t kIdleBytesMax = 512;
inline constexpr size_t kStrangerReadBytes = 16 * 1024;
inline constexpr size_t kLingerBytesMax = size_t{1024} * 1024 * 1024;
inline constexpr Duration kLingerMax = 10 * kSecond;
inline constexpr Duration kPipelinePause = 20 * kMillisecond;
inline constexpr Duration kRefusalDelayMax = 500 * kMillisecond;
inline constexpr Duration kFenceTimeMax = 3 * kSecond;

// What the sessions of a server hold of requests and answers, and how much of
// it may be a backlog.
struct SessionMemory {
  // Half of the memory, so that transactions which never come to their EXEC leave
  // some to the pipelines of others.
  bool MayQueue() const { return queued_bytes < all_bytes_max / 2; }

  size_t session_bytes_max = 0;
  size_t all_bytes_max = 0;
  size_t all_bytes = 0;
  size_t queued_bytes = 0;   // Of these, for transactions.
  size_t partial_bytes = 0;  // Of requests that have not arrived whole.
  DiscardedBacklogs discarded;
};

class Session : public FdHandler {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    // Called whenever the session has done something. It may have output now,
    // which the owner flushes. Or it may have finished, and then the owner may
    // destroy it from within this call.
    virtual void OnActivity(Session* session) = 0;
    // Whether there is time in this turn for a step of a TLS handshake, which may cost
    // a signature. Else the session asks again in the next one.
    virtual bool MayShakeHands() = 0;
    // Passes it to the HandleReply of its session.
    virtual void OnReply(Reply reply) = 0;
  };

  // `loop`, `owner`, `memory` and what `context` points to outlive the session.
  Session(std::unique_ptr<Stream> stream, const CommandContext& context,
          EventLoop* loop, Owner* owner, SessionMemory* memory);
  ~Session() override;
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Begins to read.
  absl::Status Start();

  ClientId id() const { return context_.client; }

  // The answer to a request. Calls neither Backend nor Owner: what the answer
  // makes possible follows in the next turn.
  void HandleReply(Reply reply);

  // Sends what the client did not ask for, behind the answers to what it has. One that
  // leaves kPushedBytesMax unread is hung up on, as it would miss something. Calls
  // neither Backend nor Owner.
  void Push(std::string message);

  // Writes the replies that are due. Calls neither Backend nor Owner.
  void Flush();

  // The server ends. Sends the refusals that are still held, as nothing can follow them.
  void FlushRefusals();

  // To be called every now and then. Ends the pipeline with an error, and
  // returns true, when no more of it fits into memory and the client has taken
  // no answer since `since`.
  bool GiveUpWhenStuck(Time since);

  // The connection has ended. Drops its queued writes if the client seems to have timed out.
  void AbandonWrites() const;

  // Nothing more will be read, answered or written.
  bool finished() const;
  // Every request that has come is answered, and the answers are sent.
  bool idle() const {
    return backlog_.empty() && held_.empty() && pipeline_.empty() &&
           output_.empty();
  }
  // It has not signed in, where there are users, or its TLS is not established.
  bool is_stranger() const {
    return !established_ || connection_.is_stranger();
  }
  // Whether that is other than it was at the last call; at first it was none.
  bool ChangedStanding() {
    const bool before = std::exchange(was_stranger_, is_stranger());
    return before != was_stranger_;
  }
  // See Connection. After false it is finished.
  bool RenewUser(bool was_open);
  // Voids what was checked by an earlier ReadScope. After false it is finished.
  bool DropCheckedRequests() {
    connection_.SpoilTransaction();
    broken_ |= !pipeline_.empty();
    return !broken_;
  }
  bool has_kept_rights() const { return has_kept_rights_; }
  const std::string& network() const { return *context_.network; }
  bool has_output() const { return !output_.empty(); }
  // Whether there is output, and the client has taken none for so long.
  bool IsStalled(Duration timeout) const;

  uint64_t commands() const { return commands_; }
  uint64_t protocol_errors() const { return protocol_errors_; }
  uint64_t bytes_in() const { return bytes_in_; }
  uint64_t bytes_out() const { return bytes_out_; }
  const Pipeline::Counts& counts() const { return pipeline_.counts(); }

  // Its values are in the cache now.
  void OnFetched() { PumpLater(); }
  void OnReady(Interest ready) override;
  bool ServesClients() const override { return true; }

 private:
  // Whether the client has ended its side.
  bool input_ended() const { return input_ended_at_ != kNever; }
  void Read();
  // Parses, starts and finishes what can be, and leaves room for others.
  void Pump();
  // Returns the stored values that the next requests will read.
  std::vector<Value> StartTasks();
  void SendRequests();
  void ReadStore(RequestId request, StoreReader* reader);
  // Takes at most `bytes_max` from the backlog, and counts it off.
  void ParseRequests(size_t& bytes_max);
  bool MayTakeHeld() const;
  void Add(RequestParser::Arguments arguments);
  // Holds a request whose password or permission cannot be checked at once.
  bool HoldToVerify(RequestParser::Arguments& arguments);
  // The last answer: no more requests are looked for.
  void EndWith(absl::string_view error);
  void TakeAnswers();
  // Requires a fence. Asks for another Pump unless the tail is complete.
  Pipeline::Tail AwaitTail();
  bool HasParsedAllInput() const;
  bool HasUnreadInput() const;
  // Before new input is added.
  void MaybeLiftFence();
  void Linger();
  // Whether Pump would find something to do.
  bool CanGoOn() const;
  // For another request, to be parsed.
  bool HasRoom() const;
  bool HasMemory() const;
  bool MayRead() const;
  // After any change: what is held, and what is waited for.
  void Update();
  // While nothing is held.
  void GiveBackMemory();
  void PumpLater();

  // True once bytes may flow.
  bool Establish();

  std::unique_ptr<Stream> stream_;
  bool established_ = false;
  bool was_stranger_ = false;
  bool has_kept_rights_ = true;
  CommandContext context_;
  Connection connection_;
  EventLoop* loop_;
  Owner* owner_;
  SessionMemory* memory_;
  size_t counted_bytes_ = 0;      // In memory_->all_bytes.
  size_t counted_queued_ = 0;     // In memory_->queued_bytes.
  uint32_t counted_partial_ = 0;  // In memory_->partial_bytes.
  bool started_ = false;

  Backlog backlog_;
  RequestParser parser_;
  // There is no whole request in the parser.
  bool parser_is_hungry_ = true;
  // The request that has to wait; empty: none.
  RequestParser::Arguments held_;
  TimerId held_timer_;
  // While its password is verified, and until it is understood: the result.
  std::shared_ptr<std::optional<absl::StatusOr<std::string>>> verified_;
  Pipeline pipeline_;
  // What the backend is to be asked in the next turn.
  std::vector<Pipeline::BackendRequest> requests_;
  bool is_sending_ = false;
  ByteQueue output_;

  Time last_input_at_;
  Time fenced_since_ = kNever;
  bool awaits_tail_ = false;
  Duration pipeline_pause_ = 0;
  TimerId refusal_timer_;
  // A value of bytes_out_ that includes all refusals, and at which no input was unread.
  std::optional<uint64_t> refusals_end_;

  // The client may still make requests; false after QUIT or an error.
  bool parsing_ = true;
  // After an error: what else comes is thrown away.
  bool discarding_ = false;
  size_t discarded_bytes_ = 0;
  TimerId linger_timer_;
  Time input_ended_at_ = kNever;
  bool broken_ = false;
  bool socket_is_full_ = false;
  Time stalled_since_ = kNever;
  TimerId pump_timer_;

  uint64_t commands_ = 0;
  uint64_t protocol_errors_ = 0;
  uint64_t bytes_in_ = 0;  // Without TLS.
  uint64_t bytes_out_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SESSION_H_
