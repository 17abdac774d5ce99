#include "node/etcd/snapshot.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "node/backup/page.h"

namespace distdb {
namespace {

// Until it has received a part, etcdctl retries most errors forever, and a conversion has no
// output before the last page. A backup job must fail instead.
absl::Status NotRetriable(const absl::Status& error) {
  return absl::FailedPreconditionError(error.message());
}

}  // namespace

absl::StatusOr<std::string> EtcdSnapshot::Next(const StoreView& view) {
  return converter_ == nullptr ? NextNative(view) : NextConverted(view);
}

std::vector<Value> EtcdSnapshot::NextValues(const StoreView& view) const {
  if (converter_ != nullptr && !converter_->WantsPage()) return {};
  return backend_.BackupValues(view, session_);
}

bool EtcdSnapshot::IsWaiting() const {
  return converter_ != nullptr && !converter_->WantsPage() &&
         !converter_->HasOutput();
}

std::unique_ptr<EtcdConverter> EtcdSnapshot::Cancel() {
  done_ = true;
  if (converter_ != nullptr) converter_->Cancel();
  return std::move(converter_);
}

absl::StatusOr<std::string> EtcdSnapshot::NextConverted(const StoreView& view) {
  if (converter_->WantsPage()) {
    absl::StatusOr<BackupPage> page =
        backend_.Backup(view, session_, BackupDetail::kExport);
    if (!page.ok()) {
      done_ = true;
      return session_ == 0 ? page.status() : NotRetriable(page.status());
    }
    session_ = page->session;
    converter_->AddPage(std::move(page->bytes), page->last);
  }
  absl::StatusOr<EtcdConverter::Output> output = converter_->TakeOutput();
  done_ = !output.ok() || output->is_last;
  if (!output.ok()) return NotRetriable(output.status());
  warnings_ = std::move(output->warnings);
  return std::move(output->bytes);
}

absl::StatusOr<std::string> EtcdSnapshot::NextNative(const StoreView& view) {
  const absl::StatusOr<BackupPage> page =
      backend_.Backup(view, session_, BackupDetail::kUsers);
  if (!page.ok()) {
    done_ = true;
    return page.status();
  }
  std::string bytes;
  if (session_ == 0) {
    bytes = encoder_.Begin({page->cluster_id, page->node.value(), seconds_});
  }
  session_ = page->session;
  if (!page->bytes.empty()) {
    bytes += encoder_.Head(page->bytes, CountEntries(page->bytes));
    bytes += page->bytes;
  }
  if (!page->last) return bytes;
  done_ = true;
  const std::string padding = Padding();
  bytes += encoder_.Head(padding, 1);
  return absl::StrCat(bytes, padding, encoder_.End());
}

std::string EtcdSnapshot::Padding() const {
  const size_t others = encoder_.totals().bytes + kBackupHeadBytes +
                        kPaddingLeast + kBackupEndBytes - Sha256::kBytes;
  std::string padding;
  AppendPadding(kPaddingLeast + (kBlock - others % kBlock) % kBlock, padding);
  return padding;
}

}  // namespace distdb
