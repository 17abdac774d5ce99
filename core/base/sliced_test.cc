#include "core/base/sliced.h"

#include <gtest/gtest.h>

#include <coroutine>
#include <stdexcept>

namespace distdb {
namespace {

Sliced<> FailAfter(int pauses, int depth) {
  if (depth > 0) {
    Sliced<> callee = FailAfter(pauses, depth - 1);
    co_await callee;
    ADD_FAILURE() << "the caller went on";
  }
  for (int i = 0; i < pauses; ++i) co_await std::suspend_always();
  throw std::runtime_error("a check has failed");
}

TEST(SlicedTest, AFailedCheckReachesTheOwnerFromAnySliceAndDepth) {
  for (const int pauses : {0, 2}) {
    for (const int depth : {0, 2}) {
      Sliced<> work = FailAfter(pauses, depth);
      for (int i = 0; i < pauses; ++i) work.Resume();
      EXPECT_THROW(work.done(), std::runtime_error);
    }
  }
}

}  // namespace
}  // namespace distdb
