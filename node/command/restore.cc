#include "node/command/restore.h"

#include <time.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/hash/hash.h"
#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/types/span.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/etcd/refusals.h"
#include "core/protocol/entry_format.h"
#include "core/replica/protocol.h"
#include "core/store/value_factory.h"
#include "node/backup/page.h"
#include "node/command/restore_pipeline.h"
#include "node/command/restore_users.h"
#include "node/redis/commands/history_commands.h"

namespace distdb {
namespace {

// Entries go out together up to these, so that one write costs little beside
// its bytes and is far from any limit.
constexpr size_t kWriteBytes = 256 * 1024;
constexpr size_t kWriteEntries = 4096;

// More writes than clients will have made since the backup.
constexpr Revision kFarAbove = 1'000'000'000;
constexpr size_t kLeasesAtOnce = 1'000;

int64_t MillisecondsSince1970() {
  timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  return now.tv_sec * 1'000 + now.tv_nsec / kMillisecond;
}

// Not 0, and within Redis' integers.
uint64_t DrawRestoreId() {
  std::random_device random;
  return std::uniform_int_distribution<uint64_t>(1, INT64_MAX)(random);
}

class Restorer {
 public:
  Restorer(const BackupSource* source, const Demands* demands,
           DatabaseClient* client, ReportLine report)
      : source_(*source),
        demands_(*demands),
        client_(*client),
        report_(std::move(report)),
        pipeline_(client, report_) {}

  // All that comes before the first page. With `overwrites` the cluster may hold keys.
  absl::Status Begin(bool overwrites) {
    // A client that may not restore the users fails before it has written anything.
    absl::Status status = demands_.users.empty()
                              ? absl::OkStatus()
                              : WriteUsers({"AUTH", NoUserChanges()}, 0);
    if (status.ok() || IsRestoreInProgress(status))
      status = KeepClientsOut(overwrites);
    return status.ok() ? BeginRevisions() : status;
  }

  absl::Status Write(std::vector<BackupEntry> page) {
    if (absl::Status made = Prepare(page); !made.ok()) return made;
    return WriteInBatches(std::move(page));
  }

  // Waits for the writes of the pages so far.
  absl::Status Flush() { return pipeline_.Flush(); }

  // All that comes after the last page, and after Flush.
  absl::Status Finish(const UserRequests& users) {
    absl::Status status = WriteLeasedKeys();
    for (const std::string& request : users.first) {
      if (status.ok()) status = WriteUsers({"AUTH", request}, id_);
    }
    if (!status.ok()) return status;
    if (id_ != 0) {
      std::vector<std::string> words{"FINISH", absl::StrCat(id_)};
      if (!users.last.empty()) words.push_back(users.last);
      return WriteFinish(words);
    }
    status = Mark(Kind::kDelete);
    return status.ok() && !users.last.empty() ? WriteLast({"AUTH", users.last})
                                              : status;
  }

  // What the operator can do after a failure.
  const char* Remedy() const {
    return id_ != 0
               ? "; unless another restore has replaced this one, the cluster "
                 "refuses its clients until you repeat it, or run `distdb "
                 "restore --abandon`"
               : "; the restore is incomplete, and what it wrote "
                 "remains; repeat it with --force";
  }

 private:
  using Kind = BackupEntry::Kind;

  // If the cluster is empty, or half restored.
  absl::Status KeepClientsOut(bool overwrites) {
    const uint64_t id = DrawRestoreId();
    std::vector<std::string> words{"BEGIN", absl::StrCat(id)};
    if (demands_.replaces_users) words.emplace_back("USERS");
    const absl::Status begun = Restore(words, 0);
    const absl::string_view why = begun.message();
    if (absl::EndsWith(why, etcd::IsNotEmpty().why)) {
      if (!overwrites)
        return absl::FailedPreconditionError(etcd::IsNotEmpty().why);
      if (demands_.replaces_users)
        report_(
            "Warning: this cluster is open until the restore ends, and keeps "
            "any users that its clients have added; afterwards check `etcdctl "
            "user list`");
      if (!demands_.leases.empty())
        report_(
            "Warning: a lease that this cluster already has keeps its TTL and "
            "its remaining time, and its restored keys expire with it");
      return absl::OkStatus();
    }
    // NOPERM: a user with key patterns, or a grant of a prefix, restores a part of the cluster.
    if (!absl::StartsWith(why, "ERR ") && !absl::StartsWith(why, "NOPERM")) {
      id_ = id;
      return begun;
    }
    const absl::StatusOr<int64_t> keys = client_.KeyCount();
    if (!keys.ok() || *keys > 0) return keys.status();
    report_(
        "Warning: clients are served during this restore; to refuse them it "
        "needs mode raft or ordered, and permission for all keys");
    return Mark(Kind::kPut);
  }

