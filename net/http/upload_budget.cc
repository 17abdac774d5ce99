#include "net/http/upload_budget.h"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace distdb {

bool UploadBudget::Reserve(uint64_t id, size_t bytes) {
  Release(id);
  if (waiting_.empty() && bytes <= free_) {
    free_ -= bytes;
    shares_[id] = {bytes};
    return true;
  }
  waiting_.emplace_back(id, bytes);
  Schedule(loop_.now());
  return false;
}

void UploadBudget::NoteProgress(uint64_t id, size_t bytes) {
  const auto found = shares_.find(id);
  if (found == shares_.end()) return;
  Share& share = found->second;
  share.progress += bytes;
  if (share.progress >= kProgressBytes) share = {share.bytes};
}

void UploadBudget::Release(uint64_t id) {
  const auto share = shares_.extract(id);
  if (!share.empty()) free_ += share.mapped().bytes;
  std::erase_if(waiting_, [id](const auto& each) { return each.first == id; });
  Schedule(loop_.now());
}

void UploadBudget::Schedule(Time at) {
  if (waiting_.empty()) return;
  loop_.Cancel(timer_);
  timer_ = loop_.AddTimer(at, [this] { Serve(); });
}

void UploadBudget::Serve() {
  // Checks are counted, not time: a pause of this process is no client's fault.
  if (!waiting_.empty() && loop_.now() >= check_at_) {
    check_at_ = loop_.now() + kCheckInterval;
    std::vector<uint64_t> stalled;
    for (auto& [id, share] : shares_) {
      if (++share.checks > kChecksMax) stalled.push_back(id);
    }
    for (const uint64_t id : stalled) {
      Release(id);
      on_change_(id, /*admitted=*/false);
    }
  }
  while (!waiting_.empty() && waiting_.front().second <= free_) {
    const auto [id, bytes] = waiting_.front();
    waiting_.pop_front();
    free_ -= bytes;
    shares_[id] = {bytes};
    on_change_(id, /*admitted=*/true);
  }
  Schedule(check_at_);
}

}  // namespace distdb
