#include "core/recording/recording_reader.h"

#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "core/base/fields.h"
#include "core/base/little_endian.h"
#include "core/log/crc32c.h"
#include "core/log/log_format.h"
#include "core/protocol/value_fields.h"
#include "core/store/entries_codec.h"
#include "core/store/store.h"

namespace distdb {

RecordingReader::RecordingReader(absl::string_view bytes)
    : bytes_(bytes),
      crc_(Crc32c(RecordingPreamble())),
      chain_(crc_),
      next_(kRecordingPreambleBytes),
      body_(absl::string_view()),
      body_begin_(kRecordingPreambleBytes) {}

absl::StatusOr<RecordingReader> RecordingReader::Open(absl::string_view bytes) {
  ByteReader preamble(bytes);
  if (preamble.ReadBytes(kRecordingMagic.size()) != kRecordingMagic) {
    return absl::InvalidArgumentError(absl::StrCat(
        "not a recording: it does not begin with \"", kRecordingMagic,
        "\"; pass a file that `distdb serve --record` wrote"));
  }
  const uint32_t format = preamble.ReadU32();
  if (preamble.ok() && format != kRecordingFormat) {
    return absl::InvalidArgumentError(absl::StrCat(
        "unsupported recording format ", format, ": this release reads format ",
        kRecordingFormat, "; use the release that made the recording"));
  }
  RecordingReader reader(bytes);
  if (!preamble.ok()) return reader.Damaged(0, "the file is truncated");
  const absl::StatusOr<std::optional<RecordingEntry>> entry =
      reader.NextEntry();
  if (!entry.ok()) return entry.status();
  if (*entry != RecordingEntry::kInfo) {
    return reader.Damaged(kRecordingPreambleBytes,
                          "the entry that identifies the node is missing");
  }
  reader.body_(reader.info_);
  if (!reader.body_.ok()) {
    return reader.Damaged(reader.offset(), "truncated configuration");
  }
  return reader;
}

absl::Status RecordingReader::Damaged(uint64_t at,
                                      absl::string_view what) const {
  return absl::DataLossError(
      absl::StrCat("corrupted at byte ", at, " of ", bytes_.size(), ": ", what,
                   "; use another file of this recording"));
}

absl::StatusOr<bool> RecordingReader::NextFrame() {
  const absl::string_view rest = bytes_.substr(next_);
  if (rest.empty()) return false;
  const std::optional<FrameHeader> header =
      DecodeFrameHeader(crc_, next_, rest);
  const bool is_zeros = rest.find_first_not_of('\0') == absl::string_view::npos;
  const bool is_cut =
      rest.size() < kLogFrameHeaderBytes ||
      (header.has_value() && rest.size() - kLogFrameHeaderBytes < header->size);
  if (is_zeros || is_cut) {
    torn_bytes_ = rest.size();
    next_ = bytes_.size();
    return false;
  }
  if (!header.has_value() || header->previous != chain_) {
    return Damaged(next_, "invalid frame header");
  }
  const absl::string_view body =
      rest.substr(kLogFrameHeaderBytes, header->size);
  if (Crc32c(body) != header->crc) {
    return Damaged(next_, "frame checksum mismatch");
  }
  chain_ = header->seal;
  // A Byzantine peer's message may name any origin, and is recorded before the replica refuses it.
  constexpr int kUnlimitedNodes = -1;
  body_ = FieldReader(body, kUnlimitedNodes);
  body_begin_ = next_ + kLogFrameHeaderBytes;
  next_ = body_begin_ + header->size;
  return true;
}

absl::StatusOr<std::optional<RecordingEntry>> RecordingReader::NextEntry() {
  while (body_.remaining() == 0) {
    const absl::StatusOr<bool> has_more = NextFrame();
    if (!has_more.ok()) return has_more.status();
    if (!*has_more) return std::optional<RecordingEntry>();
  }
  RecordingEntry kind{};
  body_(kind);
  return kind;
}

absl::StatusOr<std::unique_ptr<Replica>> RecordingReader::Start(
    const Digester* digester) {
  Store store;
  std::string state;
  while (true) {
    const uint64_t at = offset();
    const absl::StatusOr<std::optional<RecordingEntry>> kind = NextEntry();
    if (!kind.ok()) return kind.status();
    if (!kind->has_value()) {
      return Damaged(bytes_.size(),
                     "the file ends before its initial state is complete");
    }
    if (*kind == RecordingEntry::kStart) {
      body_(events_before_);
      break;
    }
    absl::Status status;
    if (*kind == RecordingEntry::kEntries) {
      Payload run;
      body_(run);
      status = DecodeEntries(run.bytes(), store, run.values());
    } else if (*kind == RecordingEntry::kState) {
      absl::StrAppend(&state, body_.GetBytes());
    } else if (*kind == RecordingEntry::kClear) {
      store = Store();
    } else if (*kind == RecordingEntry::kGone) {
      store.Remove(body_.GetBytes(), {});
    } else {
      return Damaged(at, "unexpected entry in the initial state");
    }
    if (!status.ok()) return Damaged(at, status.message());
    if (!body_.ok()) return Damaged(at, "truncated entry");
  }
  Config config = info_.config;
  config.digester = digester;
  config.signer = signer_.get();
  absl::StatusOr<std::unique_ptr<Replica>> replica =
      Replica::Resume(config, std::move(store), state);
  if (replica.ok()) return replica;
  return absl::Status(
      replica.status().code(),
      absl::StrCat("before byte ", offset(), ": ", replica.status().message(),
                   "; use the release that made the recording"));
}

absl::StatusOr<std::optional<RecordedEvent>> RecordingReader::Next() {
  const uint64_t at = offset();
  absl::StatusOr<std::optional<RecordingEntry>> kind = NextEntry();
  signer_->SetAnswers("");
  if (kind.ok() && *kind == RecordingEntry::kSigned) {
    signer_->SetAnswers(body_.GetBytes());
    if (!body_.ok()) return Damaged(at, "truncated entry");
    kind = NextEntry();
  }
  if (!kind.ok()) return kind.status();
  if (!kind->has_value()) return std::optional<RecordedEvent>();
  if (*kind != RecordingEntry::kEvent) return Damaged(at, "expected an event");
  RecordedEvent recorded;
  body_(recorded.event, recorded.hash);
  if (!body_.ok()) return Damaged(at, "truncated event");
  absl::Status status = CheckEvent(recorded.event);
  if (!status.ok()) return Damaged(at, status.message());
  return recorded;
}

absl::Status RecordingReader::CheckEvent(const Event& event) {
  NodeId other;
  if (const Tick* tick = std::get_if<Tick>(&event)) {
    if (tick->now < now_) {
      return absl::DataLossError("an event's time goes backwards");
    }
    now_ = tick->now;
    return absl::OkStatus();
  }
  if (const Receive* receive = std::get_if<Receive>(&event)) {
    other = receive->from;
  } else if (const PeerUp* up = std::get_if<PeerUp>(&event)) {
    other = up->peer;
  } else if (const PeerDown* down = std::get_if<PeerDown>(&event)) {
    other = down->peer;
  } else if (const RoundTrip* trip = std::get_if<RoundTrip>(&event)) {
    other = trip->peer;
  } else if (const Transit* transit = std::get_if<Transit>(&event)) {
    other = transit->peer;
  } else if (const PeerClock* clock = std::get_if<PeerClock>(&event)) {
    other = clock->peer;
  } else {
    return absl::OkStatus();
  }
  if (other == info_.config.self ||
      other.value() >= static_cast<uint32_t>(info_.config.nodes)) {
    return absl::DataLossError("an event names a peer that is not a member");
  }
  return absl::OkStatus();
}

}  // namespace distdb