  // Puts or deletes kRestoreMarkerKey.
  absl::Status Mark(Kind kind) {
    const absl::Status status =
        WriteAndFlush({{.kind = kind, .key = kRestoreMarkerKey}});
    return absl::StartsWith(status.message(), "NOPERM") ? absl::OkStatus()
                                                        : status;
  }

  absl::Status BeginRevisions() {
    if (demands_.revision == 0) return absl::OkStatus();
    const std::string revision = absl::StrCat(demands_.revision + kFarAbove);
    const absl::Status begun = Restore({"REVISION", revision}, id_);
    if (id_ == 0 && absl::StartsWith(begun.message(), "ERR ")) {
      const bool lacks_command =
          absl::StrContains(begun.message(), "unknown command");
      report_(
          absl::StrCat("restoring without revisions, and with expiry times "
                       "instead of leases: ",
                       lacks_command ? "this cluster's mode has neither"
                                     : begun.message().substr(4)));
      return absl::OkStatus();
    }
    keeps_history_ = begun.ok();
    return begun;
  }

  absl::Status WriteUsers(const std::vector<std::string>& words, uint64_t id) {
    absl::Status status = Restore(words, id);
    if (!absl::StartsWith(status.message(), "NOPERM")) return status;
    return absl::AbortedError(
        absl::StrCat(status.message(),
                     "; restoring users needs the role root, or the "
                     "permissions read, write and backup"));
  }

  // The request with UserRequests::last may end the session before its reply. Then it shows that
  // the request was applied if the same credentials are refused, and it sets their password.
  absl::Status WriteLast(const std::vector<std::string>& words) {
    const absl::Status status = WriteUsers(words, 0);
    if (!absl::IsUnavailable(status)) return status;
    absl::StatusOr<DatabaseClient> again =
        DatabaseClient::Connect(client_.access());
    if (absl::StartsWith(again.status().message(), "WRONGPASS") &&
        demands_.users.users().contains(client_.access().user))
      return absl::OkStatus();
    if (!again.ok()) return status;
    client_ = *std::move(again);
    return WriteUsers(words, 0);
  }

  // The same, but a node confirms this step to anybody who knows the id.
  absl::Status WriteFinish(const std::vector<std::string>& words) {
    const absl::Status status = WriteUsers(words, 0);
    if (status.ok()) return status;
    DatabaseClient::Access access = client_.access();
    absl::StatusOr<DatabaseClient> again = DatabaseClient::Connect(access);
    access.password.clear();
    if (!again.ok()) again = DatabaseClient::Connect(std::move(access));
    if (!again.ok()) return status;
    client_ = *std::move(again);
    const absl::Status repeated = WriteUsers(words, 0);
    // During a restore, nobody else can have enabled authentication.
    return absl::StartsWith(repeated.message(), "NOAUTH")
               ? absl::AbortedError(etcd::IsSuperseded().why)
               : repeated;
  }

  // Unless clients are kept out, a lease's time runs from its grant. So leases and their keys come
  // last, and the shortest last of all.
  absl::Status WriteLeasedKeys() {
    if (!keeps_history_) return absl::OkStatus();
    std::map<int64_t, std::vector<BackupEntry>> keys;
    uint64_t total = 0;
    for (auto& [key, entry] : leased_) {
      total += key.size() + entry.ValueBytes();
      keys[entry.lineage.lease].push_back(std::move(entry));
    }
    ProgressLines progress("leased keys", total, report_);
    std::vector<LeaseWithKeys> leases;
    for (const auto& [id, seconds] : demands_.leases)
      leases.push_back({id, seconds, std::move(keys[id])});
    std::stable_sort(
        leases.begin(), leases.end(),
        [](const auto& a, const auto& b) { return a.seconds > b.seconds; });
    if (!leases.empty())
      report_(absl::StrCat("leases: ", leases.size(),
                           ", attached keys: ", leased_.size()));
    for (absl::Span<const LeaseWithKeys> rest = leases; !rest.empty();) {
      size_t count = 1;
      for (size_t bytes = rest[0].Bytes();
           count < std::min(rest.size(), kLeasesAtOnce); ++count) {
        bytes += rest[count].Bytes();
        if (bytes > kWriteBytes) break;
      }
      if (absl::Status done = WriteLeases(rest.first(count)); !done.ok())
        return done;
      for (const LeaseWithKeys& lease : rest.first(count))
        progress.Add(lease.Bytes());
      rest.remove_prefix(count);
    }
    return absl::OkStatus();
  }

