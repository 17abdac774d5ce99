#include "core/log/read_ahead.h"

#include <algorithm>
#include <utility>

namespace distdb {
namespace {

// Copying a larger gap between two values costs more than another system call.
constexpr uint64_t kGapBytesMax = 4096;
constexpr uint64_t kBufferBytes = 128 * 1024;
// Earlier requests may leave this much, and one request may fill it up to the second limit.
constexpr size_t kLeftBytesMax = 1024 * 1024;
constexpr size_t kFilledBytesMax = 4 * 1024 * 1024;

// How many of the first values one read should cover.
size_t CountNeighbours(absl::Span<const ValueExtent> sorted) {
  size_t count = 1;
  for (; count < sorted.size(); ++count) {
    const ValueExtent& last = sorted[count - 1];
    const ValueExtent& next = sorted[count];
    if (next.segment != last.segment ||
        next.offset > last.offset + last.size + kGapBytesMax ||
        next.offset + next.size > sorted.front().offset + kBufferBytes)
      break;
  }
  return count;
}

}  // namespace

std::vector<ValueExtent> ReadAhead::Fill(std::vector<ValueExtent> wanted) {
  if (bytes_ > kLeftBytesMax) Clear();
  std::ranges::sort(wanted, {}, &ValueExtent::position);
  std::vector<ValueExtent> missed;
  for (absl::Span<const ValueExtent> rest = wanted; !rest.empty();) {
    const auto neighbours = rest.first(CountNeighbours(rest));
    if (bytes_ >= kFilledBytesMax || !ReadTogether(neighbours))
      missed.insert(missed.end(), neighbours.begin(), neighbours.end());
    rest.remove_prefix(neighbours.size());
  }
  return missed;
}

bool ReadAhead::ReadTogether(absl::Span<const ValueExtent> neighbours) {
  const ValueExtent& first = neighbours.front();
  if (neighbours.size() == 1) {
    std::string value(first.size, '\0');
    if (!files_.ReadIfCached(first.segment, first.offset,
                             absl::MakeSpan(value)))
      return false;
    Keep(first.position, std::move(value));
    return true;
  }
  const ValueExtent& last = neighbours.back();
  buffer_.resize(kBufferBytes);
  if (!files_.ReadIfCached(
          first.segment, first.offset,
          {buffer_.data(), last.offset + last.size - first.offset}))
    return false;
  for (const ValueExtent& each : neighbours)
    Keep(each.position, buffer_.substr(each.offset - first.offset, each.size));
  return true;
}

void ReadAhead::Keep(uint64_t position, std::string value) {
  const size_t size = value.size();
  if (values_.try_emplace(position, std::move(value)).second) bytes_ += size;
}

bool ReadAhead::Take(uint64_t position, std::string& to) {
  const auto found = values_.find(position);
  if (found == values_.end()) return false;
  to = std::move(found->second);
  bytes_ -= to.size();
  values_.erase(found);
  return true;
}

void ReadAhead::Clear() {
  values_.clear();
  bytes_ = 0;
}

}  // namespace distdb
