#include "sim/world/byte_log.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/base/little_endian.h"
#include "core/log/log_recovery.h"
#include "core/log/sync_mark.h"
#include "sim/world/check_handler.h"

namespace distdb::sim {
namespace {

constexpr uint64_t kCluster = 0xd15c0;
// Of a slot of the mark.
constexpr uint64_t kSlotBytes = kLogPreambleBytes + 3 * 8 + 4;

// Where the frames in a segment's file begin, and where the last one ends. Copies of values count
// as a part of the record after them.
std::vector<uint64_t> FramesIn(absl::string_view file) {
  std::vector<uint64_t> frames = {kSegmentHeaderBytes};
  for (uint64_t at = frames.back(); at + kLogFrameHeaderBytes <= file.size();) {
    const auto size = LoadLittleEndian<uint32_t>(file.data() + at);
    if (size == 0) break;
    const absl::string_view kind = file.substr(at + kLogFrameHeaderBytes, 1);
    at += kLogFrameHeaderBytes + size;
    if (kind.empty() ||
        (kind[0] & 0x7f) != static_cast<int>(RecordKind::kCopies))
      frames.push_back(at);
  }
  return frames;
}

// Moves a bit in a record of values to its frame's header. ValueDamage strikes the values.
uint64_t OutsideValues(absl::string_view file, uint64_t bit) {
  if (bit < kSegmentHeaderBytes * 8) return bit;
  uint64_t at = 0;
  for (uint64_t next = kSegmentHeaderBytes; next * 8 <= bit;) {
    at = next;
    next += kLogFrameHeaderBytes + LoadLittleEndian<uint32_t>(file.data() + at);
  }
  const auto kind =
      static_cast<RecordKind>(file[at + kLogFrameHeaderBytes] & 0x7f);
  return kind == RecordKind::kCopies || kind == RecordKind::kValues
             ? at * 8 + bit % (kLogFrameHeaderBytes * 8)
             : bit;
}

// What a write of these adds to a segment.
uint64_t BytesAtMost(absl::Span<const Record> records) {
  constexpr uint64_t kFrameBytesMax = 128;
  uint64_t bytes = kSegmentHeaderBytes;
  for (const Record& record : records) {
    bytes += kFrameBytesMax + record.payload.size();
    for (const Value& value : record.payload.values())
      bytes += kFrameBytesMax + value.size();
  }
  return bytes;
}

void FlipBit(std::string& bytes, uint64_t bit) {
  char& byte = bytes[bit / 8];
  byte = static_cast<char>(byte ^ (1 << (bit % 8)));
}

// What is left of the first record that was lost, `record`, and of those behind
// it, where it stood in `file`.
void LeaveParts(Damage damage, uint64_t at, std::string record,
                absl::string_view behind, uint64_t size, std::string& file,
                DrawBelow draw) {
  if (damage == Damage::kNone) return;
  if (draw(2) == 0) Content::Put(file, at + record.size(), behind);
  switch (damage) {
    case Damage::kNone:
      break;
    case Damage::kTorn:
      // Zeros that are missing would not be missed.
      record.resize(1 + draw(record.find_last_not_of('\0')));
      break;
    case Damage::kBitFlip:
      FlipBit(record, draw(record.size() * 8));
      break;
    case Damage::kMisdirected:
      at += 1 + draw(512);
      break;
  }
  if (at >= size) return;
  Content::Put(file, at, absl::string_view(record).substr(0, size - at));
}

}  // namespace

bool HasSameValues(const Record& found, const Record& expected) {
  const auto is_same = [](const Value& a, const Value& b) {
    std::string bytes;
    return a.Read(bytes) && bytes == std::string(ValueView(b));
  };
  return std::ranges::equal(found.payload.values(), expected.payload.values(),
                            is_same);
}

ByteLog::ByteLog(NodeId node, const Options& options)
    : identity_{.cluster = kCluster, .node = node, .epoch = Epoch(1)},
      options_(options) {
  folder_->SetReadFault(options_.read_fault);
}

// --- A process ---

absl::StatusOr<SegmentedLog::Opened> ByteLog::Open() const {
  return SegmentedLog::Open(folder_->NewDirectory(), identity_,
                            options_.segment_bytes);
}

absl::Status ByteLog::Start(absl::Span<const Record> records, size_t discarded,
                            size_t dropped) {
  recovered_.clear();
  log_ = nullptr;
  absl::StatusOr<SegmentedLog::Opened> opened = Open();
  if (absl::IsResourceExhausted(opened.status())) {
    // It starts once somebody has made room.
    folder_->MakeRoom();
    opened = Open();
  }
  if (!opened.ok()) {
    // Without the advice, which is behind it.
    const std::string why(opened.status().message());
    return absl::DataLossError(
        absl::StrCat("an intact write-ahead log was refused: ",
                     why.substr(0, why.find(';'))));
  }
  log_ = std::move(opened->log);
  recovered_end_ = log_->position();
  log_->values().SetExit([](const absl::Status&) { throw ValueLost(); });
  std::vector<Record>& found = opened->records;
  gone_ = records.size() - std::min(found.size(), records.size());
  for (Record& record : found) record.token = record.token + gone_;
  if (gone_ <= discarded && records.subspan(gone_) == found) {
    for (size_t i = std::max(discarded, dropped); i < records.size(); ++i) {
      if (!HasSameValues(found[i - gone_], records[i]))
        return absl::InternalError(
            "a value that a kept snapshot names is lost");
    }
    recovered_ = std::move(found);
    return absl::OkStatus();
  }
  return absl::InternalError(
      absl::StrCat("durable records were not recovered: of the ",
                   records.size(), " records of the log, of which ", discarded,
                   " are not needed, recovery finds ", found.size(),
                   gone_ <= discarded ? ", and some of them differ" : ""));
}

std::vector<Record> ByteLog::TakeRecovered(size_t first) {
  recovered_.erase(recovered_.begin(),
                   recovered_.begin() + static_cast<ptrdiff_t>(first - gone_));
  return std::exchange(recovered_, {});
}

bool ByteLog::Place(const Value& value, Token record, size_t offset) {
  return record.value() > gone_ &&
         log_->Place(value, Token(record.value() - gone_), offset);
}

absl::Status ByteLog::Write(absl::Span<const Record> records,
                            const SegmentedLog::Room& room) {
  recovered_.clear();
  // As on a nearly full disk, so that short runs clean.
  log_->Review({.is_short_of_room = true});
  if (!room.give_up) log_->Clean();
  for (const Record& record : records) {
    if (gone_ == 0) {
      log_->Add(record);
    } else {
      Record numbered = record;
      numbered.token = Token(record.token.value() - gone_);
      log_->Add(numbered);
    }
  }
  const size_t segments = log_->segments();
  absl::Status status = log_->Write(room);
  if (room.give_up) {
    // After a refusal the reserve is filled again. Copying on write takes the bytes twice.
    if (!absl::IsResourceExhausted(status) ||
        log_->reserve_bytes() <
            log_->segment_bytes() + 2 * BytesAtMost(records))
      return status;
    return absl::InternalError(
        "a snapshot that would free space is refused, although its reserved "
        "space is unused");
  }
  if (!status.ok() || log_->segments() == segments ||
      log_->reserve_bytes() >= room.floor_bytes) {
    return status;
  }
  return absl::InternalError(
      "a segment was started without reserving space for a snapshot");
}

void ByteLog::BeginSync() {
  log_->BeginSync(/*mark=*/false);
  const absl::Status status = log_->WriteFiles();
  DISTDB_CHECK(status.ok(), "a disk that works takes the mark");
  folder_->BeginSync();
  is_syncing_ = true;
}

void ByteLog::EndSync() {
  absl::Status status = log_->SyncFiles();
  folder_->EndSync();
  is_syncing_ = false;
  if (status.ok()) status = log_->MarkSynced();
  DISTDB_CHECK(status.ok(), "a disk that works syncs");
  log_->EndSync();
}

void ByteLog::Rest() {
  if (!log_->HasUnsyncedMark()) return;
  log_->BeginSync(/*mark=*/true);
  const absl::Status status = log_->Sync();
  DISTDB_CHECK(status.ok(), "a disk that works syncs the mark");
  log_->EndSync();
}

void ByteLog::Discard(Token before, Token snapshots_before) {
  const auto own = [this](Token token) {
    return Token(token.value() - std::min(token.value(), gone_));
  };
  log_->Discard(own(before), own(snapshots_before));
}

absl::StatusOr<Record> ByteLog::Load(Token token) const {
  absl::StatusOr<Record> record = log_->Load(Token(token.value() - gone_));
  if (record.ok()) record->token = token;
  return record;
}

// --- Its end ---

std::shared_ptr<Content> ByteLog::Last() const {
  std::shared_ptr<Content> last = folder_->Find(kSegmentDraftName);
  if (last != nullptr) return last;
  for (const auto& [name, content] : folder_->names()) {
    if (absl::StartsWith(name, "log-")) last = content;
  }
  return last;
}

size_t ByteLog::CanSurvive(size_t wanted) const {
  const std::shared_ptr<Content> draft = folder_->Find(kSegmentDraftName);
  if (draft == nullptr) return wanted;
  const absl::StatusOr<SegmentHeader> header =
      DecodeSegmentHeader(draft->memory);
  DISTDB_CHECK(header.ok(), "a segment begins with its header");
  const uint64_t end = kSegmentHeaderBytes + header->synced - header->begin;
  const std::vector<uint64_t> frames = FramesIn(draft->memory);
  const auto commit = static_cast<size_t>(
      std::lower_bound(frames.begin(), frames.end(), end) - frames.begin());
  return wanted < commit ? 0 : wanted;
}

void ByteLog::EndProcess(const ProcessEnd& end, DrawBelow draw) {
  const std::shared_ptr<Content> last = Last();
  const bool is_process = end.kind == Crash::Kind::kProcess;
  const bool is_failure = end.kind == Crash::Kind::kFailedFsync;
  const bool gets_name =
      end.survivors > 0 && folder_->Find(kSegmentDraftName) == last;
  if (gets_name || is_failure || (is_syncing_ && !is_process)) {
    if (!is_syncing_) BeginSync();
    if (is_failure) {
      // That of the names, or else that of the file.
      folder_->FailSyncAfter(gets_name ? 1 : 0);
    } else if (!gets_name) {
      folder_->StopSyncs();
    }
    (void)log_->SyncFiles();
  }
  log_ = nullptr;
  is_syncing_ = false;
  if (!is_process) Settle(end, *last, draw);
  if (end.kind == Crash::Kind::kPowerCut) {
    folder_->CutPower(options_.tears, draw);
  } else {
    folder_->EndProcess();
  }
}

std::vector<uint64_t> ByteLog::RecordsIn(absl::string_view segment) const {
  std::vector<uint64_t> frames = FramesIn(segment);
  const absl::StatusOr<SegmentHeader> header = DecodeSegmentHeader(segment);
  if (!header.ok() || recovered_end_ <= header->begin) return frames;
  const uint64_t end = kSegmentHeaderBytes + recovered_end_ - header->begin;
  *std::prev(std::upper_bound(frames.begin(), frames.end(), end)) = end;
  return frames;
}

void ByteLog::Settle(const ProcessEnd& end, Content& last, DrawBelow draw) {
  const std::vector<uint64_t> frames = RecordsIn(last.memory);
  // A planted bug may have put fewer there than there should be.
  const size_t count = frames.size() - 1;
  const size_t first = count - std::min(count, end.at_risk);
  const size_t lost = std::min(count, first + end.survivors);
  const uint64_t begin = frames[first];
  const uint64_t at = frames[lost];
  const std::string memory = last.memory;
  const absl::string_view bytes = memory;
  const bool is_power_cut = end.kind == Crash::Kind::kPowerCut;
  if (is_power_cut) last.PutOnDisk(begin, at);
  last.Forget(at);
  if (lost == count) return;
  const uint64_t next = frames[lost + 1];
  LeaveParts(end.tail, at, std::string(bytes.substr(at, next - at)),
             bytes.substr(next, frames.back() - next), last.size,
             is_power_cut ? last.disk : last.memory, draw);
}

// --- Between processes ---

bool ByteLog::Strike(Damage damage, DrawBelow draw) {
  log_ = nullptr;
  std::vector<Content*> segments;
  std::vector<uint64_t> used;
  uint64_t total = 0;
  // A start does not read the earlier ones.
  const std::string first =
      SegmentName(DecodeSyncMark(folder_->Find(kSyncMarkName)->memory)->first);
  for (const auto& [name, content] : folder_->names()) {
    if (!absl::StartsWith(name, "log-") || name < first) continue;
    segments.push_back(content.get());
    used.push_back(FramesIn(content->memory).back());
    total += used.back();
  }
  Content& last = *segments.back();
  const std::vector<uint64_t> frames = FramesIn(last.memory);
  if (damage == Damage::kMisdirected && frames.size() > 1) {
    const uint64_t at = frames[frames.size() - 2];
    const std::string record = last.memory.substr(at, frames.back() - at);
    last.memory.resize(at);
    Content::Put(last.memory, draw(at), record);
    last.disk = last.memory;
    return true;
  }
  uint64_t bit = draw((total + 2 * kSlotBytes) * 8);
  for (size_t i = 0; i < segments.size(); ++i) {
    if (bit < used[i] * 8) {
      FlipBit(segments[i]->memory, OutsideValues(segments[i]->memory, bit));
      // One bad byte in a header would be corrected.
      if (bit < kSegmentHeaderBytes * 8) FlipBit(segments[i]->memory, bit ^ 8);
      segments[i]->disk = segments[i]->memory;
      return true;
    }
    bit -= used[i] * 8;
  }
  // The mark has two slots, each at the beginning of a half.
  Content& mark = *folder_->Find(kSyncMarkName);
  const bool is_second = bit >= kSlotBytes * 8;
  if (is_second) bit += (kSyncMarkBytes / 2 - kSlotBytes) * 8;
  FlipBit(mark.memory, bit);
  mark.disk = mark.memory;
  return false;
}

bool ByteLog::StrikeNewFile(DrawBelow draw) {
  log_ = nullptr;
  Content* last = nullptr;
  for (const auto& [name, content] : folder_->names()) {
    if (absl::StartsWith(name, "log-")) last = content.get();
  }
  if (last == nullptr) return false;
  const absl::StatusOr<SegmentHeader> header =
      DecodeSegmentHeader(last->memory);
  if (!header.ok() || header->number == 1 || draw(2) == 0) return false;
  last->memory.resize(kSegmentHeaderBytes);
  last->disk = last->memory;
  return true;
}

void ByteLog::Replace(absl::Span<const Record> records) {
  log_ = nullptr;
  folder_ = std::make_unique<Folder>();
  folder_->SetReadFault(options_.read_fault);
  if (records.empty()) return;
  const absl::Status started = Start({}, 0);
  DISTDB_CHECK(started.ok(), "an empty log is opened");
  const absl::Status written = Write(records, {});
  DISTDB_CHECK(written.ok(), "a disk with room takes a log");
  BeginSync();
  EndSync();
  log_ = nullptr;
}

}  // namespace distdb::sim
