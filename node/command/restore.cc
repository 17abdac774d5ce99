#include "node/command/restore.h"

#include <time.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/command.h"
#include "core/types.h"
#include "node/backup/page.h"

namespace distdb {
namespace {

// Entries go out together up to these, so that one write costs little beside
// its bytes and is far from any limit.
constexpr size_t kWriteBytes = 256 * 1024;
constexpr size_t kWriteEntries = 4096;

// A node that has too much in flight is asked again after a while, so often.
constexpr int kTriesMax = 600;
constexpr int kTriesUntold = 20;
constexpr timespec kTryAgainAfter{0, 100 * kMillisecond};

using Report = std::function<void(const std::string&)>;

// More writes than clients will have made since the backup.
constexpr Revision kFarAbove = 1'000'000'000;
constexpr size_t kLeasesAtOnce = 1'000;

// Again and again while the node has too much in flight.
absl::Status Insist(const std::function<absl::Status()>& write,
                    const Report& report) {
  for (int tries = 1;; ++tries) {
    absl::Status status = write();
    if (status.ok() || tries == kTriesMax ||
        !absl::StartsWith(status.message(), "TRYAGAIN")) {
      return status;
    }
    if (tries == kTriesUntold) {
      report(absl::StrCat("the node is asked again and again: ",
                          status.message()));
    }
    nanosleep(&kTryAgainAfter, nullptr);
  }
}

int64_t MillisecondsSince1970() {
  timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  return now.tv_sec * 1'000 + now.tv_nsec / kMillisecond;
}

class Restorer {
 public:
  Restorer(const Demands* demands, DatabaseClient* client, Report report)
      : demands_(*demands), client_(*client), report_(std::move(report)) {}

  // What comes before the first page.
  absl::Status Begin() {
    if (demands_.revision == 0) return absl::OkStatus();
    const std::string revision = absl::StrCat(demands_.revision + kFarAbove);
    const absl::Status begun = Restore({"REVISION", revision});
    if (absl::StartsWith(begun.message(), "ERR ")) {
      report_(absl::StrCat("without revisions, and with expiry in place of ",
                           "leases: ", begun.message().substr(4)));
      return absl::OkStatus();
    }
    keeps_history_ = begun.ok();
    return begun.ok() ? GrantLeases() : begun;
  }

  absl::Status Write(std::vector<BackupEntry> page) {
    if (absl::Status made = Prepare(page); !made.ok()) return made;
    // What does not expire goes out first, and together: the rest takes a command each.
    std::stable_partition(page.begin(), page.end(), std::not_fn(Expires));
    std::vector<BackupEntry> together;
    size_t bytes = 0;
    for (BackupEntry& entry : page) {
      const size_t size = entry.key.size() + entry.value.size();
      const bool fits =
          bytes + size <= kWriteBytes && together.size() < kWriteEntries &&
          (together.empty() || (together.front().kind == entry.kind &&
                                Expires(together.front()) == Expires(entry)));
      if (!fits && !together.empty()) {
        absl::Status status = WriteTogether(together);
        if (!status.ok()) return status;
        together.clear();
        bytes = 0;
      }
      bytes += size;
      together.push_back(std::move(entry));
    }
    return together.empty() ? absl::OkStatus() : WriteTogether(together);
  }

 private:
  using Kind = BackupEntry::Kind;

  static bool Expires(const BackupEntry& entry) {
    return entry.expires_at_ms != 0;
  }

  absl::Status Restore(const std::vector<std::string>& words) {
    return Insist([&] { return client_.Restore(words); }, report_);
  }

  absl::Status GrantLeases() {
    std::vector<std::string> words{"LEASES"};
    for (const auto& [id, seconds] : demands_.leases) {
      words.insert(words.end(), {absl::StrCat(id), absl::StrCat(seconds)});
      if (words.size() < 2 * kLeasesAtOnce) continue;
      if (absl::Status done = Restore(words); !done.ok()) return done;
      words.resize(1);
    }
    return words.size() == 1 ? absl::OkStatus() : Restore(words);
  }

