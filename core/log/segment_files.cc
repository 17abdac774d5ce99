#include "core/log/segment_files.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/log/log_recovery.h"

namespace distdb {

void SegmentFiles::Close(uint64_t number) {
  Open& open = open_[number % open_.size()];
  if (open.number == number) open = {};
}

absl::StatusOr<std::string> SegmentFiles::Read(uint64_t number, uint64_t offset,
                                               uint64_t size) {
  const absl::StatusOr<const File*> file = FileOf(number);
  if (!file.ok()) return file.status();
  return (*file)->Read(offset, size);
}

bool SegmentFiles::ReadIfCached(uint64_t number, uint64_t offset,
                                absl::Span<char> to) {
  const absl::StatusOr<const File*> file = FileOf(number);
  return file.ok() && (*file)->ReadIfCached(offset, to);
}

absl::StatusOr<const File*> SegmentFiles::FileOf(uint64_t number) {
  if (number == last_number_) return last_;
  Open& open = open_[number % open_.size()];
  if (open.number != number) {
    open = {};  // The process may have no other descriptor left.
    absl::StatusOr<std::unique_ptr<File>> file =
        directory_.Open(SegmentName(number));
    if (!file.ok()) return file.status();
    open = {number, *std::move(file)};
  }
  return open.file.get();
}

std::string SegmentFiles::PathOf(uint64_t number) const {
  return absl::StrCat(directory_.path(), "/", SegmentName(number));
}

}  // namespace distdb
