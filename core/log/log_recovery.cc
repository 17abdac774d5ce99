#include "core/log/log_recovery.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "core/log/header_repair.h"
#include "core/log/log_reserve.h"
#include "core/log/unfinished_snapshot.h"

namespace distdb {
namespace {

constexpr char kMarkDraftName[] = "log.synced.new";
constexpr char kFormerLogName[] = "log";  // Of format 1.
constexpr absl::string_view kFormerLogMagic = "distdblg";
constexpr char kSegmentPrefix[] = "log-";
constexpr char kRenamedSuffix[] = ".renamed";  // See RenewName.

// `status` with the file's name before it and the mend after it.
absl::Status Unusable(const Directory& directory, const std::string& name,
                      const absl::Status& status) {
  return absl::Status(
      status.code(), absl::StrCat(directory.path(), "/", name, ": ",
                                  status.message(), "; ", kCorruptedLogRemedy));
}

absl::Status Missing(const Directory& directory, const std::string& name) {
  return Unusable(directory, name, absl::DataLossError("the file is missing"));
}

absl::Status CheckIdentity(const Directory& directory, const std::string& name,
                           const LogIdentity& found,
                           const LogIdentity& expected) {
  if (found == expected) return absl::OkStatus();
  const auto describe = [](const LogIdentity& identity) {
    return absl::StrCat("node ", identity.node.value() + 1, " of cluster 0x",
                        absl::Hex(identity.cluster, absl::kZeroPad16),
                        " in epoch ", identity.epoch.value());
  };
  const uint64_t difference = found.cluster ^ expected.cluster;
  if (found.node == expected.node && found.epoch == expected.epoch &&
      difference >= kAgreedMin && difference <= kAgreedMax) {
    return absl::FailedPreconditionError(
        absl::StrCat(directory.path(), "/", name,
                     ": the cluster was created with a different "
                     "value_bytes_max, which cannot be changed; set it back, "
                     "or restore a backup into a new cluster"));
  }
  constexpr uint64_t kFormatBits = uint64_t{0xff} << 32;
  if (difference != 0 && (difference & ~kFormatBits) == 0) {
    return absl::FailedPreconditionError(absl::StrCat(
        directory.path(), "/", name,
        ": the cluster was created with a different first_entry_format; set it "
        "back, and use `distdb upgrade` to move to a later format"));
  }
  return absl::FailedPreconditionError(
      absl::StrCat(directory.path(), "/", name, ": this log belongs to ",
                   describe(found), ", but the configuration is for ",
                   describe(expected), "; correct data_dir"));
}

// People call other files so, too: what they let the node tell, for example.
absl::Status CheckFormerLog(const Directory& directory) {
  const absl::StatusOr<std::unique_ptr<File>> file =
      directory.Open(kFormerLogName);
  if (!file.ok()) return absl::OkStatus();  // A folder, or not for this user.
  const absl::StatusOr<std::string> begin =
      (*file)->Read(0, kFormerLogMagic.size());
  if (!begin.ok() || *begin != kFormerLogMagic) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(directory.path(), "/", kFormerLogName,
                   ": unsupported log format 1: this release reads format ",
                   kLogFormat, "; use the release that wrote it"));
}

// What is there of a log, by the names of files.
struct Listing {
  std::vector<uint64_t> segments;  // Ascending.
  bool has_mark = false;
};

absl::StatusOr<Listing> ListLog(Directory& directory) {
  const absl::StatusOr<std::vector<std::string>> names = directory.List();
  if (!names.ok()) return names.status();
  Listing listing;
  for (const std::string& name : *names) {
    uint64_t number = 0;
    if (name == kFormerLogName) {
      absl::Status former = CheckFormerLog(directory);
      if (!former.ok()) return former;
    }
    if (name == kSyncMarkName) listing.has_mark = true;
    if (name == kSegmentDraftName || name == kMarkDraftName) {
      absl::Status removed = RemoveUnneeded(directory, name);
      if (!removed.ok()) return removed;
    }
    const absl::string_view stem = absl::StripSuffix(name, kRenamedSuffix);
    if (!absl::SimpleAtoi(absl::StripPrefix(stem, kSegmentPrefix), &number) ||
        stem != SegmentName(number))
      continue;
    const bool is_there =
        !listing.segments.empty() && listing.segments.back() == number;
    if (stem != name) {
      const absl::Status settled =
          is_there ? RemoveUnneeded(directory, name)
                   : directory.Rename(name, SegmentName(number));
      if (!settled.ok()) return settled;
    }
    if (!is_there) listing.segments.push_back(number);
  }
  std::sort(listing.segments.begin(), listing.segments.end());
  return listing;
}

// Puts a file in place all at once: a crash leaves it whole or as it was. Where
// there is no room for all of `size`, it grows as it is written.
absl::Status PutFile(Directory& directory, const std::string& draft,
                     const std::string& name, absl::string_view bytes,
                     uint64_t size) {
  absl::StatusOr<std::unique_ptr<File>> file = directory.Create(draft);
  if (!file.ok()) return file.status();
  absl::Status status = (*file)->Reserve(size);
  if (status.ok() || absl::IsResourceExhausted(status)) {
    status = (*file)->Write(0, bytes);
  }
  if (status.ok()) status = (*file)->Sync();
  if (status.ok()) status = directory.Rename(draft, name);
  if (status.ok()) status = directory.Sync();
  if (!absl::IsResourceExhausted(status)) return status;
  const absl::Status removed = RemoveUnneeded(directory, draft);
  return removed.ok() ? status : removed;
}

// Makes the mark on disk what `bytes`, its file, say. Only then may what it
// does not count in be removed.
absl::Status RenewMark(Directory& directory, absl::string_view bytes,
                       RecoveredLog& log) {
  absl::Status status;
  if (log.mark.synced == 0) {
    // Nothing of this log has been vouched for, not even that it is there.
    status = directory.SyncPath();
    if (status.ok()) {
      status = PutFile(directory, kMarkDraftName, kSyncMarkName, bytes,
                       kSyncMarkBytes);
    }
  }
  absl::StatusOr<std::unique_ptr<File>> file = directory.Open(kSyncMarkName);
  if (!file.ok()) return status.ok() ? file.status() : status;
  log.mark_file = *std::move(file);
  if (log.mark.synced > 0) {
    // The slot that counts; the other one holds until this one does.
    constexpr size_t kHalf = kSyncMarkBytes / 2;
    const size_t at = log.mark.slot * kHalf;
    status = log.mark_file->Write(at, bytes.substr(at, kHalf));
    if (status.ok()) status = log.mark_file->Sync();
  }
  log.mark_lags = absl::IsResourceExhausted(status);
  return log.mark_lags ? absl::OkStatus() : status;
}

// Reads the mark into `log`; creates it where there is no log at all.
absl::Status OpenMark(Directory& directory, const LogIdentity& identity,
                      const Listing& listing, RecoveredLog& log) {
  absl::StatusOr<std::string> bytes = EncodeSyncMark(identity);
  if (listing.has_mark) {
    const absl::StatusOr<std::unique_ptr<File>> file =
        directory.Open(kSyncMarkName);
    if (!file.ok()) return file.status();
    bytes = (*file)->Read(0, kSyncMarkBytes + 1);
    if (!bytes.ok()) return bytes.status();
  } else if (!listing.segments.empty()) {
    return Missing(directory, kSyncMarkName);
  }
  const absl::StatusOr<SyncMark> mark = DecodeSyncMark(*bytes);
  if (!mark.ok()) return Unusable(directory, kSyncMarkName, mark.status());
  log.mark = *mark;
  absl::Status ours =
      CheckIdentity(directory, kSyncMarkName, mark->identity, identity);
  return ours.ok() ? RenewMark(directory, *bytes, log) : ours;
}

// Segments come in descending order, after those that are not retired. A file of another log, or
// without any intact frame, is left alone, and its values count as missing.
absl::Status AddRetired(const Directory& directory, uint64_t number,
                        RecoveredLog& log) {
  const absl::StatusOr<std::unique_ptr<File>> file =
      directory.Open(SegmentName(number));
  if (!file.ok()) return file.status();
  const absl::StatusOr<uint64_t> size = (*file)->Size();
  if (!size.ok()) return size.status();
  if (*size < kSegmentHeaderBytes) return absl::OkStatus();
  const LogIdentity& identity = log.mark.identity;
  std::string bytes = ReadAroundErrors(**file, kSegmentHeaderBytes);
  CorrectSegmentHeader(identity, number, bytes);
  absl::StatusOr<SegmentHeader> header = DecodeSegmentHeader(bytes);
  if (!header.ok()) {
    const SegmentHeader& next =
        log.retired.empty() ? log.segments.front() : log.retired.back().header;
    if (const auto begin = FindSegmentBegin(
            identity, ReadAroundErrors(**file, *size), next.begin))
      header = SegmentHeader{identity, number, *begin, *begin};
  }
  if (header.ok() && header->number == number && header->identity == identity)
    log.retired.push_back(
        {*header, header->begin + *size - kSegmentHeaderBytes});
  return absl::OkStatus();
}

// Leaves the segments that the mark counts in: one after the other, and at
// least one.
absl::Status SettleSegments(Directory& directory, const LogIdentity& identity,
                            uint64_t segment_bytes, RecoveredLog& log,
                            std::vector<uint64_t>& segments) {
  const SyncMark& mark = log.mark;
  while (!segments.empty() && segments.front() < mark.first) {
    absl::Status status;
    if (!mark.has_values && !log.mark_lags) {
      // Else the mark on disk may be an earlier one, which counts them in.
      status = RemoveUnneeded(directory, SegmentName(segments.front()));
    }
    if (!status.ok()) return status;
    segments.erase(segments.begin());
  }
  if (segments.empty() && mark.first == 1 && mark.synced == 0) {
    const SegmentHeader header{.identity = identity,
                               .previous = LogCrc(identity)};
    absl::Status put =
        PutFile(directory, kSegmentDraftName, SegmentName(1),
                EncodeSegmentHeader(header),
                SegmentFileBytes(segment_bytes, kSegmentHeaderBytes));
    if (!put.ok()) return put;
    segments.push_back(1);
  }
  uint64_t expected = mark.first;
  for (const uint64_t number : segments) {
    if (number != expected) return Missing(directory, SegmentName(expected));
    ++expected;
  }
  if (segments.empty()) return Missing(directory, SegmentName(mark.first));
  return absl::OkStatus();
}

absl::Status ReadHeader(const Directory& directory, const LogIdentity& identity,
                        uint64_t number, RecoveredLog& log) {
  const std::string name = SegmentName(number);
  const absl::StatusOr<std::unique_ptr<File>> file = directory.Open(name);
  if (!file.ok()) return file.status();
  absl::StatusOr<std::string> bytes = (*file)->Read(0, kSegmentHeaderBytes);
  if (!bytes.ok()) return bytes.status();
  CorrectSegmentHeader(identity, number, *bytes);
  const absl::StatusOr<SegmentHeader> header = DecodeSegmentHeader(*bytes);
  if (!header.ok()) return Unusable(directory, name, header.status());
  if (header->number != number) {
    return Unusable(
        directory, name,
        absl::DataLossError(absl::StrCat("the file name does not match its "
                                         "header, which is that of segment ",
                                         header->number)));
  }
  log.segments.push_back(*header);
  return CheckIdentity(directory, name, header->identity, identity);
}

// Puts what the last segment's file holds into `end`.
absl::Status ReadFrames(const Directory& directory, PayloadSource* source,
                        RecoveredLog& log, std::string& end) {
  log.contents.source = source;
  for (const SyncedSegment& each : log.retired)
    log.contents.named_by[each.header.begin];
  for (const SegmentHeader& each : log.segments)
    log.contents.named_by[each.begin];
  for (size_t i = 0; i < log.segments.size(); ++i) {
    const std::string name = SegmentName(log.segments[i].number);
    absl::StatusOr<std::unique_ptr<File>> file = directory.Open(name);
    if (!file.ok()) return file.status();
    absl::StatusOr<std::string> bytes =
        ReadSegmentFile(**file, log.segments[i]);
    if (!bytes.ok()) return bytes.status();
    const bool last = i + 1 == log.segments.size();
    const absl::Status status =
        ReadSegment(*bytes, last ? nullptr : &log.segments[i + 1],
                    log.mark.synced, log.contents);
    if (!status.ok()) return Unusable(directory, name, status);
    log.file = *std::move(file);
    end = *std::move(bytes);
  }
  return absl::OkStatus();
}

// Where in the last segment's file the mark ceases to vouch for it; 0: not even
// its name may be on disk.
uint64_t VouchedBytes(const RecoveredLog& log) {
  const uint64_t begin = log.segments.back().begin;
  return log.mark.synced > begin
             ? kSegmentHeaderBytes + (log.mark.synced - begin)
             : 0;
}

// A failed sync may have dropped the name, so that only a new change of it makes it durable.
// ListLog finishes this after a crash.
absl::Status RenewName(Directory& directory, const std::string& name) {
  const std::string other = name + kRenamedSuffix;
  absl::Status status = directory.Rename(name, other);
  if (status.ok()) status = directory.Rename(other, name);
  return status.ok() ? directory.Sync() : status;
}

// Without room for a copy of the last segment, makes its end durable in place. Returns `full` if
// that needs room too, or if a failed sync may have lost a part.
absl::Status KeepEnd(Directory& directory, absl::string_view used,
                     const RecoveredLog& log, const absl::Status& full) {
  const uint64_t vouched = VouchedBytes(log);
  File& file = *log.file;
  absl::Status status;
  if (log.contents.torn_bytes > 0) status = file.Truncate(used.size());
  if (status.ok()) status = file.Sync();
  if (status.ok() && !file.IsOnDisk(vouched, used.substr(vouched))) return full;
  if (status.ok() && vouched == 0)
    status = RenewName(directory, SegmentName(log.segments.back().number));
  return absl::IsResourceExhausted(status) ? full : status;
}

// Writes the last segment again where the mark does not vouch for all of it,
// and without its torn tail. All before it is on disk, or it would not have
// been begun. `bytes` is its file.
absl::Status RenewEnd(Directory& directory, uint64_t segment_bytes,
                      absl::string_view bytes, RecoveredLog& log) {
  const absl::string_view used = bytes.substr(0, log.contents.FileBytes());
  if (VouchedBytes(log) == used.size() && log.contents.torn_bytes == 0) {
    return absl::OkStatus();
  }
  LogReserve reserve(&directory, segment_bytes);
  absl::Status status = reserve.Open();
  if (!status.ok()) return status;
  const std::string name = SegmentName(log.segments.back().number);
  status = reserve.MakeRoomFor([&] {
    return PutFile(directory, kSegmentDraftName, name, used,
                   SegmentFileBytes(segment_bytes, used.size()));
  });
  if (absl::IsResourceExhausted(status)) {
    return KeepEnd(directory, used, log,
                   absl::ResourceExhaustedError(absl::StrCat(
                       "this node cannot start until there is disk space to "
                       "rewrite the last segment of its write-ahead log: ",
                       status.message())));
  }
  if (!status.ok()) return status;
  absl::StatusOr<std::unique_ptr<File>> file = directory.Open(name);
  if (!file.ok()) return file.status();
  log.file = *std::move(file);
  return absl::OkStatus();
}

// Puts all that was found on disk, and vouches for it. `bytes` is the last
// segment's file.
absl::Status SyncAll(Directory& directory, uint64_t segment_bytes,
                     absl::string_view bytes, RecoveredLog& log) {
  absl::Status status = RenewEnd(directory, segment_bytes, bytes, log);
  if (!status.ok() || log.mark_lags) return status;
  status = WriteMark(log.mark, log.contents.end, log);
  log.mark_lags = absl::IsResourceExhausted(status);
  return log.mark_lags ? absl::OkStatus() : status;
}

}  // namespace

