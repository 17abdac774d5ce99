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
  return is_unsure ? counter_.Count(local_.replica()) : 0;
}

void UnconfirmedTail::NoteLogRead() {
  is_recovered_ = counter_.Count(local_.replica()) > 0;
}

void UnconfirmedTail::NoteProgress() {
  is_recovered_ = false;
  changes_.reset();
}

bool UnconfirmedTail::Update() {
  if (local_.is_starting()) return false;
  const size_t entries = CountEntries();
  const uint64_t changes = entries == 0 ? 0 : counter_.changes();
  if (std::exchange(changes_, changes) == changes) return false;
  std::optional<AuthTable> users;
  if (entries > 0) users = UsersWithUnapplied(local_.replica());
  if (users == local_.replica().store().auth()) users.reset();
  return std::exchange(users_, users) != users;
}

}  // namespace distdb
