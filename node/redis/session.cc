#include "node/redis/session.h"

#include <sys/socket.h>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/read/read_gate.h"
#include "net/event_loop.h"
#include "net/resp/request_parser.h"
#include "net/socket.h"
#include "net/stream.h"
#include "node/api/backend.h"
#include "node/api/refusal.h"
#include "node/api/user_source.h"
#include "node/redis/apply_pauser.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/commands.h"
#include "node/redis/commands/request_note.h"
#include "node/redis/commands/task.h"
#include "node/redis/pipeline.h"
#include "node/redis/script/runner.h"
#include "node/redis/sign_in_commands.h"

namespace distdb {
namespace {

// What one client may send or be sent in one turn.
constexpr size_t kReadBytes = 64 * 1024;
constexpr size_t kWriteBytesPerTurn = 256 * 1024;
// What is taken from its backlog: more than comes in.
constexpr size_t kBacklogBytesPerTurn = 2 * kReadBytes;

bool ChangesUser(const CommandArguments& arguments) {
  return absl::EqualsIgnoreCase(arguments[0], "reset") ||
         CredentialsOf(arguments).has_value();
}

}  // namespace

Session::Session(std::unique_ptr<Stream> stream, const CommandContext& context,
                 EventLoop* loop, Owner* owner, SessionMemory* memory)
    : stream_(std::move(stream)),
      context_(context),
      connection_(context),
      loop_(loop),
      owner_(owner),
      memory_(memory),
      parser_(context.value_bytes_max, WritesAllArguments),
      pipeline_(context.slow_log, context.client, context.stats) {}

Session::~Session() {
  context_.gate->Cancel(id().value());
  memory_->all_bytes -= counted_bytes_;
  memory_->queued_bytes -= counted_queued_;
  memory_->partial_bytes -= counted_partial_;
  memory_->discarded.Add(std::move(backlog_));
  if (!started_) return;
  loop_->Cancel(pump_timer_);
  loop_->Cancel(linger_timer_);
  loop_->Cancel(held_timer_);
  loop_->Cancel(refusal_timer_);
  loop_->Remove(stream_->socket().get());
  // What is left unread would make the system reset the connection, and the
  // client might not see the last reply.
  char rest[kReadBytes];
  if (!broken_) ReadSome(stream_->socket(), rest, kReadBytes).IgnoreError();
}

absl::Status Session::Start() {
  const absl::Status added =
      loop_->Add(stream_->socket().get(), {.read = true}, this);
  started_ = added.ok();
  if (!started_) return added;
  // In the clear, there is nothing to wait for.
  if (!Establish() && broken_)
    return absl::UnavailableError("the client has disconnected");
  Update();
  return absl::OkStatus();
}

bool Session::finished() const {
  if (broken_) return true;
  const bool lingers = discarding_ && !input_ended();
  return !parsing_ && pipeline_.empty() && output_.empty() && !lingers;
}

void Session::HandleReply(Reply reply) {
  pipeline_.HandleReply(std::move(reply), requests_);
  TakeAnswers();
  if (CanGoOn()) PumpLater();
  Update();
}

void Session::Push(std::string message) {
  if (!parsing_) return;
  if (pipeline_.bytes() + output_.size() > kPushedBytesMax) {
    broken_ = true;
    return;
  }
  pipeline_.Add(MakeAnswer(std::move(message)), 0);
  TakeAnswers();
  Update();
}

bool Session::Establish() {
  if (established_) return true;
  const absl::StatusOr<bool> done = stream_->Establish();
  broken_ = !done.ok();
  established_ = done.ok() && *done;
  if (established_) connection_.SignInAs(stream_->certified_name());
  return established_;
}

void Session::OnReady(Interest ready) {
  // What is left unread makes the socket ready again.
  if (!established_ && !owner_->MayShakeHands()) return;
  if (!Establish()) {
    if (!broken_) Update();
    return owner_->OnActivity(this);
  }
  if (ready.write && socket_is_full_) {
    socket_is_full_ = false;
    Flush();
  }
  if (ready.read && !broken_) Read();
  if (!broken_) {
    Pump();
    Update();
  }
  owner_->OnActivity(this);
}

void Session::Read() {
  if (input_ended() || (!parsing_ && !discarding_)) {
    // Nothing is waited for, so this is a connection that both sides have
    // ended, or that the network has.
    broken_ = true;
    return;
  }
  char buffer[kReadBytes];
  const absl::StatusOr<Transfer> read =
      stream_->Read(buffer, is_stranger() ? kStrangerReadBytes : kReadBytes);
  if (!read.ok()) {
    broken_ = true;
    return;
  }
  // A client may send its last request, end its side, and read the answers. Only an answer would
  // show whether it still reads, and none is sent before that of a single write.
  if (read->closed && backlog_.empty() && pipeline_.AwaitsOnlyOneWrite())
    AbandonWrites();
  if (read->closed) input_ended_at_ = loop_->now();
  if (read->bytes > 0) {
    last_input_at_ = loop_->now();
    MaybeLiftFence();
  }
  bytes_in_ += read->bytes;
  const absl::string_view bytes(buffer, read->bytes);
  if (discarding_) {
    discarded_bytes_ += bytes.size();
    broken_ = discarded_bytes_ > kLingerBytesMax;
  } else if (backlog_.empty() && HasRoom()) {
    parser_.Append(bytes);
    parser_is_hungry_ = false;
  } else {
    backlog_.Append(bytes);
  }
}

void Session::AbandonWrites() const {
  const Duration since_close =
      input_ended() ? loop_->now() - input_ended_at_ : 0;
  context_.backend->Abandon(id(), kShortestClientTimeout + since_close);
}

void Session::Pump() {
  if (broken_) return;
  size_t backlog_bytes = kBacklogBytesPerTurn;
  do {
    ParseRequests(backlog_bytes);
    pipeline_.set_one_write_at_a_time(context_.backend->IsBacklogged());
    // All requests wait together: the reads of one MGET must reach the replica in one turn.
    if (!context_.gate->AwaitsValues(id().value(),
                                     [this] { return StartTasks(); }))
      SendRequests();
    TakeAnswers();
  } while (CanGoOn() && backlog_bytes > 0);
  if (CanGoOn()) PumpLater();
}

std::vector<Value> Session::StartTasks() {
  pipeline_.Start(output_.size(), requests_);
  std::vector<Value> values;
  for (const Pipeline::BackendRequest& each : requests_) {
    if (each.reader != nullptr) continue;
    if (each.job == nullptr) {
      context_.backend->AppendValuesOf(each.command, values);
      continue;
    }
    each.job->VisitKeys([&](absl::string_view key) {
      context_.backend->AppendValuesOf(Get{.key = std::string(key)}, values);
    });
  }
  return values;
}

void Session::SendRequests() {
  is_sending_ = true;
  // A read that is served at once may append requests.
  for (size_t next = 0; next < requests_.size();) {
    const bool is_fenced_off = pipeline_.IsFencedOff(requests_[next]);
    auto& [request, command, job, reader] = requests_[next++];
    if (is_fenced_off) {
      pipeline_.HandleReply({.client = id(),
                             .request = request,
                             .status = FollowsRefusedCommand()},
                            requests_);
    } else if (job != nullptr) {
      context_.scripts->Add(id(), request, std::move(job));
    } else if (reader != nullptr) {
      ReadStore(request, reader);
    } else {
      context_.backend->Execute(id(), request, std::move(command),
                                connection_.user());
    }
  }
  requests_.clear();
  is_sending_ = false;
}

void Session::ReadStore(RequestId request, StoreReader* reader) {
  const auto answer = [this, request](const absl::Status& status) {
    Reply reply{.client = id(), .request = request, .status = status};
    if (is_sending_) return pipeline_.HandleReply(std::move(reply), requests_);
    owner_->OnReply(std::move(reply));
  };
  if (PauseTicket* const ticket = reader->Ticket())
    return context_.pauser->Add(*ticket, [answer] { answer({}); });
  const auto serve = [reader, answer](const StoreView& view) {
    reader->Read(view);
    answer(absl::OkStatus());
  };
  context_.gate->Read(id().value(), reader->RemainingNeeds(), serve, answer);
}

void Session::ParseRequests(size_t& bytes_max) {
  if (MayTakeHeld()) Add(std::exchange(held_, {}));
  while (parsing_ && HasRoom()) {
    parser_.set_is_stranger(is_stranger());
    absl::StatusOr<std::optional<RequestParser::Arguments>> arguments =
        parser_.Next();
    if (absl::IsOutOfRange(arguments.status())) {
      ++commands_;
      pipeline_.Add(connection_.Refuse(
                        absl::StrCat("ERR ", arguments.status().message())),
                    0);
    } else if (!arguments.ok()) {
      ++protocol_errors_;
      EndWith(arguments.status().message());
    } else if (arguments->has_value()) {
      Add(**std::move(arguments));
    } else if (backlog_.empty()) {
      parser_is_hungry_ = true;
      parsing_ = !input_ended();
      return;
    } else {
      if (bytes_max == 0) return;
      const std::string piece = backlog_.Take();
      bytes_max -= std::min(bytes_max, piece.size());
      parser_.Append(piece);
    }
  }
}

bool Session::MayTakeHeld() const {
  return !held_.empty() && loop_->now() >= held_timer_.deadline &&
         (verified_ == nullptr || verified_->has_value()) &&
         (pipeline_.empty() || !ChangesUser(held_));
}

void Session::Add(RequestParser::Arguments arguments) {
  if (!pipeline_.empty() && ChangesUser(arguments)) {
    held_ = std::move(arguments);
    return;
  }
  const Time from = connection_.UnderstandableFrom(arguments);
  if (from > loop_->now()) {
    held_ = std::move(arguments);
    held_timer_ = loop_->AddTimer(from, [this] { PumpLater(); });
    return;
  }
  if (verified_ == nullptr && HoldToVerify(arguments)) return;
  const auto verified = std::exchange(verified_, nullptr);
  if (verified != nullptr) connection_.NoteVerified(std::move(**verified));
  ++commands_;
  size_t bytes = BytesOf(arguments);
  RequestNote note(arguments);
  const size_t queued = connection_.queued_bytes();
  TaskPtr task =
      connection_.Understand(std::move(arguments), memory_->MayQueue());
  if (verified != nullptr) connection_.NoteVerified(std::string());
  // EXEC takes what was queued with it.
  if (connection_.queued_bytes() < queued) bytes += queued;
  task->note() = std::move(note);
  parsing_ = !task->closes();
  pipeline_.Add(std::move(task), bytes);
}

bool Session::HoldToVerify(RequestParser::Arguments& arguments) {
  UserSource* const source = context_.user_source;
  if (source == nullptr) return false;
  const std::optional<Credentials> as = CredentialsOf(arguments);
  const UserCheck check = connection_.UserCheckBefore(arguments);
  if (as.has_value() ? !source->NeedsVerifying(as->user, as->password)
                     : !(check != UserCheck::kNone &&
                         source->MustConfirm(connection_.user())))
    return false;
  verified_ = std::make_shared<std::optional<absl::StatusOr<std::string>>>();
  const auto resume = [this, weak = std::weak_ptr(verified_)](
                          absl::StatusOr<std::string> hash) {
    const auto result = weak.lock();
    if (result == nullptr) return;  // The session has ended.
    result->emplace(std::move(hash));
    PumpLater();
  };
  if (as.has_value()) {
    source->Verify(std::string(as->user), std::string(as->password), resume);
  } else {
    const bool changes = check == UserCheck::kRequired;
    source->CatchUp(/*timeout=*/0, [=](const absl::Status& wait) {
      const absl::Status refusal = source->RefusalOfChange(wait);
      if (changes && !refusal.ok()) return resume(refusal);
      resume(std::string());
    });
  }
  held_ = std::move(arguments);
  return true;
}

bool Session::RenewUser(bool was_open) {
  const User* const before = connection_.user();
  broken_ |= !connection_.RenewUser();
  const User* const after = connection_.user();
  has_kept_rights_ = after == nullptr ? !connection_.is_stranger() ||
                                            (!was_open && before == nullptr)
                                      : KeepsRights(*before, *after);
  // These were checked against the old rights. The backend checks a write again.
  broken_ |= !has_kept_rights_ && !pipeline_.AwaitsOnlyOneWrite();
  return !broken_;
}

void Session::EndWith(absl::string_view error) {
  pipeline_.Add(MakeError(absl::StrCat("ERR ", error)), 0);
  parsing_ = false;
  discarding_ = true;
  memory_->discarded.Add(std::exchange(backlog_, Backlog()));
  held_.clear();
  parser_ = RequestParser();
}

void Session::TakeAnswers() {
  const bool was_empty = output_.empty();
  const Pipeline::Tail tail = pipeline_.HasRefusal() || awaits_tail_
                                  ? AwaitTail()
                                  : Pipeline::Tail::kComplete;
  pipeline_.TakeAnswers(output_, tail);
  // The client has seen the refusals, and has paused since.
  if (std::exchange(awaits_tail_, tail != Pipeline::Tail::kComplete) &&
      !awaits_tail_ && output_.empty())
    refusals_end_ = bytes_out_;
  if (was_empty && !output_.empty()) stalled_since_ = loop_->now();
}

Pipeline::Tail Session::AwaitTail() {
  refusals_end_.reset();
  const Time now = loop_->now();
  if (fenced_since_ == kNever) {
    fenced_since_ = now;
    // A sender with a full congestion window pauses for a round trip.
    pipeline_pause_ =
        std::min(kPipelinePause + 2 * RoundTripTime(stream_->socket().get()),
                 kRefusalDelayMax);
  }
  // No later request can escape the fence.
  if (!parsing_ || input_ended()) return Pipeline::Tail::kComplete;
  const Time paused_at = last_input_at_ + pipeline_pause_;
  const bool has_paused = now >= paused_at && !HasUnreadInput();
  if (has_paused && HasParsedAllInput()) return Pipeline::Tail::kComplete;
  if (now >= fenced_since_ + kFenceTimeMax) {
    EndWith(
        "this connection has not paused since a command was refused, so it may "
        "apply no more writes; reconnect");
    return Pipeline::Tail::kUnknown;
  }
  const bool is_overdue = now >= fenced_since_ + kRefusalDelayMax;
  const Time limit =
      fenced_since_ + (is_overdue ? kFenceTimeMax : kRefusalDelayMax);
  loop_->Cancel(refusal_timer_);
  refusal_timer_ =
      loop_->AddTimer(now < paused_at ? std::min(paused_at, limit) : limit,
                      [this] { PumpLater(); });
  // Without room, the rest is parsed only after this reply.
  return is_overdue || (has_paused && !HasRoom()) ? Pipeline::Tail::kUnknown
                                                  : Pipeline::Tail::kArriving;
}

bool Session::HasParsedAllInput() const {
  return backlog_.empty() && held_.empty() && parser_.is_between_requests();
}

bool Session::HasUnreadInput() const {
  return PeekInput(stream_->socket().get()) == PendingInput::kBytes;
}

void Session::MaybeLiftFence() {
  if (!refusals_end_.has_value() || awaits_tail_ || pipeline_.HasRefusal() ||
      !HasParsedAllInput() || !output_.empty() ||
      UnacknowledgedBytes(stream_->socket()) > bytes_out_ - *refusals_end_)
    return;
  pipeline_.LiftFence();
  refusals_end_.reset();
  fenced_since_ = kNever;
}

void Session::Flush() {
  // Afterwards, unread input could already be the client's reaction.
  if (pipeline_.is_fenced() && !pipeline_.HasRefusal() &&
      !refusals_end_.has_value() && !HasUnreadInput())
    refusals_end_ = bytes_out_ + output_.size();
  size_t total = 0;
  while (!output_.empty() && !socket_is_full_ && !broken_) {
    const absl::string_view bytes =
        output_.bytes().substr(0, kWriteBytesPerTurn - total);
    const absl::StatusOr<Transfer> written = stream_->Write(bytes);
    if (!written.ok()) {
      broken_ = true;
      return;
    }
    output_.Consume(written->bytes);
    total += written->bytes;
    bytes_out_ += written->bytes;
    if (written->bytes > 0) stalled_since_ = loop_->now();
    // Full, or had its share: the rest follows in the next turn.
    socket_is_full_ =
        written->bytes < bytes.size() || total == kWriteBytesPerTurn;
  }
  if (output_.empty()) {
    socket_is_full_ = false;
    stalled_since_ = kNever;
    if (discarding_ && pipeline_.empty()) Linger();
  }
  if (CanGoOn()) PumpLater();
  Update();
}

void Session::FlushRefusals() {
  if (!pipeline_.HasRefusal()) return;
  parsing_ = false;
  TakeAnswers();
  Flush();
}

void Session::Linger() {
  if (linger_timer_ != TimerId()) return;
  // An error means that the client has gone: reading will tell.
  shutdown(stream_->socket().get(), SHUT_WR);
  linger_timer_ = loop_->AddTimer(loop_->now() + kLingerMax, [this] {
    broken_ = true;
    owner_->OnActivity(this);
  });
}

bool Session::IsStalled(Duration timeout) const {
  return stalled_since_ <= loop_->now() - timeout &&
         SendIdleTime(stream_->socket().get()) >= timeout;
}

bool Session::GiveUpWhenStuck(Time since) {
  // Others may have left memory to it.
  Update();
  if (CanGoOn()) PumpLater();
  // What strangers hold is no matter of memory; they are ended otherwise.
  if (!parsing_ || input_ended() || is_stranger() || MayRead() ||
      !IsStalled(loop_->now() - since)) {
    return false;
  }
  const bool alone = counted_bytes_ >= memory_->session_bytes_max;
  EndWith(absl::StrCat(
      "the pipeline was aborted here, and later commands were not executed: ",
      alone ? "it" : "the pipelines of all clients", " used ",
      alone ? memory_->session_bytes_max : memory_->all_bytes_max,
      " bytes, and no reply was read; read replies while you send, or send "
      "less at once"));
  TakeAnswers();
  Update();
  return true;
}

bool Session::CanGoOn() const {
  if (context_.gate->IsFetching(id().value())) return false;
  if (!requests_.empty() || pipeline_.CanStart(output_.size()) || MayTakeHeld())
    return true;
  return parsing_ && HasRoom() &&
         (!parser_is_hungry_ || !backlog_.empty() || input_ended());
}

bool Session::HasRoom() const {
  if (!held_.empty()) return false;
  if (is_stranger()) {
    return pipeline_.HasRoom() &&
           pipeline_.bytes() + output_.size() < kStrangerReadBytes;
  }
  return pipeline_.HasRoom() &&
         output_.size() < (HasMemory() ? kOutputBytesMax : kAnswersBytesMax);
}

bool Session::HasMemory() const {
  return !is_stranger() && counted_bytes_ < memory_->session_bytes_max &&
         memory_->all_bytes < memory_->all_bytes_max;
}

bool Session::MayRead() const {
  if (input_ended() || !parsing_) return discarding_ && !input_ended();
  if (is_stranger()) return parser_is_hungry_ && HasRoom();
  // What comes is used at once, or there is memory to keep it.
  return (backlog_.empty() && HasRoom()) || HasMemory();
}

void Session::Update() {
  constexpr size_t kSmallRequestBytes = 64 * 1024;
  if (parser_.argument_bytes() + parser_.buffered_bytes() >
          kSmallRequestBytes &&
      memory_->partial_bytes - counted_partial_ > memory_->all_bytes_max) {
    parser_.Refuse(
        "other clients are sending too many large requests, so this one was "
        "not applied; retry, or split it");
  }
  memory_->partial_bytes -= counted_partial_;
  counted_partial_ = static_cast<uint32_t>(parser_.argument_bytes());
  memory_->partial_bytes += counted_partial_;
  const size_t queued = connection_.queued_bytes();
  memory_->queued_bytes += queued - counted_queued_;
  counted_queued_ = queued;
  const size_t requests = backlog_.bytes() + parser_.buffered_bytes();
  const size_t answers = pipeline_.bytes() + output_.size();
  connection_.SetHeld(requests, answers);
  const size_t buffered = requests + answers;
  memory_->all_bytes += buffered + queued - counted_bytes_;
  counted_bytes_ = buffered + queued;
  if (buffered == 0) GiveBackMemory();
  loop_->Modify(
      stream_->socket().get(),
      {.read = MayRead(), .write = socket_is_full_ || stream_->wants_write()});
}

void Session::GiveBackMemory() {
  parser_.GiveBack(kIdleBytesMax);
  output_.GiveBack(kIdleBytesMax);
  if (requests_.empty() &&
      requests_.capacity() * sizeof(requests_[0]) > kIdleBytesMax) {
    requests_ = std::vector<Pipeline::BackendRequest>();
  }
}

// In the next turn, so that a long command leaves room for other clients.
void Session::PumpLater() {
  if (pump_timer_ != TimerId()) return;
  pump_timer_ = loop_->AddTimer(Time(0), [this] {
    pump_timer_ = TimerId();
    Pump();
    Update();
    owner_->OnActivity(this);
  });
}

}  // namespace distdb