absl::Status WithRemedy(const absl::Status& status) {
  if (!absl::IsDataLoss(status) && !absl::IsNotFound(status)) return status;
  return absl::DataLossError(
      absl::StrCat(status.message(), "; ", kCorruptedLogRemedy));
}

std::string SegmentName(uint64_t number) {
  return absl::StrFormat("%s%010d", kSegmentPrefix, number);
}

uint64_t SegmentFileBytes(uint64_t segment_bytes, uint64_t used) {
  return std::max(segment_bytes, used);
}

std::string ReadAroundErrors(const File& file, uint64_t size) {
  constexpr uint64_t kPageBytes = 4096;
  std::string bytes = file.Read(0, size).value_or("");
  while (bytes.size() < size) {
    const uint64_t end = std::min(size, bytes.size() + kPageBytes);
    bytes += file.Read(bytes.size(), end - bytes.size()).value_or("");
    bytes.resize(end);
  }
  return bytes;
}

absl::StatusOr<std::string> ReadSegmentFile(const File& file,
                                            const SegmentHeader& header) {
  const absl::StatusOr<uint64_t> size = file.Size();
  if (!size.ok()) return size.status();
  absl::StatusOr<std::string> bytes = file.Read(0, *size);
  if (bytes.ok()) CorrectSegmentHeader(header.identity, header.number, *bytes);
  return bytes;
}

