#include "node/run/backups.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/replica/health.h"
#include "core/replica/log_tail.h"
#include "node/backup/page.h"

namespace distdb {

absl::StatusOr<Store> Backups::CopyWithTail(const Store& store) const {
  absl::StatusOr<Store> copy = StoreWithUnapplied(local_.replica());
  if (!copy.ok()) {
    return absl::Status(copy.status().code(),
                        absl::StrCat(copy.status().message(),
                                     ". To save what is intact, stop the node, "
                                     "and pass --data_dir and --skip_damaged"));
  }
  if (copy->is_restoring()) return RestoreInProgress();
  const AuthTable& checked =
      tail_.users() != nullptr ? *tail_.users() : store.auth();
  if (copy->auth() == checked) return copy;
  return absl::UnavailableError(
      "this node's log changes the users, which the node cannot confirm "
      "without a quorum; retry, or use another node");
}

absl::Status Backups::MakeRoom() {
  constexpr size_t kBackupsMax = 4;
  if (backups_.size() < kBackupsMax) return absl::OkStatus();
  // Nothing else says that a client has abandoned its backup.
  const auto oldest = std::ranges::min_element(
      backups_, {}, [](const auto& each) { return each.second.read_at; });
  if (loop_.now() < oldest->second.read_at + stall_time_) {
    return absl::UnavailableError(absl::StrCat(
        "this node is sending ", kBackupsMax,
        " backups already; retry when one has ended, or use another node"));
  }
  backups_.erase(oldest);
  return absl::OkStatus();
}

absl::StatusOr<BackupPage> Backups::NextPage(const Store& store,
                                             uint64_t session,
                                             BackupDetail detail,
                                             OnDamage on_damage) {
  if (absl::Status has_data = gate_.CheckHasData(); !has_data.ok())
    return has_data;
  if (!HasItsData(local_.replica())) {
    return absl::UnavailableError(
        "this node is still catching up; use another node");
  }
  const bool begins = session == 0;
  // A survivor that has restarted may hold the end of a restore in entries that it has not applied.
  const auto known = backups_.find(session);
  const bool reads_copy =
      begins ? tail_.CountEntries() > 0
             : known != backups_.end() && known->second.copy != nullptr;
  if (!reads_copy && store.is_restoring()) return RestoreInProgress();
  if (begins) {
    if (absl::Status room = MakeRoom(); !room.ok()) return room;
    session = ++backup_number_;
    RunningBackup& added = backups_[session];
    if (const size_t entries = tail_.CountEntries(); entries > 0) {
      absl::StatusOr<Store> copy = CopyWithTail(store);
      if (!copy.ok()) {
        backups_.erase(session);
        return copy.status();
      }
      added.copy = std::make_unique<Store>(*std::move(copy));
      narrator_.Error(
          "backup",
          absl::StrCat("there is no quorum, so this backup includes ", entries,
                       " log entries that are not known to be committed"));
    }
    // A Byzantine leader may have sent the unconfirmed entries.
    if (added.copy == nullptr && local_.replica().grants() != nullptr &&
        local_.replica().ServesData())
      added.pages.emplace();
    added.session = std::make_unique<BackupSession>(
        added.copy != nullptr ? added.copy.get() : &store, detail, on_damage);
    narrator_.Info("backup", absl::StrCat("backup ", session, " has started"));
    if (detail < BackupDetail::kUsers && !store.auth().empty())
      narrator_.Error("backup",
                      "this backup lacks the users and roles, since the "
                      "client's release cannot read them; upgrade it");
  }
  const auto backup = backups_.find(session);
  if (backup == backups_.end()) {
    return absl::NotFoundError(
        absl::StrCat("backup ", session,
                     " is not in progress: it has ended, or it stalled and "
                     "another took its place; start it again"));
  }
  backup->second.read_at = loop_.now();
  absl::StatusOr<BackupSession::Page> page =
      backup->second.session->NextPage(local_.replica().ExpiriesAhead());
  if (page.ok() && begins && detail == BackupDetail::kExport)
    page->bytes += LocalUsers();
  // A signature says that the backup is the whole store.
  if (page.ok() && !page->skipped.empty()) backup->second.pages.reset();
  if (std::optional<PagesDigest>& pages = backup->second.pages;
      page.ok() && pages.has_value()) {
    pages->Add(page->bytes);
    if (page->last) {
      constexpr size_t kSignaturesMax = 16;
      if (signatures_.size() == kSignaturesMax)
        signatures_.erase(signatures_.begin());
      signatures_[session] =
          BackupAttestation{
              config_.cluster_id(), config_.node_id(),
              local_.replica().LogTime() - local_.replica().ExpiriesAhead(),
              pages->Finish()}
              .SignedBy(members_.keys()->key());
    }
  }
  if (!page.ok() || page->last) {
    narrator_.Info("backup",
                   absl::StrCat("backup ", session,
                                page.ok() ? " is complete" : " has failed"));
    backups_.erase(backup);
  }
  if (!page.ok()) return page.status();
  return BackupPage{.session = session,
                    .last = page->last,
                    .bytes = std::move(page->bytes),
                    .cluster_id = config_.cluster_id(),
                    .node = local_.replica().config().self,
                    .skipped = std::move(page->skipped)};
}

std::vector<Value> Backups::NextValues(const Store& store,
                                       uint64_t session) const {
  if (session == 0) {
    return BackupSession(&store, BackupDetail::kKeys).NextValues();
  }
  const auto backup = backups_.find(session);
  if (backup == backups_.end()) return {};
  return backup->second.session->NextValues();
}

std::string Backups::LocalUsers() const {
  std::string entries;
  for (const User& user : users_.users().all()) {
    if (!user.is_replicated) AppendLocalUser(user.name, entries);
  }
  return entries;
}

void Backups::NoteDelivered(const Delivery& delivery) {
  for (auto& [number, backup] : backups_) {
    if (backup.copy == nullptr) backup.session->OnDelivered(delivery);
  }
}

void Backups::NoteStateTransfer() {
  for (auto& [number, backup] : backups_) {
    if (backup.copy == nullptr) backup.session->OnRestored();
  }
}

}  // namespace distdb
