#include "node/status/history.h"

#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/codec/json.h"
#include "net/event_loop.h"

namespace distdb {
namespace {

double SecondsOf(Duration time) {
  return static_cast<double>(time) / static_cast<double>(kSecond);
}

}  // namespace

History::Sample History::SampleOf(const DriverStats& driver, uint64_t commands,
                                  uint64_t etcd_requests) {
  return {.commands = static_cast<double>(commands),
          .etcd_requests = static_cast<double>(etcd_requests),
          .delivered = static_cast<double>(driver.delivered),
          .writes = static_cast<double>(driver.writes.count()),
          .writes_seconds = SecondsOf(driver.writes.sum()),
          .syncs = static_cast<double>(driver.syncs.count()),
          .syncs_seconds = SecondsOf(driver.syncs.sum())};
}

History::History(EventLoop* loop, std::function<Sample()> measure,
                 Duration interval)
    : loop_(loop), measure_(std::move(measure)), interval_(interval) {
  timer_ = loop_->AddTimer(EventLoop::ReadClock(), [this] { Note(); });
}

void History::Note() {
  const Time now = loop_->now();
  if (noted_.size() == kSamplesMax) noted_.pop_front();
  noted_.push_back({now, measure_()});
  timer_ = loop_->AddTimer(now + interval_, [this] { Note(); });
}

std::string History::Json(Time now) const {
  JsonArray samples;
  for (const auto& [at, sample] : noted_) {
    JsonObject json("age_seconds", SecondsOf(now - at));
    const std::pair<absl::string_view, double> fields[] = {
        {"total_commands_processed", sample.commands},
        {"total_etcd_requests", sample.etcd_requests},
        {"instances_delivered", sample.delivered},
        {"distdb_write_duration_seconds_count", sample.writes},
        {"distdb_write_duration_seconds_sum", sample.writes_seconds},
        {"distdb_log_sync_duration_seconds_count", sample.syncs},
        {"distdb_log_sync_duration_seconds_sum", sample.syncs_seconds}};
    for (const auto& [name, value] : fields) json.Add(name, value);
    samples.Add(std::move(json));
  }
  return JsonObject("samples", std::move(samples)).Finish() + "\n";
}

}  // namespace distdb
