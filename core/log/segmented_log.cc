#include "core/log/segmented_log.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/knob.h"
#include "core/base/little_endian.h"
#include "core/log/index_record.h"
#include "core/log/log_recovery.h"

namespace distdb {
namespace {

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
  absl::Status status = opened.log->committer_.Open();
  if (!status.ok()) return status;
  opened.log->space_ = opened.log->committer_.space();
  opened.log->reserve_bytes_ = opened.log->space_.reserve_bytes;
  return opened;
}

SegmentedLog::SegmentedLog(std::unique_ptr<Directory> directory,
                           RecoveredLog& recovered, uint64_t segment_bytes)
    : directory_(std::move(directory)),
      identity_(recovered.contents.segment.identity),
      segment_bytes_(segment_bytes),
      committer_(directory_.get(), recovered, segment_bytes),
      last_file_(committer_.file()),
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
  files_.SetLast(segments_.back().number, last_file_.get());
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
  if (repair_bytes_ >= kCopiedBytesMax) return;
  repairs_.emplace_back(value, bytes);
  repair_bytes_ += bytes.size();
}

void SegmentedLog::Review(const ValueSegments::Policy& policy) {
  policy_ = policy;
  if (has_values_) {
    for (const uint64_t number : values_.Review(policy))
      emptied_.push_back(SegmentName(number));
  }
  freeable_bytes_ = values_.CountValuelessBytes();
}

