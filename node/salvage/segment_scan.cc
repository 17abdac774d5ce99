#include "node/salvage/segment_scan.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/little_endian.h"
#include "core/log/crc32c.h"
#include "core/log/log_format.h"

namespace distdb {
namespace {

// Checks nothing.
FrameHeader RawHeaderAt(absl::string_view file, uint64_t offset) {
  ByteReader reader(absl::ClippedSubstr(file, offset));
  return {reader.ReadU32(), reader.ReadU32(), reader.ReadU32(),
          reader.ReadU32(), reader.ReadU32()};
}

uint32_t SealAt(uint32_t log_crc, uint64_t position,
                const FrameHeader& header) {
  char bytes[kLogFrameHeaderBytes];
  return StoreFrameHeader(log_crc, position, header, bytes);
}

class FrameScanner {
 public:
  FrameScanner(absl::string_view file, uint32_t log_crc, uint64_t begin,
               uint64_t synced)
      : file_(file), log_crc_(log_crc), begin_(begin), synced_(synced) {}

  std::vector<ScannedRange> Scan() {
    std::vector<ScannedRange> ranges;
    for (uint64_t at = kSegmentHeaderBytes; at < std::max(used_, synced_);
         at = ranges.back().end)
      ranges.push_back(RangeAt(at));
    const auto torn =
        std::ranges::find_if(ranges, [this](const ScannedRange& range) {
          return range.kind != Kind::kIntact && range.offset >= synced_;
        });
    ranges.erase(torn, ranges.end());
    return ranges;
  }

 private:
  using Kind = ScannedRange::Kind;

  uint64_t PositionOf(uint64_t at) const {
    return begin_ + at - kSegmentHeaderBytes;
  }
  std::optional<FrameHeader> HeaderAt(uint64_t at) const {
    return DecodeFrameHeader(log_crc_, PositionOf(at),
                             absl::ClippedSubstr(file_, at));
  }

  ScannedRange RangeAt(uint64_t at) {
    const std::optional<FrameHeader> header = HeaderAt(at);
    const std::optional<uint32_t> chain = std::exchange(chain_, std::nullopt);
    if (!header.has_value()) return RangeWithoutHeader(at);
    chain_ = header->seal;
    if (header->unsynced < at)
      synced_ = std::max(synced_, at - header->unsynced);
    const uint64_t body = at + kLogFrameHeaderBytes;
    const uint64_t end = body + header->size;
    const bool is_intact =
        end <= file_.size() &&
        chain.value_or(header->previous) == header->previous &&
        Crc32c(file_.substr(body, header->size)) == header->crc;
    return {is_intact ? Kind::kIntact : Kind::kDamagedRecord, at, end};
  }

  ScannedRange RangeWithoutHeader(uint64_t at) const {
    uint64_t end = at + kLogFrameHeaderBytes + RawHeaderAt(file_, at).size;
    if (IsOneRecord(at, end)) return {Kind::kDamagedHeader, at, end};
    end = at + 1;
    while (end < used_ && !HeaderAt(end).has_value()) ++end;
    if (end >= used_) end = std::max(end, synced_);
    return {IsOneRecord(at, end) ? Kind::kDamagedHeader : Kind::kUnreadable, at,
            end};
  }

  // Either of the header's two checksums is enough to verify the record.
  bool IsOneRecord(uint64_t at, uint64_t end) const {
    const uint64_t body = at + kLogFrameHeaderBytes;
    if (end <= body || end > file_.size()) return false;
    FrameHeader header = RawHeaderAt(file_, at);
    const uint32_t crc = Crc32c(file_.substr(body, end - body));
    header.size = static_cast<uint32_t>(end - body);
    return std::exchange(header.crc, crc) == crc ||
           SealAt(log_crc_, PositionOf(at), header) == header.seal;
  }

  const absl::string_view file_;
  const uint64_t used_ = UsedBytes(file_);
  const uint32_t log_crc_;
  const uint64_t begin_;
  uint64_t synced_;
  std::optional<uint32_t> chain_;  // The seal of the previous frame, if known.
};

}  // namespace

std::vector<ScannedRange> ScanSegment(absl::string_view file, uint32_t log_crc,
                                      uint64_t begin, uint64_t synced) {
  return FrameScanner(file, log_crc, begin, synced).Scan();
}

}  // namespace distdb
