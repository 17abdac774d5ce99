#include "net/peer/pace.h"

#include <algorithm>
#include <cstdint>

#include "core/base/types.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

// A network that takes in all that it is given, and brings out so many bytes per
// second after `delay`. Returns how long a byte waits in it at the end.
Duration WaitAfter(Duration time, int64_t per_second, Duration delay,
                   Pace& pace) {
  pace.HearRoundTrip(delay);
  double sent = 0;
  double arrived = 0;
  const double per_step = static_cast<double>(per_second) / 1000;
  for (Time now(kSecond); now < Time(kSecond + time);
       now = now + kMillisecond) {
    sent = std::max(sent, arrived + static_cast<double>(pace.bytes_max()));
    // What was sent a moment ago is not there yet.
    const double on_the_line =
        per_step * static_cast<double>(delay) / kMillisecond;
    arrived += std::min(per_step, std::max(0.0, sent - arrived) * per_step /
                                      std::max(on_the_line, per_step));
    pace.Note(now, static_cast<uint64_t>(arrived), /*busy=*/true);
  }
  return static_cast<Duration>((sent - arrived) / per_step) * kMillisecond;
}

TEST(PaceTest, NothingWaitsLongBehindWhatIsOnItsWay) {
  for (const int64_t megabits : {1, 16, 100, 1000}) {
    for (const Duration delay :
         {kMillisecond, 5 * kMillisecond, 50 * kMillisecond}) {
      Pace pace;
      const Duration wait =
          WaitAfter(5 * kSecond, megabits * 125'000, delay, pace);
      EXPECT_LE(wait, 2 * Pace::kWait + delay)
          << megabits << " Mbit/s, " << delay;
      EXPECT_GE(wait, Pace::kWait / 2) << megabits << " Mbit/s, " << delay;
    }
  }
}

TEST(PaceTest, ALocalNetworkIsFastAfterMilliseconds) {
  Pace pace;
  WaitAfter(10 * kMillisecond, 1'000'000'000, kMillisecond / 10, pace);
  EXPECT_GE(pace.bytes_max(), 10'000'000u);
}

TEST(PaceTest, AfterAPauseItBeginsAnew) {
  Pace pace;
  const size_t first = pace.bytes_max();
  WaitAfter(kSecond, 100'000'000, kMillisecond, pace);
  EXPECT_GT(pace.bytes_max(), first);
  pace.Note(Time(10 * kSecond), 1'000'000'000, /*busy=*/false);
  EXPECT_EQ(pace.bytes_max(), first);
}

}  // namespace
}  // namespace distdb
