#include "core/snapshot/snapshot.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/little_endian.h"

namespace distdb {
namespace {

// Of the byte behind the positions.
constexpr int kIsDoubtful = 1;
constexpr int kAbstains = 2;
constexpr int kHasNote = 4;

}  // namespace

Payload EncodeSnapshotHeader(const SnapshotHeader& header) {
  std::string bytes;
  for (const SnapshotHeader::Position& position : header.positions) {
    AppendU64(bytes, position.floor.value());
    AppendU64(bytes, position.low.value());
    AppendU64(bytes, position.delivered_bytes);
  }
  // Earlier versions know no such byte, and have no such snapshots.
  const int flags = (header.is_doubtful ? kIsDoubtful : 0) |
                    (header.abstains_to.empty() ? 0 : kAbstains) |
                    (header.note.has_value() ? kHasNote : 0);
  if (flags != 0) AppendU8(bytes, static_cast<uint8_t>(flags));
  for (const Seq seq : header.abstains_to) AppendU64(bytes, seq.value());
  absl::StrAppend(&bytes, header.note.bytes());
  return Payload(std::move(bytes));
}

absl::StatusOr<SnapshotHeader> DecodeSnapshotHeader(const Record& record,
                                                    int nodes) {
  ByteReader reader(record.payload.bytes());
  SnapshotHeader header;
  bool in_order = true;
  for (int origin = 0; origin < nodes; ++origin) {
    const Seq floor(reader.ReadU64());
    const Seq low(reader.ReadU64());
    const uint64_t delivered_bytes = reader.ReadU64();
    in_order = in_order && floor >= Seq(1) && floor <= low;
    header.positions.push_back({floor, low, delivered_bytes});
  }
  if (reader.ok() && reader.remaining() > 0) {
    const int flags = reader.ReadU8();
    header.is_doubtful = (flags & kIsDoubtful) != 0;
    in_order =
        in_order && flags > 0 && flags <= (kIsDoubtful | kAbstains | kHasNote);
    for (int origin = 0; (flags & kAbstains) != 0 && origin < nodes; ++origin) {
      header.abstains_to.emplace_back(reader.ReadU64());
    }
    if (reader.ok() && (flags & kHasNote) != 0) {
      header.note = Payload(std::string(reader.ReadBytes(reader.remaining())));
    }
  }
  if (reader.ok() && reader.remaining() == 0 && in_order) return header;
  return absl::DataLossError(absl::StrCat(
      "record ", record.token.value(), " (", RecordKindName(record.kind),
      ") is not a valid header for a snapshot of ", nodes,
      " streams; start the node with its former configuration, and change "
      "members with `distdb members add` or `remove`"));
}

std::optional<SnapshotPlace> FindSnapshot(absl::Span<const Record> records) {
  std::optional<SnapshotPlace> found;
  std::optional<size_t> open;
  for (size_t index = 0; index < records.size(); ++index) {
    const Record& record = records[index];
    if (record.kind == RecordKind::kSnapshotBegin) {
      open = index;
    }
    if (record.kind == RecordKind::kSnapshotEnd && open.has_value() &&
        records[*open].instance == record.instance) {
      found = {*open, index};
    }
  }
  return found;
}

}  // namespace distdb
