#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "node/backup/file.h"
#include "node/backup/file_io.h"
#include "node/backup/format.h"

namespace distdb {

absl::StatusOr<std::unique_ptr<BackupWriter>> BackupWriter::Create(
    const std::string& path) {
  absl::StatusOr<std::unique_ptr<OutputFile>> file =
      OutputFile::Create(path, kBackupMagic);
  if (!file.ok()) return file.status();
  return std::make_unique<BackupWriter>(*std::move(file));
}

absl::Status BackupWriter::Begin(const BackupHeader& header) {
  return file_->Write(encoder_.Begin(header));
}

absl::Status BackupWriter::Add(absl::string_view page, uint64_t entries) {
  if (page.empty()) return absl::OkStatus();
  const absl::Status status = file_->Write(encoder_.Head(page, entries));
  return status.ok() ? file_->Write(page) : status;
}

absl::Status BackupWriter::Finish() {
  const absl::Status status = file_->Write(encoder_.End());
  return status.ok() ? file_->Finish() : status;
}

}  // namespace distdb