  struct LeaseWithKeys {
    int64_t id = 0;
    int64_t seconds = 0;
    std::vector<BackupEntry> keys;

    size_t Bytes() const {
      size_t bytes = 0;
      for (const BackupEntry& each : keys)
        bytes += each.key.size() + each.ValueBytes();
      return bytes;
    }
  };

  absl::Status WriteAndFlush(std::vector<BackupEntry> entries) {
    absl::Status status = WriteInBatches(std::move(entries));
    status.Update(Flush());
    return status;
  }

  // The last batches may still be in flight afterwards.
  absl::Status WriteInBatches(std::vector<BackupEntry> page) {
    // What does not expire goes out first, and together: the rest takes a command each.
    std::stable_partition(page.begin(), page.end(), std::not_fn(Expires));
    std::vector<BackupEntry> together;
    size_t bytes = 0;
    for (BackupEntry& entry : page) {
      const size_t size = entry.key.size() + entry.ValueBytes();
      const bool fits =
          bytes + size <= kWriteBytes && together.size() < kWriteEntries &&
          (together.empty() || (together.front().kind == entry.kind &&
                                Expires(together.front()) == Expires(entry)));
      if (!fits && !together.empty()) {
        absl::Status status = WriteTogether(std::exchange(together, {}));
        if (!status.ok()) return status;
        bytes = 0;
      }
      bytes += size;
      if (absl::Status loaded = source_.Load(entry); !loaded.ok())
        return loaded;
      together.push_back(std::move(entry));
    }
    return together.empty() ? absl::OkStatus()
                            : WriteTogether(std::move(together));
  }

  static bool Expires(const BackupEntry& entry) {
    return entry.expires_at_ms != 0;
  }

  absl::Status Restore(const std::vector<std::string>& words, uint64_t id) {
    return pipeline_.WriteAlone(DatabaseClient::RestoreRequests(words, id));
  }

  absl::Status WriteLeases(absl::Span<const LeaseWithKeys> leases) {
    std::vector<std::string> words{"LEASES"};
    std::vector<BackupEntry> keys;
    for (const LeaseWithKeys& lease : leases) {
      words.insert(words.end(),
                   {absl::StrCat(lease.id), absl::StrCat(lease.seconds)});
      keys.insert(keys.end(), lease.keys.begin(), lease.keys.end());
    }
    absl::Status status = Restore(words, id_);
    if (status.ok()) status = WriteAndFlush(std::move(keys));
    if (!absl::EndsWith(status.message(), etcd::NoSuchLease().why))
      return status;
    if (leases.size() > 1) {
      // Only the keys of the lease that has expired may be left out.
      status = WriteLeases(leases.first(leases.size() / 2));
      return status.ok() ? WriteLeases(leases.subspan(leases.size() / 2))
                         : status;
    }
    report_(absl::StrCat(
        "lease ", leases[0].id, " of ", leases[0].seconds,
        " s expired while its keys were being written, so they expired too"));
    // An earlier page may have had these keys without the lease.
    std::vector<BackupEntry> deletes;
    for (const BackupEntry& each : leases[0].keys)
      deletes.push_back({.kind = Kind::kDelete, .key = each.key});
    return WriteAndFlush(std::move(deletes));
  }