  // Leaves what is to be written as it is to be written.
  absl::Status Prepare(std::vector<BackupEntry>& page) const {
    std::vector<BackupEntry> prepared;
    for (BackupEntry& entry : page) {
      if (entry.kind == Kind::kLease || entry.kind == Kind::kRevision ||
          entry.kind == Kind::kPadding) {
        continue;
      }
      if (entry.kind == Kind::kExpiry) {
        // It stands behind the value that it is of. Here it becomes a part of that.
        if (prepared.empty() || prepared.back().key != entry.key ||
            prepared.back().kind != Kind::kPut) {
          return absl::DataLossError(
              "the backup has an expiry without its value");
        }
        prepared.back().expires_at_ms = entry.expires_at_ms;
        continue;
      }
      if (entry.kind == Kind::kPutOfHistory && !keeps_history_) {
        entry.kind = Kind::kPut;
        const auto lease = demands_.leases.find(entry.lineage.lease);
        if (lease != demands_.leases.end()) {
          entry.expires_at_ms = MillisecondsSince1970() + 1'000 * lease->second;
        }
      }
      prepared.push_back(std::move(entry));
    }
    page = std::move(prepared);
    return absl::OkStatus();
  }

  // Entries of one kind, as the node's commands take them.
  absl::Status WriteTogether(const std::vector<BackupEntry>& entries) {
    if (entries.front().kind == Kind::kPutOfHistory) {
      std::vector<std::string> words{"KEYS"};
      for (const BackupEntry& each : entries) {
        words.insert(words.end(),
                     {each.key, each.value, absl::StrCat(LeaseOf(each)),
                      absl::StrCat(each.lineage.create_revision),
                      absl::StrCat(each.lineage.version)});
      }
      return Restore(words);
    }
    std::vector<Mutation> mutations;
    for (const BackupEntry& each : entries) {
      Mutation& mutation = mutations.emplace_back();
      mutation.kind =
          each.kind == Kind::kPut ? MutationKind::kPut : MutationKind::kDelete;
      mutation.key = each.key;
      mutation.value = each.value;
      if (Expires(each)) {
        mutation.expiry = {Expiry::Kind::kAt, each.expires_at_ms};
      }
    }
    return Insist([&] { return client_.Write(mutations); }, report_);
  }

  // A lease that ended while the backup was made has taken the key with it, as a later page
  // says.
  int64_t LeaseOf(const BackupEntry& entry) const {
    return demands_.leases.contains(entry.lineage.lease) ? entry.lineage.lease
                                                         : 0;
  }

  const Demands& demands_;
  DatabaseClient& client_;
  const Report report_;
  bool keeps_history_ = false;
};

}  // namespace

absl::StatusOr<Demands> ReadDemands(BackupReader& backup) {
  Demands demands;
  for (;;) {
    const absl::StatusOr<std::optional<std::vector<BackupEntry>>> page =
        backup.Next();
    if (!page.ok()) return page.status();
    if (!page->has_value()) return demands;
    for (const BackupEntry& entry : **page) {
      demands.value_bytes = std::max(demands.value_bytes, entry.value.size());
      if (entry.kind == BackupEntry::Kind::kRevision) {
        demands.revision = entry.lineage.mod_revision;
      } else if (entry.kind == BackupEntry::Kind::kLease) {
        demands.leases[entry.lineage.lease] = entry.lease_seconds;
      }
    }
  }
}

absl::Status CheckDemands(const Demands& demands, const std::string& status) {
  size_t value_bytes_max = 0;
  if (!absl::SimpleAtoi(ValueInStatus(status, "value_bytes_max"),
                        &value_bytes_max)) {
    value_bytes_max = kValueBytesMax;  // Earlier releases do not tell it.
  }
  if (demands.value_bytes > value_bytes_max) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the backup has a value of ", demands.value_bytes,
        " bytes, and this cluster takes at most ", value_bytes_max,
        "; restore it into one made by `distdb init --value_max=",
        (demands.value_bytes + kValueBytesMax - 1) / kValueBytesMax, "MiB`"));
  }
  return absl::OkStatus();
}

absl::StatusOr<uint64_t> WriteBackup(
    BackupReader& backup, const Demands& demands, DatabaseClient& client,
    const std::function<void(const std::string&)>& report) {
  Restorer restorer(&demands, &client, report);
  absl::Status begun = restorer.Begin();
  if (!begun.ok()) return begun;
  uint64_t tenths = 0;
  for (;;) {
    absl::StatusOr<std::optional<std::vector<BackupEntry>>> page =
        backup.Next();
    if (!page.ok()) return page.status();
    if (!page->has_value()) return backup.totals().entries;
    absl::Status status = restorer.Write(**std::move(page));
    if (!status.ok()) return status;
    const uint64_t done = backup.totals().bytes * 10 / backup.file_bytes();
    if (done > tenths) {
      tenths = done;
      report(absl::StrCat(tenths * 10, "%, ", backup.totals().entries,
                          " entries"));
    }
  }
}

}  // namespace distdb
