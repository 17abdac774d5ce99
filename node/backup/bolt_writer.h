// BoltWriter: writes a new bbolt file (bolt_format.h) front to back, so a pipe can take it.
//
// The meta pages come first and name the root, so the constructor plans all pages from the sizes
// alone. Write then asks for each value once. The file has no freelist, like etcd's.

#ifndef DISTDB_NODE_BACKUP_BOLT_WRITER_H_
#define DISTDB_NODE_BACKUP_BOLT_WRITER_H_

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

// Items 0 to count - 1, with ascending keys of 1 byte to 32 KiB.
struct BoltItems {
  // For items that are in memory.
  static BoltItems Of(const std::map<std::string, std::string>& items);

  size_t count = 0;
  std::function<std::string(size_t)> key;
  std::function<size_t(size_t)> value_bytes;
  std::function<absl::StatusOr<std::string>(size_t)> value;
};

class BoltWriter {
 public:
  static constexpr size_t kPageBytes = 4096;

  // By the buckets' names.
  explicit BoltWriter(const std::map<std::string, BoltItems>& buckets);

  uint64_t file_bytes() const { return next_page_ * kPageBytes; }
  absl::Status Write(
      const std::function<absl::Status(absl::string_view)>& write) const;

 private:
  // A page with its overflow pages. It holds `count` items from `first` on.
  struct Node {
    uint64_t page = 0;
    size_t first = 0;
    size_t count = 0;
  };
  // The nodes of one tree at one height. A branch's value is the page of its child.
  struct Level {
    BoltItems items;
    bool is_branch = false;
    uint32_t element_flags = 0;
    std::vector<Node> nodes;
  };

  // Returns the root page.
  uint64_t PlanTree(const BoltItems& items, uint32_t element_flags);
  void PlanNodes(Level& level);
  std::string EncodeMeta(uint64_t page) const;
  static absl::StatusOr<std::string> EncodeNode(const Level& level,
                                                const Node& node);

  std::vector<Level> levels_;  // In the order of their pages.
  uint64_t next_page_;
  uint64_t root_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_BACKUP_BOLT_WRITER_H_
