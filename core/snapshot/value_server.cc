#include "core/snapshot/value_server.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/fields.h"
#include "core/base/knob.h"
#include "core/snapshot/value_messages.h"

namespace distdb {
namespace {

// Of one message, unless a single value is larger. Each value may be a read from the disk.
constexpr size_t kSentBytesMax = 512 * 1024;
constexpr size_t kSentValuesMax = 128;
// Between two slices of a search, since a Byzantine member can ask for ever.
constexpr Duration kSearchPause = 10 * kMillisecond;
constexpr Duration kReportPause = kSecond;
constexpr size_t kKeptValuesMax = 16'384;
constexpr size_t kKeptBytesMax = 256 * 1024 * 1024;
constexpr Duration kKeptTime = 600 * kSecond;

}  // namespace

void ValueServer::Job::Consider(Value value) {
  if (found_bytes >= kWantedBytesMax || wanted.erase(value.digest()) == 0)
    return;
  found_bytes += value.size();
  found.push_back(std::move(value));
}

void ValueServer::HandleWant(NodeId from, const Message& message,
                             Effects& effects) {
  const auto [index, run] = ReadNumbers<WantValues>(message.digest);
  if (const auto old = jobs_.find(from); old != jobs_.end()) {
    // A search of a large store may outlast the peer's patience.
    if (old->second.is_loading ||
        (old->second.index == 0 && index == 0 && run == 0))
      return;
    jobs_.erase(old);
  }
  Job job{.index = index, .wanted = ReadWanted(message.payload.bytes())};
  if (index == 0) {
    for (const Value& value : kept_) job.Consider(value);
    job.keys = ReadWantedByKey(run, message.payload.bytes());
    job.unsent = job.keys.size();
    if (run == 0 && !job.wanted.empty()) job.search.emplace();
    if (job.found.empty() && !job.IsSearching()) return;
  } else {
    job.run = replicator_.RecordOfRun(from, index, run);
    if (job.run == Token(0)) return Send(from, index, "", effects);
    job.is_loading = true;
    effects.load.push_back(job.run);
  }
  jobs_.emplace(from, std::move(job));
}

void ValueServer::Job::LookUpSome(const Store& store) {
  constexpr size_t kSliceItems = 10'000;
  const auto consider = [this](const ValueView& value) {
    if (value.is_stored()) Consider(value.stored());
  };
  const KeyHistory* const history = store.history();
  for (size_t i = 0;
       i < Lowered(Knob::kWalkedValues, kSliceItems) && !keys.empty(); ++i) {
    const auto& [digest, key] = keys.front();
    const uint64_t number = std::exchange(next_change, 0);
    if (number == 0) {
      if (const EntryPtr entry = store.Peek(key); entry != nullptr)
        consider(entry->value);
      if (history != nullptr) next_change = history->LastOf(key);
    } else if (history != nullptr && number >= history->first() &&
               number < history->end()) {
      const KeyChange change = history->ChangeAt(number);
      if (change.before.has_value()) consider(change.before->value);
      next_change = change.previous;
    }
    if (!wanted.contains(digest) || found_bytes >= kWantedBytesMax)
      next_change = 0;
    if (next_change == 0) keys.pop_front();
  }
}

void ValueServer::Keep(Value consumed) {
  kept_bytes_ += consumed.size();
  kept_.push_back(std::move(consumed));
  while (kept_.size() > kKeptValuesMax || kept_bytes_ > kKeptBytesMax) {
    kept_bytes_ -= kept_.front().size();
    kept_.pop_front();
  }
  forget_at_ = kNever;
}

void ValueServer::NoteTime(Time now) {
  if (kept_.empty()) return;
  forget_at_ = std::min(forget_at_, now + kKeptTime);
  if (now < forget_at_) return;
  kept_.clear();
  kept_bytes_ = 0;
}

bool ValueServer::HandleLoaded(Token token, const Payload* run) {
  const auto asked = std::ranges::find_if(jobs_, [&](const auto& each) {
    return each.second.is_loading && each.second.run == token;
  });
  if (asked == jobs_.end()) return false;
  Job& job = asked->second;
  job.is_loading = false;
  if (run != nullptr) {
    for (const Value& value : run->values()) job.Consider(value);
  }
  if (job.found.empty()) jobs_.erase(asked);
  return true;
}

std::vector<Value> ValueServer::WantedOf(const Record& record) const {
  std::vector<Value> wanted;
  for (const auto& [peer, asked] : jobs_) {
    if (!asked.is_loading || asked.run != record.token) continue;
    Job job = asked;
    for (const Value& value : record.payload.values()) job.Consider(value);
    wanted.insert(wanted.end(), job.found.begin(), job.found.end());
  }
  return wanted;
}

Time ValueServer::DeadlineOf(const Job& job, Time now) const {
  if (!job.found.empty()) return now;
  return job.IsSearching() ? std::max(now, search_at_) : kNever;
}

Time ValueServer::NextDeadline(Time now) const {
  Time next = kNever;
  for (const auto& [peer, job] : jobs_)
    next = std::min(next, DeadlineOf(job, now));
  return next;
}

void ValueServer::Tick(Time now, Effects& effects) {
  if (now < NextDeadline(now)) return;
  const auto is_due = [&](const auto& each) {
    return DeadlineOf(each.second, now) <= now;
  };
  auto next =
      std::find_if(jobs_.upper_bound(last_served_), jobs_.end(), is_due);
  if (next == jobs_.end()) next = std::ranges::find_if(jobs_, is_due);
  auto& [peer, job] = *next;
  last_served_ = peer;
  if (job.found.empty() && !job.keys.empty()) {
    search_at_ = now + kSearchPause;
    job.LookUpSome(store_);
  } else if (job.found.empty()) {
    search_at_ = now + kSearchPause;
    Job& searched = job;
    const bool is_complete = job.search->Next(
        store_, [&](Value value) { searched.Consider(std::move(value)); });
    if (is_complete || job.wanted.empty() || job.found_bytes >= kWantedBytesMax)
      job.search.reset();
  } else if (!SendSome(peer, job, effects) && job.run != Token(0) &&
             now >= report_at_) {
    report_at_ = now + kReportPause;
    replicator_.HandleLoadFailed(job.run, effects);
  }
  if (!job.found.empty() || job.IsSearching()) return;
  if (job.unsent > 0) Send(peer, job.index, "", effects);
  jobs_.erase(next);
}

bool ValueServer::SendSome(NodeId to, Job& job, Effects& effects) const {
  std::string values;
  std::string bytes;
  bool has_all = true;
  for (size_t count = 0;
       count < Lowered(Knob::kSentValues, kSentValuesMax) && !job.found.empty();
       ++count) {
    const Value& value = job.found.front();
    if (count > 0 && values.size() + value.size() > kSentBytesMax) break;
    if (value.Read(bytes)) {
      FieldWriter(&values).PutBytes(bytes);
      if (job.unsent > 0) --job.unsent;
    } else {
      has_all = false;
    }
    job.found.pop_front();
  }
  if (!values.empty()) Send(to, job.index, std::move(values), effects);
  return has_all;
}

void ValueServer::Send(NodeId to, uint64_t index, std::string values,
                       Effects& effects) const {
  effects.send.push_back(
      {NodeSet::Of(to),
       Tell(SomeValues{index}, {config_.epoch, config_.self, Seq(0)},
            Payload(std::move(values)))});
}

}  // namespace distdb