  // Leaves what is to be written as it is to be written, and sets leased keys aside.
  absl::Status Prepare(std::vector<BackupEntry>& page) {
    if (absl::Status joined = JoinExpiries(page); !joined.ok()) return joined;
    std::vector<BackupEntry> prepared;
    for (BackupEntry& entry : page) {
      if (entry.kind == Kind::kLease || entry.kind == Kind::kRevision ||
          entry.kind == Kind::kPadding || entry.kind == Kind::kAuth ||
          entry.kind == Kind::kLocalUser) {
        continue;
      }
      // The backup was taken during a restore.
      if (entry.key == kRestoreMarkerKey) continue;
      if (entry.HasLineage() && !keeps_history_) {
        entry.kind = Kind::kPut;
        const auto lease = demands_.leases.find(entry.lineage.lease);
        if (lease != demands_.leases.end()) {
          entry.expires_at_ms = std::min<int64_t>(
              Expires(entry) ? entry.expires_at_ms : INT64_MAX,
              MillisecondsSince1970() + 1'000 * lease->second);
        }
      }
      // Earlier releases saved no revisions of an expiring key, and SET cannot take the largest
      // values of etcd's API.
      if (keeps_history_ && entry.kind == Kind::kPut && Expires(entry) &&
          entry.ValueBytes() > kValueBytesMax) {
        entry.kind = Kind::kPutOfHistory;
        entry.lineage = {.create_revision = 1, .version = 1};
      }
      if (entry.HasLineage() && LeaseOf(entry) != 0) {
        BackupEntry& latest = leased_[entry.key];
        latest = std::move(entry);
        continue;
      }
      leased_.erase(entry.key);  // It changed while the backup was made.
      prepared.push_back(std::move(entry));
    }
    page = std::move(prepared);
    return absl::OkStatus();
  }

  // Entries of one kind, as the node's commands take them.
  absl::Status WriteTogether(std::vector<BackupEntry> entries) {
    RestorePipeline::Batch batch;
    batch.keys.reserve(entries.size());
    for (const BackupEntry& each : entries)
      batch.keys.insert(absl::HashOf(each.key));
    batch.requests = entries.front().HasLineage()
                         ? KeysWithLineage(std::move(entries))
                         : PlainWrites(std::move(entries));
    return pipeline_.Add(std::move(batch));
  }

  DatabaseClient::Requests KeysWithLineage(
      std::vector<BackupEntry> entries) const {
    const bool is_exact = entries.front().kind == Kind::kExactPut;
    std::vector<std::string> words{is_exact ? "IMPORT" : "KEYS"};
    DatabaseClient::Expiries expiries;
    for (BackupEntry& each : entries) {
      if (Expires(each)) expiries.emplace_back(each.key, each.expires_at_ms);
      words.push_back(std::move(each.key));
      words.push_back(std::move(each.value));
      words.push_back(absl::StrCat(LeaseOf(each)));
      words.push_back(absl::StrCat(each.lineage.create_revision));
      words.push_back(absl::StrCat(each.lineage.version));
      if (is_exact) words.push_back(absl::StrCat(each.lineage.mod_revision));
    }
    return DatabaseClient::RestoreRequests(std::move(words), id_, expiries);
  }

  DatabaseClient::Requests PlainWrites(std::vector<BackupEntry> entries) const {
    std::vector<Mutation> mutations;
    for (BackupEntry& each : entries) {
      Mutation& mutation = mutations.emplace_back();
      mutation.kind =
          each.kind == Kind::kPut ? MutationKind::kPut : MutationKind::kDelete;
      mutation.key = std::move(each.key);
      mutation.value = std::move(each.value);
      if (Expires(each)) {
        mutation.expiry = {Expiry::Kind::kAt, each.expires_at_ms};
      }
    }
    return DatabaseClient::WriteRequests(std::move(mutations), id_);
  }

  // A lease that ended while the backup was made has taken the key with it, as a later page
  // says.
  int64_t LeaseOf(const BackupEntry& entry) const {
    return demands_.leases.contains(entry.lineage.lease) ? entry.lineage.lease
                                                         : 0;
  }

  const BackupSource& source_;
  const Demands& demands_;
  DatabaseClient& client_;
  const ReportLine report_;
  RestorePipeline pipeline_;
  uint64_t id_ = 0;  // Of the RestoreState. 0: clients are not kept out.
  bool keeps_history_ = false;
  std::map<std::string, BackupEntry> leased_;  // By key, until Finish.
};

}  // namespace

std::string SizeText(uint64_t bytes) {
  const bool is_small = bytes < (1 << 20);
  return absl::StrFormat(
      "%.1f %s", static_cast<double>(bytes) / (is_small ? 1 << 10 : 1 << 20),
      is_small ? "KiB" : "MiB");
}

absl::Status JoinExpiries(std::vector<BackupEntry>& page) {
  using Kind = BackupEntry::Kind;
  std::vector<BackupEntry> joined;
  for (BackupEntry& entry : page) {
    if (entry.kind != Kind::kExpiry) {
      joined.push_back(std::move(entry));
      continue;
    }
    const auto follows = [&](Kind kind) {
      return !joined.empty() && joined.back().key == entry.key &&
             joined.back().kind == kind;
    };
    if (!follows(Kind::kPut))
      return absl::DataLossError("the backup has an expiry without its value");
    BackupEntry put = std::move(joined.back());
    joined.pop_back();
    put.expires_at_ms = entry.expires_at_ms;
    if (follows(Kind::kPutOfHistory)) {
      put.kind = Kind::kPutOfHistory;
      put.lineage = joined.back().lineage;
      joined.pop_back();
    }
    joined.push_back(std::move(put));
  }
  page = std::move(joined);
  return absl::OkStatus();
}

absl::StatusOr<Demands> ReadDemands(BackupSource& backup) {
  Demands demands;
  for (;;) {
    absl::StatusOr<std::optional<std::vector<BackupEntry>>> page =
        backup.Next();
    if (!page.ok()) return page.status();
    if (!page->has_value()) return demands;
    if (absl::Status joined = JoinExpiries(**page); !joined.ok()) return joined;
    for (const BackupEntry& entry : **page) {
      demands.value_bytes = std::max(demands.value_bytes, entry.ValueBytes());
      if (PutsKey(entry)) {
        ++demands.keys;
        demands.bytes += entry.key.size() + entry.ValueBytes();
        if (entry.ValueBytes() >= kStoredBytesMin)
          demands.stored_bytes += entry.ValueBytes() - sizeof(Value::Shared);
      }
      demands.has_mod_revisions |= entry.kind == BackupEntry::Kind::kExactPut;
      if (entry.key == kRestoreMarkerKey)
        demands.is_partial = entry.kind != BackupEntry::Kind::kDelete;
      if (entry.kind == BackupEntry::Kind::kRevision) {
        demands.revision = entry.lineage.mod_revision;
      } else if (entry.kind == BackupEntry::Kind::kLease) {
        demands.leases[entry.lineage.lease] = entry.lease_seconds;
      } else if (entry.kind == BackupEntry::Kind::kAuth &&
                 !demands.users.Apply(AuthChangeOf(entry)).ok()) {
        return absl::DataLossError(
            "the backup's users and roles are inconsistent; take another "
            "backup");
      }
    }
  }
}

absl::Status CheckDemands(const Demands& demands, const std::string& status) {
  size_t value_bytes_max = 0;
  uint32_t format = 0;
  if (!absl::SimpleAtoi(ValueInStatus(status, "value_bytes_max"),
                        &value_bytes_max)) {
    return absl::InvalidArgumentError(
        "the node does not report value_bytes_max; upgrade it to this release");
  }
  if (HasOrderedLog(status) &&
      absl::SimpleAtoi(ValueInStatus(status, "entry_format"), &format) &&
      format < kLatestEntryFormat)
    return absl::InvalidArgumentError(ReadOnlyUntilUpgrade().message());
  const size_t extra =
      demands.revision > 0 && HasOrderedLog(status) ? kEtcdExtraBytes : 0;
  if (demands.value_bytes > value_bytes_max + extra) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the backup has a value of ", demands.value_bytes,
        " bytes, but this cluster accepts at most ", value_bytes_max,
        "; restore it into one made by `distdb init --value_max=",
        (demands.value_bytes + kValueBytesMax - 1) / kValueBytesMax, "MiB`"));
  }
  return absl::OkStatus();
}

