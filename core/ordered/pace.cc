#include "core/ordered/pace.h"

#include <algorithm>

#include "core/protocol/way.h"

namespace distdb::ordered {
namespace {

constexpr uint32_t kDoubledMax = 5;
// These are multiples of the patience. A verdict holds for ten seconds by default, so that others
// can come to theirs. A doubling that no write has needed for a minute is taken back.
constexpr Duration kHolds = 20;
constexpr Duration kEasedAfter = 120;

// The leader sends each byte to several nodes.
Duration TimeToReplicate(uint64_t bytes) { return 4 * Way::TimeFor(bytes); }

}  // namespace

Duration TimeBehind(uint64_t bytes, Duration patience) {
  return std::max(TimeToReplicate(bytes), QueueTime(bytes, patience));
}

Duration QueueTime(uint64_t bytes, Duration timeout) {
  constexpr Duration kBytesPerTimeout = 256 * 1024;
  const auto queued = static_cast<Duration>(
      std::min<uint64_t>(bytes, kBytesPerTimeout / 4 * 3));
  return queued * (timeout / kBytesPerTimeout);
}

void Pace::NoteWritten(Time now, uint64_t record) {
  if (record_ != 0) return;
  record_ = record;
  written_at_ = now;
}

void Pace::NoteDurable(Time now, uint64_t record) {
  if (record_ == 0 || record < record_) return;
  record_ = 0;
  sync_ = Way::Blend(sync_, now - written_at_);
}

void Pace::NoteSent(Time now, const InstanceId& id, uint32_t life) {
  Origin& origin = origins_[id.origin.value()];
  if (origin.seq != Seq(0)) return;
  origin.life = life;
  origin.seq = id.seq;
  origin.sent_at = std::max(origin.sent_at, now);
  origin.bytes = bytes_;
}

void Pace::NoteApplied(Time now, const sequence::Entry& entry, Duration usual,
                       Duration patience, bool earns_time) {
  if (earns_time) bytes_ += entry.payload.size();
  NoteSize(now, earns_time ? entry.payload.size() : 0, patience);
  // A relayer can help this node alone to commit an entry, and then leave the next write to a voter
  // that it has starved. So time that bytes have earned, and that no write has used, postpones the
  // next write's clock. Each byte still counts only once.
  const Time latest = now + std::max(EntryTime(), patience / 4 * 3);
  if (earns_time) {
    const Duration earned = TimeBehind(entry.payload.size(), patience);
    for (Origin& each : origins_) {
      if (each.seq == Seq(0))
        each.sent_at = std::min(std::max(each.sent_at, now) + earned, latest);
    }
  }
  Origin& origin = origins_[entry.instance.origin.value()];
  if (entry.life > origin.life) origin.seq = Seq(0);  // It will never come.
  if (origin.seq == Seq(0) || entry.life != origin.life ||
      entry.instance.seq < origin.seq) {
    return;
  }
  origin.seq = Seq(0);
  const Duration allowed = std::max(LeastAllowance(patience), 4 * usual)
                           << doubled_;
  const Time due = origin.sent_at + TimeBehind(bytes_ - origin.bytes, patience);
  const Duration took = now - due;
  origin.sent_at = std::min(due, latest);
  // Two hiccups depose nobody.
  const Duration more = std::clamp(took - allowed, -allowed, patience / 2);
  origin.debt = std::clamp<Duration>(origin.debt + more, 0, 2 * patience);
  if (more > 0 && origin.debt > patience) slow_until_ = now + kHolds * patience;
  if (took > allowed / 2) needed_at_ = now;
  if (doubled_ > 0 && now >= needed_at_ + kEasedAfter * patience) {
    --doubled_;
    needed_at_ = now;
  }
}

void Pace::NoteSize(Time now, uint64_t bytes, Duration patience) {
  if (bytes >= largest_ || now >= largest_at_ + kHolds * patience) {
    largest_ = bytes;
    largest_at_ = now;
  }
}

Duration Pace::EntryTime() const { return TimeToReplicate(largest_); }

void Pace::NoteNewLeader(Time now) {
  if (IsSlow(now)) {
    doubled_ = std::min(doubled_ + 1, kDoubledMax);
    needed_at_ = now;
  }
  slow_until_ = Time();
  origins_.assign(origins_.size(), Origin());
}

}  // namespace distdb::ordered
