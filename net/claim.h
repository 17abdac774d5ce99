// Claim: which process is a peer, where two hold its key: one of them, perhaps,
// in a copy of its folder.
//
// Each process draws a number at its start and tells it in its handshake. The
// one that is linked stays the peer as long as it gives signs of life. When
// another comes, the linked one is asked for such a sign. Only when it has
// given one is the other refused for good; when it has given none for
// `patience`, it is dead (its machine was restarted), and the other takes its
// place. So a peer that starts again is not kept out by its own past, even
// where that link was never closed.
//
// A sign of life is the answer to a ping that was sent since. Whatever else
// comes may have been on its way when its sender ended: as long as it comes,
// neither of the two is refused, and the other tries again.
//
// Pure: time comes in. Not thread-safe.

#ifndef DISTDB_NET_CLAIM_H_
#define DISTDB_NET_CLAIM_H_

#include <cstdint>

#include "core/base/types.h"

namespace distdb {

class Claim {
 public:
  enum class Ruling : uint8_t {
    kHolds,    // It is the peer.
    kUnclear,  // It may come again in a moment.
    kRefused,  // Another one is, and lives.
  };
  // What a connection is told that comes in the peer's name.
  struct Notice {
    uint64_t process = 0;  // That is linked; 0: none, or it has no number.
    bool lives = false;
  };
  // What has come from the linked one.
  struct Signs {
    Time heard;     // When anything came last.
    Time answered;  // When the last ping was sent that it has answered.
  };

  explicit Claim(Duration patience) : patience_(patience) {}

  // The link is up, with that process; 0 is one of an earlier release.
  void Begin(uint64_t process) {
    linked_ = true;
    process_ = process;
    asked_ = silent_since_ = kNever;
  }
  // The link is down.
  void End() { linked_ = false; }

  // `process` comes in the peer's name. Unless it holds, ask the linked one for
  // a sign of life.
  Ruling Judge(uint64_t process, const Signs& signs, Time now) {
    if (!linked_ || process == process_ || IsDead(signs, now)) {
      return Ruling::kHolds;
    }
    const bool lives = Lives(signs, now);
    if (asked_ == kNever || signs.answered > asked_) asked_ = now;
    if (silent_since_ == kNever || signs.heard > silent_since_) {
      silent_since_ = now;
    }
    return lives ? Ruling::kRefused : Ruling::kUnclear;
  }

  Notice NoticeFor(const Signs& signs, Time now) const {
    if (!linked_ || IsDead(signs, now)) return {};
    return {process_, Lives(signs, now)};
  }

 private:
  bool IsDead(const Signs& signs, Time now) const {
    return silent_since_ != kNever && signs.heard <= silent_since_ &&
           now - silent_since_ >= patience_;
  }
  // It was asked a moment ago, and has answered.
  bool Lives(const Signs& signs, Time now) const {
    return asked_ != kNever && signs.answered > asked_ &&
           now - asked_ <= 2 * patience_;
  }

  Duration patience_;
  bool linked_ = false;
  uint64_t process_ = 0;
  // Since when an answer is waited for, and since when nothing at all has come;
  // kNever: it has not been asked.
  Time asked_ = kNever;
  Time silent_since_ = kNever;
};

}  // namespace distdb

#endif  // DISTDB_NET_CLAIM_H_
