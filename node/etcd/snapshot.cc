#include "node/etcd/snapshot.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "node/backup/page.h"

namespace distdb {

absl::StatusOr<std::string> EtcdSnapshot::Next() {
  const absl::StatusOr<BackupPage> page =
      backend_.Backup(session_, BackupDetail::kUsers);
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
