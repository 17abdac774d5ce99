#include "core/log/log_reader.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/log/crc32c.h"
#include "core/log/index_record.h"
#include "core/log/record_codec.h"

namespace distdb {
namespace {

constexpr uint64_t kFrameHeaderBytes = kLogFrameHeaderBytes;

constexpr char kBodyMismatch[] = "body checksum mismatch";

// A frame that may hold: `problem` says why it does not, null if it does.
struct Frame {
  const char* problem = nullptr;
  FrameHeader header;
  absl::string_view body;
  // Where the next frame can begin at the earliest.
  uint64_t next = 0;
};

// The frame `at` bytes behind `begin`, where `frames` begin.
Frame ReadFrame(uint32_t log_crc, uint32_t chain, uint64_t begin, uint64_t at,
                absl::string_view frames) {
  const absl::string_view bytes = frames.substr(at);
  const std::optional<FrameHeader> header =
      DecodeFrameHeader(log_crc, begin + at, bytes);
  Frame frame;
  if (!header.has_value()) {
    frame.problem = "header checksum mismatch";
    frame.next = at + 1;
    return frame;
  }
  frame.header = *header;
  frame.body = bytes.substr(kLogFrameHeaderBytes, header->size);
  frame.next = at + kLogFrameHeaderBytes + header->size;
  if (header->previous != chain) {
    frame.problem = "its header does not chain to the preceding frame";
  } else if (frame.body.size() < header->size) {
    frame.problem = "truncated body";
  } else if (Crc32c(frame.body) != header->crc) {
    frame.problem = kBodyMismatch;
  }
  return frame;
}

// Where a frame header stands, `at` or later, that was written when the byte at
// `doubtful` had been synced. One pass: what a header says is its body is
// skipped, all else is tried byte by byte.
std::optional<uint64_t> FindProofOfSync(uint32_t log_crc, uint64_t begin,
                                        uint64_t doubtful, uint64_t at,
                                        absl::string_view frames) {
  while (at < frames.size()) {
    const std::optional<FrameHeader> header =
        DecodeFrameHeader(log_crc, begin + at, frames.substr(at));
    if (!header.has_value()) {
      ++at;
    } else if (header->unsynced != FrameHeader::kUnknown &&
               doubtful + header->unsynced < at) {
      return at;
    } else {
      at += kLogFrameHeaderBytes + header->size;
    }
  }
  return std::nullopt;
}

absl::Status Damage(uint64_t file_byte, absl::string_view problem) {
  return absl::DataLossError(
      absl::StrCat("corrupted frame at byte ", file_byte, ": ", problem));
}

// Where the segment cannot be the next one of `log`: why.
const char* FindGap(const SegmentHeader& header, const LogContents& log) {
  const SegmentHeader& before = log.segment;
  if (before.number == 0) return nullptr;
  if (header.identity != before.identity)
    return "it belongs to a different log";
  if (header.number != before.number + 1) return "a segment is missing";
  if (header.begin != log.end || header.previous != log.chain) {
    return "its header does not chain to the preceding frame";
  }
  return nullptr;
}

// Who says that the log had been synced beyond `end`.
std::optional<std::string> FindClaim(const SegmentHeader& header,
                                     const SegmentHeader* next, uint64_t synced,
                                     uint64_t end) {
  if (header.synced > end) return "the segment header";
  if (next != nullptr && next->begin > end) return "the next segment";
  if (next == nullptr && synced > end) return "the sync mark";
  return std::nullopt;
}

// How many bytes are left without the zeros at their end.
size_t SizeWithoutZeros(absl::string_view bytes) {
  // A preallocated segment ends in megabytes of them.
  static constexpr char kZeros[512] = {};
  while (absl::EndsWith(bytes, {kZeros, sizeof(kZeros)}))
    bytes.remove_suffix(sizeof(kZeros));
  const size_t last = bytes.find_last_not_of('\0');
  return last == absl::string_view::npos ? 0 : last + 1;
}

// Whether a frame with a damaged body held only values, which have checksums of their own.
bool HeldOnlyValues(const Frame& frame, const LogIdentity& identity) {
  if (frame.problem != kBodyMismatch) return false;
  const auto begins_like = [&](RecordKind kind, InstanceId instance) {
    std::string start;
    EncodeRecord(
        {.kind = kind, .instance = instance, .payload = Payload(std::string())},
        start);
    return absl::StartsWith(frame.body, start);
  };
  if (!begins_like(RecordKind::kCopies, {}) &&
      !begins_like(RecordKind::kValues,
                   {identity.epoch, identity.node, Seq(0)}))
    return false;
  // The damage may be in the kind of a vote or an entry.
  for (int kind = 0; kind < 256; ++kind) {
    const char first = static_cast<char>(kind);
    if (ExtendCrc32c(Crc32c({&first, 1}), frame.body.substr(1)) ==
        frame.header.crc)
      return false;
  }
  return true;
}

// Appends the record of a frame that holds, unless it is only copies of values.
absl::Status AddRecord(absl::string_view body, uint64_t position,
                       LogContents& log) {
  const Token token(log.records.size() + 1);
  absl::StatusOr<Record> record = DecodeRecord(body, token, log.source);
  if (!record.ok() || record->kind == RecordKind::kCopies)
    return record.status();
  if (record->kind == RecordKind::kIndex) {
    const size_t size = record->payload.size();
    const auto index = IndexPayload::Parse(body.substr(body.size() - size));
    if (!index.has_value())
      return absl::DataLossError("malformed INDEX record");
    for (size_t i = 0; i < index->count(); ++i) {
      const auto after = log.named_by.upper_bound(index->PositionOf(i));
      if (after != log.named_by.begin()) std::prev(after)->second = token;
    }
    record->kind = RecordKind::kSnapshotEntries;
    record->payload = record->payload.Prefix(size - index->trailing_bytes());
    log.indexes.push_back(token);
  }
  log.records.push_back(*std::move(record));
  log.positions.push_back(position);
  log.sizes.push_back(static_cast<uint32_t>(kFrameHeaderBytes + body.size()));
  return absl::OkStatus();
}

}  // namespace

absl::Status ReadSegment(absl::string_view bytes, const SegmentHeader* next,
                         uint64_t synced, LogContents& log) {
  const absl::StatusOr<SegmentHeader> header = DecodeSegmentHeader(bytes);
  if (!header.ok()) return header.status();
  if (const char* gap = FindGap(*header, log)) {
    return absl::DataLossError(
        absl::StrCat("the segment does not continue the previous one: ", gap));
  }
  log.segment = *header;
  log.chain = header->previous;
  absl::string_view frames = bytes.substr(kSegmentHeaderBytes);
  if (next != nullptr && next->begin >= header->begin) {
    frames = frames.substr(0, next->begin - header->begin);
  }
  const size_t used = SizeWithoutZeros(frames);
  const uint32_t log_crc = LogCrc(header->identity);
  const char* problem = "the file ends or contains only zeros from there";
  uint64_t at = 0;
  uint64_t behind = 0;  // Where the next frame can be, behind a problem.
  while (at < frames.size()) {
    const Frame frame =
        ReadFrame(log_crc, log.chain, header->begin, at, frames);
    behind = frame.next;
    if (frame.problem == nullptr) {
      const absl::Status added = AddRecord(frame.body, header->begin + at, log);
      if (!added.ok()) return Damage(kSegmentHeaderBytes + at, added.message());
    } else if (!FindClaim(*header, next, synced, header->begin + at) ||
               !HeldOnlyValues(frame, header->identity)) {
      if (at < used) problem = frame.problem;
      break;
    }
    log.chain = frame.header.seal;
    at = frame.next;
  }
  log.end = header->begin + at;
  log.torn_bytes = used > at ? used - at : 0;
  if (const auto claim = FindClaim(*header, next, synced, log.end)) {
    return Damage(kSegmentHeaderBytes + at,
                  absl::StrCat(problem, ", but ", *claim,
                               " shows that the frame had been synced"));
  }
  // A header may end in zeros.
  const auto proof = FindProofOfSync(
      log_crc, header->begin, at, behind,
      frames.substr(0, used == 0 ? 0 : used + kLogFrameHeaderBytes));
  if (!proof.has_value()) return absl::OkStatus();
  return Damage(kSegmentHeaderBytes + at,
                absl::StrCat(problem, ", but the later frame at byte ",
                             kSegmentHeaderBytes + *proof,
                             " shows that the frame had been synced"));
}

SegmentCheck::SegmentCheck(const SyncedSegment& segment)
    : segment_(segment),
      log_crc_(LogCrc(segment.header.identity)),
      chain_(segment.header.previous) {}

uint64_t SegmentCheck::wanted() const {
  const uint64_t next = offset_ == 0
                            ? kSegmentHeaderBytes
                            : std::max(frame_bytes_, kFrameHeaderBytes);
  return std::min(next, segment_.FileBytes() - offset_);
}

absl::Status SegmentCheck::Take(absl::string_view bytes) {
  const uint64_t left = segment_.FileBytes() - offset_;
  bytes = bytes.substr(0, left);
  if (bytes.size() < wanted()) {
    return Damage(
        offset_,
        "the file is truncated, but had been synced beyond this point");
  }
  const bool is_end = bytes.size() == left;
  if (offset_ == 0) {
    const absl::StatusOr<SegmentHeader> header = DecodeSegmentHeader(bytes);
    if (!header.ok()) return header.status();
    if (*header != segment_.header) {
      return absl::DataLossError(
          "the segment header differs from the one that was written");
    }
    bytes.remove_prefix(kSegmentHeaderBytes);
    offset_ = kSegmentHeaderBytes;
  }
  frame_bytes_ = 0;
  while (!bytes.empty() && !is_done()) {
    const Frame frame = ReadFrame(log_crc_, chain_, position(), 0, bytes);
    const bool is_whole =
        bytes.size() >= kFrameHeaderBytes && frame.next <= bytes.size();
    if (!is_whole && !is_end) {
      frame_bytes_ = frame.next;
      return absl::OkStatus();
    }
    if (frame.problem != nullptr) return Damage(offset_, frame.problem);
    const absl::StatusOr<Record> record = DecodeRecord(frame.body, Token(1));
    if (!record.ok()) return Damage(offset_, record.status().message());
    chain_ = frame.header.seal;
    offset_ += frame.next;
    bytes.remove_prefix(frame.next);
  }
  return absl::OkStatus();
}

absl::StatusOr<Record> DecodeFrame(const LogIdentity& identity,
                                   absl::string_view frame, uint64_t position,
                                   Token token) {
  const std::optional<FrameHeader> header =
      DecodeFrameHeader(LogCrc(identity), position, frame);
  const std::string place = absl::StrCat("the record at position ", position);
  if (!header.has_value()) {
    return absl::DataLossError(
        absl::StrCat(place, " is corrupted: header checksum mismatch"));
  }
  const absl::string_view body = frame.substr(kLogFrameHeaderBytes);
  if (body.size() != header->size || Crc32c(body) != header->crc) {
    return absl::DataLossError(
        absl::StrCat(place, " is corrupted: body checksum mismatch"));
  }
  absl::StatusOr<Record> record = DecodeRecord(body, token);
  if (record.ok()) return record;
  return absl::DataLossError(
      absl::StrCat(place, " is corrupted: ", record.status().message()));
}

}  // namespace distdb
