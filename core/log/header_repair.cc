#include "core/log/header_repair.h"

#include <array>
#include <bit>
#include <cstddef>

#include "absl/status/statusor.h"
#include "core/base/little_endian.h"
#include "core/log/crc32c.h"
#include "core/protocol/record.h"

namespace distdb {
namespace {

// The header of the frame that `bytes` begin with, if its record is intact.
std::optional<FrameHeader> UnsealedFrameAt(const LogIdentity& identity,
                                           absl::string_view bytes) {
  ByteReader reader(bytes);
  const FrameHeader header{reader.ReadU32(), reader.ReadU32(), reader.ReadU32(),
                           reader.ReadU32(), reader.ReadU32()};
  const absl::string_view body = reader.ReadBytes(header.size);
  ByteReader record(body);
  const auto kind = static_cast<RecordKind>(record.ReadU8() & 0x7f);
  const uint32_t epoch = record.ReadU32();
  // These tests spare the checksum at nearly all other offsets.
  if (!reader.ok() || !record.ok() || !IsRecordKind(kind) ||
      (epoch != 0 && epoch != identity.epoch.value()) ||
      Crc32c(body) != header.crc)
    return std::nullopt;
  return header;
}

// The one position in [base, base + 2^32) at which the frame has its seal. A CRC is linear, so this
// is a Gaussian elimination.
uint64_t SealedPosition(uint32_t log_crc, const FrameHeader& frame,
                        uint64_t base) {
  const auto seal_at = [&](uint32_t low) {
    char unused[kLogFrameHeaderBytes];
    return StoreFrameHeader(log_crc, base | low, frame, unused);
  };
  // Flipping these bits of the position flips those of the seal.
  struct Row {
    uint32_t position = 0;
    uint32_t seal = 0;
  };
  std::array<Row, 33> rows;  // By the width of `seal`.
  const auto reduce = [&](Row row) {
    while (rows[std::bit_width(row.seal)].seal != 0) {
      const Row& pivot = rows[std::bit_width(row.seal)];
      row = {row.position ^ pivot.position, row.seal ^ pivot.seal};
    }
    return row;
  };
  for (uint32_t bit = 1; bit != 0; bit <<= 1) {
    const Row row = reduce({bit, seal_at(bit) ^ seal_at(0)});
    rows[std::bit_width(row.seal)] = row;
  }
  return base | reduce({0, frame.seal ^ seal_at(0)}).position;
}

size_t CountSealedFrames(uint32_t log_crc, uint64_t position,
                         absl::string_view frames) {
  size_t count = 0;
  for (size_t at = 0; at < frames.size(); ++count) {
    const auto header =
        DecodeFrameHeader(log_crc, position + at, frames.substr(at));
    if (!header.has_value()) break;
    at += kLogFrameHeaderBytes + header->size;
  }
  return count;
}

}  // namespace

void CorrectSegmentHeader(const LogIdentity& identity, uint64_t number,
                          std::string& file) {
  if (file.size() < kSegmentHeaderBytes || DecodeSegmentHeader(file).ok())
    return;
  for (size_t at = 0; at < kSegmentHeaderBytes; ++at) {
    const char found = file[at];
    for (int byte = 0; byte < 256; ++byte) {
      file[at] = static_cast<char>(byte);
      const absl::StatusOr<SegmentHeader> header = DecodeSegmentHeader(file);
      if (header.ok() && header->identity == identity &&
          header->number == number)
        return;
    }
    file[at] = found;
  }
}

std::optional<uint64_t> FindSegmentBegin(const LogIdentity& identity,
                                         absl::string_view file,
                                         uint64_t limit) {
  const uint32_t log_crc = LogCrc(identity);
  for (size_t at = kSegmentHeaderBytes; at < file.size(); ++at) {
    const absl::string_view frames = file.substr(at);
    const std::optional<FrameHeader> frame = UnsealedFrameAt(identity, frames);
    if (!frame.has_value()) continue;
    // One frame fits one position in each 4 GiB. The following frames decide.
    std::optional<uint64_t> best;
    size_t best_count = 0;
    for (uint64_t high = 0; high <= limit >> 32; ++high) {
      const uint64_t position = SealedPosition(log_crc, *frame, high << 32);
      const uint64_t begin = position - (at - kSegmentHeaderBytes);
      const size_t count = CountSealedFrames(log_crc, position, frames);
      if (begin > position || position >= limit || count < best_count) continue;
      best = begin;
      best_count = count;
    }
    if (best.has_value()) return best;
  }
  return std::nullopt;
}

}  // namespace distdb
