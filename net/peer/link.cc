#include "net/peer/link.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/base/types.h"
#include "net/codec/frame.h"
#include "net/codec/frame_reader.h"
#include "net/event_loop.h"
#include "net/peer/handshake_check.h"
#include "net/socket.h"
#include "net/stream.h"

namespace distdb {
namespace {

// A stranger may make us hold this much.
constexpr size_t kHandshakeBytesMax = 1024;
// The most that a relayed frame adds to its messages: tags, sizes and four numbers.
constexpr size_t kRelayOverheadMax = 64;
// What one link may read or write in one turn, so that others have theirs.
constexpr size_t kReadBytesPerTurn = 256 * 1024;
constexpr size_t kWriteBytesPerTurn = 256 * 1024;
// A few bytes may cost a signature check, so the time for its frames is limited too.
constexpr Duration kHandlingPerTurn = 10 * kMillisecond;
constexpr size_t kReadBytes = 64 * 1024;
// So little input means an empty socket, which saves a system call. A short read alone does not:
// TLS returns one record at a time.
constexpr size_t kDrainedBelowBytes = 8 * 1024;
constexpr size_t kUnusedBytesMax = 64;
constexpr size_t kFillBytes = 64 * 1024;
// So long payloads may be on their way without a word.
constexpr Duration kMoment = 20 * kMillisecond;
// Payloads that wait for others to arrive are looked after so often.
constexpr Duration kWriteInterval = kMillisecond;

bool FitsFrame(const AddressRecords& records) {
  const auto fits = [](const std::string& record) {
    return !record.empty() && record.size() <= kAddressRecordBytesMax;
  };
  return !records.records.empty() &&
         records.records.size() <= kAddressRecordsMax &&
         std::all_of(records.records.begin(), records.records.end(), fits);
}

Link::Failure Malformed(absl::string_view what) {
  return {LinkProblem::kMalformed, std::string(what)};
}

Link::Failure Closed(absl::string_view what) {
  return {LinkProblem::kClosed, std::string(what)};
}

// What an error of a Stream means (net/stream.h).
Link::Failure FailureOf(const absl::Status& status) {
  const std::string what(status.message());
  switch (status.code()) {
    case absl::StatusCode::kUnauthenticated:
      return {LinkProblem::kWrongKey, what};
    case absl::StatusCode::kPermissionDenied:
      return {LinkProblem::kRefused, what};
    case absl::StatusCode::kNotFound:
      return {LinkProblem::kHasGone, what};
    case absl::StatusCode::kInvalidArgument:
      return {LinkProblem::kMalformed, what};
    default:
      return {LinkProblem::kClosed, what};
  }
}

}  // namespace

Link::Link(std::unique_ptr<Stream> stream, bool connecting,
           const Handshake& ours, const LinkOptions& options, EventLoop* loop,
           Owner* owner)
    : stream_(std::move(stream)),
      ours_(ours),
      options_(options),
      loop_(loop),
      owner_(owner),
      state_(connecting ? State::kConnecting : State::kSecuring),
      reader_(kHandshakeBytesMax) {}

Link::~Link() {
  if (!started_) return;
  loop_->Cancel(timer_);
  loop_->Cancel(read_again_);
  loop_->Cancel(look_);
  loop_->Remove(stream_->socket().get());
}

absl::Status Link::Start() {
  // Connected or not, it begins once the socket takes bytes.
  const absl::Status added =
      loop_->Add(stream_->socket().get(),
                 {.read = state_ != State::kConnecting, .write = true}, this);
  if (!added.ok()) return added;
  started_ = true;
  SetTimer(EventLoop::ReadClock() + options_.handshake_timeout);
  return absl::OkStatus();
}

void Link::CountInto(PeerStats* stats) {
  stats->bytes_in += own_stats_.bytes_in;
  stats->bytes_out += own_stats_.bytes_out;
  stats->last_heard = std::max(stats->last_heard, own_stats_.last_heard);
  stats_ = stats;
}

uint64_t Link::ArrivedBytes() const {
  const uint64_t written = outbox_.written();
  // With TLS some more bytes are on their way than are written here.
  return written -
         std::min<uint64_t>(UnacknowledgedBytes(stream_->socket()), written);
}

bool Link::IsInTransit(const Message& message) {
  if (!flow::IsBulk(message) || !in_transit_.Contains(message)) return false;
  // It may have arrived since the last look, and its receiver may have dropped it.
  in_transit_.KeepLast(outbox_.BulkBytesAfter(ArrivedBytes()));
  return in_transit_.Contains(message);
}

bool Link::Queue(const Message& message, absl::string_view head) {
  DISTDB_CHECK(is_up(), "messages are sent on a link that is up");
  const bool is_bulk = flow::IsBulk(message);
  const Payload payload =
      CarriesPayload(message.kind) ? message.payload : Payload();
  const size_t bytes = head.size() + payload.size();
  if (!HasRoom(bytes, is_bulk)) return false;
  outbox_.Add(head, payload, is_bulk);
  if (is_bulk) in_transit_.Add(message, bytes);
  return true;
}

void Link::QueueRecords(const AddressRecords& records) {
  DISTDB_CHECK(state_ >= State::kIntroducing, "hands are shaken first");
  if (FitsFrame(records) && HasRoom(1, /*is_bulk=*/false)) {
    outbox_.Add(records);
  }
}

void Link::QueueNeighbours(const Neighbours& neighbours) {
  if (HasRoom(1, /*is_bulk=*/false)) outbox_.Add(neighbours);
}

void Link::QueueRelayed(const Relayed& relayed) {
  const size_t bytes = relayed.messages.size();
  if (bytes + kRelayOverheadMax > options_.frame_bytes_max ||
      !HasRoom(bytes, relayed.has_payload)) {
    return;
  }
  relayed.has_payload ? outbox_.AddLarge(relayed) : outbox_.Add(relayed);
}

void Link::Flush() {
  if (socket_is_full_ || state_ < State::kShakingHands || !write_error_.ok()) {
    return;
  }
  // The other side hears of payloads before they fill the line. Or it would ask
  // others for them.
  if (outbox_.waiting_bytes() > pace_.bytes_max()) TellOfPayloads(true);
  write_error_ = WriteQueued();
  if (write_error_.ok()) {
    UpdateInterest();
  } else {
    // The owner is told from within the loop.
    SetTimer(Time(0));
  }
}

void Link::OnReady(Interest ready) {
  const std::optional<Failure> failure = HandleReady(ready);
  if (failure.has_value()) {
    owner_->OnBroken(this, *failure);
  } else {
    UpdateInterest();
  }
}

std::optional<Link::Failure> Link::HandleReady(Interest ready) {
  if (state_ == State::kConnecting) {
    const absl::Status connected = ConnectResult(stream_->socket());
    if (!connected.ok()) {
      return Failure{LinkProblem::kUnreachable,
                     std::string(connected.message())};
    }
    state_ = State::kSecuring;
  }
  if (state_ == State::kSecuring) {
    std::optional<Failure> failure = Secure();
    if (failure.has_value() || state_ == State::kSecuring) return failure;
    // What came with the last of it lies in the stream.
    ready.read = true;
  }
  if (ready.write && socket_is_full_) {
    const absl::Status written = WriteQueued();
    if (!written.ok()) return FailureOf(written);
  }
  const bool read = ready.read || stream_->wants_write();
  return read ? ReadFrames() : std::nullopt;
}

std::optional<Link::Failure> Link::Secure() {
  const absl::StatusOr<bool> established = stream_->Establish();
  if (!established.ok()) return FailureOf(established.status());
  if (!*established) return std::nullopt;
  state_ = State::kShakingHands;
  owner_->OnSecured(this, ours_);
  outbox_.Add(ours_);
  // Before theirs is read: where it is refused, they are to know why.
  const absl::Status written = WriteQueued();
  if (!written.ok()) return FailureOf(written);
  return std::nullopt;
}

std::optional<Link::Failure> Link::ReadFrames() {
  loop_->Cancel(read_again_);
  if (HasUnhandled()) last_heard_ = loop_->now();
  const Time until = EventLoop::ReadClock() + kHandlingPerTurn;
  std::optional<Failure> failure = DrainReader(until);
  char buffer[kReadBytes];
  for (size_t total = 0;
       !failure.has_value() && !HasUnhandled() && total < kReadBytesPerTurn;) {
    const absl::StatusOr<Transfer> read = stream_->Read(buffer, kReadBytes);
    // No membership change explains its epoch, or it would have sent the records.
    if (other_epoch_ > ours_.epoch && (!read.ok() || read->closed)) {
      return Failure{
          LinkProblem::kRefused,
          std::string(EpochMismatch(*other_epoch_, ours_.epoch).message())};
    }
    if (!read.ok()) return FailureOf(read.status());
    if (read->closed) return Closed("connection closed by the peer");
    if (read->bytes == 0) return std::nullopt;
    total += read->bytes;
    stats_->bytes_in += read->bytes;
    last_heard_ = loop_->now();
    stats_->last_heard = last_heard_;
    reader_.Append(absl::string_view(buffer, read->bytes));
    failure = DrainReader(until);
    if (total < kDrainedBelowBytes && !stream_->has_buffered()) break;
  }
  if (!failure.has_value() && (HasUnhandled() || stream_->has_buffered())) {
    // A timer that is due already would fire in this turn.
    read_again_ =
        loop_->AddTimer(loop_->now() + 1, [this] { OnReady({.read = true}); });
  }
  return failure;
}

std::optional<Link::Failure> Link::DrainReader(Time until) {
  while (true) {
    has_unread_frames_ = false;
    while (HasUnhandled()) {
      if (EventLoop::ReadClock() >= until) return std::nullopt;
      owner_->OnMessage(this, std::move(batch_[handled_++]));
    }
    batch_ = std::vector<Message>();
    handled_ = 0;
    const absl::StatusOr<std::optional<absl::string_view>> bytes =
        reader_.Next();
    if (!bytes.ok()) return Malformed(bytes.status().message());
    if (!bytes->has_value()) {
      if (reader_.buffered_bytes() == 0) {
        frame_began_ = kNever;
      } else if (frame_began_ == kNever) {
        frame_began_ = loop_->now();
      }
      return std::nullopt;
    }
    frame_began_ = kNever;
    std::optional<Failure> failure = HandleBytes(**bytes);
    if (failure.has_value()) return failure;
    has_unread_frames_ = !HasUnhandled() && reader_.buffered_bytes() > 0 &&
                         EventLoop::ReadClock() >= until;
    if (has_unread_frames_) return std::nullopt;
  }
}

std::optional<Link::Failure> Link::HandleBytes(absl::string_view bytes) {
  if (const std::optional<PartView> part = ViewPart(bytes); part && is_up())
    return HandlePart(*part);
  absl::StatusOr<Frame> frame = DecodeFrame(bytes);
  if (!frame.ok()) return Malformed(frame.status().message());
  return HandleFrame(*std::move(frame));
}

std::optional<Link::Failure> Link::HandleFrame(Frame frame) {
  const auto* handshake = std::get_if<Handshake>(&frame);
  if (state_ == State::kShakingHands) {
    if (handshake != nullptr) return HandleHandshake(*handshake);
    return Malformed("the first frame is not a handshake");
  }
  if (handshake != nullptr) return Malformed("unexpected second handshake");

  if (auto* records = std::get_if<AddressRecords>(&frame)) {
    if (owner_->OnRecords(this, std::move(*records))) return std::nullopt;
    return Closed(spans_epochs() ? "the peer is in another epoch"
                                 : "the address exchange is complete");
  }
  if (state_ == State::kIntroducing) {
    return Malformed("expected address records in an address exchange");
  }
  if (auto* batch = std::get_if<MessageBatch>(&frame)) {
    stats_->messages_in += batch->messages.size();
    batch_ = std::move(batch->messages);
  } else if (auto* ping = std::get_if<Ping>(&frame)) {
    stats_->vitals = std::move(ping->vitals);
    owner_->OnVitals(this);
    // A peer that asks and does not read the answers goes without.
    if (HasRoom(1, /*is_bulk=*/false)) outbox_.Add(Pong{ping->nonce});
  } else if (const auto* pong = std::get_if<Pong>(&frame)) {
    if (pong->nonce == ping_nonce_ && ping_sent_ != kNever) {
      stats_->round_trip = EventLoop::ReadClock() - ping_sent_;
      stats_->last_answered = ping_sent_;
      ping_sent_ = kNever;
      pace_.HearRoundTrip(stats_->round_trip);
      owner_->OnRoundTrip(this, stats_->round_trip);
    }
  } else if (const auto* part = std::get_if<Part>(&frame)) {
    return HandlePart({part->bytes, part->last});
  } else if (const auto* neighbours = std::get_if<Neighbours>(&frame)) {
    owner_->OnNeighbours(this, *neighbours);
  } else if (auto* relayed = std::get_if<Relayed>(&frame)) {
    owner_->OnRelayed(this, std::move(*relayed));
  } else if (const auto* under_way = std::get_if<UnderWay>(&frame)) {
    if (std::exchange(transit_.here, under_way->payloads) !=
        under_way->payloads)
      owner_->OnTransit(this, transit_);
  }
  return std::nullopt;
}

std::optional<Link::Failure> Link::HandlePart(PartView part) {
  if (parts_.size() + part.bytes.size() > options_.frame_bytes_max) {
    return Malformed("a fragmented frame exceeds the size limit");
  }
  if (parts_.empty())
    parts_.reserve(
        std::min(AnnouncedBytes(part.bytes), options_.frame_bytes_max));
  parts_.append(part.bytes.data(), part.bytes.size());
  if (!part.last) return std::nullopt;
  // A payload keeps these bytes, and must not keep more because its sender has announced more.
  if (parts_.capacity() - parts_.size() > kUnusedBytesMax)
    parts_.shrink_to_fit();
  absl::StatusOr<Frame> whole = TakeFrame(std::exchange(parts_, {}));
  if (!whole.ok()) return Malformed(whole.status().message());
  if (!std::holds_alternative<MessageBatch>(*whole) &&
      !std::holds_alternative<Relayed>(*whole)) {
    return Malformed("a fragmented frame does not contain messages");
  }
  return HandleFrame(*std::move(whole));
}

std::optional<Link::Failure> Link::HandleHandshake(const Handshake& theirs) {
  if (theirs.epoch != ours_.epoch) other_epoch_ = theirs.epoch;
  const bool introduces =
      ours_.introduction || theirs.introduction || spans_epochs();
  // Set before the owner is told, as it may send at once.
  state_ = introduces ? State::kIntroducing : State::kUp;
  const absl::Status agreed = owner_->OnHandshake(this, theirs);
  if (!agreed.ok()) {
    const LinkProblem problem =
        absl::IsAlreadyExists(agreed) ? LinkProblem::kSecondProcess
        : absl::IsUnavailable(agreed) ? LinkProblem::kClosed
                                      : LinkProblem::kRefused;
    return Failure{problem, std::string(agreed.message())};
  }
  if (introduces) {
    reader_.set_frame_bytes_max(kRecordsFrameBytesMax);
    return std::nullopt;
  }
  reader_.set_frame_bytes_max(options_.frame_bytes_max);
  // How far away the other side is, is worth knowing from the start.
  AskForLife();
  return std::nullopt;
}

std::optional<Link::Failure> Link::HandleTimer() {
  if (!write_error_.ok()) return FailureOf(write_error_);
  const auto timed_out = [](absl::string_view what) {
    return Failure{LinkProblem::kTimedOut, std::string(what)};
  };
  if (state_ == State::kConnecting) return timed_out("connection timed out");
  if (state_ == State::kIntroducing)
    return timed_out("timed out waiting for address records");
  if (state_ != State::kUp) return timed_out("handshake timed out");
  const Time now = loop_->now();
  if (now - last_heard_ >= options_.idle_timeout) {
    return timed_out("idle timeout: nothing received from the peer");
  }
  if (frame_began_ != kNever && now - frame_began_ >= options_.frame_timeout) {
    return timed_out("timed out waiting for the rest of a frame");
  }
  if (HasRoom(1, /*is_bulk=*/false)) {
    // An unanswered ping is repeated, so that a peer which was stopped reads the time before any
    // later message. Where its queue was full, it has left the answer out.
    if (ping_sent_ == kNever || now - ping_sent_ >= options_.frame_timeout) {
      ping_sent_ = EventLoop::ReadClock();
      ++ping_nonce_;
    }
    outbox_.Add(Ping{ping_nonce_, owner_->OwnVitals()});
  }
  SetTimer(now + options_.ping_interval);
  return std::nullopt;
}

void Link::LookAfter(Duration wait) {
  const Time at = loop_->now() + wait;
  if (look_at_ <= at) return;
  loop_->Cancel(look_);
  look_at_ = at;
  look_ = loop_->AddTimer(at, [this] { Look(); });
}

void Link::Look() {
  look_at_ = kNever;
  if (!write_error_.ok()) return;  // The owner is about to be told.
  arrived_ = ArrivedBytes();
  in_transit_.KeepLast(outbox_.BulkBytesAfter(arrived_));
  const bool waits = outbox_.waiting_bytes() > 0;
  pace_.Note(loop_->now(), arrived_, waits && always_waited_);
  always_waited_ = waits;
  UpdateMarks();
  const InTransitNews news{
      .there = AreUnderWayFor(kMoment),
      .here = transit_.here,
      .is_backed_up = AreUnderWayFor(kMoment + pace_.round_trip())};
  TellOfPayloads(news.there);
  if (std::exchange(transit_, news) != news) owner_->OnTransit(this, news);
  Flush();
}

void Link::TellOfPayloads(bool are_under_way) {
  if (told_there_ == are_under_way) return;
  told_there_ = are_under_way;
  outbox_.Add(UnderWay{are_under_way});
}

void Link::UpdateMarks() {
  while (!marks_.empty() && marks_.front().end <= arrived_) marks_.pop_front();
  const uint64_t end = outbox_.payload_end();
  const Time now = loop_->now();
  const bool is_new = marks_.empty() ? end > arrived_
                                     : end > marks_.back().end &&
                                           now >= marks_.back().seen + kMoment;
  if (is_new) marks_.push_back({.end = end, .seen = now});
}

bool Link::AreUnderWayFor(Duration time) const {
  return outbox_.waiting_bytes() > 0 ||
         (!marks_.empty() && loop_->now() >= marks_.front().seen + time);
}

absl::Status Link::WriteQueued() {
  size_t total = 0;
  socket_is_full_ = false;
  // The socket is asked only where payloads wait, and might not all fit beside what was written
  // since the last look.
  const size_t waiting = outbox_.waiting_bytes();
  const bool might_not_fit =
      waiting > 0 && outbox_.written() - arrived_ + waiting > pace_.bytes_max();
  size_t unacknowledged =
      might_not_fit ? UnacknowledgedBytes(stream_->socket()) : 0;
  while (!socket_is_full_) {
    const size_t room =
        pace_.bytes_max() - std::min(pace_.bytes_max(), unacknowledged);
    outbox_.Fill(std::min(room, kFillBytes));
    const absl::string_view bytes =
        outbox_.line().substr(0, kWriteBytesPerTurn - total);
    if (bytes.empty()) break;
    const absl::StatusOr<Transfer> written = stream_->Write(bytes);
    if (!written.ok()) return written.status();
    // Full, or had its share: the rest follows in the next turn.
    socket_is_full_ = written->bytes < bytes.size() ||
                      total + written->bytes == kWriteBytesPerTurn;
    outbox_.Consume(written->bytes);
    stats_->bytes_out += written->bytes;
    total += written->bytes;
    unacknowledged += written->bytes;
  }
  const bool waits = outbox_.waiting_bytes() > 0;
  if (outbox_.line().empty() && !(waits && total == kWriteBytesPerTurn)) {
    socket_is_full_ = false;
  }
  if (waits) {
    LookAfter(transit_.there ? kWriteInterval : 0);
  } else if (outbox_.payload_end() > arrived_) {
    LookAfter(kMoment);
  }
  return absl::OkStatus();
}

void Link::UpdateInterest() {
  loop_->Modify(
      stream_->socket().get(),
      {.read = true, .write = socket_is_full_ || stream_->wants_write()});
}

void Link::SetTimer(Time deadline) {
  loop_->Cancel(timer_);
  timer_ = loop_->AddTimer(deadline, [this] {
    const std::optional<Failure> failure = HandleTimer();
    if (failure.has_value()) owner_->OnBroken(this, *failure);
  });
}

}  // namespace distdb
