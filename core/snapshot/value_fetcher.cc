#include "core/snapshot/value_fetcher.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/knob.h"
#include "core/snapshot/value_messages.h"
#include "core/store/entries_codec.h"
#include "core/store/value_factory.h"

namespace distdb {
namespace {

constexpr int kResendsMax = 4;
// A Byzantine source could send a value a minute. On a slow link, each attempt gets twice the time.
constexpr int kRetriesPerMiB = 8;
constexpr int kDoublingsMax = 10;
// So long after an attempt, its values no longer keep their disk space.
constexpr Duration kKeepTime = 120 * kSecond;

Duration ResendDelay(Duration retry, int resends) {
  return 2 * retry << std::max(resends - kResendsMax, 0);
}

void VisitNames(const Payload& run,
                absl::FunctionRef<void(const EntryItem&)> visit) {
  const absl::Status status =
      VisitEntries(run.bytes(), [&](const EntryItem& item) {
        if (item.stored_size > 0) visit(item);
      });
  DISTDB_CHECK(status.ok(), "a run was checked when it came");
}

}  // namespace

bool NamesValues(const Payload& run) {
  bool names = false;
  VisitNames(run, [&](const EntryItem&) { names = true; });
  return names;
}

void ValueFetcher::Start(NodeId source, uint64_t index,
                         std::vector<Payload> runs, Duration retry) {
  DISTDB_CHECK(!IsActive(), "one snapshot is downloaded at a time");
  phase_ = known_.empty() ? Phase::kMatching : Phase::kSifting;
  source_ = source;
  index_ = index;
  runs_ = std::move(runs);
  run_ = 0;
  walk_ = ValueWalk();
  forget_at_ = kNever;
  retry_ = retry;
  size_t bytes = 1 << 20;
  for (const Payload& run : runs_) bytes += run.size();
  patience_ = TimeFor(bytes);
}

Duration ValueFetcher::TimeFor(size_t bytes) const {
  constexpr double kMax = 1e17;  // Sums of these do not overflow.
  const double mebibytes = static_cast<double>(bytes) / (1 << 20);
  return static_cast<Duration>(std::min(
      kMax,
      mebibytes * static_cast<double>(retry_) * (kRetriesPerMiB << failures_)));
}

Time ValueFetcher::FailsAt() const {
  // A Raft leader is trusted, and the only source. Giving it up would just repeat the transfer.
  return config_.mode == Mode::kRaft ? kNever : requested_at_ + patience_;
}

void ValueFetcher::Cancel() {
  if (!IsActive()) return;
  phase_ = Phase::kIdle;
  runs_.clear();
  known_.merge(named_);
  wanted_.clear();
}

void ValueFetcher::Fail() {
  phase_ = Phase::kFailed;
  wanted_.clear();
}

std::vector<Payload> ValueFetcher::Finish() {
  DISTDB_CHECK(IsDone(), "a snapshot is used only with all its values");
  phase_ = Phase::kIdle;
  failures_ = 0;
  return std::exchange(runs_, {});
}

void ValueFetcher::NoteTime(Time now) {
  now_ = now;
  if (!IsActive() && !known_.empty() && forget_at_ == kNever)
    forget_at_ = now + kKeepTime;
  if (now >= forget_at_) Forget();
}

void ValueFetcher::Hold(const Value& value) {
  if (!named_.contains(value.digest()) &&
      known_.emplace(value.digest(), value).second)
    held_bytes_ += value.size();
}

void ValueFetcher::Forget() {
  known_.clear();
  held_bytes_ = 0;
  forget_at_ = kNever;
}

void ValueFetcher::NoteTransit(const Transit& transit) {
  in_transit_ = transit.from_peer ? in_transit_.With(transit.peer)
                                  : in_transit_.Without(transit.peer);
}

Time ValueFetcher::NextDeadline() const {
  if (!IsActive()) return kNever;
  if (!wanted_.empty()) return std::max(now_, std::min(resend_at_, FailsAt()));
  return phase_ == Phase::kFetching && !unsynced_.empty() ? kNever : now_;
}

void ValueFetcher::Tick(const Store& store, Effects& effects) {
  if (HasOutcome() || now_ < NextDeadline()) return;
  if (phase_ == Phase::kSifting) {
    Sift();
  } else if (phase_ == Phase::kMatching) {
    const auto keep = [this](const Value& value) { Hold(value); };
    if (walk_.Next(store, keep)) phase_ = Phase::kFetching;
  } else if (wanted_.empty()) {
    Advance(effects);
  } else if (now_ >= FailsAt()) {
    failures_ = std::min(failures_ + 1, kDoublingsMax);
    Fail();
  } else if (in_transit_.Contains(source_)) {
    resend_at_ = now_ + ResendDelay(retry_, /*resends=*/0);
  } else {
    ++resends_;
    // In Raft there is no other source to try, so it backs off before it repeats the transfer.
    const bool may_back_off =
        config_.mode == Mode::kRaft &&
        ResendDelay(retry_, resends_) <= config_.resend_interval_max;
    resends_ <= kResendsMax || may_back_off ? Request(effects) : Fail();
  }
}

void ValueFetcher::Sift() {
  VisitNames(runs_[run_], [this](const EntryItem& item) {
    if (auto found = known_.extract(item.stored_digest))
      named_.insert(std::move(found));
  });
  if (++run_ < runs_.size()) return;
  for (const auto& [digest, value] : known_) held_bytes_ -= value.size();
  known_ = std::exchange(named_, {});
  run_ = 0;
  phase_ = Phase::kMatching;
}

void ValueFetcher::Advance(Effects& effects) {
  std::vector<Value> values;
  size_t bytes = 0;
  bool has_wrong_size = false;
  VisitNames(runs_[run_], [&](const EntryItem& item) {
    if (bytes >= kWantedBytesMax ||
        wanted_.size() >= Lowered(Knob::kWantedValues, kWantedValuesMax))
      return;
    const auto found = known_.find(item.stored_digest);
    if (found != known_.end()) {
      has_wrong_size |= found->second.size() != item.stored_size;
      values.push_back(found->second);
    } else if (wanted_.insert(item.stored_digest).second) {
      bytes += item.stored_size;
    }
  });
  if (has_wrong_size) return Fail();
  if (wanted_.empty()) {
    runs_[run_] = Payload(std::string(runs_[run_].bytes()), std::move(values));
    if (++run_ == runs_.size()) phase_ = Phase::kDone;
    return;
  }
  requested_at_ = now_;
  resends_ = 0;
  patience_ = std::min(patience_ + TimeFor(bytes), TimeFor(SIZE_MAX));
  Request(effects);
}

void ValueFetcher::Request(Effects& effects) {
  resend_at_ = now_ + ResendDelay(retry_, resends_);
  effects.send.push_back(
      {NodeSet::Of(source_), WantMessage(config_, {index_, run_}, wanted_)});
}

void ValueFetcher::HandleValues(NodeId from, const Message& message,
                                Effects& effects) {
  // A full disk needs its room for a local snapshot. But a node that is joining cannot begin one.
  const bool lacks_room =
      journal_.full() || (writer_.IsMakingRoom() && writer_.is_under_way());
  if (wanted_.empty() || from != source_ || lacks_room) return;
  if (message.payload.size() == 0) {
    if (ReadNumbers<SomeValues>(message.digest).index == index_) Fail();
    return;
  }
  std::string payload;
  std::vector<Digest> digests;
  for (const absl::string_view bytes : ReadValues(message.payload.bytes())) {
    const Digest digest = DigestOfValue(*config_.digester, bytes);
    if (wanted_.erase(digest) == 0) continue;
    FieldWriter(&payload).PutBytes(bytes);
    digests.push_back(digest);
  }
  if (digests.empty()) return;
  resends_ = 0;
  resend_at_ = now_ + ResendDelay(retry_, /*resends=*/0);
  if (wanted_.empty()) patience_ -= now_ - requested_at_;
  unsynced_.push_back(std::move(digests));
  journal_.Append({.kind = RecordKind::kValues,
                   .instance = {config_.epoch, config_.self, Seq(0)},
                   .payload = Payload(std::move(payload))},
                  effects);
}

void ValueFetcher::NoteDurable(const Record& record) {
  DISTDB_CHECK(!unsynced_.empty(), "a durable record was appended");
  const absl::string_view payload = record.payload.bytes();
  const ValueFactory factory(config_.digester, config_.value_log, record.token,
                             payload);
  auto digest = unsynced_.front().begin();
  for (const absl::string_view bytes : ReadValues(payload)) {
    Hold(factory.Make(*digest, bytes, bytes.data()));
    ++digest;
  }
  unsynced_.pop_front();
}

void ValueFetcher::Recover(const Record& record) {
  Record read = record;
  read.payload = record.payload.Borrow();
  std::vector<Digest>& digests = unsynced_.emplace_back();
  for (const absl::string_view bytes : ReadValues(read.payload.bytes()))
    digests.push_back(DigestOfValue(*config_.digester, bytes));
  NoteDurable(read);
}

}  // namespace distdb
