// SegmentFiles: reads from any segment of a log, and keeps a bounded number of their files open.

#ifndef DISTDB_CORE_LOG_SEGMENT_FILES_H_
#define DISTDB_CORE_LOG_SEGMENT_FILES_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/log/directory.h"

namespace distdb {

class SegmentFiles {
 public:
  // `directory` outlives it.
  explicit SegmentFiles(const Directory* directory) : directory_(*directory) {}

  void SetOpenMax(size_t count) { open_ = std::vector<Open>(count); }
  // The segment that is appended to may have no name yet. `file` is not owned.
  void SetLast(uint64_t number, const File* file) {
    last_number_ = number;
    last_ = file;
  }
  // An open file keeps its disk space.
  void Close(uint64_t number);

  absl::StatusOr<std::string> Read(uint64_t number, uint64_t offset,
                                   uint64_t size);
  bool ReadIfCached(uint64_t number, uint64_t offset, absl::Span<char> to);
  std::string PathOf(uint64_t number) const;

 private:
  struct Open {
    uint64_t number = 0;
    std::unique_ptr<File> file;
  };

  absl::StatusOr<const File*> FileOf(uint64_t number);

  const Directory& directory_;
  std::vector<Open> open_ =
      std::vector<Open>(1);  // By number, modulo the size.
  uint64_t last_number_ = 0;
  const File* last_ = nullptr;
};

}  // namespace distdb

#endif  // DISTDB_CORE_LOG_SEGMENT_FILES_H_
