#include "node/backup/bolt_writer.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/base/little_endian.h"
#include "node/backup/bolt_format.h"

namespace distdb {
namespace {

size_t BoltPagesFor(size_t bytes) {
  return (bytes + BoltWriter::kPageBytes - 1) / BoltWriter::kPageBytes;
}

}  // namespace

BoltItems BoltItems::Of(const std::map<std::string, std::string>& items) {
  const auto all =
      std::make_shared<std::vector<std::pair<std::string, std::string>>>(
          items.begin(), items.end());
  return {.count = all->size(),
          .key = [all](size_t i) { return (*all)[i].first; },
          .value_bytes = [all](size_t i) { return (*all)[i].second.size(); },
          .value = [all](size_t i) { return (*all)[i].second; }};
}

BoltWriter::BoltWriter(const std::map<std::string, BoltItems>& buckets)
    : next_page_(bolt::kMetaPages) {
  std::map<std::string, std::string> roots;
  for (const auto& [name, items] : buckets)
    AppendNumbers(roots[name], PlanTree(items, 0), /*sequence*/ uint64_t{0});
  root_ = PlanTree(BoltItems::Of(roots), bolt::kIsBucket);
}

uint64_t BoltWriter::PlanTree(const BoltItems& items, uint32_t element_flags) {
  Level level{.items = items, .element_flags = element_flags};
  for (;;) {
    PlanNodes(level);
    const Level& planned = levels_.emplace_back(std::move(level));
    if (planned.nodes.size() == 1) return planned.nodes[0].page;
    std::map<std::string, std::string> children;
    for (const Node& node : planned.nodes)
      AppendU64(children[planned.items.key(node.first)], node.page);
    level = {.items = BoltItems::Of(children), .is_branch = true};
  }
}

void BoltWriter::PlanNodes(Level& level) {
  const BoltItems& items = level.items;
  size_t next = 0;
  do {
    Node node{.page = next_page_, .first = next};
    size_t bytes = bolt::kHeaderBytes;
    for (; next < items.count; ++next, ++node.count) {
      const size_t added = bolt::kElementBytes + items.key(next).size() +
                           (level.is_branch ? 0 : items.value_bytes(next));
      // bbolt panics when it rebalances under a branch with one child. A leaf grows until at most
      // a ninth is padding, since padding counts against etcd's quota.
      const size_t padding = BoltPagesFor(bytes) * kPageBytes - bytes;
      const bool must_fit = level.is_branch
                                ? node.count < 2 || next + 1 == items.count
                                : 8 * padding > bytes;
      if (!must_fit && BoltPagesFor(bytes + added) > BoltPagesFor(bytes)) break;
      bytes += added;
    }
    next_page_ += BoltPagesFor(bytes);
    level.nodes.push_back(node);
  } while (next < items.count);
}

std::string BoltWriter::EncodeMeta(uint64_t page) const {
  std::string meta;
  AppendNumbers(meta, bolt::kMagic, bolt::kVersion, uint32_t{kPageBytes},
                /*flags*/ uint32_t{0}, root_, /*sequence*/ uint64_t{0},
                bolt::kNoFreelist, next_page_, /*transaction*/ page);
  AppendU64(meta, bolt::Checksum(meta));
  std::string bytes;
  AppendNumbers(bytes, page, bolt::kMeta, /*count*/ uint16_t{0},
                /*overflow*/ uint32_t{0});
  bytes += meta;
  bytes.resize(kPageBytes);
  return bytes;
}

absl::StatusOr<std::string> BoltWriter::EncodeNode(const Level& level,
                                                   const Node& node) {
  std::string elements;
  std::string data;
  for (size_t i = 0; i < node.count; ++i) {
    const std::string key = level.items.key(node.first + i);
    absl::StatusOr<std::string> value = level.items.value(node.first + i);
    if (!value.ok()) return value;
    DISTDB_CHECK(value->size() == level.items.value_bytes(node.first + i),
                 "a value has the size that was planned");
    const auto position = static_cast<uint32_t>(
        (node.count - i) * bolt::kElementBytes + data.size());
    const auto key_bytes = static_cast<uint32_t>(key.size());
    data += key;
    if (level.is_branch) {
      AppendNumbers(elements, position, key_bytes);
      elements += *value;
    } else {
      AppendNumbers(elements, level.element_flags, position, key_bytes,
                    static_cast<uint32_t>(value->size()));
      data += *value;
    }
  }
  const size_t pages =
      BoltPagesFor(bolt::kHeaderBytes + elements.size() + data.size());
  std::string bytes;
  bytes.reserve(pages * kPageBytes);
  AppendNumbers(bytes, node.page, level.is_branch ? bolt::kBranch : bolt::kLeaf,
                static_cast<uint16_t>(node.count),
                static_cast<uint32_t>(pages - 1));
  bytes += elements;
  bytes += data;
  bytes.resize(pages * kPageBytes);
  return bytes;
}

absl::Status BoltWriter::Write(
    const std::function<absl::Status(absl::string_view)>& write) const {
  constexpr size_t kBufferBytes = size_t{1} << 20;
  std::string buffer = EncodeMeta(0) + EncodeMeta(1);
  for (const Level& level : levels_) {
    for (const Node& node : level.nodes) {
      const absl::StatusOr<std::string> bytes = EncodeNode(level, node);
      if (!bytes.ok()) return bytes.status();
      buffer += *bytes;
      if (buffer.size() < kBufferBytes) continue;
      if (absl::Status status = write(buffer); !status.ok()) return status;
      buffer.clear();
    }
  }
  return write(buffer);
}

}  // namespace distdb
