// Largest: how far at least so many are.

#ifndef DISTDB_CORE_BASE_LARGEST_H_
#define DISTDB_CORE_BASE_LARGEST_H_

#include <algorithm>
#include <cstddef>
#include <functional>
#include <vector>

namespace distdb {

// The `rank`-th largest of `positions`, counted from 1, or 0 where there are
// fewer.
template <typename Position>
Position Largest(std::vector<Position> positions, int rank) {
  const auto count = static_cast<size_t>(rank);
  if (count == 0 || count > positions.size()) return Position(0);
  const auto nth = positions.begin() + (rank - 1);
  std::nth_element(positions.begin(), nth, positions.end(), std::greater<>());
  return *nth;
}

}  // namespace distdb

#endif  // DISTDB_CORE_BASE_LARGEST_H_
