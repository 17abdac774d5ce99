#include "core/log/record_codec.h"

#include <algorithm>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/knob.h"
#include "core/base/little_endian.h"

namespace distdb {
namespace {

constexpr uint8_t kPayloadBit = 0x80;
// Smaller payloads take hardly more than their place in the log does.
constexpr size_t kLeftOnDiskBytes = 64;

}  // namespace

void EncodeRecord(const Record& record, std::string& out) {
  DISTDB_CHECK(IsRecordKind(record.kind), "the record is of a known kind");
  const uint8_t kind = static_cast<uint8_t>(record.kind);
  const uint8_t payload_bit = record.payload.has_value() ? kPayloadBit : 0;
  AppendNumbers(out, static_cast<uint8_t>(kind | payload_bit),
                record.instance.epoch.value(), record.instance.origin.value(),
                record.instance.seq.value());
  if (FillsDigest(record.kind)) {
    out.append(reinterpret_cast<const char*>(record.digest.bytes.data()),
               record.digest.bytes.size());
  }
  const absl::string_view payload = record.payload.bytes();
  out.append(payload.data(), payload.size());
}

absl::StatusOr<Record> DecodeRecord(absl::string_view bytes, Token token,
                                    PayloadSource* source) {
  ByteReader reader(bytes);
  const uint8_t first = reader.ReadU8();
  Record record;
  record.token = token;
  record.kind = static_cast<RecordKind>(first & ~kPayloadBit);
  record.instance.epoch = Epoch(reader.ReadU32());
  record.instance.origin = NodeId(reader.ReadU32());
  record.instance.seq = Seq(reader.ReadU64());
  if (reader.ok() && !IsRecordKind(record.kind)) {
    return absl::DataLossError(
        absl::StrCat("unknown record kind ", static_cast<int>(record.kind)));
  }
  if (FillsDigest(record.kind)) {
    const absl::string_view digest =
        reader.ReadBytes(record.digest.bytes.size());
    std::copy(digest.begin(), digest.end(), record.digest.bytes.begin());
  }
  if (!reader.ok()) {
    return absl::DataLossError(
        absl::StrCat("truncated record: ", bytes.size(), " bytes"));
  }
  const absl::string_view payload = reader.ReadBytes(reader.remaining());
  if ((first & kPayloadBit) != 0) {
    record.payload =
        source != nullptr &&
                payload.size() >=
                    Lowered(Knob::kLoadedPayloadBytes, kLeftOnDiskBytes)
            ? Payload::OnDisk(source, token.value(), payload.size())
            : Payload(std::string(payload));
  } else if (!payload.empty()) {
    return absl::DataLossError(absl::StrCat("a record without a payload has ",
                                            payload.size(), " trailing bytes"));
  }
  return record;
}

}  // namespace distdb
