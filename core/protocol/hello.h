// Hello: what a HELLO says. Most ask for the receiver's watermarks. What one says beside
// that stands in its `seq`: versions that do not know a meaning read the plain question.

#ifndef DISTDB_CORE_PROTOCOL_HELLO_H_
#define DISTDB_CORE_PROTOCOL_HELLO_H_

#include <cstdint>

#include "core/base/types.h"
#include "core/protocol/message.h"

namespace distdb {

struct Hello {
  enum class Meaning : uint8_t {
    kAsks,  // "Tell me your watermarks."
    // Release beb9458 sends COMPARE only to a peer that has sent kProcess or kKnowsCompare, and
    // asks for the latter with the next two. This release only answers.
    kKnowsCompare,
    kAsksWhoKnows,
    kAsksToo,
    kDecidesEarly,  // "I decide on ECHOs alone" (bracha/quorum.h).
    kKeepsNoMore,  // "Of the stream of `origin` I keep nothing up to `number`, and
                   // enough members have it" (transfer/floors.h).
    kProcess,      // "I am this process" (ProcessNumber).
    kOfLaterVersion  // It may be anything; for this one it asks.
  };

  Meaning meaning = Meaning::kAsks;
  NodeId origin;
  Seq number;
};

// A process that speaks, as a number. One that has started without any record also asks
// by it what it has said before (transfer/vote_recovery.h).
inline constexpr Seq kProcessesBegin{uint64_t{1} << 62};
constexpr Seq ProcessNumber(uint64_t process, bool has_nothing) {
  const uint64_t number = 2 * process + (has_nothing ? 1 : 0);
  return kProcessesBegin + number % kProcessesBegin.value();
}
constexpr bool HasNothing(Seq process) {
  return process >= kProcessesBegin && process.value() % 2 == 1;
}

namespace hello_internal {
inline constexpr Seq kKeepsNoMore{uint64_t{1} << 61};
}  // namespace hello_internal

constexpr Hello ReadHello(const Message& message) {
  using Meaning = Hello::Meaning;
  const NodeId origin = message.instance.origin;
  const Seq seq = message.instance.seq;
  if (seq >= kProcessesBegin) return {Meaning::kProcess, origin, seq};
  if (seq >= hello_internal::kKeepsNoMore) {
    return {Meaning::kKeepsNoMore, origin,
            Seq(seq - hello_internal::kKeepsNoMore)};
  }
  if (seq >= Seq(static_cast<uint64_t>(Meaning::kKeepsNoMore))) {
    return {Meaning::kOfLaterVersion, origin, seq};
  }
  return {Meaning{static_cast<uint8_t>(seq.value())}, origin, Seq(0)};
}

inline Message Tell(const Hello& hello) {
  Seq seq{static_cast<uint64_t>(hello.meaning)};
  if (hello.meaning == Hello::Meaning::kProcess) seq = hello.number;
  if (hello.meaning == Hello::Meaning::kKeepsNoMore) {
    seq = hello_internal::kKeepsNoMore + hello.number.value();
  }
  // Release beb9458 sends transfer::Collected only to a process that sets this.
  const Epoch flag(hello.meaning == Hello::Meaning::kProcess ? 1 : 0);
  return {.kind = MessageKind::kHello, .instance = {flag, hello.origin, seq}};
}

}  // namespace distdb

#endif  // DISTDB_CORE_PROTOCOL_HELLO_H_
