#include "node/sim/file_parts.h"

#include <filesystem>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/little_endian.h"
#include "core/log/log_format.h"
#include "core/log/log_recovery.h"
#include "core/log/record_codec.h"
#include "core/log/sync_mark.h"
#include "core/protocol/record.h"
#include "node/sim/cluster.h"

namespace distdb::node_sim {
namespace {

using PartsByKind = std::map<std::string, std::vector<FilePart>>;

constexpr char kRecentVote[] = "a vote or log entry after the last snapshot";

bool IsVoteOrEntry(RecordKind kind) {
  using enum RecordKind;
  return kind == kBallot || kind == kEntry || kind == kHeld ||
         kind == kSealed || kind == kView || kind == kBegin;
}

// Requires that the earlier segments were added.
void AddSegment(const std::string& path, uint64_t first_live,
                PartsByKind& parts) {
  using enum FilePart::Start;
  const std::string bytes = TextOf(path);
  const bool is_retired =
      DecodeSegmentHeader(bytes).value().number < first_live;
  const std::string where =
      is_retired ? " of a retired segment" : " of a live segment";
  const FilePart::Start start = is_retired ? kSucceeds : kMayFail;
  parts["the header" + where].push_back({path, 0, kSegmentHeaderBytes});
  size_t at = kSegmentHeaderBytes;
  while (at + kLogFrameHeaderBytes < bytes.size()) {
    const size_t body = at + kLogFrameHeaderBytes;
    const size_t size = LoadLittleEndian<uint32_t>(&bytes[at]);
    if (size == 0) break;
    const RecordKind kind =
        DecodeRecord(absl::string_view(bytes).substr(body, size), Token(1))
            .value()
            .kind;
    parts["a frame header" + where].push_back(
        {path, at, kLogFrameHeaderBytes, start});
    parts[absl::StrCat("a record ", RecordKindName(kind), where)].push_back(
        {path, body, size, start});
    if (kind == RecordKind::kSnapshotEnd) parts.erase(kRecentVote);
    if (IsVoteOrEntry(kind) && !is_retired)
      parts[kRecentVote].push_back({path, at, body + size - at, kFails});
    at = body + size;
  }
  if (at < bytes.size())
    parts["the unused end" + where].push_back({path, at, bytes.size() - at});
}

}  // namespace

PartsByKind FindFileParts(const std::string& data_dir) {
  constexpr size_t kSlotBytes = 56;
  const std::string mark = absl::StrCat(data_dir, "/", kSyncMarkName);
  const uint64_t first_live = DecodeSyncMark(TextOf(mark)).value().first;
  PartsByKind parts;
  parts["a slot of the sync mark"] = {{mark, 0, kSlotBytes},
                                      {mark, kSyncMarkBytes / 2, kSlotBytes}};
  const std::set<std::filesystem::path> files(
      std::filesystem::directory_iterator(data_dir), {});
  for (const std::filesystem::path& file : files) {
    const std::string name = file.filename();
    if (name.starts_with("log-")) {
      AddSegment(file, first_live, parts);
    } else if ((name.starts_with("log.") || name == "addresses") &&
               !std::filesystem::is_empty(file)) {
      parts["the file " + name].push_back(
          {file, 0, std::filesystem::file_size(file)});
    }
  }
  // Only the sync mark tells its damage from a torn write.
  if (parts.contains(kRecentVote))
    parts["the last vote or log entry"] = {parts[kRecentVote].back()};
  return parts;
}

}  // namespace distdb::node_sim
