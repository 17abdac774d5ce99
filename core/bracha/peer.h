// Peer: what a replica knows of another one, and when it speaks to it again.
//
// Retransmission is state, not a queue: nothing is kept per message. What a
// peer lacks follows from the watermarks it has told; whether it is stuck, from
// their not having moved between two looks.

#ifndef DISTDB_CORE_BRACHA_PEER_H_
#define DISTDB_CORE_BRACHA_PEER_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/fields.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/bracha/payload_share.h"
#include "core/config.h"
#include "core/protocol/hello.h"
#include "core/protocol/way.h"

namespace distdb::bracha {

class Peer {
 public:
  static constexpr size_t Bytes(size_t nodes) {
    return sizeof(Peer) + nodes * (4 * sizeof(Seq) + sizeof(uint64_t));
  }

  // A correct peer says HELLO as its channel opens, and then by a timer that is
  // slower than watermarks are told; the network may repeat it.
  static constexpr uint32_t kHellosAtOnce = 4;

  explicit Peer(const Config& config)
      : payload_share(config),
        watermarks_(config.nodes),
        latest_(config.nodes),
        seen_(config.nodes),
        collected_(config.nodes),
        gone_(config.nodes) {}

  bool up() const { return up_; }
  // Whether it has told its watermark of `origin`, or of all, since its channel
  // opened.
  bool HasTold(NodeId origin) const { return told_.Contains(origin); }
  bool HasToldAll() const {
    return told_.size() == static_cast<int>(watermarks_.size());
  }
  // Durably delivered there, as it has told: the largest that it ever told,
  // because a correct node's watermark never moves back and messages may come
  // out of order.
  Seq watermark(NodeId origin) const { return watermarks_[origin.value()]; }
  const std::vector<Seq>& watermarks() const { return watermarks_; }
  // What it told last. Only people are told of it.
  const std::vector<Seq>& latest() const { return latest_; }
  // How far it has collected a stream, as it has told (see retention.h).
  uint64_t collected(NodeId origin) const { return collected_[origin.value()]; }
  // Up to there it keeps a stream no more, as it has told (Engine::GoneUpTo).
  Seq gone(NodeId origin) const { return gone_[origin.value()]; }
  Time next_resend() const { return way.sends() ? kNever : next_resend_; }

  void Open() {
    up_ = true;
    is_early_ = false;
    had_records_ = has_records_;
    is_slow_ = false;
    way.Reopen();
    told_ = NodeSet();
  }
  void Close() {
    up_ = false;
    is_early_ = false;
    way.Reopen();
    next_resend_ = kNever;
  }

  // Returns true when that is news: the first word since Open, or progress.
  bool HearWatermark(NodeId origin, Seq seq) {
    latest_[origin.value()] = seq;
    Seq& watermark = watermarks_[origin.value()];
    const bool news = !told_.Contains(origin) || seq > watermark;
    if (seq > watermark) progressed_ = true;
    told_.Insert(origin);
    watermark = std::max(watermark, seq);
    return news;
  }

  // Which process speaks.
  void HearProcess(Seq process) {
    if (process_ != Seq(0) && process_ != process && had_records_) {
      had_another_process_ = true;
    }
    process_ = process;
  }
  // Whether it has said so. Versions that do not also know no early decision.
  bool HasNamedProcess() const { return process_ != Seq(0); }
  // It has said that it decides on ECHOs alone, since its channel opened.
  void HearEarly() { is_early_ = true; }
  bool is_early() const { return is_early_; }
  // It has said something of which it has a record.
  void NoteRecords() { has_records_ = true; }
  // Whether another process had records before this one.
  bool had_another_process() const { return had_another_process_; }

  // Returns true when that is news. What is told never goes back.
  bool HearCollected(NodeId origin, uint64_t position) {
    uint64_t& collected = collected_[origin.value()];
    const bool news = position > collected;
    collected = std::max(collected, position);
    return news;
  }

  void HearGone(NodeId origin, Seq seq) {
    gone_[origin.value()] = std::max(gone_[origin.value()], seq);
  }

  // It has asked for what this node has delivered and collected. Returns whether
  // to answer at once, which is so for a few per `interval`: one that asks more
  // often is answered when the next watermarks are told.
  bool HearHello(Time now, Duration interval) {
    is_asking_ = true;
    if (now >= hellos_end_) {
      hellos_end_ = now + interval;
      hellos_ = 0;
    }
    if (hellos_ == kHellosAtOnce) return false;
    ++hellos_;
    return true;
  }
  // Whether it has asked since this was last called.
  bool TakeHello() { return std::exchange(is_asking_, false); }

  // Whether its watermark has stood still since the last call for `origin`.
  bool IsStuck(NodeId origin) {
    Seq& seen = seen_[origin.value()];
    const bool stuck = seen == watermarks_[origin.value()];
    seen = watermarks_[origin.value()];
    return stuck;
  }

  // Starts the timer if it is not running, and nothing that may be lacking is on its
  // way. Requires up().
  void Arm(Time now, Duration interval) {
    if (next_resend_ != kNever || way.sends()) return;
    interval_ = interval;
    next_resend_ = now + interval;
  }
  void Disarm() { next_resend_ = kNever; }
  // Keeps the backoff, which the transit of a repeated payload must not reset.
  void Postpone(Time until) { next_resend_ = std::max(next_resend_, until); }

  // The timer has fired: waits twice as long, or `interval` again if the peer
  // has made progress.
  void BackOff(Time now, Duration interval, Duration interval_max) {
    interval_ = progressed_ ? interval : std::min(2 * interval_, interval_max);
    progressed_ = false;
    next_resend_ = now + interval_;
  }

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(up_, progressed_, told_, InPlace{watermarks_}, InPlace{latest_},
            InPlace{seen_}, InPlace{collected_}, InPlace{gone_}, interval_,
            next_resend_, is_asking_, hellos_, hellos_end_, way, is_slow_,
            payload_share, process_, has_records_, had_records_,
            had_another_process_, is_early_);
  }

  // Whether what it was asked for, or was to send by itself, may be on its way. It has
  // said so; where that has been in vain for too long, its word counts no more until
  // its channel opens anew.
  bool MayBring() const { return way.brings() && !is_slow_; }
  void NoteSlow() { is_slow_ = true; }

  // Of the payloads that it asks for.
  PayloadShare payload_share;
  Way way;

 private:
  bool up_ = false;
  bool progressed_ = false;
  NodeSet told_;
  std::vector<Seq> watermarks_;
  std::vector<Seq> latest_;
  std::vector<Seq> seen_;  // At the last IsStuck.
  std::vector<uint64_t> collected_;
  std::vector<Seq> gone_;
  Duration interval_ = 0;
  Time next_resend_ = kNever;
  bool is_asking_ = false;
  uint32_t hellos_ = 0;  // Answered at once since the interval began,
  Time hellos_end_;      // which ends then.
  bool is_slow_ = false;
  Seq process_;  // 0: not known.
  bool has_records_ = false;
  bool had_records_ = false;  // Before its channel opened.
  bool had_another_process_ = false;
  bool is_early_ = false;
};

}  // namespace distdb::bracha

#endif  // DISTDB_CORE_BRACHA_PEER_H_
