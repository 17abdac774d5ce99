#include "node/redis/atomic_read.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"
#include "node/redis/apply_pauser.h"
#include "node/redis/commands/task.h"

namespace distdb {
namespace {

// Removes the request's own barrier, and returns whether it had one.
bool MakeLocal(PartRequest& request) {
  if (request.reader != nullptr) return request.reader->SkipBarrier();
  if (Get* const get = std::get_if<Get>(&request.command))
    return !std::exchange(get->stale, true);
  return !std::exchange(std::get<List>(request.command).stale, true);
}

class AtomicRead : public Task, private StoreReader {
 public:
  explicit AtomicRead(TaskPtr read)
      : Task(read->access()), read_(std::move(read)) {
    set_protocol(read_->protocol());
    if (read_->Span() == ReadSpan::kSlices) pause_.emplace();
  }

  void VisitKeys(
      absl::FunctionRef<void(absl::string_view key)> visit) const override {
    read_->VisitKeys(visit);
  }

  void Start(std::vector<PartRequest>& requests) override {
    read_->Start(first_slice_);
    bool needs_barrier = false;
    for (PartRequest& each : first_slice_) needs_barrier |= MakeLocal(each);
    if (!needs_barrier) return BeginReading(requests);
    requests.push_back({kBarrierPart, Get{.keys_only = true}});
  }

  void HandleReply(uint32_t part, Reply from,
                   std::vector<PartRequest>& requests) override {
    if (part != kBarrierPart) return PassOn(part, std::move(from), requests);
    if (!from.status.ok()) {
      AppendStatus(from.status, reply());
      return Finish();
    }
    if (pause_.has_value() && !std::exchange(has_asked_for_pause_, true))
      return requests.push_back({.part = kBarrierPart, .reader = this});
    BeginReading(requests);
  }

 private:
  PauseTicket* Ticket() override {
    return pause_.has_value() ? &*pause_ : nullptr;
  }
  void Read(const StoreView& /*view*/) override {}

  void BeginReading(std::vector<PartRequest>& requests) {
    for (PartRequest& each : std::exchange(first_slice_, {}))
      requests.push_back(std::move(each));
    FinishIfRead();
  }

  void PassOn(uint32_t part, Reply from, std::vector<PartRequest>& requests) {
    if (pause_.has_value()) from.status.Update(pause_->Check());
    size_t next = requests.size();
    read_->HandleReply(part, std::move(from), requests);
    for (; next < requests.size(); ++next) MakeLocal(requests[next]);
    FinishIfRead();
  }

  void FinishIfRead() {
    if (!read_->done()) return;
    pause_.reset();
    TakeResultOf(*read_);
  }

  TaskPtr read_;
  std::vector<PartRequest> first_slice_;
  std::optional<PauseTicket> pause_;
  bool has_asked_for_pause_ = false;
};

}  // namespace

TaskPtr MakeAtomic(TaskPtr task) {
  if (task->Span() == ReadSpan::kNone) return task;
  return std::make_unique<AtomicRead>(std::move(task));
}

}  // namespace distdb
