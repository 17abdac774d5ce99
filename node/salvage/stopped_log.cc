#include "node/salvage/stopped_log.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "core/log/crc32c.h"
#include "core/log/header_repair.h"
#include "core/log/index_record.h"
#include "core/log/log_recovery.h"
#include "core/log/record_codec.h"
#include "node/salvage/segment_scan.h"

namespace distdb {
namespace {

std::string ReadableBytesOf(const Directory& directory,
                            const std::string& name) {
  const absl::StatusOr<std::unique_ptr<File>> file = directory.Open(name);
  return file.ok() ? ReadAroundErrors(**file, (*file)->Size().value_or(0)) : "";
}

absl::StatusOr<std::vector<uint64_t>> ListSegments(const Directory& directory) {
  const absl::StatusOr<std::vector<std::string>> names = directory.List();
  if (!names.ok()) return names.status();
  std::vector<uint64_t> numbers;
  for (const std::string& name : *names) {
    uint64_t number = 0;
    if (absl::SimpleAtoi(absl::StripPrefix(name, "log-"), &number) &&
        name == SegmentName(number)) {
      numbers.push_back(number);
    } else if (name != kSyncMarkName) {
      continue;
    }
    const absl::Status opened = directory.Open(name).status();
    if (absl::IsPermissionDenied(opened))
      return absl::PermissionDeniedError(absl::StrCat(
          opened.message(), "; run the command as the owner of that file"));
  }
  if (numbers.empty())
    return absl::NotFoundError(
        absl::StrCat(directory.path(),
                     " has no write-ahead log; pass the directory that holds a "
                     "node's files log-*"));
  return numbers;
}

}  // namespace

absl::StatusOr<std::unique_ptr<StoppedLog>> StoppedLog::Open(
    std::unique_ptr<const Directory> directory, bool reads_retired) {
  std::unique_ptr<StoppedLog> log(new StoppedLog(std::move(directory)));
  if (absl::Status loaded = log->Load(reads_retired); !loaded.ok())
    return loaded;
  return log;
}

absl::Status StoppedLog::Load(bool reads_retired) {
  constexpr size_t kOpenFilesMax = 64;
  files_.SetOpenMax(kOpenFilesMax);
  const absl::StatusOr<std::vector<uint64_t>> numbers =
      ListSegments(*directory_);
  if (!numbers.ok()) return numbers.status();
  first_ = numbers->front();
  ReadMark();
  std::vector<uint64_t> headless;
  for (const uint64_t number : *numbers) {
    const absl::StatusOr<SegmentHeader> header = DecodeSegmentHeader(
        files_.Read(number, 0, kSegmentHeaderBytes).value_or(""));
    if (!header.ok()) {
      headless.push_back(number);
    } else if (header->number == number &&
               header->identity == identity_.value_or(header->identity)) {
      identity_ = header->identity;
      headers_[number] = *header;
    }
  }
  if (!identity_.has_value()) {
    return absl::DataLossError(absl::StrCat(
        directory_->path(),
        ": the sync mark and all segment headers are damaged, or of a later "
        "release; use another node, or the release that wrote them"));
  }
  for (const uint64_t number : headless) InferHeader(number);
  while (reads_retired && headers_.contains(first_ - 1)) --first_;
  uint64_t expected = first_;
  for (const auto& [number, header] : headers_) {
    numbers_[header.begin] = number;
    if (number < first_) continue;
    if (number > expected) NoteLostSegments(expected, number - 1);
    ReadRecords(header, number == numbers->back());
    expected = number + 1;
  }
  const uint64_t last = std::max(first_, numbers->back());
  if (expected <= last) NoteLostSegments(expected, last);
  return absl::OkStatus();
}

void StoppedLog::ReadMark() {
  const absl::StatusOr<SyncMark> mark =
      DecodeSyncMark(ReadableBytesOf(*directory_, kSyncMarkName));
  if (!mark.ok()) {
    damage_.push_back(absl::StrCat(kSyncMarkName,
                                   " is missing or unreadable, so a loss at "
                                   "the end of the log would go unnoticed"));
    return;
  }
  mark_ = *mark;
  identity_ = mark->identity;
  first_ = mark->first;
}

void StoppedLog::InferHeader(uint64_t number) {
  const std::string name = SegmentName(number);
  damage_.push_back(name + ": the segment header");
  const std::string file = ReadableBytesOf(*directory_, name);
  uint64_t limit = UINT32_MAX;
  if (const auto next = headers_.upper_bound(number); next != headers_.end()) {
    limit = next->second.begin;
  } else if (mark_.has_value()) {
    limit = mark_->synced + file.size();
  } else if (!headers_.empty()) {
    limit += headers_.rbegin()->second.begin;
  }
  if (const auto begin = FindSegmentBegin(identity(), file, limit))
    headers_[number] = {identity(), number, *begin, /*synced=*/*begin};
}

void StoppedLog::NoteLostSegments(uint64_t first, uint64_t last) {
  damage_.push_back(absl::StrCat(
      SegmentName(first), first == last ? "" : " to " + SegmentName(last),
      ": missing or unreadable",
      mark_.has_value() ? "" : ", or removed because no longer needed"));
  gaps_.push_back({records_.size()});
}

void StoppedLog::ReadRecords(const SegmentHeader& header, bool is_last) {
  using Kind = ScannedRange::Kind;
  const std::string name = SegmentName(header.number);
  std::string file = ReadableBytesOf(*directory_, name);
  const auto offset_of = [&](uint64_t position) {
    return std::max(position, header.begin) - header.begin +
           kSegmentHeaderBytes;
  };
  uint64_t synced = offset_of(header.synced);
  if (const auto next = headers_.find(header.number + 1);
      next != headers_.end()) {
    synced = offset_of(next->second.begin);
    if (file.size() > synced) file.resize(synced);
  } else {
    synced =
        std::max(synced, is_last && mark_.has_value() ? offset_of(mark_->synced)
                                                      : UsedBytes(file));
  }
  for (const auto& [kind, offset, end] :
       ScanSegment(file, LogCrc(identity()), header.begin, synced)) {
    const uint64_t at = offset + kLogFrameHeaderBytes;
    const uint64_t position = header.begin + at - kSegmentHeaderBytes;
    const absl::string_view body = absl::ClippedSubstr(file, at, end - at);
    if ((kind == Kind::kIntact || kind == Kind::kDamagedHeader) &&
        AddRecord(body, position)) {
      if (kind == Kind::kDamagedHeader)
        damage_.push_back(absl::StrCat(name, ": the frame header at byte ",
                                       offset, ", but not its record"));
      continue;
    }
    damage_.push_back(
        is_last && offset >= UsedBytes(file)
            ? absl::StrCat(
                  name, ": the log ends at byte ", offset, ", but ",
                  end - offset,
                  " more bytes were synced, here or in a missing segment")
            : absl::StrCat(name, ": bytes ", offset, " to ", end - 1));
    gaps_.push_back({records_.size()});
    if (kind != Kind::kUnreadable)
      gaps_.back().body = Extent{position, static_cast<uint32_t>(body.size())};
  }
}

bool StoppedLog::AddRecord(absl::string_view body, uint64_t position) {
  const Token token(records_.size() + 1);
  absl::StatusOr<Record> record = DecodeRecord(body, token, this);
  if (!record.ok()) return false;
  if (record->kind == RecordKind::kCopies) return true;
  if (record->kind == RecordKind::kIndex) {
    const size_t size = record->payload.size();
    const auto index = IndexPayload::Parse(body.substr(body.size() - size));
    if (!index.has_value()) return false;
    record->kind = RecordKind::kSnapshotEntries;
    record->payload =
        Payload::OnDisk(this, token.value(), size - index->trailing_bytes());
  }
  records_.push_back(*std::move(record));
  bodies_.push_back(
      {position, static_cast<uint32_t>(body.size()), Crc32c(body)});
  return true;
}

std::string StoppedLog::ReadExtent(const Extent& extent) {
  const auto next = numbers_.upper_bound(extent.position);
  if (next == numbers_.begin()) return "";
  const auto& [begin, number] = *std::prev(next);
  absl::StatusOr<std::string> bytes = files_.Read(
      number, kSegmentHeaderBytes + extent.position - begin, extent.size);
  // A lack of file descriptors is no damage.
  if (absl::IsResourceExhausted(bytes.status())) status_.Update(bytes.status());
  return std::move(bytes).value_or("");
}

std::optional<std::string> StoppedLog::ReadVerified(const Extent& extent) {
  std::string bytes = ReadExtent(extent);
  if (bytes.size() != extent.size || Crc32c(bytes) != extent.crc)
    return std::nullopt;
  return bytes;
}

std::optional<Record> StoppedLog::ReadUnverified(const Gap& gap) {
  if (!gap.body.has_value()) return std::nullopt;
  absl::StatusOr<Record> record = DecodeRecord(ReadExtent(*gap.body), Token(0));
  if (!record.ok() || record->instance.epoch != identity().epoch)
    return std::nullopt;
  if (record->kind == RecordKind::kIndex)
    record->kind = RecordKind::kSnapshotEntries;
  return *std::move(record);
}

Payload StoppedLog::Read(uint64_t token) {
  absl::StatusOr<Record> record =
      DecodeRecord(ReadVerified(bodies_[token - 1]).value_or(""), Token(token));
  if (!record.ok()) {
    status_.Update(absl::UnavailableError(
        absl::StrCat(directory_->path(),
                     ": a record could be read once but not again; copy the "
                     "directory to a working disk, and retry there")));
    return Payload(std::string());
  }
  if (record->kind != RecordKind::kIndex) return std::move(record->payload);
  absl::string_view run = record->payload.bytes();
  const IndexPayload index = *IndexPayload::Parse(run);
  run.remove_suffix(index.trailing_bytes());
  std::vector<Value> values;
  for (size_t i = 0; i < index.count(); ++i)
    PlaceAt(values.emplace_back(index.Unplaced(i)), index.PositionOf(i));
  return Payload(std::string(run), std::move(values));
}

bool StoppedLog::Place(const Value& value, Token record, size_t offset) {
  const size_t index = record.value() - 1;
  if (index >= records_.size()) return false;
  const Extent& body = bodies_[index];
  PlaceAt(value,
          body.position + body.size - records_[index].payload.size() + offset);
  return true;
}

void StoppedLog::PlaceAt(const Value& value, uint64_t position) {
  value.shared()->source = this;
  value.shared()->position = position;
}

bool StoppedLog::Read(Value::Shared& value, std::string& to) {
  if (auto bytes = ReadVerified({value.position, value.size, value.crc})) {
    to = *std::move(bytes);
    return true;
  }
  if (on_damage_ == nullptr) return false;
  on_damage_(Value(&value));
  to.assign(value.size, '\0');
  return true;
}

}  // namespace distdb
