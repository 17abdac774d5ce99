#include "node/backup/bolt_reader.h"

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/little_endian.h"
#include "node/backup/bolt_format.h"
#include "node/backup/file_io.h"

namespace distdb {
namespace {

// A branch has two children or more, so no tree is as deep.
constexpr int kTreeDepthMax = 64;
// bbolt splits a leaf with more than four values, and etcd's have a few MiB.
constexpr uint64_t kLeafBytesMax = uint64_t{256} << 20;

struct BoltMeta {
  bool is_valid = false;
  uint32_t page_bytes = 0;
  uint64_t root = 0;
  uint64_t pages = 0;
  uint64_t transaction = 0;
};

struct BoltHeader {
  uint64_t id = 0;
  uint16_t flags = 0;
  uint16_t count = 0;
  uint32_t overflow = 0;
};

absl::StatusOr<BoltMeta> ReadMetaPage(int fd, uint64_t offset) {
  const absl::StatusOr<std::string> bytes =
      ReadFileRange(fd, offset + bolt::kHeaderBytes, bolt::kMetaBytes);
  if (!bytes.ok()) return bytes.status();
  ByteReader reader(*bytes);
  BoltMeta meta;
  const uint32_t magic = reader.ReadU32();
  const uint32_t version = reader.ReadU32();
  meta.page_bytes = reader.ReadU32();
  reader.ReadU32();  // Flags.
  meta.root = reader.ReadU64();
  reader.ReadU64();  // Sequence.
  reader.ReadU64();  // Freelist.
  meta.pages = reader.ReadU64();
  meta.transaction = reader.ReadU64();
  const uint64_t checksum = bolt::Checksum(bytes->substr(0, reader.offset()));
  meta.is_valid = magic == bolt::kMagic && version == bolt::kVersion &&
                  reader.ReadU64() == checksum;
  return meta;
}

// Requires bolt::kHeaderBytes.
BoltHeader HeaderOfPage(absl::string_view page) {
  return {.id = LoadLittleEndian<uint64_t>(page.data()),
          .flags = LoadLittleEndian<uint16_t>(page.data() + 8),
          .count = LoadLittleEndian<uint16_t>(page.data() + 10),
          .overflow = LoadLittleEndian<uint32_t>(page.data() + 12)};
}

absl::Status BadPage(uint64_t id, absl::string_view what) {
  return absl::DataLossError(absl::StrCat("page ", id, " ", what));
}

absl::Status BadLeaf(uint64_t offset, absl::string_view what) {
  return absl::DataLossError(
      absl::StrCat("the leaf at byte ", offset, " ", what));
}

}  // namespace

absl::Status BoltReader::ReadMeta() {
  const absl::StatusOr<BoltMeta> first = ReadMetaPage(fd_, 0);
  if (!first.ok()) return first.status();
  page_bytes_ = first->page_bytes;
  if (!std::has_single_bit(page_bytes_) || page_bytes_ < 512 ||
      page_bytes_ > (uint64_t{1} << 20))
    return BadPage(0, absl::StrCat("gives a page size of ", page_bytes_));
  const absl::StatusOr<BoltMeta> second = ReadMetaPage(fd_, page_bytes_);
  if (!second.ok()) return second.status();
  const bool takes_second =
      second->is_valid &&
      (!first->is_valid || second->transaction > first->transaction);
  const BoltMeta& meta = takes_second ? *second : *first;
  if (!meta.is_valid || meta.page_bytes != page_bytes_)
    return absl::DataLossError("neither meta page is valid");
  if (meta.pages > bytes_ / page_bytes_) {
    return absl::DataLossError(absl::StrCat("it is truncated after ",
                                            bytes_ / page_bytes_, " of ",
                                            meta.pages, " pages"));
  }
  has_invalid_meta_ = !first->is_valid || !second->is_valid;
  root_ = meta.root;
  is_read_.assign(meta.pages, false);
  return absl::OkStatus();
}

absl::Status BoltReader::ReadBuckets() {
  const Visitor add = [this](const Item& item) {
    if (!item.is_bucket || item.value.size() < bolt::kBucketBytes) {
      return absl::DataLossError(
          absl::StrCat("there is no bucket at byte ", item.offset));
    }
    buckets_[std::string(item.key)] = {std::string(item.value), item.offset};
    return absl::OkStatus();
  };
  Walk walk{.visit = add};
  return VisitTree(root_, walk);
}

absl::Status BoltReader::ForEach(const std::string& bucket,
                                 const Visitor& visit) {
  const auto found = buckets_.find(bucket);
  if (found == buckets_.end()) return absl::OkStatus();
  const absl::string_view value = found->second.value;
  Walk walk{.visit = visit};
  const auto root = LoadLittleEndian<uint64_t>(value.data());
  if (root != 0) return VisitTree(root, walk);
  return VisitLeaf(value.substr(bolt::kBucketBytes),
                   found->second.offset + bolt::kBucketBytes, walk);
}

absl::StatusOr<std::string> BoltReader::ReadPage(uint64_t id) {
  if (id < bolt::kMetaPages || id >= is_read_.size())
    return BadPage(id, "is out of range");
  absl::StatusOr<std::string> page =
      ReadFileRange(fd_, id * page_bytes_, page_bytes_);
  if (!page.ok()) return page;
  const BoltHeader header = HeaderOfPage(*page);
  if (header.id != id) return BadPage(id, "has the header of another page");
  const uint64_t pages = uint64_t{header.overflow} + 1;
  if (pages > is_read_.size() - id)
    return BadPage(id, "has overflow pages that are out of range");
  if (pages * page_bytes_ > kLeafBytesMax)
    return BadPage(id, "is larger than 256 MiB");
  for (uint64_t each = id; each < id + pages; ++each) {
    if (is_read_[each])
      return BadPage(each, "is referenced twice, as in a cycle");
    is_read_[each] = true;
  }
  if (pages == 1) return page;
  return ReadFileRange(fd_, id * page_bytes_, pages * page_bytes_);
}

absl::Status BoltReader::VisitTree(uint64_t root, Walk& walk) {
  if (walk.depth == kTreeDepthMax) return BadPage(root, "is nested too deeply");
  const absl::StatusOr<std::string> page = ReadPage(root);
  if (!page.ok()) return page.status();
  const BoltHeader header = HeaderOfPage(*page);
  if (header.flags == bolt::kLeaf)
    return VisitLeaf(*page, root * page_bytes_, walk);
  if (header.flags != bolt::kBranch)
    return BadPage(root, "is neither a branch nor a leaf");
  if (header.count == 0 ||
      bolt::kHeaderBytes + header.count * bolt::kElementBytes > page->size())
    return BadPage(root,
                   absl::StrCat("cannot have ", header.count, " children"));
  ByteReader elements(absl::string_view(*page).substr(bolt::kHeaderBytes));
  ++walk.depth;
  for (size_t i = 0; i < header.count; ++i) {
    elements.ReadU64();  // Where its key is. Only a search needs that.
    absl::Status status = VisitTree(elements.ReadU64(), walk);
    if (!status.ok()) return status;
  }
  --walk.depth;
  return absl::OkStatus();
}

absl::Status BoltReader::VisitLeaf(absl::string_view page, uint64_t offset,
                                   Walk& walk) {
  if (page.size() < bolt::kHeaderBytes ||
      HeaderOfPage(page).flags != bolt::kLeaf)
    return BadLeaf(offset, "has no valid header");
  const size_t count = HeaderOfPage(page).count;
  // Items follow the elements, in order. Overlapping ones would multiply the work.
  uint64_t used = bolt::kHeaderBytes + count * bolt::kElementBytes;
  if (used > page.size())
    return BadLeaf(offset, absl::StrCat("cannot have ", count, " keys"));
  for (size_t i = 0; i < count; ++i) {
    const size_t at = bolt::kHeaderBytes + i * bolt::kElementBytes;
    ByteReader element(page.substr(at));
    const uint32_t flags = element.ReadU32();
    const uint64_t key_at = at + element.ReadU32();
    const uint64_t value_at = key_at + element.ReadU32();
    const uint64_t end = value_at + element.ReadU32();
    if (key_at < used || end > page.size())
      return BadLeaf(offset, "has a key or value that is out of range");
    used = end;
    const Item item{.key = page.substr(key_at, value_at - key_at),
                    .value = page.substr(value_at, end - value_at),
                    .offset = offset + value_at,
                    .is_bucket = (flags & bolt::kIsBucket) != 0};
    if (item.key <= walk.last_key)
      return BadLeaf(offset, "has a key that is out of order");
    walk.last_key.assign(item.key.data(), item.key.size());
    absl::Status status = walk.visit(item);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

}  // namespace distdb
