#include "node/backup/etcd_writer.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "net/tls/sha256.h"
#include "node/backup/etcd_auth.h"
#include "node/backup/etcd_format.h"
#include "node/backup/etcd_records.pb.h"

namespace distdb {
namespace {

// etcd's default for --max-request-bytes.
constexpr size_t kEtcdRequestBytes = size_t{1536} * 1024;
constexpr Lineage kFirstWrite{
    .create_revision = 2, .mod_revision = 2, .version = 1};

// Protobuf merges concatenated messages, so this is appended to a record.
std::string LeaseField(int64_t lease) {
  if (lease == 0) return "";
  etcd_file::KeyValue record;
  record.set_lease(lease);
  return record.SerializeAsString();
}

}  // namespace

absl::Status EtcdSnapshotWriter::Add(const std::vector<BackupEntry>& page) {
  using EntryKind = BackupEntry::Kind;
  std::string buffer;
  for (const BackupEntry& entry : page) {
    switch (entry.kind) {
      case EntryKind::kPut:
      case EntryKind::kExactPut:
        AddPut(entry, buffer);
        break;
      case EntryKind::kDelete:
        keys_.erase(entry.key);
        break;
      case EntryKind::kExpiry:
        if (const auto put = keys_.find(entry.key); put != keys_.end())
          put->second.expires_at_ms = entry.expires_at_ms;
        break;
      case EntryKind::kLease:
        leases_[entry.lineage.lease] =
            std::min(entry.lease_seconds, etcd_file::kTtlMax);
        break;
      case EntryKind::kRevision:
        has_history_ = true;
        revision_ = std::max(revision_, entry.lineage.mod_revision);
        break;
      case EntryKind::kAuth:
        if (!auth_.Apply(AuthChangeOf(entry)).ok())
          return absl::DataLossError(
              "the node sent inconsistent users and roles");
        break;
      case EntryKind::kLocalUser:
        local_users_.insert(QuotedName(entry.key));
        break;
      case EntryKind::kPutOfHistory:
        return absl::DataLossError(
            "the node sent a key without its mod revision");
      case EntryKind::kPadding:
        break;
    }
  }
  spool_bytes_ += buffer.size();
  return spool_->Write(buffer);
}

void EtcdSnapshotWriter::AddPut(const BackupEntry& put, std::string& buffer) {
  const Lineage& lineage = put.HasLineage() ? put.lineage : kFirstWrite;
  etcd_file::KeyValue record;
  record.set_key(put.key);
  record.set_value(put.value);
  record.set_create_revision(static_cast<int64_t>(lineage.create_revision));
  record.set_mod_revision(static_cast<int64_t>(lineage.mod_revision));
  record.set_version(static_cast<int64_t>(lineage.version));
  const size_t start = buffer.size();
  record.AppendToString(&buffer);
  keys_[put.key] = {.offset = spool_bytes_ + start,
                    .bytes = static_cast<uint32_t>(buffer.size() - start),
                    .revision = lineage.mod_revision,
                    .lease = lineage.lease};
  revision_ = std::max(revision_, lineage.mod_revision);
}

void EtcdSnapshotWriter::SettleLeases(int64_t now_ms) {
  for (auto& [key, record] : keys_) {
    if (!leases_.contains(record.lease)) record.lease = 0;
  }
  std::map<int64_t, int64_t> added;  // The ID, by TTL.
  std::vector<std::string> leased;
  size_t converted = 0;
  int64_t id = 1;
  for (auto& [key, record] : keys_) {
    if (record.expires_at_ms < 0) continue;
    if (record.lease != 0) {
      leased.push_back(QuotedName(key));
      continue;
    }
    const int64_t ttl = std::clamp<int64_t>(
        (record.expires_at_ms - now_ms - 1) / 1000 + 1, 1, etcd_file::kTtlMax);
    if (!added.contains(ttl)) {
      while (!leases_.try_emplace(id, ttl).second) ++id;
      added[ttl] = id;
    }
    record.lease = added[ttl];
    ++converted;
  }
  if (converted > 0) {
    report_(absl::StrCat(
        converted, " keys with an expiry time are attached to ", added.size(),
        " new leases, whose TTL runs from the start of etcd"));
  }
  ReportNames(report_,
              "these keys keep their lease, and lose their expiry time",
              leased);
}

void EtcdSnapshotWriter::ReportKeys() const {
  if (!has_history_ && !keys_.empty())
    report_(
        "the cluster has no MVCC history, so all keys get revision 2 and "
        "version 1");
  std::vector<std::string> large;
  for (const auto& [key, record] : keys_) {
    if (record.bytes > kEtcdRequestBytes) large.push_back(QuotedName(key));
  }
  ReportNames(report_,
              "these keys are exported, but too large for etcd to write again "
              "unless you raise "
              "its --max-request-bytes",
              large);
}

void EtcdSnapshotWriter::ReportUsers() const {
  ReportNames(
      report_,
      "users of the configuration file are not exported, nor their passwords",
      {local_users_.begin(), local_users_.end()});
  if (!local_users_.empty() && !auth_.is_enabled()) {
    report_(
        "WARNING: the restored etcd is open to every client that can connect; "
        "require client "
        "certificates, or add users and run `etcdctl auth enable`");
  }
}

// etcdutl takes a snapshot's revision from its last record, and bumps from there. If no key was
// written at the store's revision, that record is the delete of a key that does not exist.
absl::Status EtcdSnapshotWriter::MarkRevision() {
  const auto is_latest = [this](const auto& each) {
    return each.second.revision == revision_;
  };
  if (revision_ == 1 || std::any_of(keys_.begin(), keys_.end(), is_latest))
    return absl::OkStatus();
  etcd_file::KeyValue record;
  record.set_key("__distdb__:export");
  while (keys_.contains(record.key())) record.mutable_key()->push_back('_');
  const std::string bytes = record.SerializeAsString();
  marker_ = {.offset = spool_bytes_,
             .bytes = static_cast<uint32_t>(bytes.size()),
             .revision = revision_};
  spool_bytes_ += bytes.size();
  return spool_->Write(bytes);
}

BoltItems EtcdSnapshotWriter::KeyItems() {
  const auto order = std::make_shared<std::vector<Record*>>();
  for (auto& [key, record] : keys_) order->push_back(&record);
  std::stable_sort(order->begin(), order->end(),
                   [](const Record* a, const Record* b) {
                     return a->revision < b->revision;
                   });
  for (size_t i = 1; i < order->size(); ++i) {
    const Record& before = *(*order)[i - 1];
    if ((*order)[i]->revision == before.revision)
      (*order)[i]->sub_revision = before.sub_revision + 1;
  }
  if (marker_.bytes > 0) order->push_back(&marker_);
  const auto key = [this, order](size_t i) {
    const Record& record = *(*order)[i];
    std::string bytes =
        etcd_file::EncodeRevision(record.revision, record.sub_revision);
    if (&record == &marker_) bytes += etcd_file::kDeleteMark;
    return bytes;
  };
  const auto value_bytes = [order](size_t i) {
    return (*order)[i]->bytes + LeaseField((*order)[i]->lease).size();
  };
  const auto value = [this, order](size_t i) {
    const Record& record = *(*order)[i];
    absl::StatusOr<std::string> bytes =
        ReadFileRange(spool_->fd(), record.offset, record.bytes);
    if (bytes.ok()) *bytes += LeaseField(record.lease);
    return bytes;
  };
  return {order->size(), key, value_bytes, value};
}

std::map<std::string, BoltItems> EtcdSnapshotWriter::Buckets() {
  std::map<std::string, std::string> leases;
  for (const auto& [id, ttl] : leases_) {
    etcd_file::Lease lease;
    lease.set_id(id);
    lease.set_ttl(ttl);
    leases[etcd_file::BigEndian(static_cast<uint64_t>(id))] =
        lease.SerializeAsString();
  }
  std::map<std::string, std::string> meta;
  if (revision_ > 1) {
    meta[etcd_file::kScheduledCompaction] =
        etcd_file::EncodeRevision(revision_);
    meta[etcd_file::kFinishedCompaction] = etcd_file::EncodeRevision(revision_);
  }
  std::map<std::string, BoltItems> buckets = EtcdAuthBuckets(auth_);
  buckets[etcd_file::kKeyBucket] = KeyItems();
  buckets[etcd_file::kLeaseBucket] = BoltItems::Of(leases);
  buckets[etcd_file::kMetaBucket] = BoltItems::Of(meta);
  for (const char* name : etcd_file::kMemberBuckets)
    buckets[name] = BoltItems();
  return buckets;
}

absl::Status EtcdSnapshotWriter::Finish(OutputFile& file, int64_t now_ms) {
  absl::Status status =
      Write([&file](absl::string_view bytes) { return file.Write(bytes); },
            now_ms, report_);
  if (status.ok()) status = file.Finish();
  if (status.ok()) ReportUsers();
  return status;
}

absl::Status EtcdSnapshotWriter::Stream(const Sink& sink, int64_t now_ms) {
  absl::Status status = Write(sink, now_ms, [](const std::string& /*line*/) {});
  if (status.ok()) ReportUsers();
  return status;
}

absl::Status EtcdSnapshotWriter::Write(const Sink& sink, int64_t now_ms,
                                       const ReportLine& report_progress) {
  if (keys_.erase("") > 0)
    report_("the empty key \"\" is not exported, since etcd cannot hold it");
  ReportKeys();
  SettleLeases(now_ms);
  absl::Status status = MarkRevision();
  if (!status.ok()) return status;
  const BoltWriter database(Buckets());
  ProgressLines progress("writing the snapshot", database.file_bytes(),
                         report_progress);
  Sha256 hash;
  status = database.Write([&](absl::string_view bytes) {
    hash.Add(bytes);
    progress.Add(bytes.size());
    return sink(bytes);
  });
  return status.ok() ? sink(hash.Finish()) : status;
}

}  // namespace distdb