absl::Status WriteMark(SyncMark from, uint64_t synced, RecoveredLog& log) {
  SyncMarkWriter writer(from);
  const SyncMarkWriter::Update update = writer.Write(from.first, synced);
  const absl::Status status = log.mark_file->Write(update.offset, update.bytes);
  if (!status.ok()) return status;
  log.mark = writer.mark();
  return log.mark_file->Sync();
}

absl::Status RemoveUnneeded(Directory& directory, const std::string& name) {
  const absl::Status status = directory.Remove(name);
  const bool is_no_harm =
      absl::IsResourceExhausted(status) || absl::IsNotFound(status);
  return is_no_harm ? absl::OkStatus() : status;
}

absl::StatusOr<RecoveredLog> RecoverLog(Directory& directory,
                                        const LogIdentity& identity,
                                        uint64_t segment_bytes,
                                        PayloadSource* source,
                                        uint64_t free_bytes) {
  absl::StatusOr<Listing> listing = ListLog(directory);
  if (!listing.ok()) return listing.status();
  const std::vector<uint64_t> all = listing->segments;
  RecoveredLog log;
  absl::Status status = OpenMark(directory, identity, *listing, log);
  if (status.ok()) {
    status = SettleSegments(directory, identity, segment_bytes, log,
                            listing->segments);
  }
  for (const uint64_t number : listing->segments) {
    if (status.ok()) status = ReadHeader(directory, identity, number, log);
  }
  if (status.ok() && free_bytes / segment_bytes < log.segments.size())
    status = DropUnfinishedSnapshot(directory, segment_bytes, log);
  for (auto it = all.rbegin(); it != all.rend() && status.ok(); ++it) {
    if (log.mark.has_values && *it < log.mark.first)
      status = AddRetired(directory, *it, log);
  }
  std::ranges::reverse(log.retired);
  std::string end;
  if (status.ok()) status = ReadFrames(directory, source, log, end);
  if (status.ok()) status = SyncAll(directory, segment_bytes, end, log);
  if (!status.ok()) return status;
  return log;
}

}  // namespace distdb