absl::StatusOr<uint64_t> WriteBackup(BackupSource& backup,
                                     const Demands& demands, bool overwrites,
                                     DatabaseClient& client,
                                     const ReportLine& report) {
  client.set_call_timeout(kRestoreTimeout + 10 * kSecond);
  Restorer restorer(&backup, &demands, &client, report);
  const UserRequests users =
      PlanUserRequests(demands.users, client.access().user);
  absl::Status status = restorer.Begin(overwrites);
  for (uint64_t tenths = 0; status.ok();) {
    absl::StatusOr<std::optional<std::vector<BackupEntry>>> page =
        backup.Next();
    if (page.ok() && !page->has_value()) break;
    status = page.ok() ? restorer.Write(**std::move(page)) : page.status();
    if (status.ok() && backup.TenthsRead() > tenths) {
      tenths = backup.TenthsRead();
      report(
          absl::StrCat(tenths * 10, "%, ", backup.EntriesRead(), " entries"));
    }
  }
  status.Update(restorer.Flush());
  if (status.ok()) status = restorer.Finish(users);
  if (status.ok()) return backup.EntriesRead();
  const absl::string_view why = status.message();
  if (absl::IsFailedPrecondition(status) || absl::StartsWith(why, "NOPERM") ||
      absl::EndsWith(why, etcd::IsSuperseded().why))
    return status;
  return absl::Status(status.code(), absl::StrCat(why, restorer.Remedy()));
}

}  // namespace distdb
