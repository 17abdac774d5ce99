// BoltReader: iterates over the buckets of a bbolt file (bolt_format.h) that may be corrupt.
//
// Each page is read at most once, so time is linear in the file's size, and each bucket can be
// visited only once. Memory holds the pages from a root to one leaf, and one bit for each page.
//
// An error is the visitor's, that of ReadFileRange, or DataLoss with what is wrong.

#ifndef DISTDB_NODE_BACKUP_BOLT_READER_H_
#define DISTDB_NODE_BACKUP_BOLT_READER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace distdb {

class BoltReader {
 public:
  // The views are valid during the visit.
  struct Item {
    absl::string_view key;
    absl::string_view value;
    uint64_t offset = 0;  // Of the value, in the file.
    bool is_bucket = false;
  };
  using Visitor = std::function<absl::Status(const Item&)>;

  // `fd` outlives it. The database is the file's first `bytes`.
  BoltReader(int fd, uint64_t bytes) : fd_(fd), bytes_(bytes) {}

  // Call these two first, in this order. The first detects a truncated file.
  absl::Status ReadMeta();
  absl::Status ReadBuckets();

  // Whether one meta page is invalid, so that the last transaction may be missing.
  bool has_invalid_meta() const { return has_invalid_meta_; }
  bool HasBucket(const std::string& name) const {
    return buckets_.contains(name);
  }
  // In the order of the keys. A bucket that does not exist is empty.
  absl::Status ForEach(const std::string& bucket, const Visitor& visit);

 private:
  struct Bucket {
    std::string value;
    uint64_t offset = 0;
  };
  struct Walk {
    const Visitor& visit;
    std::string last_key;  // No key is empty.
    int depth = 0;
  };

  absl::StatusOr<std::string> ReadPage(uint64_t id);
  absl::Status VisitTree(uint64_t root, Walk& walk);
  static absl::Status VisitLeaf(absl::string_view page, uint64_t offset,
                                Walk& walk);

  const int fd_;
  const uint64_t bytes_;
  uint64_t page_bytes_ = 0;
  uint64_t root_ = 0;
  bool has_invalid_meta_ = false;
  std::vector<bool> is_read_;  // One for each page.
  std::map<std::string, Bucket> buckets_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_BACKUP_BOLT_READER_H_
