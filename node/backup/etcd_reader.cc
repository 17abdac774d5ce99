#include "node/backup/etcd_reader.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"
#include "net/tls/sha256.h"
#include "node/backup/bolt_format.h"
#include "node/backup/etcd_auth.h"
#include "node/backup/etcd_format.h"
#include "node/backup/etcd_records.pb.h"
#include "node/backup/file_io.h"

namespace distdb {
namespace {

// Half of what the store takes, since a restore raises it.
constexpr Revision kImportedRevisionMax = Revision{1} << 61;

absl::Status VerifyTrailingHash(int fd, uint64_t bytes,
                                const ReportLine& report) {
  constexpr uint64_t kChunkBytes = uint64_t{1} << 20;
  ProgressLines progress("verifying the hash", bytes, report);
  Sha256 hash;
  for (uint64_t at = 0; at < bytes; at += kChunkBytes) {
    const absl::StatusOr<std::string> chunk =
        ReadFileRange(fd, at, std::min(kChunkBytes, bytes - at));
    if (!chunk.ok()) return chunk.status();
    hash.Add(*chunk);
    progress.Add(chunk->size());
  }
  const absl::StatusOr<std::string> stored =
      ReadFileRange(fd, bytes, Sha256::kBytes);
  if (!stored.ok()) return stored.status();
  if (*stored == hash.Finish()) return absl::OkStatus();
  return absl::DataLossError("its SHA-256 hash does not match");
}

bool HasValidRevisions(const etcd_file::KeyValue& record) {
  return record.version() >= 1 && record.create_revision() >= 1 &&
         record.create_revision() <= record.mod_revision();
}

}  // namespace

bool IsEtcdSnapshot(const std::string& path) {
  const UniqueFd fd(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  const absl::StatusOr<std::string> start =
      ReadFileRange(fd.get(), 0, bolt::kFileStart.size());
  return start.ok() && *start == bolt::kFileStart;
}

absl::StatusOr<std::unique_ptr<EtcdSnapshotReader>> EtcdSnapshotReader::Open(
    const std::string& path, const std::string& name,
    const ReportLine& report) {
  UniqueFd fd(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat about {};
  if (!fd.is_open() || fstat(fd.get(), &about) != 0)
    return absl::NotFoundError(absl::StrCat(name, ": ", std::strerror(errno)));
  // etcd holds an exclusive lock on its database.
  if (flock(fd.get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    return absl::FailedPreconditionError(
        absl::StrCat(name,
                     " is in use by etcd; stop that member, or run `etcdctl "
                     "snapshot save`"));
  }
  std::unique_ptr<EtcdSnapshotReader> reader(
      new EtcdSnapshotReader(name, std::move(fd)));
  const absl::Status status =
      reader->Verify(static_cast<uint64_t>(about.st_size), report);
  if (!status.ok()) return reader->Named(status);
  return reader;
}

absl::Status EtcdSnapshotReader::Verify(uint64_t file_bytes,
                                        const ReportLine& report) {
  const uint64_t rest = file_bytes % etcd_file::kBlockBytes;
  const uint64_t bytes = file_bytes - rest;
  BoltReader file(fd_.get(), bytes);
  if (absl::Status status = file.ReadMeta(); !status.ok()) return status;
  if (rest == Sha256::kBytes) {
    absl::Status status = VerifyTrailingHash(fd_.get(), bytes, report);
    if (!status.ok()) return status;
  } else if (rest != 0) {
    return absl::DataLossError(absl::StrCat(
        "it is truncated or extended: no snapshot has ", file_bytes, " bytes"));
  }
  if (absl::Status status = ReadContents(file, bytes, report); !status.ok())
    return status;
  if (rest == 0)
    report(name_ + " has no hash, so only its structure is verified");
  if (file.has_invalid_meta())
    report(name_ +
           " has an invalid meta page, so its last transaction may be missing");
  return absl::OkStatus();
}

absl::Status EtcdSnapshotReader::ReadContents(BoltReader& file, uint64_t bytes,
                                              const ReportLine& report) {
  using Item = BoltReader::Item;
  absl::Status status = file.ReadBuckets();
  if (!status.ok()) return status;
  // Without this, a corrupt name would drop a bucket unnoticed, even that of the auth switch.
  for (const char* bucket :
       {etcd_file::kKeyBucket, etcd_file::kMetaBucket, etcd_file::kLeaseBucket,
        etcd_file::kAuthBucket, etcd_file::kUsersBucket,
        etcd_file::kRolesBucket}) {
    if (!file.HasBucket(bucket))
      return absl::DataLossError(
          absl::StrCat("it lacks the bucket \"", bucket, "\""));
  }
  ProgressLines progress("indexing the keys", bytes, report);
  status = file.ForEach(etcd_file::kKeyBucket, [&](const Item& item) {
    progress.Add(bolt::kElementBytes + item.key.size() + item.value.size());
    return AddRevision(item);
  });
  if (!status.ok()) return status;
  progress.Add(bytes);  // The rest is free space.
  status = file.ForEach(etcd_file::kMetaBucket, [this](const Item& item) {
    return AddCompaction(item);
  });
  if (!status.ok()) return status;
  status = file.ForEach(etcd_file::kLeaseBucket,
                        [this](const Item& item) { return AddLease(item); });
  if (!status.ok()) return status;
  if (revision_ > kImportedRevisionMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        "its revision ", revision_, " exceeds distdb's limit of 2^61"));
  }
  absl::StatusOr<AuthTable> auth = ReadEtcdAuth(file, report);
  if (!auth.ok()) return auth.status();
  auth_ = *std::move(auth);
  return CheckLiveKeys(report);
}

absl::Status EtcdSnapshotReader::AddRevision(const BoltReader::Item& item) {
  const bool deletes = item.key.size() == etcd_file::kRevisionBytes + 1 &&
                       item.key.back() == etcd_file::kDeleteMark;
  const Revision revision = etcd_file::MainRevision(
      item.key.substr(0, item.key.size() - (deletes ? 1 : 0)));
  etcd_file::KeyValue record;
  if (revision == 0 || item.is_bucket || !etcd_file::Parse(item.value, record))
    return etcd_file::BadRecord("key", item.offset);
  revision_ = std::max(revision_, revision);
  if (deletes) {
    keys_.erase(record.key());
    return absl::OkStatus();
  }
  // `etcdutl snapshot restore --bump-revision` leaves an empty record.
  if (item.value.empty()) return absl::OkStatus();
  if (record.key().empty() || !HasValidRevisions(record) ||
      static_cast<Revision>(record.mod_revision()) != revision)
    return etcd_file::BadRecord("key", item.offset);
  keys_[record.key()] = {
      .in_file = {.offset = item.offset,
                  .record_bytes = static_cast<uint32_t>(item.value.size()),
                  .value_bytes = static_cast<uint32_t>(record.value().size())},
      .lease = record.lease()};
  return absl::OkStatus();
}

absl::Status EtcdSnapshotReader::AddLease(const BoltReader::Item& item) {
  etcd_file::Lease lease;
  if (!etcd_file::Parse(item.value, lease) || lease.id() == 0 ||
      item.key != etcd_file::BigEndian(static_cast<uint64_t>(lease.id())))
    return etcd_file::BadRecord("lease", item.offset);
  leases_[lease.id()] = std::clamp<int64_t>(lease.ttl(), 1, etcd_file::kTtlMax);
  return absl::OkStatus();
}

// A compaction may have removed the latest revisions, if they were deletes.
absl::Status EtcdSnapshotReader::AddCompaction(const BoltReader::Item& item) {
  if (item.key != etcd_file::kScheduledCompaction &&
      item.key != etcd_file::kFinishedCompaction)
    return absl::OkStatus();
  if (item.value.size() != etcd_file::kRevisionBytes)
    return etcd_file::BadRecord("compaction revision", item.offset);
  revision_ = std::max(revision_, etcd_file::MainRevision(item.value));
  return absl::OkStatus();
}

absl::Status EtcdSnapshotReader::CheckLiveKeys(const ReportLine& report) {
  std::vector<std::string> orphans;
  for (const auto& [key, live] : keys_) {
    if (key.size() > kKeyBytesMax ||
        live.in_file.value_bytes > kValueBytesCeiling) {
      return absl::InvalidArgumentError(
          absl::StrCat("distdb holds keys of up to 64 KiB and values of up to "
                       "16 MiB; delete ",
                       QuotedName(key), " in etcd, and take another snapshot"));
    }
    if (live.lease != 0 && !leases_.contains(live.lease))
      orphans.push_back(QuotedName(key));
    live_bytes_ += live.in_file.record_bytes;
  }
  ReportNames(report,
              "the leases of these keys are missing, so they never expire",
              orphans);
  return absl::OkStatus();
}

std::string EtcdSnapshotReader::Summary() const {
  return absl::StrCat(keys_.size(), " keys, ", leases_.size(), " leases, ",
                      auth_.users().size(), " users and ", auth_.roles().size(),
                      " roles at revision ", revision_);
}

std::vector<BackupEntry> EtcdSnapshotReader::FirstPage() const {
  std::vector<BackupEntry> page{{.kind = BackupEntry::Kind::kRevision,
                                 .lineage = {.mod_revision = revision_}}};
  for (const auto& [id, ttl] : leases_) {
    page.push_back({.kind = BackupEntry::Kind::kLease,
                    .lineage = {.lease = id},
                    .lease_seconds = ttl});
  }
  for (const AuthChange& change : auth_.AsChanges())
    page.push_back(AuthEntry(change));
  return page;
}

absl::StatusOr<std::optional<std::vector<BackupEntry>>>
EtcdSnapshotReader::Next() {
  constexpr uint64_t kBytesPerPage = uint64_t{1} << 20;
  std::vector<BackupEntry> page;
  if (entries_read_ == 0) {
    page = FirstPage();
    next_ = keys_.cbegin();
  } else {
    for (const uint64_t end = bytes_read_ + kBytesPerPage;
         next_ != keys_.cend() && bytes_read_ < end; ++next_) {
      page.push_back({.kind = BackupEntry::Kind::kExactPut,
                      .key = next_->first,
                      .lineage = {.lease = next_->second.lease},
                      .in_file = next_->second.in_file});
      bytes_read_ += next_->second.in_file.record_bytes;
    }
  }
  if (page.empty()) return std::optional<std::vector<BackupEntry>>();
  entries_read_ += page.size();
  return std::optional(std::move(page));
}

absl::Status EtcdSnapshotReader::Load(BackupEntry& entry) const {
  if (entry.in_file.record_bytes == 0) return absl::OkStatus();
  const absl::StatusOr<std::string> bytes = ReadFileRange(
      fd_.get(), entry.in_file.offset, entry.in_file.record_bytes);
  if (!bytes.ok()) return Named(bytes.status());
  etcd_file::KeyValue record;
  if (!etcd_file::Parse(*bytes, record) || record.key() != entry.key)
    return Named(absl::DataLossError("it has changed since it was verified"));
  entry.value = std::move(*record.mutable_value());
  entry.lineage.create_revision =
      static_cast<Revision>(record.create_revision());
  entry.lineage.mod_revision = static_cast<Revision>(record.mod_revision());
  entry.lineage.version = static_cast<uint64_t>(record.version());
  entry.in_file = {};
  return absl::OkStatus();
}

absl::Status EtcdSnapshotReader::Rewind() {
  entries_read_ = 0;
  bytes_read_ = 0;
  return absl::OkStatus();
}

absl::Status EtcdSnapshotReader::Named(const absl::Status& error) const {
  if (!absl::IsDataLoss(error))
    return absl::Status(error.code(),
                        absl::StrCat(name_, ": ", error.message()));
  return absl::DataLossError(
      absl::StrCat(name_, ": corrupt etcd snapshot: ", error.message(),
                   "; copy it again, or take another snapshot"));
}

}  // namespace distdb
