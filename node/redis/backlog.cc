#include "node/redis/backlog.h"

#include <sys/mman.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <string>

namespace distdb {
namespace {

// Gives the memory of the text back to the system, and leaves its bytes undefined.
// To destroy the string is not enough: the heap keeps what it frees until its end is
// free, and then gives all of it back at once.
void GiveBackPages(std::string& text) {
  static const auto kPage = static_cast<uintptr_t>(sysconf(_SC_PAGESIZE));
  const auto begin = reinterpret_cast<uintptr_t>(text.data());
  const uintptr_t first = (begin + kPage - 1) / kPage * kPage;
  const uintptr_t last = (begin + text.size()) / kPage * kPage;
  if (first >= last) return;
  madvise(text.data() + (first - begin), last - first, MADV_DONTNEED);
}

}  // namespace

void DiscardedBacklogs::FreeSome() {
  for (size_t i = 0; i < kPiecesPerTurn && !empty(); ++i) {
    std::string piece = pieces_.pop_front();
    GiveBackPages(piece);
  }
  if (empty()) pieces_ = Fifo<std::string>();
}

}  // namespace distdb
