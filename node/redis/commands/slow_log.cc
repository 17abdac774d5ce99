#include "node/redis/commands/slow_log.h"

#include <ctime>

#include "core/base/types.h"
#include "node/redis/commands/request_note.h"

namespace distdb {

Duration SlowLog::Answered(ClientId client, const RequestNote& request) {
  last_answer_ = now_();
  const Duration took = last_answer_ - request.started();
  if (took < kSlow) return took;
  if (entries_.size() == kEntriesMax) entries_.pop_back();
  entries_.push_front({.id = next_id_++,
                       .unix_seconds = std::time(nullptr),
                       .took = took,
                       .words = request.Words(),
                       .client = find_(client)});
  return took;
}

}  // namespace distdb
