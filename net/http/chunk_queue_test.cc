#include "net/http/chunk_queue.h"

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <utility>

namespace distdb {
namespace {

TEST(ChunkQueueTest, BytesLeaveInTheOrderInWhichTheyCame) {
  std::mt19937 random(1);
  const auto size = [&] {
    return random() % (random() % 4 == 0 ? 200'000 : 20);
  };
  ChunkQueue queue;
  std::string expected;
  for (int step = 0; step < 1'000; ++step) {
    const std::string added(size(), static_cast<char>(step));
    queue.Append(added);
    expected += added;
    std::string taken(size(), '\0');
    const size_t wanted = taken.size();
    taken.resize(queue.Take(taken.data(), wanted));
    ASSERT_TRUE(taken == expected.substr(0, wanted)) << step;
    expected.erase(0, wanted);
    ASSERT_EQ(queue.size(), expected.size());
  }
}

TEST(ChunkQueueTest, ALargeStringIsNotCopied) {
  std::string large(ChunkQueue::kChunkBytes, 'x');
  const void* const bytes = large.data();
  ChunkQueue queue;
  queue.Append("prefix");
  queue.Append(std::move(large));
  queue.Consume(6);
  EXPECT_EQ(queue.front().data(), bytes);
}

}  // namespace
}  // namespace distdb
