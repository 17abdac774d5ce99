// WriteGate: lets writes to the replica in groups, which share an instance, its
// records, its syncs and its messages.
//
//   gate.Add(std::move(request), now);             // as they come
//   for (Request& request : gate.Open(now, under_way)) …   // at a turn's end
//
// A write that comes while none is on its way passes in the same turn. Those
// that come while others are wait until these are answered, as small segments
// do in Nagle's algorithm (RFC 896): many clients of which each waits for its
// answer then make few large instances in place of many small ones. When they
// are answered, each of these clients is about to write again. The first write
// that comes then waits for the others: until as many have come as were
// answered, or until none has come for kLullMax. Otherwise it would pass alone,
// and all the others would wait for a whole round more.
//
// No write waits longer than kWaitMax. Where peers are far away, answers take
// longer than that, and several instances are under way at once. Once kBytesMax
// bytes wait, all of them pass at the end of the turn, so the gate never holds
// more than that and what one turn brings.

#ifndef DISTDB_CORE_FLOW_WRITE_GATE_H_
#define DISTDB_CORE_FLOW_WRITE_GATE_H_

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "core/base/types.h"
#include "core/event.h"
#include "core/service/command_bytes.h"

namespace distdb {

class WriteGate {
 public:
  static constexpr Duration kWaitMax = 5 * kMillisecond;
  static constexpr Duration kLullMax = kMillisecond;
  static constexpr size_t kBytesMax = 1024 * 1024;

  // Requires a request that writes.
  void Add(Request request, Time now) {
    if (waiting_.empty()) wait_until_ = now + kWaitMax;
    bytes_ += BytesWritten(request.command);
    if (bytes_ >= kBytesMax) wait_until_ = now;
    last_came_ = now;
    waiting_.push_back(std::move(request));
  }

  // Those that pass now, in the order in which they came; `under_way`: earlier
  // ones have not been answered.
  std::vector<Request> Open(Time now, bool under_way) {
    if (now < OpensAt(under_way)) return {};
    if (!under_way) passed_ = 0;
    passed_ += waiting_.size();
    bytes_ = 0;
    return std::exchange(waiting_, {});
  }

  // When Open is to be called at the latest, as long as nothing else comes and
  // `under_way` stays so; kNever: nothing waits.
  Time OpensAt(bool under_way) const {
    if (waiting_.empty()) return kNever;
    if (under_way) return wait_until_;
    if (waiting_.size() >= passed_) return last_came_;
    return std::min(wait_until_, last_came_ + kLullMax);
  }

 private:
  std::vector<Request> waiting_;
  size_t bytes_ = 0;
  // Since there was last none under way.
  size_t passed_ = 0;
  Time wait_until_;
  Time last_came_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_FLOW_WRITE_GATE_H_
