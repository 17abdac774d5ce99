#include "node/logging/heap.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <thread>

#include "gtest/gtest.h"

namespace distdb {
namespace {

constexpr size_t kMany = 64 * 1024 * 1024;

// Of what else the process allocates meanwhile, and of rounding up.
constexpr uint64_t kLittle = 1024 * 1024;

TEST(HeapTest, FollowsWhatIsAllocatedAndFreed) {
  Heap heap;
  const uint64_t before = heap.bytes();
  auto large = std::make_unique<char[]>(kMany);
  EXPECT_GE(heap.bytes(), before + kMany);
  heap.Count();
  EXPECT_GE(heap.bytes(), before + kMany);
  EXPECT_LE(heap.bytes(), before + kMany + kLittle);
  large.reset();
  EXPECT_LE(heap.bytes(), before + kLittle);
  heap.Count();
  EXPECT_LE(heap.bytes(), before + kLittle);
}

TEST(HeapTest, CountsWhatOtherThreadsHold) {
  Heap heap;
  const uint64_t before = heap.bytes();
  std::unique_ptr<char[]> large;
  std::thread([&large] { large = std::make_unique<char[]>(kMany); }).join();
  heap.Count();
  EXPECT_GE(heap.bytes(), before + kMany);
}

}  // namespace
}  // namespace distdb