void SegmentedLog::Clean(
    absl::FunctionRef<bool(absl::Span<const Value>)> waits) {
  if (!WantsCleaning()) return;
  std::string copies;
  const auto add = [&](const Value& value, absl::string_view bytes) {
    moves_.push_back({value, copies.size()});
    copies.append(bytes.data(), bytes.size());
  };
  if (repairs_.empty()) {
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

uint64_t SegmentedLog::UnusedBytes() const {
  return space_.file_bytes - std::min(space_.file_bytes, FileBytes());
}

std::optional<uint64_t> SegmentedLog::free_bytes() const {
  if (space_.free_bytes == UINT64_MAX) return std::nullopt;
  return space_.free_bytes;
}

uint64_t SegmentedLog::RoomBytes() const {
  if (!free_bytes().has_value()) return UINT64_MAX;
  return space_.free_bytes + space_.reserve_bytes +
         (unneeded_.size() + emptied_.size()) * segment_bytes_;
}

void SegmentedLog::BeginWrite(const Room& room) {
  DISTDB_CHECK(has_pending() && !write_.has_value(), "one write at a time");
  WriteWork work{
      .frames = {.offset = FileBytes(), .trims = !is_left_, .room = room},
      .writer = written_,
      .records = frames_.size(),
      .names = std::exchange(names_pending_, Token(0)),
      .index_bytes = std::exchange(pending_index_bytes_, 0)};
  work.writer.Seal(0, pending_);
  // The reserve has no room for unused ends of segments, so a snapshot's write may grow the file.
  const uint64_t needed = room.give_up ? 1 : pending_.size();
  const bool fits = !is_left_ && needed <= UnusedBytes();
  // A segment begins only where all before it is on disk.
  if (!fits && synced_ == written_.position()) {
    work.frames.header = written_.HeaderHere(segments_.back().number + 1);
    // By the time that it has its name.
    work.frames.header->synced = work.writer.position();
  }
  spare_buffer_.clear();
  work.frames.bytes = std::exchange(pending_, std::move(spare_buffer_));
  reserve_bytes_ = room.reserve_bytes;
  write_ = std::move(work);
}

absl::Status SegmentedLog::EndWrite() {
  if (!write_.has_value()) return absl::OkStatus();
  DISTDB_CHECK(write_->result.has_value(), "the write was tried");
  WriteWork work = *std::exchange(write_, std::nullopt);
  spare_buffer_ = std::move(work.frames.bytes);
  space_ = committer_.space();
  is_short_of_room_ |= work.frames.room.give_up || !work.result->ok();
  if (!work.result->ok()) {
    DropPending();
    return *work.result;
  }
  if (const std::optional<SegmentHeader>& header = work.frames.header) {
    last_file_ = committer_.file();
    draft_ = true;
    is_left_ = false;
    segments_.push_back(*header);
    files_.SetLast(header->number, last_file_.get());
    values_.Add(*header);
    freeable_bytes_ = values_.CountValuelessBytes();
  }
  if (work.names != Token(0))
    values_.NoteNamed(written_.position(), work.names);
  if (work.index_bytes > 0)
    values_.NoteIndex(written_.position(), work.index_bytes);
  written_ = work.writer;
  written_frames_ = work.records;
  return absl::OkStatus();
}

absl::Status SegmentedLog::Write(const Room& room) {
  if (pending_.empty()) return absl::OkStatus();
  BeginWrite(room);
  write_->result = committer_.Append(write_->frames);
  return EndWrite();
}

void SegmentedLog::Discard(Token before, Token snapshots_before) {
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

void SegmentedLog::RetireBefore(uint64_t first) {
  while (segments_.front().number < first) {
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
    if (write_.has_value()) --write_->records;
  }
  freeable_bytes_ = values_.CountValuelessBytes();
}

void SegmentedLog::BeginSync(bool mark) {
  DISTDB_CHECK(!write_.has_value() || synced_ == written_.position(),
               "a refused write leaves nothing to sync");
  const bool begins = write_.has_value() && write_->frames.header.has_value();
  const uint64_t position =
      (write_.has_value() ? write_->writer : written_).position();
  work_ = {.position = position,
           .has_values = has_values_,
           .reserve_bytes = reserve_bytes_,
           .measures = std::exchange(wants_measurement_, false)};
  if (draft_ || begins)
    work_.name = SegmentName(segments_.back().number + (begins ? 1 : 0));
  // A segment without a name is not there yet.
  work_.first = std::max(
      segments_.front().number,
      std::min(first_needed_, segments_.back().number - (draft_ ? 1 : 0)));
  // An emptied segment also waits for a mark: that vouches for the snapshot which does without it.
  work_.makes_room =
      work_.first > committer_.mark().mark().first || !emptied_.empty();
  work_.sets_mark = work_.makes_room || (mark && mark_lags());
  if (work_.makes_room) RetireBefore(work_.first);
  work_.mark = (mark || unneeded_.size() > removable_) &&
               (work_.sets_mark || committer_.mark().HasUnsynced());
  // Writes wait for the sync, and a removal can take 10 ms. So a sync removes only one segment more
  // than it begins.
  work_.removals_max =
      is_short_of_room_
          ? SIZE_MAX
          : Lowered<size_t>(Knob::kRemovedSegments, work_.name.empty() ? 1 : 2);
}

absl::Status SegmentedLog::WriteFiles() {
  if (write_.has_value()) {
    const absl::Status& written =
        write_->result.emplace(committer_.Append(write_->frames));
    if (!written.ok() && !absl::IsResourceExhausted(written)) return written;
    if (!written.ok()) work_.position = synced_;
  }
  if (!work_.sets_mark) return absl::OkStatus();
  return committer_.SetMark(work_.first, synced_, work_.has_values,
                            work_.makes_room);
}

absl::Status SegmentedLog::SyncFiles() {
  absl::Status status;
  if (work_.position > synced_) status = committer_.SyncSegment(work_.name);
  // One that lags has to be written before a sync of it means anything.
  if (status.ok() && work_.mark && !mark_lags()) {
    status = committer_.SyncMark();
    work_.is_mark_synced = !mark_lags();
  }
  const size_t removals = std::min(
      work_.is_mark_synced ? unneeded_.size() : removable_, work_.removals_max);
  for (; work_.removed < removals && status.ok(); ++work_.removed)
    status = RemoveUnneeded(*directory_, unneeded_[work_.removed]);
  return status;
}

absl::Status SegmentedLog::MarkSynced() {
  const SyncMark& mark = committer_.mark().mark();
  absl::Status status;
  // If the newer slot of the mark is damaged, the other one must not name a removed segment.
  if (mark.synced != work_.position || mark_lags() || work_.removed > 0)
    status = committer_.SetMark(work_.first, work_.position, work_.has_values);
  if (work_.measures || work_.removed > 0)
    committer_.KeepReserve(work_.reserve_bytes);
  return status;
}

absl::Status SegmentedLog::Sync() {
  absl::Status status = WriteFiles();
  if (status.ok()) status = SyncFiles();
  return status.ok() ? MarkSynced() : status;
}

void SegmentedLog::EndSync() {
  DISTDB_CHECK(!write_.has_value(), "EndWrite comes first");
  if (work_.position > synced_ && !work_.name.empty()) draft_ = false;
  synced_ = work_.position;
  written_.MarkSynced(synced_);
  if (!moves_.empty() && moves_.back().position < synced_) {
    for (const Move& move : std::exchange(moves_, {}))
      values_.Place(move.value, move.position);
  }
  space_ = committer_.space();
  if (work_.is_mark_synced) removable_ = unneeded_.size();
  for (size_t i = 0; i < work_.removed; ++i) unneeded_.pop_front();
  removable_ -= work_.removed;
  if (work_.removed > 0 && unneeded_.empty()) is_short_of_room_ = false;
}

bool SegmentedLog::HasUnsyncedMark() const {
  return committer_.mark().HasUnsynced() || mark_lags() || !unneeded_.empty() ||
         !emptied_.empty() || first_needed_ > committer_.mark().mark().first;
}

absl::Status SegmentedLog::Close() {
  BeginSync(/*mark=*/true);
  const absl::Status status = Sync();
  if (!status.ok()) return status;
  EndSync();
  return mark_lags() ? status : committer_.SyncMark();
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
