#include "node/run/unconfirmed_tail.h"

#include <cstddef>
#include <optional>
#include <utility>

#include "core/replica/log_tail.h"

namespace distdb {

size_t UnconfirmedTail::CountEntries() const {
  const bool is_unsure =
      is_recovered_ ||
      (peers_.is_open() && peers_.quorum().HopelessAt() != kNever);
  return is_unsure ? CountUnapplied(local_.replica()) : 0;
}

void UnconfirmedTail::NoteLogRead() {
  is_recovered_ = CountUnapplied(local_.replica()) > 0;
}

bool UnconfirmedTail::Update() {
  const size_t entries = CountEntries();
  if (std::exchange(entries_, entries) == entries) return false;
  std::optional<AuthTable> users;
  if (entries > 0) {
    const AuthTable& applied = local_.replica().store().auth();
    users = UsersWithUnapplied(local_.replica());
    if (*users == applied || (applied.is_enabled() && !users->is_enabled()))
      users.reset();
  }
  return std::exchange(users_, users) != users;
}

}  // namespace distdb
