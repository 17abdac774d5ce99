#include "core/log/segmented_log.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/check.h"
#include "core/knob.h"
#include "core/little_endian.h"
#include "core/log/index_record.h"
#include "core/log/log_recovery.h"

namespace distdb {
namespace {

// A sync of a write into room that was only reserved puts more on disk than its
// bytes: that they are in use now. So small writes find the file filled with
// zeros, so many at a time; large ones would double what they write.
constexpr uint64_t kFillBytes = 64 * 1024;
constexpr uint64_t kSmallWriteBytes = kFillBytes / 4;
constexpr uint64_t kBlockBytes = 4096;
// Cleaning copies this much with each write, and as much as the write brings, up to a limit.
constexpr size_t kCopiedBytesMin = 512 * 1024;
constexpr size_t kCopiedBytesMax = 8 * 1024 * 1024;

}  // namespace

absl::StatusOr<SegmentedLog::Opened> SegmentedLog::Open(
    std::unique_ptr<Directory> directory, const LogIdentity& identity,
    uint64_t segment_bytes, PayloadSource* source, uint64_t free_bytes) {
  absl::StatusOr<RecoveredLog> recovered =
      RecoverLog(*directory, identity, segment_bytes, source, free_bytes);
  if (!recovered.ok()) return recovered.status();
  Opened opened;
  opened.torn_bytes = recovered->contents.torn_bytes;
  opened.torn_file = absl::StrCat(
      directory->path(), "/", SegmentName(recovered->contents.segment.number));
  opened.log.reset(
      new SegmentedLog(std::move(directory), *recovered, segment_bytes));
  opened.records = std::move(recovered->contents.records);
  for (const Token token : recovered->contents.indexes) {
    Record& run = opened.records[token.value() - 1];
    if (run.payload.is_on_disk()) continue;
    absl::StatusOr<Record> loaded = opened.log->Load(token);
    if (!loaded.ok()) return loaded.status();
    run = *std::move(loaded);
  }
  absl::Status status = opened.log->reserve_.Open();
  if (!status.ok()) return status;
  return opened;
}

SegmentedLog::SegmentedLog(std::unique_ptr<Directory> directory,
                           RecoveredLog& recovered, uint64_t segment_bytes)
    : directory_(std::move(directory)),
      identity_(recovered.contents.segment.identity),
      segment_bytes_(segment_bytes),
      reserve_(directory_.get(), segment_bytes),
      file_(std::move(recovered.file)),
      file_size_(
          SegmentFileBytes(segment_bytes, recovered.contents.FileBytes())),
      mark_file_(std::move(recovered.mark_file)),
      mark_(recovered.mark),
      mark_lags_(recovered.mark_lags),
      first_needed_(recovered.mark.first),
      written_frames_(recovered.contents.positions.size()),
      written_(identity_, recovered.contents.end, recovered.contents.chain),
      synced_(recovered.contents.end),
      has_values_(recovered.mark.has_values ||
                  !recovered.contents.indexes.empty()) {
  const LogContents& contents = recovered.contents;
  segments_.assign(recovered.segments.begin(), recovered.segments.end());
  for (size_t i = 0; i < contents.records.size(); ++i) {
    frames_.push_back(
        {Token(i + 1), contents.positions[i], contents.sizes[i],
         static_cast<uint32_t>(contents.records[i].payload.size())});
  }
  files_.SetLast(segments_.back().number, file_.get());
  const std::vector<SyncedSegment>& retired = recovered.retired;
  for (const SyncedSegment& each : retired)
    values_.Add(each.header, contents.named_by.at(each.header.begin));
  for (const SegmentHeader& each : segments_)
    values_.Add(each, contents.named_by.at(each.begin));
  for (const Token token : contents.indexes)
    values_.NoteIndex(FindFrame(token)->position, FindFrame(token)->size);
  for (size_t i = 0; i < retired.size(); ++i) {
    const uint64_t number = retired[i].header.number;
    const SegmentHeader& next =
        i + 1 < retired.size() ? retired[i + 1].header : segments_.front();
    if (values_.Retire(number, std::min(retired[i].end, next.begin)))
      emptied_.push_back(SegmentName(number));
  }
}

void SegmentedLog::Add(const Record& record) {
  DISTDB_CHECK(record.token > last(), "records come in order of their tokens");
  if (record.payload.values().empty()) return AddFrame(record);
  AddFrame(AsIndex(record));
}

void SegmentedLog::AddFrame(const Record& record) {
  const uint64_t position = end();
  LogWriter::AppendUnsealed(record, pending_);
  frames_.push_back({record.token, position,
                     static_cast<uint32_t>(end() - position),
                     static_cast<uint32_t>(record.payload.size())});
  if (record.kind == RecordKind::kIndex ||
      record.kind == RecordKind::kSnapshotEntries)
    pending_index_bytes_ += frames_.back().size;
  has_new_snapshot_ |= record.kind == RecordKind::kSnapshotEnd;
}

// --- Stored values ---

uint64_t SegmentedLog::AddCopies(std::string bytes) {
  const size_t size = bytes.size();
  LogWriter::AppendUnsealed(
      {.kind = RecordKind::kCopies, .payload = Payload(std::move(bytes))},
      pending_);
  return end() - size;
}

Record SegmentedLog::AsIndex(const Record& run) {
  DISTDB_CHECK(run.kind == RecordKind::kSnapshotEntries,
               "only runs name values");
  has_values_ = true;
  std::string payload(run.payload.bytes());
  for (const Value& value : run.payload.values()) {
    const uint64_t position = values_.Holds(value)
                                  ? value.shared()->position
                                  : AddCopies(std::string(ValueView(value)));
    // The segment of a copy may be yet to begin.
    if (values_.Holds(value))
      values_.NoteNamed(position, run.token);
    else
      names_pending_ = run.token;
    AppendLocation(position, value, payload);
  }
  AppendU32(payload, static_cast<uint32_t>(run.payload.values().size()));
  return {run.token, RecordKind::kIndex, run.instance, run.digest,
          Payload(std::move(payload))};
}

Record SegmentedLog::AsRun(Record index) {
  const absl::string_view bytes = index.payload.bytes();
  const std::optional<IndexPayload> parsed = IndexPayload::Parse(bytes);
  DISTDB_CHECK(parsed.has_value(),
               "it was written here, or has been recovered");
  std::vector<Value> values;
  values.reserve(parsed->count());
  for (size_t i = 0; i < parsed->count(); ++i)
    values_.Place(values.emplace_back(parsed->Unplaced(i)),
                  parsed->PositionOf(i));
  index.kind = RecordKind::kSnapshotEntries;
  index.payload = Payload(
      std::string(bytes.substr(0, bytes.size() - parsed->trailing_bytes())),
      std::move(values));
  return index;
}

bool SegmentedLog::Place(const Value& value, Token record, size_t offset) {
  const Frame* const frame = FindFrame(record);
  if (frame == nullptr) return false;
  const uint64_t end = frame->position + frame->size;
  DISTDB_CHECK(end <= synced_ && offset + value.size() <= frame->payload_size,
               "a value lies in a durable record");
  has_values_ = true;
  values_.Place(value, end - frame->payload_size + offset);
  return true;
}

void SegmentedLog::Repair(const Value& value, absl::string_view bytes) {
  // While the disk is full or hangs, these would pile up. The value is asked for again.
  if (repair_bytes_ >= kCopiedBytesMax || PostponesRepairs()) return;
  repairs_.emplace_back(value, bytes);
  repair_bytes_ += bytes.size();
}

size_t SegmentedLog::Evict(uint64_t bytes) {
  const std::vector<uint64_t> evicted = values_.Evict(bytes);
  for (const uint64_t number : evicted) emptied_.push_back(SegmentName(number));
  has_evicted_ |= !evicted.empty();
  return evicted.size();
}

void SegmentedLog::Review(const ValueSegments::Policy& policy) {
  policy_ = policy;
  has_evicted_ &= HasDamaged();
  if (!has_values_) return;
  for (const uint64_t number : values_.Review(policy))
    emptied_.push_back(SegmentName(number));
}

void SegmentedLog::Clean(
    absl::FunctionRef<bool(absl::Span<const Value>)> waits) {
  if (!WantsCleaning()) return;
  std::string copies;
  const auto add = [&](const Value& value, absl::string_view bytes) {
    moves_.push_back({value, copies.size()});
    copies.append(bytes.data(), bytes.size());
  };
  // Repairs take space, and cleaning frees it.
  if (repairs_.empty() || (is_on_reserve() && values_.IsCleaning())) {
    const std::vector<Value> next = values_.NextToMove(
        std::min(kCopiedBytesMin + pending_.size(), kCopiedBytesMax));
    if (next.empty()) return Review(policy_);
    if (waits(next)) return;
    std::string bytes;
    for (const Value& value : next) {
      if (value.Read(bytes)) add(value, bytes);
    }
  } else {
    for (const auto& [value, bytes] : std::exchange(repairs_, {}))
      add(value, bytes);
    repair_bytes_ = 0;
  }
  if (moves_.empty()) return;
  const uint64_t position = AddCopies(std::move(copies));
  for (Move& move : moves_) move.position += position;
}

// --- Writing ---

uint64_t SegmentedLog::FileBytes() const {
  return kSegmentHeaderBytes + written_.position() - segments_.back().begin;
}

std::optional<uint64_t> SegmentedLog::SnapshotRoom() const {
  if (reserve_.is_full()) return std::nullopt;
  return reserve_.FittingSnapshotBytes() + file_size_ -
         std::min(file_size_, FileBytes());
}

absl::Status SegmentedLog::Write(const Room& room) {
  if (pending_.empty()) return absl::OkStatus();
  LogWriter writer = written_;
  writer.Seal(0, pending_);
  const auto write = [&] { return TryWrite(room); };
  const absl::Status status =
      room.give_up ? reserve_.MakeRoomFor(write) : write();
  is_short_of_room_ |= room.give_up || absl::IsResourceExhausted(status);
  if (status.ok()) {
    if (names_pending_ != Token(0))
      values_.NoteNamed(written_.position(),
                        std::exchange(names_pending_, Token(0)));
    if (pending_index_bytes_ > 0)
      values_.NoteIndex(written_.position(),
                        std::exchange(pending_index_bytes_, 0));
    written_ = writer;
    written_frames_ = frames_.size();
    pending_.clear();
  } else if (absl::IsResourceExhausted(status)) {
    DropPending();
  }
  return status;
}

absl::Status SegmentedLog::TryWrite(const Room& room) {
  // A backlog of entries must not use up the segment that cleaning has borrowed.
  if (values_.IsCleaning() || values_.usage().freeable_bytes > 0) {
    const absl::Status kept = reserve_.Recall(DemandOf(room));
    if (!kept.ok()) return kept;
  }
  // The reserve has no room for unused ends of segments, so a snapshot's write may grow the file.
  const uint64_t needed = room.give_up ? 1 : pending_.size();
  const bool fits = !is_left_ && FileBytes() + needed <= file_size_;
  // A segment begins only where all before it is on disk.
  const bool may_begin = synced_ == written_.position();
  if (fits || !may_begin) {
    const bool is_freeing =
        first_needed_ > segments_.front().number || !unneeded_.empty();
    if (!is_freeing) reserve_.Grow(DemandOf(room));
    return WriteToLast();
  }
  if (room.give_up) return BeginSegment();
  return reserve_.Lend(
      DemandOf(room),
      SegmentFileBytes(segment_bytes_, kSegmentHeaderBytes + pending_.size()),
      [this] { return BeginSegment(); });
}

LogReserve::Demand SegmentedLog::DemandOf(const Room& room) const {
  return {.room = room,
          .is_small = pending_.size() <= kSmallWriteBytes,
          .has_records = first_pending() != Token(0),
          .is_cleaning = values_.IsCleaning(),
          .has_many_values = HasManyValues()};
}

absl::Status SegmentedLog::WriteToLast() {
  const uint64_t used = FileBytes();
  const absl::Status status = file_->Write(used, pending_);
  if (status.ok()) return FillAhead(used + pending_.size());
  if (!absl::IsResourceExhausted(status)) return status;
  filled_ = 0;
  // Some of it may be there. Where even cutting it off needs room, the next
  // write goes over it.
  const absl::Status cut = file_->Truncate(used);
  if (!cut.ok()) return absl::IsResourceExhausted(cut) ? status : cut;
  const absl::Status room = file_->Reserve(file_size_);
  return room.ok() || absl::IsResourceExhausted(room) ? status : room;
}

absl::Status SegmentedLog::FillAhead(uint64_t used) {
  if (used <= filled_ || pending_.size() > kSmallWriteBytes) {
    return absl::OkStatus();
  }
  const uint64_t end = (used + kFillBytes) / kBlockBytes * kBlockBytes;
  filled_ = std::min(end, file_size_);
  if (filled_ <= used) return absl::OkStatus();
  const absl::Status status =
      file_->Write(used, std::string(filled_ - used, '\0'));
  // Where there is no room for them, it goes without.
  return absl::IsResourceExhausted(status) ? absl::OkStatus() : status;
}

absl::Status SegmentedLog::BeginSegment() {
  SegmentHeader header = written_.HeaderHere(segments_.back().number + 1);
  header.synced = end();  // By the time that it has its name.
  const std::string bytes = absl::StrCat(EncodeSegmentHeader(header), pending_);
  const uint64_t size = SegmentFileBytes(segment_bytes_, bytes.size());
  absl::StatusOr<std::unique_ptr<File>> file =
      directory_->Create(kSegmentDraftName);
  if (!file.ok()) return file.status();
  absl::Status status = (*file)->Reserve(size);
  if (status.ok()) status = (*file)->Write(0, bytes);
  if (!status.ok()) {
    file->reset();
    const absl::Status removed = directory_->Remove(kSegmentDraftName);
    return removed.ok() ? status : removed;
  }
  // The segment may stay for long, and a large write may have left much of it unused.
  if (has_values_ && !is_left_ && FileBytes() < file_size_ / 16 * 15)
    file_->Truncate(FileBytes()).IgnoreError();
  file_ = *std::move(file);
  file_size_ = size;
  filled_ = 0;
  draft_ = true;
  is_left_ = false;
  segments_.push_back(header);
  files_.SetLast(header.number, file_.get());
  values_.Add(header);
  return absl::OkStatus();
}

void SegmentedLog::Discard(Token before, Token snapshots_before) {
  if (std::exchange(has_new_snapshot_, false)) reserve_.NoteSnapshot();
  values_.DropRunsBefore(snapshots_before);
  Review(policy_);
  const auto needed = std::lower_bound(
      frames_.begin(), frames_.end(), before,
      [](const Frame& frame, Token token) { return frame.token < token; });
  const uint64_t position = needed == frames_.end() ? end() : needed->position;
  for (const SegmentHeader& segment : segments_) {
    if (segment.begin > position) break;
    first_needed_ = std::max(first_needed_, segment.number);
  }
}

void SegmentedLog::TakeDiscarded() {
  while (segments_.front().number < mark_.mark().first) {
    const uint64_t number = segments_.front().number;
    segments_.pop_front();
    if (values_.Retire(number, segments_.front().begin))
      unneeded_.push_back(SegmentName(number));
  }
  for (std::string& name : std::exchange(emptied_, {}))
    unneeded_.push_back(std::move(name));
  while (!frames_.empty() &&
         frames_.front().position < segments_.front().begin) {
    frames_.pop_front();
    --written_frames_;
  }
}

absl::Status SegmentedLog::BeginSync(bool mark) {
  work_ = SyncWork();
  work_.removes_all = is_short_of_room_;
  work_.position = written_.position();
  work_.data = work_.position > synced_;
  if (draft_) work_.name = SegmentName(segments_.back().number);
  // A segment without a name is not there yet.
  const uint64_t first =
      std::min(first_needed_, segments_.back().number - (draft_ ? 1 : 0));
  // An emptied segment also waits for a mark: that vouches for the snapshot which does without it.
  const bool makes_room = first > mark_.mark().first || !emptied_.empty();
  if (makes_room || (mark && mark_lags_)) {
    absl::Status status =
        SetMark(std::max(first, mark_.mark().first), synced_, makes_room);
    if (!status.ok()) return status;
    TakeDiscarded();
  }
  // One that lags has to be written before a sync of it means anything.
  work_.mark = (mark || unneeded_.size() > removable_) && !mark_lags_ &&
               mark_.HasUnsynced();
  return absl::OkStatus();
}

absl::Status SegmentedLog::GiveName() const {
  if (work_.name.empty()) return absl::OkStatus();
  const absl::Status status = directory_->Rename(kSegmentDraftName, work_.name);
  lacks_name_ = absl::IsResourceExhausted(status);
  return status.ok() ? directory_->Sync() : status;
}

absl::Status SegmentedLog::Sync() const {
  mark_synced_ = lacks_name_ = false;
  absl::Status status;
  if (work_.data) status = file_->Sync();
  if (status.ok()) status = GiveName();
  if (lacks_name_) status = absl::OkStatus();  // EndSync makes room for it.
  if (status.ok() && work_.mark) {
    status = mark_file_->Sync();
    mark_synced_ = status.ok();
    if (absl::IsResourceExhausted(status)) status = absl::OkStatus();
  }
  for (size_t i = 0; i < Removals() && status.ok(); ++i) {
    status = RemoveUnneeded(*directory_, unneeded_[i]);
  }
  return status;
}

// Writes wait for the sync, and a removal can take 10 ms. So a sync removes only one segment more
// than it begins.
size_t SegmentedLog::Removals() const {
  const size_t removable = mark_synced_ ? unneeded_.size() : removable_;
  if (work_.removes_all) return removable;
  return std::min(removable, Lowered<size_t>(Knob::kRemovedSegments,
                                             work_.name.empty() ? 1 : 2));
}

absl::Status SegmentedLog::EndSync() {
  if (lacks_name_) {
    const absl::Status named =
        reserve_.MakeRoomFor([this] { return GiveName(); });
    if (!named.ok()) return named;
  }
  synced_ = work_.position;
  written_.MarkSynced(synced_);
  if (!moves_.empty() && moves_.back().position < synced_) {
    for (const Move& move : std::exchange(moves_, {}))
      values_.Place(move.value, move.position);
  }
  if (!work_.name.empty()) draft_ = false;
  if (mark_synced_) {
    mark_.MarkSynced();
    removable_ = unneeded_.size();
  } else if (work_.mark) {
    mark_lags_ = true;
  }
  const size_t removed = Removals();
  for (size_t i = 0; i < removed; ++i) unneeded_.pop_front();
  removable_ -= removed;
  if (removed > 0 && unneeded_.empty()) is_short_of_room_ = false;
  // If the newer slot of the mark is damaged, the other one must not name a removed segment.
  if (mark_.mark().synced == synced_ && !mark_lags_ && removed == 0)
    return absl::OkStatus();
  return SetMark(mark_.mark().first, synced_);
}

absl::Status SegmentedLog::SetMark(uint64_t first, uint64_t synced,
                                   bool makes_room) {
  const auto write = [&] {
    SyncMarkWriter next = mark_;
    const SyncMarkWriter::Update update =
        next.Write(first, synced, has_values_);
    absl::Status status = mark_file_->Write(update.offset, update.bytes);
    if (status.ok()) mark_ = next;
    return status;
  };
  const absl::Status status =
      makes_room ? reserve_.MakeRoomFor(write) : write();
  mark_lags_ = absl::IsResourceExhausted(status);
  return mark_lags_ ? absl::OkStatus() : status;
}

bool SegmentedLog::HasUnsyncedMark() const {
  return mark_.HasUnsynced() || mark_lags_ || !unneeded_.empty() ||
         !emptied_.empty() || first_needed_ > mark_.mark().first;
}

absl::Status SegmentedLog::Close() {
  absl::Status status = BeginSync(true);
  if (status.ok()) status = Sync();
  if (status.ok()) status = EndSync();
  if (!status.ok() || mark_lags_) return status;
  status = mark_file_->Sync();
  return absl::IsResourceExhausted(status) ? absl::OkStatus() : status;
}

const SegmentedLog::Frame* SegmentedLog::FindFrame(Token token) const {
  const auto end = frames_.begin() + static_cast<ptrdiff_t>(written_frames_);
  const auto found = std::lower_bound(
      frames_.begin(), end, token,
      [](const Frame& frame, Token wanted) { return frame.token < wanted; });
  return found == end || found->token != token ? nullptr : &*found;
}

absl::StatusOr<Record> SegmentedLog::Load(Token token) {
  const Frame* const found = FindFrame(token);
  if (found == nullptr) {
    return absl::NotFoundError(
        absl::StrCat(path(), " has no record ", token.value()));
  }
  const uint64_t begin = found->position;
  const auto behind =
      std::upper_bound(segments_.begin(), segments_.end(), begin,
                       [](uint64_t position, const SegmentHeader& header) {
                         return position < header.begin;
                       });
  const SegmentHeader& segment = *(behind - 1);
  const uint64_t at = kSegmentHeaderBytes + begin - segment.begin;
  const absl::StatusOr<std::string> frame =
      files_.Read(segment.number, at, found->size);
  if (!frame.ok()) return frame.status();
  absl::StatusOr<Record> record = DecodeFrame(identity_, *frame, begin, token);
  if (!record.ok()) {
    return absl::Status(record.status().code(),
                        absl::StrCat(files_.PathOf(segment.number), ", byte ",
                                     at, ": ", record.status().message()));
  }
  if (record->kind == RecordKind::kIndex) return AsRun(*std::move(record));
  return record;
}

bool SegmentedLog::HasFile(uint64_t number) const {
  const std::string name = SegmentName(number);
  return values_.Has(number) || std::ranges::count(unneeded_, name) > 0 ||
         std::ranges::count(emptied_, name) > 0;
}

std::optional<SyncedSegment> SegmentedLog::FindSynced(uint64_t number) const {
  if (const auto retired = values_.FindRetired(number)) return retired;
  const uint64_t first = segments_.front().number;
  const size_t index = number > first ? number - first : 0;
  const size_t named = segments_.size() - (draft_ ? 1 : 0);
  if (index >= named) return std::nullopt;
  const uint64_t end =
      index + 1 < segments_.size() ? segments_[index + 1].begin : synced_;
  return SyncedSegment{segments_[index], end};
}

void SegmentedLog::DropPending() {
  while (frames_.size() > written_frames_) frames_.pop_back();
  pending_.clear();
  names_pending_ = Token(0);
  pending_index_bytes_ = 0;
  if (moves_.empty() || moves_.back().position < written_.position()) return;
  moves_.clear();
  values_.StopCleaning();
}

}  // namespace distdb
