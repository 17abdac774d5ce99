#include "node/redis/commands/scan_task.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/client/command.h"
#include "core/store/glob.h"
#include "net/resp/reply_writer.h"
#include "node/api/backend.h"
#include "node/redis/commands/scan_cursors.h"
#include "node/redis/commands/task.h"

namespace distdb {
namespace {

class ScanTask : public Task {
 public:
  ScanTask(Scan scan, ScanCursors* cursors, const Backend* backend)
      : Task(Access::kReadAlone),
        scan_(std::move(scan)),
        cursors_(cursors),
        backend_(backend) {}

  void Start(std::vector<PartRequest>& requests) override {
    interval_ = ScanCursors::Interval(backend_->replica().KeyCount());
    if (scan_.cursor == 0) return RequestKeys("", requests);
    GoToCursor(requests);
  }

  void HandleReply(uint32_t /*part*/, Reply from,
                   std::vector<PartRequest>& requests) override {
    if (!from.status.ok()) {
      search_.reset();
      AppendStatus(from.status, reply());
      return Finish();
    }
    if (search_ != nullptr) {
      search_->Take(from, interval_);
      return GoToCursor(requests);
    }
    TakeKeys(from, requests);
  }

 private:
  void GoToCursor(std::vector<PartRequest>& requests) {
    const std::string* const place = cursors_->Find(scan_.cursor);
    // Anyone can compute a key's cursor, and must not learn from it that the key exists.
    if (place != nullptr && (backend_->replica().Scope() == nullptr ||
                             place->starts_with(GlobPrefix(scan_.pattern)))) {
      search_.reset();
      return RequestKeys(*place, requests);
    }
    if (search_ == nullptr && ScanCursors::IsCursor(scan_.cursor)) {
      search_ = std::make_unique<ScanSearch>(cursors_, scan_.cursor);
    }
    if (search_ == nullptr || search_->over()) {
      search_.reset();
      AppendError(absl::StrCat("ERR cursor ", scan_.cursor,
                               " is no longer valid: restart the scan from 0"),
                  reply());
      return Finish();
    }
    requests.push_back({0, search_->NextPage()});
  }

  void RequestKeys(std::string start, std::vector<PartRequest>& requests) {
    // With a landmark, most likely.
    const uint64_t limit = scan_.count + interval_;
    requests.push_back({0, List{.prefix = GlobPrefix(scan_.pattern),
                                .start = std::move(start),
                                .limit = static_cast<uint32_t>(
                                    std::min<uint64_t>(limit, kListLimitMax)),
                                .keys_only = true}});
  }

  void TakeKeys(const Reply& from, std::vector<PartRequest>& requests) {
    for (const KeyValue& entry : from.entries) {
      if (scan_.count == 0 && ScanCursors::IsLandmark(entry.key, interval_)) {
        return Render(cursors_->Remember(entry.key));
      }
      if (scan_.count > 0) --scan_.count;
      if (!MatchesGlob(scan_.pattern, entry.key)) continue;
      AppendBulk(entry.key, keys_);
      ++keys_count_;
    }
    if (!from.more || from.entries.empty()) return Render(0);
    if (keys_.size() > kReplyBytesMax) {
      AppendError("ERR the reply is too large: use a smaller COUNT", reply());
      return Finish();
    }
    // A page that ends early was of long keys, and is enough.
    scan_.count = 0;
    std::string next = from.entries.back().key;
    next.push_back('\0');  // The smallest key behind it.
    RequestKeys(std::move(next), requests);
  }

  void Render(uint64_t cursor) {
    AppendArrayHeader(2, reply());
    AppendBulk(absl::StrCat(cursor), reply());
    AppendArrayHeader(keys_count_, reply());
    reply().append(keys_);
    Finish();
  }

  // `count`: how many keys are still to be returned before a pause.
  Scan scan_;
  ScanCursors* cursors_;
  const Backend* backend_;
  uint64_t interval_ = 1;
  // While the cursor's place is looked for.
  std::unique_ptr<ScanSearch> search_;
  // As they go into the reply.
  std::string keys_;
  size_t keys_count_ = 0;
};

}  // namespace

TaskPtr MakeScan(Scan scan, ScanCursors* cursors, const Backend* backend) {
  return std::make_unique<ScanTask>(std::move(scan), cursors, backend);
}

}  // namespace distdb
