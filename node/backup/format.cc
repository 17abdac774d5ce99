#include "node/backup/format.h"

#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/little_endian.h"
#include "core/log/crc32c.h"

namespace distdb {
namespace {

constexpr uint32_t kFormat = 1;

}  // namespace

std::string EncodeBackupHeader(const BackupHeader& header) {
  std::string bytes(kBackupMagic);
  AppendU32(bytes, kFormat);
  AppendU64(bytes, header.cluster);
  AppendU32(bytes, header.node);
  AppendU64(bytes, header.seconds);
  AppendU32(bytes, Crc32c(bytes));
  return bytes;
}

absl::StatusOr<BackupHeader> DecodeBackupHeader(absl::string_view bytes) {
  ByteReader reader(bytes);
  if (reader.ReadBytes(kBackupMagic.size()) != kBackupMagic) {
    return absl::InvalidArgumentError(absl::StrCat(
        "not a distdb backup: expected \"", kBackupMagic,
        "\" at byte 0; if the file is compressed, decompress it first"));
  }
  const uint32_t format = reader.ReadU32();
  BackupHeader header;
  header.cluster = reader.ReadU64();
  header.node = reader.ReadU32();
  header.seconds = reader.ReadU64();
  const absl::string_view covered = bytes.substr(0, reader.offset());
  if (reader.ReadU32() != Crc32c(covered)) {
    return absl::DataLossError("corrupted header at byte 0: checksum mismatch");
  }
  if (format != kFormat) {
    return absl::InvalidArgumentError(
        absl::StrCat("unsupported backup format ", format,
                     ": this program supports format ", kFormat));
  }
  return header;
}

std::string BackupEncoder::Begin(const BackupHeader& header) {
  std::string bytes = EncodeBackupHeader(header);
  Add(bytes);
  return bytes;
}

std::string BackupEncoder::Head(absl::string_view page, uint64_t entries) {
  std::string head;
  AppendU32(head, static_cast<uint32_t>(page.size()));
  AppendU32(head, Crc32c(page));
  Add(head);
  Add(page);
  ++totals_.frames;
  totals_.entries += entries;
  return head;
}

std::string BackupEncoder::End() {
  std::string end;
  AppendU32(end, 0);
  AppendU64(end, totals_.frames);
  AppendU64(end, totals_.entries);
  Add(end);
  end += digest_.Finish();
  totals_.bytes += Sha256::kBytes;
  return end;
}

}  // namespace distdb
