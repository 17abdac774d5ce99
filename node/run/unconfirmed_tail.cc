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

void UnconfirmedTail::NoteProgress() {
  is_recovered_ = false;
  entries_.reset();
}

bool UnconfirmedTail::Update() {
  if (local_.is_starting()) return false;
  const size_t entries = CountEntries();
  if (std::exchange(entries_, entries) == entries) return false;
  std::optional<AuthTable> users;
  if (entries > 0) users = UsersWithUnapplied(local_.replica());
  if (users == local_.replica().store().auth()) users.reset();
  return std::exchange(users_, users) != users;
}

}  // namespace distdb
