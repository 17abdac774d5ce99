#include "node/backup/etcd_converter.h"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "node/backup/etcd_writer.h"
#include "node/backup/file_io.h"
#include "node/backup/page.h"

namespace distdb {
namespace {

// The node's own next snapshot needs about as much room as the temporary file.
absl::Status CheckRoomForSpool(const std::string& folder, uint64_t spool_bytes,
                               uint64_t added_bytes) {
  std::error_code error;
  const uint64_t available = std::filesystem::space(folder, error).available;
  if (error || available >= spool_bytes + 2 * added_bytes)
    return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(
      "a snapshot in etcd's format needs free space of twice the data's size "
      "in ",
      folder, "; free some, or use `distdb backup --format=etcd`"));
}

}  // namespace

absl::StatusOr<std::unique_ptr<EtcdConverter>> EtcdConverter::Start(
    const std::string& folder, int64_t now_ms) {
  std::unique_ptr<EtcdConverter> converter(new EtcdConverter());
  try {
    converter->thread_ = std::thread([self = converter.get(), folder, now_ms] {
      absl::Status status = self->Convert(folder, now_ms);
      const std::lock_guard lock(self->mutex_);
      self->result_ = std::move(status);
    });
  } catch (const std::system_error& error) {
    return absl::ResourceExhaustedError(
        absl::StrCat("cannot start a thread for the snapshot: ", error.what()));
  }
  return converter;
}

EtcdConverter::~EtcdConverter() {
  Cancel();
  if (thread_.joinable()) thread_.join();
}

bool EtcdConverter::WantsPage() const {
  const std::lock_guard lock(mutex_);
  return !has_all_pages_ && !page_.has_value();
}

void EtcdConverter::AddPage(std::string page, bool is_last) {
  has_all_pages_ = is_last;
  const std::lock_guard lock(mutex_);
  page_ = Page{std::move(page), is_last};
  changed_.notify_one();
}

bool EtcdConverter::HasOutput() const {
  const std::lock_guard lock(mutex_);
  return !output_.empty() || result_.has_value();
}

absl::StatusOr<EtcdConverter::Output> EtcdConverter::TakeOutput() {
  const std::lock_guard lock(mutex_);
  if (result_.has_value() && !result_->ok()) return *result_;
  Output output{.bytes = std::exchange(output_, {}),
                .is_last = result_.has_value()};
  if (output.is_last) output.warnings = std::move(warnings_);
  changed_.notify_one();
  return output;
}

void EtcdConverter::Cancel() {
  const std::lock_guard lock(mutex_);
  is_cancelled_ = true;
  changed_.notify_one();
}

bool EtcdConverter::HasStopped() const {
  const std::lock_guard lock(mutex_);
  return result_.has_value();
}

absl::Status EtcdConverter::Convert(const std::string& folder, int64_t now_ms) {
  absl::StatusOr<std::unique_ptr<OutputFile>> spool =
      OutputFile::Temporary(folder);
  if (!spool.ok()) return spool.status();
  EtcdSnapshotWriter writer(*std::move(spool), [this](const std::string& line) {
    warnings_.push_back(line);
  });
  uint64_t spool_bytes = 0;
  for (bool is_last = false; !is_last;) {
    const absl::StatusOr<Page> page = AwaitPage();
    if (!page.ok()) return page.status();
    const absl::StatusOr<std::vector<BackupEntry>> entries =
        DecodePage(page->bytes);
    if (!entries.ok()) return entries.status();
    absl::Status status =
        CheckRoomForSpool(folder, spool_bytes, page->bytes.size());
    if (status.ok()) status = writer.Add(*entries);
    if (!status.ok()) return status;
    spool_bytes += page->bytes.size();
    is_last = page->is_last;
  }
  return writer.Stream([this](absl::string_view bytes) { return Emit(bytes); },
                       now_ms);
}

absl::StatusOr<EtcdConverter::Page> EtcdConverter::AwaitPage() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return is_cancelled_ || page_.has_value(); });
  if (is_cancelled_) return absl::CancelledError("the snapshot was cancelled");
  return *std::exchange(page_, std::nullopt);
}

absl::Status EtcdConverter::Emit(absl::string_view bytes) {
  std::string copy(bytes);
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return is_cancelled_ || output_.empty(); });
  if (is_cancelled_) return absl::CancelledError("the snapshot was cancelled");
  output_ = std::move(copy);
  return absl::OkStatus();
}

}  // namespace distdb
