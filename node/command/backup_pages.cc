#include "node/command/backup_pages.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/store/restore_state.h"
#include "node/backup/page.h"
#include "node/backup/report.h"
#include "node/command/catch_up.h"
#include "node/command/restore.h"
#include "node/salvage/findings.h"
#include "node/salvage/stopped_node.h"

namespace distdb {
namespace {

class RunningNodePages final : public BackupPages {
 public:
  RunningNodePages(DatabaseClient client, Options options)
      : client_(std::move(client)), options_(options) {}

  absl::StatusOr<Page> Next() override {
    return session_.has_value() ? client_.NextBackupPage(*session_) : Begin();
  }
  std::string Signature() override {
    return client_.BackupSignature(*session_);
  }
  std::string WhyStale() const override { return why_stale_; }

 private:
  absl::StatusOr<Page> Begin() {
    why_stale_ = CatchUp(client_);
    absl::StatusOr<Page> page =
        options_.on_damage == OnDamage::kSkip
            ? client_.BeginBackupOfIntact(options_.exports)
        : options_.exports ? client_.BeginExport()
                           : client_.BeginBackup();
    if (!page.ok()) return page;
    session_ = page->session;
    if (why_stale_.empty() && !page->barrier.ok())
      why_stale_ = absl::StrCat("a linearizable read at its node failed (",
                                page->barrier.message(), ")");
    const std::string tail(
        ValueInStatus(client_.Status().value_or(""), "unconfirmed_entries"));
    if (!tail.empty() && tail != "0")
      ReportToStderr(
          "The node has no quorum. The backup includes log entries that are "
          "not known to be committed: " +
          tail);
    return page;
  }

  DatabaseClient client_;
  const Options options_;
  std::optional<uint64_t> session_;
  std::string why_stale_;
};

void ReportFindings(const Findings& findings) {
  const auto report_keys = [](const std::string& label,
                              const Findings::Keys& keys) {
    for (const std::string& key : keys) ReportToStderr(label + QuotedKey(key));
  };
  for (const std::string& line : findings.damaged)
    ReportToStderr("Damaged: " + line);
  for (const std::string& line : findings.missing)
    ReportToStderr("Missing: " + line);
  report_keys("Possibly missing or outdated: key ", findings.lost_keys);
  report_keys("Possibly wrong after the loss: key ", findings.uncertain_keys);
  for (const std::string& line : findings.uncommitted)
    ReportToStderr("Possibly uncommitted: " + line);
  report_keys("Possibly uncommitted: key ", findings.uncommitted_keys);
}

class StoppedNodePages final : public BackupPages {
 public:
  StoppedNodePages(StoppedNode node, Options options)
      : node_(std::move(node)),
        options_(options),
        session_(&node_.store,
                 options.exports ? BackupDetail::kExport : BackupDetail::kUsers,
                 options.on_damage) {}

  absl::StatusOr<Page> Next() override {
    const bool is_first = !std::exchange(has_begun_, true);
    if (absl::Status begun = is_first ? Begin() : absl::OkStatus(); !begun.ok())
      return begun;
    absl::StatusOr<BackupSession::Page> page = session_.NextPage();
    if (!node_.log->status().ok()) return node_.log->status();
    if (!page.ok()) return page.status();
    if (is_first && options_.exports) {
      for (const auto& user : node_.config.users())
        AppendLocalUser(user.name(), page->bytes);
    }
    return Page{.last = page->last,
                .bytes = std::move(page->bytes),
                .cluster_id = node_.config.cluster_id(),
                .node = node_.log->identity().node.value() + 1,
                .skipped = std::move(page->skipped)};
  }
  bool HasLostData() const override {
    return !node_.findings.missing.empty() ||
           !node_.findings.uncertain_keys.empty() || node_.store.is_restoring();
  }
  std::string WhyStale() const override {
    return node_.has_peers ? "it holds only those that had "
                             "reached this node when it stopped"
                           : "";
  }

 private:
  absl::Status Begin() const {
    ReportFindings(node_.findings);
    const bool is_restoring = node_.store.is_restoring();
    if (options_.on_damage == OnDamage::kFail &&
        (is_restoring || !node_.findings.damaged.empty())) {
      return absl::DataLossError(absl::StrCat(
          node_.config.data_dir(),
          is_restoring ? " holds an unfinished restore" : " is damaged",
          "; use another node, or save what is intact with --skip_damaged"));
    }
    if (is_restoring) ReportToStderr(kPartialBackupWarning);
    return absl::OkStatus();
  }

  const StoppedNode node_;
  const Options options_;
  BackupSession session_;
  bool has_begun_ = false;
};

}  // namespace

std::unique_ptr<BackupPages> PagesOfRunningNode(DatabaseClient client,
                                                BackupPages::Options options) {
  return std::make_unique<RunningNodePages>(std::move(client), options);
}

absl::StatusOr<std::unique_ptr<BackupPages>> PagesOfStoppedNode(
    const std::string& data_dir, const std::string& config_path,
    BackupPages::Options options) {
  absl::StatusOr<StoppedNode> node = ReadStoppedNode(data_dir, config_path);
  if (!node.ok()) return node.status();
  return std::make_unique<StoppedNodePages>(*std::move(node), options);
}

}  // namespace distdb
