#include "core/journal.h"

#include <cstddef>

#include "core/effects.h"
#include "core/protocol/record.h"

namespace distdb {

void Journal::Retry(Effects& effects) {
  retry_at_ = kNever;
  for (size_t i = 0; i < pending_.size(); ++i) {
    Record& record = pending_[i];
    if (record.token != kRefused) continue;
    record.token = NextToken();
    effects.persist.push_back(record);
  }
}

}  // namespace distdb
