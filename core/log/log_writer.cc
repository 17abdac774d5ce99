#include "core/log/log_writer.h"

#include <algorithm>

#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/base/little_endian.h"
#include "core/log/crc32c.h"
#include "core/log/record_codec.h"

namespace distdb {

LogWriter::LogWriter(const LogIdentity& identity, uint64_t position,
                     uint32_t chain)
    : identity_(identity),
      log_crc_(LogCrc(identity)),
      chain_(chain),
      position_(position),
      synced_(position) {}

void LogWriter::Append(const Record& record, std::string& out) {
  const size_t begin = out.size();
  AppendUnsealed(record, out);
  Seal(begin, out);
}

void LogWriter::AppendUnsealed(const Record& record, std::string& out) {
  const size_t begin = out.size();
  out.append(kLogFrameHeaderBytes, '\0');
  EncodeRecord(record, out);
  const absl::string_view body =
      absl::string_view(out).substr(begin + kLogFrameHeaderBytes);
  DISTDB_CHECK(body.size() <= kLogFrameBytesMax, "the record fits a frame");
  const auto size = static_cast<uint32_t>(body.size());
  const uint32_t crc = Crc32c(body);
  StoreLittleEndian(size, out.data() + begin);
  StoreLittleEndian(crc, out.data() + begin + sizeof(size));
}

void LogWriter::Seal(size_t begin, std::string& out) {
  for (size_t at = begin; at < out.size();) {
    char* const frame = out.data() + at;
    const auto size = LoadLittleEndian<uint32_t>(frame);
    const uint64_t unsynced =
        std::min<uint64_t>(position_ - synced_, FrameHeader::kUnknown);
    chain_ = StoreFrameHeader(
        log_crc_, position_,
        {.size = size,
         .crc = LoadLittleEndian<uint32_t>(frame + sizeof(size)),
         .previous = chain_,
         .unsynced = static_cast<uint32_t>(unsynced)},
        frame);
    position_ += kLogFrameHeaderBytes + size;
    at += kLogFrameHeaderBytes + size;
  }
}

SegmentHeader LogWriter::HeaderHere(uint64_t number) const {
  DISTDB_CHECK(synced_ == position_, "a segment begins behind what is on disk");
  return {.identity = identity_,
          .number = number,
          .begin = position_,
          .synced = position_,
          .previous = chain_};
}

void LogWriter::MarkSynced(uint64_t position) {
  DISTDB_CHECK(position <= position_, "what is synced has been appended");
  synced_ = std::max(synced_, position);
}

}  // namespace distdb
