// SignInPace: slows down who guesses passwords, and nobody else.
//
//   const SignInTry attempt{network, user, password};
//   if (now < pace.MayTryAt(attempt)) …      // not yet
//   pace.Failed(attempt, now);               // when it was the wrong one
//
// From one address kWrongAtOnce passwords of one user may be wrong in a row, and then one
// per kWrongPause. Until then no other password of that user is looked at from there, right
// or wrong: who guesses must not learn more by not waiting. All users of an address
// together have kUsersShare times as much.
//
// A password that was wrong before tells a guesser nothing new. So it counts for itself
// alone: programs that go on with an old one hold up neither other users behind their
// address, nor those who have the new one.
//
// Bounds: kKeptMax counts are kept. Beyond, those are forgotten that would be free again
// first, half of them at once.

#ifndef DISTDB_NODE_API_SIGN_IN_PACE_H_
#define DISTDB_NODE_API_SIGN_IN_PACE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/hash/hash.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"

namespace distdb {

struct SignInTry {
  absl::string_view network;  // See network.h.
  absl::string_view user;
  absl::string_view password;
};

class SignInPace {
 public:
  static constexpr int kWrongAtOnce = 20;
  static constexpr Duration kWrongPause = 100 * kMillisecond;
  static constexpr int kUsersShare = 10;
  static constexpr size_t kKeptMax = 4096;

  Time MayTryAt(const SignInTry& attempt) const {
    const Count repeated = CountOf(attempt);
    if (paid_off_.contains(repeated)) return FreeAt(repeated, kWrongPause);
    return std::max(FreeAt(CountOfUser(attempt), kWrongPause),
                    FreeAt(CountOfNetwork(attempt), kWrongPause / kUsersShare));
  }

  void Failed(const SignInTry& attempt, Time now) {
    ++failures_;
    last_network_ = std::string(attempt.network);
    last_user_ = std::string(attempt.user.substr(0, kShownMax));
    const Count repeated = CountOf(attempt);
    if (!paid_off_.contains(repeated)) {
      Owe(CountOfNetwork(attempt), kWrongPause / kUsersShare, now);
      Owe(CountOfUser(attempt), kWrongPause, now);
    }
    Owe(repeated, kWrongPause, now);
  }

  uint64_t failures() const { return failures_; }
  // That failed last.
  const std::string& last_network() const { return last_network_; }
  const std::string& last_user() const { return last_user_; }
  size_t size() const { return paid_off_.size(); }

 private:
  // Names what is counted. Not the words themselves: some are passwords, and long.
  using Count = size_t;
  static constexpr size_t kShownMax = 64;

  static Count CountOfNetwork(const SignInTry& attempt) {
    return absl::HashOf(0, attempt.network);
  }
  static Count CountOfUser(const SignInTry& attempt) {
    return absl::HashOf(1, attempt.network, attempt.user);
  }
  static Count CountOf(const SignInTry& attempt) {
    return absl::HashOf(2, attempt.network, attempt.user, attempt.password);
  }

  Time FreeAt(Count count, Duration pause) const {
    const auto found = paid_off_.find(count);
    if (found == paid_off_.end()) return Time(0);
    return found->second - kWrongAtOnce * kWrongPause + pause;
  }

  void Owe(Count count, Duration pause, Time now) {
    if (!paid_off_.contains(count)) MakeRoom(now);
    Time& paid_off = paid_off_[count];
    paid_off = std::max(paid_off, now) + pause;
  }

  void MakeRoom(Time now) {
    if (paid_off_.size() < kKeptMax) return;
    std::vector<Time> times;
    for (const auto& [count, paid_off] : paid_off_) times.push_back(paid_off);
    const auto middle = times.begin() + kKeptMax / 2;
    std::nth_element(times.begin(), middle, times.end());
    const Time forgotten = std::max(*middle, now);
    absl::erase_if(paid_off_, [forgotten](const auto& each) {
      return each.second <= forgotten;
    });
  }

  // When nothing will be left of the pauses that are owed.
  absl::flat_hash_map<Count, Time> paid_off_;
  uint64_t failures_ = 0;
  std::string last_network_;
  std::string last_user_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_API_SIGN_IN_PACE_H_
