#include "core/store/rank_index.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/check.h"
#include "core/base/knob.h"

namespace distdb {

size_t RankIndex::Node::ChildFor(absl::string_view key) const {
  const auto after = std::partition_point(
      children.begin() + 1, children.end(),
      [key](const Node& child) { return child.start <= key; });
  return static_cast<size_t>(after - children.begin()) - 1;
}

std::optional<RankIndex::Node> RankIndex::Node::Add(absl::string_view key,
                                                    absl::string_view from,
                                                    Seek seek) {
  constexpr ptrdiff_t kChildrenMax = 32;
  ++count;
  Node upper;
  if (children.empty()) {
    if (count <= Lowered(Knob::kRankBucketKeys, kBucketMax))
      return std::nullopt;
    upper.count = count / 2;
    upper.start = std::string(seek(from, count - upper.count));
  } else {
    const size_t at = ChildFor(key);
    std::optional<Node> half =
        children[at].Add(key, at == 0 ? from : children[at].start, seek);
    if (half.has_value())
      children.insert(children.begin() + static_cast<ptrdiff_t>(at) + 1,
                      *std::move(half));
    const ptrdiff_t most = Lowered(Knob::kRankChildren, kChildrenMax);
    if (std::ssize(children) <= most) return std::nullopt;
    std::move(children.begin() + most / 2, children.end(),
              std::back_inserter(upper.children));
    children.resize(most / 2);
    upper.start = upper.children.front().start;
    for (const Node& child : upper.children) upper.count += child.count;
  }
  count -= upper.count;
  return upper;
}

void RankIndex::Add(absl::string_view key, Seek seek) {
  std::optional<Node> upper = root_.Add(key, "", seek);
  if (!upper.has_value()) return;
  Node lower = std::exchange(root_, {});
  root_.count = lower.count + upper->count;
  root_.children.push_back(std::move(lower));
  root_.children.push_back(*std::move(upper));
}

void RankIndex::Remove(absl::string_view key) {
  for (Node* node = &root_;;) {
    DISTDB_CHECK(node->count > 0, "a key is removed once");
    --node->count;
    if (node->children.empty()) return;
    const auto child =
        node->children.begin() + static_cast<ptrdiff_t>(node->ChildFor(key));
    if (child->count == 1) {
      node->children.erase(child);
      return;
    }
    node = &*child;
  }
}

RankIndex::Bucket RankIndex::BucketOf(absl::string_view key) const {
  Bucket bucket;
  for (const Node* node = &root_; !node->children.empty();) {
    const size_t at = node->ChildFor(key);
    for (size_t i = 0; i < at; ++i)
      bucket.keys_before += node->children[i].count;
    node = &node->children[at];
    if (at > 0) bucket.start = node->start;
  }
  return bucket;
}

}  // namespace distdb
